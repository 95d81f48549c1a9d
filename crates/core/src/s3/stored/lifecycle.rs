//! Lifecycle rules of buckets.

use super::stored;
use crate::base::Timestamp;
use crate::s3::lifecycle::Expiration;
use crate::s3::lifecycle::Filter;
use crate::s3::lifecycle::FilterForm;
use crate::s3::lifecycle::KeyExpiration;
use crate::s3::lifecycle::LifecycleConfiguration;
use crate::s3::lifecycle::LifecycleRule;
use crate::s3::lifecycle::MinimumSize;
use crate::s3::lifecycle::Noncurrent;
use crate::s3::lifecycle::NoncurrentTransition;
use crate::s3::lifecycle::Transition;
use crate::s3::lifecycle::TransitionTime;
use crate::s3::tagging::Tags;

stored! {
    struct LifecycleConfiguration { rules: Vec<LifecycleRule>, minimum: MinimumSize }

    enum MinimumSize { Always, ByStorageClass }

    struct LifecycleRule {
        id: String,
        is_enabled: bool,
        filter: Filter,
        expiration: Option<Expiration>,
        noncurrent: Option<Noncurrent>,
        abort_days: Option<u32>,
        transitions: Vec<Transition>,
        noncurrent_transitions: Vec<NoncurrentTransition>,
    }

    struct KeyExpiration { rule: LifecycleRule, all_versions: bool, marker_days: Option<u32> }

    struct Filter {
        form: FilterForm,
        prefix: Option<String>,
        tags: Tags,
        size_above: Option<u64>,
        size_below: Option<u64>,
    }

    enum FilterForm { Prefix, Single, And }

    enum Expiration { Days(u32), Date(Timestamp), DeleteMarker }

    struct Noncurrent { days: u32, keep: Option<u32> }

    struct Transition { at: TransitionTime, storage_class: String }

    enum TransitionTime { Days(u32), Date(Timestamp) }

    struct NoncurrentTransition { days: u32, keep: Option<u32>, storage_class: String }
}
