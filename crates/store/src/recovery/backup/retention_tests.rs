#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use crate::base::BlobId;

/// Returns 100 backups, 12 hours apart. The newest is from 18:00 on Tuesday, 3 March 2026.
fn backups() -> Vec<BackupManifest> {
    let mut backups = vec![BackupManifest::default(); 100];
    for (age, backup) in (0..).zip(&mut backups) {
        backup.summary.time = Timestamp::from_secs(
            date::parse_iso("2026-03-03T18:00:00Z").unwrap().as_secs() - age * 12 * HOUR,
        );
        backup.origin.deployment = "own".to_owned();
    }
    backups
}

fn kept_with(keep: Option<u32>, periods: [u32; 4], backups: &[BackupManifest]) -> Vec<usize> {
    let mut kept = Vec::from_iter(kept(&BackupPlan { keep, periods, ..BackupPlan::default() }, backups));
    kept.sort_unstable();
    kept
}

#[test]
fn each_period_keeps_its_newest_backup() {
    assert_eq!(kept_with(None, [0; 4], &backups()).len(), 100);
    assert_eq!(kept_with(None, [2, 0, 0, 0], &backups()), [0, 1]);
    assert_eq!(kept_with(None, [0, 3, 0, 0], &backups()), [0, 2, 4]);
    assert_eq!(kept_with(None, [0, 0, 3, 0], &backups()), [0, 4, 18]);
    assert_eq!(kept_with(Some(2), [0, 0, 0, 9], &backups()), [0, 1, 6, 62]);
}

#[test]
fn repetitions_count_as_one_backup() {
    let mut backups = backups();
    let first = backups[2].summary.time;
    backups[..2].iter_mut().for_each(|backup| backup.origin.repeats = Some(first));
    assert_eq!(kept_with(Some(2), [0; 4], &backups), [0, 1, 2, 3]);
}

#[test]
fn the_last_complete_backup_of_each_deployment_stays() {
    let mut backups = backups();
    backups[..5].iter_mut().for_each(|backup| backup.origin.omitted.extend([BlobId::from_bytes([0; 16])]));
    backups[10..].iter_mut().for_each(|backup| backup.origin.deployment = "other".to_owned());
    backups[20..].iter_mut().for_each(|backup| backup.origin.deployment.clear());
    assert_eq!(kept_with(Some(1), [0; 4], &backups), [0, 5, 10]);
}

#[test]
fn backups_without_a_deployment_expire_only_under_their_own_key() {
    let mut backups = backups()[..6].to_vec();
    backups[2..].iter_mut().for_each(|backup| backup.origin.deployment.clear());
    assert_eq!(kept_with(Some(1), [0; 4], &backups), [0], "upgraded");
    backups[2..].iter_mut().for_each(|backup| backup.key_fingerprint = 1);
    assert_eq!(kept_with(Some(1), [0; 4], &backups), [0, 2, 3, 4, 5], "an empty server");
}

#[test]
fn only_a_server_that_descends_from_a_deployment_lets_its_backups_expire() {
    let after_take_over = |key_fingerprint, branch| {
        let mut backups = backups()[..6].to_vec();
        backups[..3].iter_mut().for_each(|new| {
            (new.key_fingerprint, new.origin.branch, new.origin.deployment) =
                (key_fingerprint, branch, "new".to_owned())
        });
        kept_with(Some(2), [0; 4], &backups)
    };
    assert_eq!(after_take_over(1, 1), [0, 1, 3, 4, 5], "an empty server");
    assert_eq!(after_take_over(0, 1), [0, 1, 3], "restored from an earlier backup");
    assert_eq!(
        after_take_over(1, 0),
        [0, 1, 3, 4, 5],
        "an empty server whose first backup there was deleted"
    );
}
