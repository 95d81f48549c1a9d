#![allow(clippy::unwrap_used, reason = "tests")]

use std::time::Duration;

use super::*;
use crate::s3::xml::read::Malformed;

const CALENDAR: Calendar = Calendar { day: Duration::from_secs(86_400) };

fn day(number: u64) -> Timestamp {
    Timestamp::from_secs(number * 86_400)
}

fn configured(rules: &str) -> Result<LifecycleConfiguration, InvalidLifecycle> {
    let mut number = 0;
    let name = || {
        number += 1;
        format!("made-{number}")
    };
    read(format!("<LifecycleConfiguration>{rules}</LifecycleConfiguration>").as_bytes(), name)
}

fn rule(actions: &str) -> LifecycleConfiguration {
    configured(&format!("<Rule><ID>r</ID><Prefix>a/</Prefix><Status>Enabled</Status>{actions}</Rule>"))
        .unwrap()
}

fn version(key: &str) -> VersionInfo<'_> {
    VersionInfo {
        key,
        size: 10,
        tags: &[],
        modified: day(10).plus(Duration::from_secs(5)),
        storage_class: "",
    }
}

#[test]
fn actions_are_due_at_midnight() {
    assert_eq!(CALENDAR.midnight(day(10), 1), day(11));
    assert_eq!(CALENDAR.midnight(day(10).plus(Duration::from_millis(1)), 1), day(12));
}

#[test]
fn objects_expire_by_the_first_matching_rule() {
    let lifecycle = configured(
        "<Rule><ID>late</ID><Prefix></Prefix><Status>Enabled</Status><Expiration><Days>9</Days></Expiration></Rule>\
         <Rule><ID>off</ID><Prefix></Prefix><Status>Disabled</Status><Expiration><Days>1</Days></Expiration></Rule>\
         <Rule><ID>soon</ID><Filter><Prefix>a/</Prefix></Filter><Status>Enabled</Status><Expiration><Days>2</Days>\
         </Expiration></Rule>",
    )
    .unwrap();
    let of = |key| {
        let due = lifecycle.expiration(&version(key), VersionState::Current, CALENDAR).unwrap();
        (due.rule.to_owned(), due.at)
    };
    assert_eq!(of("a/1"), ("soon".to_owned(), day(13)));
    assert_eq!(of("b"), ("late".to_owned(), day(20)));
    assert_eq!(lifecycle.first_due("a/1", CALENDAR, day(1)), Some(day(3)));
}

#[test]
fn the_newest_noncurrent_versions_are_kept() {
    let lifecycle = rule(
        "<NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays><NewerNoncurrentVersions>2\
         </NewerNoncurrentVersions></NoncurrentVersionExpiration>",
    );
    let at = |newer| {
        let state = VersionState::Noncurrent { since: day(20), newer };
        lifecycle.expiration(&version("a/1"), state, CALENDAR).map(|due| due.at)
    };
    assert_eq!([at(0), at(1), at(2)], [None, None, Some(day(21))]);
    assert_eq!(lifecycle.expiration(&version("a/1"), VersionState::Current, CALENDAR), None);
}

#[test]
fn a_delete_marker_expires_if_it_is_the_only_version() {
    for action in ["<ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker>", "<Days>1</Days>"] {
        let lifecycle = rule(&format!("<Expiration>{action}</Expiration>"));
        let expires = |is_alone| {
            lifecycle.expiration(&version("a/1"), VersionState::DeleteMarker { is_alone }, CALENDAR).is_some()
        };
        assert!(expires(true) && !expires(false), "{action}");
    }
}

#[test]
fn a_delete_marker_rule_that_is_off_has_no_effect() {
    let off = "<ExpiredObjectDeleteMarker>false</ExpiredObjectDeleteMarker>";
    let alone = rule(&format!("<Expiration>{off}</Expiration>"));
    for state in [VersionState::Current, VersionState::DeleteMarker { is_alone: true }] {
        assert_eq!(alone.expiration(&version("a/1"), state, CALENDAR), None);
    }
    let written = write(&alone);
    assert!(String::from_utf8_lossy(&written).contains(&format!("<Expiration>{off}</Expiration>")));
    assert_eq!(read(&written, String::new).unwrap(), alone);
    assert_eq!(
        rule(&format!("<Expiration><Days>1</Days>{off}</Expiration>")),
        rule("<Expiration><Days>1</Days></Expiration>")
    );
}

