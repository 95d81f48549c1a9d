//! Versions of one key after another, from the pages of a listing.

use std::collections::VecDeque;

use super::server::RequestError;
use super::source::SourceVersion;
use holdall_core::s3::version_list::Marker;

/// A page of versions, and the marker of the next one.
pub type Page = (Vec<SourceVersion>, Option<Marker>);

/// Reads the versions of a bucket key by key. `P` returns the page after a marker.
pub struct KeyVersions<'a, P> {
    bucket: &'a str,
    page: P,
    /// Last key of the pages that were read.
    last: String,
    versions: VecDeque<SourceVersion>,
    next: Option<Marker>,
    is_complete: bool,
}

impl<'a, P: AsyncFn(Option<Marker>) -> Result<Page, RequestError>> KeyVersions<'a, P> {
    /// Begins with the first key. This reads nothing.
    pub const fn new(bucket: &'a str, page: P) -> Self {
        Self { bucket, page, last: String::new(), versions: VecDeque::new(), next: None, is_complete: false }
    }

    /// Returns the next key without moving on.
    ///
    /// # Errors
    /// A page cannot be read, or is not in the order of keys.
    pub async fn peek(&mut self) -> Result<Option<&str>, RequestError> {
        while self.versions.is_empty() && !self.is_complete {
            self.read_page().await?;
        }
        Ok(self.versions.front().map(|version| version.key.as_str()))
    }

    /// Returns all versions of the next key, newest first. The list is empty at the end.
    ///
    /// # Errors
    /// A page cannot be read, or is not in the order of keys.
    pub async fn next(&mut self) -> Result<Vec<SourceVersion>, RequestError> {
        let Some(key) = self.peek().await?.map(str::to_owned) else { return Ok(Vec::new()) };
        let mut versions = Vec::new();
        loop {
            while let Some(version) = self.versions.pop_front_if(|version| version.key == key) {
                versions.push(version);
            }
            if !self.versions.is_empty() || self.is_complete {
                return Ok(versions);
            }
            self.read_page().await?;
        }
    }

    async fn read_page(&mut self) -> Result<(), RequestError> {
        let (versions, next) = (self.page)(self.next.clone()).await?;
        if next.is_some() && next == self.next {
            let reason = "the server lists the same page again and again";
            return Err(RequestError::Unavailable(reason.to_owned()));
        }
        self.check_order(&versions)?;
        self.is_complete = next.is_none();
        self.next = next;
        self.versions.extend(versions);
        Ok(())
    }

    /// Checks that no key is lower than the one before it. Otherwise a key that is listed late would look like a deleted one.
    fn check_order(&mut self, versions: &[SourceVersion]) -> Result<(), RequestError> {
        let mut previous = self.last.as_str();
        for SourceVersion { key, .. } in versions {
            if key.as_str() < previous {
                let (bucket, previous) = (self.bucket.to_owned(), previous.to_owned());
                return Err(RequestError::Unordered { bucket, previous, key: key.clone() });
            }
            previous = key;
        }
        self.last = previous.to_owned();
        Ok(())
    }
}

#[cfg(test)]
#[path = "key_versions_tests.rs"]
mod tests;
