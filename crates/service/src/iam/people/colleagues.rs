//! The people whom a user knows: those in its groups and team folders.
//!
//! Only an administrator makes people colleagues. So no user learns the names of strangers, and no stranger can pose as a colleague.

use std::collections::BTreeMap;

use serde::Serialize;

use crate::base::AccountId;
use crate::base::Caller;
use crate::config::site::is_mail_address;
use crate::iam::Error;
use crate::iam::IamContext;
use crate::iam::IamService;
use crate::iam::share_offer;
use crate::s3::error_code::ErrorCode;
use crate::store::identity_keys;
use crate::store::records::Group;
use crate::store::records::RenamedUser;
use crate::store::records::User;

/// Action that a policy can deny to people who must not see their colleagues. It needs no Allow.
pub const ACTION: &str = "holdall:ListColleagues";

/// Members of a group up to which they count as knowing each other. A larger group, such as one for all customers, is a crowd.
const GROUP_MAX: usize = 500;

/// People after which no further group or team folder is read. One reply has them all.
const COLLEAGUES_MAX: usize = 2000;

/// Groups that are read, and team folders.
const SOURCES_MAX: usize = 50;

/// A user as other people see it.
#[derive(Clone, Serialize)]
pub struct NamedPerson {
    pub(crate) id: String,
    name: String,
    /// The present login name of a person of a directory or provider, or else the name of the user.
    login: String,
    display_name: Option<String>,
}

/// Returns the unique id of the recipient in the id of a share.
pub(crate) fn recipient_in(share: &str) -> &str {
    share.split('/').nth(1).unwrap_or_default()
}

/// Returns whether the caller may see its colleagues.
pub(crate) fn may_list(call: &IamContext<'_>) -> bool {
    call.allows_unless_denied(&call.caller.arn, &call.caller.tags)
}

/// Returns the colleagues of the caller, except those whom it has blocked.
pub async fn list(call: &IamContext<'_>) -> Result<Vec<NamedPerson>, Error> {
    let (own, _) = share_offer::authorize(call)?;
    let (blocked, mut people) = (call.service.profile(call.account, own).await?.blocked, Vec::new());
    for (id, name) in call.service.colleagues(call.caller).await? {
        if let Some(user) = call.service.user_by_id(call.account, &name, &id).await?
            && !user.is_disabled
            && blocked.iter().all(|(_, blocked)| *blocked != id)
            && !call.service.is_gone(&id).await?
        {
            people.push(call.service.named(call.account, user).await?);
        }
    }
    Ok(people)
}

impl IamService {
    /// Returns the user with this unique id, which once had the name `known`.
    pub(in crate::iam) async fn user_by_id(
        &self,
        account: AccountId,
        known: &str,
        id: &str,
    ) -> Result<Option<User>, Error> {
        if let Some(user) = self.entity::<User>(account, known).await?.filter(|user| user.id == id) {
            return Ok(Some(user));
        }
        let Some(RenamedUser(name)) = self.record(&identity_keys::renamed_user(account, id)).await? else {
            return Ok(None);
        };
        Ok(self.entity::<User>(account, &name).await?.filter(|user| user.id == id))
    }

    /// The same, as other people see it. The caller has checked who may.
    pub(crate) async fn person(
        &self,
        account: AccountId,
        known: &str,
        id: &str,
    ) -> Result<Option<NamedPerson>, Error> {
        match self.user_by_id(account, known, id).await? {
            Some(user) => self.named(account, user).await.map(Some),
            None => Ok(None),
        }
    }

    async fn named(&self, account: AccountId, User { id, name, .. }: User) -> Result<NamedPerson, Error> {
        let login = self.login_name_of(&id).await?.unwrap_or_else(|| name.clone());
        Ok(NamedPerson { display_name: self.profile(account, &name).await?.display_name, id, name, login })
    }

