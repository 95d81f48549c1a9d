//! The secret key of another server. It is read from a file, because every user of a machine can see the arguments of a process.

use std::path::Path;
use std::path::PathBuf;

use anyhow::Context as _;
use anyhow::bail;
use clap::Args;

use super::input_output::read_file;
use holdall_core::config::names_credential_source;

/// The secret key that belongs to `--access-key`.
#[derive(Debug, Args)]
#[group(multiple = false)]
pub(super) struct SecretKeyArgs {
    /// File with the secret key
    #[arg(long, value_name = "FILE")]
    secret_key_file: Option<PathBuf>,
    #[arg(long, value_name = "VARIABLE", hide = true)]
    secret_key_env: Option<String>,
}

impl SecretKeyArgs {
    /// Returns the secret key. It is empty if `access_key` names a source of credentials, such as `environment`.
    pub(super) fn read(&self, access_key: Option<&str>) -> anyhow::Result<String> {
        match (&self.secret_key_file, &self.secret_key_env) {
            (Some(file), _) => from_file(file),
            (None, Some(variable)) => {
                std::env::var(variable).with_context(|| format!("the variable {variable} cannot be read"))
            }
            (None, None) if access_key.is_some_and(names_credential_source) => Ok(String::new()),
            (None, None) => bail!("the secret key is missing; use --secret-key-file"),
        }
    }
}

/// Returns the secret in `file`, or else the one that a variable has given.
pub(super) fn file_or(file: Option<&Path>, given: Option<&str>) -> anyhow::Result<Option<String>> {
    Ok(file.map(from_file).transpose()?.or_else(|| given.map(str::to_owned)))
}

fn from_file(file: &Path) -> anyhow::Result<String> {
    Ok(read_file(file)?.trim_end().to_owned())
}
