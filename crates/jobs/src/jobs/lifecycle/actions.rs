//! Finds the actions that the rules of a bucket require for one key, with their dates. The lifecycle job
//! takes these actions; a preview only lists them.

use crate::base::Timestamp;
use crate::base::UploadId;
use crate::meta::records::ObjectHead;
use crate::s3::lifecycle::Action;
use crate::s3::lifecycle::Calendar;
use crate::s3::lifecycle::ScheduledAction;
use crate::s3::lifecycle::VersionInfo;
use crate::s3::lifecycle::VersionState;
use crate::s3::name::ObjectKey;
use crate::store::Error;
use crate::store::ListVersionsQuery;
use crate::store::Store;
use crate::store::UploadQuery;

use super::BucketWithRules;
use super::PAGE;

/// An action that a rule requires.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct LifecycleAction {
    /// Earliest time of the action.
    pub at: Timestamp,
    /// Id of the rule.
    pub rule: String,
    pub kind: ActionKind,
}

/// The action, with the version or upload that it changes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum ActionKind {
    Expire(ObjectHead, VersionState),
    /// Permanent deletion of the latest version, after all others are gone.
    ExpireKey(ObjectHead),
    /// Change to this storage class.
    Transition(ObjectHead, String),
    Abort(UploadId),
}

/// Reads the versions of a key, newest first, and then its uploads, one page at a time.
pub(super) struct ActionPlanner<'a> {
    bucket_rules: &'a BucketWithRules,
    key: &'a ObjectKey,
    /// Position in the versions; `None` after the last page.
    versions: Option<VersionCursor>,
    /// Query for the next page of uploads; `None` after the last page.
    uploads: Option<UploadQuery>,
}

/// Position in the versions of a key.
struct VersionCursor {
    query: ListVersionsQuery,
    /// Date of the next newer version, when the version at the cursor became noncurrent. `None` at the latest
    /// version.
    noncurrent_since: Option<Timestamp>,
    /// Number of noncurrent versions before the cursor, which are newer.
    newer_noncurrent: u32,
    /// Action that is due and deletes the key with all its versions.
    key_expiration: Option<LifecycleAction>,
}

impl VersionCursor {
    fn new(key: &str) -> Self {
        let query = ListVersionsQuery { prefix: key.to_owned(), limit: PAGE, ..Default::default() };
        Self { query, noncurrent_since: None, newer_noncurrent: 0, key_expiration: None }
    }

    /// Returns the next versions of the key with their states, and moves the cursor behind them.
    fn states<'h>(
        &mut self,
        heads: &'h [ObjectHead],
        is_last_page: bool,
    ) -> Vec<(&'h ObjectHead, VersionState)> {
        let state = |head: &'h ObjectHead| {
            let state = match self.noncurrent_since {
                None if head.is_delete_marker => {
                    VersionState::DeleteMarker { is_alone: is_last_page && heads.len() == 1 }
                }
                None => VersionState::Current,
                Some(since) => VersionState::Noncurrent { since, newer: self.newer_noncurrent },
            };
            self.newer_noncurrent += u32::from(self.noncurrent_since.is_some());
            self.noncurrent_since = Some(head.modified);
            (head, state)
        };
        heads.iter().map(state).collect()
    }
}

/// Returns whether a rule depends on the tags of objects, which listings do not contain.
fn needs_tags(bucket_rules: &BucketWithRules) -> bool {
    bucket_rules.rules.rules.iter().any(|rule| !rule.filter.tags.is_empty())
}

fn version_info<'a>(key: &'a str, head: &'a ObjectHead, tags: &'a [(String, String)]) -> VersionInfo<'a> {
    let ObjectHead { size, modified, storage_class, .. } = head;
    VersionInfo { key, size: *size, tags, modified: *modified, storage_class }
}

/// Returns the expiration and the transition of a version. If the expiration is due, there is no transition.
fn version_actions(
    BucketWithRules { rules, .. }: &BucketWithRules,
    version: &VersionInfo<'_>,
    (head, state): (&ObjectHead, VersionState),
    (calendar, now): (Calendar, Timestamp),
) -> Vec<LifecycleAction> {
    let expiration = rules.expiration(version, state, calendar);
    let expires_now = expiration.as_ref().is_some_and(|expiration| expiration.at <= now);
    let transition = match expires_now {
        true => None,
        false => rules.transition(version, state, calendar, now),
    };
    let action = |scheduled: ScheduledAction<'_>| {
        let kind = match scheduled.action {
            Action::Expire => ActionKind::Expire(head.clone(), state),
            Action::Transition(class) => ActionKind::Transition(head.clone(), class.to_owned()),
        };
        LifecycleAction { at: scheduled.at, rule: scheduled.rule.to_owned(), kind }
    };
    expiration.into_iter().chain(transition).map(action).collect()
}

/// Returns the earliest action that deletes a key with all its versions, if this is its latest version.
fn key_expiration(
    bucket_rules: &BucketWithRules,
    version: &VersionInfo<'_>,
    (head, state): (&ObjectHead, VersionState),
    calendar: Calendar,
) -> Option<LifecycleAction> {
    let due =
        bucket_rules.keys.iter().filter_map(|key| Some((key.due(version, state, calendar)?, &key.rule.id)));
    let (at, rule) = due.min()?;
    Some(LifecycleAction { at, rule: rule.clone(), kind: ActionKind::ExpireKey(head.clone()) })
}

