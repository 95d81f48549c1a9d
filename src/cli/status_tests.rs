#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;

fn status() -> Status {
    let document = serde_json::json!({
        "version": "1", "healthy": true, "reasons": [],
        "redundancy": {
            "replicas": 3, "blobs_by_copies": [0, 0, 1, 41], "queued": 0, "queue_by_missing": [], "lost": 0,
            "misplaced_copies": 0, "quarantined_files": 0, "last_census": "2026-01-31T11:00:00.000Z",
            "last_scrub": {
                "began": "2026-01-31T09:00:00.000Z", "ended": "2026-01-31T10:00:00.000Z", "files": 126,
                "bytes": 1_073_741_824, "bad": 0, "unread": 0
            }
        },
        "volumes": [], "jobs": [], "a field of a later release": 1
    });
    serde_json::from_value(document).unwrap()
}

fn screen_of(status: &Status) -> String {
    let now = holdall_core::s3::date::parse_iso("2026-01-31T12:00:00.000Z").unwrap();
    format!("{}\n{}", &*verdict(status, None, &[]), &*screen(status, None, now))
}

#[test]
fn a_healthy_server_fits_on_a_screen() {
    let text = screen_of(&status());
    let expected = "\
Healthy. There are no known problems.

copies        41 blobs on 3, 1 blob on 2; 3 copies expected; counted 1h ago
repair queue  empty
last scrub    126 files, 1.0 GiB read, 0 damaged; finished 2h ago
metadata      0 replicas, 0 up to date

ID  PATH  SIZE  FREE  STATE  HEALTH  METADATA

No job is running.
";
    assert_eq!(text, expected);
}

#[test]
fn problems_are_listed_first() {
    let mut status = status();
    status.healthy = false;
    status.reasons = vec!["3 blobs wait for another copy".to_owned()];
    (status.redundancy.queued, status.redundancy.lost, status.redundancy.quarantined_files) = (3, 1, 2);
    status.redundancy.misplaced_copies = 5;
    let text = screen_of(&status);
    assert!(text.starts_with("DEGRADED\n  - 3 blobs wait for another copy\n\n"), "{text}");
    assert!(text.contains("repair queue  3 blobs, 1 unreadable; 2 damaged files in quarantine\n"), "{text}");
    assert!(text.contains("5 files to move"), "{text}");
}

#[test]
fn unknown_values_are_shown_as_unknown() {
    let mut status = status();
    status.redundancy.blobs_by_copies = None;
    status.redundancy.last_scrub = None;
    let text = screen_of(&status);
    assert!(text.contains("3 copies expected; not counted yet"), "{text}");
    assert!(text.contains("not finished yet"), "{text}");
    status.redundancy.blobs_by_copies = Some(Vec::new());
    assert!(screen_of(&status).contains("no blob yet"));
}

#[test]
fn the_first_line_says_that_the_first_count_has_not_ended() {
    let text = verdict(&status(), Some(&ProtectionReport::default()), &[]).to_owned();
    assert!(text.starts_with("Healthy. No problem is known yet, but the first count"), "{text}");
}

#[test]
fn the_first_lines_name_the_hazard_of_a_backup() {
    let plan =
        serde_json::json!({ "id": "a", "target": "/run/backups", "requested": false, "hazard": "in_memory" });
    let expected = "\
Healthy. Nothing has failed, but the data is not fully protected.

hazard        the backups in /run/backups are in memory, so a restart of the machine deletes them
";
    assert_eq!(&*verdict(&status(), None, &[serde_json::from_value(plan).unwrap()]), expected);
}

#[test]
fn the_protection_shows_the_weaker_tolerance_and_the_lost_objects() {
    let document = serde_json::json!({
        "tolerance": 1, "data_tolerance": 2, "metadata_tolerance": 1, "commits_wait_for": "hdd",
        "pools": [{
            "class": null, "volumes": 4, "data_shards": 2, "parity": 2, "usable_bytes": 2048, "free_bytes": 1024, "with_parity": null
        }],
        "blobs_by_scheme": [{"scheme": "copies", "blobs": 1}, {"scheme": "2+2", "blobs": 41}],
        "weaker_blobs": 0, "recode_queued": 3, "notices": ["the classes have no effect yet"],
        "lost_objects": [{"part": "ab", "bucket": "photos", "key": "cat.jpg", "version": "null", "upload": null}]
    });
    let mut report: ProtectionReport = serde_json::from_value(document).unwrap();
    let text = screen(&status(), Some(&report), Timestamp::from_secs(0)).to_owned();
    for line in [
        "may fail      1 volume (data: 2, metadata: 1)\n",
        "space         2.0 KiB usable, 1.0 KiB free, with 2+2 shards on 4 volumes\n",
        "stored as     copies: 1 blob; 2+2: 41 blobs; 3 blobs wait for the recode job\n",
        "shards count as the number of copies",
        "up to date; commits wait for hard disks",
        "note          the classes have no effect yet\n",
        "photos  cat.jpg  null\n",
    ] {
        assert!(text.contains(line), "{line}\n{text}");
    }
    report.data_tolerance = None;
    assert_eq!(protection_facts(&report)[0].1, "unknown (data: not counted yet, metadata: 1)");
}
