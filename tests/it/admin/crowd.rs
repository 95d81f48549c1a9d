//! `holdall bench crowd` against a real server.

use std::net::TcpListener;
use std::process::Command;
use std::time::Duration;

use serde_json::Value;

use crate::harness::process::CommandOutput;
use crate::harness::process::Process;
use crate::harness::process::argument;
use crate::harness::server::ACCESS_KEY;
use crate::harness::server::SECRET_KEY;

struct Crowd {
    server: Process,
    console: String,
    folder: tempfile::TempDir,
}

impl Crowd {
    fn new() -> Self {
        let console = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().to_string();
        let server = Process::start(1, &["--console-address", &console]);
        Self { server, console, folder: tempfile::tempdir().unwrap() }
    }

    fn play(&self, options: &str) -> Value {
        let output = self.run(options);
        assert_eq!(output.code, 0, "{}{}", output.out, output.err);
        serde_json::from_str(&output.out).unwrap()
    }

    fn run(&self, options: &str) -> CommandOutput {
        let (people, endpoint) = (self.folder.path().join("people"), self.server.address());
        let line = format!(
            "bench crowd --json --quiet --endpoint http://{endpoint} --console http://{} --access-key {ACCESS_KEY} \
             --secret-key {SECRET_KEY} --people {} --warm-up 0s {options}",
            self.console,
            argument(&people)
        );
        self.server.run(&line.split(' ').collect::<Vec<_>>())
    }
}

#[test]
fn every_action_works_and_a_later_run_adds_people() {
    let crowd = Crowd::new();
    for action in ["download", "head", "list", "browse", "upload", "share", "sign-in", "register"] {
        let report = crowd.play(&format!("--users 2 --rate 4 --duration 500ms --only {action}"));
        assert_eq!(report["actions"][action]["done"], 2, "{report}");
    }
    let report = crowd.play("--users 3 --rate 100 --registrations 2 --duration 500ms");
    let actions = report["actions"].as_object().unwrap();
    assert_eq!(actions.values().map(|action| action["done"].as_u64().unwrap()).sum::<u64>(), 51, "{report}");
    assert_eq!(crowd.server.s3().get("/").text().matches("<Name>home-bench-").count(), 3 + 2 + 1);
}

#[test]
fn a_stall_of_the_server_delays_all_actions_that_were_due() {
    let crowd = Crowd::new();
    crowd.play("--users 1 --rate 1 --duration 1ms");
    let signal =
        |name: &str| Command::new("kill").args([name, &crowd.server.id().to_string()]).status().unwrap();
    signal("-STOP");
    let report = std::thread::scope(|scope| {
        let run =
            scope.spawn(|| crowd.play("--users 1 --rate 100 --concurrency 1 --duration 200ms --only head"));
        std::thread::sleep(Duration::from_secs(4));
        signal("-CONT");
        run.join().unwrap()
    });
    // One connection has sent one request during the stall. The others have waited for it.
    let head = &report["actions"]["head"];
    assert!(
        head["done"] == 20 && head["p50_millis"].as_f64() > head["max_millis"].as_f64().map(|max| max / 2.0),
        "{report}"
    );
}

#[test]
fn failed_actions_fail_the_command() {
    let mut crowd = Crowd::new();
    crowd.play("--users 1 --rate 1 --duration 1ms");
    crowd.console = crowd.server.admin_address().to_string();
    let output = crowd.run("--users 1 --rate 4 --duration 500ms --only browse");
    assert!(output.code == 1 && output.err.contains("2 of 2 actions failed"), "{}", output.err);
}
