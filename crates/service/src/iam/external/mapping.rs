//! Policies for people and groups of the directory.
//!
//! A person's own policies are attached to the person's user. A group of the main account with the path `/ldap/DN/` stands
//! for the directory's group with this distinguished name, and gives its policies to the members.

use std::collections::HashMap;
use std::sync::Arc;

use percent_encoding::AsciiSet;
use percent_encoding::CONTROLS;
use percent_encoding::percent_decode_str;
use percent_encoding::utf8_percent_encode;

use super::directory::DN_KEY;
use super::directory::GROUPS_KEY;
use super::directory::LOGIN_KEY;
use super::directory::facts;
use super::directory::is_login;
use super::directory::person_id;
use super::directory::settled_facts;
use super::lost_groups::DENYING_KEY;
use super::provider_groups;
use super::rights::values;
use super::user::SourceKind;
use super::user::name_part;
use crate::base::AccountId;
use crate::client::ldap::DirectoryPerson;
use crate::client::ldap::DirectorySession;
use crate::config::Dn;
use crate::iam::Error;
use crate::iam::IamContext;
use crate::iam::IamService;
use crate::iam::Name;
use crate::iam::Path;
use crate::iam::context::ConditionKeys;
use crate::iam::entity::Entity as _;
use crate::iam::entity::arn;
use crate::iam::group;
use crate::iam::id;
use crate::s3::error_code::ErrorCode;
use crate::store::identity_keys;
use crate::store::records::EntityPolicies;
use crate::store::records::ExternalUser;
use crate::store::records::Group;
use crate::store::records::Tags;
use crate::store::records::User;

/// Beginning of the paths of these users and groups.
const PATH: &str = "/ldap/";

/// Characters of a distinguished name that are percent-encoded in a path.
const ENCODED: &AsciiSet = &CONTROLS.add(b' ').add(b'%').add(b'/');

/// Groups that stand for groups of the directory or a provider, by [`key_in`].
pub(super) type MappedGroups = HashMap<String, Vec<Group>>;

/// A user or group that stands for an entry of the directory.
#[derive(Debug, Clone)]
pub struct MappedEntry {
    pub dn: Dn,
    /// Name of the user or group.
    pub name: Name,
    /// ARNs of its managed policies.
    pub policies: Vec<String>,
    /// `true` if it has a managed or an inline policy.
    pub(crate) has_policies: bool,
    /// Login name of a person; empty for a group.
    pub login: String,
    /// Groups of a person in the directory.
    pub groups: Vec<Dn>,
}

impl MappedEntry {
    /// Returns whether a text is the distinguished name or the login name of the entry.
    pub fn is_called(&self, text: &str) -> bool {
        match Dn::parse(text) {
            Some(dn) => dn.key() == self.dn.key(),
            None => !text.is_empty() && text.to_lowercase() == self.login.to_lowercase(),
        }
    }
}

/// Returns the distinguished name in the path of a group that stands for one of the directory.
pub(super) fn dn_in(path: &str) -> Option<Dn> {
    Dn::parse(&percent_decode_str(path.strip_prefix(PATH)?.strip_suffix('/')?).decode_utf8().ok()?)
}

/// Returns the key of the group of the directory or provider that a group with this path stands for.
pub(in crate::iam) fn key_in(path: &str) -> Option<String> {
    dn_in(path).map(|dn| dn.key()).or_else(|| provider_groups::key_in(path))
}

impl IamService {
    pub(super) async fn mapped_groups(&self) -> Result<Arc<MappedGroups>, Error> {
        let tracker = self.store.identities().tracker();
        if let Some((_, groups)) =
            self.sources.groups.lock().as_ref().filter(|(rows, _)| tracker.is_valid(rows))
        {
            return Ok(Arc::clone(groups));
        }
        let mut groups = MappedGroups::new();
        let add = |_: &_, group: Group| {
            if let Some(key) = key_in(&group.path) {
                groups.entry(key).or_default().push(group);
            }
        };
        let (read, rows) =
            tracker.track(self.for_each_row(identity_keys::groups(AccountId::MAIN), add)).await;
        read?;
        let groups = Arc::new(groups);
        *self.sources.groups.lock() = Some((rows, Arc::clone(&groups)));
        Ok(groups)
    }

