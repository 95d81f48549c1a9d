//! A pass over a bucket: compares all versions of both sides, and copies what is missing.
//!
//! A pass keeps no state of its own. What the target has is done, so a pass that was interrupted is simply repeated, and passes are
//! repeated until nothing is new.

use std::cell::Cell;
use std::cell::RefCell;

use futures_util::StreamExt as _;
use futures_util::TryStreamExt as _;
use futures_util::stream;

use super::compare::KeyChanges;
use super::compare::compare;
use super::copy::Copier;
use super::copy::DeletionOutcome;
use super::hidden_keys;
use super::key_versions::KeyVersions;
use super::key_versions::Page;
use super::s3_source::list_versions;
use super::server::Request;
use super::server::RequestError;
use super::server::persist;
use super::server::repeat;
use super::source::SourceVersion;
use holdall_core::base::VersionId;
use holdall_core::s3::version_list::Marker;

/// Number of keys that are copied at the same time.
const PARALLEL: usize = 32;

/// Failures that are kept with their reasons.
const FAILURES_KEPT: usize = 1000;

/// Numbers of a pass, which change while it runs.
#[derive(Debug, Default)]
pub struct Progress {
    /// Versions of the source that were compared.
    pub compared: Cell<u64>,
    /// Versions and delete markers that were copied.
    pub copied: Cell<u64>,
    /// Their size in bytes.
    pub bytes: Cell<u64>,
    /// Changes of tags and locks that were copied.
    pub updated: Cell<u64>,
    /// Copies that were deleted, because the source has deleted the originals.
    pub deleted: Cell<u64>,
    /// Versions that only the target has, and that were kept because the copier does not delete. Users can have written some of them.
    pub kept: Cell<u64>,
    /// Copies that were kept although the originals are deleted, because they are locked.
    pub locked: Cell<u64>,
    /// Number of versions that could not be copied.
    pub failed: Cell<u64>,
    /// The first of them, with their reasons.
    pub failures: RefCell<Vec<String>>,
}

impl Progress {
    /// Returns the number of versions that were new or gone. Tags and locks that users have changed here since the switch are
    /// different in every pass, so they do not count.
    pub fn changes(&self) -> u64 {
        self.copied.get() + self.deleted.get()
    }

    fn add_failure(&self, bucket: &str, version: &SourceVersion, reason: &str) {
        add(&self.failed, 1);
        let mut failures = self.failures.borrow_mut();
        if failures.len() < FAILURES_KEPT {
            failures.push(format!("{bucket}/{} (version {}): {reason}", version.key, version.id));
        }
    }
}

fn add(counter: &Cell<u64>, count: u64) {
    counter.set(counter.get() + count);
}

/// Versions of one key on both sides.
type Pair = (Vec<SourceVersion>, Vec<SourceVersion>);

impl Copier {
    /// Runs a pass over a bucket, which exists on both sides. With `has_locks`, retention and legal hold of each version are compared.
    ///
    /// # Errors
    /// One of the servers is away for too long, or refuses to list the bucket. Versions that cannot be copied are in `progress`.
    pub async fn pass(&self, bucket: &str, has_locks: bool, progress: &Progress) -> Result<(), RequestError> {
        let stopped = RefCell::new(None);
        let apply = async |pair: Result<Pair, RequestError>| {
            let result = match pair {
                Ok((source, target)) => {
                    add(&progress.compared, source.len() as u64);
                    let changes = compare(source, target, self.source.has_our_ids());
                    self.apply(bucket, changes, has_locks, progress).await
                }
                Err(error) => Err(error),
            };
            if let Err(error) = result {
                stopped.borrow_mut().get_or_insert(error);
            }
        };
        let keys = self.pairs(bucket).take_while(|_| std::future::ready(stopped.borrow().is_none()));
        keys.for_each_concurrent(PARALLEL, apply).await;
        stopped.into_inner().map_or(Ok(()), Err)
    }

