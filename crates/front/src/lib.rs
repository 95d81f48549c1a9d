//! The front ends of Holdall: listeners, admission of requests, APIs and the console.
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
#[cfg(test)]
use holdall_core::crypto;
use holdall_core::policy;
use holdall_core::s3;
use holdall_core::sys;
use holdall_core::tls;
#[cfg(test)]
use holdall_engines::meta;
use holdall_jobs::jobs;
use holdall_service::iam;
use holdall_service::ops;
use holdall_store::recovery;
use holdall_store::store;

// Rank 13: the APIs: S3, IAM and STS, the admin calls of MinIO, and the admin API.
pub mod api;
// Rank 14: the console: a page for people, its calls, and share links.
pub mod console;
// Rank 11: admits every request: limits, authentication, audit, logs and metrics.
pub mod gateway;
// Rank 12: HTTP: the listener, and the bodies of requests and replies.
pub mod http;
