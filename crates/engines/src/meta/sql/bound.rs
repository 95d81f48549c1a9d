//! Operations on the binding, for servers and commands: begin it, adopt a restore, ask before a deletion, and describe it.

use std::future::Future;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use super::SqlMetadataStore;
use super::binding::EngineBinding;
use super::binding::MarkStore;
use super::binding::read_own;
use super::binding::read_stored;
use super::binding::request_key;
use super::engine::Engine;
use super::engine::failure;
use super::mark::Mark;
use super::mark::Mismatch;
use crate::base::Timestamp;
use crate::meta::Error;
use crate::meta::Transaction;
use crate::meta::records::Empty;
use crate::sys::timer;
use crate::sys::timer::sleep;
use crate::sys::timer::timeout;

/// Time for which a start waits for a mark that another server is writing.
const SETTLE_MAX: Duration = Duration::from_secs(if cfg!(test) { 3 } else { 8 });

/// Time for which a start waits for a running server to write a mark. For a new URL of the part store, it is longer than a killed
/// server counts as running. For a known URL, a start goes on without an answer.
const REQUEST_MAX: Duration = Duration::from_secs(25);
const KNOWN_REQUEST_MAX: Duration = Duration::from_secs(2);

/// Time for which an adoption watches the part store. Servers with writes renew the mark within it.
const WATCH_TIME: Duration = Duration::from_secs(if cfg!(test) { 0 } else { 7 });

/// Time for which a status waits for the first commit. With the reads, it stays below the time limit for a further database.
const FIRST_COMMIT_MAX: Duration = Duration::from_secs(2);

/// Pause between two looks while a start waits.
const PAUSE: Duration = Duration::from_millis(250);

/// Time after an upgrade in which no orphan is deleted. Nothing shows whether the first database of the new release is a copy.
const UPGRADE_HOLD: Duration = Duration::from_secs(24 * 3600);

/// Default time after an adoption in which no part is deleted.
const ADOPTION_HOLD: Duration = Duration::from_secs(24 * 3600);

/// Kind of the parts that a job wants to delete.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Garbage {
    /// Parts that have a reclaim row.
    Reclaimed,
    /// Parts of which the database knows nothing.
    Orphans,
}

/// State of the database, as this server knows it.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct DatabaseState {
    /// The primary as `host:port/database`, and its timeline.
    pub primary: Option<(String, i64)>,
    /// Reason why the database cannot be read.
    pub failure: Option<String>,
    /// `true` if commits are not acknowledged.
    pub commits_wait: bool,
    /// Reason why a recent commit has failed, such as a full disk. Others are still tried, because some need no room.
    pub write_failure: Option<String>,
    /// Reason why the part store lacks the newest mark.
    pub mark_failure: Option<String>,
    /// Reasons why no part is deleted until an operator acts.
    pub doubts: Vec<String>,
    /// The hosts of the URL, besides the primary, that accept no connection.
    pub unreachable_hosts: Vec<String>,
    /// Settings with which a crash loses acknowledged writes.
    pub unsafe_settings: Vec<String>,
    /// End of the time after an adoption in which no part is deleted.
    pub hold_until: Option<Timestamp>,
    /// Parts may be missing until a scrub has ended that began at this time or later.
    pub verify_from: Option<Timestamp>,
}

impl DatabaseState {
    /// Returns whether no reason is known why a write would fail.
    pub const fn serves_writes(&self) -> bool {
        self.failure.is_none() && !self.commits_wait && self.write_failure.is_none()
    }
}

fn refused(mismatch: &Mismatch) -> Error {
    Error::refused(mismatch.with_advice())
}

impl SqlMetadataStore {
    /// Checks that the database belongs to the part store, and keeps them bound from now on. Both must have the id of the
    /// deployment. `others_run` returns whether another server is running. `has_parts` tells whether any object has a part.
    #[doc(hidden)]
    pub async fn bind<F: Future<Output = Result<bool, Error>>>(
        &self,
        store: Box<dyn MarkStore>,
        has_parts: bool,
        others_run: impl Fn() -> F,
    ) -> Result<(), Error> {
        let is_first_call = self.begin_binding(store).await?;
        loop {
            let is_known = self.run(|engine| async move { engine.is_store_known().await }).await?;
            let is_confirmed = others_run().await? && self.confirm_store(is_known, &others_run).await?;
            if self.run(|engine| async move { engine.join(is_confirmed, has_parts).await }).await? {
                break;
            }
        }
        if is_first_call {
            self.stay_bound();
        }
        Ok(())
    }

