#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use std::sync::atomic::Ordering;

use super::*;
use crate::base::Timestamp;
use crate::sys::disk::SimDisk;
use crate::sys::timer;

const ROOT: &str = "/vol";

fn id(number: u8) -> BlobId {
    BlobId::from_bytes([number; 16])
}

fn identity() -> VolumeIdentity {
    VolumeIdentity {
        volume_id: VolumeId::from_bytes([1; 16]),
        deployment_id: DeploymentId::from_bytes([2; 16]),
        created: Timestamp::from_secs(3),
    }
}

fn volume_on(disk: &SimDisk) -> Volume {
    Volume::format(Arc::new(disk.clone()), Path::new(ROOT), identity()).unwrap()
}

fn payload(length: usize) -> Vec<u8> {
    (0..length).map(|i| (i * 31 + i / 251) as u8).collect()
}

/// Writes a part file like the store: full buffers, then the tail.
fn write(volume: &Volume, id: BlobId, payload: &[u8]) -> Result<(), Error> {
    let writer = volume.create(id, Some(payload.len() as u64))?;
    let pool = BufferPool::new(BUFFER_BYTES, 2);
    let mut sums = BlockSums::new();
    sums.update(payload);
    let full = payload.len() / BUFFER_BYTES * BUFFER_BYTES;
    for (number, chunk) in payload[..full].chunks(BUFFER_BYTES).enumerate() {
        let mut buffer = pool.take();
        assert_eq!(buffer.fill_from(chunk), BUFFER_BYTES);
        writer.write_at(&buffer, (number * BUFFER_BYTES) as u64)?;
    }
    let tail = Tail::new(
        (id, Timestamp::from_secs(9)),
        payload.len() as u64,
        &payload[full..],
        sums,
        [7; 16],
        b"owner",
    );
    writer.finish(&tail)
}

fn read(volume: &Volume, id: BlobId, range: Range<u64>) -> Result<Vec<u8>, Error> {
    let mut out = Vec::new();
    volume.open_part(id)?.read_verified(range, &mut out)?;
    Ok(out)
}

use std::ops::Range;

const LENGTHS: [usize; 9] = [
    0,
    1,
    BLOCK_BYTES - 1,
    BLOCK_BYTES,
    BLOCK_BYTES + 1,
    BUFFER_BYTES - 1,
    BUFFER_BYTES,
    BUFFER_BYTES + 1,
    2 * BUFFER_BYTES + 12_345,
];

#[test]
fn part_files_of_any_length_can_be_read_in_any_range() {
    let volume = volume_on(&SimDisk::default());
    for (number, length) in LENGTHS.into_iter().enumerate() {
        let (id, payload) = (id(number as u8), payload(length));
        write(&volume, id, &payload).unwrap();
        let reader = volume.open_part(id).unwrap();
        assert_eq!(reader.footer().length, length as u64);
        assert_eq!(reader.owner().unwrap(), b"owner");
        for (start, end) in [(0, length), (length / 2, length), (length / 3, length / 2), (length, length)] {
            assert_eq!(read(&volume, id, start as u64..end as u64).unwrap(), payload[start..end], "{length}");
        }
        assert!(read(&volume, id, 0..length as u64 + 1).is_err());
    }
}

/// Returns the result of [`PartReader::read_at_once`].
fn read_at_once(volume: &Volume, id: BlobId, range: Range<u64>) -> Option<Vec<u8>> {
    let mut block = AlignedBuffer::with_capacity(2 * BLOCK_BYTES);
    let within = volume.open_part(id).unwrap().read_at_once(&range, &mut block)?;
    Some(block.bytes()[within].to_vec())
}

#[test]
fn cached_blocks_are_read_without_the_disk() {
    let directory = tempfile::tempdir().unwrap();
    let volume =
        Volume::format(Arc::new(crate::sys::disk::RealDisk), &directory.path().join("v"), identity())
            .unwrap();
    let payload = payload(2 * BLOCK_BYTES + 100);
    write(&volume, id(1), &payload).unwrap();
    // Direct writes do not fill the page cache, but reads do.
    read(&volume, id(1), 0..payload.len() as u64).unwrap();
    let block = BLOCK_BYTES as u64;
    for (start, end) in
        [(0, block), (7, 2 * block), (2 * block, 2 * block + 100), (block + 7, block + 9), (9, 9)]
    {
        let expected = &payload[start as usize..end as usize];
        assert_eq!(read_at_once(&volume, id(1), start..end).as_deref(), Some(expected), "{start}");
    }
    for (start, end) in
        [(0, 2 * block + 1), (2 * block, 2 * block + 101), (9 * block, 9 * block), (block, block - 1)]
    {
        assert_eq!(read_at_once(&volume, id(1), start..end), None, "{start}..{end}");
    }
}

