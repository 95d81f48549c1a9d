use super::*;

#[test]
fn only_another_version_of_the_password_is_a_change() {
    let claims = |version: Option<&str>| {
        Tags::from_iter(version.map(|text| (PASSWORD_KEY.to_owned(), text.to_owned())))
    };
    for (before, now, expected) in [
        (Some("1"), Some("2"), true),
        (Some(""), Some("2"), true),
        (Some("1"), Some("1"), false),
        (Some("1"), Some(""), false),
        (None, Some("2"), false),
    ] {
        assert_eq!(has_new_password(&claims(before), &claims(now)), expected, "{before:?} {now:?}");
    }
}
