//! Writes the content of small blobs and of other packs to one new pack.
//!
//! The steps, and the state if the server stops after a step:
//!
//! 1. The members are read and verified. Nothing has changed.
//! 2. The pack is written, synced and read back. It is an orphan, which the sweep deletes.
//! 3. One commit gives the pack its row and the members their new positions. The reclaim job deletes files of their own.
//! 4. Another commit ends the packs that have no member left. Without it, the next pass finds them empty.

use futures_util::StreamExt as _;
use futures_util::stream;

use super::members::MemberMove;
use super::members::WrittenPack;
use super::pass::PackReport;
use super::plan::PackPlan;
use super::plan::PackSource;
use crate::base::BlobId;
use crate::local::Extracted;
use crate::local::PackReader;
use crate::local::entry_of;
use crate::local::place_of;
use crate::meta::Transaction;
use crate::meta::keys::packs;
use crate::store::BlobMaintenance;
use crate::store::Error;
use crate::store::Throttle;
use crate::sys::failpoint::failpoint;
use crate::sys::timer;
use crate::volume::PackContent;
use crate::volume::PackEntry;

/// Sources that are read at the same time.
const PARALLEL: usize = 4;

/// The members that one source has supplied, and the last reason why it did not supply another.
type SourceContent = (Vec<Extracted>, Option<Error>);

