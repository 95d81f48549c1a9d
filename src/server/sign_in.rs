//! Connects the directory and the identity providers in the settings.

use std::sync::Arc;
use std::time::Duration;

use super::Error;
use holdall_core::config::SignInSettings;
use holdall_front::api::minio::canned_policies;
use holdall_jobs::jobs::JobControl;
use holdall_jobs::jobs::worker::Job;
use holdall_jobs::jobs::worker::Sharing;
use holdall_jobs::jobs::worker::Step;
use holdall_jobs::jobs::worker::StepFuture;
use holdall_service::iam::external::IdentitySources;
use holdall_service::iam::external::directory::DirectoryPass;
use holdall_service::ops::Service;
use holdall_store::store;

/// Pause after the directory gave no answer, as after the errors of other jobs.
const RECONNECT: Duration = Duration::from_secs(10);

/// Returns the directory and the providers. Tokens can name the policies that MinIO has built in.
pub(super) fn sources(settings: SignInSettings) -> Result<IdentitySources, Error> {
    let built_in =
        canned_policies::documents().into_iter().map(|(name, document)| (name, document.to_string()));
    let sources = IdentitySources::new(settings, built_in.collect())?;
    for (client_id, role_arn) in sources.provider_roles() {
        tracing::info!(client_id, role_arn, "clients of this identity provider must send this role");
    }
    Ok(sources)
}

/// Compares all known people with the directory, so that they lose the groups and the access that they have lost there.
pub(super) struct DirectoryJob {
    service: Arc<Service>,
    interval: Duration,
    pass: DirectoryPass,
}

impl DirectoryJob {
    /// Returns the job, if there is a directory or `openid.absence_limit`.
    pub(super) fn new(service: &Arc<Service>) -> Option<Self> {
        let interval = service.iam().directory_interval()?;
        Some(Self { service: Arc::clone(service), interval, pass: DirectoryPass::default() })
    }
}

impl Job for DirectoryJob {
    fn name(&self) -> &'static str {
        "directory"
    }

    fn pause(&self) -> Duration {
        self.interval
    }

    /// An error about one person or group lasts until an administrator acts. It must not cause pass after pass.
    fn pause_after_error(&self) -> Duration {
        if self.pass.has_ended { self.interval } else { RECONNECT }
    }

    fn sharing(&self) -> Sharing {
        Sharing::OneServer
    }

    fn reset(&mut self) {
        self.pass = DirectoryPass::default();
    }

    fn step<'a>(&'a mut self, control: &'a JobControl) -> StepFuture<'a> {
        Box::pin(async move {
            control.take_request();
            match self.service.iam().check_directory(&mut self.pass).await {
                Ok(true) => Ok(Step::Idle),
                Ok(false) => Ok(Step::Busy),
                Err(reason) => Err(store::Error::Unavailable { reason }),
            }
        })
    }
}
