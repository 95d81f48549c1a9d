//! The checksum that a client has sent with an object. The target computes it again, and refuses a copy that has another one.

use super::server::header;
use super::source::SourceObject;
use holdall_core::client::HeaderList;
use holdall_core::client::text_header;
use holdall_core::s3::checksum::Checksum;
use holdall_core::s3::checksum::ChecksumAlgorithm;
use holdall_core::s3::checksum::ChecksumType;

/// Checksum of an original.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct SourceChecksum {
    checksum: Checksum,
    kind: ChecksumType,
}

impl SourceChecksum {
    /// Reads the checksum of an object with this ETag, if it has one.
    pub(super) fn of(object: &SourceObject, etag: &str) -> Option<Self> {
        let mut algorithms = ChecksumAlgorithm::ALL.into_iter();
        let (algorithm, text) = algorithms
            .find_map(|algorithm| Some((algorithm, header(&object.headers, algorithm.header())?)))?;
        let named = header(&object.headers, "x-amz-checksum-type").and_then(ChecksumType::from_name);
        let (text, kind) = match (text.split_once('-'), named) {
            (Some((text, _)), _) => (text, ChecksumType::Composite),
            (None, Some(kind)) => (text, kind),
            (None, None) if etag.contains('-') => (text, algorithm.default_type()),
            (None, None) => (text, ChecksumType::FullObject),
        };
        Some(Self { checksum: Checksum::from_base64(algorithm, text)?, kind })
    }

    /// Returns whether a copy in one piece has the same checksum.
    pub(super) fn fits_one_piece(&self) -> bool {
        self.kind == ChecksumType::FullObject
    }

    /// Returns whether a multipart copy has the same checksum.
    pub(super) fn fits_parts(&self, are_those_of_original: bool) -> bool {
        self.checksum.algorithm().allows(self.kind) && (are_those_of_original || self.fits_one_piece())
    }

    /// Returns the header with the value.
    pub(super) fn header(&self) -> (String, Vec<u8>) {
        text_header(self.checksum.algorithm().header(), self.checksum.to_base64())
    }

    /// Returns the headers that begin a multipart upload.
    pub(super) fn upload_headers(&self) -> HeaderList {
        vec![
            text_header("x-amz-checksum-algorithm", self.checksum.algorithm().name()),
            text_header("x-amz-checksum-type", self.kind.name()),
        ]
    }
}
