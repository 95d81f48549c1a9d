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
    /// `true` if the operator has chosen to block public access to new buckets. The default alone does not count.
    pub stays_private: bool,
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
    (!name.is_empty()).then(|| DefaultBucket { name: name.to_owned(), access, stays_private: false })
}

pub(super) fn apply(config: &mut Config, given: &Given) -> Option<()> {
    let buckets = given.list().iter().filter(|text| !text.is_empty()).map(|text| parse(text));
    let buckets = buckets.collect::<Option<_>>().filter(|_| given.list().len() <= BUCKETS_MAX);
    buckets.map(|buckets| config.default_buckets = buckets)
}

/// Sets [`DefaultBucket::stays_private`], after all sources were read.
pub(super) fn apply_block(loaded: &mut Loaded) {
    let is_chosen = loaded.config.s3.block_public_access && loaded.is_set("s3.block_public_access");
    loaded.config.default_buckets.iter_mut().for_each(|bucket| bucket.stays_private = is_chosen);
}
