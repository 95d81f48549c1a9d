//! Each kind of outgoing HTTP request, as a function from the URL of a server to success or an error message.

use std::sync::Arc;

use futures_util::FutureExt as _;
use futures_util::TryStreamExt as _;
use holdall::auth::Secret;
use holdall::auth::azure::AzureAccount;
use holdall::auth::sign::Credentials;
use holdall::base::Timestamp;
use holdall::config::EventTarget;
use holdall::http::azure_client::AzureClient;
use holdall::http::bucket_client::Bucket;
use holdall::http::bucket_client::BucketClient;
use holdall::http::fetch::Fetcher;
use holdall::http::old_server::OldServerTransport;
use holdall::http::trace_transport::TraceTransport;
use holdall::http::webhook::Webhook;
use holdall::iam::DocumentFetcher as _;
use holdall::import::server::Request;
use holdall::import::server::Server;
use holdall::jobs::Connection;
use holdall::jobs::EventSender;
use holdall::jobs::Message;
use holdall::ops::encryption::VaultTransport;
use holdall::ops::old_server::OldServerClient as _;
use holdall::ops::old_server::OldServerRequest;
use holdall::store::RemoteStorage;
use holdall::sys::clock::SystemClock;
use opentelemetry_http::HttpClient as _;

use super::BODY;
use crate::harness::process::Process;
use crate::harness::process::output_of;

type Outcome = Result<(), String>;

/// A kind of outgoing request.
pub struct Caller {
    pub name: &'static str,
    /// `false` if a queue or a loop above this call repeats it.
    pub repeats: bool,
    pub call: Box<dyn Fn(&str) -> Outcome>,
}

/// Returns all kinds. They use the outgoing settings in the environment of this process.
pub fn all() -> Vec<Caller> {
    let caller = |name, repeats, call: fn(&str) -> Outcome| Caller { name, repeats, call: Box::new(call) };
    let environment: Vec<_> = super::environment().collect();
    let environment: Vec<_> =
        environment.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
    let server = Arc::new(Process::start_with(1, &[], &environment));
    let versioning = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";
    assert_eq!(server.s3().put("/photos", "").status, 200);
    assert_eq!(server.s3().put("/photos?versioning", versioning).status, 200);
    let other = Arc::clone(&server);
    vec![
        caller("archive and part store", true, bucket),
        caller("Azure", true, azure),
        caller("read-through", true, read_through),
        caller("Vault", true, vault),
        caller("OIDC", true, |url| run(Fetcher::default().fetch(url)).and_then(|body| whole(&body))),
        caller("OTLP", true, traces),
        caller("import", false, import),
        caller("webhook", false, webhook),
        Caller { name: "replication", repeats: false, call: Box::new(move |url| replication(&server, url)) },
        Caller { name: "admin command", repeats: true, call: Box::new(move |url| admin(&other, url)) },
    ]
}

fn run<T>(future: impl Future<Output = T>) -> T {
    actix_rt::System::new().block_on(future)
}

/// Checks that a body that counts as received is complete.
#[expect(clippy::unnecessary_wraps, reason = "the result of a call")]
fn whole(body: &[u8]) -> Outcome {
    assert_eq!(String::from_utf8_lossy(body), BODY);
    Ok(())
}

fn connection(url: &str) -> Connection {
    let (access_key, region) = ("key".to_owned(), "us-east-1".to_owned());
    let credentials = Credentials { access_key, secret: Secret::new("secret".to_owned()), region };
    Connection { endpoint: url.to_owned(), credentials }
}

fn read(storage: &dyn RemoteStorage) -> Outcome {
    whole(&run(storage.get("name", None))?.unwrap())
}

fn bucket(url: &str) -> Outcome {
    let Connection { endpoint, credentials } = connection(url);
    let bucket = Bucket { endpoint, bucket: "cold".to_owned(), prefix: String::new(), credentials };
    read(&BucketClient::new(bucket, Arc::new(SystemClock)))
}

fn azure(url: &str) -> Outcome {
    let account = AzureAccount::new("account".to_owned(), Secret::new("a2V5".to_owned()))?;
    read(&AzureClient::new(account, url.to_owned(), "/parts/".to_owned(), Arc::new(SystemClock)))
}

fn succeeded(status: u16) -> Outcome {
    if status == 200 { Ok(()) } else { Err(status.to_string()) }
}

fn read_through(url: &str) -> Outcome {
    run(async {
        let request = OldServerRequest { method: "GET", object: None, parameter: None, headers: Vec::new() };
        let response = OldServerTransport::new(connection(url), Arc::new(SystemClock)).send(request).await?;
        succeeded(response.status)?;
        whole(&response.body.try_collect::<Vec<_>>().await?.concat())
    })
}

fn vault(url: &str) -> Outcome {
    let response =
        run(VaultTransport::send(&Fetcher::default(), url, Some("token"), Some(b"{}".to_vec().into())))?;
    succeeded(response.status).and_then(|()| whole(&response.body))
}

fn traces(url: &str) -> Outcome {
    let request = http::Request::post(url).body("spans".into()).unwrap();
    let response = TraceTransport::default().send_bytes(request).now_or_never().unwrap();
    let response = response.map_err(|error| error.to_string())?;
    succeeded(response.status().as_u16()).and_then(|()| whole(response.body()))
}

/// Reads an object as an import does.
pub fn import(url: &str) -> Outcome {
    let server = Server::new(connection(url), Arc::new(SystemClock));
    whole(&run(server.read(Request::new("GET", "photos", "a"))).map_err(|error| error.to_string())?)
}

fn webhook(url: &str) -> Outcome {
    send_event(&Webhook::new(&EventTarget::parse("id", url)?, &Fetcher::default())?)
}

/// Sends an event to the broker at this URL.
pub fn broker(url: &str) -> Outcome {
    let client = holdall::brokers::client(&EventTarget::parse("id", url)?, Fetcher::default().tls()?)?;
    send_event(client.unwrap().as_ref())
}

fn send_event(sender: &dyn EventSender) -> Outcome {
    let (id, key, body) = ("1".to_owned(), "photos/a".to_owned(), "{}".to_owned());
    let message = Message { id, key, at: Timestamp::from_secs(1), event: "s3:ObjectCreated:Put", body };
    run(sender.send(&[message])).map_err(|error| format!("{error:?}"))
}

/// Runs a command. It has read a reply of the mock if it fails with the message `understood`.
fn command(server: &Process, arguments: &[&str], understood: &str) -> Outcome {
    let error = output_of(server.command(arguments).envs(super::environment())).err;
    if error.contains(understood) { Ok(()) } else { Err(error) }
}

fn replication(server: &Process, url: &str) -> Outcome {
    let url = format!("{url}/copies");
    let add =
        ["replication", "add", "photos", &url, "--access-key", "a", "--secret-key-env", "HOLDALL_SECRET_KEY"];
    command(server, &add, "the bucket copies at the target has no versioning")
}

fn admin(server: &Process, url: &str) -> Outcome {
    command(server, &["job", "list", "--admin-address", url], "does not match this release")
}
