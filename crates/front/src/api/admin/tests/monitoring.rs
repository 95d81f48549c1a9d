//! The dashboard and the alerts in `deploy/monitoring/` use metrics and labels that the server has.

use std::collections::BTreeMap;
use std::collections::BTreeSet;

use crate::api::admin::process;
use crate::sys::machine::Usage;
use crate::sys::metrics::EventTargetFigures;
use crate::sys::metrics::Metrics;
use crate::sys::metrics::VolumeFigures;
use crate::sys::metrics_health::ComponentFigures;

const ALERTS: &str = include_str!("../../../../../../deploy/monitoring/alerts.yml");
const ALERT_TESTS: &str = include_str!("../../../../../../deploy/monitoring/alerts_test.yml");
const ALERT_PAGE: &str = include_str!("../../../../../../docs/reference/alerts.md");
const DASHBOARD: &str = include_str!("../../../../../../deploy/monitoring/dashboard.json");

/// Labels of each series.
type Series<'a> = BTreeMap<&'a str, BTreeSet<&'a str>>;

/// Returns the metrics of a server in which everything has happened once.
fn all_metrics() -> String {
    let metrics = Metrics::new().unwrap();
    metrics.certificates(&[("/a.pem".to_owned(), 1)]);
    metrics.request("GetObject", 200, 0.1);
    metrics.limited("rate.requests");
    metrics.failed_sign_in("SignatureDoesNotMatch");
    metrics.blobs_by_copies(&[1]);
    metrics.scrub(1, 1, 0);
    metrics.job_state("repair", "idle", &["idle"]);
    metrics.lifecycle_action("expire", true);
    metrics.volumes(&[VolumeFigures {
        volume: "id".to_owned(),
        path: "/disk".to_owned(),
        state: "active",
        health: "healthy",
        capacity_bytes: 2,
        available_bytes: Some(1),
        read_seconds: 0.1,
        sync_seconds: 0.1,
    }]);
    metrics.replication(&[("bucket", "target", 1, 1)]);
    metrics.event_targets(&[EventTargetFigures {
        target: "target".to_owned(),
        waiting: 1,
        oldest_seconds: 1,
        last_minute: 1,
        is_failing: true,
    }]);
    metrics.refused_events(&[("target".to_owned(), 1)]);
    metrics.protection.tolerances(Some(1), 1);
    let second = std::time::Duration::from_secs(1);
    let job =
        ComponentFigures { kind: "job", name: "scrub", state: "ok", last_success: Some(Default::default()) };
    metrics.health.set(true, [job].into_iter());
    metrics.recovery.trash(1, 1);
    metrics.recovery.backups([("/backup".to_owned(), second, Some(second))].into_iter());
    metrics.recovery.site_lag(Some(second));
    metrics.protection.pools(&[("all", 2, 1)]);
    metrics.protection.recodes(1, 1);
    metrics.part_store_request("get", true, 0.1);
    metrics.engines(&crate::sys::metrics::EngineFigures {
        database: [true; 2],
        part_store: [true; 2],
        doubts: 0,
        unsafe_settings: 0,
        differing_settings: 0,
        is_moving: false,
        servers: 1,
    });
    let mut text = metrics.render();
    process::render(&mut text, &Usage::default());
    text
}

/// Finds the series of the server in a text, with the labels in their braces.
fn series(text: &str) -> Vec<(&str, Vec<&str>)> {
    let is_name = |c: char| c.is_ascii_alphanumeric() || c == '_';
    let starts = ["holdall_", "process_"].into_iter().flat_map(|start| text.match_indices(start));
    let starts = starts.filter(|(at, _)| !text[..*at].ends_with(is_name));
    let read = |(at, _): (usize, &str)| {
        let rest = &text[at..];
        let (name, rest) = rest.split_at(rest.find(|c| !is_name(c)).unwrap_or(rest.len()));
        let matchers =
            rest.strip_prefix('{').and_then(|rest| rest.split_once('}')).map_or("", |(all, _)| all);
        let labels = matchers.split(',').map(|matcher| matcher.trim().split(|c| !is_name(c)).next().unwrap());
        (name, labels.filter(|label| !label.is_empty()).collect())
    };
    starts.map(read).collect()
}

#[test]
fn dashboard_and_alerts_use_existing_metrics() {
    let text = all_metrics();
    let samples: String =
        text.lines().filter(|line| !line.starts_with('#')).map(|line| format!("{line}\n")).collect();
    let mut existing = Series::new();
    for (name, labels) in series(&samples) {
        existing.entry(name).or_default().extend(labels);
    }
    // Prometheus adds `job` and `instance`, and renames a label of the server that is in the way.
    for labels in existing.values_mut() {
        if labels.contains("job") {
            labels.insert("exported_job");
        }
        labels.extend(["job", "instance"]);
    }
    for (file, text) in
        [("alerts", ALERTS), ("tests", ALERT_TESTS), ("page", ALERT_PAGE), ("dashboard", DASHBOARD)]
    {
        let used = series(text);
        assert!(file == "page" || used.len() > 10, "{file}: {used:?}");
        for (name, labels) in used {
            let known = existing.get(name).unwrap_or_else(|| panic!("{file}: there is no metric {name}"));
            for label in labels {
                assert!(known.contains(label), "{file}: {name} has no label {label}");
            }
        }
    }
}

#[test]
fn every_alert_has_a_section_and_a_test() {
    let names: Vec<&str> = ALERTS.lines().filter_map(|line| line.trim().strip_prefix("- alert: ")).collect();
    assert!(names.len() > 10, "{names:?}");
    for name in &names {
        assert!(
            ALERT_PAGE.contains(&format!("\n### {name}\n")),
            "docs/reference/alerts.md has no section {name}"
        );
        assert!(ALERT_TESTS.contains(&format!("alertname: {name}\n")), "{name} has no test");
        let link = format!("runbook: docs/reference/alerts.md#{}\n", name.to_lowercase());
        assert_eq!(ALERTS.matches(&link).count(), 1, "{link}");
    }
    let sections = ALERT_PAGE.lines().filter_map(|line| line.strip_prefix("### "));
    assert_eq!(sections.collect::<Vec<_>>(), names);
}
