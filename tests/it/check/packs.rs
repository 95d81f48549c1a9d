//! The check and the rebuild of a deployment with packs.
#![allow(clippy::disallowed_methods, reason = "the tests simulate a disk that loses files")]

use holdall::config::Config;
use holdall::server::check;
use holdall::server::check::FindingKind;
use holdall::server::check::Options;
use holdall::server::check::Report;
use holdall::server::check::rebuild;
use holdall::server::check::rebuild::RebuildOptions;
use holdall::sys::machine::Machine;

use super::deployment::NoProgress;
use crate::admin::command::wait_for;
use crate::harness::process::Process;
use crate::rig::body;

const OBJECTS: u64 = 60;

fn content(number: u64) -> Vec<u8> {
    body(number + 1, 5000 + 1500 * number as usize)
}

fn config(server: &Process) -> Config {
    let mut config = Config::defaults(&Machine::observe());
    config.storage.volumes = (0..6).map(|number| server.volume(number)).collect();
    config
}

/// Returns the part files on one volume.
fn files_on(server: &Process, volume: usize) -> Vec<std::path::PathBuf> {
    let list = |path: std::path::PathBuf| std::fs::read_dir(path).unwrap().map(|entry| entry.unwrap().path());
    list(server.volume(volume).join("blobs")).flat_map(list).collect()
}

/// Returns a server with objects that are not packed yet.
fn filled() -> Process {
    let server = Process::start(6, &["--parity", "2"]);
    server.run_ok(&["job", "pause", "pack"]);
    let client = server.s3();
    assert_eq!(client.put("/bucket", "").status, 200);
    for number in 0..OBJECTS {
        assert_eq!(client.put(&format!("/bucket/{number}"), content(number)).status, 200);
    }
    server
}

