//! Reads the histories of keys in pieces of a bounded size, however many entries a key has.

use std::time::Duration;

use super::Trash;
use super::entries::TrashEntry;
use super::key_history::KeyHistory;
use crate::base::BucketId;
use crate::base::Timestamp;
use crate::base::VersionId;
use crate::meta::RowKey;
use crate::meta::keys;
use crate::meta::keys::trash;
use crate::meta::keys::trash::TrashId;
use crate::meta::keys::trash::TrashKind;
use crate::store::Error;
use crate::store::sharing::is_folder;

/// Entries that are read at once, and that one piece of a history has.
pub(super) const PAGE: usize = 1000;

/// Entries that are read at once around a single one.
const SHORT_PAGE: usize = 64;

/// The position in a walk through all entries of a folder.
#[derive(Default, Clone)]
pub struct HistoryCursor {
    after: Option<String>,
    is_done: bool,
    /// A key whose last piece was returned, the entry after which its earlier pieces continue, and the first id of the last piece.
    earlier: Option<(String, Option<RowKey>, TrashId)>,
}

fn is_purge(entry: &TrashEntry) -> bool {
    entry.name.id.kind == TrashKind::Purged
}

impl Trash<'_> {
    /// Returns a page of the keys in a folder, or one key, each with the last piece of its history. Also returns the key after
    /// which the next page begins.
    pub async fn histories(
        self,
        bucket: BucketId,
        path: &str,
        after: Option<&str>,
    ) -> Result<(Vec<KeyHistory>, Option<String>), Error> {
        if !is_folder(path) {
            return Ok((vec![self.history(bucket, path).await?], None));
        }
        let after = after.map(|key| trash::behind(trash::entries_of(bucket, key)));
        let entries = self.scan(trash::entries_from(bucket, path), after, PAGE).await?;
        let (next, mut histories) = (entries.get(PAGE - 1).map(|last| last.name.key.clone()), Vec::new());
        for of_key in entries.chunk_by(|one, other| one.name.key == other.name.key) {
            let key = &of_key[0].name.key;
            histories.push(match next.as_ref() == Some(key) {
                true => self.history(bucket, key).await?,
                false => self.analyse((bucket, key), of_key.to_vec()).await?,
            });
        }
        Ok((histories, next))
    }

    /// Like [`Self::histories`], with the earlier pieces of long histories too. Returns `None` after the last page.
    pub async fn next_histories(
        self,
        bucket: BucketId,
        path: &str,
        cursor: &mut HistoryCursor,
    ) -> Result<Option<Vec<KeyHistory>>, Error> {
        if let Some((key, after, until)) = cursor.earlier.take() {
            let mut entries = self.scan(trash::entries_of(bucket, &key), after, PAGE + 1).await?;
            entries.retain(|entry| entry.name.id < until);
            if entries.len() > PAGE {
                // The entry of a purge stays with the one that it purges.
                entries.pop_if(|last| !is_purge(last));
                cursor.earlier = Some((key, entries.last().map(|last| last.name.entry()), until));
            }
            return Ok(Some(vec![self.earlier_piece(entries)]));
        }
        if cursor.is_done {
            return Ok(None);
        }
        let (histories, next) = self.histories(bucket, path, cursor.after.as_deref()).await?;
        let long = histories.last().filter(|last| last.entries.len() >= PAGE && is_folder(path));
        let earlier = long.map(|long| (long.entries[0].name.key.clone(), None, long.entries[0].name.id));
        *cursor = HistoryCursor { is_done: next.is_none(), after: next, earlier };
        Ok(Some(histories))
    }

    /// Returns the last piece of the history of a key.
    pub(super) async fn history(self, bucket: BucketId, key: &str) -> Result<KeyHistory, Error> {
        self.analyse((bucket, key), self.last_entries(bucket, key).await?).await
    }

    /// Returns the piece of the history of a key that has the first entry from this id on.
    pub(super) async fn history_at(
        self,
        bucket: BucketId,
        key: &str,
        id: TrashId,
    ) -> Result<KeyHistory, Error> {
        let entries = self.scan(trash::entries_of(bucket, key), None, SHORT_PAGE).await?;
        if entries.len() < SHORT_PAGE {
            return self.analyse((bucket, key), entries).await;
        }
        // Rows cannot be read backwards, so the piece begins earlier and earlier until it has the end of the previous file.
        let mut span = Duration::from_millis(100);
        loop {
            let since = id.at.as_millis().checked_sub(span.as_millis() as u64).map(Timestamp::from_millis);
            let after = since.map(|since| trash::entries_until(bucket, key, since));
            let entries = self.entries_up_to((bucket, key), after, Some(id)).await?;
            let ends_file = |it: &TrashEntry| it.name.id < id && it.name.id.kind == TrashKind::Renamed;
            if since.is_none() || entries.len() >= PAGE || entries.iter().any(ends_file) {
                return Ok(self.earlier_piece(entries));
            }
            span *= 16;
        }
    }

    async fn analyse(
        self,
        (bucket, key): (BucketId, &str),
        entries: Vec<TrashEntry>,
    ) -> Result<KeyHistory, Error> {
        // The entries of renames alone say the same with any current object.
        let current = match entries.iter().any(TrashEntry::is_removal) {
            true => self.store.objects().read_row(keys::current(bucket, key)).await?,
            false => None,
        };
        Ok(KeyHistory::new(entries, current.map(|current| current.record)))
    }

    /// Analyses entries that later ones follow. A file that they do not end goes on.
    fn earlier_piece(self, entries: Vec<TrashEntry>) -> KeyHistory {
        KeyHistory::new(entries, Some(self.without_content(VersionId::NULL)))
    }

    /// Returns the last entries of a key, oldest first.
    pub(in crate::store) async fn last_entries(
        self,
        bucket: BucketId,
        key: &str,
    ) -> Result<Vec<TrashEntry>, Error> {
        self.entries_up_to((bucket, key), None, None).await
    }

    /// Returns the last entries of a key that follow `after`, up to the first one from `until` on, and its purge.
    async fn entries_up_to(
        self,
        (bucket, key): (BucketId, &str),
        mut after: Option<RowKey>,
        until: Option<TrashId>,
    ) -> Result<Vec<TrashEntry>, Error> {
        let (mut last, page) = (Vec::<TrashEntry>::new(), if until.is_some() { SHORT_PAGE } else { PAGE });
        loop {
            let entries = self.scan(trash::entries_of(bucket, key), after, page).await?;
            after = entries.get(page - 1).map(|entry| entry.name.entry());
            last.extend(entries);
            let reached = until.map(|until| last.partition_point(|entry| entry.name.id < until));
            if let Some(index) = reached.filter(|index| index + 1 < last.len()) {
                last.truncate(index + 1 + usize::from(is_purge(&last[index + 1])));
                after = None;
            }
            let surplus = last.len().saturating_sub(PAGE);
            last.drain(..surplus - usize::from(surplus > 0 && is_purge(&last[surplus])));
            if after.is_none() {
                return Ok(last);
            }
        }
    }
}
