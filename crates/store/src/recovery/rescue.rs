//! Repairs blobs of which this store has no sound copy left, from the standby, a backup or the archive.
//!
//! A blob never changes, and has the same id and checksums everywhere. So any copy is the right one, however old it is.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::collections::BTreeSet;

use futures_util::StreamExt as _;
use futures_util::TryStreamExt as _;
use futures_util::stream;
use tokio::sync::Mutex;

use super::backup::parts::BackedUpPart;
use super::backup::parts::PARALLEL;
use super::backup::parts::by_folder;
use super::backup::repository::Repository;
use super::copier::rewrite::BlobRewriter;
use super::copier::rewrite::BlobSource;
use super::standby::message::SiteLink;
use crate::base::BlobId;
use crate::meta::keys;
use crate::meta::records::BackupPlan;
use crate::recovery::Recovery as _;
use crate::recovery::RecoveryError;
use crate::store::Error;
use crate::store::Store;
use crate::store::Throttle;
use crate::store::archive::slices::SliceSource;
use crate::store::transfer::blob::BlobSlice;

/// Number of blobs that are asked for together. Lost packs can have many more members.
const GROUP_MAX: usize = 65_536;

/// The places that may have a copy of a lost blob.
pub struct RescueSources<'a> {
    store: &'a Store,
    standby: Option<SiteLink>,
    plans: Vec<BackupPlan>,
}

/// The result of an attempt to rescue some blobs.
#[derive(Default)]
pub struct RescueReport {
    /// The blobs that no source has supplied. Those that another job had locked are not among them.
    pub lost: BTreeSet<BlobId>,
    /// Number of blobs that can be read again.
    pub rescued: u64,
    /// The last error of a source or of a write.
    pub error: Option<RecoveryError>,
}

/// A blob on the standby, with its first slice.
struct StandbyPart<'a> {
    link: &'a SiteLink,
    blob: BlobId,
    first: BlobSlice,
}

impl BlobSource for StandbyPart<'_> {
    async fn slice(&self, number: u32) -> Result<BlobSlice, RecoveryError> {
        let slice =
            if number == 0 { Some(self.first.clone()) } else { self.link.fetch(self.blob, number).await? };
        slice.ok_or_else(|| format!("the part {} is damaged on both sites", self.blob).into())
    }
}

/// A blob in the archive, of which the store has had a retrieved copy.
struct ArchivedPart<'a>(Mutex<SliceSource<'a>>);

impl BlobSource for ArchivedPart<'_> {
    async fn slice(&self, number: u32) -> Result<BlobSlice, RecoveryError> {
        Ok(self.0.lock().await.read(number).await?)
    }
}

impl<'a> RescueSources<'a> {
    /// Returns `None` if there is no source, or while a volume is unreachable, because that may have the missing files.
    pub async fn of(store: &'a Store) -> Result<Option<Self>, Error> {
        let (standby, plans) = (SiteLink::to_standby(store).await?, store.backups().plans().await?);
        let has_all_volumes = store.local_volumes.members().slots().iter().all(|slot| slot.answers());
        let has_source = standby.is_some() || !plans.is_empty() || store.archive_queue().is_configured();
        Ok((has_all_volumes && has_source).then_some(Self { store, standby, plans }))
    }

    /// Rescues blobs, and the members of those that are packs. The sources know nothing of this store's packs.
    pub async fn rescue<P: Throttle>(&self, mut lost: BTreeSet<BlobId>, throttle: &P) -> RescueReport {
        let mut report = RescueReport::default();
        while !lost.is_empty() {
            let mut containers = BTreeMap::new();
            while containers.len() < GROUP_MAX
                && let Some(container) = lost.pop_first()
            {
                match self.store.local_volumes.contents_of(container).await {
                    Ok(blobs) => containers.extend(blobs.into_iter().map(|blob| (blob, container))),
                    Err(error) => {
                        report.lost.insert(container);
                        report.error = Some(error.into());
                    }
                }
            }
            let group = self.ask_sources(containers.keys().copied().collect(), throttle).await;
            report.lost.extend(group.lost.iter().filter_map(|blob| containers.get(blob)));
            report.rescued += group.rescued;
            report.error = group.error.or(report.error);
        }
        report
    }

