//! Endpoints for the way back from a bad day: the trash, restores, backups and the standby.
//!
//! They check their input, and call the store. Long work is a row that a job finds. `wire` has the documents.

mod backups;
mod holds;
mod restores;
mod site;
mod trash;
pub mod wire;

use std::sync::Arc;
use std::time::Duration;

use actix_web::HttpResponse;

use super::components::ComponentKind;
use super::components::Evidence;
use super::components::Survey;
use super::endpoints::Operation;
use super::error::AdminError;
use super::error::AdminErrorKind;
use super::handler::AdminRequest;
use super::health::paused_job;
use super::identity::percent_decode;
use super::wire::Job;
use crate::base::Timestamp;
use crate::config::parse_duration;
use crate::jobs::Command;
use crate::recovery::Recovery as _;
use crate::recovery::RecoveryError;
use crate::recovery::archive_scrub::ArchiveScrub;
use crate::recovery::standby::SiteStatus;
use crate::s3::date;
use crate::s3::name::BucketName;
use crate::store::Store;
use crate::store::records::SiteRole;

pub(super) use trash::owner_if_allowed;

/// Lag of a standby from which the status is degraded.
const LAG_MAX: Duration = Duration::from_secs(60);

/// A request to one of these endpoints.
struct RecoveryRequest<'a> {
    request: &'a AdminRequest<'a>,
    store: Arc<Store>,
}

/// Handles a request to one of these endpoints.
pub(super) async fn handle(request: &AdminRequest<'_>) -> Result<HttpResponse, AdminError> {
    let request = RecoveryRequest { request, store: Arc::clone(request.state.backend.identities()?.store()) };
    match request.request.operation {
        Operation::ListTrash => request.list_trash().await,
        Operation::GetTrash | Operation::SetTrash => request.trash_setting().await,
        Operation::ListTrashEntries => request.list_entries().await,
        Operation::EmptyTrash => request.empty_trash().await,
        Operation::RestoreTrashEntry => request.restore_entry().await,
        Operation::PreviewRestore => request.preview_restore().await,
        Operation::StartRestore => request.start_restore().await,
        Operation::ListRestores | Operation::GetRestore | Operation::CancelRestore => {
            request.restores().await
        }
        Operation::ListBackupPlans | Operation::StartBackup | Operation::DeleteBackupPlan => {
            request.backups().await
        }
        Operation::RestoreFromBackup => request.restore_from_backup().await,
        Operation::SendSiteMessage => request.site_message().await,
        _ => request.site().await,
    }
}

/// Returns the state of the trash, the backups and the standby, and reports them to a survey.
pub(super) async fn report(
    store: &Store,
    jobs: &[Job],
    survey: &mut Survey,
) -> Result<wire::RecoveryReport, AdminError> {
    let trash = store.trash().total().await?;
    if trash.bytes > 0 {
        let size = crate::config::about_size(trash.bytes);
        survey.advise(" full", &format!("; the trash holds {size}, which `holdall trash empty` frees"));
    }
    let plans = store.backups().plans().await.map_err(AdminError::from);
    let plans = survey.tolerate(ComponentKind::BackupTarget, plans).unwrap_or_default();
    for plan in &plans {
        let evidence = Evidence::of(plan.last.as_ref().map(|last| last.time), plan.error().is_some());
        survey.report(ComponentKind::BackupTarget, &plan.name, evidence, plan.problem(store.now()));
    }
    let is_paused = |name: &str| jobs.iter().any(|job| job.name == name && job.state == "paused");
    if is_paused("backup") && !plans.is_empty() {
        let reason = paused_job("backup", "no backup is made, and no target is examined");
        survey.add_problems(ComponentKind::Job, "backup", Some(reason));
    }
    if is_paused(ArchiveScrub::JOB) {
        survey.add_problems(
            ComponentKind::Job,
            ArchiveScrub::JOB,
            ArchiveScrub::saved(store).await?.problem(),
        );
    }
    let site = store.sites().site_status().await?;
    if let Some(site) = &site {
        let evidence = if site.lag.is_some() { Evidence::Examined } else { Evidence::Missing(None) };
        survey.report(ComponentKind::Site, "", evidence, site_problem(site));
    }
    let holds =
        store.holds().list().await?.into_iter().filter_map(|hold| holds::describe(hold, jobs, survey));
    Ok(wire::RecoveryReport {
        trash_entries: trash.entries,
        trash_bytes: trash.bytes,
        backups: plans.into_iter().map(Into::into).collect(),
        site: site.map(Into::into),
        holds: holds.collect(),
    })
}

fn site_problem(site: &SiteStatus) -> Option<String> {
    let problem = match (site.state.role, site.lag) {
        (SiteRole::Retired, Some(_)) => "this site refuses writes while it hands over to its standby",
        (SiteRole::Retired, _) => {
            "this site refuses writes, because its standby has taken over; on the new primary, run `holdall site add`"
        }
        _ if site.lacks_archive => {
            "this site cannot read archived objects: give it the `archive.*` settings of the other site"
        }
        (_, Some(_)) if !site.is_complete => "the standby has not received all data yet",
        (_, Some(lag)) if lag > LAG_MAX => {
            return Some(format!("the standby is {} seconds behind its primary", lag.as_secs()));
        }
        _ => return (!site.gaps.is_empty()).then(|| site.gaps.join("; ")),
    };
    Some(problem.to_owned())
}

impl RecoveryRequest<'_> {
    /// Returns the bucket name in the path.
    fn bucket_name(&self) -> Result<BucketName, AdminError> {
        let name = percent_decode(self.request.parameter)?;
        BucketName::new(&name).map_err(|_| AdminError::unknown(format!("there is no bucket {name:?}")))
    }

    /// Reads a date, or a duration before now.
    fn time(&self, text: &str) -> Result<Timestamp, AdminError> {
        let ago = |ago: Duration| {
            Timestamp::from_millis(self.store.now().as_millis().saturating_sub(ago.as_millis() as u64))
        };
        let invalid = || {
            AdminError::invalid(format!(
                "{text:?} is neither a duration such as 90s, 2h or 3d, nor a date with its zone such as 2026-05-01T14:30:00Z"
            ))
        };
        parse_duration(text).map(ago).or_else(|| date::parse_iso(text)).ok_or_else(invalid)
    }

    /// Lets a job look for new work now, unless an operator has paused it. A trial has no jobs.
    fn wake(&self, name: &str) {
        let backend = &self.request.state.backend;
        if backend.jobs().is_ok_and(|jobs| jobs.iter().any(|job| job.name == name && job.state != "paused")) {
            let _ = backend.command(name, Command::Start);
        }
    }
}

fn new_bucket_name(name: Option<&str>) -> Result<Option<BucketName>, AdminError> {
    name.map(|name| {
        BucketName::new(name).map_err(|_| AdminError::invalid(format!("{name:?} is not a valid bucket name")))
    })
    .transpose()
}

impl From<RecoveryError> for AdminError {
    fn from(error: RecoveryError) -> Self {
        match error {
            RecoveryError::Unknown(message) => Self::unknown(message),
            RecoveryError::Store(error) => error.into(),
            refused => Self::new(AdminErrorKind::Conflict, refused.to_string()),
        }
    }
}
