#![allow(clippy::unwrap_used, reason = "tests")]

use std::collections::BTreeSet;

use super::*;

#[test]
fn escaped_names_stay_apart_in_row_keys_and_give_the_original_back() {
    let names = ["ann", "Ann", "ANN", "%41nn", "%61nn", "jürgen", "Jürgen", "JÜRGEN", "a b", "a/b", "a*"];
    let mut keys = BTreeSet::new();
    for name in names {
        let escaped = escape(name).unwrap();
        assert_eq!(original(&escaped), name);
        assert!(Name::new(&escaped, Name::LONG).is_none(), "IAM could create {escaped}");
        assert!(Name::existing(&escaped, Name::LONG).is_some(), "{escaped}");
        assert!(keys.insert(escaped.to_ascii_lowercase()), "{name}");
    }
}

#[test]
fn only_the_one_escaped_form_is_a_name() {
    for text in ["", "a\0b", "a\nb", &"a".repeat(256)] {
        assert_eq!(escape(text), None, "{text:?}");
    }
    for text in ["a%6En", "%zz", "%00", "%FF", "a b", "%41NN"] {
        assert_eq!(Name::existing(text, Name::LONG), None, "{text}");
    }
}
