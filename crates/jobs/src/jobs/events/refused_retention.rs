//! Limits the events that targets have refused. Their rows are not sorted by time, so each round reads all of them: it deletes those
//! that are too old, and counts the others. The next round deletes the oldest ones of a target that has too many.

use std::collections::BTreeMap;

use super::retention::EventLimits;
use super::status::EventTargets;
use crate::base::Timestamp;
use crate::meta::RowKey;
use crate::store::Error;
use crate::store::Store;

/// Rows read at once. Tests have rounds of several pages.
const PAGE: usize = if cfg!(test) { 4 } else { 1000 };

/// A round of this many pages is followed by a step that does nothing, so that many rows are read less often.
const PAGES_OF_PAUSE: usize = 10;

/// Numbers of events by the second in which they happened.
type CountsBySecond = BTreeMap<u64, usize>;

#[derive(Default)]
pub(super) struct RefusedRetention {
    after: Option<RowKey>,
    pages: usize,
    idle_steps: usize,
    /// The events that stay in this round, by the ARN of their target.
    counted: BTreeMap<String, CountsBySecond>,
    /// The events that this round still has to delete.
    surplus: BTreeMap<String, CountsBySecond>,
}

impl RefusedRetention {
    /// Works on the next page. Returns whether the round goes on.
    pub(super) async fn advance(
        &mut self,
        store: &Store,
        targets: &EventTargets,
        now: Timestamp,
        limits: EventLimits,
    ) -> Result<bool, Error> {
        if self.idle_steps > 0 {
            self.idle_steps -= 1;
            return Ok(false);
        }
        let rows = store.job_state().refused_event_times(self.after.clone(), PAGE).await?;
        self.after = rows.get(PAGE - 1).map(|(row, ..)| row.clone());
        self.pages += 1;
        let mut expired: BTreeMap<String, Vec<RowKey>> = BTreeMap::new();
        for (row, arn, at) in rows {
            let surplus = self.surplus.get_mut(&arn).and_then(|counts| counts.get_mut(&at.as_secs()));
            let is_surplus =
                surplus.is_some_and(|count| std::mem::replace(count, count.saturating_sub(1)) > 0);
            if is_surplus || now.since(at) > limits.keep {
                expired.entry(arn).or_default().push(row);
            } else {
                *self.counted.entry(arn).or_default().entry(at.as_secs()).or_default() += 1;
            }
        }
        if self.after.is_none() {
            let surplus = |(arn, counts)| (arn, oldest(counts, limits.waiting_max));
            self.surplus = std::mem::take(&mut self.counted).into_iter().map(surplus).collect();
            let pages = std::mem::take(&mut self.pages);
            self.idle_steps = if self.has_surplus() { 0 } else { pages / PAGES_OF_PAUSE };
        }
        for (arn, rows) in expired {
            let count = rows.len();
            store.job_state().drop_events(targets.arn_for_losses(&arn).as_deref(), rows).await?;
            tracing::warn!(
                target = arn,
                count,
                "dropped refused events that waited too long, or were too many"
            );
        }
        Ok(self.after.is_some() || self.has_surplus())
    }

    fn has_surplus(&self) -> bool {
        self.surplus.values().any(|counts| !counts.is_empty())
    }
}

/// Returns the oldest events, without which `max` remain. It returns none unless there are a tenth more.
fn oldest(mut counts: CountsBySecond, max: usize) -> CountsBySecond {
    let all: usize = counts.values().sum();
    let mut left = if all > max + max / 10 { all - max } else { 0 };
    counts.retain(|_, count| {
        *count = left.min(*count);
        left -= *count;
        *count > 0
    });
    counts
}
