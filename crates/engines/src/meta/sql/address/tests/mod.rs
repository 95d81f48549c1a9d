//! Tests without a database. `psql` has those with one.
#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

mod psql;

use socket2::SockRef;
use tokio::io::AsyncReadExt as _;
use tokio::io::AsyncWriteExt as _;
use tokio::net::TcpListener;

use super::stream::DatabaseSocket;
use super::*;
use crate::config::connection_string::CONNECTION_KEYWORDS;

fn resolve(text: &str, variables: &[(&str, &str)]) -> Result<Address, String> {
    let all = [variables, &[("HOME", "/nonexistent"), ("PGUSER", "u")]].concat();
    let variable = |name: &str| all.iter().find(|(other, _)| *other == name).map(|(_, value)| value.into());
    Address::resolve(text, &variable).map_err(|error| error.to_string())
}

fn names(text: &str, variables: &[(&str, &str)]) -> String {
    let address = resolve(text, variables).unwrap();
    (0..address.count()).map(|index| address.name(index)).collect::<Vec<_>>().join(" ")
}

/// Returns a listener, and a connection string for it.
async fn listener(more: &str) -> (TcpListener, Address) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let text =
        format!("host=127.0.0.1 port={} password=secret {more}", listener.local_addr().unwrap().port());
    (listener, resolve(&text, &[]).unwrap())
}

#[test]
fn each_host_has_a_name_without_secrets() {
    assert_eq!(
        names("postgresql://u:secret@a:1,[::1],b:2/d", &[("PGPORT", "9")]),
        "a:1/d [::1]:5432/d b:2/d"
    );
    assert_eq!(names("postgresql://", &[("PGHOST", "a,/run/pg"), ("PGPORT", "9")]), "a:9/u /run/pg:9/u");
    assert_eq!(names("host=a, hostaddr=10.0.0.1,10.0.0.2", &[]), "a(10.0.0.1):5432/u 10.0.0.2:5432/u");
    assert!(["/var/run/postgresql:5432/d", "/tmp:5432/d"].contains(&names("dbname=d", &[]).as_str()));
    let too_many = resolve(&format!("host={}a", "a,".repeat(64)), &[]).err().unwrap();
    assert_eq!(too_many, "host has more than 64 entries");
}

/// Only keywords with free text accept any value. All others name themselves, and their variable, in the error.
#[test]
fn a_wrong_value_is_an_error_that_names_its_keyword() {
    let free = "application_name dbname fallback_application_name gssdelegation gsslib host krbsrvname options passfile \
                password requirepeer sslcert sslcompression sslcrl sslcrldir sslkey sslpassword sslrootcert sslsni user";
    for (keyword, variable) in CONNECTION_KEYWORDS {
        let is_free = free.split(' ').any(|name| name == keyword);
        let error = resolve(&format!("{keyword}=wrong"), &[("PGSYSCONFDIR", "/nonexistent")]).err();
        assert_eq!(error.is_some_and(|error| error.starts_with(keyword)), !is_free, "{keyword}");
        let Some(variable) = variable else { continue };
        let error = resolve("postgresql://", &[(variable, "wrong"), ("PGSYSCONFDIR", "/nonexistent")]).err();
        assert_eq!(error.is_some_and(|error| error.contains(variable)), !is_free, "{variable}");
    }
}

#[test]
fn the_application_has_a_name() {
    for (text, expected) in [
        ("host=a", "holdall"),
        ("fallback_application_name=b", "b"),
        ("fallback_application_name=b application_name=c", "c"),
    ] {
        assert_eq!(resolve(text, &[]).unwrap().login.config.get_application_name(), Some(expected));
    }
}

