//! Pages that are written once. All are in one range of addresses, so an address shows whether bytes are immutable, and the
//! process needs only two of the mappings that the kernel allows it.

use std::ffi::c_void;
use std::ptr;
use std::sync::OnceLock;

use bytes::Bytes;
use parking_lot::Mutex;
use rustix::mm::Advice;
use rustix::mm::MapFlags;
use rustix::mm::MprotectFlags;
use rustix::mm::ProtFlags;
use rustix::mm::madvise;
use rustix::mm::mmap_anonymous;
use rustix::mm::mprotect;
use rustix::process::Resource;
use rustix::process::getrlimit;

/// Size of a slot, a multiple of every page size. Only the pages that are written use memory.
pub(super) const SLOT_BYTES: usize = 256 << 10;

/// Size of the range of addresses.
const ARENA_BYTES: u64 = 64 << 30;

/// `None` if the addresses cannot be reserved.
static ARENA: OnceLock<Option<Arena>> = OnceLock::new();

struct Arena {
    addresses: std::ops::Range<usize>,
    slots: Mutex<Slots>,
}

struct Slots {
    /// Addresses of slots that were used before. They have no pages.
    free: Vec<usize>,
    /// Address of the first slot that was never used. From here on, the range is not accessible.
    unused: usize,
}

/// A slot with content.
struct Slot {
    arena: &'static Arena,
    address: usize,
    length: usize,
}

/// Copies up to 256 KiB to immutable pages. Returns `None` if the system provides none.
pub fn copy_to_pages(bytes: &[u8]) -> Option<Bytes> {
    let arena = ARENA.get_or_init(Arena::reserve).as_ref().filter(|_| bytes.len() <= SLOT_BYTES)?;
    let slot = Slot { arena, address: arena.take_slot()?, length: bytes.len() };
    // SAFETY: the slot is writable and long enough, and nothing else refers to it.
    unsafe {
        // This only saves a fault for each page. Linux has it since 5.14.
        let _ = madvise(pointer(slot.address), slot.length, Advice::LinuxPopulateWrite);
        ptr::copy_nonoverlapping(bytes.as_ptr(), pointer(slot.address).cast(), slot.length);
    }
    Some(Bytes::from_owner(slot))
}

/// Returns whether the bytes are part of a result of [`copy_to_pages`].
pub fn is_immutable(bytes: &[u8]) -> bool {
    matches!(ARENA.get(), Some(Some(arena)) if arena.addresses.contains(&bytes.as_ptr().addr()))
}

/// Returns the memory that these bytes use. Immutable pages are not shared with other bytes.
pub fn memory_bytes(bytes: &[u8]) -> usize {
    bytes.len().next_multiple_of(if is_immutable(bytes) { rustix::param::page_size() } else { 1 })
}

const fn pointer(address: usize) -> *mut c_void {
    ptr::with_exposed_provenance_mut(address)
}

impl Arena {
    fn reserve() -> Option<Self> {
        // If addresses are limited, the allocator needs them.
        let length =
            usize::try_from(ARENA_BYTES).ok().filter(|_| getrlimit(Resource::As).current.is_none())?;
        let flags = MapFlags::PRIVATE | MapFlags::NORESERVE;
        // SAFETY: the kernel chooses addresses that are not in use, and the advice changes no content.
        let start = unsafe {
            let start = mmap_anonymous(ptr::null_mut(), length, ProtFlags::empty(), flags).ok()?;
            // A huge page would keep the memory of its free slots. The call fails if the kernel has no such pages.
            let _ = madvise(start, length, Advice::LinuxNoHugepage);
            start.expose_provenance()
        };
        Some(Self {
            addresses: start..start + length,
            slots: Mutex::new(Slots { free: Vec::new(), unused: start }),
        })
    }

    /// Returns the address of a writable slot without pages.
    fn take_slot(&self) -> Option<usize> {
        let mut slots = self.slots.lock();
        if let Some(address) = slots.free.pop() {
            return Some(address);
        }
        let address = Some(slots.unused).filter(|address| self.addresses.contains(address))?;
        // SAFETY: the slot is inside the mapping, and nothing refers to it.
        unsafe { mprotect(pointer(address), SLOT_BYTES, MprotectFlags::READ | MprotectFlags::WRITE) }.ok()?;
        slots.unused += SLOT_BYTES;
        Some(address)
    }
}

impl AsRef<[u8]> for Slot {
    fn as_ref(&self) -> &[u8] {
        // SAFETY: `copy_to_pages` has written these bytes, and they do not change before the slot is dropped.
        unsafe { std::slice::from_raw_parts(pointer(self.address).cast(), self.length) }
    }
}

impl Drop for Slot {
    /// Gives up the pages. The next user of the slot gets new ones, and sockets keep the old ones.
    fn drop(&mut self) {
        // SAFETY: no reference to the bytes is left.
        let released = unsafe { madvise(pointer(self.address), SLOT_BYTES, Advice::LinuxDontNeed) };
        // A slot that still has its pages must never be written again.
        if released.is_ok() {
            self.arena.slots.lock().free.push(self.address);
        }
    }
}
