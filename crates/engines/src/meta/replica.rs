//! A replica: its database, and the thread that owns it.
//!
//! The thread opens the database, catches up, applies the commits of the sequencer in order, and repairs the
//! replica after a fault. If a disk hangs, only this thread hangs. It makes no decisions: it reports what
//! happens to the sequencer, which returns a command. Until then, a failed replica applies no commits.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering;
use std::thread::JoinHandle;
use std::time::Duration;
use std::time::Instant;

use crossbeam_channel::Receiver;
use crossbeam_channel::RecvTimeoutError;
use parking_lot::Mutex;
use parking_lot::RwLock;
use rocksdb::WriteBatch;
use rocksdb::WriteOptions;

use super::Error;
use super::ReplicaPlace;
use super::ReplicaStatus;
use super::Role;
use super::catch_up::CatchUp;
use super::catch_up::catch_up;
use super::db::Database;
use super::db::Setup;
use super::error::MetadataErrorKind;
use super::error::ReplicaFault;
use super::event::ReplicaCommand;
use super::event::ReplicaEvent;
use super::event::ReplicaRecovery;
use super::event::ReplicatedBatch;
use super::files;
use super::rebuild::rebuild;
use super::rebuild::report_damage;
use super::records::Commit;
use super::redo;
use super::replica_set::ReplicaSet;
use super::space;
use super::upkeep::FileUpkeep;
use super::vote;
use crate::sys::disk::RealDisk;
use crate::sys::timer;

/// Time between two rounds of maintenance: old logs, and a database to open.
const TICK: Duration = Duration::from_secs(2);
const TICK_BROKEN: Duration = Duration::from_millis(200);

/// Time between two attempts to open a database, after the first one.
const RETRY: Duration = Duration::from_secs(5);

/// Time limit for finding a commit that the leader's log must contain.
const LOG_MAX: Duration = Duration::from_secs(10);

/// Number of failed attempts to open after which the database counts as damaged, if the disk can be written
/// to.
const ATTEMPTS_MAX: u32 = 3;

/// Activity of a replica, as its thread and the sequencer see it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Activity {
    Follows,
    CatchesUp,
    Rebuilds { done_bytes: u64, total_bytes: u64 },
    Failed(String),
}

/// State of a replica that is shared with other threads.
pub(super) struct Replica {
    /// Number that identifies the replica in this process.
    pub(super) slot: u64,
    pub(super) place: ReplicaPlace,
    pub(super) voter: AtomicBool,
    /// `true` if the replica is being detached.
    pub(super) leaves: AtomicBool,
    /// `true` from the start of an election to its end, if the replica followed the last leader and so has the same history.
    pub(super) has_followed: AtomicBool,
    database: RwLock<Option<Arc<Database>>>,
    /// Number of the newest commit that is durable in the replica.
    applied: AtomicU64,
    /// Bytes of writes that are queued for the replica.
    pub(super) queued_bytes: AtomicUsize,
    pub(super) activity: Mutex<Activity>,
    /// The reason why old logs or deleted rows are not removed.
    pub(super) upkeep_failure: Mutex<Option<String>>,
}

impl Replica {
    pub(super) fn new(slot: u64, place: ReplicaPlace, voter: bool) -> Self {
        Self {
            slot,
            place,
            voter: AtomicBool::new(voter),
            leaves: AtomicBool::new(false),
            has_followed: AtomicBool::new(false),
            database: RwLock::default(),
            applied: AtomicU64::new(0),
            queued_bytes: AtomicUsize::new(0),
            activity: Mutex::new(Activity::CatchesUp),
            upkeep_failure: Mutex::default(),
        }
    }

    pub(super) fn database(&self) -> Option<Arc<Database>> {
        self.database.read().clone()
    }

    pub(super) fn set_applied(&self, number: u64) {
        self.applied.store(number, Ordering::Release);
    }

    /// Returns whether the replica has the leader's commits up to this one. An election lasts as long as a quorum is missing.
    pub(super) fn follows_up_to(&self, number: u64) -> bool {
        self.applied.load(Ordering::Acquire) >= number
            && match *self.activity.lock() {
                Activity::Follows => true,
                Activity::CatchesUp => self.has_followed.load(Ordering::Acquire),
                Activity::Rebuilds { .. } | Activity::Failed(_) => false,
            }
    }

    pub(super) fn set_activity(&self, activity: Activity) {
        *self.activity.lock() = activity;
    }

