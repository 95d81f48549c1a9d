//! Reads, writes and deletes of objects that an import has not copied yet. The old server is another Holdall.

use std::io::Read as _;
use std::io::Write as _;
use std::net::SocketAddr;
use std::net::TcpListener;
use std::time::Duration;
use std::time::Instant;

use holdall::config::Config;

use crate::harness::client::Client;
use crate::harness::raw::Reply;
use crate::harness::server::ACCESS_KEY;
use crate::harness::server::SECRET_KEY;
use crate::harness::server::Server;
use crate::identity::actor::Actor;
use crate::identity::actor::allows;
use crate::rig::body;

const VERSIONED: &str = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";

fn reads_from(old: SocketAddr) -> impl FnOnce(&mut Config) {
    move |config| {
        config.import.source = Some(format!("http://{old}"));
        config.import.access_key = Some(ACCESS_KEY.to_owned());
        config.import.secret_key = Some(SECRET_KEY.to_owned().into());
        config.s3.block_public_access = false;
    }
}

/// Starts the old server and the new one, and returns their clients. Both have the bucket `bkt`.
fn start() -> (Server, Server, Client, Client) {
    let old = Server::start();
    let new = Server::with(1, reads_from(old.address()));
    let clients = (old.client_with_bucket("bkt"), new.client_with_bucket("bkt"));
    (old, new, clients.0, clients.1)
}

fn enable_versions(clients: &[&Client]) {
    for client in clients {
        assert_eq!(client.put("/bkt?versioning", VERSIONED).status, 200);
    }
}

fn error(reply: &Reply) -> (u16, String) {
    (reply.status, reply.code())
}

fn version(reply: &Reply) -> String {
    reply.header("x-amz-version-id").unwrap_or_else(|| panic!("{reply:?}")).to_owned()
}

#[test]
fn objects_that_have_not_arrived_are_read_from_the_old_server() {
    let (_old, _new, there, here) = start();
    let content = body(1, 3_000_000);
    let put = there.request("PUT", "/bkt/a%20b/%C3%BC").body(content.clone());
    let put = put.header("content-type", "text/x").header("x-amz-meta-name", "value");
    let put = put.header("x-amz-tagging", "a=b").header("cache-control", "no-cache").send();
    let etag = put.header("etag").unwrap().to_owned();
    let target = "/bkt/a%20b/%C3%BC";

    let read = here.get(target);
    assert!(read.status == 200 && read.body == content, "{}", read.status);
    let expected = there.get(target);
    let other = ["date", "x-amz-request-id", "x-amz-id-2"];
    let sorted = |reply: &Reply| {
        let mut headers = reply.headers.clone();
        headers.retain(|(name, _)| !other.contains(&name.as_str()));
        headers.sort();
        headers
    };
    assert_eq!(sorted(&read), sorted(&expected));
    assert_eq!(sorted(&here.head(target)), sorted(&there.head(target)));
    assert_eq!(here.head(target).header("content-length"), Some("3000000"));

    let conditional = |name: &str, value: &str| here.request("GET", target).header(name, value).send();
    let range = conditional("range", "bytes=1000000-1000009");
    assert_eq!((range.status, &range.body[..]), (206, &content[1_000_000..1_000_010]));
    assert_eq!(range.header("content-range"), Some("bytes 1000000-1000009/3000000"));
    let beyond = conditional("range", "bytes=4000000-");
    assert_eq!(
        (error(&beyond), beyond.header("content-range")),
        ((416, "InvalidRange".to_owned()), Some("bytes */3000000"))
    );
    assert_eq!(conditional("if-none-match", &etag).status, 304);
    assert_eq!(error(&conditional("if-match", "\"other\"")).0, 412);
    assert_eq!(here.get(&format!("{target}?partNumber=1")).status, 206);
    assert!(here.get(&format!("{target}?tagging")).text().contains("<Value>b</Value>"));
    let renamed = here.get(&format!("{target}?response-content-type=text%2Fy"));
    assert_eq!(renamed.header("content-type"), Some("text/y"));
    assert_eq!(error(&here.get("/bkt/nowhere")), (404, "NoSuchKey".to_owned()));
    assert_eq!(here.head("/bkt/nowhere").status, 404);

    let url = here.presign("GET", target, Duration::from_secs(60));
    assert_eq!(here.request("GET", &url).anonymous().send().body.len(), content.len());
    let anonymous = || here.request("GET", target).anonymous().send();
    assert_eq!(error(&anonymous()), (403, "AccessDenied".to_owned()));
    let public = r#"{"Version":"2012-10-17","Statement":{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::bkt/*"}}"#;
    assert_eq!(here.put("/bkt?policy", public).status, 204);
    assert_eq!(anonymous().body.len(), content.len());
    let arrived = here.request("GET", "/bkt").header("x-holdall-read-through", "off").send();
    assert!(!arrived.text().contains("<Key>") && here.get("/bkt").text().contains("<Key>a b/ü</Key>"));
    let local = here.request("GET", target).header("x-holdall-read-through", "off").send();
    assert_eq!(error(&local), (404, "NoSuchKey".to_owned()));
}

