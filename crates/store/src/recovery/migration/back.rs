//! Moves a deployment from shared engines to new volumes, while other servers use the engines.
//!
//! Rows get new revisions, because they are written by normal transactions. Until the end, a row in the new metadata marks it as
//! incomplete. The database records the id of the volumes, so that only the newest copy can finish, and only that one counts as finished.

use std::collections::BTreeSet;
use std::collections::HashMap;
use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::TryStreamExt as _;
use futures_util::stream;

use super::INCOMING;
use super::MigrationError;
use super::RETIRED;
use super::pass::families;
use super::pass::is_copied;
use super::pass::local;
use super::pass::referenced_part;
use super::refused;
use super::slowdown::Slowdown;
use crate::base::BlobId;
use crate::meta::ColumnFamily;
use crate::meta::RowKey;
use crate::meta::SqlMetadataStore;
use crate::meta::Transaction;
use crate::meta::deployment_of;
use crate::meta::keys;
use crate::meta::keys::CopyKind;
use crate::meta::keys::SystemRow;
use crate::meta::records::Cursor;
use crate::meta::records::Empty;
use crate::meta::records::Event;
use crate::meta::transfer::Difference;
use crate::recovery::copier::arrival::CopyArrival;
use crate::recovery::copier::compare::ComparedPage;
use crate::recovery::copier::compare::RowSource;
use crate::recovery::copier::rows::RowWriter;
use crate::s3::event::DetailedEvent;
use crate::store::Error;
use crate::store::RemoteStorage;
use crate::store::Store;
use crate::store::binding::refusal_of_servers;
use crate::store::blobs::uncommitted_blobs::BlobGuard;
use crate::store::jobs::sequencers::Sequencers;
use crate::store::remote::RemotePartFiles;
use crate::store::transfer::blob::BlobWriter;
use crate::sys::timer;
use crate::sys::timer::timeout;
use crate::volume::BUFFER_BYTES;
use crate::volume::PartTail;

/// Number of rows of a page. Inline bodies are long.
const PAGE_ROWS: usize = 2000;
const PAGE_BODIES: usize = 100;

/// Maximum number of changed rows that are copied at once. Each may contain an inline body.
const CHANGES_AT_ONCE: usize = 500;

/// Number of parts that are copied at the same time.
const PARALLEL: usize = 8;

/// Time to copy the remaining changes, at which few enough are left for a pause.
const ROUND_MAX: Duration = Duration::from_secs(1);

/// Maximum number of events that wait for their targets at the end. They are copied in the pause.
const EVENTS_MAX: usize = 20_000;

/// Maximum length of the pause. If it is over, the servers write again, and the command fails.
const PAUSE_MAX: Duration = Duration::from_secs(20);

/// Result of a copy to volumes.
#[derive(Debug, Default, Clone, Copy)]
pub struct CopiedBack {
    /// Number of rows that were written.
    pub rows: u64,
    /// Length of the parts that were written.
    pub bytes: u64,
    /// Time for which no server could write.
    pub pause: Duration,
}

/// Engines that are copied to the volumes of a store.
struct Source<'a> {
    store: &'a Store,
    /// Id of the copy, which is the deployment id of its volumes.
    id: Vec<u8>,
    metadata: SqlMetadataStore,
    parts: RemotePartFiles,
    copied: CopiedBack,
}

impl Store {
    /// Copies all data of shared engines to the new volumes of this store, and ends the use of the engines. No client may use
    /// this store. After an error, the next call continues.
    ///
    /// # Errors
    /// The volumes have other data, or an engine does not answer.
    pub async fn copy_from_shared(
        &self,
        metadata: SqlMetadataStore,
        parts: Arc<dyn RemoteStorage>,
    ) -> Result<CopiedBack, MigrationError> {
        let parts = RemotePartFiles::new(parts, Arc::clone(&self.metrics), &self.settings)?;
        let mark = INCOMING.row();
        let marked = self.metadata.get::<Cursor>(&mark).await?.map(|row| row.record.position);
        let Some(id) = self.engines().deployment_id().await? else {
            return refused("the volumes have no id");
        };
        if metadata.is_retired().await? {
            // An earlier attempt may have been interrupted after its last step in the database.
            return match marked {
                Some(_) if metadata.has_moved_elsewhere(&id).await? => refused(
                    "the data of this database has moved to other volumes; these ones have an unfinished copy, which can be deleted",
                ),
                Some(deployment) if metadata.has_moved_out(&deployment).await? => {
                    self.remove_mark().await?;
                    Ok(CopiedBack::default())
                }
                _ => refused(RETIRED),
            };
        }
        let deployment = check_source(&metadata, &parts).await?;
        match marked {
            Some(marked) if marked == deployment => {}
            None if !(RowWriter { store: self }).has_been_used().await? => {
                // The buckets arrive without their entries.
                self.buckets().set_has_index(false).await?;
                self.put_row(mark, &Cursor { position: deployment }).await?;
            }
            _ => return refused("the volumes have data of another deployment; use new directories"),
        }
        let mut source = Source { store: self, id, metadata, parts, copied: CopiedBack::default() };
        source.metadata.begin_outgoing(&source.id).await?;
        // The second comparison finds whatever the first one has missed.
        source.compare().await?;
        source.compare().await?;
        source.end().await?;
        self.remove_mark().await?;
        Ok(source.copied)
    }

