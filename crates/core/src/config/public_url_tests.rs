#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use crate::sys::machine::Machine;

fn parse(text: &str) -> Option<PublicUrl> {
    PublicUrl::parse(&Given::new(vec![text.to_owned()]))
}

#[test]
fn a_url_has_only_scheme_host_and_port() {
    for (text, host) in [
        ("https://Files.Example.com", "files.example.com"),
        ("http://nas:8080/", "nas"),
        ("http://[::1]", "[::1]"),
        ("http://[::1]:90", "[::1]"),
    ] {
        assert_eq!(parse(text).unwrap().host, host);
    }
    for text in [
        "nas",
        "https://",
        "https://a/b",
        "https://a:0",
        "https://a:+80",
        "https://a:99999",
        "https://u@a",
        "https://a.",
        "https://*.a",
        "https://[0::1]",
    ] {
        assert_eq!(parse(text), None, "{text}");
    }
}

#[test]
fn a_site_that_cannot_work_is_refused() {
    let mut config = Config::defaults(&Machine::observe());
    config.s3.domains = vec!["s3.test".to_owned()];
    let problem = |text| parse(text).unwrap().problem(&config);
    assert!(problem("http://files.s3.test").unwrap().contains("s3.domains"));
    assert_eq!((problem("http://files.test"), problem("http://s3.test")), (None, None));
}
