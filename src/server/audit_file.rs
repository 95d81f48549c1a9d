//! Writes the audit log to its own file. A separate thread does this, so a disk that hangs does not block
//! requests. The queue of that thread is limited: if it is full, records are lost, and the log contains their
//! number.

use std::io;
use std::io::Write;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering;
use std::time::Duration;
use std::time::Instant;

use crossbeam_channel::Receiver;
use crossbeam_channel::Sender;

use holdall_core::config::Audit;
use holdall_core::sys::disk::LogFile;
use holdall_core::sys::timer;

/// Maximum number of queued records, which need a few MiB.
const QUEUE_MAX: usize = 16 << 10;

/// Minimum time between two log lines about lost records.
const LOG_INTERVAL: Duration = Duration::from_secs(10);

/// Maximum time that the end of the process waits for the disk.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(5);

/// Writer for audit records. Each call of `write` is one record.
#[derive(Clone)]
pub(super) struct AuditWriter {
    /// Queue of the thread. An empty record ends the thread.
    sender: Sender<Vec<u8>>,
    lost: Arc<AtomicU64>,
}

/// Writes the queued records when it is dropped.
pub struct AuditFlushGuard {
    sender: Sender<Vec<u8>>,
    ended: Receiver<std::convert::Infallible>,
}

/// Opens the audit file, if one is configured.
///
/// # Errors
/// The file cannot be written.
pub(super) fn start(audit: &Audit) -> io::Result<Option<(AuditWriter, AuditFlushGuard)>> {
    let Some(path) = &audit.file else { return Ok(None) };
    let file = LogFile::open(path, audit.file_size, audit.files).map_err(|error| {
        io::Error::new(error.kind(), format!("audit.file {} cannot be written: {error}", path.display()))
    })?;
    let (sender, queue) = crossbeam_channel::bounded(QUEUE_MAX);
    let (end, ended) = crossbeam_channel::bounded(0);
    let lost = Arc::new(AtomicU64::new(0));
    let records = AuditWriter { sender: sender.clone(), lost: Arc::clone(&lost) };
    std::thread::Builder::new().name("audit".to_owned()).spawn(move || {
        write_all(file, &queue, &lost);
        drop(end);
    })?;
    Ok(Some((records, AuditFlushGuard { sender, ended })))
}

/// Writes the queued records, and logs the number of lost ones.
fn write_all(mut file: impl Write, queue: &Receiver<Vec<u8>>, lost: &AtomicU64) {
    let mut last_logged: Option<Instant> = None;
    for record in queue.iter().take_while(|record| !record.is_empty()) {
        let written = file.write_all(&record);
        if written.is_err() {
            lost.fetch_add(1, Ordering::Relaxed);
        }
        let may_log = last_logged.is_none_or(|last_logged| timer::since(last_logged) >= LOG_INTERVAL);
        if may_log && lost.load(Ordering::Relaxed) > 0 {
            let lost = lost.swap(0, Ordering::Relaxed);
            let error = written.err().map(tracing::field::display);
            tracing::error!(lost, error, "lost audit records; check the disk of the audit file");
            last_logged = Some(timer::now());
        }
    }
}

impl Write for AuditWriter {
    fn write(&mut self, record: &[u8]) -> io::Result<usize> {
        if self.sender.try_send(record.to_vec()).is_err() {
            self.lost.fetch_add(1, Ordering::Relaxed);
        }
        Ok(record.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Drop for AuditFlushGuard {
    fn drop(&mut self) {
        // Both calls fail if the disk hangs. The process must end in that case too.
        let _ = self.sender.send_timeout(Vec::new(), FLUSH_TIMEOUT);
        let _ = timer::receive_within(&self.ended, FLUSH_TIMEOUT);
    }
}

#[cfg(test)]
#[path = "audit_file_tests.rs"]
mod tests;
