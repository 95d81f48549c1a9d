//! Calls of the file layer, below `/-/api/files/`. `ops::files` has their documents and decides about permissions.

use serde::Deserialize;
use serde_json::json;

use super::calls::Call;
use super::calls::json as reply;
use super::calls::unknown_call;
use super::people::name as checked_name;
use crate::base::Timestamp;
use crate::http::reply::Reply;
use crate::iam::Name;
use crate::iam::people::colleagues;
use crate::iam::people::notices;
use crate::iam::share_offer;
use crate::ops::files::FileLayer;
use crate::ops::files::change::ChangeOutcome;
use crate::ops::files::change::KEYS_MAX;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::store::records::FileTaskKind;

/// The fields with which calls name files, folders, shares, versions and tasks. Each call reads those that it needs.
#[derive(Default, Deserialize)]
#[serde(default)]
struct FileSubject {
    bucket: String,
    key: String,
    keys: Vec<String>,
    id: String,
    recursive: bool,
}

/// The choice whether shares from strangers wait for consent.
#[derive(Deserialize)]
struct ConsentChoice {
    asks_first: bool,
}

/// The time of the newest notice that a person has read.
#[derive(Deserialize)]
struct ReadNotices {
    until: Timestamp,
}

/// A user to block.
#[derive(Deserialize)]
struct SenderName {
    name: String,
}

/// Answers a call. There is one line for each.
pub(super) async fn answer(call: &Call<'_>, method: &str, name: &str) -> Result<Reply, Error> {
    let files = call.service.files(&call.context).await?;
    let subject = || call.document::<FileSubject>();
    Ok(match (method, name.trim_start_matches("files/")) {
        ("GET", "places") => reply(&files.places().await?),
        ("POST", "list") => reply(&files.list(&call.document()?).await?),
        ("POST", "search") => reply(&files.search(&call.document()?).await?),
        ("POST", "timeline") => reply(&Box::pin(files.timeline(&call.document()?)).await?),
        ("POST", "capture-dates") => reply(&Box::pin(files.read_capture_dates(&call.document()?)).await?),
        ("POST", "move") => change(call, &files, FileTaskKind::Move).await?,
        ("POST", "copy") => change(call, &files, FileTaskKind::Copy).await?,
        ("POST", "delete") => change(call, &files, FileTaskKind::Delete).await?,
        ("POST", "restore") => change(call, &files, FileTaskKind::Restore).await?,
        ("GET", "tasks") => reply(&json!({ "tasks": files.tasks().await? })),
        ("POST", "trash") => reply(&files.deleted(&subject()?.bucket, &subject()?.key).await?),
        ("POST", "details") => reply(&Box::pin(files.details(&subject()?.bucket, &subject()?.key)).await?),
        ("GET", "colleagues") => {
            reply(&json!({ "people": colleagues::list(&call.iam(colleagues::ACTION)?).await? }))
        }
        ("GET", "notices") => {
            reply(&json!({ "notices": files.notices(&call.iam(share_offer::ACTION)?).await? }))
        }
        ("GET", "teams") => reply(&json!({ "teams": files.teams().await? })),
        ("PUT", "teams") => reply(&json!({ "bucket": files.put_team(&call.document()?).await? })),
        (_, name @ ("offers" | "blocked" | "notices")) => Box::pin(consent(call, method, name)).await?,
        (_, name @ ("tasks" | "teams" | "purge" | "versions" | "restore-version" | "shares")) => {
            about(call, &files, (method, name), subject()?).await?
        }
        _ => return Err(unknown_call(method, name)),
    })
}

/// Answers a call whose document is a [`FileSubject`].
async fn about(
    call: &Call<'_>,
    files: &FileLayer<'_>,
    (method, name): (&str, &str),
    subject: FileSubject,
) -> Result<Reply, Error> {
    let FileSubject { bucket, key, keys, id, recursive } = &subject;
    match (method, name) {
        ("POST", "versions") => return Ok(reply(&json!(files.versions(bucket, key).await?))),
        ("POST", "shares") => {
            return Ok(reply(&json!({ "shares": files.recipients(bucket, key, *recursive).await? })));
        }
        ("PUT", "shares") => {
            return Ok(reply(&json!({ "id": files.share(bucket, key, call.document()?).await? })));
        }
        ("DELETE", "shares") => files.unshare(bucket, key, id).await?,
        ("POST", "restore-version") => files.restore_version(bucket, key, id).await?,
        ("POST", "purge") if (1..=KEYS_MAX).contains(&keys.len()) => files.purge(bucket, keys).await?,
        ("POST", "purge") => {
            return Err(Error::with(ErrorCode::InvalidRequest, "A call names 1 to 1,000 files and folders."));
        }
        ("DELETE", "tasks") => files.dismiss(id).await?,
        ("DELETE", "teams") => files.delete_team(bucket).await?,
        _ => return Err(unknown_call(method, &format!("files/{name}"))),
    }
    Ok(reply(&json!({})))
}

/// Answers a call about the shares that the caller wants to receive.
async fn consent(call: &Call<'_>, method: &str, name: &str) -> Result<Reply, Error> {
    let iam = &call.iam(share_offer::ACTION)?;
    match (method, name) {
        ("GET", "offers") => return Ok(reply(&share_offer::inbox(iam).await?)),
        ("PUT", "offers") => {
            share_offer::set_asks_first(iam, call.document::<ConsentChoice>()?.asks_first).await?
        }
        ("POST", "offers") => share_offer::accept(iam, &call.document::<FileSubject>()?.id).await?,
        ("PUT", "blocked") => {
            share_offer::block(iam, &checked_name(&call.document::<SenderName>()?.name, Name::LONG)?).await?;
        }
        ("DELETE", "notices") => notices::mark_read(iam, call.document::<ReadNotices>()?.until).await?,
        ("DELETE", "blocked") => share_offer::unblock(iam, &call.document::<FileSubject>()?.id).await?,
        _ => return Err(unknown_call(method, &format!("files/{name}"))),
    }
    Ok(reply(&json!({})))
}

async fn change(call: &Call<'_>, files: &FileLayer<'_>, kind: FileTaskKind) -> Result<Reply, Error> {
    Ok(match Box::pin(files.change(kind, &call.document()?)).await? {
        ChangeOutcome::Started(task) => reply(&task),
        ChangeOutcome::NamesTaken(names) => {
            let message = "The target folder has files or folders with these names.";
            reply(&json!({ "code": "NameTaken", "message": message, "names": names })).with_error_status(409)
        }
    })
}
