//! The row with the [fencing token](FencingToken) that a deployment shares with one other side.

use crate::meta::RowKey;
use crate::meta::keys::SystemRow;
use crate::meta::records::FencingToken;
use crate::store::Error;
use crate::store::Store;

/// The token for the other site or for a backup target, as it was read.
pub(super) struct Fence {
    pub(super) row: RowKey,
    revision: Option<u64>,
    pub(super) token: FencingToken,
}

impl Fence {
    /// Reads the token that the two sites share.
    pub(super) async fn of_sites(store: &Store) -> Result<Self, Error> {
        Self::of(store, "site").await
    }

    /// Reads the token for the side with this id.
    pub(super) async fn of(store: &Store, id: &str) -> Result<Self, Error> {
        let row = SystemRow::Fence.key(id);
        let (revision, token) = store.metadata.get(&row).await?.map(|row| (row.revision, row.record)).unzip();
        Ok(Self { row, revision, token: token.unwrap_or_default() })
    }

    /// Commits the token that follows `accepted`, and returns it. While the metadata accepts no commits, the state cannot change
    /// and a copy of it is needed most, so `accepted` serves again.
    pub(super) async fn advance(self, store: &Store, accepted: FencingToken) -> Result<FencingToken, Error> {
        if store.health().check_majority().is_err() {
            return Ok(accepted);
        }
        let next = accepted.next(u128::from_be_bytes(store.random_bytes()) as u64);
        self.replace(store, next).await.map(|()| next)
    }

    /// Commits another token. Fails if another server has done so since the read.
    pub(super) async fn replace(self, store: &Store, token: FencingToken) -> Result<(), Error> {
        match token == self.token || store.replace_row(self.row, self.revision, &token).await? {
            true => Ok(()),
            false => Err(Error::unavailable("the fencing token has just changed; try again")),
        }
    }
}
