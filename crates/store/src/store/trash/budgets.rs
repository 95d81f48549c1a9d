//! Keeps the trash of a home or team folder within its three budgets. Each is as large as the size limit of the trash.
//!
//! | budget | has | beyond it |
//! |---|---|---|
//! | bin | deleted files | writes are refused until people purge some |
//! | history | earlier versions, renames and changed tags | versions are thinned out; what must stay uses the room that the other two leave |
//! | purged | what people have deleted for good | the oldest entries expire early |
//!
//! So the oldest versions of all files, which thinning keeps, stop writes only if all three budgets together are full.
//!
//! The counters of a trash have only its total. A survey of the entries gives the three parts, and holds until the total has
//! grown by so much that one of them could be over its budget.

use std::sync::Arc;

use quick_cache::sync::Cache;
use tokio::sync::Mutex;

use super::Trash;
use super::entries::TrashEntry;
use super::expiry::is_locked;
use super::key_history::KeyHistory;
use super::key_history::TrashStage;
use super::pages::HistoryCursor;
use super::thinning::Dispensable;
use crate::base::BucketId;
use crate::base::Timestamp;
use crate::meta::records;
use crate::meta::records::TrashSize;
use crate::store::Error;

/// Bytes for which the rows of an entry count, beside its content and large metadata. They have its key twice.
const ENTRY_BYTES: u64 = 2 << 10;

/// Bytes of rows that each budget has in addition, so that a small quota still allows the rename of a folder.
const ROWS_ALLOWANCE: u64 = 256 * ENTRY_BYTES;

/// Entries that one round can drop. It bounds the memory of a survey.
const CANDIDATES_MAX: usize = if cfg!(test) { 10 } else { 2000 };

/// Rounds of surveying and dropping after which a request goes on if the trash has room. The next request continues.
const ROUNDS_MAX: usize = 8;

/// Buckets whose last survey is kept. Only those whose trash has exceeded one budget have one.
const VERDICTS_MAX: usize = 10_000;

/// The results of the last surveys. The lock of a bucket lets one request survey while the others wait for its result.
pub(in crate::store) struct TrashVerdicts(Cache<BucketId, Arc<Mutex<Option<RoomVerdict>>>>);

impl Default for TrashVerdicts {
    fn default() -> Self {
        Self(Cache::new(VERDICTS_MAX))
    }
}

#[derive(Clone, Copy)]
struct RoomVerdict {
    limit: u64,
    /// The size of the trash after the survey.
    size: TrashSize,
    /// The cost by which the trash may grow, or `None` if it is full.
    room: Option<u64>,
}

/// The use of the three budgets, and what can be dropped.
#[derive(Default)]
struct BudgetSurvey {
    bin: TrashSize,
    purged: TrashSize,
    history: TrashSize,
    dispensable: Vec<Dispensable>,
    oldest_purged: Vec<TrashEntry>,
}

/// Returns the bytes that an entry takes of its budget.
pub(super) fn cost(entry: &TrashEntry) -> u64 {
    entry.counted_bytes() + ENTRY_BYTES
}

/// Returns the bytes that entries take of their budget.
const fn cost_of(size: TrashSize) -> u64 {
    size.bytes + (size.entries * ENTRY_BYTES).saturating_sub(ROWS_ALLOWANCE)
}

impl RoomVerdict {
    /// Returns whether a trash of this size has room, or `None` if only another survey can tell.
    fn applies(self, limit: u64, size: TrashSize) -> Option<bool> {
        match self.room {
            _ if self.limit != limit => None,
            Some(room) => (cost_of(size) <= cost_of(self.size).saturating_add(room)).then_some(true),
            None => (size == self.size).then_some(false),
        }
    }
}

impl BudgetSurvey {
    fn add(&mut self, history: &KeyHistory, now: Timestamp) {
        for (entry, stage) in history.entries.iter().zip(&history.stages) {
            let size = match stage {
                TrashStage::Bin => &mut self.bin,
                TrashStage::History => &mut self.history,
                TrashStage::Purged => &mut self.purged,
            };
            (size.entries, size.bytes) = (size.entries + 1, size.bytes + entry.counted_bytes());
        }
        self.dispensable.extend(history.dispensable(now));
        self.oldest_purged
            .extend(history.in_stage(TrashStage::Purged).filter(|entry| !is_locked(entry, now)).cloned());
    }

