//! A directory of certificates as MinIO has it: `public.crt` and `private.key`, a subdirectory with these two files for each further
//! name, and certificates to trust in `CAs`.
//!
//! Only a setting or the defaults of MinIO select the directory. So a server never turns to TLS because MinIO has left files behind.

use std::io;
use std::path::Path;
use std::path::PathBuf;

use super::load;
use super::loaded::Loaded;
use crate::sys::disk::list_directory;

/// Key of the setting.
pub(super) const KEY: &str = "tls.directory";

const CERTIFICATE: &str = "public.crt";
const PRIVATE_KEY: &str = "private.key";
const AUTHORITIES: &str = "CAs";

/// The directory below the home directory that MinIO uses by default.
const BELOW_HOME: &str = ".minio/certs";

/// Home directory in MinIO's image, where compose files mount the certificates.
const HOME_OF_IMAGE: &str = "/root";

/// Sets certificates, keys and CAs from the directory, unless other sources have them. Returns the problems.
pub(super) fn apply(loaded: &mut Loaded, home: Option<&str>) -> Vec<String> {
    let chosen = loaded.text(KEY).map(PathBuf::from).zip(loaded.origin(KEY).cloned());
    let is_chosen = chosen.is_some();
    let usual = usual_directory(loaded, home);
    let Some((directory, origin)) = chosen.or_else(|| usual.clone().zip(loaded.minio_defaults())) else {
        let unused = usual.filter(|path| !loaded.config.uses_tls() && path.join(CERTIFICATE).exists());
        loaded.warnings.extend(unused.map(|path| {
            let path = path.display();
            format!("the server uses plain HTTP, and not {path}/{CERTIFICATE}; for TLS, set {KEY} to {path}")
        }));
        return Vec::new();
    };
    let found = match pairs(&directory) {
        Ok(found) => found,
        Err(error) => return vec![format!("{KEY}: {}: {error}", directory.display())],
    };
    let mut problems = Vec::new();
    let text = |path: PathBuf| path.display().to_string();
    let shown = directory.display();
    let own = loaded.origin("tls.certificate").or(loaded.origin("tls.key")).cloned();
    if let Some(own) = own {
        loaded
            .notes
            .push(format!("the certificates in {shown} are not used, because {own} takes precedence"));
    } else if !found.is_empty() {
        for (key, name) in [("tls.certificate", CERTIFICATE), ("tls.key", PRIVATE_KEY)] {
            let paths = found.iter().map(|folder| text(folder.join(name))).collect();
            problems.extend(load::apply_default(loaded, key, paths, &origin));
        }
        loaded.notes.push(format!("the server uses TLS with the certificates in {shown}"));
    } else if is_chosen || has_file_of_pair(&directory) {
        loaded.warnings.push(format!(
            "the server uses plain HTTP, because {shown} lacks a file; for TLS, put {CERTIFICATE} and {PRIVATE_KEY} there"
        ));
    }
    let authorities = directory.join(AUTHORITIES);
    if list_directory(&authorities).is_ok_and(|files| !files.is_empty()) {
        problems.extend(load::apply_default(loaded, "outgoing.ca", vec![text(authorities)], &origin));
    }
    problems
}

/// Returns the directory in which MinIO would look, if it exists.
fn usual_directory(loaded: &Loaded, home: Option<&str>) -> Option<PathBuf> {
    let of_image = loaded.has_container_defaults().then_some(HOME_OF_IMAGE);
    let homes = home.filter(|home| !home.is_empty()).into_iter().chain(of_image);
    // A parent that cannot be entered may hide certificates, which must not end in plain HTTP.
    let may_exist =
        |path: &PathBuf| path.try_exists().unwrap_or_else(|_| path.parent().is_some_and(Path::is_dir));
    homes.map(|home| Path::new(home).join(BELOW_HOME)).find(may_exist)
}

fn has_file_of_pair(directory: &Path) -> bool {
    directory.join(CERTIFICATE).exists() || directory.join(PRIVATE_KEY).exists()
}

/// Returns the directories with a certificate and its key. The first is `directory` itself; without its files, there is none.
fn pairs(directory: &Path) -> io::Result<Vec<PathBuf>> {
    let has_pair = |folder: &Path| {
        Ok::<_, io::Error>(folder.join(CERTIFICATE).try_exists()? && folder.join(PRIVATE_KEY).try_exists()?)
    };
    if !has_pair(directory)? {
        return Ok(Vec::new());
    }
    let mut found = vec![directory.to_owned()];
    for folder in list_directory(directory)? {
        if folder.is_dir()
            && !folder.ends_with(AUTHORITIES)
            && !folder.ends_with("lost+found")
            && has_pair(&folder)?
        {
            found.push(folder);
        }
    }
    Ok(found)
}
