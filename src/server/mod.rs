//! Starts and stops the server. This is the composition root: the one module that knows all others, opens
//! everything in order and closes it in reverse.
//!
//! ```text
//!   listeners bound ─▶ volumes locked ─▶ planned ─▶ metadata ─▶ volumes ─▶ credentials ─▶ store ─▶ jobs, S3, admin
//! ```
//! The server also starts while volumes are absent, as long as enough metadata replicas are present to have
//! every acknowledged commit.
//!
//! Invariants:
//! - Steps that can fail without changing anything come first: no volume is formatted and no credentials are generated while an address is in use or another process has locked a volume.
//! - [`plan`], a pure function, decides alone whether volumes are formatted. A directory that lost its data is refused, never formatted again.
//! - The secret key is printed once, by the start that generated it. It never leaves this module otherwise.
//!
//! `cli` calls this module.

mod acme;
mod audit_file;
pub(crate) mod banner;
mod certificates;
mod credentials;
mod default_buckets;
pub(crate) mod diverged;
pub mod doctor;
pub(crate) mod engines;
mod erasure_check;
mod error;
mod events;
mod first_administrator;
mod jobs;
mod last_commit;
mod layout;
mod listeners;
mod live_settings;
mod master_key;
pub(crate) mod migration;
mod new_deployment;
pub(crate) mod observe;
mod open_files;
pub(crate) mod ownership;
mod pages;
pub mod part_store;
pub(crate) mod plan;
pub(crate) mod plan_error;
mod recent_log;
mod recovery;
pub(crate) mod reload;
mod remembered;
mod reports;
pub(crate) mod roster;
pub(crate) mod services;
mod sign_in;
mod sockets;
mod storage;
mod task_senders;
pub mod telemetry;
mod trace_variables;
mod traces;
mod upgrade;
pub(crate) mod valid_roster;
mod volumes;
pub(crate) mod waiting;

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures_util::future::join_all;
use opentelemetry::trace::TracerProvider as _;
use opentelemetry_sdk::trace::SdkTracerProvider;

use holdall_core::auth;
use holdall_core::auth::Secret;
use holdall_core::auth::Verifier;
use holdall_core::base::Timestamp;
use holdall_core::client;
use holdall_core::config;
use holdall_core::config::Config;
use holdall_core::config::DataLayout;
use holdall_core::s3::encryption::DEFAULT_KMS_KEY;
use holdall_core::s3::encryption::ManagedEncryption;
use holdall_core::s3::lifecycle::Calendar;
use holdall_core::s3::ownership::ObjectOwnership;
use holdall_core::sys::clock::SystemClock;
use holdall_core::sys::entropy::SystemEntropy;
use holdall_core::sys::machine;
use holdall_core::sys::metrics::Metrics;
use holdall_core::sys::timer;
use holdall_front::api::admin;
use holdall_front::api::admin::Admin;
use holdall_front::api::admin::AdminAuthenticator;
use holdall_front::api::admin::ReplicationControl;
use holdall_front::api::admin::RootKey;
use holdall_front::api::admin::ServerControl;
use holdall_front::api::admin::ServerTargets;
use holdall_front::api::s3::pipeline::Pipeline;
use holdall_front::http;
use holdall_jobs::jobs::AccessLogJob;
use holdall_jobs::jobs::Command;
use holdall_jobs::jobs::EventTargets;
use holdall_jobs::jobs::worker::JobRunner;
use holdall_service::iam::external::IdentitySources;
use holdall_service::ops;
use holdall_service::ops::RootCredentials;
use holdall_service::ops::Service;
use holdall_service::ops::encryption::Vault;
use holdall_service::ops::encryption::VaultToken;
use holdall_store::store;
use holdall_store::store::Machine;
use holdall_store::store::Store;

use certificates::CertificateJob;
use credentials::LoadedCredentials;
use last_commit::LastCommit;
use sockets::Sockets;
use storage::EngineAccess;
use storage::OpenedStorage;
use volumes::OpenHandles;

