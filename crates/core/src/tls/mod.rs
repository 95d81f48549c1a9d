//! TLS for the listeners and for all outgoing connections. No other module reads certificates.
//!
//! Invariants:
//! - The files of a listener are replaced as a whole: a connection gets a certificate with its own key. If the new files are
//!   not valid, the listeners continue with the old ones.
//! - A handshake has a time limit, so a client cannot hold a connection without sending anything.
//! - Messages name the file and the solution, never the content of a key.
//!
//! `http` and `admin` accept connections through an [`Acceptor`], and read and write a [`Socket`]. `server` loads the files
//! and looks at them again regularly. Clients get their TLS from a [`Connector`]. Connections to PostgreSQL follow the
//! rules of libpq (`database`, `chain`, `revocation`).

mod accept;
mod certificate;
mod chain;
mod client;
mod database;
mod error;
#[cfg(feature = "testing")]
pub mod fuzzing;
mod issued;
mod listeners;
mod pem;
mod private_key;
mod revocation;
mod socket;
mod verifier;

use std::sync::Arc;

use rustls::crypto::CryptoProvider;

pub use accept::Acceptor;
pub use client::ClientFiles;
pub use client::ClientTls;
pub use client::Connector;
pub use client::with_advice;
pub use database::DatabaseIdentity;
pub use database::DatabaseTls;
pub use database::DatabaseTrust;
pub use error::Error;
pub use issued::IssuedCertificate;
pub use issued::IssuedCertificates;
pub use listeners::CertificateExpiry;
pub use listeners::ListenerTls;
pub use listeners::Reload;
pub use socket::Socket;

#[expect(
    deprecated,
    reason = "ring is the provider of the whole server; it has no post-quantum key exchange"
)]
fn provider() -> Arc<CryptoProvider> {
    Arc::new(rustls::crypto::ring::default_provider())
}

#[cfg(test)]
mod tests;
