//! Lets the first, the second, the third, … disk operation fail, until the work finishes without reaching the
//! fault. Faults happen once or permanently, on one volume or on all, and as I/O errors or as a full disk.
//!
//! The test checks that the fault of a single volume fails no request while a quorum is left, that errors
//! have the correct type, that no data is lost, that no wrong bytes are served, and that the same work
//! succeeds on healthy disks without leaving files behind.

use std::path::Path;
use std::sync::Arc;

use crate::FAILPOINTS_IN_USE;
use crate::block_on;
use crate::for_each;
use crate::is_long;
use crate::rig::Storage;
use crate::rig::client::Request;
use crate::rig::failure::Kind;
use crate::rig::model::Condition;
use crate::rig::open_volumes;
use crate::rig::world::Shape;
use crate::rig::world::Step;
use crate::rig::world::World;
use holdall::sys::disk::Disk;
use holdall::sys::disk::Lasts;
use holdall::sys::disk::SimDisk;

const EIO: i32 = 5;
const ENOSPC: i32 = 28;

const FAULTS: [(i32, Lasts); 6] = [
    (EIO, Lasts::Once),
    (EIO, Lasts::There),
    (EIO, Lasts::Everywhere),
    (ENOSPC, Lasts::Once),
    (ENOSPC, Lasts::There),
    (ENOSPC, Lasts::Everywhere),
];

/// The short form tries each of the first operations and then only every 83rd. Later operations mostly list
/// directories.
const FIRST_OPERATIONS: usize = 60;
const STRIDE: usize = 83;

/// Upper limit for the number of disk operations of a workload.
const OPERATIONS_MAX: usize = 2000;

struct Workload {
    name: &'static str,
    volumes: u8,
    /// Steps on healthy disks.
    before: Vec<Step>,
    /// Steps on failing disks, which are repeated on healthy disks.
    work: Vec<Step>,
}

fn workload(name: &'static str, volumes: u8, before: &[Step], work: &[Step]) -> Workload {
    Workload { name, volumes, before: before.to_vec(), work: work.to_vec() }
}

fn put(key: usize, length: usize) -> Step {
    Step::Request(Request::Put((0, key), (key as u64 + 1, length), Condition::Always))
}

fn get(key: usize) -> Step {
    Step::Request(Request::Get((0, key), 0, u64::MAX / 2))
}

fn workloads() -> Vec<Workload> {
    let delete = |key| Step::Request(Request::Delete((0, key)));
    let copy = |from, to| Step::Request(Request::Copy((0, from), (0, to)));
    let (begin, complete) = (Step::Request(Request::Begin((0, 5))), Step::Request(Request::Complete(0)));
    let abort = Step::Request(Request::Abort(0));
    let part = |number, length| Step::Request(Request::Part(0, number, (number.into(), length)));
    let upload = [begin, part(1, 5000), part(2, 70_000)];
    let completed = [&upload[..], &[complete]].concat();
    let aborted = [&upload[..], &[abort, Step::Reclaim]].concat();
    vec![
        workload("put small", 3, &[], &[put(0, 700)]),
        workload("put large, 1 volume", 1, &[], &[put(0, 70_000)]),
        workload("put large, 3 volumes", 3, &[], &[put(0, 70_000)]),
        workload("put in several buffers", 3, &[], &[put(0, 1_200_000)]),
        workload("overwrite", 3, &[put(0, 9000)], &[put(0, 5000), Step::Reclaim]),
        workload("delete and reclaim", 3, &[put(0, 9000)], &[delete(0), Step::Reclaim]),
        workload("multipart, completed", 3, &[], &completed),
        workload("multipart, aborted", 3, &[], &aborted),
        workload("copy", 3, &[put(0, 9000)], &[copy(0, 1), put(0, 6000), get(1), Step::Reclaim]),
        workload("read", 1, &[put(0, 600_000)], &[get(0)]),
        workload("read past a bad copy", 3, &[put(0, 70_000), Step::Rot(3)], &[get(0)]),
        workload("read past two bad copies", 3, &[put(0, 70_000), Step::Rot(1), Step::Rot(5)], &[get(0)]),
        workload(
            "sweep",
            3,
            &[put(0, 9000), Step::Cut(3), Step::CutWithin(16, interrupted_put(), 3)],
            &[Step::Sweep],
        ),
        workload("repair", 3, &[put(0, 70_000), Step::Damage((0, 0))], &[Step::Repair]),
        workload("put, read, put", 3, &[put(0, 9000)], &[get(0), put(1, 5000), get(1)]),
    ]
}

