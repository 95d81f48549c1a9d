//! Records: the contents of rows. They are written with postcard, so the order of fields and variants is the
//! format, and their names are not stored. Tests compare each record with its exact bytes. `docs/internals/format.md`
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
mod fencing;
mod files;
mod hold;
mod identity;
mod location;
mod mail;
mod object;
mod outbox;
mod owner;
mod pack;
mod preview;
mod profile;
mod recovery;
mod replication;
mod replication_state;
mod share_link;
pub mod site;
mod system;
mod trash;
mod upload;
mod usage_history;

pub use bucket::Bucket;
pub use configuration::BucketAcceleration;
pub use configuration::BucketAcl;
pub use configuration::BucketCompression;
pub use configuration::BucketConfigurations;
pub use configuration::BucketCors;
pub use configuration::BucketEncryption;
pub use configuration::BucketImportSource;
pub use configuration::BucketImportedSettings;
pub use configuration::BucketIsLocal;
pub use configuration::BucketKeyExpirations;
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
pub use credential::AwaitedId;
pub use credential::Compromise;
pub use credential::CredentialState;
pub use credential::ExternalUser;
pub use credential::ImportOrigin;
pub use credential::PrincipalIds;
pub use documents::Documents;
pub use encryption::Encryption;
pub use encryption::KeyHolder;
pub use fencing::FencingToken;
pub use files::BucketFiles;
pub use files::DriveLock;
pub use files::DriveLocks;
pub use files::FileShare;
pub use files::FileTask;
pub use files::FileTaskItem;
pub use files::FileTaskKind;
pub use files::GrantMove;
pub use files::SharedPath;
pub use files::TaskOrigin;
pub use files::ToldRestores;
pub use hold::ClockReading;
pub use hold::HoldCause;
pub use hold::JobHold;
pub use hold::JobHolds;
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
pub use location::BlobLocation;
pub use location::VolumeLabels;
pub use mail::QueuedMail;
pub use mail::RelayHistory;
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
pub use outbox::RefusedEvent;
pub use outbox::RepairTask;
pub use outbox::RetryState;
pub use owner::BlobOwner;
pub use pack::MemberLength;
pub use pack::Pack;
pub use pack::PackState;
pub use pack::PackedBlob;
pub use preview::CaptureShard;
pub use preview::PreviewChunk;
pub use preview::PreviewTotal;
pub use preview::StoredCapture;
pub use preview::StoredPreview;
pub use profile::AppGrant;
pub use profile::AppPassword;
pub use profile::AppPasswords;
pub use profile::ListedSession;
pub use profile::MailOwner;
pub use profile::NoticeState;
pub use profile::PlaceName;
pub use profile::PlaceNames;
pub use profile::RenamedUser;
pub use profile::SecondFactor;
pub use profile::SessionList;
pub use profile::UserProfile;
pub use recovery::BackupLocks;
pub use recovery::BackupPlan;
pub use recovery::BackupSpan;
pub use recovery::BackupSummary;
pub use recovery::DeclinedHandover;
pub use recovery::SiteHistory;
pub use recovery::SiteProgress;
pub use recovery::SiteRole;
pub use recovery::SiteState;
pub use replication::CopyState;
pub use replication::ObjectCopy;
pub use replication::ObjectReplication;
pub use replication::ReplicationScan;
pub use replication::ReplicationTarget;
pub use replication::TargetKind;
pub use replication_state::ChangeNotes;
pub use replication_state::CopyWitness;
pub use replication_state::DuePass;
pub use replication_state::PassState;
pub use replication_state::ReplicationState;
pub use replication_state::RetentionBypass;
pub use replication_state::SitePosition;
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
pub use system::LastChange;
pub use system::Lease;
pub use system::Quota;
pub use system::QuotaCharge;
pub use system::Usage;
pub use trash::BucketTrash;
pub use trash::ErasedAt;
pub use trash::RestoreCounts;
pub use trash::RestoreSource;
pub use trash::RestoreTask;
pub use trash::TrashExpiry;
pub use trash::TrashSince;
pub use trash::TrashSize;
pub use trash::TrashedBucket;
pub use upload::CreationHeaders;
pub use upload::DetailedEndedUpload;
pub use upload::DetailedPart;
pub use upload::DetailedUpload;
pub use upload::EndedUpload;
pub use upload::Part;
pub use upload::Predecessor;
pub use upload::Upload;
pub use upload::UploadOutcome;
pub use usage_history::DailyTotals;
pub use usage_history::TotalCounts;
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
