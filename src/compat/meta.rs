//! The released items of `meta`.

pub use holdall_engines::meta::{
    ChangedRows, Changes, ColumnFamily, CommitError, Durability, Error, Expect, ListItem, ListPage,
    ListQuery, ListVersionsQuery, Lookup, MetadataStore, OfflineDatabase, Options, ParsedKey, ReadLevel,
    ReplicaPlace, ReplicaReader, ReplicaStatus, Role, Row, RowKey, RowPage, Rows, SqlMetadataStore, Stored,
    Transaction, UploadPage, UploadQuery, UsageDelta, Verified, VersionItem, VersionPage, awaits_rebuild,
    discard,
};

pub mod keys {
    pub use holdall_engines::meta::keys::{
        ColumnFamily, ParsedKey, RowKey, all, all_open_uploads, archive_delete_task, archive_delete_tasks,
        archive_task, archive_tasks, blob_of_reference, blobref, blobrefs, blobrefs_in, bucket,
        bucket_of_object, bucket_of_upload, bucket_usage_history, current, delete_marker, due,
        end_of_event_queue, ended_upload, ended_uploads, event, event_delivery, event_queue, event_queue_of,
        event_target, events, inline, is_event, is_portable, is_reclaim, job, job_request, lease, objects,
        of_blobs, open_upload, owner, part, parts, reclaim, reclaims, repair, repairs, repairs_in, system,
        unqueued_events, usage, usage_history, version, versions_of,
    };

    pub mod identity {
        pub use holdall_engines::meta::keys::identity::{
            Kind, access_key, access_key_use, account, account_name, accounts, all_keys_of,
            all_share_links_of, attachment, attachments, belongings, group, groups, invitation, invitations,
            key_of, keys_of, login, logins, member, members, names, oidc_provider, oidc_providers,
            password_policy, policies, policy, public_access, role, roles, share_link, share_link_of,
            share_link_use, share_links_of, user, users,
        };
    }
}

pub mod records {
    pub use holdall_engines::meta::records::{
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
