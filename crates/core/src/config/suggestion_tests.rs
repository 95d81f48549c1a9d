#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use crate::sys::machine::Machine;

#[test]
fn similar_names_are_found_and_others_are_not() {
    let names = ["address", "workers", "any_region", "level"];
    let cases = [
        ("adress", Some("address")),
        ("Workers", Some("workers")),
        ("any-region", Some("any_region")),
        ("lewel", Some("level")),
        ("port", None),
        ("", None),
    ];
    for (misspelled, expected) in cases {
        assert_eq!(nearest(misspelled, names.into_iter()), expected, "{misspelled}");
    }
    assert_eq!(section_of("volumes"), Some("storage"));
    assert_eq!(section_of("metadata"), Some("storage.engines"));
    assert_eq!(section_of("port"), None);
}

#[test]
fn a_correction_is_a_value_that_the_setting_accepts() {
    let cases = [
        ("memory.budget", "64M", Some("64MiB")),
        ("memory.budget", "1 Gi", Some("1GiB")),
        ("memory.budget", "1M", None),
        ("limits.keep_alive", "30", Some("30s")),
        ("limits.keep_alive", "5 minutes", Some("5m")),
        ("limits.keep_alive", "five minutes", None),
        ("log.access", "yes", Some("true")),
        ("log.access", "0", Some("false")),
        ("log.level", "INFO", Some("info")),
        ("listen.address", "localhost:9000", Some("127.0.0.1:9000")),
        ("listen.address", "*:9000", Some("0.0.0.0:9000")),
        ("listen.address", "9000", Some("127.0.0.1:9000")),
        ("listen.address", "s3.example.com:9000", None),
        ("s3.domains", "https://s3.example.com:9000/", Some("s3.example.com")),
        ("listen.workers", "many", None),
    ];
    let config = Config::defaults(&Machine { cores: 1, memory_bytes: 1 << 30 });
    for (key, text, expected) in cases {
        let setting = SETTINGS.iter().find(|setting| setting.key == key).unwrap();
        assert_eq!(corrected(&config, setting, text).as_deref(), expected, "{key} = {text}");
    }
}
