//! The number of volumes that may fail, and the blobs that are protected less than the settings ask for.

use std::collections::BTreeMap;

use super::damaged::DamagedPart;
use crate::base::BlobId;
use crate::base::ErasureCode;
use crate::meta::Role;
use crate::meta::keys;
use crate::meta::records::BlobLocation;
use crate::store::BlobMaintenance;
use crate::store::Census;
use crate::store::Error;
use crate::store::Redundancy;
use crate::store::VolumeClass;

/// Maximum number of lost objects that are named.
pub(super) const LOST_SHOWN: usize = 100;

/// Rows of the recode queue that are counted, and rows of the repair queue that are read at once.
const ROWS_MAX: usize = 10_000;

/// Number of locations that are read for an answer before the first census has ended.
const LOCATIONS_SAMPLED: usize = 1000;

/// Protection of the data on the volumes.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Protection {
    /// Number of further volumes that may fail without a loss of data. `None` before the first census.
    pub data_tolerance: Option<usize>,
    /// Number of further volumes that may fail while commits go on.
    pub metadata_tolerance: usize,
    /// Number of blobs with `copies`, and with each code such as `4+2`, at the last census, or so far in the first one.
    pub blobs_by_scheme: Vec<(String, u64)>,
    /// Number of blobs with fewer copies or parity shards than the settings ask for.
    pub weaker_blobs: u64,
    /// Length of the recode queue, up to [`ROWS_MAX`].
    pub recode_queued: u64,
    /// The first objects that cannot be read now.
    pub lost_objects: Vec<DamagedPart>,
}

/// Numbers of blobs by their form.
#[derive(Clone, Default)]
pub(in crate::store) struct BlobCounts {
    /// Number of blobs for each number of data and parity shards; `None` for copies.
    by_scheme: BTreeMap<Option<(u8, u8)>, u64>,
    weaker: u64,
}

impl BlobCounts {
    fn of(census: &Census) -> Self {
        Self { by_scheme: census.by_scheme().collect(), weaker: census.weaker }
    }
}

