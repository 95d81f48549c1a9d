#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;

fn target(id: &str, url: &str) -> EventTarget {
    EventTarget::parse(id, url).unwrap()
}

fn arns(targets: &EventTargets) -> Vec<String> {
    targets.all().iter().map(|target| target.definition.arn()).collect()
}

#[test]
fn the_settings_win_over_added_targets() {
    let shared = "arn:aws:sqs:us-east-1:000000000000:q";
    let targets = EventTargets::of_settings(&[target("a", &format!("http://one/#arn={shared}"))]);
    targets.replace_added(vec![
        Ok(target("a", "http://two/")),
        Ok(target("b", &format!("http://two/#arn={shared}&arn=arn:aws:sqs:us-east-1:000000000000:r"))),
        Err("damaged".to_owned()),
    ]);
    assert_eq!(arns(&targets), ["arn:minio:sqs::a:webhook", "arn:minio:sqs::b:webhook"]);
    let [a, b] = targets.all().try_into().ok().unwrap();
    assert_eq!(a.definition.hosts, ["one"]);
    assert_eq!(b.definition.other_arns, ["arn:aws:sqs:us-east-1:000000000000:r"]);
}

#[test]
fn an_unchanged_target_stays_the_same() {
    let targets = EventTargets::of_settings(&[]);
    targets.replace_added(vec![Ok(target("a", "http://one/")), Ok(target("b", "http://one/"))]);
    let before = targets.all();
    targets.replace_added(vec![Ok(target("a", "http://one/")), Ok(target("b", "http://two/"))]);
    let after = targets.all();
    assert!(Arc::ptr_eq(&before[0], &after[0]) && !Arc::ptr_eq(&before[1], &after[1]));
}

/// Events without a target are dropped early.
#[test]
fn any_arn_can_have_a_target_until_the_added_ones_are_known() {
    let targets = EventTargets::of_settings(&[target("a", "http://one/")]);
    assert!(targets.contains("arn:minio:sqs::b:webhook"));
    targets.replace_added(Vec::new());
    assert!(targets.contains("arn:minio:sqs::a:webhook") && !targets.contains("arn:minio:sqs::b:webhook"));
}
