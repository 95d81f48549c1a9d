//! Credentials for requests to the admin API.

use std::io;
use std::path::Path;

use anyhow::Context as _;
use anyhow::bail;
use zeroize::Zeroizing;

use crate::cli::address_file;
use crate::cli::settings::sources;
use crate::cli::settings::variable;
use crate::server::doctor::find_root_credentials;
use holdall_core::auth::Secret;
use holdall_core::config;
use holdall_core::config::Config;
use holdall_core::sys::disk::read_private_file;
use holdall_core::sys::disk::read_volume_secret;

/// Access key and secret key of the root user.
type RootKeys = (String, Secret);

/// File in which `holdall serve` without arguments stores generated credentials.
const DEFAULT_FILE: &str = "./data/credentials.toml";

/// The same for the service of the packages.
const PACKAGED_FILE: &str = "/var/lib/holdall/data/credentials.toml";

/// Returns the root credentials: from the given file, from the environment, from the settings of the server, or those that
/// it has generated.
pub(super) fn find(file: Option<&Path>, server: Option<&Config>) -> anyhow::Result<RootKeys> {
    if let Some(file) = file {
        return read(file, read_private_file)?
            .with_context(|| format!("there is no file {}", file.display()));
    }
    let configured = || of_minio().or_else(|| find_root_credentials(server?));
    match (variable("credentials.access_key"), variable("credentials.secret_key")) {
        (Some(access_key), Some(secret_key)) => Ok((access_key, Secret::new(secret_key))),
        (None, None) => configured().map_or_else(generated, |found| Ok(Some(found)))?.context(
            "there are no credentials: set HOLDALL_ACCESS_KEY and HOLDALL_SECRET_KEY to those of the root user, or pass \
             the file credentials.toml on the server's first volume with --credentials",
        ),
        _ => bail!("only one of HOLDALL_ACCESS_KEY and HOLDALL_SECRET_KEY is set; set both"),
    }
}

/// Returns the credentials of a server that was started in this directory without arguments, or else of that in the address file,
/// or else of the packaged service if the user may read them.
fn generated() -> anyhow::Result<Option<RootKeys>> {
    let read = |file: &Path| read(file, read_volume_secret);
    match (read(Path::new(DEFAULT_FILE))?, address_file::credentials_file()) {
        (None, Some(file)) => read(&file),
        (None, None) => Ok(read(Path::new(PACKAGED_FILE)).ok().flatten()),
        (found, _) => Ok(found),
    }
}

/// Returns the credentials in the variables of MinIO, which the server uses too.
fn of_minio() -> Option<RootKeys> {
    let (access_key, secret_key) = config::minio_root_credentials(&sources(None, Vec::new()).environment)?;
    Some((access_key, Secret::new(secret_key.to_string())))
}

fn read(file: &Path, read_text: fn(&Path) -> io::Result<Option<String>>) -> anyhow::Result<Option<RootKeys>> {
    let text = read_text(file).with_context(|| format!("cannot read {}", file.display()))?;
    let Some(text) = text.map(Zeroizing::new) else { return Ok(None) };
    let (access_key, secret_key) = config::read_credentials_file(file, &text)?;
    Ok(Some((access_key, Secret::new(secret_key.to_string()))))
}
