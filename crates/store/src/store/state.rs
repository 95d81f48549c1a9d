//! The state that a store keeps in memory, by subject.

use std::sync::Arc;
use std::sync::OnceLock;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::AtomicU32;
use std::sync::atomic::AtomicU64;
use std::time::Duration;

use parking_lot::Mutex;
use parking_lot::RwLock;
use tokio::sync::Notify;
use tokio::sync::OnceCell;

use super::AccessLogs;
use super::Census;
use super::ClientActivity;
use super::RecoveryKeys;
use super::ScrubSummary;
use super::Settings;
use super::archive::verify::SuspectArchived;
use super::binding::BoundTarget;
use super::blobs::active_reads::ActiveReads;
use super::blobs::blob_locks::BlobLocks;
use super::blobs::downloads::Downloads;
use super::blobs::frame_encoder::CompressorPool;
use super::blobs::hashers::Hashers;
use super::blobs::packs::batch::Batcher;
use super::blobs::packs::pass::PackBacklog;
use super::blobs::protection::BlobCounts;
use super::blobs::redundancy::BlobCounters;
use super::blobs::reply::BrokenReads;
use super::blobs::suspect_blobs::SuspectBlobs;
use super::blobs::uncommitted_blobs::UncommittedBlobs;
use super::commit::RowLocks;
use super::folder_sizes::FolderSizes;
use super::holds::HoldState;
use super::jobs::events::ReadEvents;
use super::remote::PartOpener;
use super::role::RoleCache;
use super::site::SiteIdentity;
use super::transfer::incoming::IncomingContent;
use super::trash::budgets::TrashVerdicts;
use crate::base::VolumeId;
use crate::resources::read_cache::ReadCache;
use crate::resources::upload_buffers::UploadBuffers;
use crate::sys::entropy::Entropy;
use crate::sys::metrics::Metrics;

/// The locks and counters that order commits, and the sums over their results.
pub(super) struct Commits {
    pub(super) row_locks: RowLocks,
    /// Counter that makes the ids of versions unique that are created at the same commit.
    pub(super) version_counter: AtomicU64,
    /// Orders the entries of the trash that have the same time.
    pub(super) trash_counter: AtomicU32,
    pub(super) trash_verdicts: TrashVerdicts,
    pub(super) folder_sizes: FolderSizes,
    /// Number of the newest commit when the store was opened.
    pub(super) opened_at: u64,
}

/// The memory and the threads through which content passes.
pub(super) struct Transfers {
    pub(super) upload_buffers: Arc<UploadBuffers>,
    pub(super) batcher: Batcher,
    pub(super) hashers: Hashers,
    pub(super) compressors: CompressorPool,
    pub(super) downloads: Arc<Downloads>,
    pub(super) read_cache: Arc<ReadCache>,
    pub(super) broken_reads: Arc<BrokenReads>,
    /// Connection for downloads from the archive, from the first one on.
    pub(super) archive_opener: Mutex<Option<Arc<PartOpener>>>,
}

/// The blobs that must not be deleted now, although no row may reference them.
#[derive(Default)]
pub(crate) struct BlobGuards {
    pub(super) uncommitted_blobs: Arc<UncommittedBlobs>,
    pub(crate) active_reads: Arc<ActiveReads>,
    pub(crate) blob_locks: Arc<BlobLocks>,
}

/// The findings of reads, the census and the scrub about part files.
#[derive(Default)]
pub(super) struct Inspection {
    pub(super) suspect_blobs: Arc<SuspectBlobs>,
    /// Ids of archived versions that a read has found damaged.
    pub(super) suspect_archived: Arc<SuspectArchived>,
    pub(super) blob_counters: Arc<BlobCounters>,
    pub(super) census: RwLock<Option<Arc<Census>>>,
    /// `true` if a job has changed so many files that the census must count them again.
    pub(super) needs_census: AtomicBool,
    /// `true` if a read has put another blob into the repair queue.
    pub(super) has_new_damage: Arc<AtomicBool>,
    /// The draining volumes that could not be shown to be empty after the last census.
    pub(super) undrained: RwLock<Vec<VolumeId>>,
    /// Blobs that the first census has found so far.
    pub(super) first_counts: RwLock<BlobCounts>,
    pub(super) pack_backlog: RwLock<PackBacklog>,
    pub(super) last_scrub: RwLock<Option<ScrubSummary>>,
    /// Corrupt copies and shards that the running scrub has found.
    pub(super) scrub_damage: AtomicU64,
}

/// The requests that run, and their records that are not written yet.
#[derive(Default)]
pub(super) struct Requests {
    pub(super) client_activity: Arc<ClientActivity>,
    pub(super) has_ended_listening: AtomicBool,
    pub(super) read_events: Mutex<ReadEvents>,
    pub(super) access_logs: Arc<AccessLogs>,
}

/// The place of this deployment among others.
#[derive(Default)]
pub(crate) struct SiteFields {
    pub(super) identity: OnceCell<SiteIdentity>,
    pub(super) role: RoleCache,
    pub(super) holds: HoldState,
    pub(super) keys: OnceLock<RecoveryKeys>,
    /// Set if the server has a mail relay.
    pub(super) mail: OnceLock<super::mail::MailSite>,
    pub(super) restart: Notify,
    /// `true` if the last message came from a primary with an archive.
    pub(crate) primary_has_archive: AtomicBool,
    /// Content that a primary has sent, and that no row references yet.
    pub(crate) incoming: IncomingContent,
    /// Engines that the data must move to. The job `migrate` takes them.
    pub(crate) migration_target: Mutex<Option<BoundTarget>>,
}

/// The defaults for buckets without a setting of their own, and other choices of the operator.
#[derive(Default)]
pub(super) struct Rules {
    pub(super) compresses_by_default: bool,
    /// Time for which the trash keeps entries.
    pub(super) default_trash: Option<Duration>,
    /// Storage classes whose objects belong on hard disks.
    pub(super) hdd_classes: Vec<String>,
    pub(super) audits_deletes: bool,
    /// `true` if the store refuses all commits.
    pub(super) is_trial: bool,
}

impl Commits {
    pub(super) fn new(opened_at: u64, entropy: &dyn Entropy) -> Self {
        // Servers that copy from each other must not create two versions with the same id.
        let mut first_count = [0; 8];
        entropy.fill(&mut first_count);
        let version_counter = AtomicU64::new(u64::from_be_bytes(first_count) >> 2);
        Self {
            row_locks: RowLocks::default(),
            version_counter,
            trash_counter: AtomicU32::default(),
            trash_verdicts: TrashVerdicts::default(),
            folder_sizes: FolderSizes::default(),
            opened_at,
        }
    }
}

impl Transfers {
    pub(super) fn new(
        upload_buffers: Arc<UploadBuffers>,
        settings: &Settings,
        metrics: &Arc<Metrics>,
    ) -> Self {
        Self {
            upload_buffers,
            batcher: Batcher::default(),
            hashers: Hashers::new((settings.threads / 8).max(1)),
            compressors: CompressorPool::new((settings.threads / 4).max(1)),
            downloads: Arc::new(Downloads::new(settings.upload_memory_bytes as u64 / 2)),
            read_cache: Arc::new(ReadCache::new(0, settings.hot_memory_bytes as u64, Arc::clone(metrics))),
            broken_reads: Arc::default(),
            archive_opener: Mutex::default(),
        }
    }
}
