//! Thins out the earlier versions in a home or team folder.
//!
//! To drop a version is to forget its save: the version before it takes over its time, so a restore finds a file at every time at
//! which there was one. The versions go first that were current for the shortest time, compared with their age. The oldest version
//! of a file never goes, so no number of overwrites pushes out what was there before them.

use std::collections::HashSet;

use super::Trash;
use super::budgets::cost;
use super::entries::TrashEntry;
use super::expiry::is_locked;
use super::key_history::FileAt;
use super::key_history::KeyHistory;
use super::key_history::SAVE_TIME;
use super::key_history::TrashStage;
use super::key_history::is_same_write;
use super::key_history::is_temporary;
use crate::base::BucketId;
use crate::base::Timestamp;
use crate::meta::RowKey;
use crate::meta::Transaction;
use crate::meta::keys::trash::TrashId;
use crate::meta::keys::trash::TrashKind;
use crate::meta::records;
use crate::store::Error;
use crate::store::authors::AuthorRole;

/// Number of new files that can be renamed over one file before these renames count as the saves of a program.
const RENAMES_BY_HAND_MAX: usize = 2;

/// A change that the history can do without.
pub(super) struct Dispensable {
    /// The time for which its result was current, divided by its age.
    pub(super) worth: f64,
    /// The entries that go.
    dropped: Vec<TrashEntry>,
    /// The entry that takes over their time, and its new id.
    heir: Option<(TrashEntry, TrashId)>,
}

/// A transaction that drops several changes.
#[derive(Default)]
struct ThinningCommit {
    transaction: Transaction,
    /// The entries that it deletes or moves.
    used: HashSet<RowKey>,
    deleted: Vec<TrashEntry>,
}

/// Returns whether the author of some content has renamed it right after writing it. `arrival` is the entry of that rename at the new key.
fn is_own_and_new(content: &records::Object, arrival: &TrashEntry) -> bool {
    arrival.name.id.at.distance(content.head.modified) <= SAVE_TIME
        && AuthorRole::Writer.read(content) == AuthorRole::Actor.read(&arrival.version.record)
}

impl KeyHistory {
    /// Returns whether a rename has taken the oldest version of a document from this key. `arrival` is its entry at the next key.
    ///
    /// Programs rename files with ordinary names too: a new one that they have just written, or each version in turn.
    fn has_lost_original(&self, departure: &TrashEntry, arrival: &TrashEntry) -> bool {
        let (content, id) = (&departure.version.record, departure.name.id);
        let is_older_version = |it: &TrashEntry| {
            it.name.id < id
                && it.name.id.kind == TrashKind::Renamed
                && it.version.record.head.modified <= content.head.modified
        };
        !is_temporary(self.key())
            && !is_own_and_new(content, arrival)
            && !self.entries.iter().any(is_older_version)
    }

    /// Returns changes that can be dropped independently of each other.
    pub(super) fn dispensable(&self, now: Timestamp) -> Vec<Dispensable> {
        let saves = self.saves();
        let at = |index| self.undone_deletion(index).or_else(|| self.superseded(index, &saves, now));
        let temporary = (0..self.entries.len()).filter_map(|index| self.deleted_temporary(index));
        let others = (0..self.entries.len()).filter_map(|index| Some((index, at(index)?)));
        let mut found = Vec::from_iter(temporary.chain(others));
        found.retain(|(_, change)| !change.dropped.iter().any(|entry| is_locked(entry, now)));
        found.sort_by(|(_, one), (_, other)| one.worth.total_cmp(&other.worth));
        // Neighbours of a dropped version stay in this round and gain worth, so the gaps grow evenly.
        let mut is_used = vec![false; self.entries.len()];
        found.retain(|(first, change)| {
            let entries =
                &mut is_used[*first..*first + change.dropped.len() + usize::from(change.heir.is_some())];
            let is_free = !entries.contains(&true);
            entries.iter_mut().for_each(|is_used| *is_used |= is_free);
            is_free
        });
        found.into_iter().map(|(_, change)| change).collect()
    }

