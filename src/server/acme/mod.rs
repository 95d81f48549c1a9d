//! Certificates by ACME. One server of a site orders them, and all servers read them and the challenges from rows.
//!
//! ```text
//!   job acme ─▶ challenge, then certificate ─▶ rows ─▶ job certificates of each server ─▶ listeners ◀─ authority, clients
//! ```

mod job;
mod schedule;

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use holdall_core::base::Timestamp;
use holdall_core::config::acme::AcmeSettings;
use holdall_core::tls::IssuedCertificate;
use holdall_core::tls::IssuedCertificates;
use holdall_store::store::Error;
use holdall_store::store::Store;
use holdall_store::store::certificates::CertificateRows;
use holdall_store::store::certificates::OrderHistory;
use holdall_store::store::certificates::StoredCertificate;

pub(super) use job::AcmeJob;

/// Time between two reads of the rows.
pub(super) const LOAD_INTERVAL: Duration = Duration::from_secs(2);

/// The names of a server, and what its listeners present for them.
#[derive(Clone)]
pub(super) struct AcmeSite {
    pub(super) settings: AcmeSettings,
    pub(super) served: Arc<IssuedCertificates>,
}

/// The rows of one name.
struct NameState {
    orders: OrderHistory,
    published: Option<StoredCertificate>,
    /// The newest certificate. One of another authority is used only until the configured one has issued one.
    current: Option<(StoredCertificate, IssuedCertificate)>,
    /// `true` if the holder of a retired key of the deployment may know the key of that certificate.
    is_withdrawn: bool,
}

impl NameState {
    /// Returns the lifetime of the current certificate, if this authority has issued it.
    fn validity(&self, directory: &str) -> Option<Range<Timestamp>> {
        let (stored, parsed) = self.current.as_ref()?;
        (stored.directory == directory).then(|| schedule::validity(parsed))
    }
}

impl AcmeSite {
    /// Gives the listeners the stored certificates and challenges. Fails if a name has no certificate, or a withdrawn one.
    pub(super) async fn load(&self, store: &Store) -> Result<(), Error> {
        let mut missing = Vec::new();
        for name in &self.settings.names {
            match self.load_name(CertificateRows { store, name }).await {
                Ok(state) if state.is_withdrawn => {
                    missing.push(format!("the key of {name} is not replaced yet"))
                }
                Ok(NameState { current: Some(_), .. }) => {}
                Ok(_) => missing.push(format!("{name} has no certificate yet")),
                Err(error) => missing.push(format!("{name}: {error}")),
            }
        }
        all_of(&missing)
    }

    async fn load_name(&self, rows: CertificateRows<'_>) -> Result<NameState, Error> {
        let (published, orders) = (rows.published().await?, rows.orders().await?);
        let parse = |stored: &StoredCertificate| {
            Some((stored.clone(), IssuedCertificate::parse(rows.name, &stored.pem).ok()?))
        };
        let is_withdrawn = |stored: &StoredCertificate| stored.deployment_key != rows.deployment_key();
        let current =
            published.iter().chain(&orders.certificate).filter_map(parse).max_by_key(|(stored, _)| {
                (!is_withdrawn(stored), stored.directory == self.settings.directory, stored.obtained)
            });
        let served =
            self.served.set(rows.name, current.as_ref().map(|(_, parsed)| parsed.clone()), orders.challenge);
        served.map_err(|error| Error::internal("ACME", error.to_string()))?;
        let is_withdrawn = current.as_ref().is_some_and(|(stored, _)| is_withdrawn(stored));
        Ok(NameState { orders, published, current, is_withdrawn })
    }
}

/// Reports the problems of all names, so that one does not hide the others.
fn all_of(problems: &[String]) -> Result<(), Error> {
    if problems.is_empty() { Ok(()) } else { Err(Error::internal("ACME", problems.join("; "))) }
}
