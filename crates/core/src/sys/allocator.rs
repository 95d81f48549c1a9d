//! Settings of the C library's allocator, which RocksDB uses. The Rust code uses another allocator
//! (docs/internals/decisions/allocator.md).

/// Makes all threads share one arena. By default, the C library creates eight arenas per core, and memory
/// that RocksDB's threads free stays there: 100 MiB and more under load. Call this before any other thread
/// starts.
pub fn share_one_arena() {
    #[cfg(target_env = "gnu")]
    {
        // The call does not fail in practice. If it did, the process would only use more memory.
        let _ = glibc::mallopt(glibc::M_ARENA_MAX, 1);
    }
}

#[cfg(target_env = "gnu")]
mod glibc {
    use std::ffi::c_int;

    /// From `malloc.h`.
    pub(super) const M_ARENA_MAX: c_int = -8;

    #[expect(
        unsafe_code,
        reason = "no dependency declares it; it takes and returns numbers and accesses no memory of the caller"
    )]
    unsafe extern "C" {
        pub(super) safe fn mallopt(parameter: c_int, value: c_int) -> c_int;
    }
}
