//! Settings of the root user.

use std::fmt;
use std::path::Path;

use zeroize::Zeroizing;

use super::Config;
use super::Error;
use super::Loaded;
use super::given::Given;
use super::load;
use super::variable::unquoted;
use crate::sys::machine::Machine;

/// Access key and secret key of the root user: both or neither. There are no default credentials. If none are
/// set, the first start generates them.
#[derive(Clone, PartialEq, Eq, Default)]
pub struct Credentials {
    /// 3 to 128 bytes of text without commas.
    pub access_key: Option<String>,
    /// 8 to 1,024 bytes of text.
    pub secret_key: Option<Zeroizing<String>>,
    /// Master key of the operator. It seals the deployment key, which encrypts all stored secrets.
    pub master_key: Option<Zeroizing<[u8; MASTER_KEY_BYTES]>>,
    /// Previous master key, while the key is being changed.
    pub old_master_key: Option<Zeroizing<[u8; MASTER_KEY_BYTES]>>,
}

/// Length of a master key in bytes.
const MASTER_KEY_BYTES: usize = 32;

/// Shows whether there is a secret key, but not the key.
impl fmt::Debug for Credentials {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let secret_key = self.secret_key.as_ref().map(|_| "…");
        f.debug_struct("Credentials")
            .field("access_key", &self.access_key)
            .field("secret_key", &secret_key)
            .finish_non_exhaustive()
    }
}

pub(super) fn apply_access_key(config: &mut Config, given: &Given) -> Option<()> {
    let key = given.text()?;
    // A comma would end the access key in an Authorization header.
    let usable =
        (3..=128).contains(&key.len()) && is_plain_text(key) && !key.contains(',') && unquoted(key) == key;
    usable.then(|| config.credentials.access_key = Some(key.to_owned()))
}

pub(super) fn apply_secret_key(config: &mut Config, given: &Given) -> Option<()> {
    let key = given.text()?;
    let usable = (8..=1024).contains(&key.len()) && is_plain_text(key);
    usable.then(|| config.credentials.secret_key = Some(Zeroizing::new(key.to_owned())))
}

/// Returns whether a text has no characters that a person would overlook, and none that replace bytes of another encoding than UTF-8.
fn is_plain_text(text: &str) -> bool {
    text.trim() == text
        && !text.contains(|char: char| char.is_control() || char == char::REPLACEMENT_CHARACTER)
}

/// Parses a master key: 64 hexadecimal digits, such as the output of `openssl rand -hex 32`.
pub(super) fn master_key(given: &Given) -> Option<Zeroizing<[u8; MASTER_KEY_BYTES]>> {
    let mut key = Zeroizing::new([0; MASTER_KEY_BYTES]);
    hex::decode_to_slice(given.text()?, &mut *key).ok()?;
    Some(key)
}

/// Length of generated access keys.
pub const ACCESS_KEY_LENGTH: usize = 20;

/// Length of generated secret keys: 40 letters and digits have 238 bits of entropy.
pub const SECRET_KEY_LENGTH: usize = 40;

/// Returns the text of the file that stores generated credentials.
pub fn write_credentials_file(access_key: &str, secret_key: &str) -> Zeroizing<String> {
    Zeroizing::new(format!(
        "# The root credentials of this deployment, generated at its first start. Keep this file private.\n\
         # HOLDALL_ACCESS_KEY and HOLDALL_SECRET_KEY, or the configuration file, take precedence.\n\
         [credentials]\naccess_key = \"{access_key}\"\nsecret_key = \"{secret_key}\"\n"
    ))
}

/// Parses the file that [`write_credentials_file`] writes: a configuration file with access key and secret
/// key.
///
/// # Errors
/// The file is malformed, or one of the keys is missing.
pub fn read_credentials_file(path: &Path, text: &str) -> Result<(String, Zeroizing<String>), Error> {
    let mut loaded = Loaded::defaults(&Machine { cores: 1, memory_bytes: 0 });
    let problems = load::read_text(&mut loaded, path, text);
    if !problems.is_empty() {
        return Err(Error::new(problems));
    }
    let credentials = loaded.config.credentials;
    match (credentials.access_key, credentials.secret_key) {
        (Some(access_key), Some(secret_key)) => Ok((access_key, secret_key)),
        _ => Err(Error::new(vec![format!(
            "{} does not contain both an access key and a secret key",
            path.display()
        )])),
    }
}

#[cfg(test)]
#[path = "credentials_tests.rs"]
mod tests;
