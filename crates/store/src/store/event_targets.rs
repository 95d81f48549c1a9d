//! Targets of event notifications that administrators have added at run time. Their URLs are sealed: `ops` has the key.

use super::Error;
use super::Store;
use crate::meta::ParsedKey;
use crate::meta::Stored;
use crate::meta::keys;
use crate::meta::records::AddedEventTarget;

/// Operations on the event targets that administrators have added.
#[derive(Clone, Copy)]
pub struct EventTargetTable<'a> {
    pub(in crate::store) store: &'a Store,
}

impl<'a> EventTargetTable<'a> {
    /// Maximum number of targets. Each has a task on every server, which looks into its queue all the time.
    pub const TARGETS_MAX: usize = 100;

    /// Returns all targets with their ids, in the order of these.
    pub async fn list(self) -> Result<Vec<(String, Stored<AddedEventTarget>)>, Error> {
        let prefix = keys::event_target("");
        let rows = self.store.metadata.scan::<AddedEventTarget>(prefix, None, Self::TARGETS_MAX).await?;
        let named = rows.into_iter().filter_map(|(key, row)| match key.parse() {
            Some(ParsedKey::System(name)) => Some((name.split_once('/')?.1.to_owned(), row)),
            _ => None,
        });
        Ok(named.collect())
    }

    /// Replaces the target that was read with this revision; `None` means that there was none. Without a new target, it is removed.
    /// Returns `false` if the row has changed since.
    pub async fn replace(
        self,
        id: &str,
        revision: Option<u64>,
        target: Option<&AddedEventTarget>,
    ) -> Result<bool, Error> {
        let key = keys::event_target(id);
        let Some(target) = target else { return self.store.delete_row(key, revision).await };
        self.store.check_room()?;
        self.store.replace_row(key, revision, target).await
    }
}
