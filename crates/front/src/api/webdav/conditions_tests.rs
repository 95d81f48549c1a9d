//! Tests of the header `If`.

use super::lists;
use crate::ops::files::drive::conditions::StateTest;

const HEADER: &str = r#"<http://a/dav/b> (<one> [W/"tag"]) (Not <DAV:no-lock>)"#;

#[test]
fn lists_have_their_path_and_their_tests() {
    let parsed = lists(HEADER).unwrap();
    assert!(parsed.len() == 2 && parsed.iter().all(|list| list.path.is_some()));
    assert_eq!(
        parsed[0].tests,
        [(StateTest::Token("one".into()), true), (StateTest::Tag("tag".into()), true)]
    );
    assert_eq!(parsed[1].tests, [(StateTest::Token("DAV:no-lock".into()), false)]);
    for text in ["", "()", "(Not)", "(<a>", "(Not Not <a>)", "<http://a/dav/b>", "((<a>))", "a"] {
        assert!(lists(text).is_err(), "{text}");
    }
}

#[test]
fn a_damaged_header_is_at_worst_an_error_of_the_client() {
    for place in 0..HEADER.len() {
        for other in ["", "(", ")", "<", ">", "[", "]", "N", "é", "%ff", "/../"] {
            for text in
                [[&HEADER[..place], other].concat(), [&HEADER[..place], other, &HEADER[place + 1..]].concat()]
            {
                assert!(lists(&text).err().is_none_or(|error| error.code.status() < 500), "{text}");
            }
        }
    }
}