    /// Binds a further database. The first one has confirmed the part store.
    pub(super) async fn bind_further(&self, store: Box<dyn MarkStore>) -> Result<(), Error> {
        self.begin_binding(store).await?;
        while !self.run(|engine| async move { engine.join(true, false).await }).await? {}
        self.stay_bound();
        Ok(())
    }

    /// Makes every new connection compare the marks. Returns `false` if this was done before.
    async fn begin_binding(&self, store: Box<dyn MarkStore>) -> Result<bool, Error> {
        let stored = read_stored(store.as_ref()).await?.map_err(|mismatch| refused(&mismatch))?;
        let is_first_call = self.engine.binding.set(EngineBinding::new(store, stored)).is_ok();
        // Of several primaries, the connection may lead to the wrong one.
        self.engine.distrust();
        Ok(is_first_call)
    }

    fn stay_bound(&self) {
        self.spawn(Arc::clone(&self.engine).keep_marking());
        self.spawn(Arc::clone(&self.engine).patrol());
    }

    /// Checks that the running servers use the same part store: a mark that they write only reaches theirs. Returns `false` if
    /// they write none.
    async fn confirm_store<F: Future<Output = Result<bool, Error>>>(
        &self,
        is_known: bool,
        others_run: impl Fn() -> F,
    ) -> Result<bool, Error> {
        let is_answered = match timeout(
            if is_known { KNOWN_REQUEST_MAX } else { REQUEST_MAX },
            self.request_mark(others_run),
        )
        .await
        {
            Ok(Ok(is_answered)) => is_answered,
            _ if is_known => false,
            Ok(Err(error)) => return Err(error),
            Err(_) => {
                let reason =
                    "the running servers do not confirm that this is their part store; look at their status";
                return Err(Error::refused(reason.to_owned()));
            }
        };
        if is_answered {
            self.run(|engine| async move { engine.await_newest_mark(Mismatch::SecondStore).await }).await?;
        }
        Ok(is_answered)
    }

    /// Asks the running servers for a mark, and waits for it. Returns `false` if they turn out to be dead.
    async fn request_mark<F: Future<Output = Result<bool, Error>>>(
        &self,
        others_run: impl Fn() -> F,
    ) -> Result<bool, Error> {
        let mut transaction = Transaction::new();
        transaction.put(request_key(), &Empty);
        let committed = self.commit(transaction).await;
        committed.map_err(|error| Error::database("ask", "the running servers", &error.to_string()))?;
        while self.run(|engine| async move { engine.is_mark_requested().await }).await? {
            if !others_run().await? {
                return Ok(false);
            }
            sleep(PAUSE).await;
        }
        Ok(true)
    }

    /// Returns the reason why a server would refuse this database together with this part store. Changes nothing.
    #[doc(hidden)]
    pub async fn mismatch(&self, store: Box<dyn MarkStore>) -> Result<Option<String>, Error> {
        self.run(|engine| async move {
            let (stored, link) = (read_stored(store.as_ref()).await?, engine.connect().await?);
            let own = read_own(&link).await?;
            let judged = stored.and_then(|stored| {
                let (own, _) = own?;
                own.judge(&stored, &link.instance, &engine.address.name(link.host))?;
                if own.has_lost(&stored) { Err(Mismatch::OlderStore) } else { Ok(()) }
            });
            Ok(judged.err().map(|mismatch| mismatch.to_string()))
        })
        .await
    }

