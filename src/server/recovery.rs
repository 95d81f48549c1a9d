//! Gives a store the secrets for backups and the standby, and opens the storage for the commands that need no server: the
//! restore of a whole backup, the rotation of the master key, and the end of a lost one.

use std::cell::RefCell;
use std::path::Path;
use std::sync::Arc;

use futures_util::future::join;

use super::credentials;
use super::credentials::CredentialFiles;
use super::credentials::CredentialOrigin;
use super::credentials::LoadedCredentials;
use super::layout;
use super::master_key;
use super::master_key::LoadedRing;
use super::master_key::OperatorKeys;
use super::open_store;
use super::plan_error::PlanError;
use super::storage::OpenedStorage;
use super::storage::runtime;
use super::system_machine;
use crate::server::Error;
use holdall_core::auth::Secret;
use holdall_core::auth::sign::Credentials;
use holdall_core::config;
use holdall_core::config::Config;
use holdall_core::crypto::KeyRing;
use holdall_core::crypto::MasterKey;
use holdall_engines::meta::records::BackupSummary;
use holdall_service::ops::RootCredentials;
use holdall_store::recovery::Recovery as _;
use holdall_store::recovery::RecoveryError;
use holdall_store::recovery::backup::repository::Repository;
use holdall_store::recovery::backup::target::BackupTarget;
use holdall_store::recovery::lost_key::LostItem;
use holdall_store::recovery::standby::send::SiteSender;
use holdall_store::store::Machine;
use holdall_store::store::RecoveryKeys;
use holdall_store::store::Store;
use holdall_store::store::binding::unfinished_restore;

const HELD: &str = "Lifecycle rules, the expiry of the trash, the archive, replication and events are held. If this deployment replaces \
                    its original, run `holdall adopt` after the start.";

const ROTATED_SINCE: &str = "The key of the deployment was rotated after this backup, so an earlier key is in force again. If that one \
                             has leaked, run `holdall deployment-key rotate` before the start.";

/// The result of the restore of a whole backup.
#[doc(hidden)]
pub struct RestoredBackup {
    pub(crate) summary: BackupSummary,
    /// Things that the operator must do or know, one sentence each.
    pub(crate) notes: Vec<String>,
    /// Number of damaged parts that were left out.
    pub(crate) skipped: u64,
}

/// Returns the root credentials with the master key, and the problems of its files, after the store has got what it needs of them.
/// Refuses storage into which a backup is not completely restored, before a new master key is generated there.
pub(super) fn load_keys(
    config: &Config,
    (opened, files): (&OpenedStorage, &CredentialFiles),
    root: LoadedCredentials,
    (store, machine): (&Store, &Machine),
) -> Result<(RootCredentials, Vec<String>), Error> {
    check_restored(store)?;
    let LoadedRing { ring, problems } = opened.master_key(files, config, (store, machine))?;
    let master_key = ring.master_key();
    let (sealing, operator) = (master_key.derive(RecoveryKeys::PURPOSE), config.credentials.clone());
    let seal = |text: &str| sealing.seal(text.as_bytes(), credentials::NAME, machine.entropy.as_ref());
    store.set_recovery_keys(RecoveryKeys {
        fingerprint: master_key.fingerprint(RecoveryKeys::PURPOSE),
        root: Credentials {
            access_key: root.access_key.clone(),
            secret: root.secret_key.clone(),
            region: config.s3.region.clone(),
        },
        generated_root: root.private_file().map(|file| seal(&file.text)),
        sealing,
        ids: ring.ids(),
        codec: Box::new(OperatorKeys { credentials: operator, entropy: Arc::clone(&machine.entropy) }),
    });
    Ok((RootCredentials { access_key: root.access_key, secret_key: root.secret_key, master_key }, problems))
}

