//! A fake server that records its calls.

use std::path::Path;
use std::sync::Arc;

use parking_lot::Mutex;

use super::ACCESS_KEY;
use super::SECRET_KEY;
use crate::api::admin::AdminBackend;
use crate::api::admin::AdminError;
use crate::api::admin::AdminErrorKind;
use crate::api::admin::BackendFuture;
use crate::api::admin::MembershipChange;
use crate::api::admin::ReplicationCommand;
use crate::api::admin::wire;
use crate::auth::CredentialError;
use crate::auth::CredentialProvider;
use crate::auth::ResolvedCredentials;
use crate::auth::Secret;
use crate::base::Caller;
use crate::base::Identity;
use crate::base::VolumeId;
use crate::jobs::Command;
use crate::jobs::lifecycle;
use crate::ops::Service;
use crate::s3::name::BucketName;

/// Credentials of the root user, the only ones that are valid.
pub struct OneKey;

impl CredentialProvider for OneKey {
    fn find(&self, access_key: &str, _: Option<&str>) -> Result<ResolvedCredentials, CredentialError> {
        let secret = Secret::new(SECRET_KEY.to_owned());
        let identity = Identity::Authenticated(Arc::new(Caller::main_root(ACCESS_KEY)));
        if access_key == ACCESS_KEY {
            Ok(ResolvedCredentials { secret, identity })
        } else {
            Err(CredentialError::InvalidAccessKeyId)
        }
    }
}

/// A server with fake volumes and jobs.
pub struct Fake {
    pub volumes: Mutex<Vec<wire::Volume>>,
    pub jobs: Mutex<Vec<wire::Job>>,
    pub redundancy: Mutex<wire::Redundancy>,
    pub event_targets: Mutex<Vec<wire::EventTarget>>,
    pub replication_targets: Mutex<Vec<wire::ReplicationTarget>>,
    pub changes: Mutex<Vec<MembershipChange>>,
    pub commands: Mutex<Vec<(String, Command)>>,
    /// Error that the next change returns.
    pub refusal: Mutex<Option<AdminError>>,
    /// Accounts and users, for tests that need them. They require a store.
    pub identities: Mutex<Option<Arc<Service>>>,
}

impl Default for Fake {
    fn default() -> Self {
        Self {
            volumes: Mutex::new(
                (1..=3).map(|number| volume(number, &format!("/mnt/disk{number}"))).collect(),
            ),
            jobs: Mutex::new(["scrub", "repair", "rebalance"].map(job).to_vec()),
            redundancy: Mutex::new(redundancy()),
            event_targets: Mutex::default(),
            replication_targets: Mutex::default(),
            changes: Mutex::default(),
            commands: Mutex::default(),
            refusal: Mutex::default(),
            identities: Mutex::default(),
        }
    }
}

pub fn id(number: u8) -> VolumeId {
    VolumeId::from_bytes([number; 16])
}

pub fn volume(number: u8, path: &str) -> wire::Volume {
    wire::Volume {
        id: id(number).to_string(),
        path: path.to_owned(),
        state: "active".to_owned(),
        health: "healthy".to_owned(),
        since: Some("2026-01-01T00:00:00.000Z".to_owned()),
        reason: None,
        replaced_elsewhere: false,
        capacity_bytes: 1 << 40,
        available_bytes: Some(1 << 39),
        metadata: Some(replica(if number == 1 { "leader" } else { "follower" })),
        progress: None,
    }
}

pub fn replica(role: &str) -> wire::Replica {
    wire::Replica {
        role: role.to_owned(),
        voter: true,
        commit: 7,
        behind: None,
        done_bytes: None,
        total_bytes: None,
        reason: None,
    }
}

pub fn job(name: &str) -> wire::Job {
    wire::Job {
        name: name.to_owned(),
        state: "idle".to_owned(),
        rate_bytes_per_second: 0,
        done_bytes: 0,
        total_bytes: 0,
        done_items: 0,
        total_items: 0,
        started: None,
        eta_seconds: None,
        last_finished: None,
        last_error: None,
    }
}

pub fn redundancy() -> wire::Redundancy {
    wire::Redundancy {
        replicas: 3,
        blobs_by_copies: Some(vec![0, 0, 0, 12]),
        queued: 0,
        queue_by_missing: Vec::new(),
        lost: 0,
        misplaced_copies: 0,
        quarantined_files: 0,
        last_census: Some("2026-01-31T11:00:00.000Z".to_owned()),
        last_scrub: Some(wire::Scrub {
            began: "2026-01-30T00:00:00.000Z".to_owned(),
            ended: "2026-01-30T01:00:00.000Z".to_owned(),
            files: 36,
            bytes: 36 << 20,
            bad: 0,
            unread: 0,
        }),
    }
}

impl Fake {
    fn set(&self, id: VolumeId, set: impl FnOnce(&mut wire::Volume)) -> Result<VolumeId, AdminError> {
        let mut volumes = self.volumes.lock();
        let found = volumes.iter_mut().find(|volume| volume.id == id.to_string());
        found.map(set).ok_or_else(|| AdminError::new(AdminErrorKind::Unknown, "there is no such volume"))?;
        Ok(id)
    }

