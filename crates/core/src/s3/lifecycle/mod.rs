//! Lifecycle rules of objects, and the dates of their actions
//! (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/intro-lifecycle-rules.html>).

mod document;
mod due;

use super::tagging::Tags;
use crate::base::Timestamp;

pub use document::InvalidLifecycle;
pub use document::RULES_MAX;
pub use document::read;
pub use document::read_with_keys;
pub use document::write;
pub use document::write_with_keys;
pub use due::Action;
pub use due::Calendar;
pub use due::ScheduledAction;
pub use due::VersionInfo;
pub use due::VersionState;

/// Lifecycle configuration of a bucket.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct LifecycleConfiguration {
    /// Rules in the order of the request.
    pub rules: Vec<LifecycleRule>,
    /// Minimum size for transitions, unless a rule has a filter on the size.
    pub minimum: MinimumSize,
}

/// Minimum size of objects for transitions
/// (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/lifecycle-transition-general-considerations.html>).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum MinimumSize {
    /// 128 KiB for all storage classes.
    #[default]
    Always,
    /// No minimum for `GLACIER` and `DEEP_ARCHIVE`, 128 KiB for the other classes.
    ByStorageClass,
}

impl MinimumSize {
    /// Returns the value of `x-amz-transition-default-minimum-object-size`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Always => "all_storage_classes_128K",
            Self::ByStorageClass => "varies_by_storage_class",
        }
    }

    /// Returns the setting with this name.
    pub fn from_name(name: &str) -> Option<Self> {
        [Self::Always, Self::ByStorageClass].into_iter().find(|minimum| minimum.name() == name)
    }
}

/// One rule.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct LifecycleRule {
    /// Id of the rule, unique in the bucket.
    pub id: String,
    /// `true` if the rule is enabled.
    pub is_enabled: bool,
    /// Objects that the rule applies to.
    pub filter: Filter,
    /// Expiration of current objects.
    pub expiration: Option<Expiration>,
    /// Expiration of noncurrent versions.
    pub noncurrent: Option<Noncurrent>,
    /// Number of days after which an incomplete multipart upload is aborted.
    pub abort_days: Option<u32>,
    /// Transitions of current objects to other storage classes.
    pub transitions: Vec<Transition>,
    /// Transitions of noncurrent versions.
    pub noncurrent_transitions: Vec<NoncurrentTransition>,
}

/// The actions of a rule that delete a key with all its versions. They are extensions of MinIO.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KeyExpiration {
    /// The rest of the rule. The actions only apply while the bucket has exactly this rule.
    pub rule: LifecycleRule,
    /// `ExpiredObjectAllVersions`: the expiration of the current version deletes all versions.
    pub all_versions: bool,
    /// `DelMarkerExpiration`: number of days after which a delete marker that is the latest version deletes all versions.
    pub marker_days: Option<u32>,
}

/// Filter of a rule. An object matches if it meets all conditions.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Filter {
    /// Form of the filter in the document.
    pub form: FilterForm,
    /// Prefix of the key.
    pub prefix: Option<String>,
    /// Tags that the object must have. It can have others too.
    pub tags: Tags,
    /// The object must be larger than this number of bytes.
    pub size_above: Option<u64>,
    /// The object must be smaller than this number of bytes.
    pub size_below: Option<u64>,
}

/// Form of a filter in the document.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum FilterForm {
    /// `Prefix` directly in the rule, the form of the first API version.
    #[default]
    Prefix,
    /// `Filter` without `And`. AWS allows one condition there; other servers allow several.
    Single,
    /// `Filter` with several conditions in `And`.
    And,
}

/// When objects go.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Expiration {
    /// Number of days after the object was written.
    Days(u32),
    /// Date at midnight. Objects that are written later expire at the following midnight.
    Date(Timestamp),
    /// Deletes only delete markers without other versions.
    DeleteMarker,
}

/// When noncurrent versions go.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Noncurrent {
    /// Number of days after a newer version replaced the version. It is 0 if the rule only limits the number of versions.
    pub days: u32,
    /// Number of newest noncurrent versions to keep.
    pub keep: Option<u32>,
}

/// When objects get another storage class.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Transition {
    /// Time of the transition.
    pub at: TransitionTime,
    /// New storage class.
    pub storage_class: String,
}

/// When a transition is due.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TransitionTime {
    /// Number of days after the object was written.
    Days(u32),
    /// Date at midnight.
    Date(Timestamp),
}

/// When noncurrent versions get another storage class.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NoncurrentTransition {
    /// Number of days after a newer version replaced the version.
    pub days: u32,
    /// Number of newest noncurrent versions that keep their storage class.
    pub keep: Option<u32>,
    /// New storage class.
    pub storage_class: String,
}

#[cfg(test)]
mod tests;
