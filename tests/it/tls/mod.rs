//! TLS on the listeners of a complete server.

#[path = "../../../crates/core/src/tls/tests/authority.rs"]
#[allow(dead_code, reason = "the unit tests use more of it")]
pub mod authority;
mod renewal;
mod tunnel;

use std::fs;
use std::io::Read as _;
use std::net::TcpStream;
use std::path::PathBuf;
use std::process::Command;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering;
use std::time::Duration;
use std::time::Instant;

use tempfile::TempDir;

use crate::harness::client::Client;
use crate::harness::process::Process;
use crate::harness::process::argument;
use crate::harness::process::output_of;
use crate::harness::raw::RawConnection;
use crate::harness::server::ACCESS_KEY;
use crate::harness::server::SECRET_KEY;
use crate::harness::server::Server;
use crate::harness::stopped_time::StoppedTime;
use authority::Authority;
use holdall_core::sys::timer::TestClock;
use tunnel::tunnel;

/// Files of a server with a certificate for `localhost`.
struct Files {
    authority: Authority,
    directory: TempDir,
    certificate: PathBuf,
    key: PathBuf,
    ca: PathBuf,
}

impl Files {
    fn new() -> Self {
        let directory = tempfile::tempdir().unwrap();
        let authority = Authority::new("servers");
        let (certificate, key) = authority.issue("localhost").write(directory.path(), "server");
        let ca = directory.path().join("ca.pem");
        fs::write(&ca, &authority.pem).unwrap();
        Self { authority, directory, certificate, key, ca }
    }

    fn server(&self, adjust: impl FnOnce(&mut holdall::config::Config)) -> Server {
        Server::with(1, |config| {
            config.tls.certificates = vec![self.certificate.clone()];
            config.tls.keys = vec![self.key.clone()];
            config.tls.admin = false;
            adjust(config);
        })
    }
}

fn root(address: std::net::SocketAddr) -> Client {
    Client::new(address, ACCESS_KEY, SECRET_KEY)
}

#[test]
fn requests_over_tls_are_secure() {
    let files = Files::new();
    let server = files.server(|config| config.website.address = Some("127.0.0.1:0".parse().unwrap()));
    let client = root(tunnel(server.address(), &files.ca));
    assert_eq!(client.put("/photos", "").status, 200);
    let body: Vec<u8> = (0..9 << 20).map(|number: u32| (number / 3) as u8).collect();
    let mut raw = RawConnection::connect(tunnel(server.address(), &files.ca));
    for _ in 0..3 {
        assert_eq!(client.request("PUT", "/photos/a").body(body.clone()).send_on(&mut raw).status, 200);
        assert!(client.request("GET", "/photos/a").send_on(&mut raw).body == body);
    }
    // A customer key is only accepted from clients with TLS.
    let secret = client.request("PUT", "/photos/secret").body("x");
    let secret = secret.header("x-amz-server-side-encryption-customer-algorithm", "AES256");
    let secret = secret
        .header("x-amz-server-side-encryption-customer-key", "MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIzNDU2Nzg5MDE=");
    let secret =
        secret.header("x-amz-server-side-encryption-customer-key-md5", "KYvwGXoFFJ42a2u2GDWhwQ==").send();
    assert_eq!(secret.status, 200, "{secret:?}");
    // URLs in replies.
    let upload = client.request("POST", "/photos/parts?uploads").send().text();
    let upload = upload.split("<UploadId>").nth(1).unwrap().split('<').next().unwrap();
    let part = client.put(&format!("/photos/parts?partNumber=1&uploadId={upload}"), "part");
    let parts = format!(
        "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{}</ETag></Part></CompleteMultipartUpload>",
        part.header("etag").unwrap()
    );
    let completed = client.request("POST", &format!("/photos/parts?uploadId={upload}")).body(parts).send();
    assert!(completed.text().contains("<Location>https://"), "{completed:?}");
    let redirect = "<WebsiteConfiguration><RedirectAllRequestsTo><HostName>other.example</HostName>\
        </RedirectAllRequestsTo></WebsiteConfiguration>";
    assert_eq!(client.put("/photos?website", redirect).status, 200);
    let websites = tunnel(server.websites().unwrap(), &files.ca);
    let reply = RawConnection::request(websites, "GET /a HTTP/1.1\r\nhost: photos.localhost\r\n\r\n");
    assert_eq!(reply.header("location"), Some("https://other.example/a"), "{reply:?}");
}

