//! PostObject: upload with an HTML form
//! (<https://docs.aws.amazon.com/AmazonS3/latest/API/RESTObjectPOST.html>).
//!
//! The stages are the same as in `pipeline`, but the signature is among the fields of the form. So the
//! fields, whose size is limited, are read before authentication. The file is read after authorization.

pub mod multipart_form;

use std::borrow::Cow;
use std::task::Context;
use std::task::Poll;
use std::task::ready;

use actix_web::http::StatusCode;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use bytes::Bytes;

use super::extract::attributes;
use super::extract::attributes::Source;
use super::extract::bucket_of;
use super::pipeline::Pipeline;
use super::route::key_too_long;
use crate::api::minio::extensions;
use crate::api::s3::dialect::Dialect;
use crate::api::s3::extract::unsupported::check_whole_range;
use crate::api::s3::extract::unsupported::refuse_unsupported;
use crate::api::s3::extract::unsupported::refuse_unsupported_fields;
use crate::auth::AuthenticatedForm;
use crate::auth::sign::encoded;
use crate::base::Md5Digest;
use crate::gateway::Entrance;
use crate::gateway::proof::FormSignature;
use crate::gateway::request::Request;
use crate::gateway::request::latin1;
use crate::gateway::request_log::RequestLog;
use crate::gateway::revocation_check::RevocationCheck;
use crate::http::body::headers;
use crate::http::body::request_body::RequestBody;
use crate::http::reply::Reply;
use crate::ops::OperationRequest;
use crate::ops::bucket::request_payment::check_requester_pays;
use crate::ops::object::put;
use crate::policy;
use crate::s3::checksum::Checksum;
use crate::s3::checksum::ChecksumAlgorithm;
use crate::s3::condition::WriteConditions;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::InvalidKey;
use crate::s3::name::ObjectKey;
use crate::s3::operation::Operation;
use crate::s3::target::Route;
use crate::s3::xml::write::Writer;
use crate::store::BodyError;
use crate::store::ByteSource;
use crate::store::ExpectedDigests;
use multipart_form::FormFile;
use multipart_form::PostForm;

/// Processes a POST form and stores its file.
pub async fn upload(
    pipeline: &Pipeline,
    request: &Request<'_>,
    route: &Route,
    request_body: &mut RequestBody,
    request_log: &mut RequestLog,
) -> Result<Reply, Error> {
    let bucket = bucket_of(&route.target)?;
    let proof = FormSignature(async {
        let boundary = multipart_form::boundary(request.text("content-type")?.unwrap_or_default())?;
        let (mut form, file) = multipart_form::read(request_body.take_raw()?, &boundary).await?;
        extensions::refuse_fan_out(form.get("x-minio-fanout-list"))?;
        expand_filename(&mut form)?;
        Ok((form, file))
    });
    let (admitted, (form, file, authenticated)) =
        pipeline.gateway.admit(Entrance::Form, request, Some(route), proof, request_log).await?;
    let key = key(&form)?;
    let operation_request = OperationRequest {
        operation: Operation::PostObject,
        bucket: Some(&bucket),
        key: Some(&key),
        source: None,
    };
    let fields = FormValues { form: &form, request };
    let values = admitted.values(&fields);
    let operation = admitted.operation(Operation::PostObject, &values);
    let (call, buckets) = operation.authorize(operation_request).await?;
    if let Some(target) = buckets.target() {
        check_requester_pays(
            admitted.identity(),
            target,
            form.get("x-amz-request-payer") == Some("requester"),
        )?;
        let name = "x-amz-expected-bucket-owner";
        for expected in form.get(name).into_iter().chain(request.text(name)?) {
            pipeline.service.check_expected_owner(target, expected).await?;
        }
    }
    refuse_unsupported(request, Operation::PostObject)?;
    refuse_unsupported_fields(request, form.names().filter_map(|name| Some((name, form.get(name)?))))?;
    let mut attributes = attributes::attributes(&form)?;
    Dialect::of(request, call.is_like_minio()).convert_metadata(&mut attributes.user_metadata, |_| true);
    let input = put::Input {
        bucket: bucket.clone(),
        key: key.clone(),
        attributes,
        conditions: WriteConditions::default(),
        algorithm: None,
    };
    let post_reply = PostReply::new(&request.url(&admitted.client()), &input);
    // The header may describe the whole form instead of its file.
    let length = request.text("content-length")?;
    let header = request.text("content-range")?.filter(|range| range.rsplit('/').next() != length);
    let range = form.get("content-range").or(header).map(str::to_owned);
    let mut body = Upload {
        file,
        range,
        form: authenticated,
        received: 0,
        expected_digests: expected_digests(&form)?,
        revocation_check: admitted.revocation_check(),
        has_ended: false,
    };
    let output = put::run(&call, input, &mut body).await;
    request_body.set_form_progress(body.received, body.file.has_ended());
    match output {
        Ok(output) => Ok(post_reply.reply(&form, &output)),
        Err(error) => Err(pipeline.service.naming_quota(error, buckets.target()).await),
    }
}

