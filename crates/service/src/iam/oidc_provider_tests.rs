#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;

#[test]
fn a_provider_is_a_host_and_a_path() {
    for (url, name, is_plain) in [
        ("https://accounts.example.com", "accounts.example.com", false),
        ("https://accounts.example.com/realms/Main/", "accounts.example.com/realms/Main/", false),
        ("http://localhost:8080/auth", "localhost:8080/auth", true),
    ] {
        let found = parse_url(url).unwrap();
        assert_eq!((found.0.to_string().as_str(), found.1), (name, is_plain), "{url}");
    }
    for url in [
        "accounts.example.com",
        "ftp://example.com",
        "https://",
        "https:///path",
        "https://user@example.com",
        "https://example.com/?x=1",
        "https://example.com/#x",
        "https://exa mple.com",
        "https://example.com\\@other",
        "https://AWS",
    ] {
        assert_eq!(parse_url(url).unwrap_err().code, ErrorCode::InvalidInput, "{url}");
    }
}
