//! Tests of the hazards of media.

use super::*;

fn on(disks: &str) -> Vec<Medium> {
    disks
        .split(' ')
        .map(|disk| if disk == "memory" { Medium::Memory } else { Medium::Disk(disk.to_owned()) })
        .collect()
}

#[test]
fn copies_in_memory_or_on_one_disk_are_a_hazard() {
    assert_eq!(StorageHazard::among(&[on("sda sda"), on("sdb")]), None);
    assert_eq!(StorageHazard::among(&[on("sda"), on("sdb"), on("sdc sda")]), Some(StorageHazard::SharedDisk));
    assert_eq!(StorageHazard::among(&[on("sda"), on("sda"), on("memory")]), Some(StorageHazard::InMemory));
    assert_eq!(StorageHazard::of(&on("sdb"), &[on("sda"), on("sda"), on("memory")]), None);
}

#[test]
#[cfg(target_os = "linux")]
fn the_medium_of_a_path_is_found() {
    let memory = Path::new(crate::sys::scratch::PARENT);
    assert_eq!((Medium::all_of(memory), FileSystemId::of(memory)), (vec![Medium::Memory], None));
    assert!(matches!(Medium::all_of(Path::new("/proc"))[..], [Medium::Disk(_)]));
    assert_eq!(Medium::all_of(Path::new("/proc/missing")), []);
}
