//! Types, settings, protocols and access to the machine, on which all other parts of Holdall build.
//!
//! This crate is internal. Its items can change in any release; the package `holdall` has the stable interface.

// Rank 3: authentication: signatures, session tokens and ID tokens.
pub mod auth;
// Rank 0: identifiers and other plain values that all modules use.
pub mod base;
// Rank 4: outgoing HTTP, and the clients on it.
pub mod client;
// Rank 2: settings, with their types and checks.
pub mod config;
// Rank 2: encryption of stored secrets and objects.
pub mod crypto;
// Rank 3: authorization: evaluation of policies.
pub mod policy;
// Rank 2: names, documents and error codes of the S3 protocol.
pub mod s3;
// Rank 1: interfaces to the operating system: disk, clock, entropy, failpoints and metrics.
pub mod sys;
// Rank 3: TLS for the listeners, and for the clients of the admin listener.
pub mod tls;
