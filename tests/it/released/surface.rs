//! Commands, settings, routes, metrics and names of a released version stay. `surface.txt` of each release has a line
//! for each of them, which [`collect`] found by running its binary; the same search in the binary of this build must
//! find all of these lines again. Further lines are additions.
//!
//! `--help` omits the released spellings that have a newer one, so `src/cli/spelling_tests.rs` checks the commands and options.

use std::collections::BTreeMap;
use std::collections::BTreeSet;
use std::path::Path;

use holdall::config;
use holdall::config::Config;
use holdall::config::SETTINGS;
use holdall::config::Sources;
use holdall::sys::machine::Machine;
use holdall::sys::metrics::EventTargetFigures;
use holdall::sys::metrics::Metrics;
use serde_json::Value;
use tempfile::TempDir;

use super::accounts::basic;
use super::candidates::ACTIONS;
use super::candidates::CONSOLE_CALLS;
use super::candidates::CONSOLE_PAGES;
use super::candidates::MINIO_CALLS;
use super::candidates::MINIO_PROBES;
use super::candidates::MINIO_VARIABLES;
use super::candidates::OF_BUCKETS;
use super::candidates::OF_CONTROL;
use super::candidates::OF_OBJECTS;
use super::candidates::WEBDAV_REQUESTS;
use super::program::Program;
use super::program::log_of;
use super::program::run;
use crate::harness::client::Client;
use crate::harness::raw::RawConnection;

/// Lines of a release that no longer hold, each with the reason. A promise is broken for a defect of the release alone.
const WITHDRAWN: [(&str, &str); 7] = [
    (
        "setting: limits.connections_max has the default \"10000\"",
        "large servers let clients wait although they had room; the default is never lower than before",
    ),
    (
        "setting: s3.signature_v2 has the default \"false\"",
        "URLs that boto3 and aws-cli 1 presign with their defaults were refused; both values of the setting are unchanged",
    ),
    ("S3: DELETE object?append is DeleteObject", APPENDED),
    ("S3: GET object?append is GetObject", APPENDED),
    ("S3: HEAD object?append is HeadObject", APPENDED),
    ("S3: PUT object?append is PutObject", APPENDED),
    ("S3: PUT object?append with x-amz-copy-source is CopyObject", APPENDED),
];

const APPENDED: &str = "unknown sub-resources reached other operations: a request to append, which other servers have, replaced the object";

/// Fields of `openapi.json` that are text for people, or conditions that a later version is allowed to relax.
const NO_PROMISE: [&str; 15] = [
    "additionalProperties",
    "description",
    "example",
    "examples",
    "maxItems",
    "maxLength",
    "maximum",
    "minimum",
    "operationId",
    "pattern",
    "required",
    "summary",
    "tags",
    "title",
    "version",
];

/// Fields of `openapi.json` that the lines leave out: they only hold others.
const LEVELS: [&str; 7] =
    ["anyOf", "application/json", "content", "items", "properties", "schema", "schemas"];

const METHODS: [&str; 4] = ["GET", "PUT", "POST", "DELETE"];

type Lines = BTreeSet<String>;

#[test]
fn the_surfaces_of_all_releases_stay() {
    let found = collect();
    for release in ["644ea6e", "ebf53def", "803f7a82"] {
        compare(release, &found);
    }
}

fn compare(release: &str, found: &Lines) {
    let recorded = std::fs::read_to_string(file(release)).unwrap();
    let is_withdrawn = |line: &str| {
        let is_left_out = !cfg!(feature = "select") && line.contains("SelectObjectContent");
        is_left_out || WITHDRAWN.iter().any(|(withdrawn, _)| *withdrawn == line)
    };
    let lines =
        recorded.lines().filter(|line| !line.starts_with("command: ") && !line.starts_with("option: "));
    let missing = lines.filter(|line| !found.contains(*line) && !is_withdrawn(line));
    let missing: Vec<String> = missing.map(|line| format!("  {line}\n")).collect();
    assert!(
        missing.is_empty(),
        "{} things that release {release} has are missing or differ in this build:\n{}",
        missing.len(),
        missing.concat()
    );
}

