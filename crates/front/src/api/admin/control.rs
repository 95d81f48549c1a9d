//! The interface between the admin API and the server. `server` implements it with the store and the jobs;
//! tests use an implementation that records its calls.

use std::future::Future;
use std::path::PathBuf;
use std::pin::Pin;
use std::sync::Arc;

use super::error::AdminError;
use super::wire::Engines;
use super::wire::EventTarget;
use super::wire::Job;
use super::wire::NewReplicationPass;
use super::wire::NewReplicationTarget;
use super::wire::Redundancy;
use super::wire::ReplicationTarget;
use super::wire::Volume;
use crate::base::Timestamp;
use crate::base::VolumeId;
use crate::jobs::Command;
use crate::jobs::lifecycle;
use crate::ops::Service;
use crate::s3::name::BucketName;

/// Boxed future of an [`AdminBackend`] method.
pub type BackendFuture<'a, T> = Pin<Box<dyn Future<Output = Result<T, AdminError>> + 'a>>;

/// Everything that the admin API shows and changes.
pub trait AdminBackend: Send + Sync {
    /// Returns all volumes of the deployment, without [`Volume::progress`], which the listener adds.
    fn volumes(&self) -> BackendFuture<'_, Vec<Volume>>;

    /// Returns the number of copies, damaged blobs and pending repairs.
    fn redundancy(&self) -> BackendFuture<'_, Redundancy>;

    /// Returns the number of volumes that should have a metadata replica if the deployment has that many
    /// volumes.
    fn metadata_replicas_max(&self) -> usize;

    /// Returns the status of all jobs.
    fn jobs(&self) -> Result<Vec<Job>, AdminError>;

    /// Returns the time of the last step that a job has done on this server without an error.
    #[doc(hidden)]
    fn last_success_of(&self, _job: &str) -> Option<Timestamp> {
        None
    }

    /// Returns whether a job is in a step that has made no progress for minutes.
    #[doc(hidden)]
    fn is_silent(&self, _job: &str) -> bool {
        false
    }

    /// Sends a command to a job.
    fn command(&self, job: &str, command: Command) -> Result<(), AdminError>;

    /// Returns the targets of event notifications.
    fn event_targets(&self) -> BackendFuture<'_, Vec<EventTarget>>;

    /// Returns whether one of the targets that [`Self::event_targets`] has last returned has this ARN, also as its second one.
    #[doc(hidden)]
    fn has_event_target(&self, _arn: &str) -> bool {
        true
    }

    /// Puts a test message into the queue of a target.
    fn send_test_event(&self, arn: String) -> BackendFuture<'_, ()>;

    /// Runs a command about replication targets. Returns the targets that it is about.
    fn replication(&self, command: ReplicationCommand) -> BackendFuture<'_, Vec<ReplicationTarget>>;

    /// Begins to move the deployment to other engines. The job `migrate` copies the data.
    fn migrate(&self, engines: Engines) -> BackendFuture<'_, ()>;

    /// Returns the service that manages accounts, users, access keys and buckets.
    fn identities(&self) -> Result<Arc<Service>, AdminError>;

    /// Returns what lifecycle rules would do to the next keys of a bucket, or `None` if the bucket does not
    /// exist.
    fn preview_lifecycle(
        &self,
        bucket: BucketName,
        options: lifecycle::PreviewOptions,
    ) -> BackendFuture<'_, Option<lifecycle::Preview>>;

    /// Changes the volumes of the deployment. Returns the volume that was added or changed. The caller must
    /// run the future to its end, even if the client closes the connection.
    fn change(&self, change: MembershipChange) -> BackendFuture<'_, VolumeId>;
}

/// A command about replication targets.
pub enum ReplicationCommand {
    /// List all targets.
    List,
    /// Add a target, with a rule that copies to it.
    Add(Box<NewReplicationTarget>),
    /// Remove a target. `true` forces it even if changes wait for it.
    Remove(String, bool),
    /// Check whether a target can be used.
    Check(String),
    /// Begin a pass over the bucket of a target.
    Pass(String, NewReplicationPass),
}

/// A change of the volumes of the deployment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum MembershipChange {
    /// Create a volume in this directory.
    Add(PathBuf),
    /// Move all data off the volume. `true` forces it even if the remaining volumes are too few for all
    /// copies.
    Drain(VolumeId, bool),
    /// Cancel a drain.
    Undrain(VolumeId),
    /// Remove the volume. `true` forces it even if it does not respond and may have the last copy of some
    /// blobs.
    Remove(VolumeId, bool),
    /// Replace the volume with a new one in this directory.
    Replace(VolumeId, PathBuf),
}
