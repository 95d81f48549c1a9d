#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]
//! Benchmarks: how fast a lost volume is refilled and how fast a scrub reads, compared with the raw speed of
//! the disk. Run `cargo test --profile quick --lib throughput -- --ignored --nocapture` on an idle machine.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use super::Command;
use super::JobControl;
use super::RebalanceJob;
use super::RepairJob;
use super::ScrubJob;
use super::worker::Job;
use super::worker::Step;
use crate::store::fixture::Fixture;
use crate::store::fixture::body;
use crate::sys::clock::SystemClock;
use crate::sys::disk::Disk as _;
use crate::sys::disk::NewFile;
use crate::sys::disk::RealDisk;
use crate::sys::timer;
use crate::volume::AlignedBuffer;

const OBJECTS: u64 = 60;
const LENGTHS: [usize; 3] = [1 << 20, 4 << 20, 16 << 20];

async fn run(job: &mut dyn Job, control: &JobControl) -> f64 {
    let begun = timer::now();
    while job.step(control).await.unwrap() == Step::Busy {}
    timer::since(begun).as_secs_f64()
}

/// Reads files one after the other without the page cache, if possible. With `to`, also writes and syncs
/// copies there. Returns the seconds.
fn copy_files(files: &[std::path::PathBuf], to: Option<&Path>) -> f64 {
    let begun = timer::now();
    for (number, path) in files.iter().enumerate() {
        let file = RealDisk.open(path).unwrap();
        let length = file.length().unwrap();
        let copy = to.map(|to| {
            let new = NewFile { direct: true, reserve_bytes: length };
            RealDisk.create(&to.join(number.to_string()), new).unwrap()
        });
        let mut at = 0;
        while at < length {
            let mut bytes = vec![0; (length - at).min(1 << 20) as usize];
            file.read_at(&mut bytes, at).unwrap();
            file.forget(at, bytes.len() as u64);
            if let Some(copy) = &copy {
                let mut buffer = AlignedBuffer::with_capacity(bytes.len());
                buffer.fill_from(&bytes);
                copy.write_at(buffer.padded(), at).unwrap();
            }
            at += bytes.len() as u64;
        }
        if let Some(copy) = copy {
            copy.set_length(length).unwrap();
            copy.sync().unwrap();
        }
    }
    timer::since(begun).as_secs_f64()
}

#[tokio::test]
#[ignore = "it measures the machine"]
async fn repair_and_scrub_compared_with_the_raw_disk() {
    let fixture = Fixture::new(3, 3);
    let bucket = fixture.bucket("bucket").await;
    for number in 0..OBJECTS {
        let length = LENGTHS[number as usize % LENGTHS.len()];
        fixture.put(&bucket, &format!("k{number}"), &body(number, length)).await;
    }
    let files = fixture.files();
    let of = |volume: usize| {
        let some = files.iter().filter(|(number, _)| *number == volume);
        some.map(|(_, path)| path.clone()).collect::<Vec<_>>()
    };
    let megabytes = |files: &[std::path::PathBuf]| {
        files.iter().map(|path| std::fs::metadata(path).unwrap().len()).sum::<u64>() as f64 / 1e6
    };
    let lost = of(1);
    let (size, elsewhere) = (megabytes(&lost), tempfile::tempdir().unwrap());
    let copied = copy_files(&of(0), Some(elsewhere.path()));
    #[expect(clippy::disallowed_methods, reason = "damage from outside")]
    lost.iter().for_each(|path| std::fs::remove_file(path).unwrap());
    let control = JobControl::new("job", 0, Arc::default(), Arc::new(SystemClock));
    run(&mut RebalanceJob::new(Arc::clone(&fixture.store), Arc::new(SystemClock)), &control).await;
    let repaired = run(&mut RepairJob::new(Arc::clone(&fixture.store)), &control).await;
    assert!(fixture.repairs().is_empty());
    println!("plain copy {:.0} MB/s, repair {:.0} MB/s", size / copied, size / repaired);
    let all: Vec<_> = files.iter().map(|(_, path)| path.clone()).collect();
    let (size, read) = (megabytes(&all), copy_files(&all, None));
    let mut scrub = ScrubJob::new(Arc::clone(&fixture.store), Arc::new(SystemClock), Duration::from_secs(1));
    control.command(Command::Start);
    let scrubbed = run(&mut scrub, &control).await;
    println!("plain read {:.0} MB/s, scrub {:.0} MB/s", size / read, size / scrubbed);
}
