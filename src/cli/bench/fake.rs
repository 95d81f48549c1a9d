//! In-memory server with the S3 operations that the workloads need, for tests.

use std::cell::Cell;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use tokio::io::AsyncReadExt as _;
use tokio::io::AsyncWriteExt as _;
use tokio::net::TcpListener;
use tokio::net::TcpStream;

use holdall_core::sys::timer::TestClock;

/// State of the server: bodies by path. A bucket has an entry under its own path.
#[derive(Default)]
pub(super) struct FakeServer {
    pub(super) objects: RefCell<BTreeMap<String, Vec<u8>>>,
    /// Number n: every nth request gets a 503 reply. 0 turns this off.
    pub(super) refuse_every: Cell<u64>,
    /// Rejects requests that turn on versioning.
    pub(super) refuses_versions: Cell<bool>,
    /// Number of the newest version; 0 without versioning.
    newest_version: Cell<u64>,
    requests: Cell<u64>,
    clock: Option<Rc<TestClock>>,
}

/// Number of versions in a page of a listing. It is small, so that tests need several pages.
const VERSIONS_PER_PAGE: usize = 7;

impl FakeServer {
    /// Creates a server that moves the clock by 100 ms with each request. A measurement then has the same number of requests on
    /// any machine.
    pub(super) fn moving(clock: &Rc<TestClock>) -> Rc<Self> {
        Rc::new(Self { clock: Some(Rc::clone(clock)), ..Self::default() })
    }

    /// Listens on a loopback port and returns the URL.
    pub(super) async fn listen(self: &Rc<Self>) -> String {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let fake = Rc::clone(self);
        tokio::task::spawn_local(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let fake = Rc::clone(&fake);
                tokio::task::spawn_local(async move { fake.serve(stream).await });
            }
        });
        url
    }

    async fn serve(&self, mut stream: TcpStream) {
        let mut buffer = Vec::new();
        while let Some((head, body)) = read_request(&mut stream, &mut buffer).await {
            let mut words = head.split(' ');
            let (method, target) = (words.next().unwrap(), words.next().unwrap());
            self.requests.set(self.requests.get() + 1);
            self.clock.iter().for_each(|clock| clock.advance(Duration::from_millis(100)));
            let refuse = self.refuse_every.get();
            let (status, reply) = match refuse > 0 && self.requests.get().is_multiple_of(refuse) {
                true => (503, b"<Error><Code>SlowDown</Code></Error>".to_vec()),
                false => self.answer(method, target, body),
            };
            let version = self.newest_version.get();
            let head = format!(
                "HTTP/1.1 {status} X\r\netag: \"e\"\r\nx-amz-version-id: v/{version}\r\ncontent-length: {}\r\n\r\n",
                reply.len()
            );
            let body = if method == "HEAD" { Vec::new() } else { reply };
            if stream.write_all(&[head.into_bytes(), body].concat()).await.is_err() {
                return;
            }
        }
    }

    fn answer(&self, method: &str, target: &str, body: Vec<u8>) -> (u16, Vec<u8>) {
        let (path, query) = target.split_once('?').unwrap_or((target, ""));
        let mut objects = self.objects.borrow_mut();
        match (method, query) {
            ("PUT", "versioning=") if self.refuses_versions.get() => {
                (501, b"<Error><Code>NotImplemented</Code></Error>".to_vec())
            }
            ("PUT", "versioning=") => {
                self.newest_version.set(1);
                (200, Vec::new())
            }
            ("PUT", "") if self.newest_version.get() > 0 => {
                self.newest_version.set(self.newest_version.get() + 1);
                objects.insert(format!("{path}?versionId=v%2F{}", self.newest_version.get()), body);
                (200, Vec::new())
            }
            ("GET" | "HEAD", query) if query.starts_with("versionId=") => (200, objects[target].clone()),
            ("DELETE", query) if query.starts_with("versionId=") => {
                objects.remove(target).unwrap();
                (204, Vec::new())
            }
            ("GET", query) if query.ends_with("versions=") => (200, list_versions(&objects, path, query)),
            ("GET", query) if query.contains("list-type=2") => (200, list(&objects, path, query)),
            ("POST", "uploads=") => (
                200,
                b"<InitiateMultipartUploadResult><UploadId>u=1</UploadId></InitiateMultipartUploadResult>"
                    .into(),
            ),
            ("POST", _) if body.starts_with(b"<CompleteMultipartUpload><Part><PartNumber>1<") => {
                (200, b"<CompleteMultipartUploadResult/>".to_vec())
            }
            ("PUT", query) if query.starts_with("partNumber=") => {
                assert!(query.ends_with("uploadId=u%3D1"), "{query}");
                objects.entry(path.to_owned()).or_default().extend(body);
                (200, Vec::new())
            }
            ("PUT", _) => {
                objects.insert(path.to_owned(), body);
                (200, Vec::new())
            }
            ("DELETE", _) => {
                objects.remove(path);
                (204, Vec::new())
            }
            ("GET" | "HEAD", _) => match objects.get(path) {
                Some(body) => (200, body.clone()),
                None => (404, b"<Error><Code>NoSuchKey</Code></Error>".to_vec()),
            },
            _ => (400, Vec::new()),
        }
    }
}

