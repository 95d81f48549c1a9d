//! The answer of a running MinIO to `mc support inspect`: an encrypted archive with files of its disks.
//!
//! ```text
//! 1  key (32 bytes)  ZIP archive, in encrypted segments
//! ```
//!
//! Each file has the path of its disk in its name. If any file was found, the archive also has `format.json` of each disk.

use std::collections::BTreeMap;
use std::io::Cursor;
use std::io::Read as _;

use zip::ZipArchive;

use super::records::VersionRecord;
use super::xl_meta;
use crate::import::source::SourceVersion;
use holdall_core::auth::decrypt_segments;
use holdall_core::base::Timestamp;

/// Maximum length of one `xl.meta` with its inline content. It is enough for thousands of small versions.
const FILE_BYTES_MAX: u64 = 512 << 20;

/// Returns the versions in all files `xl.meta` of the archive, with key, id and date only.
pub(in crate::import) fn versions(bucket: &str, answer: &[u8]) -> Result<Vec<SourceVersion>, String> {
    let unknown = || "the answer has an unknown format".to_owned();
    let (key, sealed) =
        answer.strip_prefix(&[1]).and_then(<[u8]>::split_first_chunk::<32>).ok_or_else(unknown)?;
    let archive = decrypt_segments(0, key, [0; 8], sealed).ok_or_else(unknown)?;
    let mut archive = ZipArchive::new(Cursor::new(archive.as_slice())).map_err(|error| error.to_string())?;
    let mut names = Vec::new();
    for index in 0..archive.len() {
        let file = archive.by_index(index).map_err(|error| error.to_string())?;
        names.push(file.name().map_err(|error| error.to_string())?.into_owned());
    }
    if names.iter().any(|name| name == "GetRawData-err.txt") {
        return Err("MinIO cannot read its disks".to_owned());
    }
    let disks = names.iter().filter_map(|name| name.strip_suffix(".minio.sys/format.json"));
    let roots: Vec<String> = disks.map(|disk| format!("{disk}{bucket}/")).collect();
    let mut found: BTreeMap<(String, String), SourceVersion> = BTreeMap::new();
    for (index, name) in names.iter().enumerate() {
        let Some(folder) = name.strip_suffix("/xl.meta") else { continue };
        let folder = roots.iter().find_map(|root| folder.strip_prefix(root)).ok_or_else(unknown)?;
        let key =
            folder.strip_suffix("__XLDIR__").map_or_else(|| folder.to_owned(), |name| format!("{name}/"));
        let (file, mut content) = (archive.by_index(index).map_err(|error| error.to_string())?, Vec::new());
        file.take(FILE_BYTES_MAX).read_to_end(&mut content).map_err(|error| format!("{key}: {error}"))?;
        let records = xl_meta::read_versions(Cursor::new(&content), content.len() as u64);
        let records = records.map_err(|error| format!("{key}: {error}"))?;
        for version in records.iter().filter_map(|record| version(&key, record)) {
            // A disk can have missed the last write of a null version.
            let known = found.entry((key.clone(), version.id.clone())).or_default();
            if known.modified <= version.modified {
                *known = version;
            }
        }
    }
    Ok(found.into_values().collect())
}

fn version(key: &str, record: &VersionRecord) -> Option<SourceVersion> {
    let (id, nanos) = match (&record.object, &record.marker) {
        (Some(object), _) => (object.id, object.modified),
        (None, Some(marker)) if !marker.is_free_version() => (marker.id, marker.modified),
        _ => return None,
    };
    Some(SourceVersion {
        key: key.to_owned(),
        id: id.version(),
        modified: Timestamp::from_millis(u64::try_from(nanos / 1_000_000).unwrap_or_default()),
        is_delete_marker: record.object.is_none(),
        ..SourceVersion::default()
    })
}
