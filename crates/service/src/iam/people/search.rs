//! Search for users by any part of their name, display name or e-mail address.

use std::collections::VecDeque;

use serde::Deserialize;

use crate::iam::Error;
use crate::iam::IamContext;
use crate::iam::context::ConditionKeys;
use crate::iam::entity::Entity as _;
use crate::iam::entity::arn;
use crate::meta::Stored;
use crate::policy::RequiredPermission;
use crate::store::RowKey;
use crate::store::identity_keys;
use crate::store::records::Login;
use crate::store::records::User;
use crate::store::records::UserProfile;

/// Users in a reply.
const FOUND_MAX: usize = 50;

/// Rows that are read at once.
const BATCH: usize = 1000;

/// Batches that one call reads.
const BATCHES_MAX: usize = 200;

/// A search.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct UserQuery {
    text: String,
    state: Option<WantedState>,
    after: Option<String>,
}

#[derive(Clone, Copy, Deserialize)]
#[serde(rename_all = "lowercase")]
enum WantedState {
    Disabled,
    Awaiting,
}

/// A user that a search has found.
pub struct FoundUser {
    pub user: User,
    pub profile: UserProfile,
    /// `None` if the caller may not read it.
    pub login: Option<Login>,
}

/// The profiles of an account, in the order of the users.
struct ProfileScan<'a> {
    call: &'a IamContext<'a>,
    rows: VecDeque<(RowKey, Stored<UserProfile>)>,
    after: Option<RowKey>,
    has_more: bool,
}

impl ProfileScan<'_> {
    /// Returns the profile of a user who follows all earlier ones.
    async fn of(&mut self, user: &str) -> Result<UserProfile, Error> {
        let key = identity_keys::profile(self.call.account, user);
        loop {
            if self.rows.is_empty() && self.has_more {
                let (store, all) =
                    (self.call.service.store.identities(), identity_keys::profile(self.call.account, ""));
                self.rows = store.scan(all, self.after.take(), BATCH).await?.into();
                (self.after, self.has_more) =
                    (self.rows.back().map(|(key, _)| key.clone()), self.rows.len() == BATCH);
            }
            match self.rows.pop_front_if(|(next, _)| next.bytes() <= key.bytes()) {
                Some((next, row)) if next == key => return Ok(row.record),
                Some(_) => {}
                None => return Ok(UserProfile::default()),
            }
        }
    }
}

/// Returns the next users that match, and the name after which the search goes on. `fold` makes texts comparable.
pub async fn search(
    call: &IamContext<'_>,
    query: &UserQuery,
    fold: fn(&str) -> String,
) -> Result<(Vec<FoundUser>, Option<String>), Error> {
    let (account, text) = (call.account, fold(query.text.trim()));
    call.begin().authorize(arn(account, User::KIND, "/", ""))?;
    let after = query.after.as_deref().map(|name| identity_keys::profile(account, name));
    let mut profiles = ProfileScan { call, rows: VecDeque::new(), after, has_more: true };
    let (mut found, mut last) = (Vec::new(), query.after.clone());
    for _ in 0..BATCHES_MAX {
        let after = last.as_deref().map(|name| identity_keys::user(account, name));
        let users =
            call.service.store.identities().scan::<User>(identity_keys::users(account), after, BATCH).await?;
        last = users.get(BATCH - 1).map(|(_, row)| row.record.name.clone());
        for (_, Stored { record: user, .. }) in users {
            let profile = profiles.of(&user.name).await?;
            let has_state = query.state.is_none_or(|state| match state {
                WantedState::Disabled => user.is_disabled,
                WantedState::Awaiting => profile.awaits_approval,
            });
            let texts = [Some(&user.name), profile.display_name.as_ref(), profile.email.as_ref()];
            if has_state && texts.into_iter().flatten().any(|known| fold(known).contains(&text)) {
                let name = user.name.clone();
                found.push(FoundUser { login: visible_login(call, &user).await?, user, profile });
                if found.len() == FOUND_MAX {
                    return Ok((found, Some(name)));
                }
            }
        }
        if last.is_none() {
            break;
        }
    }
    Ok((found, last))
}

async fn visible_login(call: &IamContext<'_>, user: &User) -> Result<Option<Login>, Error> {
    let permission = RequiredPermission::named("iam:GetLoginProfile", user.arn(call.account));
    let conditions = ConditionKeys::default().with_boundary(user.boundary.as_deref());
    if crate::iam::context::authorize(call.service, call.context, permission, &user.tags, &conditions, None)
        .is_err()
    {
        return Ok(None);
    }
    Ok(Some(call.service.record(&identity_keys::login(call.account, &user.id)).await?.unwrap_or_default()))
}
