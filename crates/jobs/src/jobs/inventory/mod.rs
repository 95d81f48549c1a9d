//! S3 Inventory: lists of the objects in a bucket, written to another bucket every day or every week
//! (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/storage-inventory.html>).
//!
//! A pass starts after midnight UTC, reads the configurations of all buckets, and writes the inventories that
//! are due. An interrupted inventory starts again. An inventory is complete when its `manifest.checksum`
//! exists.

mod column;
mod csv;
mod parquet;
mod report;

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use super::JobControl;
use super::control::Progress;
use super::report_writer::ReportEncryption;
use super::report_writer::ReportWriter;
use super::worker::Job;
use super::worker::Sharing;
use super::worker::Step;
use super::worker::StepFuture;
use crate::meta::records;
use crate::meta::records::BucketConfigurations;
use crate::s3::configuration::Kind;
use crate::s3::inventory::Inventory;
use crate::store::Error;
use crate::store::Store;
use crate::store::bucket_index::BucketTerm;
use crate::sys::clock::Clock;
use crate::sys::entropy::Entropy;

use report::Report;

/// Service principal that writes inventories, as bucket policies name it.
const SERVICE: &str = "s3.amazonaws.com";

/// Buckets read in one step.
const BATCH: usize = 1000;

const DAY_MILLIS: u64 = 86_400_000;

/// Writes the inventories that are due.
pub struct InventoryJob {
    writer: ReportWriter,
    entropy: Arc<dyn Entropy>,
    /// Day of the last complete pass, counted from 1970.
    last: u64,
    /// `true` from a refused inventory until a pass has written all of them.
    is_incomplete: bool,
    pass: Option<Pass>,
}

struct Pass {
    day: u64,
    /// True if weekly inventories are due as well.
    is_weekly: bool,
    /// Last bucket that was read; `None` before the first.
    after: Option<String>,
    /// True if there are more buckets.
    has_more: bool,
    waiting: VecDeque<(Arc<records::Bucket>, Inventory)>,
    report: Option<Report>,
    /// The last inventory that its target has refused.
    refusal: Option<String>,
}

/// Returns the number of the week that contains a day. Weeks start on Sunday; 1970 started on a Thursday.
const fn week(day: u64) -> u64 {
    (day + 4) / 7
}

impl InventoryJob {
    /// Creates the job. Without a saved cursor, the first pass starts at once.
    pub fn new(store: Arc<Store>, clock: Arc<dyn Clock>, entropy: Arc<dyn Entropy>) -> Self {
        let writer =
            ReportWriter { store, clock, encrypt: None, service: SERVICE, group: None, region: None };
        Self { writer, entropy, last: 0, is_incomplete: false, pass: None }
    }

    /// Sets the region that the policies of target buckets see.
    #[doc(hidden)]
    #[must_use]
    pub fn in_region(mut self, region: &str) -> Self {
        self.writer.region = Some(region.to_owned());
        self
    }

    /// Encrypts the inventories with `encrypt`.
    #[must_use]
    pub fn encrypting(mut self, encrypt: Arc<dyn ReportEncryption>) -> Self {
        self.writer.encrypt = Some(encrypt);
        self
    }

    async fn advance(&mut self, control: &JobControl) -> Result<Step, Error> {
        let day = self.writer.clock.now().as_millis() / DAY_MILLIS;
        let is_requested = control.take_request();
        if is_requested || (self.pass.is_none() && day > self.last) {
            let is_weekly = is_requested || week(day) > week(self.last);
            let waiting = VecDeque::new();
            self.pass = Some(Pass {
                day,
                is_weekly,
                after: None,
                has_more: true,
                waiting,
                report: None,
                refusal: None,
            });
            control.begin(Progress::default());
        }
        let Some(pass) = &mut self.pass else { return Ok(Step::Idle) };
        if let Some(report) = &mut pass.report {
            let objects = report.advance(&self.writer, self.entropy.as_ref()).await?;
            control.advance(0, objects.unwrap_or(0));
            if objects.is_none() {
                pass.refusal = report.refusal.take().or(pass.refusal.take());
                pass.report = None;
            }
            return Ok(Step::Busy);
        }
        if let Some((bucket, inventory)) = pass.waiting.pop_front() {
            pass.report = Some(Report::new(bucket, inventory, self.writer.clock.now()));
            return Ok(Step::Busy);
        }
        if pass.has_more {
            pass.queue_due(&self.writer.store).await?;
            return Ok(Step::Busy);
        }
        // A pass without the weekly inventories proves nothing about their targets.
        if pass.refusal.is_some() || pass.is_weekly {
            self.is_incomplete = pass.refusal.is_some();
            let advice = |refusal| format!("{refusal}; correct that and run `holdall job start inventory`");
            control.set_obstacle(pass.refusal.take().map(advice));
        }
        self.last = pass.day;
        self.pass = None;
        Ok(Step::Idle)
    }
}

impl Pass {
    /// Reads the next buckets and queues their due inventories.
    async fn queue_due(&mut self, store: &Store) -> Result<(), Error> {
        let page =
            store.buckets().find(BucketTerm::Configurations, ("", self.after.as_deref()), BATCH).await?;
        self.has_more = page.next.is_some();
        self.after = page.next;
        for bucket in page.buckets {
            let Some(configurations) = bucket.configuration::<BucketConfigurations>()? else { continue };
            let bucket = Arc::new(bucket);
            let inventories = configurations.0.iter().filter(|((kind, _), _)| *kind == Kind::Inventory);
            let inventories = inventories.filter_map(|(_, inventory)| Inventory::read(inventory).ok());
            let due = inventories
                .filter(|inventory| inventory.is_enabled && (self.is_weekly || !inventory.is_weekly));
            self.waiting.extend(due.map(|inventory| (Arc::clone(&bucket), inventory)));
        }
        Ok(())
    }
}

impl Job for InventoryJob {
    fn name(&self) -> &'static str {
        "inventory"
    }

    fn sharing(&self) -> Sharing {
        Sharing::OneServer
    }

    fn pause(&self) -> Duration {
        Duration::from_secs(60)
    }

    fn yields(&self) -> u32 {
        1
    }

    fn cursor(&self) -> Vec<u8> {
        // The next process repeats an incomplete pass, and so finds its refusal again.
        let last = if self.is_incomplete { 0 } else { self.last };
        last.to_be_bytes().to_vec()
    }

    fn resume(&mut self, cursor: &[u8]) {
        self.last = cursor.try_into().map_or(0, u64::from_be_bytes);
    }

    fn reset(&mut self) {
        self.pass = None;
    }

    fn step<'a>(&'a mut self, control: &'a JobControl) -> StepFuture<'a> {
        Box::pin(self.advance(control))
    }
}

#[cfg(test)]
mod tests;
