//! `holdall doctor`: finds problems of the machine and the settings that an operator should solve.
//!
//! Invariants:
//! - It only reads. The caller asks the running server ([`ServerState`]), and only `engines` opens connections.
//! - Each [`Diagnosis`] says what to change. A healthy server with default settings has none.

mod certificates;
pub(crate) mod engines;
mod machine;
mod network;
mod secrets;
mod volumes;

use std::net::SocketAddr;

use serde::Serialize;

use crate::server::credentials;
use holdall_core::auth::Secret;
use holdall_core::config;
use holdall_core::config::Config;
use holdall_core::config::Loaded;
use holdall_core::config::Report;
use holdall_core::sys::clock::Clock as _;
use holdall_core::sys::clock::SystemClock;
use holdall_front::api::admin::protection::PoolReport;

pub use network::answers_at;

pub use crate::compat::server::{examine, root_credentials};

/// Importance of a diagnosis.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Urgency {
    /// The server works, but data, performance or security are at risk.
    Warning,
    /// The server does not start, or does not do its work.
    Error,
}

/// A problem, and its solution.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Diagnosis {
    /// Importance.
    pub urgency: Urgency,
    /// Part of the system: `settings`, `volumes`, `engines`, `space`, `clock`, `limits`, `network`, `certificates`, `credentials` or
    /// `server`.
    pub area: &'static str,
    /// The problem.
    pub problem: String,
    /// The change that solves it.
    pub change: String,
}

impl Diagnosis {
    fn warning(area: &'static str, problem: impl Into<String>, change: impl Into<String>) -> Self {
        Self { urgency: Urgency::Warning, area, problem: problem.into(), change: change.into() }
    }

    fn error(area: &'static str, problem: impl Into<String>, change: impl Into<String>) -> Self {
        Self { urgency: Urgency::Error, ..Self::warning(area, problem, change) }
    }
}

/// State of the running server, as it describes itself.
#[derive(Debug, Clone, Default)]
pub struct ServerState {
    /// Reason why it cannot serve requests.
    pub not_ready: Option<String>,
    /// Reasons why it is not healthy. Empty without credentials.
    pub reasons: Vec<String>,
    /// Number of files that it may open.
    pub open_files_max: Option<u64>,
}

/// Returns access key and secret key of the root user, if this process can read them.
pub(crate) fn find_root_credentials(config: &Config) -> Option<(String, Secret)> {
    credentials::find(&config.credentials, &config.storage.volumes)
}

/// Returns the problems of settings that are not valid.
pub fn of_invalid_settings(error: &config::Error) -> Vec<Diagnosis> {
    let diagnosis = |problem: &String| {
        Diagnosis::error("settings", problem.clone(), "correct the setting; `holdall config show` lists all")
    };
    error.problems().iter().map(diagnosis).collect()
}

/// Looks for problems. `listening` has the addresses on which programs of this machine accept connections. `server` is `None` if
/// the server does not run.
pub(crate) fn diagnose(
    (loaded, report): (&Loaded, &Report),
    listening: &[SocketAddr],
    server: Option<&ServerState>,
) -> Vec<Diagnosis> {
    let config = &loaded.config;
    let warnings = loaded.warnings.iter().chain(&report.warnings);
    let mut found: Vec<Diagnosis> = warnings.map(|warning| of_warning(warning)).collect();
    if !config.storage.engines.are_distributed() {
        found.extend(volumes::examine(config, &loaded.config.layout, server.is_some()));
    }
    found.extend(machine::examine_clock(holdall_core::sys::clock::is_synchronized()));
    let open_files_max = server.and_then(|server| server.open_files_max);
    found.extend(machine::examine_open_files(
        config,
        &holdall_core::sys::machine::Machine::observe(),
        open_files_max,
    ));
    found.extend(network::examine(loaded, listening, server.is_some()));
    found.extend(secrets::examine(loaded));
    match server {
        Some(server) => found.extend(of_server(server)),
        None => found.extend(certificates::examine(&config.tls, SystemClock.now())),
    }
    found.sort_by_key(|diagnosis| std::cmp::Reverse(diagnosis.urgency));
    found
}

/// Returns the pool that a server with these settings would have, if it keeps copies on volumes.
pub(crate) fn pool_of_copies(loaded: &Loaded) -> Option<PoolReport> {
    let storage = &loaded.config.storage;
    let has_copies = !storage.engines.are_distributed() && loaded.config.layout.parity == 0;
    has_copies.then(|| PoolReport::of_copies(&volumes::sizes(&storage.volumes), storage.copies()))
}

/// Warnings of the settings have the problem before the first semicolon, and the solution after it.
fn of_warning(warning: &str) -> Diagnosis {
    let (problem, change) =
        warning.rsplit_once("; ").unwrap_or((warning, "change the setting if this is not intended"));
    Diagnosis::warning("settings", problem, change)
}

fn of_server(server: &ServerState) -> Vec<Diagnosis> {
    let not_ready = server.not_ready.iter().map(|reason| {
        let problem = format!("the server cannot serve requests: {reason}");
        Diagnosis::error("server", problem, "solve this problem, or read the log of the server")
    });
    let reasons = server.reasons.iter().map(|reason| {
        Diagnosis::warning(
            "server",
            reason.clone(),
            "look it up in docs/guides/troubleshooting.md, below DEGRADED",
        )
    });
    not_ready.chain(reasons).collect()
}

#[cfg(test)]
mod tests;
