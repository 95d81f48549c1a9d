//! A running S3 server as the source.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::collections::BTreeSet;
use std::collections::VecDeque;
use std::rc::Rc;

use bytes::Bytes;
use futures_util::stream;
use zip::ZipArchive;

use super::identities::Identities;
use super::identities::KeyLogins;
use super::identities::read_logins;
use super::key_versions::Page;
use super::listing;
use super::server::Request;
use super::server::RequestError;
use super::server::Server;
use super::server::header;
use super::source::Content;
use super::source::ContentError;
use super::source::Loss;
use super::source::Part;
use super::source::SourceObject;
use super::source::SourceVersion;
use holdall_core::client::StreamedResponse;
use holdall_core::client::byte_range;
use holdall_core::client::text_header;
use holdall_core::s3::tagging::Tags;
use holdall_core::s3::version_list::Marker;
use holdall_core::s3::xml::read::Element;

/// MinIO's export of identities.
const EXPORT: &str = "minio/admin/v3/export-iam";

/// An S3 server whose data is copied.
pub struct S3Source {
    pub(super) server: Rc<Server>,
    kind: ServerKind,
    /// Bucket that shows whether the server answers. It is empty if the key may list all buckets.
    probe: String,
    /// Versions that the listings of each bucket lack, in the order of a listing.
    pub(super) hidden: RefCell<BTreeMap<String, VecDeque<SourceVersion>>>,
    gaps: RefCell<SourceGaps>,
}

/// Data that the server has not shown so far.
#[derive(Default)]
struct SourceGaps {
    warnings: BTreeSet<String>,
    losses: Vec<Loss>,
    /// Buckets with the settings of which it is not known whether they have them.
    unknown: BTreeSet<(String, &'static str)>,
    /// Buckets whose versions cannot be listed.
    without_versions: BTreeSet<String>,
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
        Self::connect_through(server, "").await
    }

    /// Connects with a request for one bucket, which is all that some keys may use. An empty name stands for the list of all buckets.
    pub(crate) async fn connect_through(server: Rc<Server>, bucket: &str) -> Result<Self, RequestError> {
        let response = probe(&server, bucket).await?;
        let kind = match header(&response.headers, "server") {
            Some(name) if name.starts_with("MinIO") => ServerKind::Minio,
            Some("Holdall") => ServerKind::Holdall,
            _ => ServerKind::Other,
        };
        Ok(Self {
            server,
            kind,
            probe: bucket.to_owned(),
            hidden: RefCell::default(),
            gaps: RefCell::default(),
        })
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
        probe(&self.server, &self.probe).await.map(drop)
    }

    /// Returns whether a bucket exists.
    pub(crate) async fn has_bucket(&self, name: &str) -> Result<bool, RequestError> {
        self.server.has_bucket(name).await
    }

    /// Returns what the operator should know, although nothing is known to be lost.
    pub(super) fn warnings(&self) -> Vec<String> {
        self.gaps.borrow().warnings.iter().cloned().collect()
    }

    /// Returns what could not be read.
    pub(super) fn losses(&self) -> Vec<Loss> {
        self.gaps.borrow().losses.clone()
    }

    /// Returns whether the server has said if a bucket has this setting.
    pub(super) fn knows(&self, bucket: &str, setting: &str) -> bool {
        !self.gaps.borrow().unknown.contains(&(bucket.to_owned(), setting))
    }

    /// Returns whether the listings of a bucket had its versions so far.
    pub(super) fn lists_versions(&self, bucket: &str) -> bool {
        !self.gaps.borrow().without_versions.contains(bucket)
    }

    /// Adds a warning for the operator.
    pub(crate) fn warn(&self, warning: String) {
        self.gaps.borrow_mut().warnings.insert(warning);
    }

    /// Records something of a bucket that cannot be read.
    pub(super) fn lose(&self, bucket: &str, text: String) {
        self.gaps.borrow_mut().losses.push(Loss { bucket: bucket.to_owned(), text });
    }

    /// Records that the server has not said whether a bucket has a setting.
    pub(super) fn note_unknown(&self, bucket: &str, setting: &'static str) {
        self.gaps.borrow_mut().unknown.insert((bucket.to_owned(), setting));
    }

    /// Returns users, groups, policies and service accounts, if this is a MinIO server.
    ///
    /// # Errors
    /// The server cannot be reached, or its export cannot be read.
    pub async fn identities(&self) -> Result<Option<Identities>, RequestError> {
        Ok(self.identities_and_logins().await?.map(|(identities, _)| identities))
    }

    /// Like [`Self::identities`], with the login names of service accounts.
    pub(super) async fn identities_and_logins(
        &self,
    ) -> Result<Option<(Identities, KeyLogins)>, RequestError> {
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
        self.list((bucket, ""), after).await
    }

