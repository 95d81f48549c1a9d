//! The steps with the trash. The model has none: it keeps a copy of itself for each moment.

use std::pin::pin;
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

use holdall::s3::name::BucketName;
use holdall::sys::clock::Clock as _;
use holdall::sys::clock::SystemClock;

use super::Comparison;
use super::World;

/// Lets the clock advance, because changes within one millisecond have the same time.
async fn tick() {
    tokio::time::sleep(Duration::from_millis(2)).await;
}

impl World {
    pub(super) async fn remember(&mut self) -> Comparison {
        self.moments.insert(0, (SystemClock.now(), self.model.clone()));
        self.moments.truncate(8);
        tick().await;
        Ok(())
    }

    pub(super) async fn restore(
        &mut self,
        bucket: &str,
        moment: usize,
        cut: Option<(usize, u64)>,
    ) -> Comparison {
        let Some((to, past)) = self.moments.get(moment) else { return Ok(()) };
        let Some(objects) = past.buckets.get(bucket).cloned() else { return Ok(()) };
        let started = self.rig().store.start_restore(BucketName::new(bucket).unwrap(), *to).await;
        started.map_err(|error| format!("the restore was refused: {error}"))?;
        if let Some((waits, seed)) = cut {
            if self.interrupt_restore(waits).await {
                self.tally("restores interrupted");
            }
            self.degraded = true;
            self.start(seed % 8 == 0, &mut |_| 0).await?;
        }
        self.rig().store.finish_restores().await.map_err(|error| error.to_string())?;
        let existed = self.model.buckets.insert(bucket.to_owned(), objects).is_some();
        self.tally(if existed { "buckets restored" } else { "deleted buckets restored" });
        // Without a start, volumes that fail could make the comparison fail.
        if self.had_faults.is_empty() { self.compare().await } else { self.restart(false, &mut |_| 1).await }
    }

    /// Drops the work of the restores after it has waited this often. Returns `false` if it has ended before.
    async fn interrupt_restore(&self, mut waits: usize) -> bool {
        let store = Arc::clone(&self.rig().store);
        let mut work = pin!(store.finish_restores());
        let poll = |context: &mut std::task::Context<'_>| match work.as_mut().poll(context) {
            Poll::Ready(_) => Poll::Ready(false),
            Poll::Pending if waits == 0 => Poll::Ready(true),
            Poll::Pending => {
                waits -= 1;
                Poll::Pending
            }
        };
        std::future::poll_fn(poll).await
    }

    /// Empties the trash. Afterwards the volumes must have only the blobs of objects.
    pub(super) async fn empty_trash(&mut self) -> Comparison {
        self.tally("trash emptied");
        self.moments.clear();
        let emptied = self.rig().store.empty_trash().await;
        tick().await;
        emptied.map_err(|error| error.to_string())
    }
}
