//! State that readers, replicas and the sequencer share: the leader, and the progress of all replicas.

use std::sync::Arc;
use std::sync::OnceLock;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering;

use crossbeam_channel::Sender;
use parking_lot::Mutex;
use parking_lot::RwLock;

use super::Error;
use super::changed_rows::ChangedRows;
use super::db::Database;
use super::event::ReplicaEvent;
use super::invalidation::Invalidations;
use super::replica::Replica;
use super::row_cache::RowCache;
use super::vacancy::LeaderVacancy;
use crate::sys::timer;

/// The replicas of this process.
pub(super) struct ReplicaSet {
    /// The database that answers reads. `None` while there is no leader.
    leader: RwLock<Option<Arc<Database>>>,
    pub(super) vacancy: Mutex<LeaderVacancy>,
    /// Rows of the leader. They are invalidated while `leader` is locked, so no reader sees the new leader with old rows.
    pub(super) rows: RowCache,
    replicas: RwLock<Vec<Arc<Replica>>>,
    newest: AtomicU64,
    /// Number of the newest commit that no election can undo.
    settled: AtomicU64,
    bucket_generation: AtomicU64,
    identity_generation: AtomicU64,
    pub(super) invalidations: Invalidations,
    /// `true` if no commit is acknowledged now.
    stopped: AtomicBool,
    /// Number of elections that have ended.
    pub(super) elections: AtomicU64,
    /// Number of leaders that may have lacked commits which earlier reads had seen.
    replacements: AtomicU64,
    closing: AtomicBool,
    /// `true` while a migration ends.
    paused: AtomicBool,
    /// Reason why reads are refused, after a migration has ended.
    closed: OnceLock<Error>,
    pub(super) changed_rows: ChangedRows,
    events: Sender<ReplicaEvent>,
}

impl ReplicaSet {
    pub(super) fn new(events: Sender<ReplicaEvent>, row_cache_bytes: usize) -> Self {
        Self {
            leader: RwLock::default(),
            vacancy: Mutex::default(),
            rows: RowCache::new(row_cache_bytes),
            replicas: RwLock::default(),
            newest: AtomicU64::new(0),
            settled: AtomicU64::new(0),
            bucket_generation: AtomicU64::new(0),
            identity_generation: AtomicU64::new(0),
            invalidations: Invalidations::default(),
            stopped: AtomicBool::new(true),
            elections: AtomicU64::new(0),
            replacements: AtomicU64::new(0),
            closing: AtomicBool::new(false),
            paused: AtomicBool::new(false),
            closed: OnceLock::new(),
            changed_rows: ChangedRows::default(),
            events,
        }
    }

    pub(super) fn leader(&self) -> Option<Arc<Database>> {
        self.leader.read().clone()
    }

    pub(super) fn lead(&self, database: Option<Arc<Database>>) {
        let mut leader = self.leader.write();
        self.rows.invalidate();
        *leader = database;
    }

    /// Sends reads to a database that may lack unacknowledged commits. No read from it can end before the read epoch has changed.
    pub(super) fn replace_leader(&self, database: Arc<Database>) {
        let mut leader = self.leader.write();
        self.rows.invalidate();
        *leader = Some(database);
        self.replacements.fetch_add(1, Ordering::AcqRel);
    }

    /// Returns a number that changes with such a leader, and again when its election has invalidated the caches.
    pub(super) fn read_epoch(&self) -> u64 {
        self.replacements.load(Ordering::Acquire) + self.elections.load(Ordering::Acquire)
    }

    /// Stops new reads from a database if it is the leader.
    pub(super) fn leave(&self, slot: u64) {
        let mut leader = self.leader.write();
        if leader.as_ref().is_some_and(|database| database.slot == slot) {
            self.rows.invalidate();
            *leader = None;
            self.vacancy.lock().begin(timer::now());
        }
    }

    /// Returns whether a new leader is likely to follow the one that was closed.
    pub(super) fn expects_leader(&self) -> bool {
        let is_final = self.closing.load(Ordering::Acquire) || self.closed().is_some();
        !is_final && self.vacancy.lock().expects_leader(timer::now())
    }

