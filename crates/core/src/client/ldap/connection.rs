//! One connection to a directory: StartTLS, simple bind and search (RFC 4511). One request runs at a time.

use std::time::Duration;

use tokio::io::AsyncReadExt as _;
use tokio::io::AsyncWriteExt as _;
use tokio::net::TcpStream;
use zeroize::Zeroizing;

use super::LdapError;
use super::ber;
use super::ber::BOOLEAN;
use super::ber::BerReader;
use super::ber::ENUMERATED;
use super::ber::INTEGER;
use super::ber::OCTETS;
use super::ber::SEQUENCE;
use super::ber::SET;
use super::ber::element;
use super::ber::number;
use crate::config::LdapTls;
use crate::config::SearchFilter;
use crate::sys::timer;
use crate::tls::Connector;
use crate::tls::Socket;
use crate::tls::with_advice;

/// Time for a new connection. After it, the next server is tried while a person waits.
const CONNECT_MAX: Duration = Duration::from_secs(5);

/// Time for one request. Active Directory can take seconds to resolve nested groups.
const REQUEST_MAX: Duration = Duration::from_secs(20);

/// Bytes of all replies to one request. A thousand entries with their names take a tenth of it.
const REPLY_BYTES_MAX: usize = 4 << 20;

/// Entries that a search can return. Active Directory has the same limit.
const ENTRIES_MAX: u32 = 1000;

const BIND: u8 = 0x60;
const BIND_RESULT: u8 = 0x61;
const UNBIND: u8 = 0x42;
const SEARCH: u8 = 0x63;
const SEARCH_ENTRY: u8 = 0x64;
const SEARCH_RESULT: u8 = 0x65;
const SEARCH_REFERRAL: u8 = 0x73;
const EXTENDED: u8 = 0x77;
const EXTENDED_RESULT: u8 = 0x78;
const START_TLS: &[u8] = b"1.3.6.1.4.1.1466.20037";

/// Entries that a search looks at.
#[derive(Clone, Copy)]
pub(super) enum SearchScope {
    Entry = 0,
    Subtree = 2,
}

/// An entry of the directory.
#[derive(Debug, Default)]
pub(super) struct LdapEntry {
    pub(super) dn: String,
    pub(super) attributes: Vec<(String, Vec<Vec<u8>>)>,
}

impl LdapEntry {
    fn decode(content: &[u8]) -> Option<Self> {
        let mut reader = BerReader(content);
        let dn = String::from_utf8(reader.take(OCTETS)?.to_vec()).ok()?;
        let attribute = |content| {
            let mut reader = BerReader(content);
            let name = String::from_utf8_lossy(reader.take(OCTETS)?).into_owned();
            let values = BerReader(reader.take(SET)?).all(OCTETS)?;
            Some((name, values.into_iter().map(<[u8]>::to_vec).collect()))
        };
        let attributes = BerReader(reader.take(SEQUENCE)?).all(SEQUENCE)?;
        Some(Self { dn, attributes: attributes.into_iter().map(attribute).collect::<Option<_>>()? })
    }

    /// Returns the values of an attribute.
    pub(super) fn values(&self, name: &str) -> &[Vec<u8>] {
        let found = self.attributes.iter().find(|(other, _)| other.eq_ignore_ascii_case(name));
        found.map_or(&[], |(_, values)| values)
    }

    /// Returns the first value of an attribute, if it is text.
    pub(super) fn text(&self, name: &str) -> Option<&str> {
        std::str::from_utf8(self.values(name).first()?).ok()
    }
}

/// An open connection.
pub(super) struct LdapConnection {
    socket: Socket,
    /// Id of the last request.
    id: u32,
}

impl LdapConnection {
    /// Connects to a server. If it refuses StartTLS, this fails.
    pub(super) async fn open(
        host: &str,
        port: u16,
        mode: LdapTls,
        tls: &Connector,
    ) -> Result<Self, LdapError> {
        let open = async {
            let stream = TcpStream::connect((host, port)).await?;
            stream.set_nodelay(true)?;
            let mut plain = Self { socket: Socket::Plain(stream), id: 0 };
            match mode {
                LdapTls::Off => return Ok(plain),
                LdapTls::Direct => {}
                LdapTls::StartTls => {
                    let request = element(EXTENDED, &element(0x80, START_TLS));
                    plain.request("StartTLS", &request, EXTENDED_RESULT).await?;
                }
            }
            let socket = tls.connect(host, plain.socket.into_tcp()).await.map_err(|error| {
                let advice = "check ldap.tls and the port, and name the directory's certificate in ldap.ca";
                LdapError::Connection(format!("TLS: {} ({advice})", with_advice(&error.to_string())))
            })?;
            Ok(Self { socket, id: plain.id })
        };
        timer::timeout(CONNECT_MAX, open).await.unwrap_or_else(|_| Err(late()))
    }

    /// Signs in. A directory takes an empty password as a request for anonymous access.
    pub(super) async fn bind(&mut self, name: &str, password: &str) -> Result<(), LdapError> {
        let password = Zeroizing::new(element(0x80, password.as_bytes()));
        let content =
            Zeroizing::new([&number(INTEGER, 3)[..], &element(OCTETS, name.as_bytes()), &password].concat());
        let request = Zeroizing::new(element(BIND, &content));
        self.request(&format!("the sign-in as {name:?}"), &request, BIND_RESULT).await.map(drop)
    }

