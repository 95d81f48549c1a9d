//! Counters of buckets. A bucket has up to [`SLOTS`] rows, whose sum counts, so that commits into one bucket do
//! not wait for each other. The row of slot 0 exists as long as the bucket does.
//!
//! A commit changes the counters of one slot. The same statement checks the expectations of the bucket. Commits
//! that change the versioning state or the quota, or that need the sum, lock slot 0 first and then all slots, and
//! combine them in slot 0. To create a slot, a commit must share slot 0. A bucket with a quota only has slot 0,
//! so its quota is exact.

use std::collections::BTreeMap;
use std::collections::HashMap;

use parking_lot::Mutex;

use super::link::Step;
use super::statements::Param;
use super::statements::REFUSED;
use super::statements::Statement;
use crate::base::BucketId;
use crate::meta::records::Quota;
use crate::meta::records::Usage;
use crate::meta::transaction::Expect;
use crate::meta::transaction::UsageDelta;
use crate::meta::transaction::Write;
use crate::s3::versioning::Versioning;
use crate::sys::entropy::Entropy as _;
use crate::sys::entropy::SystemEntropy;

/// Maximum number of rows of a bucket.
const SLOTS: u32 = u64::BITS;

/// Number of buckets whose slots are remembered.
const BUCKETS_MAX: usize = 10_000;

/// All that a transaction expects and changes of the counters of buckets, in the order of their ids.
#[derive(Default)]
pub(super) struct UsageChanges(BTreeMap<u64, BucketChange>);

/// Expectations and changes of one bucket.
#[derive(Default)]
struct BucketChange {
    expects: Vec<(usize, Expect)>,
    /// `true` if the counters are deleted first.
    is_dropped: bool,
    /// `true` if the counters exist afterwards, unless they are only dropped.
    is_written: bool,
    /// `true` if the counters have no settings, so that any slot can be created.
    is_plain: bool,
    delta: UsageDelta,
    versioning: Option<Versioning>,
    quota: Option<Quota>,
}

impl UsageChanges {
    /// Adds the expectation with this index. Returns `false` if it is not about counters.
    pub(super) fn expect(&mut self, which: usize, expect: &Expect) -> bool {
        let (Expect::BucketExists(bucket)
        | Expect::Versioning(bucket, _)
        | Expect::NoObjects(bucket)
        | Expect::Quota(bucket, _)) = expect
        else {
            return false;
        };
        self.0.entry(bucket.0).or_default().expects.push((which, expect.clone()));
        true
    }

    /// Adds a change of counters. Returns the write if it is another one.
    pub(super) fn write(&mut self, write: Write) -> Option<Write> {
        match write {
            Write::AddUsage(bucket, delta) => {
                let change = self.written(bucket);
                change.delta.objects += delta.objects;
                change.delta.bytes += delta.bytes;
            }
            Write::AddToCounters(bucket, delta) => {
                self.written(bucket).is_plain = true;
                return self.write(Write::AddUsage(bucket, delta));
            }
            Write::Versioning(bucket, versioning) => self.written(bucket).versioning = Some(versioning),
            Write::Quota(bucket, quota) => self.written(bucket).quota = Some(quota),
            Write::DropUsage(bucket) => {
                let expects = std::mem::take(&mut self.0.entry(bucket.0).or_default().expects);
                self.0
                    .insert(bucket.0, BucketChange { expects, is_dropped: true, ..BucketChange::default() });
            }
            other => return Some(other),
        }
        None
    }

    fn written(&mut self, bucket: BucketId) -> &mut BucketChange {
        let change = self.0.entry(bucket.0).or_default();
        change.is_written = true;
        change
    }

    /// Adds the statements for all buckets to `steps`, each with the bucket whose expectations it checks.
    pub(super) fn steps(&self, slots: &Slots, steps: &mut Vec<(Step, Option<Counted>)>) {
        for (id, change) in &self.0 {
            if change.is_plain && change.expects.is_empty() && !change.is_dropped {
                let slot = slots.take(BucketId(*id));
                let UsageDelta { objects, bytes } = change.delta;
                let place = [Param::Number(*id as i64), Param::Small(Some(slot.number as i32))];
                let params: Vec<Param> =
                    place.into_iter().chain([objects, bytes].map(Param::Number)).collect();
                steps.push((
                    Step::new(Statement::AddToSlot, params),
                    Some(Counted { bucket: *id, slot: Some(slot) }),
                ));
            } else if change.is_shared() {
                let slot = slots.take(BucketId(*id));
                if slot.is_new {
                    let params = [Param::Number(*id as i64), Param::Small(Some(slot.number as i32))];
                    steps.push((Step::new(Statement::CreateSlot, params), None));
                }
                steps.push((change.count(*id, slot.number), Some(Counted { bucket: *id, slot: Some(slot) })));
            } else {
                change.exclusive_steps(*id, steps);
            }
        }
    }

