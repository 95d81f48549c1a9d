#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use std::io;
use std::sync::Arc;

use parking_lot::Mutex;

use super::*;

/// Output of the log.
#[derive(Clone, Default)]
struct Lines(Arc<Mutex<Vec<u8>>>);

impl io::Write for Lines {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.lock().extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Returns the records that `act` writes.
fn written(act: impl FnOnce()) -> Vec<serde_json::Value> {
    let lines = Lines::default();
    let writer = lines.clone();
    let log = tracing_subscriber::fmt().json().flatten_event(true).with_writer(move || writer.clone());
    tracing::subscriber::with_default(log.finish(), act);
    let text = String::from_utf8(std::mem::take(&mut *lines.0.lock())).unwrap();
    text.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

#[test]
fn a_record_says_who_wanted_what() {
    let caller = Caller::main_root("AKIAEXAMPLE");
    let entry = AuditEntry {
        request_id: RequestId(7),
        address: "192.0.2.1".parse().ok(),
        caller: Some(&caller),
        claimed_key: None,
        operation: "CreateUser",
        action: "iam:CreateUser",
        resource: "arn:aws:iam::000000000000:user/alice",
    };
    let stranger = AuditEntry { caller: None, claimed_key: Some("claimed"), address: None, ..entry };
    let records = written(|| {
        entry.changed();
        stranger.refused("InvalidAccessKeyId", None);
        entry.refused("SlowDown", Some("rate.requests"));
    });
    let expected = [
        ("target", [CHANGES, REFUSALS, REFUSALS].map(Some)),
        ("message", [Some("changed"), Some("refused"), Some("refused")]),
        ("request_id", [Some("0000000000000007"); 3]),
        ("address", [Some("192.0.2.1"), None, Some("192.0.2.1")]),
        ("account", [Some("000000000000"), None, Some("000000000000")]),
        ("arn", [Some("arn:aws:iam::000000000000:root"), None, Some("arn:aws:iam::000000000000:root")]),
        ("access_key", [Some("AKIAEXAMPLE"), Some("claimed"), Some("AKIAEXAMPLE")]),
        ("operation", [Some("CreateUser"); 3]),
        ("action", [Some("iam:CreateUser"); 3]),
        ("resource", [Some("arn:aws:iam::000000000000:user/alice"); 3]),
        ("code", [Some("OK"), Some("InvalidAccessKeyId"), Some("SlowDown")]),
        ("rule", [None, None, Some("rate.requests")]),
    ];
    assert_eq!(records.len(), 3);
    for (field, values) in expected {
        for (record, value) in records.iter().zip(values) {
            assert_eq!(record[field].as_str(), value, "{field} in {record}");
        }
    }
}
