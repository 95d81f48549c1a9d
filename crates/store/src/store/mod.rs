//! Object storage: joins metadata with the bytes of objects, and async code with blocking calls.
//!
//! ```text
//!   ops ─▶ stage ─▶ part files on R volumes ─┐
//!                                            ├─▶ commit (one transaction) ─▶ acknowledged
//!          object row, references, ──────────┘
//!          counters, outbox rows
//! ```
//!
//! Invariants:
//! - A blob is written and synced on a quorum of volumes before a committed row references it. So a row never references bytes that were not durable. A blob without a reference is an orphan, which the sweep removes.
//! - All rows of one request are written in one transaction. If one of its preconditions fails, nothing has changed.
//! - If a client disconnects during the commit, the commit still decides about its blobs: their ownership travels with the transaction ([`commit::StagedBlobs`]), not with the future of the request.
//! - Reads that started before a blob lost its last reference can finish: the reclaimer waits for them ([`blobs::active_reads`]).
//!
//! `ops` and `jobs` call this module. It has no HTTP code and checks no permissions. Every change of
//! a version passes [`change`]. The types in [`engines`] hide where metadata and blobs are.

pub(crate) mod archive;
pub mod audit;
pub mod authors;
mod backup_branch;
pub mod binding;
pub(crate) mod blobs;
mod bucket_cache;
pub mod bucket_index;
mod buckets;
pub mod captures;
pub mod certificates;
pub(crate) mod change;
mod charges;
mod chunked_uploads;
pub(crate) mod commit;
mod confirmation;
mod databases;
mod dependencies;
mod engine_commit;
pub(crate) mod engines;
mod event_targets;
pub mod file_ids;
mod file_locks;
pub mod file_tasks;
pub mod folder_marks;
mod folder_sizes;
mod health;
pub mod holds;
mod identity;
mod ids;
pub(crate) mod jobs;
mod late_write;
pub mod mail;
pub(crate) mod objects;
pub mod previews;
mod public_acls;
pub mod receipts;
mod reconcile;
pub mod released;
pub(crate) mod remote;
pub mod role;
mod rules;
mod s3_errors;
mod servers;
mod shared_mode;
pub mod sharing;
pub mod site;
mod site_keys;
mod state;
mod suspension;
mod totals;
pub(crate) mod transfer;
pub mod trash;
mod unbound_grants;
mod upload_parts;
mod uploads;
mod usage_history;
mod volumes;

use std::sync::Arc;
use std::time::Duration;

use crate::meta::Databases;
use crate::meta::MetadataStore;
use crate::meta::SqlMetadataStore;
use crate::s3::lifecycle::Calendar;
use crate::sys::clock::Clock;
use crate::sys::entropy::Entropy;
use crate::sys::metrics::Metrics;

use crate::local::LocalMetadata;
use crate::local::LocalPartFiles;
use crate::local::membership::MembershipService;
pub use crate::meta::invalidation::Dependencies;
use crate::resources::upload_buffers::UploadBuffers;
use bucket_cache::BucketCache;
use engines::MetadataEngine;
use engines::PartEngine;
use jobs::Outbox;
use shared_mode::SharedMode;

pub use crate::meta::Expect;
pub use crate::meta::ListItem;
pub use crate::meta::ListPage;
pub use crate::meta::ListQuery;
pub use crate::meta::ListVersionsQuery;
pub use crate::meta::RowKey;
pub use crate::meta::Stored;
pub use crate::meta::Transaction;
pub use crate::meta::UploadPage;
pub use crate::meta::UploadQuery;
pub use crate::meta::UsageDelta;
pub use crate::meta::VersionItem;
pub use crate::meta::VersionPage;
pub use crate::meta::keys::catalogue::named_by_export;
pub use crate::meta::keys::files as file_keys;
pub use crate::meta::keys::identity as identity_keys;
pub use crate::meta::keys::trash::TrashKey;
pub use crate::meta::keys::trash::TrashKind;
pub use crate::meta::records;

