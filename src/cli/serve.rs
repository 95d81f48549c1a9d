//! `holdall serve`: starts the server and runs it until a signal.

use std::io::IsTerminal as _;
use std::os::unix::process::CommandExt as _;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::Context as _;
use clap::Args;
use futures_util::future::OptionFuture;
use tokio::runtime::Runtime;
use tokio::signal::unix::Signal;
use tokio::signal::unix::SignalKind;
use tokio::signal::unix::signal;

use super::address_file;
use super::exit_codes::SECOND_SIGNAL;
use super::settings;
use super::temporary;
use super::terminal;
use super::terminal::Lines;
use crate::server;
use crate::server::reload::SettingsReloader;
use crate::server::telemetry;
use crate::server::telemetry::LogFilters;
use holdall_core::base::AccountId;
use holdall_core::config;
use holdall_core::config::Loaded;
use holdall_core::config::Sources;
use holdall_core::s3::name::BucketName;
use holdall_core::sys::disk::remove_temporary_directory;
use holdall_core::sys::machine;
use holdall_core::sys::machine::Machine;
use holdall_core::sys::parent::ParentProcess;
use holdall_core::sys::service_manager::ServiceManager;
use holdall_core::sys::timer;

/// Time between two checks whether the parent process has ended.
const PARENT_CHECK_INTERVAL: Duration = Duration::from_millis(100);

/// Signals within this time after the first count as the same signal: a terminal, `make` and `timeout` send a
/// signal both to the process and to its process group.
const SAME_SIGNAL: Duration = Duration::from_secs(1);

#[derive(Debug, Args)]
pub(super) struct ServeCommand {
    #[command(flatten)]
    settings: ServeArgs,
    /// Serve only reads, to try a restored backup, a copy of the volumes or of the database, or its standby: changes are refused, and no job runs
    #[arg(long)]
    trial: bool,
    /// Start a server for tests: free ports, no syncs, and a directory in TMPDIR that is deleted at the end. When it is ready,
    /// it prints one line of JSON with endpoint, access_key and secret_key
    #[arg(long, conflicts_with_all = ["trial", "volumes"])]
    temporary: bool,
    /// Stop when the parent process exits, or the process with this id
    #[arg(long, value_name = "PID", require_equals = true, value_parser = clap::value_parser!(i32).range(1..))]
    end_with_parent: Option<Option<i32>>,
}

/// Options of `holdall serve` that are no settings.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct ServeMode {
    is_trial: bool,
    is_temporary: bool,
    /// The process with which the server ends.
    parent: Option<ParentProcess>,
}

#[derive(Debug, Args)]
#[command(after_help = "\
Each option that names an environment variable also exists in the configuration file;
docs/reference/settings.md lists all settings. The command line overrides the environment, and the
environment overrides the file.

The root credentials are in HOLDALL_ACCESS_KEY and HOLDALL_SECRET_KEY. If neither is set, the
first start generates them, prints them once and stores them in credentials.toml on the first
volume, which only the server's user can read.

After SIGHUP, the server reads its settings and certificates again, and logs for each changed setting
whether it applies now or after a restart.

After SIGTERM or SIGINT, running requests can finish (listen.shutdown_grace, 30s). A second signal
stops the server at once.

Examples:
  holdall serve
  holdall serve --temporary --bucket photos
  holdall serve --address 0.0.0.0:9000 /mnt/disk{1...4}
  holdall serve --parity 2 --compression zstd /mnt/disk{1...6}
  HOLDALL_ACCESS_KEY=admin HOLDALL_SECRET_KEY=correct-horse holdall serve --config /etc/holdall.toml")]
