//! Every kind of outgoing connection, with every kind of certificate, a proxy, and servers that fail.
//!
//! The outgoing settings apply to a whole process, so each test runs again in a child process that has them.

mod callers;
mod mock;

use std::fs;
use std::path::PathBuf;
use std::process::Command;
use std::sync::Arc;
use std::sync::OnceLock;
use std::time::Duration;
use std::time::Instant;

use rustls::ServerConfig;

use crate::harness::process::Process;
use crate::harness::process::output_of;
use crate::tls::authority::Authority;
use crate::tls::authority::self_signed;
use mock::Mock;
use mock::PROXY_ACCOUNT;

/// Variable that names the directory with the certificates. Only the child process has it.
const DIRECTORY: &str = "OUTGOING_TEST_DIRECTORY";

/// Body of successful replies.
const BODY: &str = "<Reply>complete</Reply>";

/// Certificates of servers: the name of the file, the CA that clients need, and the expected error.
const CERTIFICATES: [(&str, Option<&str>, Option<&str>); 12] = [
    ("issued", None, None),
    ("self-signed", None, None),
    ("of-the-system", None, None),
    ("issued", Some("clients"), None),
    ("issued", Some("strangers"), Some("HOLDALL_OUTGOING_CERTIFICATE")),
    ("issued-unknown", None, Some("HOLDALL_OUTGOING_CA")),
    ("self-signed-unknown", None, Some("HOLDALL_OUTGOING_CA")),
    ("issued-other-name", None, Some("add this name to the certificate")),
    ("self-signed-other-name", None, Some("add this name to the certificate")),
    ("issued-expired", None, Some("renew the certificate")),
    ("self-signed-expired", None, Some("renew the certificate")),
    ("self-signed-other-key", None, Some("BadSignature")),
];

/// Returns the outgoing settings of this process.
fn environment() -> impl Iterator<Item = (String, String)> {
    let is_outgoing = |name: &str| name.starts_with("HOLDALL_OUTGOING_") || name.ends_with("_PROXY");
    std::env::vars().filter(move |(name, _)| is_outgoing(name) || name == "SSL_CERT_FILE")
}

/// Runs `test` in a child process whose settings name new certificates and a proxy with this account.
fn in_child(account: &str, test: impl FnOnce()) {
    if std::env::var_os(DIRECTORY).is_some() {
        return test();
    }
    let directory = tempfile::tempdir().unwrap();
    let (servers, clients) = (Authority::new("servers"), Authority::new("clients"));
    let (mut trusted, system) = (servers.pem.clone(), self_signed("127.0.0.1", 100));
    let mut other_key = self_signed("127.0.0.1", 100);
    other_key.key.clone_from(&system.key);
    for (name, pair, is_listed) in [
        ("issued", servers.issue("127.0.0.1"), false),
        ("issued-unknown", Authority::new("unknown").issue("127.0.0.1"), false),
        ("issued-other-name", servers.issue("storage.test"), false),
        ("issued-expired", servers.issue_for_days("127.0.0.1", -1), false),
        ("self-signed", self_signed("127.0.0.1", 100), true),
        ("self-signed-unknown", self_signed("127.0.0.1", 100), false),
        ("self-signed-other-name", self_signed("storage.test", 100), true),
        ("self-signed-expired", self_signed("127.0.0.1", -1), true),
        ("self-signed-other-key", other_key, true),
        ("of-the-system", system, false),
        ("client", clients.issue("holdall"), false),
    ] {
        pair.write(directory.path(), name);
        trusted.extend(is_listed.then_some(pair.certificate));
    }
    let path = |name: &str| directory.path().join(name);
    for (name, pem) in
        [("trusted", trusted), ("clients", clients.pem), ("strangers", Authority::new("x").pem)]
    {
        fs::write(path(&format!("{name}.pem")), pem).unwrap();
    }
    let proxy = format!("http://{account}@127.0.0.1:{}", Mock::proxy().port);
    let mut child = Command::new(std::env::current_exe().unwrap());
    child
        .args(["--exact", std::thread::current().name().unwrap()])
        .env_clear()
        .env(DIRECTORY, directory.path());
    child.env("HOLDALL_OUTGOING_CA", path("trusted.pem")).env("SSL_CERT_FILE", path("of-the-system.pem"));
    child
        .env("HOLDALL_OUTGOING_CERTIFICATE", path("client.pem"))
        .env("HOLDALL_OUTGOING_KEY", path("client.key"));
    let ended = output_of(child.env("HTTPS_PROXY", &proxy).env("HTTP_PROXY", &proxy));
    assert!(ended.code == 0 && ended.out.contains(" 1 passed"), "{}{}", ended.out, ended.err);
}

fn tls(name: &str, client_ca: Option<&str>) -> Arc<ServerConfig> {
    let directory = PathBuf::from(std::env::var_os(DIRECTORY).unwrap());
    let read = |name: &str, end: &str| fs::read_to_string(directory.join(format!("{name}.{end}"))).unwrap();
    mock::tls(&read(name, "pem"), &read(name, "key"), client_ca.map(|ca| read(ca, "pem")).as_deref())
}

