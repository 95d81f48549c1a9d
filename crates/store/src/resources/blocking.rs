//! Thread pools for blocking calls. Async code reaches blocking threads only through this module.
//!
//! Each volume has its own pool, so a disk that hangs blocks only its own threads. Metadata reads that miss
//! the cache have another pool, and so have digests. Queues are bounded: if a queue is full, the caller gets
//! [`Error::Overloaded`] at once. A caller that stops waiting removes its task from the queue if the task has
//! not started, and frees everything that the task owns.

use std::collections::VecDeque;
use std::sync::Arc;
use std::thread;

use parking_lot::Condvar;
use parking_lot::Mutex;
use parking_lot::MutexGuard;
use tokio::sync::oneshot;

use crate::resources::Error;

/// Maximum number of queued tasks of one pool. An upload has at most three tasks in progress and a download
/// two, so the queue is long enough for well over a thousand of either.
pub(crate) const QUEUED_TASKS_MAX: usize = 8192;

type Work = Box<dyn FnOnce() + Send>;

/// Task in a queue. It is `None` after it was started or cancelled.
type QueuedTask = Arc<Mutex<Option<Work>>>;

/// Pool with a maximum number of threads and a bounded queue. When it is dropped, the queued tasks still run.
pub struct ThreadPool {
    queue: Arc<Queue>,
    name: String,
    threads_max: usize,
    stack_bytes: usize,
}

/// Queue that the threads take tasks from. It is no channel, because threads that receive from a channel spin
/// before they sleep, which takes CPU time from others.
#[derive(Default)]
struct Queue {
    state: Mutex<State>,
    /// Notified once for each task that a sleeping thread can take.
    ready: Condvar,
}

#[derive(Default)]
struct State {
    tasks: VecDeque<QueuedTask>,
    threads: usize,
    /// Number of threads that sleep, or that were woken for a task that is still in the queue.
    idle: usize,
    closed: bool,
}

impl ThreadPool {
    /// Creates a pool of up to `threads_max` threads. A thread is started when a new task finds no idle
    /// thread.
    pub fn new(name: impl Into<String>, threads_max: usize) -> Self {
        Self { queue: Arc::default(), name: name.into(), threads_max, stack_bytes: 512 << 10 }
    }

    /// Sets the stack size of the threads.
    #[must_use]
    pub fn with_stacks(mut self, stack_bytes: usize) -> Self {
        self.stack_bytes = stack_bytes;
        self
    }

    /// Runs `work` on a thread of the pool, even if the returned [`PendingTask`] is dropped.
    pub(crate) fn start<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<PendingTask<T>, Error> {
        let (answer, _) = self.submit(work)?;
        Ok(PendingTask { answer, task: None })
    }

    /// Runs `work` on a thread of the pool, unless the returned [`PendingTask`] is dropped before the work
    /// has started.
    pub fn start_wanted<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<PendingTask<T>, Error> {
        let (answer, task) = self.submit(work)?;
        Ok(PendingTask { answer, task: Some(CancelOnDrop(task)) })
    }

    fn submit<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<(oneshot::Receiver<T>, QueuedTask), Error> {
        let (sender, answer) = oneshot::channel();
        let task = self.enqueue(Box::new(move || {
            // Sending fails if the caller no longer waits for the result.
            let _ = sender.send(work());
        }))?;
        Ok((answer, task))
    }

    /// Returns whether the queue is full.
    pub(crate) fn is_full(&self) -> bool {
        self.queue.state.lock().tasks.len() >= QUEUED_TASKS_MAX
    }

    fn enqueue(&self, work: Work) -> Result<QueuedTask, Error> {
        let task = Arc::new(Mutex::new(Some(work)));
        let mut state = self.queue.state.lock();
        if state.tasks.len() >= QUEUED_TASKS_MAX {
            return Err(Error::Overloaded);
        }
        state.tasks.push_back(Arc::clone(&task));
        if state.idle > 0 {
            self.queue.ready.notify_one();
        }
        if state.tasks.len() > state.idle && state.threads < self.threads_max {
            state.threads += 1;
            let number = state.threads;
            drop(state);
            self.start_thread(number);
        }
        Ok(task)
    }

    /// Runs `work` on a thread of the pool and waits for its result.
    pub async fn run<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, Error> {
        self.start_wanted(work)?.answer().await
    }

    fn start_thread(&self, number: usize) {
        let queue = Arc::clone(&self.queue);
        let spawned = thread::Builder::new()
            .name(format!("{}-{}", self.name, number - 1))
            .stack_size(self.stack_bytes)
            .spawn(move || queue.run_tasks());
        if let Err(error) = spawned {
            tracing::warn!(pool = %self.name, %error, "cannot start another blocking thread");
            let mut state = self.queue.state.lock();
            state.threads -= 1;
            if state.threads == 0 {
                // Nothing would run the queued tasks, so their callers get an error.
                let tasks = std::mem::take(&mut state.tasks);
                drop(state);
                tasks.into_iter().map(CancelOnDrop).for_each(drop);
            }
        }
    }
}

impl Queue {
    /// Runs tasks until the pool is dropped and the queue is empty.
    fn run_tasks(&self) {
        let mut state = self.state.lock();
        loop {
            if let Some(task) = state.tasks.pop_front() {
                MutexGuard::unlocked(&mut state, || run_task(task));
                continue;
            }
            if state.closed {
                return;
            }
            state.idle += 1;
            self.ready.wait(&mut state);
            state.idle -= 1;
        }
    }
}

impl Drop for ThreadPool {
    fn drop(&mut self) {
        self.queue.state.lock().closed = true;
        self.queue.ready.notify_all();
    }
}

/// Result of a task that is queued or running.
pub struct PendingTask<T> {
    answer: oneshot::Receiver<T>,
    task: Option<CancelOnDrop>,
}

impl<T> PendingTask<T> {
    /// Waits for the result of the task.
    pub(crate) async fn answer(self) -> Result<T, Error> {
        let Self { answer, task } = self;
        let answer =
            answer.await.map_err(|_| Error::internal("run blocking task", "the task ended without a result"));
        drop(task);
        answer
    }
}

/// Removes a task from the queue when it is dropped, unless the task has started.
struct CancelOnDrop(QueuedTask);

impl Drop for CancelOnDrop {
    fn drop(&mut self) {
        // Drop the task after the lock is released: dropping what it owns can take time.
        let work = self.0.lock().take();
        drop(work);
    }
}

/// Runs a task and survives its panic. The panic hook has logged it, and the caller gets an error because the
/// channel is closed.
fn run_task(task: QueuedTask) {
    let Some(work) = task.lock().take() else { return };
    let _ = std::panic::catch_unwind(std::panic::AssertUnwindSafe(work));
}

#[cfg(test)]
#[path = "blocking_tests.rs"]
mod tests;
