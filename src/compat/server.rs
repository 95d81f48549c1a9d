//! The released functions of `server` that take the released settings.

use std::net::SocketAddr;
use std::path::PathBuf;

use holdall_core::auth::Secret;
use holdall_core::config::Report;
use holdall_core::config::Sources;
use holdall_core::sys::machine::Machine;
use holdall_store::recovery::migration::CopiedBack;

use super::settings::Config;
use super::settings::Loaded;
use crate::server;
use crate::server::Error;
use crate::server::LiveSettings;
use crate::server::RunningServer;
use crate::server::StartupBanner;
use crate::server::doctor::Diagnosis;
use crate::server::doctor::ServerState;
use crate::server::telemetry::LogFilters;

/// Starts the server with checked settings.
///
/// Blocks the thread, so it must not be called from an asynchronous task.
///
/// # Errors
/// The message tells the operator why the server cannot start. Nothing runs in that case.
pub fn start(config: &Config) -> Result<(RunningServer, StartupBanner), Error> {
    server::start_serving(&config.internal())
}

/// Copies a deployment from its shared engines to new volumes. Blocks the thread.
pub fn migrate_to_volumes(config: &Config, volumes: Vec<PathBuf>) -> Result<CopiedBack, Error> {
    server::migration::migrate_to_volumes(&config.internal(), volumes).map(|(copied, _)| copied)
}

/// Waits while a deployment moves to the engines of these settings.
pub async fn wait_for_migration(config: &Config) -> Result<(), Error> {
    server::waiting::wait_for_migration(&config.internal()).await
}

/// Reads the sources of the settings again, and applies those that can change at run time.
pub struct SettingsReloader(server::reload::SettingsReloader);

impl SettingsReloader {
    /// `loaded` are the settings with which the server was started, from the same sources.
    pub fn new(
        (sources, machine, loaded): (Sources, Machine, Loaded),
        log: LogFilters,
        live: LiveSettings,
    ) -> Self {
        Self(server::reload::SettingsReloader::new((sources, machine, loaded.internal()), log, live))
    }

    /// Reloads the settings. If one of them is not valid, nothing changes.
    pub fn reload(&mut self) {
        self.0.reload();
    }
}

/// Returns access key and secret key of the root user, if this process can read them.
pub fn root_credentials(config: &Config) -> Option<(String, Secret)> {
    server::doctor::find_root_credentials(&config.internal())
}

/// Looks for problems. `listening` has the addresses on which programs of this machine accept connections. `state` is `None` if
/// the server does not run.
pub fn examine(
    (loaded, report): (&Loaded, &Report),
    listening: &[SocketAddr],
    state: Option<&ServerState>,
) -> Vec<Diagnosis> {
    server::doctor::diagnose((&loaded.internal(), report), listening, state)
}

/// Checks and rebuilds the volumes of a stopped server.
pub mod check {
    use crate::check;
    use crate::config::Config;
    use crate::server::Error;

    pub use crate::check::{
        Finding, FindingKind, Options, ProgressReporter, ReplicaSummary, Report, Severity, VolumeSummary,
    };

    /// Checks the volumes, and changes nothing.
    pub fn run(config: &Config, options: Options, progress: &dyn ProgressReporter) -> Result<Report, Error> {
        check::run(&config.internal(), options, progress)
    }

    /// Rebuilds lost metadata from the part files.
    pub mod rebuild {
        use crate::check::ProgressReporter;
        use crate::check::rebuild;
        use crate::config::Config;
        use crate::server::Error;

        pub use crate::check::rebuild::{MISSING, Plan, RebuildOptions, Rebuilt};

        /// Returns what a rebuild would do.
        pub fn plan(config: &Config) -> Result<Plan, Error> {
            rebuild::plan(&config.internal())
        }

        /// Rebuilds the metadata.
        pub fn run(
            config: &Config,
            options: RebuildOptions,
            progress: &dyn ProgressReporter,
        ) -> Result<Rebuilt, Error> {
            rebuild::run(&config.internal(), options, progress)
        }
    }

    /// Continues with the metadata replica of one volume.
    pub mod vote {
        use crate::check::vote;
        use crate::config::Config;
        use crate::server::Error;

        pub use crate::check::vote::SoleVoter;

        /// Returns what [`run`] would do.
        pub fn plan(config: &Config, volume: &str) -> Result<SoleVoter, Error> {
            vote::plan(&config.internal(), volume)
        }

        /// Makes a volume the only voter.
        pub fn run(config: &Config, volume: &str) -> Result<SoleVoter, Error> {
            vote::run(&config.internal(), volume)
        }
    }
}
