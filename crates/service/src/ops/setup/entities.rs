//! Applies the accounts, groups, users, roles and providers of a setup file.

use super::REFUSED;
use super::SetupRun;
use super::parse_name;
use super::parse_path;
use crate::base::AccountId;
use crate::config::setup_file::AccountEntry;
use crate::config::setup_file::EntityEntry;
use crate::config::setup_file::ProviderEntry;
use crate::iam::Name;
use crate::iam::Paging;
use crate::iam::access_key;
use crate::iam::access_key::TargetUser;
use crate::iam::account;
use crate::iam::attachment;
use crate::iam::boundary;
use crate::iam::compromise::FileSecret;
use crate::iam::entity::HasBoundary;
use crate::iam::entity::HasPolicies;
use crate::iam::entity::HasTags;
use crate::iam::export;
use crate::iam::group;
use crate::iam::handover;
use crate::iam::home;
use crate::iam::inline;
use crate::iam::login_profile;
use crate::iam::oidc_provider;
use crate::iam::password_policy;
use crate::iam::policy;
use crate::iam::role;
use crate::iam::tag;
use crate::iam::user;
use crate::ops::Error;
use crate::s3::error::existing;
use crate::s3::error_code::ErrorCode;
use crate::store::records;

impl SetupRun<'_> {
    pub(super) async fn account(&mut self, wanted: &AccountEntry) -> Result<(), Error> {
        let invalid = |message: String| Error::with(ErrorCode::ValidationError, message);
        let id = wanted.id.as_ref().map(|id| {
            id.parse::<AccountId>().map_err(|_| invalid(format!("{id:?} is no id of an account.")))
        });
        let id = id.transpose()?;
        let found = match existing(self.find_account(&wanted.name).await)? {
            Some(found) => found,
            None => {
                let names = account::Names { name: wanted.name.clone(), email: wanted.email.clone() };
                let call = self.call("iam:CreateAccount", AccountId::MAIN)?;
                let created =
                    account::create_with_ids(&call, &names, (id, wanted.canonical_id.as_deref())).await?;
                self.add_change("account", &wanted.name, "created");
                created
            }
        };
        if id.is_some_and(|id| id != found.id) {
            return Err(invalid(format!(
                "The account {} has the id {}, and policies of the file name another one.",
                wanted.name, found.id
            )));
        }
        if let Some(rules) = &wanted.password_policy {
            let rules = serde_json::from_value(rules.clone().into())
                .map_err(|error| invalid(format!("password_policy: {error}")))?;
            if existing(password_policy::get(&self.call("iam:GetAccountPasswordPolicy", found.id)?).await)?
                .as_ref()
                != Some(&rules)
            {
                password_policy::put(&self.call("iam:UpdateAccountPasswordPolicy", found.id)?, &rules)
                    .await?;
                self.add_change("account", &wanted.name, "password policy set");
            }
        }
        self.account_public_access(&found, wanted.public_access_block.as_deref()).await
    }

    pub(super) async fn group(&mut self, wanted: &EntityEntry) -> Result<(), Error> {
        let (account, name) = (self.find_account(&wanted.account).await?.id, parse_name(&wanted.name)?);
        let current = group::get(&self.call("iam:GetGroup", account)?, &name, &Paging::all()).await;
        let current = existing(current)?.map(|(group, _)| group);
        if let Some(current) = &current {
            self.refuse_successor("group", &current.id, wanted).await?;
        } else {
            let path = parse_path(wanted.path.as_deref())?;
            let created = group::create(&self.call("iam:CreateGroup", account)?, &name, &path).await?;
            self.add_creation("group", &created.id, wanted).await?;
        }
        let is_disabled = current.is_some_and(|group| group.is_disabled);
        if let Some(disabled) = wanted.disabled.filter(|disabled| *disabled != is_disabled) {
            group::set_disabled(&self.call("iam:UpdateGroup", account)?, &name, disabled).await?;
            self.add_change("group", &wanted.name, if disabled { "disabled" } else { "enabled" });
        }
        self.set_policies::<records::Group>(account, &name, wanted).await
    }

    pub(super) async fn user(&mut self, wanted: &EntityEntry) -> Result<(), Error> {
        let (account, name) = (self.find_account(&wanted.account).await?.id, parse_name(&wanted.name)?);
        if let Some(home) = &wanted.home
            && self.service.iam().is_handed_over(account, home).await?
        {
            let reason =
                format!("{REFUSED} {home} was handed over; remove it from the entry and its policies");
            self.add_change("user", &wanted.name, &reason);
            return self.former_owner((account, &name), home, wanted).await;
        }
        let current = match existing(user::get(&self.call("iam:GetUser", account)?, &name).await)? {
            Some(current) => {
                self.refuse_namesake((account, &name), &current, wanted).await?;
                self.refuse_other_home((account, &name), wanted).await?;
                self.refuse_successor("user", &current.id, wanted).await?;
                current
            }
            None => {
                let new = user::CreateUserInput {
                    path: parse_path(wanted.path.as_deref())?,
                    ..user::CreateUserInput::named(name.clone())
                };
                let created = user::create(&self.call("iam:CreateUser", account)?, &new).await?;
                self.add_creation("user", &created.id, wanted).await?;
                created
            }
        };
        if let Some(disabled) = wanted.disabled.filter(|disabled| *disabled != current.is_disabled) {
            user::set_disabled(&self.call("iam:UpdateUser", account)?, &name, disabled).await?;
            self.add_change("user", &wanted.name, if disabled { "disabled" } else { "enabled" });
        }
        self.set_limits::<records::User>((account, &name), wanted, (current.boundary, current.tags)).await?;
        let contains =
            |list: &[String], group: &str| list.iter().any(|other| other.eq_ignore_ascii_case(group));
        for group in wanted.groups.iter().filter(|group| !contains(&current.groups, group)) {
            group::add_user(&self.call("iam:AddUserToGroup", account)?, &parse_name(group)?, &name).await?;
            self.add_change("user", &wanted.name, &format!("added to {group}"));
        }
        for group in current.groups.iter().filter(|group| !contains(&wanted.groups, group)) {
            group::remove_user(&self.call("iam:RemoveUserFromGroup", account)?, &parse_name(group)?, &name)
                .await?;
            self.add_change("user", &wanted.name, &format!("removed from {group}"));
        }
        self.set_policies::<records::User>(account, &name, wanted).await?;
        self.login(account, &name, wanted.clone()).await?;
        // This comes last, because the guard for such a name would refuse to complete the entry.
        if wanted.chosen_name == Some(true)
            && !self.service.iam().profile(account, &name).await?.has_chosen_name
        {
            export::mark_name_as_chosen(&self.call("iam:UpdateUser", account)?, &name).await?;
            self.add_change("user", &wanted.name, "name marked as chosen by the person");
        }
        Ok(())
    }

    /// Creates the deleted former owner of a home, because other entries can name that user. It gets no password, key or permission.
    async fn former_owner(
        &mut self,
        (account, name): (AccountId, &Name),
        home: &str,
        wanted: &EntityEntry,
    ) -> Result<(), Error> {
        match existing(user::get(&self.call("iam:GetUser", account)?, name).await)? {
            Some(current) if home::is_first_of(home, &current) => {}
            Some(current) => {
                self.refuse_namesake((account, name), &current, wanted).await?;
                self.refuse_successor("user", &current.id, wanted).await?;
            }
            None => {
                let new = user::CreateUserInput::named(name.clone());
                let created = user::create(&self.call("iam:CreateUser", account)?, &new).await?;
                self.service.iam().bind_entry(wanted, &created.id).await?;
                self.add_change("user", name, "created without credentials and permissions");
            }
        }
        handover::outdate_entry(&self.call("iam:UpdateUser", account)?, name, home).await
    }

    /// Gives a user the password and the home of its entry, where it has none.
    async fn login(&mut self, account: AccountId, name: &Name, mut wanted: EntityEntry) -> Result<(), Error> {
        if let Some(hash) = &wanted.password_hash
            && let Some(reason) = self
                .service
                .iam()
                .objection_to(
                    FileSecret::PasswordHash(hash),
                    account,
                    name,
                    (wanted.renewed_after.as_deref(), wanted.exported.as_deref()),
                )
                .await?
        {
            wanted.password_hash = None;
            if login_profile::overview(&self.call("iam:GetLoginProfile", account)?, name)
                .await?
                .password
                .is_none()
            {
                self.add_change("user", &wanted.name, &format!("password {REFUSED} {reason}"));
            }
        }
        let has_login = wanted.password_hash.is_some() || wanted.home.is_some();
        if has_login
            && export::complete_login(&self.call("iam:CreateLoginProfile", account)?, name, &wanted).await?
        {
            self.add_change("user", &wanted.name, "sign-in set");
        }
        Ok(())
    }

    /// Returns whether a user has neither a password, a home nor a key, as after an entry that has failed halfway.
    async fn is_unused(&self, account: AccountId, name: &Name) -> Result<bool, Error> {
        let login = login_profile::overview(&self.call("iam:GetLoginProfile", account)?, name).await?;
        let keys =
            access_key::list(&self.call("iam:ListAccessKeys", account)?, &TargetUser::User(name.clone()))
                .await?;
        Ok(login.password.is_none() && login.home.is_none() && keys.is_empty())
    }

    /// Refuses an entry if its person or the existing user has chosen the name, unless they are the same. The name of a home has a part of
    /// the unique id, so it tells them apart. For a user without a home, the entry must give nothing new.
    async fn refuse_namesake(
        &self,
        (account, name): (AccountId, &Name),
        user: &records::User,
        wanted: &EntityEntry,
    ) -> Result<(), Error> {
        let is_chosen = self.service.iam().profile(account, name).await?.has_chosen_name;
        if !is_chosen && (wanted.chosen_name != Some(true) || self.is_unused(account, name).await?) {
            return Ok(());
        }
        let home = login_profile::overview(&self.call("iam:GetLoginProfile", account)?, name).await?.home;
        let remedy = match home {
            Some(home) if wanted.home.as_ref() == Some(&home.bucket) => return Ok(()),
            _ if !is_chosen => {
                let message = format!(
                    "The entry is of a person who has chosen the name {name}, and an administrator has made a user with that name. \
                     If they are the same, remove chosen_name from the entry. Otherwise rename one of them."
                );
                return Err(Error::with(ErrorCode::EntityAlreadyExists, message));
            }
            Some(home) => format!("add home = {:?} to the entry", home.bucket),
            None if gives_nothing_new(account, wanted, user) => return Ok(()),
            None => "give the permissions with the console or with IAM first".to_owned(),
        };
        let message = format!(
            "A person has registered the name {name}. If the file means this person, {remedy}. Otherwise rename or delete that user."
        );
        Err(Error::with(ErrorCode::EntityAlreadyExists, message))
    }

    /// Refuses the exported entry of an entity that was deleted or renamed, if another one has its name.
    async fn refuse_successor(&self, kind: &str, id: &str, wanted: &EntityEntry) -> Result<(), Error> {
        let name = &wanted.name;
        if self.service.iam().accepts_entry(wanted, id).await? {
            return Ok(());
        }
        let message = format!(
            "The entry is of an earlier {kind} with the name {name}, which was deleted or renamed. If it is meant for the present one, \
             remove `exported` from it. Otherwise remove the entry, and that name from the other entries and their policies."
        );
        Err(Error::with(ErrorCode::EntityAlreadyExists, message))
    }

    /// Reports an entity that an entry has created.
    async fn add_creation(&mut self, kind: &str, id: &str, wanted: &EntityEntry) -> Result<(), Error> {
        self.add_change(kind, &wanted.name, "created");
        self.service.iam().bind_entry(wanted, id).await
    }

    /// Refuses an entry that names another home than the user has. Its policies would open that one, and close the user's own.
    async fn refuse_other_home(
        &self,
        (account, name): (AccountId, &Name),
        wanted: &EntityEntry,
    ) -> Result<(), Error> {
        let Some(other) = &wanted.home else { return Ok(()) };
        let home = login_profile::overview(&self.call("iam:GetLoginProfile", account)?, name).await?.home;
        let Some(own) = home.map(|home| home.bucket).filter(|own| own != other) else { return Ok(()) };
        let message = format!(
            "The entry of {name} has the home {other}, and the user has {own}, so they may be different people. If they are the same, \
             replace the bucket in the entry and its policies. Otherwise rename one of them."
        );
        Err(Error::with(ErrorCode::EntityAlreadyExists, message))
    }

    pub(super) async fn role(&mut self, wanted: &EntityEntry) -> Result<(), Error> {
        let (account, name) = (self.find_account(&wanted.account).await?.id, parse_name(&wanted.name)?);
        let missing = || {
            Error::with(ErrorCode::ValidationError, format!("The role {} needs a trust policy.", wanted.name))
        };
        let trust = wanted.trust.clone().ok_or_else(missing)?;
        let current = match existing(role::get(&self.call("iam:GetRole", account)?, &name).await)? {
            Some(current) => self.refuse_successor("role", &current.id, wanted).await.map(|()| current)?,
            None => {
                let new = role::CreateRoleInput {
                    name: name.clone(),
                    path: parse_path(wanted.path.as_deref())?,
                    description: wanted.description.clone().unwrap_or_default(),
                    trust: trust.clone(),
                    session_seconds_max: wanted.session_seconds.unwrap_or(3600),
                    boundary: None,
                    tags: Vec::new(),
                };
                let created = role::create(&self.call("iam:CreateRole", account)?, &new).await?;
                self.add_creation("role", &created.id, wanted).await?;
                created
            }
        };
        if current.trust != trust {
            role::update_trust(&self.call("iam:UpdateAssumeRolePolicy", account)?, &name, &trust).await?;
            self.add_change("role", &wanted.name, "trust policy updated");
        }
        let description = wanted.description.as_deref().filter(|text| *text != current.description);
        let seconds = wanted.session_seconds.filter(|seconds| *seconds != current.session_seconds_max);
        if description.is_some() || seconds.is_some() {
            role::update(&self.call("iam:UpdateRole", account)?, &name, description, seconds).await?;
            self.add_change("role", &wanted.name, "updated");
        }
        self.set_limits::<records::Role>((account, &name), wanted, (current.boundary, current.tags)).await?;
        self.set_policies::<records::Role>(account, &name, wanted).await
    }

    /// Creates a provider. One that exists stays as it is.
    pub(super) async fn provider(&mut self, wanted: &ProviderEntry) -> Result<(), Error> {
        let ProviderEntry { url, account, client_ids, thumbprints } = wanted.clone();
        let call = self.call("iam:CreateOpenIDConnectProvider", self.find_account(&account).await?.id)?;
        match oidc_provider::create(
            &call,
            &oidc_provider::CreateProviderInput { url, client_ids, thumbprints, tags: Vec::new() },
        )
        .await
        {
            Ok(_) => self.add_change("provider", &wanted.url, "created"),
            Err(error) if error.code == ErrorCode::EntityAlreadyExists => {}
            Err(error) => return Err(error),
        }
        Ok(())
    }

    /// Sets the boundary and the tags that an entry names. They come before its policies, because they can limit them.
    async fn set_limits<E: HasBoundary + HasTags>(
        &mut self,
        (account, name): (AccountId, &Name),
        wanted: &EntityEntry,
        (boundary, tags): (Option<String>, records::Tags),
    ) -> Result<(), Error> {
        let [put, add] = match E::KIND {
            "role" => ["iam:PutRolePermissionsBoundary", "iam:TagRole"],
            _ => ["iam:PutUserPermissionsBoundary", "iam:TagUser"],
        };
        if let Some(arn) = wanted
            .boundary
            .as_ref()
            .map(|text| policy::arn_of(account, text))
            .filter(|arn| Some(arn) != boundary.as_ref())
        {
            boundary::put::<E>(&self.call(put, account)?, name, &arn).await?;
            self.add_change(E::KIND, name, &format!("bounded by {arn}"));
        }
        let new: records::Tags = wanted.tags.clone().into_iter().filter(|tag| !tags.contains(tag)).collect();
        if !new.is_empty() {
            tag::tag::<E>(&self.call(add, account)?, name, &new).await?;
            self.add_change(E::KIND, name, "tagged");
        }
        Ok(())
    }

    /// Puts the inline policies of an entry, and attaches exactly its managed policies.
    async fn set_policies<E: HasPolicies>(
        &mut self,
        account: AccountId,
        name: &Name,
        entry: &EntityEntry,
    ) -> Result<(), Error> {
        let [list, attach, detach, get, put] = match E::KIND {
            "group" => [
                "iam:ListAttachedGroupPolicies",
                "iam:AttachGroupPolicy",
                "iam:DetachGroupPolicy",
                "iam:GetGroupPolicy",
                "iam:PutGroupPolicy",
            ],
            "role" => [
                "iam:ListAttachedRolePolicies",
                "iam:AttachRolePolicy",
                "iam:DetachRolePolicy",
                "iam:GetRolePolicy",
                "iam:PutRolePolicy",
            ],
            _ => [
                "iam:ListAttachedUserPolicies",
                "iam:AttachUserPolicy",
                "iam:DetachUserPolicy",
                "iam:GetUserPolicy",
                "iam:PutUserPolicy",
            ],
        };
        for (text, document) in &entry.inline_policies {
            let invalid = || {
                Error::with(ErrorCode::ValidationError, format!("{text:?} is not a valid name of a policy."))
            };
            let policy = Name::existing(text, Name::LONG).ok_or_else(invalid)?;
            if existing(inline::get::<E>(&self.call(get, account)?, name, &policy).await)?.as_ref()
                != Some(document)
            {
                inline::put::<E>(&self.call(put, account)?, name, &policy, document).await?;
                self.add_change(E::KIND, name, &format!("inline policy {text} set"));
            }
        }
        let wanted: Vec<String> = entry.policies.iter().map(|text| policy::arn_of(account, text)).collect();
        let attached =
            attachment::list::<E>(&self.call(list, account)?, name, "/", &Paging::all()).await?.items;
        for arn in wanted.iter().filter(|arn| !attached.contains(arn)) {
            attachment::attach::<E>(&self.call(attach, account)?, name, arn).await?;
            self.add_change(E::KIND, name, &format!("attached {arn}"));
        }
        for arn in attached.iter().filter(|arn| !wanted.contains(arn)) {
            attachment::detach::<E>(&self.call(detach, account)?, name, arn).await?;
            self.add_change(E::KIND, name, &format!("detached {arn}"));
        }
        Ok(())
    }
}

/// Returns whether a user has all groups, policies and tags of an entry already.
fn gives_nothing_new(account: AccountId, wanted: &EntityEntry, user: &records::User) -> bool {
    wanted.groups.iter().all(|group| user.groups.iter().any(|own| own.eq_ignore_ascii_case(group)))
        && wanted.policies.iter().all(|text| user.policies.attached.contains(&policy::arn_of(account, text)))
        && wanted.inline_policies.iter().all(|(name, text)| user.policies.inline.get(name) == Some(text))
        && wanted.tags.clone().into_iter().all(|tag| user.tags.contains(&tag))
}
