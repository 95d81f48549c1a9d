//! The builder of S3 requests, and the requests that both replication and imports send.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use bytes::Bytes;
use md5::Digest as _;
use md5::Md5;

use super::HeaderList;
use super::OutgoingBody;
use super::OutgoingRequest;
use super::text_header;
use crate::auth::sign::encoded;
use crate::s3::checksum::Checksum;
use crate::s3::version_list::Marker;
use crate::s3::xml::read::Element;
use crate::s3::xml::write::Writer;

/// A request to an S3 server.
pub struct S3Request<'a> {
    /// HTTP method.
    pub method: &'static str,
    /// Name of the bucket; empty for requests about the server.
    pub bucket: &'a str,
    /// Key of the object; empty for requests about the bucket. Without a bucket, it is an encoded path.
    pub key: &'a str,
    /// Parameters, not encoded.
    pub query: Vec<(&'static str, &'a str)>,
    /// Names in lower case, and values.
    pub headers: HeaderList,
    /// Body.
    pub body: OutgoingBody,
}

/// A part that a multipart upload has at the other server.
pub struct UploadedPart {
    pub number: u16,
    /// ETag without quotation marks.
    pub etag: String,
    /// AWS and MinIO demand the checksum at the end of an upload that began with a checksum algorithm.
    pub checksum: Option<Checksum>,
}

impl<'a> S3Request<'a> {
    /// Returns a request without headers and body.
    pub fn new(method: &'static str, bucket: &'a str, key: &'a str) -> Self {
        let (query, headers) = (Vec::new(), Vec::new());
        Self { method, bucket, key, query, headers, body: OutgoingBody::Bytes(Bytes::new()) }
    }

    /// Adds a parameter.
    #[must_use]
    pub fn with(mut self, name: &'static str, value: &'a str) -> Self {
        self.query.push((name, value));
        self
    }

    /// Adds a parameter, unless its value is empty.
    #[doc(hidden)]
    pub fn with_optional(self, name: &'static str, value: &'a str) -> Self {
        if value.is_empty() { self } else { self.with(name, value) }
    }

    /// Adds headers.
    #[must_use]
    pub fn with_headers(mut self, headers: impl IntoIterator<Item = (String, Vec<u8>)>) -> Self {
        self.headers.extend(headers);
        self
    }

    /// Sets the body to a document, with its MD5.
    #[doc(hidden)]
    pub fn with_document(mut self, document: Vec<u8>) -> Self {
        self.headers.push(text_header("content-md5", BASE64.encode(Md5::digest(&document))));
        Self { body: OutgoingBody::Bytes(document.into()), ..self }
    }

    /// Returns ListObjectVersions for the page after a marker.
    #[doc(hidden)]
    pub fn list_versions(bucket: &'a str, after: Option<&'a Marker>) -> Self {
        let (key, version) = after.map_or(("", ""), |(key, version)| (key, version));
        let request = Self::new("GET", bucket, "").with("encoding-type", "url").with("versions", "");
        request.with_optional("key-marker", key).with_optional("version-id-marker", version)
    }

    /// Returns CompleteMultipartUpload.
    #[doc(hidden)]
    pub fn complete_upload(bucket: &'a str, key: &'a str, upload: &'a str, parts: &[UploadedPart]) -> Self {
        let mut writer = Writer::document("CompleteMultipartUpload", 128 * parts.len());
        for UploadedPart { number, etag, checksum } in parts {
            writer.open("Part").number("PartNumber", u64::from(*number)).text("ETag", &format!("\"{etag}\""));
            if let Some(checksum) = checksum {
                writer.text(checksum.algorithm().element(), &checksum.to_base64());
            }
            writer.close("Part");
        }
        let list = writer.finish("CompleteMultipartUpload");
        Self::new("POST", bucket, key).with("uploadId", upload).with_document(list)
    }

    /// Encodes the path and the query.
    #[doc(hidden)]
    pub fn encode(mut self) -> OutgoingRequest {
        let path = match (self.bucket, self.key) {
            ("", path) => format!("/{path}"),
            (bucket, "") => format!("/{bucket}"),
            (bucket, key) => format!("/{bucket}/{}", encoded(key).replace("%2F", "/")),
        };
        self.query.sort_unstable();
        let query: Vec<_> =
            self.query.iter().map(|(name, value)| format!("{name}={}", encoded(value))).collect();
        let Self { method, headers, body, .. } = self;
        OutgoingRequest { method, path, query: query.join("&"), headers, body }
    }
}

impl UploadedPart {
    /// Returns a part without a checksum.
    pub fn new(number: u16, etag: &str) -> Self {
        Self { number, etag: etag.trim_matches('"').to_owned(), checksum: None }
    }

    /// Lists the parts of an upload. `send` returns the document in the response to a request.
    pub async fn list<E>(
        bucket: &str,
        key: &str,
        upload: &str,
        send: impl AsyncFn(S3Request<'_>) -> Result<Element, E>,
    ) -> Result<Vec<Self>, E> {
        let (mut parts, mut marker) = (Vec::new(), String::new());
        loop {
            let request = S3Request::new("GET", bucket, key).with("uploadId", upload);
            let page = send(request.with_optional("part-number-marker", &marker)).await?;
            parts.extend(page.all("Part").filter_map(|part| {
                Some(Self::new(part.text_of("PartNumber")?.trim().parse().ok()?, part.text_of("ETag")?))
            }));
            match page.text_of("NextPartNumberMarker").filter(|next| *next != marker) {
                Some(next) if page.text_of("IsTruncated") == Some("true") => next.clone_into(&mut marker),
                _ => return Ok(parts),
            }
        }
    }
}

#[cfg(test)]
#[path = "s3_request_tests.rs"]
mod tests;
