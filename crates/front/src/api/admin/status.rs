//! Collects the status of a server, and the list of the servers that share its engines.

use super::AdminError;
use super::AdminErrorKind;
use super::ReplicationCommand;
use super::engines::FullStatus;
use super::engines::ServerList;
use super::handler::AdminRequest;
use super::handler::Sender;
use super::health;
use super::protection::ProtectionReport;
use super::replication_report::report;
use super::server_control::redundancy_document;
use super::wire;
use crate::s3::date;
use crate::s3::name::BucketName;
use crate::s3::notification::LOCAL_TARGET;
use crate::store;
use crate::store::Store;
use crate::store::differing_settings;
use crate::store::records::BucketNotifications;
use crate::sys::clock::Clock as _;
use crate::sys::clock::SystemClock;

pub(super) async fn status(request: &AdminRequest<'_>) -> Result<FullStatus, AdminError> {
    let backend = &request.state.backend;
    let engines = match request.state.store.upgrade() {
        Some(store) => store.health().engine_health().await,
        None => None,
    };
    let mut status = wire::Status {
        version: env!("CARGO_PKG_VERSION").to_owned(),
        healthy: false,
        reasons: engines.iter().flat_map(|engines| engines.problems()).collect(),
        redundancy: wire::Redundancy { replicas: 1, ..wire::Redundancy::default() },
        volumes: Vec::new(),
        jobs: backend.jobs()?,
        event_targets: Vec::new(),
    };
    let (mut protection, mut recovery) = (None, None);
    // Everything else is in the database.
    if engines.as_ref().is_none_or(|engines| engines.is_readable()) {
        protection = add_rows(request, &mut status, engines.is_some()).await?;
        if let Some(store) = request.state.store.upgrade() {
            recovery = Some(super::recovery::report(&store, &status.jobs, &mut status.reasons).await?);
        }
    }
    let left_out = request.state.left_out.iter();
    status
        .reasons
        .extend(left_out.map(|reason| format!("correct the settings and restart the server: {reason}")));
    status.healthy = status.reasons.is_empty();
    Ok(FullStatus { status, engines: engines.map(Into::into), protection, recovery })
}

/// Adds what the metadata says about redundancy, volumes and targets. Returns the protection, if there are volumes.
async fn add_rows(
    request: &AdminRequest<'_>,
    status: &mut wire::Status,
    is_shared: bool,
) -> Result<Option<ProtectionReport>, AdminError> {
    let backend = &request.state.backend;
    let (mut protection, mut unexpected_shards) = (None, 0);
    status.redundancy = match request.state.store.upgrade().filter(|_| !is_shared) {
        Some(store) => {
            let redundancy = store.maintenance().redundancy().await?;
            let mut report = ProtectionReport::of(&store, &redundancy).await?;
            let refusal = store.health().write_refusal().map(|why| format!("all writes fail: {why}"));
            status.reasons.extend(refusal.or_else(|| report.full_pool()));
            if !is_root(request.sender) {
                // The permission for the status does not include the listing of buckets.
                report.lost_objects.clear();
            }
            if store.volumes().parity() == 0 {
                unexpected_shards = report.blobs_with_shards();
            }
            protection = Some(report);
            redundancy_document(redundancy)
        }
        None => backend.redundancy().await?,
    };
    status.volumes = request.volumes().await?;
    let weaker_blobs = protection.as_ref().map_or(0, |protection| protection.weaker_blobs);
    status.event_targets = backend.event_targets().await?;
    let wire::Status { reasons, redundancy, volumes, jobs, event_targets, .. } = status;
    // This comes early, because the advice of the following reasons assumes that the settings are as intended.
    reasons.extend(health::missing_parity(unexpected_shards, jobs));
    reasons.extend(match is_shared {
        true => health::reasons_of_part_store(redundancy, jobs),
        false => health::reasons(redundancy, weaker_blobs, volumes, jobs),
    });
    if let Some(report) = &mut protection {
        reasons.extend(health::stalled_drain(redundancy, volumes, jobs, report.full_pool().is_some()));
        let remarks = if weaker_blobs + unexpected_shards > 0 { &mut *reasons } else { &mut report.notices };
        remarks.extend(health::outdated_count(redundancy, jobs));
    }
    reasons.extend(health::missing_metadata_replicas(volumes, backend.metadata_replicas_max()));
    reasons.extend(health::failing_event_targets(event_targets));
    let stalled = || health::stalled_event_targets(event_targets, SystemClock.now());
    reasons.extend(health::paused_events(event_targets, jobs).map_or_else(stalled, |paused| vec![paused]));
    if let Some(store) = request.state.store.upgrade() {
        reasons.extend(events_without_target(&store, event_targets).await?);
        reasons.extend(lost_events(&store).await?);
        reasons.extend(store.volumes().inside_minio());
    }
    let targets = report(request, backend.replication(ReplicationCommand::List).await?).await?.targets;
    reasons.extend(targets.into_iter().flat_map(|target| target.problems));
    Ok(protection)
}

/// Returns whether the sender is the root user of the deployment.
fn is_root(sender: Sender<'_>) -> bool {
    match sender {
        Sender::Operator(_) => true,
        Sender::Administrator(context) => {
            context.identity.caller().is_some_and(|caller| caller.is_operator())
        }
    }
}

/// Returns a reason for each target that has lost events in the last day.
async fn lost_events(store: &Store) -> Result<Vec<String>, store::Error> {
    let mut reasons = Vec::new();
    for lost in store.job_state().lost_events().await? {
        let (arn, events, last) =
            (&lost.arn, health::count(lost.count, "event", "events"), date::iso(lost.last));
        reasons.push(format!(
            "the server has dropped {events} for {arn}, the last at {last}, because too many waited or they waited too long; this report ends a day later"
        ));
    }
    Ok(reasons)
}

/// Returns a reason for each target that a rule names and that events wait for, although this server does not have it.
async fn events_without_target(
    store: &Store,
    targets: &[wire::EventTarget],
) -> Result<Vec<String>, store::Error> {
    let (jobs, mut reasons) = (store.job_state(), Vec::new());
    let is_unknown =
        |arn: &String| arn.starts_with(LOCAL_TARGET) && targets.iter().all(|target| target.arn != *arn);
    for arn in jobs.awaited_targets().await?.into_iter().filter(is_unknown) {
        let Some((_, first)) = jobs.events_for(&arn, None, 1).await?.pop() else { continue };
        let Ok(name) = BucketName::new(&first.record.bucket) else { continue };
        let Some(bucket) = store.buckets().get(&name).await? else { continue };
        let rules = bucket.record.shared::<BucketNotifications>()?;
        if rules.is_some_and(|rules| rules.0.rules.iter().any(|rule| rule.target() == arn)) {
            reasons.push(format!(
                "events of {name} wait for {arn}, but there is no such target, so they are dropped after a day: add the target, or remove the rule"
            ));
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
