//! Shares: access of a user or group to a file or folder of another user, or to a team folder.
//!
//! The shares of a user and of its groups become one more policy of that user. So they apply to every client, and a Deny, a
//! boundary or a session policy limits them like any other permission. `ops::files` decides who may share.

use std::collections::HashSet;

use serde_json::json;

use super::Error;
use super::IamService;
use super::document::limit_exceeded;
use super::id;
use super::load_caller::PolicySet;
use super::name::Name;
use super::share_link::literal;
use super::transaction::IamTransaction;
use super::transaction::no_such;
use crate::base::AccountId;
use crate::base::BucketId;
use crate::base::Caller;
use crate::base::Principal;
use crate::s3::error_code::ErrorCode;
use crate::store::Transaction;
use crate::store::file_keys;
use crate::store::identity_keys;
use crate::store::records::Empty;
use crate::store::records::FileShare;
use crate::store::records::Group;
use crate::store::records::User;
use crate::store::sharing::BINDINGS_MAX;
use crate::store::sharing::is_folder;

/// Shares that one user or group can get.
const SHARES_MAX: usize = 500;

/// Attempts to commit a share while its file or folder changes.
pub(super) const ATTEMPTS_MAX: usize = 16;

/// Actions on objects that a share with the right to change adds, beside deleting.
const CHANGES: [&str; 4] =
    ["s3:PutObject", "s3:PutObjectTagging", "s3:AbortMultipartUpload", "s3:ListMultipartUploadParts"];

/// Returns the policy that gives the access of these shares.
fn policy(shares: &[(String, FileShare)]) -> String {
    let mut statements = Vec::new();
    for (_, FileShare { bucket, key, may_change, .. }) in shares {
        let bucket = format!("arn:aws:s3:::{bucket}");
        let pattern = literal(key) + if is_folder(key) { "*" } else { "" };
        let mut actions = vec!["s3:GetObject", "s3:GetObjectTagging"];
        actions.extend(CHANGES.iter().filter(|_| *may_change));
        statements
            .push(json!({ "Effect": "Allow", "Action": actions, "Resource": format!("{bucket}/{pattern}") }));
        // All links and shares of a folder end with its marker, so a recipient can only delete what is inside.
        let inside = literal(key) + if is_folder(key) { "?*" } else { "" };
        let deletion = json!({ "Effect": "Allow", "Action": "s3:DeleteObject", "Resource": format!("{bucket}/{inside}") });
        statements.extend(may_change.then_some(deletion));
        let mut on_bucket = json!({ "Effect": "Allow", "Action": ["s3:ListBucket", "s3:GetBucketLocation"], "Resource": bucket });
        if !key.is_empty() {
            on_bucket["Condition"] = json!({ "StringLike": { "s3:prefix": pattern } });
        }
        // A listing with the name of a file as its prefix would also show longer names.
        statements.extend(is_folder(key).then_some(on_bucket));
    }
    json!({ "Version": "2012-10-17", "Statement": statements }).to_string()
}

