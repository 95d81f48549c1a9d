//! Targets of event notifications that an administrator adds while the server runs.
#![allow(clippy::disallowed_methods, reason = "the test writes files like an operator")]

use std::io::BufRead as _;
use std::io::BufReader;
use std::io::Read as _;
use std::io::Write as _;
use std::net::SocketAddr;
use std::net::TcpListener;
use std::net::TcpStream;
use std::sync::mpsc;
use std::sync::mpsc::Receiver;
use std::sync::mpsc::Sender;
use std::time::Duration;
use std::time::Instant;

use serde_json::Value;

use crate::harness::process::Process;
use crate::harness::process::argument;

/// Maximum time until an event arrives.
const TIMEOUT: Duration = Duration::from_secs(30);

const ARN: &str = "arn:minio:sqs::hook:webhook";

/// A webhook that passes on its requests: the head and the event.
struct Hook {
    address: SocketAddr,
    requests: Receiver<(String, Value)>,
}

impl Hook {
    /// Starts a webhook whose replies have this status.
    fn start(status: &'static str) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let (address, (sender, requests)) = (listener.local_addr().unwrap(), mpsc::channel());
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let sender = sender.clone();
                std::thread::spawn(move || while answer(&stream, status, &sender).is_some() {});
            }
        });
        Self { address, requests }
    }

    /// Waits for the event of this object. Earlier events can be repeated.
    fn wait_for(&self, key: &str) -> String {
        let begun = Instant::now();
        loop {
            let left = TIMEOUT.saturating_sub(begun.elapsed());
            let (head, event) =
                self.requests.recv_timeout(left).unwrap_or_else(|_| panic!("no event of {key}"));
            if event["Key"] == key {
                return head;
            }
        }
    }
}

/// Answers a request. Returns `None` at the end of the connection.
fn answer(mut stream: &TcpStream, status: &str, sender: &Sender<(String, Value)>) -> Option<()> {
    let (mut reader, mut head) = (BufReader::new(stream), String::new());
    while !head.ends_with("\r\n\r\n") {
        reader.read_line(&mut head).ok().filter(|length| *length > 0)?;
    }
    head.make_ascii_lowercase();
    let length = head.lines().find_map(|line| line.strip_prefix("content-length: "))?;
    let mut body = vec![0; length.parse().ok()?];
    reader.read_exact(&mut body).ok()?;
    stream.write_all(format!("HTTP/1.1 {status}\r\ncontent-length: 0\r\n\r\n").as_bytes()).ok()?;
    sender.send((head, serde_json::from_slice(&body).ok()?)).ok()
}

fn rule() -> String {
    format!(
        "<NotificationConfiguration><QueueConfiguration><Queue>{ARN}</Queue><Event>s3:ObjectCreated:*</Event>\
         </QueueConfiguration></NotificationConfiguration>"
    )
}

#[test]
fn a_target_that_was_added_gets_events_until_it_is_removed() {
    let (mut process, hook) = (Process::start(1, &[]), Hook::start("200 OK"));
    let file = process.volume(9);
    std::fs::write(&file, format!("http://:secret-token@{}/events\n", hook.address)).unwrap();
    let added = process.run_ok(&["event-target", "add", "hook", "--url-file", argument(&file)]);
    assert!(added.contains(ARN), "{added}");
    assert_eq!(process.s3().put("/photos", "").status, 200);
    assert_eq!(process.s3().put("/photos?notification", rule()).status, 200);
    assert_eq!(process.s3().put("/photos/cat", "meow").status, 200);
    assert!(hook.wait_for("photos/cat").contains("authorization: bearer secret-token"));
    process.run_ok(&["event-target", "test", "hook"]);

    process.kill();
    process.resume(1, &[]).unwrap();
    assert_eq!(process.s3().put("/photos/dog", "woof").status, 200);
    hook.wait_for("photos/dog");

    let refused = process.run(&["event-target", "remove", "hook"]);
    assert!(refused.code == 1 && refused.err.contains("photos"), "{refused:?}");
    process.run_ok(&["event-target", "remove", "hook", "--force"]);
    let list: Value = serde_json::from_str(&process.run_ok(&["event-target", "list", "--json"])).unwrap();
    assert_eq!(list["targets"], serde_json::json!([]));
    let refused = process.s3().put("/photos?notification", rule());
    assert_eq!((refused.status, refused.code().as_str()), (400, "InvalidArgument"));
}

