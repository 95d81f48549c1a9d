use super::*;

fn judged(tags: &[(&str, &str)]) -> Option<ErrorCode> {
    let tags = tags.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect();
    check(&tags).err().map(|error| error.code)
}

#[test]
fn tags_are_short_and_each_is_there_once() {
    assert_eq!(judged(&[("team", "storage & co")]), Some(ErrorCode::InvalidInput));
    assert_eq!(judged(&[("team", "Ångström"), ("cost center", ""), ("a:b/c", "x@y.z")]), None);
    assert_eq!(judged(&[("Team", "a"), ("team", "b")]), Some(ErrorCode::InvalidInput));
    assert_eq!(judged(&[("", "a")]), Some(ErrorCode::InvalidInput));
    assert_eq!(judged(&[("aws:x", "a")]), Some(ErrorCode::InvalidInput));
    assert_eq!(judged(&[(&"k".repeat(129), "")]), Some(ErrorCode::InvalidInput));
    assert_eq!(judged(&[("k", &"v".repeat(257))]), Some(ErrorCode::InvalidInput));
    let many: Vec<String> = (0..51).map(|number| number.to_string()).collect();
    let many: Vec<(&str, &str)> = many.iter().map(|key| (key.as_str(), "")).collect();
    assert_eq!((judged(&many[..50]), judged(&many)), (None, Some(ErrorCode::LimitExceeded)));
}
