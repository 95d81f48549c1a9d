#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;
use crate::api::admin::AdminErrorKind;

fn at(seconds: u64) -> Timestamp {
    Timestamp::from_secs(seconds)
}

/// Surveys one volume, and returns its state and its last success.
fn survey_volume(
    registry: &HealthRegistry,
    evidence: Evidence,
    problem: Option<&str>,
    now: u64,
) -> (ComponentState, Option<Timestamp>) {
    let mut survey = Survey::default();
    survey.report(ComponentKind::Volume, "/mnt/a", evidence, problem.map(str::to_owned));
    let report = registry.record(survey, at(now), &Metrics::new().unwrap()).remove(0);
    (report.state, report.last_success.as_deref().and_then(date::parse_iso))
}

#[test]
fn a_component_is_ok_only_with_evidence() {
    let state = |evidence| survey_volume(&HealthRegistry::default(), evidence, None, 9);
    assert_eq!(state(Evidence::Examined), (ComponentState::Ok, Some(at(9))));
    assert_eq!(state(Evidence::of(Some(at(5)), false)), (ComponentState::Ok, Some(at(5))));
    assert_eq!(state(Evidence::of(Some(at(5)), true)), (ComponentState::Unknown, Some(at(5))));
    assert_eq!(state(Evidence::of(None, false)), (ComponentState::Unknown, None));
}

#[test]
fn a_failing_component_keeps_its_last_success() {
    let registry = HealthRegistry::default();
    survey_volume(&registry, Evidence::Examined, None, 1);
    for now in [2, 3] {
        let failing = survey_volume(&registry, Evidence::Examined, Some("absent"), now);
        assert_eq!(failing, (ComponentState::Failing, Some(at(1))));
    }
    assert_eq!(survey_volume(&registry, Evidence::Examined, None, 4), (ComponentState::Ok, Some(at(4))));
}

#[test]
fn a_failed_examination_is_a_problem_beside_the_others() {
    let (mut survey, metrics) = (Survey::default(), Metrics::new().unwrap());
    survey.report(ComponentKind::Job, "scrub", Evidence::Examined, ["a disk is full".to_owned()]);
    let failed = Err::<(), _>(AdminError::new(AdminErrorKind::Internal, "a row is damaged"));
    assert_eq!(survey.tolerate(ComponentKind::BackupTarget, failed), None);
    survey.advise(" full", "; free some space");
    let reasons = survey.reasons();
    assert_eq!(reasons[0], "a disk is full; free some space");
    assert_eq!(
        reasons[1],
        "the health of a backup target cannot be determined: InternalError: a row is damaged"
    );

    let reports = HealthRegistry::default().record(survey, at(1), &metrics);
    assert_eq!(Vec::from_iter(reports.into_iter().flat_map(|report| report.problems)), reasons);
    let text = metrics.render();
    assert!(text.contains("\nholdall_healthy 0\n"), "{text}");
    assert!(text.contains(r#"holdall_component_state{kind="job",name="scrub",state="failing"} 1"#), "{text}");
}