pub(super) struct ServeArgs {
    /// Directories for the data, each on its own disk; /mnt/disk{1...4} expands to four [default: ./data]
    /// [env: HOLDALL_VOLUMES]
    #[arg(value_name = "VOLUME")]
    volumes: Vec<String>,
    /// Address and port of the S3 listener; with port 0, the kernel chooses a port [default: 127.0.0.1:9000]
    /// [env: HOLDALL_ADDRESS]
    #[arg(long, value_name = "IP:PORT")]
    address: Option<String>,
    /// Address and port of the admin listener: health, metrics and the admin API
    /// [default: 127.0.0.1:9001] [env: HOLDALL_ADMIN_ADDRESS]
    #[arg(long, value_name = "IP:PORT")]
    admin_address: Option<String>,
    /// Address and port of the console, or off [default: 127.0.0.1:9002] [env: HOLDALL_CONSOLE_ADDRESS]
    #[arg(long, value_name = "IP:PORT")]
    console_address: Option<String>,
    /// Public address of the service: under its host name, the S3 listener also serves the console, share links and WebDAV
    /// [default: none] [env: HOLDALL_PUBLIC_URL]
    #[arg(long, value_name = "URL")]
    public_url: Option<String>,
    /// PEM file with certificate and chain, for TLS on all listeners; can be repeated for several names
    /// [default: none: plain HTTP] [env: HOLDALL_TLS_CERTIFICATE]
    #[arg(long, value_name = "FILE", value_delimiter = ',')]
    tls_certificate: Vec<String>,
    /// PEM file with the private key of each certificate, in the same order [default: the files of the
    /// certificates] [env: HOLDALL_TLS_KEY]
    #[arg(long, value_name = "FILE", value_delimiter = ',')]
    tls_key: Vec<String>,
    /// Directory with public.crt and private.key as MinIO has it, instead of the two options above
    /// [default: none] [env: HOLDALL_TLS_DIRECTORY]
    #[arg(long, short = 'S', value_name = "DIRECTORY")]
    certs_dir: Option<String>,
    /// Use the defaults of MinIO for settings without a value, as holdall server does [default: false]
    /// [env: HOLDALL_MINIO_DEFAULTS]
    #[arg(long)]
    minio_defaults: bool,
    /// Number of copies of each part, on different volumes [default: 3, or the number of volumes when that is
    /// less] [env: HOLDALL_REPLICAS]
    #[arg(long, value_name = "N")]
    replicas: Option<String>,
    /// Number of parity shards of each large part, which is the number of volumes that may fail; 0 keeps whole
    /// copies [default: 0] [env: HOLDALL_PARITY]
    #[arg(long, value_name = "N")]
    parity: Option<String>,
    /// Compression of new objects in buckets without a setting of their own [default: off]
    /// [env: HOLDALL_COMPRESSION]
    #[arg(long, value_name = "off|zstd")]
    compression: Option<String>,
    /// strict: acknowledged writes survive a power cut; relaxed: a power cut can lose the writes of the last
    /// seconds [default: strict] [env: HOLDALL_DURABILITY]
    #[arg(long, value_name = "strict|relaxed")]
    durability: Option<String>,
    /// Create a new deployment also where the server remembers one and the directories are empty: the old data
    /// is permanently lost, and its disks are not just unmounted [default: false] [env: HOLDALL_NEW_DEPLOYMENT]
    #[arg(long)]
    new_deployment: bool,
    /// Region of all buckets [default: us-east-1] [env: HOLDALL_REGION]
    #[arg(long, value_name = "NAME")]
    region: Option<String>,
    /// Domain for bucket names in the host name, such as s3.example.com for bucket.s3.example.com; can be
    /// repeated [default: none] [env: HOLDALL_DOMAIN]
    #[arg(long, value_name = "NAME", value_delimiter = ',')]
    domain: Vec<String>,
    /// Bucket to create if it is missing; can be repeated. Without credentials, anyone can read a new NAME:download, and also
    /// change a new NAME:public [default: none] [env: HOLDALL_BUCKETS]
    #[arg(long, value_name = "NAME[:ACCESS]", value_delimiter = ',', value_parser = with_valid_bucket_name)]
    bucket: Vec<String>,
    /// Configuration file in TOML [default: none] [env: HOLDALL_CONFIG]
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// Minimum level of log messages: error, warn, info, debug or trace; debug includes every request
    /// [default: info] [env: HOLDALL_LOG_LEVEL]
    #[arg(long, value_name = "LEVEL")]
    log_level: Option<String>,
    /// Format of the log on standard error: text or json [default: text] [env: HOLDALL_LOG_FORMAT]
    #[arg(long, value_name = "FORM")]
    log_format: Option<String>,
}

/// Checks the name in a value of `--bucket`.
fn with_valid_bucket_name(text: &str) -> Result<String, &'static str> {
    let name = text.split(':').next().unwrap_or_default().trim();
    let rule = "a bucket name has 3 to 63 lowercase letters, digits, dots and hyphens, and begins and ends with a letter or digit";
    BucketName::new(name).map(|_| text.to_owned()).map_err(|_| rule)
}