#[tokio::test]
#[cfg(target_os = "linux")]
async fn sockets_get_their_times_in_the_units_of_libpq() {
    let open = async |more: &str| {
        let (listener, address) = listener(more).await;
        let endpoint = DatabaseEndpoint::Tcp(listener.local_addr().unwrap());
        let Ok(DatabaseSocket::Tcp(stream)) = address.network.open(&endpoint).await else {
            panic!("no socket")
        };
        let socket = SockRef::from(&stream);
        let times = [socket.tcp_keepalive_time(), socket.tcp_keepalive_interval()]
            .map(|time| time.unwrap().as_secs());
        let unacknowledged = socket.tcp_user_timeout().unwrap().map(|time| time.as_millis());
        (
            socket.keepalive().unwrap().then_some(times),
            unacknowledged,
            socket.tcp_keepalive_retries().unwrap(),
        )
    };
    let (.., default) = open("").await;
    assert_eq!(open("").await, (Some([10, 3]), Some(10_000), default));
    assert_eq!(open("keepalives=0 tcp_user_timeout=0").await, (None, None, default));
    let all = "keepalives_idle=40 keepalives_interval=5 keepalives_count=2 tcp_user_timeout=1500";
    assert_eq!(open(all).await, (Some([40, 5]), Some(1500), 2));
    assert_eq!(resolve("connect_timeout=0", &[]).unwrap().network.connect_max, None);
}

#[tokio::test(start_paused = true)]
async fn connect_timeout_also_limits_the_wait_for_an_answer() {
    for (more, seconds) in [("", 3), ("connect_timeout=7 sslmode=disable", 7)] {
        let (_silent, address) = listener(more).await;
        let error = address.connect(0).await.err().unwrap();
        assert_eq!(
            error.to_string(),
            format!("{}: no answer within {seconds} s (connect_timeout)", address.name(0))
        );
        assert!(!error.is_final());
    }
}

#[tokio::test]
async fn a_method_that_is_excluded_never_gets_the_password() {
    for (more, code, reason) in [("require_auth=scram-sha-256", 3, "require_auth"), ("", 7, "GSSAPI")] {
        let (listener, address) = listener(&format!("sslmode=disable connect_timeout=0 {more}")).await;
        let database = async {
            let (mut stream, _) = listener.accept().await.unwrap();
            stream.set_nodelay(true).unwrap();
            for byte in [b'R', 0, 0, 0, 8, 0, 0, 0, code] {
                stream.write_u8(byte).await.unwrap();
                tokio::task::yield_now().await;
            }
            stream.shutdown().await.unwrap();
            let mut received = Vec::new();
            stream.read_to_end(&mut received).await.unwrap();
            String::from_utf8_lossy(&received).into_owned()
        };
        let (connected, received) = tokio::join!(address.connect(0), database);
        let error = connected.err().unwrap();
        assert!(error.is_final() && error.to_string().contains(reason), "{error}");
        assert!(received.contains("holdall") && !received.contains("secret"), "{received:?}");
    }
}

/// Accepts one session, and answers its query with a value that it also reports as the parameter `read_only`.
async fn answer(listener: TcpListener, read_only: &'static str) {
    let message =
        |kind: u8, body: &[u8]| [&[kind][..], &(body.len() as u32 + 4).to_be_bytes(), body].concat();
    let (mut stream, _) = listener.accept().await.unwrap();
    let parameter = format!("read_only\0{read_only}\0");
    let login = [message(b'R', &[0; 4]), message(b'S', parameter.as_bytes()), message(b'Z', b"I")];
    let columns = [&b"\0\x01a\0"[..], &[0; 18]].concat();
    let row = [&[0, 1, 0, 0, 0, read_only.len() as u8][..], read_only.as_bytes()].concat();
    let result = [message(b'T', &columns), message(b'D', &row), message(b'Z', b"I")];
    for messages in [login, result] {
        assert_ne!(stream.read(&mut [0; 1000]).await.unwrap(), 0);
        stream.write_all(&messages.concat()).await.unwrap();
    }
    let _ = stream.read_to_end(&mut Vec::new()).await;
}

#[tokio::test]
async fn of_the_addresses_of_a_name_the_one_that_accepts_writes_is_preferred() {
    for (answers, expected) in
        [(&[None, Some("on"), Some("off")][..], "off"), (&[Some("on"), Some("on")], "on")]
    {
        let (mut endpoints, mut silent) = (Vec::new(), Vec::new());
        for read_only in answers {
            let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
            endpoints.push(DatabaseEndpoint::Tcp(listener.local_addr().unwrap()));
            match *read_only {
                Some(read_only) => drop(tokio::spawn(answer(listener, read_only))),
                None => silent.push(listener),
            }
        }
        let address = resolve("host=name sslmode=disable", &[]).unwrap();
        let (_, connection) = address.connect_host(&address.hosts[0], &endpoints).await.unwrap();
        assert_eq!(connection.parameter("read_only"), Some(expected));
    }
}