pub use banner::StartupBanner;
pub use error::Error;
pub(crate) use live_settings::LiveSettings;
pub(crate) use recovery::give_up_master_key;
#[doc(hidden)]
pub use recovery::restore_backup;
#[doc(hidden)]
pub use recovery::rotate_deployment_key;
pub(crate) use storage::check_exists;
pub(crate) use storage::runtime;

#[doc(hidden)]
pub use crate::compat::server::check;
pub use crate::compat::server::{SettingsReloader, migrate_to_volumes, start, wait_for_migration};

/// Maximum time to write the last server access logs during a stop.
const LAST_LOGS_TIMEOUT: Duration = Duration::from_secs(5);

/// Maximum time to send the last traces during a stop.
const LAST_TRACES_TIMEOUT: Duration = Duration::from_secs(5);

/// A running server. If it is dropped without [`RunningServer::stop`], its listeners run until the process
/// ends.
pub struct RunningServer {
    /// Address of the S3 listener.
    pub address: SocketAddr,
    /// Address of the admin listener.
    pub admin_address: SocketAddr,
    /// Address of the website listener, if there is one.
    pub website_address: Option<SocketAddr>,
    /// Address of the console, if there is one.
    pub console_address: Option<SocketAddr>,
    /// Address of the WebDAV listener, if there is one.
    #[doc(hidden)]
    pub webdav_address: Option<SocketAddr>,
    /// Settings that can change while the server runs.
    pub live_settings: LiveSettings,
    /// All listeners but the admin listener, with their names.
    public: Vec<(&'static str, http::server::Server)>,
    admin: Admin,
    jobs: JobRunner,
    /// Writes the remaining access logs after the last request.
    access_logs: AccessLogJob,
    is_stopping: Arc<AtomicBool>,
    traces: Option<SdkTracerProvider>,
    store: Arc<Store>,
    /// `None` if there are no volumes.
    open_handles: Option<OpenHandles>,
    last_commit: Option<LastCommit>,
}

/// Starts the server with checked settings.
///
/// Blocks the thread, so it must not be called from an asynchronous task.
///
/// # Errors
/// The message tells the operator why the server cannot start. Nothing runs in that case.
#[doc(hidden)]
pub fn start_serving(config: &Config) -> Result<(RunningServer, StartupBanner), Error> {
    start_with(config, EngineAccess::of(config))
}

/// Starts a server that refuses all changes and runs no job. It accepts a copy of a shared database.
pub(crate) fn start_trial(config: &Config) -> Result<(RunningServer, StartupBanner), Error> {
    check_exists(config)?;
    if !config.storage.engines.are_distributed() {
        ownership::check_user(&config.storage.volumes)?;
        observe::check_trial(&config.storage.volumes)?;
    }
    // A trial can run beside the real server. It is only for the operator, so it sends no mail and offers no sign-in or sync.
    let config = Config {
        site: config.site.only_public_url(),
        sign_in: Default::default(),
        webdav: config::WebDavSettings { is_off: true, ..Default::default() },
        ..config.clone()
    };
    start_with(&config, EngineAccess::ReadOnly)
}

/// Returns the real clock and entropy, and new metrics.
pub(crate) fn system_machine() -> Result<Machine, Error> {
    let metrics = Arc::new(Metrics::new().map_err(|error| Error::Other(error.to_string()))?);
    Ok(Machine { clock: Arc::new(SystemClock), entropy: Arc::new(SystemEntropy), metrics })
}

fn start_with(config: &Config, access: EngineAccess) -> Result<(RunningServer, StartupBanner), Error> {
    erasure_check::check()?;
    let sources = sign_in::sources(config.sign_in.clone())?;
    let config = &open_files::limit_connections(
        config.clone(),
        &machine::Machine::observe(),
        machine::raise_open_files(),
    );
    let sockets = Sockets::bind(config)?;
    let machine = system_machine()?;
    let opened = layout::open_storage(config, &machine, access)?;
    let started = start_on(&opened, config, access, sources, sockets, machine);
    let open_handles = opened.into_handles();
    match started {
        Ok((running, banner)) => Ok((RunningServer { open_handles, ..running }, banner)),
        Err(error) => {
            open_handles.into_iter().for_each(OpenHandles::close);
            Err(error)
        }
    }
}

/// Begins to record the volumes and the newest commit in the state directory.
fn keep_state_files(
    config: &Config,
    opened: &OpenedStorage,
    store: &Arc<Store>,
) -> Result<Option<LastCommit>, Error> {
    if let OpenedStorage::Volumes(opened) = opened {
        opened.remember_added(config, store)?;
    }
    LastCommit::check(config, opened, store)
}

/// Starts the store, the jobs and the listeners on open storage.
fn start_on(
    opened: &OpenedStorage,
    config: &Config,
    access: EngineAccess,
    sources: IdentitySources,
    Sockets { addresses, s3: s3_listener, admin: admin_listener, pages, certificates }: Sockets,
    machine: Machine,
) -> Result<(RunningServer, StartupBanner), Error> {
    let (address, admin_address, website_address, console_address) = addresses;
    let is_moving = opened.check_moved()?;
    holdall_core::sys::scratch::ScratchDirectory::remove_abandoned();
    let credential_files = opened.credential_files();
    let root =
        credentials::load_or_generate(&config.credentials, &credential_files, machine.entropy.as_ref())?;
    let (store, layout) = open_store(config, opened, &root, &machine)?;
    let store = Arc::new(with_rules(store, config, access));
    let last_commit = keep_state_files(config, opened, &store)?;
    let mut banner = StartupBanner::new(config, opened, &root, addresses).with_layout(layout, &store)?;
    banner.webdav = pages.webdav_address;
    let is_stopping = Arc::new(AtomicBool::new(false));
    let authenticator = admin_authenticator(config, &root, &machine);
    let (root, mut problems) =
        recovery::load_keys(config, (opened, &credential_files), root, (&store, &machine))?;
    let tls = certificates.as_ref().map(|source| Arc::clone(&source.tls));
    if let Some(source) = &certificates
        && let Err(error) = runtime()?.block_on(source.load_stored(&store))
    {
        tracing::warn!(%error, "the server starts without all its certificates");
    }
    let heartbeat = engines::announce(config, &store, &root, (address, &machine))?;
    let service = service(config, (root, sources), &store, &machine);
    let mut left_out = config.left_out.clone();
    if !is_moving && !store.health().is_trial() && prepare_store(&store)? {
        apply_setup(config, &service)?;
        left_out.extend(default_buckets::create(&config.default_buckets, &service)?);
        banner.offer_invitation(|| first_administrator::invite(config, &service));
    }
    problems.extend(left_out.iter().map(|why| format!("correct the settings and restart the server: {why}")));
    let targets = Arc::new(EventTargets::of_settings(&config.events.targets));
    let replication = ReplicationControl::new(&machine.clock);
    let live_settings = LiveSettings::new(config, &machine.metrics);
    let (work, health) = ((&store, &targets, &replication), admin::HealthJob::default());
    let settings = (config, &live_settings);
    let jobs = jobs::start(settings, &service, work, certificates, heartbeat, health.clone(), &machine)?;
    if is_moving {
        opened.close_reads();
    }
    let traces = traces::start(&config.traces)?;
    let pipeline = pipeline(config, (&store, &service, &replication), &live_settings, &machine);
    let pipeline = pipeline.allowing_origins(config.cors_origins.clone());
    let pipeline = Arc::new(pipeline.tracing(traces.as_ref().map(|traces| traces.tracer("holdall"))));
    open_files::check_room_for_listeners(config, addresses, pages.webdav_address.is_some())?;
    let access_logs = jobs::access_logs(&live_settings, &service, &store, &machine);
    let (registry, connect) = (jobs.registry(), migration::connect);
    let backend = Arc::new(ServerControl::new(&store, &service, registry, targets, replication, connect));
    let state = admin_state(&store, &is_stopping, authenticator, backend);
    let state = health.watch(state.with_settings(&live_settings.shown, problems).with_pipeline(&pipeline));
    let public = pages.start(config, s3_listener, (&pipeline, state.clone()), &machine, tls.as_ref())?;
    let admin = admin::start(admin_listener, tls.filter(|_| config.offers_admin_tls()), state);
    let admin = admin.map_err(|error| Error::Listener { which: "admin", address: admin_address, error })?;
    let running = RunningServer {
        address,
        admin_address,
        website_address,
        console_address,
        webdav_address: banner.webdav,
        live_settings,
        public,
        admin,
        jobs,
        access_logs,
        is_stopping,
        traces,
        store,
        open_handles: None,
        last_commit,
    };
    Ok((running, banner))
}

impl RunningServer {
    /// Waits until the server must start again, because its site has got other keys, as a standby does from its primary.
    #[doc(hidden)]
    pub async fn restart_requested(&self) {
        self.store.restart_requested().await;
    }

