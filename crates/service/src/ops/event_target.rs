//! Targets of event notifications that administrators add at run time, beside those of the settings.
//!
//! Every server reads the rows again each second (`jobs::events`). The check of notification rules reads them when it meets an
//! unknown ARN, so a new target is valid on all servers at once.

use std::sync::Arc;

use super::Error;
use super::RequestContext;
use super::Service;
use crate::config::EventTarget;
use crate::s3::error_code::ErrorCode;
use crate::store;
use crate::store::EventTargetTable;
use crate::store::Store;
use crate::store::bucket_index::BucketTerm;
use crate::store::records::AddedEventTarget;
use crate::store::records::BucketNotifications;

/// Number of buckets that are read at once.
const PAGE: usize = 1000;

/// Maximum number of buckets in an error message.
const NAMED_MAX: usize = 10;

/// Checks that there is a client for a target, without a connection. The error says what is wrong with the URL.
pub type CheckEventTarget = Box<dyn Fn(&EventTarget) -> Result<(), String> + Send + Sync>;

/// Result of [`Service::put_event_target`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PutEventTargetOutcome {
    /// There was no target with this id.
    Created,
    /// The target has another definition now.
    Updated,
    /// The target already had this definition.
    Unchanged,
}

/// A row with its definition.
struct AddedTarget {
    id: String,
    revision: u64,
    /// The error is the reason why this server cannot use the target.
    definition: Result<EventTarget, String>,
}

impl AddedTarget {
    fn arns(&self) -> Vec<String> {
        self.definition.as_ref().map(EventTarget::arns).unwrap_or_default()
    }
}

/// Returns the text that a URL is sealed for, so that it belongs to one target.
fn purpose(id: &str) -> String {
    format!("event-target/{id}")
}

impl Service {
    /// Sets the check of the URLs of new event targets.
    #[must_use]
    #[doc(hidden)]
    pub fn with_event_target_check(self, check: CheckEventTarget) -> Self {
        Self { check_event_target: check, ..self }
    }

    /// Returns the store, which has the events that targets have refused.
    #[doc(hidden)]
    pub const fn store(&self) -> &Arc<Store> {
        &self.store
    }

    /// Returns the event targets that administrators have added. An error in the list is the reason why this server cannot use one
    /// of them.
    ///
    /// # Errors
    /// The store failed.
    #[doc(hidden)]
    pub async fn event_targets_of_administrators(
        &self,
    ) -> Result<Vec<Result<EventTarget, String>>, store::Error> {
        Ok(self.read_event_targets().await?.into_iter().map(|added| added.definition).collect())
    }

    async fn read_event_targets(&self) -> Result<Vec<AddedTarget>, store::Error> {
        let rows = self.store.event_targets().list().await?;
        let open = |(id, row): (String, store::Stored<AddedEventTarget>)| {
            let url =
                self.iam.master_key().open(&row.record.url, &purpose(&id)).map_err(|error| error.to_string());
            let definition = url.and_then(|url| EventTarget::parse(&id, &String::from_utf8_lossy(&url)));
            let definition =
                definition.map_err(|reason| format!("the event target {id} cannot be used: {reason}"));
            AddedTarget { id, revision: row.revision, definition }
        };
        Ok(rows.into_iter().map(open).collect())
    }

    /// Returns the id and the URL of each target that an administrator has added. A URL that cannot be opened is `None`.
    #[doc(hidden)]
    pub async fn event_target_urls(
        &self,
    ) -> Result<Vec<(String, Option<zeroize::Zeroizing<String>>)>, store::Error> {
        let open = |id: &str, sealed: &[u8]| {
            let url = self.iam.master_key().open(sealed, &purpose(id)).ok()?;
            Some(zeroize::Zeroizing::new(String::from_utf8_lossy(&url).into_owned()))
        };
        Ok(self
            .store
            .event_targets()
            .list()
            .await?
            .into_iter()
            .map(|(id, row)| (id.clone(), open(&id, &row.record.url)))
            .collect())
    }

    /// Returns the ARNs of the event targets that the settings define.
    pub(super) fn event_target_arns(&self) -> Vec<String> {
        self.settings.event_targets.iter().flat_map(EventTarget::arns).collect()
    }

    /// Returns the setting that defines a target with this id, if there is one.
    pub(super) fn setting_of_event_target(&self, id: &str) -> Option<&str> {
        let target = self.settings.event_targets.iter().find(|target| target.id == id)?;
        Some(target.setting.as_deref().unwrap_or("the settings"))
    }

    fn defined_by_settings(&self, id: &str) -> Option<Error> {
        let setting = self.setting_of_event_target(id)?;
        let message = format!(
            "The event target {id} is defined by {setting} in the settings of the server. Change it there, and restart the server."
        );
        Some(Error::with(ErrorCode::EntityAlreadyExists, message))
    }

