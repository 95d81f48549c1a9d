//! Hands the files of one user over to another, the heir.
//!
//! The home changes its owner as a whole bucket. No object is written, so its versions, its bin and the paths of its recipients
//! stay. The heir owns it through a share of the whole bucket with itself ([`FileShare::is_ownership`]). For each home:
//!
//! 1. The heir becomes a second owner. From now on, a handover to a third user is refused.
//! 2. The shares get the heir as their owner, one by one. Each gives access before and after its commit.
//! 3. The former owner loses the home, and its links into it.
//!
//! A start does nothing about an interruption. The home belongs to both users until the call is repeated.

use super::Error;
use super::IamContext;
use super::IamService;
use super::Name;
use super::compromise;
use super::document::limit_exceeded;
use super::entity::Entity as _;
use super::home;
use super::login;
use super::share::ATTEMPTS_MAX;
use super::share_link;
use super::transaction::IamTransaction;
use super::transaction::no_such;
use crate::base::AccountId;
use crate::base::BucketId;
use crate::base::Lineage;
use crate::base::Timestamp;
use crate::s3::error_code::ErrorCode;
use crate::store::Transaction;
use crate::store::UpdateError;
use crate::store::file_keys;
use crate::store::identity_keys;
use crate::store::records::Bucket;
use crate::store::records::BucketFiles;
use crate::store::records::Compromise;
use crate::store::records::FileShare;
use crate::store::records::Login;
use crate::store::records::SharedPath;
use crate::store::records::User;
use crate::sys::failpoint::failpoint;

/// The action in the audit log.
pub const ACTION: &str = "holdall:HandOverFiles";

/// Homes that one user can own. Each is a statement in the policies of the user.
const HOMES_MAX: usize = 100;

/// Returns the id of the share through which a user owns a home. Without a bucket, it is the prefix of all such ids.
pub(super) fn ownership_id(account: AccountId, user_id: &str, bucket: &str) -> String {
    format!("{account}/{user_id}/owner-{bucket}")
}

impl IamService {
    /// Returns whether a home was ever handed over.
    pub(crate) async fn is_handed_over(&self, account: AccountId, home: &str) -> Result<bool, Error> {
        Ok(self.record::<Compromise>(&identity_keys::handed_over_home(account, home)).await?.is_some())
    }

    /// Refuses a bucket unless it is a home of this account that no user was given. This reads the logins of all its users.
    async fn require_orphaned_home(&self, account: AccountId, bucket: &Bucket) -> Result<(), Error> {
        let (name, files) =
            (&bucket.name, bucket.shared::<BucketFiles>().map_err(crate::store::Error::from)?);
        if !files.is_some_and(|files| files.is_net_disk && files.team.is_none())
            || self.canonical_id(account).await?.is_none_or(|id| *id != bucket.owner)
        {
            return Err(Error::with(
                ErrorCode::NoSuchEntity,
                format!("{name} is neither a user nor a home of this account."),
            ));
        }
        let mut has_user = false;
        let visit = |_: &_, login: Login| has_user |= login.home.is_some_and(|home| home.bucket == *name);
        self.for_each_row(identity_keys::logins(account), visit).await?;
        let message = format!("{name} is the home of a user who still exists. Name that user.");
        if has_user { Err(Error::with(ErrorCode::InvalidInput, message)) } else { Ok(()) }
    }

    /// Returns the buckets of the home of a user, and of the homes that were handed over to it.
    pub(super) async fn owned_homes(&self, account: AccountId, user_id: &str) -> Result<Vec<String>, Error> {
        let login = self.record::<Login>(&identity_keys::login(account, user_id)).await?;
        let mut homes = Vec::from_iter(login.and_then(|login| login.home).map(|home| home.bucket));
        let prefix = file_keys::share(&ownership_id(account, user_id, ""));
        self.for_each_row(prefix, |_, share: FileShare| homes.push(share.bucket)).await?;
        homes.sort();
        homes.dedup();
        Ok(homes)
    }
}

