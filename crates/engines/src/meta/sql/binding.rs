//! Keeps a database and a part store bound to each other. [`super::mark`] describes the mark that both have.
//!
//! A server reads the mark of the part store when it starts, when the primary changes, before its first change after a pause, before
//! it writes the next mark, and before it deletes parts. It writes a mark within seconds after a change. A quiet server sends the part store no request.
//!
//! A mark is written in two steps:
//! 1. The database gets the mark. After a crash here, the part store has an earlier mark, which the database contains.
//! 2. The part store gets the mark.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering;
use std::time::Duration;
use std::time::Instant;

use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use tokio::sync::Mutex as AsyncMutex;
use tokio::sync::Notify;

use super::column;
use super::engine::Engine;
use super::engine::READ_MAX;
use super::engine::failure;
use super::instance::DatabaseInstance;
use super::link::Link;
use super::link::Step;
use super::link::Unreached;
use super::mark::Mark;
use super::mark::Mismatch;
use super::schema;
use super::statements::Param;
use super::statements::Statement;
use crate::meta::CommitError;
use crate::meta::Error;
use crate::meta::RowKey;
use crate::meta::Transaction;
use crate::meta::codec;
use crate::meta::keys;
use crate::meta::keys::ColumnFamily;
use crate::meta::keys::SystemRow;
use crate::meta::records::Cursor;
use crate::meta::records::Empty;
use crate::sys::failpoint::failpoint;
use crate::sys::timer;
use crate::sys::timer::sleep;
use crate::sys::timer::timeout;
use crate::sys::timer::timeout_at;

/// Shortest time between two marks under writes. A restore that lacks only the changes of this time is not noticed.
const MARK_INTERVAL: Duration = Duration::from_secs(5);

/// Time between two looks whether a mark is due.
const TICK: Duration = Duration::from_secs(1);

/// Time between two looks at the identity and the settings of the database, and at the other hosts.
const PATROL_INTERVAL: Duration = Duration::from_secs(5);

/// Time for which one comparison of the marks permits deletions.
const PERMIT_FOR: Duration = Duration::from_secs(5);

/// Time limit for the part store while requests wait. The last mark that was read decides after it.
const ADMIT_MAX: Duration = Duration::from_secs(2);

/// A part store that loses its mark twice within this time is in doubt for as long. Once can be a delayed write.
const DOUBT_FOR: Duration = Duration::from_secs(15 * 60);

/// The object of the part store that has the mark. Errors are reasons for the log.
pub trait MarkStore: Send + Sync {
    /// Returns the URL of the part store, without secrets.
    fn url(&self) -> &str;
    fn read(&self) -> BoxFuture<'static, Result<Option<Vec<u8>>, String>>;
    fn write(&self, mark: Vec<u8>) -> BoxFuture<'static, Result<(), String>>;
}

/// State of the binding in one server.
pub(super) struct EngineBinding {
    pub(super) store: Box<dyn MarkStore>,
    /// Last mark that was read from the part store or written to it.
    pub(super) seen: Mutex<Mark>,
    /// Last mark that was read from the database or written to it.
    pub(super) own: Mutex<Mark>,
    /// `true` after the start has accepted the part store.
    pub(super) has_joined: AtomicBool,
    /// Number of the newest mark that does not cover the changes of this server.
    uncovered: AsyncMutex<Option<u64>>,
    /// `true` if the next mark must not wait for its interval.
    is_urgent: AtomicBool,
    wake: Notify,
    /// Last comparison that permitted deletions, with the mark of the database.
    permit: AsyncMutex<Option<(Instant, Mark)>>,
    /// End of the last comparison for [`Engine::confirm`].
    confirmed: AsyncMutex<Option<Instant>>,
    /// The last two times at which the part store had lost a mark.
    losses: Mutex<[Option<Instant>; 2]>,
    /// Number of the last mark that could not be written, and the reason.
    unwritten: Mutex<Option<(u64, String)>>,
}

/// Both marks, and the database that has one of them.
pub(super) struct BothMarks {
    pub(super) stored: Mark,
    pub(super) own: Mark,
    pub(super) revision: u64,
    pub(super) instance: DatabaseInstance,
}

impl BothMarks {
    /// Returns whether servers have used the part store under this URL and it has lost no mark, or no server has used any.
    pub(super) fn know_store(&self, url: &str) -> bool {
        self.own.sequence == 0 || self.own.knows_store(url) && !self.own.has_lost(&self.stored)
    }
}

/// Returns the key of the mark.
pub(super) fn mark_key() -> RowKey {
    SystemRow::Deployment.row()
}

