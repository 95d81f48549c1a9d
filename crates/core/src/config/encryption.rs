//! Settings of server-side encryption.

use std::fmt;
use std::path::PathBuf;

use zeroize::Zeroizing;

use super::Config;
use super::given::Given;

/// Encryption of objects, and the source of the keys.
#[derive(Clone, PartialEq, Eq)]
pub struct Encryption {
    /// Encryption of new objects if neither request nor bucket sets one; none.
    pub default: DefaultEncryption,
    /// Accepts customer keys (SSE-C) in requests without TLS; false.
    pub customer_keys_without_tls: bool,
    /// Address of the Vault or OpenBao server with the keys of SSE-KMS, such as
    /// `https://vault.example.com:8200`. Without an address, the keys are derived from the deployment key.
    pub vault_address: Option<String>,
    /// Mount path of its transit engine; `transit`.
    pub vault_mount: String,
    /// Token for requests to the Vault. `None` if a Vault agent in between adds the token.
    pub vault_token: Option<Zeroizing<String>>,
    /// File with the token, which another program rewrites before the token ends.
    pub vault_token_file: Option<PathBuf>,
    /// Name of the Vault key for SSE-S3. Without a name, the deployment key is used.
    pub s3_key: Option<String>,
}

/// Encryption of new objects if neither request nor bucket sets one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum DefaultEncryption {
    /// No encryption.
    #[default]
    None,
    /// SSE-S3.
    S3,
    /// SSE-KMS with the default key.
    Kms,
}

impl Default for Encryption {
    fn default() -> Self {
        Self {
            default: DefaultEncryption::None,
            customer_keys_without_tls: false,
            vault_address: None,
            vault_mount: "transit".to_owned(),
            vault_token: None,
            vault_token_file: None,
            s3_key: None,
        }
    }
}

/// Shows whether there is a token, but not the token.
impl fmt::Debug for Encryption {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Encryption")
            .field("default", &self.default)
            .field("customer_keys_without_tls", &self.customer_keys_without_tls)
            .field("vault_address", &self.vault_address)
            .field("vault_mount", &self.vault_mount)
            .field("vault_token", &self.vault_token.as_ref().map(|_| "…"))
            .field("vault_token_file", &self.vault_token_file)
            .field("s3_key", &self.s3_key)
            .finish()
    }
}

pub(super) fn apply_vault_address(config: &mut Config, given: &Given) -> Option<()> {
    let address = given.text()?;
    let host = address.strip_prefix("https://").or_else(|| address.strip_prefix("http://"))?;
    let usable =
        !host.is_empty() && host.bytes().all(|byte| byte.is_ascii_graphic() && !b"?#@".contains(&byte));
    usable.then(|| config.encryption.vault_address = Some(address.to_owned()))
}

pub(super) fn apply_vault_mount(config: &mut Config, given: &Given) -> Option<()> {
    let mount = given.text()?;
    is_name(mount, b"/").then(|| config.encryption.vault_mount = mount.to_owned())
}

pub(super) fn apply_s3_key(config: &mut Config, given: &Given) -> Option<()> {
    let key = given.text()?;
    is_name(key, b"").then(|| config.encryption.s3_key = Some(key.to_owned()))
}

pub(super) fn apply_vault_token(config: &mut Config, given: &Given) -> Option<()> {
    given.visible().map(|token| config.encryption.vault_token = Some(Zeroizing::new(token.to_owned())))
}

fn is_name(text: &str, extra: &[u8]) -> bool {
    let allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte) || extra.contains(&byte);
    !text.is_empty() && !text.starts_with('.') && text.bytes().all(allowed)
}
