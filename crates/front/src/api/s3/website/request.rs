//! Finds the object of a website request, or the redirect
//! (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/how-to-page-redirect.html>).

use actix_web::http::StatusCode;

use super::error_page::WebsiteError;
use crate::api::s3::extract;
use crate::api::s3::if_range;
use crate::api::s3::plus_sign::as_spaces;
use crate::api::s3::reply;
use crate::api::s3::route::key_too_long;
use crate::base::Identity;
use crate::gateway::Admitted;
use crate::gateway::query::decoded;
use crate::gateway::request::Request;
use crate::gateway::request::latin1;
use crate::http::reply::Reply;
use crate::ops::OperationRequest;
use crate::ops::Service;
use crate::ops::bucket::request_payment::check_requester_pays;
use crate::ops::bucket::website::website;
use crate::ops::object;
use crate::ops::object::ObjectRef;
use crate::ops::object::get::Input;
use crate::ops::object::get::Selection;
use crate::s3::condition::Conditions;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::s3::name::ObjectKey;
use crate::s3::name::in_url;
use crate::s3::operation::Operation;
use crate::s3::target::Target;
use crate::s3::website::Host;
use crate::s3::website::RoutingRule;
use crate::s3::website::Website;

/// GET or HEAD request to a website.
pub struct WebsiteRequest<'a, 'r> {
    pub admitted: &'a Admitted<'r>,
    pub service: &'a Service,
    pub request: &'a Request<'a>,
    pub bucket: &'a BucketName,
    /// GetObject or HeadObject.
    pub operation: Operation,
}

impl WebsiteRequest<'_, '_> {
    /// Returns the page or a redirect.
    pub async fn run(&self) -> Result<Reply, WebsiteError> {
        let path = key_of_path(self.request.path)?;
        let missing = || Error::no_such_bucket(self.bucket.as_str());
        let bucket = self.admitted.buckets.target().ok_or_else(missing)?;
        match website(&bucket.record)? {
            Website::RedirectAllRequests(host) => {
                Ok(Reply::located(StatusCode::MOVED_PERMANENTLY, &self.location(&host, &path)))
            }
            Website::Pages { index, error: error_document, rules } => {
                // Rules without an error code match the requested key. The root has no key.
                if !path.is_empty()
                    && let Some(rule) = rules.iter().find(|rule| rule.applies(&path, None))
                {
                    return Ok(self.apply_rule(rule, &path));
                }
                match self.page(&self.resolved(&path, &index).await?, &index).await {
                    Ok(reply) => Ok(reply),
                    Err(error) => self.error_response(error, &path, error_document.as_deref(), &rules).await,
                }
            }
        }
    }

    /// Returns the path that the request means if it contains `+`.
    async fn resolved(&self, literal: &str, index: &str) -> Result<String, Error> {
        if self.request.path.contains('+') {
            let with_spaces = key_of_path(&as_spaces(self.request.path))?;
            let key = |path: &str| {
                object_key(&if path.ends_with('/') { format!("{path}{index}") } else { path.to_owned() })
            };
            // The slash after a folder may be missing.
            let (name, other) = (self.read_input(key(literal)?).name, key(&with_spaces)?);
            let folder = self.read_input(key(&format!("{literal}/"))?).name;
            if self.service.reads_plus_as_space(&name, &other).await?
                && self.service.reads_plus_as_space(&folder, &other).await?
            {
                return Ok(with_spaces);
            }
        }
        Ok(literal.to_owned())
    }

    /// Returns the requested object. For a folder, this is its index document.
    async fn page(&self, path: &str, index: &str) -> Result<Reply, Error> {
        let is_folder = path.is_empty() || path.ends_with('/');
        let key = object_key(&if is_folder { format!("{path}{index}") } else { path.to_owned() })?;
        let target = Target { bucket: Some(self.bucket.clone()), key: Some(key) };
        let (input, _) = extract::object::get(self.request, &target, false)?;
        let error = match self.read(self.operation, &input).await {
            Err(error) if !is_folder && is_client_error(&error) => error,
            result => return result,
        };
        // The slash after a folder may be missing.
        let folder = object_key(&format!("{path}/{index}")).map(|key| self.read_input(key));
        match folder {
            Ok(input) => match self.read(Operation::HeadObject, &input).await {
                Ok(_) => Ok(Reply::located(StatusCode::FOUND, &format!("/{}/", in_url(path)))),
                Err(other) => Err(if is_client_error(&other) { error } else { other }),
            },
            Err(_) => Err(error),
        }
    }

