//! Groups of an OpenID provider. A group of the main account with the path `/openid/CLIENT_ID/NAME/` has as members the people whose
//! last token for this client had the name in its claim `groups`. The client id keeps one provider out of the groups of another.

use percent_encoding::percent_decode_str;

use super::lost_groups::DENYING_KEY;
use super::rights::values;
use crate::iam::Error;
use crate::iam::IamService;
use crate::store::records::Group;
use crate::store::records::Tags;

/// Claim of a token with the names of the groups.
pub(super) const CLAIM: &str = "groups";

/// The same as a condition key.
const CLAIM_KEY: &str = "jwt:groups";

/// Returns the key of a group among the mapped groups. No distinguished name begins like it.
fn key(client_id: &str, name: &str) -> String {
    format!("/{}/{client_id}/{name}", client_id.len())
}

/// Returns the key of the group with this path, if it stands for one of a provider.
pub(super) fn key_in(path: &str) -> Option<String> {
    let (client_id, name) = path.strip_prefix("/openid/")?.strip_suffix('/')?.split_once('/')?;
    let [client_id, name] = [client_id, name].map(|text| percent_decode_str(text).decode_utf8().ok());
    Some(key(&client_id?, &name?))
}

/// Returns the claims that keep the Deny statements of a person's earlier groups in force. A token without the claim does not show that
/// the person has left them: clients choose their scopes.
pub(super) fn denying(before: &Tags) -> impl Iterator<Item = (String, String)> {
    let names = values(before, CLAIM_KEY).chain(values(before, DENYING_KEY));
    names.map(|name| (DENYING_KEY.to_owned(), name.to_owned()))
}

impl IamService {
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
