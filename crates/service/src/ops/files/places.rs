//! The places of a person: the home, shares, team folders, and the buckets that the person's policies name.

use std::collections::BTreeSet;

use serde::Serialize;

use super::FileAccess;
use super::FileLayer;
use super::OpenBucket;
use super::drive::PlaceList;
use super::names;
use super::shares::ShareAccess;
use crate::base::AccountId;
use crate::base::Principal;
use crate::iam::home;
use crate::ops::Error;
use crate::ops::Service;
use crate::policy::RequiredPermission;
use crate::s3::error_code::ErrorCode;
use crate::store::records::FileShare;
use crate::store::sharing::is_folder;

/// Buckets of policies that are examined.
const NAMED_MAX: usize = 200;

/// A home or team folder with its space.
#[derive(Serialize)]
pub struct FileSpace {
    bucket: String,
    name: Option<String>,
    access: ShareAccess,
    bytes: u64,
    quota: Option<u64>,
    /// `true` if its database is unreachable, so that size and quota are unknown.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    unavailable: bool,
    /// `true` for the home of another person that now belongs to the caller.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    handed_over: bool,
}

/// A file or folder that another person shares with the caller.
#[derive(Serialize)]
struct ReceivedShare {
    id: String,
    bucket: String,
    key: String,
    access: ShareAccess,
    /// Name of the user who shares, or of the team folder.
    owner: String,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    of_team: bool,
    /// Display name of the owner.
    owner_name: Option<String>,
    /// The group through which the caller has the share.
    group: Option<String>,
}

/// The places of a person.
#[derive(Default, Serialize)]
pub struct Places {
    home: Option<FileSpace>,
    shared: Vec<ReceivedShare>,
    teams: Vec<FileSpace>,
    buckets: Vec<String>,
    groups: Vec<String>,
    pub(super) lists_buckets: bool,
    manages_teams: bool,
}

impl Places {
    /// Returns name, bucket and key of the places in one list of a drive.
    pub(super) fn of_list(&self, list: PlaceList) -> Vec<(String, String, String)> {
        let whole = |name: &str, bucket: &str| (name.to_owned(), bucket.to_owned(), String::new());
        let team = |team: &FileSpace| whole(team.name.as_ref().unwrap_or(&team.bucket), &team.bucket);
        let share = |share: &ReceivedShare| {
            (
                names::split(&share.key).1.trim_end_matches('/').to_owned(),
                share.bucket.clone(),
                share.key.clone(),
            )
        };
        match list {
            PlaceList::Shared => self.shared.iter().map(share).collect(),
            PlaceList::Teams => self.teams.iter().map(team).collect(),
            PlaceList::Buckets => self.buckets.iter().map(|bucket| whole(bucket, bucket)).collect(),
            PlaceList::Top => {
                self.home.iter().chain(&self.teams).map(|space| whole(&space.bucket, &space.bucket)).collect()
            }
        }
    }

    /// Returns the buckets of the shares and team folders that the person may change.
    pub(super) fn changeable(&self) -> impl Iterator<Item = String> {
        let shared = self.shared.iter().map(|share| (&share.bucket, share.access));
        let all = shared.chain(self.teams.iter().map(|team| (&team.bucket, team.access)));
        all.filter(|(_, access)| matches!(access, ShareAccess::Change)).map(|(bucket, _)| bucket.clone())
    }

    /// Returns bucket and key of all places that are not inside another one.
    pub(super) fn roots(self) -> Vec<(String, String)> {
        let whole = self.home.into_iter().chain(self.teams).map(|space| space.bucket).chain(self.buckets);
        let shared = self.shared.into_iter().map(|share| (share.bucket, share.key));
        let mut roots: Vec<_> = whole.map(|bucket| (bucket, String::new())).chain(shared).collect();
        roots.sort();
        roots.dedup_by(|inner, outer| {
            inner == outer || inner.0 == outer.0 && is_folder(&outer.1) && inner.1.starts_with(&outer.1)
        });
        roots
    }
}

