//! The released items of `sys`.

pub mod allocator {
    pub use holdall_core::sys::allocator::share_one_arena;
}

pub mod clock {
    pub use holdall_core::sys::clock::{Clock, ManualClock, SystemClock, is_synchronized};
}

pub mod disk {
    pub use holdall_core::sys::disk::{
        ALIGNMENT, Disk, DiskFile, FileLock, FileStat, FileSystem, Lasts, LogFile, NewFile, RealDisk,
        SimDisk, Space, check_writable, create_private_file, is_on_root, is_readable_by_others, mode_of,
        read_file, read_private_file, read_text_file, remove_tree, replace_file, replace_private_file,
    };
}

pub mod entropy {
    pub use holdall_core::sys::entropy::{Entropy, SeededEntropy, SystemEntropy, random_text};
}

pub mod failpoint {
    pub use holdall_core::sys::failpoint::failpoint;
    #[cfg(feature = "failpoints")]
    pub use holdall_core::sys::failpoint::{Action, hit, hit_fallible, set};
}

pub mod machine {
    pub use holdall_core::sys::machine::{
        Machine, Usage, file_system_of, keep_files_private, open_files_limit, raise_open_files,
    };
}

pub mod metrics {
    pub use holdall_core::sys::metrics::{EventTargetFigures, Metrics, VolumeFigures};
}

pub mod network {
    pub use holdall_core::sys::network::listening;
}

pub mod rados {
    pub use holdall_core::sys::rados::{Pool, Rados};
}

pub mod service_manager {
    pub use holdall_core::sys::service_manager::ServiceManager;
}

#[cfg(debug_assertions)]
pub mod source_tree {
    pub use holdall_core::sys::source_tree::read;
}

pub mod token_bucket {
    pub use holdall_core::sys::token_bucket::{Rate, TokenBucket};
}

pub mod trace {
    pub use holdall_core::sys::trace::{
        CallerTrace, Entered, RequestScope, RequestTrace, Span, current, span,
    };
}

pub mod zero_copy {
    pub use holdall_core::sys::zero_copy::{
        LENGTH_MIN, copy_to_pages, is_immutable, is_worthwhile, memory_bytes, send,
    };
}
