//! Makes sure that a database and a part store belong to each other, before a server or a command uses them.

use std::time::Duration;

use super::Error;
use super::RemotePartFiles;
use super::Store;
use super::databases::SharedEngineCalls;
use super::engines::MetadataEngine;
use super::engines::PartEngine;
use super::servers;
use crate::meta::ColumnFamily;
use crate::meta::Garbage;
use crate::meta::SqlMetadataStore;
use crate::meta::deployment_of;
use crate::meta::keys;
use crate::meta::keys::SystemRow;
use crate::meta::records::Cursor;
use crate::meta::records::Empty;

/// References whose parts can identify a part store that has lost its object `deployment`. It may have lost many of them too.
const SAMPLED_REFERENCES: usize = 256;

const OTHER_DEPLOYMENT: &str = "the database and the part store belong to different deployments";

const EMPTY_DATABASE: &str =
    "the database is empty, but the part store belongs to a deployment: is this the right database?";

/// Message about a database whose data has moved to volumes.
pub(crate) const RETIRED: &str = "the data of this database has moved to volumes; delete the schema holdall_moved to use the \
                                  database for another deployment";

/// Message about volumes that a migration has not filled completely.
pub const UNFINISHED_COPY: &str =
    "these volumes have an unfinished copy of a deployment; run `holdall migrate --to-volumes` again";

/// Engines that a migration fills, and that are bound to the deployment.
pub(crate) struct BoundTarget {
    pub(crate) name: String,
    pub(crate) metadata: SqlMetadataStore,
    pub(crate) parts: RemotePartFiles,
}

/// Returns whether a database waits for the end of a migration.
///
/// # Errors
/// The database does not answer.
pub async fn is_incoming(metadata: &SqlMetadataStore) -> Result<bool, crate::meta::Error> {
    Ok(metadata.get::<Cursor>(&SystemRow::Incoming.row()).await?.is_some())
}

/// Returns the reason why the rows of a database are incomplete, if a migration or a restore still fills it.
async fn unfinished_arrival(database: &SqlMetadataStore) -> Result<Option<String>, crate::meta::Error> {
    if is_incoming(database).await? {
        return Ok(Some("a migration to this database has not finished".to_owned()));
    }
    let restore = database.get::<Cursor>(&keys::recovery::unfinished_restore()).await?;
    Ok(restore.map(|row| unfinished_restore(&String::from_utf8_lossy(&row.record.position))))
}

/// Returns the message about storage that has only a part of the backup `id`.
pub fn unfinished_restore(id: &str) -> String {
    format!("the restore of the backup {id} has not finished; run `holdall backup restore` again")
}

/// Returns the reason why a server would refuse a database and the part store of the same deployment, which has this URL.
pub(crate) async fn refusal_of_servers(
    database: &SqlMetadataStore,
    (parts, url): (&RemotePartFiles, &str),
) -> Result<Option<String>, crate::meta::Error> {
    match unfinished_arrival(database).await? {
        None => database.mismatch(parts.mark_object(url)).await,
        reason => Ok(reason),
    }
}

impl Store {
    /// Checks that the part store belongs to the database, and binds new ones to each other. Otherwise, a server with the
    /// wrong part store would write parts that the other servers do not find, and a server with a copy of the database would
    /// delete parts of the original.
    ///
    /// # Errors
    /// They do not belong to each other, or one of them does not answer.
    pub async fn check_shared_engines(&self) -> Result<(), Error> {
        self.engines().bind_engines("the part store").await
    }
}

impl<'a> SharedEngineCalls<'a> {
    /// Returns the first database and the part store of shared mode.
    pub fn shared_engines(self) -> Option<(&'a SqlMetadataStore, &'a RemotePartFiles)> {
        match (&self.store.metadata, self.store.parts.as_ref()) {
            (MetadataEngine::Shared(database), PartEngine::Remote(parts)) => Some((database.first(), parts)),
            _ => None,
        }
    }

    /// Does the same for a part store with this URL.
    pub async fn bind_engines(self, url: &str) -> Result<(), Error> {
        let Some((database, parts)) = self.shared_engines() else { return Ok(()) };
        if database.is_retired().await? {
            return Err(Error::unavailable(RETIRED));
        }
        let deployment = loop {
            if let Some(deployment) = self.deployment_id().await? {
                break deployment;
            }
            // Another new server may have written both since the first read.
            if parts.deployment().await?.is_some() && self.deployment_id().await?.is_none() {
                return Err(Error::unavailable(EMPTY_DATABASE));
            }
            // After a conflict, another new server has written the row.
            let row = Cursor { position: self.store.random_bytes().to_vec() };
            self.store.replace_row(SystemRow::Deployment.row(), None, &row).await?;
        };
        // The row of the deployment and the marker of a migration are written together.
        if is_incoming(database).await? {
            return Err(Error::unavailable(
                "a migration to this database has just begun; start the server again",
            ));
        }
        // Read before the part store, because another new server writes it after the part store.
        let note = SystemRow::PartStore.row();
        let has_part_store = self.store.metadata.get::<Empty>(&note).await?.is_some();
        let has_parts = !database.scan::<Empty>(keys::all(ColumnFamily::BlobRef), None, 1).await?.is_empty();
        match parts.deployment().await? {
            Some(bound) if bound == deployment => {}
            Some(_) => return Err(Error::unavailable(OTHER_DEPLOYMENT)),
            None if has_part_store || has_parts => {
                return Err(Error::unavailable(
                    "the part store is empty, but the database has another one: is this the right part store? If it has only \
                     lost its object `deployment`, run `holdall engines adopt`",
                ));
            }
            None => parts.bind(deployment).await?,
        }
        database.bind(parts.mark_object(url), has_parts, || servers::is_any_running(database)).await?;
        if let Some(databases) = self.databases() {
            databases.bind(parts.further_marks(url)).await?;
        }
        if has_part_store { Ok(()) } else { self.store.put_row(note, &Empty).await }
    }