/// Lets a server learn that it is deposed or outdated before it serves a request or runs a job. An unreachable standby or backup
/// target does not prevent the start.
pub(super) fn check_place_in_history(store: &Store) {
    let ask = || {
        let runtime = actix_rt::Runtime::new().map_err(|error| error.to_string())?;
        let (standby, backups) =
            runtime.block_on(join(SiteSender::introduce(store), store.backups().check_tokens()));
        let withdrawn = runtime.block_on(store.backups().withdraw_confirmations());
        standby.and(backups).and(withdrawn).map_err(|error| error.to_string())
    };
    // Connections belong to their thread, and must not outlive their runtime.
    if let Ok(Err(error)) = std::thread::scope(|scope| scope.spawn(ask).join()) {
        tracing::warn!(error, "it is not confirmed that this server has the latest state of its deployment");
    }
}

/// Restores a backup into the new volumes or engines of these settings. Blocks the thread.
///
/// # Errors
/// The backup cannot be read, or the storage has been used or cannot be written.
#[doc(hidden)]
pub fn restore_backup(
    config: &Config,
    target: &BackupTarget,
    id: Option<&str>,
    skips_damaged: bool,
) -> Result<RestoredBackup, Error> {
    let (machine, failed) = (system_machine()?, |error: RecoveryError| Error::Other(error.to_string()));
    // The client of S3 needs this kind of runtime.
    let runtime = actix_rt::Runtime::new()
        .map_err(|error| Error::Other(format!("a runtime cannot be started: {error}")))?;
    let repository = runtime.block_on(Repository::open(target, &machine)).map_err(failed)?;
    let manifest = runtime.block_on(repository.recording_damage(repository.manifest(id))).map_err(failed)?;
    let (mut notes, mut skipped) = (Vec::new(), 0);
    let key = master_key::open(&manifest.stored_master_key, &config.credentials);
    if key.is_err() {
        notes.push(
            "The server needs the HOLDALL_MASTER_KEY that it had at the time of the backup.".to_owned(),
        );
    }
    // Damage to the latest backup can be the reason to restore an earlier one.
    if let Ok(latest) = runtime.block_on(repository.manifest(None))
        && KeyRing::count_in(&latest.stored_master_key) > KeyRing::count_in(&manifest.stored_master_key)
    {
        notes.push(ROTATED_SINCE.to_owned());
    }
    let root = key
        .ok()
        .zip(manifest.generated_root.as_ref())
        .and_then(|(key, sealed)| generated_root(&key.master_key(), sealed));
    with_store(config, &machine, |store, opened| {
        let blobs = RefCell::new(Vec::new());
        let restore = store.backups().restore_all(&repository, &manifest, skips_damaged.then_some(&blobs));
        if let Some(omitted) = runtime.block_on(restore).map_err(failed)? {
            notes.push("Archived objects need the `archive.*` settings. If the archive is lost too, fill a new one from this backup (docs/guides/archive.md).".to_owned());
            notes.extend((omitted > 0).then(|| format!("But this backup lacks {omitted} of their parts; `holdall backup verify` names the objects.")));
        }
        let blobs = blobs.into_inner();
        let owners = runtime.block_on(store.maintenance().owners_of(&blobs))?;
        notes.extend(owners.iter().map(|owner| format!("Not restored: {owner}.")));
        skipped = blobs.len() as u64;
        notes.push(HELD.to_owned());
        let files = opened.credential_files();
        match root.filter(|_| !files.roots.is_empty()) {
            Some(root) => credentials::copy_to_volumes(&root, &files.roots),
            None => notes.push("Start the server with the root credentials that it had. With others, the keys and links that root created are revoked.".to_owned()),
        }
        Ok(()) }).map_err(advise_for_restore)?;
    Ok(RestoredBackup { summary: manifest.summary, notes, skipped })
}

/// Replaces the advice to start a server, after which the volumes would be refused as used.
fn advise_for_restore(error: Error) -> Error {
    match error {
        Error::Volumes(PlanError::NotMounted { .. }) => Error::Other(
            "these directories held a deployment until now, and are empty. Check that the new disks are mounted, and repeat this \
             command with --new-deployment".to_owned(),
        ),
        other => other,
    }
}

