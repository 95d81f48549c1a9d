//! Identity of an authenticated caller.

use std::fmt;
use std::str::FromStr;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering;

use super::Timestamp;

/// Id of an account, which owns buckets, users and roles. It has twelve digits, as in every ARN
/// (<https://docs.aws.amazon.com/accounts/latest/reference/manage-acct-identifiers.html>).
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize, serde::Deserialize)]
#[serde(transparent)]
pub struct AccountId(u64);

/// Id of the main account in texts: [`AccountId::name_main`].
static NAME_OF_MAIN: AtomicU64 = AtomicU64::new(0);

impl AccountId {
    /// The main account, which every deployment has. Its root user has the root credentials and is the
    /// operator of the deployment.
    pub const MAIN: Self = Self(0);

    /// Upper bound of account numbers, exclusive.
    pub const END: u64 = 1_000_000_000_000;

    /// Returns the account with this number; `None` if it has more than twelve digits.
    pub const fn new(number: u64) -> Option<Self> {
        if number < Self::END { Some(Self(number)) } else { None }
    }

    /// Lets the main account have this id in all texts of the process. Its rows keep the number 0, and stored ARNs are not
    /// converted, so this is only for a temporary server before its start.
    #[doc(hidden)]
    pub fn name_main(id: Self) {
        NAME_OF_MAIN.store(id.0, Ordering::Relaxed);
    }

    /// Returns the id as a number.
    pub const fn number(self) -> u64 {
        self.0
    }
}

impl fmt::Display for AccountId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let number = if *self == Self::MAIN { NAME_OF_MAIN.load(Ordering::Relaxed) } else { self.0 };
        write!(f, "{number:012}")
    }
}

/// The text is not an account id.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ParseAccountIdError;

impl fmt::Display for ParseAccountIdError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("not the id of an account: twelve digits")
    }
}

impl std::error::Error for ParseAccountIdError {}

impl FromStr for AccountId {
    type Err = ParseAccountIdError;

    fn from_str(text: &str) -> Result<Self, ParseAccountIdError> {
        let digits = text.len() == 12 && text.bytes().all(|byte| byte.is_ascii_digit());
        let number = text.parse().ok().filter(|_| digits);
        let number = number
            .map(|number| if number == NAME_OF_MAIN.load(Ordering::Relaxed) { Self::MAIN.0 } else { number });
        number.and_then(Self::new).ok_or(ParseAccountIdError)
    }
}

/// Canonical user id of the main account: the SHA-256 of `holdall:canonical-user:root`. Objects on disk
/// contain it, so it never changes, whatever the root credentials are.
pub const MAIN_CANONICAL_ID: &str = "d7d7a92c40f0c180ca663ef4ef20c155207294867a5bfdc2b19c0ceebaaa67b6";

/// Beginning of the keys under which [`Caller::tags`] has claims that do not depend on a session. No tag can begin so.
const CLAIM_TAG: &str = "aws:claim/";

/// Identity that sent a request. Only [`crate::auth`] derives one from a request; [`crate::policy`] decides
/// what it is allowed to do.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Identity {
    /// The request is not signed.
    Anonymous,
    /// The request is signed, and the signature is valid.
    Authenticated(Arc<Caller>),
}

impl Identity {
    /// Returns the caller; `None` if the request is anonymous.
    pub fn caller(&self) -> Option<&Caller> {
        match self {
            Self::Anonymous => None,
            Self::Authenticated(caller) => Some(caller),
        }
    }
}

/// An authenticated caller.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Caller {
    /// Account of the caller.
    pub account: AccountId,
    /// Canonical user id of the account, which owns everything that the caller creates: 64 hexadecimal
    /// digits.
    pub canonical_id: Arc<str>,
    /// User, role or account whose permissions the caller has.
    pub principal: Principal,
    /// ARN of the caller as policies contain it, such as `arn:aws:iam::000000000000:user/alice`.
    pub arn: String,
    /// Access key id that signed the request.
    pub access_key: String,
    /// `aws:PrincipalTag/…`: tags of the user or role, and session tags.
    pub tags: Vec<(String, String)>,
    /// Details of temporary credentials; `None` for permanent credentials.
    pub session: Option<Session>,
}

/// Principal of a caller
/// (<https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_elements_principal.html>).
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Principal {
    /// The root user of the account.
    Root,
    /// A user of the account.
    User {
        /// Name of the user.
        name: String,
        /// Path of the user: `/` or `/…/`.
        path: String,
        /// Unique id of the user: `AIDA…`.
        id: String,
    },
    /// A session of a role.
    AssumedRole {
        /// Name of the role.
        name: String,
        /// Path of the role.
        path: String,
        /// Unique id of the role: `AROA…`.
        id: String,
        /// Name of the session.
        session: String,
    },
    /// A session of a federated user: GetFederationToken.
    FederatedUser {
        /// Name of the federated user.
        name: String,
        /// ARN of the user or account whose permissions the session has.
        issuer: String,
    },
}

