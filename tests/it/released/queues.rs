//! Events and copies that waited when a released version stopped are delivered by this one.
//!
//! `tests/fixtures/released/queues.py` has paused the jobs. The stored addresses of the targets had ports that the
//! system chose, so the test replaces them before it resumes the jobs.

use std::io;
use std::io::BufRead as _;
use std::io::BufReader;
use std::io::Read as _;
use std::io::Write as _;
use std::net::Shutdown;
use std::net::SocketAddr;
use std::net::TcpListener;
use std::net::TcpStream;
use std::sync::mpsc;
use std::time::Duration;
use std::time::Instant;

use holdall::meta::records::ReplicationTarget;
use serde_json::Value;
use serde_json::json;

use super::admin;
use super::data::Deployment;
use super::data::contains;
use super::data::elements;
use super::rows;

/// A target that rules name, and that the release did not have.
const AWS_QUEUE: &str = "arn:aws:sqs:us-east-1:000000000000:changes";

/// Time after which a queue counts as stuck.
const PATIENCE: Duration = Duration::from_secs(120);

/// Restarts the server with targets that answer, and checks what arrives there.
pub fn deliver(deployment: &mut Deployment) {
    let [webhook, relay] = [(); 2].map(|()| TcpListener::bind("127.0.0.1:0").unwrap());
    let [webhook_url, relay_url] =
        [&webhook, &relay].map(|one| format!("http://{}", one.local_addr().unwrap()));
    let target = targets(deployment, "replication-targets").remove(0);
    deployment.stop();
    move_replication_target(deployment, &target, &relay_url);
    deployment
        .set("HOLDALL_EVENT_TARGETS", &format!("changes={webhook_url}/changes#format=aws&arn={AWS_QUEUE}"));
    deployment.start();
    // The copies go to another bucket of the same server.
    forward(relay, deployment.server().address);
    let messages = receive(webhook);
    admin::put(deployment, "event-targets/hook", &json!({ "url": format!("{webhook_url}/hook") }));
    drain(deployment, "event-delivery", "event-targets");
    compare_events(deployment, messages.try_iter().collect());
    drain(deployment, "replication", "replication-targets");
    compare_copies(deployment);
}

fn targets(deployment: &Deployment, kind: &str) -> Vec<Value> {
    admin::get(deployment, kind)["targets"].as_array().unwrap().clone()
}

/// Runs a job until nothing waits for its targets.
fn drain(deployment: &Deployment, job: &str, kind: &str) {
    let begun = Instant::now();
    let is_empty =
        |target: &Value| target["waiting"] == 0 && target.get("refused").is_none_or(|count| count == 0);
    // A restore holds the job, and a request for a pass releases no hold.
    admin::post(deployment, &format!("jobs/{job}/resume"));
    loop {
        admin::start_job(deployment, job);
        let targets = targets(deployment, kind);
        if targets.iter().all(is_empty) {
            return;
        }
        assert!(begun.elapsed() < PATIENCE, "{targets:#?}");
        std::thread::sleep(Duration::from_millis(250));
    }
}

/// Compares the messages with those that the release sent for the same rows. Events of one object keep their order.
fn compare_events(deployment: &Deployment, mut received: Vec<Value>) {
    let mut expected = deployment.known("events").as_array().unwrap().clone();
    for messages in [&mut received, &mut expected] {
        messages.sort_by_key(|one| {
            format!("{} {}", one["path"], one["body"]["Records"][0]["s3"]["object"]["key"])
        });
    }
    assert!(!expected.is_empty());
    assert_eq!(received.len(), expected.len(), "{received:#?}");
    for (new, old) in received.iter().zip(&expected) {
        assert!(contains(new, old), "the release sent\n{old}\nand this version\n{new}");
    }
}

/// Compares the versions of both buckets.
fn compare_copies(deployment: &Deployment) {
    let client = deployment.client("root", "s3");
    let [originals, copies] = ["replicated", "replicas"].map(|name| {
        client.request("GET", &format!("/{name}?versions")).header("user-agent", "Holdall").send().text()
    });
    for name in ["Key", "VersionId", "LastModified", "ETag"] {
        assert_eq!(elements(&copies, name), elements(&originals, name), "{name}");
    }
    for key in ["copied", "encrypted", "parts", "refused", "tagged", "waiting"] {
        let [original, copy] = ["replicated", "replicas"].map(|name| client.get(&format!("/{name}/{key}")));
        let states = [&original, &copy].map(|reply| reply.header("x-amz-replication-status"));
        assert_eq!(states, [Some("COMPLETED"), Some("REPLICA")], "{key}");
        assert!(original.body == copy.body, "{key}");
    }
    assert_eq!(elements(&client.get("/replicas/tagged?tagging").text(), "Value"), ["later"]);
}

/// Replaces the endpoint in the row of a replication target. No API can do this and keep the queue of the target.
fn move_replication_target(deployment: &Deployment, target: &Value, endpoint: &str) {
    let name = format!("replication-target/{}", target["id"].as_str().unwrap());
    if let Some(engines) = deployment.engines() {
        let old = target["url"].as_str().unwrap().rsplit_once('/').unwrap().0;
        let [old, new] = [old, endpoint].map(|text| format!("{:02x}{}", text.len(), hex::encode(text)));
        let row = format!("decode(replace(encode(v, 'hex'), '{old}', '{new}'), 'hex')");
        return engines.execute(&format!("UPDATE holdall.system SET v = {row} WHERE k = '{name}'"));
    }
    rows::edit(deployment, &name, |target: &mut ReplicationTarget| endpoint.clone_into(&mut target.endpoint));
}

/// Continues the connections of a listener to `address`, until the process ends.
fn forward(listener: TcpListener, address: SocketAddr) {
    std::thread::spawn(move || {
        for client in listener.incoming().map(Result::unwrap) {
            let server = TcpStream::connect(address).unwrap();
            for (mut from, mut to) in
                [(client.try_clone().unwrap(), server.try_clone().unwrap()), (server, client)]
            {
                // Either side can end the connection at any time.
                std::thread::spawn(move || io::copy(&mut from, &mut to).and(to.shutdown(Shutdown::Write)));
            }
        }
    });
}

/// Answers webhooks until the process ends. Returns the path and the body of each.
fn receive(listener: TcpListener) -> mpsc::Receiver<Value> {
    let (sender, receiver) = mpsc::channel();
    std::thread::spawn(move || {
        for mut stream in listener.incoming().map(Result::unwrap) {
            let mut reader = BufReader::new(&stream);
            let lines = reader.by_ref().lines().map_while(Result::ok);
            let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
            let length = head
                .iter()
                .find_map(|line| line.to_lowercase().strip_prefix("content-length: ")?.parse().ok());
            let Some(length) = length else { continue };
            let body: Value = serde_json::from_reader(reader.take(length)).unwrap();
            sender.send(json!({ "path": head[0].split(' ').nth(1), "body": body })).unwrap();
            stream.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 0\r\nconnection: close\r\n\r\n").unwrap();
        }
    });
    receiver
}