    /// Returns the groups that stand for those in the claims of a person. One that only denies counts as disabled.
    pub(super) async fn groups_in(&self, claims: &Tags) -> Result<Vec<Group>, Error> {
        let mapped = self.mapped_groups().await?;
        let named =
            |key| values(claims, key).filter_map(|dn| mapped.get(&Dn::parse(dn)?.key())).flatten().cloned();
        Ok(named(GROUPS_KEY)
            .chain(named(DENYING_KEY).map(|group| Group { is_disabled: true, ..group }))
            .collect())
    }

    /// Returns whether one of these groups gives a policy or a team folder. Any user can share, so a share admits nobody.
    pub(super) async fn has_access_by_groups(&self, groups: &[Group]) -> Result<bool, Error> {
        for group in groups.iter().filter(|group| !group.is_disabled) {
            let has_policies = group.policies != EntityPolicies::default();
            if has_policies || self.is_team_member(AccountId::MAIN, &group.id).await? {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

/// Checks that the caller may do its action with all users or groups of the directory. Others must not learn who is in it.
fn authorize(call: &IamContext<'_>, kind: &str) -> Result<(), Error> {
    let resource = arn(AccountId::MAIN, kind, PATH, "*");
    if call.account != AccountId::MAIN {
        return Err(call.deny(call.action, &resource));
    }
    call.authorize(&resource, &[], &ConditionKeys::default()).map(drop)
}

fn not_found(kind: &str, text: &str) -> Error {
    Error::with(
        ErrorCode::NoSuchEntity,
        format!("The directory has no {kind} {text:?} within the search base."),
    )
}

fn name(text: &str) -> Result<Name, Error> {
    Name::existing(text, Name::LONG).ok_or_else(|| Error::new(ErrorCode::InternalError))
}

/// Returns the people who have a user, with what the directory last said about them.
pub async fn people(call: &IamContext<'_>) -> Result<Vec<MappedEntry>, Error> {
    authorize(call, User::KIND)?;
    let (mut rows, mut people) = (Vec::new(), Vec::new());
    let prefix = identity_keys::external_user(SourceKind::Directory.mark());
    call.service.for_each_row(prefix, |_, row: ExternalUser| rows.push(row)).await?;
    for row in rows {
        let user = call.service.entity::<User>(AccountId::MAIN, &row.user).await?;
        let dn = values(&row.claims, DN_KEY).find_map(Dn::parse);
        let (Some(user), Some(dn)) = (user.filter(|user| user.id == row.user_id), dn) else { continue };
        people.push(MappedEntry {
            dn,
            name: name(&user.name)?,
            has_policies: user.policies != EntityPolicies::default(),
            policies: user.policies.attached,
            login: values(&row.claims, LOGIN_KEY).collect(),
            groups: values(&row.claims, GROUPS_KEY).filter_map(Dn::parse).collect(),
        });
    }
    people.sort_by_cached_key(|person| person.dn.key());
    Ok(people)
}

/// Returns the groups that stand for groups of the directory.
pub async fn groups(call: &IamContext<'_>) -> Result<Vec<MappedEntry>, Error> {
    authorize(call, Group::KIND)?;
    let mut groups = Vec::new();
    for group in call.service.mapped_groups().await?.values().flatten() {
        let Some(dn) = dn_in(&group.path) else { continue };
        let (name, policies) = (name(&group.name)?, group.policies.attached.clone());
        let has_policies = group.policies != EntityPolicies::default();
        groups.push(MappedEntry {
            dn,
            name,
            policies,
            has_policies,
            login: String::new(),
            groups: Vec::new(),
        });
    }
    groups.sort_by_cached_key(|group| (group.dn.key(), group.name.to_string()));
    Ok(groups)
}

/// Finds a person in the directory by the distinguished name or the login name. Returns the name of the user, which is
/// created if the person has none.
pub async fn user_for(call: &IamContext<'_>, text: &str) -> Result<Name, Error> {
    authorize(call, User::KIND)?;
    let service = call.service;
    let found = service.ask_directory(async |directory| {
        let person = find_person(directory, text).await?;
        Ok((facts(directory, &person, text).await?, person))
    });
    let (facts, person) = found.await?;
    match service.user_of(&person_id(&person)).await? {
        Some(user) => name(&user.name),
        None => name(&service.record_person(&person_id(&person), &person.login, &facts).await?),
    }
}

/// Like [`user_for`], for a person who gets an access key. `login` is the name that the key asks for. Also returns the login name
/// that all credentials of the person have.
pub async fn key_owner(call: &IamContext<'_>, text: &str, login: &str) -> Result<(Name, String), Error> {
    authorize(call, User::KIND)?;
    let found = call.service.ask_directory(async |directory| {
        let person = find_person(directory, text).await?;
        Ok((settled_facts(call.service, directory, person.clone(), login).await?, person))
    });
    let (facts, person) = found.await?;
    let user = call.service.record_person(&person_id(&person), &person.login, &facts).await?;
    Ok((name(&user)?, values(&facts.claims, LOGIN_KEY).collect()))
}

async fn find_person(directory: &mut DirectorySession<'_>, text: &str) -> Result<DirectoryPerson, Error> {
    let person = match Dn::parse(text) {
        Some(dn) => directory.person_at(&dn).await?,
        None if is_login(text) => directory.person(text).await?,
        None => None,
    };
    person.ok_or_else(|| not_found("person", text))
}

/// Returns the name of the user of a person, if the person has one. The rows also have people who have left the directory.
pub async fn known_user(call: &IamContext<'_>, dn: &Dn) -> Result<Option<Name>, Error> {
    authorize(call, User::KIND)?;
    match call.service.ask_directory(async |directory| Ok(directory.person_at(dn).await?)).await? {
        Some(person) => {
            call.service.user_of(&person_id(&person)).await?.map(|user| name(&user.name)).transpose()
        }
        None => Ok(name_of(people(call).await?, dn)),
    }
}

/// Returns the name of the group that stands for a group of the directory, if there is one.
pub(crate) async fn known_group(call: &IamContext<'_>, dn: &Dn) -> Result<Option<Name>, Error> {
    Ok(name_of(groups(call).await?, dn))
}

fn name_of(entries: Vec<MappedEntry>, dn: &Dn) -> Option<Name> {
    let key = dn.key();
    entries.into_iter().find(|entry| entry.dn.key() == key).map(|entry| entry.name)
}

/// Finds a group in the directory. Returns the name of the group that stands for it, which is created if there is none.
pub async fn group_for(call: &IamContext<'_>, text: &str) -> Result<Name, Error> {
    if let Some(group) = groups(call).await?.into_iter().find(|group| group.is_called(text)) {
        return Ok(group.name);
    }
    let dn = Dn::parse(text).ok_or_else(|| not_found("group", text))?;
    let found = call.service.ask_directory(async |directory| Ok(directory.group_at(&dn).await?)).await?;
    group_with(call, &found.ok_or_else(|| not_found("group", text))?).await
}

/// Returns the name of the group that stands for a distinguished name, and creates it if there is none.
pub(crate) async fn group_with(call: &IamContext<'_>, dn: &Dn) -> Result<Name, Error> {
    if let Some(name) = known_group(call, dn).await? {
        return Ok(name);
    }
    let path =
        Path::new(&format!("{PATH}{}/", utf8_percent_encode(&dn.to_string(), ENCODED))).ok_or_else(|| {
            let message =
                format!("The name of the group does not fit into a path of {} characters.", Path::LONGEST);
            Error::with(ErrorCode::ValidationError, message)
        })?;
    let digest: String = id::of_secret(&dn.key()).chars().take(8).collect();
    let name = name(&format!("{}@ldap-{digest}", name_part(dn.first_value())))?;
    group::create(call, &name, &path).await?;
    Ok(name)
}

/// Returns whether a text names the caller as a person of the directory.
pub fn is_caller(call: &IamContext<'_>, text: &str) -> bool {
    let key = Dn::parse(text).map(|dn| dn.key());
    call.caller.claims().any(|(name, value)| match name {
        DN_KEY => key.is_some() && Dn::parse(value).map(|dn| dn.key()) == key,
        LOGIN_KEY => value == text,
        _ => false,
    })
}

/// Returns the distinguished name of the caller, if it is a person of the directory.
pub fn dn_of_caller(call: &IamContext<'_>) -> Option<Dn> {
    call.caller.claims().find(|(name, _)| *name == DN_KEY).and_then(|(_, value)| Dn::parse(value))
}

#[cfg(test)]
#[path = "mapping_tests.rs"]
mod tests;
