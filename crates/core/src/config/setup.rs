//! Setup file: accounts, policies, groups, users, keys, buckets and event targets that must exist.
//!
//! Secrets are in separate files or environment variables, so the setup file itself contains nothing
//! confidential. Policy documents can be in separate files too.

use std::path::Path;
use std::path::PathBuf;

use serde::Deserialize;
use serde::Serialize;
use zeroize::Zeroizing;

use super::Error;
use super::EventTarget;
use super::setup_file::SetupFile;
use super::setup_file::convert;
use super::variable::secret_warning;
use crate::sys::disk::read_text_file;

/// Contents of a setup file. It has no `Debug` implementation, because it contains secrets.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Setup {
    /// Accounts in addition to the main account.
    #[serde(rename = "account")]
    pub accounts: Vec<Account>,
    /// Managed policies.
    #[serde(rename = "policy")]
    pub policies: Vec<Policy>,
    /// Groups.
    #[serde(rename = "group")]
    pub groups: Vec<Group>,
    /// Users.
    #[serde(rename = "user")]
    pub users: Vec<User>,
    /// Access keys.
    #[serde(rename = "key")]
    pub keys: Vec<Key>,
    /// Buckets.
    #[serde(rename = "bucket")]
    pub buckets: Vec<Bucket>,
    /// Targets of event notifications. Servers of earlier releases do not know this field.
    #[serde(rename = "event_target", skip_serializing_if = "Vec::is_empty")]
    pub event_targets: Vec<AddedTarget>,
    /// Warnings for the operator about the variables with secrets.
    #[serde(skip)]
    pub warnings: Vec<String>,
}

/// An account.
#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Account {
    /// Name of the account.
    pub name: String,
    /// Email address of the contact.
    #[serde(default)]
    pub email: Option<String>,
}

/// A managed policy.
#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Policy {
    /// Name of the policy.
    pub name: String,
    /// Name or id of its account.
    #[serde(default = "main_account")]
    pub account: String,
    /// Path and description of a new policy.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[doc(hidden)]
    pub path: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[doc(hidden)]
    pub description: Option<String>,
    /// The policy document.
    #[serde(default)]
    pub document: String,
    /// File with the policy document, instead of `document`.
    #[serde(default, skip_serializing)]
    document_file: Option<PathBuf>,
}

/// A group with exactly these managed policies.
#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Group {
    /// Name of the group.
    pub name: String,
    /// Name or id of its account.
    #[serde(default = "main_account")]
    pub account: String,
    /// Names or ARNs of its managed policies.
    #[serde(default)]
    pub policies: Vec<String>,
    /// Disables the group, or enables it again. Its users do not get the policies of a disabled group.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub disabled: Option<bool>,
}

/// A user with exactly these groups and managed policies.
#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct User {
    /// Name of the user.
    pub name: String,
    /// Name or id of its account.
    #[serde(default = "main_account")]
    pub account: String,
    /// Names of its groups.
    #[serde(default)]
    pub groups: Vec<String>,
    /// Names or ARNs of its managed policies.
    #[serde(default)]
    pub policies: Vec<String>,
    /// Disables the user with all of its credentials, or enables it again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub disabled: Option<bool>,
}

/// An access key.
#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Key {
    /// Access key id.
    pub access_key: String,
    /// Name or id of its account.
    #[serde(default = "main_account")]
    pub account: String,
    /// User of the key; without a user, the key belongs to the root user of the account.
    #[serde(default)]
    pub user: Option<String>,
    /// The secret key. It is never in the setup file itself.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub secret_key: Zeroizing<String>,
    /// File with the secret key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) secret_key_file: Option<PathBuf>,
    /// Environment variable with the secret key.
    #[serde(default, skip_serializing)]
    secret_key_env: Option<String>,
    /// Policy of a service account. If set, each request must also be allowed by this policy.
    #[serde(default)]
    pub policy: Option<String>,
    /// `false` deactivates the key, and `true` activates it again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[doc(hidden)]
    pub active: Option<bool>,
    /// Time of the user's last revocation, which states that the secret is newer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[doc(hidden)]
    pub renewed_after: Option<String>,
    /// Digest with which an export states that the user had this secret.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[doc(hidden)]
    pub exported: Option<String>,
    /// End, name and description of a new key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[doc(hidden)]
    pub expires: Option<String>,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[doc(hidden)]
    pub name: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[doc(hidden)]
    pub description: String,
}

/// A bucket.
#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Bucket {
    /// Name of the bucket.
    pub name: String,
    /// Name or id of its account.
    #[serde(default = "main_account")]
    pub account: String,
}

/// A target of event notifications.
#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AddedTarget {
    /// Id of the target.
    pub id: String,
    /// URL of the target. If it contains a password, it is not in the setup file itself.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub url: Zeroizing<String>,
    /// File with the URL.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) url_file: Option<PathBuf>,
    /// Environment variable with the URL.
    #[serde(default, skip_serializing)]
    url_env: Option<String>,
}

pub(super) fn main_account() -> String {
    "main".to_owned()
}

