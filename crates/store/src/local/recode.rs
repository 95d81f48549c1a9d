//! Converts one blob to the code and the class that the settings ask for. The blob keeps its id and its payload.
//!
//! The steps, and the state if the server stops after a step:
//!
//! 1. All new files are written and synced, beside the old ones. The location still names the old files, so the next
//!    census has the new ones deleted.
//! 2. The new files are read back, and their parity is calculated again. Nothing has changed.
//! 3. The new location is committed. The next census has the old files deleted, after the new ones were read once more.
//! 4. The old files are deleted. A running read keeps the files that it has opened, and finds the new location after a miss.

use bytes::Bytes;

use super::LocalPartFiles;
use super::RepairRequest;
use super::Sink;
use super::VolumeMap;
use super::copies::CopyState;
use super::create_shards::CodeLimits;
use super::create_shards::create_shards;
use super::locations::BlobFiles;
use super::open_blob::OpenBlob;
use super::parts::names_of;
use super::pool::by_free_space;
use super::scrub::FileVerdict;
use crate::base::BlobId;
use crate::base::ErasureCode;
use crate::base::VolumeClass;
use crate::local::NewBlob;
use crate::local::RepairOutcome;
use crate::meta::records::BlobLocation;
use crate::resources::Error;
use crate::resources::Throttle;
use crate::sys::failpoint::failpoint;
use crate::sys::timer;
use crate::volume::BUFFER_BYTES;
use crate::volume::BlockSums;
use crate::volume::PartTail;
use crate::volume::Tail;

/// Result of recoding a blob.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RecodeOutcome {
    /// The blob was converted. Contains the length of its payload.
    Converted(u64),
    /// The blob needs no change, or was deleted.
    Unchanged,
    /// Too few volumes can be written now.
    LacksVolumes,
    /// Another job has locked the blob.
    Locked,
}

impl LocalPartFiles {
    /// Recodes a blob that the caller has locked. `class` is the class that its objects ask for.
    ///
    /// # Errors
    /// The blob cannot be read, or there is no room for it. It stays as it is then.
    pub(crate) async fn recode<P: Throttle>(
        &self,
        blob: BlobId,
        class: Option<VolumeClass>,
        throttle: &P,
    ) -> Result<RecodeOutcome, Error> {
        let damaged = |reason: &str| Error::Damaged { blob, reason: reason.to_owned() };
        let (members, row) = (self.members(), self.location(blob).await?);
        let mut source = self.open(blob, 0).await?.ok_or_else(|| damaged("no copy was found"))?;
        let tail = Bytes::from(source.tail().ok_or_else(|| damaged("its tail cannot be read"))?);
        let tail = PartTail::decode(blob, &tail).map_err(damaged)?;
        let (pool, length) = (members.pool(class), tail.footer().length);
        let (content_length, stored) = (Some(tail.content_length()), NewBlob::stored_length_of(&tail));
        let new = NewBlob { content_length, stored, class: pool.class, may_use_reserve: false };
        let (old_code, code) = (source.shards().map(|shards| shards.sources.code), pool.full_code_for(&new));
        let shape = |code: Option<ErasureCode>| code.map(|code| (code.data, code.parity));
        let is_in_place = pool.class.is_none() || row.as_ref().is_some_and(|row| row.class == pool.class);
        let old_names = names_of(blob, old_code);
        let old_width = match old_code {
            Some(code) => code.width(),
            None => members.stored_copies(row.as_ref(), members.find(&old_names).await.0.len()),
        };
        let width = code.map_or(members.replicas(), ErasureCode::width);
        if shape(old_code) == shape(code) && old_width == width && is_in_place {
            return Ok(RecodeOutcome::Unchanged);
        }
        if pool.slots.iter().filter(|slot| slot.may_write()).count() < width {
            return Ok(RecodeOutcome::LacksVolumes);
        }
        let needed = |code: Option<ErasureCode>| code.map_or(1, ErasureCode::needed);
        let grows = !is_in_place || width * needed(old_code) > old_width * needed(code);
        if grows && !pool.has_room_to_grow() {
            return Err(Error::NoSpace);
        }
        if shape(old_code) == shape(code) {
            let mut target = members.find(&old_names).await.location(old_code, pool.class);
            if code.is_none() {
                let holders = target.volumes.iter().filter_map(|volume| pool.slot((*volume)?));
                target.volumes = by_free_space(blob, holders, width).iter().map(|it| Some(it.id())).collect();
                target.volumes.resize(width, None);
            }
            self.move_to(blob, &target, throttle).await?;
            return Ok(RecodeOutcome::Converted(length));
        }
        self.remove_leftovers(&members, blob, code, throttle).await?;
        let sink = self.create_all(&members, blob, &new, code).await?;
        let location = self.write_verified(sink, (&mut source, &tail), throttle).await?;
        failpoint!("store::recode::before_commit");
        self.commit_location(blob, location.as_ref()).await?;
        failpoint!("store::recode::before_unlink");
        if let Err(error) = members.remove_files(members.find(&old_names).await).await {
            tracing::debug!(%blob, %error, "old files are left to the census");
        }
        Ok(RecodeOutcome::Converted(length))
    }

    /// Moves the files of a blob to the volumes of another class, or changes the number of its copies.
    async fn move_to<P: Throttle>(
        &self,
        blob: BlobId,
        target: &BlobLocation,
        throttle: &P,
    ) -> Result<(), Error> {
        let request = RepairRequest { blob, is_suspect: false, queued: 0, target: Some(target) };
        match self.repair(request, throttle).await?.summary.outcome {
            RepairOutcome::Healthy => Ok(()),
            RepairOutcome::Lost => Err(Error::Damaged { blob, reason: "it cannot be moved".to_owned() }),
            _ => Err(Error::unavailable("the volumes that must take it are full or have failed")),
        }
    }

