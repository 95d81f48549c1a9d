//! The certificates of the listeners, from files or by ACME, and the job that keeps the listeners up to date.

use std::sync::Arc;
use std::time::Duration;

use super::acme::AcmeJob;
use super::acme::AcmeSite;
use super::acme::LOAD_INTERVAL;
use holdall_core::config::Config;
use holdall_core::s3::date;
use holdall_core::tls::ListenerTls;
use holdall_core::tls::Reload;
use holdall_jobs::jobs::JobControl;
use holdall_jobs::jobs::worker::Job;
use holdall_jobs::jobs::worker::Step;
use holdall_jobs::jobs::worker::StepFuture;
use holdall_store::store::Error;
use holdall_store::store::Store;

/// Log target that release 0.2.0 gave these messages. Operators filter by it.
const RELEASED_TARGET: &str = "holdall::server::services";

/// Time between two reads of the files.
const PAUSE: Duration = Duration::from_secs(10);

/// The TLS of the listeners, and the source of its certificates.
#[derive(Clone)]
pub(super) struct CertificateSource {
    pub(super) tls: Arc<ListenerTls>,
    /// `None` for files.
    acme: Option<AcmeSite>,
}

impl CertificateSource {
    /// Returns `None` for plain HTTP.
    pub(super) fn of(config: &Config) -> Result<Option<Self>, super::Error> {
        let Some(settings) = config.acme() else {
            return Ok(ListenerTls::load(&config.tls)?.map(|tls| Self { tls, acme: None }));
        };
        let (tls, served) = ListenerTls::with_acme(settings.names[0].clone())?;
        Ok(Some(Self { tls, acme: Some(AcmeSite { settings, served }) }))
    }

    /// Reads the certificates that the deployment stores.
    pub(super) async fn load_stored(&self, store: &Store) -> Result<(), Error> {
        let Some(site) = &self.acme else { return Ok(()) };
        site.load(store).await
    }

    pub(super) fn jobs(self, store: &Arc<Store>) -> Vec<Box<dyn Job>> {
        let orders = self
            .acme
            .clone()
            .map(|site| Box::new(AcmeJob { site, store: Arc::clone(store) }) as Box<dyn Job>);
        orders
            .into_iter()
            .chain([Box::new(CertificateJob { source: self, store: Arc::clone(store) }) as _])
            .collect()
    }
}

/// Lets the listeners use new certificates, and checks that none of them expires soon.
pub(super) struct CertificateJob {
    source: CertificateSource,
    store: Arc<Store>,
}

impl CertificateJob {
    /// Name of the job.
    pub(super) const NAME: &'static str = "certificates";

    fn check(&self, is_requested: bool) -> Result<(), String> {
        let reloaded = self.source.tls.reload();
        let expiries = self.source.tls.expiries();
        let ends = expiries.iter().map(|one| (one.path.display().to_string(), one.valid_until.as_secs()));
        self.store.metrics().certificates(&ends.collect::<Vec<_>>());
        match reloaded.map_err(|error| format!("{error}; the previous certificate stays in use"))? {
            Reload::Changed => {
                tracing::info!(target: RELEASED_TARGET, "new connections use the new certificate files");
            }
            Reload::Unchanged if is_requested && self.source.acme.is_none() => {
                tracing::info!(target: RELEASED_TARGET, "the certificate files have not changed")
            }
            Reload::Unchanged => {}
        }
        let now = self.store.now();
        let Some(due) = expiries.iter().find(|one| one.renewal_due <= now) else { return Ok(()) };
        let tense = if due.valid_until <= now { "expired" } else { "expires" };
        let (path, date) = (due.path.display(), date::http(due.valid_until));
        Err(format!("the certificate {path} {tense} on {date}; renew it"))
    }
}

impl Job for CertificateJob {
    fn name(&self) -> &'static str {
        Self::NAME
    }

    fn pause(&self) -> Duration {
        if self.source.acme.is_some() { LOAD_INTERVAL } else { PAUSE }
    }

    fn pause_after_error(&self) -> Duration {
        self.pause()
    }

    fn step<'a>(&'a mut self, control: &'a JobControl) -> StepFuture<'a> {
        Box::pin(async move {
            let loaded = self.source.load_stored(&self.store).await;
            self.check(control.take_request()).map_err(|reason| Error::internal("TLS", reason))?;
            loaded.map(|()| Step::Idle)
        })
    }
}
