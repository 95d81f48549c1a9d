//! Writes server access logs: the records that requests leave in memory become objects
//! (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/ServerLogs.html>).

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering;
use std::time::Duration;

use super::JobControl;
use super::report_writer::ReportEncryption;
use super::report_writer::ReportObject;
use super::report_writer::ReportOutcome;
use super::report_writer::ReportWriter;
use super::worker::Job;
use super::worker::Step;
use super::worker::StepFuture;
use crate::base::Timestamp;
use crate::config::LiveSetting;
use crate::meta::records::BucketLogging;
use crate::meta::records::Configuration as _;
use crate::s3::acl::GranteeGroup;
use crate::s3::logging::LogKeySource;
use crate::s3::name::BucketName;
use crate::store::Error;
use crate::store::Store;
use crate::store::Taken;
use crate::sys::clock::Clock;
use crate::sys::entropy::Entropy;

/// Service principal that writes the logs, as bucket policies name it.
const SERVICE: &str = "logging.s3.amazonaws.com";

/// Maximum time between two checks for full logs. The records of this time must fit in memory.
const PAUSE_MAX: Duration = Duration::from_secs(5);

/// A refusal of a target, with the sentence for the status. The more serious kind sorts first.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum LogRefusal {
    Log(String),
    Grants(String),
}

/// Writes server access logs into their target buckets.
pub struct AccessLogJob {
    writer: ReportWriter,
    entropy: Arc<dyn Entropy>,
    /// Maximum time that a record waits in memory.
    interval: LiveSetting<Duration>,
    /// The buckets whose last log was discarded or did not get its grants, with the reason.
    refusals: parking_lot::Mutex<BTreeMap<BucketName, LogRefusal>>,
    /// Number of records that found no room in memory since an operator last started the job.
    lost: AtomicU64,
}

impl AccessLogJob {
    /// Creates the job. It writes a log when it is full or when its oldest record is `interval` old.
    pub fn new(
        store: Arc<Store>,
        clock: Arc<dyn Clock>,
        entropy: Arc<dyn Entropy>,
        interval: impl Into<LiveSetting<Duration>>,
    ) -> Self {
        Self {
            writer: ReportWriter {
                store,
                clock,
                encrypt: None,
                service: SERVICE,
                group: Some(GranteeGroup::LogDelivery),
                region: None,
            },
            entropy,
            interval: interval.into(),
            refusals: parking_lot::Mutex::default(),
            lost: AtomicU64::new(0),
        }
    }

    /// Sets the region that the policies of target buckets see.
    #[doc(hidden)]
    #[must_use]
    pub fn in_region(mut self, region: &str) -> Self {
        self.writer.region = Some(region.to_owned());
        self
    }

    /// Encrypts the log objects with `encrypt`.
    #[must_use]
    pub fn encrypting(mut self, encrypt: Arc<dyn ReportEncryption>) -> Self {
        self.writer.encrypt = Some(encrypt);
        self
    }

    /// Writes all logs that are full or whose oldest record is from before `until`.
    ///
    /// # Errors
    /// The store failed. The remaining records are kept in memory.
    pub async fn write(&self, until: Timestamp) -> Result<(), Error> {
        let logs = self.writer.store.access_logs();
        while let Some(log) = logs.take(until) {
            self.write_one(&log).await?;
            log.is_written();
        }
        match logs.take_lost() {
            0 => {}
            lost => {
                self.lost.fetch_add(lost, Ordering::Relaxed);
                tracing::warn!(
                    lost,
                    "lost records of server access logs: they arrived faster than the job could write them"
                )
            }
        }
        Ok(())
    }