    /// Returns the index of the first expectation that these counters do not meet.
    pub(super) fn unmet(&self, bucket: u64, usage: Option<&Usage>) -> Option<usize> {
        let change = self.0.get(&bucket)?;
        let is_met = |expect: &Expect| match expect {
            Expect::Versioning(_, versioning) => usage.is_some_and(|usage| usage.versioning == *versioning),
            Expect::NoObjects(_) => usage.is_some_and(Usage::is_empty),
            Expect::Quota(_, delta) => usage.is_some_and(|usage| usage.allows(*delta)),
            _ => usage.is_some(),
        };
        change.expects.iter().find(|(_, expect)| !is_met(expect)).map(|(which, _)| *which)
    }
}

/// The bucket whose expectations a statement checks.
#[derive(Debug, Clone, Copy)]
pub(super) struct Counted {
    pub(super) bucket: u64,
    /// The slot that is in use. `None` if the transaction locks all slots.
    pub(super) slot: Option<Slot>,
}

impl BucketChange {
    /// Returns whether one slot is enough. The counters must exist, because this cannot create them.
    fn is_shared(&self) -> bool {
        let needs_sum = |(_, expect): &(usize, Expect)| matches!(expect, Expect::NoObjects(_));
        !self.expects.is_empty()
            && !self.expects.iter().any(needs_sum)
            && !self.is_dropped
            && self.versioning.is_none()
            && self.quota.is_none()
    }

    fn count(&self, bucket: u64, slot: u32) -> Step {
        let [versioning, objects, bytes] = self.expected();
        let params = [
            Param::Number(bucket as i64),
            Param::Small(Some(slot as i32)),
            Param::Number(self.delta.objects),
            Param::Number(self.delta.bytes),
            versioning,
            objects,
            bytes,
        ];
        Step::new(Statement::Count, params)
    }

    fn exclusive_steps(&self, id: u64, steps: &mut Vec<(Step, Option<Counted>)>) {
        let bucket = || Param::Number(id as i64);
        steps.push((Step::new(Statement::LockBucket, [bucket()]), None));
        if !self.expects.is_empty() {
            let [versioning, objects, bytes] = self.expected();
            let is_empty = self.expects.iter().any(|(_, expect)| matches!(expect, Expect::NoObjects(_)));
            let params = [bucket(), versioning, Param::Flag(is_empty), objects, bytes];
            steps.push((Step::new(Statement::CheckBucket, params), Some(Counted { bucket: id, slot: None })));
        }
        if self.is_dropped {
            steps.push((Step::new(Statement::DropUsage, [bucket()]), None));
        }
        if self.is_written {
            let max = |max: Option<u64>| Param::Limit(max.map(|max| i64::try_from(max).unwrap_or(i64::MAX)));
            let quota = self.quota.unwrap_or_default();
            let params = [
                bucket(),
                Param::Small(self.versioning.map(number)),
                Param::Number(self.delta.objects),
                Param::Number(self.delta.bytes),
                Param::Flag(self.quota.is_some()),
                max(quota.objects),
                max(quota.bytes),
            ];
            steps.push((Step::new(Statement::SetUsage, params), None));
        }
    }

    /// Returns the expected versioning state, and how many objects and bytes must fit.
    fn expected(&self) -> [Param; 3] {
        let mut more = UsageDelta::default();
        let mut versioning = None;
        for (_, expect) in &self.expects {
            match expect {
                // If two different states are expected, none matches.
                Expect::Versioning(_, state) if versioning.is_some_and(|other| other != number(*state)) => {
                    versioning = Some(-1);
                }
                Expect::Versioning(_, state) => versioning = Some(number(*state)),
                Expect::Quota(_, delta) => {
                    more.objects = more.objects.max(delta.objects);
                    more.bytes = more.bytes.max(delta.bytes);
                }
                _ => {}
            }
        }
        [Param::Small(versioning), Param::Number(more.objects), Param::Number(more.bytes)]
    }
}

/// Returns the number of a versioning state in the database.
const fn number(versioning: Versioning) -> i32 {
    match versioning {
        Versioning::Never => 0,
        Versioning::Enabled => 1,
        Versioning::Suspended => 2,
    }
}