    /// Returns a replica other than `slot` that has every commit that is visible to reads.
    pub(super) fn another(&self, slot: u64) -> Option<Arc<Database>> {
        let newest = self.newest();
        let replicas = self.replicas.read();
        let fit = replicas.iter().find(|replica| replica.slot != slot && replica.follows_up_to(newest))?;
        fit.database()
    }

    pub(super) fn replicas(&self) -> Vec<Arc<Replica>> {
        self.replicas.read().clone()
    }

    pub(super) fn replica(&self, name: &str) -> Option<Arc<Replica>> {
        self.replicas.read().iter().find(|replica| replica.place.name == name).cloned()
    }

    pub(super) fn add(&self, replica: Arc<Replica>) {
        self.replicas.write().push(replica);
    }

    pub(super) fn remove(&self, slot: u64) {
        self.replicas.write().retain(|replica| replica.slot != slot);
    }

    pub(super) fn newest(&self) -> u64 {
        self.newest.load(Ordering::Acquire)
    }

    pub(super) fn publish(&self, newest: u64) {
        self.newest.store(newest, Ordering::Release);
    }

    pub(super) fn settled(&self) -> u64 {
        self.settled.load(Ordering::Acquire)
    }

    /// Records that no election can undo the commits up to this one.
    pub(super) fn settle(&self, number: u64) {
        self.settled.fetch_max(number, Ordering::AcqRel);
    }

    pub(super) fn bucket_generation(&self) -> u64 {
        self.bucket_generation.load(Ordering::Acquire)
    }

    /// Increases the generation of buckets.
    pub(super) fn buckets_changed(&self) {
        self.bucket_generation.fetch_add(1, Ordering::Release);
    }

    pub(super) fn identity_generation(&self) -> u64 {
        self.identity_generation.load(Ordering::Acquire)
    }

    /// Increases the generation of identities.
    pub(super) fn identities_changed(&self) {
        self.identity_generation.fetch_add(1, Ordering::Release);
    }

    /// Returns whether commits are refused because the data moves.
    pub(super) fn is_paused(&self) -> bool {
        self.paused.load(Ordering::Acquire)
    }

    pub(super) fn pause(&self, paused: bool) {
        self.paused.store(paused, Ordering::Release);
    }

    /// Returns the reason why reads are refused.
    pub(super) fn closed(&self) -> Option<&Error> {
        self.closed.get()
    }

    pub(super) fn close_reads(&self, reason: Error) {
        // A second reason is the same one.
        let _ = self.closed.set(reason);
        self.anything_changed();
    }

    /// Invalidates all cached buckets and callers.
    pub(super) fn anything_changed(&self) {
        self.invalidations.invalidate_all();
        self.buckets_changed();
        self.identities_changed();
    }

    pub(super) fn has_stopped(&self) -> bool {
        self.stopped.load(Ordering::Acquire) || self.closing.load(Ordering::Acquire)
    }

    pub(super) fn set_stopped(&self, stopped: bool) {
        self.stopped.store(stopped, Ordering::Release);
    }

    /// Fails if the replica is about to be closed, so that long work on it ends.
    pub(super) fn check_open(&self, replica: &Replica) -> Result<(), Error> {
        match self.closing.load(Ordering::Acquire) || replica.leaves.load(Ordering::Acquire) {
            true => Err(Error::stopped("the replica is being closed")),
            false => Ok(()),
        }
    }

    /// Fails if this replica no longer leads. It may be waiting to be closed and opened again.
    pub(super) fn check_leads(&self, slot: u64) -> Result<(), Error> {
        match self.leader.read().as_ref().is_some_and(|leader| leader.slot == slot) {
            true => Ok(()),
            false => Err(Error::stopped("the source of the rebuild no longer leads")),
        }
    }

    pub(super) fn close(&self) {
        self.closing.store(true, Ordering::Release);
    }

    /// Sends an event to the sequencer. If the sequencer has stopped, the event is dropped.
    pub(super) fn send(&self, event: ReplicaEvent) {
        let _ = self.events.send(event);
    }
}