/// Writes the list of a release: `HOLDALL_RELEASED=BINARY RELEASE=NAME cargo test --test it released::surface::record -- --ignored`.
#[test]
#[ignore = "makes the list, which is done once for each release"]
#[expect(clippy::disallowed_methods, reason = "a file of the repository")]
fn record() {
    let release = std::env::var("RELEASE").expect("RELEASE names the directory of the release");
    let mut lines = collect();
    commands(&mut lines, &[]);
    let lines: Vec<String> = lines.into_iter().map(|line| line + "\n").collect();
    std::fs::write(file(&release), lines.concat()).unwrap();
}

fn file(release: &str) -> String {
    format!("{}/tests/fixtures/released/{release}/surface.txt", env!("CARGO_MANIFEST_DIR"))
}

/// Returns a line for everything that a user can rely on, except for the command line.
fn collect() -> Lines {
    let mut lines = Lines::new();
    settings(&mut lines);
    minio_variables(&mut lines);
    let server = Scene::start();
    server.pages(&mut lines);
    server.webdav(&mut lines);
    server.operations(&mut lines);
    server.actions(&mut lines);
    server.minio_api(&mut lines);
    server.console_calls(&mut lines);
    server.admin_api(&mut lines);
    server.metrics(&mut lines);
    server.program.stop();
    logs(&mut lines, server.directory.path());
    files(&mut lines, server.directory.path(), "0");
    lines
}

/// Adds the options and arguments of a command and of those below it, from what `--help` prints.
fn commands(lines: &mut Lines, path: &[&str]) {
    let help = run(&[path, &["--help"]].concat(), std::iter::empty());
    assert_eq!(help.code, 0, "{path:?}");
    let command = ["holdall"].iter().chain(path).copied().collect::<Vec<_>>().join(" ");
    let (mut section, mut arguments) = ("", 0);
    for line in help.out.lines() {
        let indentation = line.len() - line.trim_start().len();
        let words: Vec<&str> = line.split_whitespace().collect();
        let Some(first) = words.first() else { continue };
        match (indentation, section) {
            (0, _) => section = line,
            // Options with and without a short form.
            (2 | 6, _) if first.starts_with('-') => option(lines, &command, &words, line),
            // The list of all commands has a heading for each task.
            (2, _) if (section == "Commands:" || path.is_empty()) && *first != "help" => {
                lines.insert(format!("command: {command} {first}"));
                commands(lines, &[path, &[*first]].concat());
            }
            (2, "Arguments:") => {
                arguments += 1;
                lines.insert(format!("command: {command} has argument {arguments}"));
            }
            _ => {}
        }
    }
}

/// Adds an option with its short form, its environment variable, and its default if that is a single word.
fn option(lines: &mut Lines, command: &str, words: &[&str], line: &str) {
    let short = words[0].strip_suffix(',');
    let takes_value = words.iter().take(3).any(|word| word.starts_with('<'));
    let long = if short.is_some() { words[1] } else { words[0] };
    let option = format!("option: {command} {long}{}", if takes_value { " VALUE" } else { "" });
    let between = |begin: &str| Some(line.split_once(begin)?.1.split_once(']')?.0);
    lines.extend(short.map(|short| format!("{option} is {short}")));
    lines.extend(between("[env: ").map(|name| format!("{option} is {}", name.trim_end_matches('='))));
    let default = between("[default: ").filter(|default| !default.contains(' '));
    lines.extend(default.map(|default| format!("{option} has the default {default}")));
    lines.insert(option);
}

/// Adds the names of each setting, and the default where it is a value that one can set.
fn settings(lines: &mut Lines) {
    let machine = Machine::observe();
    let defaults = Config::defaults(&machine);
    for setting in SETTINGS {
        let (key, variable) = (setting.key, setting.variable);
        lines.insert(format!("setting: {key} is {variable}"));
        lines.extend(setting.flag.map(|flag| format!("setting: {key} is {flag}")));
        let environment = vec![(variable.to_owned(), setting.default.to_owned())];
        let with_default = config::load(&Sources { environment, ..Sources::default() }, &machine);
        if with_default.is_ok_and(|loaded| loaded.config == defaults) {
            lines.insert(format!("setting: {key} has the default {:?}", setting.default));
        }
    }
}

