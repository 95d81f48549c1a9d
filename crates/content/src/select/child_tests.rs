use super::*;

#[test]
fn small_machines_run_fewer_and_smaller_children() {
    for (machine_mib, processes, mib) in [(512, 2, 128), (2048, 4, 128), (8192, 4, 512), (1 << 20, 4, 1024)] {
        assert_eq!(
            ChildLimits::of_machine(machine_mib << 20),
            ChildLimits { processes, memory_bytes: mib << 20 }
        );
    }
}
