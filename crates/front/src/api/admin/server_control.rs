//! Implements the admin API's view of the server: converts the status of store and jobs to documents, and
//! passes on changes.

use std::sync::Arc;
use std::sync::Weak;

use super::replication_control::ReplicationControl;
use crate::api::admin;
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
use crate::base::Timestamp;
use crate::base::VolumeId;
use crate::jobs::Command;
use crate::jobs::EventTargetStatus;
use crate::jobs::EventTargets;
use crate::jobs::JobRegistry;
use crate::jobs::JobStatus;
use crate::jobs::lifecycle;
use crate::ops::Service;
use crate::recovery::migration::MigrationError;
use crate::recovery::migration::MigrationTarget;
use crate::s3::date;
use crate::s3::name::BucketName;
use crate::store;
use crate::store::MembershipError;
use crate::store::ReplicaStatus;
use crate::store::Role;
use crate::store::Store;
use crate::store::ThreadPool;
use crate::store::VolumeRole;
use crate::store::VolumeState;
use crate::store::VolumeStatus;

/// The store and the jobs of a running server.
pub struct ServerControl {
    /// A weak reference, because the threads of the admin listener end after the store is closed.
    store: Weak<Store>,
    service: Weak<Service>,
    jobs: Arc<JobRegistry>,
    event_targets: Arc<EventTargets>,
    replication: ReplicationControl,
    connect: ConnectEngines,
}

/// Connects to the engines that a deployment moves to. Blocks the thread.
type ConnectEngines = fn(wire::Engines) -> Result<MigrationTarget, AdminError>;

impl ServerControl {
    pub fn new(
        store: &Arc<Store>,
        service: &Arc<Service>,
        jobs: Arc<JobRegistry>,
        event_targets: Arc<EventTargets>,
        replication: ReplicationControl,
        connect: ConnectEngines,
    ) -> Self {
        Self {
            store: Arc::downgrade(store),
            service: Arc::downgrade(service),
            jobs,
            event_targets,
            replication,
            connect,
        }
    }

    fn store(&self) -> Result<Arc<Store>, AdminError> {
        self.store.upgrade().ok_or_else(stopping)
    }
}

pub(super) fn stopping() -> AdminError {
    AdminError::new(AdminErrorKind::Unavailable, "the server is stopping")
}

