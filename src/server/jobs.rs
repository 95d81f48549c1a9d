//! Chooses the background jobs of a server, and starts them.

use std::sync::Arc;
use std::time::Duration;

use super::Error;
use super::certificates::CertificateSource;
use super::events;
use super::live_settings::LiveSettings;
use super::reports::ReportEncryptor;
use super::services::Dependency;
use super::services::DependencyJob;
use super::sign_in::DirectoryJob;
use super::task_senders::SenderCheck;
use super::upgrade::UpgradeJob;
use holdall_core::config::Config;
use holdall_core::config::LiveSetting;
use holdall_core::sys::disk::has_temporary_directory;
use holdall_front::api::admin::HealthJob;
use holdall_front::api::admin::ReplicationControl;
use holdall_jobs::jobs::AccessLogJob;
use holdall_jobs::jobs::ArchiveJob;
use holdall_jobs::jobs::BucketIndexJob;
use holdall_jobs::jobs::EventTargets;
use holdall_jobs::jobs::HeartbeatJob;
use holdall_jobs::jobs::InventoryJob;
use holdall_jobs::jobs::LifecycleJob;
use holdall_jobs::jobs::MetadataReplicaJob;
use holdall_jobs::jobs::MigrationJob;
use holdall_jobs::jobs::OrphanSweepJob;
use holdall_jobs::jobs::ReadProtectionJob;
use holdall_jobs::jobs::RebalanceJob;
use holdall_jobs::jobs::RecheckJob;
use holdall_jobs::jobs::ReclaimJob;
use holdall_jobs::jobs::RecodeJob;
use holdall_jobs::jobs::RepairJob;
use holdall_jobs::jobs::ScrubJob;
use holdall_jobs::jobs::UsageHistoryJob;
use holdall_jobs::jobs::archive_scrub::ArchiveScrubJob;
use holdall_jobs::jobs::backup::BackupJob;
use holdall_jobs::jobs::files::FileTaskJob;
use holdall_jobs::jobs::mail::MailJob;
use holdall_jobs::jobs::pack::PackJob;
use holdall_jobs::jobs::previews::PreviewJob;
use holdall_jobs::jobs::rescue::RescueJob;
use holdall_jobs::jobs::restore::RestoreJob;
use holdall_jobs::jobs::site::OnPrimary;
use holdall_jobs::jobs::site::RecoveryMetricsJob;
use holdall_jobs::jobs::site::SiteJob;
use holdall_jobs::jobs::trash::TrashJob;
use holdall_jobs::jobs::worker::Job;
use holdall_jobs::jobs::worker::JobRunner;
use holdall_service::ops::Service;
use holdall_store::recovery::archive_scrub::ArchiveScrub;
use holdall_store::store::Machine;
use holdall_store::store::Store;
use holdall_store::store::mail::MailSite;

/// Time for which the jobs of a temporary server wait. Their first passes find nothing in a new directory, but cost as much as the start.
const TEMPORARY_DELAY: Duration = Duration::from_secs(1);

