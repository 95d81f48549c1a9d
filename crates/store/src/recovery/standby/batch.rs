//! Sends the state of some rows to the standby: identities, then buckets, then keys with the content that the standby lacks,
//! then entries of the trash and receipts.

use std::collections::BTreeMap;
use std::collections::BTreeSet;
use std::collections::HashMap;
use std::collections::HashSet;

use futures_util::StreamExt as _;
use futures_util::stream;
use serde::Serialize;

use super::message::BucketState;
use super::message::KeyRows;
use super::message::SiteReply;
use super::message::SiteRequest;
use super::send::SiteSession;
use crate::base::BlobId;
use crate::base::BucketId;
use crate::base::VersionId;
use crate::meta::ParsedKey;
use crate::meta::Row;
use crate::meta::RowKey;
use crate::meta::keys;
use crate::meta::keys::CopyKind;
use crate::meta::keys::trash;
use crate::meta::keys::trash::TrashKey;
use crate::meta::records;
use crate::meta::records::EndedUpload;
use crate::meta::records::TrashSince;
use crate::meta::records::UploadOutcome;
use crate::meta::records::Usage;
use crate::meta::transfer;
use crate::meta::transfer::Difference;
use crate::recovery::Recovery as _;
use crate::recovery::RecoveryError;
use crate::recovery::copier::compare;
use crate::recovery::copier::snapshot::Snapshot;
use crate::recovery::refuse;
use crate::s3::versioning::Versioning;
use crate::store::Error;
use crate::store::Store;
use crate::store::Throttle;
use crate::store::transfer::blob::SliceReader;
use crate::store::transfer::content::MissingContent;
use crate::store::transfer::incoming::SliceOutcome;
use crate::sys::timer;

/// Length from which a message takes no further item.
const MESSAGE_BYTES: usize = 4 << 20;

/// Keys whose content the standby keeps in memory at the same time.
const KEYS_AT_ONCE: usize = 256;

/// Inline bodies that are read at once.
const BODIES_AT_ONCE: usize = 64;

/// Blobs that are sent at the same time.
const PARALLEL: usize = 4;

/// Number of times that the rows of a key are sent: for further rows, a manifest, the content, a shared blob, and the commit.
const ROUNDS_MAX: usize = 6;

/// The rows that could not be sent yet.
#[derive(Default)]
pub(super) struct UnsentRows {
    pub(super) rows: Vec<RowKey>,
    /// A part of them that cannot be read.
    pub(super) damage: Option<String>,
    /// Blobs that cannot be read.
    damaged: HashSet<BlobId>,
}

/// One batch. All its rows are from one snapshot.
struct SiteBatch<'a, P> {
    session: &'a SiteSession,
    store: &'a Store,
    snapshot: Snapshot,
    keeps: bool,
    throttle: &'a P,
}

/// Returns the error for a reply that does not fit its request.
pub(super) fn unexpected<T>(reply: &SiteReply) -> Result<T, RecoveryError> {
    match reply {
        SiteReply::Restarting => refuse("the standby is restarting"),
        _ => refuse("the standby has sent a reply that does not fit the request"),
    }
}

/// Splits items into messages.
fn messages<T: Serialize>(items: Vec<T>) -> Vec<Vec<T>> {
    let (mut messages, mut bytes) = (Vec::<Vec<T>>::new(), MESSAGE_BYTES);
    for item in items {
        if bytes >= MESSAGE_BYTES {
            messages.push(Vec::new());
            bytes = 0;
        }
        bytes += transfer::encode(&item).len();
        messages.last_mut().into_iter().zip([item]).for_each(|(message, item)| message.push(item));
    }
    messages
}

/// Returns the state of each row in a snapshot.
async fn row_states(snapshot: &Snapshot, rows: Vec<RowKey>) -> Result<Vec<Difference>, Error> {
    let found = snapshot.rows(rows.clone()).await?;
    Ok(compare::states(rows, &found))
}