/// Returns the key of the row with which a new server asks the running ones for a mark.
pub(super) fn request_key() -> RowKey {
    SystemRow::MarkRequest.row()
}

/// Reads the mark of a part store.
pub(super) async fn read_stored(store: &dyn MarkStore) -> Result<Result<Mark, Mismatch>, Error> {
    let bytes = store.read().await.map_err(|reason| Error::database("read", "the fencing token", &reason))?;
    Ok(bytes.map_or(Err(Mismatch::NoMark), |bytes| Mark::decode(&bytes)))
}

/// Reads the mark of a database, and its revision.
pub(super) async fn read_own(link: &Link) -> Result<Result<(Mark, u64), Mismatch>, Error> {
    if link.instance.id.tables == 0 {
        return Ok(Err(Mismatch::NoTables));
    }
    let rows = link.rows(&get(&mark_key())).await.map_err(|error| failure("read", &error))?;
    decode_own(rows.first())
}

fn decode_own(row: Option<&tokio_postgres::Row>) -> Result<Result<(Mark, u64), Mismatch>, Error> {
    let value: Option<Vec<u8>> = row.map_or(Ok(None), |row| column(row, 0))?;
    let Some(value) = value else { return Ok(Err(Mismatch::OtherDeployment)) };
    let row = codec::decode::<Cursor>(&mark_key(), &value)?;
    Ok(Mark::decode(&row.record.position).map(|mark| (mark, row.revision)))
}

fn get(key: &RowKey) -> Step {
    Step::new(Statement::Get(ColumnFamily::System), [Param::Bytes(key.bytes().to_vec())])
}

impl EngineBinding {
    pub(super) fn new(store: Box<dyn MarkStore>, seen: Mark) -> Self {
        Self {
            store,
            own: Mutex::new(seen.clone()),
            has_joined: AtomicBool::new(false),
            seen: Mutex::new(seen),
            uncovered: AsyncMutex::default(),
            is_urgent: AtomicBool::new(false),
            wake: Notify::new(),
            permit: AsyncMutex::default(),
            confirmed: AsyncMutex::default(),
            losses: Mutex::default(),
            unwritten: Mutex::default(),
        }
    }

    /// Returns whether the part store keeps losing marks, as it does if servers use different ones.
    pub(super) fn is_losing_marks(&self) -> bool {
        self.losses.lock()[0].is_some_and(|earlier| timer::since(earlier) < DOUBT_FOR)
    }

    /// Returns why a mark could not be written, until the part store has that one or a later one.
    pub(super) fn write_failure(&self) -> Option<String> {
        let (sequence, reason) = self.unwritten.lock().clone()?;
        (self.seen.lock().sequence < sequence).then_some(reason)
    }

    fn note_loss(&self) {
        tracing::warn!(
            "the part store had an older fencing token than a server has written to it, so the scrub \
             verifies all parts"
        );
        let mut losses = self.losses.lock();
        *losses = [losses[1], Some(timer::now())];
    }

    fn hurry(&self) {
        self.is_urgent.store(true, Ordering::Release);
        self.wake.notify_one();
    }
}

impl Engine {
    /// Returns the names of all hosts in the URL.
    pub(super) fn hosts(&self) -> Vec<String> {
        (0..self.address.count()).map(|host| self.address.name(host)).collect()
    }

    /// Returns the first of these primaries that belongs to the part store. The one that has written the last mark is preferred.
    pub(super) async fn admit(
        &self,
        binding: &EngineBinding,
        mut links: Vec<Link>,
    ) -> Result<Link, Unreached> {
        // The part store is read first, because a newer mark reaches it last.
        let stored = match timeout(ADMIT_MAX, read_stored(binding.store.as_ref())).await {
            Ok(Ok(stored)) => stored.map_err(|mismatch| Unreached::refused(mismatch.with_advice()))?,
            _ => binding.seen.lock().clone(),
        };
        *binding.seen.lock() = stored.clone();
        links.sort_by_key(|link| stored.run() != Some(link.instance.run));
        let mut failures = Vec::new();
        for link in links {
            match self.judge(&link, &stored).await {
                Ok((own, _)) => {
                    if own.run().is_some_and(|run| run != link.instance.run) {
                        binding.hurry();
                    }
                    return Ok(link);
                }
                Err(error) if error.is_refusal() => failures.push(Unreached::refused(error.to_string())),
                Err(error) => failures.push(Unreached::passing(error.to_string())),
            }
        }
        Err(Unreached::all(&failures))
    }

