//! The catalogue of the rows in the column family `system`. Each kind is declared once, with all that other code must know of it.
//!
//! The server builds such keys only through [`SystemRow`], so a new kind does not compile without its line here. The selection of
//! rows for a migration, a backup and a standby, the database of a row, the invalidation of caches, the deletion of an account,
//! `holdall check` and a table in `docs/format.md` derive from these lines.

use std::fmt::Display;

use super::ColumnFamily;
use super::RowKey;
use crate::base::AccountId;
use crate::meta::Error;
use crate::meta::Row;
use crate::meta::records;

/// The owner of a row. It decides its database, and when it is deleted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RowOwner {
    /// The deployment. The row is in the first database.
    Deployment,
    /// The account whose id stands for the `*` in the key. The row is in the first database, and is deleted with the account.
    Account,
    /// The bucket whose id follows in the key, in 16 hexadecimal digits. The row is in its database, and moves with it.
    Bucket,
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

/// The fate of a row in a copy of the deployment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RowFate {
    /// The copy gets the row.
    Copied,
    /// The copy gets the row in addition to its own, and lets both expire itself.
    Merged,
    /// The copy derives the row from others.
    Rebuilt,
    /// The row stays behind.
    Local,
}

/// The declaration of a kind of row.
#[derive(Debug, Clone, Copy)]
pub struct RowKind {
    /// The whole key, or its beginning if that ends with a slash. `*` stands for the id of an account.
    pub key: &'static str,
    pub owner: RowOwner,
    pub invalidates: DependentCache,
    pub migration: RowFate,
    pub backup: RowFate,
    pub standby: RowFate,
}

macro_rules! system_rows {
    ($($kind:ident $key:literal $record:ident $owner:ident $cache:ident $migration:ident $backup:ident $standby:ident;)*) => {
        /// A kind of row in the column family `system`. `docs/format.md` describes the records.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub enum SystemRow { $(#[doc = $key] $kind,)* }

        const KINDS: &[(SystemRow, RowKind)] = &[$((SystemRow::$kind, RowKind {
            key: $key,
            owner: RowOwner::$owner,
            invalidates: DependentCache::$cache,
            migration: RowFate::$migration,
            backup: RowFate::$backup,
            standby: RowFate::$standby,
        }),)*];

        impl SystemRow {
            /// Checks that a row has a record of this kind.
            pub fn verify(self, row: &Row) -> Result<(), Error> {
                match self { $(Self::$kind => row.decode::<records::$record>().map(drop),)* }
            }
        }
    };
}

