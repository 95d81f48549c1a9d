//! RestoreObject, which makes an archived object readable.

use actix_web::http::StatusCode;

use super::ReplyResult;
use super::RequestWithDocument;
use crate::api::s3::extract::not_implemented;
use crate::http::reply::Reply;
use crate::ops::object;
use crate::s3::document;
use crate::s3::document::RestoreRequest;

pub(super) async fn restore(input: RequestWithDocument<'_>) -> ReplyResult {
    let RestoreRequest { days, unknown } = document::restore_request(&input.document)?;
    if let Some(element) = unknown {
        return Err(not_implemented("Element", element));
    }
    Ok(Reply::empty(match object::restore::run(&input.context, &input.object()?, days).await? {
        object::restore::Output::Begun => StatusCode::ACCEPTED,
        object::restore::Output::Extended => StatusCode::OK,
    }))
}
