//! Starts and ends child processes without blocking the worker of a request.

use std::io;
use std::os::unix::process::ExitStatusExt as _;
use std::process::Child;
use std::process::ExitStatus;
use std::process::Stdio;
use std::sync::mpsc;
use std::thread;
use std::time::Duration;
use std::time::Instant;

use tokio::io::AsyncWriteExt as _;
use tokio::io::BufReader;
use tokio::net::unix::pipe;
use tokio::sync::oneshot;

use super::child::SUBCOMMAND;
use super::child::ThumbnailError;
use super::complaints::reports_shortage;
use crate::sys::confine;
use crate::sys::exit::EarlyExit;
use crate::sys::timer;

/// SIGHUP, SIGINT, SIGQUIT and SIGTERM, which only an operator or a service manager sends.
const STOP_SIGNALS: [i32; 4] = [1, 2, 3, 15];

/// SIGKILL, which the kernel also sends at the limit of CPU time.
const KILL_SIGNAL: i32 = 9;

/// Exit status of ffmpeg after it has caught a signal.
const SIGNALLED_STATUS: i32 = 255;

/// Longest wait for the exit of a child that has closed its output.
const EXIT_WAIT: Duration = Duration::from_secs(2);

/// A child that ends when the request ends.
pub(super) struct RunningChild {
    /// `None` only while this is dropped.
    child: Option<Child>,
    /// Leads to the thread that has started the child, and waits for its exit.
    parent: mpsc::Sender<Child>,
    /// The earliest time at which one thread can have used up the CPU time.
    cpu_end: Instant,
    /// Gets whether the child has reported a lack of resources, at the latest when it ends. `None` after that was read.
    shortage: Option<oneshot::Receiver<bool>>,
}

impl RunningChild {
    /// Starts a child from another thread. That blocks until its `exec`, and would delay the other requests of this worker.
    async fn start(cpu_seconds: u64) -> io::Result<Self> {
        // The kernel counts CPU time in ticks, so the limit can come a little early.
        let cpu_end = timer::now() + Duration::from_secs(cpu_seconds - 1);
        let (sender, started) = oneshot::channel();
        // The kernel kills a child in the sandbox when this thread ends.
        thread::Builder::new().name("preview".to_owned()).spawn(move || {
            let ((parent, killed), (report, shortage)) = (mpsc::channel(), oneshot::channel());
            let mut child = confine::start_child(SUBCOMMAND, Stdio::piped());
            let errors = child.as_mut().ok().and_then(|child| child.stderr.take());
            let shortage = Some(shortage);
            drop(sender.send(child.map(|child| Self { child: Some(child), parent, cpu_end, shortage })));
            if let Some(mut errors) = errors {
                let _ = report.send(reports_shortage(&mut errors));
                // A full pipe would block the child.
                let _ = io::copy(&mut errors, &mut io::sink());
            }
            killed.recv().map(|mut child| child.wait())
        })?;
        started.await.map_err(io::Error::other)?
    }

    fn status(&mut self) -> io::Result<Option<ExitStatus>> {
        self.child.as_mut().map_or(Ok(None), Child::try_wait)
    }

    /// Fails if a child that has closed its output has ended for a reason outside its file: it was killed, or lacked resources.
    pub(super) async fn check_exit(&mut self) -> Result<(), ThumbnailError> {
        let closed = timer::now();
        while self.status()?.is_none() && timer::since(closed) < EXIT_WAIT {
            timer::sleep(Duration::from_millis(1)).await;
        }
        match self.status()?.and_then(|status| EarlyExit::of(status.code()?)) {
            Some(EarlyExit::NoMemory) => return Err(ThumbnailError::NoMemory),
            Some(EarlyExit::NoSpace) => return Err(ThumbnailError::Crowded),
            Some(EarlyExit::Interrupted) => return Err(ThumbnailError::Killed),
            None => {}
        }
        if let Some(shortage) = self.shortage.take()
            && matches!(timer::timeout(EXIT_WAIT, shortage).await, Ok(Ok(true)))
        {
            return Err(ThumbnailError::NoMemory);
        }
        let is_killed = self.status()?.is_some_and(|status| match status.signal() {
            Some(KILL_SIGNAL) => closed < self.cpu_end,
            Some(signal) => STOP_SIGNALS.contains(&signal),
            None => status.code() == Some(SIGNALLED_STATUS),
        });
        if is_killed { Err(ThumbnailError::Killed) } else { Ok(()) }
    }
}

impl Drop for RunningChild {
    fn drop(&mut self) {
        let Some(mut child) = self.child.take() else { return };
        let _ = child.kill();
        let _ = self.parent.send(child);
    }
}

/// A child with its standard output.
pub(super) struct AnsweringChild {
    pub(super) process: RunningChild,
    pub(super) output: BufReader<pipe::Receiver>,
}

/// Starts a child, and sends it its first line. Returns it with its standard input.
pub(super) async fn spawn(line: &str, cpu_seconds: u64) -> io::Result<(AnsweringChild, pipe::Sender)> {
    let mut process = RunningChild::start(cpu_seconds).await?;
    let pipes = process.child.as_mut().and_then(|child| child.stdin.take().zip(child.stdout.take()));
    let (input, output) = pipes.ok_or(io::Error::from(io::ErrorKind::BrokenPipe))?;
    let mut input = pipe::Sender::from_owned_fd(input.into())?;
    let output = BufReader::new(pipe::Receiver::from_owned_fd(output.into())?);
    input.write_all(line.as_bytes()).await?;
    Ok((AnsweringChild { process, output }, input))
}
