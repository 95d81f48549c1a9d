//! Visitors of share links: their credentials, and the number of downloads.

use std::time::Duration;

use super::ShareLinkInfo;
use super::UsableShares;
use crate::auth::SessionSource;
use crate::base::Caller;
use crate::base::CredentialSource;
use crate::base::Lineage;
use crate::base::Session;
use crate::base::Timestamp;
use crate::iam::Error;
use crate::iam::IamService;
use crate::iam::caller_cache::LookupError;
use crate::iam::id;
use crate::iam::lineage::fingerprint;
use crate::iam::session;
use crate::iam::session::SessionPolicies;
use crate::iam::session::TemporaryCredentials;
use crate::policy::PrincipalPolicies;
use crate::s3::error_code::ErrorCode;
use crate::store::Expect;
use crate::store::Transaction;
use crate::store::authors::LINK_CLAIM;
use crate::store::identity_keys;
use crate::store::records::ShareLink;
use crate::store::records::ShareLinkOwner;
use crate::store::records::ShareLinkUse;

/// Condition key with the id of the link. Only visitors have it, so a policy can deny them access.
pub const VISITOR_KEY: &str = LINK_CLAIM;

/// Claim of the credentials for one download from a link with a limit.
const COUNTED_KEY: &str = "holdall:CountedDownload";

/// Length of a visitor's session.
const SESSION: Duration = Duration::from_secs(12 * 60 * 60);

/// Time in which a client can continue a download without being counted again.
const CONTINUATION: Duration = Duration::from_secs(24 * 60 * 60);

/// Downloads that can be continued at the same time.
const RECENT_MAX: usize = 200;

/// Attempts to count a download if others are counted at the same time.
const ATTEMPTS_MAX: usize = 64;

/// Returns whether a caller is a visitor of a share link.
pub fn is_visitor(caller: &Caller) -> bool {
    caller.session.iter().flat_map(|session| &session.claims).any(|(name, _)| name == VISITOR_KEY)
}

/// Returns the time at which the download of a visitor was counted. It includes no files that were written later.
pub(crate) fn counted_at(caller: &Caller) -> Option<Timestamp> {
    let session = caller.session.as_ref()?;
    session.claims.iter().any(|(name, _)| name == COUNTED_KEY).then_some(session.issued)
}

/// Returns the error for a link that cannot be used any more, or never existed.
pub fn link_ended() -> Error {
    Error::with(ErrorCode::NoSuchEntity, "This link has expired, was revoked, or never existed.")
}

impl IamService {
    /// Returns the link with this token. `None` if it does not exist or has ended. The number of downloads is not checked here,
    /// because one that has begun may continue.
    pub async fn open_share_link(&self, token: &str) -> Result<Option<ShareLinkInfo>, Error> {
        let Some(info) = self.share_link(&id::of_secret(token)).await? else { return Ok(None) };
        match self.load_visitor(&info.id, None).await {
            Ok(_) => Ok(Some(info)),
            Err(LookupError::Credential(_)) => Ok(None),
            Err(LookupError::Store(error)) => Err(error),
        }
    }

    /// Returns the user who owns a link, with the user's own policies and some shares. `None` for other owners.
    pub(crate) async fn user_of_link(
        &self,
        link: &ShareLink,
        usable: UsableShares<'_>,
    ) -> Result<Option<(Caller, PrincipalPolicies)>, Error> {
        let ShareLinkOwner::User { name, .. } = &link.owner else { return Ok(None) };
        let Some(canonical_id) = self.canonical_id(link.account).await? else { return Ok(None) };
        let user = self.load_user_with((link.account, canonical_id), name, usable).await?;
        Ok(user.map(|user| (user.caller, user.policies)))
    }

    /// Returns the owner of a link as policies see its visitors.
    pub(crate) fn as_visitor(&self, owner: &Caller, link: &str) -> Caller {
        let (issued, claims) = (self.clock.now(), vec![(VISITOR_KEY.to_owned(), link.to_owned())]);
        let session = Session { issued, expires: issued.plus(SESSION), claims, sign_in: None };
        Caller { session: Some(session), ..owner.clone() }
    }

