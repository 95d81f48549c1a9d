//! TLS to the database, with the meaning of libpq: `sslmode=verify-full` verifies the certificate, and
//! `sslmode=require` only encrypts. With a password, SCRAM then still binds the login to the certificate, so
//! nobody in between can use it.

use tokio_postgres_rustls::MakeRustlsConnect;

use crate::meta::Error;
use crate::tls::Connector;

/// Returns a connector with the outgoing settings.
pub(super) fn connector(is_verified: bool) -> Result<MakeRustlsConnect, Error> {
    let connector = if is_verified { Connector::outgoing() } else { Connector::unverified() };
    let connector = connector.map_err(|error| Error::database("open", "TLS", &error.to_string()))?;
    Ok(MakeRustlsConnect::new(connector.0.as_ref().clone()))
}
