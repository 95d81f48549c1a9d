//! The queue of outgoing mail. Requests add rows, and the job `mail` sends them.
//!
//! Invariants:
//! - A mail can contain a token, so its content is sealed. Neither a backup nor the standby gets the rows.
//! - Notices have bounds of their own, so they cannot displace the mail about accounts.
//! - An attempt begins with a conditional commit, so two servers never make the same one.

use std::time::Duration;

use serde::Deserialize;
use serde::Serialize;
use zeroize::Zeroizing;

use super::Error;
use super::Store;
use super::file_ids::digest;
use crate::base::Timestamp;
use crate::meta::RowKey;
use crate::meta::Stored;
use crate::meta::Transaction;
use crate::meta::keys::SystemRow;
use crate::meta::records::Empty;
use crate::meta::records::QueuedMail;
use crate::meta::records::RelayHistory;

const PURPOSE: &str = "mail";

/// Waiting mails of each class. Concurrent requests can each add one more. The job reads all of them in each step.
pub const WAITING_MAX: usize = 1000;

/// Waiting notices of one recipient, so that one person's shares do not fill the queue.
pub const NOTICES_MAX: usize = 8;

/// Bytes of subject and text: enough for several paths of the maximum length.
const CONTENT_BYTES_MAX: usize = 16 << 10;

/// Time for which an attempt owns its mail: three times the limit of the SMTP client.
const CLAIM: Duration = Duration::from_secs(60);

/// Beginnings of the keys of the two classes.
const ACCOUNT: &str = "account/";
const NOTICE: &str = "notice/";

/// Name and address of the site, for the texts of mail.
pub struct MailSite {
    pub name: String,
    /// Address of the console, with a slash at its end.
    pub url: String,
}

/// A mail in plain text.
pub struct NewMail {
    pub to: String,
    /// Without the name of the site.
    pub subject: String,
    pub text: String,
    /// Time after its delay at which the mail is dropped.
    pub lifetime: Duration,
    /// `Some` for a notice.
    pub coalescing: Option<Coalescing>,
}

/// While a notice waits, further ones with its recipient and key are discarded.
pub struct Coalescing {
    pub key: String,
    /// Time before the first attempt.
    pub delay: Duration,
}

/// The sealed part of a row.
#[derive(Serialize, Deserialize)]
pub struct MailContent {
    pub to: String,
    pub subject: String,
    pub text: String,
}

/// A row of the queue.
pub struct WaitingMail {
    row: RowKey,
    revision: u64,
    pub record: QueuedMail,
    /// `None` if it was sealed with another master key.
    pub content: Option<MailContent>,
}

impl WaitingMail {
    /// Returns whether an attempt may begin. A clock that was set back delays no mail.
    pub fn is_due(&self, now: Timestamp) -> bool {
        self.record.due <= now || self.record.updated > now.plus(CLAIM)
    }
}

/// The mail queue of a store.
#[derive(Clone, Copy)]
pub struct MailQueue<'a> {
    store: &'a Store,
}

impl Store {
    /// Returns the queue of outgoing mail.
    #[doc(hidden)]
    pub const fn mail(&self) -> MailQueue<'_> {
        MailQueue { store: self }
    }
}

impl<'a> MailQueue<'a> {
    /// Lets the queue accept mail, because the server has a relay.
    pub fn enable(self, site: MailSite) {
        let _ = self.store.site.mail.set(site);
    }

