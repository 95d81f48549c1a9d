//! The catalogue of rows. Each kind is declared once, with all that other code must know of it, and no column has a default.
//!
//! The tables are in `data` for buckets, objects and queues, in [`super::identity`], and in `system`. From them derive the selection of
//! rows for a migration, a backup and a standby, the steps after their arrival, the database of a row, the invalidation of caches,
//! the deletion of an account, the loss of the master key, `holdall check`, `holdall export`, and a table in `docs/internals/format.md`.

mod data;
mod system;

use super::ColumnFamily;
use super::RowKey;
use super::identity;
use crate::meta::Error;
use crate::meta::Row;

pub use data::DataRow;
pub use system::SystemRow;

/// The owner of a row. It decides its database, and when it is deleted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RowOwner {
    /// The deployment. The row is in the first database.
    Deployment,
    /// The account whose id is in the key. The row is in the first database, and is deleted with the account.
    Account,
    /// The bucket whose id follows the beginning of the key. The row is in its database, and moves with it.
    Bucket,
    /// A version or an upload. The row is in the database of its bucket, and is deleted with it.
    Object,
    /// A job. The row stays in the database that it was written to.
    Job,
    /// Each database has such rows of its own, which never move.
    EachDatabase,
}

/// The cached values that a change of a row invalidates.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DependentCache {
    Nothing,
    Callers,
    Buckets,
}

/// A kind of copy of a deployment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CopyKind {
    Migration,
    Backup,
    Standby,
}

/// The fate of a row in a copy of the deployment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RowFate {
    /// The copy gets the row.
    Copied,
    /// The copy gets the row, but also writes or expires such rows itself.
    Merged,
    /// The copy derives the row from others.
    Rebuilt,
    /// The row stays behind.
    Local,
}

/// The fate of a row when an operator gives up a lost master key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AfterKeyLoss {
    Stays,
    /// The row is useless without the key.
    Goes,
    /// Some of these rows, or some of their fields, need the key.
    Varies,
}

/// The treatment of a row by `holdall export`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum InExport {
    /// It becomes part of the setup file. The export names the fields that the file cannot have.
    Setup,
    /// It is left out, and counted under this description.
    Named(&'static str),
    /// It is data, or state of the server.
    No,
}

/// The declaration of a kind of row.
#[derive(Debug, Clone, Copy)]
pub struct RowKind {
    /// The name in `docs/internals/format.md`. For a system row it is the whole key, or its beginning if that ends with a slash; `*` stands
    /// for the id of an account.
    pub key: &'static str,
    pub owner: RowOwner,
    pub invalidates: DependentCache,
    /// In the order of [`CopyKind`].
    pub fates: [RowFate; 3],
    pub after_key_loss: AfterKeyLoss,
    pub in_export: InExport,
    /// The kinds without which a copy of the row would not behave like its original.
    pub needs: &'static [&'static str],
    /// Checks that a row has a record of this kind.
    pub verify: fn(&Row) -> Result<(), Error>,
}

/// Builds a [`RowKind`] from the columns of a table.
macro_rules! row_kind {
    ($key:expr, $record:ident $owner:ident $cache:ident $migration:ident $backup:ident $standby:ident $loss:ident $export:ident $(($what:literal))? [$($needs:literal)*]) => {{
        use $crate::meta::keys::catalogue as c;
        c::RowKind {
            key: $key,
            owner: c::RowOwner::$owner,
            invalidates: c::DependentCache::$cache,
            fates: [c::RowFate::$migration, c::RowFate::$backup, c::RowFate::$standby],
            after_key_loss: c::AfterKeyLoss::$loss,
            in_export: c::InExport::$export$(($what))?,
            needs: &[$($needs),*],
            verify: |row| row.decode::<$crate::meta::records::$record>().map(drop),
        }
    }};
}

pub(super) use row_kind;

impl RowKind {
    /// Returns the kind of a row, or `None` if this release writes no such key.
    pub fn of(row: &RowKey) -> Option<&'static Self> {
        match row.family {
            ColumnFamily::System => SystemRow::of(row).map(SystemRow::kind),
            ColumnFamily::Identity => identity::kind(&row.bytes).map(identity::Kind::declaration),
            _ => DataRow::of(row).map(DataRow::kind),
        }
    }

    /// Returns all kinds.
    pub fn all() -> impl Iterator<Item = &'static Self> {
        let identities = identity::Kind::ALL.iter().map(|kind| kind.declaration());
        DataRow::all().map(DataRow::kind).chain(identities).chain(SystemRow::all().map(SystemRow::kind))
    }

    /// Returns the fate of such rows in a kind of copy.
    pub const fn fate(&self, copy: CopyKind) -> RowFate {
        self.fates[copy as usize]
    }
}

impl CopyKind {
    /// Returns whether this copy gets a row.
    pub fn selects(self, row: &RowKey) -> bool {
        is_declared(row, |kind| matches!(kind.fate(self), RowFate::Copied | RowFate::Merged))
    }
}

/// Returns the prefix and the description of each kind that an export leaves out and names.
pub fn named_by_export() -> impl Iterator<Item = (RowKey, &'static str)> {
    let identities = identity::Kind::ALL
        .iter()
        .map(|kind| (RowKey::from_parts(ColumnFamily::Identity, vec![*kind as u8]), kind.declaration()));
    identities.chain(SystemRow::all().map(|row| (row.row(), row.kind()))).filter_map(|(prefix, kind)| {
        match kind.in_export {
            InExport::Named(what) => Some((prefix, what)),
            InExport::Setup | InExport::No => None,
        }
    })
}

/// Returns whether the declaration of a row meets a condition.
pub fn is_declared(row: &RowKey, holds: impl Fn(&RowKind) -> bool) -> bool {
    RowKind::of(row).is_some_and(holds)
}

#[cfg(test)]
mod tests;
