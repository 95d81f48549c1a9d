#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;

#[test]
fn an_object_without_a_usable_etag_still_exists() {
    let check = |if_match: Option<&str>, if_none_match: Option<&str>| {
        let text = |text: Option<&str>| text.map(str::to_owned);
        let conditions = WriteConditions { if_match: text(if_match), if_none_match: text(if_none_match) };
        let key = ObjectKey::new("key").unwrap();
        check_write_conditions(&conditions, &key, None, Some(&UNKNOWN_ETAG)).map_err(|error| error.code)
    };
    assert_eq!(check(None, Some("*")), Err(ErrorCode::PreconditionFailed));
    assert_eq!(check(Some("\"0123456789abcdef0123456789abcdef\""), None), Err(ErrorCode::PreconditionFailed));
    assert_eq!(check(Some("*"), None), Ok(()));
}
