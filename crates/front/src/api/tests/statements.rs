//! The number of statements that each operation sends to a shared database.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering;

use super::Response;
use super::Server;
use super::sharing::caller;
use super::sharing::field;
use crate::auth::sign::Credentials;
use crate::auth::sign::SignedPayload;
use crate::auth::sign::encoded;
use crate::meta::TestDatabase;
use crate::store::fixture::Fixture;
use crate::store::fixture::quiet_server;

/// Statements of each operation, `BEGIN` and `COMMIT` included. If a change needs fewer, lower the bound.
const BOUNDS: [(&str, usize); 23] = [
    ("PUT, small", 6),
    ("PUT, small, overwrite", 7),
    ("PUT, with a part", 8),
    ("PUT, with a part, overwrite", 10),
    ("GET, small, first", 1),
    ("GET, with a part", 1),
    ("GET, small, by a user", 1),
    ("HEAD", 1),
    ("CopyObject, small", 10),
    ("CopyObject, with a part", 9),
    ("DELETE, small", 7),
    ("DELETE, with a part", 8),
    ("CreateMultipartUpload", 7),
    ("UploadPart", 14),
    ("UploadPartCopy", 15),
    ("ListParts", 3),
    ("ListMultipartUploads", 2),
    ("CompleteMultipartUpload", 16),
    ("AbortMultipartUpload", 14),
    ("ListObjectsV2", 2),
    ("ListObjectVersions", 5),
    ("ListBuckets", 2),
    ("holdall bucket list", 2),
];

/// The lowest count of so many rounds is that of the operation itself. Some rounds also open a connection, reserve ids,
/// fill a cache, or meet a check of the database's health.
const ROUNDS: usize = 6;

const SMALL: &[u8] = &[7; 100];
static WITH_PART: [u8; 100_000] = [7; 100_000];

/// A server without jobs, and the lowest count of each operation so far.
struct StatementMeter {
    server: Server,
    sent: Arc<AtomicUsize>,
    lowest: BTreeMap<&'static str, usize>,
}

impl StatementMeter {
    fn start(&self) {
        self.sent.store(0, Ordering::Release);
    }

    fn end(&mut self, operation: &'static str) {
        let lowest = self.lowest.entry(operation).or_insert(usize::MAX);
        *lowest = self.sent.load(Ordering::Acquire).min(*lowest);
    }

    /// Counts a request such as `GET /bucket/key`.
    async fn send(
        &mut self,
        operation: &'static str,
        request: &str,
        headers: &[(&str, &str)],
        body: &[u8],
    ) -> Response {
        let (method, uri) = request.split_once(' ').unwrap();
        self.start();
        let response = self.server.send(method, uri, headers, body).await;
        self.end(operation);
        assert!(response.status < 300, "{operation}: {}", response.text());
        response
    }

    /// Returns the credentials of a user who may read objects.
    async fn reader(&self) -> Credentials {
        let policy = r#"{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:GetObject","Resource":"*"}]}"#;
        let put =
            format!("Action=PutUserPolicy&UserName=ann&PolicyName=read&PolicyDocument={}", encoded(policy));
        for form in ["Action=CreateUser&UserName=ann", &put] {
            assert_eq!(self.server.call("iam", form).await.status, 200, "{form}");
        }
        let key = self.server.call("iam", "Action=CreateAccessKey&UserName=ann").await;
        caller(field(&key, "AccessKeyId"), field(&key, "SecretAccessKey"), None).0
    }