    /// Returns the reply to a request that failed: a redirect, the custom error document, or the error.
    async fn error_response(
        &self,
        error: Error,
        path: &str,
        document: Option<&str>,
        rules: &[RoutingRule],
    ) -> Result<Reply, WebsiteError> {
        let status = error.code.status();
        if let Some(rule) = rules.iter().find(|rule| rule.applies(path, Some(status))) {
            return Ok(self.apply_rule(rule, path));
        }
        let Some(document) = document.filter(|_| is_client_error(&error)) else { return Err(error.into()) };
        match self.read(self.operation, &self.read_input(object_key(document)?)).await {
            Ok(mut reply) => {
                if reply.status == StatusCode::OK {
                    reply.status = StatusCode::from_u16(status).unwrap_or(StatusCode::NOT_FOUND);
                }
                Ok(reply)
            }
            // The request is over a limit.
            Err(document_error) if document_error.code == ErrorCode::SlowDown => Err(document_error.into()),
            Err(document_error) => {
                Err(WebsiteError { error, of_error_document: Some(Box::new(document_error)) })
            }
        }
    }

    fn read_input(&self, key: ObjectKey) -> Input {
        let conditions = Conditions::default();
        let name = ObjectRef { bucket: self.bucket.clone(), key, version: None };
        Input { name, selection: Selection::Whole, conditions, customer_key: None }
    }

    /// Returns a public object, or the redirect that is stored in its metadata.
    async fn read(&self, operation: Operation, input: &Input) -> Result<Reply, Error> {
        let operation_request = OperationRequest {
            operation,
            bucket: Some(&input.name.bucket),
            key: Some(&input.name.key),
            source: None,
        };
        let values = self.admitted.values(self.request);
        let pending = self.admitted.operation(operation, &values);
        let (call, buckets) = pending.authorize(operation_request).await?;
        let call = call.revealing_absence();
        for bucket in buckets.iter() {
            check_requester_pays(&Identity::Anonymous, bucket, false)?;
        }
        let options = reply::object::ReplyOptions::default();
        let mut reply = match operation {
            Operation::HeadObject => reply::object::head(&object::head::run(&call, input).await?, &options),
            _ => {
                let read = async |selection| {
                    let input = Input { selection, ..input.clone() };
                    Ok(reply::object::get(object::get::run(&call, &input).await?, &options))
                };
                if_range::read(self.request, &input.selection, if_range::ETAG_OR_DATE, read).await?
            }
        };
        let redirect_location = reply.headers.remove("x-amz-website-redirect-location").next();
        Ok(match redirect_location {
            Some(location) => Reply::located(StatusCode::MOVED_PERMANENTLY, &latin1(location.as_bytes())),
            None => reply,
        })
    }

    fn apply_rule(&self, rule: &RoutingRule, path: &str) -> Reply {
        let status = rule.status.and_then(|status| StatusCode::from_u16(status).ok());
        let location = self.location(&rule.host, &rule.new_key(path));
        Reply::located(status.unwrap_or(StatusCode::MOVED_PERMANENTLY), &location)
    }

    /// Returns the URL of a key on the given host, or on the requested host.
    fn location(&self, host: &Host, key: &str) -> String {
        let own_protocol = if self.admitted.client().is_secure { "https" } else { "http" };
        let protocol = host.protocol.as_deref().unwrap_or(own_protocol);
        let requested_host = || self.request.bytes("host").map(latin1).unwrap_or_default().into_owned();
        let name = host.name.clone().unwrap_or_else(requested_host);
        let query = self.request.raw_query;
        let separator = if query.is_empty() { "" } else { "?" };
        format!("{protocol}://{name}/{}{separator}{query}", in_url(key))
    }
}

fn key_of_path(path: &str) -> Result<String, Error> {
    Ok(decoded(path.strip_prefix('/').unwrap_or(path))?.into_owned())
}

fn object_key(text: &str) -> Result<ObjectKey, Error> {
    ObjectKey::new(text).map_err(|_| key_too_long(text.len()))
}

/// Returns whether the custom error document is used for an error. This holds for 4xx errors.
const fn is_client_error(error: &Error) -> bool {
    matches!(error.code.status(), 400..500)
}
