//! The released items of `brokers`.

pub use holdall_jobs::brokers::{Tls, client};
