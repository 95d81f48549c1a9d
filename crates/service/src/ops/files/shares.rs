//! Decides who may share: people share what is in their home, and administrators manage team folders and their members.

use serde::Deserialize;
use serde::Serialize;

use super::FileAccess;
use super::FileLayer;
use super::OpenBucket;
use super::invalid;
use super::names;
use super::places::FileSpace;
use crate::base::MAIN_CANONICAL_ID;
use crate::base::Principal;
use crate::ops::Error;
use crate::ops::bucket::create;
use crate::policy::RequiredPermission;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::s3::operation::Operation;
use crate::store::DeleteBucketOutcome;
use crate::store::records;
use crate::store::records::BucketFiles;
use crate::store::records::FileShare;
use crate::store::sharing::is_folder;

/// Action that a policy can deny to people who must not share. It needs no Allow.
const SHARE: &str = "holdall:ShareFiles";

const MANAGE_TEAMS: &str = "holdall:ManageTeamFolders";

/// Beginning of the names of the buckets of team folders.
const TEAM_PREFIX: &str = "team-";

/// Length of the name of a team folder in characters.
const TEAM_NAME_MAX: usize = 100;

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
}

/// A user or group with its rights.
#[derive(Serialize, Deserialize)]
pub struct Recipient {
    #[serde(skip_deserializing)]
    id: String,
    name: String,
    #[serde(skip_deserializing)]
    display_name: Option<String>,
    #[serde(default)]
    is_group: bool,
    access: ShareAccess,
}

/// The settings of a team folder. A new one has no bucket yet.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TeamFolder {
    bucket: Option<String>,
    name: String,
    quota: Option<u64>,
}

