//! Data that a released version stored is read by every later one, with the same answers.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::path::Path;
use std::path::PathBuf;
use std::process::Command;

use serde::Deserialize;
use serde_json::Value;
use sha2::Digest as _;
use sha2::Sha256;
use tempfile::TempDir;

use super::admin;
use super::aws_answers;
use super::engines::Engines;
use super::imported;
use super::people;
use super::program::Program;
use super::program::run;
use super::queues;
use crate::harness::client::Client;
use crate::harness::raw::Reply;

/// Header that release 644ea6e did not send: the id of IAM and STS requests, in addition to `x-amz-request-id`.
const NEW_HEADER: &str = "x-amzn-requestid";

/// Answers of a release that were wrong and have been corrected: the release, the request as a failure prints it, and
/// what was wrong. Every other difference is a defect of the new version.
const CORRECTED: [(&str, &str, &str); 2] = [
    ("644ea6e", "s3 GET /  by root", "listed buckets have their ARN"),
    ("644ea6e", "s3 GET /  by blue", "listed buckets have their ARN"),
];

/// The same for the fixtures without volumes only.
const CORRECTED_IN_SHARED_MODE: [(&str, &str, &str); 2] = [
    ("ebf53def", "admin GET /admin/v1/jobs/scrub  by root", "the status advised a scrub, but there was none"),
    ("format-4", "admin GET /admin/v1/jobs/scrub  by root", "the status advised a scrub, but there was none"),
];

/// Differences that a failure prints.
const SHOWN_MAX: usize = 10;

/// `answers.json` of a fixture.
#[derive(Deserialize)]
struct Answers {
    /// Environment variables of the server.
    settings: BTreeMap<String, String>,
    /// Without volumes, the fixture has a dump of a database and the objects of a part store.
    volumes: usize,
    /// The fixture whose server is the archive of this one.
    archive: Option<String>,
    /// Access keys and their secrets by name.
    keys: BTreeMap<String, (String, String)>,
    /// Headers and XML elements that every answer has a new value of.
    ignored_headers: Vec<String>,
    ignored_elements: Vec<String>,
    requests: Vec<Recorded>,
    /// Secrets that only clients have, and what other programs have seen.
    #[serde(flatten)]
    known: BTreeMap<String, Value>,
}

/// A request, and the answer of the release.
#[derive(Deserialize)]
pub(super) struct Recorded {
    /// The name of the access key that signs it.
    by: String,
    service: String,
    pub(super) method: String,
    pub(super) target: String,
    headers: BTreeMap<String, String>,
    body: String,
    pub(super) answer: Answer,
}

/// One of `code`, `json`, `sha256` and `text` is the body.
#[derive(Clone, Deserialize)]
pub(super) struct Answer {
    pub(super) status: u16,
    pub(super) headers: BTreeMap<String, String>,
    /// The code of an error, whose message may change.
    pub(super) code: Option<String>,
    json: Option<Value>,
    sha256: Option<String>,
    pub(super) text: Option<String>,
}

/// A deployment of a release, unpacked, and a server of this build on it.
pub struct Deployment {
    release: &'static str,
    directory: TempDir,
    answers: Answers,
    server: Option<Program>,
    archive: Option<Box<Deployment>>,
    engines: Option<Engines>,
}

impl Deployment {
    /// Unpacks a fixture. The server does not run yet.
    pub fn unpack(release: &'static str, name: &str) -> Self {
        let directory = tempfile::tempdir().unwrap();
        let archive = fixtures().join(release).join(format!("{name}.tar.gz"));
        let status = Command::new("tar").arg("-xzf").arg(archive).arg("-C").arg(directory.path()).status();
        assert!(status.unwrap().success(), "tar does not unpack the fixture {name}");
        let answers = std::fs::read(directory.path().join("answers.json")).unwrap();
        let mut answers: Answers = serde_json::from_slice(&answers).unwrap();
        if release == "ebf53def" {
            answers.requests.iter_mut().for_each(give_home_its_limits);
        }
        let archive = answers.archive.as_deref().map(|name| Box::new(Self::unpack(release, name)));
        let engines = (answers.volumes == 0).then(|| Engines::restore(directory.path()));
        answers.settings.extend(engines.iter().flat_map(Engines::settings));
        if engines.is_some() && !["ebf53def", "format-4"].contains(&release) {
            super::program::adopt(&answers.settings);
        }
        Self { release, directory, answers, server: None, archive, engines }
    }

