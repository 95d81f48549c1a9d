//! The job that obtains and renews certificates.

use std::sync::Arc;
use std::time::Duration;

use zeroize::Zeroizing;

use super::AcmeSite;
use super::LOAD_INTERVAL;
use super::NameState;
use super::all_of;
use super::schedule;
use holdall_core::client::acme;
use holdall_core::client::acme::AcmeError;
use holdall_core::sys::timer;
use holdall_core::tls::IssuedCertificate;
use holdall_jobs::jobs::JobControl;
use holdall_jobs::jobs::worker::Job;
use holdall_jobs::jobs::worker::Sharing;
use holdall_jobs::jobs::worker::Step;
use holdall_jobs::jobs::worker::StepFuture;
use holdall_store::store::Error;
use holdall_store::store::Store;
use holdall_store::store::certificates::CertificateRows;
use holdall_store::store::certificates::OrderHistory;
use holdall_store::store::certificates::StoredCertificate;

const PAUSE: Duration = Duration::from_secs(10);

/// Maximum time for one order.
const ORDER_MAX: Duration = Duration::from_secs(120);

/// Characters of an error of the authority that are kept.
const ERROR_CHARS_MAX: usize = 1000;

/// Orders the certificates that are missing or due. It fails for as long as one is.
pub(in crate::server) struct AcmeJob {
    pub(in crate::server) site: AcmeSite,
    pub(in crate::server) store: Arc<Store>,
}

impl AcmeJob {
    /// A request of the operator ends the pause of the orders that are due.
    async fn pass(&self, is_requested: bool) -> Result<(), Error> {
        let is_primary = self.store.role().current().await?.is_primary();
        let mut problems = Vec::new();
        for rows in self.names() {
            let problem = self.keep_current(rows, is_primary, is_requested).await;
            problems.extend(problem.unwrap_or_else(|error| Some(format!("{}: {error}", rows.name))));
        }
        all_of(&problems)
    }

