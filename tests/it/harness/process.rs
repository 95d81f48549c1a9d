//! A server in its own process, and commands that use it.

use std::fs::File;
use std::io::BufRead as _;
use std::io::BufReader;
use std::net::SocketAddr;
use std::path::Path;
use std::path::PathBuf;
use std::process::Child;
use std::process::Command;
use std::process::Output;
use std::process::Stdio;

use rustix::process::Pid;
use rustix::process::Signal;
use rustix::process::kill_process;
use tempfile::TempDir;

use super::client::Client;
use super::server::ACCESS_KEY;
use super::server::SECRET_KEY;

/// Name of the server's log file, next to its volumes.
const LOG: &str = "log";

/// A server in its own process. Dropping it kills the process and deletes its data.
pub struct Process {
    child: Child,
    pub address: SocketAddr,
    admin_address: SocketAddr,
    directory: TempDir,
    /// Environment variables of the server, also after [`Self::resume`].
    environment: Vec<(String, String)>,
}

/// Exit code and output of a command.
#[derive(Debug)]
pub struct CommandOutput {
    pub code: i32,
    pub out: String,
    pub err: String,
}

impl Process {
    /// Starts a server with this number of volumes and with options of `holdall serve`.
    pub fn start(volumes: usize, options: &[&str]) -> Self {
        Self::start_with(volumes, options, &[])
    }

    /// Starts a server that also gets these environment variables.
    pub fn start_with(volumes: usize, options: &[&str], environment: &[(&str, &str)]) -> Self {
        let directory = tempfile::tempdir().unwrap();
        let environment: Vec<_> =
            environment.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
        let (child, address, admin_address) = launch(directory.path(), volumes, options, &environment)
            .unwrap_or_else(|log| panic!("the server did not start:\n{log}"));
        Self { child, address, admin_address, directory, environment }
    }

    /// Kills the server.
    pub fn kill(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }

    /// Stops the server cleanly, so that all replicas of the metadata have the last commit.
    pub fn stop(&mut self) {
        kill_process(Pid::from_child(&self.child), Signal::TERM).unwrap();
        assert!(self.child.wait().unwrap().success(), "{}", self.log());
    }

    /// Makes the server read its settings again.
    pub fn reload(&self) {
        kill_process(Pid::from_child(&self.child), Signal::HUP).unwrap();
    }

    /// Starts the killed server again on its directory. Returns the log if it does not start.
    pub fn resume(&mut self, volumes: usize, options: &[&str]) -> Result<(), String> {
        (self.child, self.address, self.admin_address) =
            launch(self.directory.path(), volumes, options, &self.environment)?;
        Ok(())
    }

    /// Returns the path of a volume, which does not have to exist.
    pub fn volume(&self, number: usize) -> PathBuf {
        self.directory.path().join(number.to_string())
    }

    /// Returns the server's log.
    pub fn log(&self) -> String {
        std::fs::read_to_string(self.directory.path().join(LOG)).unwrap()
    }

    /// Returns the address of the S3 listener.
    pub const fn address(&self) -> SocketAddr {
        self.address
    }

    /// Returns the address of the admin listener.
    pub const fn admin_address(&self) -> SocketAddr {
        self.admin_address
    }

    /// Returns the id of the process.
    pub fn id(&self) -> u32 {
        self.child.id()
    }

    /// Returns an S3 client of the root user.
    pub fn s3(&self) -> Client {
        Client::new(self.address, ACCESS_KEY, SECRET_KEY)
    }

    /// Returns a client of the root user for the admin listener.
    pub fn admin(&self) -> Client {
        Client::new(self.admin_address, ACCESS_KEY, SECRET_KEY)
    }

    /// Returns a command with the address of the server and the root credentials.
    pub fn command(&self, arguments: &[&str]) -> Command {
        let mut command = self.command_without_credentials(arguments);
        command.env("HOLDALL_ACCESS_KEY", ACCESS_KEY).env("HOLDALL_SECRET_KEY", SECRET_KEY);
        command
    }

    /// Returns a command with the address of the server, but without credentials.
    pub fn command_without_credentials(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_holdall"));
        command.args(arguments).env_clear().current_dir(self.directory.path()).stdin(Stdio::null());
        command.env("HOLDALL_ADMIN_ADDRESS", self.admin_address.to_string());
        // All servers have the same default, and only one can use it.
        command.env("HOLDALL_CONSOLE_ADDRESS", "off");
        command
    }

    /// Runs a command and returns its output.
    pub fn run(&self, arguments: &[&str]) -> CommandOutput {
        output_of(&mut self.command(arguments))
    }

    /// Runs a command that must succeed, and returns its standard output.
    pub fn run_ok(&self, arguments: &[&str]) -> String {
        let ended = self.run(arguments);
        assert_eq!(ended.code, 0, "{arguments:?}: {ended:?}");
        ended.out
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.kill();
    }
}

/// Starts a server whose volumes, log and state are in `directory`. Returns the process and its S3 and admin
/// addresses, or the log if it does not start.
fn launch(
    directory: &Path,
    volumes: usize,
    options: &[&str],
    environment: &[(String, String)],
) -> Result<(Child, SocketAddr, SocketAddr), String> {
    let mut command = Command::new(env!("CARGO_BIN_EXE_holdall"));
    command.args(["serve", "--address", "127.0.0.1:0", "--admin-address", "127.0.0.1:0"]).args(options);
    command.args((0..volumes).map(|number| directory.join(number.to_string())));
    command.env_clear().env("HOLDALL_ACCESS_KEY", ACCESS_KEY).env("HOLDALL_SECRET_KEY", SECRET_KEY);
    command
        .env("HOLDALL_MEMORY_BUDGET", "64MiB")
        .env("HOLDALL_WORKERS", "2")
        .env("HOLDALL_CONSOLE_ADDRESS", "off");
    command.env("HOLDALL_STATE_DIRECTORY", directory.join("state"));
    command.envs(environment.iter().cloned());
    let log = File::create(directory.join(LOG)).unwrap();
    let mut child = command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(log).spawn().unwrap();
    let mut lines = BufReader::new(child.stdout.take().unwrap()).lines();
    let mut address_of = |title: &str| {
        let line = lines.find_map(|line| line.ok().filter(|line| line.trim_start().starts_with(title)))?;
        Some(line.split("://").nth(1).unwrap().split(' ').next().unwrap().parse().unwrap())
    };
    if let (Some(address), Some(admin_address)) = (address_of("S3"), address_of("admin")) {
        return Ok((child, address, admin_address));
    }
    child.wait().unwrap();
    Err(std::fs::read_to_string(directory.join(LOG)).unwrap())
}

/// Runs a command and returns its output.
pub fn output_of(command: &mut Command) -> CommandOutput {
    let Output { status, stdout, stderr } = command.output().unwrap();
    let text = |bytes: Vec<u8>| String::from_utf8(bytes).unwrap();
    let (out, err) = (text(stdout), text(stderr));
    CommandOutput { code: status.code().unwrap_or_else(|| panic!("{status}: {err}")), out, err }
}

/// Converts a path to an argument.
pub fn argument(path: &Path) -> &str {
    path.to_str().unwrap()
}