/// Returns the keys and common prefixes of all pages.
fn listed(client: &Client, query: &str) -> Vec<String> {
    let mut names = Vec::<String>::new();
    loop {
        let page =
            client.get(&format!("/bkt?{query}&marker={}", names.last().map_or("", String::as_str))).text();
        let starts =
            ["<Key>", "<CommonPrefixes><Prefix>"].into_iter().flat_map(|tag| page.split(tag).skip(1));
        let mut found = Vec::from_iter(starts.map(|rest| rest.split('<').next().unwrap().to_owned()));
        found.sort();
        assert!(!found.is_empty(), "{page}");
        names.extend(found);
        if !page.contains("<IsTruncated>true") {
            return names;
        }
    }
}

#[test]
fn listings_have_the_objects_of_both_servers_or_fail() {
    let (old, _new, there, here) = start();
    enable_versions(&[&there, &here]);
    for (client, keys) in [(&there, "a b c d/1 d/2 e f g h/1 k"), (&here, "c d/3 i j")] {
        keys.split(' ').for_each(|key| assert_eq!(client.put(&format!("/bkt/{key}"), keys).status, 200));
    }
    for key in ["e", "f", "g"] {
        assert_eq!(here.request("DELETE", &format!("/bkt/{key}")).send().status, 204);
    }
    for size in [1, 2, 3, 1000] {
        let names = |query: &str| listed(&here, &format!("max-keys={size}{query}")).join(" ");
        assert_eq!(names(""), "a b c d/1 d/2 d/3 h/1 i j k");
        assert_eq!(names("&delimiter=/"), "a b c d/ h/ i j k");
        assert_eq!(names("&prefix=d/"), "d/1 d/2 d/3");
    }
    assert!(here.get("/bkt?list-type=2&prefix=c").text().contains("<Size>9</Size>"), "the object here");
    drop(old);
    assert_eq!(here.get("/bkt").status, 503);
}

#[test]
fn permissions_apply_to_objects_that_have_not_arrived() {
    let (_old, new, there, here) = start();
    there.request("PUT", "/bkt/open").header("x-amz-tagging", "open=yes").body("text").send();
    there.put("/bkt/closed", "text");
    let root = Actor(new.client());
    let denied = (403, "AccessDenied".to_owned());

    // This user is allowed to read, but not to know what exists.
    let reader = root.user("reader", &allows("\"s3:GetObject\"")).0;
    let read = reader.get("/bkt/open");
    assert_eq!((read.text().as_str(), read.header("x-amz-tagging-count")), ("text", None));
    assert_eq!(here.get("/bkt/open").header("x-amz-tagging-count"), Some("1"));
    assert_eq!(error(&reader.get("/bkt/nowhere")), denied);
    assert_eq!(error(&reader.get("/bkt/open?tagging")), denied);

    // The answer must not depend on what exists for someone who is not allowed to read it.
    let lister = root.user("lister", &allows("\"s3:ListBucket\"")).0;
    assert_eq!(
        [error(&lister.get("/bkt/open")), error(&lister.get("/bkt/nowhere"))],
        [denied.clone(), denied.clone()]
    );

    let condition = r#"{"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"s3:GetObject","Resource":"*",
        "Condition":{"StringEquals":{"s3:ExistingObjectTag/open":"yes"}}}}"#;
    let by_tag = root.user("by-tag", condition).0;
    assert_eq!(by_tag.get("/bkt/open").status, 200);
    assert_eq!(error(&by_tag.get("/bkt/closed")), denied);
    let exception = r#"{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:GetObject","Resource":"*"},
        {"Effect":"Deny","Action":"s3:GetObject","Resource":"*","Condition":{"StringEquals":{"s3:ExistingObjectTag/open":"yes"}}}]}"#;
    let not_open = root.user("not-open", exception).0;
    assert_eq!(error(&not_open.get("/bkt/open")), denied);
    assert_eq!(not_open.get("/bkt/closed").status, 200);
}

