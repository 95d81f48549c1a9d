//! Outgoing connections: one HTTP layer, and the clients on it.

pub(crate) mod http;
pub(crate) mod message;
pub(crate) mod s3;
pub(crate) mod storage;
pub(crate) mod trace_transport;
