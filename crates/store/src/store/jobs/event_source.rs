//! Builds the events of a change or a read: one for each target whose rule it matches.

use crate::base::Identity;
use crate::base::Principal;
use crate::base::VersionId;
use crate::meta::records;
use crate::meta::records::BucketListeners;
use crate::meta::records::BucketNotifications;
use crate::meta::records::Event;
use crate::meta::records::Restoration;
use crate::s3::date;
use crate::s3::event::DetailedEvent;
use crate::s3::event::EventDetails;
use crate::s3::event::EventType;
use crate::s3::event_match;
use crate::s3::event_match::EventName;
use crate::s3::event_match::RuleMatch;
use crate::store::ChangeOrigin;
use crate::store::Error;
use crate::store::Outbox;
use crate::store::authors::client_metadata;
use crate::store::listens_until;

/// Data of an event that all its targets get.
pub(in crate::store) struct EventSource<'a> {
    pub(in crate::store) bucket: &'a records::Bucket,
    pub(in crate::store) key: &'a str,
    pub(in crate::store) name: EventName,
    pub(in crate::store) cause: &'a ChangeOrigin,
    /// `None` if the object was deleted.
    pub(in crate::store) content: Option<&'a records::Object>,
    pub(in crate::store) version: Option<VersionId>,
}

/// Returns whether a bucket has notification rules or listeners.
pub fn has_event_rules(bucket: &records::Bucket) -> Result<bool, Error> {
    Ok(bucket.shared::<BucketNotifications>()?.is_some() || bucket.shared::<BucketListeners>()?.is_some())
}

impl Outbox<'_> {
    /// Returns an event for each target that a notification rule names.
    pub(in crate::store) fn events_of(self, source: &EventSource<'_>) -> Result<Vec<DetailedEvent>, Error> {
        let EventSource { bucket, key, name, cause, content, version } = *source;
        // The source of an import has sent the event when the change happened there.
        if cause.original().is_some_and(|original| original.is_import) {
            return Ok(Vec::new());
        }
        let (rules, listeners) =
            (bucket.shared::<BucketNotifications>()?, bucket.shared::<BucketListeners>()?);
        let mut matching: Vec<RuleMatch<'_>> =
            rules.iter().flat_map(|rules| event_match::matches(&rules.0, name, key)).collect();
        let listening = listeners.iter().flat_map(|rules| event_match::matches(&rules.0, name, key));
        matching
            .extend(listening.filter(|found| {
                !found.is_only_for_aws && listens_until(found.rule) > self.store.clock.now()
            }));
        let (identity, address, request_id) = match cause {
            ChangeOrigin::Server => (None, None, None),
            ChangeOrigin::Request { identity, address, id, .. } => (Some(identity), *address, Some(*id)),
        };
        let principal = |identity: &Identity| {
            identity.caller().map_or_else(|| "anonymous".to_owned(), |caller| caller.user_id())
        };
        let event = |found: RuleMatch<'_>| DetailedEvent {
            event: Event {
                kind: name.kind(),
                at: self.store.clock.now(),
                bucket: bucket.name.clone(),
                bucket_owner: bucket.owner.clone(),
                region: bucket.region.clone(),
                key: key.to_owned(),
                content: content.map(|object| (object.head.size, object.head.etag)),
                version,
                principal: identity.map(principal),
                address,
                request_id,
                rule: found.rule.id.clone(),
                receiver: found.rule.target().into_owned(),
                content_type: content.and_then(|object| object.body.headers.content_type.clone()),
                user_metadata: content
                    .map(|object| client_metadata(&object.body.user_metadata).cloned().collect())
                    .unwrap_or_default(),
                copy: None,
            },
            details: Some(details(source, found)),
        };
        Ok(matching.into_iter().map(event).collect())
    }

    /// Returns the events of something that AWS reports and MinIO does not.
    pub(in crate::store) fn events_only_for_aws(
        self,
        source: &EventSource<'_>,
    ) -> Result<Vec<DetailedEvent>, Error> {
        let Some(rules) = source.bucket.shared::<BucketNotifications>()? else { return Ok(Vec::new()) };
        let mut events = self.events_of(source)?;
        events.retain(|one| rules.0.rules.iter().any(|rule| rule.target() == one.event.receiver));
        events
            .iter_mut()
            .filter_map(|one| one.details.as_mut())
            .for_each(|details| details.is_only_for_aws = true);
        Ok(events)
    }
}

fn details(source: &EventSource<'_>, found: RuleMatch<'_>) -> EventDetails {
    let (caller, user_agent) = match (source.cause, source.name.kind()) {
        (ChangeOrigin::Request { identity, user_agent, .. }, _) => {
            (Some(caller_name(identity)), user_agent.as_deref().unwrap_or_default().to_owned())
        }
        // Programs for MinIO recognize the work of lifecycle rules by these words.
        (_, EventType::Expire | EventType::ExpireByDeleteMarker) => {
            (None, "Internal: [ILM-Expiry]".to_owned())
        }
        (_, EventType::Transition) => (None, "Internal: [ILM-Transition]".to_owned()),
        (ChangeOrigin::Server, _) => (None, String::new()),
    };
    let restoration = source.content.and_then(|object| object.body.archived.as_ref()?.restoration);
    EventDetails {
        minio_name: found.minio_name.map(str::to_owned),
        has_no_type: matches!(source.name, EventName::OfMinio(..)),
        is_implied: found.is_implied,
        is_only_for_aws: found.is_only_for_aws,
        caller,
        user_agent,
        range: None,
        length: None,
        headers: source.content.map(headers).unwrap_or_default(),
        storage_class: source.content.map(|object| object.head.storage_class.clone()).unwrap_or_default(),
        restored_until: match restoration {
            Some(Restoration::Until(until)) => Some(until),
            Some(Restoration::Asked(_)) | None => None,
        },
    }
}

/// Returns the name that MinIO has for a caller: that of the user, or the access key of the root user.
fn caller_name(identity: &Identity) -> String {
    let Some(caller) = identity.caller() else { return String::new() };
    match &caller.principal {
        Principal::User { name, .. } => name.clone(),
        Principal::Root if caller.session.is_none() => caller.access_key.clone(),
        _ => caller.user_id(),
    }
}

/// Returns the headers of an object that MinIO counts as metadata, without `Content-Type`.
fn headers(object: &records::Object) -> Vec<(String, String)> {
    let (body, class) = (&object.body, &object.head.storage_class);
    let all = [
        ("cache-control", body.headers.cache_control.clone()),
        ("content-disposition", body.headers.content_disposition.clone()),
        ("content-encoding", body.headers.content_encoding.clone()),
        ("content-language", body.headers.content_language.clone()),
        ("x-amz-storage-class", (!class.is_empty() && class != "STANDARD").then(|| class.clone())),
        ("x-amz-object-lock-mode", body.retention.map(|retention| retention.mode.name().to_owned())),
        ("x-amz-object-lock-retain-until-date", body.retention.map(|retention| date::iso(retention.until))),
        (
            "x-amz-object-lock-legal-hold",
            body.legal_hold.map(|is_on| if is_on { "ON" } else { "OFF" }.to_owned()),
        ),
    ];
    all.into_iter().filter_map(|(name, value)| Some((name.to_owned(), value?))).collect()
}