#[test]
fn deletes_reach_both_servers_or_none() {
    let (mut old, _new, there, here) = start();
    for key in ["/bkt/one", "/bkt/two", "/bkt/three", "/bkt/four"] {
        there.put(key, "old");
    }
    here.put("/bkt/one", "new");
    assert_eq!(here.delete("/bkt/one").status, 204);
    assert_eq!(here.delete("/bkt/two").status, 204);
    assert_eq!(here.delete("/bkt/nowhere").status, 204);
    for key in ["/bkt/one", "/bkt/two"] {
        assert_eq!((there.head(key).status, here.head(key).status), (404, 404), "{key}");
    }
    let wrong = here.request("DELETE", "/bkt/three").header("if-match", "\"other\"").send();
    assert_eq!((wrong.status, there.head("/bkt/three").status), (412, 200));
    let list = "<Delete><Object><Key>three</Key></Object><Object><Key>nowhere</Key></Object></Delete>";
    let deleted = here.request("POST", "/bkt?delete").body(list).send();
    assert_eq!(deleted.text().matches("<Deleted>").count(), 2, "{}", deleted.text());
    assert_eq!(there.head("/bkt/three").status, 404);

    here.put("/bkt/four", "new");
    old.stop();
    let unavailable = (503, "ServiceUnavailable".to_owned());
    let refused = here.delete("/bkt/four");
    assert_eq!((error(&refused), refused.header("retry-after")), (unavailable.clone(), Some("1")));
    assert_eq!(here.get("/bkt/four").text(), "new");
    assert_eq!(error(&here.get("/bkt/five")), unavailable);
    let list = "<Delete><Object><Key>four</Key></Object></Delete>";
    let refused = here.request("POST", "/bkt?delete").body(list).send();
    assert!(refused.text().contains("<Code>ServiceUnavailable</Code>"), "{}", refused.text());
    assert_eq!(here.put("/bkt/five", "new").status, 200);
}

#[test]
fn an_object_is_not_renamed_while_the_old_server_would_serve_its_old_key() {
    let (_old, _new, there, here) = start();
    there.put("/bkt/both", "old");
    let rename = |from: &str| {
        here.put(&format!("/bkt/{from}"), "new");
        here.request("PUT", "/bkt/renamed?renameObject").header("x-amz-rename-source", from).send().status
    };
    assert_eq!((rename("both"), rename("only-here")), (409, 200));
    enable_versions(&[&here]);
    assert_eq!((rename("both"), here.get("/bkt/both").status), (200, 404));
}

#[test]
fn versions_are_read_hidden_and_deleted() {
    let (_old, _new, there, here) = start();
    enable_versions(&[&there, &here]);
    let first = version(&there.put("/bkt/key", "first"));
    let second = version(&there.put("/bkt/key", "second"));
    assert_eq!(here.get(&format!("/bkt/key?versionId={first}")).text(), "first");
    assert_eq!(version(&here.get("/bkt/key")), second);

    let marker = version(&here.delete("/bkt/key"));
    let hidden = here.get("/bkt/key");
    assert_eq!((hidden.status, hidden.header("x-amz-delete-marker")), (404, Some("true")));
    assert_eq!(there.get("/bkt/key").text(), "second");
    assert_eq!(here.get(&format!("/bkt/key?versionId={second}")).text(), "second");
    assert_eq!(here.delete(&format!("/bkt/key?versionId={marker}")).status, 204);
    assert_eq!(here.get("/bkt/key").text(), "second");

    assert_eq!(here.delete(&format!("/bkt/key?versionId={second}")).status, 204);
    assert_eq!(there.get("/bkt/key").text(), "first");
    assert_eq!(here.get("/bkt/key").text(), "first");
    let marker = version(&there.delete("/bkt/key"));
    let of_marker = here.get(&format!("/bkt/key?versionId={marker}"));
    assert_eq!((of_marker.status, of_marker.header("x-amz-delete-marker")), (405, Some("true")));
}

#[test]
fn locks_of_the_old_server_hold() {
    let old = Server::start();
    let new = Server::with(1, reads_from(old.address()));
    let (there, here) = (old.client(), new.client());
    for client in [&there, &here] {
        let create = client.request("PUT", "/bkt").header("x-amz-bucket-object-lock-enabled", "true").send();
        assert_eq!(create.status, 200);
    }
    let put = there.request("PUT", "/bkt/key").header("x-amz-object-lock-mode", "GOVERNANCE").body("text");
    let put = put.header("x-amz-object-lock-retain-until-date", "2100-01-01T00:00:00Z").send();
    let target = format!("/bkt/key?versionId={}", version(&put));
    assert!(here.get(&format!("{target}&retention")).text().contains("<Mode>GOVERNANCE</Mode>"));
    assert_eq!(error(&here.get(&format!("{target}&legal-hold"))).1, "NoSuchObjectLockConfiguration");

    assert_eq!(error(&here.delete(&target)), (403, "AccessDenied".to_owned()));
    let bypass = |client: &Client| {
        client.request("DELETE", &target).header("x-amz-bypass-governance-retention", "true").send()
    };
    let user = Actor(new.client()).user("user", &allows("\"s3:DeleteObjectVersion\"")).0;
    assert_eq!(error(&bypass(&user)), (403, "AccessDenied".to_owned()));
    assert_eq!(there.head(&target).status, 200);
    assert_eq!((bypass(&here).status, there.head(&target).status), (204, 404));
}

