//! The released settings. They lack all that the server got later, which has its default in a converted [`Config`].

use std::path::PathBuf;
use std::time::Duration;

use holdall_core::config;
use holdall_core::config::EffectiveSetting;
use holdall_core::config::Error;
use holdall_core::config::Report;
use holdall_core::config::Setting;
use holdall_core::config::Sources;
use holdall_core::config::released::EventTarget;
use holdall_core::sys::machine::Machine;

/// Event notifications.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Events {
    /// Targets that buckets can name in their notification rules; none.
    pub targets: Vec<EventTarget>,
    /// Time for which an event waits for its target, 1 minute to 1 year; 7 days.
    pub keep: Duration,
    /// Maximum number of events that wait for one target, 1,000 to 1,000,000,000; 1,000,000.
    pub waiting_max: usize,
}

impl Default for Events {
    fn default() -> Self {
        Self::of(config::Events::default())
    }
}

impl Events {
    fn of(config::Events { targets, keep, waiting_max }: config::Events) -> Self {
        Self { targets: targets.into_iter().map(Into::into).collect(), keep, waiting_max }
    }

    fn internal(self) -> config::Events {
        let Self { targets, keep, waiting_max } = self;
        config::Events { targets: targets.iter().map(EventTarget::internal).collect(), keep, waiting_max }
    }
}

/// Settings of a server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Config {
    /// Addresses of the listeners, and their threads.
    pub listen: config::Listen,
    /// Certificates of the listeners.
    pub tls: config::Tls,
    /// Volumes, and the number of copies.
    pub storage: config::Storage,
    /// The memory budget.
    pub memory: config::Memory,
    /// Memory for content that is read often.
    pub read_cache: config::ReadCacheMemory,
    /// Limits for each client.
    pub limits: config::Limits,
    /// Rate limits.
    pub rate: config::Rate,
    /// Region, domains and defaults of the S3 API.
    pub s3: config::S3,
    /// Buckets that are served as websites.
    pub website: config::Website,
    /// The page for people.
    pub console: config::Console,
    /// The root user.
    pub credentials: config::Credentials,
    /// Server-side encryption, and the source of the keys.
    pub encryption: config::Encryption,
    /// The archive tier.
    pub archive: config::Archive,
    /// The source of an import.
    pub import: config::Import,
    /// Event notifications.
    pub events: Events,
    /// Background jobs.
    pub jobs: config::Jobs,
    /// The server log.
    pub log: config::Log,
    /// Traces of requests.
    pub traces: config::Traces,
    /// The audit log.
    pub audit: config::Audit,
    /// File with accounts, users and buckets that must exist (`setup`). It is applied at every start.
    pub setup_file: Option<PathBuf>,
}

impl Config {
    /// Returns the defaults for `machine`.
    pub fn defaults(machine: &Machine) -> Self {
        Self::of(config::Config::defaults(machine))
    }

    /// Returns an error if settings contradict each other. Each message says how to solve the problem.
    pub fn check(&self, machine: &Machine) -> Result<Report, Error> {
        self.internal().check(machine)
    }

    /// Returns the size of the read cache.
    pub fn read_cache_bytes(&self) -> u64 {
        self.internal().read_cache_bytes()
    }

    fn of(config: config::Config) -> Self {
        Self {
            listen: config.listen,
            tls: config.tls,
            storage: config.storage,
            memory: config.memory,
            read_cache: config.read_cache,
            limits: config.limits,
            rate: config.rate,
            s3: config.s3,
            website: config.website,
            console: config.console,
            credentials: config.credentials,
            encryption: config.encryption,
            archive: config.archive,
            import: config.import,
            events: Events::of(config.events),
            jobs: config.jobs,
            log: config.log,
            traces: config.traces,
            audit: config.audit,
            setup_file: config.setup_file,
        }
    }

    /// Returns `others` with these settings.
    fn over(&self, others: config::Config) -> config::Config {
        let own = self.clone();
        config::Config {
            listen: own.listen,
            tls: own.tls,
            storage: own.storage,
            memory: own.memory,
            read_cache: own.read_cache,
            limits: own.limits,
            rate: own.rate,
            s3: own.s3,
            website: own.website,
            console: own.console,
            credentials: own.credentials,
            encryption: own.encryption,
            archive: own.archive,
            import: own.import,
            events: own.events.internal(),
            jobs: own.jobs,
            log: own.log,
            traces: own.traces,
            audit: own.audit,
            setup_file: own.setup_file,
            ..others
        }
    }

    pub(super) fn internal(&self) -> config::Config {
        self.over(config::Config::defaults(&Machine::observe()))
    }
}

/// Settings from all sources.
#[derive(Debug)]
pub struct Loaded {
    /// The settings.
    pub config: Config,
    /// Warnings about texts that probably mean something else.
    pub warnings: Vec<String>,
    /// Variables of MinIO that set something, for the log.
    pub notes: Vec<String>,
    /// All settings, as they were loaded.
    all: config::Loaded,
}

impl Loaded {
    /// Returns all settings in the order of [`SETTINGS`](config::SETTINGS).
    pub fn effective(&self) -> Vec<EffectiveSetting> {
        self.internal().effective()
    }

    /// Returns the settings whose values differ from those in `newer`. Two spellings of one value are equal.
    pub fn changed(&self, newer: &Self, machine: &Machine) -> Vec<&'static Setting> {
        self.all.changed(&newer.all, machine)
    }

    /// Takes over the value of one setting from `newer`, so that [`Self::changed`] no longer returns it. [`Self::config`]
    /// stays unchanged.
    pub fn adopt(&mut self, setting: &Setting, newer: &Self) {
        self.all.adopt(setting, &newer.all);
    }

    fn of(all: config::Loaded) -> Self {
        Self {
            config: Config::of(all.config.clone()),
            warnings: all.warnings.clone(),
            notes: all.notes.clone(),
            all,
        }
    }

    pub(super) fn internal(&self) -> config::Loaded {
        let mut all = self.all.clone();
        all.config = self.config.over(all.config);
        (all.warnings, all.notes) = (self.warnings.clone(), self.notes.clone());
        all
    }
}

/// Reads all sources. The error contains all problems at once.
pub fn load(sources: &Sources, machine: &Machine) -> Result<Loaded, Error> {
    config::load(sources, machine).map(Loaded::of)
}

/// Reads all sources, and checks that the settings fit together ([`Config::check`]). The error contains all problems at once.
pub fn load_checked(sources: &Sources, machine: &Machine) -> Result<(Loaded, Report), Error> {
    config::load_checked(sources, machine).map(|(all, report)| (Loaded::of(all), report))
}