    pub(super) fn status(&self, leader: Option<u64>, newest: u64) -> ReplicaStatus {
        let commit = self.applied.load(Ordering::Acquire);
        let behind = newest.saturating_sub(commit);
        let role = match self.activity.lock().clone() {
            Activity::Failed(reason) => Role::Failed { reason },
            Activity::Rebuilds { done_bytes, total_bytes } => Role::Rebuilding { done_bytes, total_bytes },
            Activity::Follows if leader == Some(self.slot) => Role::Leader,
            Activity::Follows if behind <= BEHIND_MAX => Role::Follower,
            Activity::Follows | Activity::CatchesUp => Role::Lagging { behind },
        };
        let ReplicaPlace { name, path } = self.place.clone();
        ReplicaStatus { name, path, role, commit, voter: self.voter.load(Ordering::Relaxed) }
    }
}

/// Maximum number of missing commits of a follower. Two full groups are always in progress.
const BEHIND_MAX: u64 = 2048;

/// Thread of a replica.
pub(super) struct ReplicaWorker {
    pub(super) replica: Arc<Replica>,
    pub(super) set: Arc<ReplicaSet>,
    pub(super) setup: Arc<Setup>,
    pub(super) queue: Receiver<ReplicaCommand>,
    write: WriteOptions,
    /// The last commit in the database.
    last: Commit,
    /// `true` if the replica follows the leader, so that it applies the writes in its queue.
    follows: bool,
    /// `true` from a failure until the sequencer's answer to it.
    needs_remedy: bool,
    /// Time of the next attempt to open the database, if it must be opened.
    reopen_at: Option<Instant>,
    attempts: u32,
    /// Database that must be closed and is still used by readers.
    closing: Option<Arc<Database>>,
    /// `true` if there was a database. An empty one must never replace it unnoticed.
    existed: bool,
    /// Identity of the volume: the expected one, or else the first that was read.
    identity: Option<Vec<u8>>,
    last_maintenance: Instant,
    /// `true` if the disk space for starts on a full disk is reserved.
    has_reserve: bool,
    upkeep: FileUpkeep,
}

impl ReplicaWorker {
    pub(super) fn start(
        replica: Arc<Replica>,
        set: Arc<ReplicaSet>,
        setup: Arc<Setup>,
        queue: Receiver<ReplicaCommand>,
    ) -> Result<JoinHandle<()>, Error> {
        let name = format!("meta-{}", replica.slot);
        let write = setup.write_options();
        let worker = Self {
            identity: files::expected_identity(&replica.place, replica.voter.load(Ordering::Relaxed)),
            replica,
            set,
            setup,
            queue,
            write,
            last: Commit::default(),
            follows: false,
            needs_remedy: false,
            reopen_at: None,
            attempts: 0,
            closing: None,
            existed: false,
            last_maintenance: timer::now(),
            has_reserve: true,
            upkeep: FileUpkeep::default(),
        };
        let spawned = std::thread::Builder::new().name(name).spawn(move || worker.run());
        spawned.map_err(|error| Error::stopped(error.to_string()))
    }

    fn run(mut self) {
        self.open();
        loop {
            // The next start on a full disk needs the reserve.
            let tick = if self.reopen_at.is_some() || !self.has_reserve { TICK_BROKEN } else { TICK };
            match timer::receive_within(&self.queue, tick) {
                Ok(command) => self.execute(command),
                Err(RecvTimeoutError::Timeout) => self.maintain(),
                Err(RecvTimeoutError::Disconnected) => break,
            }
            // Under load, the queue is never empty and `recv_timeout` never times out.
            if timer::since(self.last_maintenance) > tick {
                self.maintain();
            }
        }
        // After a failure, the log can end with a write that is not durable.
        let is_sound = !self.needs_remedy && self.reopen_at.is_none() && self.check_there().is_ok();
        self.replica.database().iter().filter(|_| is_sound).for_each(|database| database.note_stop());
        // A cancelled read can still hold the database. If its thread closed it while the process ends, RocksDB would abort.
        self.close();
    }

