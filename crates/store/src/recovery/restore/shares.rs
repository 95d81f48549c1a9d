//! Keeps a restore from giving people files that were never shared with them.
//!
//! Links and shares belong to a name. If another file or folder had that name at the time of the restore, it comes back under them.

use super::Restores;
use super::keys::RestoreScope;
use crate::store::Error;
use crate::store::sharing::is_folder;

/// Number of paths that a note names.
const NAMED: usize = 10;

/// The shared paths that a restore concerns.
#[derive(Debug, Default)]
pub(super) struct RestoredShares {
    /// Their names belonged to other files or folders at that time, or to none.
    pub(super) ending: Vec<String>,
    staying: Vec<String>,
}

impl RestoredShares {
    /// Returns the sentences for the administrator.
    pub(super) fn notes(&self) -> impl Iterator<Item = String> {
        let note = |(paths, effect): (&Vec<String>, &str)| {
            let named: Vec<_> = paths.iter().take(NAMED).map(|path| format!("{path:?}")).collect();
            let more = if paths.len() > NAMED {
                format!(" and {} more", paths.len() - NAMED)
            } else {
                String::new()
            };
            (!paths.is_empty())
                .then(|| format!("the links and shares of {}{more} {effect}", named.join(", ")))
        };
        let ending = (&self.ending, "end for good, because these were renamed or replaced since then");
        [ending, (&self.staying, "show the content of that time, or end if there was none")]
            .into_iter()
            .filter_map(note)
    }
}

impl Restores<'_> {
    /// Finds the links and shares inside the prefix of a restore, and those of the folders above it.
    pub(super) async fn shares_in(self, scope: &RestoreScope) -> Result<RestoredShares, Error> {
        let (bucket, mut shares) = (scope.target.record.id, RestoredShares::default());
        let is_concerned =
            |key: &String| key.starts_with(&scope.prefix) || is_folder(key) && scope.prefix.starts_with(key);
        // The empty key has the members of a team folder.
        for key in self
            .store
            .sharing()
            .keys(bucket, "")
            .await?
            .into_iter()
            .filter(|key| !key.is_empty())
            .filter(is_concerned)
        {
            match bucket != scope.source
                || self.store.trash().has_changed_hands(bucket, &key, scope.to).await?
            {
                true => shares.ending.push(key),
                false => shares.staying.push(key),
            }
        }
        Ok(shares)
    }
}
