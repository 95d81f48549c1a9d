//! Finds the data directory of a MinIO server above a path.

use std::path::Component;
use std::path::Path;
use std::path::PathBuf;

/// Name of the directory in which MinIO keeps its own data.
pub const MINIO: &str = ".minio.sys";

/// Returns the directory of MinIO that contains a path, which need not exist. MinIO takes everything in there for buckets. The path
/// counts as it is written, and with its symbolic links resolved.
pub fn minio_data_around(path: &Path) -> Option<PathBuf> {
    let resolved = resolve_links(path);
    let written = Some(path).filter(|path| path.components().all(|part| part != Component::ParentDir));
    let mut above = written.into_iter().chain(resolved.as_deref()).flat_map(|path| path.ancestors().skip(1));
    above.find(|directory| directory.join(MINIO).is_dir()).map(Path::to_owned)
}

/// Resolves the symbolic links in a path whose end need not exist.
pub fn resolve_links(path: &Path) -> Option<PathBuf> {
    path.ancestors().find_map(|existing| {
        Some(std::fs::canonicalize(existing).ok()?.join(path.strip_prefix(existing).ok()?))
    })
}

/// Returns the danger for a volume inside a directory of MinIO.
pub fn danger_inside(minio: &Path) -> String {
    format!(
        "lies inside {}, the data of a MinIO server. MinIO takes it for a bucket, and deletes it together with its buckets",
        minio.display()
    )
}

#[cfg(test)]
#[path = "minio_data_tests.rs"]
mod tests;
