//! Leases: in shared mode, one server at a time runs a background job.
//!
//! A lease is a row with its holder and its end, by the clock of the database. A server that is killed or loses its network
//! does not renew the lease, and another one takes over. The former holder can still be in the middle of a step then. This is
//! safe, because steps can be repeated, and commits require that the rows they read are unchanged.
//!
//! Jobs with many independent tasks run on all servers at once. Each server has a lease of its own there, and the valid leases
//! divide the tasks into shards.

use std::time::Duration;

use crate::base::Timestamp;
use crate::meta::Expect;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::records::Lease;
use crate::store::Error;
use crate::store::JobState;

/// Duration of a lease. Its holder renews it after a third of this time.
pub const LEASE: Duration = Duration::from_secs(15);

/// Maximum number of servers that share a job. Others process all tasks, which is slower and still right.
const SHARDS_MAX: usize = 256;

/// Result of an attempt to get a lease.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LeaseOutcome {
    /// This server already had the lease, or there are no other servers.
    Held,
    /// This server has taken the lease over. It must load the saved state of the job.
    Acquired,
    /// Another server has the lease.
    Taken,
}

/// Part of the tasks of a job that one server processes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Shard {
    number: usize,
    of: usize,
}

impl Shard {
    /// All tasks: no other server runs the job.
    pub const ALL: Self = Self { number: 0, of: 1 };

    /// Returns whether a task belongs to this shard. `byte` is a byte of the task that has a uniform distribution.
    pub const fn contains(self, byte: u8) -> bool {
        byte as usize * self.of / 256 == self.number
    }

    /// Returns the first byte for which [`Self::contains`] is true.
    pub const fn first(self) -> u8 {
        // There are fewer servers than bytes.
        (self.number * 256).div_ceil(self.of) as u8
    }
}

impl<'a> JobState<'a> {
    /// Acquires or renews the lease of a job.
    ///
    /// # Errors
    /// The database does not answer.
    pub async fn hold_lease(self, name: &str) -> Result<LeaseOutcome, Error> {
        let Some(shared_mode) = &self.store.shared_mode else { return Ok(LeaseOutcome::Held) };
        self.store.refresh().await?;
        let key = keys::lease(name);
        let row = self.store.metadata.get::<Lease>(&key).await?;
        let now = self.store.shared_time();
        let is_own = row.as_ref().is_some_and(|row| row.record.server == shared_mode.server);
        // A lease that ends later is from before the clock of the database was set back.
        let is_valid = |until: Timestamp| until > now && until <= now.plus(LEASE);
        if row.as_ref().is_some_and(|row| !is_own && is_valid(row.record.until)) {
            return Ok(LeaseOutcome::Taken);
        }
        let lease = Lease { server: shared_mode.server, until: now.plus(LEASE) };
        Ok(match (self.store.replace_row(key, row.map(|row| row.revision), &lease).await?, is_own) {
            (true, true) => LeaseOutcome::Held,
            (true, false) => LeaseOutcome::Acquired,
            (false, _) => LeaseOutcome::Taken,
        })
    }

    /// Acquires or renews the lease of this server for a shard of a job, and returns the current shard.
    ///
    /// # Errors
    /// The database does not answer.
    pub async fn hold_shard(self, job: &str) -> Result<(LeaseOutcome, Shard), Error> {
        let Some(shared_mode) = &self.store.shared_mode else { return Ok((LeaseOutcome::Held, Shard::ALL)) };
        let outcome = self.hold_lease(&shared_mode.shard_lease(job)).await?;
        let leases = keys::lease(&format!("{job}/"));
        let rows = self.store.metadata.scan::<Lease>(leases, None, SHARDS_MAX).await?;
        let (valid, ended): (Vec<_>, Vec<_>) =
            rows.into_iter().partition(|(_, row)| row.record.until > self.store.shared_time());
        let number = valid.iter().position(|(_, row)| row.record.server == shared_mode.server);
        if !ended.is_empty() {
            let mut transaction = Transaction::new();
            for (key, row) in ended {
                transaction.expect(Expect::Revision(key.clone(), row.revision));
                transaction.delete(key);
            }
            // After a conflict, another server has deleted them.
            self.store.try_commit(transaction).await?;
        }
        let shard = number.map(|number| Shard { number, of: valid.len() });
        Ok((outcome, shard.unwrap_or(Shard::ALL)))
    }

    /// Gives up the shard of a job, so that the other servers continue it at once.
    ///
    /// # Errors
    /// The database does not answer.
    pub async fn release_shard(self, job: &str) -> Result<(), Error> {
        let Some(shared_mode) = &self.store.shared_mode else { return Ok(()) };
        self.release_lease(&shared_mode.shard_lease(job)).await
    }

    /// Gives up the lease of a job, so that another server continues it at once.
    ///
    /// # Errors
    /// The database does not answer.
    pub async fn release_lease(self, name: &str) -> Result<(), Error> {
        let Some(shared_mode) = &self.store.shared_mode else { return Ok(()) };
        let key = keys::lease(name);
        let Some(row) = self.store.metadata.get::<Lease>(&key).await? else { return Ok(()) };
        if row.record.server != shared_mode.server {
            return Ok(());
        }
        self.store.delete_row(key, Some(row.revision)).await.map(drop)
    }
}
