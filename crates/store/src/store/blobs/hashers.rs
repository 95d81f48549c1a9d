//! Threads that calculate digests. The MD5 digests of several bodies in parallel take a fraction of the time that they take
//! one after the other ([`super::md5`]). So each thread processes the buffers of many uploads in parallel, one piece of each
//! at a time, and buffers wait for each other: until every upload has one, there are enough of them, or an upload needs its
//! result. That takes little time, because an upload receives and writes its next buffers in the meantime.

use std::collections::VecDeque;
use std::sync::Arc;

use bytes::Buf as _;
use bytes::Bytes;
use parking_lot::Mutex;
use tokio::sync::oneshot;

use super::digest;
use super::digest::BodyHasher;
use super::hash_backlog::Backlog;
use crate::resources::blocking::QUEUED_TASKS_MAX;
use crate::resources::blocking::ThreadPool;
use crate::store::Error;

/// Maximum number of buffers that a thread processes in parallel: the number of lanes in the widest vector.
const PARALLEL_BUFFERS: usize = 16;

/// Number of buffers that no longer wait for others, and for which a further thread starts. With more in one thread, each body
/// would become slower.
const ENOUGH_BUFFERS: usize = 8;

/// Number of bytes of each buffer that a thread processes before it looks for new buffers. They are few enough to stay in
/// the core's cache while all digests read them, and few enough that new buffers do not wait long.
const PIECE_BYTES: usize = 32 << 10;

/// Thread pool for digests.
pub(in crate::store) struct Hashers {
    inner: Arc<Inner>,
}

struct Inner {
    pool: ThreadPool,
    queue: Arc<Mutex<Queue>>,
}

/// Buffers that wait, and the work of the threads.
#[derive(Default)]
struct Queue {
    waiting: VecDeque<HashTask>,
    /// Number of buffers that threads are processing.
    in_progress: usize,
    /// Number of threads that process buffers.
    threads: usize,
    /// `true` if the pool has a request for a further thread.
    is_thread_requested: bool,
    /// Number of uploads that use buffers.
    uploads: usize,
    /// Number of uploads that buffers wait for. An upload that has ended counts until a buffer can no longer wait, because its
    /// client often begins the next one.
    expected_uploads: usize,
    /// `true` if the current buffers must not wait for others, because an upload needs their memory.
    is_flushing: bool,
}

impl Queue {
    fn needs_thread(&self) -> bool {
        self.waiting.len() + self.in_progress > self.threads * ENOUGH_BUFFERS
            && self.is_worthwhile(self.waiting.iter())
    }

    /// Returns whether the pool must be asked for a thread. While all its threads are busy, further requests would fill its queue.
    fn request_thread(&mut self) -> bool {
        let is_new = self.needs_thread() && (!self.is_thread_requested || self.threads == 0);
        self.is_thread_requested |= is_new;
        is_new
    }

    /// Returns whether these buffers should be processed now, and not wait for others.
    fn is_worthwhile<'a>(&self, mut tasks: impl ExactSizeIterator<Item = &'a HashTask>) -> bool {
        let count = tasks.len();
        let is_enough = count >= self.expected_uploads.min(ENOUGH_BUFFERS);
        count > 0 && (is_enough || self.is_flushing || tasks.any(HashTask::is_needed))
    }
}

/// Buffer of a body, with the digests that it must be added to.
struct HashTask {
    hasher: Box<BodyHasher>,
    /// Bytes that are not added yet.
    bytes: Bytes,
    done: oneshot::Sender<Box<BodyHasher>>,
    backlog: CloseOnDrop,
}

/// Closes a backlog when its task ends, so that the upload does not wait for room after a panic.
#[derive(Default)]
struct CloseOnDrop(Arc<Backlog>);

impl Drop for CloseOnDrop {
    fn drop(&mut self) {
        self.0.close();
    }
}