    fn add(&self, path: &Path) -> VolumeId {
        let mut volumes = self.volumes.lock();
        let number = volumes.len() as u8 + 1;
        volumes.push(volume(number, path.to_str().unwrap()));
        id(number)
    }

    fn apply(&self, change: MembershipChange) -> Result<VolumeId, AdminError> {
        self.changes.lock().push(change.clone());
        if let Some(refusal) = self.refusal.lock().take() {
            return Err(refusal);
        }
        match change {
            MembershipChange::Add(path) => Ok(self.add(&path)),
            MembershipChange::Drain(id, _) => self.set(id, |volume| "draining".clone_into(&mut volume.state)),
            MembershipChange::Undrain(id) => self.set(id, |volume| "active".clone_into(&mut volume.state)),
            MembershipChange::Remove(id, _) => {
                self.volumes.lock().retain(|volume| volume.id != id.to_string());
                Ok(id)
            }
            MembershipChange::Replace(id, path) => {
                self.volumes.lock().retain(|volume| volume.id != id.to_string());
                Ok(self.add(&path))
            }
        }
    }
}

impl AdminBackend for Fake {
    fn volumes(&self) -> BackendFuture<'_, Vec<wire::Volume>> {
        Box::pin(async { Ok(self.volumes.lock().clone()) })
    }

    fn redundancy(&self) -> BackendFuture<'_, wire::Redundancy> {
        Box::pin(async { Ok(self.redundancy.lock().clone()) })
    }

    fn metadata_replicas_max(&self) -> usize {
        3
    }

    fn jobs(&self) -> Result<Vec<wire::Job>, AdminError> {
        Ok(self.jobs.lock().clone())
    }

    fn command(&self, job: &str, command: Command) -> Result<(), AdminError> {
        self.commands.lock().push((job.to_owned(), command));
        Ok(())
    }

    fn event_targets(&self) -> BackendFuture<'_, Vec<wire::EventTarget>> {
        Box::pin(async { Ok(self.event_targets.lock().clone()) })
    }

    fn send_test_event(&self, arn: String) -> BackendFuture<'_, ()> {
        Box::pin(async move {
            self.event_targets
                .lock()
                .iter_mut()
                .filter(|target| target.arn == arn)
                .for_each(|target| target.waiting += 1);
            Ok(())
        })
    }

    fn replication(&self, command: ReplicationCommand) -> BackendFuture<'_, Vec<wire::ReplicationTarget>> {
        Box::pin(async move {
            let mut targets = self.replication_targets.lock();
            match command {
                ReplicationCommand::List => {}
                ReplicationCommand::Add(new) => targets.push(replication_target(&new)),
                ReplicationCommand::Remove(id, _) => targets.retain(|target| target.id != id),
                ReplicationCommand::Check(id) | ReplicationCommand::Pass(id, _) => {
                    return Ok(targets.iter().filter(|target| target.id == id).cloned().collect());
                }
            }
            Ok(targets.clone())
        })
    }

    fn migrate(&self, engines: wire::Engines) -> BackendFuture<'_, ()> {
        Box::pin(async move {
            if let Some(refusal) = self.refusal.lock().take() {
                return Err(refusal);
            }
            self.jobs.lock().push(job("migrate"));
            self.commands.lock().push((engines.parts, Command::Start));
            Ok(())
        })
    }

    fn identities(&self) -> Result<Arc<Service>, AdminError> {
        let identities = self.identities.lock().clone();
        identities.ok_or_else(|| AdminError::new(AdminErrorKind::Unavailable, "there is no store"))
    }

    /// Returns one expired object for every bucket except `missing`.
    fn preview_lifecycle(
        &self,
        bucket: BucketName,
        options: lifecycle::PreviewOptions,
    ) -> BackendFuture<'_, Option<lifecycle::Preview>> {
        let planned = lifecycle::PreviewedAction {
            key: "old".to_owned(),
            version: "null".to_owned(),
            bytes: 5,
            action: "expire",
            storage_class: None,
            rule: options.rules.map_or("own".to_owned(), |rules| rules.rules[0].id.clone()),
            at: options.now,
        };
        let preview = lifecycle::Preview { planned: vec![planned], keys: 1, next: options.after };
        Box::pin(async move { Ok((bucket.as_str() != "missing").then_some(preview)) })
    }

    fn change(&self, change: MembershipChange) -> BackendFuture<'_, VolumeId> {
        Box::pin(async { self.apply(change) })
    }
}

fn replication_target(new: &wire::NewReplicationTarget) -> wire::ReplicationTarget {
    wire::ReplicationTarget {
        id: "one".to_owned(),
        arn: "arn:minio:replication::one:backup".to_owned(),
        bucket: new.bucket.clone(),
        url: new.url.clone(),
        exact: true,
        waiting: 2,
        waiting_bytes: 3,
        refused: 1,
        oldest: Some("2026-01-31T12:00:00.000Z".to_owned()),
        copied: 4,
        copied_bytes: 5,
        last_copied: None,
        last_error: Some("away".to_owned()),
        pass: Some(wire::ReplicationPass {
            compare: true,
            repair: false,
            begun: "2026-01-31T12:00:00.000Z".to_owned(),
            ended: None,
            position: "key".to_owned(),
            checked: 6,
            queued: 7,
            missing: 8,
            different: 9,
            extra: 10,
            examples: vec!["missing: key".to_owned()],
        }),
    }
}