/// Returns a request that leaves orphans if it is interrupted late.
fn interrupted_put() -> Request {
    Request::Put((0, 2), (7, 9000), Condition::Always)
}

/// Runs a workload with a fault at each disk operation. Returns the number of operations.
async fn fail_at_each_operation(workload: &Workload, errno: i32, lasts: Lasts) -> usize {
    let shape = Shape::new(workload.volumes, Storage::copies(workload.volumes.into()));
    let mut world = World::new(shape, 1).await;
    world.finds_damage_directly = true;
    let mut number = 0;
    while number < OPERATIONS_MAX {
        number += if number < FIRST_OPERATIONS || is_long() { 1 } else { STRIDE };
        world.clear_quarantine();
        let context = |message: &str| panic!("{}, {errno} {lasts:?} at {number}: {message}", workload.name);
        for step in &workload.before {
            world.run(step).await.unwrap_or_else(|message| context(&message));
        }
        world.disk.inject(number, errno, lasts);
        // A fault of one volume must not fail any request while another volume has a good copy.
        let bad_copies = workload.before.iter().filter(|step| matches!(step, Step::Rot(_))).count();
        let is_covered = usize::from(workload.volumes) > 1 + bad_copies && lasts != Lasts::Everywhere;
        for step in &workload.work {
            match world.attempt(step).await {
                Ok(comparison) => comparison.unwrap_or_else(|message| context(&message)),
                Err(failure) => {
                    let is_expected = match (step, errno) {
                        _ if is_covered && matches!(step, Step::Request(_)) => false,
                        (Step::Request(Request::Get(..)), EIO) => {
                            matches!(failure.kind, Kind::Unavailable | Kind::Damaged)
                        }
                        (_, ENOSPC) => failure.kind == Kind::NoSpace,
                        _ => failure.kind == Kind::Unavailable,
                    };
                    if !is_expected {
                        context(&format!("{step:?} failed with {failure}"));
                    }
                }
            }
        }
        let was_reached = world.disk.take_fault();
        world.degraded();
        world.restart(false, &mut |_| 1).await.unwrap_or_else(|message| context(&message));
        for step in &workload.work {
            world.run(step).await.unwrap_or_else(|message| context(&format!("repeated {step:?}: {message}")));
        }
        world.run(&Step::Settle).await.unwrap_or_else(|message| context(&message));
        if !was_reached {
            return number;
        }
    }
    panic!("{} needs too many operations", workload.name);
}

#[test]
fn a_failing_disk_operation_loses_no_data() {
    let _shared = FAILPOINTS_IN_USE.read();
    let workloads = workloads();
    let cases: Vec<(&Workload, i32, Lasts)> =
        workloads.iter().flat_map(|workload| FAULTS.map(|(errno, lasts)| (workload, errno, lasts))).collect();
    let operations = for_each(&cases, |(workload, errno, lasts)| {
        let operations = block_on(fail_at_each_operation(workload, *errno, *lasts));
        println!("{:28} {errno:2} {lasts:?}: {operations} operations", workload.name);
        operations
    });
    println!("{operations} faults in {} workloads, 0 lost, 0 wrong bytes", workloads.len());
}

/// After a failure at any operation, formatting can be repeated. Opening either fails or succeeds, but never
/// creates another volume.
#[test]
fn failed_formatting_can_be_repeated() {
    for (errno, lasts) in FAULTS {
        for number in 1.. {
            let sim = SimDisk::default();
            let disk: Arc<dyn Disk> = Arc::new(sim.clone());
            sim.inject(number, errno, lasts);
            let formatted = open_volumes(&disk, Path::new("/"), 1);
            let was_reached = sim.take_fault();
            assert!(formatted.is_ok() || was_reached);
            sim.crash();
            let again = open_volumes(&disk, Path::new("/"), 1).unwrap();
            let id = again[0].id();
            sim.inject(number, errno, lasts);
            let opened = holdall::volume::Volume::open(disk.clone(), Path::new("/disk0"));
            assert!(opened.is_ok_and(|volume| volume.id() == id) || sim.has_failed());
            sim.repair();
            assert!(holdall::volume::Volume::open(disk, Path::new("/disk0")).is_ok());
            if !was_reached {
                break;
            }
        }
    }
}