    /// Deletes the files of an interrupted attempt. The repair first proves that they are not needed.
    async fn remove_leftovers<P: Throttle>(
        &self,
        members: &VolumeMap,
        blob: BlobId,
        code: Option<ErasureCode>,
        throttle: &P,
    ) -> Result<(), Error> {
        let names = names_of(blob, code);
        if members.find(&names).await.0.is_empty() {
            return Ok(());
        }
        self.repair(RepairRequest { blob, is_suspect: true, queued: 0, target: None }, throttle).await?;
        match members.find(&names).await.0.is_empty() {
            true => Ok(()),
            false => Err(Error::unavailable("files of an interrupted recoding are in the way")),
        }
    }

    /// Creates all files of the code, or none.
    async fn create_all(
        &self,
        members: &VolumeMap,
        blob: BlobId,
        new: &NewBlob,
        code: Option<ErasureCode>,
    ) -> Result<Sink, Error> {
        let pool = members.pool(new.class);
        // Only writes of clients end the suspension of a slow volume, so a recoding must not wait for that.
        let usable = pool.slots.iter().filter(|slot| slot.may_write()).collect();
        let sink = match code {
            None => Some(self.create_copies(members, blob, new, false).await?),
            Some(code) => create_shards(
                (pool, usable),
                blob,
                new,
                CodeLimits { data_min: code.data, ..CodeLimits::ANY },
            )
            .await
            .map(|created| self.sink_of_shards(blob, created, (pool.class, false), None)),
        };
        sink.filter(Sink::is_complete)
            .ok_or_else(|| Error::unavailable("too few volumes have room and accept a file"))
    }

    /// Writes the new files and reads them back. Returns their location. After an error, they are deleted.
    async fn write_verified<P: Throttle>(
        &self,
        sink: Sink,
        (source, tail): (&mut OpenBlob, &PartTail),
        throttle: &P,
    ) -> Result<Option<BlobLocation>, Error> {
        let (blob, code) = (sink.id(), sink.code());
        let written = async {
            let location = self.write(sink, (source, tail), throttle).await?;
            failpoint!("store::recode::before_verify");
            self.read_back(blob, location.as_ref(), throttle).await.map(|()| location)
        };
        let written = written.await;
        if written.is_err() {
            let members = self.members();
            let _ = members.remove_files(members.find(&names_of(blob, code)).await).await;
        }
        written
    }

    async fn write<P: Throttle>(
        &self,
        mut sink: Sink,
        (source, tail): (&mut OpenBlob, &PartTail),
        throttle: &P,
    ) -> Result<Option<BlobLocation>, Error> {
        let (footer, mut sums, mut rest) = (tail.footer(), BlockSums::new(), Bytes::new());
        let chunk = |from: u64| from..footer.length.min(from + BUFFER_BYTES as u64);
        for range in (0..footer.length).step_by(BUFFER_BYTES).map(chunk) {
            let begun = timer::now();
            let bytes = self.read(source, range.clone()).await?;
            if range.end < footer.length {
                source.read_ahead(chunk(range.end));
            }
            sums.update(&bytes);
            if bytes.len() < BUFFER_BYTES {
                rest = bytes;
            } else {
                let mut buffer = self.buffers.take().await?;
                buffer.fill_from(&bytes);
                let writes = sink.write(buffer.share(), range.start);
                sink.settle(writes).await?;
            }
            throttle.spent(range.end - range.start, timer::since(begun)).await;
        }
        let new_tail =
            Tail::new((footer.id, footer.created), footer.length, &rest, sums, footer.md5, tail.owner());
        if new_tail.footer() != footer {
            return Err(Error::Damaged {
                blob: footer.id,
                reason: "its payload differs from its tail".to_owned(),
            });
        }
        let written = sink.finish(new_tail).await?;
        match written.missing {
            0 => Ok(written.location.map(|location| *location)),
            _ => Err(Error::unavailable("a volume has failed during the recoding")),
        }
    }

    /// Reads every new file completely, and calculates the parity again.
    pub(super) async fn read_back<P: Throttle>(
        &self,
        blob: BlobId,
        location: Option<&BlobLocation>,
        throttle: &P,
    ) -> Result<(), Error> {
        let failed = || Error::unavailable("a new file could not be read back");
        let (members, code) = (self.members(), location.and_then(|location| location.code));
        let BlobFiles(files) = members.find(&names_of(blob, code)).await;
        if files.len() < code.map_or(members.replicas(), ErasureCode::width) {
            return Err(failed());
        }
        let Some(code) = code else {
            for (volume, name) in files {
                let slot = members.slot(volume).ok_or_else(failed)?;
                let CopyState::Valid(reader) = slot.look(name).await else { return Err(failed()) };
                matches!(slot.verify_all(&reader, throttle).await.0, FileVerdict::Good)
                    .then_some(())
                    .ok_or_else(failed)?;
            }
            return Ok(());
        };
        let mut opened = self.open_at(blob, location).await?;
        let shards = opened.shards().ok_or_else(failed)?;
        for from in (0..shards.shard_length(0)).step_by(BUFFER_BYTES) {
            let begun = timer::now();
            shards.is_intact(from..from + BUFFER_BYTES as u64).await.then_some(()).ok_or_else(failed)?;
            let read = (shards.shard_length(0) - from).min(BUFFER_BYTES as u64) * u64::from(code.data);
            throttle.spent(read, timer::since(begun)).await;
        }
        Ok(())
    }
}
