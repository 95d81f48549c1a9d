//! Writes and deletes [shares](super::share), together with the list of them that each file and folder has.

use super::Error;
use super::IamService;
use super::document::limit_exceeded;
use super::id;
use super::name::Name;
use super::share::ATTEMPTS_MAX;
use super::share::no_such_share;
use super::share::require_room;
use super::share_offer;
use super::transaction::no_such;
use crate::base::AccountId;
use crate::base::BucketId;
use crate::base::Caller;
use crate::meta::keys::suspended::shown;
use crate::recovery::Recovery as _;
use crate::s3::error_code::ErrorCode;
use crate::store::Transaction;
use crate::store::file_keys;
use crate::store::records::Empty;
use crate::store::records::FileShare;
use crate::store::records::Group;
use crate::store::sharing::BINDINGS_MAX;

impl IamService {
    /// Returns the id of the row for a share: that of the share or offer which it changes, or a new one. Returns `None` if that
    /// row has just been deleted.
    async fn choose_row(
        &self,
        transaction: &mut Transaction,
        (account, recipient): (AccountId, &str),
        share: &mut FileShare,
    ) -> Result<Option<String>, Error> {
        // In this order, an offer that is accepted meanwhile is in at least one of the lists.
        let offers = self.drop_orphans(account, &share_offer::inbox_of(recipient)).await?;
        let known = self.drop_orphans(account, recipient).await?;
        let needs_consent = self.needs_consent(transaction, account, share, &known).await?;
        let mut same = Vec::from_iter(known.iter().chain(&offers));
        same.retain(|(_, old)| old.bucket == share.bucket && old.key == share.key);
        // A ban on links in any of them stays.
        same.sort_by_key(|(_, old)| old.may_publish != Some(false));
        if let Some(((id, old), others)) = same.split_first() {
            let row = file_keys::share(id);
            let Some(stored) = self.store.identities().get::<Empty>(&row).await? else { return Ok(None) };
            transaction.expect_unchanged(row, Some(stored.revision));
            share.may_publish =
                share.may_publish.or(old.may_publish.filter(|_| old.may_change == share.may_change));
            share.announced = old.announced;
            for (other, _) in others {
                self.copy_rights(transaction, share, other).await?;
            }
            if self.check_lineage(&old.lineage).await?.is_some() {
                share.created = old.created;
                return Ok(Some(id.clone()));
            }
            // The share has ended with its access key. With its id, the new one would revive the links that it has allowed.
            transaction.delete(file_keys::share(id));
            let place = id.rsplit_once('/').map_or("", |(place, _)| place);
            return Ok(Some(format!("{place}/{}", id::unique("", self.entropy.as_ref()))));
        }
        if !share.is_membership() {
            self.refuse_during_restore(&share.bucket, &share.key).await?;
        }
        let id = format!("{account}/{recipient}/{}", id::unique("", self.entropy.as_ref()));
        if needs_consent {
            let inbox = share_offer::inbox_of(recipient);
            self.make_room((account, &inbox), |offers| share_offer::require_inbox_room(offers, share))
                .await?;
            return Ok(Some(share_offer::offer_id(&id)));
        }
        self.make_room((account, recipient), |known| require_room(known, share)).await.map(|()| Some(id))
    }

    /// Gives the rights of a share to another one of its file and recipient. A rename over a shared file leaves the shares of both.
    async fn copy_rights(
        &self,
        transaction: &mut Transaction,
        share: &FileShare,
        id: &str,
    ) -> Result<(), Error> {
        let (row, &FileShare { may_change, may_publish, .. }) = (file_keys::share(id), share);
        if let Some(stored) = self.store.identities().get::<FileShare>(&row).await? {
            transaction.expect_unchanged(row.clone(), Some(stored.revision));
            transaction.put(row, &FileShare { may_change, may_publish, ..stored.record });
        }
        Ok(())
    }

    /// Refuses a new link or share whose maker cannot see yet what it will show.
    pub(super) async fn refuse_during_restore(&self, bucket: &str, key: &str) -> Result<(), Error> {
        match self.store.restores().is_restoring(bucket, key).await? {
            true => Err(Error::with(
                ErrorCode::InvalidRequest,
                "Earlier files are being restored here. Share it when the restore has finished.",
            )),
            false => Ok(()),
        }
    }

