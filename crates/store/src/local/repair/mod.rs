//! Repair of the files of one blob. Afterwards, every volume on which the blob belongs has a good file, and no other volume
//! has one.
//!
//! The steps, and the state if the server stops after a step:
//!
//! 1. The files on every volume are inspected. Nothing has changed.
//! 2. A new file is written and synced with its directory. If a bad file is in the way, the new one has a temporary name.
//!    The bad file is still there. A file with a temporary name is an orphan, which the sweep deletes.
//! 3. The bad file moves to quarantine, and the new one takes its name. Between the two, this volume has no file with the
//!    right name, but the others are enough and were read completely. If they were not, the new file replaces the bad one
//!    in one step, without quarantine.
//! 4. The location is committed, if it has changed. Until then, reads use the old files.
//! 5. Files on other volumes, and files of another code, are deleted. The next census finds those that are left.
//!
//! A new file consists of blocks that were verified when they were read or decoded, from whichever files have them. It has
//! the same id, owner, digest and time, so it is identical to the file that was written first.

mod copy;
mod inspect;
mod new_shards;
pub(super) mod outcome;
mod shards;

use super::LocalPartFiles;
use super::locations::BlobFiles;
use crate::base::BlobId;
use crate::base::ErasureCode;
use crate::local::RepairOutcome;
use crate::local::RepairSummary;
use crate::meta::records::BlobLocation;
use crate::resources::Error;
use crate::resources::Throttle;

use inspect::CopyRepair;
use shards::ShardRepair;

/// Knowledge about a blob before its repair.
#[derive(Clone, Copy)]
pub(crate) struct RepairRequest<'a> {
    pub(crate) blob: BlobId,
    /// `true` if damage may be hidden, or files of another code may exist. Everything is listed and read then.
    pub(crate) is_suspect: bool,
    /// Number of missing copies in the repair row. If fewer are visibly missing, everything is read.
    pub(crate) queued: usize,
    /// Location that the files must move to.
    pub(crate) target: Option<&'a BlobLocation>,
}

/// Result of a repair.
pub(crate) struct Repaired {
    pub(crate) summary: RepairSummary,
    /// `true` if a file is missing or damaged for another reason than a volume that does not answer.
    pub(crate) has_confirmed_damage: bool,
    /// `true` if the blob has more shards than the volumes can take.
    pub(crate) needs_recode: bool,
    /// Strength of the files that this repair has read or written completely.
    verified_strength: usize,
}

impl LocalPartFiles {
    /// Repairs a blob that the caller has locked.
    ///
    /// # Errors
    /// The location cannot be read or written. If a volume fails, this is no error, but part of the outcome.
    pub(crate) async fn repair<P: Throttle>(
        &self,
        request: RepairRequest<'_>,
        throttle: &P,
    ) -> Result<Repaired, Error> {
        let row = self.location(request.blob).await?;
        let recorded = row.as_ref().and_then(|row| row.code);
        let mut first = None;
        if !request.is_suspect {
            let repaired = self.repair_at(request, (row.as_ref(), row.as_ref()), throttle).await?;
            if repaired.summary.outcome != RepairOutcome::Lost {
                return Ok(repaired);
            }
            first = Some(repaired);
        }
        let files = self.members().list_blob(request.blob).await;
        let request = RepairRequest { is_suspect: true, ..request };
        for code in files.codes(recorded) {
            if code == recorded && first.is_some() {
                continue;
            }
            let found = files.location(code, row.as_ref().and_then(|row| row.class));
            let location = if code == recorded { row.as_ref() } else { Some(&found) };
            let mut repaired = self.repair_at(request, (location, row.as_ref()), throttle).await?;
            if repaired.summary.outcome != RepairOutcome::Lost {
                self.remove_other_codes(files, code, &mut repaired).await;
                return Ok(repaired);
            }
            first.get_or_insert(repaired);
        }
        match first {
            Some(lost) => Ok(lost),
            None => self.repair_at(request, (row.as_ref(), row.as_ref()), throttle).await,
        }
    }

    /// Repairs the copies or the shards at `location`, and replaces the location `row` if they are elsewhere afterwards.
    async fn repair_at<P: Throttle>(
        &self,
        request: RepairRequest<'_>,
        (location, row): (Option<&BlobLocation>, Option<&BlobLocation>),
        throttle: &P,
    ) -> Result<Repaired, Error> {
        let code = location.and_then(|location| location.code);
        let request =
            RepairRequest { target: request.target.filter(|target| target.code == code), ..request };
        match code.zip(request.target.or(location)) {
            Some((code, wanted)) => {
                let repair = ShardRepair::inspect(self, (request.blob, code), wanted, throttle).await;
                Box::pin(repair.run(request, row)).await
            }
            None => {
                let repair =
                    CopyRepair::inspect(self, request.blob, (request.target, location), throttle).await;
                repair.run(request, row).await
            }
        }
    }

    /// Deletes the files that an interrupted recoding has left, unless they protect the blob better than those of `code`.
    async fn remove_other_codes(&self, files: BlobFiles, code: Option<ErasureCode>, repaired: &mut Repaired) {
        let is_healthy = repaired.summary.outcome == RepairOutcome::Healthy;
        let is_surplus = |other: Option<ErasureCode>| {
            let strength = if is_healthy { 1 } else { files.strength(other).max(1) };
            other != code && repaired.verified_strength >= strength
        };
        let surplus: Vec<_> = files.0.iter().copied().filter(|(_, name)| is_surplus(name.code())).collect();
        let count = surplus.len();
        match self.members().remove_files(BlobFiles(surplus)).await {
            Ok(()) => repaired.summary.removed += count,
            Err(error) => tracing::debug!(%error, "files of another code are left for now"),
        }
    }
}

/// Returns the id under which a new file is written while a bad one has the name of the blob. Only the first byte is the
/// same, so the file is in the same directory and no other blob has this id.
pub(crate) fn temporary_id(blob: BlobId) -> BlobId {
    let mut bytes = *blob.as_bytes();
    bytes[1..].iter_mut().for_each(|byte| *byte = !*byte);
    BlobId::from_bytes(bytes)
}