/// Returns the key and the version whose write a receipt confirms. That of a restore has no key.
fn confirmed_write(receipt: &Difference) -> Option<((BucketId, String), Option<VersionId>)> {
    let Difference::Write(row) = receipt else { return None };
    match (row.key.parse()?, row.decode::<EndedUpload>().ok()?.record.outcome) {
        (ParsedKey::EndedUpload(bucket, key, _), UploadOutcome::Completed { version, .. })
            if !key.is_empty() =>
        {
            Some(((bucket, key), version))
        }
        _ => None,
    }
}

/// Adds the rows of the versions that receipts or entries of the trash are about. These can still wait in the queue when a
/// comparison finds the others.
fn add_versions(
    versions: impl Iterator<Item = ((BucketId, String), Option<VersionId>)>,
    objects: &mut BTreeMap<(BucketId, String), Vec<RowKey>>,
) {
    for ((bucket, key), version) in versions {
        let mut rows = vec![keys::current(bucket, &key)];
        rows.extend(version.map(|id| keys::version(bucket, &key, id)));
        let wanted = objects.entry((bucket, key)).or_default();
        rows.retain(|row| !wanted.contains(row));
        wanted.extend(rows);
    }
}

/// Returns the state of each entry of the trash, with the row of its expiry date.
async fn entry_states(snapshot: &Snapshot, entries: &[TrashKey]) -> Result<Vec<KeyRows>, Error> {
    let states =
        row_states(snapshot, entries.iter().flat_map(|name| [name.entry(), name.by_time()]).collect())
            .await?;
    Ok(states
        .chunks(2)
        .map(|rows| KeyRows { bucket: String::new(), key: String::new(), rows: rows.to_vec() })
        .collect())
}

/// Returns the entry of the trash that a state writes.
fn written_entry(state: &KeyRows) -> Option<TrashKey> {
    let Difference::Write(row) = state.rows.first()? else { return None };
    TrashKey::of_entry(&row.key)
}

/// Returns the key and the version that an entry of the trash is about, unless the entry was deleted.
fn version_of_entry(state: &KeyRows) -> Option<((BucketId, String), Option<VersionId>)> {
    let Difference::Write(row) = state.rows.first()? else { return None };
    let (name, version) =
        (TrashKey::of_entry(&row.key)?, row.decode::<records::Object>().ok()?.record.head.version);
    Some(((name.bucket, name.key), Some(version).filter(|version| !version.is_null())))
}

impl SiteSession {
    /// Makes these rows equal on the standby. With `keeps`, the versions that it removes go to its trash.
    pub(super) async fn send_rows<P: Throttle>(
        &mut self,
        store: &Store,
        rows: HashSet<RowKey>,
        keeps: bool,
        throttle: &P,
    ) -> Result<UnsentRows, RecoveryError> {
        let _protection = store.guards.active_reads.enter(store.metadata.newest_commit());
        let snapshot = Snapshot::of(store).await?;
        self.advance_token(store).await?;
        let (mut others, mut names, mut keys) =
            (Vec::new(), BTreeSet::new(), BTreeMap::<(BucketId, String), Vec<RowKey>>::new());
        let (mut receipts, mut entries) = (Vec::new(), Vec::new());
        // The expiry date of an entry that could not be sent is in the queue too. It travels with its entry.
        for row in rows.into_iter().filter(|row| CopyKind::Standby.selects(row)) {
            match (row.parse(), keys::bucket_of_object(&row).zip(keys::object_key(&row))) {
                (_, Some(key)) => keys.entry(key).or_default().push(row),
                (Some(ParsedKey::Bucket(name)), _) => drop(names.insert(name)),
                (Some(ParsedKey::EndedUpload(..)), _) => receipts.push(row),
                _ if trash::is_entry(&row) => entries.extend(TrashKey::of_entry(&row)),
                _ => others.push(row),
            }
        }
        let receipts = row_states(&snapshot, receipts).await?;
        entries.sort_by_key(|name| name.id);
        let entries = entry_states(&snapshot, &entries).await?;
        add_versions(receipts.iter().filter_map(confirmed_write), &mut keys);
        add_versions(entries.iter().filter_map(version_of_entry), &mut keys);
        let ids: BTreeSet<BucketId> = keys.keys().map(|(bucket, _)| *bucket).collect();
        self.learn_names(store, &names, &ids).await?;
        names.extend(ids.iter().filter_map(|id| self.names.get(id).cloned()));
        let mut forgets = !std::mem::replace(&mut self.has_content, true);
        let batch = SiteBatch { session: self, store, snapshot, keeps, throttle };
        for rows in messages(row_states(&batch.snapshot, others).await?) {
            batch.expect_done(SiteRequest::Rows(rows)).await?;
        }
        let buckets = batch.send_buckets(names).await?;
        let mut states = batch.key_states(keys, &buckets).await?;
        // The new key of a rename takes over the blobs before the old key gives them up.
        let is_removal = |state: &KeyRows| state.rows.iter().all(|row| matches!(row, Difference::Delete(_)));
        let (removals, mut unsent) =
            (states.extract_if(.., |state| is_removal(state)).collect::<Vec<_>>(), UnsentRows::default());
        // The deletion of an entry finds the provisional ones that no other entry has replaced.
        let (last, first): (Vec<_>, Vec<_>) = entries.into_iter().partition(is_removal);
        for some in
            [&states, &removals, &first, &last].into_iter().flat_map(|states| states.chunks(KEYS_AT_ONCE))
        {
            batch.send_keys(some.to_vec(), forgets, &mut unsent).await?;
            forgets = true;
        }
        batch.send_receipts(receipts, &mut unsent).await?;
        self.has_content = false;
        Ok(unsent)
    }

