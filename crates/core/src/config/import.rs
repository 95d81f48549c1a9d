//! Settings of the source of an import, which has objects that have not been imported yet.

use std::fmt;

use zeroize::Zeroizing;

use super::Config;
use super::archive;
use super::given::Given;

/// The S3 server whose data is being imported. Requests for objects that have not arrived go on to it.
#[derive(Clone, PartialEq, Eq)]
pub struct Import {
    /// Address of the server, such as `http://minio.example.com:9000`. `None` if there is no import.
    pub source: Option<String>,
    /// Region for the signatures of requests; `us-east-1`.
    pub region: String,
    /// Access key of the source.
    pub access_key: Option<String>,
    /// Secret key of the source.
    pub secret_key: Option<Zeroizing<String>>,
}

impl Default for Import {
    fn default() -> Self {
        Self { source: None, region: "us-east-1".to_owned(), access_key: None, secret_key: None }
    }
}

/// Shows whether there is a secret key, but not the key.
impl fmt::Debug for Import {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Import")
            .field("source", &self.source)
            .field("region", &self.region)
            .field("access_key", &self.access_key)
            .field("secret_key", &self.secret_key.as_ref().map(|_| "…"))
            .finish()
    }
}

impl Import {
    /// Returns the settings that are still missing, if at least one of the required settings is set.
    pub(super) fn missing(&self) -> Vec<&'static str> {
        let required = [
            ("import.source", self.source.is_some()),
            ("import.access_key", self.access_key.is_some()),
            ("import.secret_key", archive::has_secret(self.access_key.as_deref(), self.secret_key.is_some())),
        ];
        archive::missing(&required)
    }
}

pub(super) fn apply_source(config: &mut Config, given: &Given) -> Option<()> {
    archive::endpoint(given).map(|source| config.import.source = Some(source))
}

pub(super) fn apply_region(config: &mut Config, given: &Given) -> Option<()> {
    archive::region(given).map(|region| config.import.region = region)
}

pub(super) fn apply_access_key(config: &mut Config, given: &Given) -> Option<()> {
    archive::key(given).map(|key| config.import.access_key = Some(key))
}

pub(super) fn apply_secret_key(config: &mut Config, given: &Given) -> Option<()> {
    archive::key(given).map(|key| config.import.secret_key = Some(Zeroizing::new(key)))
}
