//! Opens the storage and the store with the parity, the compression and the classes of the settings, and refuses a parity
//! that the volumes cannot fulfil.

use super::Error;
use super::credentials::LoadedCredentials;
use super::ownership::check_user;
use super::plan_error::PlanError;
use super::storage;
use super::storage::EngineAccess;
use super::storage::OpenedStorage;
use super::store_settings;
use holdall_core::config::Config;
use holdall_core::config::DataLayout;
use holdall_core::config::MINIO_PARITY;
use holdall_engines::volume::VolumeState;
use holdall_store::store::Machine;
use holdall_store::store::Store;
use holdall_store::store::VolumeRole;
use holdall_store::store::VolumeStatus;

/// Advice for an operator who has too few volumes for the parity.
pub(super) const MORE_VOLUMES: &str = "lower --parity, or add volumes first";

/// Opens the storage. With too few volumes for the parity, nothing is formatted.
pub(super) fn open_storage(
    config: &Config,
    machine: &Machine,
    access: EngineAccess,
) -> Result<OpenedStorage, Error> {
    let layout = &config.layout;
    if layout.is_parity_optional {
        return storage::open(config, machine, access);
    }
    storage::open(&layout.applied_to(config), machine, access).map_err(|error| {
        let Error::Volumes(PlanError::TooFewVolumes { volumes, .. }) = &error else { return error };
        layout.shortage(*volumes).map_or(error, |shortage| refusal(&shortage))
    })
}

/// Opens the storage for a command, which must leave it usable for the server.
pub(super) fn open_for_command(config: &Config, machine: &Machine) -> Result<OpenedStorage, Error> {
    if !config.storage.engines.are_distributed() {
        check_user(&config.storage.volumes)?;
    }
    open_storage(config, machine, EngineAccess::of(config))
}

/// Opens the store. If the volumes are too few for an optional parity, it keeps copies, and `layout` loses the parity.
pub(super) fn open_store(
    config: &Config,
    layout: &mut DataLayout,
    opened: &OpenedStorage,
    root: &LoadedCredentials,
    machine: &Machine,
) -> Result<Store, Error> {
    let open = |layout: &DataLayout| -> Result<Store, Error> {
        let config = layout.applied_to(config);
        let store = opened.open_store(&config, root, machine.clone(), store_settings(&config))?;
        let store = store.with_compression(layout.compresses).with_hdd_classes(layout.hdd_classes.clone());
        Ok(if layout.parity > 0 { store.with_parity(layout.parity) } else { store })
    };
    let OpenedStorage::Volumes(deployment) = opened else { return open(layout) };
    let shortage = match layout.shortage(deployment.roster.data_volumes().count()) {
        Some(shortage) => shortage,
        None => {
            // In the first start after an upgrade, only the store knows the roles of the volumes.
            let store = open(layout)?;
            let Some(shortage) = layout.shortage(data_volumes(&store)) else { return Ok(store) };
            shortage
        }
    };
    if !layout.is_parity_optional {
        return Err(refusal(&shortage));
    }
    tracing::warn!("{MINIO_PARITY} has no effect: {shortage}; the server keeps copies");
    layout.parity = 0;
    open(layout)
}

/// Counts the volumes that are meant to take part files. Absent ones count, because a start must not need them.
fn data_volumes(store: &Store) -> usize {
    let takes_parts = |volume: &&VolumeStatus| {
        volume.state == VolumeState::Active && store.volumes().label(volume.id).role != VolumeRole::Metadata
    };
    store.volumes().list().iter().filter(takes_parts).count()
}

fn refusal(shortage: &str) -> Error {
    Error::Other(format!("{shortage}; {MORE_VOLUMES}"))
}