    async fn objects(&mut self, round: usize, reader: &Credentials) {
        let [small, large, shared] = ["small", "large", "shared"].map(|name| format!("/bkt/{name}{round}"));
        self.send("PUT, small", &format!("PUT {small}"), &[], SMALL).await;
        self.send("PUT, small, overwrite", &format!("PUT {small}"), &[], SMALL).await;
        self.send("PUT, with a part", &format!("PUT {large}"), &[], &WITH_PART).await;
        self.send("PUT, with a part, overwrite", &format!("PUT {large}"), &[], &WITH_PART).await;
        assert_eq!(self.send("GET, small, first", &format!("GET {small}"), &[], b"").await.body, SMALL);
        assert!(self.send("GET, with a part", &format!("GET {large}"), &[], b"").await.body == WITH_PART);
        self.send("HEAD", &format!("HEAD {small}"), &[], b"").await;
        self.server.send("PUT", &shared, &[], SMALL).await;
        self.start();
        assert_eq!(
            self.server.send_by((reader, SignedPayload::of(b"")), "GET", &shared, &[], b"").await.body,
            SMALL
        );
        self.end("GET, small, by a user");
        for (operation, source) in [("CopyObject, small", &small), ("CopyObject, with a part", &large)] {
            self.send(operation, &format!("PUT {source}-copy"), &[("x-amz-copy-source", source)], b"").await;
        }
        self.send("DELETE, small", &format!("DELETE {small}"), &[], b"").await;
        self.send("DELETE, with a part", &format!("DELETE {large}"), &[], b"").await;
    }

    async fn uploads(&mut self, round: usize) {
        let mut uploads = Vec::new();
        for name in ["completed", "aborted"] {
            let created = self
                .send("CreateMultipartUpload", &format!("POST /bkt/{name}{round}?uploads"), &[], b"")
                .await;
            uploads.push(format!("/bkt/{name}{round}?uploadId={}", created.element("UploadId")));
        }
        let (completed, aborted) = (&uploads[0], &uploads[1]);
        let part = self.send("UploadPart", &format!("PUT {completed}&partNumber=1"), &[], &WITH_PART).await;
        self.send("ListParts", &format!("GET {completed}"), &[], b"").await;
        self.send("ListMultipartUploads", "GET /bkt?uploads", &[], b"").await;
        let part =
            format!("<Part><PartNumber>1</PartNumber><ETag>{}</ETag></Part>", part.header("etag").unwrap());
        let parts = format!("<CompleteMultipartUpload>{part}</CompleteMultipartUpload>");
        let done =
            self.send("CompleteMultipartUpload", &format!("POST {completed}"), &[], parts.as_bytes()).await;
        let source = format!("/bkt/{}", done.element("Key"));
        self.send(
            "UploadPartCopy",
            &format!("PUT {aborted}&partNumber=1"),
            &[("x-amz-copy-source", &source)],
            b"",
        )
        .await;
        self.send("AbortMultipartUpload", &format!("DELETE {aborted}"), &[], b"").await;
    }

    async fn listings(&mut self) {
        self.send("ListObjectsV2", "GET /bkt?list-type=2", &[], b"").await;
        self.send("ListObjectVersions", "GET /bkt?versions", &[], b"").await;
        self.send("ListBuckets", "GET /", &[], b"").await;
        self.start();
        let (listed, _) = self.server.service.list_bucket_usage(None).await.unwrap();
        self.end("holdall bucket list");
        assert_eq!(listed.iter().map(|bucket| bucket.objects > 0).collect::<Vec<_>>(), [false, true, false]);
        for bucket in listed {
            assert_eq!(bucket, self.server.service.holding(&bucket.name).await.unwrap());
        }
    }
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn no_operation_sends_more_statements_than_its_bound() {
    let mut database = TestDatabase::create("statements");
    let sent = database.count_statements();
    let server = Server::of(quiet_server(&database), Fixture::new(1, 1), Default::default());
    let mut meter = StatementMeter { server, sent, lowest: BTreeMap::new() };
    database.run(async {
        for bucket in ["/another", "/bkt", "/third"] {
            assert_eq!(meter.server.send("PUT", bucket, &[], b"").await.status, 200);
        }
        let reader = meter.reader().await;
        for round in 0..ROUNDS {
            meter.objects(round, &reader).await;
            meter.uploads(round).await;
            meter.listings().await;
        }
    });
    let counts = BOUNDS.map(|(operation, bound)| (operation, meter.lowest[operation], bound));
    counts.iter().for_each(|(operation, count, _)| println!("{count:>3} {operation}"));
    let wrong: Vec<_> = counts.iter().filter(|(_, count, bound)| !(1..=*bound).contains(count)).collect();
    assert!(wrong.is_empty(), "operation, statements, bound: {wrong:?}");
    assert_eq!(meter.lowest.len(), BOUNDS.len());
}
