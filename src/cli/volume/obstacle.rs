//! Finds out why the repair cannot finish, and whether it has done what it can. Pure.

use std::fmt;

use crate::cli::human::count;
use holdall_front::api::admin::protection::STALLED_DRAIN;
use holdall_front::api::admin::wire::Job;
use holdall_front::api::admin::wire::Redundancy;
use holdall_front::api::admin::wire::Volume;

/// Polls, one each second, at which the job `metadata` may be found not to work on a missing replica. It looks every five seconds.
const IDLE_POLLS_MAX: u32 = 60;

/// Reason why blobs stay in the repair queue, or a metadata replica stays missing.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum RepairObstacle {
    /// This number of blobs cannot be read.
    Unreadable(u64),
    /// Files belong on the volumes with these paths, which cannot be written.
    Unavailable(Vec<String>),
    /// A drain does not go on, for this reason of the status.
    StalledDrain(String),
    /// The job `metadata` is paused, fails, or finds no volume for a replica.
    MissingReplica,
}

impl RepairObstacle {
    /// Returns the obstacle of a server, if it has one.
    pub(super) fn of(volumes: &[Volume], redundancy: &Redundancy) -> Option<Self> {
        if redundancy.lost > 0 {
            return Some(Self::Unreadable(redundancy.lost));
        }
        let is_unavailable =
            |volume: &&Volume| volume.state == "active" && !matches!(&*volume.health, "healthy" | "suspect");
        let paths: Vec<String> = volumes.iter().filter(is_unavailable).map(|it| it.path.clone()).collect();
        let has_work = redundancy.queued > 0 || volumes.iter().any(|volume| volume.state == "draining");
        (has_work && !paths.is_empty()).then_some(Self::Unavailable(paths))
    }

    /// Returns the obstacle of a drain, if the reasons of the status have one.
    pub(super) fn of_drain(reasons: Vec<String>) -> Option<Self> {
        reasons.into_iter().find(|reason| reason.starts_with(STALLED_DRAIN)).map(Self::StalledDrain)
    }
}

impl fmt::Display for RepairObstacle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::StalledDrain(reason) => f.write_str(reason),
            Self::MissingReplica => f.write_str(
                "a metadata replica is still missing. Check the job metadata in `holdall job list`, and the disks in `holdall status`",
            ),
            Self::Unreadable(blobs) => write!(
                f,
                "{} cannot be read. Bring absent volumes back before you replace more of them, and replaced ones with `holdall volume \
                 add`; `holdall status` lists the objects. Check the permissions of the disks too, and only then \
                 delete objects that are lost",
                count(*blobs, "blob", "blobs")
            ),
            Self::Unavailable(paths) => write!(
                f,
                "copies or shards are still missing while {} cannot be used. Mount each of these disks, or run `holdall volume \
                 replace` for it",
                paths.join(", ")
            ),
        }
    }
}

/// Watches the job `metadata`, and the job `repair` after the census that has filled its queue.
#[derive(Default)]
pub(super) struct RepairWatch {
    /// Start of the first pass that is known to have begun after the census.
    pass_started: Option<String>,
    /// Polls at which a replica was missing, and the job `metadata` was not running.
    idle_polls: u32,
}

impl RepairWatch {
    /// Takes the state of the job `metadata` at one poll. Returns whether it has failed to build the replica for too long.
    pub(super) fn is_replica_stalled(&mut self, state: &str) -> bool {
        self.idle_polls += u32::from(state != "running");
        self.idle_polls > IDLE_POLLS_MAX
    }

    /// Returns whether such a pass has ended. All dates have the same format, so they can be compared as text.
    pub(super) fn has_tried_all(&mut self, jobs: &[Job]) -> bool {
        let find = |name: &str| jobs.iter().find(|job| job.name == name);
        let (Some(census), Some(repair)) = (find("rebalance"), find("repair")) else { return false };
        if self.pass_started.is_none() && census.state == "idle" && repair.started >= census.last_finished {
            self.pass_started.clone_from(&repair.started);
        }
        self.pass_started.is_some() && repair.last_finished >= self.pass_started
    }
}

#[cfg(test)]
#[path = "obstacle_tests.rs"]
mod tests;