    /// Returns a page of the versions whose keys have a prefix. A server without ListObjectVersions shows its objects as null versions.
    async fn list(
        &self,
        (bucket, prefix): (&str, &str),
        after: Option<&Marker>,
    ) -> Result<Page, RequestError> {
        if self.lists_versions(bucket) {
            let has_metadata = self.kind != ServerKind::Other;
            match listing::versions(&self.server, (bucket, prefix), after, has_metadata).await? {
                Some(page) => return Ok(page),
                None if after.is_some() => return Err(no_versions(bucket)),
                None => drop(self.gaps.borrow_mut().without_versions.insert(bucket.to_owned())),
            }
        }
        listing::objects(&self.server, (bucket, prefix), after).await
    }

    /// Returns whether a version is in the listing now.
    pub(super) async fn still_lists(
        &self,
        bucket: &str,
        version: &SourceVersion,
    ) -> Result<bool, RequestError> {
        let (versions, _) = self.list((bucket, &version.key), None).await?;
        let identity = (&version.key, &version.id, version.modified);
        Ok(versions.iter().any(|listed| (&listed.key, &listed.id, listed.modified) == identity))
    }

    /// Returns whether the server has a version that its listing lacks. Only MinIO hides versions, and only in folders.
    pub(super) async fn hides(&self, bucket: &str, version: &SourceVersion) -> Result<bool, RequestError> {
        if self.kind != ServerKind::Minio || !version.key.contains('/') {
            return Ok(false);
        }
        match self.server.send(self.about("HEAD", bucket, version)).await {
            Err(error) if error.has_status(404) => Ok(false),
            // These are a delete marker and an object with SSE-C.
            Err(error) if error.has_status(405) || error.has_status(400) => Ok(true),
            result => result.map(|_| true),
        }
    }

    /// Returns a request about a version.
    fn about<'a>(&self, method: &'static str, bucket: &'a str, version: &'a SourceVersion) -> Request<'a> {
        let id = if self.lists_versions(bucket) { version.id.as_str() } else { "" };
        Request::new(method, bucket, &version.key).with_optional("versionId", id)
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
        if part.is_some_and(|part| part.range.is_empty()) {
            // No range can be empty.
            let (object, body) = (SourceObject::default(), Box::pin(stream::empty()));
            return Ok(Content { object, length: 0, body, error: ContentError::default() });
        }
        let wanted = part.map_or_else(with_checksum, |part| text_header("range", byte_range(&part.range)));
        let response = self.server.send(self.about("GET", bucket, version).with_headers([wanted])).await?;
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
        let document = self.server.document(self.about("GET", bucket, version).with("tagging", "")).await?;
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
        let request = self.about("HEAD", bucket, version).with_headers([with_checksum()]);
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
            let text = number.to_string();
            let request = self.about("HEAD", bucket, version).with("partNumber", &text);
            let headers = match self.server.send(request).await {
                Ok(response) => response.headers,
                // MinIO says this of an empty last part.
                Err(error) if error.has_status(416) && number == count && self.kind == ServerKind::Minio => {
                    sizes.push(0);
                    break;
                }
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
    listing::versions(server, (bucket, ""), after, has_metadata).await?.ok_or_else(|| no_versions(bucket))
}

fn no_versions(bucket: &str) -> RequestError {
    RequestError::Disk(format!("the server does not list the versions of {bucket}"))
}

/// Sends a cheap request for a bucket, or for the list of all buckets if the name is empty.
async fn probe(server: &Server, bucket: &str) -> Result<StreamedResponse, RequestError> {
    if bucket.is_empty() {
        return server.send(Request::new("GET", "", "")).await;
    }
    let list = |name, value| Request::new("GET", bucket, "").with("max-keys", "1").with(name, value);
    match server.send(list("list-type", "2")).await {
        // A key may be allowed to list versions only.
        Err(error) if error.has_status(403) => server.send(list("versions", "")).await,
        result => result,
    }
}

fn with_checksum() -> (String, Vec<u8>) {
    text_header("x-amz-checksum-mode", "ENABLED")
}

/// Reads the archive that MinIO exports.
fn read_export(archive: &Bytes) -> Result<(Identities, KeyLogins), String> {
    let mut archive = ZipArchive::new(std::io::Cursor::new(archive)).map_err(|error| error.to_string())?;
    let (mut identities, mut logins) = (Identities::default(), KeyLogins::new());
    for index in 0..archive.len() {
        let file = archive.by_index(index).map_err(|error| error.to_string())?;
        let path = file.name().map_err(|error| error.to_string())?.into_owned();
        let name = path.rsplit('/').next().unwrap_or_default();
        identities.read(name, file).map_err(|error| format!("{name}: {error}"))?;
        if name == "svcaccts.json" {
            let file = archive.by_index(index).map_err(|error| error.to_string())?;
            logins = read_logins(file).map_err(|error| format!("{name}: {error}"))?;
        }
    }
    Ok((identities, logins))
}
