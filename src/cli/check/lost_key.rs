//! `holdall check --give-up-master-key`: lists all that needs a lost master key, and deletes it after a confirmation.

use crate::cli::human;
use crate::cli::input_output::is_confirmed;
use crate::cli::terminal;
use crate::cli::terminal::say;
use crate::cli::terminal::say_aside;
use crate::server;
use holdall_core::config::Loaded;

/// Text that the operator must type to confirm.
const CONFIRMATION: &str = "give up";

/// Returns `false` if the operator has not confirmed.
pub(super) fn run(loaded: &Loaded, json: bool, yes: bool) -> anyhow::Result<bool> {
    let (mut count, mut printed) = (0, Ok(()));
    server::give_up_master_key(&loaded.config, false, |item| {
        count += 1;
        match json {
            true => {
                printed =
                    std::mem::replace(&mut printed, Ok(())).and_then(|()| terminal::print_json_line(&item))
            }
            false => say!("{} {}", item.kind, item.name),
        }
    })?;
    printed?;
    let items = human::count(count, "item", "items");
    say_aside!(
        "{items} cannot be used without the master key, and will be deleted for good, also if they are locked. All else stays."
    );
    if !yes && !is_confirmed(CONFIRMATION) {
        say_aside!("Nothing was changed. Use --yes to confirm.");
        return Ok(false);
    }
    server::give_up_master_key(&loaded.config, true, drop)?;
    say_aside!(
        "The deployment has a new master key. Start the server, and create keys, passwords and targets again."
    );
    Ok(true)
}
