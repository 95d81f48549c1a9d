//! The storage that a start opens: volumes of this machine, or engines that several servers share.

use std::sync::Arc;

use super::Error;
use super::credentials::CredentialFiles;
use super::credentials::LoadedCredentials;
use super::master_key;
use super::migration;
use super::part_store;
use super::volumes;
use super::volumes::OpenHandles;
use super::volumes::OpenedDeployment;
use holdall_core::client::configured_credentials;
use holdall_core::config::Config;
use holdall_core::config::Engines;
use holdall_core::config::NamedDatabase;
use holdall_core::crypto::KeyRing;
use holdall_core::sys::clock::Clock;
use holdall_core::sys::disk::RealDisk;
use holdall_engines::meta::Databases;
use holdall_engines::volume::Volume;
use holdall_store::store;
use holdall_store::store::Machine;
use holdall_store::store::RemoteStorage;
use holdall_store::store::Settings;
use holdall_store::store::Store;

/// Open storage, before the store uses it.
pub(super) enum OpenedStorage {
    /// Volumes of this machine.
    Volumes(OpenedDeployment),
    /// Engines that several servers share.
    Shared(SharedEngines),
}

/// Database and part store that several servers share.
pub(super) struct SharedEngines {
    pub(super) metadata: Databases,
    pub(super) parts: Arc<dyn RemoteStorage>,
}

/// How shared engines are used.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum EngineAccess {
    /// The database must keep every commit that it has acknowledged.
    Durable,
    /// The operator accepts a database that loses commits in a power failure.
    Relaxed,
    /// Nothing is changed.
    ReadOnly,
}

impl EngineAccess {
    /// Returns the access of a server with these settings.
    pub(super) const fn of(config: &Config) -> Self {
        if config.storage.strict { Self::Durable } else { Self::Relaxed }
    }
}

/// Refuses directories without a volume, for work that must not create a deployment.
pub(crate) fn check_exists(Config { storage, .. }: &Config) -> Result<(), Error> {
    if storage.engines.are_distributed()
        || storage.volumes.iter().any(|path| Volume::open(Arc::new(RealDisk), path).is_ok())
    {
        return Ok(());
    }
    Err(Error::Other("there is no volume in these directories; check that the disks are mounted".to_owned()))
}

/// Opens the storage of the configuration.
pub(super) fn open(config: &Config, machine: &Machine, access: EngineAccess) -> Result<OpenedStorage, Error> {
    match connect(&config.storage.engines, &config.databases, Arc::clone(&machine.clock), access)? {
        Some(engines) => Ok(OpenedStorage::Shared(engines)),
        None => volumes::open(config, Arc::new(RealDisk), machine).map(OpenedStorage::Volumes),
    }
}

/// Connects to shared engines. Returns `None` if they are not configured. Blocks the thread.
pub(super) fn connect(
    engines: &Engines,
    further: &[NamedDatabase],
    clock: Arc<dyn Clock>,
    access: EngineAccess,
) -> Result<Option<SharedEngines>, Error> {
    let (Some(metadata), Some(parts)) = (&engines.metadata, &engines.parts) else { return Ok(None) };
    let credentials = configured_credentials(
        engines.access_key.clone(),
        engines.secret_key.clone(),
        engines.region.clone(),
    );
    let parts = part_store::parse(parts, credentials, clock)
        .map_err(|reason| Error::Other(format!("storage.engines.parts cannot be used: {reason}")))?;
    let metadata = Databases::connect(
        metadata,
        further,
        access == EngineAccess::ReadOnly,
        access == EngineAccess::Durable,
    )?;
    let settings = metadata.first().state().unsafe_settings.join(" and ");
    if access == EngineAccess::Durable && !settings.is_empty() {
        return Err(Error::Other(format!(
            "the database has {settings}, so a power failure can lose acknowledged writes or damage it. Turn this on in \
             postgresql.conf. A server accepts it with storage.durability = \"relaxed\""
        )));
    }
    Ok(Some(SharedEngines { metadata, parts }))
}

/// Converts an error of the checks at a start. Their messages need no prefix.
pub(super) fn start_error(error: store::Error) -> Error {
    match error {
        store::Error::Unavailable { reason } => Error::Other(reason),
        store::Error::Metadata(error) => error.into(),
        other => other.into(),
    }
}

impl OpenedStorage {
    /// Returns the volumes that can contain generated credentials.
    pub(super) fn credential_files(&self) -> CredentialFiles {
        match self {
            Self::Volumes(opened) => {
                CredentialFiles { roots: opened.roots(), may_generate: opened.absent.is_empty() }
            }
            Self::Shared(_) => CredentialFiles { roots: Vec::new(), may_generate: true },
        }
    }

