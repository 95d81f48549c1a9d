//! Configuration documents with a structure of their own: lifecycle, CORS, website, logging and
//! notifications.

use super::buckets::assert_document;
use super::objects::grants;
use super::*;
use crate::base::Timestamp;
use crate::s3::cors::CorsRule;
use crate::s3::lifecycle::Expiration;
use crate::s3::lifecycle::Filter;
use crate::s3::lifecycle::FilterForm;
use crate::s3::lifecycle::KeyExpiration;
use crate::s3::lifecycle::LifecycleConfiguration;
use crate::s3::lifecycle::LifecycleRule;
use crate::s3::lifecycle::MinimumSize;
use crate::s3::lifecycle::Noncurrent;
use crate::s3::lifecycle::NoncurrentTransition;
use crate::s3::lifecycle::Transition;
use crate::s3::lifecycle::TransitionTime;
use crate::s3::logging::KeyFormat;
use crate::s3::logging::Logging;
use crate::s3::notification::DestinationType;
use crate::s3::notification::NotificationRule;
use crate::s3::notification::Notifications;
use crate::s3::website::Host;
use crate::s3::website::KeyReplacement;
use crate::s3::website::RoutingRule;
use crate::s3::website::Website;

#[test]
fn lifecycle_rules() {
    let filter = Filter {
        form: FilterForm::And,
        prefix: some("pre"),
        tags: vec![pair("t", "u")],
        size_above: Some(5),
        size_below: Some(6),
    };
    let noncurrent_transition =
        NoncurrentTransition { days: 3, keep: Some(4), storage_class: "SC".to_owned() };
    let rule = LifecycleRule {
        id: "id".to_owned(),
        is_enabled: true,
        filter,
        expiration: Some(Expiration::Days(7)),
        noncurrent: Some(Noncurrent { days: 8, keep: Some(9) }),
        abort_days: Some(10),
        transitions: vec![Transition { at: TransitionTime::Days(11), storage_class: "GL".to_owned() }],
        noncurrent_transitions: vec![noncurrent_transition],
    };
    let configuration = LifecycleConfiguration {
        rules: vec![rule, LifecycleRule::default()],
        minimum: MinimumSize::ByStorageClass,
    };
    let expected = "
        02                                          ; number of rules
        02 'id' 01                                  ; id, is_enabled
        02 01 03 'pre' 01 01 't' 01 'u' 01 05 01 06 ; filter: form, prefix, tags, sizes
        01 00 07                                    ; expiration
        01 08 01 09                                 ; noncurrent: days, keep
        01 0a                                       ; abort_days
        01 00 0b 02 'GL'                            ; transitions: at, storage class
        01 03 01 04 02 'SC'                         ; noncurrent transitions: days, keep, storage class
        00 00 00 00 00 00 00 00 00 00 00 00         ; the default rule
        01                                          ; minimum size
    ";
    assert_document(&BucketLifecycle(configuration), "lifecycle", 2, expected);
}

#[test]
fn actions_that_delete_keys_and_the_source_of_an_import() {
    let key = KeyExpiration { rule: LifecycleRule::default(), all_versions: true, marker_days: Some(7) };
    let expected = "
        01                                          ; number of rules
        00 00 00 00 00 00 00 00 00 00 00 00         ; the default rule
        01 01 07                                    ; all_versions, marker_days
    ";
    assert_document(&BucketKeyExpirations(vec![key]), "key-expirations", 1, expected);
    assert_document(&BucketImportSource("id".to_owned()), "import-source", 1, "02 'id'");
    assert_document(&BucketImportedSettings(vec!["cors".to_owned()]), "imported-settings", 1, "01 04 'cors'");
}

#[test]
fn compression() {
    assert_document(&BucketCompression(true), "compression", 1, "01");
    assert_document(&BucketCompression(false), "compression", 1, "00");
}

#[test]
fn variants_of_lifecycle_rules() {
    let date = Timestamp::from_millis(9);
    assert_variants(&[(MinimumSize::Always, "00"), (MinimumSize::ByStorageClass, "01")]);
    assert_variants(&[(FilterForm::Prefix, "00"), (FilterForm::Single, "01"), (FilterForm::And, "02")]);
    assert_variants(&[
        (Expiration::Days(3), "00 03"),
        (Expiration::Date(date), "01 09"),
        (Expiration::DeleteMarker, "02"),
    ]);
    assert_variants(&[(TransitionTime::Days(3), "00 03"), (TransitionTime::Date(date), "01 09")]);
}

