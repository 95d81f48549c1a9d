//! Records about people who use the console: their profile, their second factor, and their sessions.

use serde::Deserialize;
use serde::Serialize;

use super::FileShare;
use super::Record;
use crate::base::Lineage;
use crate::base::Timestamp;

/// The data of a user beside name and password. Without this row, all fields have their defaults.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct UserProfile {
    pub display_name: Option<String>,
    /// The confirmed address.
    pub email: Option<String>,
    /// An address that waits for its confirmation.
    pub pending_email: Option<String>,
    /// Language of mail, such as `zh`. Empty for English.
    pub language: String,
    pub awaits_approval: bool,
    pub second_factor: Option<SecondFactor>,
    /// `true` if the person has chosen the name of the user, and no administrator.
    pub has_chosen_name: bool,
    /// `true` if shares from strangers wait until the person accepts them.
    pub asks_first: bool,
    /// The users whose shares the person refuses: their name at that time, and their unique id.
    pub blocked: Vec<(String, String)>,
}

impl UserProfile {
    /// Returns whether the person has blocked the owner of a share.
    pub fn blocks(&self, share: &FileShare) -> bool {
        self.blocked.iter().any(|(_, id)| share.owner_id() == Some(id))
    }
}

impl Record for UserProfile {
    const FORMAT: u8 = 3;

    fn added_since(format: u8) -> usize {
        usize::from(format < 2) + 2 * usize::from(format < 3)
    }
}

/// A secret for time-based one-time passwords, with recovery codes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SecondFactor {
    /// The secret, sealed with the master key.
    pub secret: Vec<u8>,
    /// Time step of the last code that was accepted.
    pub last_step: u64,
    /// Digests of the unused recovery codes.
    pub recovery_codes: Vec<String>,
}

/// Name of the user who has confirmed an e-mail address.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MailOwner(pub String);

impl Record for MailOwner {}

/// The present name of a user that was renamed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RenamedUser(pub String);

impl Record for RenamedUser {}

/// The notices that a person has read, and the mail about them.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NoticeState {
    /// Time of the newest notice that the person has marked as read, and the time at which the person did so.
    pub read_until: Timestamp,
    pub read_at: Timestamp,
    /// Ids of the links with unread uploads, each with the time of one, newest first.
    pub uploads: Vec<(String, Timestamp)>,
    /// Times of the last mail of each kind.
    pub share_mailed: Timestamp,
    pub upload_mailed: Timestamp,
}

impl Record for NoticeState {}

/// The latest sessions of a user. The time of its sign-in names a session.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SessionList {
    /// The number in the user's login that these sessions have. After it has changed, all of them have ended.
    pub ended_sessions: u32,
    pub open: Vec<ListedSession>,
    /// Sessions that were ended one by one, until they would have expired.
    pub ended: Vec<Timestamp>,
}

impl Record for SessionList {}

/// A session in the list of its user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListedSession {
    pub started: Timestamp,
    /// Time of the sign-in or of the last renewal.
    pub used: Timestamp,
    pub expires: Timestamp,
    pub address: Option<String>,
    pub user_agent: String,
}

/// A password for one program or device.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AppPassword {
    pub id: String,
    pub name: String,
    /// Digest of the password. The password is random, so it needs no slow hash.
    pub digest: String,
    pub created: Timestamp,
    pub used: Option<Timestamp>,
    /// The credentials of the sign-in that has made it. It ends with them.
    pub lineage: Lineage,
}

/// The app passwords of a user.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AppPasswords(pub Vec<AppPassword>);

impl Record for AppPasswords {}

/// The name that a share or team folder has, or had, in the drive of a person.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlaceName {
    pub name: String,
    pub bucket: String,
    /// Digest of the bucket and the key of the place.
    pub place: String,
}

/// The names in one list of a drive, oldest first.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlaceNames(pub Vec<PlaceName>);

impl Record for PlaceNames {}

/// An app password that a person has granted in the browser, until the app fetches it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AppGrant {
    /// The name to sign in with.
    pub login: String,
    /// The password, sealed with the master key.
    pub secret: Vec<u8>,
    pub expires: Timestamp,
}

impl Record for AppGrant {}
