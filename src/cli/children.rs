//! The hidden commands with which a server runs work in a process of its own.

use anyhow::Context as _;

const ONLY_FOR_SERVERS: &str = "this command only answers a server";

/// Runs `holdall select-child`.
#[cfg(feature = "select")]
pub(super) fn select() -> anyhow::Result<()> {
    holdall_content::select::child::serve(std::io::stdout()).context(ONLY_FOR_SERVERS)
}

/// Runs `holdall thumbnail-child`.
pub(super) fn thumbnail() -> anyhow::Result<()> {
    holdall_content::thumbnail::child::serve(std::io::stdout()).context(ONLY_FOR_SERVERS)
}
