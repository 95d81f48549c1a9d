//! Gives the store what it needs for event notifications: the origin of changes, and requests that change nothing.

use super::Error;
use super::OperationContext;
use super::object::ObjectRef;
use crate::policy::RequestValues;
use crate::s3::event_match::EventName;
use crate::store::Bucket;
use crate::store::ChangeOrigin;
use crate::store::Object;
use crate::store::ObjectRead;
use crate::store::has_event_rules;

/// Maximum number of characters of a header that an event repeats.
const HEADER_MAX: usize = 512;

fn header(request: &dyn RequestValues, name: &str) -> Option<String> {
    Some(request.header(name)?.chars().take(HEADER_MAX).collect())
}

impl OperationContext<'_> {
    /// Returns the origin of changes that this request makes.
    pub(super) fn cause(&self) -> ChangeOrigin {
        let has_events =
            self.buckets.borrow().iter().any(|bucket| has_event_rules(&bucket.record).unwrap_or(false));
        ChangeOrigin::Request {
            operation: self.operation_request.operation,
            identity: self.context.identity.clone(),
            address: self.context.source_ip,
            id: self.context.request_id,
            original: self.original.clone(),
            user_agent: has_events
                .then(|| header(self.context.request, "user-agent"))
                .flatten()
                .map(Into::into),
        }
    }

    /// Records an event for the read of an object, if a notification rule of the bucket asks for it. `length` is the number of
    /// bytes of the content that the request selects.
    pub(super) fn note_read(
        &self,
        (bucket, name): (&Bucket, &ObjectRef),
        event: EventName,
        length: Option<u64>,
        object: &Object,
    ) -> Result<(), Error> {
        if !has_event_rules(&bucket.record)? {
            return Ok(());
        }
        let read = ObjectRead { name: event, range: header(self.context.request, "range"), length };
        let place = (&bucket.record, name.key.as_str());
        Ok(self.store().job_state().note_object_read(place, &read, &self.cause(), &object.record)?)
    }

    /// Records an event for a delete that has found nothing, if a notification rule of the bucket asks for it.
    pub(super) async fn note_nothing_removed(&self, bucket: &Bucket, name: &ObjectRef) -> Result<(), Error> {
        let place = (&bucket.record, name.key.as_str());
        Ok(self.store().job_state().note_nothing_removed(place, name.version, &self.cause()).await?)
    }
}
