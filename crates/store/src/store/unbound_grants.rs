//! Ends the shares and links that their file or folder does not list. Nobody could see or revoke them, and they would apply to
//! whatever has their name.
//!
//! Earlier releases left the members of a team folder behind when S3 deleted its bucket. A database that is restored to another time
//! than the first one has other lists than that has shares and links.

use std::collections::BTreeSet;

use futures_util::StreamExt as _;
use futures_util::TryStreamExt as _;
use futures_util::stream;

use super::Error;
use super::sharing::SharedPaths;
use crate::meta::RowKey;
use crate::meta::Stored;
use crate::meta::Transaction;
use crate::meta::keys::SystemRow;
use crate::meta::keys::files;
use crate::meta::keys::identity;
use crate::meta::keys::suspended::is_suspended;
use crate::meta::records::FileShare;
use crate::meta::records::Record;
use crate::meta::records::ShareLink;
use crate::meta::records::SharedPath;

/// Rows that are read at once.
const PAGE: usize = 1000;

/// Rows that are checked at the same time.
const PARALLEL: usize = 32;

/// A share or a link.
trait PathGrant: Record {
    /// Returns the name of the bucket, and the key.
    fn path(&self) -> (&str, &str);

    /// Returns the rows to delete, unless the list of its path has the grant.
    fn unless_listed(&self, row: &RowKey, list: &SharedPath) -> Vec<RowKey>;
}

impl PathGrant for FileShare {
    fn path(&self) -> (&str, &str) {
        (&self.bucket, &self.key)
    }

    fn unless_listed(&self, row: &RowKey, list: &SharedPath) -> Vec<RowKey> {
        let is_listed = list.shares.iter().any(|id| files::share_in(row) == Some(id));
        Vec::from_iter((!is_listed).then(|| row.clone()))
    }
}

impl PathGrant for ShareLink {
    fn path(&self) -> (&str, &str) {
        (&self.bucket, &self.key)
    }

    fn unless_listed(&self, row: &RowKey, list: &SharedPath) -> Vec<RowKey> {
        let id = identity::id_in(row);
        if list.links.contains(&id) { Vec::new() } else { self.rows(&id).into_iter().collect() }
    }
}

impl SharedPaths<'_> {
    /// Ends the shares that are not listed. Returns their number.
    pub(crate) async fn end_unbound_shares(self) -> Result<u64, Error> {
        self.end_unlisted::<FileShare>(SystemRow::Share.row()).await
    }

    /// Ends all shares and links that are not listed. Returns their number.
    pub(super) async fn end_unbound_grants(self) -> Result<u64, Error> {
        // A standby gets the right rows with its next comparison.
        if !self.store.role().current().await?.is_primary() {
            return Ok(0);
        }
        let shares = self.end_unbound_shares().await?;
        Ok(shares + self.end_unlisted::<ShareLink>(identity::all_of(identity::Kind::ShareLink)).await?)
    }

    /// Returns the shares in these buckets that are not suspended.
    pub(crate) async fn shares_in(self, buckets: &BTreeSet<&str>) -> Result<Vec<FileShare>, Error> {
        Ok(self
            .grants_in(SystemRow::Share.row(), buckets)
            .await?
            .into_iter()
            .map(|(_, share): (_, FileShare)| share)
            .filter(|share| !is_suspended(&share.key))
            .collect())
    }

    /// Ends the shares and links of buckets whose lists are lost. It needs only the first database.
    pub(crate) async fn end_grants_in(self, buckets: &BTreeSet<&str>) -> Result<(), Error> {
        let shares = self.grants_in::<FileShare>(SystemRow::Share.row(), buckets).await?;
        let links = self.grants_in::<ShareLink>(identity::all_of(identity::Kind::ShareLink), buckets).await?;
        let links = links.iter().map(|(row, link)| link.unless_listed(row, &SharedPath::default()));
        for rows in shares.into_iter().map(|(row, _)| vec![row]).chain(links) {
            let mut transaction = Transaction::new();
            rows.into_iter().for_each(|row| transaction.delete(row));
            self.store.try_commit(transaction).await?;
        }
        Ok(())
    }

    async fn grants_in<G: PathGrant>(
        self,
        prefix: RowKey,
        buckets: &BTreeSet<&str>,
    ) -> Result<Vec<(RowKey, G)>, Error> {
        let (mut grants, mut after) = (Vec::new(), None);
        loop {
            let rows = self.store.metadata.scan::<G>(prefix.clone(), after, PAGE).await?;
            after = rows.get(PAGE - 1).map(|(row, _)| row.clone());
            grants.extend(
                rows.into_iter()
                    .map(|(row, grant)| (row, grant.record))
                    .filter(|(_, grant)| buckets.contains(grant.path().0)),
            );
            if after.is_none() {
                return Ok(grants);
            }
        }
    }

    async fn end_unlisted<G: PathGrant>(self, prefix: RowKey) -> Result<u64, Error> {
        let (mut ended, mut after) = (0, None);
        loop {
            let rows = self.store.metadata.scan::<G>(prefix.clone(), after, PAGE).await?;
            let checked = stream::iter(&rows)
                .map(|(row, grant)| self.end_if_unlisted(row, grant))
                .buffer_unordered(PARALLEL);
            ended = checked.try_fold(ended, async |sum, has_ended| Ok(sum + u64::from(has_ended))).await?;
            after = rows.get(PAGE - 1).map(|(row, _)| row.clone());
            if after.is_none() {
                return Ok(ended);
            }
        }
    }

    /// Returns whether the grant was ended. A conflict means that a request has changed it, and its list with it.
    async fn end_if_unlisted(self, row: &RowKey, grant: &Stored<impl PathGrant>) -> Result<bool, Error> {
        let ((bucket, key), mut transaction) = (grant.record.path(), Transaction::new());
        let mut list = SharedPath::default();
        if let Some(bucket) = self.store.buckets().get_by_name(bucket).await? {
            let path = files::shared_path(bucket.record.id, key);
            let found = self.store.metadata.get::<SharedPath>(&path).await?;
            transaction.expect_unchanged(path, found.as_ref().map(|found| found.revision));
            list = found.map_or(list, |found| found.record);
        }
        let rows = grant.record.unless_listed(row, &list);
        if rows.is_empty() {
            return Ok(false);
        }
        transaction.expect_unchanged(row.clone(), Some(grant.revision));
        rows.into_iter().for_each(|row| transaction.delete(row));
        self.store.try_commit(transaction).await
    }
}

#[cfg(test)]
#[path = "unbound_grants_tests.rs"]
mod tests;
