//! ListBuckets (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_ListBuckets.html>).

use std::sync::Arc;

use futures_util::StreamExt as _;
use futures_util::stream;
use futures_util::stream::LocalBoxStream;

use crate::base::Timestamp;
use crate::ops::Error;
use crate::ops::OperationContext;
use crate::ops::bucket::head::region_of;
use crate::s3::continuation_token;
use crate::s3::error_code::ErrorCode;
use crate::store::bucket_index::BucketTerm;
use crate::store::records;

/// Maximum number of buckets in one page, and the default.
pub const MAX_BUCKETS: usize = 10_000;

/// Input of ListBuckets.
#[derive(Debug, Clone, Default)]
pub struct Input {
    /// Only buckets with this prefix are listed.
    pub prefix: Option<String>,
    /// `continuation-token` from the previous page.
    pub token: Option<String>,
    /// `max-buckets`, from 1 to [`MAX_BUCKETS`], which is also the default.
    pub max_buckets: Option<usize>,
    /// Only buckets of this region are listed.
    pub region: Option<String>,
}

/// A bucket of the list.
#[derive(Debug, Clone)]
pub struct Entry {
    /// Name of the bucket.
    pub name: String,
    /// Creation time.
    pub created: Timestamp,
    /// Region that the bucket was created in.
    pub region: String,
}

/// A page of buckets.
#[derive(Debug, Clone)]
pub struct Output {
    /// Canonical id of the caller, who owns all listed buckets.
    pub owner: String,
    /// Buckets, sorted by name.
    pub buckets: Vec<Entry>,
    /// `continuation-token` of the next page; `None` on the last page.
    pub next_token: Option<String>,
    /// The prefix of the request.
    pub prefix: Option<String>,
}

/// Rows that are read at once. Buckets of other regions are skipped.
const BATCH: usize = 1024;

/// Lists the buckets that the caller owns. A caller with a policy from MinIO who may not list all of them gets those that it can use.
pub async fn run(call: &OperationContext<'_>, input: Input) -> Result<Output, Error> {
    let lists_all = call.may_list_all_buckets()?;
    let limit = input.max_buckets.unwrap_or(MAX_BUCKETS).min(MAX_BUCKETS);
    let invalid = || Error::with(ErrorCode::InvalidArgument, "The continuation token provided is incorrect");
    let start =
        input.token.as_ref().map(|text| continuation_token::decode(text).ok_or_else(invalid)).transpose()?;
    let visible = if lists_all { vec![String::new()] } else { call.visible_bucket_prefixes() };
    let (owner, mut buckets) = (BucketTerm::Owner(call.authorized.canonical_id()), Vec::<Entry>::new());
    for prefix in ranges(visible, input.prefix.as_deref().unwrap_or_default()) {
        let mut after = start.clone();
        loop {
            let page = call.store().buckets().find(owner, (&prefix, after.as_deref()), BATCH).await?;
            for row in page.buckets {
                let is_elsewhere =
                    input.region.as_ref().is_some_and(|region| region_of(region) != region_of(&row.region));
                // Thousands of decisions would hold the worker, because none of them waits for anything.
                tokio::task::coop::consume_budget().await;
                if is_elsewhere || !lists_all && !call.may_see_bucket(&row.name)? {
                    continue;
                }
                if buckets.len() == limit {
                    let next_token = buckets.last().map(|last| continuation_token::encode(&last.name));
                    return Ok(Output { owner: call.owner(), buckets, next_token, prefix: input.prefix });
                }
                buckets.push(entry(row));
            }
            after = page.next;
            if after.is_none() {
                break;
            }
        }
    }
    if !lists_all && buckets.is_empty() && input.prefix.is_none() && input.token.is_none() {
        return Err(call.deny_bucket_list());
    }
    Ok(Output { owner: call.owner(), buckets, next_token: None, prefix: input.prefix })
}

/// The buckets after the first page.
pub type FurtherBuckets = LocalBoxStream<'static, Result<Vec<Entry>, Error>>;

/// Returns the buckets that follow the first page of a request without parameters. Clients such as mc know no pages, and would
/// take the first one for the whole list.
pub async fn further(call: &OperationContext<'_>, first: &Output) -> Result<FurtherBuckets, Error> {
    if !call.may_list_all_buckets()? {
        // Each bucket needs a decision, which cannot be made after the handler has returned.
        let (mut pages, mut token) = (Vec::new(), first.next_token.clone());
        while token.is_some() {
            let page = run(call, Input { token, ..Input::default() }).await?;
            token = page.next_token;
            pages.push(Ok(page.buckets));
        }
        return Ok(stream::iter(pages).boxed_local());
    }
    let after = first.buckets.last().map(|last| last.name.clone());
    let start = (Arc::clone(&call.service.store), call.authorized.canonical_id().to_owned(), after);
    let pages = stream::try_unfold(start, async |(store, owner, after)| {
        let Some(after) = after else { return Ok(None) };
        let page = store.buckets().find(BucketTerm::Owner(&owner), ("", Some(&after)), BATCH).await?;
        Ok(Some((page.buckets.into_iter().map(entry).collect(), (store, owner, page.next))))
    });
    Ok(pages.boxed_local())
}

fn entry(row: records::Bucket) -> Entry {
    Entry { region: region_of(&row.region).to_owned(), name: row.name, created: row.created }
}

/// Returns the prefixes of the names that begin with `wanted` and with one of `visible`. They are sorted, and none begins with another.
pub(in crate::ops) fn ranges(mut visible: Vec<String>, wanted: &str) -> Vec<String> {
    if visible.iter().any(|prefix| wanted.starts_with(prefix)) {
        return vec![wanted.to_owned()];
    }
    visible.retain(|prefix| prefix.starts_with(wanted));
    visible.sort();
    visible.dedup_by(|longer, shorter| longer.starts_with(shorter.as_str()));
    visible
}

#[cfg(test)]
#[path = "list_tests.rs"]
mod tests;
