//! The job that sends the queued mail.
//!
//! 1. It claims a mail. After a crash here, the claim expires, and the mail is due again.
//! 2. It hands the mail to the relay. After a crash here, the recipient can get it twice, as SMTP allows.
//! 3. It deletes or postpones the mail, and records the outcome in the same commit.

use std::sync::Arc;
use std::time::Duration;

use super::JobControl;
use super::worker::Job;
use super::worker::Sharing;
use super::worker::Step;
use super::worker::StepFuture;
use crate::base::Timestamp;
use crate::client::smtp;
use crate::client::smtp::MailFault;
use crate::client::smtp::OutgoingMail;
use crate::config::site::MailSettings;
use crate::meta::records::RelayHistory;
use crate::store::Error;
use crate::store::Store;
use crate::store::mail::MailContent;
use crate::store::mail::WaitingMail;

/// People wait for their links.
const PAUSE: Duration = Duration::from_secs(1);

/// Pause of a mail after its first failure, and of the job while the relay is unusable.
const RETRY_MIN: Duration = Duration::from_secs(10);

/// Longest pause of a mail. A link for a new password gets ten attempts in its hour.
const RETRY_MAX: Duration = Duration::from_secs(10 * 60);

/// Attempts of one step. New mail waits for no more than these.
const ATTEMPTS_MAX: usize = 8;

/// Mails in a row after whose failure the relay is suspected rather than their recipients.
const SUSPICIOUS_FAILURES: u32 = 3;

/// Time for which the status reports such a suspicion. A proven fault is reported until the relay accepts a mail.
const SUSPECTED_FOR: Duration = Duration::from_secs(24 * 3600);

/// Sends the queued mail. It counts as failed while the relay does.
pub struct MailJob {
    store: Arc<Store>,
    relay: MailSettings,
    is_relay_unusable: bool,
}

impl MailJob {
    pub const fn new(store: Arc<Store>, relay: MailSettings) -> Self {
        Self { store, relay, is_relay_unusable: false }
    }

    async fn send_due(&mut self, control: &JobControl) -> Result<Step, Error> {
        if control.take_request() {
            self.store.mail().retry_now().await?;
        }
        self.is_relay_unusable = false;
        let mut step = Step::Idle;
        for mail in self.due().await?.into_iter().take(ATTEMPTS_MAX) {
            if self.is_relay_unusable || self.store.mail().is_held().await? {
                break;
            }
            self.is_relay_unusable = self.attempt(mail).await? == Some(MailFault::Relay);
            step = if self.is_relay_unusable { Step::Idle } else { Step::Busy };
            control.advance(0, 1);
        }
        // A former primary can no longer show that its relay works.
        let (history, is_held) = (self.store.mail().history().await?, self.store.mail().is_held().await?);
        control.set_obstacle(problem(history, self.store.now()).filter(|_| !is_held));
        Ok(step)
    }

    /// Drops the expired mail, and returns that which is due. Mail that has failed comes last.
    async fn due(&self) -> Result<Vec<WaitingMail>, Error> {
        let (queue, now, mut due) = (self.store.mail(), self.store.now(), Vec::new());
        for mail in queue.waiting().await? {
            if mail.record.expires > now {
                // After a rotation, another server can have the key that this one lacks.
                due.extend(Some(mail).filter(|mail| mail.is_due(now) && mail.content.is_some()));
            } else if queue.discard(&mail).await? {
                let to = mail.content.map(|content| content.to);
                tracing::error!(to, attempts = mail.record.attempts, "a mail has expired, and was not sent");
                self.count("expired");
            }
        }
        due.sort_by_key(|mail| mail.record.attempts);
        Ok(due)
    }

    async fn attempt(&self, mut mail: WaitingMail) -> Result<Option<MailFault>, Error> {
        let queue = self.store.mail();
        let (Some(site), Some(MailContent { to, subject, text })) = (queue.site(), mail.content.take())
        else {
            return Err(Error::internal("send a mail", "the queue is not enabled"));
        };
        let mut history = queue.history().await?;
        if !queue.claim(&mut mail).await? {
            return Ok(None);
        }
        let outgoing = OutgoingMail {
            sender: site.name.clone(),
            to,
            subject: format!("{}: {subject}", site.name),
            text,
        };
        let Err(error) = smtp::send(&self.relay, &outgoing).await else {
            self.count("sent");
            (history.last_accepted, history.failed_mails, history.is_at_fault) =
                (Some(self.store.now()), 0, false);
            return queue.settle(&mail, None, &history).await.map(|()| None);
        };
        let attempts = mail.record.attempts;
        let retry = (error.fault != MailFault::Recipient).then(|| pause_after(attempts));
        match retry {
            // Operators filter by the log target of release 0.2.0.
            None => {
                tracing::error!(target: "holdall::console::site", %error, to = outgoing.to, "a mail was not sent");
            }
            Some(_) if attempts == 1 => tracing::warn!(%error, to = outgoing.to, "a mail is deferred"),
            Some(_) => {}
        }
        self.count(if retry.is_some() { "deferred" } else { "refused" });
        history.last_failure = Some((self.store.now(), error.to_string()));
        history.failed_mails = history.failed_mails.saturating_add(u32::from(attempts == 1));
        history.is_at_fault |= matches!(error.fault, MailFault::Relay | MailFault::Policy);
        queue.settle(&mail, retry, &history).await.map(|()| Some(error.fault))
    }

    fn count(&self, outcome: &str) {
        self.store.metrics().mails.with_label_values(&[outcome]).inc();
    }
}

fn pause_after(attempts: u32) -> Duration {
    RETRY_MIN.saturating_mul(2_u32.saturating_pow(attempts - 1)).min(RETRY_MAX)
}

/// Returns the reason for the status, if the relay seems to fail.
fn problem(history: RelayHistory, now: Timestamp) -> Option<String> {
    let (time, cause) = history.last_failure?;
    let is_suspected = history.failed_mails >= SUSPICIOUS_FAILURES && now.distance(time) < SUSPECTED_FOR;
    (history.is_at_fault || is_suspected).then_some(cause)
}

impl Job for MailJob {
    fn name(&self) -> &'static str {
        "mail"
    }

    fn pause(&self) -> Duration {
        if self.is_relay_unusable { RETRY_MIN } else { PAUSE }
    }

    fn sharing(&self) -> Sharing {
        Sharing::OneServer
    }

    fn step<'a>(&'a mut self, control: &'a JobControl) -> StepFuture<'a> {
        Box::pin(self.send_due(control))
    }
}
