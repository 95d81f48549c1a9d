//! The child process: runs random operations in several tasks with separate keys, until a failpoint ends it.

use std::io::Write as _;
use std::path::Path;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering;

use holdall::sys::failpoint;
use holdall::sys::failpoint::Action;
use holdall_store::store::PackEffort;

use crate::Deployment;
use crate::is_recoding;
use crate::rig::Outcome;
use crate::rig::Random;
use crate::rig::Rig;
use crate::rig::SHARDS_FROM;
use crate::rig::body;

const TASKS: u64 = 4;
const KEYS: u64 = 4;
const LENGTHS: [usize; 5] = [0, 300, 4096, 50_000, 700_000];
/// With these lengths every blob has shards, so that no copy reaches a failpoint first.
const CODED_LENGTHS: [usize; 5] = [0, 300, 4096, SHARDS_FROM, 600_000];

/// With these lengths, concurrent bodies share a batch.
const PACKED_LENGTHS: [usize; 5] = [300, 4097, 9000, 50_000, 200_000];

/// Number of operations of each task, if nothing kills the process earlier.
const STEPS: u64 = 60;

/// Content of an object, generated from a seed, so that only the seed is reported.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Value {
    seed: u64,
    length: usize,
    /// Length of the second part of a multipart object.
    second: usize,
}

impl Value {
    /// A value that is long enough for shards.
    pub const LONG: Self = Self { seed: 5, length: 800_000, second: 0 };

    pub fn bytes(&self) -> Vec<u8> {
        [body(self.seed, self.length), body(self.seed + 2, self.second)].concat()
    }

    /// Parses the output of [`Value::write`]; `None` for a deleted object.
    pub fn parse(text: &str) -> Option<Self> {
        let numbers: Vec<u64> = text.split(' ').map(|number| number.parse().unwrap()).collect();
        match numbers[..] {
            [seed, length, second] => Some(Self { seed, length: length as usize, second: second as usize }),
            _ => None,
        }
    }

    fn write(value: Option<Self>) -> String {
        match value {
            Some(Self { seed, length, second }) => format!("{seed} {length} {second}"),
            None => "0".to_owned(),
        }
    }
}

/// Writes a line to the pipe with a single call, so that a crash leaves only complete lines.
fn report(kind: char, text: &str) {
    let line = format!("{kind}{text}\n");
    std::io::stdout().write_all(line.as_bytes()).unwrap();
}

static PASSES: AtomicU64 = AtomicU64::new(0);

/// Opens the store and runs operations. The failpoint is set after `passes` operations.
pub fn run(directory: &Path, failpoint: &str, passes: u64, seed: u64, deployment: Deployment) {
    let (name, action) = failpoint.split_once('=').unwrap();
    let action = if action == "kill" { Action::Kill } else { Action::Error };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let rig = runtime.block_on(deployment.open(directory, seed));
    let lengths = match (deployment.is_coded(), deployment.is_packed()) {
        (true, _) => CODED_LENGTHS,
        (_, true) => PACKED_LENGTHS,
        _ => LENGTHS,
    };
    let volumes = deployment.volumes;
    PASSES.store(passes, Ordering::Relaxed);
    let count_operation = || {
        if PASSES
            .try_update(Ordering::Relaxed, Ordering::Relaxed, |abandoned| abandoned.checked_sub(1))
            .is_err()
        {
            failpoint::set(name, Some(action));
            if action == Action::Error {
                report('R', "");
            }
        }
    };
    runtime.block_on(async {
        let tasks = (0..TASKS)
            .map(|task| work(&rig, task, Random((seed * TASKS + task) << 8 | 1), &lengths, &count_operation));
        let jobs = async {
            let mut random = Random(seed << 1 | 1);
            for _ in 0..STEPS {
                if volumes > 1 {
                    let _ = provoke(&rig, name, &mut random).await;
                }
                // Errors are ignored, because they come from the failpoint.
                let _ = rig.tidy_up().await;
                tokio::task::yield_now().await;
            }
        };
        tokio::join!(futures_util::future::join_all(tasks), jobs);
        // The sweep reaches its failpoint only if an earlier crash has left an orphan.
        failpoint::set(name, Some(action));
        let _ = rig.tidy_up().await;
        if volumes > 1 {
            // The damage above may have ended before the failpoint was set, or may not have led to it.
            let mut random = Random(seed << 2 | 1);
            for _ in 0..STEPS {
                let _ = provoke(&rig, name, &mut random).await;
                let _ = rig.tidy_up().await;
            }
        }
    });
}

/// Does what leads a background job to the failpoint.
async fn provoke(rig: &Rig, failpoint: &str, random: &mut Random) -> Outcome<()> {
    match failpoint {
        _ if rig.volumes.len() == usize::from(crate::PACKED_VOLUMES) => {
            rig.pack(PackEffort::Everything).await.map(drop)
        }
        "store::repair::before_location" => rig.exchange_shards(random).await,
        _ if is_recoding(failpoint) => rig.recode().await.map(drop),
        _ => rig.damage(random).await,
    }
}

async fn work(rig: &Rig, task: u64, mut random: Random, lengths: &[usize], count_operation: &impl Fn()) {
    for _ in 0..STEPS {
        let key = format!("task{task}/key{}", random.below(KEYS));
        let value = Value { seed: random.next() >> 1, length: random.one_of(lengths), second: 0 };
        count_operation();
        let outcome = match random.below(8) {
            0..=3 => {
                report('B', &format!("{key} {}", Value::write(Some(value))));
                rig.put(&key, &value.bytes()).await
            }
            4 => {
                report('B', &format!("{key} {}", Value::write(None)));
                rig.delete(&key).await.map(drop)
            }
            5 => {
                let copy = format!("task{task}/copy");
                // The source is written first, so that the copied value is known.
                report('B', &format!("{key} {}", Value::write(Some(value))));
                if let Err(error) = rig.put(&key, &value.bytes()).await {
                    report_outcome(&key, Err(error));
                    continue;
                }
                report_outcome(&key, Ok(()));
                report('B', &format!("{copy} {}", Value::write(Some(value))));
                report_outcome(&copy, rig.copy(&key, &copy).await.map(drop));
                continue;
            }
            6 => {
                let value = Value { second: random.one_of(lengths), ..value };
                report('B', &format!("{key} {}", Value::write(Some(value))));
                multipart(rig, &key, value, random.below(4) == 0).await
            }
            _ => {
                let _ = rig.abandon(&value.bytes()).await;
                continue;
            }
        };
        report_outcome(&key, outcome);
    }
}

fn report_outcome(key: &str, outcome: Outcome<()>) {
    match outcome {
        Ok(()) => report('A', key),
        Err(_) => report('E', key),
    }
}

/// Writes a multipart object. With `leave_one`, it also begins an upload that is never completed.
async fn multipart(rig: &Rig, key: &str, value: Value, leave_one: bool) -> Outcome<()> {
    if leave_one {
        let abandoned = rig.begin(key).await?;
        rig.part(key, &abandoned, 9, &body(value.seed, value.length)).await?;
    }
    let id = rig.begin(key).await?;
    rig.part(key, &id, 1, &body(value.seed, value.length)).await?;
    rig.part(key, &id, 2, &body(value.seed + 2, value.second)).await?;
    match rig.complete(key, &id).await? {
        true => Ok(()),
        false => Err("the upload does not exist".into()),
    }
}
