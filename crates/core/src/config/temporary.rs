//! Settings of a temporary server for tests that were written for a mock. Any other server refuses them.

use super::setting::PLAIN;
use super::setting::Setting;
use crate::base::AccountId;

/// Behaviour of mocks of S3.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct TemporarySettings {
    /// Signatures are accepted whatever time the clock of the client shows.
    pub any_clock: bool,
    /// Id of the main account, if it is not 0.
    pub account: Option<AccountId>,
    /// Root users can call AssumeRole.
    pub root_assumes_roles: bool,
    /// Objects of the classes `GLACIER` and `DEEP_ARCHIVE` cannot be read before they are restored.
    pub require_restore: bool,
}

pub(super) const TEMPORARY: [Setting; 4] = [
    Setting {
        key: "temporary.any_clock",
        variable: "HOLDALL_ANY_CLOCK",
        meaning: "Accept signatures from clients whose clock is frozen or wrong; only with --temporary",
        default: "true with --temporary",
        allowed: "true or false",
        apply: |config, given| given.truth().map(|any| config.temporary.any_clock = any),
        ..PLAIN
    },
    Setting {
        key: "temporary.account_id",
        variable: "HOLDALL_ACCOUNT_ID",
        meaning: "Id of the main account in ARNs and as the expected owner of buckets; only with --temporary",
        default: "none: 000000000000",
        allowed: "twelve digits, such as 123456789012",
        apply: |config, given| given.parsed().map(|id| config.temporary.account = Some(id)),
        ..PLAIN
    },
    Setting {
        key: "temporary.root_assumes_roles",
        variable: "HOLDALL_ROOT_ASSUMES_ROLES",
        meaning: "Let root users call AssumeRole, which AWS refuses; only with --temporary",
        default: "true with --temporary",
        allowed: "true or false",
        apply: |config, given| given.truth().map(|may| config.temporary.root_assumes_roles = may),
        ..PLAIN
    },
    Setting {
        key: "temporary.require_restore",
        variable: "HOLDALL_REQUIRE_RESTORE",
        meaning: "Refuse to read objects in GLACIER and DEEP_ARCHIVE before RestoreObject, as AWS does; only with --temporary",
        default: "false",
        allowed: "true or false",
        apply: |config, given| given.truth().map(|must| config.temporary.require_restore = must),
        ..PLAIN
    },
];
