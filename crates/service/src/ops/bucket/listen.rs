//! ListenBucketNotification, an extension of MinIO for `mc watch`: sends events to a client as they happen.
//!
//! A client that listens is a notification rule with a queue of its own, for as long as it is connected. So it also gets the events of
//! other servers that share the metadata. The client is authorized again before each message.

use std::pin::Pin;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;
use std::time::Instant;

use bytes::Bytes;
use futures_util::Stream;
use futures_util::stream;

use crate::base::Timestamp;
use crate::ops::Error;
use crate::ops::OperationContext;
use crate::ops::OperationRequest;
use crate::ops::lasting_access::LastingAccess;
use crate::s3::error_code::ErrorCode;
use crate::s3::event::DetailedEvent;
use crate::s3::event::Event;
use crate::s3::event::EventDetails;
use crate::s3::event::EventType;
use crate::s3::event::MessageFormat;
use crate::s3::name::BucketName;
use crate::s3::notification::DestinationType;
use crate::s3::notification::NotificationRule;
use crate::s3::notification::Notifications;
use crate::s3::notification::is_event;
use crate::s3::operation::Operation;
use crate::store::Bucket;
use crate::store::LISTENER;
use crate::store::Store;
use crate::store::listens_until;
use crate::store::records;
use crate::store::records::BucketListeners;
use crate::sys::clock::Clock;
use crate::sys::peer::Peer;
use crate::sys::timer;

/// Time until a rule ends if it is not renewed, because the client or this server has gone.
const LIFETIME: Duration = Duration::from_secs(60);

/// Time between two looks into the queue.
pub(super) const INTERVAL: Duration = Duration::from_millis(200);

/// Maximum number of events that are read at once.
pub(super) const BATCH: usize = 100;

/// Maximum number of clients that listen to a bucket.
const LISTENERS_MAX: usize = 100;

/// Name of the event for the deletion of a bucket.
pub(super) const BUCKET_REMOVED: &str = "s3:BucketRemoved:*";

/// Time between two checks whether the bucket still exists.
const REMOVAL_INTERVAL: Duration = Duration::from_secs(1);

/// Input of ListenBucketNotification.
#[derive(Debug, Clone)]
pub struct Input {
    /// Name of the bucket.
    pub bucket: BucketName,
    /// Names of the events, such as `s3:ObjectCreated:*`.
    pub events: Vec<String>,
    /// Only keys with this prefix match.
    pub prefix: Option<String>,
    /// Only keys with this suffix match.
    pub suffix: Option<String>,
    /// Time after which a client without events gets a space, so that it sees that the connection is open.
    pub ping: Duration,
}

/// The events that a client wants: [`Input`] without the bucket.
pub struct WantedEvents {
    pub events: Vec<String>,
    pub prefix: Option<String>,
    pub suffix: Option<String>,
    pub ping: Duration,
}

/// Messages, each a JSON document and a line end.
pub type Messages = Pin<Box<dyn Stream<Item = Bytes>>>;

/// A client that listens.
struct Listener {
    store: Arc<Store>,
    clock: Arc<dyn Clock>,
    bucket: Arc<Bucket>,
    rule: NotificationRule,
    renewed: Instant,
    sent: Instant,
    /// Time at which the bucket was last known to exist.
    checked: Instant,
    ping: Duration,
    access: Option<LastingAccess>,
    peer: Option<Rc<Peer>>,
}

/// Returns the rule of a new client.
pub(super) fn new_rule(call: &OperationContext<'_>, wanted: WantedEvents) -> Result<NotificationRule, Error> {
    if let Some(event) = wanted.events.iter().find(|event| !is_event(event)) {
        let message = "A specified event is not supported for notifications.";
        return Err(Error::invalid_argument("events", event, message));
    }
    let mut id = [0; 16];
    call.service.entropy.fill(&mut id);
    Ok(NotificationRule {
        id: String::new(),
        receiver: DestinationType::Queue,
        arn: format!("{LISTENER}{:032x}", u128::from_be_bytes(id)),
        events: wanted.events,
        prefix: wanted.prefix,
        suffix: wanted.suffix,
    })
}

/// Writes the rule of a client into a bucket, and removes those that have ended.
pub(super) async fn put_rule(
    store: &Store,
    bucket: &Bucket,
    new: &NotificationRule,
    now: Timestamp,
) -> Result<(), Error> {
    let change = |row: &mut records::Bucket| {
        let before = super::configured::<BucketListeners>(row)?;
        let mut rules = before.map(|before| before.0.rules).unwrap_or_default();
        rules.retain(|rule| listens_until(rule) > now && rule.arn != new.arn);
        if rules.len() >= LISTENERS_MAX {
            let message = format!("{LISTENERS_MAX} clients already listen to this bucket");
            return Err(Error::with(ErrorCode::SlowDown, message));
        }
        rules.push(new.clone());
        row.configure(&BucketListeners(Notifications { rules, event_bus: false }));
        Ok::<_, Error>(())
    };
    Ok(store.buckets().change(bucket, change).await?)
}

/// Removes the rule of a client from a bucket. If this fails, the rule ends by itself.
pub(super) async fn remove_rule(store: &Store, bucket: &Bucket, arn: &str) {
    let remove = |row: &mut records::Bucket| {
        let mut listeners =
            super::configured::<BucketListeners>(row)?.ok_or_else(|| Error::new(ErrorCode::NoSuchBucket))?;
        let own = listeners.0.rules.iter().position(|rule| rule.arn == arn);
        listeners.0.rules.remove(own.ok_or_else(|| Error::new(ErrorCode::NoSuchBucket))?);
        row.configure(&listeners);
        Ok::<_, Error>(())
    };
    drop(store.buckets().change(bucket, remove).await);
}

