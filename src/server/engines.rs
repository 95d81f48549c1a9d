//! Shared engines outside the requests: how a server describes itself to the others, and the commands that open the engines without
//! a server.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use super::Error;
use super::storage;
use super::storage::EngineAccess;
use super::storage::SharedEngines;
use super::storage::runtime;
use holdall_core::config::Config;
use holdall_core::config::DATABASES;
use holdall_core::config::Loaded;
use holdall_core::config::show_duration;
use holdall_core::sys::machine;
use holdall_engines::meta::Databases;
use holdall_jobs::jobs::HeartbeatJob;
use holdall_service::ops::RootCredentials;
use holdall_store::store::Machine;
use holdall_store::store::ServerDescription;
use holdall_store::store::Store;

/// Returns the URL of the part store.
pub(super) fn parts_url(config: &Config) -> &str {
    config.storage.engines.parts.as_deref().unwrap_or_default()
}

/// Returns the settings that decide what a client gets, and therefore must be equal on all servers.
fn shared_settings(config: &Config, root: &RootCredentials, store: &Store) -> BTreeMap<String, String> {
    let Config { s3, encryption, console, events, import, .. } = config;
    let secret = |text: &str| format!("#{:08x}", root.master_key.fingerprint(text) as u32);
    let optional = |text: Option<&String>| text.map_or_else(|| "none".to_owned(), Clone::clone);
    let list = |mut items: Vec<String>| {
        items.sort();
        if items.is_empty() { "none".to_owned() } else { items.join(",") }
    };
    // The hosts of Vault and of event targets can differ, because each machine may have an agent or a proxy.
    let settings = [
        ("credentials.access_key", secret(&root.access_key)),
        ("credentials.secret_key", secret(root.secret_key.expose())),
        ("storage.engines.reclaim_delay", show_duration(config.storage.engines.reclaim_delay)),
        (DATABASES, list(store.engines().databases().map(Databases::configured).unwrap_or_default())),
        ("storage.trash", store.trash().default_keep().map_or_else(|| "off".to_owned(), show_duration)),
        ("listen.public_url", optional(config.site.public_url.as_ref().map(|url| &url.text))),
        ("acme.directory", optional(config.acme().map(|acme| acme.directory).as_ref())),
        ("acme.names", list(config.acme().map(|acme| acme.names).unwrap_or_default())),
        ("s3.region", s3.region.clone()),
        ("s3.any_region", s3.any_region.to_string()),
        ("s3.domains", list(s3.domains.clone())),
        ("s3.signature_v2", format!("{:?}", s3.signature_v2)),
        ("s3.object_ownership", format!("{:?}", s3.object_ownership)),
        ("s3.block_public_access", s3.block_public_access.to_string()),
        ("encryption.default", format!("{:?}", encryption.default)),
        ("encryption.s3_key", optional(encryption.s3_key.as_ref())),
        (
            "encryption.vault_address",
            if encryption.vault_address.is_some() { "set" } else { "none" }.to_owned(),
        ),
        ("encryption.vault_mount", encryption.vault_mount.clone()),
        ("events.targets", list(events.targets.iter().map(|target| target.id.clone()).collect())),
        ("import.source", if import.source.is_some() { "set" } else { "none" }.to_owned()),
        ("jobs.lifecycle_day", show_duration(config.jobs.lifecycle_day)),
    ];
    let of_console = [
        ("console.external_homes", config.site.external_homes.to_string()),
        ("console.registration", console.registration.to_string()),
        ("console.home_quota", optional(console.home_quota.map(|bytes| bytes.to_string()).as_ref())),
    ];
    let of_console =
        of_console.into_iter().filter(|_| console.address.is_some() || config.site.public_url.is_some());
    settings.into_iter().chain(of_console).map(|(key, value)| (key.to_owned(), value)).collect()
}

