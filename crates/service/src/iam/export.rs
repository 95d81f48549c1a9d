//! Reads identities for `holdall export`, and restores the parts of them that no call of IAM can set.

use std::collections::BTreeMap;
use std::collections::HashSet;

use serde::Deserialize;
use serde::Serialize;
use zeroize::Zeroizing;

use super::compromise::FileSecret;
use super::login;
use super::login_profile::new_password;
use super::password_hasher::purpose;
use super::people::profile;
use crate::base::AccountId;
use crate::config::setup::Key;
use crate::config::setup::Policy;
use crate::config::setup_file::AccountEntry;
use crate::config::setup_file::EntityEntry;
use crate::config::setup_file::ProviderEntry;
use crate::config::setup_file::SetupFile;
use crate::iam::Error;
use crate::iam::IamService;
use crate::iam::Name;
use crate::iam::context::IamContext;
use crate::s3::date;
use crate::s3::error_code::ErrorCode;
use crate::store::RowKey;
use crate::store::identity_keys;
use crate::store::named_by_export;
use crate::store::records::AccessKey;
use crate::store::records::AccessKeyOwner;
use crate::store::records::Account;
use crate::store::records::AppPasswords;
use crate::store::records::CredentialState;
use crate::store::records::Empty;
use crate::store::records::EntityPolicies;
use crate::store::records::ExternalUser;
use crate::store::records::Group;
use crate::store::records::HomeFolder;
use crate::store::records::Login;
use crate::store::records::ManagedPolicy;
use crate::store::records::OidcProvider;
use crate::store::records::PasswordPolicy;
use crate::store::records::Record;
use crate::store::records::Role;
use crate::store::records::User;
use crate::store::records::UserProfile;

/// The identities and bucket settings of a deployment.
#[derive(Default, Serialize, Deserialize)]
pub struct ExportedSetup {
    pub setup: SetupFile,
    /// Number of the things that a setup file cannot have, by their description.
    pub left_out: BTreeMap<String, u64>,
}

impl ExportedSetup {
    /// Counts a thing that the export lacks.
    pub fn leave_out(&mut self, what: &str) {
        *self.left_out.entry(what.to_owned()).or_default() += 1;
    }
}

impl IamService {
    /// Adds all identities of these accounts. The caller has checked that the root user asks.
    #[doc(hidden)]
    pub async fn export(
        &self,
        accounts: &[Account],
        has_secrets: bool,
        export: &mut ExportedSetup,
    ) -> Result<(), Error> {
        // Their rights and keys end when the directory or the provider says so. As plain users, they would keep them.
        let external = self.rows::<ExternalUser>(identity_keys::external_user("")).await?;
        let external: HashSet<String> = external.into_iter().map(|person| person.user_id).collect();
        for account in accounts {
            self.export_account(account, export).await?;
            let keys = self.rows_with_keys::<Empty>(identity_keys::all_keys_of(account.id)).await?;
            let mut users = self.rows::<User>(identity_keys::users(account.id)).await?;
            let people: Vec<User> = users.extract_if(.., |user| external.contains(&user.id)).collect();
            people
                .iter()
                .for_each(|_| export.leave_out("people of a directory or a provider, with their keys"));
            for user in users {
                let entry = self.export_user(account, user, has_secrets, export).await?;
                export.setup.users.push(entry);
            }
            for (row, _) in keys {
                let [holder, id] = identity_keys::names(&row)[..] else { continue };
                if !people.iter().any(|person| person.name.eq_ignore_ascii_case(holder)) {
                    self.export_key(account, id, has_secrets, export).await?;
                }
            }
        }
        for (prefix, what) in named_by_export() {
            self.for_each_row(prefix, |_, Empty| export.leave_out(what)).await?;
        }
        Ok(())
    }

