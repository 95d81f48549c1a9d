//! Turns the identities of a MinIO server into entries for the admin API.
//!
//! In MinIO, a user is an access key: its name is the id of the key. Here it becomes a user of that name with this key, so clients go on
//! with their credentials.

use std::collections::BTreeMap;

use serde_json::Value;

use super::identities::Identities;
use super::identities::KeyLogins;
use super::identities::PolicyMapping;
use super::identities::ServiceAccount;
use holdall_core::config::Dn;
use holdall_core::policy::PolicyDocument;
use holdall_core::policy::PolicyType;
use holdall_core::policy::minio;
use holdall_service::iam::aws_managed::EVERYTHING;
use holdall_service::iam::import::entry::IdentityEntry;
use holdall_service::iam::import::entry::IdentityKind;
use holdall_service::iam::import::entry::KeyLogin;

/// All identities of a source.
#[derive(Default)]
pub(crate) struct IdentityEntries {
    /// Each entry comes after those that it needs.
    pub entries: Vec<IdentityEntry>,
    /// Things that the operator should know before the import, one sentence each.
    pub notes: Vec<String>,
    /// Permissions that cannot arrive, one sentence each.
    pub lost: Vec<String>,
}

/// Returns a document as it is stored here: in one spelling, and with the mark that keeps MinIO's meaning.
pub(crate) fn marked(document: &Value) -> String {
    minio::mark(&minio::normalized(document.clone()).to_string())
}

impl Identities {
    /// Returns the entries. `caller` is the access key that has read the identities: that of the root user, unless a user has it.
    pub(crate) fn entries(&self, caller: &str, logins: &KeyLogins) -> IdentityEntries {
        let mut all = IdentityEntries::default();
        for (name, document) in &self.policies {
            let document = marked(document);
            if let Err(invalid) = PolicyDocument::parse(&document, PolicyType::Identity) {
                all.notes.push(format!("policy {name}: {}; its users arrive disabled", invalid.message));
            }
            all.entries.push(IdentityEntry { document, ..IdentityEntry::named(IdentityKind::Policy, name) });
        }
        let mut memberships: BTreeMap<&str, Vec<String>> = BTreeMap::new();
        for (name, group) in &self.groups {
            group.members.iter().for_each(|user| memberships.entry(user).or_default().push(name.clone()));
            let entry = self.with_policies(IdentityKind::Group, name, &self.group_policies, &mut all.notes);
            all.entries.push(IdentityEntry { disabled: is_disabled(&group.status), ..entry });
        }
        for (name, user) in &self.users {
            let entry = self.with_policies(IdentityKind::User, name, &self.user_policies, &mut all.notes);
            all.entries.push(IdentityEntry {
                groups: memberships.remove(name.as_str()).unwrap_or_default(),
                disabled: is_disabled(&user.status),
                secret_key: user.secret_key.clone(),
                ..entry
            });
        }
        self.add_federated(&mut all);
        let reads_login = |document: &str| document.to_ascii_lowercase().contains("ldap:username");
        let is_login_read = all.entries.iter().any(|entry| reads_login(&entry.document));
        for (id, account) in &self.service_accounts {
            let parent = &account.parent;
            match self.users.contains_key(parent) {
                true => all.entries.push(service_account(id, account, Some(parent.clone()))),
                false if parent == caller => all.entries.push(service_account(id, account, None)),
                false if Dn::parse(parent).is_some() => {
                    let entry = service_account(id, account, Some(parent.clone()));
                    let name = logins.get(id).cloned().unwrap_or_default();
                    let login = KeyLogin { name, is_exact: is_login_read || reads_login(&entry.document) };
                    all.entries.push(IdentityEntry { login: Some(login), ..entry });
                }
                false => all.lost.push(format!(
                    "service account {id}: its user {parent} comes from OpenID Connect, or is a root user other than --access-key"
                )),
            }
        }
        all
    }

    /// Returns the entry of a user or group with its policies. As on MinIO, a name without a policy has no effect.
    fn with_policies(
        &self,
        kind: IdentityKind,
        name: &str,
        mappings: &BTreeMap<String, PolicyMapping>,
        notes: &mut Vec<String>,
    ) -> IdentityEntry {
        let names = mappings.get(name).map(|mapping| mapping.policy.as_str()).unwrap_or_default();
        let names = names.split(',').map(str::trim).filter(|policy| !policy.is_empty()).map(str::to_owned);
        let (policies, unknown): (Vec<_>, Vec<_>) =
            names.partition(|policy| self.policies.contains_key(policy));
        notes
            .extend(unknown.iter().map(|policy| format!("{kind} {name}: the source has no policy {policy}")));
        IdentityEntry { policies, ..IdentityEntry::named(kind, name) }
    }

    /// Adds the people and groups of a directory that have policies, which have distinguished names. For people of other identity
    /// providers, MinIO only remembers what their last token has said, and their next token says it again.
    fn add_federated(&self, all: &mut IdentityEntries) {
        let mut found = BTreeMap::new();
        let people = [&self.federated_policies, &self.user_policies]
            .map(|mappings| (IdentityKind::DirectoryUser, mappings));
        for (kind, mappings) in
            people.into_iter().chain([(IdentityKind::DirectoryGroup, &self.group_policies)])
        {
            let is_local = |name: &str| match kind {
                IdentityKind::DirectoryUser => self.users.contains_key(name),
                _ => self.groups.contains_key(name),
            };
            for (name, PolicyMapping { policy }) in mappings {
                if policy.is_empty() || is_local(name) || Dn::parse(name).is_none() {
                    continue;
                }
                let entry = self.with_policies(kind, name, mappings, &mut all.notes);
                // One entry of the directory can have several spellings, and each has its own policies.
                let empty = IdentityEntry::named(kind, name);
                found.entry((kind, entry.listed_name())).or_insert(empty).policies.extend(entry.policies);
            }
        }
        all.entries.extend(found.into_values());
    }
}

fn service_account(id: &str, account: &ServiceAccount, user: Option<String>) -> IdentityEntry {
    let document = match account.session_policy.as_ref().filter(|policy| !minio::limits_nothing(policy)) {
        // An access key without a policy would be a key of the user itself.
        None => EVERYTHING.to_owned(),
        Some(policy) if user.is_some() => marked(policy),
        // The root user can have another name here.
        Some(policy) => {
            let name = Value::from(account.parent.as_str()).to_string();
            let name = &name[1..name.len() - 1];
            marked(policy).replace("${aws:username}", name).replace("${aws:userid}", name)
        }
    };
    IdentityEntry {
        document,
        disabled: is_disabled(&account.status),
        secret_key: account.secret_key.clone(),
        user,
        title: account.name.clone(),
        description: account.description.clone(),
        // MinIO writes the beginning of 1970 for an account that does not expire.
        expires: account
            .expiration
            .clone()
            .filter(|date| !date.starts_with("1970") && !date.starts_with("0001")),
        ..IdentityEntry::named(IdentityKind::ServiceAccount, id)
    }
}

fn is_disabled(status: &str) -> bool {
    matches!(status, "disabled" | "off")
}

#[cfg(test)]
#[path = "identity_entries_tests.rs"]
mod tests;
