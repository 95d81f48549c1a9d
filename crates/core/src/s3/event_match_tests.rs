use super::*;
use crate::s3::notification::DestinationType;

const LOCAL: &str = "arn:minio:sqs::hook:webhook";

fn rule(arn: &str, events: &[&str]) -> NotificationRule {
    NotificationRule {
        id: String::new(),
        receiver: DestinationType::Queue,
        arn: arn.to_owned(),
        events: events.iter().map(|event| (*event).to_owned()).collect(),
        prefix: None,
        suffix: None,
    }
}

/// Returns the name in MinIO and `is_implied` of each match.
fn found(rules: Vec<NotificationRule>, name: EventName, key: &str) -> Vec<(Option<&'static str>, bool)> {
    let rules = Notifications { rules, event_bus: false };
    matches(&rules, name, key).iter().map(|found| (found.minio_name, found.is_implied)).collect()
}

#[test]
fn an_event_has_the_name_that_its_rule_asks_for() {
    let (tagged, minio) = (EventName::Typed(EventType::PutTagging), "s3:ObjectCreated:PutTagging");
    let (created, tagging) = ("s3:ObjectCreated:*", "s3:ObjectTagging:*");
    assert_eq!(found(vec![rule(LOCAL, &[tagging])], tagged, "k"), [(None, false)]);
    assert_eq!(found(vec![rule(LOCAL, &[created, tagging])], tagged, "k"), [(None, false)]);
    assert_eq!(found(vec![rule(LOCAL, &[created]), rule(LOCAL, &[tagging])], tagged, "k"), [(None, false)]);
    assert_eq!(found(vec![rule(LOCAL, &[created])], tagged, "k"), [(Some(minio), true)]);
    assert_eq!(found(vec![rule(LOCAL, &[minio])], tagged, "k"), [(Some(minio), false)]);
    assert_eq!(found(vec![rule(LOCAL, &["s3:ObjectCreated:Put"])], tagged, "k"), []);
    assert_eq!(found(vec![rule("arn:aws:sqs:us-east-1:1:q", &[created])], tagged, "k"), []);
}

#[test]
fn an_event_of_minio_does_not_match_the_name_of_its_type() {
    assert_eq!(found(vec![rule(LOCAL, &["s3:ObjectAcl:Put"])], EventName::PUT_RETENTION, "k"), []);
    assert_eq!(found(vec![rule(LOCAL, &["s3:ObjectRemoved:Delete"])], EventName::NOTHING_REMOVED, "k"), []);
}

#[test]
fn a_star_in_a_filter_stands_for_any_text() {
    for (prefix, suffix, key, expected) in [
        ("", "*.jpg", "in/a.jpg", Some(true)),
        ("", "*.jpg", "a*.jpg", Some(false)),
        ("", "*.jpg", "a.png", None),
        ("*/deep/", "", "in/deep/a", Some(true)),
        ("a*b", "c*d", "a-b-c-d", Some(true)),
        ("a*b", "c*d", "a-c-b-d", None),
        ("in/", "", "out/in/", None),
    ] {
        let (prefix, suffix) = (Some(prefix.to_owned()), Some(suffix.to_owned()));
        let rule = NotificationRule { prefix, suffix, ..rule(LOCAL, &["s3:ObjectCreated:Put"]) };
        let found = found(vec![rule], EventName::Typed(EventType::Put), key);
        assert_eq!(found.first().map(|(_, is_implied)| *is_implied), expected, "{key}");
    }
}

#[test]
fn only_the_format_of_aws_decodes_a_filter() {
    for arn in [LOCAL, "arn:aws:sqs:us-east-1:1:q"] {
        let rule = NotificationRule {
            prefix: Some("my+year%3D1/".to_owned()),
            ..rule(arn, &["s3:ObjectCreated:Put"])
        };
        let rules = Notifications { rules: vec![rule], event_bus: false };
        let only_for_aws = |key| {
            matches(&rules, EventName::Typed(EventType::Put), key).first().map(|found| found.is_only_for_aws)
        };
        assert_eq!(only_for_aws("my year=1/a"), Some(arn == LOCAL));
        assert_eq!(only_for_aws("my+year%3D1/a"), Some(false));
        assert_eq!(only_for_aws("my year=2/a"), None);
    }
}