impl Service {
    /// Adds the places of shares that the user with this unique id has got. `known` has bucket and key of each place so far.
    pub(super) async fn add_received(
        &self,
        places: &mut Places,
        known: &mut BTreeSet<(String, String)>,
        account: AccountId,
        user_id: &str,
        mut shares: Vec<(String, FileShare)>,
    ) -> Result<(), Error> {
        // Of several shares of one place, the list shows the one with the most rights.
        shares.sort_by_key(|(_, share)| !share.may_change);
        for (id, share) in shares {
            let handed_over = share.is_ownership();
            let is_own = !handed_over && share.owner_id() == Some(user_id);
            let is_new = !is_own && known.insert((share.bucket.clone(), share.key.clone()));
            let Some(bucket) = self.find_for_files(&share.bucket).await?.filter(|_| is_new) else { continue };
            let (access, group) = (ShareAccess::of(&share), share.is_group.then_some(share.recipient));
            match share.owner {
                Some(_) if handed_over => {
                    let name = Some(home::title(&share.bucket).to_owned());
                    places.teams.push(FileSpace {
                        name,
                        handed_over,
                        ..self.file_space(&bucket, access).await?
                    });
                }
                None if share.key.is_empty() => places.teams.push(self.file_space(&bucket, access).await?),
                owner => {
                    let (owner_name, owner, of_team) = match owner {
                        Some((name, _)) => {
                            (self.iam.profile(account, &name).await?.display_name, name, false)
                        }
                        None => (None, bucket.files.team.unwrap_or_default(), true),
                    };
                    let (bucket, key) = (share.bucket, share.key);
                    places.shared.push(ReceivedShare {
                        id,
                        bucket,
                        key,
                        access,
                        owner,
                        of_team,
                        owner_name,
                        group,
                    });
                }
            }
        }
        Ok(())
    }

    /// Returns `None` for the failure of one place among several databases. It must not close the other places.
    pub(super) fn if_available<T>(&self, result: Result<T, Error>) -> Result<Option<T>, Error> {
        match result {
            Err(error)
                if error.code == ErrorCode::ServiceUnavailable
                    && self.store.engines().several_databases().is_some() =>
            {
                Ok(None)
            }
            result => result.map(Some),
        }
    }

    pub(super) async fn file_space(
        &self,
        bucket: &OpenBucket,
        access: ShareAccess,
    ) -> Result<FileSpace, Error> {
        let usage = self.if_available(self.store.buckets().usage(bucket.id()).await.map_err(Error::from))?;
        let (unavailable, usage) = (usage.is_none(), usage.unwrap_or_default());
        let (bytes, quota) = (usage.bytes.max(0).unsigned_abs(), usage.quota.bytes);
        Ok(FileSpace {
            bucket: bucket.name.to_string(),
            name: bucket.files.team.clone(),
            access,
            bytes,
            quota,
            unavailable,
            handed_over: false,
        })
    }
}

impl FileLayer<'_> {
    /// Returns the places of the caller.
    pub async fn places(&self) -> Result<Places, Error> {
        let (iam, mut places, mut known) = (self.service.iam(), Places::default(), BTreeSet::new());
        if let Some(bucket) = self.service.home_folder(self.caller).await?
            && let Some(home) = self.find(&bucket).await?
        {
            places.home = Some(self.service.file_space(&home, ShareAccess::Change).await?);
            known.insert((bucket, String::new()));
        }
        let mut shares = iam.received_shares(self.caller).await?;
        if let Principal::User { name, .. } = &self.caller.principal
            && shares.iter().any(|(_, share)| share.owner.is_some())
        {
            // A blocked sender can still share with a group of the caller.
            let profile = iam.profile(self.caller.account, name).await?;
            shares.retain(|(_, share)| !profile.blocks(share));
        }
        self.service
            .add_received(&mut places, &mut known, self.caller.account, &self.caller.user_id(), shares)
            .await?;
        let policies = &self.context.permissions.identity_policies;
        let mut named: BTreeSet<&str> = policies.iter().flat_map(|policy| policy.named_buckets()).collect();
        named.retain(|name| !known.contains(&((*name).to_owned(), String::new())));
        for name in named.into_iter().take(NAMED_MAX) {
            if let Some(bucket) = self.find(name).await?
                && self.allows(&bucket, FileAccess::List("")).await?
            {
                places.buckets.push(name.to_owned());
            }
        }
        places.groups = iam.groups_of(self.caller).await?.into_iter().map(|group| group.name).collect();
        let list_buckets = RequiredPermission::new("s3:ListAllMyBuckets", None, None);
        places.lists_buckets = self.context.permissions.has_minio()
            || self.service.may_administer(self.context, &list_buckets, &self.caller.canonical_id);
        places.manages_teams = self.manages_teams();
        Ok(places)
    }

    /// Returns whether a bucket is the home of the caller, or was handed over to it.
    pub(super) async fn is_home(&self, bucket: &OpenBucket) -> Result<bool, Error> {
        let (iam, name) = (self.service.iam(), bucket.name.as_str());
        // The usual case needs no scan.
        Ok(home::of(iam, self.caller).await?.is_some_and(|home| home.bucket == name)
            || home::owned(iam, self.caller).await?.iter().any(|home| home == name))
    }
}