    fn names(&self) -> impl Iterator<Item = CertificateRows<'_>> {
        self.site.settings.names.iter().map(|name| CertificateRows { store: &self.store, name })
    }

    fn is_due(&self, state: &NameState, is_primary: bool) -> bool {
        let now = self.store.now();
        let is_fresh =
            |validity| schedule::is_valid(&validity, now) && now < schedule::renewal(&validity, is_primary);
        state.is_withdrawn || !state.validity(&self.site.settings.directory).is_some_and(is_fresh)
    }

    /// Returns whether the account key is that of another authority, or older than the key of the deployment.
    fn needs_account(&self, rows: CertificateRows<'_>, orders: &OrderHistory) -> bool {
        orders.directory != self.site.settings.directory || orders.deployment_key != rows.deployment_key()
    }

    /// Returns the reason why a name is still due.
    async fn keep_current(
        &self,
        rows: CertificateRows<'_>,
        is_primary: bool,
        is_requested: bool,
    ) -> Result<Option<String>, Error> {
        let (directory, name, mut state) =
            (&self.site.settings.directory, rows.name, self.site.load_name(rows).await?);
        let may_order = is_requested
            || self.needs_account(rows, &state.orders)
            || schedule::may_order(&state.orders, state.validity(directory).as_ref(), self.store.now());
        if may_order && self.is_due(&state, is_primary) {
            if !is_requested && self.store.holds().awaits_adoption().await? {
                return Ok(Some(format!(
                    "the order for {name} is held; run `holdall adopt`, or `holdall job start acme` for this order only"
                )));
            }
            self.attempt(rows, state).await?;
            state = self.site.load_name(rows).await?;
        }
        if let Some((current, _)) = &state.current
            && is_primary
            && state.published.as_ref() != Some(current)
        {
            rows.publish(current).await?;
        }
        Ok(self.is_due(&state, is_primary).then(|| match state.orders.failures {
            0 => format!("the new certificate of {name} is not yet valid, or already due for renewal; check the clock, then run `holdall job start acme`"),
            _ => format!(
                "no new certificate for {name} from {directory}: {} (`holdall job start acme` tries again now)",
                state.orders.last_error
            ),
        }))
    }

    /// Places one order, and records its outcome. It first counts as failed, so a server that keeps crashing pauses too.
    async fn attempt(
        &self,
        rows: CertificateRows<'_>,
        NameState { mut orders, current, .. }: NameState,
    ) -> Result<(), Error> {
        if self.needs_account(rows, &orders) {
            orders.deployment_key = rows.deployment_key();
            let key = acme::new_account_key().map_err(|error| Error::internal("ACME", error.to_string()))?;
            (orders.directory, orders.account_key, orders.failures) =
                (self.site.settings.directory.clone(), key.into(), 0);
        }
        (orders.ordered, orders.failures) = (Some(self.store.now()), orders.failures.saturating_add(1));
        (orders.challenge, orders.last_error) = (None, "the order was interrupted".to_owned());
        rows.set_orders(&orders).await?;
        let late = |_| Err(AcmeError::Other("the authority did not finish the order in time".into()));
        let ordered = timer::timeout(ORDER_MAX, self.order(rows, &orders)).await.unwrap_or_else(late);
        match ordered.and_then(|pem| self.successor(rows, pem, current)) {
            Ok(certificate) => {
                tracing::info!(name = rows.name, authority = orders.directory, "obtained a certificate");
                (orders.certificate, orders.failures) = (Some(certificate), 0);
            }
            Err(error) => {
                orders.last_error =
                    error.to_string().replace(char::is_control, " ").chars().take(ERROR_CHARS_MAX).collect();
            }
        }
        rows.set_orders(&orders).await
    }

    async fn order(
        &self,
        rows: CertificateRows<'_>,
        orders: &OrderHistory,
    ) -> Result<Zeroizing<String>, AcmeError> {
        let present = async |digest| {
            let presented =
                self.present(rows, OrderHistory { challenge: Some(digest), ..orders.clone() }).await;
            presented.map_err(|error| AcmeError::Other(error.to_string().into()))
        };
        let order = || acme::order(&orders.directory, &orders.account_key, rows.name, &present);
        match order().await {
            Err(error) if acme::is_bad_nonce(&error) => order().await,
            outcome => outcome,
        }
    }

    /// Accepts a new certificate, unless clients would refuse it while they accept the current one.
    fn successor(
        &self,
        rows: CertificateRows<'_>,
        pem: Zeroizing<String>,
        current: Option<(StoredCertificate, IssuedCertificate)>,
    ) -> Result<StoredCertificate, AcmeError> {
        let new =
            IssuedCertificate::parse(rows.name, &pem).map_err(|error| AcmeError::Other(error.into()))?;
        let (now, (stored, old)) = (self.store.now(), current.unzip());
        let is_valid = |certificate| schedule::is_valid(&schedule::validity(&certificate), now);
        if old.is_some_and(is_valid) && !is_valid(new) {
            return Err(AcmeError::Other("the new certificate is not valid now; check the clock".into()));
        }
        let obtained = stored.map_or(now, |old| now.max(old.superseded_at()));
        Ok(StoredCertificate {
            directory: self.site.settings.directory.clone(),
            obtained,
            deployment_key: rows.deployment_key(),
            pem,
        })
    }

    /// Stores a challenge, and gives the other servers time to read it, because the authority can reach any of them.
    async fn present(&self, rows: CertificateRows<'_>, orders: OrderHistory) -> Result<(), Error> {
        rows.set_orders(&orders).await?;
        self.site.load_name(rows).await?;
        if self.store.engines().servers().await?.len() > 1 {
            timer::sleep(3 * LOAD_INTERVAL).await;
        }
        Ok(())
    }
}

impl Job for AcmeJob {
    fn name(&self) -> &'static str {
        "acme"
    }

    fn pause(&self) -> Duration {
        PAUSE
    }

    fn sharing(&self) -> Sharing {
        Sharing::OneServer
    }

    fn step<'a>(&'a mut self, control: &'a JobControl) -> StepFuture<'a> {
        Box::pin(async { self.pass(control.take_request()).await.map(|()| Step::Idle) })
    }
}
