//! Collects the status of a server, and the list of the servers that share its engines.

use super::AdminError;
use super::AdminErrorKind;
use super::AdminState;
use super::ReplicationCommand;
use super::components::ComponentKind;
use super::components::Evidence;
use super::components::Survey;
use super::engines::FullStatus;
use super::engines::ServerList;
use super::handler::AdminRequest;
use super::handler::Sender;
use super::health;
use super::protection::ProtectionReport;
use super::replication_report::TargetReport;
use super::replication_report::report;
use super::server_control::redundancy_document;
use super::wire;
use crate::base::MAIN_CANONICAL_ID;
use crate::s3::date;
use crate::s3::name::BucketName;
use crate::s3::notification::LOCAL_TARGET;
use crate::store;
use crate::store::EngineHealth;
use crate::store::EnginePart;
use crate::store::Store;
use crate::store::differing_settings;
use crate::store::records::BucketNotifications;
use crate::sys::clock::Clock as _;
use crate::sys::clock::SystemClock;

/// Returns the status as the sender of a request may see it.
pub(super) async fn status(request: &AdminRequest<'_>) -> Result<FullStatus, AdminError> {
    // The permission for the status does not include the listing of buckets.
    survey(request.state, is_root(request.sender)).await
}

/// Examines all components, and records the result in the health registry. `names_objects` adds the names of damaged objects.
pub(super) async fn survey(state: &AdminState, names_objects: bool) -> Result<FullStatus, AdminError> {
    let (store, mut survey) = (state.store.upgrade(), Survey::default());
    let mut engines = match &store {
        Some(store) => store.health().engine_health().await,
        None => None,
    };
    if let Some(engines) = engines.as_mut().filter(|_| !names_objects) {
        // The reason with their number stays.
        engines.damaged.clear();
    }
    survey.report(ComponentKind::Deployment, "", Evidence::Examined, None);
    engines.iter().for_each(|engines| add_engines(&mut survey, engines));
    let mut status = wire::Status {
        version: env!("CARGO_PKG_VERSION").to_owned(),
        healthy: false,
        reasons: Vec::new(),
        redundancy: wire::Redundancy { replicas: 1, ..wire::Redundancy::default() },
        volumes: Vec::new(),
        jobs: state.backend.jobs()?,
        event_targets: Vec::new(),
    };
    let (mut protection, mut recovery) = (None, None);
    // Everything else is in the database.
    if engines.as_ref().is_none_or(|engines| engines.is_readable()) {
        protection = add_data(state, &mut status, &mut survey, engines.is_some()).await?;
        add_jobs(state, &status.jobs, &mut survey);
        let events = add_event_targets(state, &status.jobs, &mut survey).await;
        status.event_targets = survey.tolerate(ComponentKind::EventTarget, events).unwrap_or_default();
        let replication = add_replication_targets(state, &mut survey).await;
        survey.tolerate(ComponentKind::ReplicationTarget, replication);
        if let Some(store) = &store {
            let report = super::recovery::report(store, &status.jobs, &mut survey).await;
            recovery = survey.tolerate(ComponentKind::Site, report);
            let unsent = survey
                .tolerate(ComponentKind::Deployment, mail_without_relay(store).await.map_err(Into::into));
            survey.add_problems(ComponentKind::Deployment, "", unsent.flatten());
        }
    } else {
        survey.report(ComponentKind::Data, "", Evidence::Missing(None), None);
        for job in &status.jobs {
            let earlier = Evidence::Missing(state.backend.last_success_of(&job.name));
            survey.report(ComponentKind::Job, &job.name, earlier, None);
        }
    }
    if let Some(protection) = protection.as_mut().filter(|_| !names_objects) {
        protection.lost_objects.clear();
    }
    survey.add_problems(ComponentKind::Deployment, "", state.start_problems.iter().cloned());
    let undecryptable = state.backend.identities().ok().and_then(|service| service.decryption_problem());
    survey.add_problems(ComponentKind::Data, "", undecryptable);
    status.reasons = survey.reasons();
    status.healthy = status.reasons.is_empty();
    let components = state.registry.record(survey, SystemClock.now(), &state.metrics);
    Ok(FullStatus { status, components, engines: engines.map(Into::into), protection, recovery })
}

