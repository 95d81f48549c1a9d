//! Connects to the engines that a deployment moves to, and recognises deployments that have moved.

use std::path::PathBuf;
use std::sync::Arc;

use zeroize::Zeroizing;

use super::Error;
use super::credentials;
use super::layout::open_for_command;
use super::open_store;
use super::storage;
use super::storage::EngineAccess;
use super::storage::SharedEngines;
use holdall_core::config::Config;
use holdall_core::config::Engines;
use holdall_core::sys::clock::SystemClock;
use holdall_engines::meta::MetadataStore;
use holdall_front::api::admin::AdminError;
use holdall_front::api::admin::AdminErrorKind;
use holdall_front::api::admin::wire;
use holdall_store::recovery::Recovery as _;
use holdall_store::recovery::migration::CopiedBack;
use holdall_store::recovery::migration::MigrationError;
use holdall_store::recovery::migration::MigrationTarget;
use holdall_store::recovery::migration::Moved;
use holdall_store::recovery::migration::has_ended;
use holdall_store::recovery::migration::is_unfinished;
use holdall_store::recovery::migration::moved;
use holdall_store::store::binding::UNFINISHED_COPY;

/// Connects to the engines in a request of an operator. Blocks the thread.
pub(super) fn connect(engines: wire::Engines) -> Result<MigrationTarget, AdminError> {
    let wire::Engines { metadata, parts, access_key, secret_key, region } = engines;
    let mut engines = Engines {
        metadata: Some(Zeroizing::new(metadata)),
        parts: Some(parts),
        access_key,
        secret_key: secret_key.map(Zeroizing::new),
        ..Engines::default()
    };
    engines.region = region.unwrap_or(engines.region);
    if let Some(problem) = engines.syntax_problem() {
        return Err(AdminError::new(AdminErrorKind::Invalid, problem));
    }
    let name =
        format!("postgresql://{} and {}", engines.database(), engines.parts.as_deref().unwrap_or_default());
    match storage::connect(&engines, &[], Arc::new(SystemClock), EngineAccess::Durable) {
        Ok(Some(SharedEngines { metadata, parts })) => {
            Ok(MigrationTarget { name, metadata: metadata.first().clone(), parts })
        }
        Ok(None) => {
            Err(AdminError::new(AdminErrorKind::Invalid, "the database or the part store is missing"))
        }
        Err(error @ Error::Metadata(_)) => {
            Err(AdminError::new(AdminErrorKind::Unavailable, error.to_string()))
        }
        Err(error) => Err(AdminError::new(AdminErrorKind::Invalid, error.to_string())),
    }
}

/// Refuses metadata that has moved to other engines. If only the last step of a migration is missing, returns `true` and
/// refuses all changes: the new engines may be in use.
pub(super) fn check_moved(metadata: &MetadataStore) -> Result<bool, Error> {
    if is_unfinished(metadata)? {
        return Err(Error::Other(UNFINISHED_COPY.to_owned()));
    }
    match moved(metadata)? {
        None => Ok(false),
        Some(Moved { to, is_complete: true }) => Err(Error::Other(format!(
            "this deployment has moved to {to}, and the data on these volumes is outdated. Set storage.engines to start \
             the server there. `holdall migrate --to-volumes` moves the data back, to new volumes"
        ))),
        Some(Moved { to, is_complete: false }) => {
            metadata.pause_commits();
            tracing::warn!("the last step of the move to {to} is missing: run `holdall migrate` again");
            Ok(true)
        }
    }
}

/// Connects to the shared engines that the data moves out of, so their settings do not matter.
fn connect_source(config: &Config) -> Result<SharedEngines, Error> {
    let engines =
        storage::connect(&config.storage.engines, &[], Arc::new(SystemClock), EngineAccess::Relaxed)?;
    engines.ok_or_else(|| Error::Other("storage.engines is not set, so there is nothing to copy".to_owned()))
}

/// Copies the data of the shared engines of this configuration to new volumes, and ends the use of the engines. Blocks the
/// thread. Also returns the backup targets, for which the volumes are another deployment.
///
/// # Errors
/// The message tells the operator what is wrong, and whether the same call continues.
pub(crate) fn migrate_to_volumes(
    config: &Config,
    volumes: Vec<PathBuf>,
) -> Result<(CopiedBack, Vec<String>), Error> {
    let (machine, SharedEngines { metadata, parts }) = (super::system_machine()?, connect_source(config)?);
    let mut config = config.clone();
    (config.storage.engines, config.storage.volumes) = (Engines::default(), volumes);
    let opened = open_for_command(&config, &machine)?;
    let files = opened.credential_files();
    let root = credentials::load_or_generate(&config.credentials, &files, machine.entropy.as_ref())?;
    let (store, _) = open_store(&config, &opened, &root, &machine)?;
    let copied = storage::runtime()?.block_on(async {
        let copied = store.copy_from_shared(metadata.first().clone(), parts).await?;
        Ok((copied, store.backups().plans().await?.into_iter().map(|plan| plan.name).collect()))
    });
    drop(store);
    if let Some(handles) = opened.into_handles() {
        handles.close();
    }
    copied.map_err(|error| match error {
        MigrationError::Refused(reason) => Error::Other(reason),
        MigrationError::Store(error) => Error::Other(format!(
            "{error}; run the command again to continue. If a part is damaged, first delete the object that `holdall check` names, \
             also from the trash"
        )),
    })
}

/// Ends a migration from the shared engines of this configuration to volumes. Blocks the thread.
///
/// # Errors
/// The data has moved already, or the database does not answer.
pub(crate) fn cancel_migration_to_volumes(config: &Config) -> Result<(), Error> {
    let engines = connect_source(config)?;
    storage::runtime()?.block_on(async {
        if engines.metadata.first().is_retired().await? {
            return Err(Error::Other("the data of this database has moved to volumes already".to_owned()));
        }
        if !has_ended(engines.metadata.first()).await? {
            return Err(Error::Other("no server uses this database: is it the right one?".to_owned()));
        }
        engines.metadata.first().cancel_outgoing().await.map_err(|error| {
            Error::Other(format!(
                "{error}; run the command again, when no dump or other long transaction is running"
            ))
        })
    })
}
