//! Handles the authenticated requests of the admin API.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::path::PathBuf;
use std::sync::Arc;

use actix_web::HttpResponse;
use actix_web::http::StatusCode;
use actix_web::http::header;
use parking_lot::Mutex;
use serde::Serialize;

use super::AdminState;
use super::authorization;
use super::body;
use super::buckets;
use super::compression;
use super::control::MembershipChange;
use super::endpoints::Operation;
use super::error::AdminError;
use super::error::AdminErrorKind;
use super::event_targets;
use super::health;
use super::health::ChangeKind;
use super::health::ChangeRecord;
use super::identity;
use super::identity::percent_decode;
use super::import;
use super::labels;
use super::labels::LabelledVolume;
use super::labels::VolumeAddition;
use super::logs;
use super::mail;
use super::recovery;
use super::refused_events;
use super::replication;
use super::status;
use super::trace;
use super::wire;
use crate::base::VolumeId;
use crate::jobs::Command;
use crate::ops::RequestContext;
use crate::ops::Service;
use crate::s3::date;
use crate::store::VolumeLabel;

/// Maximum length of a volume's path in bytes: the limit of Linux.
const PATH_BYTES_MAX: usize = 4095;

/// Changes of the volumes that were requested since the server started.
pub(super) type Changes = Mutex<BTreeMap<VolumeId, ChangeRecord>>;

/// An authenticated request of the admin API, with its body.
pub(super) struct AdminRequest<'a> {
    pub state: &'a AdminState,
    pub operation: Operation,
    /// Name of the operation, such as `SetQuota`.
    pub name: String,
    pub sender: Sender<'a>,
    /// The text that matched the segment in braces.
    pub parameter: &'a str,
    pub query: &'a str,
    pub body: Vec<u8>,
}

/// Sender of an authenticated request.
#[derive(Clone, Copy)]
pub(super) enum Sender<'a> {
    /// The root user, through the admin listener, from this IP address.
    Operator(Option<IpAddr>),
    /// A caller whose policies decide, through the console.
    Administrator(&'a RequestContext<'a>),
}

impl AdminState {
    pub(super) async fn volumes(&self) -> Result<Vec<wire::Volume>, AdminError> {
        let mut volumes = self.backend.volumes().await?;
        let changes = self.changes.lock().clone();
        let is_draining = |volume: &wire::Volume| volume.state == "draining";
        if changes.is_empty() && !volumes.iter().any(is_draining) {
            return Ok(volumes);
        }
        let redundancy = self.backend.redundancy().await?;
        let jobs = self.backend.jobs()?;
        let lacks_voters = health::lacks_voters(&volumes, self.backend.metadata_replicas_max());
        let undrained = self.store.upgrade().map(|store| store.volumes().undrained()).unwrap_or_default();
        for volume in &mut volumes {
            let id: Option<VolumeId> = volume.id.parse().ok();
            let change = id.and_then(|id| changes.get(&id));
            let has_files = id.is_some_and(|id| undrained.contains(&id));
            volume.progress = health::replica_progress(volume, change, &jobs, lacks_voters)
                .or_else(|| health::progress(volume, change, &jobs, &redundancy))
                .map(|progress| health::until_emptied(progress, has_files, &jobs));
        }
        Ok(volumes)
    }
}

impl<'a> AdminRequest<'a> {
    /// Returns the values of the query in the order of `names`. Other parameters are refused.
    pub(super) fn parameters<const N: usize>(
        &self,
        names: [&str; N],
    ) -> Result<[Option<String>; N], AdminError> {
        let mut values = [const { None }; N];
        for pair in self.query.split('&').filter(|pair| !pair.is_empty()) {
            let found = pair
                .split_once('=')
                .and_then(|(name, value)| Some((names.iter().position(|known| *known == name)?, value)));
            let invalid = || {
                AdminError::invalid(format!(
                    "the parameters of this request are {}, each at most once",
                    names.join(", ")
                ))
            };
            let (index, value) = found.filter(|(index, _)| values[*index].is_none()).ok_or_else(invalid)?;
            values[index] = Some(percent_decode(value)?.into_owned());
        }
        Ok(values)
    }

