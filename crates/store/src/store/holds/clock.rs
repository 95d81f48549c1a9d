//! Notices jumps of the wall clock: against the monotonic clock while the server runs, and against a row at its start.
//!
//! A server cannot tell a fast clock from a time in which it was switched off. So each jump holds the jobs that expire data for a
//! time in proportion to it, and then they go on without a command.

use std::time::Duration;
use std::time::Instant;

use super::Holds;
use crate::base::Timestamp;
use crate::meta::keys::SystemRow;
use crate::meta::records::ClockReading;
use crate::meta::records::HoldCause;
use crate::store::Error;
use crate::sys::timer;

/// Time between two writes of the row. It is long enough for idle disks to spin down.
const SAVE_INTERVAL: Duration = Duration::from_secs(3600);

/// Smallest difference that counts as a jump. It must exceed the age of the row.
const JUMP_MIN: Duration = Duration::from_secs(2 * 3600);

/// A jump is this many times as long as its hold: half an hour for each day. A server that only runs at weekends still expires data.
const JUMP_PER_HOLD: u32 = 48;

/// Length from which a wrong clock is more likely than a shutdown. Such a jump gets the longest hold, one day.
pub const IMPLAUSIBLE_JUMP: Duration = Duration::from_secs(48 * 24 * 3600);

/// The last reading of both clocks.
pub(super) struct ClockWatch {
    wall: Timestamp,
    monotonic: Instant,
    /// The time in the row.
    saved: Timestamp,
}

/// Returns the length of the hold after a jump.
fn hold_for(seconds: i64) -> Duration {
    Duration::from_secs(seconds.unsigned_abs()).min(IMPLAUSIBLE_JUMP) / JUMP_PER_HOLD
}

impl Holds<'_> {
    /// Begins to watch the clock, from the last time that a server has recorded.
    pub async fn watch_clock(self) -> Result<(), Error> {
        let saved =
            self.store.metadata.get::<ClockReading>(&SystemRow::Clock.row()).await?.map(|row| row.record.0);
        let wall = saved.unwrap_or_else(|| self.store.now());
        *self.store.site.holds.clock.lock().await =
            Some(ClockWatch { wall, monotonic: timer::now(), saved: saved.unwrap_or_default() });
        Ok(())
    }

    /// Places a hold if the clock has jumped since the last call.
    pub async fn check_clock(self) -> Result<(), Error> {
        let mut watch = self.store.site.holds.clock.lock().await;
        let Some(watch) = watch.as_mut() else { return Ok(()) };
        let (wall, monotonic) = (self.store.now(), timer::now());
        let expected = watch.wall.plus(monotonic - watch.monotonic);
        if wall.distance(expected) >= JUMP_MIN {
            self.note_jump(expected, wall).await?;
        }
        (watch.wall, watch.monotonic) = (wall, monotonic);
        if wall.distance(watch.saved) >= SAVE_INTERVAL {
            match self.store.put_row(SystemRow::Clock.row(), &ClockReading(wall)).await {
                Ok(()) => watch.saved = wall,
                // An old row only causes a hold at the next start.
                Err(error) => tracing::debug!(%error, "the time was not recorded"),
            }
        }
        Ok(())
    }

    /// Fails if the clock is far from that of a shared database. A server with the right clock can end the hold of all servers.
    pub(super) async fn check_against_database(self) -> Result<(), Error> {
        let differs =
            || self.store.is_shared() && self.store.now().distance(self.store.shared_time()) >= JUMP_MIN;
        if differs() {
            self.store.refresh().await?;
        }
        match differs() {
            true => {
                Err(Error::unavailable("the clock of this server differs from that of the database by hours"))
            }
            false => Ok(()),
        }
    }

    /// Places the hold for a jump. The correction of a fast clock ends its hold. That of a slow one is a jump of its own, because
    /// what was written meanwhile seems old from then on. A hold that a fast clock skips is in force again after the correction,
    /// unless an operator had released it.
    pub(super) async fn note_jump(self, from: Timestamp, to: Timestamp) -> Result<(), Error> {
        let jump = to.as_secs() as i64 - from.as_secs() as i64;
        self.change(|holds| {
            let (mut earlier, mut is_released) = (Vec::new(), false);
            holds.retain(|hold| match hold.cause {
                HoldCause::ClockJump { seconds, until } => {
                    earlier.push((seconds, until));
                    is_released = hold.jobs.is_empty();
                    false
                }
                _ => true,
            });
            let (last, skipped) = (earlier.pop(), earlier.pop());
            let new = |seconds| Some((seconds, to.plus(hold_for(seconds))));
            let jumps = match last {
                Some((ahead, until)) if until > from && ahead > 0 && jump < 0 => [skipped, new(ahead + jump)],
                Some((seconds, until)) if until > to && seconds.abs() > jump.abs() => [skipped, last],
                _ => [last.filter(|(_, until)| !is_released && from < *until && *until <= to), new(jump)],
            };
            for (seconds, until) in jumps.into_iter().flatten() {
                if seconds.unsigned_abs() >= JUMP_MIN.as_secs() {
                    let until = until.min(to.plus(hold_for(seconds)));
                    holds.push(self.new_hold(HoldCause::ClockJump { seconds, until }));
                }
            }
        })
        .await?;
        tracing::warn!(
            seconds = jump,
            "the clock has jumped, or the server was stopped; `holdall status` shows the jobs that are held"
        );
        Ok(())
    }
}
