#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;

#[test]
fn parameters_are_decoded_once() {
    let query = Query::parse("prefix=a%2520b+c&uploads&=x&&max-keys=&prefix=second&k%C3%A9y=v").unwrap();
    assert_eq!(query.get("prefix"), Some("a%20b c"), "the first counts");
    assert_eq!(query.get("uploads"), Some(""));
    assert_eq!(query.get("max-keys"), Some(""));
    assert_eq!(query.get("kéy"), Some("v"));
    assert!(!query.has("absent"));
}

#[test]
fn invalid_encoding_is_an_invalid_uri() {
    for raw in ["a=%", "a=%2", "a=%zz", "%ff=1", "a=%c3%28", "a=+%"] {
        assert_eq!(Query::parse(raw).unwrap_err().code, ErrorCode::InvalidURI, "{raw}");
    }
}

#[test]
fn decoding_keeps_every_byte() {
    assert_eq!(decoded("a%00//../%2e%2E+b").unwrap(), "a\0//../..+b");
    assert_eq!(decoded("%25%32%35").unwrap(), "%25");
}

#[test]
fn all_short_texts_are_decoded_like_the_library_does() {
    const PIECES: [&str; 8] = ["", "%", "2", "F", "g", "é", "%c3", "%A9"];
    for number in 0..8_usize.pow(5) {
        let text: String = (0..5).map(|place| PIECES[number >> (3 * place) & 7]).collect();
        // The library keeps an invalid escape as it is.
        let is_escape = |after: &str| after.bytes().take(2).filter(u8::is_ascii_hexdigit).count() == 2;
        let expected = percent_encoding::percent_decode_str(&text).decode_utf8().ok();
        assert_eq!(
            decoded(&text).ok(),
            expected.filter(|_| text.split('%').skip(1).all(is_escape)),
            "{text}"
        );
    }
}
