//! Shares: access of a user or group to a file or folder of another user, or to a team folder.
//!
//! The shares of a user and of its groups become one more policy of that user. So they apply to every client, and a Deny, a
//! boundary or a session policy limits them like any other permission. `ops::files` decides who may share.
//!
//! A share is checked whenever its recipient is loaded: it gives nothing while its owner is disabled, or after the access key
//! that has made it has ended. Its policy allows only the requests that the owner could make too.

use std::collections::HashSet;
use std::sync::Arc;

use serde_json::Value;
use serde_json::json;

use super::Error;
use super::IamService;
use super::RequestContext;
use super::caller_cache::CALLER_BYTES;
use super::document::limit_exceeded;
use super::handover::ownership_id;
use super::home_policy;
use super::lineage::InheritedLimits;
use super::load_caller::Lender;
use super::load_caller::PolicySet;
use super::share_link::UsableShares;
use super::share_link::VISITOR_KEY;
use super::share_link::literal;
use super::share_offer;
use super::transaction::IamTransaction;
use crate::base::AccountId;
use crate::base::BucketId;
use crate::base::Caller;
use crate::base::CredentialSource;
use crate::base::Identity;
use crate::base::Lineage;
use crate::base::Principal;
use crate::base::Timestamp;
use crate::meta::keys::suspended::is_suspended;
use crate::meta::keys::suspended::shown;
use crate::s3::date;
use crate::s3::error_code::ErrorCode;
use crate::store::RowKey;
use crate::store::Transaction;
use crate::store::file_keys;
use crate::store::identity_keys;
use crate::store::records::Empty;
use crate::store::records::FileShare;
use crate::store::records::User;
use crate::store::sharing::is_folder;

/// Team folders of one user or group, and the weight of the shares that its first sender can give it.
const SHARES_MAX: usize = 500;

/// Rows of one recipient that a transaction reads: all that the limits allow, with room for simultaneous calls.
const ROWS_MAX: usize = SHARES_MAX * 4;

/// Attempts to commit a share while its file or folder changes.
pub(super) const ATTEMPTS_MAX: usize = 16;

/// Actions on objects that a share with the right to change adds, beside deleting.
const CHANGES: [&str; 4] =
    ["s3:PutObject", "s3:PutObjectTagging", "s3:AbortMultipartUpload", "s3:ListMultipartUploadParts"];

/// A share that gives access now.
struct ActiveShare {
    id: String,
    share: FileShare,
    /// Expiry date of the access key that has made it.
    expires: Option<Timestamp>,
}

/// A policy for shares of one owner.
pub(super) struct SharePolicy {
    pub(super) text: String,
    pub(super) lender: Option<Lender>,
    /// Weight of the lender in the cache of callers. It counts only for its first policy.
    lender_bytes: u64,
}

/// Returns the policy that gives the access of these shares.
fn policy(shares: &[ActiveShare]) -> String {
    let statements = Vec::from_iter(shares.iter().flat_map(statements));
    json!({ "Version": "2012-10-17", "Statement": statements }).to_string()
}

fn statements(ActiveShare { share, expires, .. }: &ActiveShare) -> Vec<Value> {
    let FileShare { bucket, key, may_change, .. } = share;
    let bucket = format!("arn:aws:s3:::{bucket}");
    if share.is_ownership() {
        return vec![
            json!({ "Effect": "Allow", "Action": home_policy::ACTIONS, "Resource": [format!("{bucket}/*"), bucket] }),
        ];
    }
    let pattern = literal(key) + if is_folder(key) { "*" } else { "" };
    let mut actions = vec!["s3:GetObject", "s3:GetObjectTagging"];
    actions.extend(CHANGES.iter().filter(|_| *may_change));
    let mut statements =
        vec![json!({ "Effect": "Allow", "Action": actions, "Resource": format!("{bucket}/{pattern}") })];
    // All links and shares of a folder end with its marker, so a recipient can only delete what is inside.
    let inside = literal(key) + if is_folder(key) { "?*" } else { "" };
    let deletion =
        json!({ "Effect": "Allow", "Action": "s3:DeleteObject", "Resource": format!("{bucket}/{inside}") });
    statements.extend(may_change.then_some(deletion));
    let mut on_bucket =
        json!({ "Effect": "Allow", "Action": ["s3:ListBucket", "s3:GetBucketLocation"], "Resource": bucket });
    if !key.is_empty() {
        on_bucket["Condition"] = json!({ "StringLike": { "s3:prefix": pattern } });
    }
    // A listing with the name of a file as its prefix would also show longer names.
    statements.extend(is_folder(key).then_some(on_bucket));
    for statement in &mut statements {
        if !share.allows_links() {
            statement["Condition"]["Null"] = json!({ VISITOR_KEY: "true" });
        }
        // No row changes when a key expires, so a cached recipient would keep the share.
        if let Some(expires) = expires {
            statement["Condition"]["DateLessThan"] = json!({ "aws:CurrentTime": date::iso(*expires) });
        }
    }
    statements
}