pub use crate::base::VolumeClass;
pub use crate::base::VolumeLabel;
pub use crate::base::VolumeRole;
pub use crate::local::BlobFiles;
pub use crate::local::RecodeOutcome;
pub use crate::local::RepairOutcome;
pub use crate::local::RepairSummary;
pub use crate::local::entry_of;
pub use crate::local::membership::DiscoveredVolumes;
pub use crate::local::membership::LabelError;
pub use crate::local::membership::METADATA;
pub use crate::local::membership::MembershipError;
pub use crate::local::membership::PoolStatus;
pub use crate::local::membership::PrivateFile;
pub use crate::local::membership::VolumeHealth;
pub use crate::local::membership::VolumeState;
pub use crate::local::membership::VolumeStatus;
pub use crate::local::membership::secrets::CREDENTIALS_FILE;
pub use crate::local::membership::secrets::KEY_FILE;
pub use crate::local::place_of;
pub use crate::meta::ReplicaStatus;
pub use crate::meta::Role;
pub use crate::resources::Error;
pub use crate::resources::Machine;
pub use crate::resources::Settings;
pub use crate::resources::blocking::PendingTask;
pub use crate::resources::blocking::ThreadPool;
pub use crate::resources::budget;
pub use crate::resources::throttle::ClientActivity;
pub use crate::resources::throttle::Throttle;
pub use crate::resources::throttle::Unthrottled;
pub use crate::volume::capacity;
pub use crate::volume::voters_for;
pub use archive::ArchiveQueue;
pub use archive::ArchiveTier;
pub use archive::DueArchiveTask;
pub use blobs::BlobMaintenance;
pub use blobs::BlobStore;
pub use blobs::byte_source::BodyError;
pub use blobs::byte_source::ByteSource;
pub use blobs::byte_source::ExpectedDigests;
pub use blobs::census::Census;
pub use blobs::census::Placement;
pub use blobs::damaged::DamagedPart;
pub use blobs::digest::Digests;
pub use blobs::encryption::Cipher;
pub use blobs::md5::of_many as md5_of_many;
pub use blobs::packs::pass::PackBacklog;
pub use blobs::packs::pass::PackEffort;
pub use blobs::packs::pass::PackPass;
pub use blobs::packs::pass::PackReport;
pub use blobs::part_scrub::PartVerdict;
pub use blobs::read::ObjectReader;
pub use blobs::read::OpenError;
pub use blobs::redundancy::Redundancy;
pub use blobs::redundancy::ScrubSummary;
pub use blobs::row_check::RowFindings;
pub use blobs::scrub::ScrubResult;
pub use blobs::stage::StageError;
pub use blobs::stage::StageOptions;
pub use blobs::stage::Staged;
pub use buckets::Bucket;
pub use buckets::BucketCatalog;
pub use buckets::DeleteBucketOutcome;
pub use commit::UpdateError;
pub use confirmation::ReadEpoch;
pub use event_targets::EventTargetTable;
pub use health::EngineHealth;
pub use health::EnginePart;
pub use identity::IdentityStore;
pub use jobs::JobState;
pub use jobs::access_logs::AccessLogs;
pub use jobs::access_logs::Taken;
pub use jobs::account_listeners::ACCOUNT_LISTENERS_MAX;
pub use jobs::event_source::has_event_rules;
pub use jobs::events::ChangeOrigin;
pub use jobs::events::LISTENER;
pub use jobs::events::ObjectRead;
pub use jobs::events::listens_until;
pub use jobs::lease::LEASE;
pub use jobs::lease::LeaseOutcome;
pub use jobs::lease::Shard;
pub use jobs::lease_holder::LeaseHolder;
pub use jobs::lifecycle::DueLifecycleTask;
pub use jobs::queue_cursor::QueueCursor;
pub use jobs::refused_events::EventBacklog;
pub use jobs::refused_events::EventId;
pub use jobs::replication::EXISTING;
pub use jobs::replication::ExistingVersion;
pub use jobs::replication::ProcessedChange;
pub use jobs::replication::REPLICATION_TARGETS_MAX;
pub use jobs::replication::refused_queue;
pub use jobs::replication::replication_queue;
pub use jobs::replication::skipped_queue;
pub use jobs::replication_outbox::RuleEffect;
pub use jobs::replication_outbox::matching_rules;
pub use jobs::replication_outbox::rule_effect;
pub use jobs::replication_removals::removals_queue;
pub use objects::ObjectIndex;
pub use objects::append::AppendOutcome;
pub use objects::current_row::CurrentRow;
pub use objects::object::CommittedObject;
pub use objects::object::CopyOutcome;
pub use objects::object::NewObject;
pub use objects::object::Object;
pub use objects::rename::RenameInput;
pub use objects::replica::Original;
pub use objects::versions::DeleteOutcome;
pub use remote::CephPool;
pub use remote::CephStorage;
#[cfg(feature = "hdfs")]
pub use remote::HdfsStorage;
pub use remote::PartListing;
pub use remote::RemoteChunks;
pub use remote::RemoteFuture;
pub use remote::RemotePartFiles;
pub use remote::RemoteStorage;
pub use role::STANDBY_QUEUE;
pub use servers::KnownServer;
pub use servers::ServerDescription;
pub use servers::differing_settings;
pub use site_keys::KeyRingCodec;
pub use site_keys::RecoveryKeys;
pub use uploads::CompleteOutcome;
pub use uploads::Completion;
pub use uploads::PARTS_MAX;
pub use uploads::PutPartOutcome;
pub use uploads::UploadTable;
pub use usage_history::CountedUsage;
pub use usage_history::UsageHistoryTable;
pub use usage_history::UsageOf;
pub use volumes::Volumes;