    /// Writes a share that has been authorized, or changes the one that its recipient has. Returns its id.
    pub(crate) async fn put_share(
        &self,
        caller: &Caller,
        bucket: BucketId,
        mut share: FileShare,
        user_id: Option<&str>,
    ) -> Result<String, Error> {
        let (account, now) = (caller.account, share.announced);
        let kind = if share.is_group { "group" } else { "user" };
        Name::existing(&share.recipient, Name::LONG)
            .filter(|_| user_id.is_none_or(|id| Name::existing(id, Name::LONG).is_some()))
            .ok_or_else(|| Error::with(ErrorCode::NoSuchEntity, format!("No {kind} has such a name.")))?;
        let found = match share.is_group {
            true => {
                self.entity::<Group>(account, &share.recipient).await?.map(|group| (group.id, group.name))
            }
            false => {
                self.find_recipient(caller, &share.recipient, user_id).await?.map(|user| (user.id, user.name))
            }
        };
        let recipient;
        (recipient, share.recipient) = found.ok_or_else(|| no_such(kind, &share.recipient))?;
        if share.owner.as_ref().is_some_and(|(_, owner)| *owner == recipient) {
            return Err(Error::with(
                ErrorCode::InvalidRequest,
                "The file or folder belongs to this user already.",
            ));
        }
        for _ in 0..ATTEMPTS_MAX {
            let (mut transaction, sharing) = (Transaction::new(), self.store.sharing());
            let Some(id) = self.choose_row(&mut transaction, (account, &recipient), &mut share).await? else {
                continue;
            };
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
                // Offers cause no mail, and neither does a change of rights.
                if share.announced == now
                    && share_offer::public_id(&id) == id
                    && let Err(error) = Box::pin(self.announce_share(caller, &recipient, &share)).await
                {
                    tracing::warn!(%error, id, "a share was not announced by mail");
                }
                return Ok(share_offer::public_id(&id));
            }
        }
        Err(Error::new(ErrorCode::SlowDown))
    }

    /// Ends the access of a recipient to a file or folder: deletes this share, and all other shares and offers that a rename over the
    /// file has brought to that recipient. A recipient who declines an offer keeps its shares. The deletion has been authorized.
    pub(crate) async fn revoke_share(
        &self,
        place: (BucketId, &str),
        id: &str,
        is_recipient: bool,
    ) -> Result<(), Error> {
        let recipient = |id: &str| id.rsplit_once('/').map(|(recipient, _)| recipient.to_owned());
        let is_duplicate = |named: &str, other: &str| {
            let accepted = if is_recipient { named.to_owned() } else { share_offer::public_id(named) };
            [&accepted, &share_offer::offer_id(&share_offer::public_id(named))]
                .into_iter()
                .any(|id| recipient(id) == recipient(other))
        };
        self.delete_shares(place, id, is_duplicate).await
    }

    /// Deletes one share or offer of this file or folder, also while it is suspended. The deletion has been authorized.
    pub(super) async fn delete_share(&self, place: (BucketId, &str), id: &str) -> Result<(), Error> {
        self.delete_shares(place, id, |named, other| named == other).await
    }

    /// Deletes those shares and offers of a file or folder that `selects` accepts. It gets the id of the row of the named one, and that of each.
    async fn delete_shares(
        &self,
        (bucket, key): (BucketId, &str),
        id: &str,
        selects: impl Fn(&str, &str) -> bool,
    ) -> Result<(), Error> {
        let id = share_offer::public_id(id);
        // In this order, an offer that is accepted meanwhile is found.
        let ids = [share_offer::offer_id(&id), id];
        for _ in 0..ATTEMPTS_MAX {
            let (mut transaction, mut listed_at, mut exists) = (Transaction::new(), key.to_owned(), false);
            for id in &ids {
                let share = self.record::<FileShare>(&file_keys::share(id)).await?;
                exists |= share.is_some();
                listed_at = share.filter(|it| shown(&it.key) == shown(key)).map_or(listed_at, |it| it.key);
            }
            let mut deleted = Vec::new();
            let remove = |path: &mut crate::store::records::SharedPath| {
                if let Some(named) = ids.iter().find(|id| path.shares.contains(id)) {
                    deleted.extend(path.shares.extract_if(.., |other| selects(named, other)));
                }
            };
            self.store.sharing().edit(&mut transaction, (bucket, &listed_at), remove).await?;
            // The list can name a share that another one has replaced.
            if deleted.is_empty() || !exists {
                return Err(no_such_share());
            }
            deleted.iter().for_each(|id| transaction.delete(file_keys::share(id)));
            if self.store.identities().commit(transaction).await? {
                return Ok(());
            }
        }
        Err(Error::new(ErrorCode::SlowDown))
    }
}
