//! Share links: addresses that let people without an account read a file or folder, or upload into a folder.
//!
//! A visitor exchanges the token in the address for temporary credentials of the owner ([`visitor`]), which a session policy
//! limits ([`policy`]). Then the visitor sends the same requests as everyone else.
//!
//! Invariants:
//! - A link never gives more than its owner has when it is used. It ends when the owner is deleted or cannot sign in any more,
//!   with the password or access key that has created it, with the shares that have allowed it, and with its bucket.
//! - Only the owner and the token's digest lead to a link. The token itself is encrypted.
//! - Credentials that are limited by a policy of their own manage no links, because the links would not have these limits.

mod binding;
mod origin;
mod password;
mod policy;
mod uploads;
mod visitor;

use crate::base::Lineage;
use crate::store::budget::BudgetLimits;
use crate::store::records::CredentialState;
use std::time::Duration;

use super::Error;
use super::IamService;
use super::RequestContext;
use super::context::ConditionKeys;
use super::context::IamContext;
use super::document::limit_exceeded;
use super::id;
use super::transaction::IamTransaction;
use crate::base::AccountId;
use crate::base::Principal;
use crate::base::Timestamp;
use crate::meta::keys::suspended::is_suspended;
use crate::meta::keys::suspended::shown;
use crate::s3::error_code::ErrorCode;
use crate::store::Expect;
use crate::store::Transaction;
use crate::store::identity_keys;
use crate::store::records::Empty;
use crate::store::records::Role;
use crate::store::records::ShareLink;
use crate::store::records::ShareLinkOwner;
use crate::store::records::ShareLinkUse;
use crate::store::records::SharedAccess;
use crate::store::records::User;

pub(super) use uploads::DeletedLinks;

pub(crate) use origin::PublishingRight;
pub(crate) use origin::UsableShares;
pub(super) use password::PasswordChecks;
pub(super) use policy::literal;
pub(super) use policy::visitor_policy;
pub(crate) use uploads::link_header;
pub use visitor::VISITOR_KEY;
pub(crate) use visitor::counted_at;
pub use visitor::is_visitor;
pub use visitor::link_ended;

/// Links that one person can have.
const LINKS_MAX: usize = 1000;

/// Limits of the calls that create links: one at a time for each owner.
pub(super) const CREATIONS: BudgetLimits = BudgetLimits {
    total: 1024,
    share: 1,
    requests: 256,
    wait: Duration::from_secs(10),
    refusal: "A user creates one share link at a time, and too many are waiting. Try again.",
};

/// Links in one page of the list of all links.
const PAGE: usize = 1000;

/// File or folder that a link leads to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SharedResource {
    /// Name of the bucket.
    pub bucket: String,
    /// Key of a file, or prefix of a folder: empty or with a slash at its end.
    pub key: String,
    /// Permission that the link gives.
    pub access: SharedAccess,
}

/// Properties of a link that its owner can change.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ShareLinkSettings {
    /// Time from which the link cannot be used.
    pub expires: Option<Timestamp>,
    /// Number of downloads after which the link has ended.
    pub downloads_max: Option<u64>,
    /// Hash of a new password; `Some(None)` removes the password, and `None` keeps it.
    pub password: Option<Option<String>>,
}

/// A link, as its owner or an administrator sees it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ShareLinkInfo {
    /// Id, which does not lead to the shared files.
    pub id: String,
    /// Token in the address. Only the owner gets it.
    pub token: Option<String>,
    /// The stored properties.
    pub link: ShareLink,
    /// Uses of the link.
    pub used: ShareLinkUse,
}

/// A page of links.
pub struct ShareLinkPage {
    /// The links, in no particular order.
    pub links: Vec<ShareLinkInfo>,
    /// Start of the next page.
    pub next: Option<String>,
}

/// The caller as owner of links.
struct Owner {
    account: AccountId,
    /// Unique id in row keys; empty for the root user.
    id: String,
    record: ShareLinkOwner,
}

impl Owner {
    fn new(context: &RequestContext<'_>) -> Result<Self, Error> {
        let caller = context.require_caller()?;
        let claims = || caller.session.as_ref().map(|session| session.claims.clone()).unwrap_or_default();
        let record = match &caller.principal {
            _ if !context.permissions.sessions.is_empty() => None,
            Principal::Root => Some(ShareLinkOwner::Root),
            Principal::User { name, id, .. } => {
                Some(ShareLinkOwner::User { name: name.clone(), id: id.clone() })
            }
            Principal::AssumedRole { name, id, session, .. } => Some(ShareLinkOwner::Role {
                name: name.clone(),
                id: id.clone(),
                session: session.clone(),
                tags: caller.tags.clone(),
                claims: claims(),
            }),
            Principal::FederatedUser { .. } => None,
        };
        let record = record.ok_or_else(|| {
            let message = "These credentials are limited by a policy of their own, so they cannot be used for share links.";
            Error::with(ErrorCode::AccessDenied, message)
        })?;
        let id = if caller.is_root() { String::new() } else { caller.user_id() };
        Ok(Self { account: caller.account, id, record })
    }

