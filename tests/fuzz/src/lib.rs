//! The fuzz targets. Each one takes any bytes, panics when the code below it breaks a rule, and returns whether the input
//! got past the checks of its syntax.
//!
//! `tests/fuzz/main.rs` includes this file and runs the targets on a stable compiler. The programs in `fuzz_targets/` run
//! them with cargo-fuzz.

pub mod capture;
pub mod certificates;
pub mod chunks;
pub mod documents;
pub mod minio_disk;
pub mod pack_index;
pub mod part_file;
pub mod policy;
pub mod post_form;
pub mod signature;
#[cfg(feature = "select")]
pub mod sql;
pub mod values;

use std::str::from_utf8;

// These two need private items, so they are beside their parsers.
pub use holdall_core::client::ldap::fuzzing as ldap;
pub use holdall_front::api::webdav::fuzzing as webdav;

/// Splits the first line off.
fn split_line(input: &[u8]) -> Option<(&str, &[u8])> {
    let end = input.iter().position(|byte| *byte == b'\n')?;
    Some((from_utf8(&input[..end]).ok()?, &input[end + 1..]))
}