impl admin::AdminBackend for ServerControl {
    fn volumes(&self) -> BackendFuture<'_, Vec<wire::Volume>> {
        Box::pin(async { Ok(self.store()?.volumes().list().into_iter().map(volume_document).collect()) })
    }

    fn redundancy(&self) -> BackendFuture<'_, wire::Redundancy> {
        Box::pin(async {
            let redundancy = self.store()?.maintenance().redundancy().await;
            redundancy.map(redundancy_document).map_err(AdminError::from)
        })
    }

    fn metadata_replicas_max(&self) -> usize {
        let Some(store) = self.store.upgrade() else { return 0 };
        let may_vote = |volume: &&VolumeStatus| {
            let role = store.volumes().label(volume.id).role;
            volume.state == VolumeState::Active && !volume.is_out && role != VolumeRole::Data
        };
        store::voters_for(store.volumes().list().iter().filter(may_vote).count())
    }

    fn jobs(&self) -> Result<Vec<wire::Job>, AdminError> {
        Ok(self.jobs.list().into_iter().map(job_document).collect())
    }

    fn last_success_of(&self, job: &str) -> Option<Timestamp> {
        self.jobs.last_success_of(job)
    }

    fn is_silent(&self, job: &str) -> bool {
        self.jobs.is_silent(job)
    }

    fn command(&self, job: &str, command: Command) -> Result<(), AdminError> {
        self.jobs.command(job, command).map_err(|error| AdminError::unknown(error.to_string()))
    }

    fn event_targets(&self) -> BackendFuture<'_, Vec<wire::EventTarget>> {
        Box::pin(async {
            let (store, service) = (self.store()?, self.identities()?);
            let added = service.event_targets_of_administrators().await?;
            self.event_targets.replace_added(added);
            let mut targets = Vec::new();
            for status in self.event_targets.statuses() {
                let target = event_target_document(&store, status).await;
                targets.push(target?);
            }
            Ok(targets)
        })
    }

    fn has_event_target(&self, arn: &str) -> bool {
        self.event_targets.contains(arn)
    }

    fn send_test_event(&self, arn: String) -> BackendFuture<'_, ()> {
        Box::pin(async move {
            let sent = self.store()?.job_state().send_test_event(&arn).await;
            sent.map_err(AdminError::from)
        })
    }

    fn replication(&self, command: ReplicationCommand) -> BackendFuture<'_, Vec<wire::ReplicationTarget>> {
        Box::pin(async move { self.replication.run(&*self.store()?, &self.identities()?, command).await })
    }

    fn migrate(&self, engines: wire::Engines) -> BackendFuture<'_, ()> {
        Box::pin(async move {
            let store = self.store()?;
            let connect = self.connect;
            // The connection waits for the database, and this thread also answers health checks.
            let connected = ThreadPool::new("migrate", 1).run(move || connect(engines)).await;
            let target = connected??;
            store.migrate(target).await.map_err(|error| match error {
                MigrationError::Refused(reason) => AdminError::new(AdminErrorKind::Conflict, reason),
                MigrationError::Store(error) => error.into(),
            })?;
            self.command("migrate", Command::Start)
        })
    }

    fn identities(&self) -> Result<Arc<Service>, AdminError> {
        self.service.upgrade().ok_or_else(stopping)
    }

    fn preview_lifecycle(
        &self,
        bucket: BucketName,
        options: lifecycle::PreviewOptions,
    ) -> BackendFuture<'_, Option<lifecycle::Preview>> {
        Box::pin(async move {
            let preview = lifecycle::preview(&*self.store()?, &bucket, options).await;
            preview.map_err(AdminError::from)
        })
    }

    fn change(&self, change: MembershipChange) -> BackendFuture<'_, VolumeId> {
        Box::pin(async move {
            let store = self.store()?;
            if let MembershipChange::Drain(id, false) = change
                && let Some(reason) = store.volumes().drain_shortage(id).await.map_err(membership_error)?
            {
                return Err(AdminError::new(AdminErrorKind::Conflict, reason));
            }
            let changed = match change {
                MembershipChange::Add(path) => store.volumes().add(&path).await,
                MembershipChange::Drain(id, force) => store.volumes().drain(id, force).await.map(|()| id),
                MembershipChange::Undrain(id) => store.volumes().undrain(id).await.map(|()| id),
                MembershipChange::Remove(id, force) => store.volumes().remove(id, force).await.map(|()| id),
                MembershipChange::Replace(id, path) => store.volumes().replace(id, &path).await,
            };
            changed.map_err(membership_error)
        })
    }
}

async fn event_target_document(
    store: &Store,
    status: EventTargetStatus,
) -> Result<wire::EventTarget, store::Error> {
    let EventTargetStatus { definition, delivery, is_elsewhere } = status;
    let store::EventBacklog { waiting, oldest, aside } = store.job_state().event_backlog(&definition).await?;
    let delivery = match is_elsewhere {
        true => store.job_state().event_delivery(&definition.arn()).await?.unwrap_or_default(),
        false => delivery,
    };
    let last_error = delivery.last_error.or(aside.reason).map(|reason| match aside.refused {
        0 => reason,
        count => {
            format!(
                "{reason} ({count} refused; `holdall event-target failures {}` lists them)",
                definition.id
            )
        }
    });
    Ok(wire::EventTarget {
        arn: definition.arn(),
        id: definition.id,
        hosts: definition.hosts,
        setting: definition.setting,
        waiting,
        oldest: oldest.map(date::iso),
        delivered: delivery.delivered,
        rate: delivery.last_minute as f64 / 60.0,
        last_delivered: delivery.last_delivered.map(date::iso),
        last_error,
    })
}

