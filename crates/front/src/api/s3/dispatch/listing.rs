//! Listings of buckets, objects, versions and uploads.

use super::AuthorizedRequest;
use super::ReplyResult;
use crate::api::s3::dialect::Dialect;
use crate::api::s3::extract;
use crate::api::s3::reply;
use crate::ops::bucket;
use crate::ops::multipart;
use crate::ops::object;
use crate::store::ListItem;
use crate::store::VersionItem;

pub(super) async fn list_buckets(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let input = extract::bucket::list(authorized.request)?;
    let wants_all =
        matches!(input, bucket::list::Input { prefix: None, token: None, max_buckets: None, region: None });
    let first = bucket::list::run(&authorized.call, input).await?;
    if wants_all && first.next_token.is_some() {
        let further = Box::pin(bucket::list::further(&authorized.call, &first)).await?;
        return Ok(reply::bucket::long_list(&first, further));
    }
    Ok(reply::bucket::list(&first))
}

pub(super) async fn list_objects(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let (input, form) = extract::bucket::objects(authorized.request, &authorized.route.target)?;
    let dialect = authorized.dialect();
    let skipping = skipping_prefix(dialect, &input);
    let mut output = object::list::run(&authorized.call, skipping.as_ref().unwrap_or(&input)).await?;
    convert_dates(dialect, &mut output.items);
    Ok(reply::bucket::objects(&output, &input, form))
}

pub(super) async fn list_objects_v2(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let (input, form) = extract::bucket::objects_v2(authorized.request, &authorized.route.target)?;
    let dialect = authorized.dialect();
    let skipping = skipping_prefix(dialect, &input.base)
        .map(|base| object::list_v2::Input { base, token: input.token.clone() });
    let mut output = object::list_v2::run(&authorized.call, skipping.as_ref().unwrap_or(&input)).await?;
    convert_dates(dialect, &mut output.items);
    Ok(reply::bucket::objects_v2(&output, &input, form))
}

pub(super) async fn list_object_versions(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let (input, encoding) = extract::bucket::versions(authorized.request, &authorized.route.target)?;
    let dialect = authorized.dialect();
    let skipping = skipping_prefix(dialect, &input.base)
        .map(|base| object::list_versions::Input { base, version_marker: None });
    let mut output =
        object::list_versions::run(&authorized.call, skipping.as_ref().unwrap_or(&input)).await?;
    for item in &mut output.items {
        if let VersionItem::Version { head, .. } = item {
            head.modified = dialect.listed_date(head.modified);
        }
    }
    Ok(reply::bucket::versions(&output, &input, encoding))
}

pub(super) async fn list_uploads(authorized: &AuthorizedRequest<'_>) -> ReplyResult {
    let (input, encoding) = extract::multipart::list_uploads(authorized.request, &authorized.route.target)?;
    let marker = input.key_marker.as_deref().unwrap_or_default();
    let skipping = authorized.dialect().skipped_prefix(marker, &input.prefix, input.delimiter.as_deref());
    let skipping = skipping.map(|prefix| multipart::list_uploads::Input {
        key_marker: Some(prefix),
        upload_id_marker: None,
        ..input.clone()
    });
    let page = multipart::list_uploads::run(&authorized.call, skipping.as_ref().unwrap_or(&input)).await?;
    Ok(reply::multipart::list_uploads(&page, &input, encoding))
}

/// Returns the input that begins after the common prefix of the marker, if the dialect skips one.
fn skipping_prefix(dialect: Dialect, input: &object::list::Input) -> Option<object::list::Input> {
    let marker = dialect.skipped_prefix(&input.marker, &input.prefix, input.delimiter.as_deref())?;
    Some(object::list::Input { marker, ..input.clone() })
}

fn convert_dates(dialect: Dialect, items: &mut [ListItem]) {
    for item in items {
        if let ListItem::Object(_, head) = item {
            head.modified = dialect.listed_date(head.modified);
        }
    }
}
