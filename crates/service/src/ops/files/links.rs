//! Links into homes and team folders: who may publish there, and the owner's view of the links that others have made.

use super::FileLayer;
use super::OpenBucket;
use crate::iam::share_link::ShareLinkInfo;
use crate::ops::Error;
use crate::s3::error_code::ErrorCode;
use crate::store::records::ShareLinkOwner;

impl FileLayer<'_> {
    /// Prepares a file or folder for a link.
    pub async fn prepare_link(&self, bucket: &str, key: &str) -> Result<(), Error> {
        let bucket = self.open(bucket).await?;
        self.require_publisher(&bucket, key).await?;
        self.keep_folder(&bucket, key).await
    }

    /// Refuses a caller who has a file through shares, none of which lets it publish. The visitors of such a link would get nothing.
    pub(super) async fn require_publisher(&self, bucket: &OpenBucket, key: &str) -> Result<(), Error> {
        if !bucket.files.is_net_disk || self.is_home(bucket).await? {
            return Ok(());
        }
        let mut shares = self.service.iam().received_shares(self.caller).await?;
        shares.retain(|(_, share)| share.covers(bucket.name.as_str(), key));
        match shares.is_empty() || shares.iter().any(|(_, share)| share.allows_links()) {
            true => Ok(()),
            false => Err(Error::with(
                ErrorCode::AccessDenied,
                "This was shared with you without permission to create links.",
            )),
        }
    }

    /// Returns the links that others have made into the homes of the caller, without their tokens.
    pub async fn foreign_links(&self) -> Result<Vec<ShareLinkInfo>, Error> {
        let iam = self.service.iam();
        let mut links = Vec::new();
        for home in crate::iam::home::owned(iam, self.caller).await? {
            let Some(home) = self.find(&home).await? else { continue };
            for key in self.store().sharing().keys(home.id(), "").await? {
                for id in self.store().sharing().get(home.id(), &key).await?.links {
                    let link = iam.share_link(&id).await?;
                    links.extend(link.filter(|info| self.is_recipient_link(info)));
                }
            }
        }
        Ok(links)
    }

    /// Returns whether another user has made a link. Those of the root user and of roles are the operator's business.
    fn is_recipient_link(&self, info: &ShareLinkInfo) -> bool {
        matches!(&info.link.owner, ShareLinkOwner::User { id, .. } if *id != self.caller.user_id())
    }
}