    /// Returns the directory with the files of the fixture.
    pub fn directory(&self) -> &Path {
        self.directory.path()
    }

    /// Returns the environment variables of the server.
    pub const fn settings(&self) -> &BTreeMap<String, String> {
        &self.answers.settings
    }

    /// Returns the directory of a volume.
    pub fn volume(&self, number: usize) -> PathBuf {
        self.directory.path().join(number.to_string())
    }

    /// Returns the directories of all volumes.
    pub fn volumes(&self) -> impl Iterator<Item = PathBuf> {
        (0..self.answers.volumes).map(|number| self.volume(number))
    }

    /// Returns the database and the part store of a fixture without volumes.
    pub const fn engines(&self) -> Option<&Engines> {
        self.engines.as_ref()
    }

    /// Returns the deployment that is the archive of this one.
    pub fn archive(&self) -> &Self {
        self.archive.as_ref().unwrap()
    }

    /// Returns an entry of `answers.json`.
    pub fn known(&self, name: &str) -> &Value {
        &self.answers.known[name]
    }

    /// Sets an environment variable for the next start.
    pub fn set(&mut self, name: &str, value: &str) {
        self.answers.settings.insert(name.to_owned(), value.to_owned());
    }

    /// Adds a volume to the running server.
    pub fn add_volume(&mut self) {
        let body = serde_json::json!({ "path": self.volume(self.answers.volumes) }).to_string();
        let client = self.client("root", "admin");
        let reply = client
            .request("POST", "/admin/v1/volumes")
            .header("content-type", "application/json")
            .body(body)
            .send();
        assert!(reply.status < 300, "{}", reply.text());
        self.answers.volumes += 1;
        self.answers.requests.retain(|recorded| recorded.target != "/admin/v1/volumes");
    }

    /// Starts the server, and its archive.
    pub fn start(&mut self) {
        let endpoint = self.archive.as_mut().map(|archive| {
            archive.start();
            format!("http://{}", archive.server().address)
        });
        let settings = self.answers.settings.iter().map(|(name, value)| (name.as_str(), value.as_str()));
        let settings =
            settings.chain(endpoint.as_deref().map(|endpoint| ("HOLDALL_ARCHIVE_ENDPOINT", endpoint)));
        self.server = Some(Program::start(self.directory.path(), self.answers.volumes, settings));
    }

    /// Waits for the repairs that the fixture of a killed server has queued.
    pub fn wait_for_repairs(&self) {
        admin::wait_for(self, "redundancy", |reply| reply["queued"] == 0);
    }

    /// Waits for the pass that follows a start. A stop while it moves a blob would leave surplus copies.
    fn wait_for_rebalance(&self) {
        let is_moving = |job: &Value| {
            job["name"] == "rebalance"
                && job["state"] != "paused"
                && (job["state"] != "idle" || job["last_finished"].is_null())
        };
        if self.engines.is_none() {
            admin::wait_for(self, "jobs", |reply| !reply["jobs"].as_array().unwrap().iter().any(is_moving));
        }
    }

    /// Stops the server, and its archive.
    pub fn stop(&mut self) {
        self.server.take().unwrap().stop();
        if let Some(archive) = &mut self.archive {
            archive.stop();
        }
    }

    /// Returns the server, which must run.
    pub fn server(&self) -> &Program {
        self.server.as_ref().unwrap()
    }

    /// Returns a client with the access key of that name, for the listener of a service.
    pub fn client(&self, by: &str, service: &str) -> Client {
        let (access_key, secret_key) = &self.answers.keys[by];
        let server = self.server();
        let address = match service {
            "admin" => server.admin_address,
            "console" => server.console_address,
            _ => server.address,
        };
        Client::new(address, access_key, secret_key)
    }

    /// Runs `holdall check`, which must find nothing. It applies to volumes only.
    pub fn check(&self, when: &str) {
        if self.engines.is_some() {
            return;
        }
        let checked = run(&["check", "--deep", "--json"], self.volumes());
        let report: Value =
            serde_json::from_str(&checked.out).unwrap_or_else(|_| panic!("{when}: {checked:?}"));
        let findings = report["findings"].as_array().unwrap();
        assert!(findings.is_empty(), "holdall check {when}: {findings:#?}");
    }