/// Refuses a share that its recipient has no room for. A sender may take as much as it leaves free for all others, so nobody
/// can use up the room of a person. Team folders have a limit of their own.
pub(super) fn require_room(known: &[(String, FileShare)], new: &FileShare) -> Result<(), Error> {
    // Each request of the recipient has the keys of all its shares in its policies.
    let weight = |is_counted: &dyn Fn(&FileShare) -> bool| -> usize {
        let counted = known.iter().filter(|(_, share)| is_counted(share));
        counted.map(|(_, share)| 1 + literal(shown(&share.key)).len() / 256).sum()
    };
    let own = weight(&|share| share.owner_id() == new.owner_id());
    let of_kind = weight(&|share| share.owner.is_some() == new.owner.is_some());
    if own + of_kind < SHARES_MAX * 2 {
        Ok(())
    } else {
        Err(limit_exceeded("SharesPerRecipient", SHARES_MAX))
    }
}

pub(super) fn no_such_share() -> Error {
    Error::with(ErrorCode::NoSuchEntity, "There is no such share. It may have been deleted.")
}

/// Returns the rows of the shares and offers that a user or group has got.
async fn received_rows(transaction: &IamTransaction<'_>, recipient: &str) -> Result<Vec<RowKey>, Error> {
    let mut rows = Vec::new();
    for recipient in [recipient, &share_offer::inbox_of(recipient)] {
        let prefix = file_keys::shares_for(transaction.call.account, recipient);
        rows.extend(transaction.scan::<Empty>(prefix, ROWS_MAX).await?.into_iter().map(|(row, _)| row));
    }
    Ok(rows)
}

/// Deletes the shares that a user or group has got, in the transaction that deletes it.
pub(super) async fn delete_all(transaction: &mut IamTransaction<'_>, recipient: &str) -> Result<(), Error> {
    for row in received_rows(transaction, recipient).await? {
        transaction.delete(row);
    }
    Ok(())
}

/// Gives the shares that a user or group has got its new name, in the transaction that renames it.
pub(super) async fn rename(
    transaction: &mut IamTransaction<'_>,
    recipient: &str,
    name: &str,
) -> Result<(), Error> {
    for row in received_rows(transaction, recipient).await? {
        if let Some(share) = transaction.read::<FileShare>(row.clone()).await? {
            let owner = if share.is_ownership() {
                Some((name.to_owned(), recipient.to_owned()))
            } else {
                share.owner
            };
            transaction.put_row(row, &FileShare { recipient: name.to_owned(), owner, ..share });
        }
    }
    Ok(())
}

/// Gives the shares that a user has made its new name, in the transaction that renames it.
pub(super) async fn rename_owner(transaction: &mut IamTransaction<'_>, user: &User) -> Result<(), Error> {
    let call = transaction.call;
    for (_, _, id) in call.service.shares_by(call.account, &user.id).await? {
        if let Some(share) = transaction.read::<FileShare>(file_keys::share(&id)).await?
            && share.owner_id() == Some(&user.id)
        {
            let owner = Some((user.name.clone(), user.id.clone()));
            transaction.put_row(file_keys::share(&id), &FileShare { owner, ..share });
        }
    }
    Ok(())
}

impl IamService {
    /// Adds the policies for the shares of the user or group with this unique id.
    pub(super) async fn add_shares(
        &self,
        account: AccountId,
        recipient: &str,
        usable: UsableShares<'_>,
        policies: &mut PolicySet,
    ) -> Result<(), Error> {
        for SharePolicy { text, lender, lender_bytes } in
            self.share_policies(account, recipient, usable).await?
        {
            policies.add_lent(&text, lender)?;
            policies.bytes += lender_bytes;
        }
        Ok(())
    }