impl PostForm {
    fn get(&self, name: &str) -> Option<&str> {
        self.fields.iter().find(|(other, _)| other == name).map(|(_, value)| value.as_str())
    }
}

impl AsRef<[(String, String)]> for PostForm {
    fn as_ref(&self) -> &[(String, String)] {
        &self.fields
    }
}

/// The fields that stand for headers. Some have shorter names.
impl policy::RequestValues for PostForm {
    fn header(&self, name: &str) -> Option<Cow<'_, str>> {
        let short = match name {
            // A form has no conditions.
            "if-match" | "if-none-match" => return None,
            "x-amz-acl" => "acl",
            "x-amz-tagging" => "tagging",
            _ => name,
        };
        self.get(name).or_else(|| self.get(short)).map(Cow::Borrowed)
    }

    fn parameter(&self, _: &str) -> Option<&str> {
        None
    }
}

/// Values that policy conditions can read. The fields describe the object, and the headers of the request describe the client. A
/// web page can choose any field, but not `Referer` or `User-Agent`.
struct FormValues<'a> {
    form: &'a PostForm,
    request: &'a dyn policy::RequestValues,
}

impl policy::RequestValues for FormValues<'_> {
    fn header(&self, name: &str) -> Option<Cow<'_, str>> {
        match name {
            // These have no effect on a form, so they must not satisfy a condition.
            "if-match"
            | "if-none-match"
            | "x-amz-content-sha256"
            | "x-amz-copy-source"
            | "x-amz-metadata-directive"
            | "x-amz-object-ownership" => None,
            _ if name.starts_with("x-amz-") => self.form.header(name),
            _ => self.request.header(name),
        }
    }

    fn parameter(&self, _: &str) -> Option<&str> {
        None
    }
}

impl Source for PostForm {
    fn joined_text(&self, name: &str) -> Option<String> {
        self.get(name).map(|value| latin1(value.as_bytes()).into_owned())
    }

    fn single_value(&self, name: &'static str) -> Result<Option<Cow<'_, str>>, Error> {
        Ok(policy::RequestValues::header(self, name))
    }

    fn names(&self) -> impl Iterator<Item = &str> {
        self.fields.iter().map(|(name, _)| name.as_str())
    }
}

/// Replaces `${filename}` in all fields with the name of the file, if it has one.
fn expand_filename(form: &mut PostForm) -> Result<(), Error> {
    if form.filename.is_empty() {
        return Ok(());
    }
    let filename = form.filename.clone();
    let uses = form.fields.iter().map(|(_, value)| value.matches("${filename}").count()).sum::<usize>();
    if uses * filename.len() > multipart_form::FIELDS_BYTES_MAX {
        let message = format!(
            "${{filename}} must not add more than {} bytes to the fields.",
            multipart_form::FIELDS_BYTES_MAX
        );
        return Err(Error::with(ErrorCode::InvalidArgument, message));
    }
    for (_, value) in form.fields.iter_mut().filter(|(name, _)| !is_signature(name)) {
        if value.contains("${filename}") {
            *value = value.replace("${filename}", &filename);
        }
    }
    Ok(())
}

/// Returns whether a field belongs to the signature. These fields must not be changed.
fn is_signature(name: &str) -> bool {
    matches!(name, "policy" | "x-amz-signature" | "x-amz-credential" | "x-amz-algorithm" | "x-amz-date")
}

fn key(form: &PostForm) -> Result<ObjectKey, Error> {
    let text = form.get("key").filter(|key| !key.is_empty()).ok_or_else(|| {
        let message = "Bucket POST must contain a field named 'key'.  If it is specified, please check the order of \
                       the fields.";
        Error::invalid_argument("key", "", message)
    })?;
    ObjectKey::new(text).map_err(|error| match error {
        InvalidKey::TooLong => key_too_long(text.len()),
        InvalidKey::Empty => Error::invalid_argument("key", text, "The key is empty"),
    })
}

/// Parses the digests of the file from the fields.
fn expected_digests(form: &PostForm) -> Result<ExpectedDigests, Error> {
    let mut expected_digests = ExpectedDigests::default();
    if let Some(text) = form.get("content-md5") {
        let digest = BASE64.decode(text).ok().and_then(|bytes| Md5Digest::try_from(bytes).ok());
        expected_digests.md5 = Some(digest.ok_or_else(|| Error::new(ErrorCode::InvalidDigest))?);
    }
    for algorithm in ChecksumAlgorithm::ALL {
        let Some(text) = form.get(algorithm.header()) else { continue };
        let value =
            Checksum::from_base64(algorithm, text).ok_or_else(|| headers::invalid_checksum(algorithm))?;
        if expected_digests.checksum.replace(value).is_some() {
            return Err(headers::multiple_checksums());
        }
        expected_digests.algorithm = Some(algorithm);
    }
    Ok(expected_digests)
}

/// File of the form. Its length is checked against the policy.
struct Upload {
    file: FormFile,
    /// `Content-Range`, which must describe the whole file.
    range: Option<String>,
    form: AuthenticatedForm,
    received: u64,
    expected_digests: ExpectedDigests,
    revocation_check: RevocationCheck,
    has_ended: bool,
}

impl Upload {
    fn check_end(&self) -> Result<(), BodyError> {
        self.check_length()?;
        let checked =
            self.range.as_deref().map_or(Ok(()), |range| check_whole_range(range, Some(self.received)));
        checked.map_err(|error| BodyError {
            code: error.code,
            message: "The file is shorter than its Content-Range.".into(),
            extra: Vec::new(),
        })
    }

