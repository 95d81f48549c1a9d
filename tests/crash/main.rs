#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]
//! Kills a process at each failpoint of a write, and checks the remaining data.
//!
//! `cargo test --features failpoints --test crash [-- FAILPOINT | packs]`. The test starts itself as a child process.
//! The child runs random operations in several tasks, reports which operations have begun and which were
//! acknowledged, and dies at a failpoint. Then the test opens the same directory and checks that
//! - all acknowledged changes exist, and no deleted object has returned;
//! - interrupted operations have happened completely or not at all;
//! - listings, counters and part files match, and after a sweep there are no orphans.
//!
//! With a parity, each blob must also have exactly one complete set of files after the background jobs.
//!
//! The directory is reused for several crashes, so each start also begins with the result of the previous
//! crash.

#[path = "../rig/mod.rs"]
mod rig;
mod workload;

use std::collections::BTreeMap;
use std::io::BufRead as _;
use std::io::BufReader;
use std::path::Path;
use std::process::Command;
use std::process::Stdio;
use std::time::Duration;
use std::time::Instant;

use holdall::meta::Durability;
use holdall_core::sys::entropy::Entropy as _;
use holdall_core::sys::entropy::SeededEntropy;
use holdall_core::sys::entropy::seeded;
use rig::Outcome;
use rig::Rig;
use rig::Storage;
use workload::Value;

/// All failpoints of a write, and the maximum number of operations before the crash.
const FAILPOINTS: [(&str, u64); 22] = [
    ("volume::part::before_write", 20),
    ("volume::part::before_tail", 40),
    ("volume::part::before_sync", 40),
    ("volume::part::before_dir_sync", 40),
    ("volume::part::after_dir_sync", 40),
    ("store::stage::landed", 30),
    ("store::commit::before_submit", 80),
    ("meta::commit::before_write", 60),
    ("meta::commit::after_write", 60),
    ("meta::commit::before_ack", 60),
    ("meta::replica::before_write", 60),
    ("meta::replica::after_write", 60),
    ("store::commit::before_reply", 80),
    ("store::reclaim::before_unlink", 20),
    ("store::reclaim::after_unlink", 20),
    ("store::sweep::before_unlink", 0),
    ("store::repair::before_copy", 30),
    ("store::repair::before_finish", 30),
    ("store::repair::after_finish", 30),
    ("store::repair::before_quarantine", 30),
    ("store::repair::before_adopt", 30),
    ("store::repair::before_row", 30),
];

/// Failpoints while a metadata replica is rebuilt. Before each crash, one replica is deleted.
const REBUILD: [&str; 4] = [
    "meta::replica::copying",
    "meta::replica::before_swap",
    "meta::replica::between_renames",
    "meta::replica::after_renames",
];

fn is_rebuild(failpoint: &str) -> bool {
    REBUILD.iter().any(|rebuild| failpoint.starts_with(rebuild))
}

/// Failpoints that are tried with shards, and the maximum number of operations before the crash. The commit of the metadata
/// is the same as with copies.
const WITH_PARITY: [(&str, u64); 18] = [
    ("volume::part::before_write=kill", 10),
    ("volume::part::before_tail=kill", 10),
    ("volume::part::before_sync=kill", 10),
    ("volume::part::before_dir_sync=kill", 10),
    ("volume::part::after_dir_sync=kill", 10),
    ("store::stage::landed=kill", 10),
    ("store::commit::before_submit=kill", 20),
    ("store::commit::before_reply=kill", 20),
    ("store::reclaim::before_unlink=kill", 5),
    ("store::reclaim::after_unlink=kill", 5),
    ("store::sweep::before_unlink=kill", 0),
    ("store::repair::before_copy=kill", 5),
    ("store::repair::before_finish=kill", 5),
    ("store::repair::after_finish=kill", 5),
    ("store::repair::before_quarantine=kill", 5),
    ("store::repair::before_adopt=kill", 5),
    ("store::repair::before_location=kill", 5),
    ("store::repair::before_row=kill", 5),
];

/// Failpoints of a recoding. The parity changes before each crash.
const RECODING: [&str; 3] =
    ["store::recode::before_verify", "store::recode::before_commit", "store::recode::before_unlink"];

