//! Calls that only Linux has. On other systems, which are for development only, each has a simpler substitute.

#[cfg(target_os = "linux")]
mod linux;
#[cfg(not(target_os = "linux"))]
mod portable;
#[cfg(target_os = "linux")]
mod sandbox;
#[cfg(target_os = "linux")]
mod supervisor;

#[cfg(target_os = "linux")]
use linux as system;
#[cfg(not(target_os = "linux"))]
use portable as system;
#[cfg(not(target_os = "linux"))]
use portable as sandbox;

pub use sandbox::check_sandbox;
pub(super) use sandbox::enter_sandbox;
pub use sandbox::exec_in_sandbox;
pub use sandbox::memory_file;
pub(super) use system::DIRECT_IO;
pub(super) use system::abstract_address;
pub use system::acknowledge_at_once;
pub use system::avoid_huge_pages;
pub(super) use system::direct_io_alignment;
pub use system::discard_received;
pub(super) use system::drop_from_page_cache;
pub(super) use system::forbid_core_dumps;
pub(super) use system::is_mount_root;
pub use system::open_beneath;
pub(super) use system::own_program;
pub(super) use system::preallocate;
pub(super) use system::read_from_page_cache;
pub(super) use system::set_limit;
