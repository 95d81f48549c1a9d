//! `holdall config`: checks a configuration file, and shows the settings in force.

use std::path::PathBuf;
use std::process::ExitCode;

use clap::Args;
use clap::Subcommand;
use serde::Serialize;

use super::exit_codes;
use super::human;
use super::serve::ServeArgs;
use super::settings;
use super::terminal;
use super::terminal::Lines;
use super::terminal::print_json;
use super::terminal::say;
use super::terminal::say_aside;
use holdall_core::config;
use holdall_core::config::EffectiveSetting;
use holdall_core::config::Origin;
use holdall_core::sys::machine::Machine;

#[derive(Debug, Args)]
pub(super) struct ConfigArgs {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Explain all problems of a configuration file, each with its line and column
    Check(CheckFileArgs),
    /// Show every setting with its value and where it comes from
    Show(Box<ShowArgs>),
}

#[derive(Debug, Args)]
#[command(after_help = "\
The environment variables of the settings count too, as for holdall serve.

Examples:
  holdall config check /etc/holdall/holdall.toml")]
struct CheckFileArgs {
    /// Configuration file in TOML [env: HOLDALL_CONFIG]
    #[arg(value_name = "FILE")]
    file: Option<PathBuf>,
}

#[derive(Debug, Args)]
#[command(after_help = "\
Give the same options and environment variables as to holdall serve. Secrets are not shown.

Examples:
  holdall config show --config /etc/holdall/holdall.toml
  holdall config show --changed --json | jq -r '.[].setting'")]
struct ShowArgs {
    #[command(flatten)]
    serve: ServeArgs,
    /// Show only settings that the file, the environment or an option has set
    #[arg(long)]
    changed: bool,
    /// Print the settings as JSON
    #[arg(long)]
    json: bool,
}

/// Runs `holdall config`.
pub(super) fn run(args: &ConfigArgs) -> ExitCode {
    match &args.command {
        Command::Check(args) => check(args),
        Command::Show(args) => exit_codes::of(show(args)),
    }
}

fn check(args: &CheckFileArgs) -> ExitCode {
    let sources = settings::sources(args.file.as_ref(), Vec::new());
    let Some(file) = sources.file.as_ref().map(|path| path.display().to_string()) else {
        say_aside!("holdall: name a configuration file, or set HOLDALL_CONFIG");
        return ExitCode::FAILURE;
    };
    match config::load_checked(&sources, &Machine::observe()) {
        Ok((loaded, report)) => {
            loaded.warnings.iter().chain(&report.warnings).for_each(|line| say!("warning: {line}"));
            say!("{file} is valid.");
            ExitCode::SUCCESS
        }
        Err(error) => {
            error.problems().iter().for_each(|problem| say!("{problem}"));
            let problems = human::count(error.problems().len() as u64, "problem", "problems");
            say!("{file} is not valid: {problems}.");
            ExitCode::FAILURE
        }
    }
}

fn show(args: &ShowArgs) -> anyhow::Result<()> {
    let (loaded, _) = config::load_checked(&args.serve.sources(), &Machine::observe())?;
    loaded.warnings.iter().for_each(|line| say_aside!("holdall: warning: {line}"));
    let mut settings = loaded.effective();
    settings.retain(|setting| !args.changed || setting.origin != Origin::Default);
    match args.json {
        true => print_json(&settings.iter().map(Document::new).collect::<Vec<_>>())?,
        false => terminal::print(table(&settings)),
    }
    Ok(())
}

fn table(settings: &[EffectiveSetting]) -> Lines {
    let row = |EffectiveSetting { setting, value, origin }: &EffectiveSetting| {
        let value = value.clone().unwrap_or_else(|| "(hidden)".to_owned());
        vec![setting.key.to_owned(), value, origin.to_string()]
    };
    human::table(&["SETTING", "VALUE", "FROM"], &settings.iter().map(row).collect::<Vec<_>>())
}

/// A setting in the JSON output.
#[derive(Debug, PartialEq, Eq, Serialize)]
struct Document {
    setting: &'static str,
    /// `null` for a secret that is set.
    value: Option<String>,
    /// `default`, `file`, `variable` or `option`.
    source: &'static str,
    /// Path of the file, or name of the variable or option.
    #[serde(skip_serializing_if = "Option::is_none")]
    name: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    line: Option<usize>,
}

impl Document {
    fn new(EffectiveSetting { setting, value, origin }: &EffectiveSetting) -> Self {
        let (source, name, line) = match origin {
            Origin::Default => ("default", None, None),
            Origin::File(position) => {
                ("file", Some(position.path.display().to_string()), Some(position.line))
            }
            Origin::Variable(name) => ("variable", Some(name.clone()), None),
            Origin::Flag(name) => ("option", Some((*name).to_owned()), None),
        };
        Self { setting: setting.key, value: value.clone(), source, name, line }
    }
}
