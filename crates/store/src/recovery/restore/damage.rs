//! Finds the versions of a restore whose content is known to be lost. They return, because a rescue may still repair them, but none may
//! replace or hide the current object.

use crate::meta::records;
use crate::s3::versioning::Versioning;
use crate::store::Error;
use crate::store::Object;
use crate::store::Store;
use crate::store::trash::undo::RestoreAction;

/// The lost content among the actions for one key.
#[derive(Default, Clone, Copy)]
pub(super) struct LostContent {
    pub(super) versions: u64,
    /// Index of the action that would give a lost version the place of the current object.
    pub(super) refused: Option<usize>,
}

impl LostContent {
    /// Examines the actions for a key that has the versions `now`.
    pub(super) async fn of(
        store: &Store,
        actions: &[RestoreAction],
        now: &[Object],
        versioning: Versioning,
    ) -> Result<Self, Error> {
        let position = |version: &records::Object| version.head.version.position();
        let latest = now.iter().map(|it| &it.record).max_by_key(|it| position(it));
        let current = latest.filter(|latest| !latest.head.is_delete_marker);
        // Versions return oldest first, and a copy or a deletion comes last.
        let last = actions.iter().rposition(|action| !matches!(action, RestoreAction::Update(_)));
        let (mut lost, mut rows) = (Self::default(), Vec::new());
        for (index, action) in actions.iter().enumerate() {
            let (RestoreAction::PutBack(past) | RestoreAction::Copy(past)) = action else { continue };
            if Box::pin(store.trash().has_lost_content(&past.source.record)).await? {
                let is_on_top = |current| {
                    matches!(action, RestoreAction::Copy(_))
                        || versioning == Versioning::Never
                        || position(&past.record) >= position(current)
                };
                lost.refused = last.filter(|last| *last == index && current.is_some_and(is_on_top));
                rows.extend((!rows.contains(&&past.source.row)).then_some(&past.source.row));
            }
        }
        lost.versions = rows.len() as u64;
        if rows.is_empty() && matches!(actions.last(), Some(RestoreAction::RemoveMarker(_))) {
            let hidden = now.iter().map(|it| &it.record).filter(|it| !it.head.is_delete_marker);
            if let Some(uncovered) = hidden.max_by_key(|it| position(it)) {
                lost.versions = Box::pin(store.trash().has_lost_content(uncovered)).await?.into();
            }
        }
        Ok(lost)
    }
}
