//! Holdall: an S3-compatible object storage server. An acknowledged write is durable.
//!
//! The modules are listed by rank. A module imports only modules of lower rank; `tests/tidy.rs` checks this. A request passes
//! through `http → api → gateway → ops → store → meta and volume`.

/// Released paths of items that have moved.
mod compat;
mod thumbnail;

#[doc(hidden)]
pub use crate::compat::root::*;

/// Rank 14: command line, with one file for each subcommand.
pub mod cli;

/// Rank 13: checks and rebuilds the volumes of a stopped server.
mod check;

/// Rank 12: moves the data of another server here.
pub mod import;
/// Rank 12: starts all parts of the server in order, and stops them in reverse order.
pub mod server;

/// Rank 11: the console: a page for people, its calls, and share links.
mod console;

/// Rank 10: the APIs: S3, IAM and STS, the admin calls of MinIO, and the admin API.
mod api;

/// Rank 9: HTTP: the listener, and the bodies of requests and replies.
pub mod http;

/// Rank 8: clients of message brokers, which receive event notifications.
pub mod brokers;
/// Rank 8: admits every request: limits, authentication, audit, logs and metrics.
mod gateway;

/// Rank 7: background jobs.
pub mod jobs;
/// Rank 7: S3 operations.
pub mod ops;

/// Rank 6: IAM and STS: accounts, users, roles, policies, access keys and sessions.
pub mod iam;

/// Rank 5: objects and their versions, in transactions over metadata and part files.
pub mod store;

/// Rank 4: outgoing HTTP, and the clients on it.
mod client;
/// Rank 4: metadata in RocksDB: rows, commits and listings.
pub mod meta;
/// Rank 4: part files on local disks.
pub mod volume;

/// Rank 3: authentication: signatures, session tokens and ID tokens.
pub mod auth;
/// Rank 3: authorization: evaluation of policies.
pub mod policy;
/// Rank 3: SQL queries over one object.
#[cfg(feature = "select")]
pub mod select;

/// Rank 3: TLS for the listeners, and for the clients of the admin listener.
pub mod tls;

/// Rank 2: settings, with their types and checks.
pub mod config;
/// Rank 2: encryption of stored secrets and objects.
mod crypto;
/// Rank 2: names, documents and error codes of the S3 protocol.
pub mod s3;

/// Rank 1: interfaces to the operating system: disk, clock, entropy, failpoints and metrics.
pub mod sys;

/// Rank 0: identifiers and other plain values that all modules use.
pub mod base;
