//! Moves a deployment from the volumes of this machine to shared engines, while clients use it.
//!
//! ```text
//!   compare ─▶ compare again ─▶ few changes are left ─▶ pause commits, send the rest ─▶ decide ─▶ open the new engines
//!      │ copies what differs, until a comparison finds nothing                              │
//!      └─ between the pages: send the rows that clients have changed                        └─ reads end here too
//! ```
//!
//! Invariants:
//! - Rows keep their bytes, revisions included. So a comparison shows what is missing, and an interrupted migration continues.
//! - A part is durable in the new store before a row there references it. Before its first byte is written, it has a reclaim row, as with every server that uses shared engines.
//! - The database has a marker until the end. Servers that find it wait.
//! - The decision is a durable row in the old metadata. Before it, the old metadata is the only truth. After it, no start uses the old metadata again, and the marker is removed, however many attempts this takes.

mod back;
mod end;
mod parts;
mod pass;
mod slowdown;

use std::sync::Arc;

use crate::meta;
use crate::meta::ColumnFamily;
use crate::meta::CommitError;
use crate::meta::Expect;
use crate::meta::MetadataStore;
use crate::meta::SqlMetadataStore;
use crate::meta::Transaction;
use crate::meta::deployment_of;
use crate::meta::keys;
use crate::meta::keys::SystemRow;
use crate::meta::records::Cursor;
use crate::meta::records::Empty;
use crate::store::Error;
use crate::store::RemoteStorage;
use crate::store::Store;
use crate::store::binding::BoundTarget;
use crate::store::binding::RETIRED;
use crate::store::remote::RemotePartFiles;

pub use crate::store::binding::is_incoming;
pub use back::CopiedBack;
pub use pass::Migration;
pub use pass::MigrationProgress;

/// The row that the new metadata has until the migration has ended.
const INCOMING: SystemRow = SystemRow::Incoming;

/// The row in the old metadata that contains the decision.
const MOVING: SystemRow = SystemRow::Moving;

/// The row in the old metadata after the new engines were opened.
const MOVED: SystemRow = SystemRow::Moved;

/// Engines that a deployment moves to.
pub struct MigrationTarget {
    /// Names of the engines for messages, without secrets.
    pub name: String,
    /// The database.
    pub metadata: SqlMetadataStore,
    /// The part store.
    pub parts: Arc<dyn RemoteStorage>,
}

/// Reason why a migration cannot begin.
#[derive(Debug, thiserror::Error)]
pub enum MigrationError {
    /// The data cannot move to these engines.
    #[error("{0}")]
    Refused(String),
    /// An engine does not answer.
    #[error(transparent)]
    Store(#[from] Error),
}

impl From<meta::Error> for MigrationError {
    fn from(error: meta::Error) -> Self {
        Self::Store(error.into())
    }
}

/// End of an earlier migration, as the old metadata describes it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Moved {
    /// Names of the new engines.
    pub to: String,
    /// `false` if the new engines may wait for the last step.
    pub is_complete: bool,
}

/// Returns where this metadata has moved, if it has.
///
/// # Errors
/// The metadata cannot be read.
pub fn moved(metadata: &MetadataStore) -> Result<Option<Moved>, meta::Error> {
    for (name, is_complete) in [(MOVED, true), (MOVING, false)] {
        if let Some(row) = metadata.get_closed::<Cursor>(&name.row())? {
            let to = String::from_utf8_lossy(&row.record.position).into_owned();
            return Ok(Some(Moved { to, is_complete }));
        }
    }
    Ok(None)
}

/// Returns whether metadata on volumes is an unfinished copy of shared engines.
///
/// # Errors
/// The metadata cannot be read.
pub fn is_unfinished(metadata: &MetadataStore) -> Result<bool, meta::Error> {
    Ok(metadata.get_closed::<Cursor>(&INCOMING.row())?.is_some())
}

/// Returns whether a migration to a database has ended. A database that was emptied in the meantime waits for another one.
///
/// # Errors
/// The database does not answer.
pub async fn has_ended(metadata: &SqlMetadataStore) -> Result<bool, meta::Error> {
    let is_bound = metadata.get::<Cursor>(&SystemRow::Deployment.row()).await?.is_some();
    Ok(is_bound && !is_incoming(metadata).await?)
}