/// Returns the message for an event of a bucket itself.
pub(super) fn bucket_message(store: &Store, bucket: &records::Bucket, name: &str, at: Timestamp) -> String {
    let event = Event {
        bucket: bucket.name.clone(),
        bucket_owner: bucket.owner.clone(),
        region: bucket.region.clone(),
        ..Event::without_object(EventType::Delete, at)
    };
    let details = EventDetails { minio_name: Some(name.to_owned()), ..EventDetails::default() };
    let event = DetailedEvent { event, details: Some(details) };
    event.message(store.newest_commit(), MessageFormat::Listening) + "\n"
}

/// Adds the rule, and returns the messages, which only end with an error.
pub async fn run(call: &OperationContext<'_>, input: Input) -> Result<Messages, Error> {
    let Input { bucket, events, prefix, suffix, ping } = input;
    let rule = new_rule(call, WantedEvents { events, prefix, suffix, ping })?;
    let now = timer::now();
    let mut listener = Listener {
        store: Arc::clone(&call.service.store),
        clock: Arc::clone(&call.service.clock),
        bucket: call.bucket(&bucket).await?,
        rule,
        renewed: now,
        sent: now,
        checked: now,
        ping,
        access: call.lasting_access(),
        peer: Peer::current(),
    };
    listener.renew().await?;
    Ok(Box::pin(stream::unfold(Some(listener), |listener| async {
        let mut listener = listener?;
        match listener.next().await {
            Some(bytes) => Some((bytes, Some(listener))),
            None => Some((listener.removal().await?, None)),
        }
    })))
}

impl Drop for Listener {
    /// Frees the place of the client.
    fn drop(&mut self) {
        let (store, bucket, arn) =
            (Arc::clone(&self.store), Arc::clone(&self.bucket), std::mem::take(&mut self.rule.arn));
        if let Ok(runtime) = tokio::runtime::Handle::try_current() {
            drop(runtime.spawn(async move { remove_rule(&store, &bucket, &arn).await }));
        }
    }
}

impl Listener {
    /// Writes the rule with a new end.
    async fn renew(&mut self) -> Result<(), Error> {
        let now = self.clock.now();
        self.rule.id = now.plus(LIFETIME).as_millis().to_string();
        self.renewed = timer::now();
        put_rule(&self.store, &self.bucket, &self.rule, now).await
    }

    /// Checks that the client could begin to listen now.
    async fn authorize(&mut self) -> Result<(), Error> {
        let Some(access) = &mut self.access else { return Ok(()) };
        let name =
            BucketName::new(&self.bucket.record.name).map_err(|_| Error::new(ErrorCode::NoSuchBucket))?;
        // This also fetches the changes of other servers.
        let buckets = access.service.request_buckets(Some(&name)).await?;
        let is_valid = access.refresh().await?;
        let session = access.identity.caller().and_then(|caller| caller.session.as_ref());
        if !is_valid || session.is_some_and(|session| session.expires <= self.clock.now()) {
            return Err(Error::new(ErrorCode::AccessDenied));
        }
        let (values, operation) =
            (access.values(self.rule.prefix.as_deref()), Operation::ListenBucketNotification);
        let context = access.context(&values, operation);
        access.service.call(&context, OperationRequest::new(operation, &name, None), buckets).await.map(drop)
    }

    /// Returns the last message, if the bucket was deleted and the client has asked for that event.
    async fn removal(&self) -> Option<Bytes> {
        self.rule.events.iter().find(|event| *event == BUCKET_REMOVED)?;
        let bucket = &self.bucket.record;
        self.store.refresh().await.ok()?;
        // If a new bucket has the name, the client would take the message for that one.
        if self.store.buckets().get(&BucketName::new(&bucket.name).ok()?).await.ok()?.is_some() {
            return None;
        }
        Some(bucket_message(&self.store, bucket, BUCKET_REMOVED, self.clock.now()).into())
    }

    /// Returns the next messages, or a space after some time. `None` if the bucket was deleted, the client has lost its
    /// permission, or the server stops.
    async fn next(&mut self) -> Option<Bytes> {
        loop {
            if self.store.has_ended_listening() {
                return None;
            }
            if timer::since(self.renewed) > LIFETIME / 3
                && let Err(error) = self.renew().await
            {
                tracing::debug!(bucket = self.bucket.record.name, %error, "a client cannot listen any more");
                return None;
            }
            if timer::since(self.checked) > REMOVAL_INTERVAL {
                self.checked = timer::now();
                if self.removal().await.is_some() {
                    return None;
                }
            }
            let events =
                self.store.job_state().queued::<DetailedEvent>(&self.rule.arn, None, BATCH).await.ok()?;
            let messages: String = events
                .iter()
                .map(|(_, event)| event.record.message(event.revision, MessageFormat::Listening) + "\n")
                .collect();
            // Only a write shows whether a client that has closed its sending side is still there.
            let is_ping_due = timer::since(self.sent) >= self.ping
                || self.peer.as_ref().is_some_and(|peer| peer.has_closed());
            if (is_ping_due || !messages.is_empty())
                && let Err(error) = self.authorize().await
            {
                tracing::debug!(bucket = self.bucket.record.name, %error, "a client must not listen any more");
                return None;
            }
            if !messages.is_empty() {
                self.store.job_state().forget_events(events.into_iter().map(|(row, _)| row)).await.ok()?;
                self.sent = timer::now();
                return Some(messages.into());
            }
            if is_ping_due {
                timer::sleep(INTERVAL).await;
                self.sent = timer::now();
                return Some(Bytes::from_static(b" "));
            }
            timer::sleep(INTERVAL).await;
        }
    }
}
