//! ListObjectsV2: lists all prepared objects page by page, and then starts again.

use std::fmt::Write as _;

use memchr::memmem;

use super::RunState;
use crate::cli::bench::client::Body;
use crate::cli::bench::client::Call;
use crate::cli::bench::client::Connection;
use crate::cli::bench::client::Failure;
use crate::cli::bench::client::Keep;
use holdall_core::auth::sign::encoded;

/// Lists the prepared objects and checks their number.
pub struct List {
    bucket_path: String,
    prefix: String,
    token: Option<String>,
    listed: u64,
}

impl List {
    pub(super) fn new(state: &RunState) -> Self {
        let bucket_path = format!("/{}", state.bucket);
        let prefix = state.workload.prefix();
        Self { bucket_path, prefix, token: None, listed: 0 }
    }

    pub(super) async fn step(&mut self, connection: &mut Connection, objects: u64) -> Result<u64, Failure> {
        let page = list_page(connection, &self.bucket_path, &self.prefix, self.token.as_deref()).await;
        if page.is_err() {
            self.token = None;
            self.listed = 0;
        }
        let page = page?;
        self.listed += page.keys;
        self.token = page.next;
        if self.token.is_none() {
            let listed = std::mem::take(&mut self.listed);
            if listed != objects {
                return Err(Failure::Wrong("number of keys in the listing"));
            }
        }
        Ok(page.bytes)
    }
}

/// A page of a listing.
struct Page {
    keys: u64,
    /// Length of the document in bytes.
    bytes: u64,
    /// Continuation token; `None` on the last page.
    next: Option<String>,
}

/// Lists up to 1,000 keys with this prefix.
async fn list_page(
    connection: &mut Connection,
    bucket_path: &str,
    prefix: &str,
    token: Option<&str>,
) -> Result<Page, Failure> {
    let mut query = String::new();
    if let Some(token) = token {
        let _ = write!(query, "continuation-token={}&", encoded(token));
    }
    let _ = write!(query, "list-type=2&max-keys=1000&prefix={}", encoded(prefix));
    let call = Call { method: "GET", path: bucket_path, query: &query, body: Body::Empty, keep: Keep::Body };
    let reply = connection.send(&call).await?;
    let document = connection.body();
    let truncated = memmem::find(document, b"<IsTruncated>true</IsTruncated>").is_some();
    let next = match truncated {
        true => {
            Some(text_of(document, "NextContinuationToken").ok_or(Failure::Wrong("no continuation token"))?)
        }
        false => None,
    };
    let keys = memmem::find_iter(document, b"<Key>").count() as u64;
    Ok(Page { keys, bytes: reply.body_bytes, next })
}

/// Returns the text of the first element with this name. A text search is used instead of an XML parser,
/// because a page has thousands of elements, and the client must leave the CPU to the server on a shared
/// machine.
pub(in crate::cli::bench) fn text_of(document: &[u8], name: &str) -> Option<String> {
    let open = format!("<{name}>");
    let start = memmem::find(document, open.as_bytes())? + open.len();
    let length = memmem::find(&document[start..], b"</")?;
    let element =
        [open.as_bytes(), &document[start..start + length], format!("</{name}>").as_bytes()].concat();
    Some(holdall_core::s3::xml::read::parse(&element).ok()?.text)
}
