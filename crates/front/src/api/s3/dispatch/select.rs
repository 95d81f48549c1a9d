//! SelectObjectContent, which needs the feature `select`.

use super::AuthorizedRequest;
use crate::http::body::request_body::RequestBody;
use crate::http::reply::Reply;
use crate::s3::error::Error;

#[cfg(feature = "select")]
pub async fn select(
    authorized: AuthorizedRequest<'_>,
    request_body: &mut RequestBody,
) -> Result<Reply, Error> {
    use crate::api::s3::extract::encryption;
    use crate::api::s3::extract::name_of;
    use crate::api::s3::reply;
    use crate::http::body::document::DOCUMENT_BYTES_MAX;
    use crate::ops::object::select;
    use crate::select::Request;

    let AuthorizedRequest { request, route, call, payload, .. } = authorized;
    let name = name_of(request, &route.target)?;
    let customer_key = encryption::reading_key(request)?;
    let document = request_body.document(request, payload, DOCUMENT_BYTES_MAX).await?;
    let query = Request::read(&document).map_err(|error| Error::with(error.code, error.message))?;
    let messages = select::run(&call, select::Input { name, request: query, customer_key }).await?;
    Ok(reply::select::event_stream(messages))
}

#[cfg(not(feature = "select"))]
#[expect(clippy::unused_async, reason = "as with the feature")]
pub async fn select(authorized: AuthorizedRequest<'_>, _: &mut RequestBody) -> Result<Reply, Error> {
    Err(crate::api::s3::extract::not_implemented("Operation", authorized.route.operation.name()))
}