    /// Returns whether a link belongs to this owner. Ids in row keys do not tell apart names that differ in case.
    fn owns(&self, link: &ShareLink) -> bool {
        link.account == self.account && link.owner.id() == self.record.id()
    }
}

/// Creates a link for the caller. Whether the caller may share the file or folder has been checked.
pub async fn create(
    service: &IamService,
    context: &RequestContext<'_>,
    resource: SharedResource,
    settings: ShareLinkSettings,
) -> Result<ShareLinkInfo, Error> {
    let mut owner = Owner::new(context)?;
    let identities = service.store.identities();
    // Simultaneous calls of one owner would all pass the count.
    let _turn = service.link_changes.reserve(&context.budget_holder(), 1).await?;
    make_room(service, &owner).await?;
    if let ShareLinkOwner::Role { name, tags, .. } = &mut owner.record {
        // Tags of the role itself are read when the link is used.
        let role = identities.get::<Role>(&identity_keys::role(owner.account, name)).await?;
        tags.retain(|tag| role.as_ref().is_some_and(|role| !role.record.tags.contains(tag)));
    }
    let token = id::link_token(service.entropy.as_ref());
    let id = id::of_secret(&token);
    let SharedResource { bucket, key, access } = resource;
    if access == SharedAccess::Read {
        service.refuse_during_restore(&bucket, &key).await?;
    }
    let link = ShareLink {
        token: service.root.master_key.seal(token.as_bytes(), &purpose(&id), service.entropy.as_ref()),
        account: owner.account,
        owner: owner.record,
        bucket,
        key,
        access,
        created: service.clock.now(),
        expires: settings.expires,
        password: settings.password.flatten(),
        downloads_max: settings.downloads_max,
    };
    let state = CredentialState {
        lineage: lineage(service, context, &link, None).await?,
        ..CredentialState::default()
    };
    // The file and its other links can change at the same moment.
    for _ in 0..super::share::ATTEMPTS_MAX {
        let mut transaction = Transaction::new();
        transaction.expect(Expect::Absent(identity_keys::share_link(&id)));
        transaction.put(identity_keys::share_link(&id), &link);
        transaction.put_empty(identity_keys::share_link_of(owner.account, &owner.id, &id));
        transaction.put(identity_keys::share_link_state(&id), &state);
        if !service.bind_link(&mut transaction, &id, &link).await? && !link.is_folder() {
            return Err(Error::new(ErrorCode::NoSuchKey));
        }
        if identities.commit(transaction).await? {
            context.entry("holdall:CreateShareLink", &link.arn(&id)).changed();
            return Ok(ShareLinkInfo { id, token: Some(token), link, used: ShareLinkUse::default() });
        }
    }
    Err(Error::new(ErrorCode::SlowDown))
}

/// Checks that an owner can have one more link. Its suspended links end if they take the room.
async fn make_room(service: &IamService, owner: &Owner) -> Result<(), Error> {
    let ids = service.indexed_ids(identity_keys::share_links_of(owner.account, &owner.id), LINKS_MAX).await?;
    if ids.len() < LINKS_MAX {
        return Ok(());
    }
    let (mut transaction, mut is_full) = (Transaction::new(), true);
    for id in ids {
        if let Some(info) = service.share_link(&id).await?.filter(|info| is_suspended(&info.link.key)) {
            info.link.rows(&id).into_iter().for_each(|row| transaction.delete(row));
            is_full = false;
        }
    }
    if is_full {
        return Err(limit_exceeded("ShareLinksPerUser", LINKS_MAX));
    }
    Ok(service.store.identities().commit(transaction).await.map(drop)?)
}

/// Returns the lineage of a link that the caller creates or renews. It keeps the credentials of a `former` lineage.
async fn lineage(
    service: &IamService,
    context: &RequestContext<'_>,
    link: &ShareLink,
    former: Option<Lineage>,
) -> Result<Lineage, Error> {
    let bucket = service.bucket_source(&link.bucket).await?;
    let new = || bucket.into_iter().fold(service.lineage_of(context).lasting(), Lineage::with);
    let right =
        Box::pin(service.publishing_right(context.require_caller()?, link, UsableShares::All)).await?;
    Ok(right.record_in(former.unwrap_or_else(new)))
}