    /// Returns the members of a group, or nobody if it is disabled or has more than [`GROUP_MAX`].
    pub(super) async fn close_members(&self, account: AccountId, group: &Group) -> Result<Vec<User>, Error> {
        let mut names = self.indexed_ids(identity_keys::members(account, &group.name), GROUP_MAX + 1).await?;
        if account == AccountId::MAIN {
            names.extend(self.claiming_group(group, GROUP_MAX + 1).await?);
        }
        let mut users = Vec::new();
        for name in names.iter().filter(|_| names.len() <= GROUP_MAX && !group.is_disabled) {
            if let Some(user) = self.entity::<User>(account, name).await?
                && !self.is_gone(&user.id).await?
            {
                users.push(user);
            }
        }
        Ok(users)
    }

    /// Returns the colleagues of a caller by their unique ids, each with a name that it has had.
    pub(crate) async fn colleagues(&self, caller: &Caller) -> Result<BTreeMap<String, String>, Error> {
        let (mut people, mut groups, mut teams) =
            (BTreeMap::new(), self.groups_of(caller).await?, Vec::new());
        for (_, share) in self.received_shares(caller).await? {
            if share.is_membership() && teams.len() < SOURCES_MAX && !teams.contains(&share.bucket) {
                teams.push(share.bucket);
            }
        }
        for team in teams {
            let bucket = self.store.buckets().get_by_name(&team).await?;
            let Some(bucket) = bucket.filter(|_| people.len() < COLLEAGUES_MAX) else { continue };
            for (id, share) in self.shares_of(bucket.record.id, "").await? {
                let id = recipient_in(&id);
                if !share.is_group {
                    people.insert(id.to_owned(), share.recipient);
                } else if groups.len() < SOURCES_MAX && groups.iter().all(|known| known.id != id) {
                    groups.extend(
                        self.entity::<Group>(caller.account, &share.recipient)
                            .await?
                            .filter(|it| it.id == id),
                    );
                }
            }
        }
        for group in groups.iter().take(SOURCES_MAX) {
            if people.len() < COLLEAGUES_MAX {
                people.extend(
                    self.close_members(caller.account, group)
                        .await?
                        .into_iter()
                        .map(|user| (user.id, user.name)),
                );
            }
        }
        people.remove(&caller.user_id());
        Ok(people)
    }

    /// Refuses a stranger who has chosen a name that the caller may mean as the login name or the address of another person.
    async fn refuse_impostor(&self, caller: &Caller, User { name, id, .. }: &User) -> Result<(), Error> {
        let profile = self.profile(caller.account, name).await?;
        let is_unconfirmed = self.store.mail().site().is_some()
            && is_mail_address(name)
            && profile.email.is_none_or(|own| !own.eq_ignore_ascii_case(name));
        let reason = match () {
            () if !profile.has_chosen_name => return Ok(()),
            () if is_unconfirmed => "A user has registered this address as a name, and has not confirmed it.",
            () if self.user_by_login(caller.account, name).await?.is_some() => {
                "Two people have this name. Choose a suggested colleague, or ask an administrator to rename one."
            }
            () => return Ok(()),
        };
        match self.colleagues(caller).await?.contains_key(id) {
            true => Ok(()),
            false => Err(Error::with(ErrorCode::InvalidRequest, reason)),
        }
    }

    /// Returns the user who is to get a share: the one with a unique id, or else with a name, a login name or, among the colleagues of the
    /// caller, a confirmed address.
    pub(in crate::iam) async fn find_recipient(
        &self,
        caller: &Caller,
        text: &str,
        id: Option<&str>,
    ) -> Result<Option<User>, Error> {
        let account = caller.account;
        if let Some(id) = id {
            return self.user_by_id(account, text, id).await;
        }
        if let Some(user) = self.entity::<User>(account, text).await? {
            return self.refuse_impostor(caller, &user).await.map(|()| Some(user));
        }
        if let Some(user) = self.user_by_login(account, text).await? {
            return Ok(Some(user));
        }
        // These come first, so the duration does not show whether a stranger has the address.
        let colleagues = if text.contains('@') { self.colleagues(caller).await? } else { return Ok(None) };
        let Some(name) = self.name_for(account, text).await? else { return Ok(None) };
        Ok(self.entity::<User>(account, &name).await?.filter(|user| colleagues.contains_key(&user.id)))
    }
}
