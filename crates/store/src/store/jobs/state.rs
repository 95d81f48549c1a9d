//! Saved state of background jobs, which survives restarts.

use crate::meta::Stored;
use crate::meta::keys;
use crate::meta::records::Empty;
use crate::meta::records::Job;
use crate::store::Error;
use crate::store::JobState;

impl<'a> JobState<'a> {
    /// Loads the state of a job. Returns `None` if the job has never run.
    pub async fn load(self, name: &str) -> Result<Option<Job>, Error> {
        Ok(self.load_row(name).await?.map(|row| row.record))
    }

    /// Loads the state of a job with its revision.
    pub async fn load_row(self, name: &str) -> Result<Option<Stored<Job>>, Error> {
        self.store.metadata.get::<Job>(&keys::job(name)).await
    }

    /// Replaces the state that was loaded with this revision. `None` means that there was none. Returns `false` if it has
    /// changed.
    pub async fn replace(self, name: &str, revision: Option<u64>, job: &Job) -> Result<bool, Error> {
        self.store.replace_row(keys::job(name), revision, job).await
    }

    /// Asks the server that runs a job for a pass.
    pub async fn request(self, name: &str) -> Result<(), Error> {
        self.store.put_row(keys::job_request(name), &Empty).await
    }

    /// Returns whether another server has asked for a pass.
    #[doc(hidden)]
    pub async fn has_request(self, name: &str) -> Result<bool, Error> {
        Ok(self.store.metadata.get::<Empty>(&keys::job_request(name)).await?.is_some())
    }

    /// Returns whether another server has asked for a pass, and forgets it.
    pub async fn take_request(self, name: &str) -> Result<bool, Error> {
        let key = keys::job_request(name);
        let Some(row) = self.store.metadata.get::<Empty>(&key).await? else { return Ok(false) };
        self.store.delete_row(key, Some(row.revision)).await
    }

    /// Saves the state of a job.
    pub async fn save(self, name: &str, job: &Job) -> Result<(), Error> {
        self.store.put_row(keys::job(name), job).await
    }
}
