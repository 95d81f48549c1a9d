use super::*;

/// Returns the number of volumes on the file system of each volume. The device `-` stands for an absent volume.
fn sharers(volumes: &[(u64, char)]) -> Vec<u64> {
    let disk = |(number, (size, device)): (u8, &(u64, char))| VolumeDisk {
        volume: VolumeId::from_bytes([number; 16]),
        size: *size,
        device: (*device != '-').then(|| device.to_string()),
    };
    let disks = with_devices_of_absent(&(0..=u8::MAX).zip(volumes).map(disk).collect::<Vec<_>>());
    disks.iter().map(|disk| sharing(&disks, disk.volume)).collect()
}

#[test]
fn an_absent_volume_keeps_its_share_of_a_file_system() {
    assert_eq!(sharers(&[(9, 'a'), (9, 'a'), (9, '-'), (9, '-')]), [4; 4]);
    assert_eq!(sharers(&[(9, 'a'), (9, 'b'), (9, '-'), (9, '-')]), [1; 4]);
    assert_eq!(sharers(&[(9, 'a'), (9, 'a'), (9, '-'), (5, '-')]), [3, 3, 3, 1]);
}
