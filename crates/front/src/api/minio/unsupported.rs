//! Calls of MinIO's admin API that Holdall does not have. `mc` prints the messages.

use super::error::CallError;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;

/// Replacement for `mc batch`.
const BATCH: &str = "`holdall replication add` copies buckets, and lifecycle rules delete old objects";

/// Commands and settings to use instead of a call, by the beginning of its path.
const INSTEAD: &[(&str, &str)] = &[
    ("service", "restart the service, for example with `systemctl restart holdall`"),
    ("update", "install the new package or image, and restart the service"),
    ("config", "`holdall config show` shows the settings"),
    ("get-config-kv", "`holdall config show` shows the settings"),
    ("set-config-kv", "settings are in the configuration file and the environment"),
    ("del-config-kv", "settings are in the configuration file and the environment"),
    ("help-config-kv", "the page docs/reference/settings.md lists all settings"),
    (
        "heal",
        "damaged and missing copies are repaired without a command; `holdall status` shows what is left",
    ),
    (
        "background-heal",
        "damaged and missing copies are repaired without a command; `holdall status` shows what is left",
    ),
    ("scanner", "`holdall job list` shows the background jobs"),
    ("log", "the log is on standard error of the server, for example in `journalctl -u holdall`"),
    ("pools", "`holdall volume drain` empties a volume"),
    ("rebalance", "the copies are balanced without a command"),
    ("speedtest", "`holdall bench` measures the speed"),
    ("healthinfo", "`holdall doctor` examines server and machine"),
    ("inspect-data", "`holdall check` examines the data"),
    ("storageinfo", "`holdall volume list` shows the volumes"),
    ("accountinfo", "`holdall bucket list` shows the sizes of the buckets"),
    (
        "metrics",
        "`holdall job list` shows the background jobs, and `mc admin prometheus metrics` the metrics",
    ),
    ("list-config-history-kv", "settings are in the configuration file and the environment"),
    ("clear-config-history-kv", "settings are in the configuration file and the environment"),
    ("restore-config-history-kv", "settings are in the configuration file and the environment"),
    ("export-bucket-metadata", "`holdall import` copies buckets with their settings"),
    ("import-bucket-metadata", "`holdall import` copies buckets with their settings"),
    ("start-job", BATCH),
    ("list-jobs", BATCH),
    ("list-supported-job-types", BATCH),
    ("generate-job", BATCH),
    ("status-job", BATCH),
    ("describe-job", BATCH),
    ("cancel-job", BATCH),
    ("temporary-account-info", "the server keeps no list of temporary credentials"),
    (
        "revoke-tokens",
        "temporary credentials are revoked when their user is disabled or gets another secret key",
    ),
    ("site-replication", "`holdall replication add` copies a bucket to another server"),
    ("replication", "`holdall replication list` shows what waits"),
    ("tier", "HOLDALL_ARCHIVE_ENDPOINT sets the server for archived objects"),
    ("idp-config", "LDAP and OpenID Connect are settings of the server; see docs/guides/directories.md"),
    (
        "idp/ldap",
        "the setting ldap.address connects a directory; docs/guides/directories.md lists the commands for it",
    ),
    ("idp", "`aws iam create-open-id-connect-provider` registers an identity provider"),
    ("export-iam", "`aws iam list-users` and the console show users and policies"),
    ("import-iam", "`holdall apply` creates users, groups, policies and keys from a file"),
    ("top", "the metrics of the admin listener count requests"),
];

/// Returns the error for a call that does not exist here. `path` is what follows `/minio/`.
pub(super) fn error(path: &str) -> CallError {
    let name =
        path.split_once("/v").and_then(|(_, rest)| rest.split_once('/')).map_or(path, |(_, name)| name);
    let instead = match path.starts_with("kms/") {
        true => Some("keys for SSE-KMS are in a Vault, which HOLDALL_VAULT_ADDRESS connects"),
        false => {
            INSTEAD.iter().find(|(beginning, _)| name.starts_with(beginning)).map(|(_, instead)| *instead)
        }
    };
    let message = match instead {
        Some(instead) => format!("Holdall does not have this command of MinIO: {instead}."),
        None => "Holdall does not have this command of MinIO.".to_owned(),
    };
    Error::with(ErrorCode::NotImplemented, message).into()
}
