//! Fits renames with versioning into the quota. Each adds a version and a delete marker, although it stores no new content.
//!
//! A save or the move of a folder takes several renames, and a refusal between them would leave a file without its name, or a folder
//! in two places. So the quota decides whether such work begins, and its later steps may exceed it up to [`OVERDRAFT`].

use std::time::Duration;

use super::KeyChange;
use crate::meta::UsageDelta;
use crate::meta::records;
use crate::meta::records::ObjectHead;
use crate::meta::records::Quota;
use crate::meta::records::Usage;
use crate::s3::versioning::Versioning;
use crate::store::Error;
use crate::store::folder_marks::has_marks;
use crate::store::trash::key_history::is_save;
use crate::store::trash::key_history::is_temporary;
use crate::store::trash::saves::may_be_backup;

/// Multiple of the quota at which even a later step is refused. A client can repeat one by removing the delete marker of its source.
const OVERDRAFT: u64 = 2;

/// The part that the rename of a single file has in a save.
#[derive(Clone, Copy, PartialEq, Eq)]
enum SaveStep {
    /// It sets the old file aside. The new content may not have been written yet.
    First,
    /// It gives the new content its name, or the old file its name back.
    Last,
}

impl SaveStep {
    fn of(bucket: &records::Bucket, (from, to): (&str, &str)) -> Option<Self> {
        match has_marks(bucket) {
            true if may_be_backup(to) && !is_temporary(from) => Some(Self::First),
            true if is_save(from, to, Duration::ZERO) && !is_temporary(to) => Some(Self::Last),
            _ => None,
        }
    }
}

/// Returns the objects and bytes that the rename of a version adds to its bucket.
const fn growth(versioning: Versioning, source: &ObjectHead) -> UsageDelta {
    match versioning {
        Versioning::Never => UsageDelta::new(0, 0),
        // The delete marker replaces the source.
        Versioning::Suspended if source.version.is_null() => UsageDelta::new(1, 0),
        Versioning::Enabled | Versioning::Suspended => UsageDelta::new(2, source.size as i64),
    }
}

/// Returns the room that the quota must have before a version is renamed. `keys` are those of a file that is renamed by itself.
pub(in crate::store) fn room_for_rename(
    bucket: &records::Bucket,
    keys: Option<(&str, &str)>,
    source: &ObjectHead,
) -> Result<UsageDelta, Error> {
    let own = growth(bucket.versioning()?, source);
    Ok(match keys.and_then(|keys| SaveStep::of(bucket, keys)) {
        // An upload gets no overdraft, so there must be room for new content of the same size.
        Some(SaveStep::First) if own.objects > 0 => UsageDelta::new(own.objects + 1, 2 * own.bytes),
        Some(SaveStep::Last) => UsageDelta::new(0, 0),
        _ => own,
    })
}

impl KeyChange<'_> {
    /// Returns `false` if a rename begins a save that would not fit. One that ends a save, or is a step of a task, is exempted from
    /// the quota if it fits into the overdraft.
    pub(in crate::store) async fn admit_rename(
        &mut self,
        (from, source): (&str, &ObjectHead),
        is_task: bool,
    ) -> Result<bool, Error> {
        let (bucket, keys) = (self.key.bucket(), (from, self.key.key.as_str()));
        let step = SaveStep::of(bucket, keys);
        if !is_task && step.is_none() {
            return Ok(true);
        }
        let usage = self.store.buckets().usage(self.key.bucket).await?;
        if !is_task && step == Some(SaveStep::First) {
            return Ok(usage.allows(room_for_rename(bucket, Some(keys), source)?));
        }
        let raised = |limit: Option<u64>| limit.map(|limit| limit.saturating_mul(OVERDRAFT));
        let quota = Quota { objects: raised(usage.quota.objects_max()), bytes: raised(usage.quota.bytes) };
        self.attempt.is_admitted = Usage { quota, ..usage }.allows(growth(self.key.versioning, source));
        Ok(true)
    }
}