    /// Looks at the certificate files now, if the listeners use TLS.
    pub fn reload_certificates(&self) {
        // Without TLS, there is no such job.
        let _ = self.jobs.registry().command(CertificateJob::NAME, Command::Start);
    }

    /// Stops everything in reverse order: first no new requests are accepted and running ones get a grace
    /// period, then the jobs stop after their current step. When nothing can commit any more, the metadata is
    /// closed and the locks are released.
    pub async fn stop(self) {
        self.is_stopping.store(true, Ordering::Release);
        self.store.end_listening();
        let servers = self.public.into_iter();
        for (which, stopped) in
            join_all(servers.map(async |(which, server)| (which, server.stop().await))).await
        {
            if let Err(error) = stopped {
                tracing::warn!(%error, "the {which} listener failed before the stop");
            }
        }
        self.jobs.stop();
        let rest = self.access_logs.write(Timestamp::from_millis(u64::MAX));
        match timer::timeout(LAST_LOGS_TIMEOUT, rest).await {
            Ok(Ok(())) => {}
            Ok(Err(error)) => {
                tracing::warn!(%error, "the last server access logs could not be written and are lost")
            }
            Err(_) => tracing::warn!(
                "the last server access logs could not be written within 5 seconds and are lost"
            ),
        }
        drop(self.access_logs);
        if let Err(error) = self.admin.stop().await {
            tracing::warn!(%error, "the admin listener failed before the stop");
        }
        if let Some(traces) = self.traces {
            // The last traces are lost if the receiver does not answer.
            let _ = traces.shutdown_with_timeout(LAST_TRACES_TIMEOUT);
        }
        self.store.engines().leave().await;
        if let Some(last_commit) = &self.last_commit {
            last_commit.record(self.store.newest_commit());
        }
        drop(self.store);
        if let Some(handles) = self.open_handles {
            handles.close();
        }
    }
}

fn with_rules(store: Store, config: &Config, access: EngineAccess) -> Store {
    if access == EngineAccess::ReadOnly {
        tracing::warn!(
            target: "holdall::server::storage",
            "this server is a read-only trial: it refuses all changes, and runs no job"
        );
    }
    store
        .with_trash(config.recovery.trash)
        .with_audited_deletes(config.recovery.audits_deletes)
        .with_trial(access == EngineAccess::ReadOnly)
}

/// Watches the clock, records the default of the trash, and checks the fencing tokens.
/// Returns whether this site accepts changes; a standby gets its setup from its primary.
fn prepare_store(store: &Store) -> Result<bool, Error> {
    let runtime = storage::runtime()?;
    runtime.block_on(store.holds().watch_clock())?;
    // A server whose metadata accepts no commits must start, so that it serves reads.
    if let Err(error) = runtime.block_on(store.trash().note_default()) {
        tracing::warn!(%error, "the default of the trash was not recorded; the next start tries again");
    }
    recovery::check_place_in_history(store);
    Ok(runtime.block_on(store.role().current())?.is_primary())
}

/// Upgrades data of earlier formats and applies the setup file, before the listeners start.
fn apply_setup(config: &Config, service: &Service) -> Result<(), Error> {
    let runtime = storage::runtime()?;
    // A server with full disks must start, so that its users can delete objects.
    if let Err(error) = runtime.block_on(service.upgrade()) {
        tracing::warn!(%error, "stored policies and home folders were not upgraded; the job upgrade tries again");
    }
    let Some(path) = &config.setup_file else { return Ok(()) };
    let failed = |reason: String| Error::Other(format!("the setup file cannot be applied: {reason}"));
    let setup = config::setup_file::SetupFile::read(path).map_err(|error| failed(error.to_string()))?;
    setup.warnings.iter().for_each(|warning| tracing::warn!("{warning}"));
    let operator = service.operator("ApplySetup", None);
    let applied = runtime.block_on(ops::setup::apply_file(service, &operator, &setup));
    for change in applied.map_err(|error| failed(error.to_string()))? {
        match ops::setup::is_refusal(&change) {
            true => tracing::warn!(change, "an entry of the setup file was refused"),
            false => tracing::info!(change, "applied a change of the setup file"),
        }
    }
    Ok(())
}

fn store_settings(config: &Config) -> store::Settings {
    store::Settings {
        replicas: config.storage.copies(),
        inline_limit: config.storage.inline_bytes(),
        upload_memory_bytes: config.memory.upload_bytes(),
        hot_memory_bytes: config.memory.hot_bytes(),
        calendar: Calendar { day: config.jobs.lifecycle_day },
        // Store threads mostly wait for disks, so there are more of them than workers.
        threads: (config.listen.workers * 4).clamp(8, 32),
    }
}

/// Opens the store. Also returns the layout that is in force.
fn open_store(
    config: &Config,
    opened: &OpenedStorage,
    root: &LoadedCredentials,
    machine: &Machine,
) -> Result<(Store, DataLayout), Error> {
    let mut layout = config.layout.clone();
    let store = layout::open_store(config, &mut layout, opened, root, machine)?
        .with_read_cache(config.read_cache_bytes());
    match services::archive(&config.archive, config.remote_storage_class.as_deref(), machine) {
        Some(archive) => Ok((store.with_archive(archive), layout)),
        None => Ok((store, layout)),
    }
}

fn service(
    config: &Config,
    (root, sources): (RootCredentials, IdentitySources),
    store: &Arc<Store>,
    machine: &Machine,
) -> Arc<Service> {
    let settings = ops::Settings {
        region: config.s3.region.clone(),
        any_region: config.s3.any_region,
        object_ownership: match config.s3.object_ownership {
            config::ObjectOwnership::BucketOwnerEnforced => ObjectOwnership::BucketOwnerEnforced,
            config::ObjectOwnership::BucketOwnerPreferred => ObjectOwnership::BucketOwnerPreferred,
            config::ObjectOwnership::ObjectWriter => ObjectOwnership::ObjectWriter,
        },
        block_public_access: config.s3.block_public_access,
        encryption: encryption(&config.encryption),
        event_targets: config.events.targets.clone(),
    };
    let http_client = Arc::new(client::HttpClient::default());
    let http_client_of_targets = Arc::clone(&http_client);
    let service = Service::with_settings(Arc::clone(store), machine, root, settings)
        .emulating(config.is_like_minio, &config.temporary)
        .admitting(sources)
        .fetching(Arc::clone(&http_client) as _)
        .with_event_target_check(Box::new(move |target| events::check(target, &http_client_of_targets)));
    service.set_account_caches(config.account_cache_bytes());
    let service = match services::old_server(&config.import, machine) {
        Some(client) => service.importing_from(client, Arc::clone(&machine.metrics)),
        None => service,
    };
    let config::Encryption { vault_address, vault_mount, vault_token, vault_token_file, .. } =
        &config.encryption;
    let Some(address) = vault_address else { return Arc::new(service) };
    let token = match (vault_token_file, vault_token) {
        (Some(path), _) => VaultToken::in_file(path.clone()),
        (None, Some(token)) => VaultToken::Fixed(Secret::new(token.to_string())),
        (None, None) => VaultToken::AddedByAgent,
    };
    Arc::new(service.sealing_with(Arc::new(Vault::new(http_client, address, vault_mount, token))))
}

fn encryption(config: &config::Encryption) -> ops::encryption::Settings {
    ops::encryption::Settings {
        default: match config.default {
            config::DefaultEncryption::None => None,
            config::DefaultEncryption::S3 => Some(ManagedEncryption::S3),
            config::DefaultEncryption::Kms => Some(ManagedEncryption::Kms(DEFAULT_KMS_KEY.to_owned())),
        },
        customer_keys_without_tls: config.customer_keys_without_tls,
        s3_key: config.s3_key.clone(),
    }
}

fn pipeline(
    config: &Config,
    (store, service, replication): (&Arc<Store>, &Arc<Service>, &ReplicationControl),
    live_settings: &LiveSettings,
    machine: &Machine,
) -> Pipeline {
    let verifier = Verifier::new(auth::Settings {
        version2: config.s3.signature_v2,
        domains: config.s3.domains.clone(),
        region: config.s3.region.clone(),
        any_region: config.s3.any_region,
    })
    .accepting_any_clock(config.temporary.any_clock);
    verifier.set_cache_bytes(config.account_cache_bytes() / 8);
    let (metrics, entropy) = (Arc::clone(&machine.metrics), Arc::clone(&machine.entropy));
    let rate_limiter = Arc::clone(&live_settings.rate_limiter);
    let (service, store, control) = (Arc::clone(service), Arc::clone(store), replication.clone());
    let remote_targets = Arc::new(ServerTargets { store, service: Arc::clone(&service), control });
    Pipeline::new(service, verifier, &config.s3.domains, metrics, entropy, rate_limiter)
        .with_replication_progress(Arc::<ServerTargets>::clone(&remote_targets))
        .with_remote_targets(remote_targets)
}

/// Creates the authenticator of the admin API, which accepts the root credentials.
fn admin_authenticator(config: &Config, root: &LoadedCredentials, machine: &Machine) -> AdminAuthenticator {
    let (region, any_region) = (config.s3.region.clone(), config.s3.any_region);
    let key = RootKey { access_key: root.access_key.clone(), secret_key: root.secret_key.clone() };
    AdminAuthenticator::new(
        Verifier::new(auth::Settings { region, any_region, ..auth::Settings::default() }),
        Box::new(key),
        Arc::clone(&machine.clock),
    )
}

/// Creates the state of the admin listener.
fn admin_state(
    store: &Arc<Store>,
    is_stopping: &Arc<AtomicBool>,
    authenticator: AdminAuthenticator,
    backend: Arc<ServerControl>,
) -> admin::AdminState {
    let readiness = |check| readiness_check(store, is_stopping, check);
    admin::AdminState::new(
        store.metrics(),
        readiness(|store| store.health().check_serving()),
        authenticator,
        backend,
    )
    .with_store(
        store,
        [readiness(|store| store.role().check_reads()), readiness(|store| store.health().check_writable())],
    )
}

/// Creates a readiness check of the admin listener.
fn readiness_check(
    store: &Arc<Store>,
    is_stopping: &Arc<AtomicBool>,
    check: fn(&Store) -> Result<(), store::Error>,
) -> admin::ReadinessCheck {
    // The check must not keep the store open, because the threads of the listener end after the store is
    // closed.
    let (store, is_stopping) = (Arc::downgrade(store), Arc::clone(is_stopping));
    Box::new(move || match store.upgrade() {
        Some(store) if !is_stopping.load(Ordering::Acquire) => {
            check(&store).map_err(|error| error.to_string())
        }
        _ => Err("the server is stopping".to_owned()),
    })
}

#[cfg(test)]
mod growth_tests;
#[cfg(test)]
mod tests;