    /// Adds an account with its policies, groups, roles and providers.
    async fn export_account(&self, account: &Account, export: &mut ExportedSetup) -> Result<(), Error> {
        let (id, setup, is_main) = (account.id, &mut export.setup, account.id == AccountId::MAIN);
        let mut left_out = Vec::new();
        let rules = self.record::<PasswordPolicy>(&identity_keys::password_policy(id)).await?;
        let mut rules = rules.and_then(|rules| serde_json::to_value(rules).ok()?.as_object().cloned());
        rules.iter_mut().for_each(|rules| rules.retain(|_, value| !value.is_null()));
        setup.accounts.push(AccountEntry {
            name: account.name.clone(),
            email: account.email.clone(),
            id: (!is_main).then(|| id.to_string()),
            canonical_id: (!is_main).then(|| account.canonical_id.clone()),
            public_access_block: None,
            password_policy: rules,
        });
        for policy in self.rows::<ManagedPolicy>(identity_keys::policies(id)).await? {
            left_out.extend((!policy.tags.is_empty()).then_some("tags of managed policies"));
            left_out.extend(
                (policy.versions.len() > 1)
                    .then_some("versions of managed policies that are not the default"),
            );
            let (name, document) = (policy.name.clone(), policy.document().unwrap_or_default().to_owned());
            let description = Some(policy.description).filter(|text| !text.is_empty());
            setup.policies.push(Policy::exported(
                (name, account.name.clone()),
                document,
                own_path(policy.path),
                description,
            ));
        }
        for group in self.rows::<Group>(identity_keys::groups(id)).await? {
            let mut entry = self.export_entity(account, (&group.id, group.name, group.path), group.policies);
            entry.disabled = group.is_disabled.then_some(true);
            setup.groups.push(entry);
        }
        for role in self.rows::<Role>(identity_keys::roles(id)).await? {
            let mut entry = self.export_entity(account, (&role.id, role.name, role.path), role.policies);
            (entry.boundary, entry.tags, entry.trust) =
                (role.boundary, role.tags.into_iter().collect(), Some(role.trust));
            (entry.description, entry.session_seconds) =
                (Some(role.description), Some(role.session_seconds_max));
            setup.roles.push(entry);
        }
        for OidcProvider { url, is_plain, client_ids, thumbprints, tags, .. } in
            self.rows(identity_keys::oidc_providers(id)).await?
        {
            left_out.extend((!tags.is_empty()).then_some("tags of identity providers"));
            let url = format!("{}://{url}", if is_plain { "http" } else { "https" });
            setup.providers.push(ProviderEntry {
                url,
                account: account.name.clone(),
                client_ids,
                thumbprints,
            });
        }
        left_out.into_iter().for_each(|what| export.leave_out(what));
        Ok(())
    }

    async fn export_user(
        &self,
        account: &Account,
        user: User,
        has_secrets: bool,
        export: &mut ExportedSetup,
    ) -> Result<EntityEntry, Error> {
        let login: Login =
            self.record(&identity_keys::login(account.id, &user.id)).await?.unwrap_or_default();
        let profile = self.profile(account.id, &user.name).await?;
        if profile.display_name.is_some() || profile.email.is_some() {
            export.leave_out("display names and e-mail addresses");
        }
        if profile.asks_first || !profile.blocked.is_empty() {
            export.leave_out("blocked senders, and the choice to accept shares first");
        }
        let passwords =
            self.record::<AppPasswords>(&identity_keys::app_passwords(account.id, &user.id)).await?;
        passwords.iter().flat_map(|passwords| &passwords.0).for_each(|_| export.leave_out("app passwords"));
        let mut entry = self.export_entity(account, (&user.id, user.name, user.path), user.policies);
        (entry.groups, entry.boundary, entry.tags) =
            (user.groups, user.boundary, user.tags.into_iter().collect());
        entry.chosen_name = profile.has_chosen_name.then_some(true);
        entry.disabled = user.is_disabled.then_some(true);
        (entry.home, entry.home_quota) =
            login.home.map_or((None, None), |home| (Some(home.bucket), home.quota));
        match login.password {
            // The password alone would let these users in.
            Some(_) if profile.second_factor.is_some() || profile.awaits_approval => {
                export.leave_out("passwords of users who have a second factor or wait for approval");
            }
            Some(password) if has_secrets => {
                let hash = self
                    .root
                    .master_key
                    .open(&password.hash, &purpose(&user.id))
                    .map_err(|_| Error::new(ErrorCode::InternalError))?;
                let hash = Zeroizing::new(String::from_utf8_lossy(&hash).into_owned());
                entry.exported =
                    self.export_digest(FileSecret::PasswordHash(&hash), account.id, &entry.name).await?;
                entry.password_hash = Some(hash);
                entry.renewed_after = self.revocation_time(account.id, &entry.name).await?;
                entry.must_change_password = password.must_change.then_some(true);
            }
            Some(_) => export.leave_out("passwords, because secrets need a folder"),
            None => {}
        }
        Ok(entry)
    }

    fn export_entity(
        &self,
        account: &Account,
        (id, name, path): (&str, String, String),
        policies: EntityPolicies,
    ) -> EntityEntry {
        let mut entry = EntityEntry::default();
        entry.exported = Some(self.entity_digest(id, &name));
        (entry.name, entry.account, entry.path) = (name, account.name.clone(), own_path(path));
        (entry.policies, entry.inline_policies) = (policies.attached, policies.inline);
        entry
    }

