//! A running S3 server as the source.

use std::rc::Rc;

use bytes::Bytes;
use zip::ZipArchive;

use super::identities::Identities;
use super::server::Request;
use super::server::RequestError;
use super::server::Server;
use super::server::header;
use super::source::Content;
use super::source::ContentError;
use super::source::Part;
use super::source::SourceBucket;
use super::source::SourceObject;
use super::source::SourceVersion;
use crate::client::byte_range;
use crate::client::text_header;
use crate::s3::tagging::Tags;
use crate::s3::version_list;
use crate::s3::version_list::Marker;
use crate::s3::xml::read::Element;

/// Settings of buckets, by the parameters that read them.
const SETTINGS: [&str; 9] = [
    "versioning",
    "object-lock",
    "policy",
    "tagging",
    "encryption",
    "cors",
    "lifecycle",
    "notification",
    "replication",
];

/// MinIO's export of identities.
const EXPORT: &str = "minio/admin/v3/export-iam";

/// An S3 server whose data is copied.
pub struct S3Source {
    server: Rc<Server>,
    kind: ServerKind,
}

/// Kind of a server, by its own name for itself.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ServerKind {
    /// MinIO, which also exports identities and quotas.
    Minio,
    /// Another Holdall. Its version ids are in the order of versions.
    Holdall,
    /// Any other server.
    Other,
}

impl S3Source {
    /// Connects to a server, and finds out what it is.
    ///
    /// # Errors
    /// The server cannot be reached, or refuses the credentials.
    pub async fn connect(server: Rc<Server>) -> Result<Self, RequestError> {
        let response = server.send(Request::new("GET", "", "")).await?;
        let kind = match header(&response.headers, "server") {
            Some(name) if name.starts_with("MinIO") => ServerKind::Minio,
            Some("Holdall") => ServerKind::Holdall,
            _ => ServerKind::Other,
        };
        Ok(Self { server, kind })
    }

    /// Returns the kind of the server.
    pub const fn kind(&self) -> ServerKind {
        self.kind
    }

    /// Returns whether the server is a Holdall.
    pub fn is_holdall(&self) -> bool {
        self.kind == ServerKind::Holdall
    }

    /// Checks that the server answers.
    ///
    /// # Errors
    /// It does not.
    pub async fn answer(&self) -> Result<(), RequestError> {
        self.server.send(Request::new("GET", "", "")).await.map(drop)
    }

    /// Returns all buckets with their settings.
    ///
    /// # Errors
    /// The server cannot be reached, or refuses the request.
    pub async fn buckets(&self) -> Result<Vec<SourceBucket>, RequestError> {
        let list = self.server.document(Request::new("GET", "", "")).await?;
        let names = list.child("Buckets").into_iter().flat_map(|buckets| buckets.all("Bucket"));
        let mut buckets = Vec::new();
        for name in names.filter_map(|bucket| bucket.text_of("Name")) {
            let mut settings = Vec::new();
            for setting in SETTINGS {
                let sent = self.server.read(Request::new("GET", name, "").with(setting, "")).await;
                match sent {
                    Ok(document) => settings.push((setting.to_owned(), document.to_vec())),
                    // There is no such setting, or the server does not have the feature.
                    Err(RequestError::Refused { status: 400 | 404 | 405 | 501, .. }) => {}
                    Err(error) => return Err(error),
                }
            }
            let quota = self.quota(name).await?;
            buckets.push(SourceBucket { name: name.to_owned(), settings, quota });
        }
        Ok(buckets)
    }

    async fn quota(&self, bucket: &str) -> Result<Option<u64>, RequestError> {
        if self.kind != ServerKind::Minio {
            return Ok(None);
        }
        let request = Request::new("GET", "", "minio/admin/v3/get-bucket-quota").with("bucket", bucket);
        let quota: serde_json::Value = match self.server.read(request).await {
            Ok(document) => serde_json::from_slice(&document).unwrap_or_default(),
            Err(RequestError::Refused { .. }) => return Ok(None),
            Err(error) => return Err(error),
        };
        // The field has had both names.
        let bytes = ["quota", "size"].iter().find_map(|name| quota.get(name)?.as_u64());
        Ok(bytes.filter(|bytes| *bytes > 0))
    }

    /// Returns users, groups, policies and service accounts, if this is a MinIO server.
    ///
    /// # Errors
    /// The server cannot be reached, or its export cannot be read.
    pub async fn identities(&self) -> Result<Option<Identities>, RequestError> {
        if self.kind != ServerKind::Minio {
            return Ok(None);
        }
        let archive = self.server.read(Request::new("GET", "", EXPORT)).await?;
        let identities = read_export(&archive);
        identities.map(Some).map_err(|reason| {
            RequestError::Unavailable(format!("the export of the identities cannot be read: {reason}"))
        })
    }