#[test]
fn the_status_and_the_metrics_show_the_queue_of_a_target() {
    let hook = Hook::start("503 Service Unavailable");
    let url = format!("http://{}/", hook.address);
    let settings = [("HOLDALL_EVENT_TARGETS", &*format!("fixed={url}"))];
    let process = Process::start_with(1, &[], &settings);
    process.run_ok(&["event-target", "add", "hook", &format!("{url}#arn=arn:aws:sqs:us-east-1:1:q")]);
    assert_eq!(process.s3().put("/photos", "").status, 200);
    for (key, arn) in [("a", ARN), ("b", "arn:aws:sqs:us-east-1:1:q")] {
        assert_eq!(process.s3().put("/photos?notification", rule().replace(ARN, arn)).status, 200);
        assert_eq!(process.s3().put(&format!("/photos/{key}"), "").status, 200);
    }
    let begun = Instant::now();
    loop {
        let status: Value = serde_json::from_str(&process.run(&["status", "--json"]).out).unwrap();
        let metrics = String::from_utf8(process.admin().get("/metrics").body).unwrap();
        let [fixed, hook] = [0, 1].map(|number| status["event_targets"][number].clone());
        assert_eq!((&fixed["id"], &fixed["setting"].is_string()), (&"fixed".into(), &true), "{status}");
        // Both queues of the target count.
        assert_eq!((&hook["waiting"], &hook["oldest"].is_string()), (&2.into(), &true), "{hook}");
        let is_reported = metrics.contains(&format!("holdall_event_target_waiting{{target=\"{ARN}\"}} 2"))
            && metrics.contains(&format!("holdall_event_target_failing{{target=\"{ARN}\"}} 1"));
        if hook["last_error"].is_string() && is_reported {
            break;
        }
        assert!(begun.elapsed() < TIMEOUT, "{hook} {metrics}");
        std::thread::sleep(Duration::from_millis(200));
    }
    assert!(process.run(&["status"]).out.contains(ARN));
    for (arguments, part) in [
        (&["event-target", "add", "fixed", &url][..], "events.targets (HOLDALL_EVENT_TARGETS)"),
        (&["event-target", "remove", "fixed"], "events.targets (HOLDALL_EVENT_TARGETS)"),
        (&["event-target", "remove", "nothing"], "no event target \"nothing\""),
        (&["event-target", "add", "a b", &url], "not an id"),
        (&["event-target", "add", "a", &url.replace("http", "ftp")], "not a scheme"),
        (&["event-target", "add", "a", &format!("{url}a b")], "the URL of the target a cannot be used"),
        (
            &["event-target", "add", "a", &format!("{}s?maxlen=x", url.replace("http", "redis"))],
            "maxlen must be a number",
        ),
    ] {
        let refused = process.run(arguments);
        assert!(refused.code == 1 && refused.err.contains(part), "{refused:?}");
    }
}

#[test]
fn events_that_nobody_delivers_are_a_problem() {
    let process = Process::start(1, &[]);
    let url = format!("http://{}/", Hook::start("200 OK").address);
    process.run_ok(&["event-target", "add", "hook", &url]);
    assert_eq!(process.s3().put("/photos", "").status, 200);
    assert_eq!(process.s3().put("/photos?notification", rule()).status, 200);
    process.run_ok(&["job", "pause", "event-delivery"]);
    assert_eq!(process.s3().put("/photos/a", "").status, 200);
    assert!(process.run(&["status"]).out.contains("1 event waits because delivery is paused"));
    process.run_ok(&["event-target", "remove", "hook", "--force"]);
    assert!(process.run(&["status"]).out.contains("there is no such target"));
    assert_eq!(process.s3().put("/photos?notification", "<NotificationConfiguration/>").status, 200);
    process.run_ok(&["status"]);
}

#[test]
fn events_for_an_arn_of_aws_without_a_target_are_a_problem() {
    const QUEUE: &str = "arn:aws:sqs:us-east-1:1:q";
    let process = Process::start(1, &[]);
    process.run_ok(&["job", "pause", "event-delivery"]);
    assert_eq!(process.s3().put("/photos", "").status, 200);
    assert_eq!(process.s3().put("/photos?notification", rule().replace(ARN, QUEUE)).status, 200);
    process.run_ok(&["status"]);
    assert_eq!(process.s3().put("/photos/a", "").status, 200);
    let status = process.run(&["status"]);
    assert!(status.code == 1 && status.out.contains(&format!("wait for {QUEUE}, but")), "{status:?}");
    let url = format!("http://{}/#arn={QUEUE}", Hook::start("200 OK").address);
    process.run_ok(&["event-target", "add", "hook", &url]);
    let status = process.run(&["status"]);
    assert!(
        status.out.contains("delivery is paused") && !status.out.contains("no such target"),
        "{status:?}"
    );
}

#[test]
fn the_status_reports_dropped_events() {
    let process = Process::start_with(1, &[], &[("HOLDALL_EVENTS_WAITING_MAX", "1000")]);
    let url = format!("http://{}/", Hook::start("200 OK").address);
    process.run_ok(&["event-target", "add", "hook", &url]);
    process.run_ok(&["job", "pause", "event-delivery"]);
    assert_eq!(process.s3().put("/photos", "").status, 200);
    assert_eq!(process.s3().put("/photos?notification", rule()).status, 200);
    for key in 0..1101 {
        assert_eq!(process.s3().put(&format!("/photos/{key}"), "").status, 200);
    }
    let begun = Instant::now();
    while !process.run(&["status"]).out.contains("the server has dropped") {
        assert!(begun.elapsed() < TIMEOUT, "{:?}", process.run(&["status"]));
        std::thread::sleep(Duration::from_millis(500));
    }
}
