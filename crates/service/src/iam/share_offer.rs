//! Offers: shares from strangers that wait for the consent of their recipient. Also the senders whom a user has blocked.
//!
//! An offer is the row of a share under another prefix. Its file lists it like a share, so it follows a rename and a
//! deletion. Loading the recipient never reads this prefix, so an offer gives no access and slows no request down.
//! Clients know an offer by the id that it will have as a share.

use serde::Serialize;

use super::Error;
use super::IamContext;
use super::IamService;
use super::Name;
use super::document::limit_exceeded;
use super::entity::Entity as _;
use super::people::own_user;
use super::people::profile;
use super::share::ATTEMPTS_MAX;
use super::share::no_such_share;
use super::share::require_room;
use super::transaction::no_such;
use crate::base::AccountId;
use crate::base::Timestamp;
use crate::s3::error_code::ErrorCode;
use crate::store::Transaction;
use crate::store::file_keys;
use crate::store::identity_keys;
use crate::store::records::FileShare;
use crate::store::records::SharedPath;
use crate::store::records::User;
use crate::store::records::UserProfile;

/// Action of these calls in policies and in the audit log. It needs no Allow.
pub const ACTION: &str = "holdall:ReceiveShares";

/// Text before the unique id of the recipient in the row of an offer. No unique id begins with it.
const MARK: &str = "offer-";

/// Offers of one sender to one user. After the first is accepted, the sender needs no more.
const OF_SENDER_MAX: usize = 10;

/// Offers to one user. One page shows them all.
const OFFERS_MAX: usize = 500;

/// Senders that one user can block. They are in the row of the profile.
const BLOCKED_MAX: usize = 200;

/// The offers to a user, and the user's choices.
#[derive(Serialize)]
pub struct ShareInbox {
    asks_first: bool,
    offers: Vec<ShareOffer>,
    blocked: Vec<BlockedSender>,
}

#[derive(Serialize)]
struct ShareOffer {
    id: String,
    bucket: String,
    key: String,
    may_change: bool,
    owner: String,
    owner_name: Option<String>,
}

#[derive(Serialize)]
struct BlockedSender {
    id: String,
    name: String,
}

/// Returns the text that stands for a recipient in the rows of its offers.
pub(super) fn inbox_of(recipient: &str) -> String {
    format!("{MARK}{recipient}")
}

/// Returns the id of the row that a share has while it is an offer.
pub(super) fn offer_id(id: &str) -> String {
    id.replacen('/', &format!("/{MARK}"), 1)
}

/// Returns the id by which clients know the share or offer in a row.
pub(crate) fn public_id(id: &str) -> String {
    match id.split_once('/').and_then(|(account, rest)| Some((account, rest.strip_prefix(MARK)?))) {
        Some((account, rest)) => format!("{account}/{rest}"),
        None => id.to_owned(),
    }
}

/// Refuses an offer that its recipient has no room for.
pub(super) fn require_inbox_room(offers: &[(String, FileShare)], new: &FileShare) -> Result<(), Error> {
    if offers.iter().filter(|(_, offer)| offer.owner_id() == new.owner_id()).count() >= OF_SENDER_MAX {
        return Err(limit_exceeded("OffersPerSender", OF_SENDER_MAX));
    }
    if offers.len() >= OFFERS_MAX { Err(limit_exceeded("OffersPerRecipient", OFFERS_MAX)) } else { Ok(()) }
}

impl IamService {
    /// Returns whether a new share must wait for its recipient, who has the shares `known`. Refuses a blocked sender. The
    /// transaction fails if the recipient makes another choice before its commit.
    pub(super) async fn needs_consent(
        &self,
        transaction: &mut Transaction,
        account: AccountId,
        share: &FileShare,
        known: &[(String, FileShare)],
    ) -> Result<bool, Error> {
        let Some((sender, _)) = share.owner.as_ref().filter(|_| !share.is_group) else { return Ok(false) };
        let row = identity_keys::profile(account, &share.recipient);
        let stored = self.store.identities().get::<UserProfile>(&row).await?;
        transaction.expect_unchanged(row, stored.as_ref().map(|stored| stored.revision));
        let profile = stored.map(|stored| stored.record).unwrap_or_default();
        if profile.blocks(share) {
            return Err(Error::with(ErrorCode::AccessDenied, "This user does not accept shares from you."));
        }
        if !profile.asks_first || known.iter().any(|(_, other)| other.owner_id() == share.owner_id()) {
            return Ok(false);
        }
        let groups = self.enabled_groups(account, sender).await?;
        let others = self.enabled_groups(account, &share.recipient).await?;
        Ok(!groups.iter().any(|group| others.iter().any(|other| other.id == group.id)))
    }
}

/// Returns name and unique id of the caller, if it may decide about the shares that it receives.
pub(super) fn authorize<'a>(call: &IamContext<'a>) -> Result<(&'a str, &'a str), Error> {
    // Credentials with a policy of their own must not put files on the computers of their user.
    let is_unlimited = call.context.permissions.sessions.is_empty();
    if !is_unlimited || !call.allows_unless_denied(&call.caller.arn, &call.caller.tags) {
        return Err(call.deny(call.action, &call.caller.arn));
    }
    own_user(call)
}

