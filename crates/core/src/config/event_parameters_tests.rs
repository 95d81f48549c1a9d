#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use crate::config::Sources;
use crate::config::load;
use crate::sys::machine::Machine;

fn check(url: &str) -> Result<(), String> {
    EventTarget::parse("id", url).unwrap().check()
}

#[test]
fn known_parameters_are_accepted() {
    for url in [
        "http://host/?anything=1&anything",
        "kafka://me:pw@a,b/t?sasl=SCRAM-SHA-512&client_id=photos&partitioner=java",
        "amqp://a,b/e?routing_key=&vhost=%2F&mandatory=false",
        "amqp://a/?routing_key=queue",
        "nats://token@a/s?jetstream=false&tls_first=true",
        "mqtt://a,b/t/u?client_id=photos&version=3.1.1",
        "redis://:pw@a/s?maxlen=10&db=",
    ] {
        assert_eq!(check(url), Ok(()), "{url}");
    }
}

#[test]
fn a_part_without_an_effect_is_named_without_its_value() {
    let long = "secret".repeat(50);
    for (url, part) in [
        ("redis://a/s?max_len=secret", "\"max_len\" is not a parameter of redis; use maxlen, db"),
        ("redis://a/s?maxlen=secret", "maxlen must be a number"),
        ("redis://a/s?maxlen", "maxlen must be a number"),
        ("redis://a/s?db=1&db=2", "db is given twice"),
        ("redis://a,b/s", "one host"),
        ("kafka://a/t?tls=true", "\"tls\" is not a parameter"),
        ("kafka://me:secret@a/t?sasl=gssapi", "sasl must be one of plain, scram"),
        ("kafka://a/t?sasl=plain", "needs a user"),
        ("mqtt://:secret@a/t", "needs a user"),
        ("mqtt://a/t/+", "wildcard"),
        ("mqtt://a/t?version=4", "version must be one of"),
        ("nats://a/s?jetstream=secret", "true or false"),
        (&format!("amqp://a/e?routing_key={long}"), "routing_key must be 0 to 255 bytes"),
        (&format!("amqp://a/e?vhost={long}"), "vhost must be"),
        (&format!("amqp://a/{long}"), "longer than 255 bytes"),
    ] {
        let error = check(url).unwrap_err();
        assert!(error.contains(part) && !error.contains("secret"), "{url}: {error}");
    }
}

#[test]
fn settings_that_are_not_understood_stop_the_start() {
    for (name, text, part) in [
        ("HOLDALL_EVENT_TARGETS", "audit=redis://a/s?max_len=5", "the target audit: \"max_len\""),
        ("MINIO_NOTIFY_WEBHOOK_ENABLED", "on", "MINIO_NOTIFY_WEBHOOK_ENABLED is not a variable"),
    ] {
        let sources = Sources { environment: vec![(name.to_owned(), text.to_owned())], ..Sources::default() };
        let problems = load(&sources, &Machine::observe()).err().unwrap().problems().join("\n");
        assert!(problems.contains(part), "{problems}");
    }
}
