//! The trash and restores for programs that use a store without a server, and so without its jobs.

use std::time::Duration;

use crate::base::Timestamp;
use crate::recovery::Recovery as _;
use crate::s3::name::BucketName;
use crate::store::Error;
use crate::store::Store;
use crate::store::Unthrottled;
use crate::store::trash::entries::KeySelection;

use super::request::TimeRestore;

impl Store {
    /// Gives all buckets without a setting of their own a trash that keeps entries for this time.
    pub async fn start_trash(self, keep: Duration) -> Result<Self, Error> {
        let store = self.with_trash(Some(keep));
        store.trash().note_default().await?;
        Ok(store)
    }

    /// Stores a restore of a bucket to a time. [`Self::finish_restores`] does it.
    pub async fn start_restore(&self, bucket: BucketName, to: Timestamp) -> Result<(), Error> {
        let request = TimeRestore { bucket, prefix: String::new(), to, into: None, settings: false };
        Ok(self.restores().start(&request).await.map(drop)?)
    }

    /// Continues all restores to their end. Fails if one of them has not restored all keys.
    pub async fn finish_restores(&self) -> Result<(), Error> {
        for (id, mut task) in
            self.restores().list().await?.into_iter().filter(|(_, task)| task.ended.is_none())
        {
            while task.ended.is_none() {
                let Some(next) = self.restores().advance(&id, &Unthrottled).await? else { break };
                task = next;
            }
            if let Some(reason) = task.error.or(task.failures.pop()) {
                return Err(Error::unavailable(format!(
                    "the restore of {} has failed: {reason}",
                    task.bucket
                )));
            }
        }
        Ok(())
    }

    /// Deletes all entries of the trash for good.
    pub async fn empty_trash(&self) -> Result<(), Error> {
        let (trash, now, mut previous) = (self.trash(), self.clock.now(), None);
        while let Some((bucket, _)) = trash.next_bucket(previous).await? {
            let mut after = trash.empty((bucket, KeySelection::ALL), now, None).await?.1;
            while after.is_some() {
                after = trash.empty((bucket, KeySelection::ALL), now, after.as_ref()).await?.1;
            }
            previous = Some(bucket);
        }
        Ok(())
    }
}
