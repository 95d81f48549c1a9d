//! Operations on single files, for repair, census and scrub. Requests of clients use any files that answer.

use std::ops::Range;
use std::sync::Arc;

use super::LocalPartFiles;
use super::slot::VolumeFailure;
use super::slot::VolumeSlot;
use crate::base::BlobId;
use crate::volume;
use crate::volume::AlignedBuffer;
use crate::volume::DiskOperation;
use crate::volume::PartName;
use crate::volume::PartReader;
use crate::volume::PartWriter;
use crate::volume::Tail;
use crate::volume::VolumeErrorKind;

/// State of a copy or a shard on one volume.
pub(crate) enum CopyState {
    /// Copy whose footer, block table and owner are valid. Its payload has not been read.
    Valid(Arc<PartReader>),
    /// Copy that is damaged or cannot be read, with the reason.
    Bad(String),
    /// The volume has no file of this blob.
    Missing,
    /// The volume cannot be read now, so it is unknown whether it has a copy. Contains the reason.
    Unreachable(String),
}

/// The only reason for [`CopyState::Unreachable`] that is no failure.
pub(super) const BEING_WRITTEN: &str = "it is being written";

/// Copy that is being written to one volume. If it is dropped before it is complete, a thread of the volume
/// deletes its file, because the disk may hang.
pub(crate) struct NewCopy {
    slot: Arc<VolumeSlot>,
    writer: Option<Arc<PartWriter>>,
}

impl Drop for NewCopy {
    fn drop(&mut self) {
        if let Some(writer) = self.writer.take() {
            // If the queue is full, the file stays as an orphan, which the sweep deletes.
            let _ = self.slot.pool.start(move || drop(writer));
        }
    }
}

impl NewCopy {
    /// Writes a full buffer at `offset`.
    pub(crate) async fn write(&self, buffer: AlignedBuffer, offset: u64) -> Result<(), VolumeFailure> {
        self.with_writer(DiskOperation::Write, move |writer| writer.write_at(&buffer, offset)).await
    }

    /// Writes the tail and makes the copy durable.
    pub(crate) async fn finish(self, tail: Tail) -> Result<(), VolumeFailure> {
        self.with_writer(DiskOperation::Sync, move |writer| writer.finish(&tail)).await
    }

    async fn with_writer(
        &self,
        operation: DiskOperation,
        work: impl FnOnce(&PartWriter) -> Result<(), volume::Error> + Send + 'static,
    ) -> Result<(), VolumeFailure> {
        let Some(writer) = self.writer.clone() else { return Err(VolumeFailure::Stalled) };
        let call = self.slot.start_call(operation, move || work(&writer))?;
        self.slot.finish_call(call).await
    }
}

impl VolumeSlot {
    /// Returns whether the volume can be read now. This does not wait for its disk.
    pub(crate) fn answers(&self) -> bool {
        self.may_read()
    }

    /// Checks the copy on the volume without reading its payload.
    pub(crate) async fn look(self: &Arc<Self>, name: PartName) -> CopyState {
        if !self.may_read() {
            return CopyState::Unreachable("the volume does not answer".to_owned());
        }
        let opened = self.call(move |volume| {
            if volume.is_writing_file(name) {
                return Ok(None);
            }
            let reader = volume.open_file(name)?;
            // This reads and verifies the block table and the owner.
            reader.blob_tail()?;
            Ok(Some(Arc::new(reader)))
        });
        match opened.await {
            Ok(Some(reader)) => CopyState::Valid(reader),
            Ok(None) => CopyState::Unreachable(BEING_WRITTEN.to_owned()),
            Err(failure) if failure.is_not_found() => CopyState::Missing,
            Err(failure) if failure.is_bad_copy() => CopyState::Bad(failure.to_string()),
            Err(failure) => CopyState::Unreachable(failure.to_string()),
        }
    }

    /// Reads and verifies a range of a copy.
    pub(crate) async fn verify(
        self: &Arc<Self>,
        reader: &Arc<PartReader>,
        range: Range<u64>,
    ) -> Result<(), VolumeFailure> {
        let reader = Arc::clone(reader);
        let call = self.start_call(DiskOperation::Read, move || reader.verify(range, &mut Vec::new()))?;
        self.finish_call(call).await
    }

    /// Moves a bad copy to quarantine, so that it is never read again. Returns `false` if there is no copy.
    pub(crate) async fn quarantine(self: &Arc<Self>, name: PartName) -> Result<bool, VolumeFailure> {
        self.call_for(DiskOperation::Write, move |volume| volume.quarantine_file(name)).await
    }

