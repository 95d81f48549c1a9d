#![allow(clippy::unwrap_used, clippy::expect_used, clippy::disallowed_methods, reason = "tests")]

mod authority;

use std::path::Path;
use std::path::PathBuf;
use std::time::Duration;

use tokio::io::AsyncReadExt as _;
use tokio::io::AsyncWriteExt as _;
use tokio::net::TcpListener;
use tokio::net::TcpStream;

use super::*;
use crate::config::Tls;
use authority::Authority;
use authority::Pair;

const LIMIT: Duration = Duration::from_secs(5);

fn settings(pairs: &[(PathBuf, PathBuf)]) -> Tls {
    let (certificates, keys) = pairs.iter().cloned().unzip();
    Tls { certificates, keys, ..Tls::default() }
}

fn write(directory: &Path, name: &str, bytes: impl AsRef<[u8]>) -> PathBuf {
    let path = directory.join(name);
    std::fs::write(&path, bytes).unwrap();
    path
}

/// Connects to an acceptor. Returns what the client receives after its greeting, or the error of either side.
async fn greet(acceptor: &Acceptor, files: &ClientFiles, name: &str) -> Result<String, String> {
    greet_with(acceptor, Connector::new(files).map_err(|error| error.to_string())?, name).await
}

async fn greet_with(acceptor: &Acceptor, connector: Connector, name: &str) -> Result<String, String> {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let server = async {
        let (stream, _) = listener.accept().await.unwrap();
        let mut socket = acceptor.accept(stream).await.map_err(|error| format!("server: {error}"))?;
        socket.write_all(b"hello").await.unwrap();
        socket.shutdown().await.unwrap();
        Ok::<(), String>(())
    };
    let client = async {
        let stream = TcpStream::connect(address).await.unwrap();
        let socket = connector.connect(name, stream).await;
        let mut socket = socket.map_err(|error| format!("client: {error}"))?;
        let mut text = String::new();
        socket.read_to_string(&mut text).await.map_err(|error| format!("client: {error}"))?;
        Ok::<String, String>(text)
    };
    let (server, client) = tokio::join!(server, client);
    let text = client?;
    server.map(|()| text)
}

#[tokio::test]
async fn files_are_read_as_people_save_them() {
    let directory = tempfile::tempdir().unwrap();
    let root = Authority::new("root");
    let middle = root.intermediate("middle");
    let Pair { certificate, key } = middle.issue("s3.example.com");
    let ca = ClientFiles { ca: Some(write(directory.path(), "ca", &root.pem)), ..ClientFiles::default() };
    let reversed = format!("{}{}{certificate}", root.pem, middle.pem);
    for (what, chain, key) in [
        ("as certbot writes it", format!("{certificate}{}", middle.pem), key.clone()),
        ("in the wrong order, with the root", reversed.clone(), key.clone()),
        (
            "with a byte order mark and CRLF",
            format!("\u{feff}{}", reversed.replace('\n', "\r\n")),
            key.replace('\n', "\r\n"),
        ),
        (
            "indented, with text around it",
            format!("subject=x\n{}", reversed.replace('\n', "\n    ")),
            format!("x\n{key}"),
        ),
    ] {
        let pair = (write(directory.path(), "chain", chain), write(directory.path(), "key", key));
        let tls = ListenerTls::load(&settings(&[pair])).unwrap();
        let greeted = greet(&Acceptor::public(tls, LIMIT), &ca, "s3.example.com").await;
        assert_eq!(greeted.as_deref(), Ok("hello"), "{what}");
    }
    let both = write(directory.path(), "both", format!("{key}{reversed}"));
    let tls = ListenerTls::load(&Tls { certificates: vec![both], ..Tls::default() }).unwrap();
    let greeted = greet(&Acceptor::public(tls, LIMIT), &ca, "s3.example.com").await;
    assert_eq!(greeted.as_deref(), Ok("hello"), "one file for both");
}

#[test]
fn files_that_cannot_be_used_are_named() {
    let directory = tempfile::tempdir().unwrap();
    let authority = Authority::new("root");
    let Pair { certificate, key } = authority.issue("a");
    let encrypted = key.replace("PRIVATE KEY", "ENCRYPTED PRIVATE KEY");
    let cut = &certificate[..certificate.len() / 2];
    let good = (certificate.as_bytes(), key.as_bytes());
    for (certificate, key, file, reason) in [
        (&b"\x30\x82\x01\x0a\xff\xfe"[..], good.1, "c", "not a PEM file"),
        (b"", good.1, "c", "contains no certificate"),
        (good.1, good.1, "c", "contains no certificate"),
        (cut.as_bytes(), good.1, "c", "its end is missing"),
        (b"-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----", good.1, "c", "damaged"),
        (good.0, good.0, "k", "contains no private key"),
        (good.0, encrypted.as_bytes(), "k", "encrypted with a password"),
        (good.0, b"-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----", "k", "damaged"),
        (good.0, authority.issue("a").key.as_bytes(), "k", "does not belong to any certificate"),
    ] {
        let pair = (write(directory.path(), "c", certificate), write(directory.path(), "k", key));
        let error = ListenerTls::load(&settings(&[pair])).err().expect(reason).to_string();
        let path = directory.path().join(file).display().to_string();
        assert!(error.contains(reason) && error.contains(&path), "{error}");
    }
    let missing = directory.path().join("missing");
    let error = ListenerTls::load(&settings(&[(missing.clone(), missing)])).err().unwrap().to_string();
    assert!(error.contains("missing cannot be read"), "{error}");
}