fn reply(status: u16, header: &str) -> String {
    format!(
        "HTTP/1.1 {status} X\r\nconnection: close\r\n{header}content-length: {}\r\n\r\n{BODY}",
        BODY.len()
    )
}

fn success() -> String {
    reply(200, "")
}

#[track_caller]
fn expect(outcome: &Result<(), String>, error: Option<&str>, case: &str) {
    let is_expected = match (outcome, error) {
        (Err(message), Some(error)) => message.contains(error),
        _ => outcome.is_ok() && error.is_none(),
    };
    assert!(is_expected, "{case}: expected {error:?}, got {outcome:?}");
}

#[test]
fn http_clients_trust_the_same_certificates() {
    in_child(PROXY_ACCOUNT.0, || {
        for caller in callers::all() {
            for (certificate, client_ca, error) in CERTIFICATES {
                let mock = Mock::http(Some(tls(certificate, client_ca)), success);
                let case = format!("{}, {certificate}, {client_ca:?}", caller.name);
                expect(&(caller.call)(&format!("https://127.0.0.1:{}", mock.port)), error, &case);
                assert_eq!(mock.requests(), usize::from(error.is_none()), "{case}");
            }
        }
    });
}

#[test]
fn brokers_trust_the_same_certificates() {
    const NATS: &str = "INFO {\"server_id\":\"test\",\"proto\":1,\"tls_required\":true}\r\n";
    let try_broker = |scheme: &str, (certificate, client_ca, error): (&str, Option<&str>, Option<&str>)| {
        let mock =
            Mock::handshakes(tls(certificate, client_ca), if scheme.starts_with("nats") { NATS } else { "" });
        let outcome = callers::broker(&format!("{scheme}://127.0.0.1:{}/events", mock.port));
        let case = format!("{scheme}, {certificate}, {client_ca:?}");
        assert_eq!(mock.requests() > 0, error.is_none(), "{case}: {outcome:?}");
        // The mock does not speak the protocol, so a trusted connection fails later. Libraries report a
        // refused client certificate as any other end of the connection.
        if error.is_some() && client_ca.is_none() {
            expect(&outcome, error, &case);
        }
    };
    in_child(PROXY_ACCOUNT.0, || {
        std::thread::scope(|scope| {
            // The last server demands TLS although its URL does not.
            for scheme in ["kafkas", "amqps", "mqtts", "rediss", "natss", "nats"] {
                for case in CERTIFICATES {
                    scope.spawn(move || try_broker(scheme, case));
                }
            }
        });
    });
}

/// Only the proxy knows the name `storage.test`. The other tests show that it does not get loopback addresses.
#[test]
fn http_clients_use_the_proxy() {
    in_child(PROXY_ACCOUNT.0, || {
        let (plain, secure) =
            (Mock::http(None, success), Mock::http(Some(tls("issued-other-name", None)), success));
        let impostor = Mock::http(Some(tls("issued", None)), success);
        for caller in callers::all() {
            for (url, error) in [
                (format!("http://storage.test:{}", plain.port), None),
                (format!("https://storage.test:{}", secure.port), None),
                (format!("https://storage.test:{}", impostor.port), Some("not valid for name")),
                (
                    format!("https://denied.test:{}", secure.port),
                    Some("403; allow this server and port there"),
                ),
            ] {
                expect(&(caller.call)(&url), error, &format!("{}, {url}", caller.name));
            }
        }
    });
}

#[test]
fn a_wrong_password_for_the_proxy_is_explained_and_not_shown() {
    in_child("ann:mistyped", || {
        let mock = Mock::http(None, success);
        // The proxy answers before it has read a body, so the requests with a body only use the tunnel.
        for caller in callers::all() {
            let has_body = ["Vault", "OTLP", "webhook"].contains(&caller.name);
            for scheme in ["https", "http"].into_iter().take(if has_body { 1 } else { 2 }) {
                let outcome = (caller.call)(&format!("{scheme}://storage.test:{}", mock.port));
                expect(&outcome, Some("407; write the right user and password"), caller.name);
                assert!(!outcome.unwrap_err().contains("mistyped"), "{}", caller.name);
            }
        }
    });
}

#[test]
fn a_body_that_ends_early_is_an_error() {
    let (ended, length) = (Some("the connection ended before"), BODY.len());
    let chunks = format!("HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n{length:x}\r\n{BODY}\r\n");
    let replies = [
        (success().replace("</Reply>", ""), ended),
        (format!("{chunks}0\r\n\r\n"), None),
        (chunks, ended),
        (format!("HTTP/1.0 200 OK\r\n\r\n{BODY}"), None),
    ];
    in_child(PROXY_ACCOUNT.0, || {
        for caller in callers::all() {
            for ((reply, error), scheme) in
                replies.iter().flat_map(|reply| [(reply, "http"), (reply, "https")])
            {
                let (text, tls) = (reply.clone(), (scheme == "https").then(|| tls("issued", None)));
                let mock = Mock::http(tls, move || text.clone());
                // The status of a webhook confirms the event, whatever follows.
                let error = error.filter(|_| caller.name != "webhook");
                let outcome = (caller.call)(&format!("{scheme}://127.0.0.1:{}", mock.port));
                expect(&outcome, error, &format!("{}, {scheme}, {reply:?}", caller.name));
            }
        }
    });
}