    async fn write_one(&self, log: &Taken) -> Result<(), Error> {
        let store = &self.writer.store;
        let Ok(name) = BucketName::new(log.bucket.as_str()) else { return Ok(()) };
        let (saved, live) = (log.source(), store.buckets().get(&name).await?);
        let live = live.filter(|live| {
            saved.as_ref().is_none_or(|saved| saved.record.id == live.record.id)
                && live.record.documents.contains_key(BucketLogging::SUB_RESOURCE)
        });
        // If the bucket is no longer logged, its last records go to its former target, without grants that may have been withdrawn.
        let Some(source) = live.as_ref().or(saved.as_ref()).map(|row| &row.record) else { return Ok(()) };
        let Some(BucketLogging(logging)) = source.configuration()? else { return Ok(()) };
        let Some(account) = self.writer.account(&source.owner).await? else { return Ok(()) };
        let mut unique = [0; 8];
        self.entropy.fill(&mut unique);
        let from = LogKeySource { account, region: &source.region, bucket: &source.name, day: log.since };
        let unique = format!("{:016X}", u64::from_be_bytes(unique));
        let report = ReportObject {
            source,
            target: &logging.bucket,
            account: None,
            key: &logging.key(&from, self.writer.clock.now(), &unique),
            grants: if live.is_some() { &logging.grants } else { &[] },
            content_type: "text/plain",
            body: log.lines.clone().into(),
        };
        match self.writer.write_report(report).await? {
            // The status is about the bucket that is logged under this name now.
            outcome if live.is_none() => {
                if let ReportOutcome::Refused(reason) = outcome {
                    let refusal = self.writer.describe_refusal(&source.name, &logging.bucket, reason);
                    tracing::warn!(bucket = source.name, target = logging.bucket, "{refusal}");
                }
                None
            }
            ReportOutcome::Written => self.refusals.lock().remove(&name),
            ReportOutcome::WrittenWithoutGrants => {
                let refusal = format!(
                    "a log of the bucket {} is private, because the target {:?} forbids its grants: remove them with PutBucketLogging",
                    source.name, logging.bucket
                );
                tracing::warn!(bucket = source.name, "{refusal}");
                self.refusals.lock().insert(name, LogRefusal::Grants(refusal))
            }
            ReportOutcome::Refused(reason) => {
                let refusal = self.writer.describe_refusal(&source.name, &logging.bucket, reason);
                tracing::warn!(bucket = source.name, target = logging.bucket, "{refusal}");
                self.refusals.lock().insert(name, LogRefusal::Log(refusal))
            }
        };
        Ok(())
    }

    /// Describes the records that were lost, if there are any.
    fn loss(&self) -> Option<String> {
        let lost = self.lost.load(Ordering::Relaxed);
        (lost > 0).then(|| format!("records that were lost because too many were waiting: {lost}; accept that with `holdall job start access-logs`"))
    }

    /// Returns the most serious refusal of a bucket that is still logged.
    async fn current_refusal(&self) -> Result<Option<String>, Error> {
        loop {
            let first = self
                .refusals
                .lock()
                .iter()
                .min_by_key(|(_, why)| *why)
                .map(|(name, why)| (name.clone(), why.clone()));
            let Some((name, LogRefusal::Log(refusal) | LogRefusal::Grants(refusal))) = first else {
                return Ok(None);
            };
            if let Some(source) = self.writer.store.buckets().get(&name).await?
                && source.record.configuration::<BucketLogging>()?.is_some()
            {
                return Ok(Some(refusal));
            }
            self.refusals.lock().remove(&name);
        }
    }
}

impl Job for AccessLogJob {
    fn name(&self) -> &'static str {
        "access-logs"
    }

    fn pause(&self) -> Duration {
        self.interval.get().min(PAUSE_MAX)
    }

    fn step<'a>(&'a mut self, control: &'a JobControl) -> StepFuture<'a> {
        Box::pin(async {
            if control.take_request() {
                self.lost.store(0, Ordering::Relaxed);
            }
            let now = self.writer.clock.now();
            let until = now.as_millis().saturating_sub(self.interval.get().as_millis() as u64);
            self.write(Timestamp::from_millis(until)).await?;
            let obstacles = self.current_refusal().await?.into_iter().chain(self.loss());
            control.set_obstacle(obstacles.reduce(|refusal, loss| format!("{refusal}; {loss}")));
            Ok(Step::Idle)
        })
    }
}

#[cfg(test)]
#[path = "access_logs_tests.rs"]
mod tests;
