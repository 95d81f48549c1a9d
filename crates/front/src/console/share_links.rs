//! Calls about share links: those of their owners and of administrators, and those of visitors.
//!
//! ```text
//!   GET    share-links            own links
//!   POST   share-links            creates a link
//!   PUT    share-links/ID         changes end, password and limit
//!   DELETE share-links/ID         deletes a link; with a permission also that of another person
//!   GET    share-links-of-all     links of all people in the account, for administrators
//!   POST   share-links-open       a visitor gets temporary credentials for a token and a password
//!   POST   share-links-download   a visitor gets credentials for one download, which is counted
//! ```

use std::time::Duration;

use serde::Deserialize;
use serde_json::Value;
use serde_json::json;

use super::calls::Call;
use super::calls::json as reply;
use super::calls::unknown_call;
use super::zip::bucket_name;
use crate::http::reply::Reply;
use crate::iam::session::TemporaryCredentials;
use crate::iam::share_link;
use crate::iam::share_link::ShareLinkInfo;
use crate::iam::share_link::ShareLinkSettings;
use crate::iam::share_link::SharedResource;
use crate::iam::share_link::link_ended;
use crate::ops::LinkStanding;
use crate::s3::date::iso;
use crate::s3::date::parse_iso;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::store::records::ShareLink;
use crate::store::records::ShareLinkOwner;
use crate::store::records::SharedAccess;

/// Validity of a new link whose document has no field `expires`.
const VALIDITY: Duration = Duration::from_secs(7 * 24 * 60 * 60);

/// A new link.
#[derive(Deserialize)]
struct NewLink {
    bucket: String,
    /// Key of a file, or prefix of a folder: empty or with a slash at its end.
    key: String,
    access: Access,
    #[serde(flatten)]
    settings: Settings,
}

#[derive(Deserialize)]
#[serde(rename_all = "lowercase")]
enum Access {
    Read,
    Upload,
}

/// Properties that can be changed. `null` removes a limit. A missing field keeps its value.
#[derive(Deserialize)]
#[expect(clippy::option_option, reason = "a missing field differs from `null`")]
struct Settings {
    #[serde(default, deserialize_with = "present")]
    expires: Option<Option<String>>,
    #[serde(default, deserialize_with = "present")]
    downloads_max: Option<Option<u64>>,
    /// An empty password removes the old one. Without this field, it stays.
    password: Option<String>,
}

pub(super) fn present<'de, D: serde::Deserializer<'de>, T: Deserialize<'de>>(
    deserializer: D,
) -> Result<Option<T>, D::Error> {
    T::deserialize(deserializer).map(Some)
}

/// Input of a visitor.
#[derive(Deserialize)]
struct Visit {
    token: String,
    password: Option<String>,
    /// File or folder to download.
    key: Option<String>,
}

/// Answers a call.
pub async fn answer(call: &Call<'_>, method: &str, name: &str) -> Result<Reply, Error> {
    let service = call.service.iam();
    let id = name.strip_prefix("share-links/");
    match (method, name, id) {
        ("GET", "share-links", _) => {
            let mut links = share_link::list_own(service, &call.context).await?;
            links.extend(Box::pin(call.service.files(&call.context).await?.foreign_links()).await?);
            Ok(reply(&json!({ "links": describe_all(call, &links).await? })))
        }
        ("POST", "share-links", _) => create(call).await,
        ("PUT", _, Some(id)) => {
            let ShareLink { expires, downloads_max, .. } =
                share_link::own(service, &call.context, id).await?;
            let before = ShareLinkSettings { expires, downloads_max, password: None };
            let settings = settings(call, call.document()?, before).await?;
            Box::pin(call.service.change_link(&call.context, id, settings)).await?;
            Ok(reply(&json!({})))
        }
        ("DELETE", _, Some(id)) => {
            share_link::revoke(&call.iam("holdall:DeleteShareLink")?, id).await?;
            Ok(reply(&json!({})))
        }
        ("GET", "share-links-of-all", _) => {
            let after = call.context.request.parameter("after");
            let page = share_link::list_all(&call.iam("holdall:ListShareLinks")?, after).await?;
            let links = describe_all(call, &page.links).await?;
            Ok(reply(&json!({ "links": links, "next": page.next })))
        }
        ("POST", "share-links-open", _) => open(call).await,
        ("POST", "share-links-download", _) => download(call).await,
        _ => Err(unknown_call(method, name)),
    }
}

