//! The renewal of a certificate from Pebble, the test authority of Let's Encrypt. `conformance/bad-days/acme.py` tests the validation.

use std::fs;
use std::net::SocketAddr;
use std::net::TcpListener;
use std::net::TcpStream;
use std::path::Path;
use std::process::Child;
use std::process::Command;
use std::process::Stdio;
use std::time::Duration;

use holdall_core::config::Config;
use holdall_core::config::Sources;
use holdall_core::sys::machine::Machine;
use holdall_core::sys::timer::TestClock;
use holdall_core::tls::Connector;

use super::Files;
use super::root;
use super::tunnel;
use crate::harness::process::argument;
use crate::harness::raw::RawConnection;
use crate::harness::server::ACCESS_KEY;
use crate::harness::server::SECRET_KEY;
use crate::released::admin::wait_until;

const DAY: Duration = Duration::from_secs(86_400);

/// An authority that issues certificates for 90 days, without validation.
struct Pebble {
    process: Child,
    api: SocketAddr,
    management: SocketAddr,
}

impl Pebble {
    fn start(files: &Files) -> Self {
        let listeners = [(); 2].map(|()| TcpListener::bind("127.0.0.1:0").unwrap());
        let [api, management] = listeners.map(|listener| listener.local_addr().unwrap());
        let settings = serde_json::json!({ "pebble": {
            "listenAddress": api, "managementListenAddress": management, "certificate": files.certificate, "privateKey": files.key,
            "certificateValidityPeriod": 90 * DAY.as_secs(),
        }});
        let path = files.directory.path().join("pebble.json");
        fs::write(&path, settings.to_string()).unwrap();
        let mut command = Command::new(std::env::var_os("HOLDALL_TEST_PEBBLE").unwrap());
        command.envs([("PEBBLE_VA_ALWAYS_VALID", "1"), ("PEBBLE_VA_NOSLEEP", "1")]).stdout(Stdio::null());
        let pebble = Self { process: command.arg("-config").arg(path).spawn().unwrap(), api, management };
        wait_until(|| TcpStream::connect(api).and(TcpStream::connect(management)), Result::is_ok);
        pebble
    }

    fn save_root(&self, files: &Files, path: &Path) {
        let request = "GET /roots/0 HTTP/1.1\r\nhost: localhost\r\n\r\n";
        fs::write(path, RawConnection::request(tunnel(self.management, &files.ca), request).body).unwrap();
    }
}

impl Drop for Pebble {
    fn drop(&mut self) {
        let _ = self.process.kill().and_then(|()| self.process.wait());
    }
}

fn settings(files: &Files, pebble: &Pebble) -> Config {
    let volume = files.directory.path().join("volume");
    fs::create_dir(&volume).unwrap();
    let variables = [
        ("ACCESS_KEY", ACCESS_KEY),
        ("SECRET_KEY", SECRET_KEY),
        ("PUBLIC_URL", "https://localhost"),
        ("ACME_DIRECTORY", &format!("https://localhost:{}/dir", pebble.api.port())),
        ("OUTGOING_CA", argument(&files.ca)),
    ];
    let environment = variables.map(|(name, value)| (format!("HOLDALL_{name}"), value.to_owned())).into();
    let sources = Sources { environment, ..Sources::default() };
    let mut config = holdall_core::config::load(&sources, &Machine::observe()).unwrap().config;
    let any = SocketAddr::from(([127, 0, 0, 1], 0));
    (config.listen.address, config.listen.admin_address, config.console.address) = (any, any, None);
    config.storage.volumes = vec![volume];
    // The connections must outlast the moves of the clock.
    (config.limits.keep_alive, config.limits.body_idle_timeout) = (90 * DAY, 90 * DAY);
    config
}

/// Returns the certificate that a new connection gets, if it is trusted.
fn certificate(address: SocketAddr, ca: &Path) -> Option<String> {
    let mut client = Command::new("openssl");
    client.args(["s_client", "-verify_return_error", "-servername", "localhost", "-CAfile", argument(ca)]);
    let output = client.args(["-connect", &address.to_string()]).output().unwrap();
    let text = String::from_utf8_lossy(&output.stdout);
    Some(text.split("CERTIFICATE-----").nth(1).filter(|_| output.status.success())?.to_owned())
}

#[test]
#[ignore = "needs Pebble: HOLDALL_TEST_PEBBLE"]
fn a_certificate_is_renewed_in_time_and_no_connection_is_dropped() {
    let Some(clock) = TestClock::take() else { return };
    let files = Files::new();
    let (pebble, ca) = (Pebble::start(&files), files.directory.path().join("root.pem"));
    let config = settings(&files, &pebble);
    Connector::configure(&config.outgoing).unwrap();
    pebble.save_root(&files, &ca);
    let (server, _) = holdall::server::start_serving(&config).unwrap();
    wait_until(|| certificate(server.address, &ca), Option::is_some);
    assert_eq!(certificate(server.admin_address, &ca), certificate(server.address, &ca));
    let (first, address) = (certificate(server.address, &ca).unwrap(), tunnel(server.address, &ca));
    let (client, connection) = (root(address), parking_lot::Mutex::new(RawConnection::connect(address)));
    let put = |path| assert_eq!(client.request("PUT", path).send_on(&mut connection.lock()).status, 200);
    put("/photos");
    clock.advance(61 * DAY);
    let renewed = || {
        put("/photos/during");
        certificate(server.address, &ca).expect("a new connection")
    };
    wait_until(renewed, |certificate| *certificate != first);
    put("/photos/after");
    tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(server.stop());
}
