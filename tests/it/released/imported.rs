//! Versions that a released version imported from MinIO keep their ids, their dates and their order.

use super::data::Deployment;
use super::data::body;
use super::data::elements;

/// Compares the versions with the listing of MinIO itself, and writes on top of them.
pub fn versions_stay(deployment: &Deployment) {
    let client = deployment.client("root", "s3");
    let listing = client.request("GET", "/imported?versions").header("user-agent", "Holdall").send().text();
    for name in ["Key", "VersionId", "IsLatest", "LastModified"] {
        assert_eq!(
            &serde_json::json!(elements(&listing, name)),
            &deployment.known("imported")[name],
            "{name}"
        );
    }
    let versions = || elements(&client.get("/imported?versions&prefix=a").text(), "VersionId");
    let mut expected = versions();
    let written = client.put("/imported/a", "written by the new version");
    expected.insert(0, written.header("x-amz-version-id").unwrap().to_owned());
    assert_eq!(versions(), expected);
    for deleted in expected.drain(..2) {
        assert_eq!(client.delete(&format!("/imported/a?versionId={deleted}")).status, 204);
    }
    assert_eq!(versions(), expected);
    let latest = client.get("/imported/a");
    assert_eq!(latest.header("x-amz-version-id"), Some(expected[0].as_str()));
    assert!(latest.body == body(8_000));
}