    /// Sends every recorded request and compares the answers.
    pub fn compare(&self, when: &str) {
        self.compare_except(when, &[]);
    }

    /// The same, without the requests whose answers were wrong in this fixture only.
    pub fn compare_except(&self, when: &str, corrected: &[&str]) {
        let mut differences = Vec::new();
        for recorded in &self.answers.requests {
            let reply = self.send(recorded);
            let found = self.differences(&aws_answers::corrected(recorded, &reply), &reply);
            let Recorded { by, service, method, target, body, .. } = recorded;
            let title = format!("{service} {method} {target} {body} by {by}");
            let is_corrected = CORRECTED
                .iter()
                .chain(CORRECTED_IN_SHARED_MODE.iter().filter(|_| self.engines.is_some()))
                .any(|(release, request, _)| (*release, *request) == (self.release, title.as_str()));
            if !found.is_empty() && !is_corrected && !corrected.contains(&title.as_str()) {
                differences.push(format!("{title}\n{found}"));
            }
        }
        let (count, all) = (differences.len(), self.answers.requests.len());
        let shown = differences.iter().take(SHOWN_MAX).map(String::as_str).collect::<String>();
        assert!(
            count == 0,
            "{when}, {count} of {all} answers differ from those of release {}:\n{shown}",
            self.release
        );
    }

    fn send(&self, recorded: &Recorded) -> Reply {
        let client = self.client(&recorded.by, &recorded.service);
        let service =
            if ["iam", "sts"].contains(&recorded.service.as_str()) { &recorded.service } else { "s3" };
        let mut request = client.request(&recorded.method, &recorded.target).service(service);
        for (name, value) in &recorded.headers {
            request = request.header(name, value);
        }
        if recorded.service == "s3" {
            // Another Holdall gets dates with milliseconds, and key ids as they were sent.
            request = request.header("user-agent", "Holdall");
        }
        request.body(recorded.body.as_bytes()).send()
    }

    /// Returns a line for each difference.
    fn differences(&self, expected: &Answer, reply: &Reply) -> String {
        let mut lines = String::new();
        let mut compare = |what: &str, old: Option<&str>, new: Option<&str>| {
            if old != new {
                let _ = writeln!(
                    lines,
                    "  {what}\n    was {}\n    is  {}",
                    old.unwrap_or("absent"),
                    new.unwrap_or("absent")
                );
            }
        };
        compare("status", Some(&expected.status.to_string()), Some(&reply.status.to_string()));
        let is_ignored = |name: &str| {
            name == NEW_HEADER
                || self.answers.ignored_headers.iter().any(|one| one == name)
                || (expected.json.is_some() || expected.code.is_some()) && name == "content-length"
        };
        let headers = reply.headers.iter().filter(|(name, _)| !is_ignored(name)).cloned();
        let headers: BTreeMap<String, String> = headers.collect();
        for name in
            expected.headers.keys().chain(headers.keys().filter(|name| !expected.headers.contains_key(*name)))
        {
            let [old, new] =
                [&expected.headers, &headers].map(|headers| headers.get(name).map(String::as_str));
            compare(name, old, new);
        }
        if let Some(digest) = &expected.sha256 {
            compare("SHA-256 of the body", Some(digest), Some(&hex::encode(Sha256::digest(&reply.body))));
        } else if let Some(code) = &expected.code {
            compare("code", Some(code), Some(&reply.code()));
        } else if let Some(json) = &expected.json {
            let new = serde_json::from_slice(&reply.body).unwrap_or(Value::Null);
            if !contains(&new, json) {
                compare("body", Some(&json.to_string()), Some(&new.to_string()));
            }
        } else {
            let mut body = String::from_utf8_lossy(&reply.body).into_owned();
            for name in &self.answers.ignored_elements {
                body = emptied(&body, name);
            }
            compare("body", expected.text.as_deref(), Some(&body));
        }
        lines
    }
}