    /// Returns the mark of a database with its revision, or the reason why this server must not use the database.
    pub(super) async fn judge(&self, link: &Link, stored: &Mark) -> Result<(Mark, u64), Error> {
        let host = self.address.name(link.host);
        let refused = |mismatch: Mismatch| Error::refused(format!("{host}: {}", mismatch.with_advice()));
        let (own, revision) = read_own(link).await?.map_err(refused)?;
        own.judge(stored, &link.instance, &host).map_err(refused)?;
        schema::check_format(self, link).await?;
        if let Some(binding) = self.binding.get() {
            if binding.has_joined.load(Ordering::Acquire) && own.has_left(stored, binding.store.url()) {
                return Err(Error::refused(Mismatch::SecondStore.with_advice()));
            }
            *binding.own.lock() = own.clone();
        }
        Ok((own, revision))
    }

    /// Compares the marks. If they do not match, this server stops using the database.
    pub(super) async fn compare(&self, binding: &EngineBinding) -> Result<BothMarks, Error> {
        let compared = async {
            let stored = read_stored(binding.store.as_ref()).await?;
            let stored = stored.map_err(|mismatch| Error::refused(mismatch.with_advice()))?;
            *binding.seen.lock() = stored.clone();
            let (own, revision, instance) = self
                .on_primary(async |link| {
                    let (own, revision) = self.judge(link, &stored).await?;
                    Ok((own, revision, link.instance))
                })
                .await?;
            Ok(BothMarks { stored, own, revision, instance })
        };
        compared.await.inspect_err(|error| self.stop_if_refused(error))
    }

    /// Compares the marks, unless this function has done so within `age_max`. Fails only if they do not match, so that a part store
    /// that does not answer stops no commit.
    pub(super) async fn confirm(&self, age_max: Duration) -> Result<(), Error> {
        let Some(binding) = self.binding.get() else { return Ok(()) };
        let mut confirmed = binding.confirmed.lock().await;
        if confirmed.is_some_and(|at| timer::since(at) < age_max) {
            return Ok(());
        }
        let compared = timeout(ADMIT_MAX, self.compare(binding)).await;
        *confirmed = Some(timer::now());
        match compared {
            Ok(Err(error)) if error.is_refusal() => Err(error),
            _ => Ok(()),
        }
    }

    /// Runs queries on the trusted database. Behind pgbouncer, an open connection can lead to another one at any time.
    async fn on_primary<T>(&self, queries: impl AsyncFnOnce(&Link) -> Result<T, Error>) -> Result<T, Error> {
        let deadline = timer::now() + READ_MAX;
        let link = self.scanning(deadline).await?;
        let answer = async {
            if !link
                .current_instance()
                .await
                .map_err(|error| failure("read", &error))?
                .is_same(&link.instance)
            {
                self.distrust();
                return Err(Error::database("read", "the database", "it has just been replaced"));
            }
            queries(&link).await
        };
        let silent = |_| Error::database("read", "the database", "no answer");
        let answer = timeout_at(deadline, answer).await.map_err(silent)??;
        link.give_back();
        Ok(answer)
    }

    fn stop_if_refused(&self, error: &Error) {
        if error.is_refusal() {
            self.distrust();
            self.health.refused(&error.to_string());
        }
    }

    /// Writes a mark to the database, if that still has the mark `former` with this revision, and then to the part store. Returns
    /// `false` if another server has written a mark first.
    pub(super) async fn write_mark(
        &self,
        store: &dyn MarkStore,
        mark: &Mark,
        (former, revision): (&Mark, u64),
    ) -> Result<bool, Error> {
        let mut transaction = Transaction::new();
        transaction.expect_unchanged(mark_key(), Some(revision));
        transaction.put(mark_key(), &Cursor { position: mark.encode() });
        transaction.delete(request_key());
        if mark.verify_from != former.verify_from {
            transaction.put(keys::job_request("scrub"), &Empty);
        }
        match self.commit(transaction).await {
            Ok(_) => {}
            Err(CommitError::Conflict { .. }) => return Ok(false),
            Err(error) => return Err(Error::database("write", "the fencing token", &error.to_string())),
        }
        failpoint!("meta::binding::before_store");
        store
            .write(mark.encode())
            .await
            .map_err(|reason| Error::database("write", "the fencing token", &reason))?;
        Ok(true)
    }