    /// Collects the parts of a request that handlers need.
    pub(super) fn new(
        state: &'a AdminState,
        sender: Sender<'a>,
        operation: Operation,
        parameter: &'a str,
        query: &'a str,
        body: Vec<u8>,
    ) -> Self {
        Self { state, operation, name: format!("{operation:?}"), sender, parameter, query, body }
    }

    /// Returns the caller for authorizations and audit records. The operator has the permissions of the root user.
    pub(super) fn context<'b>(&'b self, service: &'b Service) -> RequestContext<'b> {
        match self.sender {
            Sender::Operator(peer) => service.operator(&self.name, peer),
            Sender::Administrator(context) => RequestContext { operation: &self.name, ..*context },
        }
    }

    /// Authorizes and handles the request, and returns the reply.
    pub(super) async fn handle(&self) -> Result<HttpResponse, AdminError> {
        let permission = authorization::authorize(self).await?;
        self.check_parameters()?;
        // Some commands change a disk or a target before their first commit.
        if self.state.store.upgrade().is_some_and(|store| store.health().is_trial())
            && self.operation.is_change()
        {
            return Err(AdminError::new(AdminErrorKind::Conflict, "this server is a read-only trial"));
        }
        let response = self.run().await?;
        if let Some(permission) = permission {
            authorization::record_change(self, &permission);
        }
        Ok(response)
    }

    #[expect(clippy::too_many_lines, reason = "one line for each operation")]
    async fn run(&self) -> Result<HttpResponse, AdminError> {
        match self.operation {
            Operation::Live
            | Operation::Ready
            | Operation::ReadyForReads
            | Operation::ReadyForWrites
            | Operation::Metrics
            | Operation::Document => {
                Err(AdminError::new(AdminErrorKind::Internal, "this endpoint is handled without credentials"))
            }
            Operation::GetStatus => Ok(json(StatusCode::OK, &status::status(self).await?)),
            Operation::ListServers => Ok(json(StatusCode::OK, &status::servers(self).await?)),
            Operation::GetRedundancy => Ok(json(StatusCode::OK, &self.state.backend.redundancy().await?)),
            Operation::ListVolumes => Ok(json(StatusCode::OK, &labels::list(self).await?)),
            Operation::SetVolumeLabels => Ok(json(StatusCode::OK, &labels::set(self).await?)),
            Operation::GetVolume => {
                Ok(json(StatusCode::OK, &self.volume(&self.volume_id()?.to_string()).await?))
            }
            Operation::AddVolume
            | Operation::RemoveVolume
            | Operation::DrainVolume
            | Operation::UndrainVolume
            | Operation::ReplaceVolume => self.change().await,
            Operation::ListJobs => Ok(json(StatusCode::OK, &wire::Jobs { jobs: self.state.backend.jobs()? })),
            Operation::GetJob => Ok(json(StatusCode::OK, &self.job(self.parameter)?)),
            Operation::Migrate => self.migrate().await,
            Operation::Trace => trace::follow(self),
            Operation::ListEventTargets
            | Operation::PutEventTarget
            | Operation::DeleteEventTarget
            | Operation::TestEventTarget => event_targets::handle(self).await,
            Operation::ListRefusedEvents | Operation::RetryRefusedEvents | Operation::DropRefusedEvents => {
                refused_events::handle(self).await
            }
            Operation::ListReplicationTargets
            | Operation::AddReplicationTarget
            | Operation::RemoveReplicationTarget
            | Operation::CheckReplicationTarget
            | Operation::ListReplicationFailures
            | Operation::DropReplicationFailures
            | Operation::BeginReplicationPass => replication::handle(self).await,
            Operation::StartJob => self.start().await,
            Operation::PauseJob => Ok(json(StatusCode::OK, &self.command(Command::Pause)?)),
            Operation::ResumeJob => self.resume().await,
            Operation::SetJobRate => {
                let rate: wire::Rate = body::parse(&self.body)?;
                Ok(json(StatusCode::OK, &self.command(Command::Rate(rate.bytes_per_second))?))
            }
            Operation::ListBuckets
            | Operation::GetBucket
            | Operation::SetQuota
            | Operation::PreviewLifecycle
            | Operation::GetUsage
            | Operation::GetBucketUsage => buckets::handle(self).await,
            Operation::GetCompression | Operation::SetCompression => compression::handle(self).await,
            Operation::GetSpace | Operation::GetImportSource | Operation::SetImportSource => {
                import::handle(self).await
            }
            Operation::ListAccounts
            | Operation::CreateAccount
            | Operation::GetAccount
            | Operation::RenameAccount
            | Operation::DeleteAccount
            | Operation::ListUsers
            | Operation::CreateUser
            | Operation::DeleteUser
            | Operation::HandOverFiles
            | Operation::ListKeys
            | Operation::CreateKey
            | Operation::SetKeyState
            | Operation::DeleteKey
            | Operation::ListIdentities
            | Operation::ImportIdentity
            | Operation::ExportSetup
            | Operation::ApplySetup => identity::handle(self).await,
            Operation::ListTrash
            | Operation::GetTrash
            | Operation::SetTrash
            | Operation::ListTrashEntries
            | Operation::EmptyTrash
            | Operation::RestoreTrashEntry
            | Operation::PreviewRestore
            | Operation::StartRestore
            | Operation::ListRestores
            | Operation::GetRestore
            | Operation::CancelRestore
            | Operation::ListBackupPlans
            | Operation::StartBackup
            | Operation::DeleteBackupPlan
            | Operation::RestoreFromBackup
            | Operation::GetSite
            | Operation::AddStandby
            | Operation::RemoveStandby
            | Operation::PromoteSite
            | Operation::SendSiteMessage => recovery::handle(self).await,
            Operation::GetMail => mail::state(self).await,
            Operation::SendTestMail => mail::send_test(self).await,
            Operation::GetSettings => Ok(self.state.settings.reply()),
            Operation::GetLog => Ok(logs::reply(&[&logs::SERVER])),
            Operation::GetAuditLog => Ok(logs::reply(&[&logs::CHANGES, &logs::REFUSALS])),
        }
    }

