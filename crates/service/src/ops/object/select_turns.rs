//! Turns of callers at the threads and processes that run queries. One caller gets all of them but one.
//!
//! The counts belong to the process, like the memory that they protect.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::Weak;

use parking_lot::Mutex;
use tokio::sync::OwnedSemaphorePermit;
use tokio::sync::Semaphore;

use super::QUERIES_MAX;
use crate::base::Identity;
use crate::base::Principal;
use crate::ops::Error;
use crate::s3::error_code::ErrorCode;

/// Maximum number of queries of one caller that run or wait. Each keeps its text in memory.
const CALLER_QUERIES_MAX: usize = 128;

static QUEUES: Mutex<BTreeMap<TurnQueue, Weak<Semaphore>>> = Mutex::new(BTreeMap::new());

/// A limit that queries wait for.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum TurnQueue {
    ThreadsOf(String),
    ProcessesOf(String),
    Processes,
}

/// Permission to run one query. Dropping it lets the next query start.
pub(super) struct Turn {
    _permits: Vec<OwnedSemaphorePermit>,
}

/// Waits until the caller may start a query. `processes` is the number of all child processes, if the query needs one.
pub(super) async fn take(identity: &Identity, processes: Option<usize>) -> Result<Turn, Error> {
    let caller = caller_of(identity);
    let threads = semaphore(TurnQueue::ThreadsOf(caller.clone()), QUERIES_MAX - 1);
    if Arc::strong_count(&threads) > CALLER_QUERIES_MAX {
        let message =
            format!("The limit is {CALLER_QUERIES_MAX} running and waiting queries for each caller.");
        return Err(Error::with(ErrorCode::SlowDown, message));
    }
    let queues = match processes {
        None => vec![threads],
        Some(count) => vec![
            semaphore(TurnQueue::ProcessesOf(caller), count - 1),
            threads,
            semaphore(TurnQueue::Processes, count),
        ],
    };
    let mut permits = Vec::new();
    for queue in queues {
        permits.push(queue.acquire_owned().await.map_err(|_| Error::new(ErrorCode::InternalError))?);
    }
    Ok(Turn { _permits: permits })
}

/// Returns a name that a caller cannot change with a new key, session or share link. All anonymous callers have one name.
fn caller_of(identity: &Identity) -> String {
    let Some(caller) = identity.caller() else { return String::new() };
    match &caller.principal {
        Principal::Root | Principal::User { .. } => caller.arn.clone(),
        Principal::AssumedRole { id, .. } => id.clone(),
        Principal::FederatedUser { issuer, .. } => issuer.clone(),
    }
}

/// Returns the semaphore of a queue. It exists while a query holds it or waits for it.
fn semaphore(queue: TurnQueue, permits: usize) -> Arc<Semaphore> {
    let mut queues = QUEUES.lock();
    if let Some(known) = queues.get(&queue).and_then(Weak::upgrade) {
        return known;
    }
    queues.retain(|_, semaphore| semaphore.strong_count() > 0);
    let new = Arc::new(Semaphore::new(permits));
    queues.insert(queue, Arc::downgrade(&new));
    new
}

#[cfg(test)]
#[path = "select_turns_tests.rs"]
mod tests;
