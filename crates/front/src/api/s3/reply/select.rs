//! Reply to SelectObjectContent: an event stream of unknown length.

use actix_web::http::StatusCode;
use futures_util::StreamExt as _;

use crate::http::reply::Reply;
use crate::http::reply::ReplyBody;
use crate::ops::object::select::SelectReply;
use crate::select::message;

/// Builds the reply, which sends messages as they are created. A late error is sent as a message, too.
pub fn event_stream(messages: SelectReply) -> Reply {
    let mut reply = Reply::empty(StatusCode::OK);
    reply.set("content-type", "application/vnd.amazon.eventstream");
    let messages = messages.map(|message| message.unwrap_or_else(|error| message::error(&error).into()));
    let messages = messages.map(Ok);
    reply.body = ReplyBody::Stream(None, Box::pin(messages));
    reply
}