impl BlobMaintenance<'_> {
    /// Carries out a plan. Returns whether it has written a pack. Sources with unreadable content keep it, and are added to
    /// the report, unless readable content had to stay too: the next pass must move that.
    pub(super) async fn rewrite_into_pack<P: Throttle>(
        self,
        plan: &PackPlan,
        report: &mut PackReport,
        throttle: &P,
    ) -> Result<bool, Error> {
        let mut guard = self.store.blobs().register(self.store.new_blob_id());
        let (volumes, pack) = (&self.store.local_volumes, guard.id());
        let (mut content, mut moves, mut begun) = (PackContent::default(), Vec::new(), timer::now());
        let known_unreadable = report.unreadable.len();
        let read = async |source: &PackSource| (*source, self.read_source(*source).await);
        let mut sources = stream::iter(&plan.sources).map(read).buffered(PARALLEL);
        while let Some((source, read)) = sources.next().await {
            let ((members, error), before) = (read?, content.member_bytes());
            for Extracted { payload, tail } in members {
                content.align_for(payload.len());
                let entry = content.add(tail.footer().id, payload, tail.bytes().clone());
                moves.push(MemberMove::of(
                    source,
                    entry.blob,
                    place_of(pack, &entry, tail.frames().is_some()),
                ));
            }
            if let Some(error) = error {
                report.unreadable.extend(self.report_unreadable(source.id(), &error).await?);
            }
            throttle.spent(content.member_bytes() - before, timer::since(begun)).await;
            begun = timer::now();
        }
        let mut is_written = false;
        if !moves.is_empty() {
            // While some volumes take uploads, merges would fill the reserve of the others, and free nothing there.
            let may_use_reserve = plan.is_due || !volumes.has_room_for_copies(&content, plan.class);
            let freed_bytes = if may_use_reserve { plan.stored_bytes } else { 0 };
            let sink = volumes.create_pack(pack, &content, plan.class, freed_bytes).await?;
            guard.set_code(sink.code());
            guard.set_written(volumes.write_pack(sink, (&content, self.store.clock.now()), throttle).await?);
            failpoint!("store::pack::before_commit");
            // A blob that another job has locked stays where it is.
            let try_lock = |it: MemberMove| Some((self.store.guards.blob_locks.try_lock(it.blob)?, it));
            let blobs = Vec::from_iter(moves.iter().map(|it| it.blob));
            let (_locks, moves): (Vec<_>, Vec<_>) = moves.into_iter().filter_map(try_lock).unzip();
            let has_locked = moves.len() < blobs.len();
            let has_erased = self.store.trash().has_erased(blobs).await?;
            let written = WrittenPack { id: pack, bytes: content.member_bytes(), has_erased };
            is_written = self.commit_members(&written, Some(guard), &moves).await?;
            if has_locked || !is_written {
                report.unreadable.truncate(known_unreadable);
                report.has_skipped = true;
            }
        }
        let old = plan.sources.iter().filter(|source| matches!(source, PackSource::Pack(_)));
        self.recount_packs(&old.map(|source| source.id()).collect::<Vec<_>>()).await?;
        Ok(is_written)
    }

    async fn read_source(self, source: PackSource) -> Result<SourceContent, Error> {
        let volumes = &self.store.local_volumes;
        let PackSource::Single(blob, revision) = source else { return self.read_members(source.id()).await };
        // A copy that has arrived from elsewhere can find the blob still in its pack.
        if !self.needs_files(blob).await? {
            let mut transaction = Transaction::new();
            transaction.expect_unchanged(packs::queued(blob), Some(revision));
            volumes.put_queued(&mut transaction, blob, None);
            return self.store.try_commit(transaction).await.map(|_| (Vec::new(), None));
        }
        Ok(match async { PackReader::open(volumes, blob).await?.into_whole().await }.await {
            Ok(whole) => (vec![whole], None),
            Err(error) => (Vec::new(), Some(error)),
        })
    }

    async fn read_members(self, pack: BlobId) -> Result<SourceContent, Error> {
        let entries = self.entries_in(pack).await?;
        let (mut members, mut last_error) = (Vec::with_capacity(entries.len()), None);
        if entries.is_empty() {
            return Ok((members, None));
        }
        let mut reader = match PackReader::open(&self.store.local_volumes, pack).await {
            Ok(reader) => reader,
            Err(error) => return Ok((members, Some(error))),
        };
        for entry in &entries {
            match reader.member(entry).await {
                Ok(member) => members.push(member),
                Err(error) => last_error = Some(error),
            }
        }
        Ok((members, last_error))
    }

    /// Returns the first members of a pack that cannot be read, or the blob itself if it is no pack.
    pub(in crate::store) async fn unreadable_in(
        self,
        blob: BlobId,
        limit: usize,
    ) -> Result<Vec<BlobId>, Error> {
        let volumes = &self.store.local_volumes;
        if volumes.pack(blob).await?.is_none() {
            return Ok(vec![blob]);
        }
        let (mut reader, mut unreadable) = (PackReader::open(volumes, blob).await.ok(), Vec::new());
        for entry in self.entries_in(blob).await? {
            if unreadable.len() == limit {
                break;
            }
            let is_readable = match &mut reader {
                Some(reader) => reader.member(&entry).await.is_ok(),
                None => false,
            };
            unreadable.extend((!is_readable).then_some(entry.blob));
        }
        Ok(unreadable)
    }

    /// Returns the blobs whose position is in a pack, in the order of their bytes.
    async fn entries_in(self, pack: BlobId) -> Result<Vec<PackEntry>, Error> {
        let places = self.places_in(pack).await?.into_iter();
        let mut entries: Vec<_> = places.filter_map(|(blob, place)| Some(entry_of(blob, &place?))).collect();
        entries.sort_unstable_by_key(|entry| entry.offset);
        Ok(entries)
    }

    /// Passes a damaged source to the repair job. Returns it unless it was only deleted meanwhile.
    async fn report_unreadable(self, source: BlobId, error: &Error) -> Result<Option<BlobId>, Error> {
        if !self.needs_files(source).await? {
            return Ok(None);
        }
        tracing::warn!(blob = %source, %error, "content that cannot be read stays out of a new pack");
        if matches!(error, Error::Damaged { .. }) {
            self.store.blobs().damage_report().enqueue_repair(source, 1).await;
        }
        Ok(Some(source))
    }
}
