#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use crate::base::Timestamp;
use crate::jobs::Message;

/// Returns messages about different objects. Id and body are the name.
pub(super) fn messages(names: &[&str]) -> Vec<Message> {
    let message = |name: &&str| Message {
        id: (*name).to_owned(),
        key: format!("bucket/{name}"),
        at: Timestamp::from_secs(1),
        event: "s3:ObjectCreated:Put",
        body: (*name).to_owned(),
    };
    names.iter().map(message).collect()
}

pub(super) fn client_of(url: &str) -> Result<Box<dyn EventSender>, String> {
    let target = EventTarget::parse("id", url).unwrap();
    client(&target, Connector::outgoing().unwrap().0).map(Option::unwrap)
}

/// The job shows this error as the status of a target that an earlier release has stored.
#[test]
fn a_target_with_an_unknown_parameter_is_read_but_has_no_client() {
    assert!(client_of("redis://127.0.0.1/s?max_len=5").err().unwrap().contains("max_len"));
}

#[test]
fn an_address_can_have_a_port() {
    for (address, host, port) in [
        ("host", "host", 7),
        ("host:9", "host", 9),
        ("192.0.2.1:9", "192.0.2.1", 9),
        ("[2001:db8::1]", "2001:db8::1", 7),
        ("[2001:db8::1]:9", "2001:db8::1", 9),
    ] {
        assert_eq!(host_and_port(address, 7).unwrap(), (host.to_owned(), port), "{address}");
    }
    assert!(host_and_port("host:x", 7).is_err());
}
