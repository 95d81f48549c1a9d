//! Sends memory to a socket without copying it: the socket gets references to the pages (`vmsplice`, then `splice`).
//!
//! The kernel reads these pages long after the call has returned, and does not tell when it is done. Memory of the allocator
//! could contain another client's data by then. So only immutable pages are sent like this: [`copy_to_pages`] writes them once,
//! and they go back to the kernel, which keeps them for as long as a socket needs them.

#![cfg_attr(
    target_os = "linux",
    expect(unsafe_code, reason = "memory can only be mapped and spliced in unsafe code")
)]

#[cfg(target_os = "linux")]
mod pages;
#[cfg(not(target_os = "linux"))]
mod portable;
#[cfg(target_os = "linux")]
mod splice;

#[cfg(not(target_os = "linux"))]
use portable as pages;
#[cfg(not(target_os = "linux"))]
use portable as splice;

pub use pages::copy_to_pages;
pub use pages::is_immutable;
pub use pages::memory_bytes;
pub use splice::send;

/// Length from which a copy costs more than the additional system calls.
pub const LENGTH_MIN: usize = 64 << 10;

/// Returns whether [`send`] is faster for these bytes than a `write`.
pub fn is_worthwhile(bytes: &[u8]) -> bool {
    bytes.len() >= LENGTH_MIN && is_immutable(bytes)
}

#[cfg(all(test, target_os = "linux"))]
mod tests;
