//! Tests of the complete server through its APIs, in one binary. The harness starts servers, and the folders
//! correspond to those in `src/`.
#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

mod access;
mod admin;
mod archive;
mod check;
mod clouds;
mod encryption;
mod harness;
mod identity;
mod import;
mod limits_page;
mod mail;
mod mounts;
mod old_server;
#[allow(clippy::disallowed_methods, reason = "the certificates of these tests are files")]
mod outgoing;
mod part_store;
mod previews;
mod released;
mod replication;
#[path = "../rig/mod.rs"]
#[allow(clippy::disallowed_methods, reason = "the test rig simulates a disk that loses files")]
mod rig;
mod security;
#[cfg(feature = "select")]
mod select;
#[allow(clippy::disallowed_methods, reason = "the certificates of these tests are files")]
mod tls;
mod traces;
mod website;
mod wire;