/// Adds the variables of MinIO that result in the same settings as their counterparts.
#[expect(clippy::disallowed_methods, reason = "a file that a variable names")]
fn minio_variables(lines: &mut Lines) {
    let (machine, file) = (Machine::observe(), tempfile::NamedTempFile::new().unwrap());
    std::fs::write(file.path(), "of-a-file").unwrap();
    let load = |variables: &str| {
        let pairs = variables.split(' ').filter_map(|pair| pair.split_once('='));
        let value = |text: &str| text.replace("FILE", file.path().to_str().unwrap());
        let environment = pairs.map(|(name, text)| (name.to_owned(), value(text))).collect();
        let mut config = config::load(&Sources { environment, ..Sources::default() }, &machine).ok()?.config;
        // A target knows the variable that defines it.
        config.events.targets.iter_mut().for_each(|target| target.setting = None);
        Some(config)
    };
    for (minio, own) in MINIO_VARIABLES {
        if load(minio).is_some_and(|config| Some(config) == load(own)) {
            lines.insert(format!("variable: {minio} means {own}"));
        }
    }
}

/// A server whose root credentials are in its data directory, as a release writes them.
struct Scene {
    program: Program,
    directory: TempDir,
    access_key: String,
    secret_key: String,
}

impl Scene {
    fn start() -> Self {
        let directory = tempfile::tempdir().unwrap();
        let audit = directory.path().join("audit").display().to_string();
        let settings = [
            ("HOLDALL_LOG_FORMAT", "json"),
            ("HOLDALL_LOG_ACCESS", "true"),
            ("HOLDALL_AUDIT_FILE", &audit),
            ("HOLDALL_RATE_FAILED_SIGN_INS", "1"),
            ("HOLDALL_MEMORY_BUDGET", "64MiB"),
        ];
        let program = Program::start(directory.path(), 1, settings);
        let text = std::fs::read_to_string(directory.path().join("0/credentials.toml")).unwrap();
        let value = |name: &str| {
            let line = text.lines().find_map(|line| line.strip_prefix(name)?.trim_start().strip_prefix('='));
            line.unwrap_or_else(|| panic!("credentials.toml has no {name}"))
                .trim()
                .trim_matches('"')
                .to_owned()
        };
        let (access_key, secret_key) = (value("access_key"), value("secret_key"));
        let scene = Self { program, directory, access_key, secret_key };
        assert_eq!(scene.client().put("/bucket", "").status, 200);
        assert_eq!(scene.client().put("/bucket/key", vec![1; 70_000]).status, 200);
        scene
    }

    fn client(&self) -> Client {
        Client::new(self.program.address, &self.access_key, &self.secret_key)
    }

    /// Sends a request for each method and sub-resource. Adds the operation that the access log names, unless the
    /// server does not support it.
    fn operations(&self, lines: &mut Lines) {
        let client = self.client();
        let mut sent = BTreeMap::new();
        let mut send = |method: &str, resource: &str, target: &str, source: Option<&str>| {
            let mut request = client.request(method, target);
            if let Some(source) = source {
                request = request.header("x-amz-copy-source", source);
            }
            if resource.starts_with("control") {
                request = request.header("x-amz-account-id", "000000000000");
            }
            let reply = request.send();
            let is_supported = reply.status != 501 && reply.status != 405;
            let id = reply.header("x-amz-request-id").filter(|_| is_supported).map(str::to_owned);
            let copy = if source.is_some() { " with x-amz-copy-source" } else { "" };
            sent.extend(id.map(|id| (id, format!("S3: {method} {resource}{copy}"))));
        };
        let buckets = OF_BUCKETS.iter().map(|query| ("bucket", "/bucket", *query));
        let objects = OF_OBJECTS.iter().map(|query| ("object", "/bucket/key", *query));
        for (resource, path, query) in buckets.chain(objects).chain([("service", "/", "")]) {
            for method in ["GET", "HEAD", "PUT", "POST", "DELETE", "OPTIONS"] {
                send(method, &format!("{resource}?{query}"), &format!("{path}?{query}"), None);
            }
            if resource == "object" {
                send("PUT", &format!("{resource}?{query}"), &format!("{path}?{query}"), Some("/bucket/key"));
            }
        }
        // Other methods ignore these parameters. A valid name of an event would begin a reply without end.
        send("GET", "bucket?events", "/bucket?events=none", None);
        send("GET", "service?events", "/?events=none", None);
        send("GET", "bucket?replication-metrics", "/bucket?replication-metrics", None);
        send("GET", "object?part&uploadId=a", "/bucket/key?part&partNumber=1&uploadId=a", None);
        for path in OF_CONTROL {
            for method in METHODS {
                send(method, &format!("control/{path}"), &format!("/v20180820/{path}"), None);
            }
        }
        for line in json_lines(&log_of(self.directory.path())) {
            let request = line["request_id"].as_str().and_then(|id| sent.get(id));
            lines.extend(
                request.map(|request| format!("{request} is {}", line["operation"].as_str().unwrap())),
            );
        }
    }