    /// Returns for each entry whether it is the arrival of content that a program has written to replace the file. Temporary names show
    /// that. So does a habit, because programs make up all kinds of names.
    fn saves(&self) -> Vec<bool> {
        let mut earlier_renames = 0;
        let is_save = |(index, arrival): (usize, &TrashEntry)| {
            if index > 0 && !self.is_one_file(index - 1, index) {
                earlier_renames = 0;
            }
            let is_new = arrival.renamed_from().is_some()
                && self.content_after(index).is_some_and(|content| is_own_and_new(content, arrival));
            let is_habit = earlier_renames >= RENAMES_BY_HAND_MAX;
            earlier_renames += usize::from(is_new && !arrival.completes_save());
            is_new && (is_habit || arrival.completes_save())
        };
        self.entries.iter().enumerate().map(is_save).collect()
    }

    /// Returns a deletion and its undo, which have left the file as it was.
    fn undone_deletion(&self, index: usize) -> Option<Dispensable> {
        let [deletion, undo] = self.entries.get(index..index + 2)? else { return None };
        let is_undo = deletion.is_removal()
            && undo.is_restore()
            && is_same_write(&deletion.version.record, self.content_after(index)?);
        is_undo.then(|| Dispensable { worth: 0.0, dropped: vec![deletion.clone(), undo.clone()], heir: None })
    }

    /// Returns a temporary file that was deleted and is not in the bin, with the index of its first entry.
    fn deleted_temporary(&self, index: usize) -> Option<(usize, Dispensable)> {
        let is_last = self.entries.get(index + 1).is_some_and(|_| !self.is_one_file(index, index + 1));
        let entry = &self.entries[index];
        let is_waste = entry.name.id.kind == TrashKind::Deleted
            && self.stages[index] == TrashStage::History
            && is_temporary(&entry.name.key)
            && is_last;
        let dropped = is_waste.then(|| self.unless_restored(index))??.to_vec();
        Some((index + 1 - dropped.len(), Dispensable { worth: 0.0, dropped, heir: None }))
    }

    /// Returns the version or the metadata that has followed that of an entry, if a later one has replaced it too.
    fn superseded(&self, index: usize, saves: &[bool], now: Timestamp) -> Option<Dispensable> {
        let (earlier, kind) = (&self.entries[index], |entry: &TrashEntry| entry.name.id.kind);
        // A file that was renamed over another stays, unless a program has written it for that purpose.
        let belongs_to_next = |other: &usize| {
            let entry = &self.entries[*other];
            let is_save = saves[*other]
                || entry.backup_of().or(entry.renamed_from()).is_some() && is_temporary(&earlier.name.key);
            earlier.is_removal() && (kind(entry) == TrashKind::Changed || is_save)
        };
        let next = index + 1 + (index + 1..self.entries.len()).take_while(belongs_to_next).count();
        let later = self.entries.get(next)?;
        // A restore finds its file by the content of the deletion.
        let is_restored = kind(later) == TrashKind::Deleted
            && self
                .entries
                .get(next + 1)
                .is_none_or(|after| after.renamed_from().is_none() || !self.is_one_file(next, next + 1));
        let is_metadata = kind(earlier) == TrashKind::Changed && kind(later) == TrashKind::Changed;
        // Some clients create each file empty. That version must not take the place of the first content.
        let is_emptier = earlier.version.record.head.size == 0 && later.version.record.head.size > 0;
        let is_pair = (earlier.is_removal() && later.is_removal() && !is_emptier || is_metadata)
            && !is_restored
            && self.is_one_file(index, next)
            && [index, next].iter().all(|index| self.stages[*index] == TrashStage::History);
        // A standby takes an id that it knows for the entry that it has.
        let number = later.name.id.number.checked_sub(1)?.min(earlier.name.id.number);
        let flags = earlier.name.id.flags & later.name.id.flags;
        let (lifetime, age) =
            (self.time_of(next).since(self.time_of(index)), now.distance(self.time_of(next)));
        is_pair.then(|| Dispensable {
            worth: (lifetime.as_millis() + 1) as f64 / (age.as_millis() + 1) as f64,
            dropped: self.entries[index + 1..=next].to_vec(),
            heir: Some((earlier.clone(), TrashId { number, flags, ..later.name.id })),
        })
    }
}

