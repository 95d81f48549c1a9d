//! Creation of missing copies.

use std::collections::BTreeSet;
use std::ops::Range;

use futures_util::future::join;

use super::inspect::CopyRepair;
use super::inspect::VolumeCopy;
use super::temporary_id;
use crate::local::copies::CopyState;
use crate::local::copies::NewCopy;
use crate::local::slot::VolumeFailure;
use crate::resources::Throttle;
use crate::sys::failpoint::failpoint;
use crate::sys::timer;
use crate::volume::AlignedBuffer;
use crate::volume::BLOCK_BYTES;
use crate::volume::BUFFER_BYTES;
use crate::volume::BlockSums;
use crate::volume::Footer;
use crate::volume::Tail;

/// Reason why a copy could not be created.
enum CreateCopyError {
    /// No copy has a good version of some block.
    NoSource,
    /// The volume for the new copy failed.
    Target(VolumeFailure),
}

impl From<VolumeFailure> for CreateCopyError {
    fn from(failure: VolumeFailure) -> Self {
        Self::Target(failure)
    }
}

impl<P: Throttle> CopyRepair<'_, P> {
    /// Creates a copy on every home volume that responds and has no good one. Copies that are found to be bad in the
    /// meantime are replaced too.
    pub(super) async fn create_missing_copies(&mut self) {
        while let Some(index) = self.next_target() {
            self.copies[index].was_tried = true;
            match self.create_copy(index).await {
                Ok(()) => {}
                Err(CreateCopyError::NoSource) => return,
                Err(CreateCopyError::Target(failure)) => {
                    let (blob, volume) = (self.blob, self.copies[index].slot.id());
                    match failure.is_full() {
                        // A warning would be repeated for every blob that belongs on this volume.
                        true => tracing::debug!(%blob, %volume, "there is no room for a copy here"),
                        false => tracing::warn!(%blob, %volume, %failure, "a copy could not be made here"),
                    }
                }
            }
        }
    }

    /// Returns the index of the next volume that needs a copy. Home volumes without any file come first, because no damaged
    /// copy must be replaced there.
    fn next_target(&self) -> Option<usize> {
        let needs_copy = |copy: &VolumeCopy| {
            !copy.was_tried && !copy.is_good() && !matches!(copy.state, CopyState::Unreachable(_))
        };
        let next_home = |has_file: bool| {
            let is_next =
                move |copy: &VolumeCopy| copy.is_home && needs_copy(copy) && copy.has_file() == has_file;
            self.copies.iter().position(is_next)
        };
        next_home(false).or_else(|| next_home(true)).or_else(|| self.next_substitute())
    }

    /// Returns the index of the next volume of the pool that can store the copy of a home volume that failed, for example
    /// because it is full. Returns `None` if there are enough copies.
    fn next_substitute(&self) -> Option<usize> {
        let good = self.copies.iter().filter(|copy| copy.is_good()).count();
        let has_failed = |copy: &VolumeCopy| copy.is_home && copy.was_tried && !copy.is_good();
        if good >= self.replicas() || !self.copies.iter().any(has_failed) {
            return None;
        }
        let is_usable = |copy: &VolumeCopy| {
            !copy.is_home && copy.is_in_pool && !copy.was_tried && matches!(copy.state, CopyState::Missing)
        };
        self.copies.iter().position(is_usable)
    }

    async fn create_copy(&mut self, index: usize) -> Result<(), CreateCopyError> {
        let source = self.copies.iter().find_map(VolumeCopy::reader).ok_or(CreateCopyError::NoSource)?;
        let footer = source.footer().clone();
        let (slot, blob) = (self.copies[index].slot.clone(), self.blob);
        let replaces_file = self.copies[index].has_file();
        let id = if replaces_file { temporary_id(blob) } else { blob };
        failpoint!("store::repair::before_copy");
        let new_copy = self.parts.create_on(&slot, id.into(), footer.length).await?;
        let tail = self.write_payload(&new_copy, &footer).await?;
        failpoint!("store::repair::before_finish");
        new_copy.finish(tail).await?;
        failpoint!("store::repair::after_finish");
        if replaces_file {
            failpoint!("store::repair::before_quarantine");
            // Between quarantine and renaming, this volume has no copy with the right name. So the bad copy is only moved to
            // quarantine if another copy is known to be good. Otherwise the new copy replaces it in one step. Nothing is
            // lost, because the new copy contains all good blocks of the bad one.
            if self.copies.iter().any(|copy| copy.is_good() && copy.is_verified) {
                self.progress.quarantined += usize::from(slot.quarantine(blob.into()).await?);
                failpoint!("store::repair::before_adopt");
            }
            slot.adopt(id, blob.into()).await?;
        }
        // If a copy is damaged, the new copy may be needed as the source of further copies, so it is opened.
        let state = match self.copies.iter().any(|copy| copy.damage.is_some()) {
            true => slot.look(blob.into()).await,
            false => CopyState::Missing,
        };
        let copy = &mut self.copies[index];
        (copy.state, copy.damage, copy.is_verified, copy.is_new) = (state, None, true, true);
        self.progress.copies += 1;
        self.progress.bytes += footer.file_bytes();
        Ok(())
    }

    /// Writes the payload of a new copy, and returns its tail. The next buffer is read while the previous one is written.
    async fn write_payload(&mut self, new_copy: &NewCopy, footer: &Footer) -> Result<Tail, CreateCopyError> {
        let mut sums = BlockSums::new();
        let (mut from, mut rest, mut sources) = (0, None, BTreeSet::new());
        let end_of = |from: u64| footer.length.min(from + BUFFER_BYTES as u64);
        let mut next = if footer.length > 0 { Some(self.read_good(0..end_of(0)).await?) } else { None };
        while let Some((buffer, source)) = next.take() {
            let (begun, end) = (timer::now(), end_of(from));
            sources.insert(source);
            sums.update(buffer.bytes());
            match buffer.is_full() {
                true if end < footer.length => {
                    let read = self.read_good(end..end_of(end));
                    let (written, read) = join(new_copy.write(buffer, from), read).await;
                    written?;
                    next = Some(read?);
                }
                true => new_copy.write(buffer, from).await?,
                false => rest = Some(buffer),
            }
            self.throttle.spent(end - from, timer::since(begun)).await;
            from = end;
        }
        // If all bytes came from one copy, that copy has been read completely.
        if let (Some(Some(source)), 1) = (sources.first(), sources.len()) {
            self.copies[*source].is_verified = true;
        }
        let owner = self.owner().await.ok_or(CreateCopyError::NoSource)?;
        let rest = rest.as_ref().map_or(&[][..], AlignedBuffer::bytes);
        let tail = Tail::new((self.blob, footer.created), footer.length, rest, sums, footer.md5, &owner);
        match tail.footer() == footer {
            true => Ok(tail),
            false => Err(CreateCopyError::NoSource),
        }
    }

    /// Reads a verified range that begins with a block. Returns the bytes, and the index of their copy if they are all from one.
    async fn read_good(
        &mut self,
        range: Range<u64>,
    ) -> Result<(AlignedBuffer, Option<usize>), CreateCopyError> {
        if let Ok((buffer, source)) = self.read_from_one(range.clone()).await {
            return Ok((buffer, Some(source)));
        }
        let mut blocks =
            range.clone().step_by(BLOCK_BYTES).map(|start| start..range.end.min(start + BLOCK_BYTES as u64));
        let (mut buffer, _) = self.read_from_one(blocks.next().ok_or(CreateCopyError::NoSource)?).await?;
        for block in blocks {
            buffer.fill_from(self.read_from_one(block).await?.0.bytes());
        }
        Ok((buffer, None))
    }

    /// Reads a verified range from the first copy in which it is good. Returns the bytes and the index of that copy. Copies with known
    /// damage are tried last.
    async fn read_from_one(&mut self, range: Range<u64>) -> Result<(AlignedBuffer, usize), CreateCopyError> {
        let readable = |is_damaged: bool| {
            let is_match = move |(_, copy): &(usize, &VolumeCopy)| {
                copy.reader().is_some() && copy.damage.is_some() == is_damaged
            };
            self.copies.iter().enumerate().filter(is_match).map(|(index, _)| index)
        };
        let order: Vec<usize> = readable(false).chain(readable(true)).collect();
        for index in order {
            let copy = &self.copies[index];
            let Some(reader) = copy.reader() else { continue };
            let read = self.parts.read_on(&copy.slot, reader, range.clone()).await;
            let failure = match read {
                Ok(buffer) => return Ok((buffer, index)),
                Err(failure) => failure,
            };
            let (blob, volume) = (self.blob, copy.slot.id());
            tracing::warn!(%blob, %volume, %failure, "a copy is bad; another is tried");
            let copy = &mut self.copies[index];
            match failure.is_of_copy() {
                true => copy.damage = Some(failure.to_string()),
                false => copy.state = CopyState::Unreachable(failure.to_string()),
            }
        }
        Err(CreateCopyError::NoSource)
    }

    /// Returns the owner section of the blob. The inspection has already read and checked it.
    async fn owner(&self) -> Option<Vec<u8>> {
        self.copies.iter().filter_map(VolumeCopy::reader).find_map(|reader| reader.owner().ok())
    }
}
