//! The servers of a deployment in shared mode. Each one renews a row with its version and with the settings that must be equal on
//! all of them.

use std::collections::BTreeMap;
use std::collections::BTreeSet;
use std::time::Duration;

use serde::Deserialize;
use serde::Serialize;

use super::Error;
use super::LEASE;
use super::databases::SharedEngineCalls;
use crate::base::Timestamp;
use crate::meta;
use crate::meta::RowKey;
use crate::meta::SqlMetadataStore;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::keys::SystemRow;
use crate::meta::records::Cursor;
use crate::meta::records::Lease;
use crate::sys::timer;

/// Maximum number of servers that are listed and compared.
const SERVERS_MAX: usize = 1024;

/// Time after which the row of a server that has not stopped properly is deleted.
const FORGET_AFTER: Duration = Duration::from_secs(15 * 60);

/// Time limit for each of the last writes of a server that stops. The database may be away.
const LEAVE_MAX: Duration = Duration::from_secs(3);

/// Description that a server gives the others of itself.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct ServerDescription {
    /// Name of the machine, and port of the S3 listener.
    pub name: String,
    pub version: String,
    /// The format that it writes; 0 before format 12.
    pub format: u32,
    /// Start in milliseconds since 1970.
    pub started: u64,
    pub reclaim_delay_seconds: u64,
    /// URL of the part store.
    pub parts: String,
    /// `true` if it listens for WebDAV and sync clients.
    pub has_webdav: bool,
    /// Values of the settings that must be equal on all servers. Secrets are replaced by fingerprints.
    pub settings: BTreeMap<String, String>,
    /// The further databases by name, with `true` for those that it can use.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub databases: BTreeMap<String, bool>,
    /// The errors of the failing jobs that it runs for the deployment, by their names.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub failed_jobs: BTreeMap<String, String>,
    /// The errors of its recent commits that have failed for lack of resources, by the names of their databases.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub failed_writes: BTreeMap<String, String>,
}

/// A server that has a row.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KnownServer {
    /// Random id of the process, in hexadecimal digits.
    pub id: String,
    /// `None` for a release that does not describe itself. Only its leases show that it runs.
    pub description: Option<ServerDescription>,
    pub last_seen: Timestamp,
    /// `true` if the server has renewed its row recently.
    pub is_running: bool,
}

fn server_key(id: &str) -> RowKey {
    SystemRow::Server.key(id)
}

/// Returns all servers that describe themselves.
async fn described(database: &SqlMetadataStore) -> Result<Vec<KnownServer>, meta::Error> {
    let rows = database.scan::<Cursor>(server_key(""), None, SERVERS_MAX).await?;
    database.refresh().await?;
    let now = Timestamp::from_millis(database.newest_commit() / 1000);
    let server = |(key, row): (RowKey, meta::Stored<Cursor>)| {
        let Some(keys::ParsedKey::System(name)) = key.parse() else { return None };
        let last_seen = Timestamp::from_millis(row.revision / 1000);
        Some(KnownServer {
            id: name.strip_prefix("server/")?.to_owned(),
            description: serde_json::from_slice(&row.record.position).ok(),
            last_seen,
            is_running: now.since(last_seen).max(last_seen.since(now)) < LEASE,
        })
    };
    Ok(rows.into_iter().filter_map(server).collect())
}

/// Returns whether a server has renewed its row recently.
pub(super) async fn is_any_running(database: &SqlMetadataStore) -> Result<bool, meta::Error> {
    Ok(described(database).await?.iter().any(|server| server.is_running))
}

/// Returns the running servers that describe themselves.
fn running(servers: &[KnownServer]) -> impl Iterator<Item = &ServerDescription> {
    servers.iter().filter(|server| server.is_running).filter_map(|server| server.description.as_ref())
}

/// Returns one sentence for each setting in which running servers differ. Another release may compare other settings.
pub fn differing_settings(servers: &[KnownServer]) -> Vec<String> {
    let mut values: BTreeMap<&str, BTreeMap<&str, BTreeSet<&str>>> = BTreeMap::new();
    for server in running(servers) {
        for (setting, value) in &server.settings {
            values.entry(setting).or_default().entry(value).or_default().insert(&server.name);
        }
    }
    let sentence = |(setting, values): (&str, BTreeMap<&str, BTreeSet<&str>>)| {
        let group = |(value, names): (&str, BTreeSet<&str>)| {
            format!("{value} on {}", Vec::from_iter(names).join(", "))
        };
        let groups: Vec<String> = values.into_iter().map(group).collect();
        (groups.len() > 1)
            .then(|| format!("{setting} must be equal on all servers, but is {}", groups.join("; ")))
    };
    values.into_iter().filter_map(sentence).collect()
}

/// Returns one sentence for each further database that a running server cannot use.
pub(super) fn unusable_databases(servers: &[KnownServer]) -> impl Iterator<Item = String> {
    running(servers).flat_map(|server| {
        let unusable = server.databases.iter().filter(|(_, is_usable)| !**is_usable);
        unusable.map(|(name, _)| {
            format!("the server {} cannot use the database {name}; its own status says why", server.name)
        })
    })
}