/// Announces a server to the others, and returns the job that goes on with it. `None` on volumes and in a trial.
pub(super) fn announce(
    config: &Config,
    store: &Arc<Store>,
    root: &RootCredentials,
    (address, machine): (SocketAddr, &Machine),
) -> Result<Option<HeartbeatJob>, Error> {
    if !store.is_distributed() || store.health().is_trial() {
        return Ok(None);
    }
    let name = match address.ip().is_unspecified() {
        true => format!("{}:{}", machine::host_name(), address.port()),
        false => format!("{} ({address})", machine::host_name()),
    };
    let description = ServerDescription {
        name,
        version: env!("CARGO_PKG_VERSION").to_owned(),
        format: holdall_core::base::DATA_FORMAT.into(),
        started: machine.clock.now().as_millis(),
        reclaim_delay_seconds: config.storage.engines.reclaim_delay.as_secs(),
        parts: parts_url(config).to_owned(),
        databases: BTreeMap::new(),
        failed_jobs: BTreeMap::new(),
        failed_writes: BTreeMap::new(),
        settings: shared_settings(config, root, store),
        has_webdav: config.webdav.address.is_some() || config.public_webdav().is_some(),
    };
    let mut job = HeartbeatJob::new(Arc::clone(store), description);
    runtime()?.block_on(async {
        // Settings and keys have been checked, so a server that cannot start fences no others.
        store.engines().raise_shared_format().await.map_err(storage::start_error)?;
        // The reclaim job needs the delays of the other servers before its first step.
        job.advance().await;
        if let Err(error) = store.health().try_part_store().await {
            tracing::warn!(%error, "a trial part could not be written, read and deleted");
        }
        store
            .health()
            .engine_warnings()
            .await
            .iter()
            .flatten()
            .for_each(|warning| tracing::warn!("{warning}"));
        Ok(Some(job))
    })
}

/// Opens the shared engines of the configuration without a server. The store is not bound, so it must not take part in requests.
fn open_unbound(loaded: &Loaded, access: EngineAccess) -> Result<Store, Error> {
    let (config, machine) = (&loaded.config, super::system_machine()?);
    let engines = storage::connect(
        &config.storage.engines,
        &loaded.config.databases,
        Arc::clone(&machine.clock),
        access,
    )?;
    let Some(SharedEngines { metadata, parts }) = engines else {
        return Err(Error::Other(
            "storage.engines is not set; give this command the configuration file and the variables of a server".to_owned(),
        ));
    };
    let delay = config.storage.engines.reclaim_delay;
    Ok(Store::on_databases(metadata, parts, (machine, super::store_settings(config)), delay)?)
}

/// Shared engines that were opened read-only.
pub(crate) struct InspectedEngines {
    pub(crate) store: Store,
    /// `false` before the first start of a server.
    pub(crate) has_deployment: bool,
    /// `true` while a migration or a restore fills them.
    pub(crate) is_unfinished: bool,
    /// Reason why a server would refuse them.
    pub(crate) mismatch: Option<String>,
}

/// Opens the shared engines read-only. Blocks the thread.
///
/// # Errors
/// An engine does not answer, or the engines are of different deployments.
pub(crate) fn inspect(loaded: &Loaded) -> Result<InspectedEngines, Error> {
    let (store, runtime) = (open_unbound(loaded, EngineAccess::ReadOnly)?, runtime()?);
    let mismatch = runtime
        .block_on(store.engines().inspect_engines(parts_url(&loaded.config)))
        .map_err(storage::start_error)?;
    Ok(InspectedEngines {
        has_deployment: runtime.block_on(store.engines().has_deployment())?,
        is_unfinished: runtime.block_on(store.engines().is_unfinished())?,
        store,
        mismatch,
    })
}

/// Makes the database and the part store of the configuration belong to each other. Blocks the thread. Returns a sentence for each
/// bucket about which several databases disagreed.
///
/// # Errors
/// An engine does not answer or accepts no writes, or the engines are of different deployments.
pub(crate) fn adopt(loaded: &Loaded, hold: Option<Duration>) -> Result<Vec<String>, Error> {
    let store = open_unbound(loaded, EngineAccess::of(&loaded.config))?;
    runtime()?
        .block_on(store.engines().adopt_engines(parts_url(&loaded.config), hold))
        .map_err(storage::start_error)
}

/// Keeps all parts for this time from now on. Blocks the thread.
///
/// # Errors
/// A server with this configuration would not start.
pub(crate) fn hold(loaded: &Loaded, time: Duration) -> Result<(), Error> {
    let store = open_unbound(loaded, EngineAccess::of(&loaded.config))?;
    runtime()?
        .block_on(store.engines().hold_parts(parts_url(&loaded.config), time))
        .map_err(storage::start_error)
}

/// Opens the shared engines of an existing deployment with the checks of a server. Blocks the thread.
///
/// # Errors
/// A server with this configuration would not start, or none has started yet.
pub(crate) fn join(loaded: &Loaded) -> Result<Store, Error> {
    let (store, runtime) = (open_unbound(loaded, EngineAccess::of(&loaded.config))?, runtime()?);
    if !runtime.block_on(store.engines().has_deployment())? {
        return Err(Error::Other(
            "the first database is empty: start a server on it, or correct storage.engines.metadata"
                .to_owned(),
        ));
    }
    runtime
        .block_on(store.engines().bind_engines(parts_url(&loaded.config)))
        .map_err(storage::start_error)?;
    Ok(store)
}
