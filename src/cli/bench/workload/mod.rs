//! Workloads and their operations.
//!
//! Each worker has its own task. A step of a task is one operation as a user would count it. The runner
//! measures the time of a step.

pub(super) mod list;
mod mixed;
mod multipart;
mod path;
mod task;

use std::cell::Cell;
use std::ops::Range;

use crate::cli::bench::args::ClientArgs;
use crate::cli::bench::args::Operation;
use crate::cli::bench::content::mix;
use crate::cli::bench::content::random_number;
use crate::cli::bench::sizes::Sizes;
use crate::cli::bench::versions::Version;
use crate::cli::human;

pub use path::ObjectPath;
pub use task::Task;

/// Operation, sizes and number of objects of a measurement.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Workload {
    /// Operation that the workers repeat.
    pub operation: Operation,
    /// Sizes of the objects.
    pub sizes: Sizes,
    /// Number of workers.
    pub concurrency: usize,
    /// Number of objects to prepare.
    pub objects: u64,
}

/// Default total size of prepared objects in bytes. They should fit into the page cache.
const PREPARED_BYTES: u64 = 256 << 20;

impl Workload {
    /// Returns a workload with the defaults for missing values.
    pub fn new(
        operation: Operation,
        sizes: Option<Sizes>,
        concurrency: Option<usize>,
        objects: Option<u64>,
    ) -> Self {
        let (default_size, default_concurrency) = match operation {
            Operation::List => (128, 1),
            Operation::Multipart => (64 << 20, 2),
            _ => (4096, 16),
        };
        let sizes = sizes.unwrap_or(Sizes::fixed(default_size));
        let concurrency = concurrency.unwrap_or(default_concurrency).max(1);
        let default_objects = match operation {
            Operation::Put | Operation::Multipart => 0,
            Operation::List => 10_000,
            Operation::Delete => 20_000,
            _ => (PREPARED_BYTES / sizes.mean().max(1)).clamp(16, 5_000),
        };
        Self { operation, sizes, concurrency, objects: objects.unwrap_or(default_objects) }
    }

    /// Parses `OPERATION[:SIZE[:CONCURRENCY[:OBJECTS]]]`.
    pub fn parse(text: &str) -> Result<Self, String> {
        let mut fields = text.split(':');
        let name = fields.next().unwrap_or_default();
        let operation = Operation::ALL.into_iter().find(|operation| operation.name() == name);
        let operation = operation.ok_or_else(|| format!("unknown operation: {name}"))?;
        let mut next_field = || fields.next().filter(|field| !field.is_empty());
        let sizes = next_field().map(Sizes::parse).transpose()?;
        let concurrency =
            next_field().map(|text| text.parse().map_err(|_| format!("not a number: {text}"))).transpose()?;
        let objects =
            next_field().map(|text| text.parse().map_err(|_| format!("not a number: {text}"))).transpose()?;
        match fields.next() {
            Some(more) => Err(format!("unexpected text after the number of objects: {more}")),
            None => Ok(Self::new(operation, sizes, concurrency, objects)),
        }
    }

    /// Checks whether the workload can be measured with these client options.
    ///
    /// # Errors
    /// A message about the invalid option.
    pub fn check(&self, client: &ClientArgs) -> Result<(), String> {
        let reads =
            matches!(self.operation, Operation::Get | Operation::Head | Operation::Delete | Operation::List);
        match () {
            () if client.duration.is_zero() => Err("--duration must be longer than zero".to_owned()),
            () if reads && self.objects == 0 => Err(format!("{} needs objects", self.operation.name())),
            () if self.operation == Operation::Multipart && client.part_size == 0 => {
                Err("--part-size must be at least one byte".to_owned())
            }
            () => Ok(()),
        }
    }

    /// Returns the label for tables.
    pub fn label(&self) -> String {
        let (name, sizes) = (self.operation.name(), self.sizes);
        match self.operation {
            Operation::List => format!("list 1000 of {}", self.objects),
            _ if sizes.differ() => format!("{name} {sizes}, mean {}", human::size(sizes.mean())),
            _ => format!("{name} {sizes}"),
        }
    }

    /// Returns the bucket of this workload. The versioned workload needs its own bucket.
    pub fn bucket(&self, bucket: &str) -> String {
        match self.operation {
            Operation::Versioned => format!("{bucket}-versioned"),
            _ => bucket.to_owned(),
        }
    }

    /// Returns the key prefix of the prepared objects. Get and head share their objects.
    pub fn prefix(&self) -> String {
        let kind = match self.operation {
            Operation::Head => Operation::Get.name(),
            operation => operation.name(),
        };
        format!("{kind}-{}-{}/", self.sizes, self.objects)
    }

    /// Returns the body id of a prepared object. It is the same in every run, so that the body can be
    /// verified.
    pub fn prepared_body(&self, index: u64) -> u64 {
        mix(self.sizes.mean()) ^ index
    }

    /// Returns whether a run leaves the prepared objects unchanged.
    pub fn keeps_objects(&self) -> bool {
        !matches!(self.operation, Operation::Delete | Operation::Mixed | Operation::Versioned)
    }
}

/// State that the workers of a run share.
pub struct RunState {
    /// The workload.
    pub workload: Workload,
    /// Name of the bucket.
    pub bucket: String,
    /// Key prefix of the objects that this run writes.
    pub written_prefix: String,
    /// Size of a part in bytes.
    pub part_size: u64,
    /// Compares received bodies with the expected ones.
    pub verify: bool,
    /// Versions that exist before the run, for the versioned workload.
    pub versions: Vec<Version>,
    /// Number of the next object to write or delete.
    pub cursor: Cell<u64>,
    /// Random number that makes the bodies of this run unique.
    pub salt: u64,
}

impl RunState {
    /// Returns the state for one run.
    pub fn new(workload: Workload, bucket: &str, part_size: u64, verify: bool) -> Self {
        let salt = random_number();
        let written_prefix = format!("{}-new-{salt:016x}/", workload.operation.name());
        let (bucket, versions, cursor) = (bucket.to_owned(), Vec::new(), Cell::new(0));
        Self { workload, bucket, written_prefix, part_size, verify, versions, cursor, salt }
    }

    /// Returns the next object number.
    pub fn next(&self) -> u64 {
        let next = self.cursor.get();
        self.cursor.set(next + 1);
        next
    }

    /// Returns the objects to delete after the run: the prefix and numbers of objects that it wrote, or of
    /// prepared objects that it has changed. The range is empty if nothing changed. For versions, the server
    /// lists what to delete.
    pub fn leftovers(&self) -> (String, Range<u64>) {
        let (done, prepared) = (self.cursor.get(), self.workload.objects);
        match self.workload.operation {
            Operation::Put | Operation::Multipart => (self.written_prefix.clone(), 0..done),
            Operation::Delete => (self.workload.prefix(), done.min(prepared)..prepared),
            Operation::Mixed => (self.workload.prefix(), 0..prepared + done),
            Operation::Get | Operation::Head | Operation::List | Operation::Versioned => {
                (self.workload.prefix(), 0..0)
            }
        }
    }
}

#[cfg(test)]
mod tests;
