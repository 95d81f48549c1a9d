//! Rows that requests write for background jobs, and the saved state of the jobs.

pub(super) mod access_logs;
pub(super) mod account_listeners;
pub(super) mod event_source;
pub(crate) mod events;
pub(super) mod lease;
pub(super) mod lease_holder;
pub(super) mod lifecycle;
mod lost_events;
pub(super) mod queue_cursor;
pub(super) mod refused_events;
pub(super) mod replication;
pub(super) mod replication_outbox;
pub(super) mod replication_removals;
pub(super) mod replication_state;
pub(crate) mod sequencers;
pub(super) mod state;

use crate::store::Store;

/// Adds rows for background jobs to a transaction. A job finds such a row exactly if the change was
/// committed.
#[derive(Clone, Copy)]
pub(crate) struct Outbox<'a> {
    pub(in crate::store) store: &'a Store,
}

/// Operations on the saved state of background jobs, and on the rows that requests write for them.
#[derive(Clone, Copy)]
pub struct JobState<'a> {
    pub(in crate::store) store: &'a Store,
}
