//! Decides who may share: people share what is in their home, and administrators choose the members of team folders and of
//! their subfolders.

use serde::Deserialize;
use serde::Serialize;

use super::FileAccess;
use super::FileLayer;
use super::OpenBucket;
use super::invalid;
use crate::base::Lineage;
use crate::base::Principal;
use crate::iam::IamContext;
use crate::iam::people::colleagues;
use crate::iam::people::colleagues::recipient_in;
use crate::iam::share_offer::public_id;
use crate::meta::keys::suspended::shown;
use crate::ops::Error;
use crate::policy::RequiredPermission;
use crate::s3::error_code::ErrorCode;
use crate::s3::operation::Operation;
use crate::store::identity_keys;
use crate::store::records::FileShare;
use crate::store::records::ShareLink;
use crate::store::sharing::is_folder;

/// Action that a policy can deny to people who must not share. It needs no Allow.
const SHARE: &str = "holdall:ShareFiles";

/// Actions with which administrators see and end the shares of other people.
const LIST_SHARES: &str = "holdall:ListShares";
const DELETE_SHARE: &str = "holdall:DeleteShare";

/// The rights that a share gives.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum ShareAccess {
    Read,
    Change,
}

impl ShareAccess {
    pub(super) const fn of(share: &FileShare) -> Self {
        if share.may_change { Self::Change } else { Self::Read }
    }

    /// Returns the operations that a caller must be allowed to give this access.
    const fn operations(self) -> &'static [Operation] {
        match self {
            Self::Read => &[Operation::GetObject],
            Self::Change => &[Operation::GetObject, Operation::PutObject, Operation::DeleteObject],
        }
    }
}

/// A user or group with its rights.
#[derive(Serialize, Deserialize)]
pub struct Recipient {
    #[serde(skip_deserializing)]
    id: String,
    name: String,
    /// Unique id of a user. With it, `name` can be any name that the user has had, and never means a namesake.
    #[serde(default)]
    user_id: Option<String>,
    #[serde(skip_deserializing)]
    display_name: Option<String>,
    #[serde(default)]
    is_group: bool,
    access: ShareAccess,
    /// `true` if the recipient may make links. By default, those may who can change the files.
    #[serde(default)]
    may_publish: Option<bool>,
    /// The shared file or folder.
    #[serde(skip_deserializing)]
    key: String,
    /// `true` if the share gives no access, because its file is deleted, its owner is disabled or the access key that has made it has ended.
    #[serde(skip_deserializing)]
    ended: bool,
    /// `true` until the recipient has accepted the share.
    #[serde(skip_deserializing)]
    pending: bool,
}

