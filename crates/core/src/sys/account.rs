//! Users of the operating system.

use std::ffi::CStr;
use std::mem::MaybeUninit;

/// Space for the texts of one user. glibc suggests 1 KiB; directory services can have longer ones.
const ENTRY_BYTES: usize = 16 << 10;

/// Returns the name of the user of this process; `None` if it has none, as in some containers.
pub fn own_name() -> Option<String> {
    name_of(rustix::process::geteuid().as_raw())
}

/// Returns the name of the user with this id.
#[expect(unsafe_code, reason = "no dependency has this call")]
pub fn name_of(id: u32) -> Option<String> {
    let (mut entry, mut texts) = (MaybeUninit::<libc::passwd>::uninit(), vec![0; ENTRY_BYTES]);
    let mut found = std::ptr::null_mut();
    // SAFETY: the call writes only to `entry`, `found` and `texts`, whose size it gets.
    unsafe { libc::getpwuid_r(id, entry.as_mut_ptr(), texts.as_mut_ptr(), texts.len(), &raw mut found) };
    // SAFETY: `found` is null, or points to `entry`, whose name is a terminated string in `texts`.
    let name = unsafe { CStr::from_ptr(found.as_ref()?.pw_name) };
    name.to_str().ok().map(str::to_owned)
}
