//! ListObjectsV2 (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_ListObjectsV2.html>).

use crate::ops::Error;
use crate::ops::OperationContext;
use crate::s3::error_code::ErrorCode;
use crate::store::ListItem;

use super::list;
use super::listed_metadata::ListedMetadata;
use crate::s3::continuation_token;

/// Input of ListObjectsV2.
#[derive(Debug, Clone)]
pub struct Input {
    /// Parameters that ListObjects has too. The marker is `start-after`.
    pub base: list::Input,
    /// `continuation-token`, which overrides `start-after`.
    pub token: Option<String>,
}

/// A page of the list.
#[derive(Debug, Clone)]
pub struct Output {
    /// Keys and common prefixes, sorted by their bytes.
    pub items: Vec<ListItem>,
    /// `true` if there are more pages.
    pub is_truncated: bool,
    /// `continuation-token` of the next page; `None` on the last page.
    pub next_token: Option<String>,
    /// Canonical id of the owner of all objects if ownership is enforced; `None` if each object has its own
    /// owner.
    pub owner: Option<String>,
    /// Optional parts of each item, if the request asks for any.
    pub metadata: Vec<ListedMetadata>,
}

/// Returns one page.
pub async fn run(call: &OperationContext<'_>, input: &Input) -> Result<Output, Error> {
    let incorrect =
        || Error::with(ErrorCode::InvalidArgument, "The continuation token provided is incorrect");
    // An empty token is ignored.
    let after = match input.token.as_deref() {
        Some(text) if !text.is_empty() => Some(continuation_token::decode(text).ok_or_else(incorrect)?),
        _ => (!input.base.marker.is_empty()).then(|| input.base.marker.clone()),
    };
    let page = list::page(call, &input.base, after).await?;
    let next_token = page.next_marker.map(|last| continuation_token::encode(&last));
    let list::Output { items, is_truncated, owner, metadata, .. } = page;
    Ok(Output { items, is_truncated, next_token, owner, metadata })
}
