//! Settings for commands that open the volumes directly: configuration file, environment and flags.

use std::path::PathBuf;

use holdall_core::config::Loaded;
use holdall_core::config::MINIO_VARIABLES;
use holdall_core::config::Sources;
use holdall_core::config::acme::GivenAcme;
use holdall_core::config::unquoted;
use holdall_core::sys::machine;
use holdall_core::sys::machine::Machine;
use holdall_core::tls::Connector;

/// Applies the settings of outgoing connections to this process.
///
/// # Errors
/// One of their files cannot be used.
pub(super) fn apply_outgoing(loaded: &Loaded) -> anyhow::Result<()> {
    Ok(Connector::configure(&loaded.config.outgoing).map(drop)?)
}

/// Returns the sources of settings. Flags override the others; flags without a value are omitted.
pub(super) fn sources(file: Option<&PathBuf>, flags: Vec<(&'static str, Vec<String>)>) -> Sources {
    let is_setting = |(name, _): &(String, String)| {
        // The loader reports a name in lower case, or after the byte order mark of a file.
        name.trim_start_matches('\u{feff}').to_ascii_uppercase().starts_with("HOLDALL_")
            || name.starts_with(MINIO_VARIABLES)
            || name == "HOME"
    };
    let environment = std::env::vars_os()
        .map(|(name, text)| (name.to_string_lossy().into_owned(), text.to_string_lossy().into_owned()));
    Sources {
        file: file.cloned().or_else(file_of_environment),
        environment: environment.filter(is_setting).collect(),
        flags: flags.into_iter().filter(|(_, values)| !values.is_empty()).collect(),
    }
}

/// Returns the sources for a command that has no admin listener. `HOLDALL_ADMIN_ADDRESS` can then be the URL of a server.
pub(super) fn without_listener(file: Option<&PathBuf>, flags: Vec<(&'static str, Vec<String>)>) -> Sources {
    let mut sources = sources(file, flags);
    let names = ["HOLDALL_ADMIN_ADDRESS", "HOLDALL_LISTEN_ADMIN_ADDRESS"];
    sources.environment.retain(|(name, _)| !names.contains(&name.as_str()));
    sources
}

/// Returns the text of the variable of a setting, under either of its names.
pub(super) fn variable(key: &str) -> Option<String> {
    holdall_core::config::setting_variable(key, |name| std::env::var(name).ok()).map(|(_, text)| text)
}

/// Returns the path in `HOLDALL_CONFIG`. Quotation marks around it are removed, unless they are part of the name of an
/// existing file.
fn file_of_environment() -> Option<PathBuf> {
    let path = PathBuf::from(std::env::var_os("HOLDALL_CONFIG")?);
    let meant = path.to_str().filter(|_| !path.exists()).map(|text| PathBuf::from(unquoted(text.trim())));
    Some(meant.unwrap_or(path)).filter(|path| !path.as_os_str().is_empty())
}

/// Loads the settings for a command that opens no listener.
pub(super) fn for_stopped_server(
    file: Option<&PathBuf>,
    flags: Vec<(&'static str, Vec<String>)>,
    machine: &Machine,
) -> anyhow::Result<Loaded> {
    let mut loaded = holdall_core::config::load(&without_listener(file, flags), machine)?;
    // The public URL that ACME needs can be on the command line of the server.
    if loaded.config.site.public_url.is_none() {
        loaded.config.acme = GivenAcme::default();
    }
    Ok(loaded)
}

/// Returns the checked settings for a command that opens the storage as a server does, and prepares the process for it.
pub(super) fn for_storage(
    file: Option<&PathBuf>,
    flags: Vec<(&'static str, Vec<String>)>,
) -> anyhow::Result<Loaded> {
    let machine = Machine::observe();
    let mut loaded = for_stopped_server(file, flags, &machine)?;
    let state_directories = holdall_core::config::default_state_directories(|name| std::env::var(name).ok());
    loaded.config.storage.state_directories.extend(state_directories);
    loaded.config.check(&machine)?;
    apply_outgoing(&loaded)?;
    machine::raise_open_files();
    machine::keep_files_private();
    Ok(loaded)
}
