//! Operations on directory trees.

use std::io;
use std::path::Path;
use std::path::PathBuf;

/// Returns the sorted paths in a directory, without hidden ones. Kubernetes keeps a second copy of each mounted file in a hidden directory.
pub(crate) fn list_directory(path: &Path) -> io::Result<Vec<PathBuf>> {
    let mut paths = Vec::new();
    for entry in std::fs::read_dir(path)? {
        let entry = entry?;
        if !entry.file_name().as_encoded_bytes().starts_with(b".") {
            paths.push(entry.path());
        }
    }
    paths.sort_unstable();
    Ok(paths)
}

/// Deletes a directory with all its contents. A missing directory is no error.
pub fn remove_tree(path: &Path) -> io::Result<()> {
    match std::fs::remove_dir_all(path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}
