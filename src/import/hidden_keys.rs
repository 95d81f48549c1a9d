//! Keys that MinIO has, but does not list: those below the key of another object, such as `a/b` beside `a`.
//!
//! On its disks, each key is a folder with a file `xl.meta`, and a listing does not look into such a folder. The admin API returns the
//! files that match a pattern. The patterns here match every `xl.meta` below a listed key, and no listed key itself. One pattern covers
//! as many keys as it can, because each request makes MinIO collect the state of all its servers.

use std::collections::BTreeSet;
use std::collections::VecDeque;

use futures_util::StreamExt as _;
use futures_util::TryStreamExt as _;
use futures_util::stream;

use super::disks::inspection;
use super::key_versions::KeyVersions;
use super::key_versions::Page;
use super::s3_source::S3Source;
use super::server::Request;
use super::server::RequestError;
use super::server::header;
use super::server::persist;
use super::server::retry;
use super::source::SourceVersion;
use holdall_core::s3::version_list::Marker;

/// Number of listed keys that are searched together. MinIO sends nothing while it reads their folders, which must end before the
/// request does.
const BATCH_KEYS: usize = 10_000;

/// Number of requests at the same time. The source still serves its clients.
const PARALLEL: usize = 4;

/// Maximum length of one answer. It contains the content of small hidden objects.
const ANSWER_BYTES_MAX: usize = 512 << 20;

/// Maximum number of hidden versions of a bucket, which stay in memory.
const VERSIONS_MAX: usize = 1_000_000;

impl S3Source {
    /// Finds the hidden versions of a bucket, and remembers them for all later passes. Returns their number.
    ///
    /// # Errors
    /// The server cannot be reached, refuses a request, or has too many hidden versions.
    pub(crate) async fn find_hidden(&self, bucket: &str) -> Result<usize, RequestError> {
        let page =
            async |after: Option<Marker>| persist(async || self.versions(bucket, after.as_ref()).await).await;
        let mut listed = KeyVersions::new(bucket, page);
        let (mut hidden, mut before) = (Vec::<SourceVersion>::new(), None::<String>);
        loop {
            let mut keys = Vec::new();
            while keys.len() < BATCH_KEYS
                && let Some(version) = listed.next().await?.pop()
            {
                keys.push(version.key);
            }
            if keys.is_empty() {
                break;
            }
            let after = listed.peek().await?;
            let patterns = stream::iter(patterns(before.as_deref(), &keys, after));
            let mut found = patterns.map(|pattern| self.inspect(bucket, pattern)).buffer_unordered(PARALLEL);
            while let Some(versions) = found.try_next().await? {
                hidden.extend(versions);
                if hidden.len() > VERSIONS_MAX {
                    return Err(RequestError::Disk(format!(
                        "there are more than {VERSIONS_MAX} hidden versions"
                    )));
                }
            }
            before = keys.pop();
        }
        hidden.sort_by(|left, right| {
            (&left.key, right.modified, &left.id).cmp(&(&right.key, left.modified, &right.id))
        });
        hidden.dedup();
        let count = hidden.len();
        self.hidden.borrow_mut().insert(bucket.to_owned(), hidden.into());
        Ok(count)
    }

    /// Returns the versions of the keys that match a pattern, as a listing would show them.
    async fn inspect(&self, bucket: &str, pattern: String) -> Result<Vec<SourceVersion>, RequestError> {
        let answer = retry(async || {
            let request = Request::new("GET", "", "minio/admin/v3/inspect-data");
            let response = self.server.send(request.with("volume", bucket).with("file", &pattern)).await?;
            response.read_up_to(ANSWER_BYTES_MAX).await.map_err(RequestError::Unavailable)
        });
        let mut versions = Vec::new();
        for version in inspection::versions(bucket, &answer.await?.body).map_err(RequestError::Disk)? {
            versions.extend(retry(async || self.described(bucket, &version).await).await?);
        }
        Ok(versions)
    }

