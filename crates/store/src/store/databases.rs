//! Access to the databases of shared mode, and those operations on them that need the rows of buckets and of servers.

use std::collections::BTreeMap;

use super::Error;
use super::Store;
use super::engines::MetadataEngine;
use super::jobs::lease::LEASE;
use crate::base::BucketId;
use crate::config::DATABASES;
use crate::meta::DatabaseSummary;
use crate::meta::Databases;
use crate::meta::records;
use crate::sys::timer;

/// Number of buckets that are read at once.
const BATCH: usize = 1000;

/// The content of a database. Objects and bytes are 0 for one that does not answer.
#[derive(Debug, Clone, Copy, Default)]
pub struct DatabaseContent {
    pub buckets: u64,
    pub objects: u64,
    pub bytes: u64,
}

/// Operations on the databases, the part store and the servers of shared mode.
#[derive(Clone, Copy)]
pub struct SharedEngineCalls<'a> {
    pub(crate) store: &'a Store,
}

impl Store {
    /// Returns the operations of shared mode. On volumes, they do nothing.
    #[doc(hidden)]
    pub const fn engines(&self) -> SharedEngineCalls<'_> {
        SharedEngineCalls { store: self }
    }
}

impl<'a> SharedEngineCalls<'a> {
    /// Returns the databases of shared mode.
    pub const fn databases(self) -> Option<&'a Databases> {
        match &self.store.metadata {
            MetadataEngine::Shared(databases) => Some(databases),
            MetadataEngine::Local(_) => None,
        }
    }

    /// Returns the databases, if the settings name more than one.
    pub fn several_databases(self) -> Option<&'a Databases> {
        self.databases().filter(|databases| !databases.is_single())
    }

    /// Returns a revision up to which all rows are older than the cached buckets and permissions.
    pub fn authorized_commit(self) -> u64 {
        self.databases().map_or_else(|| self.store.newest_commit(), Databases::newest_in_all)
    }

    /// Returns the names of the running servers whose settings lack a database.
    pub async fn servers_without(self, database: &str) -> Result<Vec<String>, Error> {
        let servers = self.servers().await?.into_iter().filter(|server| server.is_running);
        let lacking = servers.filter_map(|server| {
            let Some(description) = server.description else { return Some(server.id) };
            let has = description
                .settings
                .get(DATABASES)
                .is_some_and(|names| names.split(',').any(|name| name == database));
            (!has).then_some(description.name)
        });
        Ok(lacking.collect())
    }

    /// Waits until each running server reports that it can use a database, or that it cannot. Returns the names of those that do not.
    pub async fn await_servers(self, database: &str, is_usable: bool) -> Result<Vec<String>, Error> {
        // Afterwards, a server that was killed no longer counts as running.
        let deadline = timer::now() + LEASE * 4 / 3;
        loop {
            let running = self
                .servers()
                .await?
                .into_iter()
                .filter(|server| server.is_running)
                .filter_map(|server| server.description);
            let failing = Vec::from_iter(
                running
                    .filter(|server| (server.databases.get(database) == Some(&true)) != is_usable)
                    .map(|server| server.name),
            );
            if failing.is_empty() || timer::now() > deadline {
                return Ok(failing);
            }
            timer::sleep(LEASE / 60).await;
        }
    }

    pub(crate) async fn visit_buckets(
        self,
        mut visit: impl AsyncFnMut(&[records::Bucket]) -> Result<(), Error>,
    ) -> Result<(), Error> {
        let mut after = None;
        loop {
            let (mut buckets, has_more) = self.store.buckets().list(after.as_deref(), "", BATCH).await?;
            visit(&buckets).await?;
            if !has_more {
                return Ok(());
            }
            after = buckets.pop().map(|bucket| bucket.name);
        }
    }

    /// Counts the content of each database, by its number.
    pub async fn database_contents(
        self,
        summaries: &[DatabaseSummary],
    ) -> Result<BTreeMap<u8, DatabaseContent>, Error> {
        let mut contents: BTreeMap<u8, DatabaseContent> = BTreeMap::new();
        let number = |bucket: BucketId| self.databases().map_or(0, |databases| databases.database_of(bucket));
        let count = async |buckets: &[records::Bucket]| {
            for summary in summaries {
                let ids = Vec::from_iter(
                    buckets.iter().map(|bucket| bucket.id).filter(|id| number(*id) == summary.number),
                );
                let content = contents.entry(summary.number).or_default();
                content.buckets += ids.len() as u64;
                for usage in self
                    .store
                    .buckets()
                    .usages(if summary.state.failure.is_none() { &ids } else { &[] })
                    .await?
                {
                    content.objects += usage.objects.max(0).unsigned_abs();
                    content.bytes += usage.bytes.max(0).unsigned_abs();
                }
            }
            Ok(())
        };
        self.visit_buckets(count).await?;
        Ok(contents)
    }
}