/// Returns the decoded value of a query parameter. `name` ends with `=`.
fn value_of(query: &str, name: &str) -> String {
    let value = query.split('&').find_map(|pair| pair.strip_prefix(name)).unwrap_or_default();
    percent_encoding::percent_decode_str(value).decode_utf8().unwrap().into_owned()
}

fn list_versions(objects: &BTreeMap<String, Vec<u8>>, bucket: &str, query: &str) -> Vec<u8> {
    let prefix = format!("{bucket}/{}", value_of(query, "prefix="));
    let (key, version) = (value_of(query, "key-marker="), value_of(query, "version-id-marker="));
    let from = format!("{bucket}/{key}?versionId={}", version.replace('/', "%2F"));
    let mut listed =
        objects.iter().filter(|(path, _)| path.starts_with(&prefix) && (key.is_empty() || **path > from));
    let mut text = String::from("<ListVersionsResult>");
    let mut last = String::new();
    for (path, body) in listed.by_ref().take(VERSIONS_PER_PAGE) {
        let (key, id) = path[bucket.len() + 1..].split_once("?versionId=").unwrap();
        let id = id.replace("%2F", "/");
        let size = body.len();
        text += &format!("<Version><Key>{key}</Key><VersionId>{id}</VersionId><Size>{size}</Size></Version>");
        last = format!("<NextKeyMarker>{key}</NextKeyMarker><NextVersionIdMarker>{id}</NextVersionIdMarker>");
    }
    text += &format!("<IsTruncated>{}</IsTruncated>{last}</ListVersionsResult>", listed.next().is_some());
    text.into_bytes()
}

fn list(objects: &BTreeMap<String, Vec<u8>>, bucket: &str, query: &str) -> Vec<u8> {
    let prefix = format!("{bucket}/{}", value_of(query, "prefix="));
    let from = value_of(query, "continuation-token=").replace('&', "");
    let mut keys = objects.keys().filter(|path| path.starts_with(&prefix) && **path > from);
    let page: Vec<&String> = keys.by_ref().take(1000).collect();
    let mut text = format!("<ListBucketResult><IsTruncated>{}</IsTruncated>", keys.next().is_some());
    for path in &page {
        text += &format!("<Contents><Key>{}</Key></Contents>", &path[bucket.len() + 1..]);
    }
    let token = page.last().map_or(String::new(), |last| format!("{last}&amp;"));
    text += &format!("<NextContinuationToken>{token}</NextContinuationToken></ListBucketResult>");
    text.into_bytes()
}

async fn read_request(stream: &mut TcpStream, buffer: &mut Vec<u8>) -> Option<(String, Vec<u8>)> {
    loop {
        if let Some(end) = buffer.windows(4).position(|window| window == b"\r\n\r\n") {
            let head = String::from_utf8_lossy(&buffer[..end]).into_owned();
            let length = head.lines().find_map(|line| line.strip_prefix("content-length: "));
            let length: usize = length.map_or(0, |length| length.parse().unwrap());
            while buffer.len() < end + 4 + length {
                if stream.read_buf(buffer).await.ok()? == 0 {
                    return None;
                }
            }
            let body = buffer[end + 4..end + 4 + length].to_vec();
            buffer.drain(..end + 4 + length);
            return Some((head, body));
        }
        if stream.read_buf(buffer).await.ok()? == 0 {
            return None;
        }
    }
}