#[test]
fn damaged_blocks_are_not_read_from_the_cache() {
    let disk = SimDisk::default();
    let volume = volume_on(&disk);
    let payload = payload(2 * BLOCK_BYTES);
    write(&volume, id(1), &payload).unwrap();
    disk.corrupt(&volume.path(id(1)), |bytes| bytes[BLOCK_BYTES + 5] ^= 1);
    let block = BLOCK_BYTES as u64;
    assert!(read_at_once(&volume, id(1), 0..block).is_some());
    assert_eq!(read_at_once(&volume, id(1), block..2 * block), None);
}

#[test]
fn part_files_work_on_a_real_disk() {
    let directory = tempfile::tempdir().unwrap();
    let disk = Arc::new(crate::sys::disk::RealDisk);
    let mut volume = Volume::format(disk.clone(), &directory.path().join("v"), identity()).unwrap();
    let lengths = || LENGTHS.into_iter().chain([3 << 20]);
    let ways = lengths().flat_map(|length| [(length, false), (length, true)]);
    for (number, (length, is_slow)) in ways.enumerate() {
        let (id, payload) = (id(number as u8), payload(length));
        volume.has_slow_syncs.store(is_slow, Ordering::Relaxed);
        volume.slow_flushes = is_slow.then(|| SlowFlushes::new(length % 2 == 0));
        write(&volume, id, &payload).unwrap();
        assert_eq!(read(&volume, id, 0..length as u64).unwrap(), payload);
    }
    let reopened = Volume::open(disk, volume.root()).unwrap();
    assert_eq!(reopened.id(), identity().volume_id);
    assert_eq!(reopened.list(None, 100).unwrap().len(), 2 * lengths().count());
    assert_eq!(reopened.list(Some(id(3)), 2).unwrap(), [id(4), id(5)]);
}

#[test]
fn a_disk_that_hangs_counts_as_slow_until_a_flush_is_fast() {
    let disk = SimDisk::default();
    let mut volume = volume_on(&disk);
    let files = disk.paths();
    volume.measure_flushes();
    assert!(volume.slow_flushes.is_none());
    assert_eq!(disk.paths(), files, "nothing is left on the disk");
    disk.hang_root(Path::new(ROOT));
    volume.measure_flushes();
    assert!(volume.slow_flushes.as_ref().is_some_and(|slow| !slow.syncs_entries_with_files));
    assert!(!volume.new_file(None).direct);
    disk.repair();
    let begun = timer::now();
    while !volume.new_file(None).direct {
        assert!(timer::since(begun).as_secs() < 60, "the disk still counts as slow");
        timer::block_for(std::time::Duration::from_millis(10));
    }
    assert_eq!(disk.paths(), files);
}

#[test]
fn a_file_system_that_refuses_direct_writes_gets_none() {
    let disk = SimDisk::default();
    let mut volume = volume_on(&disk);
    // The probe removes its file, creates it, and writes, which gets EINVAL.
    disk.fail_at(3, 22);
    volume.measure_flushes();
    assert!(volume.slow_flushes.is_none() && !volume.new_file(None).direct);
    assert!(volume.probe().written.is_ok());
}

#[test]
fn only_large_files_on_fast_disks_bypass_the_page_cache() {
    let mut volume = volume_on(&SimDisk::default());
    let is_direct = |volume: &Volume, length| volume.new_file(length).direct;
    assert!(!is_direct(&volume, Some(UNCACHED_FROM_BYTES - 1)));
    assert!(is_direct(&volume, Some(UNCACHED_FROM_BYTES)) && is_direct(&volume, None));
    volume.slow_flushes = Some(SlowFlushes::new(false));
    assert!(!is_direct(&volume, Some(UNCACHED_FROM_BYTES)) && !is_direct(&volume, None));
}

/// The simulated disk promises no more than POSIX, so a crash shows whether the directory was synced.
#[test]
fn a_slow_disk_gets_a_sync_of_the_directory_unless_its_file_system_needs_none() {
    for syncs_entries_with_files in [false, true] {
        let disk = SimDisk::default();
        let mut volume = volume_on(&disk);
        volume.slow_flushes = Some(SlowFlushes::new(syncs_entries_with_files));
        write(&volume, id(1), &payload(100)).unwrap();
        disk.crash();
        assert_eq!(read(&volume, id(1), 0..100).is_err(), syncs_entries_with_files);
    }
    assert!(!crate::sys::disk::RealDisk.syncs_entries_with_files(Path::new("/proc")));
}

