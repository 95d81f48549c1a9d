//! Records what the standby lacks, so that the status of both sites names it: a fault of the standby itself, and damaged entries of
//! the trash that it could not get.
//!
//! The history of a bucket on the standby begins after the newest such entry, so each bucket has one row. It lasts as long as its entry.
//! A damaged row stops nothing. The status names it until the next comparison has ended, which finds every gap again.

use serde::Deserialize;
use serde::Serialize;

use super::Sites;
use crate::meta::RowKey;
use crate::meta::Transaction;
use crate::meta::keys::SystemRow;
use crate::meta::keys::trash::TrashKey;
use crate::meta::records::Cursor;
use crate::meta::records::Empty;
use crate::meta::transfer;
use crate::recovery::RecoveryError;
use crate::recovery::refuse;
use crate::s3::date;
use crate::store::Error;

/// Buckets whose gaps are read at once, and that the status names.
const GAPS_MAX: usize = 20;

/// Name of the row with the fault of the standby. It sorts before the ids of buckets.
const FAULT: &str = "-fault";

/// A state of the standby that a comparison of the rows does not show.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum StandbyFault {
    /// It cannot read this many parts and packs.
    LostParts(u64),
    /// It does not know whether it can read all of them.
    Uncounted,
    /// The server at its URL does not follow this site. The standby itself may be intact, so its progress stays.
    Detached,
}

impl StandbyFault {
    fn describe(self) -> String {
        match self {
            Self::LostParts(parts) => format!(
                "the standby has lost parts or packs ({parts}); its own status names the objects. Mount its absent volumes, or build \
                 it again (docs/guides/second-site.md)"
            ),
            Self::Uncounted => {
                "the standby may have lost parts, and has not counted them yet; see its own status".to_owned()
            }
            Self::Detached => "the server at the URL of the standby does not follow this site".to_owned(),
        }
    }
}

/// The content of the row of a gap.
enum NotedGap {
    Entry(TrashKey),
    Fault(StandbyFault),
    Damaged,
}

fn decode(row: &RowKey, gap: &Cursor) -> Option<NotedGap> {
    match *row == SystemRow::SiteGap.key(FAULT) {
        true => transfer::decode(&gap.position).map(NotedGap::Fault),
        false => TrashKey::of_entry(&transfer::decode::<RowKey>(&gap.position)?).map(NotedGap::Entry),
    }
}

