//! Head of a request: method, path, query and headers.

use std::borrow::Cow;

use super::ClientInfo;
use super::query::Query;
use super::query_headers::hoisted;
use super::read_marks::ReadMarks;
use crate::auth::RequestHead;
use crate::policy;
use crate::s3::error::Error;
use crate::s3::host::name_of_host;

/// Head of a request, as the client sent it.
pub struct Request<'a> {
    /// Method, as sent.
    pub method: &'a str,
    /// Path, still percent-encoded.
    pub path: &'a str,
    /// Query as sent, without the question mark.
    pub raw_query: &'a str,
    /// Parsed query parameters.
    pub query: Query<'a>,
    /// Headers: names in lower case, values as sent.
    pub headers: Vec<(&'a str, &'a [u8])>,
    /// Query parameters that replace headers. Names are in lower case.
    pub hoisted: Vec<(String, String)>,
    /// Headers that were read: those sent, then those replaced by query parameters.
    pub read: ReadMarks,
}

/// Headers and query parameters that policy conditions can read. An operation can still ignore them, so they are not marked
/// as read.
impl policy::RequestValues for Request<'_> {
    fn header(&self, name: &str) -> Option<Cow<'_, str>> {
        // A condition must see the text that the operation reads, or a padded value would escape a Deny.
        self.named(name).next().map(|(_, value)| condition_text(value))
    }

    fn parameter(&self, name: &str) -> Option<&str> {
        self.query.peek(name)
    }
}

impl<'a> Request<'a> {
    /// Creates the head. Returns an error if the query cannot be decoded, or contradicts a header.
    #[doc(hidden)]
    pub fn parse(
        method: &'a str,
        path: &'a str,
        raw_query: &'a str,
        headers: Vec<(&'a str, &'a [u8])>,
    ) -> Result<Self, Error> {
        let mut query = Query::parse(raw_query)?;
        if method == "PUT" {
            query.normalize_part();
        }
        Ok(Self {
            method,
            path,
            raw_query,
            hoisted: if raw_query.is_empty() { Vec::new() } else { hoisted(method, &query, &headers)? },
            query,
            headers,
            read: ReadMarks::default(),
        })
    }

    /// Calls `read` with the head in the form that `auth` reads.
    pub fn with_head<'b, T>(&'b self, read: impl FnOnce(&RequestHead<'b>) -> T) -> T {
        let Self { method, path, raw_query: query, .. } = *self;
        read(&RequestHead { method, path, query, headers: &self.headers })
    }

    /// Returns the first value of a header, as sent.
    pub fn bytes(&self, name: &str) -> Option<&[u8]> {
        self.values(name).next()
    }