#[test]
fn slow_clients_are_disconnected() {
    let Some(clock) = TestClock::take() else { return };
    let files = Files::new();
    let server = files
        .server(|config| (config.limits.header_timeout, config.listen.workers) = (Duration::from_secs(1), 1));
    let time = StoppedTime::new(clock, tunnel(server.address(), &files.ca));
    // Neither a handshake nor a request arrives.
    let mut silent = TcpStream::connect(server.address()).unwrap();
    let mut half = TcpStream::connect(server.address()).unwrap();
    std::io::Write::write_all(&mut half, b"\x16\x03\x01\x02\x00\x01").unwrap();
    let mut idle = RawConnection::connect(tunnel(server.address(), &files.ca));
    let mut head = RawConnection::connect(tunnel(server.address(), &files.ca));
    head.send("GET / HTTP/1.1\r\nhost: a");
    time.pass(Duration::from_secs(4));
    for stream in [&mut silent, &mut half] {
        stream.set_read_timeout(Some(Duration::from_secs(10))).unwrap();
        // The connection ends, with a reset if the server had unread bytes.
        let end = stream.read(&mut [0]).map_err(|error| error.kind());
        assert!(matches!(end, Ok(0) | Err(std::io::ErrorKind::ConnectionReset)), "{end:?}");
    }
    assert!(idle.closes(Duration::from_secs(10)));
    assert_eq!(head.reply().status, 400);
    let plain = RawConnection::request(server.address(), "GET / HTTP/1.1\r\nhost: a\r\n\r\n");
    assert!(plain.status == 400 && plain.text().contains("https://"), "{plain:?}");
}

#[test]
fn a_new_certificate_interrupts_no_request() {
    let files = Files::new();
    let options = ["--tls-certificate", argument(&files.certificate), "--tls-key", argument(&files.key)];
    let process = Process::start_with(1, &options, &[("HOLDALL_TLS_ADMIN", "false")]);
    let (done, address) = (AtomicBool::new(false), process.address());
    let client = root(tunnel(address, &files.ca));
    assert_eq!(client.put("/photos", "").status, 200);
    assert_eq!(client.put("/photos/a", vec![7; 300_000]).status, 200);
    let answered = AtomicUsize::new(0);
    std::thread::scope(|scope| {
        let load = || {
            while !done.load(Ordering::Relaxed) {
                // Each request has a new connection.
                let reply = client.get("/photos/a");
                assert!(reply.status == 200 && reply.body.len() == 300_000, "{}", reply.status);
                answered.fetch_add(1, Ordering::Relaxed);
            }
        };
        let threads = [scope.spawn(load), scope.spawn(load)];
        let wait_for_requests = || {
            let before = answered.load(Ordering::Relaxed);
            while answered.load(Ordering::Relaxed) < before + 4
                && !threads.iter().any(|thread| thread.is_finished())
            {
                std::thread::sleep(Duration::from_millis(5));
            }
        };
        for number in 1..=3 {
            // The certificate of a pair arrives before its key, as with many ACME clients.
            let pair = files.authority.issue("localhost");
            fs::write(&files.certificate, &pair.certificate).unwrap();
            hang_up(&process);
            wait_for(&process, "does not belong to any certificate", number);
            wait_for_requests();
            fs::write(&files.key, &pair.key).unwrap();
            hang_up(&process);
            wait_for(&process, "new connections use the new certificate files", number);
            wait_for_requests();
        }
        let metrics = process.admin().get("/metrics").text();
        let line = format!(
            "holdall_certificate_expiry_timestamp_seconds{{file=\"{}\"}}",
            files.certificate.display()
        );
        assert!(metrics.contains(&line), "{line}\n{metrics}");
        // A thread with a failed request has panicked, and so does the scope.
        done.store(true, Ordering::Relaxed);
    });
}

fn hang_up(process: &Process) {
    assert!(Command::new("kill").args(["-HUP", &process.id().to_string()]).status().unwrap().success());
}

/// Waits until the log has `count` lines with this text.
fn wait_for(process: &Process, text: &str, count: usize) {
    let started = Instant::now();
    while process.log().matches(text).count() < count {
        assert!(started.elapsed() < Duration::from_secs(20), "no {text:?} in\n{}", process.log());
        std::thread::sleep(Duration::from_millis(20));
    }
}

