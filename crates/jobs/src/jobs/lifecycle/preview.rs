//! Preview of the lifecycle job: lists what the rules of a bucket, or rules to try out, would do. Changes
//! nothing.

use super::BucketWithRules;
use super::PAGE;
use super::actions::ActionKind;
use super::actions::ActionPlanner;
use super::actions::LifecycleAction;
use crate::base::Timestamp;
use crate::meta::records::BucketLifecycle;
use crate::s3::lifecycle::KeyExpiration;
use crate::s3::lifecycle::LifecycleConfiguration;
use crate::s3::lifecycle::VersionState;
use crate::s3::name::BucketName;
use crate::s3::name::ObjectKey;
use crate::s3::versioning::Versioning;
use crate::store::Error;
use crate::store::ListVersionsQuery;
use crate::store::Store;
use crate::store::UploadQuery;
use crate::store::VersionItem;

/// Options of a preview.
#[derive(Debug, Clone, Default)]
pub struct PreviewOptions {
    /// Rules to try out; `None` for the rules of the bucket.
    pub rules: Option<LifecycleConfiguration>,
    /// Current time.
    pub now: Timestamp,
    /// Number of days to look ahead.
    pub days: u32,
    /// Marker of the page: only keys after this one.
    pub after: Option<String>,
}

/// An action that a rule would take.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PreviewedAction {
    /// Key of the object or upload.
    pub key: String,
    /// Version id, or the id of the upload.
    pub version: String,
    /// Size in bytes; 0 for uploads and delete markers.
    pub bytes: u64,
    /// `expire`, `delete-marker`, `transition` or `abort`.
    pub action: &'static str,
    /// New storage class of a transition.
    pub storage_class: Option<String>,
    /// Id of the rule.
    pub rule: String,
    /// Earliest time of the action.
    pub at: Timestamp,
}

/// One page of a preview.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Preview {
    /// Actions in the order of the keys.
    pub planned: Vec<PreviewedAction>,
    /// Number of keys that were checked.
    pub keys: u64,
    /// Marker of the next page; `None` if this is the last page.
    pub next: Option<String>,
}

/// Returns what rules would do to the next page of keys, about a thousand, or `None` if the bucket does not
/// exist. The preview contains only the first action for each version: it does not show that an expired
/// version, which becomes noncurrent, is deleted later.
///
/// # Errors
/// The rows cannot be read.
pub async fn preview(
    store: &Store,
    name: &BucketName,
    options: PreviewOptions,
) -> Result<Option<Preview>, Error> {
    preview_with_keys(store, name, options, Vec::new()).await
}

/// Like [`preview`], with the actions that delete whole keys for the rules to try out.
pub async fn preview_with_keys(
    store: &Store,
    name: &BucketName,
    options: PreviewOptions,
    keys: Vec<KeyExpiration>,
) -> Result<Option<Preview>, Error> {
    let Some(bucket) = store.buckets().get(name).await? else { return Ok(None) };
    let (keys, rules) = match options.rules {
        Some(rules) => (keys, rules),
        None => match bucket.record.configuration::<BucketLifecycle>()? {
            Some(rules) => (bucket.record.key_expirations(&rules.0)?, rules.0),
            None => return Ok(Some(Preview::default())),
        },
    };
    let keeps_versions = bucket.record.versioning()? != Versioning::Never;
    let bucket_rules = BucketWithRules { bucket, rules, keys };
    let until = options.now.plus(store.calendar().day.saturating_mul(options.days));
    let (keys, is_last_page) = next_keys(store, &bucket_rules, options.after).await?;
    let mut planned = Vec::new();
    for key in &keys {
        let Ok(key) = ObjectKey::new(key) else { continue };
        let mut planner = ActionPlanner::new(&bucket_rules, &key);
        while let Some(actions) = planner.next_batch(store, until).await? {
            let due = actions.into_iter().filter(|action| action.at <= until);
            planned.extend(due.map(|action| previewed(&key, action, keeps_versions)));
        }
    }
    let count = keys.len() as u64;
    let next = keys.into_iter().next_back().filter(|_| !is_last_page);
    Ok(Some(Preview { planned, keys: count, next }))
}

/// Describes an action. In a bucket with versions, the expiration of the current version creates a delete
/// marker.
fn previewed(key: &ObjectKey, action: LifecycleAction, keeps_versions: bool) -> PreviewedAction {
    let (name, version, bytes, storage_class) = match action.kind {
        ActionKind::Expire(head, VersionState::Current) if keeps_versions => {
            ("delete-marker", head.version.to_string(), 0, None)
        }
        ActionKind::Expire(head, _) | ActionKind::ExpireKey(head) => {
            ("expire", head.version.to_string(), head.size, None)
        }
        ActionKind::Transition(head, class) => {
            ("transition", head.version.to_string(), head.size, Some(class))
        }
        ActionKind::Abort(upload) => ("abort", upload.to_string(), 0, None),
    };
    PreviewedAction {
        key: key.as_str().to_owned(),
        version,
        bytes,
        action: name,
        storage_class,
        rule: action.rule,
        at: action.at,
    }
}

/// Returns the next keys with versions or uploads, and whether this is the last page.
async fn next_keys(
    store: &Store,
    bucket_rules: &BucketWithRules,
    after: Option<String>,
) -> Result<(Vec<String>, bool), Error> {
    let bucket = bucket_rules.bucket.record.id;
    let query = ListVersionsQuery { key_marker: after.clone(), limit: PAGE, ..Default::default() };
    let versions = store.objects().list_versions(bucket, query).await?;
    let versions: Vec<String> = versions.items.into_iter().filter_map(VersionItem::into_key).collect();
    let query = UploadQuery { key_marker: after, limit: PAGE, ..UploadQuery::default() };
    let uploads = store.uploads().list(bucket, query).await?;
    let uploads: Vec<String> = uploads.uploads.into_iter().map(|upload| upload.key).collect();
    Ok(merge_keys(versions, uploads))
}

/// Merges two sorted pages of keys. Returns the keys, and whether both pages were the last ones. A full page
/// may have successors, so no key after its last one is returned: the next page continues there.
fn merge_keys(versions: Vec<String>, uploads: Vec<String>) -> (Vec<String>, bool) {
    let full_pages = [&versions, &uploads].into_iter().filter(|keys| keys.len() >= PAGE);
    let end = full_pages.filter_map(|keys| keys.last().cloned()).min();
    let mut keys = versions;
    keys.extend(uploads);
    keys.sort_unstable();
    keys.dedup();
    if let Some(end) = &end {
        keys.retain(|key| key <= end);
    }
    (keys, end.is_none())
}

#[cfg(test)]
#[path = "preview_tests.rs"]
mod tests;
