//! Decides which backups stay. Pure, and independent of the present time: only a new backup makes an old one expire.

use std::collections::HashSet;
use std::hash::Hash;

use super::catalog::BackupManifest;
use crate::base::Timestamp;
use crate::meta::records::BackupPlan;
use crate::s3::date;

const HOUR: u64 = 3600;
const DAY: u64 = 24 * HOUR;

/// Returns the positions of the backups that stay. The list begins with the newest, which is one of this deployment.
pub(super) fn kept(plan: &BackupPlan, backups: &[BackupManifest]) -> HashSet<usize> {
    let Some(newest) = backups.first().filter(|_| plan.keep.is_some() || plan.periods != [0; 4]) else {
        return (0..backups.len()).collect();
    };
    let intervals: HashSet<Timestamp> =
        first_of_each(backups, plan.keep.unwrap_or(1).max(1), |backup| Some(backup.interval()))
            .map(|at| backups[at].interval())
            .collect();
    let mut kept: HashSet<usize> =
        (0..backups.len()).filter(|at| intervals.contains(&backups[*at].interval())).collect();
    let [hours, days, weeks, months] = plan.periods;
    // 1 January 1970 was three days after a Monday.
    for (count, length, offset) in [(hours, HOUR, 0), (days, DAY, 0), (weeks, 7 * DAY, 3 * DAY)] {
        kept.extend(first_of_each(backups, count, |backup| {
            Some((backup.summary.time.as_secs() + offset) / length)
        }));
    }
    kept.extend(first_of_each(backups, months, |backup| {
        date::iso(backup.summary.time).get(..7).map(str::to_owned)
    }));
    // Neither an empty server that has taken the target over, nor one that has lost data, may push out the last good backup.
    let writer = |backup: &BackupManifest| {
        let known = if backup.origin.deployment.is_empty() { newest } else { backup };
        (backup.key_fingerprint, known.origin.deployment.clone(), backup.origin.branch)
    };
    kept.extend(first_of_each(backups, u32::MAX, |backup| Some(writer(backup))));
    kept.extend(first_of_each(backups, u32::MAX, |backup| {
        (backup.omitted_parts() == 0).then(|| writer(backup))
    }));
    kept.extend((0..backups.len()).filter(|at| is_unrelated(&backups[*at], newest)));
    kept
}

/// Returns whether a backup is from a deployment that the writer of `newest` was neither restored nor copied from. The backups of
/// that writer replace nothing in it, and cannot repair the later ones of that deployment.
fn is_unrelated(backup: &BackupManifest, newest: &BackupManifest) -> bool {
    // A backup from before format 14 names no deployment, so its key alone decides.
    backup.origin.deployment != newest.origin.deployment && backup.key_fingerprint != newest.key_fingerprint
}

/// Returns the position of the first backup of each group, for the first `count` groups.
fn first_of_each<G: Eq + Hash>(
    backups: &[BackupManifest],
    count: u32,
    group: impl Fn(&BackupManifest) -> Option<G>,
) -> impl Iterator<Item = usize> {
    let mut seen = HashSet::new();
    (0..backups.len())
        .filter(move |at| group(&backups[*at]).is_some_and(|group| seen.insert(group)))
        .take(count as usize)
}

#[cfg(test)]
#[path = "retention_tests.rs"]
mod tests;
