//! Reads and writes the row of the key ring in either engine, before a store exists.

use crate::server::Error;
use crate::server::storage::runtime;
use holdall_engines::meta::CommitError;
use holdall_engines::meta::MetadataStore;
use holdall_engines::meta::ReadLevel;
use holdall_engines::meta::RowKey;
use holdall_engines::meta::SqlMetadataStore;
use holdall_engines::meta::Stored;
use holdall_engines::meta::Transaction;
use holdall_engines::meta::keys::SystemRow;
use holdall_engines::meta::records::Cursor;
use holdall_engines::meta::records::Record;

/// Metadata that contains the row of the master key.
pub(in crate::server) trait KeyRow {
    fn read<R: Record>(&self, key: &RowKey) -> Result<Option<Stored<R>>, Error>;
    /// Commits a transaction. Returns `false` after a conflict.
    fn write(&self, transaction: Transaction) -> Result<bool, Error>;
}

impl KeyRow for MetadataStore {
    fn read<R: Record>(&self, key: &RowKey) -> Result<Option<Stored<R>>, Error> {
        Ok(self.get::<R>(key, ReadLevel::Any)?.into_option())
    }

    fn write(&self, transaction: Transaction) -> Result<bool, Error> {
        is_committed(self.commit(transaction))
    }
}

impl KeyRow for SqlMetadataStore {
    fn read<R: Record>(&self, key: &RowKey) -> Result<Option<Stored<R>>, Error> {
        Ok(runtime()?.block_on(self.get::<R>(key))?)
    }

    fn write(&self, transaction: Transaction) -> Result<bool, Error> {
        is_committed(runtime()?.block_on(self.commit(transaction)))
    }
}

fn is_committed(outcome: Result<u64, CommitError>) -> Result<bool, Error> {
    match outcome {
        Ok(_) => Ok(true),
        Err(CommitError::Conflict { .. }) => Ok(false),
        Err(error) => Err(Error::Other(format!("the master key cannot be stored: {error}"))),
    }
}

/// Returns `false` if the row has changed since it was read.
pub(super) fn replace_row(
    meta: &impl KeyRow,
    old: Option<&Stored<Cursor>>,
    stored: &[u8],
) -> Result<bool, Error> {
    let (key, mut transaction) = (SystemRow::MasterKey.row(), Transaction::new());
    transaction.expect_unchanged(key.clone(), old.map(|row| row.revision));
    transaction.put(key, &Cursor { position: stored.to_vec() });
    meta.write(transaction)
}
