//! The threads, the memory and the errors that the local volumes and the store share.

pub(crate) mod blocking;
pub mod budget;
mod error;
mod machine;
pub(crate) mod read_cache;
pub(crate) mod throttle;
pub(crate) mod upload_buffers;

pub use error::Error;
pub use machine::Machine;
pub use machine::Settings;
pub use throttle::Throttle;