/// Buckets, objects and volumes of one deployment.
pub struct Store {
    pub(crate) metadata: MetadataEngine,
    pub(crate) parts: Arc<PartEngine>,
    /// Volumes of this machine. There is none if the part files are in a shared part store.
    pub(crate) local_volumes: Arc<LocalPartFiles>,
    /// `None` if there are no volumes.
    membership_service: Option<MembershipService>,
    /// `None` on one machine.
    shared_mode: Option<SharedMode>,
    pub(crate) archive: Option<ArchiveTier>,
    buckets: BucketCache,
    commits: state::Commits,
    transfers: state::Transfers,
    pub(crate) guards: state::BlobGuards,
    inspection: state::Inspection,
    requests: state::Requests,
    pub(crate) site: state::SiteFields,
    rules: state::Rules,
    pub(crate) settings: Settings,
    pub(crate) metrics: Arc<Metrics>,
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) entropy: Arc<dyn Entropy>,
}

/// Engines of a store that is being opened.
struct Engines {
    metadata: MetadataEngine,
    parts: PartEngine,
    local_volumes: Arc<LocalPartFiles>,
    upload_buffers: Arc<UploadBuffers>,
    membership_service: Option<MembershipService>,
    shared_mode: Option<SharedMode>,
}

/// Parts of the store. Each is a view of the same data with the operations on one type of resource.
impl Store {
    /// Returns the operations on buckets.
    pub const fn buckets(&self) -> BucketCatalog<'_> {
        BucketCatalog { store: self }
    }

    /// Returns the operations on objects and their versions.
    pub const fn objects(&self) -> ObjectIndex<'_> {
        ObjectIndex { store: self, is_task: false }
    }

    /// Returns the operations on multipart uploads.
    pub const fn uploads(&self) -> UploadTable<'_> {
        UploadTable { store: self }
    }

    /// Returns the operations on blobs, which contain the bytes of objects.
    pub const fn blobs(&self) -> BlobStore<'_> {
        BlobStore { store: self }
    }

    /// Returns the maintenance operations on blobs, for background jobs.
    pub const fn maintenance(&self) -> BlobMaintenance<'_> {
        BlobMaintenance { store: self }
    }

    /// Returns the operations on accounts, users, roles, policies and access keys.
    pub const fn identities(&self) -> IdentityStore<'_> {
        IdentityStore { store: self }
    }

    /// Returns the operations on the event targets that administrators have added.
    pub const fn event_targets(&self) -> EventTargetTable<'_> {
        EventTargetTable { store: self }
    }

    /// Returns the sizes of buckets and accounts over time.
    pub const fn usage_history(&self) -> UsageHistoryTable<'_> {
        UsageHistoryTable { store: self }
    }

    /// Returns the saved state of background jobs and the rows that requests write for them.
    pub const fn job_state(&self) -> JobState<'_> {
        JobState { store: self }
    }

    /// Returns the operations on objects that move to or from the archive.
    pub const fn archive_queue(&self) -> ArchiveQueue<'_> {
        ArchiveQueue { store: self }
    }

    /// Returns the operations on volumes and their membership.
    pub const fn volumes(&self) -> Volumes<'_> {
        Volumes { store: self }
    }

    /// Returns the operations that add rows for background jobs to a transaction.
    pub(crate) const fn outbox(&self) -> Outbox<'_> {
        Outbox { store: self }
    }
}

impl Store {
    /// Joins metadata and volumes, which are open already and belong to the same deployment. Volumes of the
    /// deployment that are absent now can join later.
    #[doc(hidden)]
    pub fn on_volumes(
        meta: Arc<MetadataStore>,
        volumes: impl Into<DiscoveredVolumes>,
        machine: Machine,
        settings: Settings,
    ) -> Result<Self, Error> {
        let mut discovered = volumes.into();
        crate::local::deployment::check_deployment(&meta, &discovered)?;
        let has_new_labels = crate::local::membership::adopt_labels_of_row(&mut discovered.roster, &meta)?;
        let upload_buffers = Arc::new(UploadBuffers::new(settings.upload_memory_bytes));
        let (buffers, metrics) = (Arc::clone(&upload_buffers), Arc::clone(&machine.metrics));
        let metadata = LocalMetadata::new(Arc::clone(&meta), settings.threads);
        let local_volumes =
            LocalPartFiles::new(&discovered, &settings, Some(metadata.clone()), buffers, metrics)?;
        let local_volumes = Arc::new(local_volumes);
        let membership_service =
            MembershipService::start(discovered, (Arc::clone(&local_volumes), meta), machine.clone())?;
        if has_new_labels {
            membership_service.record_labels();
        }
        let engines = Engines {
            metadata: MetadataEngine::Local(metadata),
            parts: PartEngine::Local(Arc::clone(&local_volumes)),
            local_volumes,
            upload_buffers,
            membership_service: Some(membership_service),
            shared_mode: None,
        };
        Ok(Self::with_engines(engines, machine, settings))
    }

