#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;

fn filter(text: &str) -> SearchFilter {
    SearchFilter::parse(text).unwrap()
}

#[test]
fn a_login_name_is_only_a_value() {
    let filled = filter("(&(uid=%s) (member=%d))").filled(r"*)(uid=%d\2a", "cn=%s");
    assert_eq!(filled, filter(r"(&(uid=\2a\29\28uid=%d\5c2a)(member=cn=%s))"));
}

#[test]
fn matching_rules_and_patterns_are_read() {
    let (attribute, rule) = ("member".to_owned(), "1.2.840.113556.1.4.1941".to_owned());
    let nested = SearchFilter::Extensible { attribute, rule, includes_dn: false, value: b"%d".to_vec() };
    assert_eq!(filter("(member:1.2.840.113556.1.4.1941:=%d)"), nested);
    let pieces = vec![b"a".to_vec(), b"*".to_vec(), Vec::new()];
    assert_eq!(filter(r"(cn=a*\2a*)"), SearchFilter::Pattern("cn".to_owned(), pieces));
}

#[test]
fn malformed_filters_are_refused() {
    let deep = format!("{}(a=b){}", "(!".repeat(16), ")".repeat(16));
    for text in [
        "",
        "uid=%s",
        "(uid=%s",
        "(a=b))",
        "(&)",
        "(!(a=b)(c=d))",
        "(=b)",
        r"(a=\2)",
        "(:=b)",
        "(&(a=b)",
        &deep,
    ] {
        assert_eq!(SearchFilter::parse(text), None, "{text}");
    }
}

#[test]
fn the_filter_names_the_attributes_with_the_login_name() {
    let people = filter("(&(objectClass=user)(|(uid=%s)(upn=%s@example.com)))");
    let attributes = people.login_attributes();
    assert_eq!(attributes.iter().map(|one| one.name.as_str()).collect::<Vec<_>>(), ["uid", "upn"]);
    assert_eq!(attributes[1].login_in("Ann@EXAMPLE.com"), Some("Ann"));
    assert_eq!(attributes[1].login_in("ann@example.org"), None);
    assert_eq!(people.for_any_login(), filter("(&(objectClass=user)(|(uid=*)(upn=*)))"));
}
