//! The documents about the engines and the servers of shared mode, as `docs/openapi.json` describes them.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde::Serialize;

use super::components::ComponentReport;
use super::protection::ProtectionReport;
use super::recovery::wire::RecoveryReport;
use super::wire::Status;
use crate::base::Timestamp;
use crate::s3::date;
use crate::store::DamagedPart;
use crate::store::EngineHealth;
use crate::store::KnownServer;

/// The status of a server, with its engines if they are shared, and otherwise with the protection on its volumes.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct FullStatus {
    #[serde(flatten)]
    pub status: Status,
    /// Servers of earlier releases do not report them.
    #[serde(default)]
    pub components: Vec<ComponentReport>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub engines: Option<EngineStatus>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub protection: Option<ProtectionReport>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub recovery: Option<RecoveryReport>,
}

/// State of the database and the part store, as one server sees it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct EngineStatus {
    /// True if the server has opened the engines read-only.
    pub trial: bool,
    /// The primary as `host:port/database`; null while there is none.
    pub primary: Option<String>,
    pub timeline: Option<i64>,
    pub database_reads: bool,
    pub database_writes: bool,
    /// The databases besides the first one.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub further: Vec<DatabaseStatus>,
    pub part_store_reads: bool,
    pub part_store_writes: bool,
    /// End of the time after an adoption in which no part is deleted.
    pub hold_until: Option<String>,
    pub servers: Vec<ListedServer>,
    /// The objects of the first parts that are missing or damaged. Only the root user gets them.
    pub damaged: Vec<DamagedPart>,
}

/// State of a further database.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct DatabaseStatus {
    pub name: String,
    /// The primary as `host:port/database`; null while there is none.
    pub primary: Option<String>,
    pub reads: bool,
    pub writes: bool,
}

/// List of the servers that share the engines.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ServerList {
    pub servers: Vec<ListedServer>,
    /// Settings in which running servers differ, one sentence each.
    pub differences: Vec<String>,
}

/// A server. One of a release that does not describe itself has no name, version and start.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ListedServer {
    /// Random id of the process.
    pub id: String,
    pub name: Option<String>,
    pub version: Option<String>,
    /// URL under which the server uses the part store.
    pub parts: Option<String>,
    pub running: bool,
    pub started: Option<String>,
    pub last_seen: String,
    /// The settings that must be equal on all servers. Secrets are replaced by fingerprints.
    pub settings: BTreeMap<String, String>,
}

impl From<KnownServer> for ListedServer {
    fn from(server: KnownServer) -> Self {
        let description = server.description.as_ref();
        Self {
            name: description.map(|it| it.name.clone()),
            version: description.map(|it| it.version.clone()),
            started: description.map(|it| date::iso(Timestamp::from_millis(it.started))),
            settings: description.map(|it| it.settings.clone()).unwrap_or_default(),
            parts: description.map(|it| it.parts.clone()),
            running: server.is_running,
            last_seen: date::iso(server.last_seen),
            id: server.id,
        }
    }
}

impl From<EngineHealth> for EngineStatus {
    fn from(health: EngineHealth) -> Self {
        let EngineHealth { is_trial, database, part_store_failure, write_failure, servers, damaged, .. } =
            health;
        let (database_reads, part_store_reads) = (database.failure.is_none(), part_store_failure.is_none());
        let database_writes = database.serves_writes() && !is_trial;
        let (primary, timeline) = database.primary.unzip();
        let further = health.further.into_iter().map(|further| {
            let reads = further.state.failure.is_none();
            let writes = further.state.serves_writes() && !is_trial;
            DatabaseStatus {
                name: further.name,
                primary: further.state.primary.map(|(name, _)| name),
                reads,
                writes,
            }
        });
        Self {
            further: further.collect(),
            trial: is_trial,
            primary,
            timeline: timeline.filter(|timeline| *timeline > 0),
            database_reads,
            database_writes,
            part_store_reads,
            part_store_writes: part_store_reads && write_failure.is_none() && !is_trial,
            hold_until: database.hold_until.map(date::iso),
            servers: servers.into_iter().map(ListedServer::from).collect(),
            damaged,
        }
    }
}