    /// Iterates over the names of all headers, including those replaced by query parameters.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.headers.iter().map(|(name, _)| *name).chain(self.hoisted.iter().map(|(name, _)| name.as_str()))
    }

    /// Iterates over all values of a header, as sent.
    pub fn values(&self, name: &str) -> impl Iterator<Item = &[u8]> {
        self.named(name).map(|(index, value)| {
            self.read.mark(index);
            value
        })
    }

    /// Iterates over index and value of all headers with this name.
    fn named(&self, name: &str) -> impl Iterator<Item = (usize, &[u8])> {
        let sent = self.headers.iter().map(|(name, value)| (*name, *value));
        let hoisted = self.hoisted.iter().map(|(name, value)| (name.as_str(), value.as_bytes()));
        let all = sent.chain(hoisted).enumerate();
        all.filter(move |(_, (other, _))| *other == name).map(|(index, (_, value))| (index, value))
    }

    /// Returns the names of the headers and query parameters that were not read. Empty in release builds.
    pub fn unread(&self) -> Vec<&str> {
        let is_unread = |(index, _): &(usize, &str)| !self.read.is_marked(*index);
        let headers = self.names().enumerate().filter(is_unread).map(|(_, name)| name);
        let is_header =
            |name: &str| self.hoisted.iter().any(|(hoisted, _)| hoisted.eq_ignore_ascii_case(name));
        headers.chain(self.query.unread().filter(|name| !is_header(name))).collect()
    }

    /// Returns whether the header was sent.
    pub fn has(&self, name: &str) -> bool {
        self.bytes(name).is_some()
    }

    /// Returns a header that S3 defines, as text without surrounding white space. Returns an error if the
    /// header was sent more than once.
    pub fn text(&self, name: &'static str) -> Result<Option<&str>, Error> {
        let mut values = self.values(name);
        let Some(value) = values.next() else { return Ok(None) };
        // The signature covers all values. Using only one of them would do something that the client did not
        // sign.
        if values.next().is_some() {
            return Err(Error::invalid_argument(name, &latin1(value), "The header was sent more than once"));
        }
        match std::str::from_utf8(value) {
            Ok(text) => Ok(Some(text.trim())),
            Err(_) => Err(Error::invalid_argument(name, &latin1(value), "The header is not valid UTF-8")),
        }
    }

    /// Returns all values of a header that is stored with the object, joined by commas. The text has one
    /// `char` for each byte.
    pub fn joined_text(&self, name: &str) -> Option<String> {
        let mut values = self.values(name);
        let mut text = latin1(values.next()?).into_owned();
        for more in values {
            text.push(',');
            text.push_str(&latin1(more));
        }
        Some(text)
    }

    /// Returns the ETags of a conditional header, in the text that a policy sees. Several headers with the same name form one
    /// list (RFC 9110, section 5.3).
    #[doc(hidden)]
    pub fn entity_tags(&self, name: &str) -> Option<String> {
        self.values(name).map(condition_text).reduce(|list, more| list + "," + more).map(Cow::into_owned)
    }

    /// Returns all headers with values that are not UTF-8 decoded as ISO 8859-1. Returns `None` if every
    /// value is UTF-8.
    pub fn headers_as_utf8(&self) -> Option<Vec<(&'a str, Cow<'a, str>)>> {
        let is_text = |value: &[u8]| std::str::from_utf8(value).is_ok();
        if self.headers.iter().all(|(_, value)| is_text(value)) {
            return None;
        }
        let text = |value: &'a [u8]| std::str::from_utf8(value).map_or_else(|_| latin1(value), Cow::Borrowed);
        Some(self.headers.iter().map(|(name, value)| (*name, text(value))).collect())
    }

    /// Returns the URL that the client used, without its query. Scheme, host and port come from the headers of a
    /// trusted proxy, if there is one.
    pub fn url(&self, client: &ClientInfo) -> String {
        let first = |name| self.first_item(name).map(str::to_owned);
        let mut host = first("host").unwrap_or_default();
        if client.proxied_scheme.is_some() {
            host = first("x-forwarded-host").unwrap_or(host);
            let port = first("x-forwarded-port").filter(|port| !["80", "443"].contains(&port.as_str()));
            // Some proxies drop the port from `Host`.
            if let Some(port) = port.filter(|_| name_of_host(&host).len() == host.len()) {
                host = format!("{host}:{port}");
            }
        }
        let own_scheme = if client.is_secure { "https" } else { "http" };
        format!("{}://{host}{}", client.proxied_scheme.unwrap_or(own_scheme), self.path)
    }

    /// Returns the first item of a header with a list. Each proxy appends its item, so this is the one of the client.
    pub(super) fn first_item(&self, name: &str) -> Option<&str> {
        let value = std::str::from_utf8(self.bytes(name)?).ok()?;
        value.split(',').next().map(str::trim).filter(|value| !value.is_empty())
    }

    /// Parses a query parameter that must be a number of at least `min`. An empty parameter counts as absent.
    pub fn number(&self, name: &'static str, min: i64) -> Result<Option<u64>, Error> {
        let Some(text) = self.query.get(name).filter(|text| !text.is_empty()) else { return Ok(None) };
        number(name, text, min).map(Some)
    }
}

/// Parses a number from `min` to 2^31 - 1, the largest value that AWS accepts.
pub fn number(name: &'static str, text: &str, min: i64) -> Result<u64, Error> {
    match text.parse::<i64>() {
        Ok(number) if (min..=i64::from(i32::MAX)).contains(&number) => Ok(number.unsigned_abs()),
        Ok(_) => {
            let message = format!("Argument {name} must be an integer between {min} and {}", i32::MAX);
            Err(Error::invalid_argument(name, text, message))
        }
        Err(_) => Err(Error::invalid_argument(
            name,
            text,
            format!("Provided {name} not an integer or within integer range"),
        )),
    }
}

/// Decodes a header for the conditions of policies and of requests, which must agree.
fn condition_text(value: &[u8]) -> Cow<'_, str> {
    std::str::from_utf8(value).map_or_else(|_| latin1(value), |text| text.trim().into())
}

/// Decodes the bytes of a header as ISO 8859-1, with one `char` for each byte. A client gets the same bytes
/// back, whatever encoding it uses.
pub fn latin1(bytes: &[u8]) -> Cow<'_, str> {
    match bytes.is_ascii() {
        true => String::from_utf8_lossy(bytes),
        false => bytes.iter().map(|byte| char::from(*byte)).collect::<String>().into(),
    }
}

/// Returns the bytes of a text that [`latin1`] decoded.
pub fn latin1_bytes(text: &str) -> Cow<'_, [u8]> {
    match text.is_ascii() {
        true => text.as_bytes().into(),
        false => {
            let byte = |c: char| u8::try_from(u32::from(c)).unwrap_or(b'?');
            text.chars().map(byte).collect::<Vec<u8>>().into()
        }
    }
}

#[cfg(test)]
#[path = "request_tests.rs"]
mod tests;
