//! Deletes the entries that an operator selects, with the copies that renames have left of their content.

use std::collections::HashSet;
use std::time::Duration;

use super::Trash;
use super::entries::KeySelection;
use super::entries::TrashEntry;
use super::expiry::BATCH;
use super::key_history::is_temporary;
use crate::base::BucketId;
use crate::base::Timestamp;
use crate::meta::keys::trash;
use crate::meta::keys::trash::TrashFlags;
use crate::meta::keys::trash::TrashId;
use crate::meta::keys::trash::TrashKey;
use crate::meta::keys::trash::TrashKind;
use crate::meta::records::TrashSize;
use crate::store::Error;

/// Longest time between the two entries of one rename.
const SAME_COMMIT: Duration = Duration::from_secs(1);

/// The effect of an entry on the file that has its key.
#[derive(Clone, Copy, PartialEq, Eq)]
enum FileTransition {
    Deleted,
    Renamed,
    Restored,
    Changed,
}

impl FileTransition {
    fn of(entry: &TrashEntry) -> Option<Self> {
        match entry.name.id.kind {
            TrashKind::Purged => None,
            TrashKind::Renamed => Some(Self::Renamed),
            // Only the entries of homes and team folders tell an overwrite from a deletion.
            TrashKind::Removed if entry.name.id.has(TrashFlags::CHARGED) => Some(Self::Changed),
            TrashKind::Removed | TrashKind::Deleted => Some(Self::Deleted),
            TrashKind::Added if entry.is_restore() => Some(Self::Restored),
            TrashKind::Added | TrashKind::Changed => Some(Self::Changed),
        }
    }
}

/// Returns the index of the first deletion or rename that no restore has undone.
fn departure_in(transitions: &[FileTransition]) -> Option<usize> {
    (0..transitions.len()).find(|index| {
        matches!(transitions[*index], FileTransition::Deleted | FileTransition::Renamed)
            && transitions.get(index + 1) != Some(&FileTransition::Restored)
    })
}