fn is_recoding(failpoint: &str) -> bool {
    RECODING.iter().any(|recoding| failpoint.starts_with(recoding))
}

/// Failpoints that are tried with small bodies and a parity, and the maximum number of operations before the crash.
const PACKING: [(&str, u64); 9] = [
    ("store::pack::batch_written", 40),
    ("store::pack::before_verify", 40),
    ("store::pack::before_commit", 40),
    ("store::pack::before_retire", 40),
    ("volume::part::before_sync", 60),
    ("store::commit::before_submit", 80),
    ("meta::commit::after_write", 80),
    ("store::reclaim::before_unlink", 40),
    ("store::reclaim::after_unlink", 40),
];

/// Number of volumes in the scenarios with packs.
const PACKED_VOLUMES: u8 = 5;

/// Number of volumes with a parity.
const CODED_VOLUMES: u8 = 4;

/// Number of volumes, and the parity. Without a parity, up to three volumes have a copy.
#[derive(Clone, Copy)]
struct Deployment {
    volumes: u8,
    parity: u8,
}

impl Deployment {
    const fn is_coded(self) -> bool {
        self.volumes == CODED_VOLUMES
    }

    const fn is_packed(self) -> bool {
        self.volumes == PACKED_VOLUMES
    }

    fn storage(self) -> Storage {
        match self.parity {
            0 => Storage::copies(self.volumes.min(3).into()),
            parity => Storage::parity(parity),
        }
    }

    /// Opens the store. Each start needs another seed, or it would give new blobs the ids of stored ones.
    async fn open(self, directory: &Path, seed: u64) -> Rig {
        let machine = rig::machine_with(SeededEntropy::new(seed)).unwrap();
        Rig::open_with(directory, (self.volumes, self.storage()), Durability::Strict, machine).await.unwrap()
    }
}

/// Number of crashes at each failpoint, in the same directory, unless `HOLDALL_CRASHES` has another one.
const CRASHES: u64 = 3;

/// Maximum time to open the store. It detects hanging, but not a slow machine.
const READY_MAX: Duration = Duration::from_secs(30);

fn main() {
    if let Ok(child) = std::env::var("HOLDALL_CRASH_CHILD") {
        let fields: Vec<&str> = child.split('|').collect();
        let [directory, failpoint, passes, seed, volumes, parity] = fields[..] else { panic!("{child}") };
        workload::run(
            Path::new(directory),
            failpoint,
            passes.parse().unwrap(),
            seed.parse().unwrap(),
            Deployment { volumes: volumes.parse().unwrap(), parity: parity.parse().unwrap() },
        );
        return;
    }
    let filter = std::env::args().skip(1).find(|argument| !argument.starts_with('-')).unwrap_or_default();
    let mut scenarios = 0;
    for (volumes, mode) in [(1, "kill"), (3, "kill"), (3, "error")] {
        for (failpoint, passes_max) in FAILPOINTS.iter().filter(|(failpoint, _)| failpoint.contains(&filter))
        {
            // Only these failpoints can return an error.
            let fallible = [
                "volume::part::before_write",
                "volume::part::before_sync",
                "meta::commit::before_write",
                "meta::replica::before_write",
            ];
            // With one volume, there are no repairs.
            let is_reached = volumes > 1 || !failpoint.starts_with("store::repair::");
            if is_reached && (mode == "kill" || fallible.contains(failpoint)) {
                scenario(&format!("{failpoint}={mode}"), *passes_max, Deployment { volumes, parity: 0 });
                scenarios += 1;
            }
        }
    }
    for failpoint in REBUILD.iter().filter(|failpoint| failpoint.contains(&filter)) {
        scenario(&format!("{failpoint}=kill"), 0, Deployment { volumes: 3, parity: 0 });
        scenarios += 1;
    }
    for (failpoint, passes_max) in WITH_PARITY.iter().filter(|(failpoint, _)| failpoint.contains(&filter)) {
        scenario(failpoint, *passes_max, Deployment { volumes: CODED_VOLUMES, parity: 2 });
        scenarios += 1;
    }
    for failpoint in RECODING.iter().filter(|failpoint| failpoint.contains(&filter)) {
        scenario(&format!("{failpoint}=kill"), 0, Deployment { volumes: CODED_VOLUMES, parity: 0 });
        scenarios += 1;
    }
    for (failpoint, passes_max) in
        PACKING.iter().filter(|(failpoint, _)| failpoint.contains(&filter) || filter == "packs")
    {
        scenario(
            &format!("{failpoint}=kill"),
            *passes_max,
            Deployment { volumes: PACKED_VOLUMES, parity: 2 },
        );
        scenarios += 1;
    }
    // The output has the format of the standard test harness.
    println!("test result: ok. {scenarios} passed; 0 failed");
}

