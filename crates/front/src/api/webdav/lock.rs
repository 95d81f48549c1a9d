//! LOCK and UNLOCK.

use std::time::Duration;

use actix_web::http::StatusCode;

use super::DavCall;
use super::XML_START;
use super::invalid;
use super::xml;
use crate::base::Timestamp;
use crate::http::body::request_body::RequestBody;
use crate::http::reply::Reply;
use crate::ops::Error;
use crate::ops::files::drive::locks::WantedLock;
use crate::s3::xml::namespaced::XmlTree;
use crate::store::records::DriveLock;

/// The kinds of locks.
pub(super) const SUPPORTED: &str = "<d:lockentry><d:lockscope><d:exclusive/></d:lockscope><d:locktype><d:write/></d:locktype></d:lockentry>\
     <d:lockentry><d:lockscope><d:shared/></d:lockscope><d:locktype><d:write/></d:locktype></d:lockentry>";

/// Describes a lock whose root is some levels above the path `href`.
pub(super) fn describe((levels, lock): &(usize, DriveLock), href: &str, now: Timestamp) -> String {
    let mut root = href;
    for _ in 0..*levels {
        root = root.trim_end_matches('/').rfind('/').map_or("/", |slash| &root[..=slash]);
    }
    let (scope, depth) =
        (if lock.is_shared { "shared" } else { "exclusive" }, if lock.is_deep { "infinity" } else { "0" });
    let owner =
        if lock.owner.is_empty() { String::new() } else { format!("<d:owner>{}</d:owner>", lock.owner) };
    format!(
        "<d:activelock><d:locktype><d:write/></d:locktype><d:lockscope><d:{scope}/></d:lockscope><d:depth>{depth}</d:depth>{owner}\
         <d:timeout>Second-{}</d:timeout><d:locktoken><d:href>{}</d:href></d:locktoken>\
         <d:lockroot><d:href>{root}</d:href></d:lockroot></d:activelock>",
        lock.expires.since(now).as_millis().div_ceil(1000),
        lock.token,
    )
}

impl DavCall<'_, '_> {
    pub(super) async fn lock(&self, body: &mut RequestBody) -> Result<Reply, Error> {
        let first = self.request.text("timeout")?.and_then(|text| text.split(',').next());
        let seconds = first.and_then(|text| text.trim().strip_prefix("Second-")?.parse::<u64>().ok());
        let time = seconds.map_or(Duration::MAX, |seconds| Duration::from_secs(seconds.max(1)));
        let (document, met) = (self.document(body, "lockinfo").await?, self.met().await?);
        let (lock, is_new) = match &document {
            Some(document) => {
                let (lock, is_new) = self.drive.lock(&self.at, (self.wanted(document)?, time), &met).await?;
                ((0, lock), is_new)
            }
            None if self.request.has("if") => (self.drive.refresh_lock(&self.at, time, &met).await?, false),
            None => return Err(invalid("LOCK needs a document, or the token of the lock to refresh.")),
        };
        let href = format!("{}{}", self.href, if self.request.path.ends_with('/') { "/" } else { "" });
        let described = describe(&lock, &href, self.drive.now());
        let text = format!(
            r#"{XML_START}<d:prop xmlns:d="DAV:"><d:lockdiscovery>{described}</d:lockdiscovery></d:prop>"#
        );
        let mut reply = xml(if is_new { StatusCode::CREATED } else { StatusCode::OK }, text);
        reply.set("lock-token", &format!("<{}>", lock.1.token));
        Ok(reply)
    }

    fn wanted(&self, document: &XmlTree) -> Result<WantedLock, Error> {
        let has = |outer, inner| document.dav(outer).is_some_and(|outer| outer.dav(inner).is_some());
        let (is_shared, depth) = (has("lockscope", "shared"), self.depth()?);
        if !has("locktype", "write") || is_shared == has("lockscope", "exclusive") || depth == Some(1) {
            return Err(invalid(
                "A lock is an exclusive or a shared write lock, with a depth of 0 or infinity.",
            ));
        }
        Ok(WantedLock {
            is_deep: depth.is_none(),
            is_shared,
            owner: document.dav("owner").map(XmlTree::content).unwrap_or_default(),
        })
    }

    pub(super) async fn unlock(&self) -> Result<Reply, Error> {
        let token =
            self.request.text("lock-token")?.ok_or_else(|| invalid("The header Lock-Token is missing."))?;
        // Windows omits the brackets.
        self.drive
            .unlock(&self.at, token.trim_matches(['<', '>']))
            .await
            .map(|()| Reply::empty(StatusCode::NO_CONTENT))
    }
}
