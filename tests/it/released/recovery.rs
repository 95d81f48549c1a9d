//! The trash and the backups of a release bring its objects back.

use super::data::Deployment;
use super::program::run;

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
    deployment.stop();
    deployment.check("after the restore");
}

#[test]
fn the_trash_of_format_10() {
    restore_from_trash(&mut Deployment::unpack("format-10", "killed"));
}

#[test]
#[expect(clippy::disallowed_methods, reason = "a file of the operator")]
fn the_backups_of_format_10() {
    for name in ["backup", "encrypted-backup"] {
        let mut deployment = Deployment::unpack("format-10", "killed");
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