    /// Joins shared engines. Parts that no row references are deleted after
    /// `reclaim_delay`.
    ///
    /// # Errors
    /// A thread cannot be started.
    pub fn shared(
        metadata: SqlMetadataStore,
        parts: Arc<dyn RemoteStorage>,
        machine: Machine,
        settings: Settings,
        reclaim_delay: Duration,
    ) -> Result<Self, Error> {
        Self::on_databases(metadata.into(), parts, (machine, settings), reclaim_delay)
    }

    /// The same with any number of databases.
    #[doc(hidden)]
    pub fn on_databases(
        metadata: Databases,
        parts: Arc<dyn RemoteStorage>,
        (machine, settings): (Machine, Settings),
        reclaim_delay: Duration,
    ) -> Result<Self, Error> {
        let upload_buffers = Arc::new(UploadBuffers::new(settings.upload_memory_bytes));
        let (buffers, metrics) = (Arc::clone(&upload_buffers), Arc::clone(&machine.metrics));
        let no_volumes = DiscoveredVolumes { is_fixed: false, ..Vec::new().into() };
        metadata.first().report_to(&metrics);
        let mut server = [0; 16];
        machine.entropy.fill(&mut server);
        let engines = Engines {
            metadata: MetadataEngine::Shared(metadata),
            parts: PartEngine::Remote(RemotePartFiles::new(parts, Arc::clone(&metrics), &settings)?),
            local_volumes: Arc::new(LocalPartFiles::new(&no_volumes, &settings, None, buffers, metrics)?),
            upload_buffers,
            membership_service: None,
            shared_mode: Some(SharedMode::new(server, reclaim_delay)),
        };
        Ok(Self::with_engines(engines, machine, settings))
    }

    fn with_engines(engines: Engines, machine: Machine, settings: Settings) -> Self {
        let Machine { clock, entropy, metrics } = machine;
        let Engines { metadata, parts, local_volumes, upload_buffers, membership_service, shared_mode } =
            engines;
        Self {
            commits: state::Commits::new(metadata.newest_commit(), entropy.as_ref()),
            transfers: state::Transfers::new(upload_buffers, &settings, &metrics),
            metadata,
            parts: Arc::new(parts),
            local_volumes,
            membership_service,
            shared_mode,
            archive: None,
            buckets: BucketCache::default(),
            guards: state::BlobGuards::default(),
            inspection: state::Inspection::default(),
            requests: state::Requests::default(),
            site: state::SiteFields::default(),
            rules: state::Rules::default(),
            settings,
            metrics,
            clock,
            entropy,
        }
    }

    /// Returns whether the store is in shared mode.
    pub const fn is_distributed(&self) -> bool {
        self.is_shared()
    }

    pub(crate) const fn is_shared(&self) -> bool {
        self.shared_mode.is_some()
    }

    /// Returns [`Error::NoSpace`] if new rows would use the disk space that is reserved for metadata.
    /// Operations that free space or can revoke access skip this check: the reserve exists for them. A standby
    /// refuses here too, before it reads a body.
    fn check_room(&self) -> Result<(), Error> {
        self.site.role.check_current(self)?;
        match self.parts.has_room_for_rows() {
            true => Ok(()),
            false => Err(Error::NoSpace),
        }
    }

    /// Returns the number of copies that each blob has if there are enough volumes.
    pub fn replicas(&self) -> usize {
        self.parts.replicas()
    }

    /// Returns the metrics for operators.
    pub fn metrics(&self) -> Arc<Metrics> {
        Arc::clone(&self.metrics)
    }

    /// Returns the length of a day for lifecycle rules.
    pub const fn calendar(&self) -> Calendar {
        self.settings.calendar
    }

    /// Returns the number of the newest commit that reads can see. Rows that were read before have no higher
    /// revision.
    pub fn newest_commit(&self) -> u64 {
        self.metadata.newest_commit()
    }

    /// Returns the tracker of client operations in progress.
    pub fn client_activity(&self) -> Arc<ClientActivity> {
        Arc::clone(&self.requests.client_activity)
    }

    /// Returns the server access log records that are not written yet.
    pub const fn access_logs(&self) -> &Arc<AccessLogs> {
        &self.requests.access_logs
    }
}

#[cfg(any(test, feature = "testing"))]
pub mod fixture;
#[cfg(test)]
pub(crate) mod tests;
