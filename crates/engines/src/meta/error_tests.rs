#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use std::io;
use std::path::Path;

use super::*;

/// A replica that is rebuilt because the machine lacks something would lose good data and fill the disk.
#[test]
fn a_lack_of_resources_is_never_damage() {
    let fault = |errno| {
        let error = io::Error::from_raw_os_error(errno);
        Error::io("open", Path::new("/disk/meta"), &error).fault()
    };
    // ENOSPC, EDQUOT, EMFILE, ENFILE, ENOMEM, EROFS.
    for errno in [28, 122, 24, 23, 12, 30] {
        assert_eq!(fault(errno), ReplicaFault::Exhausted, "{errno}");
    }
    assert_eq!(fault(5), ReplicaFault::Io);
}