/// Starts all jobs of a server. A trial has none. `heartbeat` is `None` on volumes.
pub(super) fn start(
    (config, live_settings): (&Config, &LiveSettings),
    service: &Arc<Service>,
    (store, targets, replication): (&Arc<Store>, &Arc<EventTargets>, &ReplicationControl),
    certificates: Option<CertificateSource>,
    heartbeat: Option<HeartbeatJob>,
    health: HealthJob,
    machine: &Machine,
) -> Result<JobRunner, Error> {
    if store.health().is_trial() {
        return run(store, machine, Vec::new);
    }
    let (sweep, scrub_interval) = (live_settings.sweep.clone(), live_settings.scrub_interval.clone());
    let scrubs_archive = super::storage::runtime()?.block_on(ArchiveScrub::may_find_versions(store));
    let access_logs = access_logs(live_settings, service, store, machine);
    let (clock, entropy) = (Arc::clone(&machine.clock), Arc::clone(&machine.entropy));
    let inventories = InventoryJob::new(Arc::clone(store), clock, entropy).in_region(service.region());
    let inventories = inventories.encrypting(Arc::new(ReportEncryptor(Arc::clone(service))));
    let (store_for_jobs, clock) = (Arc::clone(store), Arc::clone(&machine.clock));
    let events = events::jobs(&live_settings.event_limits, targets, service, store, &clock);
    let (replication, service) = (replication.clone(), Arc::clone(service));
    let mail = mail(config, store);
    let make = move || -> Vec<Box<dyn Job>> {
        let check = |dependency| Box::new(DependencyJob(dependency, Arc::clone(&service))) as Box<dyn Job>;
        let on_primary =
            |job: Box<dyn Job>| Box::new(OnPrimary(Arc::clone(&store_for_jobs), job)) as Box<dyn Job>;
        let lifecycle = LifecycleJob::new(Arc::clone(&store_for_jobs), Arc::clone(&clock));
        let mut jobs: Vec<Box<dyn Job>> = vec![
            Box::new(ReclaimJob::new(Arc::clone(&store_for_jobs))),
            on_primary(Box::new(access_logs)),
            on_primary(Box::new(inventories)),
            on_primary(Box::new(lifecycle.with_import_source(service.has_old_server()))),
            Box::new(UsageHistoryJob::new(Arc::clone(&store_for_jobs), Arc::clone(&clock))),
            Box::new(PreviewJob::new(Arc::clone(&store_for_jobs))),
            on_primary(Box::new(UpgradeJob::new(&service))),
            check(Dependency::Vault),
            check(Dependency::IdentityProviders),
            Box::new(OrphanSweepJob::new(Arc::clone(&store_for_jobs), Arc::clone(&clock), sweep)),
        ];
        jobs.extend(service.has_old_server().then(|| check(Dependency::ImportSource)));
        jobs.extend(DirectoryJob::new(&service).map(|job| on_primary(Box::new(job))));
        jobs.extend(events());
        jobs.extend(mail.map(|job| Box::new(job) as Box<dyn Job>));
        jobs.extend(certificates.into_iter().flat_map(|source| source.jobs(&store_for_jobs)));
        let senders = SenderCheck(Arc::clone(&service));
        jobs.push(on_primary(Box::new(replication.job(Arc::clone(&store_for_jobs), service))));
        jobs.extend(recovery_jobs(&store_for_jobs, senders, scrubs_archive.then(|| scrub_interval.clone())));
        match store_for_jobs.maintenance().read_protection_interval() {
            Some(interval) => jobs.extend([
                Box::new(RecheckJob::new(Arc::clone(&store_for_jobs))) as Box<dyn Job>,
                Box::new(ScrubJob::new(Arc::clone(&store_for_jobs), clock, scrub_interval)),
                Box::new(ReadProtectionJob::new(store_for_jobs, interval)),
            ]),
            // These jobs care for volumes.
            None => jobs.extend([
                Box::new(MetadataReplicaJob::new(Arc::clone(&store_for_jobs))) as Box<dyn Job>,
                Box::new(RepairJob::new(Arc::clone(&store_for_jobs))),
                Box::new(RebalanceJob::new(Arc::clone(&store_for_jobs), Arc::clone(&clock))),
                Box::new(ScrubJob::new(Arc::clone(&store_for_jobs), Arc::clone(&clock), scrub_interval)),
                Box::new(RecodeJob::new(Arc::clone(&store_for_jobs))),
                Box::new(PackJob::new(Arc::clone(&store_for_jobs))),
                Box::new(MigrationJob::new(Arc::clone(&store_for_jobs))),
                on_primary(Box::new(ArchiveJob::new(Arc::clone(&store_for_jobs), clock))),
            ]),
        }
        jobs.extend(heartbeat.map(|job| Box::new(job) as Box<dyn Job>));
        jobs.push(Box::new(health));
        jobs
    };
    run(store, machine, make)
}

/// Enables the mail queue and returns its job, if the settings name a relay.
fn mail(config: &Config, store: &Arc<Store>) -> Option<MailJob> {
    let site = config.site.checked().ok()?;
    let relay = site.mail?;
    store.mail().enable(MailSite { name: site.name, url: relay.console_url.clone() });
    Some(MailJob::new(Arc::clone(store), relay))
}

/// Returns the jobs for the trash, restores, backups and the second site.
fn recovery_jobs(
    store: &Arc<Store>,
    senders: SenderCheck,
    archive_scrub_interval: Option<LiveSetting<Duration>>,
) -> Vec<Box<dyn Job>> {
    let store = || Arc::clone(store);
    let mut jobs: Vec<Box<dyn Job>> = vec![
        Box::new(TrashJob::new(store())),
        Box::new(OnPrimary(store(), Box::new(RestoreJob::new(store())))),
        Box::new(OnPrimary(store(), Box::new(FileTaskJob::new(store(), Box::new(senders))))),
        Box::new(BucketIndexJob::new(store())),
        Box::new(BackupJob::new(store())),
        Box::new(RescueJob::new(store())),
        Box::new(SiteJob::new(store())),
        Box::new(RecoveryMetricsJob(store())),
    ];
    jobs.extend(
        archive_scrub_interval
            .map(|interval| Box::new(ArchiveScrubJob::new(store(), interval)) as Box<dyn Job>),
    );
    jobs
}

fn run(
    store: &Arc<Store>,
    machine: &Machine,
    make: impl FnOnce() -> Vec<Box<dyn Job>> + Send + 'static,
) -> Result<JobRunner, Error> {
    let delay = if has_temporary_directory() { TEMPORARY_DELAY } else { Duration::ZERO };
    let jobs = JobRunner::start_after(delay, Arc::clone(store), Arc::clone(&machine.clock), make);
    jobs.map_err(|error| Error::Other(format!("the jobs cannot be started: {error}")))
}

pub(super) fn access_logs(
    live_settings: &LiveSettings,
    service: &Arc<Service>,
    store: &Arc<Store>,
    machine: &Machine,
) -> AccessLogJob {
    let (clock, entropy) = (Arc::clone(&machine.clock), Arc::clone(&machine.entropy));
    let interval = live_settings.access_log_interval.clone();
    let logs = AccessLogJob::new(Arc::clone(store), clock, entropy, interval).in_region(service.region());
    logs.encrypting(Arc::new(ReportEncryptor(Arc::clone(service))))
}