/// Gives the heir all homes that a user owns. Returns their buckets. `from` can also be the bucket of a home without an owner:
/// that user was deleted, or the bucket was deleted and restored after a handover.
pub async fn hand_over(call: &IamContext<'_>, from: &Name, to: &Name) -> Result<Vec<String>, Error> {
    let (service, mut handed) = (call.service, Vec::new());
    let (heir, login) = login::find(&mut call.begin(), to).await?;
    if login.home.is_none() || service.load_user_by_name(call.account, to).await?.is_none() {
        let message = format!("The user {to} must be enabled and have a home to take over files.");
        return Err(Error::with(ErrorCode::InvalidInput, message));
    }
    let is_handed_over = service.is_handed_over(call.account, from).await?;
    if is_handed_over || service.entity::<User>(call.account, from).await?.is_none() {
        let missing = || no_such(if is_handed_over { "bucket" } else { User::KIND }, from);
        let bucket = service.store.buckets().get_by_name(from).await?.ok_or_else(missing)?;
        service.require_orphaned_home(call.account, &bucket.record).await?;
        service.store.sharing().enable(&bucket).await.map_err(UpdateError::into_store_error)?;
        HomeTransfer { call, former: &heir, heir: &heir, name: from, bucket: bucket.record.id }
            .add_owner()
            .await?;
        if !is_handed_over {
            call.change(async |transaction| {
                transaction.find::<User>(to).await?;
                record_handover(transaction, from);
                Ok(())
            })
            .await?;
        }
        call.context.entry(ACTION, &format!("arn:aws:s3:::{from} {to}")).changed();
        return Ok(vec![from.to_string()]);
    }
    let former: User = call.begin().find(from).await?;
    if former.id == heir.id {
        return Err(Error::with(ErrorCode::InvalidInput, "The files belong to this user already."));
    }
    let mut deleted = Vec::new();
    for name in service.owned_homes(call.account, &former.id).await? {
        let Some(bucket) = service.store.buckets().get_by_name(&name).await? else {
            deleted.extend(service.store.trash().deleted_buckets(Some(&name)).await?.first().map(|_| name));
            continue;
        };
        service.store.sharing().enable(&bucket).await.map_err(UpdateError::into_store_error)?;
        let home = HomeTransfer { call, former: &former, heir: &heir, name: &name, bucket: bucket.record.id };
        home.add_owner().await?;
        failpoint!("handover::owner::after");
        home.pass_shares().await?;
        home.remove_owner(from, to).await?;
        failpoint!("handover::release::after");
        // The former owner could share and rename until now.
        home.pass_shares().await?;
        call.context.entry(ACTION, &format!("arn:aws:s3:::{name} {to}")).changed();
        handed.push(name);
    }
    if !deleted.is_empty() {
        let message = format!(
            "{} is deleted, and was not handed over. Bring it back with `holdall restore`, and repeat the command.",
            deleted.join(", ")
        );
        return Err(Error::with(ErrorCode::NoSuchEntity, message));
    }
    Ok(handed)
}

/// Keeps setup files from giving a home to its former owner again.
fn record_handover(transaction: &mut IamTransaction<'_>, home: &str) {
    let (account, now) = (transaction.call.account, transaction.call.service.clock.now());
    transaction.put_row(identity_keys::handed_over_home(account, home), &Compromise(now));
}

/// Keeps the files from before the handover of a home from giving secrets to a name. Its entry is refused, so they would work
/// without the limits of that entry.
pub(crate) async fn outdate_entry(call: &IamContext<'_>, name: &Name, home: &str) -> Result<(), Error> {
    call.change(async |transaction| {
        transaction.may_only_read = true;
        transaction.find::<User>(name).await?;
        let handover =
            transaction.read::<Compromise>(identity_keys::handed_over_home(call.account, home)).await?;
        let last =
            transaction.read::<Compromise>(identity_keys::compromised_user(call.account, name)).await?;
        if last.map(|last| last.0) <= handover.map(|handover| handover.0) {
            compromise::outdate_files(transaction, name).await?;
        }
        Ok(())
    })
    .await
}

/// The handover of one home.
struct HomeTransfer<'a> {
    call: &'a IamContext<'a>,
    former: &'a User,
    heir: &'a User,
    name: &'a str,
    bucket: BucketId,
}

