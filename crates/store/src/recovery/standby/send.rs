//! The primary: reads the queue, compares, and hands over. `batch` sends the state of the rows that these steps find.

use std::cell::Cell;
use std::collections::HashMap;
use std::collections::HashSet;
use std::time::Duration;
use std::time::Instant;

use super::compare;
use super::compare::DigestPage;
use super::gaps::StandbyFault;
use super::message::SiteLink;
use super::message::SiteReply;
use super::message::SiteRequest;
use crate::base::BucketId;
use crate::base::Timestamp;
use crate::meta::ColumnFamily;
use crate::meta::RowKey;
use crate::meta::Stored;
use crate::meta::Transaction;
use crate::meta::keys::recovery;
use crate::meta::records::Empty;
use crate::meta::records::Event;
use crate::meta::records::HoldCause;
use crate::meta::records::SiteProgress;
use crate::meta::records::SiteRole;
use crate::meta::records::SiteState;
use crate::recovery::Recovery as _;
use crate::recovery::RecoveryError;
use crate::recovery::fence::Fence;
use crate::recovery::refuse;
use crate::store::Error;
use crate::store::QueueCursor;
use crate::store::ReadEpoch;
use crate::store::STANDBY_QUEUE;
use crate::store::Store;
use crate::store::Throttle;
use crate::store::role::change_of;
use crate::store::role::rows_of;
use crate::sys::timer;

/// Rows of the queue in one batch.
pub(super) const BATCH: usize = 256;

/// Number of failures from which a batch counts as stuck. A single one can be a broken connection.
const FAILURES_MAX: u8 = 2;

/// Time for which the start of a primary waits for its standby.
const INTRODUCTION_MAX: Duration = Duration::from_secs(5);

/// Time between two heartbeats.
const HEARTBEAT: Duration = Duration::from_secs(1);

/// Time between two questions about the parts that the standby has lost. Each reads its whole repair queue.
const LOSS_INTERVAL: Duration = Duration::from_secs(15);

/// Time between two comparisons. They find changes of servers of earlier releases, and any that a commit has missed.
const COMPARE_INTERVAL: Duration = Duration::from_secs(24 * 3600);

/// Time for which commits may still end that were built for the previous role.
const SETTLE: Duration = Duration::from_secs(1);

/// Age from which rows are deleted from the queue of a standby that is away. A comparison replaces them.
const QUEUE_AGE_MAX: Duration = Duration::from_secs(24 * 3600);

/// The work of a primary for its standby. It is idle while there is none.
#[derive(Default)]
pub struct SiteSender {
    session: Option<SiteSession>,
}

/// The connection to one standby in one state of this site, and what the primary knows of it.
pub(super) struct SiteSession {
    pub(super) link: SiteLink,
    /// An election can undo rows that were sent, together with their changes in the queue. So it ends the session.
    epoch: ReadEpoch,
    /// `true` once the standby has accepted the fencing token of the link.
    is_token_accepted: Cell<bool>,
    /// `true` once the standby has accepted a token that this session has committed.
    has_own_token: bool,
    /// Last row of the queue that was searched for changes which may overtake a failing batch.
    pub(super) overtaken: Option<RowKey>,
    /// Number of batches in a row that have failed although the standby answers.
    failures: u8,
    began: Instant,
    cursor: QueueCursor,
    /// Position of the running comparison.
    comparing: Option<RowKey>,
    /// End of the last comparison. `None` if one is due.
    compared: Option<Instant>,
    /// Rows that the last comparison could not send, and that still wait in the queue.
    unsent: HashSet<RowKey>,
    /// `true` from the end of a comparison until these rows are sent.
    awaits_unsent: bool,
    heartbeat: Option<Instant>,
    /// Time of the last question about lost parts.
    asked_for_loss: Cell<Option<Instant>>,
    /// The standby has all changes before this time.
    equal_at: Timestamp,
    /// The run that the last comparison began with, and the run and the wish in the last answer.
    compared_run: Option<u64>,
    answered: Cell<Option<(u64, bool)>>,
    /// Higher term that the other site has named.
    superseded: Cell<Option<u64>>,
    /// Names of the buckets by their ids.
    pub(super) names: HashMap<BucketId, String>,
    /// `true` if the standby may have content that a batch which has failed will need again.
    pub(super) has_content: bool,
}

