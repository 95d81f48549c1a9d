//! The messages from a primary to its standby, and the connection that sends them to the admin listener there.

use std::sync::Arc;
use std::time::Duration;

use serde::Deserialize;
use serde::Serialize;

use crate::base::BlobId;
use crate::base::Timestamp;
use crate::client::ClientError;
use crate::client::OutgoingRequest;
use crate::client::S3Client;
use crate::client::S3Endpoint;
use crate::client::Uri;
use crate::client::text_header;
use crate::client::within;
use crate::meta::Row;
use crate::meta::RowKey;
use crate::meta::records::FencingToken;
use crate::meta::records::JobHold;
use crate::meta::records::Quota;
use crate::meta::records::SiteState;
use crate::meta::transfer;
use crate::meta::transfer::Difference;
use crate::recovery::RecoveryError;
use crate::recovery::fence::Fence;
use crate::recovery::refuse;
use crate::store::Error;
use crate::store::Store;
use crate::store::transfer::blob::BlobSlice;
use crate::store::transfer::content::MissingContent;
use crate::store::transfer::incoming::SliceOutcome;

/// Path of the endpoint.
const PATH: &str = "/admin/v1/site/messages";

/// First byte of each message and answer. Another one is refused, because messages contain rows.
pub(super) const PROTOCOL: u8 = crate::base::DATA_FORMAT as u8;

/// Maximum length of a message: a slice with its tail, or a batch of rows with one very long row.
pub const SITE_MESSAGE_BYTES_MAX: usize = 16 << 20;

/// Time limit of a message without content, and the lowest rate in bytes per second for the rest.
const TIME_MAX: Duration = Duration::from_secs(20);
const RATE_MIN: u64 = 64 << 10;

/// A request, with the facts about its sender.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct SiteMessage {
    pub(super) term: u64,
    pub(super) primary: u64,
    /// Fingerprint of the master key.
    pub(super) master_key: u64,
    /// Identifies each key of the ring.
    pub(super) key_ids: Vec<u64>,
    pub(super) token: FencingToken,
    /// `true` if the sender has an archive.
    pub(super) has_archive: bool,
    /// Age of the oldest change that the standby lacks.
    pub(super) lag: Duration,
    pub(super) request: SiteRequest,
}

/// A request of a primary. `keeps` says that versions which the standby removes must go to its trash.
#[derive(Debug, Serialize, Deserialize)]
pub(super) enum SiteRequest {
    /// Become the standby of the sender.
    Join { wrapped_master_key: Vec<u8>, force: bool, own_history_until: Timestamp, now: Timestamp },
    /// Note that the sender is alive, and whether the standby has got all data once. `trash_since` is the time since which the
    /// sender has had a default for the trash. With `is_compared`, the standby lacks at most some versions.
    Heartbeat {
        is_complete: bool,
        is_compared: bool,
        restored: Option<JobHold>,
        trash_since: Option<Timestamp>,
    },
    /// Make rows of identities and targets equal.
    Rows(Vec<Difference>),
    /// Make buckets equal.
    Buckets { buckets: Vec<BucketState>, keeps: bool },
    /// Make the rows of keys equal. With `forgets`, no content that has arrived earlier is needed any more.
    Keys { keys: Vec<KeyRows>, keeps: bool, forgets: bool },
    /// Take inline bodies that keys lack.
    Inline(Vec<Row>),
    /// Take a slice of a blob that a key lacks.
    Slice(BlobSlice),
    /// Compare the sum of the digests of the rows after `after`, up to and including `until`.
    Compare { after: RowKey, until: Option<RowKey>, sum: u64 },
    /// Become the primary. The sender refuses writes, and has sent all changes. No event of it has a higher sequencer.
    HandOver { sequencer: u64 },
    /// Make rows of ended uploads equal.
    Receipts(Vec<Difference>),
    /// Add these changes to the queues of replication, before a handover.
    Unreplicated(Vec<Row>),
    /// Give up the promotion, because the sender cannot hand over for this reason.
    Decline(String),
    /// Send this slice of a blob that the sender has lost.
    Fetch(BlobId, u32),
    /// Only check the term and the fencing token of the sender.
    Probe,
    /// Name a part file of each of these versions.
    FirstBlobs(Vec<RowKey>),
    /// Add the keys of this wrapped ring.
    KeyRing(Vec<u8>),
    /// Count the parts and packs that the receiver cannot read.
    CountLost,
}

/// A bucket as the primary has it. Without a row, it does not exist.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct BucketState {
    pub(super) name: String,
    pub(super) row: Option<Row>,
    pub(super) quota: Quota,
}

/// Rows of one key as the primary has them: its versions, or one entry of the trash and the row with its expiry date.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct KeyRows {
    pub(super) bucket: String,
    pub(super) key: String,
    pub(super) rows: Vec<Difference>,
}

/// A reply, with the facts about the standby.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct SiteAnswer {
    /// Changes whenever the standby may have lost data: at a restart, or after a restore of its database.
    pub(super) run: u64,
    /// `true` if an operator has asked to promote the standby.
    pub(super) wants_promotion: bool,
    pub(super) reply: SiteReply,
}