impl Trash<'_> {
    /// Deletes some of the entries that were written up to `until`, of the selected keys that follow `after`.
    /// Returns what was deleted, and the entry after which the next call continues.
    pub async fn empty(
        self,
        (bucket, keys): (BucketId, KeySelection<'_>),
        until: Timestamp,
        after: Option<&TrashKey>,
    ) -> Result<(TrashSize, Option<TrashKey>), Error> {
        let mut entries = self.selected(bucket, keys, after, BATCH).await?;
        let next = entries.get(BATCH - 1).map(|last| last.name.clone());
        entries.retain(|entry| entry.name.id.at <= until);
        // The other keys keep their history.
        let horizon =
            entries.iter().map(|entry| entry.name.id.at).max().filter(|_| keys == KeySelection::ALL);
        // The oldest copies go first, so the entries still lead to all that is left after an interruption.
        let mut all = self.earlier_copies(keys, &entries, until).await?;
        all.reverse();
        all.extend(entries);
        if keys != KeySelection::ALL {
            self.record_erasures(&all).await?;
        }
        Ok((self.delete_entries(&all, horizon).await?, next))
    }

    /// Returns the further entries that renames have left of these contents, newest first. A file that was deleted at one selected key
    /// leads to all its earlier keys. Other files lead only to temporary ones, which no operator knows.
    async fn earlier_copies(
        self,
        keys: KeySelection<'_>,
        entries: &[TrashEntry],
        until: Timestamp,
    ) -> Result<Vec<TrashEntry>, Error> {
        let is_exact = matches!(keys, KeySelection::Exact(_));
        let sequel = match entries.last() {
            Some(last) if is_exact && entries.iter().any(|it| it.renamed_from().is_some()) => {
                self.transitions_after(last.name.clone(), until).await?
            }
            _ => Vec::new(),
        };
        let ends_in_deletion = |later: &[TrashEntry]| {
            let later =
                Vec::from_iter(later.iter().filter_map(FileTransition::of).chain(sequel.iter().copied()));
            departure_in(&later).is_some_and(|index| later[index] == FileTransition::Deleted)
        };
        let (mut known, mut copies) =
            (HashSet::<_>::from_iter(entries.iter().map(|it| it.name.entry())), Vec::new());
        for (index, entry) in entries.iter().enumerate() {
            let Some(from) = entry.renamed_from() else { continue };
            let is_whole = is_exact && ends_in_deletion(&entries[index + 1..]);
            let mut arrivals = Vec::from_iter(
                (is_whole || is_temporary(from) || entry.completes_save()).then(|| entry.clone()),
            );
            while let Some(arrival) = arrivals.pop() {
                let Some(departure) = self.departure_of(&arrival).await? else { continue };
                let mut found = if is_whole { self.entries_with(&departure).await? } else { vec![departure] };
                found.retain(|it| known.insert(it.name.entry()));
                arrivals.extend(found.iter().filter(|it| it.renamed_from().is_some()).cloned());
                copies.extend(found.into_iter().rev());
            }
        }
        Ok(copies)
    }

    /// Returns the transitions of a key after an entry and up to a time, at least until its file has left it for good.
    async fn transitions_after(
        self,
        mut after: TrashKey,
        until: Timestamp,
    ) -> Result<Vec<FileTransition>, Error> {
        let mut transitions = Vec::new();
        loop {
            let mut page =
                self.selected(after.bucket, KeySelection::Exact(&after.key), Some(&after), BATCH).await?;
            page.retain(|entry| entry.name.id.at <= until);
            transitions.extend(page.iter().filter_map(FileTransition::of));
            let has_left = departure_in(&transitions).is_some_and(|index| index + 1 < transitions.len());
            match page.get(BATCH - 1) {
                Some(last) if !has_left => after = last.name.clone(),
                _ => return Ok(transitions),
            }
        }
    }

    /// Returns the entry that the rename of an arrival has left at the earlier key.
    async fn departure_of(self, arrival: &TrashEntry) -> Result<Option<TrashEntry>, Error> {
        let (Some(from), TrashKey { bucket, id, .. }) = (arrival.renamed_from(), &arrival.name) else {
            return Ok(None);
        };
        let after = TrashKey { bucket: *bucket, key: from.to_owned(), id: *id }.entry();
        let next = self.scan(trash::entries_of(*bucket, from), Some(after), 1).await?.pop();
        Ok(next
            .filter(|it| it.name.id.kind == TrashKind::Renamed && it.name.id.at.since(id.at) < SAME_COMMIT))
    }

    /// Returns a departure with the entries that go with it, oldest first. In a home or team folder, these are all entries of its file
    /// at this key, whose versions would otherwise count as deleted files. Elsewhere it is only the arrival of the same content.
    async fn entries_with(self, departure: &TrashEntry) -> Result<Vec<TrashEntry>, Error> {
        let TrashKey { bucket, key, id } = &departure.name;
        let history = self.history_at(*bucket, key, *id).await?;
        let Some(last) = history.entries.iter().position(|it| it.name.id == *id) else {
            return Ok(vec![departure.clone()]);
        };
        let until = TrashId { kind: TrashKind::Purged, ..*id };
        let is_of_file = |(index, it): &(usize, &TrashEntry)| {
            it.name.id <= until && it.name.id.has(TrashFlags::CHARGED) && history.is_one_file(*index, last)
        };
        if id.has(TrashFlags::CHARGED) {
            return Ok(history
                .entries
                .iter()
                .enumerate()
                .filter(is_of_file)
                .map(|(_, it)| it.clone())
                .collect());
        }
        let before = history.entries[..last]
            .iter()
            .rfind(|it| !matches!(it.name.id.kind, TrashKind::Changed | TrashKind::Purged));
        Ok(before.filter(|it| it.renamed_from().is_some()).into_iter().chain([departure]).cloned().collect())
    }
}