/// Result of sending one batch of the queue.
enum SendOutcome {
    /// The batch had this many rows, and at least one was sent.
    Rows(u64),
    /// No row could be sent yet.
    Nothing,
    /// No row was sent, and one has damaged content. The text names it.
    Damaged(String),
}

impl SiteSender {
    /// Does the next piece of work. Returns the number of rows that were sent or compared, or `None` if there is nothing to do now.
    pub async fn step<P: Throttle>(&mut self, store: &Store, throttle: &P) -> Result<Option<u64>, Error> {
        let (epoch, state) = (store.read_epoch(), store.role().current().await?.state);
        let Some((state, url)) = state.as_ref().and_then(|state| Some((state, state.standby.as_ref()?)))
        else {
            self.session = None;
            let has_dropped = state.is_some() && drop_queue(store, Duration::ZERO).await?;
            return Ok(has_dropped.then_some(0));
        };
        let session = match self.session.take().filter(|session| session.epoch == epoch) {
            Some(session) if session.link.state == **state => self.session.insert(session),
            old => self.session.insert(SiteSession::new(SiteLink::new(store, url, state).await?, epoch, old)),
        };
        let result = session.step(store, throttle).await;
        if session.retire_if_superseded(store).await? {
            return Ok(Some(0));
        }
        if result.is_err() {
            session.cursor.rewind();
            session.heartbeat = None;
            while drop_queue(store, QUEUE_AGE_MAX).await? {}
        }
        Ok(result?)
    }

    /// Asks the standby once whether it has been promoted or has seen a later state, and acts on the answer.
    pub async fn introduce(store: &Store) -> Result<(), Error> {
        let Some(link) = SiteLink::to_standby(store).await? else { return Ok(()) };
        let session = SiteSession::new(link, store.read_epoch(), None);
        let answer = timer::timeout(INTRODUCTION_MAX, session.send(store, SiteRequest::Probe)).await;
        if !session.retire_if_superseded(store).await? {
            answer.map_err(|_| Error::unavailable("the standby does not answer"))??;
        }
        Ok(())
    }

    /// Returns whether this site has a standby, as far as the last step has seen.
    pub const fn is_active(&self) -> bool {
        self.session.is_some()
    }
}

impl SiteSession {
    /// Creates a session. One that only stops the writes of this site keeps the knowledge of the one before.
    fn new(link: SiteLink, epoch: ReadEpoch, old: Option<Self>) -> Self {
        let old = old.filter(|_| link.state.role == SiteRole::Retired);
        Self {
            link,
            epoch,
            is_token_accepted: Cell::new(false),
            has_own_token: false,
            overtaken: None,
            failures: 0,
            began: timer::now(),
            cursor: QueueCursor::new(STANDBY_QUEUE.to_owned()),
            comparing: None,
            compared: old.as_ref().and_then(|old| old.compared),
            unsent: HashSet::new(),
            awaits_unsent: false,
            heartbeat: None,
            asked_for_loss: Cell::new(None),
            equal_at: Timestamp::default(),
            compared_run: old.and_then(|old| old.compared_run),
            answered: Cell::new(None),
            superseded: Cell::new(None),
            names: HashMap::new(),
            has_content: false,
        }
    }

    async fn step<P: Throttle>(&mut self, store: &Store, throttle: &P) -> Result<Option<u64>, RecoveryError> {
        let (is_settled, now) = (timer::since(self.began) >= SETTLE, store.clock.now());
        let changes: Vec<(RowKey, Event)> = store.job_state().read_queue(&mut self.cursor, BATCH).await?;
        let progress = store.sites().site_progress().await?;
        self.equal_at = match progress.is_complete {
            true => changes.iter().map(|(_, change)| change.at).min().unwrap_or(now),
            false => progress.equal_at,
        };
        if self.heartbeat.is_none_or(|last| timer::since(last) >= HEARTBEAT)
            && !self.beat(store, progress.is_complete).await?
        {
            self.cursor.rewind();
            return Ok(None);
        }
        let work = self.copy(store, &changes, !progress.is_complete, is_settled, throttle).await;
        let wants_promotion = self.answered.get().is_some_and(|(_, wants_promotion)| wants_promotion);
        self.failures = if work.is_ok() { 0 } else { self.failures.saturating_add(1) };
        let rows = match work {
            Ok(rows) => rows,
            Err(error) if self.superseded.get().is_some() => return Err(error),
            Err(error) if self.failures < FAILURES_MAX => return Err(error),
            Err(error) => {
                if wants_promotion || self.link.state.role == SiteRole::Retired {
                    self.decline_handover(store, &error).await?;
                }
                self.send_overtaking(store, !progress.is_complete, throttle).await?;
                return Err(error);
            }
        };
        match self.link.state.role {
            // Writes go on during a comparison, which can take hours.
            SiteRole::Primary if wants_promotion && self.compared.is_some() => {
                let Stored { revision, record } = store.sites().site_row().await?;
                store
                    .sites()
                    .change_site(
                        Transaction::new(),
                        revision,
                        &SiteState { role: SiteRole::Retired, ..record },
                    )
                    .await?;
            }
            SiteRole::Retired if is_settled && changes.is_empty() && self.compared.is_some() => {
                store.confirm_refusal(self.epoch).await?;
                self.hand_over(store, self.link.state.term).await?;
            }
            _ => {}
        }
        Ok(rows)
    }

