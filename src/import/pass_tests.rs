#![allow(clippy::unwrap_used, reason = "tests")]

use std::io::BufRead as _;
use std::io::BufReader;
use std::io::Read as _;
use std::io::Write as _;
use std::net::TcpListener;
use std::rc::Rc;
use std::sync::Arc;

use md5::Digest as _;
use parking_lot::Mutex;

use super::*;
use crate::import::s3_source::S3Source;
use crate::import::server::Server;
use crate::import::sources::Source;
use holdall_core::auth::Secret;
use holdall_core::auth::sign::Credentials;
use holdall_core::s3::etag::ETag;
use holdall_core::sys::clock::SystemClock;
use holdall_jobs::jobs::Bandwidth;
use holdall_jobs::jobs::Connection;

/// Status, additional headers, and body. A response to HEAD only has the length of the body.
type Answer = (u16, String, String);

fn ok(body: &str) -> Answer {
    (200, String::new(), body.to_owned())
}

fn listing(versions: &str) -> Answer {
    ok(&format!("<ListVersionsResult>{versions}</ListVersionsResult>"))
}

/// An S3 server with fixed answers, which calls itself MinIO unless an answer has another name. `answer` gets the method and the target of a request.
struct FakeServer {
    server: Rc<Server>,
    /// Heads of all requests, in lower case.
    heads: Arc<Mutex<Vec<String>>>,
}

impl FakeServer {
    fn start(answer: impl Fn(&str, &str) -> Answer + Send + 'static) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let endpoint = format!("http://{}", listener.local_addr().unwrap());
        let heads = Arc::new(Mutex::new(Vec::new()));
        let recorded = Arc::clone(&heads);
        std::thread::spawn(move || {
            while let Ok((mut stream, _)) = listener.accept() {
                let mut reader = BufReader::new(stream.try_clone().unwrap());
                let mut head = String::new();
                while !head.ends_with("\r\n\r\n") && reader.read_line(&mut head).unwrap() > 0 {}
                let lower = head.to_ascii_lowercase();
                let length = lower.lines().find_map(|line| line.strip_prefix("content-length: "));
                let length = length.map_or(0, |length| length.parse().unwrap());
                reader.read_exact(&mut vec![0; length]).unwrap();
                recorded.lock().push(lower);
                let mut words = head.split(' ');
                let (method, target) = (words.next().unwrap(), words.next().unwrap());
                let (status, headers, body) = answer(method, target);
                let length = body.len();
                let body = if method == "HEAD" { "" } else { &body };
                let name = if headers.contains("server: ") { "" } else { "server: MinIO\r\n" };
                write!(
                    stream,
                    "HTTP/1.1 {status} X\r\n{name}connection: close\r\n{headers}content-length: {length}\r\n\r\n{body}"
                )
                .unwrap();
            }
        });
        let credentials = Credentials {
            access_key: "key".to_owned(),
            secret: Secret::new("secret".to_owned()),
            region: "us-east-1".to_owned(),
        };
        let server = Server::new(Connection { endpoint, credentials }, Arc::new(SystemClock));
        Self { server: Rc::new(server), heads }
    }

    /// Returns the requests with this method.
    fn requests(&self, method: &str) -> Vec<String> {
        self.heads.lock().iter().filter(|head| head.starts_with(method)).cloned().collect()
    }
}

/// Runs a pass over the bucket `photos`.
async fn pass(source: &FakeServer, target: &FakeServer, deletes: bool) -> Progress {
    let source = S3Source::connect(Rc::clone(&source.server)).await.unwrap();
    let copier = Copier {
        source: Rc::new(Source::Server(source)),
        target: Rc::clone(&target.server),
        bandwidth: Rc::new(Bandwidth::default()),
        clock: Arc::new(SystemClock),
        deletes,
    };
    let progress = Progress::default();
    copier.pass("photos", false, &progress).await.unwrap();
    progress
}