    /// Marks the metadata as complete.
    async fn remove_mark(&self) -> Result<(), Error> {
        let mut transaction = Transaction::new();
        transaction.delete(INCOMING.row());
        self.try_commit(transaction).await?;
        Ok(local(self)?.store().sync()?)
    }
}

/// Returns the id of the deployment in engines that a server would accept. The copy of any others would lack data, and look complete.
async fn check_source(
    metadata: &SqlMetadataStore,
    parts: &RemotePartFiles,
) -> Result<Vec<u8>, MigrationError> {
    let Some(row) = metadata.get::<Cursor>(&SystemRow::Deployment.row()).await? else {
        return refused("the database is empty");
    };
    let deployment = deployment_of(&row.record.position).to_vec();
    if parts.deployment().await?.as_ref() != Some(&deployment) {
        return refused("the database and the part store belong to different deployments");
    }
    match refusal_of_servers(metadata, (parts, "")).await? {
        Some(reason) => refused(format!(
            "servers refuse these engines: {reason}. Name the engines that the servers use, or first make these ones usable; \
             `holdall engines adopt` accepts a restored database"
        )),
        None => Ok(deployment),
    }
}

impl Source<'_> {
    /// Fails if another copy has begun since this one, or if it was cancelled.
    async fn check_owner(&self) -> Result<(), MigrationError> {
        if self.metadata.outgoing().await?.as_ref() == Some(&self.id) {
            return Ok(());
        }
        refused(
            "this migration was cancelled, or another one has begun; if neither was intended, run the command again",
        )
    }

    /// Compares all rows and copies those that differ.
    async fn compare(&mut self) -> Result<(), Error> {
        for family in families() {
            let limit = if family == ColumnFamily::Inline { PAGE_BODIES } else { PAGE_ROWS };
            let mut after: Option<RowKey> = None;
            loop {
                let (source, here) =
                    (RowSource::Database(&self.metadata), RowSource::Volumes(local(self.store)?));
                let ComparedPage { differences: mut found, until, .. } =
                    source.compare(here, family, after.as_ref(), (limit, usize::MAX)).await?;
                found.retain(|difference| is_copied(difference) && !keys::is_event(difference.key()));
                self.write(found).await?;
                after = until;
                if after.is_none() {
                    break;
                }
            }
        }
        Ok(())
    }

    /// Copies at least `count` of the rows that servers have changed, if there are as many.
    async fn copy_changes(&mut self, count: usize) -> Result<(), Error> {
        let mut left = count;
        loop {
            let changed = self.metadata.take_changes_of(&self.id, CHANGES_AT_ONCE).await?;
            left = left.saturating_sub(changed.len());
            let is_last = changed.len() < CHANGES_AT_ONCE || left == 0;
            // Events get new places at the end.
            let is_copied = |key: &RowKey| CopyKind::Migration.selects(key) && !keys::is_event(key);
            let changed: HashSet<RowKey> = changed.into_iter().filter(is_copied).collect();
            self.write(RowSource::Database(&self.metadata).states(Vec::from_iter(changed)).await?).await?;
            if is_last {
                return Ok(());
            }
        }
    }

    /// Pauses the writes of all servers, copies the rest, and ends the use of the database.
    async fn end(&mut self) -> Result<(), MigrationError> {
        let mut slowdown = Slowdown::default();
        loop {
            self.check_owner().await?;
            let begun = timer::now();
            let count = self.metadata.count_changes().await?;
            let metadata = self.metadata.clone();
            let pause = async |time| {
                // If the pause fails, clients just go on.
                let paused = metadata.pause_writes().await;
                timer::sleep(time).await;
                drop(paused);
            };
            tokio::select! {
                copied = self.copy_changes(count) => copied?,
                never = slowdown.run(pause) => match never {},
            }
            if timer::since(begun) < ROUND_MAX {
                break;
            }
            slowdown.adapt(timer::since(begun));
        }
        let waiting = self.metadata.scan::<Event>(keys::events(), None, EVENTS_MAX + 1).await?.len();
        if waiting > EVENTS_MAX {
            return Err(Error::unavailable(format!(
                "more than {EVENTS_MAX} events wait for their targets; wait until they are delivered (holdall event-target list)"
            )).into());
        }
        let begun = timer::now();
        let paused = self.metadata.pause_writes().await?;
        // The owner cannot change during the pause.
        self.check_owner().await?;
        let rest = async {
            self.copy_changes(usize::MAX).await?;
            self.copy_events().await
        };
        let slow = || Error::unavailable("the last changes took too long; run the command again");
        timeout(PAUSE_MAX, rest).await.map_err(|_| slow())??;
        local(self.store)?.store().sync()?;
        paused.retire_tables().await?;
        self.copied.pause = timer::since(begun);
        Ok(())
    }

    /// Copies the events that wait for their targets, in their order, and makes their sequencers follow those of the database.
    async fn copy_events(&self) -> Result<(), Error> {
        let events = self.metadata.scan::<DetailedEvent>(keys::events(), None, EVENTS_MAX * 2).await?;
        let writer = RowWriter { store: self.store };
        writer.forget_events().await?;
        writer.append_events(&Vec::from_iter(events.into_iter().map(|(_, event)| event.record))).await?;
        let arrival = CopyArrival::complete(CopyKind::Migration, Sequencers::last_in(&self.metadata).await?);
        self.store.try_commit(arrival.rebuild(self.store).await?).await.map(drop)
    }

    /// Writes rows in one transaction, after the parts that they reference.
    async fn write(&mut self, mut differences: Vec<Difference>) -> Result<(), Error> {
        if differences.is_empty() {
            return Ok(());
        }
        let needed = differences.iter().filter_map(|difference| match difference {
            Difference::Write(row) => referenced_part(&row.key),
            Difference::Delete(_) => None,
        });
        let needed: BTreeSet<BlobId> = needed.collect();
        let fetch = async |blob: BlobId| Ok::<_, Error>((blob, self.fetch(blob).await?));
        let fetched = stream::iter(needed).map(fetch).buffer_unordered(PARALLEL);
        let fetched: HashMap<BlobId, Fetched> = fetched.try_collect().await?;
        let (mut guards, mut gone) = (Vec::new(), BTreeSet::new());
        for (blob, fetched) in fetched {
            match fetched {
                Fetched::Part(guard, length) => {
                    self.copied.bytes += length;
                    guards.push(guard);
                }
                Fetched::Gone => {
                    gone.insert(blob);
                }
                Fetched::Present => {}
            }
        }
        let is_written = |difference: &&Difference| matches!(difference, Difference::Write(_));
        differences.retain(|row| {
            !is_written(&row) || referenced_part(row.key()).is_none_or(|blob| !gone.contains(&blob))
        });
        let written = differences.iter().filter(is_written);
        self.copied.rows += written.filter(|row| row.key().family() != ColumnFamily::Usage).count() as u64;
        RowWriter { store: self.store }.write(differences, guards).await
    }

    /// Copies a part to the volumes, unless a row there references it.
    async fn fetch(&self, blob: BlobId) -> Result<Fetched, Error> {
        if self.store.maintenance().is_referenced(blob).await? {
            return Ok(Fetched::Present);
        }
        let Some(mut part) = self.parts.open(blob).await? else {
            let references = self.metadata.scan::<Empty>(keys::blobrefs(blob), None, 1).await?;
            let lost = || Error::Damaged { blob, reason: "the part store does not have it".to_owned() };
            return if references.is_empty() { Ok(Fetched::Gone) } else { Err(lost()) };
        };
        let length = part.length();
        let tail = PartTail::decode(blob, part.tail().bytes());
        let tail = tail.map_err(|reason| Error::Damaged { blob, reason: reason.to_owned() })?;
        let mut writer = BlobWriter::create(self.store, blob, tail).await?;
        for from in (0..length).step_by(BUFFER_BYTES) {
            writer.write(self.store, &part.read(from..length.min(from + BUFFER_BYTES as u64)).await?).await?;
        }
        Ok(Fetched::Part(writer.finish(self.store).await?, length))
    }
}

/// Result of copying a part.
enum Fetched {
    /// The part is on the volumes, and no row references it yet.
    Part(BlobGuard, u64),
    /// A row on the volumes references it already.
    Present,
    /// It was deleted meanwhile.
    Gone,
}
