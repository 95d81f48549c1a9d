//! The standby: answers the messages of its primary.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::TryStreamExt as _;
use futures_util::stream;

use super::compare;
use super::message::BucketState;
use super::message::KeyRows;
use super::message::PROTOCOL;
use super::message::SiteAnswer;
use super::message::SiteMessage;
use super::message::SiteReply;
use super::message::SiteRequest;
use super::shared_history::JoiningPrimary;
use super::takeover::Takeover;
use crate::base::BlobId;
use crate::base::Timestamp;
use crate::meta::ColumnFamily;
use crate::meta::Expect;
use crate::meta::ParsedKey;
use crate::meta::Stored;
use crate::meta::Transaction;
use crate::meta::UsageDelta;
use crate::meta::keys;
use crate::meta::keys::CopyKind;
use crate::meta::keys::SystemRow;
use crate::meta::keys::identity;
use crate::meta::keys::recovery;
use crate::meta::keys::trash;
use crate::meta::keys::trash::TrashKey;
use crate::meta::records;
use crate::meta::records::Cursor;
use crate::meta::records::Empty;
use crate::meta::records::EndedUpload;
use crate::meta::records::HoldCause;
use crate::meta::records::JobHold;
use crate::meta::records::SiteProgress;
use crate::meta::records::SiteRole;
use crate::meta::records::SiteState;
use crate::meta::records::TrashSince;
use crate::meta::records::TrashedBucket;
use crate::meta::transfer;
use crate::meta::transfer::Difference;
use crate::recovery::RecoveryError;
use crate::recovery::copier::history::EntryCopier;
use crate::recovery::copier::versions::VersionCopier;
use crate::recovery::fence::Fence;
use crate::recovery::refuse;
use crate::recovery::standby::Sites;
use crate::s3::name::ObjectKey;
use crate::store::DeleteBucketOutcome;
use crate::store::Error;
use crate::store::bucket_index::write_bucket;
use crate::store::change::CopyRules;
use crate::store::transfer::blob::BlobSlice;
use crate::store::transfer::blob::SliceReader;
use crate::store::transfer::content::MissingContent;

/// Time for which the trash keeps versions that only the standby had, whatever its setting is.
pub(crate) const KEEP_DIVERGED: Duration = Duration::from_secs(30 * 24 * 3600);

/// Keys that are committed at the same time.
const PARALLEL: usize = 32;

/// Shortest time between two writes of the progress.
const PROGRESS_INTERVAL: Duration = Duration::from_millis(900);

