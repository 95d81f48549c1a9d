//! Assigns the entries of one key to the files that have had this key. Pure.
//!
//! A file keeps its identity while it is overwritten, and takes it along when it is renamed or deleted. So a file that merely gets
//! an old name inherits nothing. The only exception is a save: a temporary file that takes a name within [`SAVE_TIME`].
//!
//! ```text
//!   Removed  Removed  Deleted │ Removed  Renamed │ Added (from b)  Removed │ the current object
//!   a deleted file              one that left      one that came from b, and is there now
//! ```

use std::time::Duration;

use super::entries::TrashEntry;
use crate::base::Timestamp;
use crate::meta::keys::trash::TrashId;
use crate::meta::keys::trash::TrashKind;
use crate::meta::records;

/// Longest time between two steps of a save through temporary files. It includes the upload of the new content.
pub(in crate::store) const SAVE_TIME: Duration = Duration::from_secs(5 * 60);

/// The number of a file among those of one key.
type FileNumber = usize;

/// The budget for which an entry counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum TrashStage {
    /// The last content of a deleted file.
    Bin,
    /// An earlier version, or the record of a change.
    History,
    /// People have deleted it for good. Only the operator can restore it.
    Purged,
}

/// Consecutive entries of one key, oldest first, each with its file.
pub struct KeyHistory {
    pub(super) entries: Vec<TrashEntry>,
    files: Vec<FileNumber>,
    pub(super) stages: Vec<TrashStage>,
    /// The file that has the key after the last entry.
    last_file: FileNumber,
    pub(super) current: Option<records::Object>,
}

/// Returns whether a key is one that programs use while they save a file.
pub(in crate::store) fn is_temporary(key: &str) -> bool {
    let name = key.rsplit('/').next().unwrap_or(key);
    let has_extension =
        |known: &&str| name.rsplit_once('.').is_some_and(|(_, own)| own.eq_ignore_ascii_case(known));
    let is_of_excel = name.len() == 8 && name.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'A'..=b'F'));
    name.starts_with('~')
        || name.ends_with('~')
        || is_of_excel && !is_date(name)
        || ["tmp", "bak", "part", "partial"].iter().any(has_extension)
        // On macOS, the temporary name is that of a folder.
        || [".goutputstream-", ".sb-", "___jb_"].iter().any(|part| key.contains(part))
}

/// Returns whether a name is a date like `20270108`.
fn is_date(name: &str) -> bool {
    name.parse::<u32>().is_ok_and(|date| {
        (1900..2100).contains(&(date / 10_000))
            && (1..=12).contains(&(date / 100 % 100))
            && (1..=31).contains(&(date % 100))
    })
}

/// Returns whether a rename from `other` to `key` completes a save. `age` is the time since its content was written.
///
/// Besides the temporary names, programs use those that rsync, sed and Qt derive from a random suffix. People use both kinds too, as in
/// `plan.bak` or `budget.2024Q1`, so a name counts only for content that was just written.
pub(in crate::store) fn is_save(other: &str, key: &str, age: Duration) -> bool {
    const SUFFIX_BYTES: usize = 6;
    let (folder, name) = key.split_at(key.rfind('/').map_or(0, |slash| slash + 1));
    let suffix = |start: &str| {
        let suffix = other.strip_prefix(folder)?.strip_prefix(start)?;
        (suffix.len() == SUFFIX_BYTES && suffix.bytes().all(|byte| byte.is_ascii_alphanumeric()))
            .then_some(suffix)
    };
    // People append words, as in `site.conf.backup`.
    let is_random = |suffix: &str| suffix[1..].bytes().any(|byte| byte.is_ascii_uppercase());
    let is_derived = suffix(&format!(".{name}.")).is_some()
        || [format!("{name}."), "sed".to_owned()].iter().any(|start| suffix(start).is_some_and(is_random));
    age <= SAVE_TIME && (is_temporary(other) || is_derived)
}

/// Returns whether two rows have the result of the same write.
pub(super) fn is_same_write(one: &records::Object, other: &records::Object) -> bool {
    let write = |records::Object { head, .. }: &records::Object| (head.etag, head.size, head.modified);
    write(one) == write(other)
}

