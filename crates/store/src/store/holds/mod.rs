//! Holds: the server pauses the jobs whose work cannot be undone, while it cannot trust its clock or its place in history.
//!
//! The runner of jobs asks before each step. `clock` notices jumps of the clock; restores, backups and the standby place the
//! other holds. An operator ends a hold by resuming its jobs.

mod clock;

use parking_lot::Mutex;

use crate::meta::keys::SystemRow;
use crate::meta::records::HoldCause;
use crate::meta::records::JobHold;
use crate::meta::records::JobHolds;
use crate::store::Error;
use crate::store::Store;

pub use clock::IMPLAUSIBLE_JUMP;

/// Jobs that delete data or events because of their age.
const EXPIRING_JOBS: [&str; 3] = ["lifecycle", "trash", "events"];

/// Jobs that change other systems, and have no fencing token there.
const SENDING_JOBS: [&str; 3] = ["archive", "replication", "event-delivery"];

/// The state of holds in memory.
#[derive(Default)]
pub(super) struct HoldState {
    /// The holds at one generation of the bucket rows. A change of them increases that generation.
    cached: Mutex<Option<(u64, Vec<JobHold>)>>,
    /// `None` in a store without a server.
    clock: tokio::sync::Mutex<Option<clock::ClockWatch>>,
}

/// Operations on holds.
#[derive(Clone, Copy)]
pub struct Holds<'a> {
    store: &'a Store,
}

impl Store {
    /// Returns the operations on holds.
    #[doc(hidden)]
    pub const fn holds(&self) -> Holds<'_> {
        Holds { store: self }
    }
}

impl Holds<'_> {
    /// Returns whether a job must not work now.
    pub async fn is_held(self, job: &str) -> Result<bool, Error> {
        if EXPIRING_JOBS.contains(&job) {
            self.check_clock().await?;
            self.check_against_database().await?;
        }
        Ok(can_be_held(job) && self.list().await?.iter().any(|hold| hold.jobs.iter().any(|held| held == job)))
    }

    /// Returns whether the clock has jumped, and neither enough time nor an operator has confirmed it.
    pub async fn doubts_clock(self) -> Result<bool, Error> {
        self.check_clock().await?;
        self.check_against_database().await?;
        let is_jump =
            |hold: &JobHold| matches!(hold.cause, HoldCause::ClockJump { .. }) && !hold.jobs.is_empty();
        Ok(self.list().await?.iter().any(is_jump))
    }

    /// Returns whether this may be a copy that runs beside its original, and that no operator has adopted.
    pub async fn awaits_adoption(self) -> Result<bool, Error> {
        Ok(self
            .list()
            .await?
            .iter()
            .flat_map(|hold| &hold.jobs)
            .any(|job| SENDING_JOBS.contains(&job.as_str())))
    }

    /// Returns the holds that are in force.
    pub async fn list(self) -> Result<Vec<JobHold>, Error> {
        let (cache, generation) = (&self.store.site.holds.cached, self.store.metadata.bucket_generation());
        let cached = cache.lock().clone().filter(|(cached, _)| *cached == generation);
        let mut holds = match cached {
            Some((_, holds)) => holds,
            None => {
                let (_, holds) = self.read().await?;
                *cache.lock() = Some((generation, holds.clone()));
                holds
            }
        };
        holds.retain(
            |hold| !matches!(hold.cause, HoldCause::ClockJump { until, .. } if until <= self.store.now()),
        );
        Ok(holds)
    }

    /// Holds the jobs that a cause endangers. A cause that is known already does not hold resumed jobs again.
    pub(crate) async fn place(self, cause: HoldCause) -> Result<(), Error> {
        // Sync clients must keep the files that this state lacks. That comes first, because only a new hold leads here again.
        if matches!(cause, HoldCause::Outdated(_))
            && self.read().await?.1.iter().all(|hold| hold.cause != cause)
        {
            self.store.folders().begin_history().await?;
        }
        self.change(|holds| {
            if holds.iter().all(|hold| hold.cause != cause) {
                holds.push(self.new_hold(cause.clone()));
            }
        })
        .await
    }

    /// Ends the holds whose cause is gone.
    pub(crate) async fn lift(self, is_gone: impl Fn(&HoldCause) -> bool) -> Result<(), Error> {
        self.change(|holds| holds.retain(|hold| !is_gone(&hold.cause))).await
    }

    /// Returns the hold after a restore or a rebuild, unless all its jobs are resumed.
    pub(crate) async fn of_restore(self) -> Result<Option<JobHold>, Error> {
        Ok(self.list().await?.into_iter().find(|hold| {
            matches!(hold.cause, HoldCause::Restored(_) | HoldCause::Rebuilt) && !hold.jobs.is_empty()
        }))
    }

    /// Gives a standby that hold of its primary, so that a promotion does not adopt a restored deployment.
    pub(crate) async fn follow_restore(self, of_primary: Option<JobHold>) -> Result<(), Error> {
        if self.of_restore().await? == of_primary {
            return Ok(());
        }
        self.change(|holds| {
            holds.retain(|hold| !matches!(hold.cause, HoldCause::Restored(_) | HoldCause::Rebuilt));
            holds.extend(of_primary.clone());
        })
        .await
    }

    /// Removes a job from all holds, because an operator has resumed it.
    pub async fn release(self, job: &str) -> Result<(), Error> {
        if !can_be_held(job) {
            return Ok(());
        }
        self.change(|holds| holds.iter_mut().for_each(|hold| hold.jobs.retain(|held| held != job))).await
    }

    fn new_hold(self, cause: HoldCause) -> JobHold {
        let sending = SENDING_JOBS
            .into_iter()
            .filter(|job| *job != "archive" || !self.store.is_shared())
            .filter(|_| !matches!(cause, HoldCause::ClockJump { .. }));
        JobHold { jobs: EXPIRING_JOBS.into_iter().chain(sending).map(str::to_owned).collect(), cause }
    }

    async fn read(self) -> Result<(Option<u64>, Vec<JobHold>), Error> {
        let row = self.store.metadata.get::<JobHolds>(&SystemRow::Holds.row()).await?;
        Ok(row.map(|row| (Some(row.revision), row.record.0)).unwrap_or_default())
    }

    async fn change(self, change: impl Fn(&mut Vec<JobHold>)) -> Result<(), Error> {
        loop {
            let (revision, old) = self.read().await?;
            let mut new = old.clone();
            change(&mut new);
            if new == old {
                return Ok(());
            }
            if self.store.replace_row(SystemRow::Holds.row(), revision, &JobHolds(new)).await? {
                return self.store.refresh().await;
            }
        }
    }
}

fn can_be_held(job: &str) -> bool {
    EXPIRING_JOBS.contains(&job) || SENDING_JOBS.contains(&job)
}

#[cfg(test)]
mod tests;
