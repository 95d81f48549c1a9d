//! A program that embeds the server, written with the released paths only.

use std::net::SocketAddr;
use std::rc::Rc;

use holdall::cli::bench::client::Body;
use holdall::cli::bench::client::Call;
use holdall::cli::bench::client::Connection;
use holdall::cli::bench::client::Credentials;
use holdall::cli::bench::client::Endpoint;
use holdall::cli::bench::client::Keep;
use holdall::cli::bench::client::Options;
use holdall::cli::bench::client::Signer;
use holdall::config::Config;
use holdall::server;
use holdall::sys::machine::Machine;

const ACCESS_KEY: &str = "embedder";
const SECRET_KEY: &str = "embedder-secret-key";

#[test]
fn an_embedded_server_returns_a_stored_object() {
    let volume = tempfile::tempdir().unwrap();
    let mut config = Config::defaults(&Machine::observe());
    config.listen.address = SocketAddr::from(([127, 0, 0, 1], 0));
    config.listen.admin_address = config.listen.address;
    config.listen.workers = 2;
    config.console.address = None;
    config.memory.budget_bytes = 64 << 20;
    config.storage.volumes = vec![volume.path().to_owned()];
    config.credentials.access_key = Some(ACCESS_KEY.to_owned());
    config.credentials.secret_key = Some(SECRET_KEY.to_owned().into());
    let (running, _) = server::start(&config).unwrap();

    let endpoint = Rc::new(Endpoint::parse(&format!("http://{}", running.address)).unwrap());
    let options = Options { endpoint, sign_payload: true, quickack: false, content_type: None, tls: None };
    let credentials = Credentials { access_key: ACCESS_KEY.to_owned(), secret_key: SECRET_KEY.to_owned() };
    let mut connection = Connection::new(options, Some(Signer::new(credentials, &config.s3.region)), 0);
    let call = |method, path, body| Call { method, path, query: "", body, keep: Keep::Body };

    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    runtime.block_on(async {
        connection.send(&call("PUT", "/letters", Body::Empty)).await.unwrap();
        connection.send(&call("PUT", "/letters/first", Body::Bytes(b"Dear reader"))).await.unwrap();
        connection.send(&call("GET", "/letters/first", Body::Empty)).await.unwrap();
        assert_eq!(connection.body(), b"Dear reader");
        drop(connection);
        running.stop().await;
    });
}
