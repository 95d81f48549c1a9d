//! Blobs and inline values that a row references, with the content that the row expects.

use md5::Digest as _;

use holdall_core::base::BlobId;
use holdall_core::base::Md5Digest;
use holdall_core::base::VersionId;
use holdall_core::crypto::sealed_bytes;
use holdall_core::s3::etag::ETag;
use holdall_engines::meta::ColumnFamily;
use holdall_engines::meta::Error;
use holdall_engines::meta::OfflineDatabase;
use holdall_engines::meta::ParsedKey;
use holdall_engines::meta::Row;
use holdall_engines::meta::RowKey;
use holdall_engines::meta::keys;
use holdall_engines::meta::records::Layout;
use holdall_engines::meta::records::Object;
use holdall_engines::meta::records::Part;
use holdall_engines::meta::records::PartBody;
use holdall_engines::meta::records::PartEntry;
use holdall_engines::meta::records::decode_manifest;
use holdall_store::store::Cipher;

/// Referenced bytes, with the expected length and MD5.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct ReferencedBytes {
    pub(super) id: BlobId,
    pub(super) size: u64,
    /// `None` for encrypted inline bodies: the row only contains the MD5 of the decrypted body.
    pub(super) md5: Option<Md5Digest>,
}

/// All references of one row.
#[derive(Debug, Default)]
pub(super) struct RowReferences {
    /// Blobs in part files, without duplicates.
    pub(super) blobs: Vec<ReferencedBytes>,
    /// Inline values in the metadata.
    pub(super) inline: Vec<ReferencedBytes>,
}

impl RowReferences {
    /// Returns the references of an object, and its parts in order. Instead of the parts it returns `None` if
    /// the list of parts is missing.
    ///
    /// # Errors
    /// The list of parts cannot be read.
    pub(super) fn of_object(
        meta: &OfflineDatabase,
        object: &Object,
    ) -> Result<(Self, Option<Vec<PartEntry>>), Error> {
        let mut references = Self::default();
        let is_encrypted = object.body.encryption.is_some();
        let (size, md5) = (object.head.size, object.head.etag.md5());
        let parts = match &object.body.layout {
            Layout::Empty => Some(Vec::new()),
            Layout::Inline(id) => {
                references.add_part(PartBody::Inline(*id), size, md5, is_encrypted);
                Some(Vec::new())
            }
            Layout::Blob(id) => {
                references.add_part(PartBody::Blob(*id), size, md5, is_encrypted);
                Some(Vec::new())
            }
            Layout::Parts(parts) => Some(parts.clone()),
            Layout::Manifest { id, .. } => {
                let manifest = meta.inline(*id)?;
                // The row contains neither length nor MD5 of the list, so those of the list itself are used.
                let (size, md5) =
                    manifest.as_ref().map_or((0, None), |bytes| (bytes.len() as u64, Some(md5_of(bytes))));
                references.inline.push(ReferencedBytes { id: *id, size, md5 });
                manifest.map(|manifest| decode_manifest(&manifest)).transpose()?
            }
        };
        for part in parts.iter().flatten() {
            references.add_part(part.body, part.size, part.md5, is_encrypted);
        }
        if !object.body.is_on_volumes() {
            // The parts are in the archive.
            references.blobs.clear();
        }
        references.blobs.sort_unstable_by_key(|bytes| bytes.id);
        references.blobs.dedup_by_key(|bytes| bytes.id);
        Ok((references, parts))
    }

    /// Returns the references of a part of an open upload.
    pub(super) fn of_part(part: &Part) -> Self {
        let mut references = Self::default();
        references.add_part(part.body, part.size, part.md5, part.is_encrypted);
        references
    }

    /// Returns the references of any row, with the owner key that blob references use. Returns `None` for
    /// unreadable rows, which the row check reports.
    fn of_row(meta: &OfflineDatabase, row: &Row) -> Option<(RowKey, Self)> {
        if keys::trash::is_entry(&row.key) {
            return Some((
                row.key.clone(),
                Self::of_object(meta, &row.decode::<Object>().ok()?.record).ok()?.0,
            ));
        }
        match row.parse()? {
            ParsedKey::Current(bucket, key)
            | ParsedKey::DeleteMarker(bucket, key)
            | ParsedKey::Version(bucket, key, _) => {
                let object = row.decode::<Object>().ok()?.record;
                let owner = keys::owner(bucket, &key, object.head.version);
                Some((owner, Self::of_object(meta, &object).ok()?.0))
            }
            ParsedKey::Part(..) => Some((row.key.clone(), Self::of_part(&row.decode::<Part>().ok()?.record))),
            _ => None,
        }
    }