/// Has one pack of 4+2 shards written, and stops the server. With `keeps_files`, the objects also keep their earlier files.
fn packed(mut server: Process, keeps_files: bool) -> Process {
    if keeps_files {
        server.run_ok(&["job", "pause", "reclaim"]);
    }
    server.run_ok(&["job", "resume", "pack"]);
    server.run_ok(&["job", "start", "pack"]);
    wait_for("the pack", || {
        server.admin().get("/admin/v1/jobs/pack").text().contains(r#""last_finished":""#)
    });
    wait_for("the old files to go", || {
        keeps_files || (0..6).all(|volume| files_on(&server, volume).len() == 1)
    });
    server.stop();
    server
}

fn check(server: &Process) -> Report {
    check::run(&config(server), Options { deep: true, examples_max: 5 }, &NoProgress).unwrap()
}

fn findings(server: &Process) -> Vec<(FindingKind, u64)> {
    check(server).findings.iter().map(|finding| (finding.kind, finding.count)).collect()
}

fn lose_files(server: &Process, volume: usize) {
    files_on(server, volume).into_iter().for_each(|file| std::fs::remove_file(file).unwrap());
}

#[test]
fn the_check_reads_packs_and_names_each_lost_member() {
    let server = packed(filled(), false);
    let report = check(&server);
    assert!(report.is_clean() && report.counts.blobs == OBJECTS, "{report:#?}");
    (0..2).for_each(|volume| lose_files(&server, volume));
    assert_eq!(findings(&server), [(FindingKind::BlobShortUnknown, 1)]);
    (2..6).for_each(|volume| lose_files(&server, volume));
    assert_eq!(findings(&server), [(FindingKind::BlobLost, OBJECTS)]);
}

#[test]
fn the_check_reports_readable_members_of_a_pack_without_enough_shards() {
    let server = packed(filled(), false);
    let files = (0..6).flat_map(|volume| files_on(&server, volume));
    let is_lost = |file: &std::path::PathBuf| file.extension().is_some_and(|index| index >= "3");
    files.filter(is_lost).for_each(|file| std::fs::remove_file(file).unwrap());
    let kinds = Vec::from_iter(findings(&server).into_iter().map(|(kind, _)| kind));
    assert_eq!(kinds, [FindingKind::BlobLost, FindingKind::BlobShortUnknown]);
}

#[test]
fn a_rebuild_finds_each_packed_object_once_even_without_two_shards() {
    for keeps_files in [false, true] {
        let mut server = packed(filled(), keeps_files);
        assert!(check(&server).is_clean(), "{:#?}", check(&server));
        (0..6).for_each(|volume| drop(std::fs::remove_dir_all(server.volume(volume).join("meta"))));
        (0..2).for_each(|volume| lose_files(&server, volume));
        let rebuilt = rebuild::run(&config(&server), RebuildOptions::default(), &NoProgress).unwrap();
        assert_eq!(
            (rebuilt.objects, rebuilt.superseded, rebuilt.unknown_blobs),
            (OBJECTS, 0, 0),
            "{rebuilt:?}"
        );
        assert_eq!(findings(&server), [(FindingKind::BlobShort, 1)]);
        server.resume(6, &["--parity", "2"]).unwrap();
        for number in 0..OBJECTS {
            assert!(server.s3().get(&format!("/bucket/{number}")).body == content(number), "{number}");
        }
        wait_for("the repair", || (0..6).all(|volume| files_on(&server, volume).len() == 1));
    }
}

#[test]
fn outdated_metadata_finds_a_newer_pack_although_a_volume_is_lost() {
    let mut server = filled();
    server.stop();
    let replicas = Vec::from_iter((0..5).map(|volume| server.volume(volume).join("meta")));
    for replica in &replicas {
        let mut copy = std::process::Command::new("cp");
        assert!(copy.arg("-a").arg(replica).arg(replica.with_extension("kept")).status().unwrap().success());
    }
    server.resume(6, &["--parity", "2"]).unwrap();
    let mut server = packed(server, false);
    for replica in &replicas {
        std::fs::remove_dir_all(replica).unwrap();
        std::fs::rename(replica.with_extension("kept"), replica).unwrap();
    }
    std::fs::remove_dir_all(server.volume(5)).unwrap();
    server.resume(6, &["--parity", "2"]).unwrap();
    server.run_ok(&["job", "start", "sweep"]);
    wait_for("the sweep", || server.s3().get("/bucket/0").status == 200);
    for number in 0..OBJECTS {
        assert!(server.s3().get(&format!("/bucket/{number}")).body == content(number), "{number}");
    }
}

#[test]
fn a_rebuild_takes_each_member_from_a_pack_that_has_it_intact() {
    let mut server = packed(filled(), false);
    let all_files = |server: &Process| Vec::from_iter((0..6).flat_map(|volume| files_on(server, volume)));
    let old =
        Vec::from_iter(all_files(&server).into_iter().map(|file| (std::fs::read(&file).unwrap(), file)));
    server.resume(6, &["--parity", "2"]).unwrap();
    assert_eq!(server.s3().delete("/bucket/0").status, 204);
    server.run_ok(&["job", "start", "pack"]);
    wait_for("the rewrite", || old.iter().all(|(_, file)| !file.exists()));
    server.stop();
    for file in all_files(&server).iter().filter(|file| file.extension().is_some_and(|index| index < "3")) {
        let mut bytes = std::fs::read(file).unwrap();
        (0..3).for_each(|number| bytes[number * 2 * 65_536] ^= 1);
        std::fs::write(file, bytes).unwrap();
    }
    old.iter().for_each(|(bytes, file)| std::fs::write(file, bytes).unwrap());
    (0..6).for_each(|volume| drop(std::fs::remove_dir_all(server.volume(volume).join("meta"))));
    let rebuilt = rebuild::run(&config(&server), RebuildOptions::default(), &NoProgress).unwrap();
    assert_eq!((rebuilt.objects, rebuilt.unknown_blobs), (OBJECTS, 0), "{rebuilt:?}");
    server.resume(6, &["--parity", "2"]).unwrap();
    for number in 0..OBJECTS {
        assert!(server.s3().get(&format!("/bucket/{number}")).body == content(number), "{number}");
    }
}
