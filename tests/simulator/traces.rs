//! Checks the effects of a write that its objects do not show.

use crate::clients::LARGE_METADATA;
use crate::model::Bucket;
use crate::model::BucketKind;
use crate::model::Objects;
use crate::step::Write;
use crate::world::World;
use crate::world::elements;
use crate::world::ensure;
use crate::world::success;

/// Largest object that is stored with its metadata, in bytes.
pub const INLINE_MAX: usize = 64 << 10;

/// Values that a write must change, or must leave alone.
pub struct Traces {
    /// The ETag of a team folder, from which sync clients learn of changes.
    folder_etag: Option<String>,
    /// The bytes in the trash, around a rename of a part file that replaces nothing.
    trash_bytes: Option<u64>,
}

impl Traces {
    pub fn check(&self, after: &Self, old: &Objects, new: &Objects) -> Result<(), String> {
        let contents = |objects: &Objects| {
            Vec::from_iter(objects.iter().map(|(key, object)| (*key, object.pieces.clone())))
        };
        let is_noticed = self.folder_etag.is_none()
            || self.folder_etag != after.folder_etag
            || contents(old) == contents(new);
        ensure(is_noticed, || "the ETag of the team folder is unchanged".to_owned())?;
        let growth =
            after.trash_bytes.zip(self.trash_bytes).map_or(0, |(after, before)| after.abs_diff(before));
        // In a team folder, an entry counts for large metadata, as an object does for the quota.
        let of_metadata = LARGE_METADATA..2 * LARGE_METADATA;
        ensure(growth == 0 || self.folder_etag.is_some() && of_metadata.contains(&(growth as usize)), || {
            format!("a rename counts for the trash: {:?}, then {:?}", self.trash_bytes, after.trash_bytes)
        })
    }
}

impl World<'_> {
    pub fn traces_of(&self, bucket: &Bucket, write: Write) -> Result<Traces, String> {
        let mut traces = Traces { folder_etag: None, trash_bytes: None };
        if bucket.settings.kind == BucketKind::Team {
            let etags =
                elements(&success(self.webdav("PROPFIND", &bucket.name, "", None, &[]))?, "d:getetag");
            traces.folder_etag = Some(etags.into_iter().next().ok_or("the team folder has no ETag")?);
        }
        if let Write::Rename { from, to } = write
            && bucket.settings.has_trash
            && matches!(bucket.settings.kind, BucketKind::Plain | BucketKind::Team)
            && matches!(bucket.objects[from].pieces[..], [piece] if piece.length > INLINE_MAX)
            && !bucket.objects.contains_key(to)
        {
            traces.trash_bytes =
                self.time.until(|| self.sites[0].ask(&format!("buckets/{}/trash", bucket.name)))?["bytes"]
                    .as_u64();
        }
        Ok(traces)
    }
}