system_rows! {
    // kind             key                        record            owner        cache   migration, backup, standby
    // Rows of most commits come first, because a lookup goes through the list.
    Commit              "commit"                   Commit            Deployment   Nothing Local   Local   Local;
    LastChange          "changed/"                 LastChange        EachDatabase Nothing Local   Local   Local;
    Charge              "charge/"                  QuotaCharge       Bucket       Nothing Copied  Copied  Rebuilt;
    Location            "location/"                BlobLocation      Deployment   Nothing Local   Local   Local;
    FolderMark          "sync/mark/"               Empty             EachDatabase Nothing Local   Local   Local;
    SharedPath          "shared-path/"             SharedPath        Bucket       Nothing Copied  Copied  Copied;

    // Identities and their rights.
    Share               "share/*/"                 FileShare         Account      Callers Copied  Copied  Copied;
    KeyState            "credential/key/"          CredentialState   Deployment   Callers Copied  Copied  Copied;
    LinkState           "credential/link/"         CredentialState   Deployment   Callers Copied  Copied  Copied;
    InvitationState     "credential/invitation/*/" CredentialState   Account      Callers Copied  Copied  Copied;
    RootState           "credential/root"          CredentialState   Deployment   Callers Copied  Copied  Copied;
    Profile             "people/*/profile/"        UserProfile       Account      Callers Copied  Copied  Copied;
    MailOwner           "people/*/email/"          MailOwner         Account      Callers Copied  Copied  Copied;
    Sessions            "people/*/sessions/"       SessionList       Account      Callers Copied  Copied  Copied;
    AppPasswords        "people/*/app-passwords/"  AppPasswords      Account      Callers Copied  Copied  Copied;
    PlaceNames          "people/*/place-names/"    PlaceNames        Account      Callers Copied  Copied  Copied;
    ExternalUser        "external/"                ExternalUser      Deployment   Callers Copied  Copied  Copied;
    TrustedIds          "principals/*/"            PrincipalIds      Account      Nothing Copied  Copied  Copied;
    AwaitedId           "awaited/*/"               AwaitedId         Account      Nothing Copied  Copied  Copied;
    ImportOrigin        "imported/"                ImportOrigin      Deployment   Nothing Copied  Copied  Copied;
    AppGrant            "app-grant/"               AppGrant          Deployment   Nothing Local   Local   Local;
    MasterKey           "master-key"               Cursor            Deployment   Nothing Copied  Copied  Local;

    // The trash and the file layer.
    TrashHorizon        "trash/horizon/"           TrashSince        Bucket       Nothing Copied  Copied  Merged;
    TrashedBucket       "trash/bucket/"            TrashedBucket     Deployment   Nothing Copied  Copied  Merged;
    TrashDefault        "trash/default"            TrashSince        Deployment   Nothing Copied  Copied  Local;
    TrashTotal          "trash/total"              TrashSize         Deployment   Nothing Copied  Copied  Rebuilt;
    FileTask            "file-task/"               FileTask          Deployment   Nothing Local   Local   Local;
    FileLocks           "file-locks/"              DriveLocks        Bucket       Nothing Local   Local   Local;
    FolderMoved         "sync/moved/"              Empty             Deployment   Nothing Local   Local   Local;
    SyncRestored        "sync/restored/"           Empty             Deployment   Nothing Local   Local   Local;
    SyncTold            "sync/told/"               ToldRestores      Deployment   Nothing Local   Local   Local;
    SyncHistory         "sync/history"             Cursor            Deployment   Nothing Rebuilt Rebuilt Rebuilt;
    FilesUpgraded       "files-upgraded"           Empty             Deployment   Nothing Copied  Copied  Local;
    Upgraded14          "upgraded-14"              Empty             Deployment   Nothing Copied  Copied  Copied;

    // Events and replication.
    EventTarget         "event-target/"            AddedEventTarget  Deployment   Nothing Copied  Copied  Copied;
    RefusedEvent        "event-refused/"           RefusedEvent      Deployment   Nothing Copied  Copied  Local;
    LostEvents          "event-lost/"              Cursor            Deployment   Nothing Copied  Copied  Local;
    EventDelivery       "event-delivery/"          EventDelivery     Deployment   Nothing Local   Local   Local;
    Listeners           "listeners/"               BucketListeners   Deployment   Nothing Local   Local   Local;
    Sequencer           "sequencer"                Cursor            Deployment   Nothing Rebuilt Rebuilt Rebuilt;
    ReplicationTarget   "replication-target/"      ReplicationTarget Deployment   Nothing Copied  Copied  Copied;
    ReplicationScan     "replication-scan/"        ReplicationScan   Deployment   Nothing Copied  Copied  Rebuilt;
    ReplicationState    "replication-state/"       Cursor            Deployment   Nothing Copied  Copied  Rebuilt;

    // With these rows, a restored backup would write to the backups and to the standby of its original.
    Restore             "restore/"                 RestoreTask       Deployment   Nothing Copied  Local   Local;
    BackupPlan          "backup/plan/"             BackupPlan        Deployment   Nothing Copied  Local   Local;
    UnfinishedRestore   "backup/unfinished"        Cursor            Deployment   Nothing Local   Local   Local;
    SiteRole            "site/role"                SiteState         Deployment   Buckets Copied  Local   Local;
    SiteProgress        "site/progress"            SiteProgress      Deployment   Nothing Copied  Local   Local;
    SiteHistory         "site/history"             SiteHistory       Deployment   Nothing Copied  Local   Local;
    SiteRequest         "site/request"             Empty             Deployment   Nothing Copied  Local   Local;

    // Jobs and totals.
    MigrationJob        "job/migrate"              Job               Deployment   Nothing Local   Local   Local;
    Job                 "job/"                     Job               Deployment   Nothing Copied  Copied  Local;
    JobRequest          "job-request/"             Empty             Deployment   Nothing Local   Local   Local;
    Lease               "lease/"                   Lease             Deployment   Nothing Local   Local   Local;
    Recode              "recode/"                  Empty             Deployment   Nothing Local   Local   Local;
    UsageHistory        "usage-history/"           UsageHistory      Deployment   Nothing Copied  Copied  Local;
    DailyTotals         "daily-totals"             DailyTotals       Deployment   Nothing Rebuilt Rebuilt Rebuilt;
    BucketIndex         "bucket-index/"            Empty             Deployment   Nothing Rebuilt Rebuilt Rebuilt;
    BucketIndexComplete "bucket-index-complete"    Empty             Deployment   Nothing Rebuilt Rebuilt Rebuilt;

    // The engines.
    Format              "format"                   Cursor            Deployment   Nothing Local   Local   Local;
    Epoch               "epoch"                    Epoch             Deployment   Nothing Local   Local   Local;
    Deployment          "deployment"               Cursor            Deployment   Nothing Local   Local   Local;
    Roster              "roster"                   Cursor            Deployment   Nothing Local   Local   Local;
    VolumeLabels        "volume-labels"            VolumeLabels      Deployment   Nothing Local   Local   Local;
    Server              "server/"                  Cursor            Deployment   Nothing Local   Local   Local;
    MarkRequest         "mark-request"             Empty             Deployment   Nothing Local   Local   Local;
    PartStore           "part-store"               Empty             Deployment   Nothing Local   Local   Local;
    BucketMap           "bucket-map"               Cursor            Deployment   Buckets Local   Local   Local;
    Decision            "decision/"                Cursor            Deployment   Nothing Local   Local   Local;
    MoveLog             "move-log/"                Cursor            Deployment   Nothing Local   Local   Local;
    Incoming            "migration/incoming"       Cursor            Deployment   Nothing Local   Local   Local;
    Moving              "migration/moving"         Cursor            Deployment   Nothing Local   Local   Local;
    Moved               "migration/moved"          Cursor            Deployment   Nothing Local   Local   Local;
}

