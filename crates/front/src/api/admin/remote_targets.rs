//! Replication targets for MinIO's client, which adds them through the S3 listener.

use std::sync::Arc;

use super::replication_control::ReplicationControl;
use crate::api::admin::AdminError;
use crate::api::admin::AdminErrorKind;
use crate::api::admin::ReplicationCommand;
use crate::api::admin::wire;
use crate::api::minio::NewRemoteTarget;
use crate::api::minio::RemoteTargets;
use crate::api::minio::ReplicationProgress;
use crate::api::minio::TargetFuture;
use crate::api::minio::TargetProgress;
use crate::client::uses_own_credentials;
use crate::ops::Error;
use crate::ops::Service;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::store::Store;
use crate::store::records::ReplicationTarget;
use crate::store::skipped_queue;

/// The replication targets of a running server.
pub struct ServerTargets {
    pub store: Arc<Store>,
    pub service: Arc<Service>,
    pub control: ReplicationControl,
}

impl RemoteTargets for ServerTargets {
    fn list(&self) -> TargetFuture<'_, Vec<ReplicationTarget>> {
        Box::pin(async {
            let targets = self.store.job_state().replication_targets().await;
            let targets = targets.map_err(|error| error_of(&error.into()))?;
            Ok(targets.into_iter().map(|target| target.record).collect())
        })
    }

    fn add(&self, new: NewRemoteTarget) -> TargetFuture<'_, ReplicationTarget> {
        // Users of any account can add targets here. The credentials of the server are for its administrator only.
        if uses_own_credentials(&new.access_key, &new.secret_key) {
            let message = "The target needs a secret key. Only `holdall replication add` can use the server's credentials.";
            return Box::pin(async move { Err(Error::with(ErrorCode::InvalidRequest, message)) });
        }
        let new = wire::NewReplicationTarget {
            bucket: new.bucket.to_string(),
            url: new.url,
            access_key: new.access_key,
            secret_key: new.secret_key.expose().to_owned(),
            region: new.region,
            prefix: None,
            deletes: false,
            new_only: false,
        };
        Box::pin(async move {
            let added = self.control.add_target(&self.store, &self.service, &new).await;
            added.map_err(|error| error_of(&error))
        })
    }

    fn remove(&self, id: String) -> TargetFuture<'_, ()> {
        Box::pin(async move {
            let command = ReplicationCommand::Remove(id, false);
            let removed = self.control.run(&self.store, &self.service, command).await;
            removed.map(drop).map_err(|error| error_of(&error))
        })
    }
}

impl ReplicationProgress for ServerTargets {
    fn of_bucket<'a>(&'a self, bucket: &'a BucketName) -> TargetFuture<'a, Vec<TargetProgress>> {
        Box::pin(async move {
            let (jobs, mut all) = (self.store.job_state(), Vec::new());
            for target in self.list().await?.into_iter().filter(|target| target.bucket == bucket.as_str()) {
                let target =
                    self.control.document(&self.store, target).await.map_err(|error| error_of(&error))?;
                let (skipped, _) = jobs.waiting_events(&[skipped_queue(&target.arn)]).await?;
                all.push(TargetProgress {
                    is_online: target.last_error.is_none(),
                    copied: (target.copied, target.copied_bytes),
                    waiting: (target.waiting, target.waiting_bytes),
                    failed: target.refused + skipped as u64,
                    last_copied: target.last_copied,
                    arn: target.arn,
                });
            }
            Ok(all)
        })
    }
}

/// Clients repeat a request after a status such as 503, although the other server will not answer then either.
fn error_of(error: &AdminError) -> Error {
    match error.kind() {
        AdminErrorKind::Internal => Error::new(ErrorCode::InternalError),
        _ => Error::with(ErrorCode::InvalidRequest, error.message().to_owned()),
    }
}