    /// Returns these policies.
    pub(super) async fn share_policies(
        &self,
        account: AccountId,
        recipient: &str,
        usable: UsableShares<'_>,
    ) -> Result<Vec<SharePolicy>, Error> {
        fn owner(active: &ActiveShare) -> Option<&(String, String)> {
            active.share.owner.as_ref().filter(|_| !active.share.is_ownership())
        }
        let (mut shares, mut policies) = (self.shares_for(account, recipient).await?, Vec::new());
        shares.retain(|active| usable.includes(&active.id, &active.share));
        shares.sort_by(|one, other| owner(one).cmp(&owner(other)));
        for of_owner in shares.chunk_by(|one, other| owner(one) == owner(other)) {
            let user = match of_owner.first().and_then(owner) {
                // Before format 14, a share kept the old name of a renamed owner. Such a share has no lender.
                Some((name, id)) => self.entity::<User>(account, name).await?.filter(|user| user.id == *id),
                None => None,
            };
            let (mut lender, mut bytes) = (None, 0);
            if let Some(user) = user {
                let Some(loaded) = Box::pin(self.load_lender(account, user)).await? else { continue };
                (lender, bytes) = (Some(loaded.0), loaded.1);
            }
            // Each share can have a long key, and the size of a document is limited.
            for chunk in of_owner.chunks(6) {
                let lender_bytes = std::mem::take(&mut bytes);
                policies.push(SharePolicy { text: policy(chunk), lender: lender.clone(), lender_bytes });
            }
        }
        Ok(policies)
    }

    /// Loads the owner of shares, with its weight. It has the homes that were handed over to it, but none of the shares that it has
    /// received, because those cannot be passed on.
    async fn load_lender(&self, account: AccountId, user: User) -> Result<Option<(Lender, u64)>, Error> {
        let Some(canonical_id) = self.canonical_id(account).await? else { return Ok(None) };
        let (mut owned, mut homes) = (Vec::new(), PolicySet::default());
        let add = |_: &RowKey, share: FileShare| {
            owned.push(ActiveShare { id: String::new(), share, expires: None })
        };
        self.for_each_row(file_keys::share(&ownership_id(account, &user.id, "")), add).await?;
        owned.chunks(6).try_for_each(|chunk| homes.add(&policy(chunk)))?;
        let groups = self.memberships(account, &user).await?;
        let loaded = self.complete_user((account, canonical_id), user, &groups, homes).await?;
        Ok(loaded.map(|loaded| {
            let identity = Identity::Authenticated(Arc::new(loaded.caller));
            (Arc::new((identity, loaded.policies)), CALLER_BYTES + loaded.policy_bytes)
        }))
    }

    /// Returns the shares of a user or group that are not suspended, with their ids.
    pub(super) async fn share_rows(
        &self,
        account: AccountId,
        recipient: &str,
    ) -> Result<Vec<(String, FileShare)>, Error> {
        let mut shares = self.all_share_rows(account, recipient).await?;
        shares.retain(|(_, share)| !is_suspended(&share.key));
        Ok(shares)
    }

    /// The same with the suspended ones.
    pub(super) async fn all_share_rows(
        &self,
        account: AccountId,
        recipient: &str,
    ) -> Result<Vec<(String, FileShare)>, Error> {
        let mut shares = Vec::new();
        let add =
            |row: &RowKey, share| shares.extend(file_keys::share_in(row).map(|id| (id.to_owned(), share)));
        self.for_each_row(file_keys::shares_for(account, recipient), add).await?;
        Ok(shares)
    }

    /// Checks a limit on the shares of a recipient. The suspended ones end if they take the room that a new share needs.
    pub(super) async fn make_room(
        &self,
        (account, recipient): (AccountId, &str),
        limit: impl Fn(&[(String, FileShare)]) -> Result<(), Error>,
    ) -> Result<(), Error> {
        let mut shares = self.all_share_rows(account, recipient).await?;
        if limit(&shares).is_ok() {
            return Ok(());
        }
        let mut transaction = Transaction::new();
        for (id, _) in shares.extract_if(.., |(_, share)| is_suspended(&share.key)) {
            transaction.delete(file_keys::share(&id));
        }
        limit(&shares)?;
        Ok(self.store.identities().commit(transaction).await.map(drop)?)
    }

    /// Returns the shares of a user or group that give access now.
    async fn shares_for(&self, account: AccountId, recipient: &str) -> Result<Vec<ActiveShare>, Error> {
        let (mut shares, mut checked) = (Vec::new(), Vec::<(_, Option<InheritedLimits>)>::new());
        for (id, share) in self.share_rows(account, recipient).await? {
            let origin = (share.owner.clone(), share.lineage.clone());
            let index = checked.iter().position(|(known, _)| *known == origin).unwrap_or(checked.len());
            if index == checked.len() {
                checked.push((origin, self.check_share(account, &share).await?));
            }
            shares.extend(checked[index].1.as_ref().map(|limits| ActiveShare {
                id,
                share,
                expires: limits.expires,
            }));
        }
        Ok(shares)
    }