    fn execute(&mut self, command: ReplicaCommand) {
        self.needs_remedy &= !matches!(command, ReplicaCommand::Reopen | ReplicaCommand::Rebuild(_));
        match command {
            ReplicaCommand::Write(written) => self.write(&written),
            ReplicaCommand::Row(key, answer) => {
                let read =
                    self.database().and_then(|database| Ok(database.row(&key)?.map(|row| row.to_vec())));
                let _ = answer.send(read);
            }
            // The sequencer sent it before it knew of the failure. An answer could get a database elected that is about to close.
            _ if self.needs_remedy => {}
            ReplicaCommand::Promise(epoch) => {
                let path = &self.replica.place.path;
                match space::with_reserve(&RealDisk, path, || vote::promise(&RealDisk, path, epoch)) {
                    Ok(()) => self.set.send(ReplicaEvent::Promised(self.replica.slot, epoch)),
                    Err(error) => self.fail(error),
                }
            }
            ReplicaCommand::Report => self.report(),
            ReplicaCommand::CatchUp => {
                if let Err(error) = self.catch_up() {
                    self.fail(error);
                }
            }
            ReplicaCommand::Join(commit) => match self.join(commit) {
                Ok(()) => {
                    self.follows = true;
                    self.set.send(ReplicaEvent::CaughtUp(self.replica.slot));
                }
                Err(error) => self.fail(error),
            },
            ReplicaCommand::Reopen => {
                self.follows = false;
                self.reopen_at = Some(timer::now());
                self.maintain();
            }
            ReplicaCommand::Rebuild(reason) => self.rebuild(&reason),
        }
    }

    fn database(&self) -> Result<Arc<Database>, Error> {
        self.replica.database().ok_or_else(|| Error::stopped("the replica is closed"))
    }

    fn write(&mut self, written: &ReplicatedBatch) {
        self.replica.queued_bytes.fetch_sub(written.batch.len(), Ordering::Relaxed);
        if !self.follows {
            return;
        }
        if written.previous != self.last {
            return self.fail(Error::behind(self.place(), "its last commit is not the expected one"));
        }
        match self.apply(written) {
            Ok(()) => {
                self.last = written.commit;
                self.replica.set_applied(self.last.number);
                self.set.send(ReplicaEvent::Applied(self.replica.slot, self.last));
            }
            Err(error) => self.fail(error),
        }
    }

    fn apply(&self, written: &ReplicatedBatch) -> Result<(), Error> {
        hit("before_write", &self.replica)?;
        let database = self.database()?;
        let result = database.db.write_opt(WriteBatch::from_data(&written.batch), &self.write);
        result
            .map_err(|error| Error::rocksdb("commit", format!("number {}", written.commit.number), &error))?;
        hit("after_write", &self.replica)
    }

    /// Reports a failure. The sequencer decides what happens next.
    fn fail(&mut self, error: Error) {
        (self.follows, self.needs_remedy) = (false, true);
        let remedy = if error.fault() == ReplicaFault::Damage {
            ReplicaRecovery::Rebuild
        } else {
            ReplicaRecovery::Reopen
        };
        self.replica.set_activity(Activity::Failed(error.to_string()));
        self.set.send(ReplicaEvent::Failed(self.replica.slot, error, remedy));
    }

    fn report(&mut self) {
        self.follows = false;
        let position = hit("before_report", &self.replica)
            .and_then(|()| self.database())
            .and_then(|database| database.position());
        match position {
            Ok(position) => {
                self.last = position.commit;
                self.replica.set_applied(self.last.number);
                self.replica.set_activity(Activity::CatchesUp);
                self.set.send(ReplicaEvent::Opened(self.replica.slot, position));
            }
            Err(error) => self.fail(error),
        }
    }

    fn maintain(&mut self) {
        self.last_maintenance = timer::now();
        let Some(at) = self.reopen_at else {
            // Writes to deleted files, or to a disk that was removed, are not durable.
            if self.follows
                && let Err(error) = self.check_there()
            {
                return self.fail(error);
            }
            if let Some(database) = self.replica.database().filter(|database| !database.is_read_only()) {
                self.has_reserve = self.upkeep.run(&database, &self.setup, &self.set, timer::now());
            }
            *self.replica.upkeep_failure.lock() = self.upkeep.lasting_failure(timer::now());
            return;
        };
        if timer::now() < at {
            return;
        }
        self.reopen_at = Some(timer::now() + if self.attempts == 0 { RETRY / 5 } else { RETRY });
        self.attempts += 1;
        self.set.vacancy.lock().begin_reopening();
        // The open database still answers reads. It is closed only if the disk can be written to, so that a
        // new one may work.
        let writable = self.check_volume().and_then(|()| {
            space::release_reserve(&RealDisk, &self.replica.place.path);
            files::probe(&RealDisk, &self.replica.place.path)
        });
        match writable {
            Ok(()) if self.close() => self.open(),
            Ok(()) => {
                tracing::warn!(
                    replica = %self.place(),
                    "the metadata replica cannot be opened again yet, because readers still use it"
                )
            }
            Err(error) => {
                // Only attempts on a disk that can be written to show damage.
                self.attempts = 1;
                self.replica.set_activity(Activity::Failed(error.to_string()));
            }
        }
        self.set.vacancy.lock().end_reopening(self.reopen_at.is_none().then(timer::now));
    }

