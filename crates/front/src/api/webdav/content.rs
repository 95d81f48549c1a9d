//! GET, HEAD, PUT, MKCOL, DELETE, COPY and MOVE.

use actix_web::http::StatusCode;

use super::DavCall;
use super::invalid;
use super::missing_parent;
use super::route::DavRoute;
use crate::api::s3::if_range;
use crate::api::s3::reply::object;
use crate::api::s3::reply::object::ReplyOptions;
use crate::auth::PayloadVerification;
use crate::http::body::DecodedBody;
use crate::http::body::headers;
use crate::http::body::request_body::RequestBody;
use crate::http::reply::Reply;
use crate::ops::Error;
use crate::ops::files::drive::DriveLocation;
use crate::ops::files::drive::change::DriveWork;
use crate::ops::files::drive::content::FileContent;
use crate::ops::files::drive::content::FileDetails;
use crate::ops::files::drive::content::WrittenEntry;
use crate::ops::files::drive::entry::client_id;
use crate::ops::files::list::parse_date;
use crate::ops::object::get::Selection;
use crate::s3::checksum::Checksum;
use crate::s3::checksum::ChecksumAlgorithm;
use crate::s3::condition::Conditions;
use crate::s3::date;
use crate::s3::error_code::ErrorCode;
use crate::s3::operation::Operation;

/// Longest content type in bytes.
const TYPE_BYTES_MAX: usize = 255;

impl DavCall<'_, '_> {
    pub(super) async fn get(&self) -> Result<Reply, Error> {
        let range = self.request.text("range")?.map(|range| Selection::Range(range.to_owned()));
        // A client can set the date, so only the ETag identifies a file.
        if_range::read(self.request, &range.unwrap_or_default(), &["etag"], async |selection| {
            self.read(selection).await
        })
        .await
    }

    async fn read(&self, selection: Selection) -> Result<Reply, Error> {
        let (request, options) = (self.request, ReplyOptions::default());
        let (if_match, if_none_match) =
            (request.entity_tags("if-match"), request.entity_tags("if-none-match"));
        // A client can set the date back, so it does not show that a file is unchanged. `If-Modified-Since` gets the content.
        let since =
            request.text("if-unmodified-since")?.and_then(date::parse_http).filter(|_| if_match.is_none());
        let conditions = Conditions { if_match, if_none_match, ..Conditions::default() };
        let operation = if request.method == "GET" { Operation::GetObject } else { Operation::HeadObject };
        let content = match self.drive.read(&self.at, operation, (selection, conditions)).await? {
            Some(content) => content,
            None if request.method == "HEAD" => return Ok(Reply::empty(StatusCode::OK)),
            None => {
                return Err(Error::with(
                    ErrorCode::MethodNotAllowed,
                    "This is a folder. Open it with a WebDAV client.",
                ));
            }
        };
        let date = content.date();
        if date.zip(since).is_some_and(|(date, since)| date.as_secs() > since.as_secs()) {
            return Err(Error::new(ErrorCode::PreconditionFailed));
        }
        let mut reply = match content {
            FileContent::Get(output) => object::get(output, &options),
            FileContent::Head(output) => object::head(&output, &options),
        };
        reply.set_optional("last-modified", date.map(date::http).as_deref());
        reply.set("content-disposition", "attachment");
        // Clients would decompress the file, and get other bytes than the listing describes.
        reply.headers.remove("content-encoding");
        Ok(reply)
    }

    /// Computes the checksum of a file. rclone compares it with its own after an upload in chunks.
    pub(super) async fn checksum(&self) -> Result<Reply, Error> {
        if !self.request.text("x-recalculate-hash")?.is_some_and(|name| name.eq_ignore_ascii_case("sha1")) {
            return Err(invalid("The server computes only SHA-1."));
        }
        let mut reply = Reply::empty(StatusCode::NO_CONTENT);
        reply.set("oc-checksum", &format!("SHA1:{}", hex::encode(self.drive.sha1(&self.at).await?.value())));
        Ok(reply)
    }

    pub(super) async fn put(&self, body: &mut RequestBody) -> Result<Reply, Error> {
        if self.request.path.ends_with('/') {
            return Err(Error::with(
                ErrorCode::MethodNotAllowed,
                "The name of a file has no slash at its end.",
            ));
        }
        let content_type = self.request.text("content-type")?.filter(|text| !text.is_empty());
        if content_type.is_some_and(|text| {
            text.len() > TYPE_BYTES_MAX || !text.bytes().all(|byte| (b' '..=b'~').contains(&byte))
        }) {
            return Err(invalid("The content type has up to 255 characters of ASCII."));
        }
        let new = FileDetails { content_type: content_type.map(str::to_owned), ..self.new_file()? };
        let (body, met) = (self.content(body, true)?, self.met().await?);
        Ok(self.dated(&self.drive.write(&self.at, (new, body), &met).await?))
    }

    /// Returns the reply for a file that was written with the date in the request.
    pub(super) fn dated(&self, entry: &WrittenEntry) -> Reply {
        let mut reply = self.written(entry);
        reply.set_optional("x-oc-mtime", self.request.has("x-oc-mtime").then_some("accepted"));
        reply
    }

    pub(super) fn new_file(&self) -> Result<FileDetails, Error> {
        let date = |text| {
            parse_date(text).ok_or_else(|| invalid("X-OC-Mtime is a number of seconds from 1970 to 9999."))
        };
        Ok(FileDetails { content_type: None, date: self.request.text("x-oc-mtime")?.map(date).transpose()? })
    }