#[test]
fn a_busy_server_gets_its_pause_and_a_refusal_is_final() {
    in_child(PROXY_ACCOUNT.0, || {
        for caller in callers::all() {
            // This server stays busy for as long as it has said, so only a client that waits has success.
            let first = OnceLock::new();
            let busy = Mock::http(None, move || match first.set(Instant::now()) {
                Err(now) if now >= *first.get().unwrap() + Duration::from_secs(1) => success(),
                _ => reply(503, "retry-after: 1\r\n"),
            });
            let url = format!("http://127.0.0.1:{}", busy.port);
            if !caller.repeats {
                expect(&(caller.call)(&url), Some("503"), caller.name);
            }
            expect(&(caller.call)(&url), None, caller.name);
            assert_eq!(busy.requests(), 2, "{}", caller.name);
            let refusing = Mock::http(None, || reply(403, ""));
            expect(&(caller.call)(&format!("http://127.0.0.1:{}", refusing.port)), Some("403"), caller.name);
            assert_eq!(refusing.requests(), 1, "{}", caller.name);
        }
    });
}

/// MinIO answers like this for an object whose disks are lost. The import must go on to the other objects.
#[test]
fn an_import_does_not_wait_for_an_object_that_cannot_be_read() {
    // A client that waits for as long as it would for a busy server finds this one changed.
    let first = OnceLock::new();
    let mock = Mock::http(None, move || match first.get_or_init(Instant::now).elapsed().as_secs() {
        ..30 => reply(503, "retry-after: 60\r\n"),
        _ => reply(410, ""),
    });
    for _ in 0..2 {
        expect(&callers::import(&format!("http://127.0.0.1:{}", mock.port)), Some("503"), "import");
    }
}

/// Released versions ignored the variable, so it must not stop a server or a command that needs no proxy.
#[test]
fn a_proxy_that_cannot_be_used_fails_only_the_requests_that_need_it() {
    let server = Process::start(1, &[]);
    let run = |arguments: &[&str]| {
        let mut command = server.command(arguments);
        for name in ["HTTP_PROXY", "NO_PROXY", "no_proxy"] {
            command.env_remove(name);
        }
        output_of(command.env("http_proxy", "socks5://ann:secret@127.0.0.1:1"))
    };
    assert_eq!(run(&["job", "list"]).code, 0);
    let to = format!("http://{}", server.address());
    let keys = ["--access-key", "a", "--secret-key-env", "HOLDALL_SECRET_KEY"];
    let ended = run(&[&["import", "http://source.invalid", "--to", &to], &keys[..]].concat());
    assert!(ended.code == 1 && ended.err.contains("http_proxy must have the form"), "{ended:?}");
    assert!(!ended.err.contains("ann:secret"), "{ended:?}");
}

#[test]
fn settings_that_cannot_be_followed_stop_the_server_and_the_commands() {
    let server = Process::start(1, &[]);
    let (directory, endpoint) = (tempfile::tempdir().unwrap(), format!("http://{}", server.address()));
    let path = |name: &str| directory.path().join(name).to_str().unwrap().to_owned();
    Authority::new("ca").issue("client").write(directory.path(), "client");
    fs::write(path("holdall.toml"), format!("[outgoing]\nca = {:?}\n", path("in-the-file.pem"))).unwrap();
    let serve = ["serve", "--address", "127.0.0.1:0", &path("data")].map(str::to_owned);
    let serve: Vec<&str> = serve.iter().map(String::as_str).collect();
    let import = [
        "import",
        &endpoint,
        "--to",
        &endpoint,
        "--access-key",
        "a",
        "--secret-key-env",
        "HOLDALL_SECRET_KEY",
    ];
    for (name, value, reason) in [
        ("HOLDALL_OUTGOING_CA", path("missing.pem"), "missing.pem cannot be read"),
        ("HOLDALL_OUTGOING_CA", path("client.key"), "contains no certificate"),
        ("HOLDALL_OUTGOING_CERTIFICATE", path("client.pem"), "contains no private key"),
        ("HOLDALL_OUTGOING_KEY", path("client.key"), "outgoing.key needs outgoing.certificate"),
    ] {
        for arguments in [&serve[..], &["job", "list"], &import] {
            let ended = output_of(server.command(arguments).env(name, &value));
            assert!(ended.code == 1 && ended.err.contains(reason), "{name}, {arguments:?}: {ended:?}");
        }
    }
    let ended = output_of(server.command(&serve).env("HOLDALL_CONFIG", path("holdall.toml")));
    assert!(ended.code == 1 && ended.err.contains("in-the-file.pem cannot be read"), "{ended:?}");
    assert!(!directory.path().join("data").exists());
    let found = output_of(&mut server.command(&["doctor", "--config", &path("holdall.toml")]));
    assert!(found.code == 2 && found.out.contains("in-the-file.pem cannot be read"), "{found:?}");
}
