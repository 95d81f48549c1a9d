//! Passes over all archived versions. Providers charge for downloads, so only an operator's pass reads every byte.
//!
//! A version that a read or a pass has found damaged is read completely by each later pass, until it is sound or deleted.

use std::collections::BTreeSet;
use std::time::Duration;

use serde::Deserialize;
use serde::Serialize;

use super::archive_repair::ArchiveRepair;
use super::archive_repair::is_in_row;
use super::backup::archived::archived_id;
use crate::base::BlobId;
use crate::base::Timestamp;
use crate::meta::ColumnFamily;
use crate::meta::RowKey;
use crate::meta::keys;
use crate::meta::keys::trash::TrashKey;
use crate::meta::records;
use crate::meta::transfer;
use crate::store::Error;
use crate::store::Store;
use crate::store::Throttle;
use crate::sys::timer;

/// Rows of one step.
const BATCH: usize = 256;

/// Time after which a step ends with its version, so that the job can save its position.
const STEP_MAX: Duration = Duration::from_secs(10);

/// Damaged versions whose ids are kept. With more, the whole pass is repeated.
const IDS_MAX: usize = 1000;

/// Times after which damaged versions are tried again: by their ids, and by a whole pass.
const RETRY: Duration = Duration::from_secs(3600);
const WHOLE_RETRY: Duration = Duration::from_secs(24 * 3600);

/// The bytes that a pass reads of a version that is not suspect.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
enum ScrubDepth {
    #[default]
    Nothing,
    LastBlocks,
    All,
}

/// The results of a pass.
#[derive(Default, Serialize, Deserialize)]
struct ArchivePass {
    depth: ScrubDepth,
    damaged: u64,
    ids: BTreeSet<BlobId>,
    /// The reason why the last of them was not repaired. Only the log names objects, because the status needs no right to list them.
    reason: String,
    /// The suspect versions that the pass has read.
    met: BTreeSet<BlobId>,
    /// Set while it looks once more for the other suspects. A version can move to a row that the scan has passed.
    is_second_scan: bool,
}

/// The state of the scrub, which its job saves.
#[derive(Default, Serialize, Deserialize)]
pub struct ArchiveScrub {
    /// Start of the last pass that has looked at every version.
    began: Timestamp,
    /// End and results of the last pass.
    ended: Timestamp,
    last: ArchivePass,
    /// The running pass, with its last row.
    running: Option<(ArchivePass, RowKey)>,
}

impl ArchiveScrub {
    /// Name of its job.
    pub const JOB: &str = "archive-scrub";

    /// Returns the state that the job has saved.
    pub async fn saved(store: &Store) -> Result<Self, Error> {
        Ok(store
            .job_state()
            .load(Self::JOB)
            .await?
            .and_then(|job| transfer::decode(&job.cursor))
            .unwrap_or_default())
    }

    /// Makes a pass due in a saved state, and keeps its findings. A restored deployment may have another archive than its original.
    pub(super) fn make_due(saved: &[u8]) -> Vec<u8> {
        transfer::encode(&Self { began: Timestamp::default(), ..transfer::decode(saved).unwrap_or_default() })
    }

    /// Returns whether a store has an archive.
    pub const fn is_needed(store: &Store) -> bool {
        store.archive_queue().is_configured()
    }

    /// Returns whether a store has an archive, or may still have versions in one that it no longer has the settings of.
    pub async fn may_find_versions(store: &Store) -> bool {
        Self::is_needed(store) || !matches!(store.job_state().load(Self::JOB).await, Ok(None))
    }

    /// Continues with a saved state. Without the settings of the archive, a pass begins at once, and fails at the first archived
    /// version.
    pub fn resume(store: &Store, saved: &[u8]) -> Self {
        let mut scrub: Self = transfer::decode(saved).unwrap_or_default();
        if !Self::is_needed(store) {
            let depth = scrub.running.as_ref().map(|(pass, _)| pass.depth).unwrap_or_default();
            scrub.restart(store, depth.max(ScrubDepth::LastBlocks));
        }
        scrub
    }

    /// Begins a pass if one is requested or due, and tells the store of the damage so far. Returns whether a pass is running.
    pub fn begin(&mut self, store: &Store, is_requested: bool, interval: Duration) -> bool {
        let is_running = self.begin_if_due(store, is_requested, interval);
        let found = self.running.iter().flat_map(|(pass, _)| &pass.ids);
        store.archive_queue().set_suspects_of_scrub(found.chain(&self.last.ids).copied().collect());
        is_running
    }

    fn begin_if_due(&mut self, store: &Store, is_requested: bool, interval: Duration) -> bool {
        if self.running.is_some() && !is_requested {
            return true;
        }
        let (now, last) = (store.now(), &mut self.last);
        let (known, has_all_ids) = (last.ids.len(), last.damaged <= IDS_MAX as u64);
        if has_all_ids {
            last.ids.extend(store.archive_queue().take_suspects());
        }
        let depth = match now.distance(self.ended) {
            _ if is_requested => ScrubDepth::All,
            rest if !has_all_ids && rest >= WHOLE_RETRY.min(interval) => {
                last.depth.max(ScrubDepth::LastBlocks)
            }
            _ if !has_all_ids => return false,
            _ if now.distance(self.began) >= interval => ScrubDepth::LastBlocks,
            rest if last.ids.len() > known || known > 0 && rest >= RETRY => ScrubDepth::Nothing,
            _ => return false,
        };
        self.restart(store, depth);
        true
    }

