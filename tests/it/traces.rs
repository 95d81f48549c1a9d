//! Traces of requests, as a receiver gets them over OTLP.

use std::io::Read as _;
use std::io::Write as _;
use std::net::SocketAddr;
use std::net::TcpListener;
use std::net::TcpStream;
use std::sync::Arc;
use std::sync::Mutex;
use std::thread;

use crate::harness::process::Process;
use crate::harness::server::Server;

const PARENT: &str = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";

/// Receiver that keeps all requests as they are. Names and values are plain text in them.
struct Receiver {
    address: SocketAddr,
    received: Arc<Mutex<Vec<u8>>>,
}

impl Receiver {
    fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let (address, received) = (listener.local_addr().unwrap(), Arc::default());
        let kept = Arc::clone(&received);
        thread::spawn(move || listener.incoming().for_each(|client| answer(client.unwrap(), &kept)));
        Self { address, received }
    }

    fn has(&self, text: &str) -> bool {
        self.received.lock().unwrap().windows(text.len()).any(|window| window == text.as_bytes())
    }
}

fn answer(mut client: TcpStream, kept: &Mutex<Vec<u8>>) {
    let mut request = Vec::new();
    let mut buffer = [0; 4096];
    while let Ok(length @ 1..) = client.read(&mut buffer) {
        request.extend_from_slice(&buffer[..length]);
        let Some(end) = request.windows(4).position(|window| window == b"\r\n\r\n") else { continue };
        let head = String::from_utf8_lossy(&request[..end]).to_ascii_lowercase();
        let (_, rest) = head.split_once("content-length: ").unwrap();
        let expected: usize = rest.lines().next().unwrap().parse().unwrap();
        if request.len() >= end + 4 + expected {
            kept.lock().unwrap().extend(request);
            client.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 0\r\nconnection: close\r\n\r\n").unwrap();
            return;
        }
    }
}

#[test]
fn a_trace_has_the_stages_of_its_request() {
    let receiver = Receiver::start();
    let mut server = Server::with(2, |config| {
        config.traces.endpoint = Some(format!("http://{}", receiver.address));
        config.traces.sample = "0".parse().unwrap();
    });
    let client = server.client_with_bucket("bkt");
    assert_eq!(client.put("/bkt/untraced", "").status, 200);
    let traced = |method| client.request(method, "/bkt/large").header("traceparent", PARENT);
    assert_eq!(traced("PUT").body(vec![7; 1 << 20]).send().status, 200);
    let read = traced("GET").send();
    assert_eq!((read.status, read.body.len()), (200, 1 << 20));
    // The last traces are sent before the server ends.
    server.stop();
    for part in [
        "POST /v1/traces",
        "PutObject",
        "GetObject",
        "authenticate",
        "authorize",
        "read metadata",
        "commit metadata",
        "write part",
        "sync part",
        "look up part",
        server.volume(0).to_str().unwrap(),
        read.header("x-amz-request-id").unwrap(),
        "/bkt/large",
    ] {
        assert!(receiver.has(part), "{part}");
    }
    assert!(!receiver.has("untraced"));
}

#[test]
fn requests_do_not_wait_for_a_receiver_that_is_away() {
    let address = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    let server = Server::with(1, |config| config.traces.endpoint = Some(format!("http://{address}")));
    let client = server.client_with_bucket("bkt");
    assert_eq!(client.put("/bkt/key", "content").status, 200);
    assert_eq!(client.get("/bkt/key").body, b"content");
}

#[test]
fn the_standard_variables_start_and_shape_the_export() {
    let receiver = Receiver::start();
    let server = Process::start_with(
        1,
        &[],
        &[
            ("OTEL_EXPORTER_OTLP_ENDPOINT", &format!("http://{}/base", receiver.address)),
            ("OTEL_EXPORTER_OTLP_HEADERS", "x-key=a%20b"),
            ("OTEL_EXPORTER_OTLP_COMPRESSION", "gzip"),
            ("OTEL_RESOURCE_ATTRIBUTES", "service.name=photo-store"),
            ("OTEL_TRACES_SAMPLER", "parentbased_always_off"),
            ("OTEL_BSP_SCHEDULE_DELAY", "50"),
            ("OTEL_BSP_MAX_QUEUE_SIZE", "many"),
        ],
    );
    assert!(server.log().contains("OTEL_BSP_MAX_QUEUE_SIZE=many is not a number"), "{}", server.log());
    assert_eq!(server.s3().get("/untraced").status, 404);
    assert_eq!(server.s3().request("GET", "/sampled").header("traceparent", PARENT).send().status, 404);
    let contains = |text: &str| {
        let received = receiver.received.lock().unwrap().clone();
        let bodies = (0..received.len()).filter(|at| received[*at..].starts_with(b"\r\n\r\n\x1f\x8b"));
        let mut spans = Vec::new();
        for at in bodies {
            flate2::read::GzDecoder::new(&received[at + 4..]).read_to_end(&mut spans).unwrap();
        }
        String::from_utf8_lossy(&spans).contains(text)
    };
    let begun = std::time::Instant::now();
    while !contains("/sampled") {
        assert!(begun.elapsed().as_secs() < 60, "{}", server.log());
        thread::sleep(std::time::Duration::from_millis(50));
    }
    assert!(contains("photo-store") && !contains("untraced"));
    assert!(
        receiver.has("POST /base/v1/traces")
            && receiver.has("x-key: a b")
            && receiver.has("content-encoding: gzip")
    );
}
