#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use crate::server::doctor::Urgency;
use holdall_core::sys::machine::Machine;

const SYSTEM: FileSystem = FileSystem {
    device: 0,
    disk: String::new(),
    inodes: 1000,
    free_inodes: 900,
    is_in_memory: false,
    has_direct_io: Some(true),
};

fn config(volumes: &[&Path]) -> Config {
    let mut config = Config::defaults(&Machine { cores: 1, memory_bytes: 1 << 30 });
    config.storage.volumes = volumes.iter().map(|path| path.to_path_buf()).collect();
    config
}

#[test]
fn a_new_directory_has_no_problems() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("data");
    assert_eq!(examine_start(&config(&[&path]), &DataLayout::default(), std::slice::from_ref(&path)), []);
}

#[test]
fn a_directory_of_another_program_is_an_error() {
    let directory = tempfile::tempdir().unwrap();
    std::fs::File::create(directory.path().join("photo.jpg")).unwrap();
    let found =
        examine_start(&config(&[directory.path()]), &DataLayout::default(), &[directory.path().to_owned()]);
    assert!(found.len() == 1 && found[0].problem.contains("photo.jpg"), "{found:?}");
}

#[test]
fn file_systems_without_durability_or_direct_io_are_found() {
    let path = Path::new("/data");
    assert_eq!(examine_file_system(path, &SYSTEM), None);
    assert_eq!(examine_file_system(path, &FileSystem { has_direct_io: None, ..SYSTEM }), None);
    for (system, text) in [
        (FileSystem { is_in_memory: true, ..SYSTEM }, "in memory"),
        (FileSystem { has_direct_io: Some(false), ..SYSTEM }, "no direct I/O"),
    ] {
        assert!(examine_file_system(path, &system).unwrap().problem.contains(text));
    }
}

#[test]
fn a_disk_without_room_is_found() {
    let room = |free: u64, free_inodes: u64, inodes: u64| {
        let space = Space { total_bytes: 100 << 30, available_bytes: free << 30 };
        let found = examine_room(Path::new("/data"), space, &FileSystem { free_inodes, inodes, ..SYSTEM });
        found.map(|found| found.problem)
    };
    assert_eq!(room(50, 900, 1000), None);
    // Some file systems have no fixed number of inodes.
    assert_eq!(room(50, 0, 0), None);
    assert!(room(0, 900, 1000).unwrap().contains("is full"));
    assert!(room(9, 900, 1000).unwrap().contains("only 9 % free"));
    assert!(room(50, 9, 1000).unwrap().contains("only 9 more files"));
}

#[test]
fn volumes_on_one_disk_are_found_once() {
    let paths = ["/a", "/b", "/c", "/d"].map(PathBuf::from);
    let system = |disk: &str| FileSystem { disk: disk.to_owned(), ..SYSTEM };
    let disks = ["sda", "sdb", "sda", "sda"].map(system);
    let found = shared_disks(&paths.iter().zip(disks).collect::<Vec<_>>());
    assert!(found.len() == 1 && found[0].problem.starts_with("/a, /c, /d are"), "{found:?}");
}

#[test]
fn too_few_volumes_for_the_parity_are_found() {
    let urgency = |is_parity_optional, volumes| {
        let layout = DataLayout { parity: 2, is_parity_optional, ..DataLayout::default() };
        examine_parity(&layout, volumes).map(|diagnosis| diagnosis.urgency)
    };
    assert_eq!(
        [urgency(false, 2), urgency(true, 2), urgency(false, 3)],
        [Some(Urgency::Error), Some(Urgency::Warning), None]
    );
}

#[test]
fn volumes_on_one_file_system_divide_its_size() {
    let directory = tempfile::tempdir().unwrap();
    let paths = ["1", "2"].map(|name| directory.path().join(name));
    let whole = sizes(&paths[..1])[0];
    assert!(whole > 0);
    assert_eq!(sizes(&paths), [whole / 2; 2]);
}
