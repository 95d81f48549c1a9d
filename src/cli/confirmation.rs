//! `--dry-run`, `--yes` and the prompt of every command that destroys something.
//!
//! Invariant: a dry run never passes a confirmation. It stops there with the error [`DryRunEnd`], which the command line reports
//! as success. So a command only has to ask before its first change.

use std::io::IsTerminal as _;

use clap::Args;

use super::terminal;

/// Options of a command that destroys something.
#[derive(Debug, Clone, Copy, Args)]
pub(super) struct ConfirmationArgs {
    /// Show what the command would do, and change nothing
    #[arg(long, help_heading = None)]
    pub(super) dry_run: bool,
    /// Do not ask for confirmation
    #[arg(long, help_heading = None)]
    pub(super) yes: bool,
}

/// A dry run has shown its plan.
#[derive(Debug, thiserror::Error)]
#[error("Dry run: nothing was changed.")]
pub(super) struct DryRunEnd;

/// The operator has not confirmed.
#[derive(Debug, thiserror::Error)]
#[error("nothing was changed; use --yes to confirm")]
pub(super) struct Unconfirmed;

impl ConfirmationArgs {
    /// Returns `true` if the operator has given `--yes` or types `word`. Without a terminal, the answer is no.
    pub(super) fn is_confirmed(self, word: &str) -> Result<bool, DryRunEnd> {
        if self.dry_run {
            return Err(DryRunEnd);
        }
        Ok(self.yes || std::io::stdin().is_terminal() && is_typed(word))
    }

    /// Shows the warning, if there is one, and fails unless the operator confirms. A script must give `--yes`.
    pub(super) fn require(self, word: &str, warning: &str) -> anyhow::Result<()> {
        if (self.dry_run || !self.yes) && !warning.is_empty() {
            terminal::print_aside(warning.to_owned());
        }
        if self.is_confirmed(word)? { Ok(()) } else { Err(Unconfirmed.into()) }
    }

    /// Like [`Self::require`], but a script proceeds without `--yes`, and without the requests of `warning`.
    pub(super) fn ask(
        self,
        word: &str,
        warning: impl FnOnce() -> anyhow::Result<String>,
    ) -> anyhow::Result<()> {
        let is_attended = std::io::stdin().is_terminal() && std::io::stderr().is_terminal();
        if self.dry_run || is_attended && !self.yes { self.require(word, &warning()?) } else { Ok(()) }
    }
}

fn is_typed(word: &str) -> bool {
    let mut answer = String::new();
    terminal::prompt(&format!("Type \"{word}\" to continue: "));
    let is_typed = std::io::stdin().read_line(&mut answer).is_ok() && answer.trim() == word;
    if !is_typed {
        terminal::print_aside(format!("The answer was not \"{word}\"."));
    }
    is_typed
}
