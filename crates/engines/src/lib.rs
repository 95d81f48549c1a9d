//! The storage engines of Holdall: metadata in RocksDB or PostgreSQL, and part files on volumes.
//!
//! This crate is internal. Its items can change in any release; the package `holdall` has the stable interface.

// Modules of lower crates. Every file of the workspace names a module as `crate::…`.
use holdall_core::base;
use holdall_core::config;
use holdall_core::s3;
use holdall_core::sys;
use holdall_core::tls;

// Rank 4: metadata in RocksDB: rows, commits and listings.
pub mod meta;
// Rank 4: part files on local disks.
pub mod volume;