    /// Ends the writes of this site if the other one has named a higher term. Returns whether it has.
    async fn retire_if_superseded(&self, store: &Store) -> Result<bool, RecoveryError> {
        let Some(term) = self.superseded.get() else { return Ok(false) };
        let Stored { revision, record } = store.sites().site_row().await?;
        tracing::warn!(
            standby = record.standby,
            "the standby was promoted, so this site refuses writes from now on"
        );
        let retired = SiteState { role: SiteRole::Retired, term, standby: None, ..record };
        store.sites().change_site(Transaction::new(), revision, &retired).await.map(|()| true)
    }

    /// Sends a heartbeat. Returns `false` if the standby is restarting.
    async fn beat(&mut self, store: &Store, is_complete: bool) -> Result<bool, RecoveryError> {
        // Another server may have run the job meanwhile.
        self.link.token = Fence::of_sites(store).await?.token;
        self.is_token_accepted.set(false);
        let (restored, trash_since) =
            (store.holds().of_restore().await?, store.trash().default_since().await?);
        // A damaged object must not keep the standby from serving all others.
        let is_of_version =
            |row: &RowKey| matches!(row.family(), ColumnFamily::Current | ColumnFamily::Version);
        let is_compared = is_complete || self.awaits_unsent && self.unsent.iter().all(is_of_version);
        let heartbeat =
            || SiteRequest::Heartbeat { is_complete, is_compared, restored: restored.clone(), trash_since };
        if let SiteReply::Restarting = self.send(store, heartbeat()).await? {
            return Ok(false);
        }
        // This outdates the copies that were made while the server was stopped, even if no client writes.
        if !self.has_own_token {
            self.advance_token(store).await?;
            self.send(store, heartbeat()).await?;
            let refusal = self.link.state.standby.clone().map(HoldCause::Outdated);
            store.holds().lift(|cause| Some(cause) == refusal.as_ref()).await?;
            self.has_own_token = true;
        }
        self.heartbeat = Some(timer::now());
        store.sites().forget_closed_gaps().await?;
        self.plan_comparison(store).await?;
        self.ask_for_loss(store).await?;
        Ok(true)
    }

    /// Records how many parts the standby has lost, if that is due. A comparison cannot show it, because the rows stay equal.
    async fn ask_for_loss(&self, store: &Store) -> Result<(), RecoveryError> {
        let is_recent = self.asked_for_loss.get().is_some_and(|last| timer::since(last) < LOSS_INTERVAL);
        if is_recent || self.link.state.role != SiteRole::Primary {
            return Ok(());
        }
        // A question that fails must not keep the changes waiting.
        self.asked_for_loss.set(Some(timer::now()));
        let fault = match self.send(store, SiteRequest::CountLost).await? {
            SiteReply::Lost(Some(0)) => None,
            SiteReply::Lost(Some(parts)) => Some(StandbyFault::LostParts(parts)),
            SiteReply::Lost(None) => Some(StandbyFault::Uncounted),
            other => return super::batch::unexpected(&other),
        };
        Ok(store.sites().note_fault(fault).await?)
    }

    /// Commits a fencing token that stands for all earlier commits. The next message carries it.
    pub(super) async fn advance_token(&mut self, store: &Store) -> Result<(), RecoveryError> {
        if !self.is_token_accepted.get() {
            self.send(store, SiteRequest::Probe).await?;
        }
        let fence = Fence::of_sites(store).await?;
        if fence.token != self.link.token || !self.is_token_accepted.replace(false) {
            return refuse("the standby has not confirmed the last fencing token yet");
        }
        self.link.token = fence.advance(store, self.link.token).await?;
        Ok(())
    }