    /// Adds an event target, or replaces the one with this id. `force` accepts that notification rules name an ARN that the target
    /// no longer has.
    ///
    /// # Errors
    /// Id or URL are not valid, the settings define the target, another target has the same ARN, or notification rules name an ARN
    /// that would disappear.
    pub async fn put_event_target(
        &self,
        operator: &RequestContext<'_>,
        (id, url): (&str, &str),
        force: bool,
    ) -> Result<PutEventTargetOutcome, Error> {
        let invalid = |reason: String| Error::with(ErrorCode::ValidationError, reason);
        let target = EventTarget::parse(id, url).map_err(invalid)?;
        (self.check_event_target)(&target)
            .map_err(|reason| invalid(format!("the URL of the target {id} cannot be used: {reason}")))?;
        if let Some(error) = self.defined_by_settings(id) {
            return Err(error);
        }
        loop {
            let mut others = self.read_event_targets().await?;
            let current = others.iter().position(|other| other.id == id).map(|at| others.remove(at));
            self.check_arns(&target, &others)?;
            if current.as_ref().is_some_and(|current| current.definition.as_ref() == Ok(&target)) {
                return Ok(PutEventTargetOutcome::Unchanged);
            }
            if others.len() >= EventTargetTable::TARGETS_MAX {
                let message =
                    format!("There can be no more than {} event targets.", EventTargetTable::TARGETS_MAX);
                return Err(Error::with(ErrorCode::LimitExceeded, message));
            }
            if let Some(current) = current.as_ref().filter(|_| !force) {
                let (mut lost, kept) = (current.arns(), target.arns());
                lost.retain(|arn| !kept.contains(arn));
                self.check_unnamed(&lost).await?;
            }
            let url = self.iam.master_key().seal(url.as_bytes(), &purpose(id), self.entropy.as_ref());
            let (revision, row) = (current.map(|current| current.revision), AddedEventTarget { url });
            if self.store.event_targets().replace(id, revision, Some(&row)).await? {
                operator.entry("holdall:PutEventTarget", &target.arn()).changed();
                return Ok(match revision {
                    Some(_) => PutEventTargetOutcome::Updated,
                    None => PutEventTargetOutcome::Created,
                });
            }
        }
    }

    /// Removes an event target that was added. Its events wait for a day, in case it is added again. `force` accepts that
    /// notification rules still name it.
    ///
    /// # Errors
    /// There is no such target, the settings define it, or notification rules name it.
    pub async fn remove_event_target(
        &self,
        operator: &RequestContext<'_>,
        id: &str,
        force: bool,
    ) -> Result<(), Error> {
        loop {
            let added = self.read_event_targets().await?;
            let Some(target) = added.into_iter().find(|target| target.id == id) else {
                let unknown =
                    || Error::with(ErrorCode::NoSuchEntity, format!("There is no event target {id:?}."));
                return Err(self.defined_by_settings(id).unwrap_or_else(unknown));
            };
            // Rules can go on to name a target that the settings define as well.
            let (mut lost, kept) = (target.arns(), self.event_target_arns());
            let name = lost.first().cloned().unwrap_or_else(|| purpose(id));
            lost.retain(|arn| !kept.contains(arn));
            if !force {
                self.check_unnamed(&lost).await?;
            }
            if self.store.event_targets().replace(id, Some(target.revision), None).await? {
                operator.entry("holdall:DeleteEventTarget", &name).changed();
                return Ok(());
            }
        }
    }

    /// Checks that no other target has an ARN of this one.
    fn check_arns(&self, target: &EventTarget, others: &[AddedTarget]) -> Result<(), Error> {
        let added = others.iter().filter_map(|other| other.definition.as_ref().ok());
        let arns = target.arns();
        for other in self.settings.event_targets.iter().chain(added) {
            if let Some(arn) = other.arns().into_iter().find(|arn| arns.contains(arn)) {
                let message = format!("The event target {} already has the ARN {arn}.", other.id);
                return Err(Error::with(ErrorCode::EntityAlreadyExists, message));
            }
        }
        Ok(())
    }

    /// Checks that no notification rule names one of these ARNs.
    async fn check_unnamed(&self, arns: &[String]) -> Result<(), Error> {
        let (mut named, mut after) = (Vec::new(), None);
        while !arns.is_empty() && named.len() <= NAMED_MAX {
            let page =
                self.store.buckets().find(BucketTerm::Notifications, ("", after.as_deref()), PAGE).await?;
            for bucket in &page.buckets {
                let rules = bucket.configuration::<BucketNotifications>().map_err(store::Error::from)?;
                let rules = rules.iter().flat_map(|set| &set.0.rules);
                if rules.into_iter().any(|rule| arns.iter().any(|arn| *arn == rule.target())) {
                    named.push(bucket.name.clone());
                }
            }
            after = page.next;
            if after.is_none() {
                break;
            }
        }
        if named.is_empty() {
            return Ok(());
        }
        let more = if named.len() > NAMED_MAX { " and others" } else { "" };
        named.truncate(NAMED_MAX);
        let message = format!(
            "Notification rules of these buckets name {}: {}{more}. Change the rules first, or use force: their events then wait for a \
             day, and are dropped.",
            arns.join(" or "),
            named.join(", ")
        );
        Err(Error::with(ErrorCode::DeleteConflict, message))
    }
}

#[cfg(test)]
#[path = "event_target_tests.rs"]
mod tests;