    /// Deletes the imported versions of a bucket that the source no longer has.
    pub(crate) async fn delete_imported(
        &self,
        bucket: &str,
        progress: &Progress,
    ) -> Result<(), RequestError> {
        let keys =
            KeyVersions::new(bucket, async |after: Option<Marker>| self.page_here(bucket, after).await);
        let keys = stream::try_unfold(keys, async |mut keys| {
            let extra = keys.next().await?;
            Ok::<_, RequestError>(
                (!extra.is_empty()).then(|| (KeyChanges { extra, ..KeyChanges::default() }, keys)),
            )
        });
        keys.try_for_each_concurrent(PARALLEL, |changes| self.apply(bucket, changes, false, progress)).await
    }

    /// Returns a page of the versions at the target. A bucket that does not exist there has none.
    async fn page_here(&self, bucket: &str, after: Option<Marker>) -> Result<Page, RequestError> {
        let page =
            async || list_versions(&self.target, bucket, after.as_ref(), self.source.lists_tags()).await;
        match persist(page).await {
            Err(error) if error.has_code("NoSuchBucket") => Ok(Page::default()),
            page => page,
        }
    }

    /// Compares the versions of a bucket on both sides. `visit` gets the differences of each key.
    ///
    /// # Errors
    /// One of the servers is away for too long, or refuses to list the bucket.
    pub async fn verify(&self, bucket: &str, mut visit: impl FnMut(KeyChanges)) -> Result<(), RequestError> {
        let mut pairs = std::pin::pin!(self.pairs(bucket));
        while let Some(pair) = pairs.next().await {
            let (source, target) = pair?;
            visit(compare(source, target, self.source.has_our_ids()));
        }
        Ok(())
    }

    /// Returns the number of objects here that a pass would hide or delete, if the source has no object left in the bucket.
    pub(crate) async fn lost_if_emptied(&self, bucket: &str) -> Result<u64, RequestError> {
        let (mut pairs, mut lost) = (std::pin::pin!(self.pairs(bucket)), 0);
        while let Some(pair) = pairs.next().await {
            let (source, target) = pair?;
            let here = target.first().filter(|here| !here.is_delete_marker);
            lost += u64::from(match source.first() {
                Some(there) if !there.is_delete_marker => return Ok(0),
                Some(marker) => here.is_some_and(|here| here.modified <= marker.modified),
                None => self.deletes && here.is_some_and(|here| self.may_be_imported(here)),
            });
        }
        Ok(lost)
    }

    /// Returns the versions of each key on both sides, in the order of the keys.
    fn pairs(&self, bucket: &str) -> impl stream::Stream<Item = Result<Pair, RequestError>> {
        let hidden = RefCell::new(self.source.hidden(bucket));
        let source = async move |after: Option<Marker>| {
            let page = persist(async || self.source.versions(bucket, after.as_ref()).await).await?;
            Ok(hidden_keys::merge(page, &mut hidden.borrow_mut()))
        };
        let target = async move |after: Option<Marker>| self.page_here(bucket, after).await;
        let begin = (KeyVersions::new(bucket, source), KeyVersions::new(bucket, target));
        stream::unfold(Some(begin), async |sides| {
            let (mut source, mut target) = sides?;
            match next_pair(&mut source, &mut target).await {
                Ok(pair) if pair.0.is_empty() && pair.1.is_empty() => None,
                Ok(pair) => Some((Ok(pair), Some((source, target)))),
                Err(error) => Some((Err(error), None)),
            }
        })
    }