    /// Sends a batch of the queue, and a page of the comparison if `compares`. Returns the number of their rows.
    async fn copy<P: Throttle>(
        &mut self,
        store: &Store,
        changes: &[(RowKey, Event)],
        keeps: bool,
        compares: bool,
        throttle: &P,
    ) -> Result<Option<u64>, RecoveryError> {
        let sent = self.send_changes(store, changes, keeps, throttle).await?;
        let compared = if compares { self.compare_page(store, throttle).await? } else { None };
        // A damaged object must not stop the comparison, which copies the others. Its error is reported afterwards.
        let sent = match sent {
            SendOutcome::Rows(count) => Some(count),
            SendOutcome::Nothing => None,
            SendOutcome::Damaged(_) if compared.is_some() => {
                self.cursor.rewind();
                None
            }
            SendOutcome::Damaged(damage) => return refuse(damage),
        };
        self.note_completion(store).await?;
        Ok(sent.into_iter().chain(compared).reduce(|sent, compared| sent + compared))
    }

    /// Sends a request with the lag of this moment.
    pub(super) async fn send(&self, store: &Store, request: SiteRequest) -> Result<SiteReply, RecoveryError> {
        let may_be_ignored = matches!(request, SiteRequest::Heartbeat { .. } | SiteRequest::Probe);
        let lag = store.clock.now().since(self.equal_at);
        let mut answer = self.link.send(request, lag).await?;
        if let SiteReply::LacksKeyRing = answer.reply {
            self.link.send(SiteRequest::KeyRing(store.sites().wrapped_key_ring().await?), lag).await?;
            answer.reply = SiteReply::Restarting;
        }
        self.answered.set(Some((answer.run, answer.wants_promotion)));
        match answer.reply {
            SiteReply::Superseded(term) => {
                self.superseded.set(Some(term));
                return refuse("the standby was promoted");
            }
            SiteReply::Outdated if Fence::of_sites(store).await?.token != self.link.token => {
                return refuse("another server of this site has taken over the job");
            }
            SiteReply::Outdated => {
                let url = self.link.state.standby.as_deref().unwrap_or_default();
                store.holds().place(HoldCause::Outdated(url.to_owned())).await?;
                return super::refuse_outdated(url);
            }
            SiteReply::Detached => {
                self.asked_for_loss.set(None);
                if self.link.state.role == SiteRole::Primary {
                    store.sites().note_fault(Some(StandbyFault::Detached)).await?;
                }
                let url = self.link.state.standby.as_deref().unwrap_or_default();
                return refuse(format!(
                    "{url} is not the standby of this site any more; run `holdall site add` again"
                ));
            }
            SiteReply::Restarting if may_be_ignored => {}
            SiteReply::Restarting => return super::batch::unexpected(&answer.reply),
            _ => self.is_token_accepted.set(true),
        }
        Ok(answer.reply)
    }

    /// Sends the rows that these changes name, and deletes the changes from the queue. Rows that cannot be sent yet go to its end.
    async fn send_changes<P: Throttle>(
        &mut self,
        store: &Store,
        changes: &[(RowKey, Event)],
        keeps: bool,
        throttle: &P,
    ) -> Result<SendOutcome, RecoveryError> {
        let Some(oldest) = changes.iter().map(|(_, change)| change.at).min() else {
            self.cursor.rewind();
            return Ok(SendOutcome::Nothing);
        };
        let rows: Vec<Vec<RowKey>> =
            changes.iter().map(|(_, change)| rows_of(change)).collect::<Result<_, _>>()?;
        let rows: HashSet<RowKey> = rows.into_iter().flatten().collect();
        let (count, retried) = (rows.len(), &self.unsent & &rows);
        let left = self.send_rows(store, rows, keeps, throttle).await?;
        self.unsent.retain(|row| !retried.contains(row) || left.rows.contains(row));
        let done: Vec<RowKey> = changes.iter().map(|(row, _)| row.clone()).collect();
        let mut transaction = Transaction::new();
        done.iter().for_each(|row| transaction.delete(row.clone()));
        if !left.rows.is_empty() {
            transaction.add_event(&change_of(&Vec::from_iter(&left.rows), oldest));
        }
        store.try_commit(transaction).await?;
        self.cursor.acknowledge(&done);
        self.overtaken = None;
        Ok(match left.damage {
            _ if left.rows.len() < count => SendOutcome::Rows(count as u64),
            Some(damage) => SendOutcome::Damaged(damage),
            None => SendOutcome::Nothing,
        })
    }