impl FileLayer<'_> {
    pub(super) fn manages_teams(&self) -> bool {
        self.service.may_administer(
            self.context,
            &RequiredPermission::new(MANAGE_TEAMS, None, None),
            MAIN_CANONICAL_ID,
        )
    }

    fn require_team_manager(&self) -> Result<(), Error> {
        self.service.authorize_administration(
            self.context,
            &RequiredPermission::new(MANAGE_TEAMS, None, None),
            MAIN_CANONICAL_ID,
        )
    }

    /// Checks that the caller decides about the shares of a file or folder. Returns the owner of new shares.
    async fn require_owner(&self, bucket: &OpenBucket, key: &str) -> Result<Option<(String, String)>, Error> {
        if bucket.files.team.is_some() && key.is_empty() {
            return self.require_team_manager().map(|()| None);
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

    /// Returns the users and groups that a file or folder is shared with.
    pub async fn recipients(&self, bucket: &str, key: &str) -> Result<Vec<Recipient>, Error> {
        let bucket = self.open(bucket).await?;
        self.require_owner(&bucket, key).await?;
        let (iam, mut recipients) = (self.service.iam(), Vec::new());
        for (id, share) in iam.shares_of(bucket.id(), key).await? {
            let display_name = iam
                .profile(self.caller.account, &share.recipient)
                .await?
                .display_name
                .filter(|_| !share.is_group);
            let (access, is_group) = (ShareAccess::of(&share), share.is_group);
            recipients.push(Recipient { id, access, is_group, display_name, name: share.recipient });
        }
        Ok(recipients)
    }

    /// Shares a file or folder, or changes the rights of its recipient. Returns the id of the share.
    pub async fn share(&self, bucket: &str, key: &str, recipient: Recipient) -> Result<String, Error> {
        let (bucket, Recipient { name, is_group, access, .. }) = (self.open(bucket).await?, recipient);
        let owner = self.require_owner(&bucket, key).await?;
        if owner.is_some() {
            self.check_shareable(&bucket, key, access).await?;
            let groups = self.service.iam().groups_of(self.caller).await?;
            if is_group && !groups.iter().any(|group| group.name.eq_ignore_ascii_case(&name)) {
                return Err(Error::with(ErrorCode::NoSuchEntity, "You are in no group with this name."));
            }
            self.keep_folder(&bucket, key).await?;
        }
        let may_change = access == ShareAccess::Change;
        let share = FileShare {
            bucket: bucket.name.to_string(),
            key: key.to_owned(),
            may_change,
            owner,
            recipient: name,
            is_group,
        };
        let id = self.service.iam().put_share(self.caller.account, bucket.id(), share).await?;
        self.context.entry(SHARE, &format!("arn:aws:s3:::{}/{key} {id}", bucket.name)).changed();
        Ok(id)
    }

    /// Checks that the caller has all rights that a share would give, for each file that it has now.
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
        let operations = match access {
            ShareAccess::Read => &[Operation::GetObject][..],
            ShareAccess::Change => &[Operation::GetObject, Operation::PutObject, Operation::DeleteObject],
        };
        let mut keys = vec![key.to_owned()];
        if is_folder(key) {
            self.require(bucket, FileAccess::ListAll(key)).await?;
        }
        while let Some(last) = keys.last().cloned() {
            for key in &keys {
                for operation in operations {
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

    /// Deletes a share, for its owner or for the user who has got it.
    pub async fn unshare(&self, bucket: &str, key: &str, id: &str) -> Result<(), Error> {
        let bucket = self.open(bucket).await?;
        let is_recipient = id.starts_with(&format!("{}/{}/", self.caller.account, self.caller.user_id()));
        if !is_recipient || !self.context.permissions.sessions.is_empty() {
            self.require_owner(&bucket, key).await?;
        }
        self.service.iam().delete_share((bucket.id(), key), id).await?;
        self.context
            .entry("holdall:DeleteShare", &format!("arn:aws:s3:::{}/{key} {id}", bucket.name))
            .changed();
        Ok(())
    }

    /// Returns all team folders.
    pub async fn teams(&self) -> Result<Vec<FileSpace>, Error> {
        self.require_team_manager()?;
        let (mut teams, mut after) = (Vec::new(), None::<String>);
        loop {
            let (rows, has_more) = self.store().buckets().list(after.as_deref(), TEAM_PREFIX, 1000).await?;
            for row in rows {
                if let Some(bucket) = self.find(&row.name).await?.filter(|bucket| bucket.files.team.is_some())
                {
                    teams.push(self.space(&bucket, ShareAccess::Change).await?);
                }
                after = Some(row.name);
            }
            if !has_more {
                return Ok(teams);
            }
        }
    }

    async fn open_team(&self, name: &str) -> Result<OpenBucket, Error> {
        self.find(name)
            .await?
            .filter(|bucket| bucket.files.team.is_some())
            .ok_or_else(|| Error::no_such_bucket(name))
    }

    /// Creates a team folder, or changes its name and quota. Returns its bucket.
    pub async fn put_team(&self, team: &TeamFolder) -> Result<String, Error> {
        self.require_team_manager()?;
        if !names::is_valid(&team.name) || team.name.chars().count() > TEAM_NAME_MAX {
            return Err(invalid("The name of a team folder has 1 to 100 characters, and no slash."));
        }
        let bucket = match &team.bucket {
            Some(bucket) => self.open_team(bucket).await?,
            None => {
                let mut random = [0; 6];
                self.service.entropy.fill(&mut random);
                let name = format!("{TEAM_PREFIX}{}", hex::encode(random));
                let checked = BucketName::new(&name).map_err(|_| Error::new(ErrorCode::InvalidBucketName))?;
                create::for_account(self.service, &checked, self.caller, None, |_| Ok(())).await?;
                self.open(&name).await?
            }
        };
        self.service.limit_home(bucket.name.as_str(), |_| team.quota).await?;
        let name_it = |row: &mut records::Bucket| {
            row.configure(&BucketFiles { is_net_disk: true, team: Some(team.name.trim().to_owned()) });
            Ok::<_, Error>(())
        };
        self.store().buckets().change(&bucket.row, name_it).await?;
        self.context.entry(MANAGE_TEAMS, &format!("arn:aws:s3:::{}", bucket.name)).changed();
        Ok(bucket.name.to_string())
    }

    /// Deletes an empty team folder.
    pub async fn delete_team(&self, bucket: &str) -> Result<(), Error> {
        self.require_team_manager()?;
        let bucket = self.open_team(bucket).await?;
        if matches!(self.store().buckets().delete(&bucket.name).await?, DeleteBucketOutcome::NotEmpty) {
            return Err(Error::new(ErrorCode::BucketNotEmpty));
        }
        self.context.entry(MANAGE_TEAMS, &format!("arn:aws:s3:::{}", bucket.name)).changed();
        Ok(self.store().sharing().follow_folder(bucket.id(), "", None).await?)
    }
}
