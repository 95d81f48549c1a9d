//! Holdall: an S3-compatible object storage server. An acknowledged write is durable.
//!
//! This package has the program, and the released interface of the library. The rest of the server is in the internal crates
//! below `crates/`, which `ARCHITECTURE.md` describes.
#![warn(missing_docs)]

mod compat;

#[doc(hidden)]
pub use compat::admin;
#[cfg(feature = "select")]
pub use compat::select;
pub use compat::{
    auth, base, brokers, config, http, iam, jobs, meta, ops, policy, s3, store, sys, tls, volume,
};
pub use holdall_core::failpoint;

// Rank 16: checks and rebuilds the volumes of a stopped server.
mod check;
// Rank 17: command line, with one file for each subcommand.
pub mod cli;
// Rank 15: moves the data of another server here.
pub mod import;
// Rank 15: starts all parts of the server in order, and stops them in reverse order.
pub mod server;
