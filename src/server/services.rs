//! Jobs that check what requests depend on: other servers, and the certificates of the listeners. Operators see a failure in
//! the status before a client meets it.

use std::sync::Arc;
use std::time::Duration;

use holdall_core::client::S3Endpoint;
use holdall_core::client::configured_credentials;
use holdall_core::client::storage::s3::BucketClient;
use holdall_core::client::storage::s3::RemoteBucket;
use holdall_core::config;
use holdall_core::s3::date;
use holdall_core::sys::clock::Clock;
use holdall_core::sys::metrics::Metrics;
use holdall_core::tls::ListenerTls;
use holdall_core::tls::Reload;
use holdall_jobs::jobs::JobControl;
use holdall_jobs::jobs::worker::Job;
use holdall_jobs::jobs::worker::Step;
use holdall_jobs::jobs::worker::StepFuture;
use holdall_service::ops::Service;
use holdall_service::ops::old_server::OldServerClient;
use holdall_service::ops::old_server::OldServerTransport;
use holdall_store::store::ArchiveTier;
use holdall_store::store::Error;
use holdall_store::store::Machine;

/// Time between two checks.
const PAUSE: Duration = Duration::from_secs(10);

/// Checks another server that requests depend on.
pub(super) struct DependencyJob(pub(super) Dependency, pub(super) Arc<Service>);

/// Subject of a [`DependencyJob`].
pub(super) enum Dependency {
    /// The Vault seals data keys. The job also renews its token.
    Vault,
    /// The keys of the identity providers can be read.
    IdentityProviders,
    /// The source of an import answers.
    ImportSource,
}

/// Lets the listeners use new certificates when their files change, and checks that none of them ends soon.
pub(super) struct CertificateJob {
    tls: Arc<ListenerTls>,
    clock: Arc<dyn Clock>,
    metrics: Arc<Metrics>,
}

impl CertificateJob {
    /// Name of the job.
    pub(super) const NAME: &'static str = "certificates";

    pub(super) fn new(tls: Arc<ListenerTls>, machine: &Machine) -> Self {
        Self { tls, clock: Arc::clone(&machine.clock), metrics: Arc::clone(&machine.metrics) }
    }

    fn check(&self, is_requested: bool) -> Result<(), String> {
        let reloaded = self.tls.reload();
        let expiries = self.tls.expiries();
        let ends = expiries.iter().map(|one| (one.path.display().to_string(), one.valid_until.as_secs()));
        self.metrics.certificates(&ends.collect::<Vec<_>>());
        match reloaded.map_err(|error| format!("{error}; the previous certificate stays in use"))? {
            Reload::Changed => tracing::info!("new connections use the new certificate files"),
            Reload::Unchanged if is_requested => tracing::info!("the certificate files have not changed"),
            Reload::Unchanged => {}
        }
        let now = self.clock.now();
        let Some(due) = expiries.iter().find(|one| one.renewal_due <= now) else { return Ok(()) };
        let tense = if due.valid_until <= now { "expired" } else { "expires" };
        let (path, date) = (due.path.display(), date::http(due.valid_until));
        Err(format!("the certificate {path} {tense} on {date}; renew it"))
    }
}

/// Returns the archive, if the settings name one. `class` is the storage class of the objects there.
pub(super) fn archive(
    settings: &config::Archive,
    class: Option<&str>,
    machine: &Machine,
) -> Option<ArchiveTier> {
    let config::Archive { endpoint, bucket, prefix, region, access_key, secret_key, storage_classes } =
        settings.clone();
    let credentials = configured_credentials(access_key, secret_key, region)?;
    let bucket = RemoteBucket { endpoint: endpoint?, bucket: bucket?, prefix, credentials };
    let remote = BucketClient::new(bucket, Arc::clone(&machine.clock)).with_storage_class(class);
    Some(ArchiveTier { remote: Arc::new(remote), storage_classes })
}

/// Returns the client of the source of an import, if the settings name one.
pub(super) fn old_server(settings: &config::Import, machine: &Machine) -> Option<Arc<dyn OldServerClient>> {
    let config::Import { source, region, access_key, secret_key } = settings.clone();
    let credentials = configured_credentials(access_key, secret_key, region)?;
    let connection = S3Endpoint { endpoint: source?, credentials };
    Some(Arc::new(OldServerTransport::new(connection, Arc::clone(&machine.clock))))
}

impl Job for DependencyJob {
    fn name(&self) -> &'static str {
        match self.0 {
            Dependency::Vault => "vault",
            Dependency::IdentityProviders => "identity-providers",
            Dependency::ImportSource => "old-server",
        }
    }

    fn pause(&self) -> Duration {
        PAUSE
    }

    fn step<'a>(&'a mut self, _control: &'a JobControl) -> StepFuture<'a> {
        Box::pin(async move {
            let checked = match self.0 {
                Dependency::Vault => self.1.check_key_service().await.map_err(|error| error.to_string()),
                Dependency::IdentityProviders => self.1.iam().check_providers().await,
                Dependency::ImportSource => self.1.check_old_server().await,
            };
            checked.map(|()| Step::Idle).map_err(|reason| Error::Unavailable { reason })
        })
    }
}

impl Job for CertificateJob {
    fn name(&self) -> &'static str {
        Self::NAME
    }

    fn pause(&self) -> Duration {
        PAUSE
    }

    fn step<'a>(&'a mut self, control: &'a JobControl) -> StepFuture<'a> {
        let checked = self.check(control.take_request());
        Box::pin(async { checked.map(|()| Step::Idle).map_err(|reason| Error::internal("TLS", reason)) })
    }
}
