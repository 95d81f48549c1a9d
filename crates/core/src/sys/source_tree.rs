//! Files of the source tree, for debug builds that show changes without being built again.

use std::path::Path;

/// Returns the content of a file, or `None` if the source tree is not on this machine. `HOLDALL_SOURCE` names another tree than the
/// one that this program was built from.
pub fn read(path: &str) -> Option<Vec<u8>> {
    let tree = std::env::var_os("HOLDALL_SOURCE")
        .unwrap_or_else(|| concat!(env!("CARGO_MANIFEST_DIR"), "/../..").into());
    std::fs::read(Path::new(&tree).join(path)).ok()
}