    /// Returns all entries that match a filter, with these attributes. Referrals to other servers are not followed.
    pub(super) async fn search(
        &mut self,
        (base, scope): (&str, SearchScope),
        filter: &SearchFilter,
        attributes: &[&str],
    ) -> Result<Vec<LdapEntry>, LdapError> {
        let attributes: Vec<u8> =
            attributes.iter().flat_map(|name| element(OCTETS, name.as_bytes())).collect();
        let content = [
            element(OCTETS, base.as_bytes()),
            number(ENUMERATED, scope as u32),
            // Aliases are not followed.
            number(ENUMERATED, 0),
            number(INTEGER, ENTRIES_MAX),
            number(INTEGER, REQUEST_MAX.as_secs() as u32),
            element(BOOLEAN, &[0]),
            ber::filter(filter),
            element(SEQUENCE, &attributes),
        ];
        self.request(&format!("the search in {base}"), &element(SEARCH, &content.concat()), SEARCH_RESULT)
            .await
    }

    /// Ends the connection in order, so that the directory logs no error.
    pub(super) async fn close(mut self) {
        let close = async {
            self.send(&element(UNBIND, &[])).await?;
            self.socket.shutdown().await
        };
        // The answers have arrived, so a failure changes nothing.
        let _ = timer::timeout(CONNECT_MAX, close).await;
    }

    async fn send(&mut self, operation: &[u8]) -> std::io::Result<()> {
        self.id += 1;
        let content = Zeroizing::new([&number(INTEGER, self.id)[..], operation].concat());
        self.socket.write_all(&Zeroizing::new(element(SEQUENCE, &content))).await?;
        self.socket.flush().await
    }

    /// Sends a request, and reads the replies up to the one with the tag `last`. `what` names the request in errors.
    async fn request(&mut self, what: &str, operation: &[u8], last: u8) -> Result<Vec<LdapEntry>, LdapError> {
        let exchange = async {
            self.send(operation).await?;
            let (mut entries, mut room) = (Vec::new(), REPLY_BYTES_MAX);
            loop {
                let message = self.receive(room).await?;
                room -= message.len();
                match decode(&message, self.id)? {
                    LdapMessage::Entry(entry) => entries.push(entry),
                    LdapMessage::Other(SEARCH_REFERRAL, _) => {}
                    LdapMessage::Other(tag, content) if tag == last => {
                        return check_result(what, content).map(|()| entries);
                    }
                    LdapMessage::Other(..) => return Err(malformed()),
                }
            }
        };
        timer::timeout(REQUEST_MAX, exchange).await.unwrap_or_else(|_| Err(late()))
    }

    /// Reads the content of one message. It reads no byte more, because the TLS handshake can follow.
    async fn receive(&mut self, bytes_max: usize) -> Result<Vec<u8>, LdapError> {
        let mut head = [0; 2];
        self.socket.read_exact(&mut head).await?;
        let length = match head {
            [SEQUENCE, length @ ..=0x7f] => usize::from(length),
            [SEQUENCE, count @ 0x81..=0x88] => {
                let mut digits = vec![0; usize::from(count & 0x7f)];
                self.socket.read_exact(&mut digits).await?;
                ber::unsigned(&digits).ok_or_else(malformed)?
            }
            _ => return Err(malformed()),
        };
        if length > bytes_max {
            return Err(LdapError::Connection(format!("the reply has more than {REPLY_BYTES_MAX} bytes")));
        }
        let mut message = vec![0; length];
        self.socket.read_exact(&mut message).await?;
        Ok(message)
    }
}

/// A message from the directory.
pub(super) enum LdapMessage<'a> {
    Entry(LdapEntry),
    /// The tag and the content of any other message.
    Other(u8, &'a [u8]),
}

/// Decodes the content of a message, which must answer the request with this id.
pub(super) fn decode(message: &[u8], request: u32) -> Result<LdapMessage<'_>, LdapError> {
    let mut reader = BerReader(message);
    let id = reader.take(INTEGER).and_then(ber::unsigned);
    match reader.any().filter(|_| id == Some(request as usize)).ok_or_else(malformed)? {
        (SEARCH_ENTRY, content) => LdapEntry::decode(content).map(LdapMessage::Entry).ok_or_else(malformed),
        (tag, content) => Ok(LdapMessage::Other(tag, content)),
    }
}

pub(super) fn check_result(what: &str, content: &[u8]) -> Result<(), LdapError> {
    let mut reader = BerReader(content);
    // A code without digits would count as 0, the success.
    let code = reader
        .take(ENUMERATED)
        .filter(|digits| !digits.is_empty())
        .and_then(ber::unsigned)
        .ok_or_else(malformed)?;
    if code == 0 {
        return Ok(());
    }
    let message = reader.take(OCTETS).and_then(|_| reader.take(OCTETS)).unwrap_or_default();
    let message =
        String::from_utf8_lossy(message).chars().filter(|char| !char.is_control()).take(200).collect();
    Err(LdapError::Refused { request: what.to_owned(), code, message })
}

fn malformed() -> LdapError {
    LdapError::Connection("the reply is no answer of LDAP to the request".to_owned())
}

fn late() -> LdapError {
    LdapError::Connection("no answer in time".to_owned())
}