    /// Adds size, ETag and tags to a version. Returns `None` if it is only a remainder on a disk, which clients do not see.
    async fn described(
        &self,
        bucket: &str,
        version: &SourceVersion,
    ) -> Result<Option<SourceVersion>, RequestError> {
        let mut object = match self.metadata(bucket, version).await {
            Ok(object) => object,
            Err(error) if error.has_status(404) => return Ok(None),
            // These are a delete marker, and an object with SSE-C, whose copy fails with the reason.
            Err(error) if error.has_status(405) || error.has_status(400) => return Ok(Some(version.clone())),
            Err(error) => return Err(error),
        };
        object.tags.sort_unstable();
        let text = |name| header(&object.headers, name).unwrap_or_default();
        Ok(Some(SourceVersion {
            size: text("content-length").parse().unwrap_or_default(),
            etag: text("etag").trim_matches('"').to_owned(),
            tags: object.tags,
            ..version.clone()
        }))
    }
}

/// Moves the hidden versions that belong into a page of a listing there. A key that is listed meanwhile counts as it is listed.
pub(super) fn merge((mut versions, next): Page, hidden: &mut VecDeque<SourceVersion>) -> Page {
    let count = match next {
        Some(_) => {
            versions.last().map_or(0, |last| hidden.partition_point(|version| version.key <= last.key))
        }
        None => hidden.len(),
    };
    if count > 0 {
        let is_new = |hidden: &SourceVersion| {
            versions.binary_search_by(|version| version.key.cmp(&hidden.key)).is_err()
        };
        let new: Vec<SourceVersion> = hidden.drain(..count).filter(is_new).collect();
        versions.extend(new);
        versions.sort_by(|left, right| left.key.cmp(&right.key));
    }
    (versions, next)
}

/// Returns the patterns for a part of a listing. `before` and `after` are its neighbours.
fn patterns(before: Option<&str>, keys: &[String], after: Option<&str>) -> BTreeSet<String> {
    let left = nearest_deeper(keys.iter(), before);
    let right = nearest_deeper(keys.iter().rev(), after);
    let neighbours = keys.iter().zip(left.into_iter().zip(right.into_iter().rev()));
    // The marker of a folder hides nothing.
    let objects = neighbours.filter(|(key, _)| !key.ends_with('/'));
    objects.map(|(key, (left, right))| pattern(key, [left, right])).collect()
}

/// Returns for each key the last one before it that has more folders, or else `outside`.
fn nearest_deeper<'a>(
    keys: impl Iterator<Item = &'a String>,
    outside: Option<&'a str>,
) -> Vec<Option<&'a str>> {
    let mut deeper: Vec<&str> = Vec::new();
    let nearest = |key: &'a String| {
        while deeper.last().is_some_and(|last| depth(last) <= depth(key)) {
            deeper.pop();
        }
        let found = deeper.last().copied().or(outside);
        deeper.push(key);
        found
    };
    keys.map(nearest).collect()
}

fn depth(key: &str) -> usize {
    key.trim_end_matches('/').matches('/').count()
}

/// Returns the pattern for everything below the keys that have the depth of `key`, and its shortest prefix that none of `others` has.
fn pattern(key: &str, others: [Option<&str>; 2]) -> String {
    let mut prefixes = key.char_indices().map(|(end, _)| &key[..end]).chain([key]);
    let prefix = prefixes.find(|prefix| others.iter().flatten().all(|other| !other.starts_with(prefix)));
    let mut pattern = String::new();
    for character in prefix.unwrap_or(key).chars() {
        match character {
            // With a backslash, an asterisk could become a part of `**`.
            '*' | '?' => pattern.extend(['[', character, ']']),
            '[' | '\\' => pattern.extend(['\\', character]),
            _ => pattern.push(character),
        }
    }
    if let Some(prefix) = prefix {
        pattern.push('*');
        pattern.push_str(&"/*".repeat(key[prefix.len()..].matches('/').count()));
    }
    // `*?` is any entry of the key's folder, and `**` is this entry with everything in it.
    pattern + "/*?**/xl.meta"
}

#[cfg(test)]
#[path = "hidden_keys_tests.rs"]
mod tests;
