//! Users, groups and policies: JSON files below `.minio.sys/config/iam/`, which are stored like objects.

use std::collections::BTreeMap;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use zeroize::Zeroizing;

use super::encryption::ServerKey;
use crate::import::identities::Group;
use crate::import::identities::Identities;
use crate::import::identities::PolicyMapping;
use crate::import::identities::ServiceAccount;
use crate::import::identities::User;
use crate::import::identities::login_in;
use holdall_core::auth::decrypt_segments;

/// Folder of the files.
pub const FOLDER: &str = "config/iam/";

/// `identity.json` of a user or service account.
#[derive(Deserialize)]
struct IdentityFile {
    credentials: Credentials,
}

#[derive(Deserialize, Default)]
#[serde(default, rename_all = "camelCase")]
struct Credentials {
    access_key: String,
    secret_key: Zeroizing<String>,
    /// Token whose claims contain the policy of a service account.
    session_token: String,
    expiration: Option<String>,
    status: String,
    parent_user: String,
    name: String,
    description: String,
}

#[derive(Deserialize)]
struct PolicyFile {
    #[serde(rename = "Policy")]
    policy: Value,
}

/// Beginning of an encrypted file.
#[derive(Deserialize)]
struct Encryption {
    keyid: String,
    kmskey: String,
    algorithm: String,
    nonce: String,
}

/// Adds the content of a file to the identities. The path begins below `FOLDER`.
pub fn add(identities: &mut Identities, path: &str, content: &[u8]) -> Result<(), String> {
    let parts: Vec<&str> = path.split('/').collect();
    match parts.as_slice() {
        ["users", name, "identity.json"] => {
            let user = parse::<IdentityFile>(content)?.credentials;
            let status =
                if matches!(user.status.as_str(), "off" | "disabled") { "disabled" } else { "enabled" };
            identities
                .users
                .insert((*name).into(), User { secret_key: user.secret_key, status: status.into() });
        }
        ["service-accounts", name, "identity.json"] => {
            let account = service_account(parse::<IdentityFile>(content)?.credentials);
            identities.service_accounts.insert((*name).into(), account);
        }
        ["groups", name @ .., "members.json"] => {
            identities.groups.insert(name.join("/"), parse(content)?);
        }
        ["policies", name, "policy.json"] => {
            let document: Value = parse(content)?;
            let policy = PolicyFile::deserialize(&document).map_or(document, |file| file.policy);
            identities.policies.insert((*name).into(), policy);
        }
        ["policydb", kind, name @ ..] => {
            let mappings = match *kind {
                "users" => &mut identities.user_policies,
                "groups" => &mut identities.group_policies,
                "sts-users" => &mut identities.federated_policies,
                _ => return Ok(()),
            };
            let name = name.join("/");
            mappings.insert(name.trim_end_matches(".json").into(), parse(content)?);
        }
        _ => {}
    }
    Ok(())
}

/// Replaces a file that cannot be read, and may have led to a Deny, with a policy that no server accepts. The users who depend on it
/// then arrive disabled. If the members of a group are lost, these are all users.
pub(super) fn replace_lost(identities: &mut Identities, path: &str) {
    let (policy, parts) = (path.replace(',', " "), path.split('/').collect::<Vec<_>>());
    let entity = |name: &[&str]| name.join("/").trim_end_matches(".json").to_owned();
    let (mappings, name) = match parts.as_slice() {
        ["policies", name, "policy.json"] => {
            return drop(identities.policies.insert((*name).into(), Value::Null));
        }
        ["policydb", "users", name @ ..] => (&mut identities.user_policies, entity(name)),
        ["policydb", "sts-users", name @ ..] => (&mut identities.federated_policies, entity(name)),
        ["policydb", "groups", name @ ..] => (&mut identities.group_policies, entity(name)),
        ["groups", name @ .., "members.json"] => {
            let members = identities.users.keys().cloned().collect();
            identities.groups.insert(name.join("/"), Group { members, ..Group::default() });
            (&mut identities.group_policies, name.join("/"))
        }
        _ => return,
    };
    mappings.insert(name, PolicyMapping { policy: policy.clone() });
    identities.policies.insert(policy, Value::Null);
}

/// Decrypts a file. A server with a KMS key encrypts all of them, others none.
pub fn decrypt(
    server: Option<&ServerKey>,
    path: &str,
    content: Vec<u8>,
) -> Result<Zeroizing<Vec<u8>>, String> {
    if std::str::from_utf8(&content).is_ok() {
        return Ok(Zeroizing::new(content));
    }
    let damaged = || "its encryption has an unknown format".to_owned();
    let (start, rest) = content.split_first_chunk::<5>().ok_or_else(damaged)?;
    if start[0] != 1 {
        return Err("it is encrypted with the root user's password, as MinIO did before 2021".into());
    }
    let length = u32::from_le_bytes([start[1], start[2], start[3], start[4]]) as usize;
    let (header, sealed) = rest.split_at_checked(length).ok_or_else(damaged)?;
    let header: Encryption = parse(header)?;
    let (Ok(data_key), Ok(nonce)) = (BASE64.decode(header.kmskey), BASE64.decode(header.nonce)) else {
        return Err(damaged());
    };
    let server = server
        .ok_or_else(|| format!("it is encrypted with the KMS key {}, which is not given", header.keyid))?;
    let context = |path: String| BTreeMap::from([(".minio.sys".to_owned(), path)]);
    // Two generations of servers bound the key to different paths.
    let key = server.data_key(&header.keyid, &data_key, &context(format!(".minio.sys/{path}")));
    let key = key.or_else(|_| server.data_key(&header.keyid, &data_key, &context(path.into())))?;
    let cipher = u8::from(header.algorithm != "AES-256-GCM");
    let nonce = nonce.try_into().map_err(|_| damaged())?;
    let plain = decrypt_segments(cipher, &key, nonce, sealed);
    plain.ok_or_else(|| "its encrypted content is damaged".to_owned())
}

fn service_account(account: Credentials) -> ServiceAccount {
    ServiceAccount {
        parent: account.parent_user,
        access_key: account.access_key,
        secret_key: account.secret_key,
        session_policy: session_policy(&account.session_token),
        status: account.status,
        name: account.name,
        description: account.description,
        expiration: account.expiration,
    }
}

/// Returns access key and login name, if the file is a service account of a person of a directory.
pub(super) fn login(path: &str, content: &[u8]) -> Option<(String, String)> {
    let id = path.strip_prefix("service-accounts/")?.strip_suffix("/identity.json")?;
    let token = parse::<IdentityFile>(content).ok()?.credentials.session_token;
    Some((id.to_owned(), login_in(&claims(&token)?)?))
}

fn claims(token: &str) -> Option<Value> {
    serde_json::from_slice(&URL_SAFE_NO_PAD.decode(token.split('.').nth(1)?).ok()?).ok()
}

/// Returns the policy in the claims of a token.
fn session_policy(token: &str) -> Option<Value> {
    serde_json::from_slice(&BASE64.decode(claims(token)?.get("sessionPolicy")?.as_str()?).ok()?).ok()
}

fn parse<T: DeserializeOwned>(content: &[u8]) -> Result<T, String> {
    serde_json::from_slice(content).map_err(|error| format!("it is not valid JSON: {error}"))
}

#[cfg(test)]
#[path = "identity_files_tests.rs"]
mod tests;
