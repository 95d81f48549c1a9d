//! Settings of the engines that several servers share.

use std::fmt;
use std::time::Duration;

use zeroize::Zeroizing;

use super::Config;
use super::archive::has_secret;
use super::connection_string;
use super::connection_string::ConnectionString;
use super::given::Given;

/// Database for metadata and store for part files. If neither is set, both are on the volumes of this machine.
#[derive(Clone, PartialEq, Eq)]
pub struct Engines {
    /// Connection string of the database. It can contain a password.
    pub metadata: Option<Zeroizing<String>>,
    /// URL of the store for part files.
    pub parts: Option<String>,
    /// Access key of the store, if it is an S3 bucket.
    pub access_key: Option<String>,
    /// Secret key of the store, if it is an S3 bucket.
    pub secret_key: Option<Zeroizing<String>>,
    /// Region for the signatures of requests to the store; `us-east-1`.
    pub region: String,
    /// Time after which parts that no object references are deleted, 3 s to 30 days; 15 minutes.
    pub reclaim_delay: Duration,
}

impl Default for Engines {
    fn default() -> Self {
        Self {
            metadata: None,
            parts: None,
            access_key: None,
            secret_key: None,
            region: "us-east-1".to_owned(),
            reclaim_delay: Duration::from_secs(15 * 60),
        }
    }
}

/// Shows which secrets there are, but not the secrets.
impl fmt::Debug for Engines {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Engines")
            .field("metadata", &self.metadata.as_ref().map(|_| "…"))
            .field("parts", &self.parts)
            .field("access_key", &self.access_key)
            .field("secret_key", &self.secret_key.as_ref().map(|_| "…"))
            .field("region", &self.region)
            .field("reclaim_delay", &self.reclaim_delay)
            .finish()
    }
}

impl Engines {
    /// Returns whether metadata and part files are in shared engines.
    pub const fn are_distributed(&self) -> bool {
        self.metadata.is_some() && self.parts.is_some()
    }

    /// Returns the hosts and the name of the database, without user, password and parameters. Of pairs of
    /// `keyword=value`, it returns only the hosts or the service.
    pub fn database(&self) -> &str {
        self.metadata.as_ref().map_or("", |text| connection_string::place(text))
    }

    /// Describes a mistake in the syntax of the connection string.
    #[doc(hidden)]
    pub fn syntax_problem(&self) -> Option<String> {
        let error = ConnectionString::parse(self.metadata.as_ref()?).err()?;
        Some(format!("storage.engines.metadata cannot be used: {error}"))
    }
}

impl Config {
    /// Adds the contradictions between the engines and other settings to `problems`.
    pub(super) fn check_engines(&self, problems: &mut Vec<String>) {
        problems.extend(self.storage.engines.syntax_problem());
        let Engines { metadata, parts, .. } = &self.storage.engines;
        let (set, missing) = match (metadata, parts) {
            (None, None) => return,
            (Some(_), None) => ("storage.engines.metadata", "storage.engines.parts"),
            (None, Some(_)) => ("storage.engines.parts", "storage.engines.metadata"),
            (Some(_), Some(_)) => return self.check_shared(problems),
        };
        problems.push(format!(
            "{set} is set, but {missing} is not; set both, or neither to keep the data on this machine"
        ));
    }

    fn check_shared(&self, problems: &mut Vec<String>) {
        let defaults = super::Storage::default();
        let is_s3 = self.storage.engines.parts.as_ref().is_some_and(|parts| parts.starts_with("s3"));
        let Engines { access_key, secret_key, .. } = &self.storage.engines;
        let has_keys = access_key.is_some() && has_secret(access_key.as_deref(), secret_key.is_some());
        let contradictions = [
            (
                self.storage.volumes != defaults.volumes,
                "storage.engines keeps the data in other systems, but volumes are given too; remove one of them",
            ),
            (
                self.storage.replicas.is_some(),
                "with storage.engines, the store of the part files makes the copies; remove storage.replicas",
            ),
            (
                self.archive.endpoint.is_some(),
                "the archive needs volumes on this machine; remove the archive settings or storage.engines",
            ),
            (
                self.credentials.access_key.is_none() && self.credentials.secret_key.is_none(),
                "all servers that share storage.engines need the same root credentials; set HOLDALL_ACCESS_KEY and \
                 HOLDALL_SECRET_KEY",
            ),
            (
                is_s3 && !has_keys,
                "storage.engines.parts is an S3 bucket; set storage.engines.access_key and storage.engines.secret_key",
            ),
        ];
        problems.extend(
            contradictions.iter().filter(|(is_wrong, _)| *is_wrong).map(|(_, why)| (*why).to_owned()),
        );
    }
}

pub(super) fn apply_metadata(config: &mut Config, given: &Given) -> Option<()> {
    let text = given.text().filter(|text| connection_string::has_form(text))?;
    config.storage.engines.metadata = Some(Zeroizing::new(text.to_owned()));
    Some(())
}

/// Schemes of the stores for part files.
const PART_SCHEMES: [&str; 7] = ["s3://", "s3+http://", "rados:", "hdfs://", "gs://", "az://", "az+http://"];

pub(super) fn apply_parts(config: &mut Config, given: &Given) -> Option<()> {
    let url = given.visible()?;
    let is_known = PART_SCHEMES.iter().any(|scheme| url.len() > scheme.len() && url.starts_with(scheme));
    is_known.then(|| config.storage.engines.parts = Some(url.to_owned()))
}

pub(super) fn apply_access_key(config: &mut Config, given: &Given) -> Option<()> {
    given.visible().map(|key| config.storage.engines.access_key = Some(key.to_owned()))
}

pub(super) fn apply_secret_key(config: &mut Config, given: &Given) -> Option<()> {
    given.visible().map(|key| config.storage.engines.secret_key = Some(Zeroizing::new(key.to_owned())))
}

pub(super) fn apply_region(config: &mut Config, given: &Given) -> Option<()> {
    let region = given.text()?;
    let is_name =
        !region.is_empty() && region.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-');
    is_name.then(|| region.clone_into(&mut config.storage.engines.region))
}

#[cfg(test)]
#[path = "engines_tests.rs"]
mod tests;
