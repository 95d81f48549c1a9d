//! Encryption of stored data: [`MasterKey`] for secrets, [`DataKey`] for the bytes of objects.
//!
//! Invariants: every ciphertext is authenticated, and keys are wiped from memory when they are dropped. The module
//! is pure: callers pass the entropy. `store`, `iam` and `ops` call it. It does not depend on authentication.

mod data_key;
mod key_ring;
mod master_key;
mod sealed_body;

pub use data_key::DataKey;
pub use key_ring::KeyRing;
pub use master_key::MasterKey;
pub use master_key::UnsealError;
pub use sealed_body::BodyKey;
pub use sealed_body::Sealing;
pub use sealed_body::Tampered;
pub use sealed_body::Window;
pub use sealed_body::opened_bytes;
pub use sealed_body::sealed_bytes;
pub use sealed_body::windows;