/// Returns when the next action for the versions of a key is due, from a listing of all of them. Returns `None` if that needs
/// more than the listing, because an action is due now or a rule depends on tags.
pub(super) fn next_action_later(
    bucket_rules: &BucketWithRules,
    (key, heads): (&str, &[ObjectHead]),
    (calendar, now): (Calendar, Timestamp),
) -> Option<Option<Timestamp>> {
    if needs_tags(bucket_rules) {
        return None;
    }
    let mut cursor = VersionCursor::new(key);
    let mut next = None;
    for (head, state) in cursor.states(heads, true) {
        let version = version_info(key, head, &[]);
        let actions = version_actions(bucket_rules, &version, (head, state), (calendar, now));
        for action in
            actions.into_iter().chain(key_expiration(bucket_rules, &version, (head, state), calendar))
        {
            if action.at <= now {
                return None;
            }
            next = Some(next.map_or(action.at, |next: Timestamp| next.min(action.at)));
        }
    }
    Some(next)
}

impl<'a> ActionPlanner<'a> {
    pub(super) fn new(bucket_rules: &'a BucketWithRules, key: &'a ObjectKey) -> Self {
        let versions = Some(VersionCursor::new(key.as_str()));
        let uploads = UploadQuery { prefix: key.as_str().to_owned(), limit: PAGE, ..Default::default() };
        Self { bucket_rules, key, versions, uploads: Some(uploads) }
    }

    /// Returns the actions for the next page of versions or uploads, including future ones. `None` after the
    /// last page. `now` decides which actions are due and replace others.
    pub(super) async fn next_batch(
        &mut self,
        store: &Store,
        now: Timestamp,
    ) -> Result<Option<Vec<LifecycleAction>>, Error> {
        if let Some(cursor) = self.versions.take() {
            return self.next_versions(store, cursor, now).await.map(Some);
        }
        match self.uploads.take() {
            Some(query) => self.next_uploads(store, query, now).await.map(Some),
            None => Ok(None),
        }
    }

    async fn next_versions(
        &mut self,
        store: &Store,
        mut cursor: VersionCursor,
        now: Timestamp,
    ) -> Result<Vec<LifecycleAction>, Error> {
        let page =
            store.objects().list_versions(self.bucket_rules.bucket.record.id, cursor.query.clone()).await?;
        let key = self.key.as_str();
        let heads: Vec<ObjectHead> =
            page.items.into_iter().map_while(|item| item.into_head_of(key)).collect();
        let is_last_page = heads.len() < PAGE;
        let needs_tags = needs_tags(self.bucket_rules);
        let mut actions = Vec::new();
        for (head, state) in cursor.states(&heads, is_last_page) {
            if let Some(LifecycleAction { at, rule, .. }) = &cursor.key_expiration {
                let kind = ActionKind::Expire(head.clone(), state);
                actions.push(LifecycleAction { at: *at, rule: rule.clone(), kind });
                continue;
            }
            let object = match needs_tags {
                true => {
                    let bucket = self.bucket_rules.bucket.record.id;
                    store.objects().version(bucket, self.key, head.version).await?
                }
                false => None,
            };
            let tags = object.as_ref().map_or(&[][..], |object| object.record.body.tags.as_slice());
            let version = version_info(key, head, tags);
            let of_key = key_expiration(self.bucket_rules, &version, (head, state), store.calendar());
            if of_key.as_ref().is_some_and(|action| action.at <= now) {
                cursor.key_expiration = of_key;
                continue;
            }
            actions.extend(of_key);
            actions.extend(version_actions(
                self.bucket_rules,
                &version,
                (head, state),
                (store.calendar(), now),
            ));
        }
        if let Some(last) = heads.last().filter(|_| !is_last_page) {
            cursor.query.key_marker = Some(key.to_owned());
            cursor.query.version_marker = Some(last.version);
            self.versions = Some(cursor);
        } else {
            // The latest version goes last, so that no older one takes its place.
            actions.extend(cursor.key_expiration);
        }
        Ok(actions)
    }

    async fn next_uploads(
        &mut self,
        store: &Store,
        mut query: UploadQuery,
        now: Timestamp,
    ) -> Result<Vec<LifecycleAction>, Error> {
        let (rules, calendar, key) = (&self.bucket_rules.rules, store.calendar(), self.key.as_str());
        if rules.abortion(key, now, calendar).is_none() {
            return Ok(Vec::new());
        }
        let page = store.uploads().list(self.bucket_rules.bucket.record.id, query.clone()).await?;
        if let Some((last_key, last_upload)) = page.last.filter(|(last, _)| page.truncated && last == key) {
            (query.key_marker, query.upload_marker) = (Some(last_key), last_upload);
            self.uploads = Some(query);
        }
        let uploads = page.uploads.into_iter().take_while(|upload| upload.key == key);
        let actions = uploads.filter_map(|upload| {
            let (at, rule) = rules.abortion(key, upload.initiated, calendar)?;
            Some(LifecycleAction { at, rule: rule.to_owned(), kind: ActionKind::Abort(upload.id) })
        });
        Ok(actions.collect())
    }
}
