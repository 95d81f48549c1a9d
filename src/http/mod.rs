//! HTTP on actix-web: the listener, the guard of its connections, and the bodies of requests and replies.
//!
//! Invariants:
//! - The guard reads every byte before actix does, and limits the time for head and body.
//! - A body is accepted only if it is complete and matches its expected digests.
//!
//! `api` and `console` give the listener their applications. This module knows no routes and no operations.

pub mod body;
pub mod client;
pub mod guard;
pub mod limits;
pub mod query;
pub mod rate_limit;
pub mod read_marks;
pub mod reply;
pub mod request;
pub mod request_log;
pub mod server;
pub mod server_access_log;
pub mod signed_host;

#[doc(hidden)]
pub use crate::compat::http::*;
