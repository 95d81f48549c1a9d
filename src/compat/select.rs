//! The released items of `select`.

pub use holdall_content::select::{Error, MessageSink, Request, STACK_BYTES, Source, run};

pub mod message {
    pub use holdall_content::select::message::{end, error, keep_alive, progress, records, stats};
}