#[test]
fn all_conditions_of_a_filter_must_match() {
    let lifecycle = configured(
        "<Rule><Filter><And><Prefix>a</Prefix><Tag><Key>k</Key><Value>v</Value></Tag><ObjectSizeGreaterThan>5\
         </ObjectSizeGreaterThan><ObjectSizeLessThan>20</ObjectSizeLessThan></And></Filter><Status>Enabled</Status>\
         <Expiration><Days>1</Days></Expiration></Rule>",
    )
    .unwrap();
    assert_eq!(lifecycle.rules[0].id, "made-1");
    let tags = [("k".to_owned(), "v".to_owned()), ("l".to_owned(), "w".to_owned())];
    let right = VersionInfo { tags: &tags, ..version("a/1") };
    let expires =
        |version: VersionInfo<'_>| lifecycle.expiration(&version, VersionState::Current, CALENDAR).is_some();
    assert!(expires(right));
    assert!(!expires(version("a/1")) && !expires(VersionInfo { key: "b", ..right }));
    assert!(!expires(VersionInfo { size: 5, ..right }) && !expires(VersionInfo { size: 20, ..right }));
}

#[test]
fn the_last_due_transition_selects_the_storage_class() {
    let lifecycle = rule(
        "<Transition><Days>30</Days><StorageClass>STANDARD_IA</StorageClass></Transition>\
         <Transition><Days>60</Days><StorageClass>GLACIER_IR</StorageClass></Transition>",
    );
    let large = VersionInfo { size: 1 << 20, ..version("a/1") };
    let next = |class, now| {
        let version = VersionInfo { storage_class: class, ..large };
        let due = lifecycle.transition(&version, VersionState::Current, CALENDAR, now)?;
        let Action::Transition(class) = due.action else { return None };
        Some((class.to_owned(), due.at))
    };
    assert_eq!(next("", day(12)), Some(("STANDARD_IA".to_owned(), day(41))));
    assert_eq!(next("", day(80)), Some(("GLACIER_IR".to_owned(), day(71))));
    assert_eq!(next("STANDARD_IA", day(50)), Some(("GLACIER_IR".to_owned(), day(71))));
    assert_eq!(next("GLACIER_IR", day(80)), None);
    assert_eq!(
        lifecycle.transition(&version("a/1"), VersionState::Current, CALENDAR, day(80)),
        None,
        "too small"
    );
}

#[test]
fn small_objects_are_only_transitioned_if_the_setting_allows_it() {
    let expires = |class: &str, minimum| {
        let actions = format!("<Transition><Days>1</Days><StorageClass>{class}</StorageClass></Transition>");
        let lifecycle = LifecycleConfiguration { minimum, ..rule(&actions) };
        lifecycle.transition(&version("a/1"), VersionState::Current, CALENDAR, day(80)).is_some()
    };
    assert!(!expires("GLACIER", MinimumSize::Always));
    assert!(expires("GLACIER", MinimumSize::ByStorageClass));
    assert!(!expires("STANDARD_IA", MinimumSize::ByStorageClass));
}

#[test]
fn a_configuration_is_returned_unchanged() {
    let text = "<Rule><ID>r</ID><Filter><And><Prefix>p</Prefix><Tag><Key>k</Key><Value>v</Value></Tag></And></Filter>\
                <Status>Disabled</Status><Expiration><Date>2030-01-01T00:00:00.000Z</Date></Expiration><Transition>\
                <Days>0</Days><StorageClass>GLACIER</StorageClass></Transition><NoncurrentVersionExpiration>\
                <NoncurrentDays>3</NoncurrentDays><NewerNoncurrentVersions>2</NewerNoncurrentVersions>\
                </NoncurrentVersionExpiration></Rule>\
                <Rule><ID>s</ID><Prefix></Prefix><Status>Enabled</Status><AbortIncompleteMultipartUpload>\
                <DaysAfterInitiation>7</DaysAfterInitiation></AbortIncompleteMultipartUpload></Rule>";
    let lifecycle = configured(text).unwrap();
    let written = String::from_utf8(write(&lifecycle)).unwrap();
    assert!(written.contains(text), "{written}");
    assert_eq!(lifecycle.abortion("x", day(1), CALENDAR).map(|(at, _)| at), Some(day(8)));
}