    /// Checks that the files of the replica still exist.
    fn check_there(&mut self) -> Result<(), Error> {
        self.check_volume()?;
        match files::holds_database(&RealDisk, &self.replica.place.path) {
            true => Ok(()),
            false => Err(Error::corrupt(self.place(), "its files are missing")),
        }
    }

    /// Checks that the volume of the replica is present, and was not replaced by another one.
    fn check_volume(&mut self) -> Result<(), Error> {
        if files::is_on_incomplete_pool(&self.replica.place.path) {
            return Err(Error::gone(self.place()));
        }
        // A failing disk, or a process without free file descriptors, does not mean that the volume changed.
        // Writes will fail if the disk is broken.
        let Ok(found) = files::identity(&RealDisk, &self.replica.place.path) else { return Ok(()) };
        if self.identity.is_none() {
            self.identity = found;
            return Ok(());
        }
        match found == self.identity {
            true => Ok(()),
            false => Err(Error::gone(self.place())),
        }
    }

    /// Opens the database. On a full disk, it uses the reserve. If the disk of the only replica is read-only, the
    /// database answers reads until it can be opened again for writes.
    fn open_database(&mut self) -> Result<Database, Error> {
        let path = self.replica.place.path.clone();
        self.check_volume()?;
        space::release_reserve(&RealDisk, &path);
        let opened = space::with_reserve(&RealDisk, &path, || self.try_open(&path));
        match opened {
            Err(error) if error.is_read_only() && self.setup.is_only_replica() => {
                tracing::warn!(%error, "the disk is read-only: objects can only be read");
                let database = Database::open_read_only(&path, self.replica.slot, &self.setup)?;
                // Half of a write that failed must not be seen.
                redo::finish_last_write(&database)?;
                Ok(database)
            }
            opened => opened,
        }
    }

    fn try_open(&mut self, path: &Path) -> Result<Database, Error> {
        self.check_volume()?;
        files::clean_up(&RealDisk, path)?;
        if vote::is_damaged(&RealDisk, path) {
            return Err(Error::new("open", self.place(), MetadataErrorKind::Marked));
        }
        // RocksDB would treat the directory as a new database, and delete data files that its manifest does not
        // list.
        let is_empty = !files::holds_database(&RealDisk, path);
        if is_empty && (self.existed || files::has_row_files(&RealDisk, path)?) {
            return Err(Error::corrupt(self.place(), "its files are missing"));
        }
        Database::open(path, self.replica.slot, &self.setup)
    }

    /// Opens the database and reports the result.
    fn open(&mut self) {
        let opened = self.open_database();
        match opened {
            Ok(database) => {
                self.existed = true;
                self.upkeep = FileUpkeep::default();
                // Maintenance repeats this, and reports errors.
                self.has_reserve = space::keep_reserve(&RealDisk, &database.path).unwrap_or(false);
                *self.replica.database.write() = Some(Arc::new(database));
                (self.reopen_at, self.attempts) = (None, 0);
                self.report();
            }
            Err(error) => {
                self.replica.set_activity(Activity::Failed(error.to_string()));
                self.reopen_at = Some(timer::now() + RETRY);
                let error = match error.fault() {
                    // The disk can be written to, but the database cannot be read.
                    ReplicaFault::Io if self.attempts >= ATTEMPTS_MAX => {
                        Error::corrupt(error.to_string(), "unreadable")
                    }
                    _ => error,
                };
                self.set.send(ReplicaEvent::Unopened(self.replica.slot, error));
            }
        }
    }

    /// Closes the database when no reader uses it any more. Returns `false` if this takes too long.
    pub(super) fn close(&mut self) -> bool {
        self.follows = false;
        self.set.leave(self.replica.slot);
        if let Some(open) = self.replica.database.write().take() {
            self.closing = Some(open);
        }
        let begun = timer::now();
        while let Some(closing) = self.closing.take() {
            match Arc::try_unwrap(closing) {
                Ok(database) => drop(database),
                Err(used) => {
                    self.closing = Some(used);
                    if timer::since(begun) > RETRY {
                        return false;
                    }
                    timer::block_for(Duration::from_millis(1));
                }
            }
        }
        true
    }