/// Returns a link of the caller.
pub async fn own(service: &IamService, context: &RequestContext<'_>, id: &str) -> Result<ShareLink, Error> {
    let owner = Owner::new(context)?;
    let link = service.record(&identity_keys::share_link(id)).await?;
    link.filter(|link| owner.owns(link)).ok_or_else(no_such_link)
}

/// Returns the links of the caller, without the suspended ones.
pub async fn list_own(
    service: &IamService,
    context: &RequestContext<'_>,
) -> Result<Vec<ShareLinkInfo>, Error> {
    let owner = Owner::new(context)?;
    let mine = identity_keys::share_links_of(owner.account, &owner.id);
    let mut links = Vec::new();
    for id in service.indexed_ids(mine, LINKS_MAX).await? {
        let info = service.share_link(&id).await?;
        if let Some(mut info) = info.filter(|info| owner.owns(&info.link) && !is_suspended(&info.link.key)) {
            info.token = Some(service.open_token(&info)?);
            links.push(info);
        }
    }
    Ok(links)
}

/// Returns a page of the links of all people in the account, for administrators. `after` is where the previous page ended.
pub async fn list_all(call: &IamContext<'_>, after: Option<&str>) -> Result<ShareLinkPage, Error> {
    call.authorize("*", &[], &ConditionKeys::default())?;
    let after = after.and_then(|text| text.rsplit_once('/'));
    let after = after.map(|(owner, id)| identity_keys::share_link_of(call.account, owner, id));
    let prefix = identity_keys::all_share_links_of(call.account);
    let rows = call.service.store.identities().scan::<Empty>(prefix, after, PAGE).await?;
    let mut links = Vec::with_capacity(rows.len());
    let mut last = None;
    for (key, _) in &rows {
        if let [owner, id] = identity_keys::names(key)[..] {
            links.extend(call.service.share_link(id).await?.map(|mut info| {
                info.link.key = shown(&info.link.key).to_owned();
                info
            }));
            last = Some(format!("{owner}/{id}"));
        }
    }
    Ok(ShareLinkPage { links, next: last.filter(|_| rows.len() == PAGE) })
}

/// Changes a link of the caller. A link that has ended with one of its sources derives from the caller afterwards.
pub async fn change(
    service: &IamService,
    context: &RequestContext<'_>,
    id: &str,
    settings: ShareLinkSettings,
) -> Result<(), Error> {
    update(service, context, id, settings, false).await
}

/// The same. If `is_superseded`, the link is also tied to the shares that allow it now.
pub(crate) async fn update(
    service: &IamService,
    context: &RequestContext<'_>,
    id: &str,
    settings: ShareLinkSettings,
    is_superseded: bool,
) -> Result<(), Error> {
    let owner = Owner::new(context)?;
    let key = identity_keys::share_link(id);
    let row = service.store.identities().get::<ShareLink>(&key).await?;
    let row = row.filter(|row| owner.owns(&row.record)).ok_or_else(no_such_link)?;
    let mut link = row.record;
    (link.expires, link.downloads_max) = (settings.expires, settings.downloads_max);
    let mut state = service.credential_state(&identity_keys::share_link_state(id)).await?;
    let former = service.check_lineage(&state.lineage).await?.map(|_| state.lineage.clone());
    if former.is_none() || is_superseded {
        state.lineage = lineage(service, context, &link, former).await?;
    }
    if let Some(password) = settings.password {
        state.changed = password.as_ref().map(|_| service.clock.now()).or(state.changed);
        link.password = password;
    }
    let mut transaction = Transaction::new();
    transaction.put(identity_keys::share_link_state(id), &state);
    transaction.expect(Expect::Revision(key.clone(), row.revision));
    transaction.put(key, &link);
    if !service.store.identities().commit(transaction).await? {
        return Err(Error::new(ErrorCode::SlowDown));
    }
    context.entry("holdall:ChangeShareLink", &link.arn(id)).changed();
    Ok(())
}