#[test]
fn commands_use_tls_and_client_certificates() {
    let files = Files::new();
    let clients = Authority::new("clients");
    let client_ca = files.directory.path().join("clients.pem");
    fs::write(&client_ca, &clients.pem).unwrap();
    let operator = clients.issue("operator").write(files.directory.path(), "operator");
    // This certificate ends soon.
    let (certificate, key) =
        files.authority.issue_for_days("s3.example.com", 2).write(files.directory.path(), "soon");
    let environment = [
        ("HOLDALL_TLS_CERTIFICATE", argument(&certificate)),
        ("HOLDALL_TLS_KEY", argument(&key)),
        ("HOLDALL_TLS_CLIENT_CA", argument(&client_ca)),
    ];
    let process = Process::start_with(1, &[], &environment);
    wait_for(&process, "renew it", 1);
    let address = format!("https://{}", process.admin_address());
    let status = ["status", "--admin-address", &address, "--admin-ca"];
    let with_certificate =
        ["--client-certificate", argument(&operator.0), "--client-key", argument(&operator.1)];
    // The address is not in the certificate, but the client knows the certificate itself.
    let known = process.run(&[&status[..], &[argument(&certificate)], &with_certificate].concat());
    assert!(
        known.code == 1 && known.out.contains(&format!("{} expires on", certificate.display())),
        "{known:?}"
    );
    for (arguments, reason) in [
        ([&status[..], &[argument(&files.ca)], &with_certificate].concat(), "not valid for name"),
        ([&status[..], &[argument(&certificate)]].concat(), "CertificateRequired"),
        (vec!["status"], "the admin listener uses TLS"),
    ] {
        let refused = process.run(&arguments);
        assert!(refused.code == 2 && refused.err.contains(reason), "{reason}: {refused:?}");
    }
}

#[test]
fn the_doctor_asks_a_server_with_tls() {
    let files = Files::new();
    let soon = files.authority.issue_for_days("s3.example.com", 2);
    let (certificate, key) = soon.write(files.directory.path(), "soon");
    let environment =
        [("HOLDALL_TLS_CERTIFICATE", argument(&certificate)), ("HOLDALL_TLS_KEY", argument(&key))];
    let process = Process::start_with(1, &[], &environment);
    wait_for(&process, "renew it", 1);
    let (address, volume) = (process.address().to_string(), process.volume(0));
    let mut command = process.command(&["doctor", "--address", &address, argument(&volume)]);
    let found = command.envs(environment).output().unwrap();
    let found = String::from_utf8(found.stdout).unwrap();
    assert!(found.contains("expires on") && found.contains("The server is running"), "{found}");
}

#[test]
fn a_server_without_a_usable_key_does_not_start() {
    let files = Files::new();
    fs::write(
        &files.key,
        "-----BEGIN ENCRYPTED PRIVATE KEY-----\nAAAA\n-----END ENCRYPTED PRIVATE KEY-----\n",
    )
    .unwrap();
    let mut config = Server::start().config().clone();
    config.tls.certificates = vec![files.certificate.clone()];
    config.tls.keys = vec![files.key.clone()];
    let error = holdall::server::start(&config).err().unwrap().to_string();
    assert!(error.contains("encrypted with a password") && error.contains(argument(&files.key)), "{error}");
}

#[test]
fn an_import_trusts_the_certificate_in_the_settings_of_its_server() {
    let (files, source) = (Files::new(), Server::start());
    source.client_with_bucket("data");
    let (certificate, key) = (argument(&files.certificate), argument(&files.key));
    let options = ["--tls-certificate", certificate, "--tls-key", key];
    let process = Process::start_with(1, &options, &[("HOLDALL_TLS_ADMIN", "false")]);
    let (config, address) = (files.directory.path().join("holdall.toml"), process.address());
    let settings =
        format!("listen.address = '{address}'\ntls.certificate = '{certificate}'\ntls.key = '{key}'\n");
    fs::write(&config, settings).unwrap();
    let url = format!("http://{}", source.address());
    let arguments = ["import", &url, "--config", argument(&config), "--yes", "--access-key", "environment"];
    let keys = [("AWS_ACCESS_KEY_ID", ACCESS_KEY), ("AWS_SECRET_ACCESS_KEY", SECRET_KEY)];
    let ended = output_of(process.command(&arguments).envs(keys));
    assert_eq!(ended.code, 0, "{ended:?}");
    assert!(process.run_ok(&["bucket", "list"]).contains("data"));
}
