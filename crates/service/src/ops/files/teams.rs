//! Team folders: who manages them, and their names and quotas. Their members are shares of the whole bucket.

use std::sync::Arc;

use serde::Deserialize;

use super::FileLayer;
use super::OpenBucket;
use super::invalid;
use super::names;
use super::places::FileSpace;
use super::shares::ShareAccess;
use crate::base::MAIN_CANONICAL_ID;
use crate::ops::Error;
use crate::ops::RequestContext;
use crate::ops::bucket::create;
use crate::ops::bucket::delete::delete_if_empty;
use crate::policy::PolicyDocument;
use crate::policy::PrincipalPolicies;
use crate::policy::RequiredPermission;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::store::DeleteBucketOutcome;
use crate::store::records;
use crate::store::records::BucketFiles;

const MANAGE_TEAMS: &str = "holdall:ManageTeamFolders";

/// Beginning of the names of the buckets of team folders.
const TEAM_PREFIX: &str = "team-";

/// Length of the name of a team folder in characters.
const TEAM_NAME_MAX: usize = 100;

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

    pub(super) fn manages_team(&self, team: &BucketName) -> bool {
        self.manages_teams() && self.require_not_denied(MANAGE_TEAMS, team).is_ok()
    }

    /// Requires the permission for all team folders, and that no policy denies it for this one.
    pub(super) fn require_team_manager(&self, team: Option<&BucketName>) -> Result<(), Error> {
        let on_all = RequiredPermission::new(MANAGE_TEAMS, None, None);
        self.service.authorize_administration(self.context, &on_all, MAIN_CANONICAL_ID)?;
        team.map_or(Ok(()), |team| self.require_not_denied(MANAGE_TEAMS, team))
    }

    fn require_not_denied(&self, action: &str, bucket: &BucketName) -> Result<(), Error> {
        self.service.require_not_denied(self.context, &RequiredPermission::new(action, Some(bucket), None))
    }

    /// Returns whether the policies of the caller allow the management of a team folder by name. A new member gets access
    /// to data, which a wildcard for operators must not give.
    pub(super) fn is_named_team_manager(&self, team: &BucketName) -> bool {
        let (action, own) = (MANAGE_TEAMS.to_ascii_lowercase(), self.context.permissions);
        let granting = own.identity_policies.iter().filter(|policy| !policy.is_minio());
        // A limit that lets data pass anyway need not name the action.
        let limit = |policy: &Arc<PolicyDocument>| Arc::new(policy.naming(&action, Some("s3:getobject")));
        let permissions = &PrincipalPolicies {
            identity_policies: granting.map(|policy| Arc::new(policy.naming(&action, None))).collect(),
            boundary: own.boundary.as_ref().map(limit),
            sessions: own.sessions.iter().map(|policies| policies.iter().map(limit).collect()).collect(),
        };
        let permission = RequiredPermission::new(MANAGE_TEAMS, Some(team), None);
        self.service.may_administer(
            &RequestContext { permissions, ..*self.context },
            &permission,
            MAIN_CANONICAL_ID,
        )
    }

    /// Returns all team folders.
    pub async fn teams(&self) -> Result<Vec<FileSpace>, Error> {
        self.require_team_manager(None)?;
        let (mut teams, mut after) = (Vec::new(), None::<String>);
        loop {
            let (rows, has_more) = self.store().buckets().list(after.as_deref(), TEAM_PREFIX, 1000).await?;
            for row in rows {
                if let Some(bucket) = self.find(&row.name).await?.filter(|bucket| bucket.files.team.is_some())
                {
                    teams.push(self.service.file_space(&bucket, ShareAccess::Change).await?);
                }
                after = Some(row.name);
            }
            if !has_more {
                return Ok(teams);
            }
        }
    }

    /// Opens a team folder that the caller manages.
    async fn open_team(&self, name: &str) -> Result<OpenBucket, Error> {
        self.require_team_manager(BucketName::new(name).ok().as_ref())?;
        self.find(name)
            .await?
            .filter(|bucket| bucket.files.team.is_some())
            .ok_or_else(|| Error::no_such_bucket(name))
    }

    async fn create_team(&self) -> Result<OpenBucket, Error> {
        let mut random = [0; 6];
        self.service.entropy.fill(&mut random);
        let name = format!("{TEAM_PREFIX}{}", hex::encode(random));
        let checked = BucketName::new(&name).map_err(|_| Error::new(ErrorCode::InvalidBucketName))?;
        self.require_team_manager(Some(&checked))?;
        // The creation also decides the quota.
        ["s3:CreateBucket", "holdall:SetQuota"]
            .iter()
            .try_for_each(|action| self.require_not_denied(action, &checked))?;
        create::for_account(self.service, &checked, self.caller, None, |_| Ok(())).await?;
        self.open(&name).await
    }

    /// Creates a team folder, or changes its name and quota. Returns its bucket.
    pub async fn put_team(&self, team: &TeamFolder) -> Result<String, Error> {
        self.require_team_manager(None)?;
        if !names::is_valid(&team.name) || team.name.chars().count() > TEAM_NAME_MAX {
            return Err(invalid("The name of a team folder has 1 to 100 characters, and no slash."));
        }
        let bucket = match &team.bucket {
            Some(bucket) => self.open_team(bucket).await?,
            None => self.create_team().await?,
        };
        if self.store().buckets().usage(bucket.id()).await?.quota.bytes != team.quota {
            self.require_not_denied("holdall:SetQuota", &bucket.name)?;
        }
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
        let bucket = self.open_team(bucket).await?;
        self.require_not_denied("s3:DeleteBucket", &bucket.name)?;
        if delete_if_empty(self.store(), &bucket.row.record, &bucket.name).await?
            == DeleteBucketOutcome::NotEmpty
        {
            return Err(Error::new(ErrorCode::BucketNotEmpty));
        }
        self.context.entry(MANAGE_TEAMS, &format!("arn:aws:s3:::{}", bucket.name)).changed();
        Ok(self.store().sharing().follow_folder(bucket.id(), "", None).await?)
    }
}