    /// Writes the mark that follows those that were compared, after `change` was made to the mark of the database. Returns `false`
    /// if another server was first.
    pub(super) async fn advance(
        &self,
        binding: &EngineBinding,
        marks: &BothMarks,
        change: impl FnOnce(&mut Mark),
    ) -> Result<bool, Error> {
        let mut own = marks.own.clone();
        change(&mut own);
        let is_lost = own.has_lost(&marks.stored);
        if is_lost {
            // A write of a mark was delayed, or the part store was restored while servers ran.
            own.verify_from = self.freshness.newest();
        }
        let next = own.next(&marks.stored, &marks.instance, &self.hosts(), binding.store.url());
        let written = self.write_mark(binding.store.as_ref(), &next, (&marks.own, marks.revision)).await;
        let is_written = written
            .inspect_err(|error| *binding.unwritten.lock() = Some((next.sequence, error.to_string())))?;
        if is_written {
            (*binding.own.lock(), *binding.seen.lock()) = (next.clone(), next);
            is_lost.then(|| binding.note_loss());
        }
        Ok(is_written)
    }

    /// Reads the mark of the database, and its revision. Returns `None` if it has none that this release can read.
    pub(super) async fn read_mark(&self, binding: &EngineBinding) -> Result<Option<(Mark, u64)>, Error> {
        let own = decode_own(self.read(&get(&mark_key())).await?.first())?.ok();
        Ok(own.inspect(|(own, _)| *binding.own.lock() = own.clone()))
    }

    /// Returns whether a new server waits for a mark.
    pub(super) async fn is_mark_requested(&self) -> Result<bool, Error> {
        let rows = self.read(&get(&request_key())).await?;
        self.record_freshness(&rows).await?;
        Ok(rows.first().map_or(Ok(None), |row| column::<Option<&[u8]>>(row, 0))?.is_some())
    }

    /// Writes a mark if none covers the changes of this server, and the last one is at least `interval` old.
    pub(super) async fn mark_changes(
        &self,
        binding: &EngineBinding,
        interval: Duration,
    ) -> Result<(), Error> {
        let mut uncovered = binding.uncovered.lock().await;
        let is_urgent = self.is_mark_requested().await? | binding.is_urgent.swap(false, Ordering::AcqRel);
        let has_changes = self.has_changes.swap(false, Ordering::AcqRel);
        if !is_urgent && !has_changes && uncovered.is_none() {
            return Ok(());
        }
        let marked = async {
            let own = self.read_mark(binding).await?;
            let (sequence, revision) = own.map_or((0, 0), |(own, revision)| (own.sequence, revision));
            *uncovered = if has_changes { Some(sequence) } else { uncovered.filter(|it| *it >= sequence) };
            let age = Duration::from_micros(self.freshness.newest().abs_diff(revision));
            if !is_urgent && (uncovered.is_none() || age < interval) {
                return Ok(());
            }
            let marks = self.compare(binding).await?;
            self.advance(binding, &marks, |_| ()).await?;
            *uncovered = None;
            Ok(())
        };
        marked.await.inspect_err(|_| self.has_changes.store(true, Ordering::Release))
    }

    /// Returns the mark of the database if nothing is in doubt, so that parts may be deleted unless the mark holds them.
    pub(super) async fn permit(&self, binding: &EngineBinding) -> Result<Option<Mark>, Error> {
        if binding.is_losing_marks() || !self.trust.rivals().is_empty() {
            return Ok(None);
        }
        let mut permit = binding.permit.lock().await;
        if permit.as_ref().is_none_or(|(since, _)| timer::since(since) > PERMIT_FOR) {
            let since = timer::now();
            let marks = self.compare(binding).await?;
            if marks.own.has_lost(&marks.stored) {
                binding.hurry();
                return Ok(None);
            }
            *permit = Some((since, marks.own));
        }
        Ok(permit.as_ref().map(|(_, mark)| mark.clone()))
    }

    /// Writes the marks of this server, until the runtime ends.
    pub(super) async fn keep_marking(self: Arc<Self>) {
        let Some(binding) = self.binding.get() else { return };
        loop {
            let _ = timeout(TICK, binding.wake.notified()).await;
            if let Err(error) = self.mark_changes(binding, MARK_INTERVAL).await {
                tracing::debug!(%error, "the next fencing token could not be written");
            }
            if binding.write_failure().is_some() {
                // Another server may have written the mark. After an error, the failure stands.
                let _ = self.compare(binding).await;
            }
        }
    }

    /// Watches the identity, the format and the settings of the database, and the other hosts, until the runtime ends.
    pub(super) async fn patrol(self: Arc<Self>) {
        loop {
            let inspect = async |link: &Link| {
                schema::check_format(&self, link).await?;
                schema::unsafe_settings(link).await
            };
            match tokio::join!(self.on_primary(inspect), self.survey()).0 {
                Ok(settings) => *self.unsafe_settings.lock() = settings,
                Err(error) => self.stop_if_refused(&error),
            }
            sleep(PATROL_INTERVAL).await;
        }
    }
}
