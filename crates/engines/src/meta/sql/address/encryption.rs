//! The keywords that begin with `ssl`, the files in `~/.postgresql`, and the start of TLS on a connection.

use std::ops::RangeInclusive;
use std::path::Path;
use std::path::PathBuf;

use tokio::io::AsyncReadExt as _;
use tokio::io::AsyncWriteExt as _;
use tokio::net::TcpStream;
use tokio_postgres::tls::MakeTlsConnect;
use tokio_postgres::tls::TlsConnect as _;
use tokio_postgres_rustls::MakeRustlsConnect;

use super::error::ConnectFailure;
use super::hosts::DatabaseHost;
use super::keywords::ConnectionKeywords;
use super::keywords::KeywordError;
use super::keywords::exists;
use super::network::DatabaseEndpoint;
use super::stream::DatabaseSocket;
use crate::sys::disk::Disk as _;
use crate::sys::disk::RealDisk;
use crate::sys::disk::is_readable_by_others;
use crate::tls;
use crate::tls::DatabaseIdentity;
use crate::tls::DatabaseTls;
use crate::tls::DatabaseTrust;

/// The message SSLRequest: its length, and the code 1234.5679.
const REQUEST: [u8; 8] = [0, 0, 0, 8, 4, 210, 22, 47];

/// Names of the versions of TLS, in the order of their minor numbers.
const VERSIONS: [&str; 4] = ["TLSv1", "TLSv1.1", "TLSv1.2", "TLSv1.3"];

/// Value of `sslrootcert` for the CAs of the system.
const SYSTEM: &str = "system";

/// Values of `sslmode`, from weak to strong.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum SslLevel {
    Disable,
    Allow,
    Prefer,
    Require,
    VerifyCa,
    VerifyFull,
}

const LEVELS: [(&str, SslLevel); 6] = [
    ("disable", SslLevel::Disable),
    ("allow", SslLevel::Allow),
    ("prefer", SslLevel::Prefer),
    ("require", SslLevel::Require),
    ("verify-ca", SslLevel::VerifyCa),
    ("verify-full", SslLevel::VerifyFull),
];

/// Use of TLS in one attempt, or of a client certificate.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum TlsUse {
    Never,
    IfOffered,
    Always,
}

/// Demands on the encryption of all connections.
pub(super) struct DatabaseEncryption {
    level: SslLevel,
    is_direct: bool,
    sends_name: bool,
    versions: RangeInclusive<usize>,
    certificate_use: TlsUse,
    /// The folder `~/.postgresql`.
    defaults: Option<PathBuf>,
    root: Option<PathBuf>,
    certificate: Option<PathBuf>,
    key: Option<PathBuf>,
    list: Option<PathBuf>,
    lists: Option<PathBuf>,
}

impl DatabaseEncryption {
    pub(super) fn take(
        keywords: &mut ConnectionKeywords,
        hosts: &[DatabaseHost],
    ) -> Result<Self, KeywordError> {
        let root = keywords.path("sslrootcert");
        let is_system = root.as_deref() == Some(Path::new(SYSTEM));
        let default = if is_system { SslLevel::VerifyFull } else { SslLevel::Prefer };
        let level = keywords.choice("sslmode", &LEVELS)?.unwrap_or(default);
        let is_direct =
            keywords.choice("sslnegotiation", &[("postgres", false), ("direct", true)])? == Some(true);
        if is_system && level != SslLevel::VerifyFull {
            return Err(keywords.error("sslmode", "must be verify-full with sslrootcert=system"));
        } else if is_direct && level < SslLevel::Require {
            return Err(
                keywords.error("sslnegotiation", "can only be direct with sslmode=require or stronger")
            );
        } else if level == SslLevel::VerifyFull && hosts.iter().any(|host| host.name.is_empty()) {
            return Err(keywords.error("sslmode", "can only be verify-full if each hostaddr has a host"));
        }
        keywords.accept("gssencmode", &["disable", "prefer"], "; GSSAPI is not supported")?;
        // PostgreSQL has not compressed since version 14. A key that needs its password is refused when it is read.
        drop((keywords.bytes("sslcompression"), keywords.bytes("sslpassword")));
        let uses = [("disable", TlsUse::Never), ("allow", TlsUse::IfOffered), ("require", TlsUse::Always)];
        let encryption = Self {
            level,
            is_direct,
            sends_name: keywords.bytes("sslsni").is_none_or(|value| value.starts_with(b"1")),
            versions: take_versions(keywords)?,
            certificate_use: keywords.choice("sslcertmode", &uses)?.unwrap_or(TlsUse::IfOffered),
            defaults: keywords.home.as_ref().map(|home| home.join(".postgresql")),
            root,
            certificate: keywords.path("sslcert"),
            key: keywords.path("sslkey"),
            list: keywords.path("sslcrl"),
            lists: keywords.path("sslcrldir"),
        };
        encryption.warn_of_missing_files();
        Ok(encryption)
    }