    /// Returns the references of the row that owns a blob reference. There are none if the row does not
    /// exist.
    pub(super) fn of_owner(meta: &OfflineDatabase, owner: &RowKey) -> Result<Self, Error> {
        let (bucket, key, id) = match owner.parse() {
            Some(ParsedKey::Current(bucket, key)) => (bucket, key, VersionId::NULL),
            Some(ParsedKey::Version(bucket, key, id)) => (bucket, key, id),
            Some(ParsedKey::Part(..)) => {
                return Ok(meta
                    .get::<Part>(owner)?
                    .map_or_else(Self::default, |row| Self::of_part(&row.record)));
            }
            _ if keys::trash::is_entry(owner) => {
                let Some(entry) = meta.get::<Object>(owner)? else { return Ok(Self::default()) };
                return Ok(Self::of_object(meta, &entry.record)?.0);
            }
            _ => return Ok(Self::default()),
        };
        for row in [keys::current(bucket, &key), keys::version(bucket, &key, id)] {
            if let Some(found) = meta.get::<Object>(&row)?
                && found.record.head.version.is_same(id)
            {
                return Ok(Self::of_object(meta, &found.record)?.0);
            }
        }
        Ok(Self::default())
    }

    fn add_part(&mut self, body: PartBody, size: u64, md5: Md5Digest, is_encrypted: bool) {
        match body {
            PartBody::Empty => {}
            PartBody::Inline(id) if is_encrypted => {
                self.inline.push(ReferencedBytes { id, size: Cipher::inline_bytes(size), md5: None });
            }
            PartBody::Inline(id) => self.inline.push(ReferencedBytes { id, size, md5: Some(md5) }),
            PartBody::Blob(id) => {
                let size = if is_encrypted { sealed_bytes(size) } else { size };
                self.blobs.push(ReferencedBytes { id, size, md5: Some(md5) });
            }
        }
    }
}

/// Calls `visit` for every row that can have references, with its owner key and its references.
pub(super) fn each(
    meta: &OfflineDatabase,
    mut visit: impl FnMut(&RowKey, RowReferences),
) -> Result<(), Error> {
    for family in [ColumnFamily::Current, ColumnFamily::Version, ColumnFamily::Part] {
        let mut rows = meta.rows(&keys::all(family))?;
        while let Some(row) = rows.next_row()? {
            if let Some((owner, references)) = RowReferences::of_row(meta, &row) {
                visit(&owner, references);
            }
        }
    }
    Ok(())
}

/// Returns a contradiction within the row of an object, if there is one.
pub(super) fn contradiction(object: &Object, parts: &[PartEntry]) -> Option<&'static str> {
    let Object { head, body } = object;
    let kept = body.checksum.as_ref().map(|checksum| (checksum.checksum.algorithm(), checksum.kind));
    if head.checksum != kept {
        return Some("head and body contain different checksums");
    }
    let is_plain = head.etag == ETag::plain(head.etag.md5());
    match &body.layout {
        Layout::Empty if head.size != 0 => Some("it has a length, but no content"),
        Layout::Empty | Layout::Inline(_) | Layout::Blob(_) if !is_plain => {
            Some("it has the ETag of a multipart object, but no parts")
        }
        Layout::Inline(_) | Layout::Blob(_) if head.size == 0 => Some("it has content, but the length 0"),
        Layout::Empty | Layout::Inline(_) | Layout::Blob(_) => None,
        Layout::Manifest { count, .. } if usize::from(*count) != parts.len() => {
            Some("the length of its list of parts differs from the one in its row")
        }
        Layout::Parts(_) | Layout::Manifest { .. } => contradiction_of_parts(object, parts),
    }
}

fn contradiction_of_parts(object: &Object, parts: &[PartEntry]) -> Option<&'static str> {
    let in_order = parts.windows(2).all(|pair| pair[0].number < pair[1].number);
    let size = parts.iter().try_fold(0_u64, |sum, part| sum.checked_add(part.size));
    let is_empty = |part: &PartEntry| matches!(part.body, PartBody::Empty) == (part.size == 0);
    if !in_order {
        Some("its parts are not in order")
    } else if size != Some(object.head.size) {
        Some("the total length of its parts differs from its length")
    } else if !parts.iter().all(is_empty) {
        Some("a part has a length but no content, or content but the length 0")
    } else if object.head.etag != ETag::multipart(parts.iter().map(|part| part.md5)) {
        Some("its ETag does not match its parts")
    } else {
        None
    }
}

pub(super) fn md5_of(body: &[u8]) -> Md5Digest {
    md5::Md5::digest(body).into()
}
