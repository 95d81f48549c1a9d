//! `holdall server`: starts the server with the command line and the defaults of `minio server`.

use std::ffi::OsString;
use std::path::PathBuf;

use clap::Arg;
use clap::ArgAction;
use clap::ArgMatches;
use clap::Args;
use clap::Command;
use clap::FromArgMatches;

use super::serve;
use super::serve::ServeArgs;
use holdall_core::config;
use holdall_core::config::Sources;

/// Options of MinIO that have a value and no effect here, with what to use instead.
const WITHOUT_EFFECT: [(&str, &str); 15] = [
    ("shutdown-timeout", "set listen.shutdown_grace"),
    ("idle-timeout", "set limits.keep_alive"),
    ("read-header-timeout", "set limits.header_timeout"),
    ("conn-user-timeout", "set limits.body_idle_timeout"),
    ("memlimit", "set memory.budget"),
    ("log-dir", LOG),
    ("log-size", LOG),
    ("log-prefix", LOG),
    ("listeners", NO_SETTING),
    ("dns-cache-ttl", NO_SETTING),
    ("max-idle-conns-per-host", NO_SETTING),
    ("crossdomain-xml", NO_SETTING),
    ("send-buf-size", NO_SETTING),
    ("recv-buf-size", NO_SETTING),
    ("conn-read-deadline", NO_SETTING),
];

/// The same for options without a value.
const SWITCHES_WITHOUT_EFFECT: [(&str, &str); 4] = [
    ("anonymous", "the log has no secrets, but it has names and addresses"),
    ("log-compress", LOG),
    ("compat", NO_SETTING),
    ("no-compat", NO_SETTING),
];

/// Options of MinIO that stop the start, because the server would lack a service or be open to other networks.
const REFUSED: [(&str, &str); 3] = [
    ("ftp", "Holdall has no FTP; `rclone serve ftp` can add it"),
    ("sftp", "Holdall has no SFTP; `rclone serve sftp` can add it"),
    ("interface", "give --address and --console-address the IP address of this interface"),
];

const LOG: &str = "the log is on standard error";
const NO_SETTING: &str = "Holdall has no such setting";

#[derive(Debug, Args)]
#[command(after_help = "\
This is holdall serve --minio-defaults with the options of minio server. S3 and the console listen on
all addresses, certificates in ~/.minio/certs turn TLS on, and pages of all origins can send
requests. docs/guides/from-minio.md lists these defaults.

Examples:
  MINIO_ROOT_USER=admin MINIO_ROOT_PASSWORD=correct-horse holdall server /data --console-address :9001")]
pub(super) struct MinioServerArgs {
    #[command(flatten)]
    settings: ServeArgs,
    /// Directory whose subdirectory certs has the certificates
    #[arg(long, short = 'C', value_name = "DIRECTORY")]
    config_dir: Option<PathBuf>,
    /// Log only warnings and errors
    #[arg(long, short)]
    quiet: bool,
    /// Write the log as JSON
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    others: OtherMinioOptions,
}

/// Messages about the options without an effect, and about those that are refused.
#[derive(Debug, Default)]
struct OtherMinioOptions {
    warnings: Vec<String>,
    problems: Vec<String>,
}

impl Args for OtherMinioOptions {
    fn augment_args(command: Command) -> Command {
        let option = |name: &'static str, action| Arg::new(name).long(name).action(action).hide(true);
        let with_value = WITHOUT_EFFECT.into_iter().chain(REFUSED);
        command
            .args(with_value.map(|(name, _)| option(name, ArgAction::Append)))
            .args(SWITCHES_WITHOUT_EFFECT.map(|(name, _)| option(name, ArgAction::SetTrue)))
    }

    fn augment_args_for_update(command: Command) -> Command {
        Self::augment_args(command)
    }
}

impl FromArgMatches for OtherMinioOptions {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let options = WITHOUT_EFFECT.into_iter().filter(|(name, _)| matches.contains_id(name));
        let switches = SWITCHES_WITHOUT_EFFECT.into_iter().filter(|(name, _)| matches.get_flag(name));
        let refused = REFUSED.into_iter().filter(|(name, _)| matches.contains_id(name));
        Ok(Self {
            warnings: options
                .chain(switches)
                .map(|(name, why)| format!("--{name} has no effect: {why}"))
                .collect(),
            problems: refused.map(|(name, why)| format!("--{name} is not supported: {why}")).collect(),
        })
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}

impl MinioServerArgs {
    fn sources(&self) -> Result<Sources, config::Error> {
        let mut sources = self.settings.sources();
        let mut problems = self.others.problems.clone();
        let extension = sources.file.as_ref().and_then(|path| path.extension());
        if extension.is_some_and(|extension| extension == "yaml" || extension == "yml") {
            problems.push(
                "--config: Holdall does not read MinIO's YAML; use options, or TOML (docs/reference/settings.md)"
                    .to_owned(),
            );
        }
        if !problems.is_empty() {
            return Err(config::Error::new(problems));
        }
        let flags = [
            ("defaults.minio", Some("true".to_owned())),
            ("tls.directory", self.config_dir.as_ref().map(|path| path.join("certs").display().to_string())),
            ("log.level", self.quiet.then(|| "warn".to_owned())),
            ("log.format", self.json.then(|| "json".to_owned())),
        ];
        // The options of `serve` follow, so they take precedence.
        sources.flags.splice(..0, flags.into_iter().filter_map(|(key, text)| Some((key, vec![text?]))));
        Ok(sources)
    }
}

/// Runs `holdall server` until a signal ends it.
///
/// # Errors
/// As for `holdall serve`.
pub(super) fn run(args: &MinioServerArgs) -> anyhow::Result<()> {
    serve::run_with(args.sources()?, &args.others.warnings, serve::ServeMode::default())
}

/// Moves the word `server` before the options. MinIO also accepts some options before it, as in `minio --quiet server /data`.
pub(super) fn with_command_first(mut arguments: Vec<OsString>) -> Vec<OsString> {
    let is_option = |argument: &OsString| argument.as_encoded_bytes().starts_with(b"-");
    let position = arguments.iter().skip(1).position(|argument| argument == "server");
    if let Some(position) = position.filter(|_| arguments.get(1).is_some_and(is_option)) {
        arguments[1..=position + 1].rotate_right(1);
    }
    arguments
}

#[cfg(test)]
#[path = "minio_server_tests.rs"]
mod tests;
