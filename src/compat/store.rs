//! The released items of `store`.

#[cfg(feature = "hdfs")]
pub use holdall_store::store::HdfsStorage;
pub use holdall_store::store::released::{ChangeOrigin, DiscoveredVolumes, NewObject, RenameInput};
pub use holdall_store::store::{
    AccessLogs, AppendOutcome, ArchiveQueue, ArchiveTier, BlobMaintenance, BlobStore, BodyError, Bucket,
    BucketCatalog, ByteSource, Census, CephPool, CephStorage, Cipher, ClientActivity, CommittedObject,
    CompleteOutcome, Completion, CopyOutcome, CountedUsage, CurrentRow, DeleteBucketOutcome, DeleteOutcome,
    Digests, DueArchiveTask, DueLifecycleTask, EXISTING, Error, EventTargetTable, Expect, ExpectedDigests,
    IdentityStore, JobState, LEASE, LISTENER, LeaseOutcome, ListItem, ListQuery, ListVersionsQuery, METADATA,
    Machine, MembershipError, Object, ObjectIndex, ObjectReader, OpenError, Original, PARTS_MAX, PendingTask,
    Placement, PrivateFile, ProcessedChange, PutPartOutcome, Redundancy, RemoteChunks, RemoteFuture,
    RemotePartFiles, RemoteStorage, RepairOutcome, RepairSummary, RowKey, ScrubResult, ScrubSummary,
    Settings, Shard, StageError, StageOptions, Staged, Store, Stored, Taken, ThreadPool, Throttle,
    Transaction, Unthrottled, UpdateError, UploadPage, UploadQuery, UploadTable, UsageHistoryTable, UsageOf,
    VersionItem, VersionPage, VolumeHealth, VolumeState, VolumeStatus, Volumes, listens_until, md5_of_many,
    refused_queue, replication_queue,
};

pub mod identity_keys {
    pub use holdall_store::store::identity_keys::{
        Kind, access_key, access_key_use, account, account_name, accounts, all_keys_of, all_share_links_of,
        attachment, attachments, belongings, group, groups, invitation, invitations, key_of, keys_of, login,
        logins, member, members, names, oidc_provider, oidc_providers, password_policy, policies, policy,
        public_access, role, roles, share_link, share_link_of, share_link_use, share_links_of, user, users,
    };
}

pub mod migration {
    pub use holdall_store::recovery::migration::{
        CopiedBack, Migration, MigrationError, MigrationProgress, MigrationTarget, Moved, has_ended,
        is_incoming, is_unfinished, moved,
    };
}

pub mod records {
    pub use holdall_store::store::records::{
        AccessKey, AccessKeyOwner, AccessKeyUse, Account, AccountName, AccountPublicAccess, AddedEventTarget,
        ArchiveDeleteTask, ArchiveTask, Archived, BlobOwner, Bucket, BucketAcceleration, BucketAcl,
        BucketConfigurations, BucketCors, BucketEncryption, BucketLifecycle, BucketListeners, BucketLogging,
        BucketMfaDelete, BucketNotifications, BucketObjectLock, BucketOwnership, BucketPolicy,
        BucketPublicAccess, BucketReplication, BucketRequestPayment, BucketTags, BucketVersioning,
        BucketWebsite, Commit, Configuration, ContentHeaders, CopyState, Cursor, Documents, Empty,
        Encryption, EndedUpload, EntityPolicies, Epoch, Event, EventDelivery, Group, HomeFolder, Invitation,
        Job, KeyHolder, Layout, Lease, LifecycleTask, Login, ManagedPolicy, Object, ObjectBody, ObjectCopy,
        ObjectHead, ObjectReplication, OidcProvider, PARTS_IN_ROW_MAX, Part, PartBody, PartEntry, Password,
        PasswordPolicy, PolicyVersion, Quota, ReclaimTask, Record, RepairTask, ReplicationScan,
        ReplicationTarget, Reserved, Restoration, Role, ShareLink, ShareLinkOwner, ShareLinkUse,
        SharedAccess, Tags, TargetKind, Upload, UploadOutcome, Usage, UsageHistory, UsagePoint, User,
        decode_manifest, encode_manifest,
    };
}
