#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;

const DAY: Duration = Duration::from_secs(86_400);

fn configured(retention: &str) -> Result<ObjectLock, InvalidObjectLock> {
    let document = format!(
        "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention>{retention}\
         </DefaultRetention></Rule></ObjectLockConfiguration>"
    );
    ObjectLock::read(document.as_bytes())
}

#[test]
fn a_default_retention_has_positive_days_or_years() {
    let days = configured("<Mode>GOVERNANCE</Mode><Days>2</Days>").unwrap().default.unwrap();
    let now = Timestamp::from_secs(10);
    assert_eq!(days.from(now), Retention { mode: RetentionMode::Governance, until: now.plus(DAY * 2) });
    let years = configured("<Mode>COMPLIANCE</Mode><Years>1</Years>").unwrap().default.unwrap();
    assert_eq!(years.from(now), Retention { mode: RetentionMode::Compliance, until: now.plus(DAY * 365) });
    for period in ["<Days>0</Days>", "<Years>-1</Years>", "<Years>101</Years>", "<Days>36501</Days>"] {
        let text = format!("<Mode>GOVERNANCE</Mode>{period}");
        assert_eq!(configured(&text), Err(InvalidObjectLock::Period), "{period}");
    }
    for text in [
        "<Mode>GOVERNANCE</Mode>",
        "<Days>1</Days>",
        "<Mode>governance</Mode><Days>1</Days>",
        "<Mode>GOVERNANCE</Mode><Days>1</Days><Years>1</Years>",
        "<Mode>GOVERNANCE</Mode><Days>one</Days>",
    ] {
        assert_eq!(configured(text), Err(InvalidObjectLock::Malformed(Malformed)), "{text}");
    }
}

#[test]
fn a_retention_can_only_be_extended() {
    let until = Timestamp::from_secs(100);
    let retention = Retention { mode: RetentionMode::Governance, until };
    assert!(retention.holds(Timestamp::from_secs(99)) && !retention.holds(until));
    assert!(retention.allows(Some(Retention { until: Timestamp::from_secs(101), ..retention })));
    assert!(!retention.allows(Some(Retention { until: Timestamp::from_secs(99), ..retention })));
    assert!(!retention.allows(Some(Retention { mode: RetentionMode::Compliance, ..retention })));
    assert!(!retention.allows(None));
}

#[test]
fn a_retention_needs_both_elements_or_none() {
    let read = |text: &str| Retention::read(format!("<Retention>{text}</Retention>").as_bytes());
    let until = "<RetainUntilDate>2030-01-01T00:00:00Z</RetainUntilDate>";
    let retention = read(&format!("<Mode>COMPLIANCE</Mode>{until}")).unwrap().unwrap();
    assert_eq!(retention.until, Timestamp::from_secs(1_893_456_000));
    assert_eq!(read(""), Ok(None));
    assert_eq!(read(until), Err(Malformed.into()));
    assert_eq!(read("<Mode>COMPLIANCE</Mode>"), Err(Malformed.into()));
}

#[test]
fn event_holds_are_refused() {
    let unsupported = |element: &str| InvalidObjectLock::Unsupported(element.to_owned());
    let read = |text: &str| Retention::read(format!("<Retention>{text}</Retention>").as_bytes());
    assert_eq!(read("<EventHold>ON</EventHold>"), Err(unsupported("EventHold")));
    let until = "<Mode>COMPLIANCE</Mode><RetainUntilDate>2030-01-01T00:00:00Z</RetainUntilDate>";
    let duration = "<EventHoldDuration><Days>1</Days></EventHoldDuration>";
    assert_eq!(read(&format!("{until}{duration}")), Err(unsupported("EventHoldDuration")));
    let default = "<DefaultEventHold><Days>1</Days></DefaultEventHold>";
    assert_eq!(configured(default), Err(unsupported("DefaultEventHold")));
    let both = format!("<Mode>GOVERNANCE</Mode><Days>1</Days>{default}");
    assert_eq!(configured(&both), Err(unsupported("DefaultEventHold")));
}