    async fn migrate(&self) -> Result<HttpResponse, AdminError> {
        self.state.backend.migrate(body::parse(&self.body)?).await?;
        Ok(json(StatusCode::ACCEPTED, &self.job("migrate")?))
    }

    /// Refuses parameters and bodies that the operation does not have, so that no part of a request is
    /// silently ignored.
    fn check_parameters(&self) -> Result<(), AdminError> {
        if !self.operation.takes_body() && !self.body.is_empty() {
            return Err(AdminError::invalid("this request must have no body"));
        }
        if !self.operation.takes_query() && !self.query.is_empty() {
            return Err(AdminError::invalid("this request has no query parameters"));
        }
        Ok(())
    }

    async fn volume(&self, id: &str) -> Result<LabelledVolume, AdminError> {
        let volumes = self.state.volumes().await?;
        let found = volumes.into_iter().find(|volume| volume.id == id);
        found.map(|volume| labels::labelled(self, volume)).ok_or_else(|| no_volume(id))
    }

    async fn change(&self) -> Result<HttpResponse, AdminError> {
        let (mut label, mut is_forced) = (VolumeLabel::default(), false);
        let (change, kind, status) = match self.operation {
            Operation::AddVolume => {
                let VolumeAddition { path, role, class, force } = body::parse(&self.body)?;
                is_forced = force;
                label = labels::changed(label, role.as_deref(), class.as_deref())?;
                (MembershipChange::Add(volume_path(path)?), ChangeKind::Rebalance, StatusCode::CREATED)
            }
            Operation::DrainVolume => (
                MembershipChange::Drain(self.volume_id()?, self.force()?),
                ChangeKind::Rebalance,
                StatusCode::ACCEPTED,
            ),
            Operation::UndrainVolume => {
                (MembershipChange::Undrain(self.volume_id()?), ChangeKind::Rebalance, StatusCode::ACCEPTED)
            }
            Operation::ReplaceVolume => (
                MembershipChange::Replace(
                    self.volume_id()?,
                    volume_path(body::parse::<wire::Place>(&self.body)?.path)?,
                ),
                ChangeKind::Refill,
                StatusCode::ACCEPTED,
            ),
            _ => (
                MembershipChange::Remove(self.volume_id()?, self.force()?),
                ChangeKind::Rebalance,
                StatusCode::NO_CONTENT,
            ),
        };
        is_forced |= matches!(change, MembershipChange::Replace(..)) && self.force()?;
        let record = ChangeRecord { kind, at: date::iso(self.state.authenticator.now()) };
        let (backend, store) = (Arc::clone(&self.state.backend), self.state.store.upgrade());
        // The change runs in its own task, so that it also finishes when the client closes the connection.
        let changed = actix_web::rt::spawn(async move {
            match change {
                MembershipChange::Add(path) if is_forced || label != VolumeLabel::default() => {
                    labels::add(store, path, label, is_forced).await
                }
                MembershipChange::Replace(id, path) if is_forced => {
                    let store = store.ok_or_else(super::server_control::stopping)?;
                    store
                        .volumes()
                        .replace_by_force(id, path)
                        .await
                        .map_err(super::server_control::membership_error)
                }
                change => backend.change(change).await,
            }
        });
        let id = changed.await.map_err(|_| labels::interrupted())??;
        if status == StatusCode::NO_CONTENT {
            self.state.changes.lock().remove(&id);
            return Ok(HttpResponse::NoContent().finish());
        }
        self.state.changes.lock().insert(id, record);
        let mut response = json(status, &self.volume(&id.to_string()).await?);
        if let Ok(location) = header::HeaderValue::from_str(&format!("/admin/v1/volumes/{id}")) {
            response.headers_mut().insert(header::LOCATION, location);
        }
        Ok(response)
    }

