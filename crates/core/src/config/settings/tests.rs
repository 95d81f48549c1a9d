use super::SETTINGS;
use crate::config::Setting;
use crate::config::variable_for_key;
use crate::sys::test_page;

/// Sections of the keys in the order of the page: section, heading, and the text above its table.
const SECTIONS: [(&str, &str, &str); 28] = [
    (
        "defaults",
        "Defaults",
        "See [Moving from MinIO](../guides/from-minio.md) and [Installation](../guides/install.md).",
    ),
    (
        "listen",
        "Listeners",
        "See [Installation](../guides/install.md) and [One public address](../guides/public-url.md).",
    ),
    ("tls", "TLS", "See [TLS](../guides/tls.md)."),
    ("acme", "ACME", "See [TLS](../guides/tls.md)."),
    (
        "storage",
        "Storage",
        "See [Volumes](../guides/volumes.md). With `storage.durability = \"relaxed\"` the server syncs nothing, and in shared mode\n\
         accepts a database that does not sync. Use it for scratch data only; the server logs a warning at every start.",
    ),
    ("storage.engines", "Shared mode", "See [Scaling out](../guides/scale-out.md)."),
    ("memory", "Memory", "See [Hardware](../guides/hardware.md)."),
    (
        "limits",
        "Connection limits",
        "These limits cannot be turned off. Each one bounds the memory or the time that a client can consume.",
    ),
    ("rate", "Rate limits", "See [Exposure to the internet](../guides/exposure.md)."),
    (
        "s3",
        "S3 service",
        "`s3.object_ownership` and `s3.block_public_access` apply when a bucket is created. Existing buckets keep their settings.",
    ),
    ("website", "Websites", "See [Websites](../guides/websites.md)."),
    ("console", "Console", "See [Console](../guides/console.md) and [Accounts](../guides/accounts.md)."),
    ("mail", "Mail", "See [Accounts](../guides/accounts.md)."),
    ("webdav", "WebDAV", "See [WebDAV](../guides/webdav.md)."),
    ("credentials", "Root credentials and master key", "See [Installation](../guides/install.md)."),
    ("ldap", "LDAP", "See [Directories](../guides/directories.md)."),
    ("openid", "OpenID Connect", "See [Directories](../guides/directories.md)."),
    ("encryption", "Encryption", "See [Encryption](../guides/encryption.md)."),
    ("archive", "Archive", "See [Archive](../guides/archive.md)."),
    ("import", "Source of an import", "See [Import](../guides/import.md)."),
    ("events", "Event notifications", "See [Events](../guides/events.md)."),
    ("jobs", "Background jobs", "See [Jobs](../concepts/jobs.md)."),
    ("log", "Log", "See [Monitoring](../guides/monitoring.md)."),
    ("traces", "Traces", "See [Monitoring](../guides/monitoring.md)."),
    ("audit", "Audit log", "See [Monitoring](../guides/monitoring.md)."),
    ("setup", "Setup file", "See [Setup file](setup-file.md)."),
    ("outgoing", "Connections to other servers", "See [Outgoing connections](outgoing.md)."),
    (
        "temporary",
        "Temporary server",
        "These are for [tests](../start/testing.md). Any other server rejects them.",
    ),
];

fn section(setting: &Setting) -> &'static str {
    setting.key.rsplit_once('.').map_or("", |(section, _)| section)
}

fn row(setting: &Setting) -> String {
    let Setting { key, variable, meaning, allowed, .. } = *setting;
    let mut names = vec![key.to_owned(), variable_for_key(key), variable.to_owned()];
    names.dedup();
    names.extend(setting.flag.map(str::to_owned));
    let names = names.join("`<br>`");
    let default = if setting.default.is_empty() { "none" } else { setting.default };
    let live = if setting.is_live { " **Reloadable.**" } else { "" };
    // Two asterisks in one cell would become emphasis.
    let text = format!("{meaning}. Allowed: {allowed}.").replace('*', "\\*");
    format!("| `{names}` | {default} | {text}{live} |\n")
}

#[test]
fn the_setting_reference_page_is_current() {
    let has_heading = |setting: &&Setting| SECTIONS.iter().any(|(name, ..)| *name == section(setting));
    assert_eq!(SETTINGS.iter().find(|setting| !has_heading(setting)), None, "its section has no heading");
    let mut text = String::new();
    for (name, heading, introduction) in SECTIONS {
        text += &format!("## {heading}\n\n{introduction}\n\n");
        text += "| key, variables and option | default | meaning |\n|---|---|---|\n";
        text.extend(SETTINGS.iter().filter(|setting| section(setting) == name).map(row));
        text += "\n";
    }
    test_page::assert_current("docs/reference/settings.md", &text);
}
