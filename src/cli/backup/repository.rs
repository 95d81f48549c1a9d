//! `holdall backup list TARGET`, `verify` and `delete`: the commands that open a target themselves, without a server.

use std::pin::pin;

use anyhow::Context as _;
use anyhow::bail;
use anyhow::ensure;
use futures_util::future::Either;
use futures_util::future::select;

use super::archive_note;
use super::contents;
use crate::cli::confirmation::ConfirmationArgs;
use crate::cli::human;
use crate::cli::progress::ProgressLine;
use crate::cli::remote::RemoteArgs;
use crate::cli::restore::POLL;
use crate::cli::settings;
use crate::cli::terminal::Lines;
use crate::cli::terminal::say_aside;
use crate::server;
use holdall_core::config;
use holdall_core::sys::machine::Machine;
use holdall_core::sys::timer;
use holdall_front::api::admin::recovery::wire::BackupDocument;
use holdall_store::recovery::RecoveryError;
use holdall_store::recovery::backup::repository::Repository;
use holdall_store::recovery::backup::target::BackupTarget;

pub(super) fn delete(
    target: &BackupTarget,
    options: &RemoteArgs,
    ids: &[String],
    confirmation: ConfirmationArgs,
) -> anyhow::Result<()> {
    let all = with_repository(target, options, async |repository| repository.backup_ids().await)?;
    if let Some(id) = ids.iter().find(|id| !all.contains(id)) {
        bail!(
            "there is no backup {id:?}, so nothing was deleted; `holdall backup list {}` shows the ids",
            target.location
        );
    }
    let left = all.iter().filter(|id| !ids.contains(id)).count();
    let deleted = human::count((all.len() - left) as u64, "backup", "backups");
    confirmation.require(
        "delete",
        &format!("This deletes {deleted} in {}, and leaves {left}. That cannot be undone.", target.location),
    )?;
    with_repository(target, options, async |repository| repository.delete_backups(ids).await)?;
    options.print(
        &serde_json::json!({ "deleted": ids }),
        format!("Deleted {deleted}. The next backup to this target frees the space."),
    )
}

/// Opens a target in this process, and runs `work` on it.
fn with_repository<T>(
    target: &BackupTarget,
    options: &RemoteArgs,
    work: impl AsyncFnOnce(&Repository) -> Result<T, RecoveryError>,
) -> anyhow::Result<T> {
    if target.location.contains("://") {
        settings::apply_outgoing(&config::load(
            &settings::without_listener(options.config.as_ref(), Vec::new()),
            &Machine::observe(),
        )?)?;
    }
    let (machine, runtime) = (server::system_machine()?, actix_rt::Runtime::new().context("no runtime")?);
    Ok(runtime.block_on(async {
        let repository = Repository::open(target, &machine).await?;
        let result = show_reads(&repository, work(&repository)).await;
        if repository.has_unrecorded_damage() {
            say_aside!(
                "holdall: this user cannot write to the target, so the server does not learn of the damage, and new backups inherit it. \
                 Repeat the command with write access"
            );
        }
        result
    })?)
}

/// Awaits `work`, and meanwhile shows how much of the target was read.
async fn show_reads<T>(repository: &Repository, work: impl Future<Output = T>) -> T {
    let (progress, mut work) = (ProgressLine::start("Reading"), pin!(work));
    loop {
        match select(&mut work, pin!(timer::sleep(POLL))).await {
            Either::Left((result, _)) => return result,
            Either::Right(_) => progress.report(&human::size(repository.transferred().1)),
        }
    }
}

pub(super) fn list(target: &BackupTarget, options: &RemoteArgs) -> anyhow::Result<()> {
    let (mut backups, mut damaged) = (Vec::<BackupDocument>::new(), Vec::new());
    with_repository(target, options, async |repository| {
        for id in repository.backup_ids().await? {
            match repository.manifest(Some(&id)).await {
                Ok(manifest) => {
                    if manifest.omitted_parts() > 0 {
                        say_aside!(
                            "holdall: the backup {id} omits objects that the server could not read; `holdall backup verify` names them"
                        );
                    }
                    backups.push(manifest.summary.into());
                }
                Err(error @ RecoveryError::Damaged { .. }) => damaged.push(error.to_string()),
                Err(error) => return Err(error),
            }
        }
        Ok(())
    })?;
    let row = |backup: &BackupDocument| {
        let figures = [
            backup.buckets.to_string(),
            backup.objects.to_string(),
            human::size(backup.bytes),
            human::size(backup.written_bytes),
        ];
        [backup.id.clone(), backup.time.clone()].into_iter().chain(figures).collect()
    };
    let table = human::table(
        &["ID", "TIME", "BUCKETS", "VERSIONS", "SIZE", "WRITTEN"],
        &backups.iter().map(row).collect::<Vec<_>>(),
    );
    options.print(&serde_json::json!({ "backups": backups }), table)?;
    ensure!(damaged.is_empty(), damaged.join("; "));
    Ok(())
}

/// Names the backups that `verify --remove-damaged` deletes, whichever one it verifies.
pub(super) fn name_damaged_backups(target: &BackupTarget, options: &RemoteArgs) -> anyhow::Result<()> {
    with_repository(target, options, async |repository| {
        for id in repository.backup_ids().await? {
            if let Err(RecoveryError::Damaged { name, .. }) = repository.manifest(Some(&id)).await {
                say_aside!("This deletes {name}, which is damaged.");
            }
        }
        Ok(())
    })
}

pub(super) fn verify(
    target: &BackupTarget,
    options: &RemoteArgs,
    id: Option<&str>,
    removes: bool,
) -> anyhow::Result<()> {
    let (backup, findings, read) = with_repository(target, options, async |repository| {
        let manifest = repository.recording_damage(repository.manifest(id)).await;
        if removes {
            for name in repository.remove_damaged_manifests().await? {
                say_aside!("holdall: deleted {name}, which was damaged");
            }
        }
        let manifest = manifest?;
        let findings = repository.verify(&manifest, removes).await?;
        Ok((BackupDocument::from(manifest.summary), findings, repository.transferred().1))
    })?;
    let mut text = Lines::default();
    findings.problems.iter().for_each(|problem| text.push(problem));
    findings.omitted.iter().for_each(|object| text.push(format_args!("the server could not read {object}")));
    if findings.damaged == 0 && findings.omitted.is_empty() {
        text.push(format_args!(
            "The backup {} is sound: {}. {} were read.",
            backup.id,
            contents(&backup),
            human::size(read)
        ));
    }
    archive_note(&backup).iter().for_each(|note| text.push(format_args!("{note} It was not read.")));
    options.print(&serde_json::json!({ "backup": backup, "findings": findings }), text)?;
    let advice = if removes {
        "Make a new backup now"
    } else {
        "Run this again with --remove-damaged, and then make a new backup"
    };
    ensure!(
        findings.damaged == 0,
        "the backup {} has {}. {advice}",
        backup.id,
        human::count(findings.damaged, "bad file", "bad files")
    );
    ensure!(
        findings.omitted.is_empty(),
        "the backup {} omits objects. A restore with --skip-damaged brings back all others",
        backup.id
    );
    Ok(())
}
