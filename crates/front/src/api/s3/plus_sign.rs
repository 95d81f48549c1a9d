//! Names with `+` in the source of a copy and in public URLs. They are resolved to one key before authorization
//! ([`Service::reads_plus_as_space`]), and policies see that key.

use std::borrow::Cow;

use super::extract::copy_source;
use crate::gateway::request::Request;
use crate::ops::Service;
use crate::ops::object::ObjectRef;
use crate::policy::RequestValues;
use crate::s3::error::Error;

/// Returns a percent-encoded name in which each `+` is a space.
pub(super) fn as_spaces(encoded: &str) -> String {
    encoded.replace('+', "%20")
}

/// A copy request whose `x-amz-copy-source` has only one reading.
pub(super) struct ResolvedCopy<'a> {
    request: &'a Request<'a>,
    header: String,
    pub(super) source: ObjectRef,
}

impl<'a> ResolvedCopy<'a> {
    pub(super) async fn of(service: &Service, request: &'a Request<'a>) -> Result<Box<Self>, Error> {
        let sent = copy_source::text(request)?;
        let resolved = |header: String| {
            Ok::<_, Error>(Box::new(Self { request, source: copy_source::parse(&header)?, header }))
        };
        let literal = resolved(sent.to_owned())?;
        if !sent.contains('+') {
            return Ok(literal);
        }
        let with_spaces = resolved(as_spaces(sent))?;
        Ok(if service.reads_plus_as_space(&literal.source, &with_spaces.source.key).await? {
            with_spaces
        } else {
            literal
        })
    }
}

impl RequestValues for ResolvedCopy<'_> {
    fn header(&self, name: &str) -> Option<Cow<'_, str>> {
        if name == copy_source::HEADER {
            Some(self.header.as_str().into())
        } else {
            self.request.header(name)
        }
    }

    fn parameter(&self, name: &str) -> Option<&str> {
        self.request.parameter(name)
    }
}
