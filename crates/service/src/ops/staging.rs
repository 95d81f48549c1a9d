//! Writes the body of a request to the volumes, within the quota of its bucket.
//!
//! The commit decides exactly whether an object or part fits. This module refuses earlier what cannot fit, and limits
//! the bodies that are on the volumes before their commit.

use std::time::Duration;

use futures_util::TryFutureExt as _;

use super::Error;
use super::OperationContext;
use crate::base::UploadId;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::ObjectKey;
use crate::s3::versioning::Versioning;
use crate::store::Bucket;
use crate::store::ByteSource;
use crate::store::StageError;
use crate::store::StageOptions;
use crate::store::Staged;
use crate::store::Store;
use crate::store::UsageDelta;
use crate::store::budget::BudgetLimits;
use crate::store::budget::BudgetUnits;
use crate::store::records::Usage;

/// Longest body that is read without a look at the quota, unless the client waits for `100 Continue`.
const UNCHECKED_BYTES_MAX: u64 = 64 << 10;

/// Size up to which an object of many parts takes appended bytes inline. Each append writes all inline parts again.
const INLINE_APPENDS_BYTES_MAX: u64 = 4 << 20;

/// The same if the bucket keeps the object as it was before each append. Those share part files, but each has its own inline parts.
const KEPT_INLINE_APPENDS_BYTES_MAX: u64 = 4 << 10;

/// Units of [`BODIES_IN_TRANSIT`] that stand for the whole quota of a bucket.
const WHOLE_QUOTA: u32 = 1 << 16;

/// Limits of the bodies that one caller sends into one bucket with a quota.
pub(super) const BODIES_IN_TRANSIT: BudgetLimits = BudgetLimits {
    total: u32::MAX >> 4,
    share: WHOLE_QUOTA,
    requests: usize::MAX,
    wait: Duration::from_secs(30),
    refusal: "Your uploads in progress already fill the bucket's quota. Try again when they have finished.",
};

/// Place of a body in its bucket.
#[derive(Clone, Copy)]
pub(super) enum BodyPlace<'a> {
    /// A new version of this key.
    Object(&'a ObjectKey),
    /// A part of an upload.
    Part(&'a UploadId, u16),
    /// The end of an object that has this size and this number of parts.
    End(u64, usize),
}

/// Permission to write one body to the volumes.
pub(super) struct BodyRoom<'a> {
    store: &'a Store,
    /// Largest size that can fit, and the reservation for the body, if the bucket has a quota on bytes.
    quota: Option<Box<(u64, BudgetUnits)>>,
    may_be_inline: bool,
    /// The caller of a long body.
    holder: String,
}

impl BodyRoom<'_> {
    /// Reads the body and makes it durable. This is no `async fn`, because that would hold two more copies of `options`
    /// in the future of every request.
    pub(super) fn stage(
        &self,
        body: &mut dyn ByteSource,
        mut options: StageOptions,
    ) -> impl Future<Output = Result<Staged, Error>> {
        let room = self.quota.as_ref().map(|quota| quota.0).filter(|bytes| *bytes < options.max_bytes);
        options.max_bytes = room.unwrap_or(options.max_bytes);
        self.store.blobs().stage_with(body, options, (&self.holder, self.may_be_inline)).map_err(
            move |error| match error {
                StageError::TooLarge { .. } if room.is_some() => Error::new(ErrorCode::QuotaExceeded),
                error => error.into(),
            },
        )
    }
}

/// Returns whether a bucket keeps replaced objects, as versions or in its trash.
fn keeps_replaced(store: &Store, bucket: &Bucket) -> Result<bool, crate::store::Error> {
    Ok(bucket.record.versioning()? == Versioning::Enabled || store.trash().keep_of(&bucket.record)?.is_some())
}

/// Returns whether a home or team folder has a trash that is full.
pub(super) async fn is_trash_full(store: &Store, bucket: &Bucket) -> Result<bool, Error> {
    Ok(!store.trash().make_room(&bucket.record).await?)
}

/// Refuses a change in a home or team folder whose trash is full, before the commit would do so with a less exact reason.
pub(super) async fn require_room_in_trash(store: &Store, bucket: &Bucket) -> Result<(), Error> {
    if is_trash_full(store, bucket).await? {
        let message = "The trash of this folder is full. It can be emptied in the console.";
        return Err(Error::with(ErrorCode::QuotaExceeded, message).element("Reason", "TrashFull"));
    }
    Ok(())
}