    /// Makes this database and this part store belong to each other, whatever either was used with. No part is deleted during
    /// `hold`, or else for a day or until the end of an earlier hold. The caller has checked that both are of one deployment.
    #[doc(hidden)]
    pub async fn adopt(&self, store: Box<dyn MarkStore>, hold: Option<Duration>) -> Result<(), Error> {
        self.run(|engine| async move {
            let read = async || match read_stored(store.as_ref()).await? {
                Err(Mismatch::NoMark) => Ok(Mark::default()),
                stored => stored.map_err(|mismatch| refused(&mismatch)),
            };
            loop {
                let (stored, link) = (read().await?, engine.connect().await?);
                let (own, revision) = read_own(&link).await?.map_err(|mismatch| refused(&mismatch))?;
                if own.judge(&stored, &link.instance, &engine.address.name(link.host)).is_err() {
                    sleep(WATCH_TIME).await;
                    if read().await? != stored {
                        let reason =
                            "servers with another database are writing to this part store; stop them first";
                        return Err(Error::refused(reason.to_owned()));
                    }
                }
                let mut mark =
                    own.without_history().next(&stored, &link.instance, &engine.hosts(), store.url());
                mark.delete_from = match hold {
                    Some(hold) => engine.time_after(hold).await?,
                    None => engine.time_after(ADOPTION_HOLD).await?.max(stored.delete_from),
                };
                mark.verify_from = engine.freshness.newest();
                if engine.write_mark(store.as_ref(), &mark, (&own, revision)).await? {
                    return Ok(());
                }
            }
        })
        .await
    }

    /// Keeps all parts for this time from now on, instead of an earlier hold. The engines must be bound.
    #[doc(hidden)]
    pub async fn hold(&self, time: Duration) -> Result<(), Error> {
        self.run(|engine| async move {
            let Some(binding) = engine.binding.get() else { return Err(refused(&Mismatch::NoMark)) };
            let until = engine.time_after(time).await?;
            while !engine
                .advance(binding, &engine.compare(binding).await?, |mark| mark.delete_from = until)
                .await?
            {}
            Ok(())
        })
        .await
    }

    /// Compares the marks, so that [`Self::state`] has what other servers and commands have written.
    #[doc(hidden)]
    pub async fn refresh_mark(&self) -> Result<(), Error> {
        self.run(|engine| async move {
            let Some(binding) = engine.binding.get() else { return Ok(()) };
            engine.confirm(Duration::ZERO).await?;
            engine.read_mark(binding).await.map(drop)
        })
        .await
    }

    /// Returns whether parts may be deleted now: the database belongs to the part store beyond doubt, and no hold is in force.
    #[doc(hidden)]
    pub async fn may_delete(&self, garbage: Garbage) -> Result<bool, Error> {
        self.run(|engine| async move {
            let Some(binding) = engine.binding.get() else { return Ok(!engine.is_read_only) };
            let from = |mark: &Mark| match garbage {
                Garbage::Reclaimed => mark.delete_from,
                Garbage::Orphans => mark.delete_from.max(mark.sweep_from),
            };
            Ok(engine.permit(binding).await?.is_some_and(|mark| from(&mark) <= engine.freshness.newest()))
        })
        .await
    }

    /// Writes a mark at once if none covers the changes of this server. A server calls this when it stops.
    #[doc(hidden)]
    pub async fn mark_last_changes(&self) -> Result<(), Error> {
        self.run(|engine| async move {
            let Some(binding) = engine.binding.get() else { return Ok(()) };
            engine.mark_changes(binding, Duration::ZERO).await
        })
        .await
    }

    /// Returns whether the URL has several hosts, although commits wait for no standby.
    #[doc(hidden)]
    pub async fn fails_over_unsafely(&self) -> Result<bool, Error> {
        self.run(|engine| async move {
            let query =
                "SELECT (current_setting('synchronous_standby_names') = '' AND NOT pg_is_in_recovery())::int";
            let is_alone =
                engine.connect().await?.number(query).await.map_err(|error| failure("read", &error))?;
            Ok(engine.address.count() > 1 && is_alone == Some(1))
        })
        .await
    }

    /// Tries a commit if none has been acknowledged yet, so that [`Self::state`] does not assume that they work.
    #[doc(hidden)]
    pub async fn probe_first_commit(&self) -> Result<(), Error> {
        self.run(|engine| async move {
            if engine.is_read_only || engine.health.has_acknowledged() || engine.health.is_uncertain() {
                return Ok(());
            }
            let probing = Arc::clone(&engine);
            // The probe goes on after this time, and records its acknowledgement itself.
            let _ =
                timeout(FIRST_COMMIT_MAX, tokio::spawn(async move { probing.attempt_write().await })).await;
            if !engine.health.has_acknowledged() {
                engine.health.committed(false);
            }
            Ok(())
        })
        .await
    }

