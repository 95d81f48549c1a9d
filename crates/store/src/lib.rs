//! Objects and their versions, in transactions over metadata and part files.
//!
//! This crate is internal. Its items can change in any release; the package `holdall` has the stable interface.

// Modules of lower crates. Every file of the workspace names a module as `crate::…`.
use holdall_core::auth;
use holdall_core::base;
use holdall_core::client;
use holdall_core::config;
use holdall_core::crypto;
use holdall_core::s3;
use holdall_core::sys;
use holdall_engines::meta;
use holdall_engines::volume;

// Rank 6: the local volumes of one machine.
mod local;
// Rank 8: backups, the standby, migrations and restores.
pub mod recovery;
// Rank 5: threads, memory and errors.
mod resources;
// Rank 7: objects and their versions, in transactions over metadata and part files.
pub mod store;
