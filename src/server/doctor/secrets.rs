//! Permissions of files with secrets.

use std::collections::BTreeSet;
use std::path::PathBuf;

use super::Diagnosis;
use crate::server::credentials;
use holdall_core::config::Loaded;
use holdall_core::config::Origin;
use holdall_core::sys::disk::lacks_modes;
use holdall_core::sys::disk::mode_of;

/// Permissions of the group and of all other users.
const OTHERS: u32 = 0o077;

/// Permissions of all users except the owner and the group.
const WORLD: u32 = 0o007;

pub(super) fn examine(loaded: &Loaded) -> Vec<Diagnosis> {
    let volumes = loaded.config.storage.volumes.iter().map(|volume| volume.join(credentials::NAME));
    // The server refuses this file if others can read it.
    let mut found: Vec<Diagnosis> = volumes.filter_map(|path| accessible(path, OTHERS, "600")).collect();
    let secrets = loaded.effective().into_iter().filter(|setting| setting.setting.is_secret);
    let files: BTreeSet<PathBuf> = secrets
        .filter_map(|setting| match setting.origin {
            Origin::File(position) => Some(position.path),
            _ => None,
        })
        .collect();
    found.extend(files.into_iter().filter_map(|path| accessible(path, WORLD, "640")));
    found
}

/// Returns a problem if users with these permissions can access the file.
fn accessible(path: PathBuf, users: u32, wanted: &str) -> Option<Diagnosis> {
    let mode = mode_of(&path)?;
    (mode & users != 0).then(|| {
        let (is_fixed, path) = (path.parent().is_some_and(lacks_modes), path.display());
        let problem = format!("{path} contains secrets, and other users can access it (mode {mode:04o})");
        let change = match is_fixed {
            true => "mount its file system with umask=077 or the like".to_owned(),
            false => format!("chmod {wanted} {path}"),
        };
        Diagnosis::error("credentials", problem, change)
    })
}