#[test]
fn writes_see_objects_that_have_not_arrived() {
    let (_old, _new, there, here) = start();
    let etag = there.put("/bkt/key", "old").header("etag").unwrap().to_owned();
    let put = |key: &str, name: &str, value: &str| {
        here.request("PUT", key).header(name, value).body("new").send().status
    };
    assert_eq!(put("/bkt/key", "if-none-match", "*"), 412);
    assert_eq!(put("/bkt/key", "if-match", "\"0123456789abcdef0123456789abcdef\""), 412);
    assert_eq!(put("/bkt/nowhere", "if-match", &etag), 404);
    assert_eq!(put("/bkt/nowhere", "if-none-match", "*"), 200);

    let not_arrived = |reply: Reply| {
        assert_eq!(
            (error(&reply), reply.header("retry-after")),
            ((503, "ServiceUnavailable".to_owned()), Some("60"))
        );
        assert!(reply.text().contains("not been imported yet"), "{}", reply.text());
    };
    not_arrived(here.put("/bkt/key?tagging", "<Tagging><TagSet></TagSet></Tagging>"));
    not_arrived(here.request("PUT", "/bkt/key").header("x-amz-write-offset-bytes", "0").body("more").send());

    assert_eq!(put("/bkt/key", "if-match", &etag), 200);
    assert_eq!(
        (here.get("/bkt/key").text(), there.get("/bkt/key").text()),
        ("new".to_owned(), "old".to_owned())
    );
}

#[test]
fn objects_that_have_not_arrived_can_be_copied() {
    let (old, _new, there, here) = start();
    let content = body(1, 6_000_000);
    let put = there.request("PUT", "/bkt/key").header("x-amz-tagging", "a=b").header("x-amz-meta-n", "v");
    let etag = put.header("content-type", "text/x").body(content.clone()).send();
    let etag = etag.header("etag").unwrap().to_owned();
    let copy = |target: &str, source: &str, headers: &[(&str, &str)]| {
        let request = here.request("PUT", target).header("x-amz-copy-source", source);
        headers.iter().fold(request, |request, (name, value)| request.header(name, value)).send()
    };
    let copied = copy("/bkt/copy", "/bkt/key", &[("x-amz-copy-source-if-match", &etag)]);
    assert!(copied.status == 200 && copied.text().contains(etag.trim_matches('"')), "{}", copied.text());
    let read = here.get("/bkt/copy");
    assert!(read.body == content);
    let headers = ["content-type", "x-amz-meta-n", "x-amz-tagging-count"].map(|name| read.header(name));
    assert_eq!(headers, [Some("text/x"), Some("v"), Some("1")]);
    assert_eq!(there.head("/bkt/copy").status, 404);
    assert_eq!(error(&copy("/bkt/copy", "/bkt/key", &[("x-amz-copy-source-if-none-match", &etag)])).0, 412);
    assert_eq!(error(&copy("/bkt/copy", "/bkt/missing", &[])), (404, "NoSuchKey".to_owned()));

    let created = here.request("POST", "/bkt/parts?uploads").send().text();
    let upload = created.split("<UploadId>").nth(1).unwrap().split('<').next().unwrap().to_owned();
    let part = format!("/bkt/parts?partNumber=1&uploadId={upload}");
    let range = |range| copy(&part, "/bkt/key", &[("x-amz-copy-source-range", range)]);
    assert_eq!(error(&range("bytes=5999990-6000000")), (400, "InvalidArgument".to_owned()));
    let copied = range("bytes=10-19").text();
    let etag = copied.split("<ETag>").nth(1).unwrap().split('<').next().unwrap();
    let list = format!(
        "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{etag}</ETag></Part></CompleteMultipartUpload>"
    );
    let completed = here.request("POST", &format!("/bkt/parts?uploadId={upload}")).body(list).send();
    assert_eq!(completed.status, 200, "{}", completed.text());
    assert_eq!(here.get("/bkt/parts").body, content[10..20]);

    // Requests of an import are only about this server. Otherwise it would delete the originals.
    let local = here.request("DELETE", "/bkt/key").header("x-holdall-read-through", "off").send();
    assert_eq!((local.status, old.client().head("/bkt/key").status), (204, 200));
}

