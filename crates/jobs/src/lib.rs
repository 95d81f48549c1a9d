//! The background jobs of Holdall, and the clients of message brokers.
//!
//! This crate is internal. Its items can change in any release; the package `holdall` has the stable interface.

// Modules of lower crates. Every file of the workspace names a module as `crate::…`.
use holdall_core::auth;
use holdall_core::base;
use holdall_core::client;
use holdall_core::config;
use holdall_core::crypto;
use holdall_core::policy;
use holdall_core::s3;
use holdall_core::sys;
use holdall_core::tls;
use holdall_engines::meta;
#[cfg(test)]
use holdall_engines::volume;
use holdall_store::recovery;
use holdall_store::store;

// Rank 11: clients of message brokers, which receive event notifications.
pub mod brokers;
// Rank 10: background jobs.
pub mod jobs;