#[tokio::test]
async fn the_client_gets_the_certificate_for_its_name() {
    let directory = tempfile::tempdir().unwrap();
    let root = Authority::new("root");
    let names = ["s3.example.com", "*.s3.example.com", "other.example"];
    let pairs: Vec<_> =
        names.iter().map(|name| root.issue(name).write(directory.path(), &name[..2])).collect();
    let acceptor = Acceptor::public(ListenerTls::load(&settings(&pairs)).unwrap(), LIMIT);
    let ca = ClientFiles { ca: Some(write(directory.path(), "ca", &root.pem)), ..ClientFiles::default() };
    for name in ["s3.example.com", "bucket.s3.example.com", "other.example"] {
        assert_eq!(greet(&acceptor, &ca, name).await.as_deref(), Ok("hello"), "{name}");
    }
    // The client sees the first certificate, and refuses it.
    let refused = greet(&acceptor, &ca, "unknown.example").await.unwrap_err();
    assert!(refused.contains("client") && refused.contains("s3.example.com"), "{refused}");
    // A client that knows the certificate itself accepts it under every name.
    let pinned = ClientFiles { ca: Some(pairs[0].0.clone()), ..ClientFiles::default() };
    assert_eq!(greet(&acceptor, &pinned, "127.0.0.1").await.as_deref(), Ok("hello"));
}

#[tokio::test]
async fn new_files_are_used_if_they_are_valid() {
    let directory = tempfile::tempdir().unwrap();
    let (old, new) = (Authority::new("old"), Authority::new("new"));
    let pair = old.issue("a").write(directory.path(), "a");
    let tls = ListenerTls::load(&settings(std::slice::from_ref(&pair))).unwrap().unwrap();
    let acceptor = Acceptor::public(Some(Arc::clone(&tls)), LIMIT);
    let trust = |authority: &Authority, name| {
        let ca = Some(write(directory.path(), name, &authority.pem));
        ClientFiles { ca, ..ClientFiles::default() }
    };
    let (trusts_old, trusts_new) = (trust(&old, "old"), trust(&new, "new"));
    assert_eq!(tls.reload().unwrap(), Reload::Unchanged);
    // The new key is not there yet.
    let replacement = new.issue_for_days("a", 3);
    std::fs::write(&pair.0, &replacement.certificate).unwrap();
    assert!(tls.reload().unwrap_err().to_string().contains("does not belong"));
    assert!(greet(&acceptor, &trusts_old, "a").await.is_ok());
    let before = tls.expiries().remove(0);
    std::fs::write(&pair.1, &replacement.key).unwrap();
    assert_eq!(tls.reload().unwrap(), Reload::Changed);
    assert!(greet(&acceptor, &trusts_new, "a").await.is_ok());
    assert!(greet(&acceptor, &trusts_old, "a").await.is_err());
    let after = tls.expiries().remove(0);
    assert_eq!(before.valid_until.since(after.valid_until).as_secs() / 3600, 97 * 24);
    assert_eq!(after.valid_until.since(after.renewal_due), Duration::from_secs(7 * 86_400));
}

#[tokio::test]
async fn the_admin_listener_can_require_a_certificate() {
    let directory = tempfile::tempdir().unwrap();
    let (servers, clients) = (Authority::new("servers"), Authority::new("clients"));
    let pair = servers.issue("a").write(directory.path(), "a");
    let client_ca = Some(write(directory.path(), "clients", &clients.pem));
    let tls = ListenerTls::load(&Tls { client_ca, ..settings(&[pair]) }).unwrap();
    let ca = Some(write(directory.path(), "ca", &servers.pem));
    let with = |pair: (PathBuf, PathBuf)| ClientFiles {
        ca: ca.clone(),
        certificate: Some(pair.0),
        key: Some(pair.1),
    };
    let admin = Acceptor::admin(tls.clone(), LIMIT);
    let known = with(clients.issue("operator").write(directory.path(), "operator"));
    assert_eq!(greet(&admin, &known, "a").await.as_deref(), Ok("hello"));
    let expired = with(clients.issue_for_days("late", -1).write(directory.path(), "late"));
    let foreign = with(servers.issue("foreign").write(directory.path(), "foreign"));
    let none = ClientFiles { ca: ca.clone(), ..ClientFiles::default() };
    for files in [&expired, &foreign, &none] {
        assert!(greet(&admin, files, "a").await.is_err(), "{files:?}");
    }
    assert!(greet(&Acceptor::public(tls, LIMIT), &none, "a").await.is_ok());
}

