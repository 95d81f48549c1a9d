//! Ties the link of a recipient or member to the shares that have allowed it, so that no later share revives it.

use crate::base::Caller;
use crate::base::CredentialSource;
use crate::iam::Error;
use crate::iam::IamService;
use crate::iam::home;
use crate::store::file_keys;
use crate::store::records::Empty;
use crate::store::records::ShareLink;
use crate::store::records::SharedAccess;

/// The right by which a user may publish a file or folder.
pub(crate) enum PublishingRight {
    /// The user owns the home.
    Home,
    /// The ids of the shares that allow the link.
    Shares(Vec<String>),
    /// Only a policy can allow it.
    Policy,
}

impl PublishingRight {
    /// Returns the source that a link gets from this right. A renewed link keeps its `former` one unless another right replaces it.
    pub(super) fn into_source(self, former: &[CredentialSource]) -> Option<CredentialSource> {
        match self {
            Self::Home => None,
            Self::Shares(ids) => Some(CredentialSource::Shares { ids }),
            Self::Policy => former.iter().find(|it| matches!(it, CredentialSource::Shares { .. })).cloned(),
        }
    }
}

impl IamService {
    /// Returns the right by which a user could create this link now.
    pub(crate) async fn publishing_right(
        &self,
        user: &Caller,
        link: &ShareLink,
    ) -> Result<PublishingRight, Error> {
        if home::owned(self, user).await?.contains(&link.bucket) {
            return Ok(PublishingRight::Home);
        }
        let mut shares = self.received_shares(user).await?;
        shares.retain(|(_, share)| {
            share.covers(&link.bucket, &link.key)
                && share.allows_links()
                && (share.may_change || link.access == SharedAccess::Read)
        });
        Ok(match shares.is_empty() {
            true => PublishingRight::Policy,
            false => PublishingRight::Shares(shares.into_iter().map(|(id, _)| id).collect()),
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