    /// Adds the actions of IAM and STS that the server supports.
    fn actions(&self, lines: &mut Lines) {
        for action in ACTIONS {
            let is_sts = action.starts_with("AssumeRole")
                || action.ends_with("Token")
                || action == "GetCallerIdentity";
            let service = if is_sts { "sts" } else { "iam" };
            if self.client().call(service, &format!("Action={action}")).status != 501 {
                lines.insert(format!("{service}: {action}"));
            }
        }
    }

    /// Adds the calls and health checks of MinIO that the server supports.
    fn minio_api(&self, lines: &mut Lines) {
        let client = self.client();
        for path in MINIO_CALLS
            .iter()
            .flat_map(|call| [3, 4].map(|version| format!("/minio/admin/v{version}/{call}")))
        {
            let is_supported = |method: &&str| client.request(method, &path).send().status != 501;
            lines.extend(
                METHODS.into_iter().filter(is_supported).map(|method| format!("MinIO: {method} {path}")),
            );
        }
        for path in MINIO_PROBES.map(|probe| format!("/minio/health/{probe}")) {
            let status = client.request("GET", &path).anonymous().send().status;
            lines.insert(format!("MinIO: GET {path} answers {status}"));
        }
    }

    /// Adds the calls that the console has.
    fn console_calls(&self, lines: &mut Lines) {
        let client = self.client().at(self.program.console_address);
        for path in CONSOLE_CALLS.map(|call| format!("/-/api/{call}")) {
            let is_supported =
                |method: &&str| ![405, 501].contains(&client.request(method, &path).send().status);
            lines.extend(
                METHODS.into_iter().filter(is_supported).map(|method| format!("console: {method} {path}")),
            );
        }
    }

    /// Adds the status of requests to the WebDAV listener.
    fn webdav(&self, lines: &mut Lines) {
        let client = self.client().at(self.program.webdav_address);
        let authorization = basic(&self.access_key, &self.secret_key);
        for (method, path) in WEBDAV_REQUESTS {
            let request = client.request(method, path).anonymous().header("authorization", &authorization);
            let request = match method {
                "COPY" | "MOVE" => request.header("destination", &format!("{path}.{method}")),
                "PROPFIND" => request.header("depth", "0"),
                _ => request,
            };
            lines.insert(format!("WebDAV: {method} {path} answers {}", request.send().status));
        }
    }

    /// Adds the status of the console's pages. Only archives need a signature.
    fn pages(&self, lines: &mut Lines) {
        let client = self.client().at(self.program.console_address);
        for path in CONSOLE_PAGES {
            let request = client.request("GET", path);
            let reply = if path.contains("zip") { request.send() } else { request.anonymous().send() };
            lines.insert(format!("console: GET {path} answers {}", reply.status));
        }
    }

    /// Adds paths, parameters, replies and fields from the description that the server serves.
    fn admin_api(&self, lines: &mut Lines) {
        let document = RawConnection::request(
            self.program.admin_address,
            "GET /admin/v1/openapi.json HTTP/1.1\r\nhost: a\r\n\r\n",
        );
        let document: Value = serde_json::from_slice(&document.body).unwrap();
        facts(&document["paths"], "admin API:", &document, lines);
    }