/// Applies a document to the settings of a link. The caller has been authorized, because this computes a hash.
async fn settings(
    call: &Call<'_>,
    input: Settings,
    before: ShareLinkSettings,
) -> Result<ShareLinkSettings, Error> {
    let invalid = || Error::with(ErrorCode::InvalidRequest, "The date cannot be read.");
    let expires = match input.expires {
        Some(text) => text.map(|text| parse_iso(&text).ok_or_else(invalid)).transpose()?,
        None => before.expires,
    };
    let downloads_max = input.downloads_max.unwrap_or(before.downloads_max);
    if downloads_max == Some(0) {
        return Err(Error::with(ErrorCode::InvalidRequest, "A link must allow at least one download."));
    }
    let (service, holder) = (call.service.iam(), call.context.budget_holder());
    let password = match input.password {
        None => None,
        Some(password) if password.is_empty() => Some(None),
        Some(password) => Some(Some(service.hash_link_password_for(&holder, password).await?)),
    };
    Ok(ShareLinkSettings { expires, downloads_max, password })
}

async fn create(call: &Call<'_>) -> Result<Reply, Error> {
    if call.context.identity.caller().is_none() {
        return Err(Error::new(ErrorCode::AccessDenied));
    }
    let new: NewLink = call.document()?;
    let bucket = bucket_name(&new.bucket)?;
    let access = match new.access {
        Access::Read => SharedAccess::Read,
        Access::Upload => SharedAccess::Upload,
    };
    let service = call.service;
    service.check_shareable(&call.context, &bucket, &new.key, access).await?;
    Box::pin(service.files(&call.context).await?.prepare_link(&new.bucket, &new.key)).await?;
    let resource = SharedResource { bucket: new.bucket, key: new.key, access };
    let defaults = ShareLinkSettings {
        expires: Some(service.clock().now().plus(VALIDITY)),
        ..ShareLinkSettings::default()
    };
    let settings = settings(call, new.settings, defaults).await?;
    let created = share_link::create(service.iam(), &call.context, resource, settings).await?;
    Ok(reply(&describe(&created)))
}

/// Returns links for a list, which also shows those that have ended with their credentials or their bucket.
async fn describe_all(call: &Call<'_>, links: &[ShareLinkInfo]) -> Result<Vec<Value>, Error> {
    let mut described = Vec::with_capacity(links.len());
    for info in links {
        let mut link = describe(info);
        let standing = Box::pin(call.service.link_standing(&call.context, info)).await?;
        let is_revoked = call.service.iam().is_link_revoked(&info.id).await?;
        let has_ended = is_revoked || standing != LinkStanding::Valid;
        link["revoked"] = has_ended.into();
        link["renewable"] = (has_ended && standing.allows_renewal() && info.token.is_some()).into();
        if standing != LinkStanding::Valid {
            link["suspended"] = (!is_revoked).into();
        }
        if standing == LinkStanding::OutOfReach {
            (link["out_of_reach"], link["token"]) = (true.into(), Value::Null);
            // Administrators still see the key.
            if info.token.is_some() {
                link["key"] = "".into();
            }
        }
        described.push(link);
    }
    Ok(described)
}

/// Returns a link for its owner or an administrator.
fn describe(info: &ShareLinkInfo) -> Value {
    let ShareLinkInfo { id, token, link, used } = info;
    let owner = match &link.owner {
        ShareLinkOwner::Root => "root",
        ShareLinkOwner::User { name, .. } | ShareLinkOwner::Role { session: name, .. } => name,
    };
    json!({
        "id": id,
        "token": token,
        "owner": owner,
        "bucket": link.bucket,
        "key": link.key,
        "access": access_name(link.access),
        "created": iso(link.created),
        "expires": link.expires.map(iso),
        "has_password": link.password.is_some(),
        "downloads_max": link.downloads_max,
        "uses": used.count,
        "last_use": (used.count > 0).then(|| iso(used.last)),
    })
}

