//! Memory for the bodies of uploads and repairs: buffers of one size, which are reused. All uploads together never use more
//! than their budget.

use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering;
use std::task::Poll;
use std::time::Duration;

use bytes::Bytes;
use tokio::sync::OwnedSemaphorePermit;
use tokio::sync::Semaphore;

use crate::resources::Error;
use crate::resources::budget::Budget;
use crate::resources::budget::BudgetLimits;
use crate::sys::timer::timeout;
use crate::volume;
use crate::volume::BufferPool;

/// Longest time that a job waits for a buffer.
const JOB_WAIT_MAX: Duration = Duration::from_secs(10);

/// Limits of the uploads that wait for their first buffer. Only a few of them compete with the uploads that have begun, so those end
/// first. The others have read nothing and opened no file.
const NEW_UPLOADS: BudgetLimits =
    BudgetLimits { total: 16, share: 4, requests: usize::MAX, wait: Duration::from_secs(30), refusal: "" };

/// Buffers of all uploads and repairs.
pub(crate) struct UploadBuffers {
    pool: Arc<BufferPool>,
    /// One permit for each buffer that uploads can use.
    permits: Arc<Semaphore>,
    new_uploads: Budget,
    count: AtomicUsize,
}

impl UploadBuffers {
    /// Creates buffers that use this much memory.
    pub(crate) fn new(memory_bytes: usize) -> Self {
        let count = (memory_bytes / volume::BUFFER_BYTES).max(4);
        Self {
            pool: BufferPool::new(volume::BUFFER_BYTES, count),
            permits: Arc::new(Semaphore::new(count)),
            new_uploads: Budget::new(NEW_UPLOADS),
            count: count.into(),
        }
    }

    /// Returns whether all buffers are in use.
    pub(crate) fn are_scarce(&self) -> bool {
        self.permits.available_permits() == 0
    }

    /// Returns whether more than half of the buffers are free, so that an upload can use more than it needs.
    pub(crate) fn are_plentiful(&self) -> bool {
        self.permits.available_permits() > self.count.load(Ordering::Relaxed) / 2
    }

    /// Leaves half of the memory to the parity of short cells, which is not counted. An upload holds it until its stripe is written.
    pub(crate) fn leave_room_for_parity(&self) {
        let left = self.permits.forget_permits(self.count.load(Ordering::Relaxed) / 2);
        self.count.fetch_sub(left, Ordering::Relaxed);
    }

    /// Lends the memory of some buffers for any length of time, but only while they are plentiful.
    pub(crate) fn borrow(&self, buffers: usize) -> Option<OwnedSemaphorePermit> {
        let is_spare = self.permits.available_permits() > self.count.load(Ordering::Relaxed) / 2 + buffers;
        is_spare.then(|| Arc::clone(&self.permits).try_acquire_many_owned(buffers as u32).ok())?
    }

    /// Returns the pool of the buffers.
    pub(crate) fn pool(&self) -> Arc<BufferPool> {
        Arc::clone(&self.pool)
    }

    /// Returns the first buffer for an upload of `holder`. If all are in use, the holders get theirs in turn. Returns
    /// [`Error::Overloaded`] at once if earlier uploads already wait for too long.
    pub(crate) async fn take_first(&self, holder: &str) -> Result<Buffer, Error> {
        if let Some(free) = self.try_take() {
            return Ok(free);
        }
        let _turn = self.new_uploads.enqueue(holder).await.map_err(|_| Error::Overloaded)?;
        self.take_next().await
    }

    /// Returns a buffer for a job, or [`Error::Overloaded`] after [`JOB_WAIT_MAX`].
    pub(crate) async fn take(&self) -> Result<Buffer, Error> {
        timeout(JOB_WAIT_MAX, self.take_next()).await.map_err(|_| Error::Overloaded)?
    }

    /// Waits for a buffer for an upload that has begun. The wait ends, because slow clients and hanging volumes must give theirs back. The caller must hold no
    /// other buffer, even if one was free a moment ago.
    pub(crate) async fn take_next(&self) -> Result<Buffer, Error> {
        let permit = Arc::clone(&self.permits).acquire_owned().await;
        let permit = permit.map_err(|_| Error::internal("buffer", "the buffers are gone"))?;
        Ok(Buffer { memory: self.pool.take(), permit })
    }

    /// Returns a buffer for an upload if one is free now.
    pub(crate) fn try_take(&self) -> Option<Buffer> {
        let permit = Arc::clone(&self.permits).try_acquire_owned().ok()?;
        Some(Buffer { memory: self.pool.take(), permit })
    }

