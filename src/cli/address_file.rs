//! The file of `listen.address_file`, which tells programs on the same machine where the server listens. It has two lines:
//!
//! ```text
//! s3 https://127.0.0.1:9000
//! admin http://127.0.0.1:9002
//! ```
//!
//! If the server has generated its credentials, a second file, with `.credentials` added to the name, has the path of their file.

use std::net::SocketAddr;
use std::path::Path;
use std::path::PathBuf;

use super::settings;
use crate::server::RunningServer;
use crate::server::banner::reachable;
use holdall_core::config::Loaded;
use holdall_core::sys::disk::read_text_file;
use holdall_core::sys::disk::replace_private_file;

/// Writes the file, if the settings name one. The server also works without it.
pub(super) fn write(loaded: &Loaded, running: &RunningServer, credentials: Option<&Path>) {
    let Some(path) = &loaded.config.address_file else { return };
    let tls = &loaded.config.tls;
    let (s3, admin) =
        (url(loaded.config.uses_tls(), running.address), url(tls.is_used_by_admin(), running.admin_address));
    let pointed = credentials.map_or(Ok(()), |file| {
        replace_private_file(&pointer(path), std::path::absolute(file)?.as_os_str().as_encoded_bytes())
    });
    if let Err(error) =
        replace_private_file(path, format!("s3 {s3}\nadmin {admin}\n").as_bytes()).and(pointed)
    {
        tracing::warn!(%error, path = %path.display(), "listen.address_file cannot be written");
    }
}

/// Returns the URL at which a program on this machine reaches a listener.
pub(super) fn url(uses_tls: bool, address: SocketAddr) -> String {
    format!("{}://{}", if uses_tls { "https" } else { "http" }, reachable(address))
}

/// Returns the URL of the admin listener, if `HOLDALL_ADDRESS_FILE` names a file with it.
pub(super) fn admin_url() -> Option<String> {
    let text = read_text_file(&of_environment()?).ok()?;
    text.lines().find_map(|line| line.strip_prefix("admin ")).map(str::to_owned)
}

/// Returns the file with the generated credentials of the server that has written `HOLDALL_ADDRESS_FILE`.
pub(super) fn credentials_file() -> Option<PathBuf> {
    read_text_file(&pointer(&of_environment()?)).ok().map(|path| PathBuf::from(path.as_str()))
}

fn of_environment() -> Option<PathBuf> {
    settings::variable("listen.address_file").map(PathBuf::from)
}

fn pointer(address_file: &Path) -> PathBuf {
    address_file.with_added_extension("credentials")
}
