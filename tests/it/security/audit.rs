//! Audit log: it contains all changes of IAM data and all denied requests, but no secrets.

use std::path::Path;
use std::path::PathBuf;
use std::time::Duration;
use std::time::Instant;

use serde_json::Value;

use crate::harness::client::Client;
use crate::harness::process::Process;
use crate::harness::process::argument;
use crate::harness::raw::RawConnection;
use crate::harness::server::ACCESS_KEY;
use crate::harness::server::SECRET_KEY;

/// A token that must not appear in any record.
const TOKEN: &str = "a-session-token-that-nobody-should-read";

/// Waits for this number of records and returns them.
fn records(file: &Path, number: usize) -> Vec<Value> {
    let begun = Instant::now();
    loop {
        let text = std::fs::read_to_string(file).unwrap();
        for secret in [SECRET_KEY, TOKEN, "Signature=", "X-Amz-Signature", "prefix"] {
            assert!(!text.contains(secret), "{secret} in {text}");
        }
        if text.lines().count() >= number {
            return text.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
        }
        assert!(begun.elapsed() < Duration::from_secs(10), "{number} records are expected: {text}");
        std::thread::sleep(Duration::from_millis(20));
    }
}

/// Starts a server with an audit log file in this directory.
fn start(directory: &Path) -> (Process, PathBuf) {
    let (settings, file) = (directory.join("holdall.toml"), directory.join("audit.log"));
    let text = format!("[audit]\nfile = \"{}\"\n", file.display());
    std::io::Write::write_all(&mut std::fs::File::create(&settings).unwrap(), text.as_bytes()).unwrap();
    (Process::start(1, &["--config", argument(&settings)]), file)
}

#[test]
fn the_audit_log_contains_changes_without_secrets() {
    let directory = tempfile::tempdir().unwrap();
    let (process, file) = start(directory.path());
    let root = process.s3();
    let user = root.call("iam", "Action=CreateUser&UserName=alice");
    let key = root.call("iam", "Action=CreateAccessKey&UserName=alice");
    let text = key.text();
    let value_of = |name: &str| text.split(&format!("<{name}>")).nth(1).unwrap().split('<').next().unwrap();
    let alice = root.with_keys(value_of("AccessKeyId"), value_of("SecretAccessKey"));
    let refused = alice.call("iam", "Action=DeleteUser&UserName=alice");
    root.call("iam", "Action=GetUser&UserName=alice");
    let renamed = root.call("iam", "Action=UpdateUser&UserName=alice&NewUserName=bob");

    let records = records(&file, 4);
    let expected = [
        (&user, "CreateUser", "root", "alice", "OK"),
        (&key, "CreateAccessKey", "root", "alice", "OK"),
        (&refused, "DeleteUser", "user/alice", "alice", "AccessDenied"),
        (&renamed, "UpdateUser", "root", "bob", "OK"),
    ];
    assert_eq!(records.len(), expected.len(), "{records:?}");
    for (record, (reply, operation, caller, user, code)) in records.iter().zip(expected) {
        assert_eq!(record["request_id"].as_str(), reply.header("x-amz-request-id"), "{record}");
        assert_eq!((&record["operation"], &record["code"]), (&operation.into(), &code.into()), "{record}");
        assert_eq!(record["action"], format!("iam:{operation}"));
        assert_eq!(record["arn"], format!("arn:aws:iam::000000000000:{caller}"));
        assert_eq!(record["resource"], format!("arn:aws:iam::000000000000:user/{user}"));
    }
    assert!(!std::fs::read_to_string(&file).unwrap().contains(value_of("SecretAccessKey")));
    let log = process.log();
    assert!(
        log.contains("iam:UpdateUser") && !log.contains("iam:DeleteUser"),
        "the log has only the changes: {log}"
    );
}

