//! Turns the identities of a MinIO server into calls of the admin API.
//!
//! This module stays for users of the library. Its policies get AWS's meaning, so `holdall import` uses `identity_entries`.

use std::collections::BTreeMap;

use serde_json::Value;
use serde_json::json;

use super::identities::Identities;
use super::identities::PolicyMapping;
use super::identities::ServiceAccount;
use holdall_core::policy::PolicyDocument;
use holdall_core::policy::PolicyType;
use holdall_front::api::admin::identity::wire::NewAccessKey;
use holdall_service::iam::Name;
use holdall_service::iam::aws_managed::EVERYTHING;

/// Maximum number of service accounts of a user.
const SERVICE_ACCOUNTS_MAX: usize = 100;

/// Calls that create the identities.
#[derive(Default)]
pub struct IdentityPlan {
    /// Setups, in an order in which each comes after what it needs.
    pub setups: Vec<Value>,
    /// Access keys of service accounts.
    pub service_accounts: Vec<NewAccessKey>,
    /// Access keys of service accounts that are disabled at the source.
    pub disabled: Vec<String>,
    /// Everything that does not fit, one sentence each.
    pub problems: Vec<String>,
}

impl Identities {
    /// Returns the calls that create these identities here. `root` is the access key of the source's root user.
    pub fn plan(&self, root: &str) -> IdentityPlan {
        let mut plan = IdentityPlan::default();
        self.plan_policies(&mut plan);
        self.plan_groups(&mut plan);
        self.plan_users(&mut plan);
        self.plan_service_accounts(root, &mut plan);
        let federated = self.federated_policies.keys().filter(|name| !self.users.contains_key(*name));
        plan.problems.extend(federated.map(|name| {
            format!("user {name}: an identity provider signs it in; create a role for it (docs/guides/identity.md)")
        }));
        plan
    }

    fn plan_policies(&self, plan: &mut IdentityPlan) {
        for (name, document) in &self.policies {
            let text = document.to_string();
            match PolicyDocument::parse(&text, PolicyType::Identity) {
                Err(invalid) => plan.problems.push(format!("policy {name}: {}", invalid.message)),
                Ok(_) if !is_name(name) => plan.problems.push(format!("policy {name}: {INVALID_NAME}")),
                Ok(_) => plan.setups.push(json!({ "policy": [{ "name": name, "document": text }] })),
            }
        }
    }

    fn plan_groups(&self, plan: &mut IdentityPlan) {
        for (name, group) in &self.groups {
            if !is_name(name) {
                plan.problems.push(format!("group {name}: {INVALID_NAME}"));
                continue;
            }
            let policies = self.policies_of(("group", name), &self.group_policies, plan);
            let disabled = is_disabled(&group.status);
            let group = json!({ "name": name, "policies": policies, "disabled": disabled });
            plan.setups.push(json!({ "group": [group] }));
        }
    }

    fn plan_users(&self, plan: &mut IdentityPlan) {
        for (name, user) in &self.users {
            if !is_name(name) || !is_access_key(name) {
                plan.problems.push(format!("user {name}: {INVALID_KEY}"));
                continue;
            }
            let groups = self.groups.iter().filter(|(group, _)| is_name(group));
            let groups = groups.filter(|(_, group)| group.members.contains(name)).map(|(group, _)| group);
            let groups: Vec<&String> = groups.collect();
            let policies = self.policies_of(("user", name), &self.user_policies, plan);
            let disabled = is_disabled(&user.status);
            let user_setup =
                json!({ "name": name, "groups": groups, "policies": policies, "disabled": disabled });
            let key = json!({ "access_key": name, "user": name, "secret_key": user.secret_key.as_str() });
            plan.setups.push(json!({ "user": [user_setup] }));
            plan.setups.push(json!({ "key": [key] }));
        }
    }

    /// Returns the policies of a user or a group that can be attached here.
    fn policies_of<'a>(
        &self,
        (kind, name): (&str, &str),
        mappings: &'a BTreeMap<String, PolicyMapping>,
        plan: &mut IdentityPlan,
    ) -> Vec<&'a str> {
        let names = mappings.get(name).map(|mapping| mapping.policy.as_str()).unwrap_or_default();
        let names = names.split(',').map(str::trim).filter(|policy| !policy.is_empty());
        let (known, unknown): (Vec<_>, Vec<_>) =
            names.partition(|policy| self.policies.contains_key(*policy));
        plan.problems
            .extend(unknown.iter().map(|policy| format!("{kind} {name}: the source has no policy {policy}")));
        known
    }

    fn plan_service_accounts(&self, root: &str, plan: &mut IdentityPlan) {
        let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
        for (id, account) in &self.service_accounts {
            let parent = account.parent.as_str();
            let count = counts.entry(parent).or_default();
            *count += 1;
            let problem = match () {
                () if !is_access_key(id) => INVALID_KEY,
                () if parent != root && !self.users.contains_key(parent) => {
                    "its user comes from an identity provider"
                }
                () if *count > SERVICE_ACCOUNTS_MAX => "a user has at most 100 service accounts here",
                () => {
                    plan.service_accounts.push(access_key(id, account, root));
                    plan.disabled.extend(is_disabled(&account.status).then(|| id.clone()));
                    continue;
                }
            };
            plan.problems.push(format!("service account {id} of {parent}: {problem}"));
        }
    }
}

const INVALID_NAME: &str = "a name has 1 to 64 letters, digits, and characters of _+=,.@- here";
const INVALID_KEY: &str = "an access key has 3 to 64 letters, digits, and characters of _-. here";

fn access_key(id: &str, account: &ServiceAccount, root: &str) -> NewAccessKey {
    let limits = account.session_policy.as_ref().filter(|policy| {
        // MinIO exports an empty policy for an account that has all permissions of its user.
        policy.get("Statement").and_then(Value::as_array).is_some_and(|statements| !statements.is_empty())
    });
    let description = [account.name.as_str(), account.description.as_str()];
    let description: Vec<&str> = description.into_iter().filter(|text| !text.is_empty()).collect();
    // MinIO writes the beginning of 1970 for an account that does not expire.
    let expires =
        account.expiration.clone().filter(|date| !date.starts_with("1970") && !date.starts_with("0001"));
    NewAccessKey {
        user: Some(account.parent.clone()).filter(|parent| parent != root),
        access_key: Some(id.to_owned()),
        secret_key: Some(account.secret_key.to_string()),
        // An access key without a policy would be a key of the user itself.
        policy: Some(limits.map_or_else(|| EVERYTHING.to_owned(), Value::to_string)),
        description: description.join(": "),
        expires,
    }
}

fn is_disabled(status: &str) -> bool {
    matches!(status, "disabled" | "off")
}

fn is_name(name: &str) -> bool {
    Name::new(name, Name::SHORT).is_some()
}

fn is_access_key(id: &str) -> bool {
    id.len() >= 3 && id.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-.".contains(&byte))
}

#[cfg(test)]
#[path = "identity_plan_tests.rs"]
mod tests;
