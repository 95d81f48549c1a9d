//! Lets web applications of other origins use WebDAV.
//!
//! No reply allows credentials, so a page must send a password itself. It cannot use one that the browser has kept.

use super::METHODS;
use crate::gateway::request::Request;
use crate::http::reply::Reply;
use crate::s3::cors::matches;

/// Adds the headers of CORS to a reply, if one of the patterns matches the origin of its request.
pub(super) fn add_headers(patterns: &[String], request: &Request<'_>, reply: &mut Reply) {
    if patterns.is_empty() {
        return;
    }
    reply.set("vary", "Origin");
    let text = |name| request.text(name).ok().flatten();
    let is_allowed = |origin: &str| patterns.iter().any(|pattern| matches(pattern, origin));
    let Some(origin) = text("origin").filter(|origin| is_allowed(origin)) else { return };
    reply.set("access-control-allow-origin", origin);
    reply.set("access-control-expose-headers", "*");
    if request.method == "OPTIONS" {
        reply.set("access-control-allow-methods", METHODS);
        reply.set_optional("access-control-allow-headers", text("access-control-request-headers"));
    }
}