    async fn export_key(
        &self,
        account: &Account,
        id: &str,
        has_secrets: bool,
        export: &mut ExportedSetup,
    ) -> Result<(), Error> {
        let Some(key) = self.record::<AccessKey>(&identity_keys::access_key(id)).await? else {
            return Ok(());
        };
        let state = self.record::<CredentialState>(&identity_keys::access_key_state(id)).await?;
        let is_of_root = state
            .is_none_or(|state| state.lineage.access_keys().all(|source| source == self.root.access_key));
        match () {
            () if !has_secrets => export.leave_out("access keys, because secrets need a folder"),
            () if key.expires.is_some_and(|expires| expires <= self.clock.now()) => {
                export.leave_out("access keys that have expired")
            }
            () if self.has_ended(&identity_keys::access_key_state(id)).await? => {
                export.leave_out("access keys that were revoked")
            }
            () if key.policies.len() > 1 => {
                export.leave_out("access keys that a key with a policy has created")
            }
            () => {
                if !is_of_root {
                    export.leave_out(
                        "links from access keys to the keys that created them, so revoking a key does not \
                         revoke the keys that it created",
                    );
                }
                let secret = self.decrypt_secret(id, &key.secret)?;
                let mut entry = Key::exported((id.to_owned(), account.name.clone()), secret.expose());
                entry.user = if let AccessKeyOwner::User(name) = key.holder { Some(name) } else { None };
                (entry.policy, entry.active) =
                    (key.policies.into_iter().next(), (!key.is_active).then_some(false));
                entry.renewed_after =
                    self.revocation_time(account.id, entry.user.as_deref().unwrap_or_default()).await?;
                if let Some(user) = &entry.user {
                    entry.exported =
                        self.export_digest(FileSecret::Key { id, secret: &secret }, account.id, user).await?;
                }
                entry.expires = key.expires.map(date::iso);
                (entry.name, entry.description) = (key.name, key.description);
                export.setup.keys.push(entry);
            }
        }
        Ok(())
    }

    async fn rows<R: Record>(&self, prefix: RowKey) -> Result<Vec<R>, Error> {
        Ok(self.rows_with_keys(prefix).await?.into_iter().map(|(_, record)| record).collect())
    }

    async fn rows_with_keys<R: Record>(&self, prefix: RowKey) -> Result<Vec<(RowKey, R)>, Error> {
        let mut rows = Vec::new();
        self.for_each_row(prefix, |row, record| rows.push((row.clone(), record))).await?;
        Ok(rows)
    }
}

/// Gives a user the password and the home folder of a setup file, where it has none. Returns whether that has changed it.
pub(crate) async fn complete_login(
    call: &IamContext<'_>,
    name: &Name,
    wanted: &EntityEntry,
) -> Result<bool, Error> {
    if wanted.password_hash.as_ref().is_some_and(|hash| !hash.starts_with("$argon2id$")) {
        return Err(Error::with(
            ErrorCode::ValidationError,
            format!("The password of {} is no Argon2id hash.", wanted.name),
        ));
    }
    let (service, must_change) = (call.service, wanted.must_change_password == Some(true));
    call.change(async |transaction| {
        transaction.may_only_read = true;
        let (user, old) = login::find(transaction, name).await?;
        let seal = |hash: &Zeroizing<String>| {
            service.root.master_key.seal(hash.as_bytes(), &purpose(&user.id), service.entropy.as_ref())
        };
        let password =
            || wanted.password_hash.as_ref().map(|hash| new_password(service, &seal(hash), must_change));
        let home = || {
            wanted.home.clone().map(|bucket| HomeFolder {
                bucket,
                quota: wanted.home_quota,
                is_created: false,
            })
        };
        let new = Login {
            password: old.password.clone().or_else(password),
            home: old.home.clone().or_else(home),
            ..old.clone()
        };
        if new != old {
            login::put(transaction, &user.id, &new);
        }
        Ok(new != old)
    })
    .await
}

/// Records that a person has chosen the name of a user.
pub(crate) async fn mark_name_as_chosen(call: &IamContext<'_>, name: &Name) -> Result<(), Error> {
    call.change(async |transaction| {
        let (user, _) = login::find(transaction, name).await?;
        let before =
            transaction.read::<UserProfile>(identity_keys::profile(call.account, &user.name)).await?;
        profile::put(
            transaction,
            &user.name,
            &UserProfile { has_chosen_name: true, ..before.unwrap_or_default() },
        );
        Ok(())
    })
    .await
}

/// Returns a path unless it is the default.
fn own_path(path: String) -> Option<String> {
    (path != "/").then_some(path)
}