    /// Checks only that the engines have data of the same deployment, which is enough to read. Returns the reason why a server
    /// would refuse them.
    pub async fn inspect_engines(self, url: &str) -> Result<Option<String>, Error> {
        let Some((database, parts)) = self.shared_engines() else { return Ok(None) };
        if database.is_retired().await? {
            return Err(Error::unavailable(RETIRED));
        }
        let own = if database.has_tables() { self.deployment_id().await? } else { None };
        match (own, parts.deployment().await?) {
            (None, None) => return Ok(None),
            (None, Some(_)) => return Err(Error::unavailable(EMPTY_DATABASE)),
            (Some(own), Some(bound)) if own != bound => return Err(Error::unavailable(OTHER_DEPLOYMENT)),
            (Some(_), Some(_)) => {}
            (Some(_), None) => {
                // Without its mark, only a part shows that this is the part store of the deployment.
                if self.lacks_sampled_parts().await? {
                    return Err(Error::unavailable(
                        "the part store lacks the parts of this database: is this the right part store?",
                    ));
                }
            }
        }
        match (refusal_of_servers(database, (parts, url)).await?, self.several_databases()) {
            (None, Some(databases)) => Ok(databases.further_mismatch(&parts.further_marks(url)).await?),
            (mismatch, _) => Ok(mismatch),
        }
    }

    /// Returns whether a migration or a restore still fills the database.
    pub async fn is_unfinished(self) -> Result<bool, Error> {
        let Some((database, _)) = self.shared_engines() else { return Ok(false) };
        Ok(database.has_tables() && unfinished_arrival(database).await?.is_some())
    }

    /// Returns whether the database has a deployment.
    pub async fn has_deployment(self) -> Result<bool, Error> {
        let has_tables = self.shared_engines().is_none_or(|(database, _)| database.has_tables());
        Ok(has_tables && self.deployment_id().await?.is_some())
    }

    /// Makes the engines belong to each other, although a server would refuse them. No part is deleted during `hold`,
    /// which has a default. Returns a sentence for each bucket about which several databases disagreed.
    pub async fn adopt_engines(self, url: &str, hold: Option<Duration>) -> Result<Vec<String>, Error> {
        let (Some((database, parts)), Some(databases)) = (self.shared_engines(), self.databases()) else {
            return Ok(Vec::new());
        };
        self.inspect_engines(url).await?;
        if let Some(reason) = unfinished_arrival(database).await? {
            return Err(Error::unavailable(reason));
        }
        let mut reconciled = Vec::new();
        if !databases.is_single() {
            databases.resolve().await?;
            databases.check_same_map().await?;
            reconciled = self.reconcile_buckets(databases).await?;
        }
        // The copies of a move would look like rows without their objects.
        if databases.unfinished_move().is_none()
            && let Some(example) = self.store.maintenance().check_rows(1).await?.examples.first()
        {
            return Err(Error::unavailable(format!(
                "the database is incomplete, as after an interrupted restore: {example}. Restore it again"
            )));
        }
        if !databases.is_single() {
            // The fencing tokens of backups are in the first database, and do not show that another one has gone back in time.
            self.store.begin_backup_branch().await?;
            let ended = self.store.sharing().end_unbound_grants().await?;
            reconciled.extend((ended > 0).then(|| {
                format!(
                    "shares and links that the database of their bucket does not know were revoked: {ended}"
                )
            }));
        }
        // The hold of the first database begins before servers accept any other.
        database.adopt(parts.mark_object(url), hold).await?;
        databases.adopt_further(&parts.further_marks(url)).await?;
        Ok(reconciled)
    }

    /// Keeps all parts for this time from now on. The engines must belong to each other.
    pub async fn hold_parts(self, url: &str, time: Duration) -> Result<(), Error> {
        let Some((database, _)) = self.shared_engines() else { return Ok(()) };
        self.bind_engines(url).await?;
        Ok(database.hold(time).await?)
    }

    /// Returns whether parts may be deleted now. On volumes, they always may.
    pub(super) async fn may_delete(self, garbage: Garbage) -> Result<bool, Error> {
        match self.databases() {
            Some(databases) => Ok(databases.may_delete(garbage).await?),
            None => Ok(true),
        }
    }

    pub(crate) async fn deployment_id(self) -> Result<Option<Vec<u8>>, Error> {
        let row = self.store.metadata.get::<Cursor>(&SystemRow::Deployment.row()).await?;
        Ok(row.map(|row| deployment_of(&row.record.position).to_vec()))
    }

    /// Returns whether there are references, and the part store has none of the first ones. Ids are random, and so is this sample.
    async fn lacks_sampled_parts(self) -> Result<bool, Error> {
        let Some((_, parts)) = self.shared_engines() else { return Ok(false) };
        let blobs = self.store.maintenance().referenced_blob_page(None, SAMPLED_REFERENCES).await?;
        for blob in &blobs {
            match parts.open(*blob).await {
                Ok(None) => {}
                Ok(Some(_)) | Err(Error::Damaged { .. }) => return Ok(false),
                Err(error) => return Err(error),
            }
        }
        Ok(!blobs.is_empty())
    }
}
