#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use crate::sys::machine::Machine;

fn apply(texts: &[&str]) -> Option<Vec<EventTarget>> {
    let mut config = Config::defaults(&Machine::observe());
    let given = Given::new(texts.iter().map(|text| (*text).to_owned()).collect());
    apply_targets(&mut config, &given).map(|()| config.events.targets)
}

#[test]
fn a_url_describes_a_target() {
    let url = "kafkas://me:p%40ss@one:9092,two/photos?acks=1#format=aws&arn=arn:aws:sqs:us-east-1:1:q";
    let target = EventTarget::parse("audit", url).unwrap();
    assert_eq!(target.arn(), "arn:minio:sqs::audit:kafka");
    assert_eq!((target.user.as_str(), target.password.as_str()), ("me", "p@ss"));
    assert_eq!(
        (target.hosts.as_slice(), target.path.as_str()),
        (&["one:9092".to_owned(), "two".to_owned()][..], "photos")
    );
    assert!(target.uses_tls && target.is_aws);
    assert_eq!(target.other_arns, ["arn:aws:sqs:us-east-1:1:q"]);
    assert_eq!(target.parameter("acks").as_deref(), Some("1"));
    assert!(!format!("{target:?}").contains("p@ss"));
}

#[test]
fn a_wrong_target_is_explained_without_its_secret() {
    for (id, url, part) in [
        ("a b", "http://host/x", "not an id"),
        ("a", "host/x", "has no URL"),
        ("a", "ftp://me:secret@host/x", "one of http, https, kafka"),
        ("a", "http://me:secret@/x", "has no host"),
        ("a", "amqp://me:secret/part@rabbit/x", "has no valid port"),
        ("a", "amqp://me:secret#part@rabbit/x", "has no valid port"),
        ("a", "kafka://me:secret@host", "name of the topic"),
        ("a", "http://me:secret@host/x#format=xml", "format=aws"),
    ] {
        let error = EventTarget::parse(id, url).unwrap_err();
        assert!(error.contains(part) && !error.contains("secret"), "{error}");
    }
}

#[test]
fn commas_separate_targets_and_hosts() {
    // An array in the file, and a variable that was split at its commas.
    for texts in [
        &["a=kafka://one,two/t", "b=http://h/?x=1,2"][..],
        &["a=kafka://one", "two/t", " b=http://h/?x=1", "2"],
    ] {
        let targets = apply(texts).unwrap();
        assert_eq!(targets.iter().map(|target| target.hosts.len()).collect::<Vec<_>>(), [2, 1]);
        assert_eq!(targets[1].query, "x=1,2");
    }
    assert!(apply(&["a=http://one", "a=http://two"]).is_none(), "both have the same ARN");
    assert!(apply(&["http://one"]).is_none());
}