#[test]
fn cors_rules() {
    let list = |text: &str| vec![text.to_owned()];
    let rule = CorsRule {
        id: some("id"),
        origins: list("o"),
        methods: list("m"),
        headers: list("h"),
        exposed: list("e"),
        max_age: Some(300),
    };
    let bare = CorsRule { id: None, headers: Vec::new(), exposed: Vec::new(), max_age: None, ..rule.clone() };
    let expected = "
        02
        01 02 'id' 01 01 'o' 01 01 'm' 01 01 'h' 01 01 'e' 01 ac 02
        00 01 01 'o' 01 01 'm' 00 00 00
    ";
    assert_document(&BucketCors(vec![rule, bare]), "cors", 1, expected);
}

#[test]
fn websites() {
    let host = Host { name: some("hst"), protocol: some("https") };
    let rule = RoutingRule {
        prefix: some("pre"),
        error: Some(404),
        host: host.clone(),
        key: KeyReplacement::Other("key".to_owned()),
        status: Some(302),
    };
    let bare = RoutingRule {
        prefix: None,
        error: None,
        host: Host::default(),
        key: KeyReplacement::Same,
        status: None,
    };
    let pages = Website::Pages { index: "ix".to_owned(), error: some("err"), rules: vec![rule, bare] };
    let expected = "
        01 02 'ix' 01 03 'err' 02                   ; pages: index, error, number of rules
        01 03 'pre' 01 94 03                        ; prefix, error
        01 03 'hst' 01 05 'https' 01 03 'key' 01 ae 02 ; host: name, protocol; key; status
        00 00 00 00 00 00                           ; a rule without optional fields
    ";
    assert_document(&BucketWebsite(pages), "website", 1, expected);
    let empty = Website::Pages { index: String::new(), error: None, rules: Vec::new() };
    assert_variants(&[
        (Website::RedirectAllRequests(host), "00 01 03 'hst' 01 05 'https'"),
        (empty, "01 00 00 00"),
    ]);
    assert_variants(&[
        (KeyReplacement::Same, "00"),
        (KeyReplacement::Other("key".to_owned()), "01 03 'key'"),
        (KeyReplacement::Prefix("pre".to_owned()), "02 03 'pre'"),
    ]);
}

#[test]
fn logging() {
    let logging = Logging {
        bucket: "bkt".to_owned(),
        prefix: "pre".to_owned(),
        grants: grants(),
        format: Some(KeyFormat::ByEventTime),
    };
    let expected = "03 'bkt' 03 'pre' 02 00 02 'ab' 02 01 02 01 01 02";
    assert_document(&BucketLogging(logging.clone()), "logging", 1, expected);
    let bare = Logging { grants: Vec::new(), format: None, ..logging };
    assert_document(&BucketLogging(bare), "logging", 1, "03 'bkt' 03 'pre' 00 00");
    assert_variants(&[
        (KeyFormat::Simple, "00"),
        (KeyFormat::ByDeliveryTime, "01"),
        (KeyFormat::ByEventTime, "02"),
    ]);
}

/// The document as the client sent it, and the ARN of the target of each rule.
#[test]
fn replication_rules() {
    let document = b"<ReplicationConfiguration><Rule><Prefix/><Status>Enabled</Status><Destination>\
                     <Bucket>arn:aws:s3:::b</Bucket></Destination></Rule></ReplicationConfiguration>";
    let mut replication = crate::s3::replication::read(document).unwrap();
    replication.rules[0].destination = "T".to_owned();
    let expected = "
        18 'ReplicationConfiguration' 00 01
        04 'Rule' 00 03
        06 'Prefix' 00 00
        06 'Status' 07 'Enabled' 00
        0b 'Destination' 00 01 06 'Bucket' 0e 'arn:aws:s3:::b' 00
        01 01 'T'                                   ; targets
    ";
    assert_document(&BucketReplication(replication), "replication", 1, expected);
}

#[test]
fn notifications() {
    let rule = NotificationRule {
        id: "id".to_owned(),
        receiver: DestinationType::Queue,
        arn: "arn".to_owned(),
        events: vec!["e1".to_owned(), "e2".to_owned()],
        prefix: some("pre"),
        suffix: some("suf"),
    };
    let bare = NotificationRule { events: Vec::new(), prefix: None, suffix: None, ..rule.clone() };
    let notifications = Notifications { rules: vec![rule, bare], event_bus: true };
    let expected = "
        02
        02 'id' 01 03 'arn' 02 02 'e1' 02 'e2' 01 03 'pre' 01 03 'suf'
        02 'id' 01 03 'arn' 00 00 00
        01                                          ; event_bus
    ";
    assert_document(&BucketNotifications(notifications), "notification", 1, expected);
    assert_document(&BucketNotifications(Notifications::default()), "notification", 1, "00 00");
    assert_variants(&[
        (DestinationType::Topic, "00"),
        (DestinationType::Queue, "01"),
        (DestinationType::Function, "02"),
    ]);
}