impl Sites<'_> {
    /// Records that the standby lacks an entry. A site that is handing over cannot write the row, so it fails and thereby declines
    /// the handover. It finds the entry again as the primary, and the next handover passes.
    pub(super) async fn note_gap(self, entry: &TrashKey) -> Result<(), RecoveryError> {
        let row = SystemRow::SiteGap.key(format!("{:016x}", entry.bucket.0));
        if matches!(self.read_gap(&row).await?, Some(NotedGap::Entry(known)) if known.id >= entry.id) {
            return Ok(());
        }
        let role = self.store.role().current().await?;
        if role.is_primary() {
            let gap = Cursor { position: transfer::encode(&entry.entry()) };
            return Ok(self.store.put_row(row, &gap).await?);
        }
        // Once the standby may have been told to take over, the handover cannot be declined.
        let term = role.state.map(|state| state.term);
        if self.site_history().await?.is_some_and(|history| history.handed_over == term) {
            return Ok(());
        }
        refuse(format!(
            "an entry of {:?} in its trash is damaged, so the standby cannot restore that bucket to a time before {}; to accept \
             this, repeat the promotion",
            entry.key,
            date::iso(entry.id.at)
        ))
    }

    /// Records the fault of the standby, or that it has none. A known loss stays until it has been counted again.
    pub(super) async fn note_fault(self, fault: Option<StandbyFault>) -> Result<(), Error> {
        let (row, mut transaction) = (SystemRow::SiteGap.key(FAULT), Transaction::new());
        match (self.read_gap(&row).await?, fault) {
            (None, None)
            | (Some(NotedGap::Fault(StandbyFault::LostParts(_))), Some(StandbyFault::Uncounted)) => {
                return Ok(());
            }
            (Some(NotedGap::Fault(known)), Some(fault)) if known == fault => return Ok(()),
            (_, Some(fault)) => transaction.put(row, &Cursor { position: transfer::encode(&fault) }),
            (_, None) => transaction.delete(row),
        }
        self.store.try_commit(transaction).await.map(drop)
    }

    /// Returns whether the server at the URL of the standby has last answered that it does not follow this site.
    pub(super) async fn is_detached(self) -> Result<bool, Error> {
        let gap = self.read_gap(&SystemRow::SiteGap.key(FAULT)).await?;
        Ok(matches!(gap, Some(NotedGap::Fault(StandbyFault::Detached))))
    }

    /// Deletes the rows of the gaps whose entries have expired or were emptied.
    pub(super) async fn forget_closed_gaps(self) -> Result<(), Error> {
        self.forget_gaps(false).await
    }

    /// Also deletes the damaged rows. A comparison has just ended, and has written the row of each open gap again.
    pub(super) async fn forget_damaged_gaps(self) -> Result<(), Error> {
        self.forget_gaps(true).await
    }

    async fn forget_gaps(self, includes_damaged: bool) -> Result<(), Error> {
        if !self.store.role().current().await?.is_primary() {
            return Ok(());
        }
        let gaps = match self.gaps().await {
            Err(Error::Metadata(error)) if error.is_undecodable() => return Ok(()),
            gaps => gaps?,
        };
        for (row, revision, gap) in gaps {
            let is_closed = match gap {
                NotedGap::Damaged => includes_damaged,
                NotedGap::Fault(_) => false,
                NotedGap::Entry(name) => match self.store.trash().entry(&name).await {
                    Err(Error::Metadata(error)) if error.is_undecodable() => false,
                    entry => entry?.is_none(),
                },
            };
            if is_closed {
                self.store.delete_row(row, Some(revision)).await?;
            }
        }
        Ok(())
    }

    /// Returns one sentence for each gap.
    pub(super) async fn describe_gaps(self) -> Result<Vec<String>, Error> {
        let gaps = match self.gaps().await {
            Err(Error::Metadata(error)) if error.is_undecodable() => {
                return Ok(vec![format!("the gaps in the history of the standby are unknown: {error}")]);
            }
            gaps => gaps?,
        };
        let buckets = gaps.iter().filter_map(|(.., gap)| match gap {
            NotedGap::Entry(entry) => Some(entry.bucket),
            NotedGap::Fault(_) | NotedGap::Damaged => None,
        });
        let buckets = Vec::from_iter(buckets);
        let names = self.store.maintenance().bucket_names(buckets).await?;
        let describe = |(row, _, gap): (RowKey, u64, NotedGap)| match gap {
            NotedGap::Entry(TrashKey { bucket, key, id }) => format!(
                "the standby cannot restore {} to a time before {}, because an entry of {key:?} in the primary's trash is damaged; \
                 use a backup for such times",
                names.get(&bucket.0).map_or("a deleted bucket", String::as_str),
                date::iso(id.at)
            ),
            NotedGap::Fault(fault) => fault.describe(),
            NotedGap::Damaged => format!(
                "the row {} is damaged, so the standby may lack a part of the history of a bucket; the daily comparison of the \
                 sites replaces the row",
                row.describe()
            ),
        };
        Ok(gaps.into_iter().map(describe).collect())
    }

    /// Returns the first rows with their revisions. Only a row that is too short to have a revision makes this fail as undecodable.
    async fn gaps(self) -> Result<Vec<(RowKey, u64, NotedGap)>, Error> {
        let rows = self.store.metadata.scan::<Empty>(SystemRow::SiteGap.row(), None, GAPS_MAX).await?;
        let mut gaps = Vec::new();
        for (row, stored) in rows {
            if let Some(gap) = self.read_gap(&row).await? {
                gaps.push((row, stored.revision, gap));
            }
        }
        Ok(gaps)
    }

    async fn read_gap(self, row: &RowKey) -> Result<Option<NotedGap>, Error> {
        match self.store.metadata.get::<Cursor>(row).await {
            Err(Error::Metadata(error)) if error.is_undecodable() => Ok(Some(NotedGap::Damaged)),
            read => Ok(read?.map(|gap| decode(row, &gap.record).unwrap_or(NotedGap::Damaged))),
        }
    }
}