impl Sites<'_> {
    /// Answers an encoded message of a primary.
    pub async fn answer_primary(self, body: &[u8]) -> Result<Vec<u8>, RecoveryError> {
        let Some((PROTOCOL, message)) = transfer::decode::<(u8, SiteMessage)>(body) else {
            return refuse("the message is not that of a Holdall of this release; upgrade both sites");
        };
        let reply = self.reply_to(message).await?;
        let wants_promotion = self.store.metadata.get::<Empty>(&recovery::site_request()).await?.is_some();
        Ok(transfer::encode(&(
            PROTOCOL,
            SiteAnswer { run: self.store.run_id().await?, wants_promotion, reply },
        )))
    }

    async fn reply_to(self, message: SiteMessage) -> Result<SiteReply, RecoveryError> {
        let row = self.store.metadata.get::<SiteState>(&recovery::site()).await?;
        if let SiteRequest::Join { ref wrapped_master_key, force, own_history_until, now } = message.request {
            let primary = JoiningPrimary { term: message.term, own_history_until, now };
            return self.join(row, &message, primary, wrapped_master_key, force).await;
        }
        let row = match row {
            Some(row) if row.record.term > message.term && row.record.master_key == message.master_key => {
                return Ok(SiteReply::Superseded(row.record.term));
            }
            Some(row) if follows(&row.record, &message) => row,
            Some(row) if follows_another_branch(&row.record, &message) => return Ok(SiteReply::Outdated),
            _ => return Ok(SiteReply::Detached),
        };
        if self.store.recovery_keys()?.fingerprint != message.master_key {
            self.store.check_master_key().await?;
            return Ok(SiteReply::Restarting);
        }
        // A read changes nothing, so any token will do.
        if !matches!(message.request, SiteRequest::Fetch(..)) {
            let fence = Fence::of_sites(self.store).await?;
            if !message.token.includes(fence.token) {
                return Ok(SiteReply::Outdated);
            }
            fence.replace(self.store, message.token).await?;
        }
        // The senders of these do not know the lag, and send no rows.
        if !matches!(message.request, SiteRequest::Fetch(..) | SiteRequest::Probe) {
            self.note_contact(&message).await?;
            if let Some(reply) = self.follow_key_ring(&message).await? {
                return Ok(reply);
            }
        }
        self.carry_out(row, message).await
    }

    /// Does what the primary of this standby requests.
    async fn carry_out(
        self,
        row: Stored<SiteState>,
        message: SiteMessage,
    ) -> Result<SiteReply, RecoveryError> {
        let (incoming, own_until) = (&self.store.site.incoming, self.own_history_until().await?);
        Ok(match message.request {
            SiteRequest::Heartbeat { is_compared, restored, trash_since, .. } => {
                self.follow_heartbeat(is_compared, restored, trash_since).await.map(|()| SiteReply::Done)?
            }
            SiteRequest::Join { .. } | SiteRequest::Probe | SiteRequest::KeyRing(_) => SiteReply::Done,
            SiteRequest::Rows(rows) => self.copy_rows(rows, own_until).await.map(|()| SiteReply::Done)?,
            SiteRequest::Receipts(rows) => self.copy_receipts(rows).await.map(|()| SiteReply::Done)?,
            SiteRequest::Buckets { buckets, keeps } => {
                self.copy_buckets(buckets, keeps.then_some(KEEP_DIVERGED)).await?
            }
            SiteRequest::Keys { keys, keeps, forgets } => {
                if forgets {
                    incoming.clear();
                }
                let copy = |key| self.copy_key(key, keeps.then_some(KEEP_DIVERGED), own_until);
                SiteReply::Missing(stream::iter(keys).map(copy).buffered(PARALLEL).try_collect().await?)
            }
            SiteRequest::Inline(rows) => {
                rows.iter().try_for_each(|row| incoming.add_inline(row)).map(|()| SiteReply::Done)?
            }
            SiteRequest::Slice(slice) => SiteReply::Slice(incoming.add_slice(self.store, &slice).await?),
            SiteRequest::Compare { after, until, sum } => {
                compare::answer(self.store, (&after, until), sum, message.primary).await?
            }
            SiteRequest::Unreplicated(rows) => {
                self.add_unreplicated(&rows).await.map(|()| SiteReply::Done)?
            }
            SiteRequest::Fetch(blob, number) => SiteReply::Fetched(self.read_slice(blob, number).await?),
            SiteRequest::CountLost => {
                SiteReply::Lost(self.store.maintenance().count_lost().await.ok().flatten())
            }
            SiteRequest::FirstBlobs(rows) => {
                SiteReply::FirstBlobs(super::overtaking::first_blobs(self.store, rows).await?)
            }
            SiteRequest::Decline(reason) => self.cancel_promotion(reason).await.map(|()| SiteReply::Done)?,
            SiteRequest::HandOver { sequencer } => {
                self.become_primary(row, Takeover::HandOver { sequencer }).await?;
                SiteReply::Superseded(message.term + 1)
            }
        })
    }

    /// Becomes the standby of the sender, if that loses nothing, or if `force` accepts that it moves data to the trash.
    async fn join(
        self,
        row: Option<Stored<SiteState>>,
        message: &SiteMessage,
        joining: JoiningPrimary,
        wrapped_master_key: &[u8],
        force: bool,
    ) -> Result<SiteReply, RecoveryError> {
        let (keys, old) = (self.store.recovery_keys()?, row.as_ref().map(|row| &row.record));
        let has_same_key = old.map_or(keys.fingerprint, |old| old.master_key) == message.master_key;
        let (is_empty, fence) = (self.is_empty().await?, Fence::of_sites(self.store).await?);
        match old {
            Some(old) if old.primary == message.primary && old.role == SiteRole::Primary => {
                return refuse("it is this site itself");
            }
            Some(old) if follows(old, message) && message.token.includes(fence.token) => {
                return Ok(SiteReply::Done);
            }
            Some(old) if follows(old, message) => return Ok(SiteReply::Outdated),
            _ if is_empty => {}
            _ if !has_same_key => {
                return refuse("it has buckets or users of another deployment; a new standby must be empty");
            }
            _ if force => {}
            Some(old) if follows_another_branch(old, message) => return Ok(SiteReply::Outdated),
            Some(old) if old.term > message.term => return Ok(SiteReply::Superseded(old.term)),
            Some(old) if old.term < message.term || old.role == SiteRole::Retired => {}
            _ => {
                return refuse(
                    "it has data of this deployment, which may be newer. With --force it becomes equal to this site, and \
                               keeps the objects that it loses in its trash for 30 days",
                );
            }
        }
        let mut transaction = Transaction::new();
        if !has_same_key {
            let position = keys.codec.seal(&self.unwrap_key_ring(wrapped_master_key)?);
            transaction.put(SystemRow::MasterKey.row(), &Cursor { position });
        }
        transaction.delete(recovery::site_request());
        transaction.put(fence.row, &message.token);
        if !is_empty {
            transaction.put_empty(SystemRow::SiteOutdated.row());
        }
        self.join_history(&mut transaction, joining, is_empty).await?;
        let now = self.store.clock.now();
        transaction.put(
            recovery::site_progress(),
            &SiteProgress { is_complete: false, equal_at: now, contact: now },
        );
        let SiteMessage { term, primary, master_key, .. } = *message;
        let state = SiteState { role: SiteRole::Standby, term, primary, standby: None, master_key };
        self.change_site(transaction, row.map_or(0, |row| row.revision), &state).await?;
        // The data of the primary replaces that which caused the holds.
        self.store.holds().lift(|cause| !matches!(cause, HoldCause::ClockJump { .. })).await?;
        Ok(SiteReply::Done)
    }

    /// Adopts the state that a primary reports with each heartbeat.
    async fn follow_heartbeat(
        self,
        is_compared: bool,
        restored: Option<JobHold>,
        trash_since: Option<Timestamp>,
    ) -> Result<(), Error> {
        self.store.trash().follow_default(trash_since, self.own_history_until().await?).await?;
        self.store.holds().follow_restore(restored).await?;
        if is_compared { self.note_caught_up().await } else { Ok(()) }
    }

    /// Lets a standby that has joined with data of its own serve clients again.
    async fn note_caught_up(self) -> Result<(), Error> {
        let row = SystemRow::SiteOutdated.row();
        if let Some(Stored { revision, .. }) = self.store.metadata.get::<Empty>(&row).await? {
            self.store.delete_row(row, Some(revision)).await?;
            self.store.refresh().await?;
        }
        self.store.role().current().await.map(drop)
    }

    async fn read_slice(self, blob: BlobId, number: u32) -> Result<Option<BlobSlice>, Error> {
        match async { SliceReader::open(self.store, blob).await?.read(number).await }.await {
            Err(Error::Damaged { .. }) => Ok(None),
            slice => slice.map(Some),
        }
    }

    /// Returns whether this site has nothing that a client has stored.
    async fn is_empty(self) -> Result<bool, Error> {
        let kinds =
            [identity::Kind::Account, identity::Kind::AccessKey, identity::Kind::User, identity::Kind::Role];
        for prefix in
            kinds.map(identity::all_of).into_iter().chain([keys::bucket(""), keys::trash::all_by_time()])
        {
            if !self.store.metadata.scan::<Empty>(prefix, None, 1).await?.is_empty() {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Records the time of a message, and the lag that it names.
    async fn note_contact(self, message: &SiteMessage) -> Result<(), Error> {
        self.store.site.primary_has_archive.store(message.has_archive, Ordering::Relaxed);
        let (old, now) = (self.site_progress().await?, self.store.clock.now());
        let is_complete = if let SiteRequest::Heartbeat { is_complete, .. } = message.request {
            is_complete
        } else {
            old.is_complete
        };
        if now.distance(old.contact) < PROGRESS_INTERVAL && is_complete == old.is_complete {
            return Ok(());
        }
        let equal_at = Timestamp::from_millis(now.as_millis().saturating_sub(message.lag.as_millis() as u64));
        self.store
            .put_row(recovery::site_progress(), &SiteProgress { is_complete, equal_at, contact: now })
            .await
    }

    /// Commits rows of identities, targets and the trash.
    async fn copy_rows(self, rows: Vec<Difference>, own_until: Timestamp) -> Result<(), RecoveryError> {
        let mut transaction = Transaction::from_primary();
        for difference in rows {
            let row = difference.key();
            if !CopyKind::Standby.selects(row)
                || !matches!(row.family(), ColumnFamily::Identity | ColumnFamily::System)
            {
                return refuse(format!("a standby does not take the row {}", row.describe()));
            }
            match difference {
                Difference::Write(row) if trash::is_horizon(&row.key) => {
                    let horizon = row.decode::<TrashSince>()?.record.0;
                    if horizon > own_until {
                        self.store.trash().advance_horizon(&mut transaction, row.key, horizon).await?;
                    }
                }
                Difference::Write(row)
                    if trash::is_history(&row.key)
                        && row.decode::<TrashedBucket>()?.record.at <= own_until => {}
                Difference::Write(row) => transaction.copy_row(row),
                // They may describe entries that only this site has.
                Difference::Delete(row) if trash::is_history(&row) => {}
                Difference::Delete(row) => transaction.delete(row),
            }
        }
        match self.store.try_commit(transaction).await? {
            true => Ok(()),
            false => Err(Error::unavailable("the trash has changed meanwhile").into()),
        }
    }

    /// Commits rows of ended uploads, unless their bucket was deleted.
    async fn copy_receipts(self, rows: Vec<Difference>) -> Result<(), RecoveryError> {
        let mut transactions = BTreeMap::new();
        for difference in rows {
            let Some(ParsedKey::EndedUpload(bucket, _, id)) = difference.key().parse() else {
                return refuse(format!("the row {} is no receipt", difference.key().describe()));
            };
            match difference {
                Difference::Write(row) => {
                    transactions.entry(bucket).or_insert_with(Transaction::from_primary).copy_row(row)
                }
                // A site that was the primary can still have parts of the upload.
                Difference::Delete(row) => {
                    if let Some(ended) = self.store.metadata.get::<EndedUpload>(&row).await? {
                        self.store.uploads().forget(&row, id, ended.revision).await?;
                    }
                }
            }
        }
        for (bucket, mut transaction) in transactions {
            transaction.expect(Expect::BucketExists(bucket));
            self.store.try_commit(transaction).await?;
        }
        Ok(())
    }

    async fn copy_buckets(
        self,
        buckets: Vec<BucketState>,
        keep_at_least: Option<Duration>,
    ) -> Result<SiteReply, Error> {
        for BucketState { name, row, quota } in buckets {
            let new = row.map(|row| row.decode::<records::Bucket>()).transpose()?.map(|row| row.record);
            let mut old = self.store.buckets().get_by_name(&name).await?;
            if let Some(bucket) = &old.take_if(|old| new.as_ref().is_none_or(|new| new.id != old.record.id)) {
                let copier = VersionCopier {
                    store: self.store,
                    bucket,
                    incoming: &self.store.site.incoming,
                    // A restore to a time must bring back a bucket that only this site had.
                    rules: CopyRules { keep_at_least, is_from_primary: true, undated_after: None },
                };
                if copier.remove_some().await?
                    || self
                        .store
                        .buckets()
                        .delete_with(&name, Transaction::from_primary, keep_at_least)
                        .await?
                        == DeleteBucketOutcome::NotEmpty
                {
                    return Ok(SiteReply::Again);
                }
            }
            let Some(new) = new else { continue };
            let (mut transaction, usage) =
                (Transaction::from_primary(), self.store.buckets().usage(new.id).await?);
            match &old {
                Some(old) if old.record == new && usage.quota == quota => continue,
                Some(old) => self.store.trash().keep_settings(&mut transaction, &old.record, &new)?,
                None => {}
            }
            write_bucket(&mut transaction, old.as_ref().map(|old| &old.record), Some(&new));
            transaction.count(new.id, UsageDelta::default());
            transaction.set_versioning(new.id, new.versioning()?);
            transaction.set_quota(new.id, quota);
            self.store.try_commit(transaction).await?;
        }
        Ok(SiteReply::Done)
    }

    async fn copy_key(
        self,
        KeyRows { bucket, key, rows }: KeyRows,
        keep_at_least: Option<Duration>,
        own_until: Timestamp,
    ) -> Result<MissingContent, RecoveryError> {
        if let Some(name) = rows.first().and_then(|first| TrashKey::of_entry(first.key())) {
            let (incoming, keeps) = (&self.store.site.incoming, keep_at_least.is_some());
            return Ok(EntryCopier { store: self.store, incoming, keeps, own_until }
                .make_equal(&name, &rows)
                .await?);
        }
        let (Some(bucket), Ok(name)) =
            (&self.store.buckets().get_by_name(&bucket).await?, ObjectKey::new(key.as_str()))
        else {
            return refuse(format!("it has no bucket {bucket} for the key {key:?}"));
        };
        let mut wanted = Vec::new();
        for difference in rows {
            let row = difference.key().clone();
            if keys::bucket_of_object(&row) != Some(bucket.record.id)
                || keys::object_key(&row).as_ref() != Some(&key)
            {
                return refuse(format!("the row {} does not belong to the key {key:?}", row.describe()));
            }
            wanted.push(match difference {
                Difference::Write(version) => (row, Some(version.decode::<records::Object>()?.record)),
                Difference::Delete(_) => (row, None),
            });
        }
        let copier = VersionCopier {
            store: self.store,
            bucket,
            incoming: &self.store.site.incoming,
            rules: CopyRules {
                keep_at_least,
                is_from_primary: true,
                undated_after: keep_at_least.map(|_| own_until),
            },
        };
        Ok(copier.make_equal(&name, &wanted).await?)
    }
}

/// Returns whether a site is the standby of the sender of a message.
fn follows(state: &SiteState, message: &SiteMessage) -> bool {
    (state.role, state.term, state.primary) == (SiteRole::Standby, message.term, message.primary)
}

/// Returns whether a site that does not follow the sender is the standby of another copy of it.
fn follows_another_branch(state: &SiteState, message: &SiteMessage) -> bool {
    (state.role, state.term, state.master_key) == (SiteRole::Standby, message.term, message.master_key)
}
