//! Secret access keys, protected from logs and from reads of freed memory.

use std::sync::Arc;

use subtle::ConstantTimeEq as _;
use zeroize::Zeroizing;

/// A secret access key. It has neither `Debug` nor `Display`, its memory is overwritten when the last copy is
/// dropped, and it is compared in constant time.
#[derive(Clone)]
pub struct Secret(Arc<Zeroizing<String>>);

impl Secret {
    /// Wraps a secret.
    pub fn new(secret: String) -> Self {
        Self(Arc::new(Zeroizing::new(secret)))
    }

    /// Returns whether both secrets are equal. The duration depends only on their lengths.
    pub fn matches(&self, other: &Secret) -> bool {
        // Copies of the same secret share its memory.
        Arc::ptr_eq(&self.0, &other.0) || self.0.as_bytes().ct_eq(other.0.as_bytes()).into()
    }

    /// Returns the plain secret, to derive keys and to write the credentials file. Never log this value.
    pub fn expose(&self) -> &str {
        &self.0
    }
}
