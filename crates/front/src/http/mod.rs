//! HTTP on actix-web: the listener, the guard of its connections, and the bodies of requests and replies.
//!
//! Invariants:
//! - The guard reads every byte before actix does, and limits the time for head and body.
//! - A body is accepted only if it is complete and matches its expected digests.
//!
//! `api` and `console` give the listener their applications. This module knows no routes and no operations.

pub mod body;
pub(crate) mod exchange;
pub mod guard;
pub mod head;
pub mod limits;
mod released;
pub mod reply;
pub mod server;
