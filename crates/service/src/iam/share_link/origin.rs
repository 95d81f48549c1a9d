//! Ties the link of a recipient or member to the shares that have allowed it. Its visitors get no other share of its owner, so no
//! later share revives it, however the first one has ended.

use crate::base::Caller;
use crate::base::CredentialSource;
use crate::base::Lineage;
use crate::base::Timestamp;
use crate::iam::Error;
use crate::iam::IamService;
use crate::store::file_keys;
use crate::store::records::Empty;
use crate::store::records::FileShare;
use crate::store::records::ShareLink;
use crate::store::records::SharedAccess;
use crate::store::sharing::is_folder;

/// Number of shares into which the file of a link can move without a renewal. Each link has their ids.
const OTHERS_MAX: usize = 50;

/// A selection from the shares that a user has received.
#[derive(Clone, Copy)]
pub(crate) enum UsableShares<'a> {
    All,
    /// Those that the visitors of a link with this lineage get. Each covers all that the link leads to.
    OfLink(&'a ShareLink, &'a Lineage),
}

impl UsableShares<'_> {
    pub(in crate::iam) fn includes(self, id: &str, share: &FileShare) -> bool {
        let Self::OfLink(link, lineage) = self else { return true };
        if !share.covers(&link.bucket, &link.key) {
            return false;
        }
        let recorded = lineage.sources.iter().find_map(|source| match source {
            CredentialSource::Shares { ids, others } => Some(ids.iter().chain(others)),
            _ => None,
        });
        match recorded {
            Some(mut ids) => ids.any(|known| known == id),
            // Links from before format 14 name no shares. The shares of that time have no date, and none came from a handover.
            None => share.created == Timestamp::default() && !share.is_ownership(),
        }
    }
}

/// The right by which a user may publish a file or folder.
pub(crate) enum PublishingRight {
    /// The home is the user's first one. One that was handed over is a share.
    Home,
    /// A [`CredentialSource::Shares`].
    Shares(CredentialSource),
    /// Only a policy can allow it.
    Policy,
}

impl PublishingRight {
    /// Records this right in the lineage of a link. A policy replaces no shares, because they may allow the link again.
    pub(super) fn record_in(self, mut lineage: Lineage) -> Lineage {
        if !matches!(self, Self::Policy) {
            lineage.sources.retain(|source| !matches!(source, CredentialSource::Shares { .. }));
        }
        match self {
            Self::Shares(source) => lineage.with(source),
            Self::Home | Self::Policy => lineage,
        }
    }
}

impl IamService {
    /// Returns the right by which a user could create this link now.
    pub(crate) async fn publishing_right(
        &self,
        user: &Caller,
        link: &ShareLink,
        usable: UsableShares<'_>,
    ) -> Result<PublishingRight, Error> {
        if self.login_of(user).await?.home.is_some_and(|home| home.bucket == link.bucket) {
            return Ok(PublishingRight::Home);
        }
        let mut shares = self.received_shares(user).await?;
        shares.retain(|(id, share)| {
            usable.includes(id, share)
                && share.bucket == link.bucket
                && share.allows_links()
                && (share.may_change || link.access == SharedAccess::Read)
        });
        let covering = shares.extract_if(.., |(_, share)| share.covers(&link.bucket, &link.key));
        let ids = Vec::from_iter(covering.map(|(id, _)| id));
        let others = shares.into_iter().filter(|(_, share)| is_folder(&share.key)).take(OTHERS_MAX);
        Ok(match ids.is_empty() {
            true => PublishingRight::Policy,
            false => PublishingRight::Shares(CredentialSource::Shares {
                ids,
                others: others.map(|(id, _)| id).collect(),
            }),
        })
    }

    /// Returns whether one of these shares exists. It may be suspended.
    pub(in crate::iam) async fn has_any_share(&self, ids: &[String]) -> Result<bool, Error> {
        for id in ids {
            if self.record::<Empty>(&file_keys::share(id)).await?.is_some() {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