fn refused<T>(reason: impl Into<String>) -> Result<T, MigrationError> {
    Err(MigrationError::Refused(reason.into()))
}

impl Store {
    /// Checks the engines and binds them to this deployment. The job `migrate` then copies the data.
    ///
    /// # Errors
    /// The data cannot move there, or an engine does not answer.
    pub async fn migrate(&self, target: MigrationTarget) -> Result<(), MigrationError> {
        let Some(local) = self.metadata.local() else {
            return refused("the data of this server is in shared engines already");
        };
        if self.archive.is_some() {
            return refused(
                "an archive needs volumes; retrieve the archived objects and remove the archive first",
            );
        }
        let moved = moved(local.store())?;
        if let Some(Moved { to, is_complete: true }) = moved {
            return refused(format!("this deployment has moved to {to}"));
        }
        let row = local.store().get_closed::<Cursor>(&SystemRow::Deployment.row())?;
        let Some(deployment) = row.map(|row| row.record.position) else {
            return refused("the deployment has no id");
        };
        let MigrationTarget { name, metadata, parts } = target;
        if let Some(Moved { to, .. }) = &moved
            && *to != name
        {
            return refused(format!(
                "this deployment is moving to {to}; name these engines to finish the last step"
            ));
        }
        if metadata.is_retired().await? {
            return refused(RETIRED);
        }
        let parts = RemotePartFiles::new(parts, Arc::clone(&self.metrics), &self.settings)?;
        let bound = parts.deployment().await?;
        if bound.as_ref().is_some_and(|bound| *bound != deployment) {
            return refused(
                "the part store belongs to another deployment; use an empty bucket, prefix or pool",
            );
        }
        bind_database(&metadata, (&deployment, &name), moved.is_some()).await?;
        let references = keys::all(ColumnFamily::BlobRef);
        if bound.is_none()
            && (moved.is_some() || !metadata.scan::<Empty>(references, None, 1).await?.is_empty())
        {
            return refused(
                "the part store is empty, but the database refers to its parts; empty the database as well, and begin again",
            );
        }
        if bound.is_none() {
            parts.bind(deployment).await?;
        }
        *self.site.migration_target.lock() = Some(BoundTarget { name, metadata, parts });
        Ok(())
    }
}

/// Binds an empty database to this deployment, and marks it as incomplete.
async fn bind_database(
    metadata: &SqlMetadataStore,
    (deployment, name): (&[u8], &str),
    is_decided: bool,
) -> Result<(), MigrationError> {
    let key = SystemRow::Deployment.row();
    loop {
        match metadata.get::<Cursor>(&key).await? {
            Some(row) if deployment_of(&row.record.position) != deployment => {
                return refused("the database belongs to another deployment; use an empty one");
            }
            Some(_) if is_decided => return Ok(()),
            Some(_) => {
                let begun = metadata.get::<Cursor>(&INCOMING.row()).await?.map(|row| row.record.position);
                // With another part store, the parts of the rows that are there would be missing.
                if let Some(begun) = begun {
                    return match begun == name.as_bytes() {
                        true => Ok(()),
                        false => refused(format!(
                            "the database has a part of a copy to {}; name the same engines, or use an empty database",
                            String::from_utf8_lossy(&begun)
                        )),
                    };
                }
                return refused("the database has a complete copy of this deployment, which servers may use");
            }
            None if is_decided => {
                return refused(
                    "the data of this deployment is no longer in the database; restore the database",
                );
            }
            None => {}
        }
        let mut transaction = Transaction::new();
        transaction.expect(Expect::Absent(key.clone()));
        transaction.put(key.clone(), &Cursor { position: deployment.to_vec() });
        transaction.put(INCOMING.row(), &Cursor { position: name.as_bytes().to_vec() });
        match metadata.commit(transaction).await {
            Ok(_) => return Ok(()),
            // A server was started on the database at the same time.
            Err(CommitError::Conflict { .. }) => {}
            Err(error) => return Err(Error::unavailable(error.to_string()).into()),
        }
    }
}

#[cfg(test)]
mod tests;