/// Waits until the status contains a text.
fn wait_for_status(server: &Server, text: &str) {
    let admin = server.client().at(server.admin_address());
    let begun = Instant::now();
    while !admin.get("/admin/v1/status").text().contains(text) {
        assert!(begun.elapsed() < Duration::from_secs(60), "{}", admin.get("/admin/v1/status").text());
        admin.request("POST", "/admin/v1/jobs/old-server/start").send();
        std::thread::sleep(Duration::from_millis(100));
    }
}

#[test]
fn a_server_that_reads_from_itself_says_so() {
    let address = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    let server = Server::with(1, |config| {
        config.listen.address = address;
        reads_from(address)(config);
    });
    let client = server.client_with_bucket("bkt");
    client.put("/bkt/key", "text");
    let is_loop = (508, "LoopDetected".to_owned());
    assert_eq!(error(&client.get("/bkt/nowhere")), is_loop);
    assert_eq!(error(&client.delete("/bkt/key")), is_loop);
    assert_eq!(client.get("/bkt/key").text(), "text");
    wait_for_status(&server, "import.source names this server");
}

#[test]
fn wrong_credentials_are_a_failure_of_the_old_server() {
    let old = Server::start();
    let new = Server::with(1, |config| {
        reads_from(old.address())(config);
        config.import.secret_key = Some("another-secret-key".to_owned().into());
    });
    let client = new.client_with_bucket("bkt");
    assert_eq!(error(&client.get("/bkt/key")), (503, "ServiceUnavailable".to_owned()));
    wait_for_status(&new, "SignatureDoesNotMatch");
    let metrics = client.at(new.admin_address()).get("/metrics").text();
    assert!(metrics.contains("holdall_old_server_requests_total{result=\"failed\"} 1"), "{metrics}");
}

/// The client must not take a part of an object for all of it.
#[test]
fn a_body_that_breaks_off_there_breaks_off_here() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let new = Server::with(1, reads_from(listener.local_addr().unwrap()));
    std::thread::spawn(move || {
        for stream in listener.incoming() {
            let mut stream = stream.unwrap();
            let mut head = [0; 4096];
            let _ = stream.read(&mut head);
            let _ =
                stream.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 1000\r\netag: \"x\"\r\n\r\nonly this");
            // The beginning must have passed the new server before the end.
            std::thread::sleep(Duration::from_millis(500));
        }
    });
    let client = new.client_with_bucket("bkt");
    let head = client.request("GET", "/bkt/key").head();
    let mut stream = std::net::TcpStream::connect(new.address()).unwrap();
    stream.set_read_timeout(Some(Duration::from_secs(20))).unwrap();
    stream.write_all(head.as_bytes()).unwrap();
    let mut received = Vec::new();
    // The connection can end with a reset.
    let _ = stream.read_to_end(&mut received);
    let received = String::from_utf8(received).unwrap();
    assert!(received.to_lowercase().contains("content-length: 1000"), "{received}");
    assert!(received.ends_with("\r\n\r\nonly this"), "{received}");
}

#[test]
fn only_plain_keys_of_imported_buckets_reach_the_old_server() {
    let (old, new, there, here) = start();
    for key in ["/secret", "a//b", "a/%2E%2E/b"] {
        assert_eq!(there.put(&format!("/bkt/{key}"), "old").status, 200);
        assert_eq!(here.get(&format!("/bkt/{key}")).status, 404, "{key}");
        here.delete(&format!("/bkt/{key}"));
        assert_eq!(there.get(&format!("/bkt/{key}")).status, 200, "{key}");
    }
    let creators =
        [Actor::of_new_account(&new, "blue"), Actor(here.clone()).user("ann", &allows("\"s3:*\""))];
    for (Actor(creator), bucket) in creators.iter().zip(["payroll", "contracts"]) {
        let file = format!("/{bucket}/file");
        old.client_with_bucket(bucket).put(&file, "old");
        assert_eq!(creator.put(&format!("/{bucket}"), "").status, 200);
        assert_eq!(creator.get(&file).status, 404);
        creator.delete(&file);
        assert_eq!(there.get(&file).status, 200);
    }
    there.put("/bkt/contract", "old");
    let put = here.request("PUT", "/bkt/contract").header("if-none-match", "*");
    assert_eq!(put.header("x-holdall-read-through", "off").body("new").send().status, 412);
}