    /// Begins a pass. The findings of an unfinished one stay until it has ended.
    fn restart(&mut self, store: &Store, depth: ScrubDepth) {
        if depth != ScrubDepth::Nothing {
            self.began = store.now();
        }
        let new = (ArchivePass { depth, ..ArchivePass::default() }, keys::all(ColumnFamily::Current));
        if let Some((unfinished, _)) = self.running.replace(new).filter(|(pass, _)| pass.damaged > 0) {
            let last = &mut self.last;
            last.ids.extend(unfinished.ids);
            last.damaged = last.damaged.max(unfinished.damaged).max(last.ids.len() as u64);
            last.reason = unfinished.reason;
        }
    }

    /// Verifies the next versions, and returns their number. After an error, the same call continues.
    pub async fn advance<P: Throttle>(&mut self, store: &Store, throttle: &P) -> Result<u64, Error> {
        let Some((pass, after)) = &mut self.running else { return Ok(0) };
        let (family, begun) = (after.family(), timer::now());
        let rows =
            store.metadata.scan::<records::Object>(keys::all(family), Some(after.clone()), BATCH).await?;
        throttle.spent(0, timer::since(begun)).await;
        // The other site may have deleted the content of entries that were in the trash before the last change of roles.
        let roles_since = store
            .metadata
            .get::<records::SiteState>(&keys::recovery::site())
            .await?
            .map_or(0, |row| row.revision);
        let (mut repair, mut verified) = (ArchiveRepair::new(store, throttle), 0);
        for (row, version) in &rows {
            if let Some(id) = archived_id(row, &version.record) {
                // Otherwise each version would count as damaged, and displace those that are.
                store.archive_queue().require_settings()?;
                let is_suspect = self.last.ids.contains(&id);
                let depth = pass.depth_for(id, is_suspect);
                if depth != ScrubDepth::Nothing
                    && let Some(why) =
                        repair.mend(id, (row, &version.record), depth == ScrubDepth::All).await?
                {
                    let name = describe(store, row, &version.record).await?;
                    tracing::error!(version = name, reason = why, "an archived version cannot be read");
                    if !keys::trash::is_entry(row) || version.revision > roles_since {
                        pass.add(id, why);
                    }
                }
                if is_suspect && is_in_row(store, id, row).await? {
                    pass.met.insert(id);
                }
                verified += u64::from(depth != ScrubDepth::Nothing);
            }
            after.clone_from(row);
            if timer::since(begun) > STEP_MAX {
                return Ok(verified);
            }
        }
        match family {
            _ if rows.len() == BATCH => {}
            ColumnFamily::Current => *after = keys::all(ColumnFamily::Version),
            _ if !pass.is_second_scan && !self.last.ids.is_subset(&pass.met) => {
                (pass.is_second_scan, *after) = (true, keys::all(ColumnFamily::Current));
            }
            _ => {
                pass.met.clear();
                (self.last, self.ended, self.running) = (std::mem::take(pass), store.now(), None);
            }
        }
        Ok(verified)
    }

    /// Describes the versions that cannot be read.
    pub fn problem(&self) -> Option<String> {
        let passes = self.running.iter().map(|(pass, _)| pass).chain([&self.last]);
        let ArchivePass { damaged, reason, .. } = passes.max_by_key(|pass| pass.damaged)?;
        (*damaged > 0).then(|| format!("versions that are missing or damaged in the archive: {damaged} ({reason}); the log names them"))
    }
}

impl ArchivePass {
    fn depth_for(&self, id: BlobId, is_suspect: bool) -> ScrubDepth {
        match (is_suspect, self.is_second_scan) {
            (true, true) if self.met.contains(&id) || self.ids.contains(&id) => ScrubDepth::Nothing,
            (true, _) => ScrubDepth::All,
            (false, true) => ScrubDepth::Nothing,
            (false, false) => self.depth,
        }
    }

    fn add(&mut self, id: BlobId, reason: String) {
        self.damaged += 1;
        self.ids.extend((self.ids.len() < IDS_MAX).then_some(id));
        self.reason = reason;
    }
}

async fn describe(store: &Store, row: &RowKey, version: &records::Object) -> Result<String, Error> {
    let (id, key, place) = match TrashKey::of_entry(row) {
        Some(entry) => (Some(entry.bucket), entry.key, ", in the trash"),
        None => (keys::bucket_of_object(row), keys::object_key(row).unwrap_or_default(), ""),
    };
    let bucket: String = store.maintenance().bucket_names(Vec::from_iter(id)).await?.into_values().collect();
    Ok(format!("bucket {bucket}, key {key:?}, version {}{place}", version.head.version))
}
