use super::*;

#[test]
fn the_table_shows_what_waits() {
    let target = EventTarget {
        id: "hook".to_owned(),
        arn: "arn:minio:sqs::hook:webhook".to_owned(),
        hosts: vec!["localhost".to_owned()],
        setting: None,
        waiting: 7,
        oldest: Some("2026-01-31T12:00:00.000Z".to_owned()),
        delivered: 3,
        rate: 0.25,
        last_delivered: None,
        last_error: Some("refused".to_owned()),
    };
    let now =
        holdall_core::s3::date::parse_iso("2026-01-31T12:05:00.000Z").unwrap_or(Timestamp::from_secs(0));
    let table = table(&[target], now).to_owned();
    let line = table.lines().nth(1).unwrap_or_default();
    let words: Vec<&str> = line.split_whitespace().collect();
    assert_eq!(
        (words[0], words[1], words.last()),
        ("arn:minio:sqs::hook:webhook", "7", Some(&"refused")),
        "{table}"
    );
}
