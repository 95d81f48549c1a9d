//! Servers and clients for the tests.

pub mod client;
pub mod process;
pub mod raw;
pub mod relay;
pub mod server;
pub mod stopped_time;