    fn check_length(&self) -> Result<(), BodyError> {
        self.form.check_length(self.received).map_err(|error| BodyError {
            code: error.code,
            message: error.message,
            extra: error.extra,
        })
    }
}

impl ByteSource for Upload {
    fn poll_chunk(&mut self, cx: &mut Context<'_>) -> Poll<Option<Result<Bytes, BodyError>>> {
        let chunk = if self.has_ended { None } else { ready!(self.file.poll_chunk(cx)) };
        Poll::Ready(match chunk {
            Some(Ok(bytes)) => {
                self.received += bytes.len() as u64;
                let too_long = self.form.length_max().is_some_and(|max| self.received > max);
                Some(if too_long { self.check_length().map(|()| bytes) } else { Ok(bytes) })
            }
            Some(Err(error)) => Some(Err(error)),
            None => {
                self.has_ended = true;
                ready!(self.revocation_check.poll_end(cx)).or_else(|| self.check_end().err().map(Err))
            }
        })
    }

    fn length(&self) -> Option<u64> {
        None
    }

    fn expected_digests(&self) -> ExpectedDigests {
        self.expected_digests.clone()
    }
}

/// Data of the reply to a POST form.
struct PostReply {
    location: String,
    bucket: String,
    key: String,
}

impl PostReply {
    /// `url` is the URL of the bucket.
    fn new(url: &str, input: &put::Input) -> Self {
        let key = encoded(input.key.as_str());
        Self {
            location: format!("{}/{key}", url.trim_end_matches('/')),
            bucket: input.bucket.as_str().to_owned(),
            key: input.key.as_str().to_owned(),
        }
    }

    /// Builds the reply. `success_action_redirect` takes precedence over `success_action_status`. The default
    /// is 204.
    fn reply(&self, form: &PostForm, output: &put::Output) -> Reply {
        let etag = format!("\"{}\"", output.etag);
        let redirect = form.get("success_action_redirect").or_else(|| form.get("redirect"));
        let mut reply =
            match (redirect.and_then(|url| self.redirect(url, &etag)), form.get("success_action_status")) {
                (Some(location), _) => Reply::located(StatusCode::SEE_OTHER, &location),
                (None, Some("201")) => self.created(output),
                (None, Some("200")) => Reply::located(StatusCode::OK, &self.location),
                (None, _) => Reply::located(StatusCode::NO_CONTENT, &self.location),
            };
        reply.set("etag", &etag);
        super::reply::object::set_checksum(&mut reply, output.checksum.as_ref());
        super::reply::object::set_expiration(&mut reply, output.expiration.as_ref());
        super::reply::object::set_encryption(&mut reply, output.encryption.as_ref());
        reply.of_version(output.version)
    }

    fn created(&self, output: &put::Output) -> Reply {
        let mut writer = Writer::bare(512);
        writer.open("PostResponse").text("Location", &self.location).text("Bucket", &self.bucket);
        writer.name("Key", &self.key).etag("ETag", &output.etag);
        let mut reply = Reply::document(writer.finish("PostResponse"));
        reply.status = StatusCode::CREATED;
        reply.set("location", &self.location);
        reply
    }

    /// Returns the redirect URL with bucket, key and ETag in its query. Returns `None` if `url` is invalid;
    /// AWS ignores invalid URLs, too.
    fn redirect(&self, url: &str, etag: &str) -> Option<String> {
        let is_url = url.starts_with("http://") || url.starts_with("https://");
        if !is_url || url.bytes().any(|byte| byte <= b' ' || byte >= 127) {
            return None;
        }
        let separator = if url.contains('?') { '&' } else { '?' };
        let (bucket, key, etag) = (encoded(&self.bucket), encoded(&self.key), encoded(etag));
        Some(format!("{url}{separator}bucket={bucket}&key={key}&etag={etag}"))
    }
}

#[cfg(test)]
mod tests;