#[tokio::test]
async fn a_client_without_tls_gets_an_answer_and_a_silent_one_no_time() {
    let directory = tempfile::tempdir().unwrap();
    let pair = Authority::new("root").issue("a").write(directory.path(), "a");
    let acceptor =
        Acceptor::public(ListenerTls::load(&settings(&[pair])).unwrap(), Duration::from_millis(300));
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    for (sent, begins) in
        [(&b"GET / HTTP/1.1\r\nhost: a\r\n\r\n"[..], "HTTP/1.1 400 "), (b"", ""), (b"\x16\x03\x01", "")]
    {
        let mut client = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
        let (stream, _) = listener.accept().await.unwrap();
        client.write_all(sent).await.unwrap();
        let mut text = String::new();
        let (accepted, received) = tokio::join!(acceptor.accept(stream), async {
            let read = client.read_to_string(&mut text).await;
            drop(client);
            read
        });
        assert!(accepted.is_err());
        received.unwrap();
        assert!(text.starts_with(begins) && text.is_empty() == begins.is_empty(), "{text}");
        if let Some((head, body)) = text.split_once("\r\n\r\n") {
            assert!(
                head.contains(&format!("content-length: {}\r\n", body.len())) && body.contains("https://")
            );
        }
    }
}

/// The option `--admin-ca` names the server's certificate, which is then accepted for every name.
#[tokio::test]
async fn a_certificate_in_the_file_of_a_command_is_accepted_as_it_is() {
    let directory = tempfile::tempdir().unwrap();
    let (certificate, key) = authority::self_signed("s3.example.com", -1).write(directory.path(), "server");
    let settings =
        crate::config::Tls { certificates: vec![certificate.clone()], keys: vec![key], ..Default::default() };
    let acceptor =
        Acceptor::public(ListenerTls::load(&settings).unwrap(), std::time::Duration::from_secs(60));
    let files = ClientFiles { ca: Some(certificate), ..ClientFiles::default() };
    assert_eq!(greet(&acceptor, &files, "127.0.0.1").await.unwrap(), "hello");
    assert!(greet(&acceptor, &ClientFiles::default(), "s3.example.com").await.is_err());
}

#[tokio::test]
async fn a_directory_can_have_the_trusted_certificates() {
    let (directory, trusted) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let root = Authority::new("root");
    let pair = root.issue("a.example").write(directory.path(), "a");
    let acceptor = Acceptor::public(ListenerTls::load(&settings(&[pair])).unwrap(), LIMIT);
    let files = ClientFiles { ca: Some(trusted.path().to_owned()), ..ClientFiles::default() };
    write(trusted.path(), "README", "no certificate");
    write(trusted.path(), "other.crt", Authority::new("other").pem);
    assert!(greet(&acceptor, &files, "a.example").await.is_err());
    write(trusted.path(), "root.crt", &root.pem);
    assert_eq!(greet(&acceptor, &files, "a.example").await.as_deref(), Ok("hello"));
}

#[tokio::test]
async fn the_certificate_in_the_file_of_an_ldap_directory_must_not_have_expired() {
    for (days, is_accepted) in [(2, true), (-1, false)] {
        let directory = tempfile::tempdir().unwrap();
        let pair = authority::self_signed("ldap.example.com", days).write(directory.path(), "server");
        let files = ClientFiles { ca: Some(pair.0.clone()), ..ClientFiles::default() };
        let acceptor = Acceptor::public(ListenerTls::load(&settings(&[pair])).unwrap(), LIMIT);
        let greeted = greet_with(&acceptor, Connector::with_dates(&files).unwrap(), "127.0.0.1").await;
        assert_eq!(greeted.is_ok(), is_accepted, "{greeted:?}");
    }
}

#[tokio::test]
async fn with_acme_only_the_admin_listener_accepts_both_tls_and_plain_http() {
    let (directory, root) = (tempfile::tempdir().unwrap(), Authority::new("root"));
    let (acme, issued) = ListenerTls::with_acme("a.example".to_owned()).unwrap();
    let files =
        ListenerTls::load(&settings(&[root.issue("a.example").write(directory.path(), "a")])).unwrap();
    let admin = Acceptor::admin(Some(Arc::clone(&acme)), LIMIT);
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    for (acceptor, is_accepted) in [
        (admin.clone(), true),
        (Acceptor::public(Some(acme), LIMIT), false),
        (Acceptor::admin(files, LIMIT), false),
    ] {
        let mut client = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
        client.write_all(b"GET / HTTP/1.1\r\n\r\n").await.unwrap();
        client.shutdown().await.unwrap();
        let accepted = acceptor.accept(listener.accept().await.unwrap().0).await;
        assert_eq!(matches!(accepted, Ok(Socket::Plain(_))), is_accepted);
    }
    let Pair { certificate, key } = root.issue("a.example");
    let certificate = IssuedCertificate::parse("a.example", &format!("{certificate}{key}")).unwrap();
    issued.set("a.example", Some(certificate), None).unwrap();
    let ca = ClientFiles { ca: Some(write(directory.path(), "ca", &root.pem)), ..ClientFiles::default() };
    assert_eq!(greet(&admin, &ca, "a.example").await.as_deref(), Ok("hello"));
}
