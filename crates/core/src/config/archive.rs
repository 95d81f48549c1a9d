//! Settings of the archive tier.

use std::fmt;

use zeroize::Zeroizing;

use super::Config;
use super::given::Given;

/// Beginning of an access key that names a profile in the shared credentials file.
pub(crate) const PROFILE_PREFIX: &str = "profile:";

/// A bucket on another S3 server that stores the objects of some storage classes.
#[derive(Clone, PartialEq, Eq)]
pub struct Archive {
    /// Address of the server, such as `https://s3.example.com`. `None` turns archiving off.
    pub endpoint: Option<String>,
    /// Name of the bucket.
    pub bucket: Option<String>,
    /// Prefix of all object names in that bucket; empty, or ends with a slash.
    pub prefix: String,
    /// Region for the signatures of requests; `us-east-1`.
    pub region: String,
    /// Access key of the other server.
    pub access_key: Option<String>,
    /// Secret key of the other server.
    pub secret_key: Option<Zeroizing<String>>,
    /// Storage classes that are archived; `GLACIER_IR`, `GLACIER` and `DEEP_ARCHIVE`.
    pub storage_classes: Vec<String>,
}

impl Default for Archive {
    fn default() -> Self {
        Self {
            endpoint: None,
            bucket: None,
            prefix: String::new(),
            region: "us-east-1".to_owned(),
            access_key: None,
            secret_key: None,
            storage_classes: ["GLACIER_IR", "GLACIER", "DEEP_ARCHIVE"].map(str::to_owned).into(),
        }
    }
}

/// Shows whether there is a secret key, but not the key.
impl fmt::Debug for Archive {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Archive")
            .field("endpoint", &self.endpoint)
            .field("bucket", &self.bucket)
            .field("prefix", &self.prefix)
            .field("region", &self.region)
            .field("access_key", &self.access_key)
            .field("secret_key", &self.secret_key.as_ref().map(|_| "…"))
            .field("storage_classes", &self.storage_classes)
            .finish()
    }
}

impl Archive {
    /// Returns the settings that are still missing, if at least one of the required settings is set.
    pub(super) fn missing(&self) -> Vec<&'static str> {
        let required = [
            ("archive.endpoint", self.endpoint.is_some()),
            ("archive.bucket", self.bucket.is_some()),
            ("archive.access_key", self.access_key.is_some()),
            ("archive.secret_key", has_secret(self.access_key.as_deref(), self.secret_key.is_some())),
        ];
        missing(&required)
    }
}

/// Returns the address of an S3 server: scheme and host, optionally with a port.
pub(super) fn endpoint(given: &Given) -> Option<String> {
    let endpoint = given.text()?.trim_end_matches('/');
    let host = endpoint.strip_prefix("https://").or_else(|| endpoint.strip_prefix("http://"))?;
    let usable =
        !host.is_empty() && host.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-.:[]".contains(&byte));
    usable.then(|| endpoint.to_owned())
}

/// Returns the name of a region.
pub(super) fn region(given: &Given) -> Option<String> {
    given.text().filter(|region| is_name(region, b"")).map(str::to_owned)
}

/// Returns an access key or a secret key of another server.
pub(super) fn key(given: &Given) -> Option<String> {
    given.visible().map(str::to_owned)
}

/// Returns whether an access key stands for credentials in the environment of the process, if it has no secret key.
pub fn names_credential_source(access_key: &str) -> bool {
    access_key == "environment"
        || access_key.strip_prefix(PROFILE_PREFIX).is_some_and(|name| !name.is_empty())
}

/// Returns whether the secret key of another server is set, or is not needed.
pub(super) fn has_secret(access_key: Option<&str>, is_set: bool) -> bool {
    is_set || access_key.is_some_and(names_credential_source)
}

pub(super) fn apply_endpoint(config: &mut Config, given: &Given) -> Option<()> {
    endpoint(given).map(|endpoint| config.archive.endpoint = Some(endpoint))
}

pub(super) fn apply_bucket(config: &mut Config, given: &Given) -> Option<()> {
    let bucket = given.text()?;
    is_name(bucket, b"").then(|| config.archive.bucket = Some(bucket.to_owned()))
}

pub(super) fn apply_prefix(config: &mut Config, given: &Given) -> Option<()> {
    let prefix = given.text()?.trim_matches('/');
    is_name(prefix, b"/").then(|| config.archive.prefix = format!("{prefix}/"))
}

pub(super) fn apply_region(config: &mut Config, given: &Given) -> Option<()> {
    region(given).map(|region| config.archive.region = region)
}

pub(super) fn apply_access_key(config: &mut Config, given: &Given) -> Option<()> {
    key(given).map(|key| config.archive.access_key = Some(key))
}

pub(super) fn apply_secret_key(config: &mut Config, given: &Given) -> Option<()> {
    key(given).map(|key| config.archive.secret_key = Some(Zeroizing::new(key)))
}

/// All S3 storage classes with slower or less frequent access than STANDARD.
pub(super) const STORAGE_CLASSES: [&str; 7] = [
    "REDUCED_REDUNDANCY",
    "STANDARD_IA",
    "ONEZONE_IA",
    "INTELLIGENT_TIERING",
    "GLACIER",
    "GLACIER_IR",
    "DEEP_ARCHIVE",
];

pub(super) fn apply_storage_classes(config: &mut Config, given: &Given) -> Option<()> {
    let classes = given.list();
    let usable = !classes.is_empty() && classes.iter().all(|class| STORAGE_CLASSES.contains(&class.as_str()));
    usable.then(|| config.archive.storage_classes = classes.to_vec())
}

/// Accepts any name, because providers have classes of their own, except those of AWS that need a restore before a read.
pub(super) fn apply_remote_storage_class(config: &mut Config, given: &Given) -> Option<()> {
    let needs_restore =
        |class: &str| ["GLACIER", "DEEP_ARCHIVE"].iter().any(|cold| cold.eq_ignore_ascii_case(class));
    let class =
        given.text().filter(|class| is_name(class, b"") && class.len() <= 64 && !needs_restore(class));
    class.map(|class| config.remote_storage_class = Some(class.to_owned()))
}

fn is_name(text: &str, extra: &[u8]) -> bool {
    let allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte) || extra.contains(&byte);
    !text.is_empty() && text.bytes().all(allowed)
}

/// Returns the required settings that are not set, if at least one of them is set.
pub(super) fn missing(required: &[(&'static str, bool)]) -> Vec<&'static str> {
    let is_configured = required.iter().any(|(_, is_set)| *is_set);
    required.iter().filter(|(_, is_set)| is_configured && !is_set).map(|(key, _)| *key).collect()
}
