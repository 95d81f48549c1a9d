//! Connects with psql and with this client in each case of `tests/fixtures/connections/cases.txt`, and compares the sessions.

use std::process::Command;
use std::process::Stdio;

use super::*;

/// Makes the test only connect with this string. So each case has a process with its own variables, as psql has.
const CASE: &str = "HOLDALL_CONNECTION_CASE";

const TEST: &str = "connection_strings_mean_what_they_mean_to_psql";

/// Describes a session in words.
const SESSION: &str = "SELECT concat_ws(' ', 'user=' || current_user, 'database=' || current_database(), \
    CASE WHEN ssl THEN 'tls ' || version WHEN inet_client_addr() IS NULL THEN 'socket' ELSE 'plain' END, \
    coalesce(client_dn, 'anonymous'), current_setting('work_mem'), current_setting('TimeZone'), current_setting('DateStyle'), \
    'geqo=' || current_setting('geqo'), nullif(nullif(current_setting('application_name'), 'psql'), 'holdall')) \
    FROM pg_stat_ssl WHERE pid = pg_backend_pid()";

/// A PostgreSQL with TLS, and the files of its clients.
struct TlsCluster {
    folder: tempfile::TempDir,
    port: String,
    /// Major version, path and library path of psql.
    psql: Vec<String>,
}

impl TlsCluster {
    fn create() -> Self {
        let port =
            std::net::TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().port().to_string();
        let mut cluster = Self { folder: tempfile::tempdir().unwrap(), port, psql: Vec::new() };
        cluster.script("create");
        cluster.psql = cluster.script("psql").lines().map(str::to_owned).collect();
        cluster
    }

    fn command(&self, arguments: &str) -> Command {
        let mut command = Command::new("tests/fixtures/connections/cluster.sh");
        command.arg(self.folder.path()).arg(&self.port).args(arguments.split(' ')).stdin(Stdio::null());
        command
    }

    fn script(&self, arguments: &str) -> String {
        let output = self.command(arguments).output().unwrap();
        assert!(output.status.success(), "{arguments}: {}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8(output.stdout).unwrap()
    }

    /// Runs a client with nothing but these variables. Returns its output, and whether it has succeeded.
    fn client(&self, command: &mut Command, variables: &str) -> (String, bool) {
        let folder = self.folder.path();
        command.current_dir(folder).stdin(Stdio::null()).env_clear();
        command.env("LD_LIBRARY_PATH", &self.psql[2]);
        command.envs([
            ("PGHOST", "localhost"),
            ("PGPORT", &self.port),
            ("PGUSER", "any"),
            ("PGDATABASE", "postgres"),
        ]);
        command.env("HOME", folder.join("empty")).env("PGSYSCONFDIR", folder.join("empty"));
        command.envs(variables.split_whitespace().map(|variable| variable.split_once('=').unwrap()));
        let output = command.output().unwrap();
        let text = if output.status.success() { &output.stdout } else { &output.stderr };
        (String::from_utf8_lossy(text).trim().to_owned(), output.status.success())
    }

    /// Runs a case, and describes what is wrong.
    fn problem(&self, line: &str) -> Option<String> {
        let line = line.replace("$PORT", &self.port).replace("$DIR", self.folder.path().to_str().unwrap());
        let fields: Vec<_> = line.split('|').map(str::trim).collect();
        let [text, variables, expected, ref remark @ ..] = fields[..] else { panic!("{line}") };
        let remark = remark.concat();
        let first_version: u32 = remark.split('+').next().unwrap().parse().unwrap_or(0);
        let (differs, is_known) =
            (remark.contains("differs"), self.psql[0].parse::<u32>().unwrap() >= first_version);
        if !is_known && remark.contains("server") {
            return None;
        }
        let test = format!("{}::{TEST}", module_path!().split_once("::").unwrap().1);
        let mut own = Command::new(std::env::current_exe().unwrap());
        let (own, has_ended) = self.client(
            own.args([&test, "--exact", "--ignored", "--nocapture"]),
            &format!("{variables} {CASE}={}", hex::encode(text)),
        );
        let own = own.split("<<").nth(1).filter(|_| has_ended).unwrap_or(&own);
        let is_connected = own.starts_with("user=");
        let is_expected = match expected.strip_prefix("no: ") {
            Some(reason) => has_ended && !is_connected && own.contains(reason) && !own.contains("secret"),
            None => is_connected && expected.split(' ').all(|word| own.split(' ').any(|found| found == word)),
        };
        let theirs = || {
            self.client(Command::new(&self.psql[1]).args(["-wXqAt", "-c", SESSION, "-d", text]), variables)
        };
        let theirs = is_known.then(theirs);
        let is_like_psql = theirs.as_ref().is_none_or(|(session, has_connected)| {
            differs != if is_connected { session == own } else { !has_connected }
        });
        (!is_expected || !is_like_psql).then(|| format!("{line}\n  Holdall: {own}\n  psql: {theirs:?}"))
    }
}

impl Drop for TlsCluster {
    fn drop(&mut self) {
        let _ = self.command("stop").status();
    }
}

/// Describes the session with the first host that gives one, or else the last failure.
async fn describe(text: &str) -> Result<String, String> {
    let address = Address::parse(text).map_err(|error| error.to_string())?;
    let mut failure = String::new();
    for index in 0..address.count() {
        match address.connect(index).await {
            Ok((client, connection)) => {
                tokio::spawn(connection);
                return Ok(client.query_one(SESSION, &[]).await.unwrap().get(0));
            }
            Err(error) => {
                failure = format!("{error} ({})", if error.is_final() { "final" } else { "passing" })
            }
        }
    }
    Err(failure)
}

/// The variable shows that this machine has the programs of PostgreSQL. The test starts a server of its own.
#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn connection_strings_mean_what_they_mean_to_psql() {
    if let Ok(text) = std::env::var(CASE) {
        let text = String::from_utf8(hex::decode(text).unwrap()).unwrap();
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        return println!("<<{}<<", runtime.block_on(describe(&text)).unwrap_or_else(|failure| failure));
    }
    let cluster = TlsCluster::create();
    let (mut problems, mut count) = (Vec::new(), 0);
    let cases = std::fs::read_to_string("tests/fixtures/connections/cases.txt").unwrap();
    for line in cases.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        if line.starts_with("serve ") {
            cluster.script(line);
        } else {
            problems.extend(cluster.problem(line));
            count += 1;
        }
    }
    println!("{count} cases with psql {}", cluster.psql[0]);
    assert!(count > 0 && problems.is_empty(), "{}", problems.join("\n"));
}