    /// Finds the names of buckets. Only an id that none of the changed buckets has needs a list of all.
    async fn learn_names(
        &mut self,
        store: &Store,
        changed: &BTreeSet<String>,
        ids: &BTreeSet<BucketId>,
    ) -> Result<(), Error> {
        for name in changed {
            self.names.extend(
                store.buckets().get_by_name(name).await?.map(|bucket| (bucket.record.id, name.clone())),
            );
        }
        let mut unknown = Vec::new();
        for id in ids.iter().filter(|id| !self.names.contains_key(id)) {
            unknown.extend(store.metadata.usage(*id).await?.map(|_| *id));
        }
        let found = store.maintenance().bucket_names(unknown).await?;
        self.names.extend(found.into_iter().map(|(id, name)| (BucketId(id), name)));
        Ok(())
    }
}

impl<P: Throttle> SiteBatch<'_, P> {
    async fn expect_done(&self, request: SiteRequest) -> Result<(), RecoveryError> {
        match self.session.send(self.store, request).await? {
            SiteReply::Done => Ok(()),
            other => unexpected(&other),
        }
    }

    /// Sends the rows of ended uploads. A receipt waits for the object whose write it confirms.
    async fn send_receipts(
        &self,
        mut receipts: Vec<Difference>,
        unsent: &mut UnsentRows,
    ) -> Result<(), RecoveryError> {
        let objects: HashSet<_> = unsent
            .rows
            .iter()
            .filter_map(|row| keys::bucket_of_object(row).zip(keys::object_key(row)))
            .collect();
        let waits = |receipt: &mut Difference| {
            confirmed_write(receipt).is_some_and(|(key, _)| objects.contains(&key))
        };
        unsent.rows.extend(receipts.extract_if(.., waits).map(|receipt| receipt.key().clone()));
        for rows in messages(receipts) {
            self.expect_done(SiteRequest::Receipts(rows)).await?;
        }
        Ok(())
    }

    /// Makes the buckets with these names equal. Returns those that exist, by their ids.
    async fn send_buckets(
        &self,
        names: BTreeSet<String>,
    ) -> Result<HashMap<BucketId, records::Bucket>, RecoveryError> {
        let mut rows = self.snapshot.rows(names.iter().map(|name| keys::bucket(name)).collect()).await?;
        let decoded =
            rows.values().map(|row| row.decode::<records::Bucket>().map(|row| (row.record.id, row.record)));
        let existing: HashMap<BucketId, records::Bucket> = decoded.collect::<Result<_, _>>()?;
        let counters = self.snapshot.rows(existing.keys().map(|id| keys::usage(*id)).collect()).await?;
        let mut states = Vec::new();
        for name in names {
            let row = rows.remove(&keys::bucket(&name));
            let id = row.as_ref().map(Row::decode::<records::Bucket>).transpose()?.map(|row| row.record.id);
            let usage =
                id.and_then(|id| counters.get(&keys::usage(id))).map(Row::decode::<Usage>).transpose()?;
            states.push(BucketState {
                name,
                row,
                quota: usage.map(|usage| usage.record.quota).unwrap_or_default(),
            });
        }
        for buckets in messages(states) {
            loop {
                match self
                    .session
                    .send(self.store, SiteRequest::Buckets { buckets: buckets.clone(), keeps: self.keeps })
                    .await?
                {
                    SiteReply::Done => break,
                    SiteReply::Again => {}
                    other => return unexpected(&other),
                }
            }
        }
        Ok(existing)
    }

    /// Reads the changed rows of keys. With versions, the rows of the latest version are added, and the row that it may have left.
    async fn key_states(
        &self,
        keys: BTreeMap<(BucketId, String), Vec<RowKey>>,
        buckets: &HashMap<BucketId, records::Bucket>,
    ) -> Result<Vec<KeyRows>, Error> {
        let mut wanted = Vec::new();
        for ((id, key), mut rows) in keys {
            // The standby removes the keys of a deleted bucket with it.
            let Some(bucket) = buckets.get(&id) else { continue };
            let has_versions = bucket.versioning()? != Versioning::Never || rows != [keys::current(id, &key)];
            if has_versions {
                rows.extend([keys::current(id, &key), keys::delete_marker(id, &key)]);
            }
            wanted.push((bucket, key, rows, has_versions));
        }
        let mut found =
            self.snapshot.rows(wanted.iter().flat_map(|(_, _, rows, _)| rows.clone()).collect()).await?;
        let mut further = Vec::new();
        for (bucket, key, rows, _) in wanted.iter_mut().filter(|(.., has_versions)| *has_versions) {
            let latest = [keys::current(bucket.id, key), keys::delete_marker(bucket.id, key)]
                .into_iter()
                .find_map(|row| found.get(&row));
            let latest = latest.map(Row::decode::<records::Object>).transpose()?;
            let left = latest.map(|latest| keys::version(bucket.id, key, latest.record.head.version));
            further.extend(left.clone());
            rows.extend(left);
        }
        found.extend(self.snapshot.rows(further).await?);
        let state = |(bucket, key, rows, _): (&records::Bucket, String, Vec<RowKey>, bool)| KeyRows {
            bucket: bucket.name.clone(),
            key,
            rows: compare::states(HashSet::<RowKey>::from_iter(rows), &found),
        };
        Ok(wanted.into_iter().map(state).collect())
    }

    /// Sends keys, and what the standby lacks for them, until it has committed them.
    async fn send_keys(
        &self,
        mut states: Vec<KeyRows>,
        mut forgets: bool,
        unsent: &mut UnsentRows,
    ) -> Result<(), RecoveryError> {
        let mut unavailable = HashSet::new();
        for _ in 0..ROUNDS_MAX {
            let (mut all, mut open) = (MissingContent::default(), Vec::new());
            for keys in messages(states) {
                let request = SiteRequest::Keys {
                    keys: keys.clone(),
                    keeps: self.keeps,
                    forgets: std::mem::take(&mut forgets),
                };
                let missing = match self.session.send(self.store, request).await? {
                    SiteReply::Missing(missing) if missing.len() == keys.len() => missing,
                    other => return unexpected(&other),
                };
                for (mut state, missing) in
                    keys.into_iter().zip(missing).filter(|(_, missing)| !missing.is_empty())
                {
                    // Deleting a damaged version must free the standby, although the trash then has the same damage.
                    if let Some(entry) = written_entry(&state)
                        && missing.blobs.iter().any(|blob| unsent.damaged.contains(blob))
                    {
                        self.report_gap(&entry).await?;
                        continue;
                    }
                    if missing.blobs.iter().any(|blob| unavailable.contains(blob)) {
                        unsent.rows.extend(state.rows.iter().map(|row| row.key().clone()));
                        continue;
                    }
                    state.rows.extend(row_states(&self.snapshot, missing.rows).await?);
                    all.inline.extend(missing.inline);
                    all.blobs.extend(missing.blobs);
                    open.push(state);
                }
            }
            states = open;
            for ids in all.inline.chunks(BODIES_AT_ONCE) {
                let bodies = self.snapshot.rows(ids.iter().map(|id| keys::inline(*id)).collect()).await?;
                let (begun, bytes) = (timer::now(), bodies.values().map(|row| row.length() as u64).sum());
                self.expect_done(SiteRequest::Inline(bodies.into_values().collect())).await?;
                self.throttle.spent(bytes, timer::since(begun)).await;
            }
            unavailable.extend(self.send_blobs(BTreeSet::from_iter(all.blobs), unsent).await?);
        }
        unsent.rows.extend(states.iter().flat_map(|state| &state.rows).map(|row| row.key().clone()));
        Ok(())
    }

    /// Moves the horizon of the standby's trash past an entry that it cannot get, so that no restore there counts on that entry.
    async fn report_gap(&self, entry: &TrashKey) -> Result<(), RecoveryError> {
        tracing::warn!(key = entry.key, entry = %entry.id, "an entry of the trash is damaged, so the history of the standby begins after it");
        self.store.sites().note_gap(entry).await?;
        let horizon = Row::of(trash::horizon(entry.bucket), &TrashSince(entry.id.at));
        self.expect_done(SiteRequest::Rows(vec![Difference::Write(horizon)])).await
    }

    /// Sends blobs. Returns those that the standby cannot take yet, or that cannot be read.
    async fn send_blobs(
        &self,
        blobs: BTreeSet<BlobId>,
        unsent: &mut UnsentRows,
    ) -> Result<Vec<BlobId>, RecoveryError> {
        let send = async |blob: BlobId| (blob, self.send_blob(blob).await);
        let (mut sent, mut unavailable) =
            (stream::iter(blobs).map(send).buffer_unordered(PARALLEL), Vec::new());
        while let Some((blob, outcome)) = sent.next().await {
            match outcome {
                Ok(SliceOutcome::Complete) => continue,
                Ok(_) => {}
                Err(RecoveryError::Store(Error::Damaged { .. })) => {
                    unsent.damaged.insert(blob);
                    let owner = self.store.maintenance().owners_of(&[blob]).await?.pop();
                    unsent.damage = owner
                        .map(|owner| format!("the standby cannot get an object, because {owner}"))
                        .or(unsent.damage.take());
                }
                Err(error) => return Err(error),
            }
            unavailable.push(blob);
        }
        Ok(unavailable)
    }

    async fn send_blob(&self, blob: BlobId) -> Result<SliceOutcome, RecoveryError> {
        let (mut reader, mut number) = (SliceReader::open(self.store, blob).await?, 0);
        loop {
            let (begun, slice) = (timer::now(), reader.read(number).await?);
            let bytes = slice.payload.0.len() as u64;
            let reply = self.session.send(self.store, SiteRequest::Slice(slice)).await?;
            self.throttle.spent(bytes, timer::since(begun)).await;
            number = match reply {
                SiteReply::Slice(SliceOutcome::Next(next)) if next == number + 1 && next < reader.count() => {
                    next
                }
                SiteReply::Slice(SliceOutcome::Next(_)) => {
                    return refuse(
                        "the standby has lost the beginning of a part; its URL must name one server, not a load balancer",
                    );
                }
                SiteReply::Slice(outcome) => return Ok(outcome),
                other => return unexpected(&other),
            };
        }
    }
}