/// Deletes a link. Only its owner, and the owner of the home that it leads into, may do this without a permission.
pub async fn revoke(call: &IamContext<'_>, id: &str) -> Result<(), Error> {
    let found = call.service.share_link(id).await?.filter(|info| info.link.account == call.account);
    let homes = super::home::owned(call.service, call.caller).await?;
    let is_of_recipient =
        |link: &ShareLink| homes.contains(&link.bucket) && matches!(link.owner, ShareLinkOwner::User { .. });
    let decides = |link: &ShareLink| {
        Owner::new(call.context).is_ok_and(|owner| owner.owns(link) || is_of_recipient(link))
    };
    let is_own = found.as_ref().is_some_and(|info| decides(&info.link));
    if !is_own {
        let arn = format!("arn:aws:iam::{}:share-link/{id}", call.account);
        call.authorize(&arn, &[], &ConditionKeys::default())?;
    }
    let info = found.ok_or_else(no_such_link)?;
    let mut transaction = Transaction::new();
    info.link.rows(id).into_iter().for_each(|row| transaction.delete(row));
    call.service.store.identities().commit(transaction).await?;
    call.context.entry(call.action, &info.link.arn(id)).changed();
    call.service.unbind_link(id, &info.link).await?;
    DeletedLinks::default().with(&info.link).abort_uploads(call.service).await
}

/// Deletes the links of a user, or only those into one bucket.
pub(super) async fn delete_all(
    transaction: &mut IamTransaction<'_>,
    user: &User,
    bucket: Option<&str>,
) -> Result<DeletedLinks, Error> {
    let mut deleted = DeletedLinks::default();
    for id in ids(transaction, user).await? {
        // A damaged row must not keep its user from being deleted or revoked.
        if let Ok(Some(link)) =
            transaction.call.service.record::<ShareLink>(&identity_keys::share_link(&id)).await
        {
            if bucket.is_some_and(|bucket| bucket != link.bucket) {
                continue;
            }
            deleted = deleted.with(&link);
        }
        transaction.delete(identity_keys::share_link(&id));
        transaction.delete(identity_keys::share_link_use(&id));
        transaction.delete(identity_keys::share_link_state(&id));
        transaction.delete(identity_keys::share_link_of(transaction.call.account, &user.id, &id));
    }
    Ok(deleted)
}

/// Writes the new name of a user into its links.
pub(super) async fn rename(transaction: &mut IamTransaction<'_>, user: &User) -> Result<(), Error> {
    for id in ids(transaction, user).await? {
        let key = identity_keys::share_link(&id);
        if let Some(mut link) = transaction.read::<ShareLink>(key.clone()).await? {
            link.owner = ShareLinkOwner::User { name: user.name.clone(), id: user.id.clone() };
            transaction.put_row(key, &link);
        }
    }
    Ok(())
}

async fn ids(transaction: &IamTransaction<'_>, user: &User) -> Result<Vec<String>, Error> {
    let prefix = identity_keys::share_links_of(transaction.call.account, &user.id);
    transaction.call.service.indexed_ids(prefix, LINKS_MAX).await
}

impl IamService {
    /// Returns a link without its token.
    pub(crate) async fn share_link(&self, id: &str) -> Result<Option<ShareLinkInfo>, Error> {
        let Some(link) = self.record(&identity_keys::share_link(id)).await? else { return Ok(None) };
        let used = self.record(&identity_keys::share_link_use(id)).await?.unwrap_or_default();
        Ok(Some(ShareLinkInfo { id: id.to_owned(), token: None, link, used }))
    }

    /// Returns whether a link has ended with the credentials that have created it, its shares or its bucket, or is suspended.
    #[doc(hidden)]
    pub async fn is_link_revoked(&self, id: &str) -> Result<bool, Error> {
        let link = self.record::<ShareLink>(&identity_keys::share_link(id)).await?;
        Ok(link.is_some_and(|link| is_suspended(&link.key))
            || self.has_ended(&identity_keys::share_link_state(id)).await?)
    }

    /// Returns the lineage of a link.
    pub(crate) async fn link_lineage(&self, id: &str) -> Result<Lineage, Error> {
        Ok(self.credential_state(&identity_keys::share_link_state(id)).await?.lineage)
    }

    fn open_token(&self, info: &ShareLinkInfo) -> Result<String, Error> {
        let opened = self.root.master_key.open(&info.link.token, &purpose(&info.id)).ok();
        opened.and_then(|token| String::from_utf8(token.to_vec()).ok()).ok_or_else(|| {
            tracing::error!(id = info.id, "the token of a share link cannot be decrypted");
            Error::new(ErrorCode::InternalError)
        })
    }
}

/// Returns the purpose for which a token is sealed.
fn purpose(id: &str) -> String {
    format!("share-link/{id}")
}

fn no_such_link() -> Error {
    Error::with(ErrorCode::NoSuchEntity, "There is no such link. It may have been deleted.")
}
