//! The admin API for callers with a policy, below `/-/api/admin/v1/`.

use std::future::Future;
use std::pin::Pin;

use actix_web::HttpResponse;
use actix_web::body::MessageBody as _;

use super::calls::Call;
use crate::api::admin;
use crate::http::reply::Reply;
use crate::http::reply::ReplyBody;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;

pub use crate::api::admin::ConsoleRequest as AdminRequest;

/// The admin API of the server. It authorizes each request.
pub trait AdminApi: Send + Sync {
    /// Answers a request.
    fn answer<'a>(&'a self, request: AdminRequest<'a>) -> AdminReply<'a>;
}

/// Boxed future of [`AdminApi::answer`].
pub type AdminReply<'a> = Pin<Box<dyn Future<Output = HttpResponse> + 'a>>;

impl AdminApi for admin::AdminState {
    fn answer<'a>(&'a self, request: AdminRequest<'a>) -> AdminReply<'a> {
        Box::pin(admin::answer(self, request))
    }
}

/// Passes a call on to the admin API.
pub(super) async fn answer(call: &Call<'_>, method: &str, name: &str) -> Result<Reply, Error> {
    let missing = || Error::with(ErrorCode::NotImplemented, "This server has no administration.");
    let api = call.admin.ok_or_else(missing)?;
    let path = format!("/{name}");
    let (context, body) = (&call.context, call.body.to_vec());
    let request = AdminRequest { context, method, path: &path, query: call.query, body };
    let response = api.answer(request).await;
    let mut reply = Reply::empty(response.status());
    reply.headers = response.headers().clone();
    reply.body = match response.into_body().try_into_bytes() {
        Ok(bytes) if bytes.is_empty() => ReplyBody::Empty,
        Ok(bytes) => ReplyBody::Bytes(bytes.to_vec()),
        // The documents of the admin API are in memory.
        Err(_) => return Err(Error::new(ErrorCode::InternalError)),
    };
    Ok(reply)
}
