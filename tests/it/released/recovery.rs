//! The trash and the backups of a release bring its objects back.

use super::data::Deployment;
use super::data::answers_stay_in;
use super::data::work_goes_on_in;
use super::program::refusal;
use super::program::run;
use crate::harness::process::argument;

/// Restores the objects that `recoverable` in `tests/fixtures/released/make.py` has deleted.
fn restore_from_trash(deployment: &mut Deployment) {
    deployment.start();
    let (s3, admin) = (deployment.client("root", "s3"), deployment.client("root", "admin"));
    for (key, length) in [("inline", 100), ("part", 9_000)] {
        let request = admin.request("POST", "/admin/v1/buckets/trashed/trash/restore");
        let reply =
            request.header("content-type", "application/json").body(format!(r#"{{"key":"{key}"}}"#)).send();
        assert_eq!(reply.status, 200, "{}", reply.text());
        assert_eq!(s3.request("GET", &format!("/trashed/{key}")).send().text(), "t".repeat(length));
    }
    let deleted = admin.request("GET", "/admin/v1/buckets/deleted/trash/entries").send();
    assert!(deleted.text().contains(r#""key":"part""#), "{}", deleted.text());
    deployment.wait_for_repairs();
    deployment.stop();
    deployment.check("after the restore");
}

#[test]
fn the_trash_of_format_10() {
    restore_from_trash(&mut Deployment::unpack("format-10", "killed"));
}

#[test]
fn the_trash_of_803f7a82() {
    restore_from_trash(&mut Deployment::unpack("803f7a82", "killed"));
}

#[test]
fn a_dry_run_does_not_upgrade_the_volumes() {
    let deployment = Deployment::unpack("803f7a82", "one");
    let identity = || std::fs::read(deployment.volume(0).join("holdall-volume.json")).unwrap();
    let before = identity();
    let refused = run(&["deployment-key", "give-up", "--dry-run"], deployment.volumes());
    assert!(refused.code == 1 && refused.err.contains("would upgrade them"), "{refused:?}");
    let planned = run(&["metadata", "rebuild", "--dry-run", "--force", "--json"], deployment.volumes());
    assert!(planned.code == 0 && planned.out.contains("\"volumes\""), "{planned:?}");
    assert_eq!(identity(), before);
}

#[test]
fn the_backups_of_format_10() {
    restore_small_backups("format-10");
}

#[test]
fn the_plain_and_the_encrypted_backup_of_803f7a82() {
    restore_small_backups("803f7a82");
}

#[expect(clippy::disallowed_methods, reason = "a file of the operator")]
fn restore_small_backups(release: &'static str) {
    for name in ["backup", "encrypted-backup"] {
        let mut deployment = Deployment::unpack(release, "killed");
        let (target, file) =
            (deployment.volume(0).with_file_name(name), deployment.volume(0).with_file_name("passphrase"));
        std::fs::write(&file, "passphrase").unwrap();
        for volume in deployment.volumes() {
            std::fs::remove_dir_all(&volume).unwrap();
            std::fs::create_dir(volume).unwrap();
        }
        let mut arguments = vec!["backup", "restore", "--parity", "2", target.to_str().unwrap()];
        if name != "backup" {
            arguments.extend(["--passphrase-file", file.to_str().unwrap()]);
        }
        let restored = run(&arguments, deployment.volumes());
        assert!(restored.out.starts_with("Restored the backup"), "{restored:?}");
        restore_from_trash(&mut deployment);
    }
}

/// Restores the backup of the fixture `backup` into its volume.
fn restore_everything(deployment: &Deployment) {
    let target = deployment.directory().join("backup");
    let restored = run(&["backup", "restore", argument(&target)], deployment.volumes());
    assert_eq!(restored.code, 0, "{restored:?}");
}

#[test]
fn a_backup_of_803f7a82_restores_everything() {
    let mut deployment = Deployment::unpack("803f7a82", "backup");
    let verified = run(&["backup", "verify"], std::iter::once(deployment.directory().join("backup")));
    assert_eq!(verified.code, 0, "{verified:?}");
    std::fs::remove_dir_all(deployment.volume(0)).unwrap();
    restore_everything(&deployment);
    answers_stay_in(&mut deployment);
    work_goes_on_in(&mut deployment);
}

#[test]
fn an_interrupted_restore_of_803f7a82_is_continued() {
    let mut deployment = Deployment::unpack("803f7a82", "backup");
    let message = refusal(&deployment.volume(0), deployment.settings());
    assert!(message.contains("holdall backup restore"), "{message}");
    restore_everything(&deployment);
    answers_stay_in(&mut deployment);
}