const fn access_name(access: SharedAccess) -> &'static str {
    match access {
        SharedAccess::Read => "read",
        SharedAccess::Upload => "upload",
    }
}

/// Returns the link that a visitor names, after a check of its password. `None` if the password is missing.
async fn visited(call: &Call<'_>, visit: &Visit) -> Result<Option<ShareLinkInfo>, Error> {
    let service = call.service.iam();
    let info = service.open_share_link(&visit.token).await?.ok_or_else(link_ended)?;
    if Box::pin(call.service.link_standing(&call.context, &info)).await? != LinkStanding::Valid {
        return Err(link_ended());
    }
    let Some(hash) = &info.link.password else { return Ok(Some(info)) };
    let Some(password) = visit.password.clone().filter(|password| !password.is_empty()) else {
        return Ok(None);
    };
    service.check_link_password(&info.id, hash, password, call.address).await?;
    Ok(Some(info))
}

/// Starts a visit.
async fn open(call: &Call<'_>) -> Result<Reply, Error> {
    let visit: Visit = call.document()?;
    // Without the password, a visitor does not even learn a name.
    let Some(info) = visited(call, &visit).await? else {
        return Ok(reply(&json!({ "needs_password": true })));
    };
    let service = call.service.iam();
    let (link, used) = (&info.link, info.used.count);
    let downloads_left = link.downloads_max.map(|max| max.saturating_sub(used));
    if downloads_left == Some(0) {
        return Err(link_ended());
    }
    if link.access == SharedAccess::Upload {
        service.count_share_link_use(&info.id, None, false).await?;
    }
    let credentials = service.issue_for_visitor(&info, None)?;
    let sender = if let ShareLinkOwner::User { name, .. } = &link.owner { Some(name) } else { None };
    let sender_name = match sender {
        Some(name) => service.profile(link.account, name).await?.display_name,
        None => None,
    };
    let usage = match link.access {
        SharedAccess::Upload => Some(call.service.holding(&link.bucket).await?),
        SharedAccess::Read => None,
    };
    Ok(reply(&json!({
        "bucket": link.bucket,
        "key": link.key,
        "access": access_name(link.access),
        "expires": link.expires.map(iso),
        "downloads_left": downloads_left,
        "sender": sender,
        "sender_name": sender_name,
        "room": usage.and_then(|usage| Some(usage.quota.bytes?.saturating_sub(usage.bytes))),
        "credentials": describe_credentials(&credentials),
    })))
}

/// Counts a download and returns credentials for it. They can continue the download, so a range is not counted again.
async fn download(call: &Call<'_>) -> Result<Reply, Error> {
    let visit: Visit = call.document()?;
    let info = visited(call, &visit).await?.ok_or_else(|| Error::new(ErrorCode::AccessDenied))?;
    let key = visit.key.as_deref().unwrap_or(&info.link.key);
    let is_shared = match info.link.is_folder() {
        true => key.starts_with(&info.link.key),
        false => key == info.link.key,
    };
    if !is_shared || info.link.access != SharedAccess::Read {
        return Err(Error::new(ErrorCode::AccessDenied));
    }
    let service = call.service.iam();
    if !service.count_share_link_use(&info.id, None, false).await? {
        return Err(link_ended());
    }
    let credentials = service.issue_for_visitor(&info, Some(key))?;
    Ok(reply(&json!({ "credentials": describe_credentials(&credentials) })))
}

fn describe_credentials(credentials: &TemporaryCredentials) -> Value {
    json!({
        "id": credentials.access_key,
        "secret": credentials.secret.expose(),
        "token": credentials.token,
        "expires": iso(credentials.expires),
    })
}
