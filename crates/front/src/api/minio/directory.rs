//! Calls of `mc idp ldap`: policies and access keys for people and groups of the directory.

use std::collections::BTreeMap;
use std::collections::BTreeSet;

use serde::Deserialize;
use serde_json::Value;
use serde_json::json;

use super::access_keys;
use super::call::Answer;
use super::call::Call;
use super::error::CallError;
use super::error::NO_CHANGE;
use super::error::NO_SUCH_GROUP;
use super::error::NO_SUCH_USER;
use super::error::missing;
use super::policies;
use super::policies::names;
use super::unsupported;
use crate::iam::IamContext;
use crate::iam::Name;
use crate::iam::access_key::TargetUser;
use crate::iam::external::mapping;
use crate::iam::external::mapping::MappedEntry;
use crate::s3::date;
use crate::s3::error_code::ErrorCode;
use crate::store::records::Group;
use crate::store::records::User;

/// Policies to attach to a person or group of the directory, or to detach.
#[derive(Deserialize)]
struct DirectoryAttachments {
    policies: Vec<String>,
    #[serde(default)]
    user: String,
    #[serde(default)]
    group: String,
}

/// Answers a call. `path` is what follows `/minio/`, and `name` what follows the version.
pub(super) async fn answer(call: &Call<'_>, path: &str, name: &str) -> Answer {
    match (call.request.method, name) {
        ("POST", "idp/ldap/policy/attach") => change_attachments(call, true).await,
        ("POST", "idp/ldap/policy/detach") => change_attachments(call, false).await,
        ("GET", "idp/ldap/policy-entities") => entities(call).await,
        ("PUT", "idp/ldap/add-service-account") => add_access_key(call).await,
        ("GET", "idp/ldap/list-access-keys-bulk") => list_access_keys(call).await,
        _ => Err(unsupported::error(path)),
    }
}

/// Attaches or detaches policies. Detaching does not ask the directory, so it also works for entries that are gone.
async fn change_attachments(call: &Call<'_>, attaches: bool) -> Answer {
    let iam = policies::attachment_context(call)?;
    let DirectoryAttachments { policies: wanted, user, group } = call.document().await?;
    let called = |all: Vec<MappedEntry>, text: &str| -> Vec<Name> {
        all.into_iter().filter(|entry| entry.is_called(text)).map(|entry| entry.name).collect()
    };
    let entities = match (user.as_str(), group.as_str(), attaches) {
        (user, "", true) => vec![mapping::user_for(&iam, user).await.map_err(missing(NO_SUCH_USER))?],
        ("", group, true) => vec![mapping::group_for(&iam, group).await.map_err(missing(NO_SUCH_GROUP))?],
        (user, "", false) => called(mapping::people(&iam).await?, user),
        ("", group, false) => called(mapping::groups(&iam).await?, group),
        _ => return Err(CallError::invalid("The policies must be for a user or for a group, not for both.")),
    };
    // `mc` reports "no change" as success, which would hide a misspelled name.
    if entities.is_empty() {
        let code = if group.is_empty() { NO_SUCH_USER } else { NO_SUCH_GROUP };
        let message = format!("No policy was ever attached to {user}{group}.");
        return Err(CallError::new(code, ErrorCode::NoSuchEntity, message));
    }
    let mut changed = BTreeSet::new();
    for name in &entities {
        changed.extend(match group.is_empty() {
            true => policies::set_attached::<User>(&iam, name, &wanted, attaches, NO_SUCH_USER).await?,
            false => policies::set_attached::<Group>(&iam, name, &wanted, attaches, NO_SUCH_GROUP).await?,
        });
    }
    if changed.is_empty() {
        let message = "The user or group has these policies already, or does not have them.";
        return Err(CallError::new(NO_CHANGE, ErrorCode::InvalidRequest, message));
    }
    let field = if attaches { "policiesAttached" } else { "policiesDetached" };
    call.encrypted(&json!({ field: changed, "updatedAt": date::iso(call.service.clock().now()) })).await
}