impl ServeArgs {
    pub(super) fn sources(&self) -> Sources {
        let one = |value: &Option<String>| value.iter().cloned().collect();
        let switch = |is_on: bool| is_on.then(|| "true".to_owned()).into_iter().collect();
        let flags = vec![
            // The first, because it allows host names in the addresses.
            ("defaults.minio", switch(self.minio_defaults)),
            ("storage.volumes", self.volumes.clone()),
            ("listen.address", one(&self.address)),
            ("listen.admin_address", one(&self.admin_address)),
            ("console.address", one(&self.console_address)),
            ("listen.public_url", one(&self.public_url)),
            ("tls.directory", one(&self.certs_dir)),
            ("tls.certificate", self.tls_certificate.clone()),
            ("tls.key", self.tls_key.clone()),
            ("storage.replicas", one(&self.replicas)),
            ("storage.parity", one(&self.parity)),
            ("storage.compression", one(&self.compression)),
            ("storage.durability", one(&self.durability)),
            ("storage.new_deployment", switch(self.new_deployment)),
            ("s3.region", one(&self.region)),
            ("s3.domains", self.domain.clone()),
            ("setup.buckets", self.bucket.clone()),
            ("log.level", one(&self.log_level)),
            ("log.format", one(&self.log_format)),
        ];
        settings::sources(self.config.as_ref(), flags)
    }
}

/// Runs `holdall serve` until a signal ends it.
///
/// # Errors
/// The settings are not valid ([`config::Error`]), or the server cannot start.
pub(super) fn run(args: &ServeCommand) -> anyhow::Result<()> {
    let no_parent = || config::Error::new(vec!["--end-with-parent: there is no such process".to_owned()]);
    let parent = args.end_with_parent.map(|id| ParentProcess::find(id).ok_or_else(no_parent)).transpose()?;
    run_with(
        args.settings.sources(),
        &[],
        ServeMode { is_trial: args.trial, is_temporary: args.temporary, parent },
    )
}

/// Like [`run`], for the settings in `sources`. It logs the `warnings` about the command line.
pub(super) fn run_with(mut sources: Sources, warnings: &[String], mode: ServeMode) -> anyhow::Result<()> {
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build();
    let runtime = runtime.context("the runtime cannot be started")?;
    // Signals are handled before the start begins, so a signal during the start stops the server after it has
    // started.
    let signals = {
        let _context = runtime.enter();
        Signals::new(mode.parent).context("signals cannot be received")?
    };
    let directory = mode.is_temporary.then(|| temporary::prepare(&mut sources)).transpose()?;
    let machine = Machine::observe();
    let (mut loaded, report) = config::load_checked(&sources, &machine)?;
    loaded.config.temporary.account.into_iter().for_each(AccountId::name_main);
    let state_directories = config::default_state_directories(|name| std::env::var(name).ok());
    match directory {
        // No later start looks for this volume.
        Some(_) => loaded.config.storage.state_directories.clear(),
        None => loaded.config.storage.state_directories.extend(state_directories),
    }
    let log = telemetry::start(&loaded.config.log, &loaded.config.audit);
    let log = log.map_err(anyhow::Error::msg).context("the log cannot be started")?;
    report.calibrated.iter().chain(&loaded.notes).for_each(|line| tracing::info!("{line}"));
    warnings.iter().chain(&loaded.warnings).chain(&report.warnings).for_each(|line| tracing::warn!("{line}"));
    settings::apply_outgoing(&loaded).context("the server could not start")?;
    machine::keep_files_private();
    #[cfg(feature = "select")]
    holdall_content::select::child::enable(machine.memory_bytes);
    holdall_content::thumbnail::child::enable(machine.memory_bytes);
    if serve((sources, machine, loaded), &log.filters, mode, (runtime, signals))? == Ending::Restart {
        anyhow::ensure!(
            directory.is_none(),
            "a temporary server cannot become a standby, because it cannot start again"
        );
        drop(log);
        let program = std::env::current_exe().context("the server could not start again")?;
        let error = std::process::Command::new(program).args(std::env::args_os().skip(1)).exec();
        return Err(error).context("the server could not start again with the master key of its primary");
    }
    Ok(())
}

