//! `holdall import` from another Holdall.

use crate::harness::process::Process;
use crate::harness::process::output_of;
use crate::harness::server::ACCESS_KEY;
use crate::harness::server::SECRET_KEY;
use crate::harness::server::Server;

const TAGS: &str = "<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>";

const ENCRYPTION: &str = "<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault>\
    <SSEAlgorithm>AES256</SSEAlgorithm></ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>";

#[test]
fn only_imported_settings_are_removed() {
    let (source, server) = (Server::start(), Process::start(1, &[]));
    let (old, new) = (source.client_with_bucket("data"), server.s3());
    let (url, endpoint) = (format!("http://{}", source.address()), format!("http://{}", server.address));
    let import = || {
        let arguments =
            ["import", &url, "--endpoint", &endpoint, "--yes", "--delete", "--access-key", "environment"];
        let keys = [("AWS_ACCESS_KEY_ID", ACCESS_KEY), ("AWS_SECRET_ACCESS_KEY", SECRET_KEY)];
        let ended = output_of(server.command(&arguments).envs(keys));
        assert_eq!(ended.code, 0, "{ended:?}");
        ended.out + &ended.err
    };
    assert!(old.put("/data?tagging", TAGS).status < 300);
    import();
    assert_eq!((new.get("/data?tagging").status, new.put("/data?encryption", ENCRYPTION).status), (200, 200));
    assert_eq!(old.delete("/data?tagging").status, 204);
    let said = import();
    assert!(said.contains("data: encryption, which no import has recorded"), "{said}");
    assert_eq!((new.get("/data?tagging").status, new.get("/data?encryption").status), (404, 200));
    // These tags are local, although earlier ones were imported.
    assert!(new.put("/data?tagging", TAGS).status < 300);
    import();
    assert_eq!(new.get("/data?tagging").status, 200);
}

#[test]
fn the_endpoint_and_the_admin_listener_must_belong_to_one_deployment() {
    let (source, server, other) = (Server::start(), Server::start(), Process::start(1, &[]));
    source.client_with_bucket("data");
    let (url, endpoint) = (format!("http://{}", source.address()), format!("http://{}", server.address()));
    let import = |option: &str| {
        let arguments = ["import", &url, "--endpoint", &endpoint, option, "--access-key", "environment"];
        let keys = [("AWS_ACCESS_KEY_ID", ACCESS_KEY), ("AWS_SECRET_ACCESS_KEY", SECRET_KEY)];
        output_of(other.command(&arguments).envs(keys))
    };
    let refused = import("--yes");
    assert!(refused.code == 1 && refused.err.contains("belongs to another deployment"), "{refused:?}");
    assert_eq!(server.client().get("/data").status, 404);
    let objects = import("--objects-only");
    assert!(objects.err.contains("confirm with --yes"), "{objects:?}");
}

#[test]
fn a_server_is_not_its_own_source() {
    let server = Process::start(1, &[]);
    let url = format!("http://{}", server.address);
    let arguments = ["import", &url, "--endpoint", &url, "--yes", "--access-key", "environment"];
    let refused = output_of(&mut server.command(&arguments));
    assert!(refused.code == 1 && refused.err.contains("is this server"), "{refused:?}");
}