impl HashTask {
    fn is_needed(&self) -> bool {
        self.backlog.0.is_urgent()
    }

    /// Returns the digests and the next piece to add to them.
    fn next_piece(&mut self) -> (&mut BodyHasher, &[u8]) {
        (&mut *self.hasher, &self.bytes[..self.bytes.len().min(PIECE_BYTES)])
    }

    /// Skips the piece that was added. Returns whether it was the last one.
    fn advance(&mut self) -> bool {
        self.bytes.advance(self.bytes.len().min(PIECE_BYTES));
        if !self.bytes.is_empty() {
            return false;
        }
        self.backlog.0.pop().map(|next| self.bytes = next).is_none()
    }

    /// Returns the digests to the upload.
    fn finish(self) {
        let Self { hasher, bytes, done, .. } = self;
        // The upload may encrypt the buffer in place, so it must be the only user of the buffer when it continues.
        drop(bytes);
        // Sending fails if the upload was cancelled.
        let _ = done.send(hasher);
    }
}

impl Hashers {
    /// Creates a pool of up to `threads` threads. Each is started when it is needed.
    pub(in crate::store) fn new(threads: usize) -> Self {
        Self { inner: Arc::new(Inner { pool: ThreadPool::new("digest", threads), queue: Arc::default() }) }
    }

    /// Counts an upload, whose buffers the others should wait for, until the result is dropped.
    pub(in crate::store) fn enter(&self) -> UploadGuard {
        let mut queue = self.inner.queue.lock();
        queue.uploads += 1;
        queue.expected_uploads = queue.expected_uploads.max(queue.uploads);
        UploadGuard(Arc::clone(&self.inner))
    }

    /// Starts adding the bytes to the digests. The result contains the digests again.
    ///
    /// # Errors
    /// Too many buffers are waiting.
    pub(in crate::store) fn start(
        &self,
        hasher: Box<BodyHasher>,
        bytes: Bytes,
    ) -> Result<PendingDigests, Error> {
        let (done, answer) = oneshot::channel();
        let backlog = Arc::<Backlog>::default();
        let task = HashTask { hasher, bytes, done, backlog: CloseOnDrop(Arc::clone(&backlog)) };
        {
            let mut queue = self.inner.queue.lock();
            if queue.waiting.len() >= QUEUED_TASKS_MAX {
                return Err(Error::Overloaded);
            }
            queue.waiting.push_back(task);
        }
        self.inner.start_thread_if_needed()?;
        Ok(PendingDigests { answer, backlog, is_finished: false, hashers: Arc::clone(&self.inner) })
    }

    /// Processes all buffers now, because an upload waits for their memory.
    pub(in crate::store) fn flush(&self) -> Result<(), Error> {
        {
            let mut queue = self.inner.queue.lock();
            queue.is_flushing = !queue.waiting.is_empty() || queue.in_progress > 0;
        }
        self.inner.start_thread_if_needed()
    }
}

impl Inner {
    fn start_thread_if_needed(&self) -> Result<(), Error> {
        if self.queue.lock().request_thread() {
            let queue = Arc::clone(&self.queue);
            drop(self.pool.start(move || run_tasks(&queue))?);
        }
        Ok(())
    }
}

/// Upload that other uploads wait for, so that their buffers are processed together.
pub(in crate::store) struct UploadGuard(Arc<Inner>);

impl Drop for UploadGuard {
    fn drop(&mut self) {
        self.0.queue.lock().uploads -= 1;
    }
}

/// Digests to which a buffer is being added.
pub(in crate::store) struct PendingDigests {
    answer: oneshot::Receiver<Box<BodyHasher>>,
    backlog: Arc<Backlog>,
    is_finished: bool,
    hashers: Arc<Inner>,
}