/// Reads a setup file and the files and variables that it refers to. Relative paths start at the directory of
/// the setup file.
///
/// # Errors
/// Something cannot be read, is unknown, or is missing.
pub fn read_setup(path: &Path) -> Result<Setup, Error> {
    let file = SetupFile::read(path)?;
    let unknown = |error| {
        Error::one(format!("{}: only `holdall apply` and the server read this: {error}", path.display()))
    };
    Ok(Setup { warnings: file.warnings.clone(), ..convert(&file).map_err(unknown)? })
}

impl Policy {
    #[doc(hidden)]
    pub fn exported(
        (name, account): (String, String),
        document: String,
        path: Option<String>,
        description: Option<String>,
    ) -> Self {
        Self { name, account, path, description, document, document_file: None }
    }

    pub(super) fn read_document(&mut self, directory: &Path) -> Result<(), String> {
        if let Some(file) = self.document_file.take() {
            self.document = text_of(&directory.join(file))?.to_string();
        }
        Ok(())
    }
}

impl Key {
    /// Returns a key of the root user of an account, without further fields.
    #[doc(hidden)]
    pub fn exported((access_key, account): (String, String), secret_key: &str) -> Self {
        Self {
            access_key,
            account,
            user: None,
            secret_key: Zeroizing::new(secret_key.to_owned()),
            secret_key_file: None,
            secret_key_env: None,
            policy: None,
            active: None,
            renewed_after: None,
            exported: None,
            expires: None,
            name: String::new(),
            description: String::new(),
        }
    }

    pub(super) fn read_secret(&mut self, directory: &Path, warnings: &mut Vec<String>) -> Result<(), String> {
        let id = &self.access_key;
        self.secret_key = match (self.secret_key_file.take(), self.secret_key_env.take()) {
            _ if !self.secret_key.is_empty() => {
                return Err(format!(
                    "the setup file must not contain the secret of {id}; use secret_key_file or secret_key_env"
                ));
            }
            (Some(file), None) => secret_in_file(&directory.join(file))?,
            (None, Some(variable)) => secret_in_variable(&variable, warnings)?,
            _ => return Err(format!("{id} needs either secret_key_file or secret_key_env")),
        };
        if self.secret_key.is_empty() { Err(format!("the secret of {id} is empty")) } else { Ok(()) }
    }
}

impl AddedTarget {
    #[doc(hidden)]
    pub const fn exported(id: String, url: Zeroizing<String>) -> Self {
        Self { id, url, url_file: None, url_env: None }
    }

    pub(super) fn read_url(&mut self, directory: &Path, warnings: &mut Vec<String>) -> Result<(), String> {
        let id = &self.id;
        let is_here = !self.url.is_empty();
        match (is_here, self.url_file.take(), self.url_env.take()) {
            (true, None, None) => {}
            (false, Some(file), None) => self.url = secret_in_file(&directory.join(file))?,
            (false, None, Some(variable)) => self.url = secret_in_variable(&variable, warnings)?,
            _ => return Err(format!("the event target {id} needs either url, url_file or url_env")),
        }
        let target = EventTarget::parse(id, &self.url)?;
        match is_here && !target.password.is_empty() {
            true => Err(format!(
                "the setup file must not contain the password of the event target {id}; use url_file or url_env"
            )),
            false => Ok(()),
        }
    }
}

pub(super) fn secret_in_file(path: &Path) -> Result<Zeroizing<String>, String> {
    Ok(Zeroizing::new(text_of(path)?.trim_end().to_owned()))
}

fn secret_in_variable(variable: &str, warnings: &mut Vec<String>) -> Result<Zeroizing<String>, String> {
    let value = std::env::var(variable).map(Zeroizing::new);
    let value = value.map_err(|_| format!("the variable {variable} is not set"))?;
    warnings.extend(secret_warning(variable, &value));
    Ok(Zeroizing::new(value.trim_end_matches(['\r', '\n']).to_owned()))
}

pub(super) fn text_of(path: &Path) -> Result<Zeroizing<String>, String> {
    let text = read_text_file(path).map_err(|error| format!("{} cannot be read: {error}", path.display()))?;
    Ok(Zeroizing::new(text))
}

impl Setup {
    /// Splits the setup into single resources, in an order in which each resource comes after those that it
    /// needs.
    pub fn pieces(self) -> impl Iterator<Item = Self> {
        let Self { accounts, policies, groups, users, keys, buckets, event_targets, warnings: _ } = self;
        let accounts = accounts.into_iter().map(|one| Self { accounts: vec![one], ..Self::default() });
        let policies = policies.into_iter().map(|one| Self { policies: vec![one], ..Self::default() });
        let groups = groups.into_iter().map(|one| Self { groups: vec![one], ..Self::default() });
        let users = users.into_iter().map(|one| Self { users: vec![one], ..Self::default() });
        let keys = keys.into_iter().map(|one| Self { keys: vec![one], ..Self::default() });
        let buckets = buckets.into_iter().map(|one| Self { buckets: vec![one], ..Self::default() });
        let event_targets =
            event_targets.into_iter().map(|one| Self { event_targets: vec![one], ..Self::default() });
        accounts.chain(policies).chain(groups).chain(users).chain(keys).chain(buckets).chain(event_targets)
    }
}

#[cfg(test)]
#[path = "setup_tests.rs"]
mod tests;
