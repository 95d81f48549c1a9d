//! Reads the parts of an open multipart upload.

use std::collections::HashMap;

use super::Error;
use super::uploads::PARTS_MAX;
use super::uploads::UploadTable;
use crate::base::BucketId;
use crate::base::UploadId;
use crate::meta::Coverage;
use crate::meta::RowKey;
use crate::meta::Stored;
use crate::meta::keys;
use crate::meta::records::DetailedPart;
use crate::meta::records::Part;
use crate::meta::records::PartEntry;
use crate::s3::checksum::Checksum;
use crate::s3::checksum::ChecksumType;
use crate::s3::checksum::ObjectChecksum;

type PartRows<P> = Vec<(RowKey, Stored<P>)>;

impl UploadTable<'_> {
    /// Returns the size of a part, or `None` if it does not exist.
    #[doc(hidden)]
    pub async fn part_size(self, bucket: BucketId, id: &UploadId, number: u16) -> Result<Option<u64>, Error> {
        Ok(self
            .store
            .metadata
            .get_in::<Part>(Some(bucket), &keys::part(id, number))
            .await?
            .map(|part| part.record.size))
    }

    /// Lists the parts with numbers above `after`, in order. The boolean is `true` if there are more.
    pub async fn parts(self, id: &UploadId, after: u16, limit: usize) -> Result<(Vec<Part>, bool), Error> {
        self.parts_in(None, id, after, limit).await
    }

    /// The same. With the bucket of the upload, only its database is asked.
    #[doc(hidden)]
    pub async fn parts_in(
        self,
        bucket: Option<BucketId>,
        id: &UploadId,
        after: u16,
        limit: usize,
    ) -> Result<(Vec<Part>, bool), Error> {
        let rows = self.part_rows(bucket, id, after, limit + 1).await?;
        let more = rows.len() > limit;
        Ok((rows.into_iter().take(limit).map(|(_, row)| row.record).collect(), more))
    }

    /// Lists all parts of an upload with the checksums that their client has sent.
    #[doc(hidden)]
    pub async fn detailed_parts(self, bucket: BucketId, id: &UploadId) -> Result<Vec<DetailedPart>, Error> {
        Ok(self.detailed_part_rows(bucket, id).await?.into_iter().map(|(_, row)| row.record).collect())
    }

    pub(super) async fn part_rows(
        self,
        bucket: Option<BucketId>,
        id: &UploadId,
        after: u16,
        limit: usize,
    ) -> Result<Vec<(RowKey, Stored<Part>)>, Error> {
        let after = (after > 0).then(|| keys::part(id, after));
        self.store
            .metadata
            .scan_in::<Part>(
                bucket.map_or(Coverage::Complete, Coverage::Bucket),
                keys::parts(id),
                after,
                limit,
            )
            .await
    }

    pub(super) async fn detailed_part_rows(
        self,
        bucket: BucketId,
        id: &UploadId,
    ) -> Result<PartRows<DetailedPart>, Error> {
        self.store.metadata.scan_in(Coverage::Bucket(bucket), keys::parts(id), None, PARTS_MAX).await
    }
}

/// Returns the parts, and by their numbers the checksums that their client has sent with another algorithm.
pub(super) fn split_details(rows: PartRows<DetailedPart>) -> (PartRows<Part>, HashMap<u16, Checksum>) {
    let (mut parts, mut sent) = (Vec::with_capacity(rows.len()), HashMap::new());
    for (row, Stored { revision, record }) in rows {
        sent.extend(record.sent_checksum.map(|checksum| (record.part.number, checksum)));
        parts.push((row, Stored { revision, record: record.part }));
    }
    (parts, sent)
}

/// Returns the composite of the checksums that were sent with the chosen parts. The object does not get it, but a repeated
/// completion can name it.
pub(super) fn composite_of(sent: &HashMap<u16, Checksum>, chosen: &[PartEntry]) -> Option<Checksum> {
    let sums: Vec<_> =
        chosen.iter().map(|part| Some((sent.get(&part.number)?, part.size))).collect::<Option<_>>()?;
    Some(ObjectChecksum::of_parts(sums.first()?.0.algorithm(), ChecksumType::Composite, &sums)?.checksum)
}