    fn job(&self, name: &str) -> Result<wire::Job, AdminError> {
        let found = self.state.backend.jobs()?.into_iter().find(|job| job.name == name);
        found.ok_or_else(|| AdminError::unknown(format!("there is no job {name:?}")))
    }

    /// Requests a pass. That is no consent to delete or send data, so a job that is held stays paused until its hold ends.
    async fn start(&self) -> Result<HttpResponse, AdminError> {
        let is_held = match self.state.store.upgrade() {
            Some(store) => store.holds().is_held(self.parameter).await?,
            None => false,
        };
        let mut job = self.command(Command::Start)?;
        if is_held {
            "paused".clone_into(&mut job.state);
        }
        Ok(json(StatusCode::ACCEPTED, &job))
    }

    /// Ends the pause of a job, and its holds.
    async fn resume(&self) -> Result<HttpResponse, AdminError> {
        let job = self.job(self.parameter)?;
        let keeps_pause = match self.query {
            "" | "only_holds=false" => false,
            "only_holds=true" => true,
            _ => return Err(AdminError::invalid("the only parameter is only_holds=true")),
        };
        if let Some(store) = self.state.store.upgrade() {
            store.holds().release(self.parameter).await?;
        }
        Ok(json(StatusCode::OK, &if keeps_pause { job } else { self.command(Command::Resume)? }))
    }

    fn command(&self, command: Command) -> Result<wire::Job, AdminError> {
        self.job(self.parameter)?;
        self.state.backend.command(self.parameter, command)?;
        tracing::info!(job = self.parameter, ?command, "an operator sent a command to a job");
        self.job(self.parameter)
    }

    fn volume_id(&self) -> Result<VolumeId, AdminError> {
        self.parameter.parse().map_err(|_| no_volume(self.parameter))
    }

    pub(super) fn force(&self) -> Result<bool, AdminError> {
        match self.query {
            "" | "force=false" => Ok(false),
            "force=true" => Ok(true),
            _ => Err(AdminError::invalid("the only parameter is force; it must be true or false")),
        }
    }
}

fn volume_path(path: String) -> Result<PathBuf, AdminError> {
    if !path.starts_with('/') || path.contains('\0') || path.len() > PATH_BYTES_MAX {
        return Err(AdminError::invalid(
            "path must be an absolute path on the server's machine, of at most 4095 bytes",
        ));
    }
    Ok(PathBuf::from(path))
}

pub(super) fn no_volume(id: &str) -> AdminError {
    AdminError::unknown(format!("there is no volume {id:?} in this deployment"))
}

/// Builds a reply with a JSON document.
pub(super) fn json(status: StatusCode, document: &impl Serialize) -> HttpResponse {
    match serde_json::to_vec(document) {
        Ok(bytes) => HttpResponse::build(status)
            .insert_header((header::CONTENT_TYPE, "application/json"))
            .insert_header((header::CACHE_CONTROL, "no-store"))
            .body(bytes),
        Err(_) => HttpResponse::InternalServerError().finish(),
    }
}
