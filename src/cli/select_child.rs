//! `holdall select-child`: the hidden command with which a server runs a query over Parquet in a process of its own.

use anyhow::Context as _;

use crate::select::child;

/// Runs `holdall select-child`.
pub(super) fn run() -> anyhow::Result<()> {
    child::serve(std::io::stdout()).context("this command only answers a server")
}