    /// Returns a page of versions after a marker, and the marker of the next page.
    ///
    /// # Errors
    /// The server cannot be reached, or refuses the request.
    pub async fn versions(
        &self,
        bucket: &str,
        after: Option<&Marker>,
    ) -> Result<(Vec<SourceVersion>, Option<Marker>), RequestError> {
        let has_metadata = self.kind != ServerKind::Other;
        list_versions(&self.server, bucket, after, has_metadata).await
    }

    /// Opens the content of a version, or of a part of it.
    ///
    /// # Errors
    /// The server cannot be reached, or does not have the version.
    pub async fn open(
        &self,
        bucket: &str,
        version: &SourceVersion,
        part: Option<&Part>,
    ) -> Result<Content, RequestError> {
        let request = Request::new("GET", bucket, &version.key).with("versionId", &version.id);
        let range = part.map(|part| text_header("range", byte_range(&part.range)));
        let response = self.server.send(request.with_headers(range)).await?;
        let length = part.map_or(version.size, |part| part.range.end - part.range.start);
        let said = header(&response.headers, "content-length").and_then(|length| length.parse().ok());
        if said.is_some_and(|said: u64| said != length) {
            return Err(RequestError::Unavailable(format!("{}: the object has changed", version.key)));
        }
        let object = SourceObject {
            tags: self.tags(bucket, version, &response.headers).await?,
            headers: response.headers,
            parts: Vec::new(),
        };
        Ok(Content { object, length, body: response.body, error: ContentError::default() })
    }

    /// Returns the tags of a version. Listings of some servers have them.
    async fn tags(
        &self,
        bucket: &str,
        version: &SourceVersion,
        headers: &[(String, Vec<u8>)],
    ) -> Result<Tags, RequestError> {
        let has_more = header(headers, "x-amz-tagging-count").is_some_and(|count| count != "0");
        if !version.tags.is_empty() || !has_more {
            return Ok(version.tags.clone());
        }
        let request =
            Request::new("GET", bucket, &version.key).with("tagging", "").with("versionId", &version.id);
        let document = self.server.document(request).await?;
        let tag = |tag: &Element| {
            Some((tag.text_of("Key")?.to_owned(), tag.text_of("Value").unwrap_or_default().to_owned()))
        };
        let set = document.child("TagSet");
        Ok(set.into_iter().flat_map(|set| set.all("Tag")).filter_map(tag).collect())
    }

    /// Returns the metadata of a version without its content.
    ///
    /// # Errors
    /// The server cannot be reached, or does not have the version.
    pub async fn metadata(
        &self,
        bucket: &str,
        version: &SourceVersion,
    ) -> Result<SourceObject, RequestError> {
        let request = Request::new("HEAD", bucket, &version.key).with("versionId", &version.id);
        let headers = self.server.send(request).await?.headers;
        Ok(SourceObject { tags: self.tags(bucket, version, &headers).await?, headers, parts: Vec::new() })
    }

    /// Returns the sizes of the parts of a multipart object. `None` if the server does not tell them.
    ///
    /// # Errors
    /// The server cannot be reached, or does not have the version.
    pub async fn parts(
        &self,
        bucket: &str,
        version: &SourceVersion,
        count: u64,
    ) -> Result<Option<Vec<u64>>, RequestError> {
        let mut sizes = Vec::new();
        for number in 1..=count {
            let number = number.to_string();
            let request = Request::new("HEAD", bucket, &version.key)
                .with("partNumber", &number)
                .with("versionId", &version.id);
            let headers = match self.server.send(request).await {
                Ok(response) => response.headers,
                Err(RequestError::Refused { status: 400 | 416 | 501, .. }) => return Ok(None),
                Err(error) => return Err(error),
            };
            let size: Option<u64> = header(&headers, "content-length").and_then(|length| length.parse().ok());
            sizes.extend(size);
            if sizes.iter().sum::<u64>() > version.size {
                break;
            }
        }
        Ok(Some(sizes)
            .filter(|sizes| sizes.iter().sum::<u64>() == version.size && sizes.len() as u64 == count))
    }
}

/// Lists a page of versions of either side.
///
/// # Errors
/// The server cannot be reached, or refuses the request.
pub async fn list_versions(
    server: &Server,
    bucket: &str,
    after: Option<&Marker>,
    has_metadata: bool,
) -> Result<(Vec<SourceVersion>, Option<Marker>), RequestError> {
    let request = Request::list_versions(bucket, after);
    let request = if has_metadata { request.with("metadata", "true") } else { request };
    Ok(version_list::read(&server.document(request).await?))
}

/// Reads the archive that MinIO exports.
fn read_export(archive: &Bytes) -> Result<Identities, String> {
    let mut archive = ZipArchive::new(std::io::Cursor::new(archive)).map_err(|error| error.to_string())?;
    let mut identities = Identities::default();
    for index in 0..archive.len() {
        let file = archive.by_index(index).map_err(|error| error.to_string())?;
        let path = file.name().map_err(|error| error.to_string())?.into_owned();
        let name = path.rsplit('/').next().unwrap_or_default();
        identities.read(name, file).map_err(|error| format!("{name}: {error}"))?;
    }
    Ok(identities)
}
