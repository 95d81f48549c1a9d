//! Servers on the loopback interface that stand in for other systems: one with scripted replies, and a proxy.

use std::io;
use std::io::Read;
use std::io::Write;
use std::net::Shutdown;
use std::net::TcpListener;
use std::net::TcpStream;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering;

use rustls::RootCertStore;
use rustls::ServerConfig;
use rustls::ServerConnection;
use rustls::StreamOwned;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::PrivateKeyDer;
use rustls::pki_types::pem::PemObject as _;
use rustls::server::WebPkiClientVerifier;
use rustls::sign::CertifiedKey;
use rustls::sign::SingleCertAndKey;

/// User and password of the proxy as a URL has them, and as its header has them.
pub const PROXY_ACCOUNT: (&str, &str) = ("ann:p%40ss", "Basic YW5uOnBAc3M=");

/// A running server.
pub struct Mock {
    pub port: u16,
    requests: Arc<AtomicUsize>,
}

/// Returns the TLS of a server from PEM texts. The key need not belong to the certificate.
#[expect(deprecated, reason = "the server uses ring, too")]
pub fn tls(certificate: &str, key: &str, client_ca: Option<&str>) -> Arc<ServerConfig> {
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    let der = |pem: &str| CertificateDer::from_pem_slice(pem.as_bytes()).unwrap();
    let key = provider.key_provider.load_private_key(PrivateKeyDer::from_pem_slice(key.as_bytes()).unwrap());
    let pair = SingleCertAndKey::from(CertifiedKey::new(vec![der(certificate)], key.unwrap()));
    let clients = client_ca.map_or_else(WebPkiClientVerifier::no_client_auth, |ca| {
        let mut roots = RootCertStore::empty();
        roots.add(der(ca)).unwrap();
        WebPkiClientVerifier::builder_with_provider(roots.into(), provider.clone()).build().unwrap()
    });
    let config = ServerConfig::builder_with_provider(provider).with_safe_default_protocol_versions().unwrap();
    Arc::new(config.with_client_cert_verifier(clients).with_cert_resolver(Arc::new(pair)))
}

impl Mock {
    /// Serves each connection on a thread of its own. `serve` gets the counter of requests.
    fn listen(serve: impl Fn(TcpStream, &AtomicUsize) -> io::Result<()> + Send + Sync + 'static) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let mock = Self { port: listener.local_addr().unwrap().port(), requests: Arc::default() };
        let shared = Arc::new((serve, Arc::clone(&mock.requests)));
        std::thread::spawn(move || {
            for stream in listener.incoming() {
                let shared = Arc::clone(&shared);
                std::thread::spawn(move || shared.0(stream?, &shared.1));
            }
        });
        mock
    }

    /// Starts an HTTP server that sends `reply`, and then closes the connection in an orderly way.
    pub fn http(tls: Option<Arc<ServerConfig>>, reply: impl Fn() -> String + Send + Sync + 'static) -> Self {
        Self::listen(move |mut stream, requests| {
            let Some(tls) = tls.clone() else { return answer(&mut stream, requests, &reply) };
            let mut stream = handshake(tls, stream)?;
            answer(&mut stream, requests, &reply)?;
            stream.conn.send_close_notify();
            stream.flush()
        })
    }

    /// Starts a server that sends `greeting` without TLS, and counts the handshakes that succeed after it.
    pub fn handshakes(tls: Arc<ServerConfig>, greeting: &'static str) -> Self {
        Self::listen(move |mut stream, requests| {
            stream.write_all(greeting.as_bytes())?;
            let _stream = handshake(Arc::clone(&tls), stream)?;
            requests.fetch_add(1, Ordering::SeqCst);
            Ok(())
        })
    }

    /// Starts a proxy for the name `storage.test`, which it connects to the loopback interface.
    pub fn proxy() -> Self {
        Self::listen(|mut client, _| {
            let head = read_head(&mut client)?;
            let target = head.split(' ').nth(1).unwrap();
            let is_tunnel = head.starts_with("CONNECT ");
            let place = target.strip_prefix(if is_tunnel { "storage.test:" } else { "http://storage.test:" });
            let (Some(place), true) = (place, head.contains(PROXY_ACCOUNT.1)) else {
                let status = if place.is_some() { 407 } else { 403 };
                return write!(client, "HTTP/1.1 {status} No\r\ncontent-length: 0\r\n\r\n");
            };
            let port: u16 = place.split('/').next().unwrap().parse().unwrap();
            let mut server = TcpStream::connect(("127.0.0.1", port))?;
            match is_tunnel {
                true => client.write_all(b"HTTP/1.0 200 Connection established\r\nvia: test\r\n\r\n")?,
                false => server.write_all(head.as_bytes())?,
            }
            let (mut from, mut to) = (client.try_clone()?, server.try_clone()?);
            std::thread::spawn(move || io::copy(&mut from, &mut to));
            io::copy(&mut server, &mut client)?;
            client.shutdown(Shutdown::Write)
        })
    }

    /// Returns the number of requests or handshakes so far.
    pub fn requests(&self) -> usize {
        self.requests.load(Ordering::SeqCst)
    }
}

fn handshake(
    tls: Arc<ServerConfig>,
    mut stream: TcpStream,
) -> io::Result<StreamOwned<ServerConnection, TcpStream>> {
    let mut connection = ServerConnection::new(tls).unwrap();
    while connection.is_handshaking() {
        if let Err(error) = connection.complete_io(&mut stream) {
            // Unread bytes would reset the connection before the client has read the alert.
            stream.shutdown(Shutdown::Write)?;
            io::copy(&mut stream, &mut io::sink())?;
            return Err(error);
        }
    }
    Ok(StreamOwned::new(connection, stream))
}

fn read_head(stream: &mut impl Read) -> io::Result<String> {
    let (mut head, mut byte) = (Vec::new(), [0]);
    while !head.ends_with(b"\r\n\r\n") {
        stream.read_exact(&mut byte)?;
        head.extend(byte);
    }
    Ok(String::from_utf8(head).unwrap())
}

fn answer(
    stream: &mut (impl Read + Write),
    requests: &AtomicUsize,
    reply: impl Fn() -> String,
) -> io::Result<()> {
    let head = read_head(stream)?.to_ascii_lowercase();
    // The password of the proxy must stay out of the tunnel. This proxy passes it on in plain requests.
    assert!(!head.contains("proxy-authorization") || head.contains(" http://"), "{head}");
    let length = head.lines().find_map(|line| line.strip_prefix("content-length: "));
    stream.read_exact(&mut vec![0; length.map_or(0, |length| length.parse().unwrap())])?;
    requests.fetch_add(1, Ordering::SeqCst);
    stream.write_all(reply().as_bytes())
}