fn add_engines(survey: &mut Survey, engines: &EngineHealth) {
    survey.report(ComponentKind::Database, "", Evidence::Examined, None);
    survey.report(ComponentKind::PartStore, "", Evidence::Examined, None);
    for further in &engines.further {
        survey.report(ComponentKind::Database, &further.name, Evidence::Examined, None);
    }
    for (part, problem) in engines.problems_by_part() {
        let (kind, name) = match part {
            EnginePart::Deployment => (ComponentKind::Deployment, ""),
            EnginePart::Database(name) => (ComponentKind::Database, name),
            EnginePart::PartStore => (ComponentKind::PartStore, ""),
            EnginePart::Data => (ComponentKind::Data, ""),
        };
        survey.add_problems(kind, name, [problem]);
    }
}

/// Adds what the metadata says about redundancy and volumes. Returns the protection, if there are volumes.
async fn add_data(
    state: &AdminState,
    status: &mut wire::Status,
    survey: &mut Survey,
    is_shared: bool,
) -> Result<Option<ProtectionReport>, AdminError> {
    let (mut protection, mut unexpected_shards, mut running_scrub) = (None, 0, None);
    status.redundancy = match state.store.upgrade().filter(|_| !is_shared) {
        Some(store) => {
            // A scrub that ends moves its findings to the last result. Read in the other order, they could be in neither.
            running_scrub = health::running_scrub(store.maintenance().scrub_damage());
            let redundancy = store.maintenance().redundancy().await?;
            let report = ProtectionReport::of(&store, &redundancy).await?;
            let refusal = store.health().write_refusal();
            survey.report(
                ComponentKind::Writes,
                "",
                Evidence::Examined,
                refusal.or_else(|| report.full_pool()),
            );
            if store.volumes().parity() == 0 {
                unexpected_shards = report.blobs_with_shards();
            }
            protection = Some(report);
            redundancy_document(redundancy)
        }
        None => state.backend.redundancy().await?,
    };
    status.volumes = state.volumes().await?;
    let weaker_blobs = protection.as_ref().map_or(0, |protection| protection.weaker_blobs);
    let wire::Status { redundancy, volumes, jobs, .. } = status;
    // This comes early, because the advice of the following reasons assumes that the settings are as intended.
    survey.add_problems(ComponentKind::Deployment, "", health::missing_parity(unexpected_shards, jobs));
    let (counted, problems) = match is_shared {
        true => (redundancy.last_scrub.as_ref().map(|scrub| &scrub.ended), health::part_problems(redundancy)),
        false => (redundancy.last_census.as_ref(), health::blob_problems(redundancy, weaker_blobs, jobs)),
    };
    survey.report(ComponentKind::Data, "", Evidence::of_date(counted.map(String::as_str), false), problems);
    survey.add_problems(ComponentKind::Data, "", running_scrub);
    for volume in volumes.iter().filter(|_| !is_shared) {
        let evidence = if volume.health == "suspect" { Evidence::Missing(None) } else { Evidence::Examined };
        survey.report(ComponentKind::Volume, &volume.path, evidence, health::volume_problems(volume));
    }
    if let Some(report) = &mut protection {
        let stalled = health::stalled_drain(redundancy, volumes, jobs, report.full_pool().is_some());
        survey.add_problems(ComponentKind::Data, "", stalled);
        let outdated = health::outdated_count(redundancy, jobs);
        match weaker_blobs + unexpected_shards > 0 {
            true => survey.add_problems(ComponentKind::Data, "", outdated),
            false => report.notices.extend(outdated),
        }
    }
    let replicas = health::missing_metadata_replicas(volumes, state.backend.metadata_replicas_max());
    survey.add_problems(ComponentKind::Data, "", replicas);
    if let Some(store) = state.store.upgrade() {
        survey.add_problems(ComponentKind::Deployment, "", store.volumes().inside_minio());
        survey.add_problems(ComponentKind::Deployment, "", store.volumes().mount_problems());
    }
    Ok(protection)
}

fn add_jobs(state: &AdminState, jobs: &[wire::Job], survey: &mut Survey) {
    for job in jobs {
        let is_doubtful =
            job.state == "paused" || job.last_error.is_some() || state.backend.is_silent(&job.name);
        let evidence = Evidence::of(state.backend.last_success_of(&job.name), is_doubtful);
        survey.report(ComponentKind::Job, &job.name, evidence, health::job_problem(job));
    }
}

