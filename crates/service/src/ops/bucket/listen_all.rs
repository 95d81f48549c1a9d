//! ListenNotification, an extension of MinIO for `mc watch ALIAS` and `mc mirror --watch ALIAS`: sends the events of all buckets of the
//! caller's account to a client, and tells it of new and deleted buckets.
//!
//! Every bucket has the client's rule (`listen`), and all rules name one queue. The client only gets the events of buckets to which it
//! could listen one by one. That is checked before each message.

use std::collections::BTreeMap;
use std::collections::VecDeque;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;
use std::time::Instant;

use bytes::Bytes;
use futures_util::StreamExt as _;
use futures_util::TryStreamExt as _;
use futures_util::stream;

use super::listen;
use super::listen::BATCH;
use super::listen::BUCKET_REMOVED;
use super::listen::INTERVAL;
use super::listen::Messages;
use super::listen::WantedEvents;
use crate::base::Timestamp;
use crate::ops::Error;
use crate::ops::OperationContext;
use crate::ops::authorization::Authorizer;
use crate::ops::authorization::RequestedChange;
use crate::ops::lasting_access::LastingAccess;
use crate::policy::RequiredPermission;
use crate::s3::error_code::ErrorCode;
use crate::s3::event::DetailedEvent;
use crate::s3::event::MessageFormat;
use crate::s3::name::BucketName;
use crate::s3::notification::NotificationRule;
use crate::s3::operation::Operation;
use crate::store::ACCOUNT_LISTENERS_MAX;
use crate::store::Store;
use crate::store::bucket_index::BucketTerm;
use crate::store::records;
use crate::sys::peer::Peer;
use crate::sys::timer;

/// Action that allows a client to listen to all buckets.
const ACTION: &str = "s3:ListenNotification";

/// Time until the rules end if they are not renewed. It is longer than for one bucket, because a renewal writes all buckets.
const LIFETIME: Duration = Duration::from_secs(600);

/// Maximum number of buckets of the account.
const BUCKETS_MAX: usize = 1000;

/// Number of buckets that are written at once, so that they share the syncs of their commits.
const CONCURRENT_WRITES: usize = 32;

/// Name of the event for a new bucket.
const BUCKET_CREATED: &str = "s3:BucketCreated:*";

/// A message that waits to be sent.
struct PendingMessage {
    at: Timestamp,
    bucket: String,
    is_creation: bool,
    text: String,
}

/// A client that listens to all buckets of an account.
struct AccountListener {
    store: Arc<Store>,
    /// Canonical id of the account.
    owner: String,
    rule: NotificationRule,
    /// The buckets that the client knows, by name, and the generation at which they were listed.
    buckets: BTreeMap<String, records::Bucket>,
    generation: u64,
    /// Messages about new and deleted buckets, oldest first. Each waits for the events of objects before it.
    notices: VecDeque<PendingMessage>,
    renewed: Instant,
    sent: Instant,
    ping: Duration,
    access: LastingAccess,
    peer: Option<Rc<Peer>>,
}

/// Adds the rules, and returns the messages, which only end with an error.
pub async fn run(call: &OperationContext<'_>, wanted: WantedEvents) -> Result<Messages, Error> {
    call.require(&[RequiredPermission::new(ACTION, None, None)], RequestedChange::default()).await?;
    let (store, owner, ping) = (Arc::clone(&call.service.store), call.owner(), wanted.ping);
    let generation = store.buckets().generation();
    let mut listener = AccountListener {
        rule: listen::new_rule(call, wanted)?,
        access: call.lasting_access().ok_or_else(|| Error::new(ErrorCode::AccessDenied))?,
        buckets: buckets_of(&store, &owner, BUCKETS_MAX).await?,
        generation,
        notices: VecDeque::new(),
        renewed: timer::now(),
        sent: timer::now(),
        peer: Peer::current(),
        store,
        owner,
        ping,
    };
    listener.renew().await?;
    Ok(Box::pin(stream::unfold(listener, |mut listener| async {
        match listener.next().await {
            Ok(bytes) => Some((bytes?, listener)),
            Err(error) => {
                tracing::debug!(%error, "a client cannot listen to all buckets any more");
                None
            }
        }
    })))
}