    pub(super) fn number(&self, name: &'static str) -> Result<Option<u64>, Error> {
        let parse = |text: &str| {
            text.parse()
                .map_err(|_| Error::invalid_argument(name, text, "The length is not a number of bytes"))
        };
        self.request.text(name)?.map(parse).transpose()
    }

    /// Returns the body with the length and the digests that it must have. The checksum of sync clients is that of the whole file.
    pub(super) fn content<'b>(
        &self,
        body: &'b mut RequestBody,
        is_whole: bool,
    ) -> Result<&'b mut DecodedBody, Error> {
        // To store such a piece as the file would destroy the rest.
        if self.request.has("content-range") || self.request.has("oc-chunked") {
            return Err(invalid("A PUT must have the whole file. Chunks go to /remote.php/dav/uploads/."));
        }
        let mut headers = headers::parse_body_headers(self.request, PayloadVerification::Unsigned)?;
        // Finder sends its files without a length, and some proxies then pass on an empty body.
        let expected = self.number("x-expected-entity-length")?;
        if headers.length.zip(expected).is_some_and(|(length, expected)| length != expected) {
            return Err(Error::new(ErrorCode::IncompleteBody));
        }
        headers.length = headers.length.or(expected);
        for sum in if is_whole { self.file_checksums()? } else { Vec::new() } {
            let digests = &mut headers.expected_digests;
            match sum.algorithm() {
                ChecksumAlgorithm::Md5 => digests.md5 = sum.value().try_into().ok(),
                algorithm => (digests.algorithm, digests.checksum) = (Some(algorithm), Some(sum)),
            }
        }
        body.open(headers)
    }

    /// Returns the SHA-1 and the MD5 that a sync client has sent for the whole file.
    pub(super) fn file_checksums(&self) -> Result<Vec<Checksum>, Error> {
        let parse = |(name, text): (&str, &str)| {
            let algorithm = match name.to_ascii_uppercase().as_str() {
                "SHA1" => ChecksumAlgorithm::Sha1,
                "MD5" => ChecksumAlgorithm::Md5,
                _ => return None,
            };
            let sum = Checksum::new(algorithm, hex::decode(text).unwrap_or_default());
            Some(sum.ok_or_else(|| invalid("OC-Checksum cannot be read.")))
        };
        let sums = self.request.text("oc-checksum")?.unwrap_or_default();
        sums.split(' ').filter_map(|sum| sum.split_once(':')).filter_map(parse).collect()
    }

    pub(super) fn written(&self, entry: &WrittenEntry) -> Reply {
        let mut reply = Reply::empty(if entry.is_new { StatusCode::CREATED } else { StatusCode::NO_CONTENT });
        let etag = entry.etag.map(|etag| format!("\"{etag}\""));
        reply.set_optional("etag", etag.as_deref());
        if self.is_sync {
            reply.set_optional("oc-etag", etag.as_deref());
            reply.set("oc-fileid", &client_id(&entry.id, self.fingerprint));
        }
        reply
    }

    pub(super) async fn make_folder(&self, body: &mut RequestBody) -> Result<Reply, Error> {
        self.refuse_body(body).await?;
        Ok(self.written(&self.drive.create_folder(&self.at, &self.met().await?).await?))
    }

    pub(super) async fn refuse_body(&self, body: &mut RequestBody) -> Result<(), Error> {
        let read = body.document(self.request, PayloadVerification::Unsigned, 0).await;
        read.map(drop).map_err(|_| Error::with(ErrorCode::UnexpectedContent, "MKCOL takes no body."))
    }

    pub(super) async fn delete(&self) -> Result<Reply, Error> {
        // Some clients send a depth of 0 for files.
        if self.depth()?.is_some() && self.drive.entry(&self.at).await?.is_folder {
            return Err(invalid("A folder is deleted with everything in it, so its depth is infinity."));
        }
        self.drive.delete(&self.at, &self.met().await?).await.map(|()| Reply::empty(StatusCode::NO_CONTENT))
    }

    pub(super) async fn relocate(&self) -> Result<Reply, Error> {
        let work = match (self.request.method, self.depth()?) {
            ("COPY", None) => DriveWork::Copy,
            ("COPY", Some(0)) => DriveWork::ShallowCopy,
            ("MOVE", depth) if depth.is_none() || !self.drive.entry(&self.at).await?.is_folder => {
                DriveWork::Move
            }
            _ => return Err(invalid("The depth is infinity, or 0 for a copy.")),
        };
        let overwrites = match self.request.text("overwrite")? {
            // A sync client moves only to names that it believes to be free.
            None => !self.is_sync,
            Some("T" | "t") => true,
            Some("F" | "f") => false,
            Some(_) => return Err(invalid("Overwrite is T or F.")),
        };
        let (to, met) = (self.destination().await?, self.met().await?);
        Ok(self.written(&self.drive.relocate((&self.at, &to), (work, overwrites), &met).await?))
    }

    pub(super) async fn destination(&self) -> Result<DriveLocation, Error> {
        let url =
            self.request.text("destination")?.ok_or_else(|| invalid("The header Destination is missing."))?;
        self.drive
            .locate_beside(&self.at, &DavRoute::path_in(url)?)
            .await
            .map_err(|error| missing_parent("PUT", error))
    }

    /// Returns the depth, or `None` for infinity.
    pub(super) fn depth(&self) -> Result<Option<u8>, Error> {
        match self.request.text("depth")? {
            Some("0") => Ok(Some(0)),
            Some("1") => Ok(Some(1)),
            Some(other) if !other.eq_ignore_ascii_case("infinity") => {
                Err(invalid("The depth is 0, 1 or infinity."))
            }
            _ => Ok(None),
        }
    }
}
