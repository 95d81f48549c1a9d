//! Signatures of requests to Azure Blob Storage (Shared Key).

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use hmac::Hmac;
use hmac::KeyInit as _;
use hmac::Mac as _;
use sha2::Sha256;

use super::Secret;

/// Name and key of a storage account.
#[derive(Clone)]
pub struct AzureAccount {
    name: String,
    key: Secret,
}

/// Parts of a request that the signature covers.
pub struct AzureRequest<'a> {
    /// HTTP method.
    pub method: &'a str,
    /// Path of the URL.
    pub path: &'a str,
    /// Length of the body; 0 if there is none.
    pub length: u64,
    /// Value of `Content-MD5`, or an empty text.
    pub md5: &'a str,
    /// Value of `Date`.
    pub date: &'a str,
    /// All headers that begin with `x-ms-`, in the order of their names.
    pub headers: &'a [(&'static str, String)],
}

impl AzureAccount {
    /// Returns the account. `key` is the text that Azure shows.
    ///
    /// # Errors
    /// The key is not in base64.
    pub fn new(name: String, key: Secret) -> Result<Self, &'static str> {
        match BASE64.decode(key.expose()) {
            Ok(bytes) if !bytes.is_empty() => Ok(Self { name, key }),
            _ => Err("the key of an Azure account must be in base64, as Azure shows it"),
        }
    }

    /// Returns the name.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns the value of the header `Authorization`.
    pub fn authorization(&self, request: &AzureRequest<'_>) -> String {
        let AzureRequest { method, path, length, md5, date, headers } = request;
        let length = if *length == 0 { String::new() } else { length.to_string() };
        let headers: String = headers.iter().map(|(name, value)| format!("{name}:{value}\n")).collect();
        // The empty lines are for standard headers that are not sent.
        let text =
            format!("{method}\n\n\n{length}\n{md5}\n\n{date}\n\n\n\n\n\n{headers}/{}{path}", self.name);
        let key = BASE64.decode(self.key.expose()).unwrap_or_default();
        // HMAC accepts keys of every length.
        let signature = Hmac::<Sha256>::new_from_slice(&key).map(|hmac| hmac.chain_update(text).finalize());
        let signature = signature.map(|signature| BASE64.encode(signature.into_bytes())).unwrap_or_default();
        format!("SharedKey {}:{signature}", self.name)
    }
}
