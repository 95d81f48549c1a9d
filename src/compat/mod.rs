//! The released interface of the library: every path that a release had, for items that are in the internal crates.
//!
//! The lists are frozen. `tests/library/main.rs` checks that they keep all paths and signatures. A method or field that is
//! `#[doc(hidden)]` and in no release is public only because another internal crate needs it, and can change. The program itself
//! never uses these paths.
//!
//! A released type that the server has outgrown is a frozen copy with a conversion. It is here, or in a module `released` of an
//! internal crate if a method of a type there takes it.
#![expect(missing_docs, reason = "the items are documented where they are defined")]

mod admission;
mod client;
pub(crate) mod server;
mod settings;

pub mod admin;
pub mod auth;
pub mod base;
pub mod brokers;
pub mod config;
pub mod http;
pub mod iam;
pub mod jobs;
pub mod meta;
pub mod ops;
pub mod policy;
pub mod s3;
#[cfg(feature = "select")]
pub mod select;
pub mod store;
pub mod sys;
pub mod tls;
pub mod volume;
