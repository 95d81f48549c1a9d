//! `holdall check`: compares metadata, references and part files with each other. It runs while no server
//! does, and changes nothing. `engines` is the check of shared engines.
//!
//! ```text
//!   volumes locked ─▶ replicas compared ─▶ rows in order of keys ─┐
//!                                                                 ├─ tallies ─▶ differences resolved ─▶ report
//!                     inline values, references, part files ──────┘
//!                     in order of ids, one of 256 directories at a time
//! ```
//!
//! Invariants:
//! - The metadata is opened for reading. Nothing is written except the locks of the volumes.
//! - Data that is read in two different orders is compared with a [`tally`], so the memory does not grow with the number of objects. The check needs 6 MiB of tallies, the block cache, a few dozen bytes for each bucket and upload, and about 200 bytes for each part file of one directory of 256 on each volume.
//! - A tally only finds candidates. Each difference is looked up before it is reported.
//!
//! `cli` calls this module. Two commands in it do change something, as a last resort: [`rebuild`] when there
//! is no metadata left, and [`vote`] when too few metadata replicas are left.

mod blobs;
pub(crate) mod engines;
mod files;
mod findings;
mod open;
mod pack_reader;
mod packs;
pub mod rebuild;
mod references;
mod replicas;
mod report;
mod resolve;
mod rows;
mod tally;
pub mod vote;

use crate::server::Error;
use holdall_core::config::Config;
use holdall_core::sys::disk::advice_on_hidden_files;
use holdall_engines::volume::Volume;

use blobs::BlobCheck;
use findings::Findings;
use open::LockedDeployment;
use replicas::Replica;
use report::Counts;
use rows::RowCheck;

pub use findings::FindingKind;
pub use findings::Severity;
pub use report::Finding;
pub use report::ReplicaSummary;
pub use report::Report;
pub use report::VolumeSummary;

/// Options of a check.
#[derive(Debug, Clone, Copy)]
pub struct Options {
    /// Read every block of every part file, compare the replicas row by row, and compute the MD5 of inline
    /// bodies.
    pub deep: bool,
    /// Maximum number of examples for each kind of finding. All findings are counted.
    pub examples_max: usize,
}

/// Receives the progress of the work. Several threads call it.
pub trait ProgressReporter: Sync {
    /// A stage of about `total` steps begins.
    fn stage(&self, what: &str, total: u64);
    /// Steps are complete.
    fn advance(&self, steps: u64);
    /// Bytes were read and verified.
    fn read(&self, bytes: u64);
}

/// Checks the volumes of the configuration.
///
/// # Errors
/// The check is impossible: a server is running, no volume is present, the volumes have different histories, or no metadata
/// replica can be read completely.
pub fn run(config: &Config, options: Options, progress: &dyn ProgressReporter) -> Result<Report, Error> {
    let opened = open::open(&config.storage.volumes)?;
    opened.check_one_history()?;
    let mut findings = Findings::new(options.examples_max);
    for path in &opened.absent {
        findings.add(FindingKind::VolumeAbsent, || path.display().to_string());
    }
    for path in opened.missing_replicas() {
        findings.add(FindingKind::ReplicaDamaged, || format!("{}: it does not exist", path.display()));
    }
    let cache_bytes = config.memory.cache_bytes();
    let (voting, others) = opened.replicas_by_vote();
    let (mut replicas, mut metadata) = replicas::open(&voting, opened.deployment, cache_bytes, &mut findings);
    if replicas.is_empty() {
        let (readable, summaries) = replicas::open(&others, opened.deployment, cache_bytes, &mut findings);
        replicas = readable;
        metadata.extend(summaries);
    } else {
        metadata.extend(others.into_iter().map(ReplicaSummary::unused));
    }
    if let Some(reason) = replicas.first().and_then(Replica::unfinished_arrival) {
        return Err(Error::Other(reason));
    }
    replicas::compare_commits(&replicas, &mut findings);
    if options.deep {
        replicas::compare_rows(&replicas, progress, &mut findings)?;
    }
    let mut report = Report {
        deep: options.deep,
        deployment: opened.deployment.to_string(),
        copies: opened.copies(config.storage.copies()),
        volumes: Vec::new(),
        metadata,
        counts: Counts::default(),
        findings: Vec::new(),
    };
    for replica in &replicas {
        match check_replica(replica, &opened, &mut report, options, progress) {
            Ok(found) => {
                findings.merge(found);
                report.metadata.sort_by_key(|summary| summary.path != replica.path);
                report.findings = report::ordered(findings);
                return Ok(report);
            }
            Err(error) => {
                findings.add(FindingKind::ReplicaDamaged, || format!("{}: {error}", replica.path.display()));
            }
        }
    }
    Err(Error::Other(no_replica(&opened, findings)))
}

/// Compares the rows of one replica with all part files.
fn check_replica(
    replica: &Replica,
    opened: &LockedDeployment,
    report: &mut Report,
    options: Options,
    progress: &dyn ProgressReporter,
) -> Result<Findings, holdall_engines::meta::Error> {
    report.volumes = opened.volumes.iter().map(|volume| summary(volume)).collect();
    let findings = Findings::new(options.examples_max);
    let mut rows = RowCheck::new(&replica.meta, options.deep, progress, findings);
    rows.walk()?;
    rows.walk_inline()?;
    let summaries = &mut report.volumes;
    BlobCheck { rows: &mut rows, volumes: &opened.volumes, summaries, copies: report.copies }.run()?;
    resolve::run(&mut rows, &opened.volumes)?;
    report.counts = rows.counts;
    Ok(rows.findings)
}

fn summary(volume: &Volume) -> VolumeSummary {
    let (id, path) = (volume.id().to_string(), volume.root().to_owned());
    VolumeSummary { id, path, ..VolumeSummary::default() }
}

/// Explains why no check is possible, and what the operator can do.
fn no_replica(opened: &LockedDeployment, findings: Findings) -> String {
    let reasons = findings.into_groups().remove(&FindingKind::ReplicaDamaged).unwrap_or_default().examples;
    let what = match (opened.replicas.is_empty(), opened.absent.is_empty()) {
        (true, true) => "none of the volumes holds metadata".to_owned(),
        (true, false) => "none of the present volumes holds metadata; mount the missing ones".to_owned(),
        (false, _) => format!("no metadata replica can be read: {}", reasons.join("; ")),
    };
    format!(
        "{what}. {}The last resort is holdall metadata rebuild; docs/guides/recovery.md describes what it loses",
        advice_on_hidden_files(&opened.replicas)
    )
}