    /// Returns whether a user or group is a member of a team folder.
    pub(super) async fn is_team_member(&self, account: AccountId, recipient: &str) -> Result<bool, Error> {
        Ok(self.share_rows(account, recipient).await?.iter().any(|(_, share)| share.owner.is_none()))
    }

    /// Returns whether a share gives access now.
    pub(crate) async fn is_share_in_force(
        &self,
        account: AccountId,
        share: &FileShare,
    ) -> Result<bool, Error> {
        Ok(!is_suspended(&share.key) && self.check_share(account, share).await?.is_some())
    }

    /// Returns `None` if the owner of a share, or an access key that has made it, cannot be used.
    async fn check_share(
        &self,
        account: AccountId,
        share: &FileShare,
    ) -> Result<Option<InheritedLimits>, Error> {
        let Some((name, id)) = &share.owner else { return Ok(Some(InheritedLimits::default())) };
        // Before format 14, a share kept the old name of a renamed owner.
        let is_disabled =
            self.entity::<User>(account, name).await?.is_some_and(|user| user.id == *id && user.is_disabled);
        if is_disabled || self.is_orphan(account, share).await? || self.is_gone(id).await? {
            return Ok(None);
        }
        Box::pin(self.check_lineage(&share.lineage)).await
    }

    /// Returns whether the owner of a share was deleted.
    pub(super) async fn is_orphan(&self, account: AccountId, share: &FileShare) -> Result<bool, Error> {
        let Some((_, id)) = &share.owner else { return Ok(false) };
        Ok(self.record::<Empty>(&identity_keys::login(account, id)).await?.is_none())
    }

    /// Returns the lineage of a share that the caller makes. A new password must not close the folders of other people, so it has
    /// only access keys.
    pub(crate) fn share_lineage(&self, context: &RequestContext<'_>) -> Lineage {
        let mut sources = self.lineage_of(context).lasting().sources;
        sources.retain(|source| matches!(source, CredentialSource::AccessKey { .. }));
        Lineage { sources, signed_in: None }
    }

    /// Deletes the shares of a recipient whose owners were deleted, and returns the others.
    pub(super) async fn drop_orphans(
        &self,
        account: AccountId,
        recipient: &str,
    ) -> Result<Vec<(String, FileShare)>, Error> {
        let (mut shares, mut transaction, mut orphans) = (Vec::new(), Transaction::new(), 0);
        let mut owners = HashSet::new();
        for (id, share) in self.share_rows(account, recipient).await? {
            if owners.contains(&share.owner) || !self.is_orphan(account, &share).await? {
                owners.insert(share.owner.clone());
                shares.push((id, share));
            } else {
                transaction.delete(file_keys::share(&id));
                orphans += 1;
            }
        }
        if orphans > 0 {
            self.store.identities().commit(transaction).await?;
        }
        Ok(shares)
    }

    /// Returns the shares that a caller and its groups have got, with their ids.
    pub(crate) async fn received_shares(&self, caller: &Caller) -> Result<Vec<(String, FileShare)>, Error> {
        let Principal::User { id, .. } = &caller.principal else { return Ok(Vec::new()) };
        let mut shares = self.shares_for(caller.account, id).await?;
        for group in self.groups_of(caller).await? {
            shares.extend(self.shares_for(caller.account, &group.id).await?);
        }
        Ok(shares.into_iter().map(|active| (active.id, active.share)).collect())
    }

    /// Returns the shares of a file or folder with their ids.
    pub(crate) async fn shares_of(
        &self,
        bucket: BucketId,
        key: &str,
    ) -> Result<Vec<(String, FileShare)>, Error> {
        let mut shares = Vec::new();
        for id in self.store.sharing().get(bucket, key).await?.shares {
            shares.extend(self.record::<FileShare>(&file_keys::share(&id)).await?.map(|share| (id, share)));
        }
        Ok(shares)
    }

    /// Returns bucket, key and id of the shares and offers that a user has made. They are all in the homes that it owns.
    pub(super) async fn shares_by(
        &self,
        account: AccountId,
        user_id: &str,
    ) -> Result<Vec<(BucketId, String, String)>, Error> {
        let mut made = Vec::new();
        for home in self.owned_homes(account, user_id).await? {
            let Some(home) = self.store.buckets().get_by_name(&home).await? else { continue };
            for key in self.store.sharing().all_keys(home.record.id, "").await? {
                for (id, share) in self.shares_of(home.record.id, &key).await? {
                    if share.owner_id() == Some(user_id) && !share.is_ownership() {
                        made.push((home.record.id, key.clone(), id));
                    }
                }
            }
        }
        Ok(made)
    }
}