/// A reply of a standby.
#[derive(Debug, Serialize, Deserialize)]
pub(super) enum SiteReply {
    Done,
    /// A part of the work is done. The same request must follow.
    Again,
    /// The standby is starting again with the master key of the primary.
    Restarting,
    /// The receiver is in this higher term, so the sender is no primary any more.
    Superseded(u64),
    /// For each key of the request, what it lacks.
    Missing(Vec<MissingContent>),
    Slice(SliceOutcome),
    /// The rows differ. These are their digests, up to and including `until`.
    Digests {
        rows: Vec<(RowKey, u64)>,
        until: Option<RowKey>,
    },
    /// The receiver has seen a later fencing token, so the sender is an old snapshot or a clone.
    Outdated,
    /// The slice that was asked for, unless the receiver cannot read it either.
    Fetched(Option<BlobSlice>),
    FirstBlobs(Vec<(RowKey, BlobId)>),
    /// The receiver has ignored the request, because it needs the key ring of the sender first.
    LacksKeyRing,
    /// The number of lost parts and packs, if the receiver knows it.
    Lost(Option<u64>),
    /// The receiver is not the standby of the sender, for example because its data was deleted.
    Detached,
}

/// The connection of a primary to its standby. Both have the same root credentials.
pub(in crate::recovery) struct SiteLink {
    client: S3Client,
    server: S3Endpoint,
    pub(super) state: SiteState,
    /// The fencing token of the next message.
    pub(super) token: FencingToken,
    has_archive: bool,
    key_ids: Vec<u64>,
}

impl SiteLink {
    /// Sends no request.
    pub(super) async fn new(store: &Store, url: &str, state: &SiteState) -> Result<Self, RecoveryError> {
        let is_server = |uri: Uri| {
            matches!(uri.scheme_str(), Some("http" | "https"))
                && uri.path_and_query().is_some_and(|path| path == "/")
        };
        if url.len() > 1024 || url.contains('@') || url.ends_with('/') || !url.parse().is_ok_and(is_server) {
            return refuse(
                "the URL of a site is that of its admin listener, without a path, such as https://b.example.com:9001",
            );
        }
        let server =
            S3Endpoint { endpoint: url.to_owned(), credentials: store.recovery_keys()?.root.clone() };
        let (token, has_archive) =
            (Fence::of_sites(store).await?.token, store.archive_queue().is_configured());
        Ok(Self {
            client: S3Client::new(Arc::clone(&store.clock)),
            server,
            state: state.clone(),
            token,
            has_archive,
            key_ids: store.recovery_keys()?.ids.clone(),
        })
    }

    /// Returns the link to the standby of this site, if it has one.
    pub(in crate::recovery) async fn to_standby(store: &Store) -> Result<Option<Self>, RecoveryError> {
        match store.role().current().await?.state.as_deref() {
            Some(state @ SiteState { standby: Some(url), .. }) => {
                Self::new(store, url, state).await.map(Some)
            }
            _ => Ok(None),
        }
    }

    /// Sends a request once.
    pub(super) async fn send(
        &self,
        request: SiteRequest,
        lag: Duration,
    ) -> Result<SiteAnswer, RecoveryError> {
        let SiteState { term, primary, master_key, .. } = self.state;
        let awaited = if let SiteRequest::Fetch(..) = request { SITE_MESSAGE_BYTES_MAX / 4 } else { 0 };
        let Self { token, has_archive, .. } = *self;
        let body = transfer::encode(&(
            PROTOCOL,
            SiteMessage {
                term,
                primary,
                master_key,
                key_ids: self.key_ids.clone(),
                token,
                has_archive,
                lag,
                request,
            },
        ));
        let time_max = TIME_MAX + Duration::from_secs((body.len() + awaited) as u64 / RATE_MIN);
        let headers = vec![text_header("content-type", "application/octet-stream")];
        let request =
            OutgoingRequest { path: PATH.to_owned(), ..OutgoingRequest::new("POST", headers, body) };
        let exchange = async {
            let response = self.client.request(&self.server, request).await?.success().await?;
            response.read().await.map_err(ClientError::Unavailable)
        };
        let response = within(time_max, exchange).await.map_err(|error| self.explain(error))?;
        match transfer::decode::<(u8, SiteAnswer)>(&response.body) {
            Some((PROTOCOL, answer)) => Ok(answer),
            _ => refuse(self.server.describe("the answer is not that of a Holdall of this release")),
        }
    }

    /// Reads a slice of a blob on the standby. Returns `None` if it has no sound copy.
    pub(in crate::recovery) async fn fetch(
        &self,
        blob: BlobId,
        number: u32,
    ) -> Result<Option<BlobSlice>, RecoveryError> {
        match self.send(SiteRequest::Fetch(blob, number), Duration::ZERO).await?.reply {
            SiteReply::Fetched(slice) => Ok(slice),
            other => super::batch::unexpected(&other),
        }
    }

    fn explain(&self, error: ClientError) -> RecoveryError {
        let ClientError::Status(reply) = &error else {
            return Error::unavailable(self.server.describe(error)).into();
        };
        let document: serde_json::Value = serde_json::from_slice(&reply.response.body).unwrap_or_default();
        let reason = match (document["code"].as_str(), document["message"].as_str()) {
            (Some("InvalidAccessKeyId" | "SignatureDoesNotMatch"), _) => {
                "it has other root credentials; start both sites with the same"
            }
            (Some("NotFound"), _) => "its release cannot be a standby; upgrade it",
            (_, Some(message)) => message,
            _ => "it is not a Holdall admin listener; the S3 listener and the console have other addresses",
        };
        match reply.response.status {
            500.. => Error::unavailable(self.server.describe(reason)).into(),
            _ => RecoveryError::Refused(self.server.describe(reason)),
        }
    }
}
