//! The released items of `jobs`.

pub use holdall_jobs::jobs::released::{Connect, EventTargetStatus, ReadEventTargets};
pub use holdall_jobs::jobs::{
    AccessLogJob, ArchiveJob, Bandwidth, BodyStream, Command, Connection, ContentKeys, CopyError,
    DataKeyFuture, Encrypted, EventDeliveryJob, EventLimits, EventRetentionJob, EventSender, EventTargets,
    InventoryJob, JobControl, JobRegistry, JobStatus, LifecycleJob, Message, MetadataReplicaJob,
    MigrationJob, NoSuchJob, OrphanSweepJob, ProbeSource, Progress, ReadProtectionJob, RebalanceJob,
    ReclaimJob, RepairJob, ReplicationJob, ReplicationResults, ReplicationServices, ReportEncryption,
    ScrubJob, SendError, SendFuture, State, SweepSettings, TargetBody, TargetRequest, TargetResponse,
    TargetResults, TargetTransport, TransportFuture, UsageHistoryJob, probe_target, replication_connection,
};

pub mod lifecycle {
    pub use holdall_jobs::jobs::lifecycle::{
        LifecycleJob, Preview, PreviewOptions, PreviewedAction, preview,
    };
}

pub mod worker {
    pub use holdall_jobs::jobs::worker::{Job, JobRunner, Sharing, Step, StepFuture};
}
