//! All that a setup file can contain. [`Setup`] is the part that the library has released.

use std::collections::BTreeMap;
use std::path::Path;
use std::path::PathBuf;

use serde::Deserialize;
use serde::Serialize;
use zeroize::Zeroizing;

use super::Error;
use super::setup::AddedTarget;
use super::setup::Key;
use super::setup::Policy;
use super::setup::Setup;
use super::setup::main_account;
use super::setup::secret_in_file;
use super::setup::text_of;
use super::typography;

/// Tags, inline policies or settings, by their names.
pub type NamedTexts = BTreeMap<String, String>;

/// The path of a secret beside a setup file, and the secret.
type SecretFile = (PathBuf, Zeroizing<String>);

/// Contents of a setup file. Fields that are not set are not sent, because servers of earlier releases do not know them.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct SetupFile {
    #[serde(rename = "account", skip_serializing_if = "Vec::is_empty")]
    pub accounts: Vec<AccountEntry>,
    #[serde(rename = "policy", skip_serializing_if = "Vec::is_empty")]
    pub policies: Vec<Policy>,
    #[serde(rename = "group", skip_serializing_if = "Vec::is_empty")]
    pub groups: Vec<EntityEntry>,
    #[serde(rename = "user", skip_serializing_if = "Vec::is_empty")]
    pub users: Vec<EntityEntry>,
    #[serde(rename = "provider", skip_serializing_if = "Vec::is_empty")]
    pub providers: Vec<ProviderEntry>,
    #[serde(rename = "role", skip_serializing_if = "Vec::is_empty")]
    pub roles: Vec<EntityEntry>,
    #[serde(rename = "key", skip_serializing_if = "Vec::is_empty")]
    pub keys: Vec<Key>,
    #[serde(rename = "event_target", skip_serializing_if = "Vec::is_empty")]
    pub event_targets: Vec<AddedTarget>,
    #[serde(rename = "bucket", skip_serializing_if = "Vec::is_empty")]
    pub buckets: Vec<BucketEntry>,
    /// Warnings for the operator about the variables with secrets.
    #[serde(skip)]
    pub warnings: Vec<String>,
}

/// An account. Policies and ACLs name its ids, so an export has them.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AccountEntry {
    pub name: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub email: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub id: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub canonical_id: Option<String>,
    /// The XML document of S3.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub public_access_block: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub password_policy: Option<serde_json::Map<String, serde_json::Value>>,
}

/// A user, a group or a role, with exactly these managed policies and groups. Other fields change only what they name.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct EntityEntry {
    pub name: String,
    #[serde(default = "main_account")]
    pub account: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub path: Option<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub groups: Vec<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub policies: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub disabled: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub boundary: Option<String>,
    /// Trust policy of a role.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub trust: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub description: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub session_seconds: Option<u32>,
    /// Argon2 hash of the password that a user gets if it has none. It is never in the setup file itself.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub password_hash: Option<Zeroizing<String>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    password_hash_file: Option<PathBuf>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub must_change_password: Option<bool>,
    /// `true` if the person has chosen the name, and no administrator.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub chosen_name: Option<bool>,
    /// Time of the user's last revocation, which states that the password is newer.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub renewed_after: Option<String>,
    /// Digest with which an export identifies the entity, and the password if the entry has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub exported: Option<String>,
    /// Bucket of the home folder that a user gets if it has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub home: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub home_quota: Option<u64>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub tags: NamedTexts,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub inline_policies: NamedTexts,
}

/// An OpenID Connect provider of IAM.
#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ProviderEntry {
    pub url: String,
    #[serde(default = "main_account")]
    pub account: String,
    #[serde(default)]
    pub client_ids: Vec<String>,
    #[serde(default)]
    pub thumbprints: Vec<String>,
}

/// A bucket. Settings that it does not name stay as they are.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct BucketEntry {
    pub name: String,
    #[serde(default = "main_account")]
    pub account: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub quota_bytes: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub quota_objects: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub compression: Option<bool>,
    /// A duration, `off` or `default`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub trash: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub trash_bytes: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub owner_may_empty_trash: Option<bool>,
    /// Documents of S3 by their sub-resources. An empty one deletes the setting.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub settings: NamedTexts,
}

impl EntityEntry {
    /// Returns the name of a field that is set, although an entity of this kind does not have it.
    pub(crate) fn foreign_field(&self, kind: &str) -> Option<&'static str> {
        let fields = [
            ("groups", !self.groups.is_empty(), "user"),
            ("disabled", self.disabled.is_some(), "user group"),
            ("boundary", self.boundary.is_some(), "user role"),
            ("tags", !self.tags.is_empty(), "user role"),
            ("trust", self.trust.is_some(), "role"),
            ("description", self.description.is_some(), "role"),
            ("session_seconds", self.session_seconds.is_some(), "role"),
            ("password_hash_file", self.password_hash.is_some() || self.password_hash_file.is_some(), "user"),
            ("must_change_password", self.must_change_password.is_some(), "user"),
            ("chosen_name", self.chosen_name.is_some(), "user"),
            ("renewed_after", self.renewed_after.is_some(), "user"),
            ("home", self.home.is_some() || self.home_quota.is_some(), "user"),
        ];
        fields
            .into_iter()
            .find(|(_, is_set, kinds)| *is_set && !kinds.contains(kind))
            .map(|(field, ..)| field)
    }
}

