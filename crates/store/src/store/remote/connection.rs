//! Threads that send the requests to the remote storage.
//!
//! Requests do not run on the threads of their callers, because their futures are not `Send`, and because an upload continues to
//! receive while a piece is sent. A thread serves many requests at once, and keeps its connections open for all of them.

use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering;
use std::thread::JoinHandle;
use std::time::Duration;

use tokio::sync::mpsc;
use tokio::sync::oneshot;

use super::RemoteStorage;
use super::health::StorageHealth;
use super::health::StorageRole;
use super::health::no_response;
use super::watched::WatchedStorage;
use crate::store::Error;
use crate::sys::timer;
use crate::sys::timer::timeout;

/// Maximum time of a request with all its attempts. A storage that needs longer does not answer at all.
const REQUEST_MAX: Duration = match cfg!(test) {
    true => Duration::from_secs(2),
    false => Duration::from_secs(60),
};

type Request = Box<dyn FnOnce(Arc<dyn RemoteStorage>) -> Pin<Box<dyn Future<Output = ()>>> + Send>;

/// Connection to a remote storage, shared by all requests.
pub(super) struct Connection {
    threads: Vec<SendingThread>,
    /// Number of started requests. They are spread over the threads in turn.
    started: AtomicUsize,
    health: Arc<StorageHealth>,
}

/// Thread that sends requests until the connection is dropped.
struct SendingThread {
    /// `None` after the connection was dropped.
    requests: Option<mpsc::UnboundedSender<Request>>,
    thread: Option<JoinHandle<()>>,
}

impl Drop for SendingThread {
    fn drop(&mut self) {
        drop(self.requests.take());
        if let Some(thread) = self.thread.take() {
            // The storage must be closed before the process ends. A panic of the thread is already in the log.
            let _ = thread.join();
        }
    }
}

/// Result of a request that was started. If it is dropped, the request is cancelled.
pub(super) struct Response<T> {
    result: oneshot::Receiver<Result<T, Error>>,
}

impl<T> Response<T> {
    /// Waits for the response.
    pub(super) async fn wait(self) -> Result<T, Error> {
        self.result
            .await
            .unwrap_or_else(|_| Err(Error::unavailable("the request to the other storage was cancelled")))
    }
}

impl Connection {
    /// Starts the threads. Sends no request.
    pub(super) fn new(
        storage: Arc<dyn RemoteStorage>,
        role: StorageRole,
        threads: usize,
    ) -> Result<Self, Error> {
        let health = Arc::new(StorageHealth::new(storage, role));
        let storage: Arc<dyn RemoteStorage> = Arc::new(WatchedStorage(Arc::clone(&health)));
        let threads = (0..threads).map(|_| start_thread(Arc::clone(&storage)));
        let threads: Result<_, std::io::Error> = threads.collect();
        let threads = threads.map_err(|error| Error::internal("start a thread", error.to_string()))?;
        Ok(Self { threads, started: AtomicUsize::new(0), health })
    }

    /// Starts a request.
    pub(super) fn start<T: Send + 'static, F: Future<Output = Result<T, String>>>(
        &self,
        request: impl FnOnce(Arc<dyn RemoteStorage>) -> F + Send + 'static,
    ) -> Response<T> {
        self.start_series(async move |storage| {
            let place = Arc::clone(&storage);
            limited(place.as_ref(), request(storage)).await
        })
    }

    /// Starts a series of requests. It has no time limit, so each request in it must be [`limited`].
    pub(super) fn start_series<T: Send + 'static>(
        &self,
        series: impl AsyncFnOnce(Arc<dyn RemoteStorage>) -> Result<T, String> + Send + 'static,
    ) -> Response<T> {
        let (mut reply, result) = oneshot::channel();
        let health = Arc::clone(&self.health);
        self.send(Box::new(move |storage| {
            Box::pin(async move {
                let begun = timer::now();
                let answered = tokio::select! {
                    answered = series(storage) => Some(answered),
                    () = reply.closed() => None,
                };
                match answered {
                    // The caller may have stopped waiting.
                    Some(answered) => {
                        drop(reply.send(answered.map_err(|reason| health.role().error(&reason))))
                    }
                    None => health.follow_up(begun).await,
                }
            })
        }));
        Response { result }
    }

    /// Runs a request to its end, although nothing waits for its result.
    pub(super) fn start_detached(&self, request: impl AsyncFnOnce(Arc<dyn RemoteStorage>) + Send + 'static) {
        self.send(Box::new(move |storage| Box::pin(async move { request(storage).await })));
    }

    fn send(&self, request: Request) {
        let thread = self.started.fetch_add(1, Ordering::Relaxed) % self.threads.len();
        // A thread only ends before the connection if it panicked. The caller then gets an error, because its reply is dropped.
        let _ = self.threads[thread].requests.as_ref().map(|requests| requests.send(request));
    }

    /// Returns an error while the storage is away. Then this also asks it again, in the background.
    pub(super) fn check(&self) -> Result<(), Error> {
        if self.health.claim_probe() {
            let health = Arc::clone(&self.health);
            self.start_detached(async move |_| health.probe().await);
        }
        self.health.outage().map_or(Ok(()), |reason| Err(self.health.role().error(&reason)))
    }

    /// Asks the storage now whether it answers, within five seconds. A storage that throttles does answer.
    pub(super) async fn probe(&self) -> Result<(), Error> {
        let health = Arc::clone(&self.health);
        let probe = self.start_series(async move |_| {
            health.probe().await;
            health.outage().map_or(Ok(()), Err)
        });
        probe.wait().await
    }

    /// Returns why the latest write has failed although the storage answers reads, until a write succeeds.
    pub(super) fn write_failure(&self) -> Option<String> {
        self.health.write_failure()
    }

    /// Returns whether a read or a deletion has failed since the last call, although the storage answers.
    pub(super) fn take_suspicion(&self) -> bool {
        self.health.take_suspicion()
    }
}

/// Waits for one request to the storage, but not forever.
pub(super) async fn limited<T>(
    storage: &dyn RemoteStorage,
    request: impl Future<Output = Result<T, String>>,
) -> Result<T, String> {
    timeout(REQUEST_MAX, request).await.unwrap_or_else(|_| Err(no_response(storage)))
}

fn start_thread(storage: Arc<dyn RemoteStorage>) -> std::io::Result<SendingThread> {
    let (sender, mut requests) = mpsc::unbounded_channel::<Request>();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let thread = std::thread::Builder::new().name("part-store".to_owned());
    let thread = thread.spawn(move || {
        let tasks = tokio::task::LocalSet::new();
        tasks.block_on(&runtime, async {
            while let Some(request) = requests.recv().await {
                tokio::task::spawn_local(request(Arc::clone(&storage)));
            }
        });
    })?;
    Ok(SendingThread { requests: Some(sender), thread: Some(thread) })
}