impl KeyHistory {
    /// Analyses the entries of a key, oldest first, and its current object.
    pub(super) fn new(entries: Vec<TrashEntry>, current: Option<records::Object>) -> Self {
        let mut history = Self { entries, files: Vec::new(), stages: Vec::new(), last_file: 0, current };
        for index in 0..history.entries.len() {
            let file = history.returning_file(index).unwrap_or(history.last_file);
            history.files.push(file);
            history.last_file = match history.entries[index].name.id.kind {
                TrashKind::Renamed | TrashKind::Deleted | TrashKind::Purged if history.ends_at(index) => {
                    index + 1
                }
                _ => file,
            };
        }
        history.stages = history.find_stages();
        history
    }

    /// Returns whether the file of an entry leaves the key with it. The entry of a purge shares the fate of its predecessor.
    fn ends_at(&self, index: usize) -> bool {
        let index = if self.is_purge(index) { index - 1 } else { index };
        matches!(self.entries[index].name.id.kind, TrashKind::Renamed | TrashKind::Deleted)
    }

    /// Returns whether an entry records the purge of the one before it. That one may have expired.
    fn is_purge(&self, index: usize) -> bool {
        let before = index.checked_sub(1).map(|before| self.entries[before].name.id);
        before.is_some_and(|before| {
            self.entries[index].name.id == TrashId { kind: TrashKind::Purged, ..before }
        })
    }

    /// Returns the file of an entry that continues one which had left the key: by a purge, a restore or a save.
    fn returning_file(&self, index: usize) -> Option<FileNumber> {
        let (entry, earlier) = (&self.entries[index], &self.entries[..index]);
        let origin = match entry.renamed_from() {
            _ if self.is_purge(index) => index - 1,
            None if !entry.is_restore() => return None,
            Some(_) => {
                let deleted = earlier.last().filter(|last| last.name.id.kind == TrashKind::Deleted)?;
                let is_save =
                    entry.completes_save() && entry.name.id.at.since(deleted.name.id.at) <= SAVE_TIME;
                is_save.then_some(index - 1)?
            }
            None => {
                let restored = self.content_after(index)?;
                earlier
                    .iter()
                    .rposition(|it| it.is_removal() && is_same_write(&it.version.record, restored))?
            }
        };
        Some(self.files[origin])
    }

    /// Returns the first content that the key has had after an entry.
    pub(super) fn content_after(&self, index: usize) -> Option<&records::Object> {
        let next = self.entries[index + 1..].iter().find(|entry| entry.name.id.kind.has_content());
        next.map(|entry| &entry.version.record).or(self.current.as_ref())
    }

    fn find_stages(&self) -> Vec<TrashStage> {
        let mut stages = vec![TrashStage::History; self.entries.len()];
        // For each file: whether a later entry purges it, and whether it has a later content.
        let mut later = vec![(false, false); self.entries.len() + 1];
        later[self.last_file].1 = self.current.is_some();
        for (index, entry) in self.entries.iter().enumerate().rev() {
            let (is_purged, has_content) = &mut later[self.files[index]];
            *is_purged |= self.is_purge(index);
            if *is_purged || entry.name.id.kind == TrashKind::Purged || entry.is_withdrawn() {
                stages[index] = TrashStage::Purged;
            } else if entry.is_removal() && !*has_content {
                // Before format 14, a deletion had the same kind as an overwrite.
                stages[index] = TrashStage::Bin;
            }
            *has_content |= entry.name.id.kind.has_content() && !entry.version.record.head.is_delete_marker;
        }
        // Of the temporary files with one name, only the last is worth its room in the bin.
        if self.entries.first().is_some_and(|entry| is_temporary(&entry.name.key)) {
            let deleted = stages.iter_mut().enumerate().rev().filter(|(_, stage)| **stage == TrashStage::Bin);
            for (_, stage) in deleted.skip(1).filter(|(index, _)| self.unless_restored(*index).is_some()) {
                *stage = TrashStage::History;
            }
        }
        stages
    }