/// Lists who has which policies: for the people, groups and policies in the query, or else for all policies.
async fn entities(call: &Call<'_>) -> Answer {
    let iam = policies::entities_context(call)?;
    let (people, mut groups) = (mapping::people(&iam).await?, mapping::groups(&iam).await?);
    groups.retain(|group| !group.policies.is_empty());
    let asked = |name| call.request.query.all(name).filter(|text| !text.is_empty()).collect::<Vec<_>>();
    let (asked_users, asked_groups, asked_policies) = (asked("user"), asked("group"), asked("policy"));
    let is_asked = |entry: &MappedEntry, texts: &[&str]| texts.iter().any(|text| entry.is_called(text));
    let sorted = |entry: &MappedEntry| names(&entry.policies).into_iter().collect::<BTreeSet<_>>();
    let of_group = |group: &MappedEntry| json!({ "group": group.dn.to_string(), "policies": sorted(group) });
    let of_person = |person: &MappedEntry| {
        let is_member = |group: &&MappedEntry| person.groups.iter().any(|dn| dn.key() == group.dn.key());
        let member_of: Vec<Value> = groups.iter().filter(is_member).map(of_group).collect();
        json!({ "user": person.dn.to_string(), "policies": sorted(person), "memberOfMappings": member_of })
    };
    let mut by_policy: BTreeMap<String, [Vec<String>; 2]> = BTreeMap::new();
    let lists_all = asked_users.is_empty() && asked_groups.is_empty() && asked_policies.is_empty();
    for (kind, entries) in [&people, &groups].into_iter().enumerate() {
        for entry in entries {
            for policy in
                sorted(entry).into_iter().filter(|name| lists_all || asked_policies.contains(&&**name))
            {
                by_policy.entry(policy).or_default()[kind].push(entry.dn.to_string());
            }
        }
    }
    let of_policy = |(policy, [users, groups]): (String, [Vec<String>; 2])| {
        let list = |dns: Vec<String>| Some(dns).filter(|dns| !dns.is_empty());
        json!({ "policy": policy, "users": list(users), "groups": list(groups) })
    };
    let users: Vec<Value> = people.iter().filter(|one| is_asked(one, &asked_users)).map(of_person).collect();
    let groups: Vec<Value> = groups.iter().filter(|one| is_asked(one, &asked_groups)).map(of_group).collect();
    let policies: Vec<Value> = by_policy.into_iter().map(of_policy).collect();
    let timestamp = date::iso(call.service.clock().now());
    let document = json!({ "timestamp": timestamp, "userMappings": users, "groupMappings": groups, "policyMappings": policies });
    call.encrypted(&document).await
}

/// Returns the caller as owner of access keys, with its distinguished name, if `text` is empty or names it.
fn own(iam: &IamContext<'_>, text: &str) -> Result<Option<(String, TargetUser)>, CallError> {
    if !text.is_empty() && text != iam.caller().access_key && !mapping::is_caller(iam, text) {
        return Ok(None);
    }
    let dn = mapping::dn_of_caller(iam).ok_or_else(|| {
        CallError::new(NO_SUCH_USER, ErrorCode::NoSuchEntity, "The caller is no person of the directory.")
    })?;
    Ok(Some((dn.to_string(), TargetUser::named_or_caller(None, iam)?)))
}

/// Creates an access key for the caller, or for another person of the directory.
async fn add_access_key(call: &Call<'_>) -> Answer {
    let iam = call.iam("admin:CreateServiceAccount")?;
    let new: access_keys::NewServiceAccount = call.document().await?;
    let owner = match own(&iam, &new.target_user)? {
        Some((_, owner)) => owner,
        None => {
            let found = mapping::key_owner(&iam, &new.target_user, &new.target_user).await;
            TargetUser::User(found.map_err(missing(NO_SUCH_USER))?.0)
        }
    };
    access_keys::add_for(call, &iam, &owner, new).await
}

/// Lists the access keys of the named people, of all people, or else of the caller. Sessions are not stored, so there is no
/// list of them.
async fn list_access_keys(call: &Call<'_>) -> Answer {
    let iam = call.iam("admin:ListServiceAccounts")?;
    if call.parameter("listType") == "sts-only" {
        let message = "Holdall does not store temporary credentials, so it cannot list them.";
        return Err(CallError::new("NotImplemented", ErrorCode::NotImplemented, message));
    }
    let named: Vec<&str> = call.request.query.all("userDNs").filter(|text| !text.is_empty()).collect();
    let lists_all = call.parameter("all") == "true";
    let caller = match named[..] {
        [] if !lists_all => own(&iam, "")?,
        [text] => own(&iam, text)?,
        _ => None,
    };
    let mut owners: Vec<(String, TargetUser)> = caller.into_iter().collect();
    if owners.is_empty() {
        let is_named = |person: &MappedEntry| lists_all || named.iter().any(|text| person.is_called(text));
        let people =
            mapping::people(&iam).await.map_err(|error| access_keys::with_plain_denial(error.into()))?;
        let people = people.into_iter().filter(is_named);
        owners.extend(people.map(|person| (person.dn.to_string(), TargetUser::User(person.name))));
    }
    let mut keys: BTreeMap<String, Vec<_>> = BTreeMap::new();
    for (dn, owner) in owners {
        let own = access_keys::of_user(call, &iam, &owner).await?;
        if !(lists_all && own.is_empty()) {
            keys.entry(dn).or_default().extend(own);
        }
    }
    let list = |(dn, keys)| (dn, json!({ "serviceAccounts": keys, "stsKeys": [] }));
    call.encrypted(&keys.into_iter().map(list).collect::<BTreeMap<String, Value>>()).await
}