/// Details of temporary credentials.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Session {
    /// `aws:TokenIssueTime`.
    pub issued: Timestamp,
    /// Time from which the credentials are rejected.
    pub expires: Timestamp,
    /// Claims of an identity provider about the caller, with the names of condition keys, such as
    /// `accounts.example.com:sub`.
    pub claims: Vec<(String, String)>,
    /// The sign-in that the session belongs to. `None` for credentials from STS.
    pub sign_in: Option<SignIn>,
}

/// A sign-in of a person to the console. Session tokens contain it, so the names of fields and variants are part of their
/// format.
#[derive(Debug, Clone, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct SignIn {
    /// How the person has signed in.
    pub method: SignInMethod,
    /// Time of the sign-in.
    pub at: Timestamp,
    /// How often all sessions of the person had been ended by then. A later end also ends this one.
    pub ended_sessions: u32,
}

/// How a person has signed in. The session ends with these credentials.
#[derive(Debug, Clone, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub enum SignInMethod {
    /// With this access key.
    AccessKey(String),
    /// With the password of a user.
    Password {
        /// Name of the user.
        user: String,
        /// Unique id of the user.
        id: String,
    },
}

impl Principal {
    /// Returns whether this is a session with an ARN of its own: of a role or of a federated user. Temporary
    /// credentials of a user act as that user.
    pub const fn is_session(&self) -> bool {
        matches!(self, Self::AssumedRole { .. } | Self::FederatedUser { .. })
    }
}

impl Caller {
    /// Returns the root user of the main account. `access_key` signed the request.
    pub fn main_root(access_key: impl Into<String>) -> Self {
        Self::root(AccountId::MAIN, MAIN_CANONICAL_ID.into(), access_key)
    }

    /// Returns the root user of an account.
    pub fn root(account: AccountId, canonical_id: Arc<str>, access_key: impl Into<String>) -> Self {
        Self {
            account,
            canonical_id,
            principal: Principal::Root,
            arn: format!("arn:aws:iam::{account}:root"),
            access_key: access_key.into(),
            tags: Vec::new(),
            session: None,
        }
    }

    /// Returns whether the caller is the root user of its account.
    pub fn is_root(&self) -> bool {
        self.principal == Principal::Root
    }

    /// Returns whether the caller is the operator of the deployment.
    pub fn is_operator(&self) -> bool {
        self.account == AccountId::MAIN && self.is_root()
    }

    /// Returns the permanent access key that the caller's permissions come from, if there is one. Its policies limit them.
    pub fn permanent_access_key(&self) -> Option<&str> {
        match &self.session {
            None => Some(&self.access_key),
            Some(Session { sign_in: Some(SignIn { method: SignInMethod::AccessKey(key), .. }), .. }) => {
                Some(key)
            }
            Some(_) => None,
        }
    }

    /// Returns the claims of a directory or identity provider about the caller: condition keys and values.
    #[doc(hidden)]
    pub fn claims(&self) -> impl Iterator<Item = (&str, &str)> {
        let of_session = self.session.iter().flat_map(|session| &session.claims);
        let lasting =
            self.tags.iter().filter_map(|(key, value)| Some((key.strip_prefix(CLAIM_TAG)?, &**value)));
        of_session.map(|(key, value)| (key.as_str(), value.as_str())).chain(lasting)
    }

    /// Adds claims that the caller has also without a session, such as with an access key.
    #[doc(hidden)]
    pub fn add_lasting_claims(&mut self, claims: Vec<(String, String)>) {
        self.tags.extend(claims.into_iter().map(|(key, value)| (format!("{CLAIM_TAG}{key}"), value)));
    }

    /// Removes the claims of [`Self::add_lasting_claims`], and returns them.
    #[doc(hidden)]
    pub fn take_lasting_claims(&mut self) -> Vec<(String, String)> {
        let claims = self.tags.extract_if(.., |(key, _)| key.starts_with(CLAIM_TAG));
        claims.map(|(mut key, value)| (key.split_off(CLAIM_TAG.len()), value)).collect()
    }

    /// Returns `aws:userid`, which is also `UserId` of GetCallerIdentity.
    pub fn user_id(&self) -> String {
        match &self.principal {
            Principal::Root => self.account.to_string(),
            Principal::User { id, .. } => id.clone(),
            Principal::AssumedRole { id, session, .. } => format!("{id}:{session}"),
            Principal::FederatedUser { name, .. } => format!("{}:{name}", self.account),
        }
    }
}

#[cfg(test)]
#[path = "identity_tests.rs"]
mod tests;
