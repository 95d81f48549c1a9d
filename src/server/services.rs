//! Jobs that check the other servers that requests depend on. Operators see a failure in
//! the status before a client meets it.

use std::sync::Arc;
use std::time::Duration;

use holdall_core::client::S3Endpoint;
use holdall_core::client::configured_credentials;
use holdall_core::client::storage::s3::BucketClient;
use holdall_core::client::storage::s3::RemoteBucket;
use holdall_core::config;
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

/// Returns the archive, if the settings name one. `class` is the storage class of the objects there.
pub(crate) fn archive(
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