    /// Returns what this server knows of the database. Sends no statement.
    #[doc(hidden)]
    pub fn state(&self) -> DatabaseState {
        let engine = &self.engine;
        let binding = engine.binding.get();
        let rival = |host| format!("{host} is a second primary: stop it, or make it a standby");
        let mut doubts: Vec<String> = engine.trust.rivals().into_iter().map(rival).collect();
        doubts.extend(binding.filter(|binding| binding.is_losing_marks()).map(|_| {
            "the part store loses fencing tokens that servers write to it: check that all servers use the \
             same one"
                .to_owned()
        }));
        let hold = binding.map(|binding| binding.own.lock().delete_from);
        let trusted = engine.trust.current();
        DatabaseState {
            primary: trusted
                .map(|trusted| (engine.address.name(trusted.host), trusted.instance.run.timeline)),
            failure: engine.health.failure(),
            commits_wait: engine.health.do_commits_wait(),
            write_failure: engine.health.write_failure(),
            mark_failure: binding.and_then(|binding| binding.write_failure()),
            doubts,
            unreachable_hosts: engine.trust.unreachable(),
            verify_from: binding
                .map(|binding| binding.own.lock().verify_from)
                .filter(|from| *from > 0)
                .map(|from| Timestamp::from_millis(from / 1000)),
            unsafe_settings: engine.unsafe_settings.lock().clone(),
            hold_until: hold
                .filter(|from| *from > self.newest_commit())
                .map(|from| Timestamp::from_millis(from / 1000)),
        }
    }
}

impl Engine {
    /// Returns whether servers have used the part store under this URL, and it has lost no mark.
    async fn is_store_known(&self) -> Result<bool, Error> {
        let Some(binding) = self.binding.get() else { return Ok(true) };
        Ok(self.compare(binding).await?.know_store(binding.store.url()))
    }

    /// Waits until the part store has the mark that the database has now. `otherwise` is the reason if it does not get it.
    async fn await_newest_mark(&self, otherwise: Mismatch) -> Result<(), Error> {
        let Some(binding) = self.binding.get() else { return Ok(()) };
        let (deadline, mut wanted) = (timer::now() + SETTLE_MAX, None);
        loop {
            let marks = self.compare(binding).await?;
            if marks.stored.sequence >= *wanted.get_or_insert(marks.own.sequence) {
                return Ok(());
            }
            if timer::now() > deadline {
                return Err(refused(&otherwise));
            }
            sleep(PAUSE).await;
        }
    }

    /// Adds the run of the primary and the URLs of this server to the mark, unless it has them. `is_confirmed` tells that running
    /// servers use this part store. Returns `false` if another server has written a mark meanwhile.
    async fn join(&self, is_confirmed: bool, has_parts: bool) -> Result<bool, Error> {
        let Some(binding) = self.binding.get() else { return Ok(true) };
        let (marks, url) = (self.compare(binding).await?, binding.store.url());
        let is_moving = !is_confirmed && !marks.know_store(url);
        if is_moving && marks.stored.sequence < marks.own.sequence {
            return self.await_newest_mark(Mismatch::OlderStore).await.map(|()| false);
        }
        if !marks.own.describes(&marks.instance, &self.hosts(), url) || marks.stored.sequence == 0 {
            let (now, sweep_from) =
                (self.time_after(Duration::ZERO).await?, self.time_after(UPGRADE_HOLD).await?);
            let change = |mark: &mut Mark| match (mark.sequence, is_moving) {
                (0, _) if has_parts => mark.sweep_from = sweep_from,
                (_, true) => mark.move_store(now),
                _ => {}
            };
            match timeout(SETTLE_MAX, self.advance(binding, &marks, change)).await {
                Ok(Ok(true)) => {}
                Ok(Ok(false)) => return Ok(false),
                // A server must start with a full part store, and while commits wait, so that its users can read.
                _ if marks.know_store(url) => {
                    tracing::warn!("the fencing token could not be written; the server will retry");
                    self.note_change();
                }
                Ok(Err(error)) => return Err(error),
                Err(_) => return Err(Error::database("write", "the fencing token", "no answer")),
            }
        }
        binding.has_joined.store(true, Ordering::Release);
        Ok(true)
    }

    /// Returns a later time by the clock of the database, in microseconds since 1970.
    async fn time_after(&self, time: Duration) -> Result<u64, Error> {
        self.refresh().await?;
        Ok(self.freshness.newest().saturating_add(u64::try_from(time.as_micros()).unwrap_or(u64::MAX)))
    }
}