    /// Refuses volumes whose data has moved to other engines. Returns `true` if only the last step is missing. Then no change
    /// is possible, and [`Self::close_reads`] must follow.
    pub(super) fn check_moved(&self) -> Result<bool, Error> {
        match self {
            Self::Volumes(opened) => migration::check_moved(&opened.meta),
            Self::Shared(_) => Ok(false),
        }
    }

    /// Refuses all requests of clients, because other servers may have newer data.
    pub(super) fn close_reads(&self) {
        if let Self::Volumes(opened) = self {
            opened.meta.close_reads("this deployment is moving to other engines");
        }
    }

    /// Opens the store.
    pub(super) fn open_store(
        &self,
        config: &Config,
        root: &LoadedCredentials,
        machine: Machine,
        settings: Settings,
    ) -> Result<Store, Error> {
        let engines = match self {
            Self::Volumes(opened) => {
                let volumes = opened.discovered_volumes(config, root);
                return Ok(Store::on_volumes(Arc::clone(&opened.meta), volumes, machine, settings)?);
            }
            Self::Shared(engines) => engines,
        };
        let (metadata, parts) = (engines.metadata.clone(), Arc::clone(&engines.parts));
        let delay = config.storage.engines.reclaim_delay;
        let store = Store::on_databases(metadata, parts, (machine, settings), delay)?;
        let url = super::engines::parts_url(config);
        let checked = runtime()?.block_on(async {
            if !engines.metadata.first().is_read_only() {
                store.engines().bind_engines(url).await?;
                return Ok(engines.metadata.check_refusals()?);
            }

            store
                .engines()
                .inspect_engines(url)
                .await?
                .inspect(|why| tracing::info!("other servers refuse these engines: {why}"));
            match store.engines().has_deployment().await? {
                true => Ok(()),
                false => Err(store::Error::Unavailable { reason: "the database is empty".to_owned() }),
            }
        });
        checked.map_err(start_error)?;
        Ok(store)
    }

    /// Returns the master key of the deployment, and lets the store copy its file to new volumes.
    pub(super) fn master_key(
        &self,
        files: &CredentialFiles,
        config: &Config,
        (store, machine): (&Store, &Machine),
    ) -> Result<master_key::LoadedRing, Error> {
        let (credentials, entropy) = (&config.credentials, machine.entropy.as_ref());
        match self {
            Self::Volumes(opened) => {
                let key = master_key::load_or_generate(opened.meta.as_ref(), files, credentials, entropy)?;
                if let Some(file) = master_key::private_file(opened.meta.as_ref())? {
                    store.volumes().give_to_new_voters(file);
                }
                Ok(key)
            }
            Self::Shared(engines) => {
                master_key::load_or_generate(engines.metadata.first(), files, credentials, entropy)
            }
        }
    }

    /// Returns whether the deployment has a master key that these credentials cannot open.
    pub(super) fn is_master_key_lost(
        &self,
        files: &CredentialFiles,
        credentials: &holdall_core::config::Credentials,
    ) -> Result<bool, Error> {
        match self {
            Self::Volumes(opened) => master_key::is_lost(opened.meta.as_ref(), files, credentials),
            Self::Shared(engines) => master_key::is_lost(engines.metadata.first(), files, credentials),
        }
    }

    /// Adds a key to the ring of the deployment.
    pub(super) fn rotate_master_key(&self, config: &Config, machine: &Machine) -> Result<KeyRing, Error> {
        let (files, credentials, entropy) =
            (&self.credential_files(), &config.credentials, machine.entropy.as_ref());
        match self {
            Self::Volumes(opened) => master_key::rotate(opened.meta.as_ref(), files, credentials, entropy),
            Self::Shared(engines) => {
                master_key::rotate(engines.metadata.first(), files, credentials, entropy)
            }
        }
    }

    /// Replaces a lost master key by a new one.
    pub(super) fn replace_master_key(
        &self,
        files: &CredentialFiles,
        config: &Config,
        machine: &Machine,
    ) -> Result<(), Error> {
        let (credentials, entropy) = (&config.credentials, machine.entropy.as_ref());
        match self {
            Self::Volumes(opened) => master_key::replace(opened.meta.as_ref(), files, credentials, entropy),
            Self::Shared(engines) => {
                master_key::replace(engines.metadata.first(), files, credentials, entropy)
            }
        }
    }

    /// Gives up the volumes, which the store owns from now on.
    pub(super) fn into_handles(self) -> Option<OpenHandles> {
        match self {
            Self::Volumes(opened) => Some(opened.into_handles()),
            Self::Shared(_) => None,
        }
    }
}

/// Returns a runtime for asynchronous calls during the start.
pub(crate) fn runtime() -> Result<tokio::runtime::Runtime, Error> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    runtime.map_err(|error| Error::Other(format!("a runtime cannot be started: {error}")))
}