#[test]
fn invalid_configurations_are_rejected() {
    let refused = |rule: &str| configured(&format!("<Rule>{rule}</Rule>")).unwrap_err();
    let days = "<Expiration><Days>1</Days></Expiration>";
    for rule in [
        days.to_owned(),
        format!("<Prefix></Prefix><Status>enabled</Status>{days}"),
        format!("<Prefix></Prefix><Filter></Filter><Status>Enabled</Status>{days}"),
        "<Prefix></Prefix><Status>Enabled</Status><Expiration></Expiration>".to_owned(),
        "<Prefix></Prefix><Status>Enabled</Status><Expiration><Date>20200101</Date></Expiration>".to_owned(),
    ] {
        assert_eq!(refused(&rule), InvalidLifecycle::Malformed(Malformed), "{rule}");
    }
    let zero = refused("<Prefix></Prefix><Status>Enabled</Status><Expiration><Days>0</Days></Expiration>");
    assert!(matches!(zero, InvalidLifecycle::Argument(_)));
    assert!(matches!(refused("<Prefix></Prefix><Status>Enabled</Status>"), InvalidLifecycle::Request(_)));
    let twice = format!("<Rule><ID>r</ID><Prefix></Prefix><Status>Enabled</Status>{days}</Rule>").repeat(2);
    assert!(matches!(configured(&twice), Err(InvalidLifecycle::Argument(_))));
}

/// Ignoring an unknown condition would apply the rule to more objects than the client wants.
#[test]
fn unknown_elements_in_a_filter_are_rejected() {
    let with = |filter: &str| {
        configured(&format!(
            "<Rule><Filter>{filter}</Filter><Status>Enabled</Status><Expiration><Days>1</Days></Expiration></Rule>"
        ))
    };
    let tag = "<Tag><Key>a</Key><Value>b</Value></Tag>";
    for good in ["", "<Prefix></Prefix>", tag, &format!("<And><Prefix>a</Prefix>{tag}</And>")] {
        assert!(with(good).is_ok(), "{good}");
    }
    for bad in ["<And/>", "<Prefx>a</Prefx>", "<And><Prefx>a</Prefx></And>"] {
        assert!(with(bad).is_err(), "{bad}");
    }
    assert!(with(&format!("<Prefix>tmp/</Prefix><And>{tag}{tag}</And>")).is_err());
}

#[test]
fn the_actions_of_minio_are_returned_unchanged() {
    let document = |actions: &str| {
        format!(
            "<LifecycleConfiguration><Rule><ID>r</ID><Filter></Filter><Status>Enabled</Status>{actions}</Rule></LifecycleConfiguration>"
        )
    };
    for actions in [
        "<Expiration><Days>3</Days><ExpiredObjectAllVersions>true</ExpiredObjectAllVersions></Expiration>",
        "<DelMarkerExpiration><Days>4</Days></DelMarkerExpiration>",
        "<NoncurrentVersionExpiration><NewerNoncurrentVersions>3</NewerNoncurrentVersions></NoncurrentVersionExpiration>",
    ] {
        let (lifecycle, keys) = read_with_keys(document(actions).as_bytes(), String::new).unwrap();
        let written = String::from_utf8(write_with_keys(&lifecycle, &keys)).unwrap();
        assert!(written.contains(&format!("</Status>{actions}</Rule>")), "{written}");
    }
    for actions in [
        "<Expiration><Date>2030-01-01T00:00:00Z</Date><ExpiredObjectAllVersions>true</ExpiredObjectAllVersions></Expiration>",
        "<DelMarkerExpiration><Days>0</Days></DelMarkerExpiration>",
        "<DelMarkerExpiration/>",
        "<NoncurrentVersionExpiration/>",
        "<Expiration><Days>3</Days></Expiration><AllVersionsExpiration><Days>3</Days></AllVersionsExpiration>",
    ] {
        assert!(read(document(actions).as_bytes(), String::new).is_err(), "{actions}");
    }
}