    /// Returns the entries of a file up to this one, unless it was restored.
    pub(super) fn unless_restored(&self, last: usize) -> Option<&[TrashEntry]> {
        let length = (0..=last).rev().take_while(|index| self.is_one_file(*index, last)).count();
        let entries = &self.entries[last + 1 - length..=last];
        (!entries.iter().any(TrashEntry::is_restore)).then_some(entries)
    }

    /// Returns the key, or the empty text if it has no entries.
    pub fn key(&self) -> &str {
        self.entries.first().map_or("", |entry| &entry.name.key)
    }

    /// Returns whether a file has the key now.
    pub const fn is_taken(&self) -> bool {
        self.current.is_some()
    }

    /// Returns the deleted files that had the key, newest first.
    pub fn deleted_files(&self) -> impl Iterator<Item = &TrashEntry> {
        self.in_stage(TrashStage::Bin).rev()
    }

    /// Returns the size of the deleted files and earlier versions that people can see.
    pub fn visible_bytes(&self) -> u64 {
        let visible = self.in_stage(TrashStage::Bin).chain(self.in_stage(TrashStage::History));
        visible.filter(|entry| entry.is_removal()).map(TrashEntry::counted_bytes).sum()
    }

    /// Returns the size of all entries that are not purged. It includes the copies that renames have left of small files.
    pub fn used_bytes(&self) -> u64 {
        let used = self.in_stage(TrashStage::Bin).chain(self.in_stage(TrashStage::History));
        used.map(TrashEntry::counted_bytes).sum()
    }

    pub(super) fn in_stage(&self, stage: TrashStage) -> impl DoubleEndedIterator<Item = &TrashEntry> {
        self.entries.iter().zip(&self.stages).filter(move |(_, own)| **own == stage).map(|(entry, _)| entry)
    }

    /// Returns the last entry of each file that has entries which are not purged.
    pub fn last_of_each_file(&self) -> Vec<&TrashEntry> {
        let mut is_seen = vec![false; self.entries.len() + 1];
        let is_last = |index: &usize| !std::mem::replace(&mut is_seen[self.files[*index]], true);
        let last = (0..self.entries.len()).rev().filter(is_last);
        last.filter(|index| self.stages[*index] != TrashStage::Purged)
            .map(|index| &self.entries[index])
            .collect()
    }

    /// Returns the entries that a file has got at this key, oldest first, without the purged ones.
    pub(super) fn entries_of(&self, file: FileAt) -> Vec<&TrashEntry> {
        let after = |id: TrashId| self.entries.partition_point(|entry| entry.name.id < id);
        let (end, file) = match file {
            FileAt::Now => (self.entries.len(), Some(self.last_file)),
            FileAt::Entry(id) => (after(id) + 1, self.files.get(after(id)).copied()),
            FileAt::Before(id) => (after(id), self.files.get(after(id)).copied()),
            // The entry that a rename leaves at the old key follows that of the new key. A release may have purged it.
            FileAt::Rename(id) => match self.entries.get(after(id)) {
                Some(entry) if entry.name.id.kind == TrashKind::Renamed => {
                    (after(id) + 1, Some(self.files[after(id)]))
                }
                _ => (after(id), Some(self.files.get(after(id)).copied().unwrap_or(self.last_file))),
            },
        };
        let is_wanted =
            |index: &usize| Some(self.files[*index]) == file && self.stages[*index] != TrashStage::Purged;
        (0..end.min(self.entries.len())).filter(is_wanted).map(|index| &self.entries[index]).collect()
    }

    /// Returns whether two entries belong to the same file.
    pub(super) fn is_one_file(&self, one: usize, other: usize) -> bool {
        self.files[one] == self.files[other]
    }

    /// Returns the time of an entry.
    pub(super) fn time_of(&self, index: usize) -> Timestamp {
        self.entries[index].name.id.at
    }
}

/// Names one of the files that have had a key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum FileAt {
    /// The file that has the key now.
    Now,
    /// The file of this entry.
    Entry(TrashId),
    /// The same, up to the entry before this one.
    Before(TrashId),
    /// The file that has arrived at another key with this entry.
    Rename(TrashId),
}

#[cfg(test)]
#[path = "key_history_tests.rs"]
mod tests;