/// Runs the server. `settings` are the sources of the settings, the machine for which they were checked, and the settings.
fn serve(
    settings: (Sources, Machine, Loaded),
    log: &LogFilters,
    ServeMode { is_trial, is_temporary, .. }: ServeMode,
    (runtime, mut signals): (Runtime, Signals),
) -> anyhow::Result<Ending> {
    let config = &settings.2.config.clone();
    let waited = runtime.block_on(async {
        if is_trial {
            return Some(Ok(()));
        }
        tokio::select! {
            waited = server::waiting::wait_for_migration(config) => Some(waited),
            _ = signals.stop() => None,
        }
    });
    let Some(waited) = waited else { return Ok(Ending::Stop) };
    waited.context("the server could not start")?;
    let volumes = config.storage.volumes.clone();
    let started = if is_trial { server::start_trial(config) } else { server::start_serving(config) };
    let (running, startup_message) =
        started.map_err(|error| error.with_remedy(&volumes)).context("the server could not start")?;
    address_file::write(&settings.2, &running, startup_message.credentials_file());
    let mut settings = SettingsReloader::new(settings, log.clone(), running.live_settings.clone());
    tracing::info!("{}", startup_message.copies());
    startup_message.warnings().iter().for_each(|line| tracing::warn!("{line}"));
    match is_temporary {
        true => temporary::print_ready(config, &running, &startup_message),
        // The parent process may have closed standard output.
        false => terminal::print_if_open(Lines::of_own_text(&startup_message.to_string())),
    }
    drop(startup_message);
    let websites = running.website_address.map(tracing::field::display);
    tracing::info!(address = %running.address, admin = %running.admin_address, websites, "ready");
    notify_service_manager();
    // Everything that SIGHUP reloads, in this order.
    let reloads: &mut [&mut dyn FnMut()] =
        &mut [&mut || settings.reload(), &mut || running.reload_certificates()];
    let (name, ending) = loop {
        let request = runtime.block_on(async {
            tokio::select! {
                request = signals.next() => Some(request),
                () = running.restart_requested() => None,
            }
        });
        match request {
            Some(Request::Reload) => reloads.iter_mut().for_each(|reload| reload()),
            Some(Request::Stop(name)) => break (name, Ending::Stop),
            None => {
                break ("none: the server starts again with the new master key of its site", Ending::Restart);
            }
        }
    };
    tracing::info!(signal = name, "stopping after running requests have finished");
    let stopping_since = timer::now();
    // A parent that sends a signal and then ends has asked for one stop.
    signals.parent = None;
    runtime.spawn(async move {
        let mut name = signals.stop().await;
        while timer::since(stopping_since) < SAME_SIGNAL {
            name = signals.stop().await;
        }
        tracing::warn!(signal = name, "second signal: ending at once");
        remove_temporary_directory();
        holdall_core::sys::exit::with(SECOND_SIGNAL.into());
    });
    runtime.block_on(running.stop());
    tracing::info!("stopped");
    Ok(ending)
}

/// The step after the server has stopped.
#[derive(PartialEq, Eq)]
enum Ending {
    Stop,
    /// The process replaces itself, and keeps its id.
    Restart,
}

/// Tells systemd that the server is ready, if the unit has `Type=notify`.
fn notify_service_manager() {
    let told = ServiceManager::of_this_process().and_then(|manager| match manager {
        Some(manager) => manager.notify_ready(),
        None => Ok(()),
    });
    if let Err(error) = told {
        tracing::warn!(%error, "the service manager cannot be told that the server is ready");
    }
}

/// Waits until a process has ended.
async fn wait_for_end(process: ParentProcess) {
    while !process.has_ended() {
        timer::sleep(PARENT_CHECK_INTERVAL).await;
    }
}

/// Meaning of a signal.
enum Request {
    Reload,
    /// With the name of the signal.
    Stop(&'static str),
}

/// Signals that the server handles.
struct Signals {
    terminate: Signal,
    interrupt: Signal,
    hang_up: Signal,
    /// `true` if the server was started in a terminal.
    has_terminal: bool,
    /// The process whose end counts as a signal.
    parent: Option<ParentProcess>,
}

impl Signals {
    fn new(parent: Option<ParentProcess>) -> std::io::Result<Self> {
        Ok(Self {
            terminate: signal(SignalKind::terminate())?,
            interrupt: signal(SignalKind::interrupt())?,
            hang_up: signal(SignalKind::hangup())?,
            has_terminal: is_in_terminal(),
            parent,
        })
    }

    /// Waits for a signal.
    async fn next(&mut self) -> Request {
        tokio::select! {
            _ = self.terminate.recv() => Request::Stop("SIGTERM"),
            _ = self.interrupt.recv() => Request::Stop("SIGINT"),
            Some(()) = OptionFuture::from(self.parent.map(wait_for_end)) => {
                Request::Stop("none: the parent process has ended")
            }
            // The kernel also sends this signal when the terminal is closed.
            _ = self.hang_up.recv() => match self.has_terminal && !is_in_terminal() {
                true => Request::Stop("SIGHUP"),
                false => Request::Reload,
            },
        }
    }

    /// Waits for a signal that stops the server, and returns its name.
    async fn stop(&mut self) -> &'static str {
        loop {
            if let Request::Stop(name) = self.next().await {
                return name;
            }
        }
    }
}

fn is_in_terminal() -> bool {
    std::io::stdin().is_terminal() || std::io::stderr().is_terminal()
}

#[cfg(test)]
#[path = "serve_tests.rs"]
mod tests;