fn versioning(number: i64) -> Versioning {
    [Versioning::Never, Versioning::Enabled].get(number as usize).copied().unwrap_or(Versioning::Suspended)
}

/// Returns the columns of the only slot of a bucket. -1 is for a limit that is not set.
pub(super) fn columns(bucket: BucketId, usage: &Usage) -> [i64; 6] {
    let max = |max: Option<u64>| max.map_or(-1, |max| i64::try_from(max).unwrap_or(i64::MAX));
    let Usage { objects, bytes, versioning, quota } = usage;
    let versioning = i64::from(number(*versioning));
    [bucket.0 as i64, versioning, *objects, *bytes, max(quota.objects), max(quota.bytes)]
}

/// Returns the counters from their columns.
pub(super) fn usage(state: i64, objects: i64, bytes: i64, max: [Option<i64>; 2]) -> Usage {
    let [objects_max, bytes_max] = max.map(|max| max.map(|max| max as u64));
    Usage {
        objects,
        bytes,
        versioning: versioning(state),
        quota: Quota { objects: objects_max, bytes: bytes_max },
    }
}

/// Returns the counters in the error of an expectation that is not met, or `None` if there are none.
pub(super) fn parse(message: &str) -> Option<Usage> {
    let state = message.split_once(REFUSED)?.1;
    // The quotation mark after the last number depends on the language of the database.
    let is_between = |char: char| !char.is_ascii_digit() && char != '-';
    let numbers: Vec<i64> = state.split(is_between).map_while(|number| number.parse().ok()).collect();
    let [state, objects, bytes, objects_max, bytes_max] = numbers.try_into().ok()?;
    let max = |max: i64| (max >= 0).then_some(max);
    Some(usage(state, objects, bytes, [max(objects_max), max(bytes_max)]))
}

/// The slots that this server uses.
pub(super) struct Slots {
    /// Each server begins with another slot, so that servers rarely meet.
    first: u32,
    buckets: Mutex<HashMap<BucketId, BucketSlots>>,
}

#[derive(Default, Clone, Copy)]
struct BucketSlots {
    /// Slots that running commits use.
    used: u64,
    /// Slots whose rows exist.
    known: u64,
    has_quota: bool,
}

/// A slot that a commit uses.
#[derive(Debug, Clone, Copy)]
pub(super) struct Slot {
    pub(super) number: u32,
    /// `true` if its row may have to be created.
    is_new: bool,
}

impl Slot {
    const fn bit(self) -> u64 {
        1 << self.number
    }
}

impl Slots {
    pub(super) fn new() -> Self {
        let mut random = [0; 4];
        SystemEntropy.fill(&mut random);
        let first = u32::from_le_bytes(random) % SLOTS;
        Self { first, buckets: Mutex::default() }
    }

    /// Returns a slot that no running commit of this server uses. A quiet bucket only has slot 0.
    fn take(&self, bucket: BucketId) -> Slot {
        let mut buckets = self.buckets.lock();
        if buckets.len() >= BUCKETS_MAX && !buckets.contains_key(&bucket) {
            buckets.retain(|_, slots| slots.used != 0);
        }
        let slots = buckets.entry(bucket).or_default();
        let is_quiet = slots.used == 0 && slots.known & !1 == 0;
        let number = match slots.has_quota || is_quiet {
            true => 0,
            false => (self.first + (!slots.used).rotate_right(self.first).trailing_zeros()) % SLOTS,
        };
        slots.used |= 1 << number;
        Slot { number, is_new: number != 0 && slots.known & 1 << number == 0 }
    }

    /// Makes a slot available for other commits.
    pub(super) fn release(&self, counted: &Counted) {
        self.change(counted.bucket, |slots| slots.used &= !counted.slot.map_or(0, Slot::bit));
    }

    /// Remembers that the row of a slot exists, and whether the bucket has a quota.
    pub(super) fn learn(&self, counted: &Counted, has_quota: Option<bool>) {
        self.change(counted.bucket, |slots| {
            slots.known |= counted.slot.map_or(0, Slot::bit);
            slots.has_quota = has_quota.unwrap_or(slots.has_quota);
        });
    }

    /// Forgets which slots exist, because another server has combined them or set a quota.
    pub(super) fn forget(&self, bucket: u64, has_quota: bool) {
        self.change(bucket, |slots| (slots.known, slots.has_quota) = (0, has_quota));
    }

    fn change(&self, bucket: u64, change: impl FnOnce(&mut BucketSlots)) {
        if let Some(slots) = self.buckets.lock().get_mut(&BucketId(bucket)) {
            change(slots);
        }
    }
}
