//! The root file system, which is there even if no disk is mounted.

use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

/// Returns whether a path is on the root file system. If it does not exist, its nearest existing ancestor
/// counts.
pub fn is_on_root(path: &Path) -> bool {
    let device = |path: &Path| std::fs::metadata(path).ok().map(|metadata| metadata.dev());
    path.ancestors().find_map(device) == device(Path::new("/"))
}