pub(super) fn membership_error(error: MembershipError) -> AdminError {
    let kind = match error {
        MembershipError::Unknown(_) => AdminErrorKind::Unknown,
        MembershipError::Path { .. }
        | MembershipError::Needed { .. }
        | MembershipError::NoVolumes
        | MembershipError::Active(_)
        | MembershipError::Silent(_)
        | MembershipError::Answers(_)
        | MembershipError::TooFewLeft { .. }
        | MembershipError::FewerCopies { .. }
        | MembershipError::Metadata(_)
        | MembershipError::TooFew { .. } => AdminErrorKind::Conflict,
        MembershipError::Store(error) => return error.into(),
    };
    AdminError::new(kind, error.to_string())
}

fn volume_document(status: VolumeStatus) -> wire::Volume {
    wire::Volume {
        id: status.id.to_string(),
        path: status.path.display().to_string(),
        state: status.state.name().to_owned(),
        health: status.health.name().to_owned(),
        since: Some(date::iso(status.since)),
        reason: status.reason,
        replaced_elsewhere: status.is_out,
        capacity_bytes: status.capacity_bytes,
        available_bytes: status.available_bytes,
        metadata: status.metadata.map(replica_document),
        progress: None,
    }
}

fn replica_document(status: ReplicaStatus) -> wire::Replica {
    let mut replica = wire::Replica {
        role: String::new(),
        voter: status.voter,
        commit: status.commit,
        behind: None,
        done_bytes: None,
        total_bytes: None,
        reason: None,
    };
    let role = match status.role {
        Role::Leader => "leader",
        Role::Follower => "follower",
        Role::Lagging { behind } => {
            replica.behind = Some(behind);
            "lagging"
        }
        Role::Rebuilding { done_bytes, total_bytes } => {
            (replica.done_bytes, replica.total_bytes) = (Some(done_bytes), Some(total_bytes));
            "rebuilding"
        }
        Role::Failed { reason } => {
            replica.reason = Some(reason);
            "failed"
        }
        Role::Absent => "absent",
    };
    role.clone_into(&mut replica.role);
    replica
}

fn job_document(status: JobStatus) -> wire::Job {
    wire::Job {
        name: status.name.to_owned(),
        state: status.state.name().to_owned(),
        rate_bytes_per_second: status.rate_bytes_per_second,
        done_bytes: status.done_bytes,
        total_bytes: status.total_bytes,
        done_items: status.done_items,
        total_items: status.total_items,
        started: status.started.map(date::iso),
        eta_seconds: status.eta_seconds,
        last_finished: status.last_finished.map(date::iso),
        last_error: status.last_error,
    }
}

pub(super) fn redundancy_document(redundancy: store::Redundancy) -> wire::Redundancy {
    wire::Redundancy {
        replicas: redundancy.replicas as u64,
        queued: redundancy.queued(),
        blobs_by_copies: redundancy.blobs_by_copies,
        queue_by_missing: redundancy.queue_by_missing,
        lost: redundancy.lost,
        misplaced_copies: redundancy.misplaced_copies,
        quarantined_files: redundancy.quarantined_files,
        last_census: redundancy.last_census.map(date::iso),
        last_scrub: redundancy.last_scrub.map(|scrub| wire::Scrub {
            began: date::iso(scrub.began),
            ended: date::iso(scrub.ended),
            files: scrub.files,
            bytes: scrub.bytes,
            bad: scrub.bad,
            unread: scrub.unread,
        }),
    }
}

/// The root credentials, which are the only ones that the admin API accepts.
pub struct RootKey {
    pub access_key: String,
    pub secret_key: Secret,
}

impl CredentialProvider for RootKey {
    fn find(&self, access_key: &str, token: Option<&str>) -> Result<ResolvedCredentials, CredentialError> {
        match (access_key == self.access_key, token) {
            (false, _) => Err(CredentialError::InvalidAccessKeyId),
            (true, Some(_)) => Err(CredentialError::InvalidToken),
            (true, None) => Ok(ResolvedCredentials {
                secret: self.secret_key.clone(),
                identity: Identity::Authenticated(Arc::new(Caller::main_root(self.access_key.as_str()))),
            }),
        }
    }
}
