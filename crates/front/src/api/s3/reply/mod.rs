//! Builds replies from the outputs of operations. There is one file for each kind of target.

pub mod access;
pub mod bucket;
pub mod configuration;
mod list;
pub mod multipart;
pub mod object;
mod read_through;
#[cfg(feature = "select")]
pub mod select;

#[cfg(test)]
mod tests;
