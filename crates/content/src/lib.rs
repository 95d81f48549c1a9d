//! Reads the content of objects: SQL queries and thumbnails.
//!
//! This crate is internal. Its items can change in any release; the package `holdall` has the stable interface.

// Modules of lower crates. Every file of the workspace names a module as `crate::…`.
#[cfg(feature = "select")]
use holdall_core::base;
use holdall_core::s3;
use holdall_core::sys;

// Rank 3: SQL queries over one object.
#[cfg(feature = "select")]
pub mod select;
// Rank 3: small pictures of uploaded files.
pub mod thumbnail;