    /// Warns of files that libpq does without. Naming a missing file is the way to turn a default file off.
    fn warn_of_missing_files(&self) {
        let root = self.root.as_ref().filter(|_| self.level < SslLevel::VerifyCa);
        for (path, result) in [
            (root, "the file in sslrootcert is missing, so the certificate of the database is not verified"),
            (
                self.certificate.as_ref(),
                "the file in sslcert is missing, so the database gets no client certificate",
            ),
        ] {
            if let Some(path) = path.filter(|path| self.level != SslLevel::Disable && !exists(path)) {
                tracing::warn!(path = %path.display(), "{result}");
            }
        }
    }

    /// Returns how to try first, and how to try if the database refuses that. Unix sockets never have TLS.
    pub(super) const fn attempts(&self, endpoint: &DatabaseEndpoint) -> (TlsUse, Option<TlsUse>) {
        match (endpoint, self.level) {
            (DatabaseEndpoint::Unix(_), _) | (_, SslLevel::Disable) => (TlsUse::Never, None),
            (_, SslLevel::Allow) => (TlsUse::Never, Some(TlsUse::Always)),
            (_, SslLevel::Prefer) => (TlsUse::IfOffered, Some(TlsUse::Never)),
            _ => (TlsUse::Always, None),
        }
    }

    /// Starts TLS if this attempt uses it. Sets `has_tls` when the database has agreed to a handshake.
    pub(super) async fn start(
        &self,
        socket: DatabaseSocket,
        host: &DatabaseHost,
        tls: TlsUse,
        has_tls: &mut bool,
    ) -> Result<DatabaseSocket, ConnectFailure> {
        let (socket, has_certificate) = match socket {
            DatabaseSocket::Tcp(mut stream) if tls != TlsUse::Never => {
                *has_tls = self.is_direct || is_offered(&mut stream).await?;
                match tls {
                    _ if *has_tls => self.shake_hands(stream, host).await?,
                    TlsUse::Always => return Err(ConnectFailure::NoTls),
                    _ => (DatabaseSocket::Tcp(stream), false),
                }
            }
            plain => (plain, false),
        };
        if self.certificate_use == TlsUse::Always && !has_certificate {
            let reason = "sslcertmode is require, but the database asks for no client certificate, or sslcert has none";
            return Err(ConnectFailure::Login(reason.to_owned()));
        }
        Ok(socket)
    }

    /// Does the handshake. Also returns whether the database got a client certificate.
    async fn shake_hands(
        &self,
        stream: TcpStream,
        host: &DatabaseHost,
    ) -> Result<(DatabaseSocket, bool), ConnectFailure> {
        let (connector, offered) = self.demands(host)?.connector().map_err(|error| match error {
            tls::Error::EncryptedKey(_) => {
                ConnectFailure::Tls(format!("sslpassword is not supported: {error}"))
            }
            _ => ConnectFailure::Tls(error.to_string()),
        })?;
        // A handshake does not name an IP address.
        let is_named = self.sends_name && !host.name.is_empty();
        let name = if is_named { host.name.clone() } else { stream.peer_addr()?.ip().to_string() };
        let mut maker = MakeRustlsConnect::new(connector.0.as_ref().clone());
        let Ok(handshake) = MakeTlsConnect::<TcpStream>::make_tls_connect(&mut maker, &name);
        let stream = handshake.connect(stream).await.map_err(|error| match ConnectFailure::from(error) {
            ConnectFailure::Network(why) if self.is_direct => {
                ConnectFailure::Network(format!("{why}; sslnegotiation=direct needs PostgreSQL 17 or later"))
            }
            failure => failure,
        })?;
        Ok((DatabaseSocket::Tls(Box::new(stream)), offered.was_sent()))
    }

    /// Returns a named file, or else the one in `~/.postgresql`, if it exists.
    fn existing(&self, named: Option<&PathBuf>, default: &str) -> Option<PathBuf> {
        named.cloned().or_else(|| Some(self.defaults.as_ref()?.join(default))).filter(|path| exists(path))
    }

