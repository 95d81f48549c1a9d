//! HTTP client for other servers, with limits on time and size.
//!
//! An administrator configures all URLs. Redirects are not followed, because they could lead to other
//! servers. The client of the Vault gets them, and decides.

use std::cell::RefCell;
use std::sync::Arc;
use std::sync::OnceLock;
use std::time::Duration;

use actix_web::http::StatusCode;
use actix_web::http::header;
pub(crate) use awc::Client;
use awc::Connector;
use rustls::ClientConfig;
use rustls::RootCertStore;

/// Maximum time for a response, from the DNS lookup to the last byte.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(5);

/// Maximum size of a document in bytes. The keys of an OIDC provider take a few thousand.
pub(crate) const DOCUMENT_BYTES_MAX: usize = 256 << 10;

/// HTTP client for OIDC providers and key services. It trusts the CA certificates of the system.
#[derive(Default)]
pub struct Fetcher {
    tls: OnceLock<Result<Arc<ClientConfig>, String>>,
}

impl Fetcher {
    /// Returns the settings of TLS connections.
    ///
    /// # Errors
    /// TLS cannot be set up.
    pub fn tls(&self) -> Result<Arc<ClientConfig>, String> {
        self.tls.get_or_init(tls).clone()
    }

    /// Returns the client of this thread. It keeps connections open, because key services get many requests.
    pub(crate) fn thread_client(&self) -> Result<Client, String> {
        thread_local!(static CLIENT: RefCell<Option<Client>> = const { RefCell::new(None) });
        CLIENT.with_borrow_mut(|client| match client {
            Some(client) => Ok(client.clone()),
            None => Ok(client.insert(self.client(Some(TIMEOUT))?).clone()),
        })
    }

    /// Creates a client that waits at most `timeout` for a response to begin. With `None`, the caller must
    /// set its own timeout.
    pub(crate) fn client(&self, timeout: Option<Duration>) -> Result<Client, String> {
        let connector = Connector::new().rustls_0_23(self.tls()?);
        let builder = Client::builder().connector(connector).disable_redirects();
        Ok(match timeout {
            Some(timeout) => builder.timeout(timeout).finish(),
            None => builder.disable_timeout().finish(),
        })
    }

    pub(crate) async fn get(&self, url: &str) -> Result<Vec<u8>, String> {
        let request = self.client(Some(TIMEOUT))?.get(url).insert_header((header::USER_AGENT, "Holdall"));
        let mut response = request.send().await.map_err(|error| error.to_string())?;
        if response.status() != StatusCode::OK {
            return Err(format!("the server returned {}", response.status()));
        }
        let body = response.body().limit(DOCUMENT_BYTES_MAX).await.map_err(|error| error.to_string())?;
        Ok(body.to_vec())
    }
}

/// Loads the CA certificates of the system. If there are none, no server is trusted.
#[expect(
    deprecated,
    reason = "what is read is public: it needs no key exchange that outlasts quantum computers"
)]
fn tls() -> Result<Arc<ClientConfig>, String> {
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
    if roots.is_empty() {
        tracing::warn!(
            "no CA certificates found (package ca-certificates): TLS connections to other servers will fail"
        );
    }
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    let config = ClientConfig::builder_with_provider(provider).with_safe_default_protocol_versions();
    let config = config.map_err(|error| error.to_string())?;
    Ok(Arc::new(config.with_root_certificates(roots).with_no_client_auth()))
}
