use super::*;
use crate::sys::machine::Machine as Hardware;

#[test]
fn connections_leave_files_for_the_volumes() {
    let config = Config::defaults(&Hardware { cores: 1, memory_bytes: 1 << 30 });
    let allowed = |open_files_max| limit_connections(config.clone(), open_files_max).limits.connections_max;
    assert_eq!(allowed(1 << 20), 10_000);
    assert_eq!(allowed(4096), 4096 - 512);
    assert_eq!(allowed(1024), 512);
    assert_eq!((allowed(256), allowed(100)), (80, 8));
}

/// Each GiB of small objects needs about 200 blob files, and connections must not fail because of them.
#[test]
fn the_metadata_leaves_file_descriptors_for_connections_and_parts() {
    let files = |open_files_max| {
        let config = limit_connections(
            Config::defaults(&Hardware { cores: 1, memory_bytes: 1 << 30 }),
            open_files_max,
        );
        (metadata_files(&config, open_files_max), config.limits.connections_max)
    };
    assert_eq!(files(4096), (256, 4096 - 512));
    assert_eq!(files(256), (88, 80));
    assert_eq!(files(u64::MAX).0, i32::MAX as usize);
}