#[test]
fn the_audit_log_contains_denied_requests_without_secrets() {
    let directory = tempfile::tempdir().unwrap();
    let (process, file) = start(directory.path());
    let client = process.s3();
    assert_eq!(client.put("/bucket", "").status, 200);
    assert_eq!(client.put("/bucket/key", "x").status, 200);

    let anonymous = client.request("GET", "/bucket/key?prefix=x").anonymous().send();
    let wrong = Client::new(process.address(), ACCESS_KEY, "a-guessed-secret").get("/bucket/key");
    // A client that has mixed up access key and secret key.
    let swapped = Client::new(process.address(), SECRET_KEY, ACCESS_KEY).get("/");
    let unknown = Client::new(process.address(), "AKIAIOSFODNN7EXAMPLE", "x").put("/bucket/key", "y");
    let with_token = client.request("DELETE", "/bucket/key").header("x-amz-security-token", TOKEN).send();
    let expired = client.presign("GET", "/bucket/key", Duration::from_secs(1));
    std::thread::sleep(Duration::from_secs(2));
    let expired = client.request("GET", &expired).anonymous().send();

    let object = "arn:aws:s3:::bucket/key";
    let expected = [
        (anonymous, "AccessDenied", "GetObject", object, None),
        (wrong, "SignatureDoesNotMatch", "GetObject", object, Some(ACCESS_KEY)),
        (swapped, "InvalidAccessKeyId", "ListBuckets", "*", None),
        (unknown, "InvalidAccessKeyId", "PutObject", object, Some("AKIAIOSFODNN7EXAMPLE")),
        (with_token, "InvalidToken", "DeleteObject", object, None),
        (expired, "AccessDenied", "GetObject", object, None),
    ];
    let records = records(&file, expected.len());
    assert_eq!(records.len(), expected.len(), "{records:?}");
    for (record, (reply, code, operation, resource, access_key)) in records.iter().zip(expected) {
        assert_eq!(reply.code(), code);
        assert_eq!(record["request_id"].as_str(), reply.header("x-amz-request-id"), "{record}");
        assert_eq!((&record["code"], &record["operation"]), (&code.into(), &operation.into()), "{record}");
        assert_eq!(record["action"], format!("s3:{}", action(operation)), "{record}");
        assert_eq!((&record["resource"], &record["address"]), (&resource.into(), &"127.0.0.1".into()));
        assert_eq!(record["access_key"].as_str(), access_key, "{record}");
        assert!(record["timestamp"].as_str().is_some_and(|time| time.ends_with('Z')), "{record}");
    }
}

fn action(operation: &str) -> &str {
    if operation == "ListBuckets" { "ListAllMyBuckets" } else { operation }
}

/// Requests whose log lines are turned off must not remove the records of others.
#[test]
fn every_change_has_a_record_with_each_level_and_format() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("audit.log");
    let path = argument(&path);
    for level in ["info", "warn", "error"] {
        for format in ["text", "json"] {
            for file in [None, Some(path)] {
                let mut settings = vec![("HOLDALL_LOG_LEVEL", level), ("HOLDALL_LOG_FORMAT", format)];
                settings.extend(file.map(|file| ("HOLDALL_AUDIT_FILE", file)));
                let process = Process::start_with(1, &[], &settings);
                let root = process.s3();
                for number in 0..20 {
                    let user = format!("Action=CreateUser&UserName={level}-{format}-{number}");
                    assert_eq!(root.call("iam", &user).status, 200);
                }
                let begun = Instant::now();
                let prefix = format!("user/{level}-{format}-");
                let count = || {
                    let log =
                        file.map_or_else(|| process.log(), |file| std::fs::read_to_string(file).unwrap());
                    log.lines().filter(|line| line.contains("CreateUser") && line.contains(&prefix)).count()
                };
                while count() < 20 && begun.elapsed() < Duration::from_secs(10) {
                    std::thread::sleep(Duration::from_millis(20));
                }
                assert_eq!(count(), 20, "{settings:?}");
            }
        }
    }
}

#[test]
fn the_server_does_not_start_without_a_writable_audit_log() {
    let process = Process::start(1, &[]);
    let mut command =
        process.command(&["serve", "--address", "127.0.0.1:0", "--admin-address", "127.0.0.1:0"]);
    let ended = crate::harness::process::output_of(command.env("HOLDALL_AUDIT_FILE", "none/audit.log"));
    assert_eq!(ended.code, 1, "{ended:?}");
    assert!(ended.err.contains("audit.file none/audit.log cannot be written"), "{ended:?}");
    assert_eq!(RawConnection::request(process.address(), "GET / HTTP/1.1\r\nhost: h\r\n\r\n").status, 403);
}