/// Returns a new seed, which follows from the one that the test has printed. The generators of the workload shift it by some bits.
fn next_seed() -> u64 {
    let mut bytes = [0; 8];
    seeded().fill(&mut bytes[..6]);
    u64::from_le_bytes(bytes)
}

/// Possible values of each key: the last acknowledged value, and those of later unacknowledged operations.
type Known = BTreeMap<String, Vec<Option<Value>>>;

fn scenario(failpoint: &str, passes_max: u64, mut deployment: Deployment) {
    let volumes = deployment.volumes;
    let directory = tempfile::tempdir().unwrap();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let mut known = Known::new();
    let (mut acknowledged, mut slowest) = (0, Duration::ZERO);
    if is_rebuild(failpoint) {
        // Only replicas with data are rebuilt, so the store is created first.
        drop(runtime.block_on(deployment.open(directory.path(), next_seed())));
    }
    if deployment.is_coded() {
        // The child never changes this object, so there is always a blob to repair or to recode.
        let rig = runtime.block_on(deployment.open(directory.path(), next_seed()));
        runtime.block_on(rig.put("kept", &Value::LONG.bytes())).unwrap();
        known.insert("kept".to_owned(), vec![Some(Value::LONG)]);
    }
    for crash in 0..std::env::var("HOLDALL_CRASHES").map_or(CRASHES, |count| count.parse().unwrap()) {
        if is_recoding(failpoint) {
            deployment.parity = [2, 1, 0][crash as usize % 3];
        }
        // The sweep only finds orphans if a previous crash has left some.
        let crashes = match failpoint.contains("sweep") {
            true => vec![("store::stage::landed=kill", false), (failpoint, true)],
            false => vec![(failpoint, true)],
        };
        for (failpoint, runs_jobs) in crashes {
            let seed = next_seed();
            let passes = rig::Random(seed << 3 | 1).below(passes_max + 1);
            let child = Child { directory: directory.path(), failpoint, passes, seed, deployment };
            acknowledged += child.run_until_crash(&mut known);
            let examined = examine(directory.path(), deployment, &mut known, (failpoint, runs_jobs));
            slowest = slowest.max(runtime.block_on(examined));
        }
    }
    println!("{failpoint:40} {volumes} volumes: {acknowledged} acknowledged, ready in {slowest:.0?}");
}

struct Child<'a> {
    directory: &'a Path,
    failpoint: &'a str,
    passes: u64,
    seed: u64,
    deployment: Deployment,
}