/// Whoever empties the old server must not lose the copies.
#[actix_rt::test]
async fn deletes_of_the_source_need_permission() {
    const COPY: &str =
        "<Version><Key>a</Key><VersionId>9f6c3be2-463f-4771-a6c7-1204baaa3ff2</VersionId></Version>";
    const LOCK: &str = "x-amz-object-lock-legal-hold: ON\r\n";
    // Numbers of versions that are kept, deleted, locked and failed.
    for (deletes, status, headers, expected) in [
        (false, 204, "", [1, 0, 0, 0]),
        (true, 204, "", [0, 1, 0, 0]),
        (true, 412, "", [0, 0, 0, 0]),
        (true, 403, LOCK, [0, 0, 1, 0]),
        (true, 403, "", [0, 0, 0, 1]),
    ] {
        let source = FakeServer::start(|_, _| listing(""));
        let target = FakeServer::start(move |method, _| match method {
            "GET" => listing(COPY),
            "HEAD" => (200, headers.to_owned(), String::new()),
            _ => (status, String::new(), String::new()),
        });
        let progress = pass(&source, &target, deletes).await;
        let Progress { kept, deleted, locked, failed, .. } = &progress;
        assert_eq!([kept, deleted, locked, failed].map(Cell::get), expected, "{deletes} {status} {headers}");
        let requests = target.requests("delete");
        assert_eq!(requests.len(), usize::from(deletes));
        assert!(requests.iter().all(|head| !head.contains("bypass-governance")), "{requests:?}");
    }
}

/// In a bucket with suspended versioning, a delete marker replaces the null version and its content.
#[actix_rt::test]
async fn a_null_version_is_only_replaced_by_content() {
    const CONTENT: &str = "<Version><Key>a</Key><VersionId>null</VersionId><Size>1</Size>\
                           <LastModified>2026-01-01T00:00:00Z</LastModified></Version>";
    let marker = CONTENT.replace("Version>", "DeleteMarker>");
    let newer = |version: &str| version.replace("2026-01-01", "2026-01-02");
    for (version, deletes, method, count) in [
        (newer(CONTENT), false, "put", 1),
        (newer(&marker), false, "delete", 0),
        (newer(&marker), true, "delete", 1),
    ] {
        let source = FakeServer::start(move |_, target| match target.contains("versions=") {
            true => listing(&version),
            false => ok("1"),
        });
        let target = FakeServer::start(|_, _| listing(CONTENT));
        let progress = pass(&source, &target, deletes).await;
        assert_eq!(target.requests(method).len(), count);
        assert_eq!((progress.copied.get(), progress.kept.get()), (count as u64, 1 - count as u64));
    }
}

/// The source can send something else than it has stored.
#[actix_rt::test]
async fn damaged_parts_do_not_become_an_object() {
    let md5 = |content: &str| md5::Md5::digest(content).into();
    for (sent, is_damaged) in [("right", false), ("wrong", true)] {
        let etag = ETag::multipart([md5("right"), md5("right")].into_iter());
        let source = FakeServer::start(move |_, target| match target.contains("versions=") {
            true => listing(&format!(
                "<Version><Key>a</Key><VersionId>null</VersionId><Size>10</Size><ETag>{etag}</ETag></Version>"
            )),
            false => ok(sent),
        });
        let part = format!("etag: \"{}\"\r\n", ETag::plain(md5(sent)));
        let target = FakeServer::start(move |method, target| match method {
            "GET" if target.contains("versions=") => listing(""),
            "GET" => ok("<ListPartsResult/>"),
            "POST" => ok("<Result><UploadId>upload</UploadId><ETag>x</ETag></Result>"),
            _ => (200, part.clone(), String::new()),
        });
        let progress = pass(&source, &target, false).await;
        assert_eq!(
            (progress.copied.get(), progress.failed.get()),
            (u64::from(!is_damaged), u64::from(is_damaged))
        );
        let completions = target.requests("post /photos/a?uploadid=upload ");
        let aborts = target.requests("delete /photos/a?uploadid=upload ");
        assert_eq!((completions.len(), aborts.len()), (usize::from(!is_damaged), usize::from(is_damaged)));
    }
}

/// An object that the source lists and cannot find is a failure, unless it was deleted meanwhile.
#[actix_rt::test]
async fn a_listed_object_that_is_not_found_is_reported() {
    const LISTED: &str = "<Version><Key>a</Key><VersionId>null</VersionId><Size>1</Size></Version>";
    for is_deleted in [false, true] {
        let source = FakeServer::start(move |_, target| match target {
            "/" => ok(""),
            _ if target.contains("prefix=a") && is_deleted => listing(""),
            _ if target.contains("versions=") => listing(LISTED),
            _ => (404, String::new(), "<Error><Code>NoSuchKey</Code></Error>".to_owned()),
        });
        let progress = pass(&source, &FakeServer::start(|_, _| listing("")), false).await;
        assert_eq!(progress.failed.get(), u64::from(!is_deleted));
    }
}

