//! The kinds of rows of buckets, objects, uploads and queues.

use super::RowKind;
use super::row_kind;
use crate::base::BucketId;
use crate::meta::keys::ColumnFamily;
use crate::meta::keys::DISCARD;
use crate::meta::keys::ENDED;
use crate::meta::keys::EVENT;
use crate::meta::keys::MOVE;
use crate::meta::keys::OPEN;
use crate::meta::keys::QUEUED_EVENT;
use crate::meta::keys::RECLAIM;
use crate::meta::keys::REPAIR;
use crate::meta::keys::RowKey;
use crate::meta::keys::trash::BY_TIME;
use crate::meta::keys::trash::ENTRY;

macro_rules! data_rows {
    ($($kind:ident $name:literal $family:ident $prefix:expr, $record:ident $($column:ident)* $(($what:literal))? [$($needs:literal)*];)*) => {
        /// A kind of row outside the column families `identity` and `system`.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub enum DataRow { $(#[doc = $name] $kind,)* }

        const KINDS: &[(DataRow, ColumnFamily, &[u8], RowKind)] =
            &[$((DataRow::$kind, ColumnFamily::$family, &$prefix, row_kind!($name, $record $($column)* $(($what))? [$($needs)*])),)*];
    };
}

data_rows! {
    // kind         name               family  key begins      record            owner      cache   migration, backup, standby, key loss, export, needs
    Current         "current"          Current [],             Object            Bucket     Nothing Copied Copied Copied  Varies No
        ["bucket" "usage" "inline" "blobref" "charge/" "due" "outbox:event" "outbox:archive"];
    // An inline body has a checksum in place of a record.
    Inline          "inline"           Inline  [],             Empty             Object     Nothing Copied Copied Rebuilt Varies No    [];
    Reference       "blobref"          BlobRef [],             Empty             Object     Nothing Copied Copied Rebuilt Varies No    [];
    TrashEntry      "version:trash"    Version ENTRY,          Object            Bucket     Nothing Copied Copied Merged  Varies No
        ["usage" "inline" "blobref" "outbox:trash" "trash/horizon/"];
    Version         "version"          Version [],             Object            Bucket     Nothing Copied Copied Copied  Varies No
        ["bucket" "usage" "inline" "blobref" "charge/" "due" "outbox:event" "outbox:archive"];
    TrashExpiry     "outbox:trash"     Outbox  [BY_TIME],      TrashExpiry       Bucket     Nothing Copied Copied Rebuilt Varies No    [];
    OpenUpload      "upload:open"      Upload  [OPEN],         Upload            Bucket     Nothing Copied Copied Local   Varies No    ["part" "charge/" "due"];
    EndedUpload     "upload:ended"     Upload  [ENDED],        EndedUpload       Bucket     Nothing Copied Copied Merged  Stays  No    ["current"];
    Part            "part"             Part    [],             Part              Object     Nothing Copied Copied Local   Varies No    ["inline" "blobref"];
    Counters        "usage"            Usage   [],             Usage             Bucket     Nothing Copied Copied Rebuilt Stays  Setup [];
    Bucket          "bucket"           Bucket  [],             Bucket            Deployment Buckets Copied Copied Copied  Stays  Setup ["usage" "due" "bucket-index/"];
    LifecycleTask   "due"              Due     [],             LifecycleTask     Job        Nothing Copied Copied Rebuilt Stays  No    [];
    Event           "outbox:event"     Outbox  [QUEUED_EVENT], Event             Job        Nothing Copied Copied Rebuilt Stays  No    ["sequencer"];
    OldEvent        "outbox:old-event" Outbox  [EVENT],        Event             Deployment Nothing Copied Copied Local   Stays  No    ["sequencer"];
    ArchiveTask     "outbox:archive"   Outbox  [MOVE],         ArchiveTask       Job        Nothing Copied Copied Rebuilt Stays  No    [];
    ArchiveDeletion "outbox:discard"   Outbox  [DISCARD],      ArchiveDeleteTask Job        Nothing Copied Copied Local   Stays  No    [];
    Reclaim         "outbox:reclaim"   Outbox  [RECLAIM],      ReclaimTask       Job        Nothing Copied Local  Local   Stays  No    [];
    Repair          "outbox:repair"    Outbox  [REPAIR],       RepairTask        Deployment Nothing Local  Local  Local   Stays  No    [];
}

impl DataRow {
    /// Returns all kinds.
    pub fn all() -> impl Iterator<Item = Self> {
        KINDS.iter().map(|(row, ..)| *row)
    }

    /// Returns the kind of a row, or of all rows with a prefix.
    pub fn of(row: &RowKey) -> Option<Self> {
        let matches =
            |family: ColumnFamily, prefix: &[u8]| family == row.family && row.bytes.starts_with(prefix);
        KINDS.iter().find(|(_, family, prefix, _)| matches(*family, prefix)).map(|(kind, ..)| *kind)
    }

    /// Returns the declaration.
    pub const fn kind(self) -> &'static RowKind {
        &KINDS[self as usize].3
    }

    /// Returns the number of bytes with which all keys of this kind begin.
    pub(in crate::meta) const fn prefix_length(self) -> usize {
        KINDS[self as usize].2.len()
    }

    /// Returns the prefix of the rows of a bucket, if that is their owner.
    pub(in crate::meta) fn rows_of(self, bucket: BucketId) -> RowKey {
        let (_, family, prefix, _) = KINDS[self as usize];
        RowKey::from_parts(family, [prefix, &bucket.0.to_be_bytes()].concat())
    }
}
