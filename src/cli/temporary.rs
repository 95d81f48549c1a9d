//! `holdall serve --temporary`: a server for tests, whose data ends with it.

use anyhow::Context as _;
use serde_json::json;

use super::address_file::url;
use super::terminal;
use crate::server::RunningServer;
use crate::server::StartupBanner;
use holdall_core::config;
use holdall_core::config::Config;
use holdall_core::config::Sources;
use holdall_core::sys::disk::TemporaryDirectory;
use holdall_core::sys::machine::Machine;

/// Addresses of the listeners that no source has. A container keeps its usual ports, because they are published before the start.
const FREE_PORTS: [(&str, &str); 3] = [
    ("listen.address", "127.0.0.1:0"),
    ("listen.admin_address", "127.0.0.1:0"),
    ("console.address", "127.0.0.1:0"),
];

/// Values of other settings that no source has.
const DEFAULTS: [(&str, &str); 7] = [
    ("listen.shutdown_grace", "1s"),
    ("storage.durability", "relaxed"),
    ("memory.budget", "128MiB"),
    ("log.level", "warn"),
    ("s3.signature_v2", "true"),
    ("temporary.any_clock", "true"),
    ("temporary.root_assumes_roles", "true"),
];

/// Creates the directory of the server, and adds it and the defaults to the sources.
///
/// # Errors
/// The settings are not valid, or they name storage. A server that seems to use real disks must not delete its data at the end.
pub(super) fn prepare(sources: &mut Sources) -> anyhow::Result<TemporaryDirectory> {
    let given = config::load(sources, &Machine::observe())?;
    if given.names_storage() {
        let problem = "--temporary keeps its data in a directory of its own, but storage.volumes or storage.engines is set; \
                       remove the setting, and choose the place with TMPDIR";
        return Err(config::Error::new(vec![problem.to_owned()]).into());
    }
    let parent = std::env::temp_dir();
    let directory = TemporaryDirectory::create(&parent).with_context(|| {
        format!(
            "no temporary directory can be created in {}; choose another place with TMPDIR",
            parent.display()
        )
    })?;
    directory.make_current();
    // In the path of a volume, braces stand for several paths.
    let volume = directory.path().to_str().filter(|path| !path.contains('{'));
    let volume = volume.context("the path in TMPDIR must be UTF-8 and have no braces")?;
    let ports = FREE_PORTS.into_iter().filter(|_| !given.has_container_defaults());
    let defaults = ports.chain(DEFAULTS).filter(|(key, _)| !given.is_set(key));
    let flags = defaults.chain([("storage.volumes", volume)]);
    sources.flags.extend(flags.map(|(key, text)| (key, vec![text.to_owned()])));
    Ok(directory)
}

/// Prints the line of JSON that tells a program how to connect.
pub(super) fn print_ready(config: &Config, running: &RunningServer, banner: &StartupBanner) {
    let (access_key, generated_secret) = banner.root_keys();
    let configured_secret = config.credentials.secret_key.as_ref().map(|key| key.as_str());
    let line = json!({
        "endpoint": url(config.uses_tls(), running.address),
        "access_key": access_key,
        "secret_key": generated_secret.or(configured_secret),
        "region": config.s3.region,
        "admin_endpoint": url(config.tls.is_used_by_admin(), running.admin_address),
        "console": running.console_address.map(|address| url(config.uses_tls(), address)),
        "directory": config.storage.volumes.first(),
        "pid": std::process::id(),
    });
    // With fixed ports and keys, the server is of use without the line.
    if let Err(error) = terminal::try_print_json_line(&line) {
        tracing::error!(%error, "the line with the endpoint and the keys cannot be written to standard output");
    }
}
