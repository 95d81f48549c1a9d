//! Released spellings stay valid, and texts for people use only the current ones.

#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use std::path::Path;

use clap::Arg;
use clap::Command;

use super::grammar_tests::tree;
use super::grammar_tests::visible;
use super::grammar_tests::walk;

const RELEASES: [&str; 3] = [
    include_str!("../../tests/fixtures/released/644ea6e/surface.txt"),
    include_str!("../../tests/fixtures/released/ebf53def/surface.txt"),
    include_str!("../../tests/fixtures/released/803f7a82/surface.txt"),
];

/// Returns whether the tree has what a line of `surface.txt` records after `holdall`.
fn holds(command: &Command, line: &str) -> bool {
    let (word, rest) = line.split_once(' ').unwrap_or((line, ""));
    if let Some(number) = line.strip_prefix("has argument ") {
        return command.get_positionals().count() >= number.parse::<usize>().unwrap();
    }
    let Some(long) = word.strip_prefix("--").and_then(|word| word.split('[').next()) else {
        return word.is_empty() || command.find_subcommand(word).is_some_and(|child| holds(child, rest));
    };
    let is_named = |option: &&Arg| {
        option.get_long() == Some(long) || option.get_all_aliases().unwrap_or_default().contains(&long)
    };
    let Some(option) = command.get_arguments().find(is_named) else { return false };
    let fact = rest.strip_prefix("VALUE").unwrap_or(rest).trim_start();
    let needs_value = option.get_num_args().unwrap().min_values() > 0;
    needs_value == rest.starts_with("VALUE")
        && (fact.is_empty() || facts(option).iter().any(|known| known == fact))
}

/// Returns the short form, the variable and the default of an option, as `surface.txt` has them.
fn facts(option: &Arg) -> Vec<String> {
    let help = option.get_help().map(ToString::to_string).unwrap_or_default();
    let described = |begin: &str| Some(help.split_once(begin)?.1.split_once(']')?.0.to_owned());
    let variable = option.get_env().map(|name| name.display().to_string()).or_else(|| described("[env: "));
    let default = option.get_default_values().first().map(|value| value.display().to_string());
    let default = default.map(|value| if value.is_empty() { "\"\"".to_owned() } else { value });
    let names = option.get_short().map(|short| format!("-{short}")).into_iter().chain(variable);
    let default = default.or_else(|| described("[default: ")).map(|value| format!("has the default {value}"));
    names.map(|name| format!("is {name}")).chain(default).collect()
}

#[test]
fn the_commands_and_options_of_all_releases_stay() {
    let tree = tree();
    let recorded =
        |line: &'static str| line.strip_prefix("command: holdall ").or(line.strip_prefix("option: holdall "));
    let lines = Vec::from_iter(RELEASES.iter().flat_map(|release| release.lines()).filter_map(recorded));
    assert!(lines.len() > 2300, "{}", lines.len());
    // An example in `--help` can begin a line with an option, which was then recorded a second time, without its value.
    let is_broken = |line: &&&str| !holds(&tree, line) && !lines.contains(&format!("{line} VALUE").as_str());
    assert_eq!(Vec::from_iter(lines.iter().filter(is_broken).copied()), [""; 0]);
    for wrong in [
        "volume eject",
        "status --colour",
        "status --json VALUE",
        "status has argument 1",
        "status --region VALUE is REGION",
    ] {
        assert!(!holds(&tree, wrong), "{wrong}");
    }
}

#[test]
fn a_bucket_can_have_the_name_of_a_subcommand_of_restore() {
    let subcommand = |line: &str| {
        let cli = super::parse(line.split(' ').map(Into::into).collect()).unwrap();
        let super::Command::Restore(args) = cli.command else { panic!("{line}") };
        !format!("{args:?}").contains("command: None")
    };
    for name in ["list", "cancel", "help"] {
        assert!(!subcommand(&format!("holdall restore {name} --to 2h")));
        assert!(!subcommand(&format!("holdall restore --json --as-of=2h {name}")));
    }
    assert!(subcommand("holdall restore --json list") && subcommand("holdall restore cancel 7"));
    assert!(!subcommand("holdall restore --list") && !subcommand("holdall restore --cancel list"));
}

/// Returns the first word of a command line that is unknown, an alias or a hidden option. Placeholders in capitals are values.
fn unknown_word<'a>(mut command: &Command, words: &[&'a str]) -> Option<&'a str> {
    let mut is_value = false;
    for word in words {
        if std::mem::take(&mut is_value) {
            continue;
        }
        if let Some(option) = word.strip_prefix("--") {
            let long = option.split('=').next();
            let Some(known) = visible(command).find(|known| known.get_long() == long) else {
                return Some(word);
            };
            is_value = !option.contains('=') && known.get_num_args().unwrap().min_values() > 0;
        } else if let Some(child) = command.get_subcommands().find(|child| child.get_name() == *word) {
            command = child;
        } else if command.is_subcommand_required_set() {
            return word.chars().all(|letter| letter.is_ascii_lowercase() || letter == '-').then_some(word);
        }
    }
    None
}

/// Returns the command lines in the code of a text, and in its indented lines, without the word `holdall`.
fn command_lines(text: &str) -> Vec<String> {
    let text = text.replace("\\\n", " ");
    let indented = text.lines().filter(|line| line.starts_with("  ") && !line.contains('`'));
    let code = text.split('`').skip(1).step_by(2).chain(indented);
    let commands = code.flat_map(|code| code.split(" #").next().unwrap().split(['|', ';', '&', '(', ')']));
    let arguments = |command: &str| {
        let mut words = command.split_whitespace().skip_while(|word| word.contains('=') || *word == "sudo");
        (words.next()? == "holdall").then(|| Vec::from_iter(words).join(" "))
    };
    commands.filter_map(arguments).collect()
}

fn pages(folder: &Path) -> Vec<(String, String)> {
    let read = |entry: std::io::Result<std::fs::DirEntry>| match entry.unwrap().path() {
        path if path.is_dir() => pages(&path),
        path if path.extension().is_some_and(|end| end == "md") => {
            vec![(path.display().to_string(), std::fs::read_to_string(path).unwrap())]
        }
        _ => Vec::new(),
    };
    std::fs::read_dir(folder).unwrap().flat_map(read).collect()
}

#[test]
fn the_manual_and_the_help_use_only_visible_commands_and_options() {
    let tree = tree();
    let notes = |(path, command): (String, &Command)| Some((path, command.get_after_help()?.to_string()));
    let mut texts = pages(&Path::new(env!("CARGO_MANIFEST_DIR")).join("docs"));
    texts.extend(walk(&tree).into_iter().filter_map(notes));
    texts.push(("README.md".to_owned(), include_str!("../../README.md").to_owned()));
    let (mut count, mut problems) = (0, Vec::new());
    for (place, text) in &texts {
        for line in command_lines(text) {
            count += 1;
            let unknown = unknown_word(&tree, &Vec::from_iter(line.split_whitespace()));
            problems.extend(unknown.map(|word| format!("{place}: {word} in `holdall {line}`\n")));
        }
    }
    assert!(problems.is_empty(), "{}", problems.concat());
    assert!(count > 500, "{count}");
    assert_eq!(unknown_word(&tree, &["backup", "forget", "/mnt/backup"]), Some("forget"));
    assert_eq!(unknown_word(&tree, &["restore", "photos", "--to", "2h"]), Some("--to"));
}
