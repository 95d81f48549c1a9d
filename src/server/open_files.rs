//! Divides the limit of open files between connections, part files and the metadata.

use super::Error;
use super::listeners::Addresses;
use holdall_core::config::Config;
use holdall_core::config::Limits;
use holdall_core::sys::machine::Machine as Hardware;
use holdall_core::sys::machine::Usage;

/// File descriptors reserved for part files and RocksDB's tables and logs.
pub(super) const OTHER_FILES: u64 = 512;

/// Files that a server with three volumes has open before the first request.
const BASE_FILES: u64 = 96;

/// Connections that even the lowest limit of open files allows.
const CONNECTIONS_MIN: u64 = 8;

/// Connections that most deployments never exceed.
const USUAL_CONNECTIONS: usize = 10_000;

/// Files of a listener without its workers: its runtime, and the poll of the thread that accepts connections.
const LISTENER_FILES: u64 = 6;

/// Files of the runtime of a worker.
const WORKER_FILES: u64 = 4;

/// Returns how many tables and blob files the metadata may keep open: half of the file descriptors that are not
/// for connections. The others are for part files and logs.
pub(super) fn metadata_files(config: &Config, open_files_max: u64) -> usize {
    let open_files_max = usize::try_from(open_files_max).unwrap_or(usize::MAX);
    // RocksDB takes the number as an `int`.
    (open_files_max.saturating_sub(config.limits.connections_max) / 2).clamp(16, i32::MAX as usize)
}

/// Returns how many connections this number of open files allows: a low limit is shared with the part files and
/// tables that remain after [`BASE_FILES`].
pub(super) fn limit_of_connections(open_files_max: u64) -> usize {
    let shared = open_files_max.saturating_sub(BASE_FILES) / 2;
    let spare = open_files_max.saturating_sub(OTHER_FILES).max(shared).max(CONNECTIONS_MIN);
    usize::try_from(spare).unwrap_or(usize::MAX)
}

/// Returns the number of connections that the limit of open files should allow: the one that the operator has chosen, or else as many
/// as most deployments need.
pub(super) fn wanted_connections(config: &Config, hardware: &Hardware) -> usize {
    match config.limits.connections_max {
        default if default == Limits::defaults(hardware).connections_max => USUAL_CONNECTIONS,
        chosen => chosen,
    }
}

/// Limits the number of connections so that enough file descriptors remain for part files and metadata, and
/// logs the reduction.
pub(super) fn limit_connections(mut config: Config, hardware: &Hardware, open_files_max: u64) -> Config {
    let wanted = wanted_connections(&config, hardware);
    // More connections than wanted leave a sixteenth of the files to the data, and half of those beyond 20,000.
    let spare = (open_files_max / 16 * 15).min(open_files_max / 2 + USUAL_CONNECTIONS as u64);
    let most = wanted.max(usize::try_from(spare).unwrap_or(usize::MAX));
    let allowed = config.limits.connections_max.min(most).min(limit_of_connections(open_files_max));
    config.limits.connections_max = allowed;
    if allowed < wanted {
        tracing::warn!(
            open_files_max,
            connections_max = allowed,
            "reduced the number of connections: raise the limit of open files (ulimit -n, LimitNOFILE) to allow the configured number"
        );
    }
    config
}

/// Fails unless the listeners can start, and files remain for a few requests. The metadata and
/// the jobs must already run, because the number of their files depends on the volumes.
pub(super) fn check_room_for_listeners(
    config: &Config,
    (_, _, website, console): Addresses,
    has_webdav: bool,
) -> Result<(), Error> {
    let public_listeners = 1 + website.into_iter().chain(console).count() as u64 + u64::from(has_webdav);
    let Usage { open_files, open_files_max, .. } = Usage::observe();
    let listener = |workers: usize| LISTENER_FILES + WORKER_FILES * workers as u64;
    let needed =
        open_files + listener(1) + public_listeners * listener(config.listen.workers) + CONNECTIONS_MIN;
    if needed <= open_files_max {
        return Ok(());
    }
    let advised = needed.max(config.limits.connections_max as u64) + OTHER_FILES;
    Err(Error::Other(format!(
        "the limit of open files is {open_files_max}, and the server needs at least {needed}; set LimitNOFILE={advised} or more in \
         the unit of the service, or ulimit -n {advised}"
    )))
}

#[cfg(test)]
#[path = "open_files_tests.rs"]
mod tests;
