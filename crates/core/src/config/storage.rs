//! Settings of volumes and background jobs.

use std::path::PathBuf;
use std::time::Duration;

use super::Config;
use super::Engines;
use super::given::Given;

/// Default number of copies of each part: after the loss of one disk, a majority is left.
const REPLICAS_DEFAULT_MAX: usize = 3;

/// Default of `storage.inline_limit` in bytes.
const INLINE_DEFAULT: usize = 64 << 10;

/// The same for a database that several servers share, because bodies go through its log and to its standby servers.
const INLINE_DEFAULT_SHARED: usize = 4 << 10;

/// Volumes, and the number of copies.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Storage {
    /// Directories, each on its own disk; `./data`. Ranges such as `{1...4}` are already expanded.
    pub volumes: Vec<PathBuf>,
    /// Number of copies of each part. If unset, it is 3 or the current number of volumes, whichever is
    /// smaller. Read it through [`Storage::copies`].
    pub replicas: Option<usize>,
    /// Acknowledges a write only after it is durable; true. If false, a power cut can lose the
    /// writes of the last seconds.
    pub strict: bool,
    /// Maximum size of bodies that are stored with the metadata in bytes, 0 to 256 KiB. If unset, it depends on the engines. Read it
    /// through [`Storage::inline_bytes`].
    pub inline_limit: Option<usize>,
    /// Time after which the copies of an unavailable volume are created on other volumes, 10 s to 30 days; 10
    /// minutes.
    pub volume_out_after: Duration,
    /// Directories for the list of used volumes, best first; none. The server uses the first one that it can
    /// write to.
    pub state_directories: Vec<PathBuf>,
    /// Creates a deployment also in empty directories that were volumes before; false.
    pub new_deployment: bool,
    /// Shared engines for metadata and part files; none.
    pub engines: Engines,
}

impl Storage {
    /// Returns the number of copies of each part, if there are enough volumes.
    pub fn copies(&self) -> usize {
        self.replicas.unwrap_or(REPLICAS_DEFAULT_MAX)
    }

    /// Returns the maximum size of bodies that are stored with the metadata.
    pub fn inline_bytes(&self) -> usize {
        self.inline_limit.unwrap_or(self.inline_default())
    }

    /// Returns the value of [`Storage::inline_bytes`] if nothing is set: 64 KiB, or 4 KiB with shared engines.
    pub(super) const fn inline_default(&self) -> usize {
        if self.engines.are_distributed() { INLINE_DEFAULT_SHARED } else { INLINE_DEFAULT }
    }
}

impl Default for Storage {
    fn default() -> Self {
        Self {
            volumes: vec![PathBuf::from("./data")],
            replicas: None,
            strict: true,
            inline_limit: None,
            volume_out_after: Duration::from_secs(600),
            state_directories: Vec::new(),
            new_deployment: false,
            engines: Engines::default(),
        }
    }
}

/// Returns the directories in which the user's services and programs keep their state, best first. `variable`
/// reads the environment.
pub fn default_state_directories(variable: impl Fn(&str) -> Option<String>) -> Vec<PathBuf> {
    let path = |name| variable(name).map(PathBuf::from).filter(|path| path.is_absolute());
    // systemd separates several directories with colons.
    let of_service = variable("STATE_DIRECTORY")
        .and_then(|list| list.split(':').next().map(PathBuf::from))
        .filter(|path| path.is_absolute());
    let of_user = path("XDG_STATE_HOME").map(|state| state.join("holdall"));
    let of_home = path("HOME").map(|home| home.join(".local/state/holdall"));
    [of_service, of_user, of_home].into_iter().flatten().collect()
}

/// Background jobs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Jobs {
    /// Pause between two searches for part files that a crash left behind, 1 minute to 30 days; 6 h.
    pub sweep_interval: Duration,
    /// Time in which the scrub reads and verifies every copy once, 1 hour to 1 year; 7 d.
    pub scrub_interval: Duration,
    /// Length of a day for lifecycle rules, 1 second to 1 day; 1 d. Shorter days are for testing rules.
    pub lifecycle_day: Duration,
    /// Time for which records of server access logs are collected before they are written, 1 second to 1
    /// hour; 5 min.
    pub access_log_interval: Duration,
}

impl Default for Jobs {
    fn default() -> Self {
        Self {
            sweep_interval: Duration::from_secs(6 * 3600),
            scrub_interval: Duration::from_secs(7 * 86_400),
            lifecycle_day: Duration::from_secs(86_400),
            access_log_interval: Duration::from_secs(300),
        }
    }
}

/// Applies the volumes. [`super::load`] has expanded the ranges in their paths.
pub(super) fn apply_volumes(config: &mut Config, given: &Given) -> Option<()> {
    let volumes: Vec<PathBuf> = given.list().iter().map(PathBuf::from).collect();
    let usable = !volumes.is_empty() && volumes.iter().all(|path| !path.as_os_str().is_empty());
    usable.then(|| config.storage.volumes = volumes)
}

/// Applies the state directory, which replaces those of the environment.
pub(super) fn apply_state_directory(config: &mut Config, given: &Given) -> Option<()> {
    let path = given.text().filter(|path| !path.trim().is_empty())?;
    config.storage.state_directories = vec![PathBuf::from(path)];
    Some(())
}

#[cfg(test)]
#[path = "storage_tests.rs"]
mod tests;
