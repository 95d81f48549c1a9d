//! The released items of `api::admin`.

pub use holdall_front::api::admin::{
    Admin, AdminAuthenticator, AdminBackend, AdminError, AdminErrorKind, AdminState, BackendFuture,
    ConsoleRequest, MembershipChange, ReadinessCheck, ReplicationCommand, answer, start,
};

pub mod identity {
    pub mod wire {
        pub use holdall_front::api::admin::identity::wire::{
            AccessKey, AccessKeys, Account, AccountNames, Accounts, Applied, KeyState, NewAccessKey, NewUser,
            User, Users,
        };
    }
}

pub mod wire {
    pub use holdall_front::api::admin::wire::{
        Bucket, Buckets, Engines, Error, EventTarget, EventTargetUrl, EventTargets, Job, Jobs,
        LifecyclePreview, LifecyclePreviewRequest, NewReplicationPass, NewReplicationTarget, Place,
        PreviewedLifecycleAction, Progress, Quota, Rate, Redundancy, Replica, ReplicationPass,
        ReplicationTarget, ReplicationTargets, Scrub, Status, UsageHistory, UsagePoint, Volume, Volumes,
    };
}