    /// Asks each source for the blobs that are still lost. The failure of one does not stop the others.
    async fn ask_sources<P: Throttle>(&self, lost: BTreeSet<BlobId>, throttle: &P) -> RescueReport {
        let report = RefCell::new(RescueReport { lost, ..RescueReport::default() });
        if let Some(link) = &self.standby
            && let Err(error) = self.ask_standby(link, &report, throttle).await
        {
            report.borrow_mut().error = Some(error);
        }
        for plan in self.plans.iter().take_while(|_| !report.borrow().lost.is_empty()) {
            if let Err(error) = self.ask_backup(plan, &report, throttle).await {
                report.borrow_mut().error = Some(error);
            }
        }
        if self.store.archive_queue().is_configured()
            && let Err(error) = self.ask_archive(&report, throttle).await
        {
            report.borrow_mut().error = Some(error);
        }
        report.into_inner()
    }

    async fn ask_archive<P: Throttle>(
        &self,
        report: &RefCell<RescueReport>,
        throttle: &P,
    ) -> Result<(), RecoveryError> {
        let lost = report.borrow().lost.clone();
        for blob in lost {
            let Some(id) = self.store.archive_queue().origin_of(blob).await? else { continue };
            match SliceSource::open(self.store, Some(id), blob).await {
                Err(error @ Error::Damaged { .. }) => report.borrow_mut().error = Some(error.into()),
                source => self.take(blob, &ArchivedPart(Mutex::new(source?)), report, throttle).await,
            }
        }
        Ok(())
    }

    async fn ask_standby<P: Throttle>(
        &self,
        link: &SiteLink,
        report: &RefCell<RescueReport>,
        throttle: &P,
    ) -> Result<(), RecoveryError> {
        let take = async |blob: BlobId| {
            if let Some(first) = link.fetch(blob, 0).await? {
                self.take(blob, &StandbyPart { link, blob, first }, report, throttle).await;
            }
            Ok(())
        };
        let lost = report.borrow().lost.clone();
        stream::iter(lost).map(take).buffer_unordered(PARALLEL).try_collect().await
    }

    async fn ask_backup<P: Throttle>(
        &self,
        plan: &BackupPlan,
        report: &RefCell<RescueReport>,
        throttle: &P,
    ) -> Result<(), RecoveryError> {
        let repository = self.store.backups().open(plan).await?;
        self.store
            .backups()
            .recording_damage(&repository, self.ask_repository(&repository, report, throttle))
            .await
    }

    async fn ask_repository<P: Throttle>(
        &self,
        repository: &Repository,
        report: &RefCell<RescueReport>,
        throttle: &P,
    ) -> Result<(), RecoveryError> {
        let mut listed = None;
        let lost = Vec::from_iter(report.borrow().lost.iter().copied());
        for blobs in by_folder(&lost) {
            let slices = &*repository.part_folder(&mut listed, blobs[0]).await?;
            let take = async |blob: BlobId| {
                self.take(blob, &BackedUpPart { repository, slices, blob }, report, throttle).await
            };
            let present = blobs.iter().copied().filter(|blob| slices.is_complete(*blob));
            stream::iter(present).for_each_concurrent(PARALLEL, take).await;
        }
        Ok(())
    }

    async fn take<P: Throttle>(
        &self,
        blob: BlobId,
        source: &impl BlobSource,
        report: &RefCell<RescueReport>,
        throttle: &P,
    ) {
        let taken = self.rewrite(blob, source, throttle).await;
        let mut report = report.borrow_mut();
        match taken {
            Ok(is_sound) => {
                report.lost.remove(&blob);
                report.rescued += u64::from(is_sound);
            }
            Err(error) => report.error = Some(error),
        }
    }

    /// Writes a blob again, and takes it out of the repair queue. Returns `false` if another job has locked it.
    async fn rewrite<P: Throttle>(
        &self,
        blob: BlobId,
        source: &impl BlobSource,
        throttle: &P,
    ) -> Result<bool, RecoveryError> {
        let (store, row) = (self.store, keys::repair(blob));
        if !(BlobRewriter { store }).verify_or_rewrite(blob, source, throttle).await? {
            return Ok(false);
        }
        if !store.is_shared() {
            store.maintenance().repair_blob(blob, throttle).await?;
        } else if let Some(task) = store.metadata.get(&row).await? {
            store.maintenance().recheck_part(&(row, task), true, throttle).await?;
        }
        Ok(true)
    }
}