impl PendingDigests {
    /// Adds the next bytes of the body. Returns `false` if it is too late, because all previous bytes are in the digests.
    pub(in crate::store) async fn append(&self, bytes: Bytes) -> Result<bool, Error> {
        let is_added = self.backlog.push(bytes).await;
        self.hashers.start_thread_if_needed()?;
        Ok(is_added)
    }

    /// Waits for the digests. From now on, the buffer no longer waits for others.
    pub(in crate::store) async fn finish(mut self) -> Result<Box<BodyHasher>, Error> {
        self.backlog.set_awaited();
        self.hashers.start_thread_if_needed()?;
        let answer = (&mut self.answer).await;
        self.is_finished = true;
        answer.map_err(|_| Error::internal("digest", "the task ended without a result"))
    }
}

impl Drop for PendingDigests {
    /// Removes the buffer of a cancelled upload from the queue, where nobody would need it any more.
    fn drop(&mut self) {
        if self.is_finished {
            return;
        }
        self.answer.close();
        self.backlog.close();
        // A thread that has the task must end it, and not put it back.
        self.backlog.set_awaited();
        let mut queue = self.hashers.queue.lock();
        let waiting = std::mem::take(&mut queue.waiting);
        let (cancelled, waiting): (VecDeque<_>, VecDeque<_>) =
            waiting.into_iter().partition(|task| task.done.is_closed());
        queue.waiting = waiting;
        // The memory is freed after the lock is released.
        drop(queue);
        drop(cancelled);
    }
}

/// Processes buffers until the rest can wait, or other threads can do it.
fn run_tasks(queue: &Mutex<Queue>) {
    queue.lock().is_thread_requested = false;
    // A buffer that arrives while the last thread stops is noticed here.
    while let Some(mut worker) = Worker::new(queue) {
        while worker.take_tasks() {
            digest::update_many(&mut worker.tasks, HashTask::next_piece);
            worker.tasks.extract_if(.., HashTask::advance).for_each(HashTask::finish);
        }
    }
}

/// Thread that processes buffers. It is counted until it is dropped, also after a panic.
struct Worker<'a> {
    queue: &'a Mutex<Queue>,
    tasks: Vec<HashTask>,
    /// Number of tasks that the queue counts for this thread.
    counted: usize,
}

impl<'a> Worker<'a> {
    /// Returns `None` if no further thread is needed.
    fn new(queue: &'a Mutex<Queue>) -> Option<Self> {
        let mut state = queue.lock();
        state.needs_thread().then(|| {
            state.threads += 1;
            Self { queue, tasks: Vec::with_capacity(PARALLEL_BUFFERS), counted: 0 }
        })
    }

    /// Chooses the buffers for the next piece. Returns `false` if there are none, or if all of them should wait for others.
    fn take_tasks(&mut self) -> bool {
        let mut state = self.queue.lock();
        let share = (state.waiting.len() + state.in_progress).div_ceil(state.threads);
        // A task can last as long as its body. So it goes behind the waiting ones, which would otherwise get no lane.
        state.waiting.extend(self.tasks.drain(..));
        let taken = state.waiting.len().min(share.clamp(ENOUGH_BUFFERS, PARALLEL_BUFFERS));
        self.tasks.extend(state.waiting.drain(..taken));
        let is_worthwhile = state.is_worthwhile(self.tasks.iter());
        if !is_worthwhile {
            state.waiting.extend(self.tasks.drain(..));
        } else if self.tasks.len() < state.expected_uploads {
            state.expected_uploads = state.uploads;
        }
        state.in_progress = state.in_progress + self.tasks.len() - self.counted;
        self.counted = self.tasks.len();
        state.is_flushing &= state.in_progress > 0 || !state.waiting.is_empty();
        is_worthwhile
    }
}

impl Drop for Worker<'_> {
    fn drop(&mut self) {
        let mut state = self.queue.lock();
        state.threads -= 1;
        state.in_progress -= self.counted;
    }
}

#[cfg(test)]
#[path = "hashers_tests.rs"]
mod tests;