    /// Chooses the files. If there is a root file, every mode verifies the chain.
    fn demands(&self, host: &DatabaseHost) -> Result<DatabaseTls, ConnectFailure> {
        let trust = match (self.existing(self.root.as_ref(), "root.crt"), &self.root) {
            (_, Some(named)) if named == Path::new(SYSTEM) => DatabaseTrust::System,
            (Some(path), _) => DatabaseTrust::File(path),
            _ if self.level < SslLevel::VerifyCa => DatabaseTrust::Any,
            (None, Some(named)) => {
                return Err(ConnectFailure::Tls(format!(
                    "the file {} in sslrootcert is missing",
                    named.display()
                )));
            }
            // libpq refuses this, but released versions accept it.
            (None, None) if self.level == SslLevel::VerifyFull => DatabaseTrust::System,
            (None, None) => {
                let reason = "sslmode=verify-ca needs the CA of the database in sslrootcert or in ~/.postgresql/root.crt";
                return Err(ConnectFailure::Tls(reason.to_owned()));
            }
        };
        Ok(DatabaseTls {
            revocations: self.revocations(&trust)?,
            trust,
            host: (self.level == SslLevel::VerifyFull).then(|| host.name.clone()),
            identity: self.identity()?,
            versions: self.versions.clone(),
            is_direct: self.is_direct,
        })
    }

    /// Returns the files with revocation lists.
    fn revocations(&self, trust: &DatabaseTrust) -> Result<Vec<PathBuf>, ConnectFailure> {
        match (trust, &self.list, &self.lists) {
            (DatabaseTrust::File(_), None, None) => Ok(self.existing(None, "root.crl").into_iter().collect()),
            (DatabaseTrust::Any, ..) => Ok(Vec::new()),
            (_, list, None) => Ok(list.iter().cloned().collect()),
            (_, list, Some(folder)) => {
                let wrong = |why: String| {
                    ConnectFailure::Tls(format!("the folder {} in sslcrldir {why}", folder.display()))
                };
                let names =
                    RealDisk.list(folder).map_err(|error| wrong(format!("cannot be read: {error}")))?;
                let is_list = |name: &&String| {
                    name.rsplit_once(".r").is_some_and(|(_, number)| number.parse::<u32>().is_ok())
                };
                let found = names.iter().filter(is_list).map(|name| folder.join(name));
                let paths: Vec<_> = list.iter().cloned().chain(found).collect();
                if paths.is_empty() {
                    Err(wrong("has no revocation list; run openssl rehash on it".to_owned()))
                } else {
                    Ok(paths)
                }
            }
        }
    }

    fn identity(&self) -> Result<DatabaseIdentity, ConnectFailure> {
        let certificate = match self.existing(self.certificate.as_ref(), "postgresql.crt") {
            _ if self.certificate_use == TlsUse::Never => return Ok(DatabaseIdentity::Anonymous),
            Some(certificate) => certificate,
            None if self.certificate.is_some() => return Ok(DatabaseIdentity::Anonymous),
            None => return Ok(DatabaseIdentity::Outgoing),
        };
        let Some(key) = self.existing(self.key.as_ref(), "postgresql.key") else {
            let certificate = certificate.display();
            return Err(ConnectFailure::Tls(format!(
                "the key of {certificate} is missing; set sslkey to its file"
            )));
        };
        if is_readable_by_others(&key).unwrap_or(true) {
            let advice = "give it the mode 0600, or 0640 if it belongs to root";
            return Err(ConnectFailure::Tls(format!(
                "other users can use the key {}; {advice}",
                key.display()
            )));
        }
        Ok(DatabaseIdentity::Files { certificate, key })
    }
}

/// Takes the lowest and the highest minor version of TLS.
fn take_versions(keywords: &mut ConnectionKeywords) -> Result<RangeInclusive<usize>, KeywordError> {
    let mut version = |keyword: &str, default: usize| {
        let Some(name) = keywords.text(keyword)? else { return Ok(default) };
        let found = VERSIONS.iter().position(|version| version.eq_ignore_ascii_case(&name));
        found.ok_or_else(|| keywords.error(keyword, &format!("must be one of: {}", VERSIONS.join(", "))))
    };
    let (min, max) = (version("ssl_min_protocol_version", 2)?, version("ssl_max_protocol_version", 3)?);
    if max < min.max(2) {
        return Err(keywords
            .error("ssl_max_protocol_version", "must be at least TLSv1.2 and ssl_min_protocol_version"));
    }
    Ok(min..=max)
}

/// Asks the database for TLS. It reads exactly one byte, so nothing that was sent before the handshake is trusted after it.
async fn is_offered(stream: &mut TcpStream) -> Result<bool, ConnectFailure> {
    stream.write_all(&REQUEST).await?;
    let mut answer = [0];
    match (stream.read(&mut answer).await?, answer) {
        (0, _) => Err(ConnectFailure::Network("the host has closed the connection".to_owned())),
        (_, [b'S']) => Ok(true),
        (_, [b'N']) => Ok(false),
        _ => Err(ConnectFailure::Network("the host is not PostgreSQL, or cannot start a session".to_owned())),
    }
}
