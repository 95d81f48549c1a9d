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
use crate::auth::Secret;
use crate::auth::sign;
use crate::config::Config;
use crate::config::Engines;
use crate::crypto::MasterKey;
use crate::meta::SqlMetadataStore;
use crate::store::Machine;
use crate::store::RemoteStorage;
use crate::store::Settings;
use crate::store::Store;
use crate::store::migration::is_incoming;
use crate::sys::clock::Clock;
use crate::sys::disk::RealDisk;

/// Open storage, before the store uses it.
pub(super) enum OpenedStorage {
    /// Volumes of this machine.
    Volumes(OpenedDeployment),
    /// Engines that several servers share.
    Shared(SharedEngines),
}

/// Database and part store that several servers share.
pub(super) struct SharedEngines {
    pub(super) metadata: SqlMetadataStore,
    pub(super) parts: Arc<dyn RemoteStorage>,
}

/// Opens the storage of the configuration.
pub(super) fn open(config: &Config, machine: &Machine) -> Result<OpenedStorage, Error> {
    match connect(&config.storage.engines, Arc::clone(&machine.clock))? {
        Some(engines) => Ok(OpenedStorage::Shared(engines)),
        None => volumes::open(config, Arc::new(RealDisk), machine).map(OpenedStorage::Volumes),
    }
}

/// Connects to shared engines. Returns `None` if they are not configured. Blocks the thread.
pub(super) fn connect(engines: &Engines, clock: Arc<dyn Clock>) -> Result<Option<SharedEngines>, Error> {
    let (Some(metadata), Some(parts)) = (&engines.metadata, &engines.parts) else { return Ok(None) };
    let credentials = match (&engines.access_key, &engines.secret_key) {
        (Some(access_key), Some(secret_key)) => Some(sign::Credentials {
            access_key: access_key.clone(),
            secret: Secret::new(secret_key.to_string()),
            region: engines.region.clone(),
        }),
        _ => None,
    };
    let parts = part_store::parse(parts, credentials, clock)
        .map_err(|reason| Error::Other(format!("storage.engines.parts cannot be used: {reason}")))?;
    let metadata = SqlMetadataStore::connect(metadata)?;
    Ok(Some(SharedEngines { metadata, parts }))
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
                return Ok(Store::new(Arc::clone(&opened.meta), volumes, machine, settings)?);
            }
            Self::Shared(engines) => engines,
        };
        let (metadata, parts) = (engines.metadata.clone(), Arc::clone(&engines.parts));
        let delay = config.storage.engines.reclaim_delay;
        let store = Store::shared(metadata, parts, machine, settings, delay)?;
        runtime()?.block_on(store.check_shared_engines())?;
        // The row of the deployment and the marker of a migration are written together.
        if runtime()?.block_on(is_incoming(&engines.metadata))? {
            return Err(Error::Other(
                "a migration to this database has just begun; start the server again".to_owned(),
            ));
        }
        Ok(store)
    }

    /// Returns the master key of the deployment.
    pub(super) fn master_key(
        &self,
        files: &CredentialFiles,
        config: &Config,
        machine: &Machine,
    ) -> Result<MasterKey, Error> {
        let (credentials, entropy) = (&config.credentials, machine.entropy.as_ref());
        match self {
            Self::Volumes(opened) => {
                master_key::load_or_generate(opened.meta.as_ref(), files, credentials, entropy)
            }
            Self::Shared(engines) => {
                master_key::load_or_generate(&engines.metadata, files, credentials, entropy)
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
pub(super) fn runtime() -> Result<tokio::runtime::Runtime, Error> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    runtime.map_err(|error| Error::Other(format!("a runtime cannot be started: {error}")))
}
