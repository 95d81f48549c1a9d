//! The server in a process of its own, on directories that exist already.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::BufRead as _;
use std::io::BufReader;
use std::net::SocketAddr;
use std::path::Path;
use std::path::PathBuf;
use std::process::Child;
use std::process::Command;
use std::process::Stdio;

use rustix::process::Pid;
use rustix::process::Signal;
use rustix::process::kill_process;

use crate::harness::process::CommandOutput;
use crate::harness::process::output_of;

/// The log of the server, beside its volumes.
const LOG: &str = "log";

/// A running server; killed when dropped.
pub struct Program {
    child: Child,
    directory: PathBuf,
    /// Address of the S3 listener.
    pub address: SocketAddr,
    /// Address of the admin listener.
    pub admin_address: SocketAddr,
    /// Address of the console.
    pub console_address: SocketAddr,
    /// Address of the WebDAV listener.
    pub webdav_address: SocketAddr,
}

/// Returns the binary under test: the one of this build, unless `HOLDALL_RELEASED` names another.
pub fn binary() -> PathBuf {
    std::env::var_os("HOLDALL_RELEASED").unwrap_or_else(|| env!("CARGO_BIN_EXE_holdall").into()).into()
}

impl Program {
    /// Starts the server on the volumes in `directory`, with these environment variables and no others.
    pub fn start<'a>(
        directory: &Path,
        count: usize,
        settings: impl IntoIterator<Item = (&'a str, &'a str)>,
    ) -> Self {
        let mut command = Command::new(binary());
        command.args(["serve", "--address", "127.0.0.1:0", "--admin-address", "127.0.0.1:0"]);
        command.args((0..count).map(|number| directory.join(number.to_string()))).env_clear().envs(settings);
        command.env("HOLDALL_CONSOLE_ADDRESS", "127.0.0.1:0").env("HOLDALL_WEBDAV_ADDRESS", "127.0.0.1:0");
        let log = File::options().create(true).append(true).open(directory.join(LOG)).unwrap();
        let mut child = command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(log).spawn().unwrap();
        let mut lines = BufReader::new(child.stdout.take().unwrap()).lines();
        let mut address = |title: &str| {
            let line = lines.find_map(|line| line.ok().filter(|line| line.trim_start().starts_with(title)));
            let line = line.unwrap_or_else(|| panic!("the server did not start:\n{}", log_of(directory)));
            line.split("http://").nth(1).unwrap().split([' ', '/']).next().unwrap().parse().unwrap()
        };
        let [address, admin_address, webdav_address, console_address] =
            ["S3", "admin", "WebDAV", "console"].map(&mut address);
        Self {
            child,
            directory: directory.to_owned(),
            address,
            admin_address,
            console_address,
            webdav_address,
        }
    }

    /// Stops the server with SIGTERM and waits until it has ended.
    pub fn stop(mut self) {
        kill_process(Pid::from_child(&self.child), Signal::TERM).unwrap();
        let status = self.child.wait().unwrap();
        assert!(status.success(), "the server ended with {status}:\n{}", log_of(&self.directory));
    }
}

impl Drop for Program {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Returns the log of all servers that ran on the volumes in `directory`.
pub fn log_of(directory: &Path) -> String {
    std::fs::read_to_string(directory.join(LOG)).unwrap()
}

/// Adopts the restored engines that these environment variables name.
pub fn adopt<'a>(settings: impl IntoIterator<Item = (&'a String, &'a String)>) {
    let adopted = run_with(&["engines", "adopt", "--yes"], settings);
    assert_eq!(adopted.code, 0, "{adopted:?}");
}

/// Runs a command of the binary to its end, with these environment variables and no others.
pub fn run_with<'a>(
    arguments: &[&str],
    settings: impl IntoIterator<Item = (&'a String, &'a String)>,
) -> CommandOutput {
    output_of(Command::new(binary()).args(arguments).env_clear().envs(settings))
}

/// Returns the message with which a server refuses to start on a volume.
pub fn refusal(volume: &Path, settings: &BTreeMap<String, String>) -> String {
    let mut command = Command::new(binary());
    command.args(["serve", "--address", "127.0.0.1:0", "--admin-address", "127.0.0.1:0"]).arg(volume);
    command.env_clear().envs(settings).env("HOLDALL_CONSOLE_ADDRESS", "off");
    let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(child.stdout.take().unwrap()).lines().map_while(Result::ok);
    let has_started = lines.any(|line| line.trim_start().starts_with("S3"));
    if has_started {
        child.kill().unwrap();
    }
    let message = String::from_utf8(child.wait_with_output().unwrap().stderr).unwrap();
    assert!(!has_started, "the server has started:\n{message}");
    message
}

/// Runs a command of the binary on these volumes to its end.
pub fn run(arguments: &[&str], volumes: impl Iterator<Item = PathBuf>) -> CommandOutput {
    output_of(Command::new(binary()).args(arguments).args(volumes).env_clear())
}
