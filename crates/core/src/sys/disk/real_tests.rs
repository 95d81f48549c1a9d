use super::*;

#[test]
fn a_disk_without_inodes_is_full() {
    assert!(!has_free_inodes(2000, FREE_INODES_MIN - 1));
    assert!(has_free_inodes(2000, FREE_INODES_MIN));
    assert!(has_free_inodes(0, 0), "btrfs has no fixed number");
}

#[test]
fn opening_waits_for_a_free_file_descriptor() {
    let mut attempts = 0;
    let opened = open_patiently(|| {
        attempts += 1;
        if attempts < 3 {
            Err(io::Error::from_raw_os_error(Errno::MFILE.raw_os_error()))
        } else {
            Ok(attempts)
        }
    });
    assert_eq!(opened.unwrap(), 3);
}

#[test]
fn opening_fails_at_once_for_all_other_reasons() {
    let mut attempts = 0;
    let opened: io::Result<()> = open_patiently(|| {
        attempts += 1;
        Err(io::Error::from(io::ErrorKind::NotFound))
    });
    assert_eq!((opened.unwrap_err().kind(), attempts), (io::ErrorKind::NotFound, 1));
}

#[repr(align(65536))]
struct AlignedBytes([u8; 96 << 10]);

/// Returns a file that believes in this alignment; `None` if the file system has no direct I/O.
fn direct_file(path: &Path, block: usize) -> Option<RealFile> {
    let file = RealDisk::create_direct(path).unwrap()?;
    Some(RealFile {
        file,
        direct: RwLock::new(Some(DirectAlignment { memory: 1, block })),
        is_temporary: false,
    })
}

#[test]
fn direct_io_ends_with_the_first_write_that_does_not_fit_the_device() {
    static BYTES: AlignedBytes = AlignedBytes([7; 96 << 10]);
    let directory = tempfile::tempdir().unwrap();
    // The first device has blocks of 64 KiB. The second says too little, so the kernel answers EINVAL.
    for (block, odd) in [(64 << 10, 4096), (1, 3)] {
        let path = directory.path().join(block.to_string());
        if let Some(file) = direct_file(&path, block) {
            file.write_at(&BYTES.0[..64 << 10], 0).unwrap();
            assert!(file.is_direct());
            file.write_at(&BYTES.0[..odd], 64 << 10).unwrap();
            assert!(block == 1 || !file.is_direct());
            file.write_end(&BYTES.0[..(70 << 10) + 1], &BYTES.0, (64 << 10) + odd as u64).unwrap();
            assert!(std::fs::read(&path).unwrap() == vec![7; (134 << 10) + odd + 1]);
        }
    }
}

#[test]
fn address_offset_and_length_must_all_be_aligned() {
    static BYTES: AlignedBytes = AlignedBytes([0; 96 << 10]);
    let alignment = DirectAlignment { memory: 512, block: 16 << 10 };
    assert!(alignment.fits(&BYTES.0[512..][..32 << 10], 16 << 10));
    assert!(!alignment.fits(&BYTES.0[8..][..32 << 10], 16 << 10));
    assert!(!alignment.fits(&BYTES.0[..20 << 10], 16 << 10));
    assert!(!alignment.fits(&BYTES.0[..32 << 10], 4096));
}