/// Returns the buckets of an account by name, without their settings. Returns an error if it has more than `limit`.
async fn buckets_of(
    store: &Store,
    owner: &str,
    limit: usize,
) -> Result<BTreeMap<String, records::Bucket>, Error> {
    let (mut buckets, mut after) = (BTreeMap::new(), None);
    loop {
        let page =
            store.buckets().find(BucketTerm::Owner(owner), ("", after.as_deref()), BUCKETS_MAX).await?;
        after = page.next;
        for row in page.buckets {
            let documents = records::Documents::default();
            buckets.insert(row.name.clone(), records::Bucket { documents, ..row });
        }
        if buckets.len() > limit {
            let message = format!("The account has more than {limit} buckets. Listen to single buckets.");
            return Err(Error::with(ErrorCode::InvalidRequest, message));
        }
        if after.is_none() {
            return Ok(buckets);
        }
    }
}

/// Writes a rule into the bucket with this name, unless the bucket was deleted or has the rule.
async fn put_rule(
    store: &Store,
    known: &records::Bucket,
    rule: &NotificationRule,
    now: Timestamp,
) -> Result<(), Error> {
    let Ok(name) = BucketName::new(&known.name) else { return Ok(()) };
    let Some(bucket) = store.buckets().get(&name).await? else { return Ok(()) };
    let present = super::configured::<records::BucketListeners>(&bucket.record)?;
    if bucket.record.id != known.id || present.is_some_and(|present| present.0.rules.contains(rule)) {
        return Ok(());
    }
    match listen::put_rule(store, &bucket, rule, now).await {
        Err(error) if error.code == ErrorCode::NoSuchBucket => Ok(()),
        result => result,
    }
}

/// Removes a rule from an account and from all its buckets.
async fn remove_rules(store: &Store, owner: &str, arn: &str) -> Result<(), Error> {
    store.buckets().set_account_listener(owner, arn, None).await?;
    // The client may have ended because the account has just exceeded the limit.
    for name in buckets_of(store, owner, 2 * BUCKETS_MAX).await?.keys() {
        let Ok(name) = BucketName::new(name) else { continue };
        if let Some(bucket) = store.buckets().get(&name).await? {
            listen::remove_rule(store, &bucket, arn).await;
        }
    }
    Ok(())
}

impl Drop for AccountListener {
    /// Frees the places of the client. If this fails, the rules end by themselves.
    fn drop(&mut self) {
        let (store, owner, arn) = (Arc::clone(&self.store), self.owner.clone(), self.rule.arn.clone());
        if let Ok(runtime) = tokio::runtime::Handle::try_current() {
            drop(runtime.spawn(async move { drop(remove_rules(&store, &owner, &arn).await) }));
        }
    }
}

impl AccountListener {
    fn now(&self) -> Timestamp {
        self.access.service.clock.now()
    }

    /// Writes the rule with a new end, first for new buckets and then into all others.
    async fn renew(&mut self) -> Result<(), Error> {
        let now = self.now();
        self.rule.id = now.plus(LIFETIME).as_millis().to_string();
        self.renewed = timer::now();
        let (store, rule) = (&*self.store, &self.rule);
        if !store.buckets().set_account_listener(&self.owner, &rule.arn, Some(rule)).await? {
            let message = format!("{ACCOUNT_LISTENERS_MAX} clients already listen to all buckets");
            return Err(Error::with(ErrorCode::SlowDown, message));
        }
        let writes = stream::iter(self.buckets.values()).map(|bucket| put_rule(store, bucket, rule, now));
        writes.buffer_unordered(CONCURRENT_WRITES).try_collect::<()>().await
    }

    /// Finds new and deleted buckets.
    async fn compare_buckets(&mut self) -> Result<(), Error> {
        self.store.refresh().await?;
        let generation = self.store.buckets().generation();
        if std::mem::replace(&mut self.generation, generation) == generation {
            return Ok(());
        }
        let (current, now) = (buckets_of(&self.store, &self.owner, BUCKETS_MAX).await?, self.now());
        let mut changes = Vec::new();
        for (name, old) in &self.buckets {
            match current.get(name) {
                Some(new) if new.id == old.id => {}
                new => changes.push((new.map_or(now, |new| new.created), BUCKET_REMOVED, old)),
            }
        }
        for (name, new) in &current {
            if self.buckets.get(name).is_none_or(|old| old.id != new.id) {
                // A bucket lacks the rule if it was created during a renewal, or by a server of an earlier release.
                put_rule(&self.store, new, &self.rule, now).await?;
                changes.push((new.created, BUCKET_CREATED, new));
            }
        }
        for (at, event, bucket) in changes {
            if self.rule.events.iter().any(|wanted| wanted == event) {
                let text = listen::bucket_message(&self.store, bucket, event, at);
                let (bucket, is_creation) = (bucket.name.clone(), event == BUCKET_CREATED);
                self.notices.push_back(PendingMessage { at, bucket, is_creation, text });
            }
        }
        self.notices.make_contiguous().sort_by_key(|notice| notice.at);
        self.buckets = current;
        Ok(())
    }

