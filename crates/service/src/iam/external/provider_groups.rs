//! Groups of an OpenID provider. A group of the main account with the path `/openid/CLIENT_ID/NAME/` has as members the people whose
//! last token for this client had the name in its claim `groups`. The client id keeps one provider out of the groups of another.

use std::collections::BTreeSet;

use percent_encoding::percent_decode_str;
use serde_json::Value;

use super::lost_groups::DENYING_KEY;
use super::rights::values;
use crate::auth::Claims;
use crate::iam::Error;
use crate::iam::IamService;
use crate::store::records::ExternalUser;
use crate::store::records::Group;
use crate::store::records::Tags;

/// Claim of a token with the names of the groups.
const CLAIM: &str = "groups";

/// The same as a condition key.
pub(super) const CLAIM_KEY: &str = "jwt:groups";

/// Returns the key of a group among the mapped groups. No distinguished name begins like it.
fn key(client_id: &str, name: &str) -> String {
    format!("/{}/{client_id}/{name}", client_id.len())
}

/// Returns the key of the group with this path, if it stands for one of a provider.
pub(super) fn key_in(path: &str) -> Option<String> {
    names_in(path).map(|(client_id, name)| key(&client_id, &name))
}

/// Returns the client id and the name of the group in such a path.
pub(super) fn names_in(path: &str) -> Option<(String, String)> {
    let (client_id, name) = path.strip_prefix("/openid/")?.strip_suffix('/')?.split_once('/')?;
    let [client_id, name] = [client_id, name].map(|text| percent_decode_str(text).decode_utf8().ok());
    Some((client_id?.into_owned(), name?.into_owned()))
}

/// Returns the claims that keep the Deny statements of a person's earlier groups in force. A token without the claim does not show that
/// the person has left them: clients choose their scopes.
fn denying(before: &Tags) -> impl Iterator<Item = (String, String)> {
    let names = BTreeSet::from_iter(values(before, CLAIM_KEY).chain(values(before, DENYING_KEY)));
    names.into_iter().map(|name| (DENYING_KEY.to_owned(), name.to_owned()))
}

/// Returns whether a token lists groups in a form that leaves no doubt about their names.
fn lists_groups(token: &Claims) -> bool {
    match token.all.get(CLAIM) {
        Some(Value::Array(names)) => names.iter().all(Value::is_string),
        Some(Value::String(name)) => !name.contains(','),
        _ => false,
    }
}

impl IamService {
    /// Adds to the claims from a token what must outlast those of earlier ones. Returns whether they change the memberships.
    pub(super) async fn carry_over_groups(
        &self,
        before: &ExternalUser,
        token: &Claims,
        claims: &mut Tags,
    ) -> Result<bool, Error> {
        if !lists_groups(token) {
            claims.extend(denying(&before.claims));
        }
        let memberships = |groups: Vec<Group>| {
            BTreeSet::from_iter(groups.into_iter().map(|group| (group.id, group.is_disabled)))
        };
        let old = memberships(self.provider_groups(&before.source, &before.claims).await?);
        Ok(old != memberships(self.provider_groups(&before.source, claims).await?))
    }

    /// Returns whether the Deny statements of a group no longer apply to a person.
    pub(super) async fn has_left_group(
        &self,
        before: Option<&ExternalUser>,
        row: &ExternalUser,
    ) -> Result<bool, Error> {
        let Some(before) = before else { return Ok(false) };
        let groups = self.provider_groups(&row.source, &row.claims).await?;
        let earlier = self.provider_groups(&before.source, &before.claims).await?;
        Ok(earlier.iter().any(|old| groups.iter().all(|group| group.id != old.id)))
    }

    /// Returns the groups that stand for those in the claims from a provider. One that only denies counts as disabled.
    pub(super) async fn provider_groups(&self, source: &str, claims: &Tags) -> Result<Vec<Group>, Error> {
        let provider = self.sources.providers.iter().find(|provider| provider.source() == source);
        let Some(provider) = provider.filter(|_| denying(claims).next().is_some()) else {
            return Ok(Vec::new());
        };
        let (mapped, client_id) = (self.mapped_groups().await?, &provider.settings.client_id);
        let named = |claim| {
            values(claims, claim).filter_map(|name| mapped.get(&key(client_id, name))).flatten().cloned()
        };
        Ok(named(CLAIM_KEY)
            .chain(named(DENYING_KEY).map(|group| Group { is_disabled: true, ..group }))
            .collect())
    }
}