/// Deletes the shares that a user or group has got, in the transaction that deletes it.
pub(super) async fn delete_all(transaction: &mut IamTransaction<'_>, recipient: &str) -> Result<(), Error> {
    let prefix = file_keys::shares_for(transaction.call.account, recipient);
    for (row, _) in transaction.scan::<Empty>(prefix, SHARES_MAX * 2).await? {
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
    let prefix = file_keys::shares_for(transaction.call.account, recipient);
    for (row, _) in transaction.scan::<Empty>(prefix, SHARES_MAX * 2).await? {
        if let Some(share) = transaction.read::<FileShare>(row.clone()).await? {
            transaction.put_row(row, &FileShare { recipient: name.to_owned(), ..share });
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
        policies: &mut PolicySet,
    ) -> Result<(), Error> {
        self.share_policies(account, recipient).await?.iter().try_for_each(|text| policies.add(text))
    }

    /// Returns the texts of these policies.
    pub(super) async fn share_policies(
        &self,
        account: AccountId,
        recipient: &str,
    ) -> Result<Vec<String>, Error> {
        // Each share can have a long key, and the size of a document is limited.
        Ok(self.shares_for(account, recipient).await?.chunks(6).map(policy).collect())
    }

    /// Returns the shares of a user or group with their ids, without those whose owner was deleted.
    async fn shares_for(
        &self,
        account: AccountId,
        recipient: &str,
    ) -> Result<Vec<(String, FileShare)>, Error> {
        let (mut shares, mut owners) = (Vec::new(), HashSet::new());
        let prefix = file_keys::shares_for(account, recipient);
        for (row, stored) in self.store.identities().scan::<FileShare>(prefix, None, SHARES_MAX * 2).await? {
            if let Some((_, owner)) =
                stored.record.owner.as_ref().filter(|(_, owner)| !owners.contains(owner))
            {
                if self.record::<Empty>(&identity_keys::login(account, owner)).await?.is_none() {
                    continue;
                }
                owners.insert(owner.clone());
            }
            shares.extend(file_keys::share_in(&row).map(|id| (id.to_owned(), stored.record)));
        }
        Ok(shares)
    }

    /// Returns the enabled groups of a caller.
    pub(crate) async fn groups_of(&self, caller: &Caller) -> Result<Vec<Group>, Error> {
        let Principal::User { name, .. } = &caller.principal else { return Ok(Vec::new()) };
        let mut groups = Vec::new();
        for name in
            self.entity::<User>(caller.account, name).await?.map(|user| user.groups).unwrap_or_default()
        {
            groups.extend(
                self.entity::<Group>(caller.account, &name).await?.filter(|group| !group.is_disabled),
            );
        }
        Ok(groups)
    }

    /// Returns the shares that a caller and its groups have got, with their ids.
    pub(crate) async fn received_shares(&self, caller: &Caller) -> Result<Vec<(String, FileShare)>, Error> {
        let Principal::User { id, .. } = &caller.principal else { return Ok(Vec::new()) };
        let mut shares = self.shares_for(caller.account, id).await?;
        for group in self.groups_of(caller).await? {
            shares.extend(self.shares_for(caller.account, &group.id).await?);
        }
        Ok(shares)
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

    /// Writes a share that has been authorized, or changes the one that its recipient has. Returns its id.
    pub(crate) async fn put_share(
        &self,
        account: AccountId,
        bucket: BucketId,
        mut share: FileShare,
    ) -> Result<String, Error> {
        let kind = if share.is_group { "group" } else { "user" };
        Name::existing(&share.recipient, Name::LONG)
            .ok_or_else(|| Error::with(ErrorCode::NoSuchEntity, format!("No {kind} has such a name.")))?;
        let found = match share.is_group {
            true => {
                self.entity::<Group>(account, &share.recipient).await?.map(|group| (group.id, group.name))
            }
            false => self.entity::<User>(account, &share.recipient).await?.map(|user| (user.id, user.name)),
        };
        let recipient;
        (recipient, share.recipient) = found.ok_or_else(|| no_such(kind, &share.recipient))?;
        if share.owner.as_ref().is_some_and(|(_, owner)| *owner == recipient) {
            return Err(Error::with(
                ErrorCode::InvalidRequest,
                "The file or folder belongs to this user already.",
            ));
        }
        let known = self.shares_for(account, &recipient).await?;
        let id = match known.iter().find(|(_, known)| known.bucket == share.bucket && known.key == share.key)
        {
            Some((id, _)) => id.clone(),
            None if known.len() >= SHARES_MAX => {
                return Err(limit_exceeded("SharesPerRecipient", SHARES_MAX));
            }
            None => format!("{account}/{recipient}/{}", id::unique("", self.entropy.as_ref())),
        };
        for _ in 0..ATTEMPTS_MAX {
            let (mut transaction, sharing) = (Transaction::new(), self.store.sharing());
            if !sharing.expect_object(&mut transaction, bucket, &share.key).await? && !share.key.is_empty() {
                return Err(Error::new(ErrorCode::NoSuchKey));
            }
            let add = |path: &mut crate::store::records::SharedPath| {
                path.shares.retain(|known| *known != id);
                path.shares.push(id.clone());
            };
            if !sharing.edit(&mut transaction, (bucket, &share.key), add).await? {
                return Err(limit_exceeded("SharesPerFile", BINDINGS_MAX));
            }
            transaction.put(file_keys::share(&id), &share);
            if self.store.identities().commit(transaction).await? {
                return Ok(id);
            }
        }
        Err(Error::new(ErrorCode::SlowDown))
    }

    /// Deletes a share of this file or folder. The deletion has been authorized.
    pub(crate) async fn delete_share(&self, path: (BucketId, &str), id: &str) -> Result<(), Error> {
        for _ in 0..ATTEMPTS_MAX {
            let (mut transaction, mut is_known) = (Transaction::new(), false);
            let remove = |path: &mut crate::store::records::SharedPath| {
                is_known = path.shares.iter().any(|known| known == id);
                path.shares.retain(|known| known != id);
            };
            self.store.sharing().edit(&mut transaction, path, remove).await?;
            if !is_known {
                return Err(Error::with(
                    ErrorCode::NoSuchEntity,
                    "There is no such share. It may have been deleted.",
                ));
            }
            transaction.delete(file_keys::share(id));
            if self.store.identities().commit(transaction).await? {
                return Ok(());
            }
        }
        Err(Error::new(ErrorCode::SlowDown))
    }
}
