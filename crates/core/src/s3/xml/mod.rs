//! Reads and writes XML. Only this module uses quick-xml.

pub mod namespaced;
pub mod read;
pub mod write;