async fn add_event_targets(
    state: &AdminState,
    jobs: &[wire::Job],
    survey: &mut Survey,
) -> Result<Vec<wire::EventTarget>, AdminError> {
    let targets = state.backend.event_targets().await?;
    let paused = health::paused_events(&targets, jobs);
    for target in &targets {
        let stalled = || health::stalled_event_target(target, SystemClock.now()).filter(|_| paused.is_none());
        let evidence = Evidence::of_date(target.last_delivered.as_deref(), paused.is_some());
        let problem = health::failing_event_target(target).or_else(stalled);
        survey.report(ComponentKind::EventTarget, &target.arn, evidence, problem);
    }
    survey.add_problems(ComponentKind::Job, "event-delivery", paused);
    if let Some(store) = state.store.upgrade() {
        let unknown = events_without_target(state, &store).await?;
        for (arn, problem) in unknown.into_iter().chain(lost_events(&store).await?) {
            survey.add_problems(ComponentKind::EventTarget, &arn, [problem]);
        }
    }
    Ok(targets)
}

async fn add_replication_targets(state: &AdminState, survey: &mut Survey) -> Result<(), AdminError> {
    let targets = state.backend.replication(ReplicationCommand::List).await?;
    for TargetReport { target, problems, .. } in report(state, targets).await?.targets {
        let evidence = Evidence::of_date(target.last_copied.as_deref(), false);
        survey.report(ComponentKind::ReplicationTarget, &target.id, evidence, problems);
    }
    Ok(())
}

/// Returns whether the sender is the root user of the deployment, and has no policy that limits its key.
pub(super) fn is_root(sender: Sender<'_>) -> bool {
    match sender {
        Sender::Operator(_) => true,
        Sender::Administrator(context) => {
            context.identity.caller().is_some_and(|caller| caller.is_operator())
                && context.permissions.sessions.is_empty()
        }
    }
}

/// Returns a reason if mail waits on a server that has no relay, for example after a handover.
async fn mail_without_relay(store: &Store) -> Result<Option<String>, store::Error> {
    let queue = store.mail();
    if queue.site().is_some() || queue.is_held().await? {
        return Ok(None);
    }
    let count = queue.count_unexpired().await?;
    let waiting = health::count(count, "mail waits", "mails wait");
    Ok((count > 0).then(|| format!("{waiting}, but this server sends none: set mail.server and mail.from")))
}

/// Returns the ARN and a reason for each target that has lost events in the last day.
async fn lost_events(store: &Store) -> Result<Vec<(String, String)>, store::Error> {
    let mut reasons = Vec::new();
    for lost in store.job_state().lost_events().await? {
        let (arn, events, last) =
            (&lost.arn, health::count(lost.count, "event", "events"), date::iso(lost.last));
        let reason = format!(
            "the server has dropped {events} for {arn}, the last at {last}, because too many waited or they waited too long; this notice clears a day later"
        );
        reasons.push((arn.clone(), reason));
    }
    Ok(reasons)
}

/// Returns the ARN and a reason for each target that a rule names and that events wait for, although this server does not have it.
async fn events_without_target(
    state: &AdminState,
    store: &Store,
) -> Result<Vec<(String, String)>, store::Error> {
    let (jobs, mut reasons) = (store.job_state(), Vec::new());
    let is_unknown = |arn: &String| !state.backend.has_event_target(arn);
    for arn in jobs.awaited_targets().await?.into_iter().filter(is_unknown) {
        let Some((_, first)) = jobs.events_for(&arn, None, 1).await?.pop() else { continue };
        let Ok(name) = BucketName::new(&first.record.bucket) else { continue };
        let Some(bucket) = store.buckets().get(&name).await? else { continue };
        // Rules with ARNs of AWS are not validated, and a tenant must not be able to make the deployment unhealthy with them.
        if !arn.starts_with(LOCAL_TARGET) && bucket.record.owner != MAIN_CANONICAL_ID {
            continue;
        }
        let rules = bucket.record.shared::<BucketNotifications>()?;
        if rules.is_some_and(|rules| rules.0.rules.iter().any(|rule| rule.target() == arn)) {
            let reason = format!(
                "events of {name} wait for {arn}, but there is no such target, so they are dropped after a day: add the target, or remove the rule"
            );
            reasons.push((arn, reason));
        }
    }
    Ok(reasons)
}

pub(super) async fn servers(request: &AdminRequest<'_>) -> Result<ServerList, AdminError> {
    let Some(store) = request.state.store.upgrade().filter(|store| store.is_distributed()) else {
        return Err(AdminError::new(
            AdminErrorKind::Conflict,
            "this server has volumes, and shares no engines with others",
        ));
    };
    let servers = store.engines().servers().await?;
    Ok(ServerList {
        differences: differing_settings(&servers),
        servers: servers.into_iter().map(Into::into).collect(),
    })
}
