use proptest::prelude::*;

use super::Pattern;
use super::Syntax;
use crate::policy::RequiredPermission;
use crate::policy::fixture::TestRequest;

const WILDCARDS: Syntax = Syntax { wildcards: true, variables: false };

fn matches(pattern: &str, text: &str) -> bool {
    let pattern = Pattern::parse(pattern, WILDCARDS).unwrap();
    TestRequest::parse("anonymous", [])
        .with_context(RequiredPermission::new("s3:GetObject", None, None), |context| {
            pattern.matches(text, context)
        })
}

/// Reference implementation: slow, but simple.
fn is_like(pattern: &[char], text: &[char]) -> bool {
    match (pattern, text) {
        ([], _) => text.is_empty(),
        (['*', rest @ ..], _) => (0..=text.len()).any(|taken| is_like(rest, &text[taken..])),
        (['?', rest @ ..], [_, text @ ..]) => is_like(rest, text),
        ([expected, rest @ ..], [first, text @ ..]) => expected == first && is_like(rest, text),
        (_, []) => false,
    }
}

proptest! {
    #[test]
    fn patterns_match_like_the_reference_implementation(pattern in "[ab*?é]{0,8}", text in "[abé]{0,8}") {
        let characters = |text: &str| text.chars().collect::<Vec<_>>();
        prop_assert_eq!(matches(&pattern, &text), is_like(&characters(&pattern), &characters(&text)));
    }

    /// `may_have_prefix` has no text to compare, and must never exclude a possible match.
    #[test]
    fn possible_prefixes_exclude_no_match(pattern in "[ab*?é]{0,8}", text in "[abé]{0,8}", length in 0..8_usize) {
        let prefix: String = text.chars().take(length).collect();
        let pattern = Pattern::parse(&pattern, WILDCARDS).unwrap();
        prop_assert!(!pattern.may_match(&text) || pattern.may_have_prefix(&prefix));
    }
}

/// A search that tries every `*` again would take exponential time.
#[test]
fn hostile_patterns_take_polynomial_time() {
    let text = "a".repeat(8_000);
    assert!(!matches(&format!("{}b", "a*".repeat(8_000)), &text));
    assert!(!matches(&format!("*{}b", "a?".repeat(2_000)), &text));
    assert!(matches(&"*a".repeat(8_000), &text));
}

#[test]
fn impossible_prefixes_are_detected() {
    let may_have_prefix =
        |pattern, prefix| Pattern::parse(pattern, WILDCARDS).unwrap().may_have_prefix(prefix);
    assert!(may_have_prefix("bucket/photos/*", "bucket/"));
    assert!(may_have_prefix("buck??/a", "bucket/"));
    assert!(!may_have_prefix("bucket2/*", "bucket/"));
    assert!(!may_have_prefix("buck??", "bucket/"));
}