    /// Applies the leader's log until few commits are missing.
    fn catch_up(&mut self) -> Result<(), Error> {
        self.replica.set_activity(Activity::CatchesUp);
        hit("before_catch_up", &self.replica)?;
        let database = self.database()?;
        self.last = database.last_commit()?;
        loop {
            let before = self.last.number;
            if !self.advance(&database)? {
                // There is no leader. This replica may be elected, or gets the command to catch up again.
                timer::block_for(TICK_BROKEN);
                self.report();
                return Ok(());
            }
            // If a round found at most one or two groups, the next one has fewer.
            if self.last.number - before <= BEHIND_MAX {
                break;
            }
        }
        self.set.send(ReplicaEvent::Near(self.replica.slot));
        Ok(())
    }

    /// Applies the commits that are in the leader's log now. Returns `false` if no other replica leads.
    fn advance(&mut self, database: &Database) -> Result<bool, Error> {
        let Some(leader) = self.set.leader().filter(|leader| leader.slot != self.replica.slot) else {
            return Ok(false);
        };
        let (set, replica) = (&self.set, &self.replica);
        let applied = |commit: Commit| {
            replica.set_applied(commit.number);
            set.check_open(replica).and_then(|()| set.check_leads(leader.slot))
        };
        let goal = leader.last_commit().map_err(|error| report_damage(set, &leader, error))?;
        match catch_up(&leader, database, (self.last, goal), &applied)? {
            CatchUp::At(commit) => self.last = commit,
            CatchUp::Impossible(why) => return Err(Error::behind(self.place(), why)),
        }
        Ok(true)
    }

    /// Catches up to exactly this commit.
    fn join(&mut self, commit: Commit) -> Result<(), Error> {
        let database = self.database()?;
        self.last = database.last_commit()?;
        let begun = timer::now();
        let leads = self.set.leader().is_some_and(|leader| leader.slot == self.replica.slot);
        // The leader already has this commit or later ones: if it is the only replica, the sequencer writes
        // to it directly.
        while self.last != commit && !leads {
            if self.last.number >= commit.number {
                return Err(Error::behind(self.place(), "its history differs from the leader's"));
            }
            if !self.advance(&database)? || timer::since(begun) > LOG_MAX {
                return Err(Error::behind(self.place(), "the leader's log cannot be read to the end"));
            }
            if self.last.number < commit.number {
                timer::block_for(Duration::from_millis(2));
            }
        }
        hit("before_follow", &self.replica)?;
        // The progress is already published. `self.last` may be outdated if the sequencer writes directly.
        self.replica.set_activity(Activity::Follows);
        Ok(())
    }

    fn rebuild(&mut self, reason: &Error) {
        tracing::warn!(replica = %self.place(), %reason, "the metadata replica is being rebuilt");
        self.reopen_at = Some(timer::now() + RETRY);
        if let Err(error) = self.check_volume() {
            return self.replica.set_activity(Activity::Failed(error.to_string()));
        }
        self.replica.set_activity(Activity::Rebuilds { done_bytes: 0, total_bytes: 0 });
        let path = &self.replica.place.path;
        if reason.is_new_damage() {
            vote::mark_damaged(&RealDisk, path, &reason.to_string());
        }
        self.existed = true;
        if !self.close() {
            return tracing::warn!(
                replica = %self.place(),
                "the metadata replica cannot be rebuilt yet, because readers still use it"
            );
        }
        let rebuilt = self.check_volume().and_then(|()| rebuild(&self.replica, &self.set, &self.setup));
        match rebuilt {
            Ok(()) => {
                tracing::info!(replica = %self.place(), "the metadata replica was rebuilt");
                self.open();
            }
            Err(error) => {
                tracing::warn!(replica = %self.place(), %error, "the metadata replica could not be rebuilt");
                self.replica.set_activity(Activity::Failed(error.to_string()));
            }
        }
    }

    fn place(&self) -> String {
        self.replica.place.path.display().to_string()
    }
}

/// Runs the failpoints of a step: the one for all replicas, and the one for this replica.
#[cfg(feature = "failpoints")]
pub(super) fn hit(step: &str, replica: &Replica) -> Result<(), Error> {
    use crate::sys::failpoint::hit_fallible;
    let named = format!("meta::replica::{step}");
    let hit = hit_fallible(&named).and_then(|()| hit_fallible(&format!("{named}::{}", replica.place.name)));
    hit.map_err(|error| Error::io("commit", &replica.place.path, &error))
}

#[cfg(not(feature = "failpoints"))]
#[expect(clippy::unnecessary_wraps, reason = "with failpoints it fails")]
pub(super) const fn hit(_step: &str, _replica: &Replica) -> Result<(), Error> {
    Ok(())
}