/// Reports all that needs a master key which is lost. With `deletes`, it is deleted, and a new key is stored. Blocks the thread.
pub(crate) fn give_up_master_key(
    config: &Config,
    deletes: bool,
    report: impl FnMut(LostItem),
) -> Result<(), Error> {
    let machine = system_machine()?;
    super::storage::check_exists(config)?;
    with_store(config, &machine, |store, opened| {
        let (files, runtime) = (opened.credential_files(), runtime()?);
        check_stopped(store)?;
        if !opened.is_master_key_lost(&files, &config.credentials)? {
            return Err(Error::Other(
                "the master key can be used with these settings, so nothing needs to be given up".to_owned(),
            ));
        }
        runtime
            .block_on(holdall_store::recovery::lost_key::give_up_master_key(store, deletes, report))
            .map_err(|error| Error::Other(error.to_string()))?;
        if deletes { opened.replace_master_key(&files, config, &machine) } else { Ok(()) }
    })
}

/// Gives a stopped deployment a new key, and returns the number of its keys. Blocks the thread.
///
/// # Errors
/// A server runs, the site is no primary, or the key cannot be opened or stored.
#[doc(hidden)]
pub fn rotate_deployment_key(config: &Config, keeps_root_credentials: bool) -> Result<usize, Error> {
    let machine = system_machine()?;
    super::storage::check_exists(config)?;
    with_store(config, &machine, |store, opened| {
        check_stopped(store)?;
        check_restored(store)?;
        if !runtime()?.block_on(store.role().current())?.is_primary() {
            return Err(Error::Other("this site gets its key from the primary; rotate it there".to_owned()));
        }
        if !keeps_root_credentials {
            check_no_generated_root(&opened.credential_files())?;
        }
        Ok(opened.rotate_master_key(config, &machine)?.ids().len())
    })
}

/// A start without configured credentials would use these files, whatever the server uses now.
fn check_no_generated_root(files: &CredentialFiles) -> Result<(), Error> {
    let paths = files.roots.iter().map(|root| root.join(credentials::NAME)).filter(|path| path.exists());
    match Vec::from_iter(paths.map(|path| path.display().to_string())).join(" ").as_str() {
        "" => Ok(()),
        paths => Err(Error::Other(format!(
            "a disk or backup with the old key also has the generated root credentials. Set new ones and delete {paths}, or use --keep-root-credentials"
        ))),
    }
}

fn check_stopped(store: &Store) -> Result<(), Error> {
    match runtime()?.block_on(store.engines().servers())?.iter().any(|server| server.is_running) {
        true => Err(Error::Other(
            "a server is running, and still has the master key. Stop all servers first, and wait 15 seconds"
                .to_owned(),
        )),
        false => Ok(()),
    }
}

fn check_restored(store: &Store) -> Result<(), Error> {
    match runtime()?.block_on(store.backups().unfinished_restore())? {
        Some(id) => Err(Error::Other(unfinished_restore(&id))),
        None => Ok(()),
    }
}

/// Opens the store without root credentials and without a master key, and closes it after `work`.
fn with_store<T>(
    config: &Config,
    machine: &Machine,
    work: impl FnOnce(&Store, &OpenedStorage) -> Result<T, Error>,
) -> Result<T, Error> {
    let opened = layout::open_for_command(config, machine)?;
    opened.check_moved()?;
    let root = LoadedCredentials {
        access_key: String::new(),
        secret_key: Secret::new(String::new()),
        origin: CredentialOrigin::Configured,
    };
    let result = open_store(config, &opened, &root, machine).and_then(|(store, _)| work(&store, &opened));
    if let Some(handles) = opened.into_handles() {
        handles.close();
    }
    result
}

/// Opens the root credentials in a backup.
fn generated_root(master_key: &MasterKey, sealed: &[u8]) -> Option<LoadedCredentials> {
    let text = master_key.derive(RecoveryKeys::PURPOSE).open(sealed, credentials::NAME).ok()?;
    let (access_key, secret_key) =
        config::read_credentials_file(Path::new(credentials::NAME), std::str::from_utf8(&text).ok()?).ok()?;
    Some(LoadedCredentials {
        access_key,
        secret_key: Secret::new(secret_key.to_string()),
        origin: CredentialOrigin::Configured,
    })
}
