#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]
//! Limits for the allocations of each type of request.
//!
//! The test runs a server in this process and sends one request at a time on a single connection. Allocations
//! of the client and of RocksDB are not counted. An additional copy or a `format!` is visible here, although
//! it would be too fast to measure its time.
//!
//! `HOLDALL_ALLOCATIONS=sites cargo test --test allocations -- --nocapture` prints the lines that allocate.

mod counting;
#[path = "../it/harness/mod.rs"]
#[allow(dead_code, reason = "shared with the tests of the whole server, which use all of it")]
mod harness;
mod sites;

use std::fmt::Write as _;

use counting::Allocated;
use harness::client::Client;
use harness::raw::RawConnection;
use harness::raw::Reply;
use harness::server::Server;

/// Number of measured requests of each type. The same number of requests before them is not measured.
const REQUESTS: usize = 64;

/// Number of objects in the listed bucket: a full page.
const LISTED: usize = 1000;

/// Limit for a type of request, slightly above the real value. A change that reduces allocations must also
/// reduce the limit.
struct Bound {
    name: &'static str,
    count: u64,
    bytes: u64,
}

/// Additional allocations for the names of failpoints during a commit.
const FAILPOINT_NAMES: u64 = if cfg!(feature = "failpoints") { 8 } else { 0 };

const BOUNDS: [Bound; 8] = [
    Bound { name: "HEAD", count: 44, bytes: 20_000 },
    Bound { name: "GET 4 KiB", count: 46, bytes: 24_200 },
    Bound { name: "GET 1 MiB", count: 98, bytes: 2_250_000 },
    Bound { name: "PUT 4 KiB", count: 69 + FAILPOINT_NAMES, bytes: 37_200 },
    Bound { name: "PUT 4 KiB over another", count: 72 + FAILPOINT_NAMES, bytes: 37_200 },
    // The size of actix's read buffer depends on the packets of the body.
    Bound { name: "PUT 1 MiB", count: 168 + FAILPOINT_NAMES, bytes: 600_000 },
    Bound { name: "DELETE", count: 48 + FAILPOINT_NAMES, bytes: 21_800 },
    Bound { name: "LIST 1000", count: 3_100, bytes: 980_000 },
];

/// A client with one connection.
struct ConnectedClient {
    client: Client,
    raw: RawConnection,
}

impl ConnectedClient {
    fn request(&mut self, method: &str, target: &str, body: &[u8]) -> Reply {
        let reply = self.client.request(method, target).body(body).send_on(&mut self.raw);
        assert!(reply.status < 300, "{method} {target}: {reply:?}");
        reply
    }
}

#[test]
fn allocations_of_requests_stay_below_their_limits() {
    counting::ignore_this_thread();
    let server = Server::start();
    pause_jobs(&server);
    let client = server.client_with_bucket("bucket");
    client.put("/listed", "");
    let mut client = ConnectedClient { raw: RawConnection::connect(server.address()), client };
    let (small, large) = (vec![7; 4 << 10], vec![7; 1 << 20]);
    for number in 0..LISTED {
        client.request("PUT", &format!("/listed/photos/2026/{number:06}.jpg"), b"small");
    }
    client.request("PUT", "/bucket/small", &small);
    client.request("PUT", "/bucket/large", &large);

    let mut request = |name: &str, number: usize| match name {
        "HEAD" => drop(client.request("HEAD", "/bucket/small", b"")),
        "GET 4 KiB" => assert_eq!(client.request("GET", "/bucket/small", b"").body.len(), small.len()),
        "GET 1 MiB" => assert_eq!(client.request("GET", "/bucket/large", b"").body.len(), large.len()),
        "PUT 4 KiB" => drop(client.request("PUT", &format!("/bucket/new/{number:06}"), &small)),
        "PUT 4 KiB over another" => drop(client.request("PUT", "/bucket/over", &small)),
        "PUT 1 MiB" => drop(client.request("PUT", &format!("/bucket/large/{number:06}"), &large)),
        "DELETE" => drop(client.request("DELETE", &format!("/bucket/new/{number:06}"), b"")),
        "LIST 1000" => assert!(client.request("GET", "/listed?list-type=2", b"").body.len() > LISTED * 100),
        other => panic!("no request of the name {other}"),
    };
    let mut table =
        format!("{:24} {:>12} {:>8} {:>12} {:>12}\n", "", "allocations", "limit", "bytes", "limit");
    let mut exceeded = Vec::new();
    for Bound { name, count, bytes } in BOUNDS {
        let found = measure(name, &mut request);
        writeln!(table, "{name:24} {:12} {count:8} {:12} {bytes:12}", found.count, found.bytes).unwrap();
        if found.count > count || found.bytes > bytes {
            exceeded.push(name);
        }
    }
    println!("{table}");
    assert!(exceeded.is_empty(), "more allocations than allowed: {}\n{table}", exceeded.join(", "));
}

/// Pauses all jobs. They look for work several times a second, so on a busy machine they would add to every large request.
fn pause_jobs(server: &Server) {
    let admin = server.client().at(server.admin_address());
    let list: serde_json::Value = serde_json::from_slice(&admin.get("/admin/v1/jobs").body).unwrap();
    for job in list["jobs"].as_array().unwrap() {
        let path = format!("/admin/v1/jobs/{}/pause", job["name"].as_str().unwrap());
        assert_eq!(admin.request("POST", &path).send().status, 200, "{path}");
    }
}

/// Returns the lower quartile of all requests, because timers of the server add to some of them.
fn measure(name: &str, request: &mut impl FnMut(&str, usize)) -> Allocated {
    (0..REQUESTS).for_each(|number| request(name, number));
    let is_traced = std::env::var("HOLDALL_ALLOCATIONS").is_ok_and(|value| value == "sites");
    sites::set_recording(is_traced);
    let mut before = counting::so_far();
    let mut each = Vec::new();
    for number in REQUESTS..2 * REQUESTS {
        request(name, number);
        let now = counting::so_far();
        each.push(Allocated { count: now.count - before.count, bytes: now.bytes - before.bytes });
        before = now;
    }
    sites::set_recording(false);
    if is_traced {
        println!("{name}: allocations and bytes a request");
        sites::print(REQUESTS);
    }
    let quartile = |of: fn(&Allocated) -> u64| {
        let mut all: Vec<u64> = each.iter().map(of).collect();
        all.sort_unstable();
        all[all.len() / 4]
    };
    Allocated { count: quartile(|one| one.count), bytes: quartile(|one| one.bytes) }
}