    /// Adds the metrics with their types and labels.
    fn metrics(&self, lines: &mut Lines) {
        // Two requests with a wrong secret: the second one exceeds the limit.
        let stranger = self.client().with_keys(&self.access_key, "wrong-secret-key");
        for _ in 0..2 {
            stranger.get("/");
        }
        let text =
            RawConnection::request(self.program.admin_address, "GET /metrics HTTP/1.1\r\nhost: a\r\n\r\n")
                .text();
        // Jobs set these after minutes, or only with further settings.
        let quiet = Metrics::new().unwrap();
        quiet.lifecycle_action("expire", true);
        quiet.blobs_by_copies(&[1]);
        quiet.scrub(1, 1, 1);
        quiet.replication(&[("bucket", "target", 1, 1)]);
        quiet.certificates(&[("file".to_owned(), 1)]);
        quiet.old_server_request("done");
        let target = "target".to_owned();
        quiet.event_targets(&[EventTargetFigures {
            target,
            waiting: 1,
            oldest_seconds: 1,
            last_minute: 1,
            is_failing: false,
        }]);
        for line in text.lines().chain(quiet.render().lines()) {
            if let Some(typed) = line.strip_prefix("# TYPE ") {
                lines.insert(format!("metric: {typed}"));
            } else if let Some((name, labels)) = line.split_once('{') {
                for label in labels.split("\",").filter_map(|label| label.split_once('=')) {
                    lines.insert(format!("metric: {name} has the label {}", label.0));
                }
            }
        }
    }
}

/// Adds a line for each value of a JSON document that is no description; references are followed.
fn facts(value: &Value, path: &str, document: &Value, lines: &mut Lines) {
    match value {
        Value::Object(fields) => {
            if let Some(name) = value["$ref"].as_str() {
                let target = document.pointer(name.trim_start_matches('#')).unwrap();
                return facts(target, path, document, lines);
            }
            let named = value["name"].as_str().map(|name| format!("{path} {name}"));
            for (name, field) in fields {
                if !NO_PROMISE.contains(&name.as_str()) {
                    let path = named.as_deref().unwrap_or(path);
                    let path = if LEVELS.contains(&name.as_str()) {
                        path.to_owned()
                    } else {
                        format!("{path} {name}")
                    };
                    facts(field, &path, document, lines);
                }
            }
        }
        Value::Array(values) => values.iter().for_each(|value| facts(value, path, document, lines)),
        value => drop(lines.insert(format!("{path} {value}"))),
    }
}

/// Adds the fields of the access log and of the audit log.
fn logs(lines: &mut Lines, directory: &Path) {
    let audit = std::fs::read_to_string(directory.join("audit")).unwrap();
    for (name, text) in [("access log", log_of(directory)), ("audit log", audit)] {
        let target = if name == "access log" { "holdall::access" } else { "holdall::audit" };
        for line in json_lines(&text)
            .filter(|line| line["target"].as_str().is_some_and(|found| found.starts_with(target)))
        {
            lines.extend(line.as_object().unwrap().keys().map(|field| format!("{name}: {field}")));
        }
    }
}

fn json_lines(text: &str) -> impl Iterator<Item = Value> {
    text.lines().filter_map(|line| serde_json::from_str(line).ok())
}

/// Adds the files in a volume. Names of RocksDB's files and of blobs are not ours to promise.
fn files(lines: &mut Lines, directory: &Path, path: &str) {
    for entry in std::fs::read_dir(directory.join(path)).unwrap() {
        let entry = entry.unwrap();
        let name = entry.file_name().into_string().unwrap();
        lines.insert(format!("volume: {name}"));
        if name.ends_with(".json") {
            let document: Value = serde_json::from_slice(&std::fs::read(entry.path()).unwrap()).unwrap();
            lines.extend(document.as_object().unwrap().keys().map(|field| format!("volume: {name} {field}")));
        }
    }
}