    /// Renames a copy that was written under the name `written` to its final name.
    pub(crate) async fn adopt(
        self: &Arc<Self>,
        written: BlobId,
        name: PartName,
    ) -> Result<(), VolumeFailure> {
        self.call_for(DiskOperation::Write, move |volume| volume.adopt_file(written, name)).await
    }

    /// Deletes the copy on this volume. Returns `false` if there is none.
    pub(crate) async fn remove(self: &Arc<Self>, name: PartName) -> Result<bool, VolumeFailure> {
        self.call_for(DiskOperation::Write, move |volume| volume.remove_file(name)).await
    }

    /// Lists the part files of one directory, in order.
    pub(crate) async fn list_files(self: &Arc<Self>, first: u8) -> Result<Vec<PartName>, VolumeFailure> {
        self.call(move |volume| volume.list_files(first)).await
    }

    /// Lists the files of one blob. This reads its whole directory.
    pub(super) async fn files_of(self: &Arc<Self>, blob: BlobId) -> Result<Vec<PartName>, VolumeFailure> {
        self.call(move |volume| volume.files_of(blob)).await
    }

    /// Returns those of the files that exist.
    pub(super) async fn existing(
        self: &Arc<Self>,
        names: Vec<PartName>,
    ) -> Result<Vec<PartName>, VolumeFailure> {
        let existing = self.call(move |volume| {
            let mut existing = Vec::new();
            for name in names {
                existing.extend(volume.stat_file(name)?.map(|_| name));
            }
            Ok((!existing.is_empty() || volume.is_there()).then_some(existing))
        });
        existing.await?.ok_or(VolumeFailure::Absent)
    }

    /// Returns the total length of part files in bytes. Missing files count as empty.
    pub(crate) async fn lengths(self: &Arc<Self>, names: Vec<PartName>) -> Result<u64, VolumeFailure> {
        self.call(move |volume| {
            let mut bytes = 0;
            for name in names {
                bytes += volume.stat_file(name)?.map_or(0, |stat| stat.length);
            }
            Ok(bytes)
        })
        .await
    }

    /// Deletes the copies of these blobs in quarantine. An error does not count against the volume, which would then be skipped.
    pub(crate) async fn remove_quarantined(
        self: &Arc<Self>,
        blobs: Vec<BlobId>,
    ) -> Result<(), VolumeFailure> {
        self.call(move |volume| Ok(volume.remove_quarantined(&blobs))).await?.map_err(VolumeFailure::Volume)
    }

    /// Returns the number of copies in quarantine.
    pub(crate) async fn quarantined(self: &Arc<Self>) -> Result<usize, VolumeFailure> {
        self.call(|volume| volume.quarantined()).await
    }
}

impl VolumeFailure {
    /// Returns whether the copy is damaged or missing. Otherwise the volume cannot be used now.
    pub(crate) fn is_of_copy(&self) -> bool {
        self.is_bad_copy() || self.is_not_found()
    }

    /// Returns whether the volume is full.
    pub(crate) fn is_full(&self) -> bool {
        self.is_no_space()
    }
}

impl LocalPartFiles {
    /// Creates a file with `length` bytes of payload on one volume, under the name `name`. If an earlier
    /// attempt left a file of this name, that file is deleted.
    pub(crate) async fn create_on(
        &self,
        slot: &Arc<VolumeSlot>,
        name: PartName,
        length: u64,
    ) -> Result<NewCopy, VolumeFailure> {
        let created =
            slot.call_for(DiskOperation::Write, move |volume| match volume.create_file(name, Some(length)) {
                Err(error) if is_existing_file(&error) && !volume.is_writing_file(name) => {
                    volume.remove_file(name)?;
                    volume.create_file(name, Some(length))
                }
                created => created,
            });
        let writer = created.await?;
        Ok(NewCopy { slot: Arc::clone(slot), writer: Some(Arc::new(writer)) })
    }

    /// Reads and verifies a range of a copy, and returns it in a buffer.
    pub(crate) async fn read_on(
        &self,
        slot: &Arc<VolumeSlot>,
        reader: &Arc<PartReader>,
        range: Range<u64>,
    ) -> Result<AlignedBuffer, VolumeFailure> {
        let (reader, mut buffer) = (Arc::clone(reader), self.buffers.take_for_repair());
        let call = slot.start_call(DiskOperation::Read, move || {
            let mut bytes = Vec::with_capacity((range.end - range.start) as usize);
            reader.read_verified(range.clone(), &mut bytes)?;
            reader.forget(range);
            buffer.fill_from(&bytes);
            Ok(buffer)
        })?;
        slot.finish_call(call).await
    }
}

/// Returns whether a file was not created because its name exists.
fn is_existing_file(error: &volume::Error) -> bool {
    matches!(error.kind(), VolumeErrorKind::Io(error) if error.kind() == std::io::ErrorKind::AlreadyExists)
}