/// Interrupts the write at each operation, first by an error and then by a crash. The part file is complete
/// or missing afterwards.
#[test]
fn an_interrupted_write_leaves_a_complete_part_file_or_none() {
    let payload = payload(BUFFER_BYTES + 70_000);
    for errno in [5, 28] {
        for number in 1.. {
            let disk = SimDisk::default();
            let volume = volume_on(&disk);
            disk.fail_at(number, errno);
            let result = write(&volume, id(1), &payload);
            let failed = disk.take_fault();
            disk.crash();
            let found = read(&volume, id(1), 0..payload.len() as u64);
            match (&result, &found) {
                (Ok(()), found) => {
                    assert_eq!(found.as_deref().ok(), Some(&payload[..]), "acknowledged, operation {number}")
                }
                (Err(_), Ok(bytes)) => assert_eq!(*bytes, payload),
                (Err(_), Err(_)) => {}
            }
            assert!(volume.writing().is_empty());
            if !failed {
                assert!(result.is_ok());
                break;
            }
        }
    }
}

/// Flips one bit in each byte of a small part file. No wrong byte is ever returned.
#[test]
fn no_flipped_bit_is_returned() {
    let disk = SimDisk::default();
    let volume = volume_on(&disk);
    let payload = payload(700);
    write(&volume, id(1), &payload).unwrap();
    let path = volume.path(id(1));
    let length = volume.stat(id(1)).unwrap().unwrap().length as usize;
    for at in 0..length {
        disk.corrupt(&path, |bytes| bytes[at] ^= 1 << (at % 8));
        let result = volume.open_part(id(1)).and_then(|reader| {
            let mut out = Vec::new();
            reader.read_verified(0..700, &mut out)?;
            reader.owner()?;
            Ok(out)
        });
        assert!(result.is_err(), "a flip at byte {at} of {length} went unnoticed");
        disk.corrupt(&path, |bytes| bytes[at] ^= 1 << (at % 8));
    }
    assert_eq!(read(&volume, id(1), 0..700).unwrap(), payload);
}

#[test]
fn truncated_empty_and_swapped_files_are_detected() {
    let disk = SimDisk::default();
    let volume = volume_on(&disk);
    write(&volume, id(1), &payload(5000)).unwrap();
    write(&volume, id(2), &payload(5000)).unwrap();
    for keep in [0, 1, 79, 80, 4999] {
        disk.corrupt(&volume.path(id(1)), |bytes| bytes.truncate(keep));
        assert!(
            matches!(volume.open_part(id(1)).err().unwrap().kind(), VolumeErrorKind::Corrupt(_)),
            "{keep} bytes left"
        );
    }
    disk.rename(&volume.path(id(2)), &volume.path(id(1))).unwrap();
    assert!(matches!(
        volume.open_part(id(1)).err().unwrap().kind(),
        VolumeErrorKind::Corrupt("the footer belongs to another blob")
    ));
    assert!(volume.open_part(id(2)).err().unwrap().is_not_found());
}

#[test]
fn nothing_is_written_to_missing_mounts_and_foreign_directories() {
    let disk = SimDisk::default();
    let missing = Volume::open(Arc::new(disk.clone()), Path::new("/nothing"));
    assert!(matches!(missing.err().unwrap().kind(), VolumeErrorKind::Missing));
    disk.create_dirs(Path::new("/home")).unwrap();
    disk.create(Path::new("/home/letter.txt"), NewFile::default()).unwrap();
    let foreign = Volume::format(Arc::new(disk.clone()), Path::new("/home"), identity());
    assert!(matches!(foreign.err().unwrap().kind(), VolumeErrorKind::Foreign));
    assert_eq!(disk.paths(), [Path::new("/home/letter.txt")]);
}

#[test]
fn files_that_appear_by_themselves_stay_in_a_new_volume() {
    let (disk, root) = (SimDisk::default(), Path::new("/nas"));
    disk.create_dirs(&root.join("@eaDir")).unwrap();
    disk.create(&root.join(".DS_Store"), NewFile::default()).unwrap();
    Volume::format(Arc::new(disk.clone()), root, identity()).unwrap();
    assert!(disk.paths().contains(&root.join(".DS_Store")));
}

