#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;

#[test]
fn machine_reports_cores_and_memory() {
    let machine = Machine::observe();
    assert!(machine.cores >= 1);
    assert!(machine.memory_bytes >= 64 << 20);
}

#[test]
fn usage_reports_memory_files_and_threads() {
    let usage = Usage::observe();
    assert!(usage.resident_bytes > 1 << 20);
    assert!(usage.open_files >= 3 && usage.open_files <= usage.open_files_max);
    assert!(usage.threads >= 1);
}

#[test]
fn processor_time_is_parsed_after_any_process_name() {
    let ticks = rustix::param::clock_ticks_per_second();
    let stat = "7 (a ) b (c) S 1 7 7 0 -1 4194560 1 0 0 0 250 50 0 0 20 0 1 0 100 1 1 1";
    assert_eq!(cpu_time(stat), Some(Duration::from_millis(300 * 1000 / ticks)));
    assert_eq!(cpu_time(""), None);
}

#[test]
fn the_open_file_limit_is_raised_to_the_maximum() {
    assert_eq!(raise_open_files(), Usage::observe().open_files_max);
}

/// systemd's `MemoryMax` applies to the group of the service, and Kubernetes sets limits of groups above.
#[test]
fn the_memory_limit_of_every_group_above_counts() {
    let files = |groups| -> Vec<String> {
        limit_files(groups).iter().map(|path| path.display().to_string()).collect()
    };
    let roots = ["/sys/fs/cgroup/memory.max", "/sys/fs/cgroup/memory/memory.limit_in_bytes"];
    let service = files("0::/system.slice/holdall.service\n");
    assert_eq!(service[0], "/sys/fs/cgroup/system.slice/holdall.service/memory.max");
    assert_eq!(service[1], "/sys/fs/cgroup/system.slice/memory.max");
    assert_eq!(service[2], roots[0]);
    let first_version = files("5:cpu,cpuacct:/a\n4:memory:/docker/b:c\n");
    assert_eq!(first_version[0], "/sys/fs/cgroup/memory/docker/b:c/memory.limit_in_bytes");
    assert!(!first_version.iter().any(|path| path.contains("/a/")));
    assert_eq!(files(""), roots);
    assert_eq!(files("nonsense\n"), roots);
}
