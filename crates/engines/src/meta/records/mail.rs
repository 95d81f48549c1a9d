//! Records of the mail queue.

use serde::Deserialize;
use serde::Serialize;

use super::Record;
use crate::base::Timestamp;

/// A mail that the relay has not accepted yet.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct QueuedMail {
    /// Time at which the row was written.
    pub updated: Timestamp,
    /// Earliest time of the next attempt.
    pub due: Timestamp,
    pub expires: Timestamp,
    /// Number of attempts that have begun.
    pub attempts: u32,
    /// `true` from the beginning of an attempt until its outcome is recorded.
    pub is_claimed: bool,
    /// Recipient, subject and text, sealed with the master key.
    pub sealed: Vec<u8>,
}

impl Record for QueuedMail {}

/// The last outcomes at the mail relay.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RelayHistory {
    pub last_accepted: Option<Timestamp>,
    /// Time and cause of the last failure. The cause names no recipient.
    pub last_failure: Option<(Timestamp, String)>,
    /// Number of mails whose first attempt has failed since the relay last accepted one.
    pub failed_mails: u32,
    /// `true` if a failure since then was not that of one recipient.
    pub is_at_fault: bool,
}

impl Record for RelayHistory {}
