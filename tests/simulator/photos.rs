//! Compares the timeline of photos with the model.

use std::collections::BTreeMap;

use serde_json::Value;
use serde_json::json;

use crate::harness::client::Client;
use crate::model::Bucket;
use crate::model::BucketKind;
use crate::site::Site;
use crate::world::call;
use crate::world::ensure;
use crate::world::json_of;
use crate::world::success;

/// The start of a QuickTime film, up to the date in its movie header.
const FILM_START: &[u8] = b"\0\0\0\x24moov\0\0\0\x1cmvhd\0\0\0\0";

/// Seconds from 1904, the epoch of QuickTime, to 1970.
const UNIX_EPOCH: u32 = 2_082_844_800;

/// Returns the header of a film that was taken on a day of its own.
pub fn film_header(number: usize) -> Vec<u8> {
    let date = UNIX_EPOCH + (number % 10_000 + 1) as u32 * 86_400;
    [FILM_START, [date, date, 1, 60].map(u32::to_be_bytes).as_flattened()].concat()
}

fn capture_date(content: &[u8]) -> Option<u64> {
    Some((u32::from_be_bytes(*content.strip_prefix(FILM_START)?.first_chunk()?) - UNIX_EPOCH).into())
}

/// Checks that the timeline of a bucket has exactly the films that a client can read, with their capture dates and no other month.
pub fn check_timeline(
    site: &Site,
    client: &Client,
    bucket: &Bucket,
    may_list: bool,
    is_member: bool,
) -> Result<(), String> {
    let (console, name) = (client.at(site.running().console_address.unwrap()), &bucket.name);
    let query = json!({ "within": { "bucket": name, "folder": "" } });
    let ask = |what: &str| call(&console, "POST", &format!("/-/api/files/{what}"), &query);
    let (dates, page) = (ask("capture-dates"), ask("timeline"));
    if bucket.settings.kind == BucketKind::Team {
        check_first_screen(&console, name, may_list.then(|| json_of(&page)), may_list && is_member)?;
    }
    if !may_list {
        let statuses = [dates.status, page.status];
        return ensure(statuses.iter().all(|status| matches!(status, 400 | 403)), || {
            format!("the timeline of {name} gives {statuses:?}")
        });
    }
    let page = json_of(&success(dates).and(success(page))?);
    let items = page["entries"].as_array().unwrap().iter();
    let shown =
        BTreeMap::from_iter(items.map(|item| (item["key"].as_str().unwrap(), item["taken"].as_u64())));
    let films = Vec::from_iter(bucket.objects.iter().filter(|(key, object)| {
        key.ends_with(".mov")
            && !object.bytes().is_empty()
            && client.head(&format!("/{name}/{key}")).status == 200
    }));
    // The timeline fetches nothing from the archive.
    let has_dates = films.iter().filter(|(_, object)| !object.is_cold).all(|(key, object)| {
        capture_date(&object.bytes()).is_none_or(|date| shown.get(**key) == Some(&Some(date)))
    });
    let keys = Vec::from_iter(films.iter().map(|(key, _)| **key));
    ensure(
        shown.keys().eq(&keys) && has_dates && page["months"].as_array().unwrap().len() <= keys.len(),
        || format!("the timeline of {name} is {page}, and the readable films are {films:?}"),
    )
}

/// Checks that the first screen of all places has the items that the timeline of a bucket has. Stored excerpts answer
/// it, which other callers have left, and which may be outdated.
fn check_first_screen(
    console: &Client,
    bucket: &str,
    exact: Option<Value>,
    is_member: bool,
) -> Result<(), String> {
    let items = |page: &Value| {
        let all = page["entries"].as_array().into_iter().flatten().filter(|item| item["bucket"] == bucket);
        Vec::from_iter(all.map(|item| (item["key"].clone(), item["etag"].clone())))
    };
    let exact = items(&exact.unwrap_or_default());
    for accepts_outdated in [true, false] {
        let reply =
            call(console, "POST", "/-/api/files/timeline", &json!({ "accepts_outdated": accepts_outdated }));
        let shown = if reply.status == 200 { items(&json_of(&reply)) } else { Vec::new() };
        // The bucket is no place of a caller who reads it without being a member.
        let is_right = shown == exact
            || !is_member && shown.is_empty()
            || accepts_outdated && shown.iter().all(|item| exact.contains(item));
        ensure(reply.status < 500 && is_right, || {
            format!("the first screen is {}, and {bucket} has {exact:?}", reply.text())
        })?;
    }
    Ok(())
}