impl FileLayer<'_> {
    /// Checks that the caller decides about the shares of a file or folder. Returns the owner of new shares.
    async fn require_owner(&self, bucket: &OpenBucket, key: &str) -> Result<Option<(String, String)>, Error> {
        if bucket.files.team.is_some() && is_folder(key) {
            return self.require_team_manager(Some(&bucket.name)).map(|()| None);
        }
        // A share would not have the limits of credentials with a policy of their own.
        let is_unlimited = self.context.permissions.sessions.is_empty();
        match &self.caller.principal {
            Principal::User { name, id, .. } if is_unlimited && self.is_home(bucket).await? => {
                Ok(Some((name.clone(), id.clone())))
            }
            _ => Err(Error::with(
                ErrorCode::AccessDenied,
                "Only the owner of a home can share its files with people.",
            )),
        }
    }

    /// Like [`Self::require_owner`], but an administrator with this action also passes.
    async fn require_overseer(&self, bucket: &OpenBucket, key: &str, action: &str) -> Result<(), Error> {
        let permission = RequiredPermission::new(action, Some(&bucket.name), None);
        let is_home = bucket.files.team.is_none();
        match is_home && self.service.may_administer(self.context, &permission, &bucket.row.record.owner) {
            true => Ok(()),
            false => self.require_owner(bucket, key).await.map(drop),
        }
    }

    /// Returns the users and groups that a file or folder is shared with. With `is_recursive`, also those of all that is below it,
    /// deleted files included.
    pub async fn recipients(
        &self,
        bucket: &str,
        key: &str,
        is_recursive: bool,
    ) -> Result<Vec<Recipient>, Error> {
        let bucket = self.open(bucket).await?;
        self.require_overseer(&bucket, key, LIST_SHARES).await?;
        let keys = match is_recursive && is_folder(key) {
            true => self.store().sharing().all_keys(bucket.id(), key).await?,
            false => vec![key.to_owned()],
        };
        let mut recipients = Vec::new();
        for key in keys {
            for (id, share) in self.service.iam().shares_of(bucket.id(), &key).await? {
                recipients.push(self.recipient(id, share).await?);
            }
        }
        Ok(recipients)
    }

    /// Returns the shares and the number of links that lead to a file or folder. Its owner sees all of them. So do the members and
    /// managers of a team folder. Other people see only their own shares.
    pub(super) async fn access_to(
        &self,
        bucket: &OpenBucket,
        key: &str,
    ) -> Result<(Vec<Recipient>, Option<usize>), Error> {
        if !bucket.files.is_net_disk || !self.context.permissions.sessions.is_empty() {
            return Ok((Vec::new(), None));
        }
        let (iam, is_owner) = (self.service.iam(), self.is_home(bucket).await?);
        let own = if is_owner { Vec::new() } else { iam.received_shares(self.caller).await? };
        let is_member =
            own.iter().any(|(_, share)| share.bucket == bucket.name.as_str() && share.is_membership())
                && colleagues::may_list(&IamContext::new(iam, self.context, colleagues::ACTION)?);
        let sees_all =
            is_owner || is_member || bucket.files.team.is_some() && self.manages_team(&bucket.name);
        let folders = key.match_indices('/').map(|(slash, _)| &key[..=slash]);
        let (mut recipients, mut links) = (Vec::new(), 0);
        for path in std::iter::once("").chain(folders).chain((!is_folder(key)).then_some(key)) {
            for (id, share) in iam.shares_of(bucket.id(), path).await? {
                if !share.is_ownership() && (sees_all || own.iter().any(|(own, _)| *own == id)) {
                    recipients.push(self.recipient(id, share).await?);
                }
            }
            if sees_all {
                for id in self.store().sharing().get(bucket.id(), path).await?.links {
                    let link =
                        self.store().identities().get::<ShareLink>(&identity_keys::share_link(&id)).await?;
                    links +=
                        usize::from(link.is_some_and(|link| {
                            link.record.expires.is_none_or(|end| end > self.store().now())
                        }));
                }
            }
        }
        Ok((recipients, sees_all.then_some(links)))
    }

    async fn recipient(&self, id: String, share: FileShare) -> Result<Recipient, Error> {
        // The id of a share begins with its account.
        let account =
            id.split('/').next().and_then(|account| account.parse().ok()).unwrap_or(self.caller.account);
        let iam = self.service.iam();
        let pending = public_id(&id) != id;
        Ok(Recipient {
            pending,
            user_id: (!share.is_group).then(|| recipient_in(&public_id(&id)).to_owned()),
            id: public_id(&id),
            // Anybody can send an offer to a stranger.
            display_name: iam
                .profile(account, &share.recipient)
                .await?
                .display_name
                .filter(|_| !share.is_group && !pending),
            is_group: share.is_group,
            access: ShareAccess::of(&share),
            may_publish: Some(share.allows_links()),
            ended: !iam.is_share_in_force(account, &share).await?,
            key: shown(&share.key).to_owned(),
            name: share.recipient,
        })
    }

    /// Shares a file or folder, or changes the rights of its recipient. Returns the id of the share.
    pub async fn share(&self, bucket: &str, key: &str, recipient: Recipient) -> Result<String, Error> {
        let (bucket, Recipient { name, user_id, is_group, access, may_publish, .. }) =
            (self.open(bucket).await?, recipient);
        let (owner, mut lineage) = (self.require_owner(&bucket, key).await?, Lineage::default());
        if owner.is_some() {
            self.check_shareable(&bucket, key, access).await?;
            if is_group {
                self.require_known_group((&bucket, key), &name, access, may_publish).await?;
            }
            lineage = self.service.iam().share_lineage(self.context);
        } else if !self.is_named_team_manager(&bucket.name) {
            self.require_access(&bucket, key, access).await?;
            if may_publish.unwrap_or(access == ShareAccess::Change) {
                self.require_publisher(&bucket, key).await?;
            }
        }
        self.keep_folder(&bucket, key).await?;
        let share = FileShare {
            bucket: bucket.name.to_string(),
            key: key.to_owned(),
            may_change: access == ShareAccess::Change,
            owner,
            recipient: name,
            is_group,
            may_publish,
            lineage,
            announced: self.store().now(),
            created: self.store().now(),
        };
        let id = self.service.iam().put_share(self.caller, bucket.id(), share, user_id.as_deref()).await?;
        self.context.entry(SHARE, &format!("arn:aws:s3:::{}/{key} {id}", bucket.name)).changed();
        Ok(id)
    }

    /// Refuses a group unless the caller is in it, or its share of this file or folder gives these rights already.
    async fn require_known_group(
        &self,
        (bucket, key): (&OpenBucket, &str),
        name: &str,
        access: ShareAccess,
        may_publish: Option<bool>,
    ) -> Result<(), Error> {
        let iam = self.service.iam();
        let mut is_known =
            iam.groups_of(self.caller).await?.iter().any(|group| group.name.eq_ignore_ascii_case(name));
        for (_, share) in iam.shares_of(bucket.id(), key).await? {
            is_known = is_known
                || share.is_group
                    && share.recipient.eq_ignore_ascii_case(name)
                    && (share.may_change || access != ShareAccess::Change)
                    && (share.allows_links() || may_publish != Some(true))
                    && iam.is_share_in_force(self.caller.account, &share).await?;
        }
        if is_known {
            Ok(())
        } else {
            Err(Error::with(ErrorCode::NoSuchEntity, "You are in no group with this name."))
        }
    }

    /// Checks that the caller may share a file or folder of its home.
    async fn check_shareable(
        &self,
        bucket: &OpenBucket,
        key: &str,
        access: ShareAccess,
    ) -> Result<(), Error> {
        let object = super::object_key(key).map_err(|_| invalid("A home cannot be shared as a whole."))?;
        self.service.require_not_denied(
            self.context,
            &RequiredPermission::new(SHARE, Some(&bucket.name), Some(&object)),
        )?;
        self.require_access(bucket, key, access).await
    }

    /// Checks that the caller has all rights that a share would give, for each file that it has now.
    async fn require_access(&self, bucket: &OpenBucket, key: &str, access: ShareAccess) -> Result<(), Error> {
        let mut keys = vec![key.to_owned()];
        if is_folder(key) {
            self.require(bucket, FileAccess::ListAll(key)).await?;
        }
        while let Some(last) = keys.last().cloned() {
            // The top of a bucket has no marker, so any name stands for it.
            for key in keys.iter().map(|key| if key.is_empty() { "_" } else { key }) {
                for operation in access.operations() {
                    self.require(bucket, FileAccess::Object(*operation, key)).await?;
                }
            }
            let limit = if is_folder(key) { 1000 } else { break };
            keys = self
                .store()
                .current_objects((bucket.id(), key), Some(&last), limit)
                .await?
                .into_iter()
                .map(|(key, _)| key)
                .collect();
        }
        Ok(())
    }

    /// Deletes a share, for its owner, an administrator, or the user who has got it.
    pub async fn unshare(&self, bucket: &str, key: &str, id: &str) -> Result<(), Error> {
        let bucket = self.open(bucket).await?;
        let is_recipient = id.starts_with(&format!("{}/{}/", self.caller.account, self.caller.user_id()));
        if !is_recipient || !self.context.permissions.sessions.is_empty() {
            self.require_overseer(&bucket, key, DELETE_SHARE).await?;
        }
        if key.is_empty() && bucket.files.team.is_none() {
            return Err(invalid("The owner of a home changes only by a handover."));
        }
        self.service.iam().revoke_share((bucket.id(), key), id, is_recipient).await?;
        self.context.entry(DELETE_SHARE, &format!("arn:aws:s3:::{}/{key} {id}", bucket.name)).changed();
        Ok(())
    }
}
