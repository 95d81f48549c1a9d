//! The log of the deletions and weakened locks that a replication target has got. A comparison cannot tell them from versions
//! and locks of the target itself, so they are sent again from this log after the target has lost them.

use std::time::Duration;

use crate::base::Timestamp;
use crate::meta::Transaction;
use crate::meta::records::Event;
use crate::s3::event::EventType;
use crate::store::Error;
use crate::store::JobState;

use super::events::EVENTS_OF_COMMIT;

/// Time for which the log keeps a change. Most restores use a backup of the last days.
const KEPT_FOR: Duration = Duration::from_secs(7 * 86_400);

/// Returns the name of the queue that is the log of the target with this ARN.
pub fn removals_queue(arn: &str) -> String {
    format!("{arn}/removals")
}

impl JobState<'_> {
    /// Moves the changes that were logged before `begun` back to the queue of the target, with that time. Without `unlocks`, it
    /// moves only deletions.
    #[doc(hidden)]
    pub async fn repeat_removals(self, arn: &str, begun: Timestamp, unlocks: bool) -> Result<(), Error> {
        let mut after = None;
        loop {
            let rows = self.events_for(&removals_queue(arn), after, EVENTS_OF_COMMIT).await?;
            let Some((last, _)) = rows.last() else { return Ok(()) };
            after = Some(last.clone());
            let is_repeated =
                |event: &Event| event.at < begun && (unlocks || event.kind == EventType::Delete);
            let repeated: Vec<_> = rows.into_iter().filter(|(_, event)| is_repeated(&event.record)).collect();
            if !repeated.is_empty() {
                let mut transaction = Transaction::new();
                for (row, event) in repeated {
                    transaction.delete(row);
                    transaction.add_event(&Event { receiver: arn.to_owned(), at: begun, ..event.record });
                }
                self.store.try_commit(transaction).await?;
            }
        }
    }

    /// Deletes the changes that the log of a target has kept long enough.
    #[doc(hidden)]
    pub async fn prune_removals(self, arn: &str, id: &str) -> Result<(), Error> {
        let (now, mut after) = (self.store.clock.now(), None);
        loop {
            let mut old = self.events_for(&removals_queue(arn), after, EVENTS_OF_COMMIT).await?;
            old.truncate(old.iter().take_while(|(_, event)| now.since(event.record.at) > KEPT_FOR).count());
            let Some((last, event)) = old.last() else { return Ok(()) };
            let at = event.record.at;
            after = Some(last.clone());
            self.change_replication_state(id, |state, _| state.logged_from = state.logged_from.max(at))
                .await?;
            self.forget_events(old.into_iter().map(|(row, _)| row)).await?;
        }
    }
}