impl BlobMaintenance<'_> {
    /// Reports what a running census has found, until the first one is complete. It can take long, and a start with a wrong
    /// parity must not look healthy meanwhile.
    #[doc(hidden)]
    pub fn report_first_counts(self, running: &Census) {
        if self.census().is_none() {
            *self.store.inspection.first_counts.write() = BlobCounts::of(running);
        }
    }

    /// Returns the codes of the shards in the first locations. Blobs have random ids, so these are a fair sample. Blobs that wait
    /// for their deletion are left out.
    #[doc(hidden)]
    pub async fn sample_codes(self) -> Result<Vec<ErasureCode>, Error> {
        let rows =
            self.store.metadata.scan::<BlobLocation>(keys::locations(), None, LOCATIONS_SAMPLED).await?;
        let mut codes = Vec::new();
        for (key, row) in rows {
            if let (Some(blob), Some(code)) = (keys::blob_of_system_row(&key), row.record.code)
                && self.needs_files(blob).await?
            {
                codes.push(code);
            }
        }
        Ok(codes)
    }

    /// Returns the counts of the last census. Before the first one has ended, they are lower bounds: the larger of what that
    /// census has found, and of the shards in the first locations.
    async fn counts(self, census: Option<&Census>) -> Result<BlobCounts, Error> {
        if let Some(census) = census {
            return Ok(BlobCounts::of(census));
        }
        let (mut counts, mut sample) =
            (self.store.inspection.first_counts.read().clone(), BlobCounts::default());
        for code in self.sample_codes().await? {
            *sample.by_scheme.entry(Some((code.data, code.parity))).or_default() += 1;
            sample.weaker += u64::from(usize::from(code.parity) + 1 < self.store.replicas());
        }
        for (scheme, blobs) in sample.by_scheme {
            let counted = counts.by_scheme.entry(scheme).or_default();
            *counted = blobs.max(*counted);
        }
        Ok(BlobCounts { weaker: counts.weaker.max(sample.weaker), ..counts })
    }

    /// Writes the protection and the usable space to the metrics. `redundancy` must be recent.
    #[doc(hidden)]
    pub async fn update_protection_metrics(self, redundancy: &Redundancy) -> Result<(), Error> {
        let (protection, gauges) = (self.protection(redundancy).await?, &self.store.metrics.protection);
        gauges.tolerances(protection.data_tolerance, protection.metadata_tolerance);
        gauges.recodes(protection.weaker_blobs, protection.recode_queued);
        let pools = self.store.volumes().pools().into_iter();
        let pools = pools
            .map(|pool| (pool.class.map_or("all", VolumeClass::name), pool.usable_bytes, pool.free_bytes));
        gauges.pools(&pools.collect::<Vec<_>>());
        Ok(())
    }

    /// Returns the protection of the data. `redundancy` must be recent.
    #[doc(hidden)]
    pub async fn protection(self, redundancy: &Redundancy) -> Result<Protection, Error> {
        let census = self.census();
        let counts = self.counts(census.as_deref()).await?;
        let name = |scheme: Option<(u8, u8)>| {
            scheme.map_or("copies".to_owned(), |(data, parity)| format!("{data}+{parity}"))
        };
        let data_tolerance =
            census.as_ref().zip(redundancy.blobs_by_copies.as_ref()).map(|(census, counts)| {
                let weakest = counts.iter().position(|blobs| *blobs > 0).unwrap_or(usize::MAX);
                // Blobs that were written after the census may be on any volume that has failed since.
                weakest.min(redundancy.replicas.saturating_sub(census.failed_volumes())).saturating_sub(1)
            });
        let mut lost_objects = self.owners_of(&self.lost_blobs(redundancy).await?).await?;
        lost_objects.truncate(LOST_SHOWN);
        Ok(Protection {
            data_tolerance,
            metadata_tolerance: self.metadata_tolerance(),
            blobs_by_scheme: counts.by_scheme.iter().map(|(scheme, blobs)| (name(*scheme), *blobs)).collect(),
            weaker_blobs: counts.weaker,
            recode_queued: self.recodes(None, ROWS_MAX).await?.len() as u64,
            lost_objects,
        })
    }

    fn metadata_tolerance(self) -> usize {
        let volumes = self.store.volumes().list();
        let voters = volumes.iter().filter_map(|volume| Some((volume.health, volume.metadata.as_ref()?)));
        let voters: Vec<_> = voters.filter(|(_, replica)| replica.voter).collect();
        let is_current = |role: &Role| matches!(role, Role::Leader | Role::Follower | Role::Lagging { .. });
        let current =
            voters.iter().filter(|(health, replica)| health.is_usable() && is_current(&replica.role));
        current.count().saturating_sub(voters.len() / 2 + 1)
    }

    /// Returns the first blobs that the census or the repair queue knows to be unreadable.
    async fn lost_blobs(self, redundancy: &Redundancy) -> Result<Vec<BlobId>, Error> {
        let mut lost = self.census().map(|census| census.unreadable()).unwrap_or_default();
        let (mut after, mut has_more) = (None, redundancy.queue_by_missing.len() > redundancy.replicas);
        while has_more && lost.len() < LOST_SHOWN {
            let rows = self.repairs(after, ROWS_MAX).await?;
            let tasks = rows.iter().map(|(_, row)| &row.record);
            lost.extend(
                tasks.filter(|task| usize::from(task.missing) >= redundancy.replicas).map(|task| task.blob),
            );
            has_more = rows.len() == ROWS_MAX;
            after = rows.into_iter().last().map(|(key, _)| key);
        }
        lost.sort_unstable();
        lost.dedup();
        lost.truncate(LOST_SHOWN);
        Ok(lost)
    }
}