impl SetupFile {
    /// Reads a setup file and the files and variables that it refers to. Relative paths start at its directory.
    pub fn read(path: &Path) -> Result<Self, Error> {
        let invalid = |reason: String| Error::new(vec![format!("{}: {reason}", path.display())]);
        let text = text_of(path).map_err(Error::one)?;
        let mut setup: Self = toml::from_str(&text).map_err(|error| {
            let hint = error.span().map(|span| typography::hint(&text, span.start)).unwrap_or_default();
            invalid(format!("{}{hint}", error.to_string().trim_end()))
        })?;
        setup.check().map_err(invalid)?;
        let directory = path.parent().unwrap_or(Path::new(""));
        for policy in &mut setup.policies {
            policy.read_document(directory).map_err(Error::one)?;
        }
        for key in &mut setup.keys {
            key.read_secret(directory, &mut setup.warnings).map_err(invalid)?;
        }
        for target in &mut setup.event_targets {
            target.read_url(directory, &mut setup.warnings).map_err(invalid)?;
        }
        for user in &mut setup.users {
            if user.password_hash.is_some() {
                return Err(invalid(format!(
                    "the setup file must not contain the password of {}; use password_hash_file",
                    user.name
                )));
            }
            let file = user.password_hash_file.take();
            user.password_hash =
                file.map(|file| secret_in_file(&directory.join(file))).transpose().map_err(invalid)?;
        }
        Ok(setup)
    }

    /// Refuses fields that an entity of its kind does not have.
    pub fn check(&self) -> Result<(), String> {
        for (kind, entities) in [("group", &self.groups), ("user", &self.users), ("role", &self.roles)] {
            if let Some((name, field)) =
                entities.iter().find_map(|entity| Some((&entity.name, entity.foreign_field(kind)?)))
            {
                return Err(format!("unknown field `{field}` of the {kind} {name}"));
            }
        }
        Ok(())
    }

    /// Splits the setup into single resources, in an order in which each comes after those that it needs. The settings of a
    /// bucket can name other buckets, so they come after all of them.
    pub fn pieces(self) -> Vec<Self> {
        fn each<T>(items: Vec<T>, place: fn(&mut SetupFile) -> &mut Vec<T>) -> Vec<SetupFile> {
            let piece = |item| {
                let mut piece = SetupFile::default();
                place(&mut piece).push(item);
                piece
            };
            items.into_iter().map(piece).collect()
        }
        let Self {
            accounts,
            policies,
            groups,
            users,
            providers,
            roles,
            keys,
            event_targets,
            mut buckets,
            warnings: _,
        } = self;
        let bare = buckets
            .iter()
            .map(|bucket| BucketEntry { settings: NamedTexts::new(), ..bucket.clone() })
            .collect();
        buckets.retain(|bucket| !bucket.settings.is_empty());
        let pieces = [
            each(accounts, |piece| &mut piece.accounts),
            each(policies, |piece| &mut piece.policies),
            each(groups, |piece| &mut piece.groups),
            each(users, |piece| &mut piece.users),
            each(providers, |piece| &mut piece.providers),
            each(roles, |piece| &mut piece.roles),
            each(keys, |piece| &mut piece.keys),
            each(bare, |piece| &mut piece.buckets),
            each(event_targets, |piece| &mut piece.event_targets),
            each(buckets, |piece| &mut piece.buckets),
        ];
        pieces.into_iter().flatten().collect()
    }

    /// Returns the text of the setup file, and the secrets with the paths under which it names them.
    pub fn write(mut self, folder: &str) -> Result<(String, Vec<SecretFile>), toml::ser::Error> {
        let mut secrets = Vec::new();
        let mut file_for = |kind: &str, secret: Zeroizing<String>| {
            let path = Path::new(folder).join(format!("{kind}-{}", secrets.len() + 1));
            secrets.push((path.clone(), secret));
            path
        };
        self.keys
            .iter_mut()
            .for_each(|key| key.secret_key_file = Some(file_for("key", std::mem::take(&mut key.secret_key))));
        for target in &mut self.event_targets {
            target.url_file = Some(file_for("event-target", std::mem::take(&mut target.url)));
        }
        for user in &mut self.users {
            user.password_hash_file = user.password_hash.take().map(|hash| file_for("password", hash));
        }
        Ok((toml::to_string(&self)?, secrets))
    }
}

/// Converts between the two forms of a setup, which have the same JSON. Fails if one has fields that the other lacks.
pub(super) fn convert<T: serde::de::DeserializeOwned>(setup: &impl Serialize) -> serde_json::Result<T> {
    serde_json::to_value(setup).and_then(serde_json::from_value)
}

impl From<&Setup> for SetupFile {
    fn from(setup: &Setup) -> Self {
        // A setup file has all fields of a setup.
        convert(setup).unwrap_or_default()
    }
}
