#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;

#[test]
fn the_options_of_a_webhook_are_not_part_of_its_query() {
    let target = EventTarget::parse("id", "http://host/?timeout=x#timeout=5m&format=aws&parallel=1").unwrap();
    let expected = WebhookOptions { timeout: Some(Duration::from_secs(300)), parallel: Some(1) };
    assert_eq!((target.webhook, target.query.as_str()), (expected, "timeout=x"));
    let plain = EventTarget::parse("id", "http://host/?parallel=3").unwrap();
    assert_eq!(plain.webhook, WebhookOptions::default());
}

#[test]
fn wrong_options_are_errors() {
    for option in ["timeout=5", "timeout=0s", "timeout=2h", "parallel=0", "parallel=251", "parallel=1#x"] {
        assert!(EventTarget::parse("id", &format!("http://host/#{option}")).is_err(), "{option}");
    }
    assert!(EventTarget::parse("id", "redis://host/stream#parallel=2").is_err());
}