impl Child<'_> {
    /// Runs the child until it dies, and records its output. Returns the number of acknowledged operations.
    fn run_until_crash(&self, known: &mut Known) -> usize {
        let Self { directory, failpoint, passes, seed, deployment: Deployment { volumes, parity } } = self;
        let rebuilds = is_rebuild(failpoint);
        if rebuilds {
            // The replica may be incomplete or already repaired after the last crash.
            let _ = std::fs::remove_dir_all(directory.join("disk1/meta"));
        }
        let mut child = Command::new(std::env::current_exe().unwrap())
            // This failpoint is reached before the first operation.
            .env("HOLDALL_FAILPOINTS", if rebuilds { failpoint } else { "" })
            .env(
                "HOLDALL_CRASH_CHILD",
                format!("{}|{failpoint}|{passes}|{seed}|{volumes}|{parity}", directory.display()),
            )
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let (mut acknowledged, mut reached) = (0, false);
        for line in BufReader::new(child.stdout.take().unwrap()).lines() {
            let line = line.unwrap();
            let (kind, rest) = line.split_at(1);
            match kind {
                "B" => {
                    let (key, value) = rest.split_once(' ').unwrap();
                    known.entry(key.to_owned()).or_insert_with(|| vec![None]).push(Value::parse(value));
                }
                "A" => {
                    let possible = known.get_mut(rest).unwrap();
                    possible.drain(..possible.len() - 1);
                    acknowledged += 1;
                }
                // The operation failed. Like an interrupted operation, it may have happened or not.
                "E" => {}
                "R" => reached = true,
                _ => panic!("unexpected output of the child: {line:?}"),
            }
        }
        let status = child.wait().unwrap();
        // Without an exit code, the process was killed by a signal at the failpoint.
        reached |= status.code().is_none();
        assert!(reached, "{failpoint} was not reached after {passes} operations: {status}");
        assert!(failpoint.ends_with("kill") || status.success(), "{failpoint}: {status}");
        acknowledged
    }
}

/// Opens the remaining data and checks it. Afterwards `known` contains exactly the values found.
async fn examine(
    directory: &Path,
    deployment: Deployment,
    known: &mut Known,
    (failpoint, runs_jobs): (&str, bool),
) -> Duration {
    let begun = Instant::now();
    let (volumes, replicas) = (deployment.volumes, deployment.storage().replicas);
    let rig = deployment.open(directory, next_seed()).await;
    let ready = begun.elapsed();
    assert!(ready < READY_MAX, "opening the store took {ready:?}");
    let context = |key: &str| format!("{key} after {failpoint} on {volumes} volumes");
    // Checks the data as the crash has left it, and again after the background jobs.
    for _ in 0..1 + usize::from(runs_jobs) {
        let listed = rig.all().await.unwrap();
        assert!(listed.keys().all(|key| known.contains_key(key)), "listed, but never written: {listed:?}");
        for (key, possible) in known.iter_mut() {
            let bytes =
                rig.get(key, 0..u64::MAX).await.unwrap_or_else(|error| panic!("{}: {error}", context(key)));
            assert_eq!(
                listed.get(key).copied(),
                bytes.as_ref().map(|bytes| bytes.len() as u64),
                "{}",
                context(key)
            );
            let found = possible.iter().find(|value| value.map(|value| value.bytes()) == bytes);
            let found = *found.unwrap_or_else(|| panic!("{} has no expected value", context(key)));
            *possible = vec![found];
        }
        if runs_jobs {
            rig.tidy_up().await.unwrap();
            let copies = if failpoint.ends_with("error") { replicas / 2 + 1 } else { replicas };
            rig.check_books(copies)
                .await
                .unwrap_or_else(|error| panic!("{}: {error}", context("the final check")));
            if deployment.is_packed() {
                for blob in rig.named().await.unwrap() {
                    rig.inspect(blob).unwrap().complete_scheme(replicas).unwrap();
                }
            }
            if deployment.is_coded() {
                check_coding(&rig, deployment, failpoint)
                    .await
                    .unwrap_or_else(|error| panic!("{}: {error}", context("the files")));
            }
        }
    }
    ready
}

/// Checks that each blob has exactly one complete set of files, and that a recoding brings it to the parity of the deployment.
async fn check_coding(rig: &Rig, deployment: Deployment, failpoint: &str) -> Outcome<()> {
    let (named, replicas) = (rig.named().await?, deployment.storage().replicas);
    if is_recoding(failpoint) {
        rig.take_census().await?;
        for blob in &named {
            rig.restore(*blob).await?;
        }
    } else {
        for blob in &named {
            rig.inspect(*blob)?.complete_scheme(replicas)?;
        }
    }
    // A write on a busy machine may have made copies instead of shards.
    rig.recode().await?;
    for blob in named {
        let parity = rig.inspect(blob)?.complete_scheme(replicas)?.map_or(0, |(_, parity)| parity);
        if parity != usize::from(deployment.parity) {
            return Err(format!("{blob} has a parity of {parity}").into());
        }
    }
    Ok(())
}
