//! Checksums that a client has sent with the parts of an upload without a checksum algorithm. Such parts keep CRC64NVME, so
//! these matter only if the completion refers to them.

use std::borrow::Cow;
use std::collections::HashMap;

use super::complete::Input;
use super::complete::composite_checksum;
use super::complete::invalid_part;
use super::complete::is_digest;
use super::complete::listed_parts;
use crate::base::BucketId;
use crate::base::UploadId;
use crate::ops::Error;
use crate::ops::OperationContext;
use crate::s3::checksum::Checksum;
use crate::s3::checksum::ChecksumAlgorithm;
use crate::s3::checksum::ChecksumType;
use crate::s3::checksum::ObjectChecksum;
use crate::s3::etag::ETag;
use crate::store::records::Part;

/// The sent checksums by the MD5 digest of their part, so that a part which is replaced meanwhile gets none.
#[derive(Default)]
pub(super) struct SentChecksums(HashMap<(u16, [u8; 16]), Checksum>);

impl SentChecksums {
    /// Reads the checksums of an upload, if its completion needs them.
    pub(super) async fn read(
        call: &OperationContext<'_>,
        input: &Input,
        bucket: BucketId,
        id: &UploadId,
    ) -> Result<Self, Error> {
        let of_parts = input.parts.iter().filter_map(|part| part.checksum.as_ref().map(Checksum::algorithm));
        let mut named = of_parts.chain(input.checksum.as_ref().map(|(algorithm, _)| *algorithm));
        let uploads = call.store().uploads();
        let is_composite = input.checksum_type == Some(ChecksumType::Composite);
        if !is_composite && named.all(|algorithm| algorithm == ChecksumAlgorithm::Crc64Nvme)
            || uploads
                .get(bucket, &input.target.key, id)
                .await?
                .is_none_or(|upload| upload.record.checksum.is_some())
        {
            return Ok(Self::default());
        }
        let parts = uploads.detailed_parts(bucket, id).await?.into_iter();
        Ok(Self(
            parts.filter_map(|one| Some(((one.part.number, one.part.md5), one.sent_checksum?))).collect(),
        ))
    }

    /// Returns the completion without a correct composite checksum, and without its type if parts were sent with SHA digests. The object keeps neither.
    pub(super) fn without_disregarded<'a>(&self, input: &'a Input) -> Cow<'a, Input> {
        if self.matches_composite(input) == Some(true) {
            return Cow::Owned(Input { checksum: None, checksum_type: None, ..input.clone() });
        }
        match self.0.values().any(is_digest) {
            true => Cow::Owned(Input { checksum_type: None, ..input.clone() }),
            false => Cow::Borrowed(input),
        }
    }

    /// Compares the composite checksum of a completion with that of its parts, if both are known.
    fn matches_composite(&self, input: &Input) -> Option<bool> {
        let (algorithm, digest) = composite_checksum(input)?;
        // A composite checksum does not depend on the sizes.
        let sent = listed_parts(input).map(|part| {
            Some((self.0.get(&(part.number.try_into().ok()?, part.etag.parse::<ETag>().ok()?.md5()))?, 0))
        });
        let computed =
            ObjectChecksum::of_parts(algorithm, ChecksumType::Composite, &sent.collect::<Option<Vec<_>>>()?)?;
        Some(computed.checksum.to_base64() == digest)
    }

    /// Compares the checksums that a completion lists with the sent ones. Returns the parts, with their sent checksums if the
    /// completion has a checksum of the object with that algorithm.
    pub(super) fn applied_to<'a>(&self, input: &Input, parts: &'a [Part]) -> Result<Cow<'a, [Part]>, Error> {
        let find =
            |number, md5, algorithm| self.0.get(&(number, md5)).filter(|sent| sent.algorithm() == algorithm);
        for listed in &input.parts {
            if let (Ok(number), Ok(etag), Some(checksum)) =
                (u16::try_from(listed.number), listed.etag.parse::<ETag>(), &listed.checksum)
                && find(number, etag.md5(), checksum.algorithm()).is_some_and(|sent| sent != checksum)
            {
                return Err(invalid_part(input, listed));
            }
        }
        let Some((algorithm, _)) = input.checksum.as_ref().filter(|_| !self.0.is_empty()) else {
            return Ok(parts.into());
        };
        let with_sent = |part: &Part| {
            let checksum = find(part.number, part.md5, *algorithm).or(part.checksum.as_ref()).cloned();
            Part { checksum, ..part.clone() }
        };
        Ok(parts.iter().map(with_sent).collect())
    }
}
