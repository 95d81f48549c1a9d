//! The operations of S3 and IAM, and the file layer on them.
//!
//! This crate is internal. Its items can change in any release; the package `holdall` has the stable interface.

// Modules of lower crates. Every file of the workspace names a module as `crate::…`.
#[cfg(feature = "select")]
use holdall_content::select;
use holdall_content::thumbnail;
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
use holdall_store::recovery;
use holdall_store::store;

// Rank 9: IAM and STS: accounts, users, roles, policies, access keys and sessions.
pub mod iam;
// Rank 10: S3 operations.
pub mod ops;