impl SharedEngineCalls<'_> {
    /// Records the format of this release in the shared database, which fences the servers of earlier releases.
    pub async fn raise_shared_format(self) -> Result<(), Error> {
        let Some((database, _)) = self.shared_engines() else { return Ok(()) };
        Ok(database.raise_format().await?)
    }

    /// Returns all servers of the deployment by their names, also those of earlier releases.
    pub async fn servers(self) -> Result<Vec<KnownServer>, Error> {
        let Some((database, _)) = self.shared_engines() else { return Ok(Vec::new()) };
        // A server writes its row before its first lease, and deletes it after its last one.
        let leases = self.store.metadata.scan::<Lease>(keys::lease("reclaim/"), None, SERVERS_MAX).await?;
        let mut servers = described(database).await?;
        for (_, lease) in
            leases.into_iter().filter(|(_, lease)| lease.record.until > self.store.shared_time())
        {
            let id = hex::encode(lease.record.server);
            if servers.iter().all(|server| server.id != id) {
                let last_seen = Timestamp::from_millis(lease.revision / 1000);
                servers.push(KnownServer { id, description: None, last_seen, is_running: true });
            }
        }
        servers.sort_by_key(|server| server.description.as_ref().map(|it| (it.name.clone(), it.started)));
        Ok(servers)
    }

    /// Renews the row of this server, and returns all servers that have one. From now on, this server deletes parts after the
    /// longest delay of them.
    pub async fn announce(self, description: &ServerDescription) -> Result<Vec<KnownServer>, Error> {
        let (Some((database, _)), Some(shared_mode)) = (self.shared_engines(), &self.store.shared_mode)
        else {
            return Ok(Vec::new());
        };
        let (id, mut servers) = (hex::encode(shared_mode.server), described(database).await?);
        let mut transaction = Transaction::new();
        servers.retain(|server| {
            // A silent server with the same name is a former process of this one.
            let is_former = server.description.as_ref().is_some_and(|other| other.name == description.name);
            let is_gone = !server.is_running
                && (is_former || self.store.shared_time().since(server.last_seen) > FORGET_AFTER);
            if is_gone && server.id != id {
                transaction.delete(server_key(&server.id));
            }
            !is_gone && server.id != id
        });
        let delays = running(&servers).map(|server| server.reclaim_delay_seconds);
        shared_mode.set_delay_of_others(Duration::from_secs(delays.max().unwrap_or(0)));
        let failed_jobs = shared_mode.failed_jobs.lock().clone();
        let summaries = self.databases().into_iter().flat_map(|databases| databases.summaries());
        let failed_writes = summaries.filter_map(|it| Some((it.name, it.state.write_failure?))).collect();
        let description = ServerDescription { failed_jobs, failed_writes, ..description.clone() };
        let position = serde_json::to_vec(&description)
            .map_err(|error| Error::internal("announce", error.to_string()))?;
        transaction.put(server_key(&id), &Cursor { position });
        self.store.try_commit(transaction).await?;
        let description = Some(description);
        servers.push(KnownServer { id, description, last_seen: self.store.shared_time(), is_running: true });
        Ok(servers)
    }

    /// Returns why a database has recently refused a write of a running server, by the names of such databases.
    pub async fn failed_writes(self) -> Result<BTreeMap<String, String>, Error> {
        let servers = self.servers().await?;
        let failures = running(&servers).flat_map(|server| {
            server.failed_writes.iter().map(|(name, why)| {
                let failure =
                    format!("the database {name} has refused a write of the server {}: {why}", server.name);
                (name.clone(), failure)
            })
        });
        Ok(failures.collect())
    }

    /// Records the failure of a job that this server runs for the deployment, or its end. The next heartbeat tells the others.
    pub fn note_job(self, name: &str, failure: Option<String>) {
        let Some(shared_mode) = &self.store.shared_mode else { return };
        let mut failed = shared_mode.failed_jobs.lock();
        match failure {
            Some(failure) => failed.insert(name.to_owned(), failure),
            None => failed.remove(name),
        };
    }

    /// Returns a sentence for each job that fails on another one of these servers.
    pub(super) fn failed_jobs_of_others(self, servers: &[KnownServer]) -> Vec<String> {
        let own = self.store.shared_mode.as_ref().map(|shared_mode| hex::encode(shared_mode.server));
        let others = servers.iter().filter(|server| server.is_running && Some(&server.id) != own.as_ref());
        let sentences = others.filter_map(|server| server.description.as_ref()).flat_map(|server| {
            let failed = server.failed_jobs.iter();
            failed.map(|(job, why)| {
                format!("the job {job} failed on the server {} and will retry: {why}", server.name)
            })
        });
        sentences.collect()
    }

    /// Gives back what this server has in the shared engines, and marks its last changes. Called when the server stops.
    pub async fn leave(self) {
        let (Some(databases), Some(shared_mode)) = (self.databases(), &self.store.shared_mode) else {
            return;
        };
        let mut transaction = Transaction::new();
        transaction.delete(server_key(&hex::encode(shared_mode.server)));
        let left = async {
            // After an error, the others forget the row, and the next change is marked.
            let _ = tokio::join!(
                self.store.release_reserved_blobs(),
                self.store.try_commit(transaction),
                databases.mark_last_changes()
            );
        };
        let _ = timer::timeout(LEAVE_MAX, left).await;
    }
}

#[cfg(test)]
#[path = "servers_tests.rs"]
mod tests;
