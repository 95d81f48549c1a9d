//! The parts of `--help` that clap does not derive: the commands grouped by task, and the exit codes.

use clap::Command;

use super::exit_codes;
use super::exit_codes::ExitMeanings;

/// Every visible command, under the heading of its task.
pub(super) const TASKS: [(&str, &[&str]); 8] = [
    ("Run a server", &["serve", "server", "config"]),
    ("Monitor and diagnose", &["status", "doctor", "trace", "job", "bench"]),
    ("Users and access", &["account", "user", "key", "policy", "apply", "export", "deployment-key"]),
    ("Buckets and events", &["bucket", "event-target", "replication", "import"]),
    ("Disks", &["volume", "check", "metadata"]),
    ("Undo and backup", &["trash", "restore", "backup"]),
    ("Failover", &["site", "adopt"]),
    ("Several servers", &["migrate", "engines", "database"]),
];

/// Columns of a name in the list of commands, with the gap after it.
const NAME_WIDTH: usize = 16;

/// Completes the help of the whole command line.
pub(super) fn completed(command: Command) -> Command {
    let template = format!(
        "{{about}}\n\n{{usage-heading}} {{usage}}\n\n{}Options:\n{{options}}\n\n\
         `holdall COMMAND --help` describes a command.\n{}\n",
        tasks(&command),
        sentence(exit_codes::USUAL)
    );
    let add = |command, (path, meanings): &(&str, ExitMeanings)| with_exit_codes(command, path, meanings);
    exit_codes::SPECIAL.iter().fold(command.help_template(template), add)
}

fn tasks(command: &Command) -> String {
    let line = |name: &&str| {
        let about = command.find_subcommand(name).and_then(Command::get_about);
        format!("  {name:NAME_WIDTH$}{}\n", about.map(ToString::to_string).unwrap_or_default())
    };
    TASKS.map(|(task, names)| format!("{task}:\n{}\n", names.iter().map(line).collect::<String>())).concat()
}

/// Puts the exit codes before the examples of the subcommand at `path`.
fn with_exit_codes(command: Command, path: &str, meanings: ExitMeanings) -> Command {
    if path.is_empty() {
        let text = command.get_after_help().map(ToString::to_string).unwrap_or_default();
        let (notes, examples) = text.split_at(text.find("Examples:").unwrap_or_default());
        return command.after_help(format!("{notes}{}\n\n{examples}", sentence(meanings)));
    }
    let (first, rest) = path.split_once(' ').unwrap_or((path, ""));
    // Unlike `mut_subcommand`, this keeps the order of the subcommands.
    command.mut_subcommands(
        |one| if one.get_name() == first { with_exit_codes(one, rest, meanings) } else { one },
    )
}

fn sentence(meanings: ExitMeanings) -> String {
    let codes = Vec::from_iter(meanings.iter().map(|(code, meaning)| format!("{code} {meaning}")));
    format!("Exit codes: {}.", codes.join("; "))
}