impl OperationContext<'_> {
    /// Finds room for a body of this length.
    pub(super) async fn room_for(
        &self,
        bucket: &Bucket,
        place: BodyPlace<'_>,
        length: Option<u64>,
    ) -> Result<BodyRoom<'_>, Error> {
        if self.original.is_none() {
            require_room_in_trash(self.store(), bucket).await?;
        }
        let is_large = length.is_none_or(|length| length > UNCHECKED_BYTES_MAX);
        // A copy from another server may exist here already.
        let quota =
            match self.original.is_none() && (is_large || self.context.request.header("expect").is_some()) {
                true => Box::pin(self.reserve_room(bucket, place, length)).await?.map(Box::new),
                false => None,
            };
        let may_be_inline = match place {
            BodyPlace::End(size, _) if keeps_replaced(self.store(), bucket)? => {
                size <= KEPT_INLINE_APPENDS_BYTES_MAX
            }
            BodyPlace::End(size, parts) => size <= INLINE_APPENDS_BYTES_MAX || parts < 16,
            _ => true,
        };
        let holder = if is_large { self.context.budget_holder() } else { String::new() };
        Ok(BodyRoom { store: self.store(), quota, may_be_inline, holder })
    }

    /// Refuses a body that cannot fit. Returns the largest size that can, if the bucket has a quota on bytes.
    async fn reserve_room(
        &self,
        bucket: &Bucket,
        place: BodyPlace<'_>,
        length: Option<u64>,
    ) -> Result<Option<(u64, BudgetUnits)>, Error> {
        let usage = self.store().buckets().usage(bucket.record.id).await?;
        if usage.quota.objects_max().is_none() {
            return Ok(None);
        }
        let replaced = self.replaced(bucket, place, &usage).await?;
        let room = |usage: &Usage| {
            let bytes = i64::try_from(length.unwrap_or(0)).unwrap_or(i64::MAX);
            let added = UsageDelta::new(1 - replaced.objects, bytes - replaced.bytes);
            let left =
                usage.quota.bytes.unwrap_or(u64::MAX).saturating_sub(usage.bytes.max(0).unsigned_abs());
            let room = left.saturating_add(replaced.bytes.unsigned_abs());
            usage.allows(added).then_some(room).ok_or_else(|| Error::new(ErrorCode::QuotaExceeded))
        };
        room(&usage)?;
        let Some(quota) = usage.quota.bytes else { return Ok(None) };
        let share = |length: u64| u128::from(length) * u128::from(WHOLE_QUOTA) / u128::from(quota.max(1));
        let units =
            length.map_or(WHOLE_QUOTA / 4, |length| u32::try_from(share(length)).unwrap_or(WHOLE_QUOTA));
        let holder = format!("{}/{}", bucket.record.name, self.context.budget_holder());
        let units = self.service.bodies_in_transit.reserve(&holder, units).await?;
        // Others may have committed while this request waited.
        Ok(Some((room(&self.store().buckets().usage(bucket.record.id).await?)?, units)))
    }

    /// Returns the usage that a body takes over. One object stands for all places that add none.
    async fn replaced(
        &self,
        bucket: &Bucket,
        place: BodyPlace<'_>,
        usage: &Usage,
    ) -> Result<UsageDelta, Error> {
        // The charge of the old version or of the upload is freed, too. The commit knows it exactly.
        let freed = |size: u64| UsageDelta::new(1, size as i64 + UNCHECKED_BYTES_MAX as i64);
        Ok(match place {
            BodyPlace::Object(_) if usage.versioning == Versioning::Enabled => UsageDelta::default(),
            BodyPlace::Object(key) => {
                let null = self
                    .store()
                    .objects()
                    .version(bucket.record.id, key, crate::base::VersionId::NULL)
                    .await?;
                null.map_or_else(UsageDelta::default, |null| freed(null.record.head.size))
            }
            BodyPlace::Part(upload, number) => {
                freed(self.store().uploads().part_size(bucket.record.id, upload, number).await?.unwrap_or(0))
            }
            BodyPlace::End(..) => freed(0),
        })
    }
}