impl RowFate {
    /// Returns whether the copy gets the row.
    pub const fn travels(self) -> bool {
        matches!(self, Self::Copied | Self::Merged)
    }
}

impl RowKind {
    /// Returns whether a key is of this kind. So is the prefix of the rows of one account.
    fn matches(&self, name: &[u8]) -> bool {
        let Some((before, after)) = self.key.split_once('*').filter(|_| self.owner == RowOwner::Account)
        else {
            return if self.key.ends_with('/') {
                name.starts_with(self.key.as_bytes())
            } else {
                name == self.key.as_bytes()
            };
        };
        let Some(rest) = name.strip_prefix(before.as_bytes()) else { return false };
        let rest = &rest[rest.iter().position(|byte| *byte == b'/').unwrap_or(rest.len())..];
        rest.starts_with(after.as_bytes()) || rest.len() <= 1
    }

    /// Returns the key up to the account, if it has one.
    fn head(&self) -> &'static str {
        self.key.split_once('*').map_or(self.key, |(head, _)| head)
    }
}

impl SystemRow {
    /// Returns all kinds.
    pub fn all() -> impl Iterator<Item = Self> {
        KINDS.iter().map(|(row, _)| *row)
    }

    /// Returns the kind of a row. Returns `None` for other column families, and if this release writes no such key.
    pub fn of(row: &RowKey) -> Option<Self> {
        let first = row.bytes.first().filter(|_| row.family == ColumnFamily::System)?;
        KINDS
            .iter()
            .find(|(_, kind)| kind.key.as_bytes()[0] == *first && kind.matches(&row.bytes))
            .map(|(row, _)| *row)
    }

    /// Returns the declaration.
    pub const fn kind(self) -> &'static RowKind {
        &KINDS[self as usize].1
    }

    /// Returns the key of the only row of this kind, or the prefix of all.
    pub fn row(self) -> RowKey {
        RowKey::from_parts(ColumnFamily::System, self.kind().head().as_bytes().to_vec())
    }

    /// Returns the key that continues with `rest` after [`Self::row`].
    pub fn key(self, rest: impl Display) -> RowKey {
        RowKey::from_parts(ColumnFamily::System, format!("{}{rest}", self.kind().head()).into_bytes())
    }

    /// Returns the key of a row of an account. With an empty `rest`, it is the prefix of all its rows of this kind.
    pub fn key_of(self, account: AccountId, rest: impl Display) -> RowKey {
        let after = self.kind().key.split_once('*').map_or("", |(_, after)| after);
        self.key(format_args!("{account}{after}{rest}"))
    }
}

/// Returns whether a row is a system row whose declaration meets a condition.
pub(super) fn is_declared(row: &RowKey, holds: impl Fn(&RowKind) -> bool) -> bool {
    SystemRow::of(row).is_some_and(|row| holds(row.kind()))
}

/// Returns the kinds of rows with this owner.
pub(super) fn owned_by(owner: RowOwner) -> impl Iterator<Item = SystemRow> {
    SystemRow::all().filter(move |row| row.kind().owner == owner)
}

#[cfg(test)]
#[path = "catalogue_tests.rs"]
mod tests;
