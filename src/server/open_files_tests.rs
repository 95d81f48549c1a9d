use super::*;

const SMALL: Hardware = Hardware { cores: 1, memory_bytes: 1 << 30 };

#[test]
fn connections_leave_files_for_the_volumes() {
    let allowed = |files| limit_connections(Config::defaults(&SMALL), &SMALL, files).limits.connections_max;
    assert_eq!(allowed(10_512), 10_000);
    assert_eq!(allowed(4096), 4096 - 512);
    assert_eq!(allowed(1024), 512);
    assert_eq!((allowed(256), allowed(100)), (80, 8));
}

/// Each GiB of small objects needs about 200 blob files, and connections must not fail because of them.
#[test]
fn the_metadata_leaves_file_descriptors_for_connections_and_parts() {
    let files = |open_files_max| {
        let config = limit_connections(Config::defaults(&SMALL), &SMALL, open_files_max);
        (metadata_files(&config, open_files_max), config.limits.connections_max)
    };
    assert_eq!(files(4096), (256, 4096 - 512));
    assert_eq!(files(256), (88, 80));
    assert_eq!(files(u64::MAX).0, i32::MAX as usize);
}

#[test]
fn the_default_follows_memory_and_files_and_a_chosen_number_stays() {
    let allowed = |memory_bytes, files, chosen: Option<usize>| {
        let hardware = Hardware { cores: 64, memory_bytes };
        let mut config = Config::defaults(&hardware);
        config.limits.connections_max = chosen.unwrap_or(config.limits.connections_max);
        let config = limit_connections(config, &hardware, files);
        (config.limits.connections_max, config.listen.workers)
    };
    assert_eq!(allowed(256 << 20, 1 << 20, None), (10_000, 4));
    assert_eq!(allowed(16 << 30, 1 << 20, None), (167_772, 64));
    assert_eq!(allowed(16 << 30, 20_000, None).0, 18_750);
    assert_eq!(allowed(16 << 30, 65_536, None).0, 42_768);
    assert_eq!(allowed(256 << 20, 65_536, Some(60_000)).0, 60_000);
}