    /// Takes the next messages from the queue and from the notices, in the order of their times.
    async fn take_messages(&mut self) -> Result<Vec<PendingMessage>, Error> {
        let began = self.now();
        let events = self.store.job_state().queued::<DetailedEvent>(&self.rule.arn, None, BATCH).await?;
        self.compare_buckets().await?;
        let mut messages = Vec::new();
        for (_, row) in &events {
            let event = &row.record.event;
            // Within one millisecond, the creation of a bucket precedes its events, and its removal follows them.
            let precedes = |notice: &PendingMessage| {
                notice.at < event.at
                    || notice.at == event.at && notice.is_creation && notice.bucket == event.bucket
            };
            let earlier = self.notices.iter().rposition(precedes).map_or(0, |last| last + 1);
            messages.extend(self.notices.drain(..earlier));
            let text = row.record.message(row.revision, MessageFormat::Listening) + "\n";
            messages.push(PendingMessage {
                at: event.at,
                bucket: event.bucket.clone(),
                is_creation: false,
                text,
            });
        }
        if events.len() < BATCH {
            let earlier = self.notices.partition_point(|notice| notice.at < began);
            messages.extend(self.notices.drain(..earlier));
        }
        if !events.is_empty() {
            self.store.job_state().forget_events(events.into_iter().map(|(row, _)| row)).await?;
        }
        Ok(messages)
    }

    /// Returns whether the client may listen to a bucket. If the bucket is gone, the client's own policies decide.
    async fn may_hear(&self, bucket: &str) -> Result<bool, Error> {
        let Ok(name) = BucketName::new(bucket) else { return Ok(false) };
        let (service, operation) = (&*self.access.service, Operation::ListenBucketNotification);
        let values = self.access.values(self.rule.prefix.as_deref());
        let context = self.access.context(&values, operation);
        let permission = RequiredPermission::new(operation.action(), Some(&name), None);
        let buckets = service.request_buckets(Some(&name)).await?;
        match buckets.target().is_some_and(|bucket| bucket.record.owner == self.owner) {
            true => {
                Authorizer { service, context: &context, buckets: &buckets }.is_allowed(&permission).await
            }
            false => Ok(service.may_administer(&context, &permission, &self.owner)),
        }
    }

    /// Returns the text of the messages that the client may get.
    async fn allowed_text(&mut self, messages: Vec<PendingMessage>) -> Result<String, Error> {
        self.access.require(ACTION, &self.owner, self.rule.prefix.as_deref()).await?;
        let (mut text, mut decisions) = (String::new(), BTreeMap::new());
        for message in messages {
            let is_allowed = match decisions.get(&message.bucket) {
                Some(is_allowed) => *is_allowed,
                None => self.may_hear(&message.bucket).await?,
            };
            decisions.insert(message.bucket, is_allowed);
            if is_allowed {
                text.push_str(&message.text);
            }
        }
        Ok(text)
    }

    /// Returns the next messages, or a space after some time. `None` if the server stops.
    async fn next(&mut self) -> Result<Option<Bytes>, Error> {
        while !self.store.has_ended_listening() {
            if timer::since(self.renewed) > LIFETIME / 3 {
                self.renew().await?;
            }
            let messages = self.take_messages().await?;
            let is_idle = messages.is_empty();
            if is_idle {
                timer::sleep(INTERVAL).await;
            }
            // Only a write shows whether a client that has closed its sending side is still there.
            let is_ping_due = timer::since(self.sent) >= self.ping
                || self.peer.as_ref().is_some_and(|peer| peer.has_closed());
            if is_idle && !is_ping_due {
                continue;
            }
            let text = self.allowed_text(messages).await?;
            if is_ping_due || !text.is_empty() {
                self.sent = timer::now();
                return Ok(Some(if text.is_empty() { Bytes::from_static(b" ") } else { text.into() }));
            }
        }
        Ok(None)
    }
}
