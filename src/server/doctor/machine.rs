//! Clock and limits of the machine.

use super::Diagnosis;
use crate::server::open_files::OTHER_FILES;
use crate::server::open_files::limit_of_connections;
use crate::server::open_files::wanted_connections;
use holdall_core::config::Config;
use holdall_core::sys::machine;

/// `is_synchronized`: as the kernel says, if it does.
pub(super) fn examine_clock(is_synchronized: Option<bool>) -> Option<Diagnosis> {
    (is_synchronized == Some(false)).then(|| {
        Diagnosis::warning(
            "clock",
            "no time service synchronizes the clock of this machine; requests fail when it is off by 15 \
             minutes",
            "install chrony, or run: timedatectl set-ntp true",
        )
    })
}

/// `of_server`: number of files that the running server may open.
pub(super) fn examine_open_files(
    config: &Config,
    hardware: &machine::Machine,
    of_server: Option<u64>,
) -> Option<Diagnosis> {
    let open_files_max = of_server.unwrap_or_else(machine::open_files_limit);
    let (allowed, wanted) = (limit_of_connections(open_files_max), wanted_connections(config, hardware));
    (allowed < wanted).then(|| {
        let problem = format!(
            "the limit of {open_files_max} open files allows only {allowed} of {wanted} connections (limits.connections_max)"
        );
        let needed = wanted as u64 + OTHER_FILES;
        let change = format!("set LimitNOFILE={needed} in the unit of the service, or ulimit -n {needed}");
        Diagnosis::warning("limits", problem, change)
    })
}
