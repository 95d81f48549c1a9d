//! Background jobs: they repair, verify and move copies of blobs, delete unreferenced files, apply lifecycle
//! rules, write access logs and inventories, expire the trash, restore, make backups, and keep a standby equal.
//!
//! Requests and jobs communicate only through rows in the metadata: a request writes an outbox row in its own
//! commit and never calls a job. Every job implements [`worker::Job`]: short steps that can be repeated after
//! an interruption. [`JobRegistry`] shows the jobs to operators and passes on their commands. Each job shares
//! a [`JobControl`] with the registry.

mod access_logs;
mod archive;
pub mod archive_scrub;
pub mod backup;
mod bucket_index;
mod consumer;
mod control;
mod events;
pub mod files;
mod heartbeat;
mod inventory;
pub mod lifecycle;
pub mod mail;
mod metadata;
mod migrate;
pub mod pack;
pub mod previews;
mod read_protection;
mod rebalance;
mod recheck;
mod reclaim;
mod recode;
mod registry;
pub mod released;
mod repair;
mod replication;
mod report_grants;
mod report_writer;
pub mod rescue;
pub mod restore;
mod scrub;
pub mod site;
mod sweep;
pub mod trash;
mod usage_history;
mod watchdog;
pub mod worker;

pub use access_logs::AccessLogJob;
pub use archive::ArchiveJob;
pub use bucket_index::BucketIndexJob;
pub use control::JobControl;
pub use control::Progress;
pub use events::Connect;
pub use events::EventDeliveryJob;
pub use events::EventLimits;
pub use events::EventRetentionJob;
pub use events::EventSender;
pub use events::EventTargetStatus;
pub use events::EventTargets;
pub use events::Message;
pub use events::ReadEventTargets;
pub use events::SendError;
pub use events::SendFuture;
pub use heartbeat::HeartbeatJob;
pub use inventory::InventoryJob;
pub use lifecycle::LifecycleJob;
pub use metadata::MetadataReplicaJob;
pub use migrate::MigrationJob;
pub use read_protection::ReadProtectionJob;
pub use rebalance::RebalanceJob;
pub use recheck::RecheckJob;
pub use reclaim::ReclaimJob;
pub use recode::RecodeJob;
pub use registry::Command;
pub use registry::JobRegistry;
pub use registry::JobStatus;
pub use registry::NoSuchJob;
pub use registry::State;
pub use repair::RepairJob;
pub use replication::Bandwidth;
pub use replication::BodyStream;
pub use replication::Connection;
pub use replication::ContentKeys;
pub use replication::CopyError;
pub use replication::DataKeyFuture;
pub use replication::ProbeSource;
pub use replication::ReplicationJob;
pub use replication::ReplicationResults;
pub use replication::ReplicationServices;
pub use replication::TargetBody;
pub use replication::TargetRequest;
pub use replication::TargetResponse;
pub use replication::TargetResults;
pub use replication::TargetTransport;
pub use replication::TransportFuture;
pub use replication::connection as replication_connection;
pub use replication::probe_target;
pub use report_writer::Encrypted;
pub use report_writer::ReportEncryption;
pub use scrub::ScrubJob;
pub use sweep::OrphanSweepJob;
pub use sweep::SweepSettings;
pub use usage_history::UsageHistoryJob;

#[cfg(all(test, feature = "failpoints"))]
mod failure_tests;
#[cfg(test)]
mod fixture;
#[cfg(test)]
mod shard_tests;
#[cfg(test)]
mod tests;
#[cfg(test)]
mod throughput_tests;