#[test]
fn a_full_volume_refuses_new_part_files_but_can_be_read_and_emptied() {
    let disk = SimDisk::default();
    let volume = volume_on(&disk);
    write(&volume, id(1), &payload(100)).unwrap();
    disk.set_available(1 << 29);
    assert!(volume.create(id(2), Some(1)).err().unwrap().is_no_space());
    assert_eq!(read(&volume, id(1), 0..100).unwrap(), payload(100));
    assert!(volume.remove(id(1)).unwrap());
    assert!(!volume.remove(id(1)).unwrap());
    disk.set_available(1 << 40);
    write(&volume, id(2), &payload(100)).unwrap();
}

/// A body of unknown length must not use the reserve.
#[test]
fn a_growing_part_stops_at_the_reserve() {
    let disk = SimDisk::default();
    let volume = volume_on(&disk);
    let writer = volume.create(id(1), None).unwrap();
    let mut buffer = AlignedBuffer::with_capacity(BUFFER_BYTES);
    buffer.fill_from(&payload(BUFFER_BYTES));
    writer.write_at(&buffer, 0).unwrap();
    disk.set_available(1 << 29);
    assert!(writer.write_at(&buffer, BUFFER_BYTES as u64).unwrap_err().is_no_space());
    drop(writer);
    assert!(volume.stat(id(1)).unwrap().is_none());
}

#[test]
fn too_many_open_files_are_no_fault_of_the_disk() {
    for errno in [23, 24] {
        let error = Error::io("open", Path::new("part"), std::io::Error::from_raw_os_error(errno));
        assert!(matches!(error.kind(), VolumeErrorKind::TooManyFiles), "{error}");
    }
}

/// Released servers read this file, so only its format number changes.
#[test]
fn exact_text_of_the_identity_file() {
    let disk = SimDisk::default();
    volume_on(&disk);
    let path = Path::new(ROOT).join("holdall-volume.json");
    let text = String::from_utf8(crate::sys::disk::read_file(&disk, &path).unwrap()).unwrap();
    let expected = r#"{
  "format": 14,
  "volume_id": "01010101010101010101010101010101",
  "deployment_id": "02020202020202020202020202020202",
  "created_ms": 3000
}"#;
    assert_eq!(text, expected);
}

#[test]
fn the_format_of_a_volume_is_raised_and_never_lowered() {
    let (disk, root) = (SimDisk::default(), Path::new(ROOT));
    volume_on(&disk);
    let path = root.join("holdall-volume.json");
    let read = || String::from_utf8(crate::sys::disk::read_file(&disk, &path).unwrap()).unwrap();
    let current = read();
    for (format, is_known) in [("1", true), ("15", false)] {
        let other = current.replace("14", format);
        crate::sys::disk::replace_file(&disk, &path, other.as_bytes()).unwrap();
        assert_eq!(VolumeIdentity::raise_format(&disk, root).is_ok(), is_known);
        assert_eq!(read(), if is_known { current.clone() } else { other });
    }
}

/// Each number has different bytes, so two fields that change places are noticed.
#[test]
fn exact_bytes_of_a_footer() {
    let footer = format::Footer {
        id: id(8),
        length: 0x0102_0304_0506_0708,
        owner_length: 0x1112_1314,
        table_crc: 0x2122_2324,
        md5: [7; 16],
        created: Timestamp::from_millis(0x3132_3334_3536_3738),
    };
    let expected = [
        &b"HOLDPART"[..],
        &[1, 0, 0, 0, 0, 0, 1, 0],
        &[8; 16],
        &[8, 7, 6, 5, 4, 3, 2, 1],
        &[0x14, 0x13, 0x12, 0x11, 0x24, 0x23, 0x22, 0x21],
        &[7; 16],
        &[0x38, 0x37, 0x36, 0x35, 0x34, 0x33, 0x32, 0x31],
        &[0, 0, 0, 0],
    ]
    .concat();
    let bytes = footer.encode(format::PayloadKind::Plain);
    assert_eq!(bytes[..76], expected);
    assert_eq!(bytes[76..], crc32fast::hash(&expected).to_le_bytes());
    assert!(format::Footer::decode(&bytes).is_ok_and(|(decoded, _)| decoded == footer));
}

#[test]
fn overlapping_writes_of_the_roster_leave_the_latest() {
    let disk = SimDisk::default();
    let (volume, first) = (&volume_on(&disk), Roster::forming(identity().deployment_id, Vec::new()));
    let roster = |revision| Roster { revision, ..first.clone() };
    std::thread::scope(|threads| {
        for roster in (1..=16).rev().map(roster) {
            threads.spawn(move || volume.advance_roster(&roster).unwrap());
        }
    });
    assert_eq!(Roster::read(&disk, Path::new(ROOT)).unwrap().unwrap().revision, 16);
}