impl HomeTransfer<'_> {
    fn new_owner(&self) -> (String, String) {
        (self.heir.name.clone(), self.heir.id.clone())
    }

    /// Does step 1.
    async fn add_owner(&self) -> Result<(), Error> {
        let (service, account) = (self.call.service, self.call.account);
        let owned = service.owned_homes(account, &self.heir.id).await?;
        if owned.iter().filter(|other| *other != self.name).count() >= HOMES_MAX {
            return Err(limit_exceeded("HomesPerUser", HOMES_MAX));
        }
        let id = ownership_id(account, &self.heir.id, self.name);
        let ownership = FileShare {
            bucket: self.name.to_owned(),
            key: String::new(),
            may_change: true,
            owner: Some(self.new_owner()),
            recipient: self.heir.name.clone(),
            is_group: false,
            may_publish: None,
            lineage: Lineage::default(),
            announced: Timestamp::default(),
            created: Timestamp::default(),
        };
        for _ in 0..ATTEMPTS_MAX {
            let (mut transaction, sharing) = (Transaction::new(), service.store.sharing());
            let add = |path: &mut SharedPath| {
                path.shares.retain(|known| *known != id);
                path.shares.push(id.clone());
            };
            sharing.expect_object(&mut transaction, self.bucket, "").await?;
            sharing.edit(&mut transaction, (self.bucket, ""), add).await?;
            let shares = service.shares_of(self.bucket, "").await?;
            let mut owners = shares.into_iter().filter_map(|(_, share)| share.owner);
            if let Some((other, _)) = owners.find(|(_, id)| *id != self.former.id && *id != self.heir.id) {
                let message =
                    format!("{other} owns {}. If that handover is unfinished, repeat it first.", self.name);
                return Err(Error::with(ErrorCode::EntityAlreadyExists, message));
            }
            transaction.put(file_keys::share(&id), &ownership);
            if service.store.identities().commit(transaction).await? {
                return Ok(());
            }
        }
        Err(Error::new(ErrorCode::SlowDown))
    }

    /// Does step 2.
    async fn pass_shares(&self) -> Result<(), Error> {
        let sharing = self.call.service.store.sharing();
        for key in sharing.all_keys(self.bucket, "").await?.iter().filter(|key| !key.is_empty()) {
            for id in sharing.get(self.bucket, key).await?.shares {
                self.pass_share(&id).await?;
                failpoint!("handover::share::after");
            }
        }
        Ok(())
    }

    async fn pass_share(&self, id: &str) -> Result<(), Error> {
        let (service, row) = (self.call.service, file_keys::share(id));
        for _ in 0..ATTEMPTS_MAX {
            let stored = service.store.identities().get::<FileShare>(&row).await?;
            let Some(stored) = stored.filter(|stored| stored.record.owner_id() == Some(&self.former.id))
            else {
                return Ok(());
            };
            let mut share = FileShare { owner: Some(self.new_owner()), ..stored.record };
            if !share.is_group
                && (share.recipient == self.heir.name
                    || service.profile(self.call.account, &share.recipient).await?.blocks(&share))
            {
                return service.delete_share((self.bucket, &share.key), id).await;
            }
            // A share outlasts the keys of its former owner, but one that has ended or is to expire gains nothing.
            if service.check_lineage(&share.lineage).await?.is_some_and(|limits| limits.expires.is_none()) {
                share.lineage = Lineage::default();
            }
            let mut transaction = Transaction::new();
            transaction.expect_unchanged(row.clone(), Some(stored.revision));
            transaction.put(row.clone(), &share);
            if service.store.identities().commit(transaction).await? {
                return Ok(());
            }
        }
        Err(Error::new(ErrorCode::SlowDown))
    }

    /// Does step 3. It fails unless the heir is still an owner, so the home always has one.
    async fn remove_owner(&self, from: &Name, to: &Name) -> Result<(), Error> {
        let call = self.call;
        let row = |user: &User| file_keys::share(&ownership_id(call.account, &user.id, self.name));
        let links = call.change(async |transaction| {
            let heir: User = transaction.find(to).await?;
            let (mut user, mut login) = login::find(transaction, from).await?;
            if user.id != self.former.id || transaction.read::<FileShare>(row(&heir)).await?.is_none() {
                let message = "One of the users has changed during the handover. Repeat it.";
                return Err(Error::with(ErrorCode::EntityAlreadyExists, message));
            }
            if let Some(home) = login.home.as_mut().filter(|home| home.bucket == self.name) {
                home::replace(call.service, &mut user, home);
                transaction.put(&user);
                login::put(transaction, &user.id, &login);
            }
            transaction.delete(row(&user));
            record_handover(transaction, self.name);
            share_link::delete_all(transaction, &user, Some(self.name)).await
        });
        links.await?.abort_uploads(call.service).await
    }
}
