#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;

fn tags(pairs: &[(&str, &str)]) -> Tags {
    pairs.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect()
}

#[test]
fn a_header_encodes_tags_like_a_query() {
    for (text, expected) in [
        ("foo=bar&bar", tags(&[("bar", ""), ("foo", "bar")])),
        ("a%20b=c%2Bd+e&x=1=2", tags(&[("a b", "c+d e"), ("x", "1=2")])),
        ("%C3%A4=%E6%97%A5", tags(&[("ä", "日")])),
        ("", tags(&[])),
    ] {
        assert_eq!(of_new_object(text), Ok(expected), "{text}");
    }
    for text in ["a=1&a=2", "a=%ff"] {
        assert_eq!(of_new_object(text), Err(InvalidTags::Encoding), "{text}");
    }
    assert_eq!(of_new_object("=v"), Err(InvalidTags::Key));
}

#[test]
fn a_form_contains_tags_as_a_document() {
    let text = "<Tagging><TagSet><Tag><Key>k</Key><Value>v</Value></Tag></TagSet></Tagging>";
    assert_eq!(of_new_object(text), Ok(tags(&[("k", "v")])));
    assert_eq!(of_new_object("<Tagging>"), Err(InvalidTags::Document));
}

#[test]
fn the_limits_of_tags_are_checked() {
    let long = |length: usize| "ß".repeat(length);
    let of = |key: &str, value: &str| checked(tags(&[(key, value)]), OBJECT_TAGS_MAX).map(drop);
    assert_eq!(of(&long(128), &long(256)), Ok(()));
    assert_eq!(of("k e_y.:/=+-@", ""), Ok(()));
    for (key, value, error) in [
        ("", "v", InvalidTags::Key),
        (&long(129), "v", InvalidTags::Key),
        ("a#b", "v", InvalidTags::Key),
        ("a\nb", "v", InvalidTags::Key),
        ("k", &long(257), InvalidTags::Value),
        ("k", "v;", InvalidTags::Value),
        ("aws:k", "v", InvalidTags::System),
    ] {
        assert_eq!(of(key, value), Err(error), "{key:?}: {value:?}");
    }
    let many = |count: usize| (0..count).map(|number| (number.to_string(), String::new())).collect::<Tags>();
    assert!(checked(many(10), OBJECT_TAGS_MAX).is_ok());
    assert_eq!(checked(many(11), OBJECT_TAGS_MAX), Err(InvalidTags::TooMany(10)));
    assert_eq!(checked(tags(&[("k", "1"), ("k", "2")]), 10), Err(InvalidTags::Duplicate));
}
