//! Opens the metadata replicas and compares them.

use std::cmp::Ordering;
use std::path::Path;
use std::path::PathBuf;

use super::ProgressReporter;
use super::findings::FindingKind;
use super::findings::Findings;
use super::report::ReplicaSummary;
use holdall_core::base::DeploymentId;
use holdall_engines::meta::ColumnFamily;
use holdall_engines::meta::Error;
use holdall_engines::meta::OfflineDatabase;
use holdall_engines::meta::RowKey;
use holdall_engines::meta::Rows;
use holdall_engines::meta::awaits_rebuild;
use holdall_engines::meta::keys;
use holdall_engines::meta::keys::SystemRow;
use holdall_engines::meta::records::Commit;
use holdall_engines::meta::records::Cursor;
use holdall_store::store::binding::UNFINISHED_COPY;
use holdall_store::store::binding::unfinished_restore;

/// Maximum number of differences between two replicas that are described. Further ones are only counted.
const DIFFERENCES_NAMED_MAX: u64 = 1000;

/// An open metadata replica.
pub(super) struct Replica {
    pub(super) path: PathBuf,
    pub(super) meta: OfflineDatabase,
    /// Epoch of the last commit: it increases with every start.
    epoch: u64,
    pub(super) commit: Commit,
}

impl Replica {
    /// Returns the reason why the rows are incomplete, if a migration or a restore has not finished. Their gaps are no damage.
    pub(super) fn unfinished_arrival(&self) -> Option<String> {
        let marker = |kind: SystemRow| self.meta.get::<Cursor>(&kind.row()).ok().flatten();
        let restore = marker(SystemRow::UnfinishedRestore)
            .map(|row| unfinished_restore(&String::from_utf8_lossy(&row.record.position)));
        restore.or_else(|| marker(SystemRow::Incoming).map(|_| UNFINISHED_COPY.to_owned()))
    }

    /// Returns the position in the history. The epoch comes first: commits that a later start did not see
    /// were never acknowledged.
    const fn position(&self) -> (u64, u64) {
        (self.epoch, self.commit.number)
    }
}

/// Opens all replicas. The most recent one comes first; among equals, the one that agrees with most others.
pub(super) fn open(
    paths: &[PathBuf],
    deployment: DeploymentId,
    cache_bytes: usize,
    findings: &mut Findings,
) -> (Vec<Replica>, Vec<ReplicaSummary>) {
    let (mut readable, mut summaries) = (Vec::new(), Vec::new());
    for path in paths {
        match open_one(path, deployment, cache_bytes) {
            Ok(replica) => readable.push(replica),
            Err(error) => {
                findings.add(FindingKind::ReplicaDamaged, || format!("{}: {error}", path.display()));
                summaries.push(ReplicaSummary {
                    path: path.clone(),
                    commit: None,
                    chain: None,
                    unused: false,
                });
            }
        }
    }
    let commits: Vec<Commit> = readable.iter().map(|replica| replica.commit).collect();
    let agreeing = |commit: Commit| commits.iter().filter(|other| **other == commit).count();
    readable.sort_by_key(|replica| std::cmp::Reverse((replica.position(), agreeing(replica.commit))));
    let summary = |replica: &Replica| ReplicaSummary {
        path: replica.path.clone(),
        commit: Some(replica.commit.number),
        chain: Some(replica.commit.chain),
        unused: false,
    };
    let summaries = readable.iter().map(summary).chain(summaries).collect();
    (readable, summaries)
}

fn open_one(path: &Path, deployment: DeploymentId, cache_bytes: usize) -> Result<Replica, String> {
    let text = |error: Error| error.to_string();
    if awaits_rebuild(path) {
        return Err("a server found damage in it, and rebuilds it at the next start".to_owned());
    }
    let meta = OfflineDatabase::open(path, cache_bytes).map_err(text)?;
    let (epoch, commit) = (meta.epoch().map_err(text)?, meta.commit().map_err(text)?);
    match meta.deployment().map_err(text)? {
        Some(bound) if bound == deployment => Ok(Replica { path: path.to_owned(), meta, epoch, commit }),
        Some(other) => Err(format!("it belongs to another deployment, {other}")),
        None => Err("it was created, but never used".to_owned()),
    }
}

/// Compares the last commit of each replica with that of the first one.
pub(super) fn compare_commits(readable: &[Replica], findings: &mut Findings) {
    let Some((first, others)) = readable.split_first() else { return };
    for other in others {
        let at = |replica: &Replica| {
            let Commit { number, chain } = replica.commit;
            format!("{} is at commit {number} (chain {chain:08x})", replica.path.display())
        };
        let both = || format!("{}, {}", at(other), at(first));
        if other.position() < first.position() {
            findings.add(FindingKind::ReplicaBehind, both);
        } else if other.commit.chain != first.commit.chain {
            findings.add(FindingKind::ReplicaDiverged, both);
        }
    }
}

/// Compares the rows of all replicas that are at the same commit.
pub(super) fn compare_rows(
    readable: &[Replica],
    progress: &dyn ProgressReporter,
    findings: &mut Findings,
) -> Result<(), Error> {
    let Some((first, others)) = readable.split_first() else { return Ok(()) };
    for other in others.iter().filter(|other| other.commit == first.commit) {
        progress.stage(
            "metadata replicas",
            ColumnFamily::ALL.iter().map(|family| first.meta.estimate(*family)).sum(),
        );
        for family in ColumnFamily::ALL {
            let prefix = keys::all(*family);
            let (ours, theirs) = (first.meta.rows(&prefix)?, other.meta.rows(&prefix)?);
            if let Err(error) = compare_family(ours, theirs, first, other, progress, findings) {
                let (one, another) = (other.path.display(), first.path.display());
                findings
                    .add(FindingKind::ReplicaDamaged, || format!("{one} compared with {another}: {error}"));
                break;
            }
        }
    }
    Ok(())
}

fn compare_family(
    mut rows: Rows<'_>,
    mut other_rows: Rows<'_>,
    first: &Replica,
    other: &Replica,
    progress: &dyn ProgressReporter,
    findings: &mut Findings,
) -> Result<(), Error> {
    let mut report = |key: &RowKey, difference: &str| {
        if findings.count(FindingKind::ReplicaDiffers) >= DIFFERENCES_NAMED_MAX {
            return findings.add_unnamed(FindingKind::ReplicaDiffers, 1);
        }
        let (path, first) = (other.path.display(), first.path.display());
        findings.add(FindingKind::ReplicaDiffers, || {
            format!("{} {difference} {path}, compared with {first}", key.describe())
        });
    };
    let (mut row, mut other_row) = (rows.next_row()?, other_rows.next_row()?);
    loop {
        progress.advance(1);
        let order = match (&row, &other_row) {
            (None, None) => return Ok(()),
            (Some(_), None) => Ordering::Less,
            (None, Some(_)) => Ordering::Greater,
            (Some(row), Some(other)) => row.key.order(&other.key),
        };
        match (order, &row, &other_row) {
            (Ordering::Less, Some(row), _) => report(&row.key, "is missing in"),
            (Ordering::Greater, _, Some(other)) => report(&other.key, "is only in"),
            // The row `format` contains the creation time of the database, which differs between replicas.
            (_, Some(row), other) if Some(row) != other.as_ref() && row.key != SystemRow::Format.row() => {
                report(&row.key, "is different in");
            }
            _ => {}
        }
        if order != Ordering::Greater {
            row = rows.next_row()?;
        }
        if order != Ordering::Less {
            other_row = other_rows.next_row()?;
        }
    }
}