/// Changes an answer about a home folder of ebf53def as the upgrade to format 4 must.
fn give_home_its_limits(Recorded { target, answer, .. }: &mut Recorded) {
    if target.starts_with("/admin/v1/buckets/home-") {
        let quota = &mut answer.json.as_mut().unwrap()["quota"];
        quota["objects"] = if quota["bytes"].is_null() { 1_000_000 } else { 1_000 }.into();
    }
    if target.starts_with("/home-") && target.ends_with("?lifecycle") {
        let text = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<LifecycleConfiguration xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">\
                    <Rule><ID>holdall-abort-old-uploads</ID><Filter><Prefix></Prefix></Filter><Status>Enabled</Status>\
                    <AbortIncompleteMultipartUpload><DaysAfterInitiation>7</DaysAfterInitiation></AbortIncompleteMultipartUpload>\
                    </Rule></LifecycleConfiguration>";
        let minimum = ("x-amz-transition-default-minimum-object-size", "all_storage_classes_128K".to_owned());
        answer.headers.extend(
            [minimum, ("content-length", text.len().to_string())]
                .map(|(name, value)| (name.to_owned(), value)),
        );
        (answer.status, answer.code, answer.text) = (200, None, Some(text.to_owned()));
    }
}

/// Returns the folder with a directory for each release.
pub fn fixtures() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/released")
}

/// Returns whether `new` has everything that `old` has. Objects may have further fields.
pub fn contains(new: &Value, old: &Value) -> bool {
    match (new, old) {
        (Value::Object(new), Value::Object(old)) => {
            old.iter().all(|(name, old)| new.get(name).is_some_and(|new| contains(new, old)))
        }
        (Value::Array(new), Value::Array(old)) => {
            new.len() == old.len() && new.iter().zip(old).all(|(new, old)| contains(new, old))
        }
        (new, old) => new == old,
    }
}

/// Returns a body that the scripts of the fixtures write.
pub fn body(length: usize) -> Vec<u8> {
    const SENTENCE: &[u8] = b"Holdall keeps what was stored. ";
    SENTENCE.repeat(length.div_ceil(SENTENCE.len()))[..length].to_vec()
}

/// Returns the texts of all XML elements of that name.
pub fn elements(text: &str, name: &str) -> Vec<String> {
    let open = format!("<{name}>");
    text.split(&open).skip(1).map(|rest| rest.split('<').next().unwrap().to_owned()).collect()
}

/// Removes the text of the first XML element of that name.
fn emptied(text: &str, name: &str) -> String {
    let (open, close) = (format!("<{name}>"), format!("</{name}>"));
    match text.split_once(&open).and_then(|(before, rest)| Some((before, rest.split_once(&close)?.1))) {
        Some((before, after)) => format!("{before}{open}{close}{after}"),
        None => text.to_owned(),
    }
}

/// Completes the upload that the release began in the bucket `scratch`, and writes an object.
fn write_more(deployment: &Deployment) {
    let client = deployment.client("root", "s3");
    let uploads = client.get("/scratch?uploads").text();
    let id = uploads.split_once("<UploadId>").and_then(|(_, rest)| rest.split_once("</UploadId>")).unwrap().0;
    let target = format!("/scratch/unfinished?uploadId={id}");
    let parts = client.get(&target).text();
    let etag = parts.split_once("<ETag>").and_then(|(_, rest)| rest.split_once("</ETag>")).unwrap().0;
    let part = format!("<Part><PartNumber>1</PartNumber><ETag>{etag}</ETag></Part>");
    let reply = client
        .request("POST", &target)
        .body(format!("<CompleteMultipartUpload>{part}</CompleteMultipartUpload>"));
    assert_eq!(reply.send().status, 200);
    assert_eq!(client.put("/scratch/new", "written by the new version").status, 200);
}

fn read_more(deployment: &Deployment) {
    let client = deployment.client("root", "s3");
    let finished = client.get("/scratch/unfinished");
    assert_eq!((finished.status, finished.body.len()), (200, 9_000));
    assert_eq!(finished.header("x-amz-meta-begun"), Some("by the old release"));
    assert_eq!(client.get("/scratch/new").text(), "written by the new version");
}

/// Opens a fixture, compares every answer, writes, and compares again after a restart.
fn answers_stay(release: &'static str, name: &str) {
    answers_stay_in(&mut Deployment::unpack(release, name));
}

/// Does the same with a fixture that is unpacked.
pub fn answers_stay_in(deployment: &mut Deployment) {
    deployment.check("on the data of the release");
    deployment.start();
    deployment.compare("at the first start");
    write_more(deployment);
    deployment.wait_for_rebalance();
    deployment.stop();
    deployment.check("after the new version has written");
    deployment.start();
    deployment.compare("after a restart");
    read_more(deployment);
    deployment.stop();
}