    /// Returns a buffer for a repair. It does not wait, and is not part of the budget of uploads.
    pub(crate) fn take_for_repair(&self) -> volume::AlignedBuffer {
        self.pool.take()
    }

    /// Returns the number of free buffers.
    #[cfg(test)]
    pub(crate) fn free(&self) -> usize {
        self.permits.available_permits()
    }

    /// Takes all buffers except `left`, as other uploads would.
    #[cfg(test)]
    pub(crate) fn hold_all_but(&self, left: usize) -> Option<OwnedSemaphorePermit> {
        let count = self.permits.available_permits() - left;
        Arc::clone(&self.permits).try_acquire_many_owned(count as u32).ok()
    }
}

/// Pooled buffer that an upload fills. It owns a part of the memory budget of all uploads.
pub(crate) struct Buffer {
    memory: volume::AlignedBuffer,
    permit: OwnedSemaphorePermit,
}

impl Buffer {
    /// Appends as many of the bytes as fit. Returns their number.
    pub(crate) fn fill_from(&mut self, bytes: &[u8]) -> usize {
        self.memory.fill_from(bytes)
    }

    /// Lets `read` fill the free part of the buffer. It returns the number of bytes that it has written.
    pub(crate) fn fill_with<E>(
        &mut self,
        read: impl FnOnce(&mut [u8]) -> Poll<Option<Result<usize, E>>>,
    ) -> Poll<Option<Result<usize, E>>> {
        let length = self.memory.bytes().len();
        let read = read(self.memory.extend(volume::BUFFER_BYTES));
        let added = if let Poll::Ready(Some(Ok(added))) = &read { *added } else { 0 };
        self.memory.truncate(length + added);
        read
    }

    pub(crate) fn is_full(&self) -> bool {
        self.memory.is_full()
    }

    pub(crate) fn bytes(&self) -> &[u8] {
        self.memory.bytes()
    }

    /// Shortens the content to a multiple of `unit` bytes, and returns the bytes after it. `unit` must be a
    /// multiple of the alignment.
    pub(crate) fn split_rest(&mut self, unit: usize) -> Vec<u8> {
        let bytes = self.memory.bytes();
        let whole = bytes.len() - bytes.len() % unit;
        let rest = bytes[whole..].to_vec();
        self.memory.truncate(whole);
        rest
    }

    /// Returns the complete buffer, so that several threads can use it.
    pub(crate) fn share(self) -> SharedBuffer {
        SharedBuffer { memory: Arc::new(self.memory), permit: Arc::new(self.permit) }
    }
}

/// Complete buffer that is hashed and written. Its part of the budget is released when the upload no longer
/// waits for it. A write that hangs in the kernel still uses the memory, but does not prevent other uploads.
/// So a volume that hangs uses one buffer for each of its threads in addition to the budget, and no more.
#[derive(Clone)]
pub(crate) struct SharedBuffer {
    memory: Arc<volume::AlignedBuffer>,
    permit: Arc<OwnedSemaphorePermit>,
}

impl SharedBuffer {
    pub(crate) fn len(&self) -> usize {
        self.memory.bytes().len()
    }

    pub(crate) fn bytes(&self) -> &[u8] {
        self.memory.bytes()
    }

    /// Returns the bytes for a change in place, or `None` while another thread uses them.
    pub(crate) fn bytes_mut(&mut self) -> Option<&mut [u8]> {
        Arc::get_mut(&mut self.memory).map(volume::AlignedBuffer::bytes_mut)
    }

    /// Empties the buffer so that it can be filled again. Returns `None` while another thread uses it.
    pub(crate) fn into_empty(self) -> Option<Buffer> {
        let (mut memory, permit) = (Arc::into_inner(self.memory)?, Arc::into_inner(self.permit)?);
        memory.truncate(0);
        Some(Buffer { memory, permit })
    }

    /// Returns the memory and its part of the budget, for a write that may hang longer than the upload waits.
    pub(crate) fn into_parts(self) -> (Arc<volume::AlignedBuffer>, Arc<OwnedSemaphorePermit>) {
        (self.memory, self.permit)
    }

    /// Returns the bytes without copying them.
    pub(crate) fn to_bytes(&self) -> Bytes {
        Bytes::from_owner(self.clone())
    }
}

impl AsRef<[u8]> for SharedBuffer {
    fn as_ref(&self) -> &[u8] {
        self.bytes()
    }
}
