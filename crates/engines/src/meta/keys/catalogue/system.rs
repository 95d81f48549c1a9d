//! The kinds of rows in the column family `system`. The server builds their keys only through [`SystemRow`].

use std::fmt::Display;

use super::RowKind;
use super::RowOwner;
use super::row_kind;
use crate::base::AccountId;
use crate::meta::keys::ColumnFamily;
use crate::meta::keys::RowKey;

macro_rules! system_rows {
    ($($kind:ident $key:literal $($column:ident)* $(($what:literal))? [$($needs:literal)*];)*) => {
        /// A kind of row in the column family `system`. `docs/internals/format.md` describes the records.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub enum SystemRow { $(#[doc = $key] $kind,)* }

        const KINDS: &[(SystemRow, RowKind)] = &[$((SystemRow::$kind, row_kind!($key, $($column)* $(($what))? [$($needs)*])),)*];
    };
}

system_rows! {
    // kind             key                        record            owner        cache   migration, backup, standby, key loss, export, needs
    // Rows of most commits come first, because a lookup goes through the list.
    Commit              "commit"                   Commit            Deployment   Nothing Local   Local   Local   Stays  No    [];
    LastChange          "changed/"                 LastChange        EachDatabase Nothing Local   Local   Local   Stays  No    [];
    Charge              "charge/"                  QuotaCharge       Bucket       Nothing Copied  Copied  Rebuilt Stays  No    [];
    Location            "location/"                BlobLocation      Deployment   Nothing Local   Local   Local   Stays  No    [];
    Packed              "packed/"                  PackedBlob        Deployment   Nothing Local   Local   Local   Stays  No    [];
    PackMember          "pack-member/"             Empty             Deployment   Nothing Local   Local   Local   Stays  No    [];
    Pack                "pack/"                    Pack              Deployment   Nothing Local   Local   Local   Stays  No    [];
    PackQueue           "pack-queue/"              MemberLength      Deployment   Nothing Local   Local   Local   Stays  No    [];
    PackGarbage         "pack-garbage/"            MemberLength      Deployment   Nothing Local   Local   Local   Stays  No    [];
    FolderMark          "sync/mark/"               Empty             EachDatabase Nothing Local   Local   Local   Stays  No    [];
    SharedPath          "shared-path/"             SharedPath        Bucket       Nothing Copied  Copied  Copied  Stays  No    ["share/*/" "identity:ShareLink"];

    // Identities and their rights.
    Share               "share/*/"                 FileShare         Account      Callers Copied  Copied  Copied  Stays  Named("shares, and members of team folders") ["shared-path/"];
    KeyState            "credential/key/"          CredentialState   Deployment   Callers Copied  Copied  Copied  Goes   Setup [];
    LinkState           "credential/link/"         CredentialState   Deployment   Callers Copied  Copied  Copied  Goes   No    [];
    InvitationState     "credential/invitation/*/" CredentialState   Account      Callers Copied  Copied  Copied  Goes   No    [];
    UserState           "credential/user/"         CredentialState   Deployment   Callers Copied  Copied  Copied  Stays  No    [];
    RootState           "credential/root"          CredentialState   Deployment   Callers Copied  Copied  Copied  Goes   No    [];
    Profile             "people/*/profile/"        UserProfile       Account      Callers Copied  Copied  Copied  Varies Setup ["identity:User"];
    MailOwner           "people/*/email/"          MailOwner         Account      Callers Copied  Copied  Copied  Stays  No    [];
    Sessions            "people/*/sessions/"       SessionList       Account      Callers Copied  Copied  Copied  Stays  No    [];
    AppPasswords        "people/*/app-passwords/"  AppPasswords      Account      Callers Copied  Copied  Copied  Stays  Setup ["identity:User"];
    PlaceNames          "people/*/place-names/"    PlaceNames        Account      Callers Copied  Copied  Copied  Stays  No    [];
    RenamedUser         "people/*/renamed/"        RenamedUser       Account      Nothing Copied  Copied  Copied  Stays  No    [];
    Notices             "people/*/notices/"        NoticeState       Account      Nothing Copied  Copied  Copied  Stays  No    [];
    ClaimIndex          "external-index/"          Empty             Deployment   Nothing Copied  Copied  Copied  Stays  No    [];
    ExternalUser        "external/"                ExternalUser      Deployment   Callers Copied  Copied  Copied  Stays  Setup [];
    TrustedIds          "principals/*/"            PrincipalIds      Account      Nothing Copied  Copied  Copied  Stays  No    [];
    AwaitedId           "awaited/*/"               AwaitedId         Account      Nothing Copied  Copied  Copied  Stays  No    [];
    ImportOrigin        "imported/"                ImportOrigin      Deployment   Nothing Copied  Copied  Copied  Stays  No    [];
    Compromise          "compromise/"              Compromise        Deployment   Nothing Copied  Copied  Copied  Stays  Named("records of revoked users and secrets") [];
    AppGrant            "app-grant/"               AppGrant          Deployment   Nothing Local   Local   Local   Stays  No    [];
    MasterKey           "master-key"               Cursor            Deployment   Nothing Copied  Copied  Local   Varies No    [];

    // A standby gets the certificates of its primary, and places orders of its own.
    Certificate         "acme/certificate/"        Cursor            Deployment   Nothing Copied  Copied  Copied  Goes   No    [];
    CertificateOrder    "acme/order/"              Cursor            Deployment   Nothing Copied  Local   Local   Goes   No    [];

    // A copy that runs beside its original would send the same mail.
    Mail                "mail/queue/"              QueuedMail        Deployment   Nothing Copied  Local   Local   Goes   No    [];
    MailRelay           "mail/relay"               RelayHistory      Deployment   Nothing Copied  Local   Local   Stays  No    [];

    // The trash and the file layer.
    TrashHorizon        "trash/horizon/"           TrashSince        Bucket       Nothing Copied  Copied  Merged  Stays  No    ["version:trash"];
    TrashedBucket       "trash/bucket/"            TrashedBucket     Deployment   Nothing Copied  Copied  Merged  Stays  No    ["version:trash"];
    ErasedBlob          "trash/erased/"            ErasedAt          Deployment   Nothing Local   Local   Merged  Stays  No    [];
    TrashDefault        "trash/default"            TrashSince        Deployment   Nothing Copied  Copied  Local   Stays  No    [];
    TrashTotal          "trash/total"              TrashSize         Deployment   Nothing Copied  Copied  Rebuilt Stays  No    [];
    SuspendedPath       "suspended-path/"          SharedPath        Deployment   Nothing Copied  Copied  Copied  Stays  No    ["share/*/" "identity:ShareLink" "version:trash"];
    FileTask            "file-task/"               FileTask          Deployment   Nothing Local   Local   Local   Stays  No    [];
    FileLocks           "file-locks/"              DriveLocks        Bucket       Nothing Local   Local   Local   Stays  No    [];
    FolderMoved         "sync/moved/"              Empty             Deployment   Nothing Local   Local   Local   Stays  No    [];
    SyncRestored        "sync/restored/"           Empty             Deployment   Nothing Local   Local   Local   Stays  No    [];
    SyncTold            "sync/told/"               ToldRestores      Deployment   Nothing Local   Local   Local   Stays  No    [];
    SyncHistory         "sync/history"             Cursor            Deployment   Nothing Rebuilt Rebuilt Rebuilt Stays  No    [];
    FilesUpgraded       "files-upgraded"           Empty             Deployment   Nothing Copied  Copied  Local   Stays  No    [];
    Upgraded14          "upgraded-14"              Empty             Deployment   Nothing Copied  Copied  Copied  Stays  No    [];

    // Previews. They sort behind all rows that change often, so compactions of those do not rewrite them.
    Preview             "viewer/preview/"          StoredPreview     Deployment   Nothing Local   Local   Local   Stays  No    [];
    PreviewChunk        "viewer/chunk/"            PreviewChunk      Deployment   Nothing Local   Local   Local   Stays  No    [];
    PreviewTotal        "viewer/total"             PreviewTotal      Deployment   Nothing Local   Local   Local   Stays  No    [];
    Captures            "viewer/captures/"         CaptureShard      Deployment   Nothing Local   Local   Local   Stays  No    [];

    // Events and replication.
    EventTarget         "event-target/"            AddedEventTarget  Deployment   Nothing Copied  Copied  Copied  Goes   Setup [];
    RefusedEvent        "event-refused/"           RefusedEvent      Deployment   Nothing Copied  Copied  Local   Stays  No    ["event-target/"];
    LostEvents          "event-lost/"              Cursor            Deployment   Nothing Copied  Copied  Local   Stays  No    [];
    EventDelivery       "event-delivery/"          EventDelivery     Deployment   Nothing Local   Local   Local   Stays  No    [];
    Listeners           "listeners/"               BucketListeners   Deployment   Nothing Local   Local   Local   Stays  No    [];
    Sequencer           "sequencer"                Cursor            Deployment   Nothing Rebuilt Rebuilt Rebuilt Stays  No    [];
    ReplicationTarget   "replication-target/"      ReplicationTarget Deployment   Nothing Copied  Copied  Copied  Varies Setup ["replication-state/"];
    ReplicationScan     "replication-scan/"        ReplicationScan   Deployment   Nothing Copied  Copied  Rebuilt Stays  No    [];
    ReplicationState    "replication-state/"       Cursor            Deployment   Nothing Copied  Copied  Rebuilt Stays  No    [];

    // Every copy shares the archive, so it must know which content backups need.
    BackupSpan          "backup/span/"             BackupSpan        Deployment   Nothing Copied  Copied  Copied  Stays  No    [];

    // With these rows, a restored backup would write to the backups and to the standby of its original.
    Restore             "restore/"                 RestoreTask       Deployment   Nothing Copied  Local   Local   Stays  No    [];
    BackupPlan          "backup/plan/"             BackupPlan        Deployment   Nothing Copied  Local   Local   Goes   Named("backup plans") [];
    BackupBranch        "backup/branch"            Cursor            Deployment   Nothing Copied  Local   Local   Stays  No    [];
    UnfinishedRestore   "backup/unfinished"        Cursor            Deployment   Nothing Local   Local   Local   Stays  No    [];
    SiteRole            "site/role"                SiteState         Deployment   Buckets Copied  Local   Local   Goes   No    ["site/progress" "site/history"];
    SiteProgress        "site/progress"            SiteProgress      Deployment   Nothing Copied  Local   Local   Stays  No    [];
    SiteHistory         "site/history"             SiteHistory       Deployment   Nothing Copied  Local   Local   Stays  No    [];
    SiteRequest         "site/request"             Empty             Deployment   Nothing Copied  Local   Local   Stays  No    [];
    SiteOutdated        "site/outdated"            Empty             Deployment   Buckets Copied  Local   Local   Stays  No    [];
    SiteDeclined        "site/declined"            DeclinedHandover  Deployment   Nothing Local   Local   Local   Stays  No    [];
    SiteGap             "site/gap/"                Cursor            Deployment   Nothing Copied  Local   Copied  Stays  No    [];
    Fence               "fence/"                   FencingToken      Deployment   Nothing Copied  Local   Local   Stays  No    [];

    // Jobs and totals.
    MigrationJob        "job/migrate"              Job               Deployment   Nothing Local   Local   Local   Stays  No    [];
    Job                 "job/"                     Job               Deployment   Nothing Copied  Copied  Local   Stays  No    [];
    Holds               "holds"                    JobHolds          Deployment   Buckets Copied  Local   Local   Stays  No    [];
    Clock               "clock"                    ClockReading      Deployment   Nothing Local   Local   Local   Stays  No    [];
    JobRequest          "job-request/"             Empty             Deployment   Nothing Local   Local   Local   Stays  No    [];
    Lease               "lease/"                   Lease             Deployment   Nothing Local   Local   Local   Stays  No    [];
    Recode              "recode/"                  Empty             Deployment   Nothing Local   Local   Local   Stays  No    [];
    UsageHistory        "usage-history/"           UsageHistory      Deployment   Nothing Copied  Copied  Local   Stays  No    [];
    DailyTotals         "daily-totals"             DailyTotals       Deployment   Nothing Rebuilt Rebuilt Rebuilt Stays  No    [];
    BucketIndex         "bucket-index/"            Empty             Deployment   Nothing Rebuilt Rebuilt Rebuilt Stays  No    [];
    BucketIndexComplete "bucket-index-complete"    Empty             Deployment   Nothing Rebuilt Rebuilt Rebuilt Stays  No    [];

    // The engines.
    Format              "format"                   Cursor            Deployment   Nothing Local   Local   Local   Stays  No    [];
    Epoch               "epoch"                    Epoch             Deployment   Nothing Local   Local   Local   Stays  No    [];
    Deployment          "deployment"               Cursor            Deployment   Nothing Local   Local   Local   Stays  No    [];
    Roster              "roster"                   Cursor            Deployment   Nothing Local   Local   Local   Stays  No    [];
    VolumeLabels        "volume-labels"            VolumeLabels      Deployment   Nothing Local   Local   Local   Stays  No    [];
    Server              "server/"                  Cursor            Deployment   Nothing Local   Local   Local   Stays  No    [];
    MarkRequest         "mark-request"             Empty             Deployment   Nothing Local   Local   Local   Stays  No    [];
    PartStore           "part-store"               Empty             Deployment   Nothing Local   Local   Local   Stays  No    [];
    BucketMap           "bucket-map"               Cursor            Deployment   Buckets Local   Local   Local   Stays  No    [];
    Decision            "decision/"                Cursor            Deployment   Nothing Local   Local   Local   Stays  No    [];
    MoveLog             "move-log/"                Cursor            Deployment   Nothing Local   Local   Local   Stays  No    [];
    Incoming            "migration/incoming"       Cursor            Deployment   Nothing Local   Local   Local   Stays  No    [];
    Outgoing            "migration/outgoing"       Cursor            Deployment   Nothing Local   Local   Local   Stays  No    [];
    Moving              "migration/moving"         Cursor            Deployment   Nothing Local   Local   Local   Stays  No    [];
    Moved               "migration/moved"          Cursor            Deployment   Nothing Local   Local   Local   Stays  No    [];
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

    /// Returns the kinds with this owner.
    pub(in crate::meta) fn owned_by(owner: RowOwner) -> impl Iterator<Item = Self> {
        Self::all().filter(move |row| row.kind().owner == owner)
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
