//! The exact bytes of every record and of every variant of a stored enum.
//!
//! A released format never changes, so the expected bytes in these tests never change either. If a test
//! fails, the change damages stored data: a field or a variant was moved, inserted or removed. The
//! documentation of the parent module describes how to add one.
#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

mod buckets;
mod documents;
mod identities;
mod objects;
mod outbox;
mod system;
mod uploads;

use std::fmt::Debug;

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::*;
use crate::meta::codec;
use crate::meta::keys;
use crate::meta::tests::notation::assert_bytes;

/// Checks the bytes of a row, and that a reader gets the record back from them.
///
/// `expected` is the record without the format and the revision in front of it, in the notation of
/// [`assert_bytes`].
#[track_caller]
fn assert_row<R: Record + PartialEq + Debug>(record: &R, format: u8, expected: &str) {
    let row = codec::encode(record);
    assert_eq!(row[..9], [format, 0, 0, 0, 0, 0, 0, 0, 0], "format and revision");
    assert_bytes(&row[9..], expected);
    let read = codec::decode::<R>(&keys::system("row"), &row).unwrap();
    assert_eq!(read.record, *record);
}

/// Checks the bytes of all variants of an enum, which are given in the order of their numbers.
///
/// The list must be complete: a new variant is appended here too, so that nobody can move it later.
#[track_caller]
fn assert_variants<V: Serialize + DeserializeOwned + PartialEq + Debug>(variants: &[(V, &str)]) {
    for (number, (variant, expected)) in variants.iter().enumerate() {
        let stored = postcard::to_vec(variant).unwrap();
        assert_bytes(&stored, expected);
        assert_eq!(usize::from(stored[0]), number, "{variant:?} has another number");
        assert_eq!(postcard::from_bytes::<V>(&stored).unwrap(), *variant);
    }
    let next = [&[variants.len() as u8][..], &[0; 64]].concat();
    let missing = postcard::take_from_bytes::<V>(&next).ok().map(|(variant, _)| variant);
    assert_eq!(missing, None, "append the new variant to this test");
}

fn some(text: &str) -> Option<String> {
    Some(text.to_owned())
}

fn pair(name: &str, value: &str) -> (String, String) {
    (name.to_owned(), value.to_owned())
}
