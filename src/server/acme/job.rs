//! The job that obtains and renews certificates.

use std::sync::Arc;
use std::time::Duration;

use super::AcmeSite;
use super::LOAD_INTERVAL;
use super::NameState;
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
    async fn keep_current(&self, rows: CertificateRows<'_>, is_requested: bool) -> Result<(), Error> {
        let is_primary = self.store.role().current().await?.is_primary();
        let renewed = self.renew_if_due(rows, is_primary, is_requested).await;
        let NameState { published, current, .. } = self.site.load_name(rows).await?;
        if let Some((current, _)) =
            current.filter(|(current, _)| is_primary && published.as_ref() != Some(current))
        {
            rows.publish(&current).await?;
        }
        renewed
    }

    async fn renew_if_due(
        &self,
        rows: CertificateRows<'_>,
        is_primary: bool,
        is_requested: bool,
    ) -> Result<(), Error> {
        let NameState { mut orders, current, .. } = self.site.load_name(rows).await?;
        let (directory, now) = (&self.site.settings.directory, self.store.now());
        let current = current.filter(|(stored, _)| stored.directory == *directory);
        let validity = current.map(|(_, parsed)| parsed.valid_from..parsed.expiry.valid_until);
        if validity.as_ref().is_some_and(|validity| now < schedule::renewal(validity, is_primary)) {
            return Ok(());
        }
        if orders.directory != *directory {
            let key = acme::new_account_key().map_err(|error| Error::internal("ACME", error.to_string()))?;
            let (directory, account_key, certificate) = (directory.clone(), key.into(), orders.certificate);
            orders = OrderHistory { directory, account_key, certificate, ..OrderHistory::default() };
        }
        if is_requested || schedule::may_order(&orders, validity.as_ref(), now) {
            self.attempt(rows, &mut orders).await?;
            if orders.failures == 0 {
                return Ok(());
            }
        }
        Err(Error::internal(
            "ACME",
            match orders.failures {
                0 => format!(
                    "the new certificate of {} is already due for renewal; check the clock",
                    rows.name
                ),
                _ => format!(
                    "no new certificate for {} from {directory}: {}; `holdall job start acme` tries again now",
                    rows.name, orders.last_error
                ),
            },
        ))
    }

    /// Places one order, and records its outcome. It first counts as failed, so a server that keeps crashing pauses too.
    async fn attempt(&self, rows: CertificateRows<'_>, orders: &mut OrderHistory) -> Result<(), Error> {
        (orders.ordered, orders.failures) = (Some(self.store.now()), orders.failures.saturating_add(1));
        (orders.challenge, orders.last_error) = (None, "the order was interrupted".to_owned());
        rows.set_orders(orders).await?;
        let late = |_| Err(AcmeError::Other("the authority did not finish the order in time".into()));
        match timer::timeout(ORDER_MAX, self.order(rows, orders)).await.unwrap_or_else(late) {
            Ok(certificate) => {
                tracing::info!(name = rows.name, authority = orders.directory, "obtained a certificate");
                (orders.certificate, orders.failures, orders.last_error) =
                    (Some(certificate), 0, String::new());
            }
            Err(error) => {
                orders.last_error =
                    error.to_string().replace(char::is_control, " ").chars().take(ERROR_CHARS_MAX).collect();
            }
        }
        rows.set_orders(orders).await
    }

    async fn order(
        &self,
        rows: CertificateRows<'_>,
        orders: &OrderHistory,
    ) -> Result<StoredCertificate, AcmeError> {
        let present = async |digest| {
            let presented =
                self.present(rows, OrderHistory { challenge: Some(digest), ..orders.clone() }).await;
            presented.map_err(|error| AcmeError::Other(error.to_string().into()))
        };
        let order = || acme::order(&orders.directory, &orders.account_key, rows.name, &present);
        let pem = match order().await {
            Err(error) if acme::is_bad_nonce(&error) => order().await?,
            outcome => outcome?,
        };
        IssuedCertificate::parse(rows.name, &pem).map_err(|error| AcmeError::Other(error.into()))?;
        Ok(StoredCertificate { directory: orders.directory.clone(), pem })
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
        Box::pin(async move {
            let (is_requested, mut outcome) = (control.take_request(), Ok(()));
            for name in &self.site.settings.names {
                let rows = CertificateRows { store: &self.store, name };
                outcome = outcome.and(self.keep_current(rows, is_requested).await);
            }
            outcome.map(|()| Step::Idle)
        })
    }
}