/// Opens a fixture, and uses the people, links, imported versions and queues in it.
fn work_goes_on(release: &'static str, name: &str) {
    work_goes_on_in(&mut Deployment::unpack(release, name));
}

/// Does the same with a fixture that is unpacked.
pub fn work_goes_on_in(deployment: &mut Deployment) {
    deployment.start();
    // Since format 4, links end when the last step changes the password of their owner.
    people::open_links(deployment);
    people::register(deployment);
    people::sign_in(deployment);
    imported::versions_stay(deployment);
    queues::deliver(deployment);
    deployment.wait_for_rebalance();
    deployment.stop();
    deployment.check("after the new version has worked");
}

#[test]
fn one_volume_of_644ea6e() {
    answers_stay("644ea6e", "one");
}

#[test]
fn three_volumes_of_644ea6e() {
    answers_stay("644ea6e", "three");
}

#[test]
fn a_killed_server_of_644ea6e() {
    answers_stay("644ea6e", "killed");
}

#[test]
fn one_volume_of_ebf53def() {
    answers_stay("ebf53def", "one");
    work_goes_on("ebf53def", "one");
}

#[test]
fn three_volumes_of_ebf53def() {
    answers_stay("ebf53def", "three");
    work_goes_on("ebf53def", "three");
}

#[test]
fn a_killed_server_of_ebf53def() {
    answers_stay("ebf53def", "killed");
    work_goes_on("ebf53def", "killed");
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn postgresql_of_ebf53def() {
    answers_stay("ebf53def", "postgres");
    work_goes_on("ebf53def", "postgres");
}

#[test]
fn one_volume_of_803f7a82() {
    answers_stay("803f7a82", "one");
    work_goes_on("803f7a82", "one");
}

#[test]
fn three_volumes_of_803f7a82() {
    answers_stay("803f7a82", "three");
    work_goes_on("803f7a82", "three");
}

#[test]
fn a_killed_server_of_803f7a82() {
    answers_stay("803f7a82", "killed");
    work_goes_on("803f7a82", "killed");
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn postgresql_of_803f7a82() {
    answers_stay("803f7a82", "postgres");
    work_goes_on("803f7a82", "postgres");
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn three_databases_of_803f7a82() {
    answers_stay("803f7a82", "databases");
    work_goes_on("803f7a82", "databases");
}

#[test]
fn a_killed_server_of_format_4() {
    answers_stay("format-4", "killed");
    work_goes_on("format-4", "killed");
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn postgresql_of_format_4() {
    answers_stay("format-4", "postgres");
    work_goes_on("format-4", "postgres");
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn postgresql_of_format_5() {
    answers_stay("format-5", "postgres");
    work_goes_on("format-5", "postgres");
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn two_databases_of_format_13() {
    answers_stay("format-13", "postgres");
    work_goes_on("format-13", "postgres");
}

#[test]
fn a_killed_server_of_format_6() {
    answers_stay("format-6", "killed");
    work_goes_on("format-6", "killed");
}

#[test]
fn a_killed_server_of_format_12() {
    answers_stay("format-12", "killed");
    work_goes_on("format-12", "killed");
}

#[test]
fn a_killed_server_of_format_11() {
    answers_stay("format-11", "killed");
    work_goes_on("format-11", "killed");
}

#[test]
fn a_killed_server_of_format_10() {
    answers_stay("format-10", "killed");
    work_goes_on("format-10", "killed");
}

#[test]
fn a_killed_server_of_format_9() {
    answers_stay("format-9", "killed");
    work_goes_on("format-9", "killed");
}

#[test]
fn a_killed_server_of_format_8() {
    answers_stay("format-8", "killed");
    work_goes_on("format-8", "killed");
}

#[test]
fn a_killed_server_of_format_7() {
    answers_stay("format-7", "killed");
    work_goes_on("format-7", "killed");
    let mut deployment = Deployment::unpack("format-7", "killed");
    deployment.start();
    let status = String::from_utf8(deployment.client("root", "admin").get("/admin/v1/status").body).unwrap();
    assert!(status.contains("dropped 1 event for arn:minio:sqs::refusing:webhook"), "{status}");
}
