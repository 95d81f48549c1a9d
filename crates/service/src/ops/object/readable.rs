//! The steps of GetObject in two halves, for callers that may not need the content, or that read a version in the trash.

use std::future::poll_fn;
use std::ops::Range;
use std::sync::Arc;

use super::ObjectInfo;
use super::ObjectRef;
use super::get;
use crate::crypto::DataKey;
use crate::ops::Error;
use crate::ops::OperationContext;
use crate::s3::condition::Conditions;
use crate::s3::event::EventType;
use crate::s3::event_match::EventName;
use crate::store::Bucket;
use crate::store::Object;
use crate::store::ObjectReader;
use crate::store::Store;

/// A version that the caller may read.
pub(in crate::ops) struct ReadableVersion {
    bucket: Arc<Bucket>,
    pub(in crate::ops) version: Object,
    pub(in crate::ops) data_key: Option<DataKey>,
}

impl ReadableVersion {
    /// Opens the data key of a version that `call` is authorized for, and records the event of a read.
    pub(in crate::ops) async fn new(
        call: &OperationContext<'_>,
        name: &ObjectRef,
        (bucket, version): (Arc<Bucket>, Object),
    ) -> Result<Self, Error> {
        call.check_restored(&bucket, &name.key, &version.record).await?;
        let data_key = call.data_key(version.record.body.encryption.as_deref(), None).await?;
        call.note_read(
            (&bucket, name),
            EventName::Typed(EventType::Get),
            Some(version.record.head.size),
            &version,
        )?;
        Ok(Self { bucket, version, data_key })
    }

    /// Opens the content from an offset on.
    pub(in crate::ops) async fn open(&self, store: &Store, offset: u64) -> Result<ObjectReader, Error> {
        let range = offset..self.version.record.head.size;
        Ok(store.blobs().open_for_reply(&self.bucket, &self.version, range, self.data_key.as_ref()).await?)
    }

    /// Reads a short range into memory.
    pub(in crate::ops) async fn read(&self, store: &Store, range: Range<u64>) -> Result<Vec<u8>, Error> {
        let mut reader =
            store.blobs().open_for_reply(&self.bucket, &self.version, range, self.data_key.as_ref()).await?;
        let mut content = Vec::new();
        while let Some(bytes) = poll_fn(|task| reader.poll_next(task)).await {
            content.extend_from_slice(&bytes?);
        }
        Ok(content)
    }

    /// Returns what GetObject would.
    pub(in crate::ops) async fn get(
        &self,
        call: &OperationContext<'_>,
        selection: &get::Selection,
    ) -> Result<get::Output, Error> {
        let info = Box::new(ObjectInfo::of(&self.bucket, &self.version.record)?);
        let Some(selected) = get::evaluate(call, &self.version, &Conditions::default(), selection).await?
        else {
            return Ok(get::Output::NotModified(info));
        };
        let reader = call
            .store()
            .blobs()
            .open_for_reply(&self.bucket, &self.version, selected.range.clone(), self.data_key.as_ref())
            .await?;
        Ok(get::Output::Found(info, selected, reader))
    }
}
