//! Pooled, aligned buffers. Direct I/O needs the alignment, and allocating a new megabyte costs as much as
//! writing it.

use std::sync::Arc;

use parking_lot::Mutex;

use crate::sys::disk::ALIGNMENT;

/// Payload bytes of one pooled buffer. This is large enough for the full speed of a disk, and small enough
/// for three buffers per upload.
pub const BUFFER_BYTES: usize = 512 << 10;

/// Buffer that begins at an aligned address.
pub struct AlignedBuffer {
    /// Allocation that is larger than `capacity`, so that an aligned range of `capacity` bytes is always
    /// inside.
    memory: Box<[u8]>,
    start: usize,
    length: usize,
    capacity: usize,
    home: Option<Arc<BufferPool>>,
}

impl AlignedBuffer {
    /// Creates an empty buffer for `capacity` bytes, rounded up to the alignment.
    pub fn with_capacity(capacity: usize) -> Self {
        let capacity = capacity.next_multiple_of(ALIGNMENT);
        let memory = vec![0; capacity + ALIGNMENT].into_boxed_slice();
        let start = memory.as_ptr().align_offset(ALIGNMENT).min(ALIGNMENT);
        Self { memory, start, length: 0, capacity, home: None }
    }

    /// Appends as much of `bytes` as fits. Returns the number of appended bytes.
    pub fn fill_from(&mut self, bytes: &[u8]) -> usize {
        let taken = bytes.len().min(self.capacity - self.length);
        let at = self.start + self.length;
        self.memory[at..at + taken].copy_from_slice(&bytes[..taken]);
        self.length += taken;
        taken
    }

    /// Appends `length` bytes, or fewer if the buffer is too small, and returns them to be overwritten.
    pub fn extend(&mut self, length: usize) -> &mut [u8] {
        let at = self.start + self.length;
        self.length = (self.length + length).min(self.capacity);
        &mut self.memory[at..self.start + self.length]
    }

    /// Shortens the contents to at most `length` bytes.
    pub fn truncate(&mut self, length: usize) {
        self.length = self.length.min(length);
    }

    /// Returns whether the buffer is full.
    pub const fn is_full(&self) -> bool {
        self.length == self.capacity
    }

    /// Returns the contents.
    pub fn bytes(&self) -> &[u8] {
        &self.memory[self.start..self.start + self.length]
    }

    /// Returns the contents, to be changed in place.
    pub fn bytes_mut(&mut self) -> &mut [u8] {
        &mut self.memory[self.start..self.start + self.length]
    }

    /// Returns the contents, padded with old bytes up to the alignment.
    pub fn padded(&self) -> &[u8] {
        &self.memory[self.start..self.start + self.length.next_multiple_of(ALIGNMENT)]
    }
}

impl AsRef<[u8]> for AlignedBuffer {
    fn as_ref(&self) -> &[u8] {
        self.bytes()
    }
}

/// Pool of buffers of one size, which are allocated on first use. The last returned buffer is used first,
/// because it may still be in the CPU cache.
pub struct BufferPool {
    free: Mutex<Vec<AlignedBuffer>>,
    buffer_bytes: usize,
    keep: usize,
}

impl BufferPool {
    /// Creates a pool of buffers for `buffer_bytes` that keeps up to `keep` returned ones.
    pub fn new(buffer_bytes: usize, keep: usize) -> Arc<Self> {
        Arc::new(Self { free: Mutex::default(), buffer_bytes, keep })
    }

    /// Returns an empty buffer, which goes back to the pool when it is dropped.
    pub fn take(self: &Arc<Self>) -> AlignedBuffer {
        let returned = self.free.lock().pop();
        let mut buffer = returned.unwrap_or_else(|| AlignedBuffer::with_capacity(self.buffer_bytes));
        buffer.length = 0;
        buffer.home = Some(Arc::clone(self));
        buffer
    }

    /// Returns an empty buffer for `length` bytes. It is from the pool if these bytes fill more than half of it.
    #[doc(hidden)]
    pub fn take_for(self: &Arc<Self>, length: usize) -> AlignedBuffer {
        if self.suits(length) { self.take() } else { AlignedBuffer::with_capacity(length) }
    }

    /// Returns whether `length` bytes fit into a buffer of the pool, and fill more than half of it.
    #[doc(hidden)]
    pub const fn suits(&self, length: usize) -> bool {
        self.buffer_bytes / 2 < length && length <= self.buffer_bytes
    }
}

impl Drop for AlignedBuffer {
    fn drop(&mut self) {
        let Some(home) = self.home.take() else { return };
        let mut free = home.free.lock();
        if free.len() < home.keep {
            let memory = std::mem::take(&mut self.memory);
            free.push(Self { memory, start: self.start, length: 0, capacity: self.capacity, home: None });
        }
    }
}
