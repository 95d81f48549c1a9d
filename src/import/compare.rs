//! Compares the versions of a key on both sides, and says what a pass has to do.

use twox_hash::XxHash64;

use super::source::SourceVersion;
use holdall_core::base::VersionId;
use holdall_core::s3::etag::ETag;

/// Differences of one key.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct KeyChanges {
    /// Versions that are missing at the target, oldest first, with their ids there.
    pub missing: Vec<(SourceVersion, VersionId)>,
    /// Versions whose content or date is different, with their ids at the target.
    pub different: Vec<(SourceVersion, VersionId)>,
    /// Versions with other tags, with their ids at the target.
    pub other_tags: Vec<(SourceVersion, VersionId)>,
    /// Null versions whose content was deleted at the source: a delete marker has replaced them. The delete markers, with their ids at the
    /// target.
    pub deleted: Vec<(SourceVersion, VersionId)>,
    /// Null versions that are newer at the target.
    pub newer: Vec<(SourceVersion, VersionId)>,
    /// Versions that only the target has.
    pub extra: Vec<SourceVersion>,
    /// Versions that are equal, with their ids at the target.
    pub equal: Vec<(SourceVersion, VersionId)>,
}

/// Compares the versions of a key, both newest first. The source `has_our_ids` if it is a Holdall.
pub fn compare(source: Vec<SourceVersion>, mut target: Vec<SourceVersion>, has_our_ids: bool) -> KeyChanges {
    let mut changes = KeyChanges::default();
    for (version, id) in with_ids(source, has_our_ids) {
        let text = id.to_string();
        let copy = target.iter().position(|copy| copy.id == text).map(|at| target.remove(at));
        let list = match copy {
            None => &mut changes.missing,
            // A user has written it after the switch. Without a date, the disks of the source have no readable metadata of the key.
            Some(copy)
                if id.is_null() && copy.modified > version.modified && version.modified.as_millis() > 0 =>
            {
                &mut changes.newer
            }
            Some(copy) if id.is_null() && version.is_delete_marker && !copy.is_delete_marker => {
                &mut changes.deleted
            }
            Some(copy) if !is_same(&version, &copy) => &mut changes.different,
            Some(copy) if version.tags != copy.tags => &mut changes.other_tags,
            Some(_) => &mut changes.equal,
        };
        list.push((version, id));
    }
    changes.extra = target;
    changes
}

fn is_same(version: &SourceVersion, copy: &SourceVersion) -> bool {
    // ETags of some servers cannot be kept.
    let has_etag = version.etag.parse::<ETag>().is_ok();
    let content = |version: &SourceVersion| match version.is_delete_marker {
        true => (true, 0, String::new()),
        false => (false, version.size, if has_etag { version.etag.clone() } else { String::new() }),
    };
    // Some servers list seconds only.
    content(version) == content(copy) && version.modified.as_secs() == copy.modified.as_secs()
}

/// Returns versions, oldest first, with their ids at the target. Its ids are in the order of versions, and those of other servers
/// are not: the date gives the position, and the id of the source stays what clients see.
fn with_ids(
    versions: Vec<SourceVersion>,
    has_our_ids: bool,
) -> impl Iterator<Item = (SourceVersion, VersionId)> {
    let mut last = 0;
    versions.into_iter().rev().map(move |version| {
        if has_our_ids && let Ok(id) = version.id.parse::<VersionId>() {
            return (version, id);
        }
        last = (version.modified.as_millis() * 1000).max(last + 1);
        let id = match version.id.parse::<VersionId>().ok().and_then(VersionId::uuid) {
            Some(uuid) => VersionId::imported(last, uuid),
            // Only UUIDs can be kept.
            None => VersionId::new(last, XxHash64::oneshot(0, version.id.as_bytes())),
        };
        let id = if version.id == "null" { id.to_null() } else { id };
        (version, id)
    })
}

#[cfg(test)]
#[path = "compare_tests.rs"]
mod tests;
