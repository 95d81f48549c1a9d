//! Records: the contents of rows. They are written with postcard, so the order of fields and variants is the
//! format, and their names are not stored. Tests compare each record with its exact bytes. `docs/format.md`
//! lists every field.
//!
//! - **New variant of an enum:** append it. Older releases cannot read a row that contains it.
//! - **New field of a record:** append it, increase [`Record::FORMAT`], and count it in
//!   [`Record::added_since`]. It must be a type whose absent or default value is one zero byte.
//! - **Any other change:** keep the old struct under a name with its format number, decode older rows with
//!   it, and convert them.
//!
//! Records may contain types of the S3 protocol. The bytes of these types are defined in `stored`, so that a
//! change in [`crate::s3`] does not change them.

mod bucket;
mod configuration;
mod credential;
mod documents;
mod encryption;
mod files;
mod identity;
mod location;
mod object;
mod outbox;
mod owner;
mod profile;
mod recovery;
mod replication;
mod replication_state;
mod share_link;
pub(crate) mod site;
mod system;
mod trash;
mod upload;
mod usage_history;

pub use bucket::Bucket;
pub use configuration::BucketAcceleration;
pub use configuration::BucketAcl;
pub(crate) use configuration::BucketCompression;
pub use configuration::BucketConfigurations;
pub use configuration::BucketCors;
pub use configuration::BucketEncryption;
pub(crate) use configuration::BucketImportSource;
pub(crate) use configuration::BucketIsLocal;
pub(crate) use configuration::BucketKeyExpirations;
pub use configuration::BucketLifecycle;
pub use configuration::BucketListeners;
pub use configuration::BucketLogging;
pub use configuration::BucketMfaDelete;
pub use configuration::BucketNotifications;
pub use configuration::BucketObjectLock;
pub use configuration::BucketOwnership;
pub use configuration::BucketPolicy;
pub use configuration::BucketPublicAccess;
pub use configuration::BucketReplication;
pub use configuration::BucketRequestPayment;
pub use configuration::BucketTags;
pub use configuration::BucketVersioning;
pub use configuration::BucketWebsite;
pub use configuration::Configuration;
pub(crate) use credential::AwaitedId;
pub(crate) use credential::CredentialState;
pub(crate) use credential::ExternalUser;
pub(crate) use credential::ImportOrigin;
pub(crate) use credential::PrincipalIds;
pub use documents::Documents;
pub use encryption::Encryption;
pub use encryption::KeyHolder;
pub(crate) use files::BucketFiles;
pub(crate) use files::DriveLock;
pub(crate) use files::DriveLocks;
pub(crate) use files::FileShare;
pub(crate) use files::FileTask;
pub(crate) use files::FileTaskItem;
pub(crate) use files::FileTaskKind;
pub(crate) use files::SharedPath;
pub(crate) use files::ToldRestores;
pub use identity::AccessKey;
pub use identity::AccessKeyOwner;
pub use identity::AccessKeyUse;
pub use identity::Account;
pub use identity::AccountName;
pub use identity::AccountPublicAccess;
pub use identity::EntityPolicies;
pub use identity::Group;
pub use identity::HomeFolder;
pub use identity::Invitation;
pub use identity::Login;
pub use identity::ManagedPolicy;
pub use identity::OidcProvider;
pub use identity::Password;
pub use identity::PasswordPolicy;
pub use identity::PolicyVersion;
pub use identity::Role;
pub use identity::Tags;
pub use identity::User;
pub(crate) use location::BlobLocation;
pub(crate) use location::VolumeLabels;
pub use object::Archived;
pub use object::ContentHeaders;
pub use object::Layout;
pub use object::Object;
pub use object::ObjectBody;
pub use object::ObjectHead;
pub use object::PARTS_IN_ROW_MAX;
pub use object::PartBody;
pub use object::PartEntry;
pub use object::Reserved;
pub use object::Restoration;
pub use object::decode_manifest;
pub use object::encode_manifest;
pub use outbox::ArchiveDeleteTask;
pub use outbox::ArchiveTask;
pub use outbox::Event;
pub use outbox::LifecycleTask;
pub use outbox::ReclaimTask;
pub(crate) use outbox::RefusedEvent;
pub use outbox::RepairTask;
pub(crate) use outbox::RetryState;
pub use owner::BlobOwner;
pub(crate) use profile::AppGrant;
pub(crate) use profile::AppPassword;
pub(crate) use profile::AppPasswords;
pub(crate) use profile::ListedSession;
pub(crate) use profile::MailOwner;
pub(crate) use profile::PlaceName;
pub(crate) use profile::PlaceNames;
pub(crate) use profile::SecondFactor;
pub(crate) use profile::SessionList;
pub(crate) use profile::UserProfile;
pub(crate) use recovery::BackupPlan;
pub(crate) use recovery::BackupSummary;
pub(crate) use recovery::SiteProgress;
pub(crate) use recovery::SiteRole;
pub(crate) use recovery::SiteState;
pub use replication::CopyState;
pub use replication::ObjectCopy;
pub use replication::ObjectReplication;
pub use replication::ReplicationScan;
pub use replication::ReplicationTarget;
pub use replication::TargetKind;
pub(crate) use replication_state::ChangeNotes;
pub(crate) use replication_state::CopyWitness;
pub(crate) use replication_state::DuePass;
pub(crate) use replication_state::PassState;
pub(crate) use replication_state::ReplicationState;
pub(crate) use replication_state::RetentionBypass;
pub(crate) use replication_state::SitePosition;
pub use share_link::ShareLink;
pub use share_link::ShareLinkOwner;
pub use share_link::ShareLinkUse;
pub use share_link::SharedAccess;
pub use system::AddedEventTarget;
pub use system::Commit;
pub use system::Cursor;
pub use system::Empty;
pub use system::Epoch;
pub use system::EventDelivery;
pub use system::Job;
pub(crate) use system::LastChange;
pub use system::Lease;
pub use system::Quota;
pub(crate) use system::QuotaCharge;
pub use system::Usage;
pub(crate) use trash::BucketTrash;
pub(crate) use trash::RestoreCounts;
pub(crate) use trash::RestoreSource;
pub(crate) use trash::RestoreTask;
pub(crate) use trash::TrashExpiry;
pub(crate) use trash::TrashSince;
pub(crate) use trash::TrashSize;
pub(crate) use trash::TrashedBucket;
pub use upload::EndedUpload;
pub use upload::Part;
pub use upload::Upload;
pub use upload::UploadOutcome;
pub(crate) use usage_history::DailyTotals;
pub(crate) use usage_history::TotalCounts;
pub use usage_history::UsageHistory;
pub use usage_history::UsagePoint;

use serde::Serialize;
use serde::de::DeserializeOwned;

/// A record that can be stored in a row.
pub trait Record: Serialize + DeserializeOwned + Send + 'static {
    /// Newest format of this record that this release reads and writes.
    const FORMAT: u8 = 1;

    /// Returns whether this release reads a format.
    fn reads(format: u8) -> bool {
        format <= Self::FORMAT
    }

    /// Returns how many fields were appended since `format`.
    fn added_since(_format: u8) -> usize {
        0
    }
}

#[cfg(test)]
mod tests;