    /// Returns `None` if this server sends no mail.
    pub fn site(self) -> Option<&'a MailSite> {
        self.store.site.mail.get()
    }

    /// Adds a mail durably, if this server sends mail. A full queue and a standby refuse it.
    pub async fn add(self, mail: &NewMail) -> Result<(), Error> {
        if self.site().is_none() {
            return Ok(());
        }
        self.store.role().check_primary().await?;
        let (row, delay) = match &mail.coalescing {
            Some(Coalescing { key, delay }) => {
                let recipient = format!("{NOTICE}{}/", digest(&[&mail.to.to_ascii_lowercase()]));
                let row = SystemRow::Mail.key(format_args!("{recipient}{}", digest(&[key])));
                if self.store.metadata.get::<QueuedMail>(&row).await?.is_some() {
                    return Ok(());
                }
                self.check_bound(&recipient, NOTICES_MAX).await?;
                self.check_bound(NOTICE, WAITING_MAX).await?;
                (row, *delay)
            }
            None => (self.new_account_row().await?, Duration::ZERO),
        };
        let (updated, sealed) = (self.store.now(), self.seal(mail)?);
        let (due, expires) = (updated.plus(delay), updated.plus(delay + mail.lifetime));
        let record = QueuedMail { updated, due, expires, attempts: 0, is_claimed: false, sealed };
        // After a conflict, another request has added the same notice.
        self.store.replace_row(row, None, &record).await.map(drop)
    }

    /// Makes the reads and the commit of [`Self::add`] without a mail, for a reply that must not show whether there is one.
    pub async fn add_nothing(self) -> Result<(), Error> {
        self.store.role().check_primary().await?;
        self.store.delete_row(self.new_account_row().await?, None).await.map(drop)
    }

    /// Returns the waiting mail: first that about accounts, by age.
    pub async fn waiting(self) -> Result<Vec<WaitingMail>, Error> {
        let key = &self.store.recovery_keys()?.sealing;
        let open = |(row, stored): (RowKey, Stored<QueuedMail>)| {
            let json = key.open(&stored.record.sealed, PURPOSE).ok();
            let content = json.and_then(|json| serde_json::from_slice(&json).ok());
            WaitingMail { row, revision: stored.revision, record: stored.record, content }
        };
        let rows = self.store.metadata.scan(SystemRow::Mail.row(), None, 2 * WAITING_MAX).await?;
        Ok(rows.into_iter().map(open).collect())
    }

    /// Returns the number of mails that should still be sent.
    pub async fn count_unexpired(self) -> Result<u64, Error> {
        let rows =
            self.store.metadata.scan::<QueuedMail>(SystemRow::Mail.row(), None, 2 * WAITING_MAX).await?;
        Ok(rows.iter().filter(|(_, row)| row.record.expires > self.store.now()).count() as u64)
    }

    /// Begins an attempt. Returns `false` if the row has changed since it was read.
    pub async fn claim(self, mail: &mut WaitingMail) -> Result<bool, Error> {
        mail.record.attempts = mail.record.attempts.saturating_add(1);
        let claimed = QueuedMail { is_claimed: true, ..self.due_after(mail, CLAIM) };
        self.store.replace_row(mail.row.clone(), Some(mail.revision), &claimed).await
    }

    /// Ends an attempt. Without a time until the next one, the mail leaves the queue.
    pub async fn settle(
        self,
        mail: &WaitingMail,
        retry: Option<Duration>,
        history: &RelayHistory,
    ) -> Result<(), Error> {
        let mut transaction = Transaction::new();
        match retry {
            Some(pause) => transaction.put(mail.row.clone(), &self.due_after(mail, pause)),
            None => transaction.delete(mail.row.clone()),
        }
        transaction.put(SystemRow::MailRelay.row(), history);
        self.store.try_commit(transaction).await.map(drop)
    }

    /// Ends the pauses after failed attempts.
    pub async fn retry_now(self) -> Result<(), Error> {
        let has_failed = |mail: &&WaitingMail| mail.record.attempts > 0 && !mail.record.is_claimed;
        for mail in self.waiting().await?.iter().filter(has_failed) {
            let record = self.due_after(mail, Duration::ZERO);
            self.store.replace_row(mail.row.clone(), Some(mail.revision), &record).await?;
        }
        Ok(())
    }

    /// Deletes a mail. Returns `false` if the row has changed since it was read.
    pub async fn discard(self, mail: &WaitingMail) -> Result<bool, Error> {
        self.store.delete_row(mail.row.clone(), Some(mail.revision)).await
    }

    /// Returns the last outcomes at the relay.
    pub async fn history(self) -> Result<RelayHistory, Error> {
        let row = self.store.metadata.get::<RelayHistory>(&SystemRow::MailRelay.row()).await?;
        Ok(row.map(|row| row.record).unwrap_or_default())
    }

    /// Returns whether this site must send nothing: it is not the primary, or it may run beside its original.
    pub async fn is_held(self) -> Result<bool, Error> {
        Ok(!self.store.role().current().await?.is_primary() || self.store.holds().awaits_adoption().await?)
    }

    fn due_after(self, mail: &WaitingMail, pause: Duration) -> QueuedMail {
        let updated = self.store.now();
        QueuedMail { updated, due: updated.plus(pause), is_claimed: false, ..mail.record.clone() }
    }

    async fn new_account_row(self) -> Result<RowKey, Error> {
        self.check_bound(ACCOUNT, WAITING_MAX).await?;
        let (millis, mut id) = (self.store.now().as_millis(), [0; 12]);
        self.store.entropy.fill(&mut id);
        Ok(SystemRow::Mail.key(format_args!("{ACCOUNT}{millis:016x}{}", hex::encode(id))))
    }

    async fn check_bound(self, prefix: &str, bound: usize) -> Result<(), Error> {
        if self.store.metadata.scan::<Empty>(SystemRow::Mail.key(prefix), None, bound).await?.len() < bound {
            return Ok(());
        }
        self.store.metrics().mails.with_label_values(&["overflow"]).inc();
        Err(Error::Overloaded)
    }

    fn seal(self, NewMail { to, subject, text, .. }: &NewMail) -> Result<Vec<u8>, Error> {
        let failed = |reason: String| Error::internal("queue a mail", reason);
        if subject.len() + text.len() > CONTENT_BYTES_MAX || !crate::config::site::is_mail_address(to) {
            return Err(failed("it is too long, or its recipient is not an e-mail address".to_owned()));
        }
        let subject = subject.replace(char::is_control, " ");
        let json = serde_json::to_vec(&MailContent { to: to.clone(), subject, text: text.clone() });
        let json = Zeroizing::new(json.map_err(|error| failed(error.to_string()))?);
        Ok(self.store.recovery_keys()?.sealing.seal(&json, PURPOSE, self.store.entropy.as_ref()))
    }
}
