//! The grammar that all commands share.

#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use clap::Arg;
use clap::Command;

use super::exit_codes;
use super::help::TASKS;

/// The verb for each idea. A new command takes one of them if it fits.
const VERBS: [(&str, &str); 34] = [
    ("add", "connect something that exists outside the deployment"),
    ("adopt", "declare a copy of the data to be the current one"),
    ("balance", "move data until each place has its share"),
    ("cancel", "stop running work"),
    ("check", "test that something can be used"),
    ("copy", "send what was never sent"),
    ("create", "make something that belongs to the deployment"),
    ("delete", "destroy what `create` has made"),
    ("disable", "suspend a credential"),
    ("discard", "give up failed deliveries"),
    ("drain", "move all data away"),
    ("empty", "delete the content of a trash"),
    ("enable", "undo `disable`"),
    ("find", "print the place of one thing"),
    ("give-up", "delete what needs something lost"),
    ("hand-over", "give files to another user"),
    ("hold", "suspend deletions"),
    ("list", "print several things"),
    ("move", "move one thing"),
    ("pause", "suspend a job"),
    ("promote", "make a standby the primary"),
    ("rebuild", "create metadata from part files"),
    ("remove", "undo `add`"),
    ("rename", "change a name"),
    ("replace", "`add` one and `remove` another"),
    ("restore", "bring back earlier data"),
    ("resume", "undo `pause`"),
    ("retry", "repeat failed deliveries now"),
    ("revoke", "invalidate credentials"),
    ("rotate", "replace a key"),
    ("simulate", "evaluate without an effect"),
    ("start", "run a job now"),
    ("undrain", "cancel `drain`"),
    ("verify", "read and compare content"),
];

/// Subcommands that show a property, and set it if they get a value.
const PROPERTIES: [&str; 9] =
    ["compression", "failures", "lifecycle", "quota", "rate", "servers", "set", "show", "status"];

const DESTRUCTIVE: [&str; 13] = [
    "adopt",
    "delete",
    "discard",
    "empty",
    "give-up",
    "hand-over",
    "import",
    "promote",
    "rebuild",
    "remove",
    "replace",
    "revoke",
    "rotate",
];

/// Returns the tree with the global options in every subcommand.
pub(super) fn tree() -> Command {
    let mut command = super::command();
    command.build();
    command
}

/// Returns the subcommands that `--help` shows.
pub(super) fn children(command: &Command) -> impl Iterator<Item = &Command> {
    command.get_subcommands().filter(|one| !one.is_hide_set() && one.get_name() != "help")
}

/// Returns every visible command with its words, such as `volume add`. A command precedes its subcommands.
pub(super) fn walk(command: &Command) -> Vec<(String, &Command)> {
    let below = |child| {
        let name = Command::get_name(child);
        let deeper = walk(child).into_iter().map(move |(path, one)| (format!("{name} {path}"), one));
        [(name.to_owned(), child)].into_iter().chain(deeper)
    };
    children(command).flat_map(below).collect()
}

/// Returns the options and arguments that `--help` shows.
pub(super) fn visible(command: &Command) -> impl Iterator<Item = &Arg> {
    command.get_arguments().filter(|argument| !argument.is_hide_set())
}

fn has(command: &Command, long: &str) -> bool {
    visible(command).any(|argument| argument.get_long() == Some(long))
}

/// Asserts that a rule holds for every command that runs something. The workloads of `bench` have the names of S3.
fn assert_all(rule: impl Fn(&str, &Command) -> bool) {
    let tree = tree();
    let runs = |(path, command): &(String, &Command)| {
        !command.is_subcommand_required_set() && !path.starts_with("bench")
    };
    let commands = Vec::from_iter(walk(&tree).into_iter().filter(runs));
    assert!(commands.len() > 80, "{}", commands.len());
    let broken = commands.iter().filter(|(path, command)| !rule(path, command));
    assert_eq!(Vec::from_iter(broken.map(|(path, _)| path.as_str())), [""; 0]);
}

#[test]
fn the_tree_is_consistent() {
    super::command().debug_assert();
}

#[test]
fn the_help_lists_every_command_under_one_task() {
    let tree = tree();
    let mut listed = Vec::from_iter(TASKS.iter().flat_map(|(_, names)| names.iter().copied()));
    let mut commands = Vec::from_iter(children(&tree).map(Command::get_name));
    listed.sort_unstable();
    commands.sort_unstable();
    assert_eq!(listed, commands);
    let help = super::command().render_help().to_string();
    assert!(help.contains("Disks:\n  volume          Show and change"), "{help}");
    assert!(help.lines().all(|line| line.chars().count() <= 100), "{help}");
}

#[test]
fn every_subcommand_is_a_known_verb_or_a_property() {
    assert_all(|path, command| {
        let name = command.get_name();
        let is_known = VERBS.iter().any(|(verb, _)| *verb == name) || PROPERTIES.contains(&name);
        is_known || !path.contains(' ') || path == "bucket trash"
    });
}

#[test]
fn every_list_has_json() {
    assert_all(|_, command| {
        !["list", "failures", "servers", "show", "status"].contains(&command.get_name())
            || has(command, "json")
    });
}

#[test]
fn every_destructive_command_has_a_dry_run_and_asks() {
    assert_all(|path, command| {
        let destroys = DESTRUCTIVE.contains(&command.get_name()) || path == "restore";
        has(command, "dry-run") == has(command, "yes") && (!destroys || has(command, "dry-run"))
    });
}

#[test]
fn every_client_of_the_admin_api_takes_the_settings_of_its_server() {
    assert_all(|_, command| {
        !has(command, "credentials") || has(command, "config") && has(command, "admin-address")
    });
}

#[test]
fn secrets_come_from_files() {
    for (path, command) in walk(&tree()) {
        for long in visible(command).filter_map(Arg::get_long) {
            let is_secret =
                ["secret", "passphrase", "password", "token"].iter().any(|word| long.contains(word));
            assert!(!is_secret || long.ends_with("-file"), "{path} --{long}");
        }
    }
}

#[test]
fn everything_has_a_description_and_every_command_an_example() {
    assert_all(|_, command| {
        let notes = command.get_after_help().map(ToString::to_string).unwrap_or_default();
        command.get_about().is_some()
            && notes.contains("Examples:\n")
            && visible(command).all(|one| one.get_help().is_some())
    });
}

#[test]
fn the_help_has_the_exit_codes_of_the_table() {
    let tree = tree();
    let all = walk(&tree);
    assert!(exit_codes::SPECIAL.iter().all(|(path, _)| all.iter().any(|(known, _)| known == path)));
    assert_all(|path, command| {
        let notes = command.get_after_help().map(ToString::to_string).unwrap_or_default();
        notes.matches("Exit codes:").count()
            == exit_codes::SPECIAL.iter().filter(|(known, _)| *known == path).count()
    });
}