impl Trash<'_> {
    /// Drops changes, the least valuable first, until they have freed `needed` bytes of the budget. Returns `false` if that changes nothing, and nobody else has.
    pub(super) async fn thin(
        self,
        bucket: &records::Bucket,
        changes: Vec<Dispensable>,
        needed: u64,
    ) -> Result<bool, Error> {
        /// Changes in one commit.
        const BATCH: usize = 100;
        let mut freed = 0;
        for batch in changes.chunks(BATCH) {
            let (mut commit, mut planned) = (ThinningCommit::default(), 0);
            for change in batch {
                if freed + planned < needed {
                    planned += self.drop_change(&mut commit, bucket, change).await?;
                }
            }
            // After a conflict, another server is thinning too, or entries have expired. Only a new survey tells what is left.
            if planned > 0 && !self.store.try_commit(commit.transaction).await? {
                return Ok(true);
            }
            freed += planned;
        }
        Ok(freed > 0)
    }

    /// Returns entries with those at the earlier keys of their content, which keep it too. Returns `None` if the content is more
    /// than a save: it has versions under a name of its own or was the oldest there, was restored, or has had more keys than a save needs.
    async fn with_earlier_keys(
        self,
        bucket: BucketId,
        entries: &[TrashEntry],
    ) -> Result<Option<Vec<TrashEntry>>, Error> {
        /// Renames in one save: from a temporary file, and to a backup file.
        const RENAMES_MAX: usize = 2;
        let (mut all, mut next, mut renames) = (entries.to_vec(), 0, 0);
        while let Some(entry) = all.get(next) {
            next += 1;
            let Some(from) = entry.renamed_from() else { continue };
            let history = self.history_at(bucket, from, entry.name.id).await?;
            let earlier = history.entries_of(FileAt::Rename(entry.name.id));
            // Some clients create each file empty, before they write its content.
            let is_version = |it: &TrashEntry| it.is_removal() && it.version.record.head.size > 0;
            let is_step_of_save = |it: &TrashEntry| {
                entry.completes_save()
                    && entry.name.id.at.distance(it.version.record.head.modified) <= SAVE_TIME
            };
            let has_past = |it: &&TrashEntry| {
                it.is_restore() || is_version(it) && !is_temporary(from) && !is_step_of_save(it)
            };
            renames += 1;
            let is_original = earlier.last().is_some_and(|last| history.has_lost_original(last, entry));
            if renames > RENAMES_MAX || is_original || earlier.iter().any(has_past) {
                return Ok(None);
            }
            all.extend(earlier.into_iter().cloned());
        }
        Ok(Some(all))
    }

    /// Adds the removal of a change to a transaction, and returns the bytes that it frees.
    async fn drop_change(
        self,
        ThinningCommit { transaction, used, deleted }: &mut ThinningCommit,
        bucket: &records::Bucket,
        Dispensable { dropped: own, heir, .. }: &Dispensable,
    ) -> Result<u64, Error> {
        let Some(dropped) = self.with_earlier_keys(bucket.id, own).await? else { return Ok(0) };
        let rows =
            || dropped.iter().chain(heir.iter().map(|(entry, _)| entry)).map(|entry| &entry.version.row);
        if rows().any(|row| used.contains(row)) {
            return Ok(0);
        }
        used.extend(rows().cloned());
        for entry in &dropped {
            self.delete_entry_after(transaction, entry, deleted).await?;
            deleted.push(entry.clone());
        }
        if let Some((entry, id)) = heir.as_ref().filter(|(entry, id)| entry.name.id != *id) {
            self.move_entry(transaction, bucket, entry, *id).await?;
        }
        Ok(dropped.iter().map(cost).sum())
    }
}
