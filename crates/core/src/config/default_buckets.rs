//! Buckets that every start creates if they are missing.

use super::Config;
use super::given::Given;
use super::loaded::Loaded;

/// Key of the setting.
pub(super) const KEY: &str = "setup.buckets";

/// Maximum number of buckets in the setting. Each one is a commit before the server is ready.
const BUCKETS_MAX: usize = 1000;

/// Access to a new bucket without credentials, with the names of `mc anonymous set`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AnonymousAccess {
    /// No access.
    Private,
    /// List and read.
    Download,
    /// Write and delete.
    Upload,
    /// Both.
    Public,
}

/// A bucket of the setting.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DefaultBucket {
    /// The name is checked when the bucket is created.
    pub name: String,
    pub access: AnonymousAccess,
}

/// Parses `name` or `name:access`.
pub(super) fn parse(text: &str) -> Option<DefaultBucket> {
    let (name, access) = text.trim().split_once(':').unwrap_or((text.trim(), ""));
    let access = match access {
        "" | "none" | "private" => AnonymousAccess::Private,
        "download" => AnonymousAccess::Download,
        "upload" => AnonymousAccess::Upload,
        "public" => AnonymousAccess::Public,
        _ => return None,
    };
    (!name.is_empty()).then(|| DefaultBucket { name: name.to_owned(), access })
}

pub(super) fn check(_: &mut Config, given: &Given) -> Option<()> {
    let is_valid = |text: &String| text.is_empty() || parse(text).is_some();
    (given.list().len() <= BUCKETS_MAX && given.list().iter().all(is_valid)).then_some(())
}

impl Loaded {
    /// Returns the buckets of the setting.
    #[doc(hidden)]
    pub fn default_buckets(&self) -> Vec<DefaultBucket> {
        self.texts(KEY).iter().filter_map(|text| parse(text)).collect()
    }

    /// Returns whether the operator has chosen to block public access to new buckets. The default alone does not count.
    #[doc(hidden)]
    pub fn insists_on_private_buckets(&self) -> bool {
        self.config.s3.block_public_access && self.origin("s3.block_public_access").is_some()
    }
}