/// MinIO stops listing `a/b` when `a` is written.
#[actix_rt::test]
async fn a_version_that_minio_hides_is_not_deleted() {
    const COPY: &str = "<Version><Key>a/b</Key><VersionId>null</VersionId></Version>";
    for (status, deleted) in [(200, 0), (405, 0), (404, 1)] {
        let source = FakeServer::start(move |method, _| match method {
            "HEAD" => (status, String::new(), String::new()),
            _ => listing(""),
        });
        let target = FakeServer::start(|_, _| listing(COPY));
        let progress = pass(&source, &target, true).await;
        assert_eq!((target.requests("delete").len(), progress.failed.get()), (deleted, 0), "{status}");
    }
}

#[actix_rt::test]
async fn an_answer_that_is_no_complete_page_is_an_error() {
    for answer in [
        "<Error><Message>disk</Message></Error>",
        "<ListVersionsResult><IsTruncated>true</IsTruncated></ListVersionsResult>",
    ] {
        let source = FakeServer::start(move |_, _| ok(answer));
        assert!(list_versions(&source.server, "photos", None, false).await.is_err(), "{answer}");
    }
}

#[actix_rt::test]
async fn a_source_without_versions_is_read_page_by_page() {
    let page = |key, more| {
        ok(&format!(
            "<ListBucketResult>{more}<Contents><Key>{key}</Key><Size>1</Size></Contents></ListBucketResult>"
        ))
    };
    let source = FakeServer::start(move |_, target| match target {
        _ if target.contains("version") => (501, String::new(), String::new()),
        _ if target.contains("continuation-token=next") => page("b", ""),
        _ if target.contains("list-type=2") => {
            page("a", "<IsTruncated>true</IsTruncated><NextContinuationToken>next</NextContinuationToken>")
        }
        _ => ok("1"),
    });
    let progress = pass(&source, &FakeServer::start(|_, _| listing("")), false).await;
    assert_eq!((progress.copied.get(), progress.failed.get()), (2, 0));
}

#[actix_rt::test]
async fn a_setting_that_cannot_be_read_does_not_count_as_absent() {
    let fake = FakeServer::start(|method, target| {
        let status = match target {
            _ if method == "HEAD" || target == "/" => 200,
            "/photos?lifecycle=" => 400,
            "/photos?cors=" => 501,
            _ if target.contains("quota") => 403,
            _ => 404,
        };
        (status, String::new(), String::new())
    });
    let source = Source::Server(S3Source::connect(Rc::clone(&fake.server)).await.unwrap());
    source.named_buckets(&["photos".to_owned()]).await.unwrap();
    let absent = ["tagging", "lifecycle", "cors", "quota"].map(|name| source.proves_absence("photos", name));
    assert_eq!(absent, [true, false, false, false]);
    let losses = source.losses();
    assert!(
        losses.len() == 1 && losses[0].text.starts_with("photos: lifecycle cannot be read"),
        "{losses:?}"
    );
    assert!(source.warnings()[0].contains("quota"));
}

#[actix_rt::test]
async fn settings_that_are_not_copied_are_named_if_they_are_in_use() {
    let acl = |grantee: &str| {
        ok(&format!(
            "<AccessControlPolicy><Owner><ID>a</ID></Owner><AccessControlList><Grant><Grantee>{grantee}</Grantee></Grant>\
             </AccessControlList></AccessControlPolicy>"
        ))
    };
    let fake = FakeServer::start(move |method, target| match target {
        _ if method == "HEAD" || target == "/" => (200, "server: Holdall\r\n".to_owned(), String::new()),
        "/plain?acl=" => acl("<ID>a</ID>"),
        "/plain?logging=" => ok("<BucketLoggingStatus/>"),
        "/used?acl=" => acl("<URI>AllUsers</URI>"),
        "/used?logging=" => ok("<BucketLoggingStatus><LoggingEnabled/></BucketLoggingStatus>"),
        _ => (404, String::new(), String::new()),
    });
    let source = Source::Server(S3Source::connect(Rc::clone(&fake.server)).await.unwrap());
    let buckets = source.named_buckets(&["plain".to_owned(), "used".to_owned()]).await.unwrap();
    assert_eq!(buckets[0].problems(), [""; 0]);
    let empty = FakeServer::start(|_, _| (404, String::new(), String::new()));
    let missing = buckets[1].not_copied(&source, &empty.server).await.unwrap();
    assert_eq!(missing, buckets[1].problems());
    assert!(missing.len() == 2 && missing[0].starts_with("used: acl: ") && missing[1].contains("logging"));
}