    /// Returns the cost by which the trash may grow before the next survey, or `None` if it is full.
    fn room(&self, limit: u64) -> Option<u64> {
        let [bin, history, purged] = [self.bin, self.history, self.purged].map(cost_of);
        let room = limit.checked_sub(bin)?.min(limit.saturating_mul(3).checked_sub(bin + history + purged)?);
        // Without the least room, a trash just below its limit would be surveyed for each write.
        Some(room.min(limit.saturating_sub(history)).max(limit / 8))
    }

    /// Keeps the candidates that go first.
    fn cut(&mut self) {
        self.dispensable.sort_by(|one, other| one.worth.total_cmp(&other.worth));
        self.dispensable.truncate(CANDIDATES_MAX);
        self.oldest_purged.sort_by_key(|entry| entry.name.id);
        self.oldest_purged.truncate(CANDIDATES_MAX);
    }
}

impl Trash<'_> {
    /// Brings the trash of a bucket within its budgets as far as possible. Returns `false` if writes must be refused.
    pub async fn make_room(self, bucket: &records::Bucket) -> Result<bool, Error> {
        let Some(limit) = bucket.trash_bytes_for_uploads()? else { return Ok(true) };
        // Its future would enlarge that of every request.
        Box::pin(self.enforce(bucket, limit)).await
    }

    async fn enforce(self, bucket: &records::Bucket, limit: u64) -> Result<bool, Error> {
        // A server that cannot write refuses the request for that reason.
        if cost_of(self.size(bucket.id).await?) <= limit || self.store.health().check_writable().is_err() {
            return Ok(true);
        }
        let verdicts = &self.store.commits.trash_verdicts.0;
        let Ok(verdict) =
            verdicts.get_or_insert_with(&bucket.id, || Ok::<_, std::convert::Infallible>(Arc::default()));
        let mut verdict = verdict.lock().await;
        let size = self.size(bucket.id).await?;
        if let Some(has_room) = verdict.and_then(|verdict| verdict.applies(limit, size)) {
            return Ok(has_room);
        }
        let (mut survey, mut size) = (self.survey(bucket.id).await?, size);
        let mut rounds = 1..ROUNDS_MAX;
        *verdict = None;
        while self.shrink(bucket, &mut survey, limit).await? {
            (size, survey) = (self.size(bucket.id).await?, self.survey(bucket.id).await?);
            if rounds.next().is_none() && survey.room(limit).is_some() {
                return Ok(true);
            }
        }
        let room = survey.room(limit);
        *verdict = Some(RoomVerdict { limit, size, room });
        Ok(room.is_some())
    }

    async fn survey(self, bucket: BucketId) -> Result<BudgetSurvey, Error> {
        let (mut survey, mut cursor) = (BudgetSurvey::default(), HistoryCursor::default());
        while let Some(histories) = self.next_histories(bucket, "", &mut cursor).await? {
            histories.iter().for_each(|history| survey.add(history, self.store.now()));
            survey.cut();
        }
        Ok(survey)
    }

    /// Drops entries from the budgets that are exceeded, until a quarter of them is free. Returns whether
    /// the survey is outdated.
    async fn shrink(
        self,
        bucket: &records::Bucket,
        survey: &mut BudgetSurvey,
        limit: u64,
    ) -> Result<bool, Error> {
        let surplus = |size| if cost_of(size) > limit { cost_of(size) - limit / 4 * 3 } else { 0 };
        let thinned =
            self.thin(bucket, std::mem::take(&mut survey.dispensable), surplus(survey.history)).await?;
        let (mut expiring, mut expired) = (Vec::new(), 0);
        for entry in std::mem::take(&mut survey.oldest_purged) {
            if expired < surplus(survey.purged) {
                expired += cost(&entry);
                expiring.push(entry);
            }
        }
        let (horizon, mut deleted) = (expiring.last().map(|last| last.name.id.at), TrashSize::default());
        let result = self.try_delete_entries(&expiring, horizon, &mut deleted).await;
        self.store.audit().audit_emptying("ExpireTrash", &bucket.name, deleted);
        result.map(|_| thinned || expired > 0)
    }
}