/// Returns the offers to the caller, and the caller's choices.
pub async fn inbox(call: &IamContext<'_>) -> Result<ShareInbox, Error> {
    let ((name, user_id), service) = (authorize(call)?, call.service);
    let (profile, mut offers) = (service.profile(call.account, name).await?, Vec::new());
    // Offers that would give no access at present are listed too, because they take up room until they are declined.
    for (id, share) in service.share_rows(call.account, &inbox_of(user_id)).await? {
        if !service.is_orphan(call.account, &share).await?
            && let FileShare { bucket, key, may_change, owner: Some((owner, _)), .. } = share
        {
            let owner_name = service.profile(call.account, &owner).await?.display_name;
            offers.push(ShareOffer { id: public_id(&id), bucket, key, may_change, owner, owner_name });
        }
    }
    let blocked = profile.blocked.into_iter().map(|(name, id)| BlockedSender { id, name }).collect();
    Ok(ShareInbox { asks_first: profile.asks_first, offers, blocked })
}

/// Chooses whether new shares from strangers wait for the caller.
pub async fn set_asks_first(call: &IamContext<'_>, asks_first: bool) -> Result<(), Error> {
    authorize(call)?;
    profile::edit_own(call, async |_, profile| {
        profile.asks_first = asks_first;
        Ok(())
    })
    .await
}

/// Turns an offer to the caller into a share. A repeated call succeeds.
pub async fn accept(call: &IamContext<'_>, id: &str) -> Result<(), Error> {
    let ((_, user_id), service, offered) = (authorize(call)?, call.service, offer_id(id));
    let (store, row) = (&service.store, file_keys::share(&offered));
    for _ in 0..ATTEMPTS_MAX {
        let epoch = store.read_epoch();
        let offers = service.share_rows(call.account, &inbox_of(user_id)).await?;
        let known = service.drop_orphans(call.account, user_id).await?;
        if offers.iter().all(|(other, _)| *other != offered) {
            store.confirm_unchanged(epoch, None).await?;
            return if known.iter().any(|(other, _)| other == id) { Ok(()) } else { Err(no_such_share()) };
        }
        let Some(offer) = store.identities().get::<FileShare>(&row).await? else { continue };
        let (share, mut transaction, mut is_listed) = (offer.record, Transaction::new(), false);
        service.make_room((call.account, user_id), |known| require_room(known, &share)).await?;
        let bucket = store.buckets().get_by_name(&share.bucket).await?.ok_or_else(no_such_share)?;
        let rename = |path: &mut SharedPath| {
            is_listed = path.shares.contains(&offered);
            let ids = path.shares.iter_mut().chain(path.moves.iter_mut().map(|last| &mut last.id));
            ids.filter(|other| **other == offered).for_each(|other| id.clone_into(other));
        };
        store.sharing().edit(&mut transaction, (bucket.record.id, &share.key), rename).await?;
        transaction.expect_unchanged(row.clone(), Some(offer.revision));
        transaction.delete(row.clone());
        // A share that its file does not list could not be revoked.
        if is_listed {
            transaction
                .put(file_keys::share(id), &FileShare { announced: Timestamp::default(), ..share.clone() });
        }
        if store.identities().commit(transaction).await? && is_listed {
            let resource = format!("arn:aws:s3:::{}/{} {id}", share.bucket, share.key);
            call.context.entry(call.action, &resource).changed();
            return Ok(());
        }
    }
    Err(Error::new(ErrorCode::SlowDown))
}

/// Blocks a sender, and then ends its offers and shares to the caller. After an interruption, the remaining shares are hidden, and a
/// repeated call ends them.
pub async fn block(call: &IamContext<'_>, sender: &Name) -> Result<(), Error> {
    let ((_, user_id), service) = (authorize(call)?, call.service);
    let found = service.entity::<User>(call.account, sender).await?;
    let sender = found.ok_or_else(|| no_such(User::KIND, sender))?;
    if sender.id == user_id {
        return Err(Error::with(ErrorCode::InvalidRequest, "You cannot block yourself."));
    }
    profile::edit_own(call, async |_, profile| {
        profile.blocked.retain(|(_, id)| *id != sender.id);
        if profile.blocked.len() >= BLOCKED_MAX {
            return Err(limit_exceeded("BlockedSendersPerUser", BLOCKED_MAX));
        }
        profile.blocked.push((sender.name.clone(), sender.id.clone()));
        Ok(())
    })
    .await?;
    for recipient in [&inbox_of(user_id), user_id] {
        for (id, share) in service.all_share_rows(call.account, recipient).await? {
            if share.owner_id() == Some(&sender.id)
                && let Some(bucket) = service.store.buckets().get_by_name(&share.bucket).await?
            {
                match service.delete_share((bucket.record.id, &share.key), &id).await {
                    Err(error) if error.code == ErrorCode::NoSuchEntity => {}
                    result => result?,
                }
            }
        }
    }
    Ok(())
}

/// Lets the sender with this unique id share with the caller again.
pub async fn unblock(call: &IamContext<'_>, sender_id: &str) -> Result<(), Error> {
    authorize(call)?;
    profile::edit_own(call, async |_, profile| {
        profile.blocked.retain(|(_, id)| id != sender_id);
        Ok(())
    })
    .await
}