    /// Issues temporary credentials for a visitor who has given the password, if the link has one. `download` is the key or folder
    /// of a download that has been counted.
    pub fn issue_for_visitor(
        &self,
        info: &ShareLinkInfo,
        download: Option<&str>,
    ) -> Result<TemporaryCredentials, Error> {
        let end = self.clock.now().plus(SESSION);
        let source = SessionSource::ShareLink { id: info.id.clone(), download: download.map(str::to_owned) };
        let expires = info.link.expires.map_or(end, |expires| expires.min(end));
        let mut session = session::new(self, info.link.account, source, expires, SessionPolicies::default());
        if let ShareLinkOwner::Role { tags, claims, .. } = &info.link.owner {
            session.tags.clone_from(tags);
            session.claims.clone_from(claims);
        }
        session.claims.push((VISITOR_KEY.to_owned(), info.id.clone()));
        if download.is_some() && info.link.downloads_max.is_some() {
            session.claims.push((COUNTED_KEY.to_owned(), "true".to_owned()));
        }
        let fingerprint = info.link.password.as_ref().map_or(0, |hash| fingerprint(hash.as_bytes()));
        let password = CredentialSource::LinkPassword { link: info.id.clone(), fingerprint };
        session::issue(self, session, Lineage::default().with(password))
    }

    /// Counts a use of a link. Returns `false` if the link allows no more. `client` identifies the client and the file of a download.
    /// If `is_range` is set, the request may continue a download that was counted.
    pub async fn count_share_link_use(
        &self,
        id: &str,
        client: Option<[u8; 8]>,
        is_range: bool,
    ) -> Result<bool, Error> {
        let (link_key, key) = (identity_keys::share_link(id), identity_keys::share_link_use(id));
        let mut is_limited = true;
        for _ in 0..ATTEMPTS_MAX {
            let Some(link) = self.store.identities().get::<ShareLink>(&link_key).await? else {
                return Ok(false);
            };
            is_limited = link.record.downloads_max.is_some();
            // The primary overwrites the counts of its standby.
            if is_limited && !self.store.role().current().await?.is_primary() {
                return Err(Error::with(
                    ErrorCode::AccessDenied,
                    "A link with a limit on downloads only works on the primary site.",
                ));
            }
            let row = self.store.identities().get::<ShareLinkUse>(&key).await?;
            let mut transaction = Transaction::new();
            transaction.expect(Expect::Revision(link_key.clone(), link.revision));
            transaction.expect(match &row {
                Some(row) => Expect::Revision(key.clone(), row.revision),
                None => Expect::Absent(key.clone()),
            });
            let mut used = row.map(|row| row.record).unwrap_or_default();
            match add_use(&mut used, link.record.downloads_max, client, is_range, self.clock.now()) {
                UseOutcome::Continued => return Ok(true),
                UseOutcome::Refused => return Ok(false),
                UseOutcome::Counted => {}
            }
            transaction.put(key.clone(), &used);
            if self.store.identities().commit(transaction).await? {
                return Ok(true);
            }
        }
        // So many people download at the same time that this one is not counted.
        if is_limited { Err(Error::new(ErrorCode::SlowDown)) } else { Ok(true) }
    }
}

#[derive(Debug, PartialEq, Eq)]
enum UseOutcome {
    Counted,
    /// The download was counted before.
    Continued,
    /// The link allows no more downloads.
    Refused,
}

/// Adds a use.
fn add_use(
    used: &mut ShareLinkUse,
    max: Option<u64>,
    client: Option<[u8; 8]>,
    is_range: bool,
    now: Timestamp,
) -> UseOutcome {
    used.recent.retain(|(_, at)| now.since(*at) < CONTINUATION);
    if is_range && used.recent.iter().any(|(known, _)| Some(*known) == client) {
        return UseOutcome::Continued;
    }
    if max.is_some_and(|max| used.count >= max) {
        return UseOutcome::Refused;
    }
    (used.count, used.last) = (used.count + 1, now);
    if let Some(client) = client {
        if used.recent.len() >= RECENT_MAX {
            used.recent.remove(0);
        }
        used.recent.push((client, now));
    }
    UseOutcome::Counted
}

#[cfg(test)]
#[path = "visitor_tests.rs"]
mod tests;
