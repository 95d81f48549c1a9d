//! Root credentials: from the configuration, from a file of an earlier start, or generated.

use std::path::Path;
use std::path::PathBuf;

use super::Error;
use holdall_core::auth::Secret;
use holdall_core::config;
use holdall_core::config::Credentials;
use holdall_core::sys::disk::create_private_file;
use holdall_core::sys::disk::read_volume_secret;
use holdall_core::sys::entropy::Entropy;
use holdall_core::sys::entropy::random_text;
use holdall_store::store;

/// Name of the credentials file on the first volumes.
pub(super) const NAME: &str = store::CREDENTIALS_FILE;

/// Number of volumes with a copy of the file.
const COPIES: usize = 3;

/// Capital letters and digits, as in access keys of AWS.
const ACCESS_KEY_LETTERS: &[u8; 36] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789";
/// Letters and digits, which need no quoting in shells, URLs and configuration files.
const SECRET_KEY_LETTERS: &[u8; 62] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";

/// Origin of the root credentials.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum CredentialOrigin {
    /// The operator configured them.
    Configured,
    /// An earlier start generated them and stored them in this file.
    Stored(PathBuf),
    /// This start generated them and stored them in this file.
    Generated(PathBuf),
}

/// The root credentials and their origin.
pub(super) struct LoadedCredentials {
    pub(super) access_key: String,
    pub(super) secret_key: Secret,
    pub(super) origin: CredentialOrigin,
}

impl LoadedCredentials {
    /// Returns the file for the volumes, or `None` if the operator configured the credentials.
    pub(super) fn private_file(&self) -> Option<store::PrivateFile> {
        let text = config::write_credentials_file(&self.access_key, self.secret_key.expose());
        let is_stored = self.origin != CredentialOrigin::Configured;
        is_stored.then(|| store::PrivateFile { name: NAME, text })
    }
}

/// Volumes that may contain the credentials file.
pub(super) struct CredentialFiles {
    /// Present volumes; those with metadata come first.
    pub(super) roots: Vec<PathBuf>,
    /// True if missing credentials may be generated. False while a volume is absent, because it may contain
    /// them.
    pub(super) may_generate: bool,
}

/// Returns the configured root credentials, else those in a file on one of the volumes, else new ones. Copies
/// the file to the first volumes, so that the loss of one volume does not lose it.
pub(super) fn load_or_generate(
    configured: &Credentials,
    files: &CredentialFiles,
    entropy: &dyn Entropy,
) -> Result<LoadedCredentials, Error> {
    if let (Some(access_key), Some(secret_key)) = (&configured.access_key, &configured.secret_key) {
        let secret_key = Secret::new(secret_key.to_string());
        return Ok(LoadedCredentials {
            access_key: access_key.clone(),
            secret_key,
            origin: CredentialOrigin::Configured,
        });
    }
    let mut paths = files.roots.iter().map(|volume| volume.join(NAME));
    let stored = paths.find_map(|path| read(&path).transpose()).transpose()?;
    let first = files.roots.first().cloned().unwrap_or_default().join(NAME);
    let root = match stored {
        Some(root) => root,
        None if files.may_generate => generate(&first, entropy)?,
        None => {
            let reason = "none of the present volumes contains them, but an absent one may; mount it, or set \
                          HOLDALL_ACCESS_KEY and HOLDALL_SECRET_KEY";
            return Err(Error::Credentials { path: first, reason: reason.to_owned() });
        }
    };
    copy_to_volumes(&root, &files.roots);
    Ok(root)
}

/// Returns the configured or stored root credentials of a deployment, if this process can read them.
pub(super) fn find(configured: &Credentials, volumes: &[PathBuf]) -> Option<(String, Secret)> {
    if let (Some(access_key), Some(secret_key)) = (&configured.access_key, &configured.secret_key) {
        return Some((access_key.clone(), Secret::new(secret_key.to_string())));
    }
    let stored = volumes.iter().find_map(|volume| read(&volume.join(NAME)).ok()?)?;
    Some((stored.access_key, stored.secret_key))
}

/// Writes the credentials file to each of the first volumes that lacks it.
pub(super) fn copy_to_volumes(root: &LoadedCredentials, volumes: &[PathBuf]) {
    let text = config::write_credentials_file(&root.access_key, root.secret_key.expose());
    for path in volumes.iter().take(COPIES).map(|volume| volume.join(NAME)) {
        if matches!(read_volume_secret(&path), Ok(None))
            && let Err(error) = create_private_file(&path, text.as_bytes())
        {
            tracing::warn!(path = %path.display(), %error, "the root credentials could not be copied to this volume");
        }
    }
}

fn read(path: &Path) -> Result<Option<LoadedCredentials>, Error> {
    let failed = |reason: String| Error::Credentials { path: path.to_owned(), reason };
    let text = match read_volume_secret(path) {
        Ok(Some(text)) => zeroize::Zeroizing::new(text),
        Ok(None) => return Ok(None),
        Err(error) if error.kind() == std::io::ErrorKind::PermissionDenied => {
            return Err(failed(format!("{error}; it must belong to the server's user, with mode 0600")));
        }
        Err(error) => return Err(failed(error.to_string())),
    };
    let read = config::read_credentials_file(path, &text);
    let (access_key, secret_key) = read.map_err(|error| failed(error.to_string()))?;
    let secret_key = Secret::new(secret_key.to_string());
    Ok(Some(LoadedCredentials { access_key, secret_key, origin: CredentialOrigin::Stored(path.to_owned()) }))
}

fn generate(path: &Path, entropy: &dyn Entropy) -> Result<LoadedCredentials, Error> {
    let access_key = random_text(entropy, ACCESS_KEY_LETTERS, config::ACCESS_KEY_LENGTH);
    let secret_key = random_text(entropy, SECRET_KEY_LETTERS, config::SECRET_KEY_LENGTH);
    let text = config::write_credentials_file(&access_key, &secret_key);
    create_private_file(path, text.as_bytes())
        .map_err(|error| Error::Credentials { path: path.to_owned(), reason: error.to_string() })?;
    let secret_key = Secret::new(secret_key);
    Ok(LoadedCredentials { access_key, secret_key, origin: CredentialOrigin::Generated(path.to_owned()) })
}

#[cfg(test)]
#[path = "credentials_tests.rs"]
mod tests;
