//! The head of an HTTP request.

/// The head of a request as received: not decoded, extended or normalized.
#[derive(Debug, Clone, Copy)]
pub struct RequestHead<'a> {
    /// Method in upper case.
    pub method: &'a str,
    /// Path, percent-encoded. It begins with a slash.
    pub path: &'a str,
    /// Query, percent-encoded, without the question mark. Empty if there is none.
    pub query: &'a str,
    /// Names in lower case and raw values, in the order of the request.
    pub headers: &'a [(&'a str, &'a [u8])],
}

impl<'a> RequestHead<'a> {
    /// Returns the values of a header, in the order of the request.
    #[doc(hidden)]
    pub fn values(&self, name: &str) -> impl Iterator<Item = &'a [u8]> {
        self.headers.iter().filter(move |(given, _)| *given == name).map(|(_, value)| *value)
    }

    /// Returns the first value of a header.
    #[doc(hidden)]
    pub fn value(&self, name: &str) -> Option<&'a [u8]> {
        self.values(name).next()
    }
}
