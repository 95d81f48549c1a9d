//! Servers on the loopback interface with the documented behaviour of S3 and STS.
#![allow(clippy::unwrap_used, reason = "tests")]

use std::collections::BTreeMap;
use std::io::BufRead as _;
use std::io::BufReader;
use std::io::Read as _;
use std::io::Write as _;
use std::net::TcpListener;
use std::net::TcpStream;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use percent_encoding::percent_decode_str;

use super::credentials::OwnCredentials;
use crate::auth::RequestHead;
use crate::auth::Secret;
use crate::auth::sign::Credentials;
use crate::auth::sign::SignedPayload;
use crate::auth::sign::sign_head;
use crate::base::Timestamp;
use crate::s3::date;
use crate::sys::clock::Clock as _;
use crate::sys::clock::ManualClock;

pub(super) const ROLE: &str = "arn:aws:iam::123456789012:role/archive";

/// Life of the credentials that STS issues by default.
pub(super) const HOUR: Duration = Duration::from_secs(3600);

/// A request that a mock has received.
#[derive(Clone)]
pub(super) struct SeenRequest {
    pub(super) method: String,
    pub(super) target: String,
    pub(super) headers: BTreeMap<String, String>,
    pub(super) body: Vec<u8>,
}

/// A server that answers one request on each connection.
pub(super) struct LocalServer {
    pub(super) url: String,
    pub(super) seen: Arc<Mutex<Vec<SeenRequest>>>,
}

impl LocalServer {
    /// Starts the server. Like AWS, it refuses a large request without reading its body.
    pub(super) fn start(answer: impl Fn(&SeenRequest) -> String + Send + 'static) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let seen = Arc::new(Mutex::new(Vec::new()));
        let kept = Arc::clone(&seen);
        std::thread::spawn(move || {
            listener.incoming().for_each(|client| serve(&client.unwrap(), &answer, &kept))
        });
        Self { url, seen }
    }

    pub(super) fn count(&self) -> usize {
        self.seen.lock().len()
    }
}

fn serve(mut client: &TcpStream, answer: &dyn Fn(&SeenRequest) -> String, seen: &Mutex<Vec<SeenRequest>>) {
    let mut reader = BufReader::new(client);
    let mut lines = (&mut reader).lines().map_while(Result::ok).take_while(|line| !line.is_empty());
    let Some(first) = lines.next() else { return };
    let header =
        |line: String| line.split_once(": ").map(|(name, value)| (name.to_lowercase(), value.to_owned()));
    let headers: BTreeMap<_, _> = lines.filter_map(header).collect();
    let length: u64 = headers.get("content-length").map_or(0, |length| length.parse().unwrap());
    let word = |place| first.split(' ').nth(place).unwrap().to_owned();
    let mut request = SeenRequest { method: word(0), target: word(1), headers, body: Vec::new() };
    (&mut reader).take(length.min(4096)).read_to_end(&mut request.body).unwrap();
    let reply = answer(&request);
    let rest = if reply.starts_with("HTTP/1.1 200") { length.saturating_sub(4096) } else { 0 };
    reader.take(rest).read_to_end(&mut request.body).unwrap();
    let end = if request.method == "HEAD" { reply.find("\r\n\r\n").unwrap() + 4 } else { reply.len() };
    seen.lock().push(request);
    let _ = client.write_all(&reply.as_bytes()[..end]);
}

pub(super) fn reply(status: u16, headers: &str, body: &str) -> String {
    format!(
        "HTTP/1.1 {status} X\r\nconnection: close\r\n{headers}content-length: {}\r\n\r\n{body}",
        body.len()
    )
}

pub(super) fn refusal(status: u16, code: &str) -> String {
    reply(status, "", &format!("<Error><Code>{code}</Code><Message>Refused.</Message></Error>"))
}

impl SeenRequest {
    pub(super) fn header(&self, name: &str) -> &str {
        self.headers.get(name).map_or("", String::as_str)
    }

    /// Returns access key and region.
    pub(super) fn scope(&self) -> (&str, &str) {
        let fields: Vec<_> = self.header("authorization").split(['=', '/']).collect();
        (fields[1], fields[3])
    }

    /// Returns whether the signature is right, and covers all headers of S3. The secret key is `secret/ACCESS_KEY`.
    pub(super) fn is_signed(&self) -> bool {
        let (access_key, region) = self.scope();
        let secret = Secret::new(format!("secret/{access_key}"));
        let credentials =
            Credentials { access_key: access_key.to_owned(), secret, region: region.to_owned() };
        let is_signed = |name: &str| {
            name == "host"
                || name.starts_with("x-amz-") && !matches!(name, "x-amz-date" | "x-amz-content-sha256")
        };
        let headers = self.headers.iter().map(|(name, value)| (name.as_str(), value.as_bytes()));
        let headers: Vec<_> = headers.filter(|(name, _)| is_signed(name)).collect();
        let (path, query) = self.target.split_once('?').unwrap_or((&self.target, ""));
        let payload = match self.header("x-amz-content-sha256") {
            "UNSIGNED-PAYLOAD" => SignedPayload::Unsigned,
            _ => SignedPayload::of(&self.body),
        };
        let head = RequestHead { method: &self.method, path, query, headers: &headers };
        let signed =
            sign_head(&credentials, &head, payload, date::parse_amz(self.header("x-amz-date")).unwrap());
        signed.headers.iter().all(|(name, value)| self.header(name) == value)
    }
}