    /// Begins a comparison if one is requested or due, or if the standby may have lost data.
    async fn plan_comparison(&mut self, store: &Store) -> Result<(), Error> {
        let (request, run) = (
            store.metadata.get::<Empty>(&recovery::site_request()).await?,
            self.answered.get().map(|(run, _)| run),
        );
        let is_due =
            self.compared.map_or(self.comparing.is_none(), |last| timer::since(last) > COMPARE_INTERVAL);
        if is_due || request.is_some() || run != self.compared_run {
            // A primary of an earlier release must record this before it can hand over.
            store.sites().own_history_until().await?;
            (self.comparing, self.compared, self.compared_run) = (Some(compare::start()), None, run);
            (self.unsent, self.awaits_unsent) = (HashSet::new(), false);
            self.asked_for_loss.set(None);
        }
        // A new process begins with a comparison anyway.
        match request {
            Some(request) => {
                store.delete_row(recovery::site_request(), Some(request.revision)).await.map(drop)
            }
            None => Ok(()),
        }
    }

    /// Compares the next page, and sends the rows that differ. Returns the number of rows, or `None` without a comparison.
    async fn compare_page<P: Throttle>(
        &mut self,
        store: &Store,
        throttle: &P,
    ) -> Result<Option<u64>, RecoveryError> {
        let Some(after) = self.comparing.clone() else { return Ok(None) };
        let mut page = DigestPage::read(store, (&after, None), self.link.state.primary).await?;
        let request =
            SiteRequest::Compare { after: after.clone(), until: page.until.clone(), sum: page.sum() };
        match self.send(store, request).await? {
            SiteReply::Done => {}
            SiteReply::Digests { rows, until } => {
                page.cut(until);
                let left = self.send_rows(store, page.differences(rows), true, throttle).await?;
                if !left.rows.is_empty() {
                    let mut transaction = Transaction::new();
                    transaction.add_event(&change_of(&Vec::from_iter(&left.rows), self.equal_at));
                    store.try_commit(transaction).await?;
                    self.unsent.extend(left.rows);
                }
            }
            other => return super::batch::unexpected(&other),
        }
        self.comparing = compare::next(&after, page.until);
        if self.comparing.is_none() {
            (self.compared, self.awaits_unsent) = (Some(timer::now()), true);
        }
        Ok(Some(page.rows.len() as u64))
    }

    /// Records that the standby has all data, once a comparison has ended and all its differences are sent.
    async fn note_completion(&mut self, store: &Store) -> Result<(), Error> {
        if !self.awaits_unsent || !self.unsent.is_empty() {
            return Ok(());
        }
        let progress = store.sites().site_progress().await?;
        if !progress.is_complete {
            // The standby learns it first, so that it serves clients when the command returns.
            self.beat(store, true).await?;
            tracing::info!("the standby has all data");
            store.put_row(recovery::site_progress(), &SiteProgress { is_complete: true, ..progress }).await?;
        }
        store.sites().forget_damaged_gaps().await?;
        (self.awaits_unsent, self.heartbeat) = (false, None);
        Ok(())
    }
}

/// Deletes some rows of the queue that are at least this old. The standby then counts as incomplete until the next comparison ends.
/// Returns whether there were any.
async fn drop_queue(store: &Store, age: Duration) -> Result<bool, Error> {
    let mut changes = store.job_state().queued::<Event>(STANDBY_QUEUE, None, 4 * BATCH).await?;
    changes.retain(|(_, change)| store.clock.now().since(change.record.at) >= age);
    let Some((_, oldest)) = changes.first() else { return Ok(false) };
    let (mut transaction, progress) = (Transaction::new(), store.sites().site_progress().await?);
    if store.role().current().await?.has_standby() {
        let equal_at = if progress.is_complete { oldest.record.at } else { progress.equal_at };
        transaction
            .put(recovery::site_progress(), &SiteProgress { is_complete: false, equal_at, ..progress });
        transaction.put_empty(recovery::site_request());
    }
    changes.into_iter().for_each(|(row, _)| transaction.delete(row));
    store.try_commit(transaction).await
}
