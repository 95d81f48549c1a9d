//! The exit codes of all commands. `--help` and the reference print this table.

use std::process::ExitCode;

use super::confirmation::DryRunEnd;
use super::terminal;
use super::terminal::Lines;
use holdall_core::config;

/// The command has failed, or the answer to its question is negative.
pub(super) const FAILURE: u8 = 1;

/// The command line or the settings are not valid, or the question of the command has no answer.
pub(super) const UNDECIDED: u8 = 2;

/// The reader has closed standard output, as `head` does. Shells report this code for a program that SIGPIPE ends.
pub(super) const CLOSED_PIPE: u8 = 128 + 13;

/// A second signal has stopped the server at once. Shells report this code for SIGTERM.
pub(super) const SECOND_SIGNAL: u8 = 128 + 15;

/// Exit codes with their meanings.
pub(super) type ExitMeanings = &'static [(u8, &'static str)];

/// The codes of a command that is not in [`SPECIAL`].
pub(super) const USUAL: ExitMeanings = &[
    (0, "success"),
    (FAILURE, "failure"),
    (UNDECIDED, "invalid arguments or settings"),
    (CLOSED_PIPE, "standard output was closed"),
];

const SERVER: ExitMeanings = &[
    (0, "stopped by a signal"),
    (FAILURE, "could not start"),
    (UNDECIDED, "invalid settings"),
    (SECOND_SIGNAL, "stopped at once by a second signal"),
];

const COMPARISON: ExitMeanings = &[(0, "no differences"), (FAILURE, "differences, or the comparison failed")];

/// Commands whose exit code answers a question.
pub(super) const SPECIAL: [(&str, ExitMeanings); 10] = [
    ("serve", SERVER),
    ("server", SERVER),
    (
        "status",
        &[(0, "healthy"), (FAILURE, "degraded"), (UNDECIDED, "unknown: no reply, or wrong credentials")],
    ),
    ("doctor", &[(0, "no findings"), (FAILURE, "warnings"), (UNDECIDED, "errors")]),
    ("check", &[(0, "no findings"), (FAILURE, "findings"), (UNDECIDED, "the check could not run")]),
    ("config check", &[(0, "valid"), (FAILURE, "not valid")]),
    ("policy simulate", &[(0, "allowed"), (FAILURE, "denied"), (UNDECIDED, "invalid policy or argument")]),
    (
        "backup verify",
        &[(0, "intact and complete"), (FAILURE, "damaged or incomplete, or it could not be read")],
    ),
    ("import verify", COMPARISON),
    ("replication verify", COMPARISON),
];

/// The command line lacks an option that a variable can replace.
#[derive(Debug, thiserror::Error)]
#[error("{0} is required")]
pub(super) struct MissingOption(pub(super) String);

/// Returns the exit code of a command with the usual codes, and prints its error.
pub(super) fn of(outcome: anyhow::Result<()>) -> ExitCode {
    match outcome {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) if error.is::<config::Error>() || error.is::<MissingOption>() => fail(&error, UNDECIDED),
        Err(error) => fail(&error, FAILURE),
    }
}

/// Prints an error with all its causes, and returns `code`. The end of a dry run is a success.
pub(super) fn fail(error: &anyhow::Error, code: u8) -> ExitCode {
    if error.is::<DryRunEnd>() {
        terminal::print_aside(DryRunEnd.to_string());
        return ExitCode::SUCCESS;
    }
    let text = format!("holdall: {error:#}");
    // The problems of the operator's own settings have one line each.
    match error.chain().any(|cause| cause.downcast_ref::<config::Error>().is_some()) {
        true => terminal::print_aside(Lines::of_own_text(&text)),
        false => terminal::print_aside(text),
    }
    ExitCode::from(code)
}