/// STS with one role, and the environment of a pod that uses it. The credentials are `ASIA1`, `ASIA2` and so on.
pub(super) struct LocalSts {
    pub(super) server: LocalServer,
    pub(super) clock: Arc<ManualClock>,
    /// The web identity token that is valid.
    pub(super) token: Arc<Mutex<String>>,
    pub(super) directory: tempfile::TempDir,
}

impl LocalSts {
    pub(super) fn start() -> Self {
        let clock = Arc::new(ManualClock::new(Timestamp::from_secs(1_800_000_000)));
        let token = Arc::new(Mutex::new(String::new()));
        let (time, valid, issued) = (Arc::clone(&clock), Arc::clone(&token), std::cell::Cell::new(0));
        let server = LocalServer::start(move |request| {
            if let Some(code) = sts_refusal(request, &valid.lock()) {
                let error =
                    format!("<Error><Type>Sender</Type><Code>{code}</Code><Message>No.</Message></Error>");
                return reply(400, "", &format!("<ErrorResponse>{error}</ErrorResponse>"));
            }
            issued.set(issued.get() + 1);
            let (key, end) = (format!("ASIA{}", issued.get()), date::iso(time.now().plus(HOUR)));
            let document = format!(
                "<AssumeRoleWithWebIdentityResponse xmlns=\"https://sts.amazonaws.com/doc/2011-06-15/\">\n\
                 <AssumeRoleWithWebIdentityResult><Credentials><SessionToken>token/{key}+=</SessionToken>\
                 <SecretAccessKey>secret/{key}</SecretAccessKey><Expiration>{end}</Expiration>\
                 <AccessKeyId>{key}</AccessKeyId></Credentials></AssumeRoleWithWebIdentityResult>\n\
                 </AssumeRoleWithWebIdentityResponse>"
            );
            reply(200, "", &document)
        });
        let sts = Self { server, clock, token, directory: tempfile::tempdir().unwrap() };
        sts.rotate_token("first+token=");
        sts
    }

    /// Makes another web identity token the valid one, and writes it to the file.
    pub(super) fn rotate_token(&self, token: &str) {
        token.clone_into(&mut self.token.lock());
        write(&self.directory, "token", &format!("{token}\n"));
    }

    pub(super) fn environment(&self) -> Arc<OwnCredentials> {
        environment(&[
            ("AWS_ROLE_ARN", ROLE),
            ("AWS_WEB_IDENTITY_TOKEN_FILE", self.directory.path().join("token").to_str().unwrap()),
            ("AWS_ENDPOINT_URL_STS", &self.server.url),
        ])
    }

    pub(super) fn wait(&self, span: Duration) {
        self.clock.set(self.clock.now().plus(span));
    }
}

fn sts_refusal(request: &SeenRequest, token: &str) -> Option<&'static str> {
    let form = String::from_utf8(request.body.clone()).unwrap().replace('+', " ");
    let field = |name: &str| {
        let value = form.split('&').find_map(|pair| pair.strip_prefix(name)?.strip_prefix('='));
        percent_decode_str(value.unwrap_or_default()).decode_utf8_lossy().into_owned()
    };
    let is_valid = request.method == "POST"
        && request.header("content-type").starts_with("application/x-www-form-urlencoded")
        && [field("Action"), field("Version"), field("RoleArn")]
            == ["AssumeRoleWithWebIdentity", "2011-06-15", ROLE]
        && (2..=64).contains(&field("RoleSessionName").len());
    if is_valid {
        (field("WebIdentityToken") != token).then_some("ExpiredTokenException")
    } else {
        Some("ValidationError")
    }
}

/// Returns an environment that has only these variables.
pub(super) fn environment(variables: &[(&str, &str)]) -> Arc<OwnCredentials> {
    let owned = |(name, value): &(&str, &str)| ((*name).to_owned(), (*value).to_owned());
    let variables: BTreeMap<_, _> = variables.iter().map(owned).collect();
    OwnCredentials::new(move |name| variables.get(name).cloned())
}

/// Returns credentials as the settings have them.
pub(super) fn keys(access_key: &str, secret: &str) -> Credentials {
    let secret = Secret::new(secret.to_owned());
    Credentials { access_key: access_key.to_owned(), secret, region: "us-east-1".to_owned() }
}

/// Writes a file, and returns its path.
pub(super) fn write(directory: &tempfile::TempDir, name: &str, text: &str) -> String {
    let path = directory.path().join(name);
    crate::sys::disk::replace_file(&crate::sys::disk::RealDisk, &path, text.as_bytes()).unwrap();
    path.to_str().unwrap().to_owned()
}
