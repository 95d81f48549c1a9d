//! `holdall trash empty --exact` names the erased content that stays under other keys.

use crate::harness::process::Process;

#[test]
fn an_erasure_fails_while_its_content_stays_under_a_former_key() {
    let process = Process::start(1, &[]);
    let client = process.s3();
    for bucket in ["former", "hidden", "last"] {
        client.put(&format!("/{bucket}"), "");
        process.run_ok(&["bucket", "trash", bucket, "--retention", "7d"]);
    }
    client.put(
        "/hidden?versioning",
        "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>",
    );
    for (path, content) in
        [("/former/a", "secret"), ("/former/other", "public"), ("/hidden/b", "secret"), ("/last/c", "secret")]
    {
        client.put(path, content);
        client.delete(path);
    }
    let erase = |place| process.run(&["trash", "empty", place, "--exact", "--yes"]);
    let first = erase("last/c");
    assert!(first.code == 1 && first.out.contains("1 entry"), "{}", first.err);
    assert!(
        first.err.contains("former/a in the trash") && !first.err.contains("former/other"),
        "{}",
        first.err
    );
    let id = first.err.split("hidden/b as version ").nth(1).unwrap().lines().next().unwrap();
    client.delete(&format!("/hidden/b?versionId={id}"));
    assert_eq!((erase("hidden/b").code, erase("former/a").code), (1, 0));
}
