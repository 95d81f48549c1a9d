//! Generates the reference of the commands and of their exit codes.

#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use clap::Arg;
use clap::Command;

use super::exit_codes;
use super::exit_codes::ExitMeanings;
use super::grammar_tests::tree;
use super::grammar_tests::visible;
use super::grammar_tests::walk;
use super::help::TASKS;
use holdall_core::sys::test_page::assert_current;

/// Commands whose options several others have too. Those refer to them.
const MODELS: [(&str, &str); 3] = [
    ("status", "the [connection options](#connection-options)"),
    ("serve", "the settings of [`holdall serve`](#holdall-serve)"),
    ("bench put", "the options of [`holdall bench put`](#holdall-bench-put)"),
];

/// Keeps Markdown from interpreting the text of a help.
fn escaped(text: &str) -> String {
    let parts = text.split('`').enumerate().map(|(index, part)| match index % 2 {
        0 => part.replace('<', "&lt;").replace('*', "\\*").replace('[', "\\["),
        _ => part.to_owned(),
    });
    Vec::from_iter(parts).join("`").replace('|', "\\|")
}

fn row(argument: &Arg) -> String {
    let mut help = argument.get_help().unwrap().to_string().replace('\n', " ");
    let takes_value = argument.get_action().takes_values();
    if let Some(default) =
        argument.get_default_values().first().filter(|default| takes_value && !default.is_empty())
    {
        help += &format!(" [default: {}]", default.display());
    }
    if let Some(variable) = argument.get_env() {
        help += &format!(" [env: {}]", variable.display());
    }
    let choices =
        Vec::from_iter(argument.get_possible_values().iter().map(|value| value.get_name().to_owned()));
    if takes_value && !choices.is_empty() {
        help += &format!(" [values: {}]", choices.join(", "));
    }
    format!("| {} | {} |\n", escaped(&format!("`{argument}`")), escaped(&help))
}

fn rows(command: &Command) -> Vec<String> {
    let mut arguments =
        Vec::from_iter(visible(command).filter(|argument| argument.get_long() != Some("help")));
    arguments.sort_by_key(|argument| !argument.is_positional());
    arguments.into_iter().map(row).collect()
}

fn table(rows: &[String]) -> String {
    if rows.is_empty() {
        String::new()
    } else {
        format!("| option | meaning |\n|---|---|\n{}\n", rows.concat())
    }
}

/// Formats the notes of a help as paragraphs, and its indented lines as code.
fn notes(command: &Command) -> String {
    let text = command.get_after_help().map(ToString::to_string).unwrap_or_default();
    let paragraph = |paragraph: &str| {
        let (code, prose): (Vec<&str>, Vec<&str>) =
            paragraph.lines().partition(|line| line.starts_with("  "));
        let prose = escaped(&prose.join("\n")).replace("Examples:", "");
        let code = Vec::from_iter(code.iter().map(|line| format!("  {line}"))).join("\n");
        [prose, code]
            .iter()
            .filter(|part| !part.is_empty())
            .map(|part| format!("{}\n\n", part.trim_end()))
            .collect::<String>()
    };
    text.split("\n\n").map(paragraph).collect()
}

fn section(path: &str, command: &Command, all: &[(String, &Command)]) -> String {
    let mut text =
        format!("### holdall {path}\n\n{}.\n\n", escaped(&command.get_about().unwrap().to_string()));
    if !command.is_subcommand_required_set() {
        let mut own = rows(command);
        for (model, reference) in MODELS.iter().filter(|(model, _)| *model != path || path == "status") {
            let shared = rows(all.iter().find(|(known, _)| known == model).unwrap().1);
            if 2 * shared.iter().filter(|row| own.contains(row)).count() > shared.len() {
                own.retain(|row| !shared.contains(row));
                text += &format!("It takes {reference}.\n\n");
            }
        }
        text += &table(&own);
    }
    text + &notes(command)
}

#[test]
fn the_command_reference_page_is_current() {
    let tree = tree();
    let all = walk(&tree);
    let mut text =
        format!("## Connection options\n\n{}", table(&rows(tree.find_subcommand("status").unwrap())));
    for (task, names) in TASKS {
        text += &format!("## {task}\n\n");
        for name in names {
            let below = all.iter().filter(|(path, _)| path.split(' ').next() == Some(name));
            text.extend(below.map(|(path, command)| section(path, command, &all)));
        }
    }
    assert_current("docs/reference/commands.md", &format!("{}\n", text.trim_end()));
}

#[test]
fn the_exit_code_reference_page_is_current() {
    let lines = |name: String, meanings: ExitMeanings| {
        let line = |(index, (code, meaning))| {
            format!("| {} | {code} | {meaning} |\n", if index == 0 { &name } else { "" })
        };
        meanings.iter().copied().enumerate().map(line).collect::<String>()
    };
    let special = exit_codes::SPECIAL.map(|(path, meanings)| lines(format!("`holdall {path}`"), meanings));
    let usual = lines("all others".to_owned(), exit_codes::USUAL);
    assert_current(
        "docs/reference/exit-codes.md",
        &format!("| command | code | meaning |\n|---|---|---|\n{}{usual}", special.concat()),
    );
}
