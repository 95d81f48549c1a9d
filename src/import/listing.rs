//! Pages of the listings of a server. An answer that is no complete page is an error, because it would look like deleted objects.

use super::key_versions::Page;
use super::server::Request;
use super::server::RequestError;
use super::server::Server;
use holdall_core::s3::version_list;
use holdall_core::s3::version_list::Marker;
use holdall_core::s3::xml::read::Element;

/// Lists the versions whose keys have a prefix. Returns `None` if the server does not have ListObjectVersions.
pub(super) async fn versions(
    server: &Server,
    (bucket, prefix): (&str, &str),
    after: Option<&Marker>,
    has_metadata: bool,
) -> Result<Option<Page>, RequestError> {
    let request = Request::list_versions(bucket, after).with_optional("prefix", prefix);
    let request = if has_metadata { request.with("metadata", "true") } else { request };
    match server.document(request).await {
        Err(RequestError::Refused { status: 405 | 501, .. }) => Ok(None),
        // The server has ignored the parameter.
        Ok(page) if page.child("Contents").is_some() => Ok(None),
        page => page.and_then(|page| checked(&page, version_list::read(&page))).map(Some),
    }
}

/// Lists the objects whose keys have a prefix, as null versions. The marker contains the continuation token.
pub(super) async fn objects(
    server: &Server,
    (bucket, prefix): (&str, &str),
    after: Option<&Marker>,
) -> Result<Page, RequestError> {
    let request = Request::new("GET", bucket, "").with("list-type", "2").with("encoding-type", "url");
    let token = after.map_or("", |(token, _)| token.as_str());
    let request = request.with_optional("prefix", prefix).with_optional("continuation-token", token);
    let page = server.document(request).await?;
    let version_list::ObjectPage { objects, next, .. } = version_list::read_objects(&page);
    checked(&page, (objects, next.map(|token| (token, String::new()))))
}

fn is_truncated(page: &Element) -> bool {
    page.text_of("IsTruncated") == Some("true")
}

fn checked(document: &Element, page: Page) -> Result<Page, RequestError> {
    if !document.name.starts_with("List") {
        let message = document.text_of("Message").unwrap_or(&document.name);
        return Err(RequestError::Unavailable(format!("the answer is no listing: {message}")));
    }
    if is_truncated(document) && page.1.is_none() {
        return Err(RequestError::Disk(
            "the listing is not complete, and does not name its next page".to_owned(),
        ));
    }
    Ok(page)
}