    /// Copies the differences of one key, oldest first. A version that cannot be copied does not stop the others.
    async fn apply(
        &self,
        bucket: &str,
        changes: KeyChanges,
        has_locks: bool,
        progress: &Progress,
    ) -> Result<(), RequestError> {
        // Only a null version can be replaced. For all others, an id stands for one content.
        let (replaced, different): (Vec<_>, Vec<_>) =
            changes.different.into_iter().partition(|(_, id)| id.is_null());
        for (version, _) in &different {
            progress.add_failure(bucket, version, "the target has another version with this id; delete it there while import.source is not set, and import again");
        }
        let deleted = changes.deleted.iter().filter(|_| self.deletes);
        for (version, id) in changes.missing.iter().chain(&replaced).chain(deleted) {
            let copied = self.repeat(async || self.copy(bucket, version, *id).await).await;
            if self.note(bucket, version, copied, progress).await?.is_some() {
                add(&progress.copied, 1);
                add(&progress.bytes, version.size);
            }
        }
        for (version, id) in &changes.other_tags {
            let copied = self.repeat(async || self.copy_tags(bucket, version, *id).await).await;
            add(&progress.updated, u64::from(self.note(bucket, version, copied, progress).await?.is_some()));
        }
        for (version, id) in changes.equal.iter().chain(&changes.other_tags).filter(|_| has_locks) {
            let copied = self.repeat(async || self.copy_locks(bucket, version, *id).await).await;
            add(
                &progress.updated,
                u64::from(self.note(bucket, version, copied, progress).await? == Some(true)),
            );
        }
        let extra = changes.extra.iter().filter(|version| self.may_be_imported(version));
        if !self.deletes {
            add(&progress.kept, (changes.deleted.len() + extra.count()) as u64);
            return Ok(());
        }
        for version in extra {
            let outcome = self.repeat(async || self.delete_unless_hidden(bucket, version).await).await;
            match self.note(bucket, version, outcome, progress).await? {
                Some(DeletionOutcome::Deleted) => add(&progress.deleted, 1),
                Some(DeletionOutcome::Locked) => add(&progress.locked, 1),
                Some(DeletionOutcome::NotImported) | None => {}
            }
        }
        Ok(())
    }

    /// Deletes a version that the listing of the source lacks, unless the source still has it.
    async fn delete_unless_hidden(
        &self,
        bucket: &str,
        version: &SourceVersion,
    ) -> Result<DeletionOutcome, RequestError> {
        match self.source.server() {
            Some(server) if server.hides(bucket, version).await? => Ok(DeletionOutcome::NotImported),
            _ => self.delete(bucket, version).await,
        }
    }

    /// Returns whether the source has deleted a version after it was listed.
    async fn is_gone(&self, bucket: &str, version: &SourceVersion) -> Result<bool, RequestError> {
        let Some(server) = self.source.server() else { return Ok(false) };
        let has =
            async || Ok(server.still_lists(bucket, version).await? || server.hides(bucket, version).await?);
        Ok(!persist(has).await?)
    }

    /// Repeats an attempt that is about one version, and waits for servers that are away.
    async fn repeat<T>(&self, attempt: impl AsyncFn() -> Result<T, RequestError>) -> Result<T, RequestError> {
        repeat(attempt, async || {
            persist(async || self.source.answer().await).await?;
            persist(async || self.target.send(Request::new("GET", "", "")).await.map(drop)).await
        })
        .await
    }

    /// Counts a version that cannot be copied. Only a server that is away ends the pass.
    async fn note<T>(
        &self,
        bucket: &str,
        version: &SourceVersion,
        result: Result<T, RequestError>,
        progress: &Progress,
    ) -> Result<Option<T>, RequestError> {
        match result {
            Ok(done) => Ok(Some(done)),
            Err(error @ RequestError::Unavailable(_)) => Err(error),
            // The next pass sees that it is deleted.
            Err(error) if error.has_status(404) && self.is_gone(bucket, version).await? => Ok(None),
            Err(error) => {
                progress.add_failure(bucket, version, &error.to_string());
                Ok(None)
            }
        }
    }

    /// Returns whether a version that only the target has can come from the source. The target decides, but most versions that users
    /// have written there need no request.
    fn may_be_imported(&self, version: &SourceVersion) -> bool {
        let id = version.id.parse::<VersionId>();
        !self.source.has_uuids() || id.is_ok_and(|id| id.is_null() || id.uuid().is_some())
    }
}

/// Returns the versions of the next key on both sides. Both lists are empty at the end.
async fn next_pair(
    source: &mut KeyVersions<'_, impl AsyncFn(Option<Marker>) -> Result<Page, RequestError>>,
    target: &mut KeyVersions<'_, impl AsyncFn(Option<Marker>) -> Result<Page, RequestError>>,
) -> Result<Pair, RequestError> {
    let (there, here) = (source.peek().await?, target.peek().await?);
    let (is_there, is_here) = match (there, here) {
        (Some(there), Some(here)) => (there <= here, here <= there),
        (there, here) => (there.is_some(), here.is_some()),
    };
    Ok((
        if is_there { source.next().await? } else { Vec::new() },
        if is_here { target.next().await? } else { Vec::new() },
    ))
}

#[cfg(test)]
#[path = "pass_tests.rs"]
mod tests;
