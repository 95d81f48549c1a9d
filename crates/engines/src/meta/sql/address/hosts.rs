//! The hosts of a connection string: `host`, `hostaddr` and `port`.

use std::fmt;
use std::net::IpAddr;
use std::path::Path;

use super::keywords::ConnectionKeywords;
use super::keywords::KeywordError;
use super::keywords::exists;

/// Maximum number of hosts. A server tries all at once.
const HOSTS_MAX: usize = 64;

const DEFAULT_PORT: u16 = 5432;

/// Folder of the socket in the packages of Linux distributions. PostgreSQL's own default is `/tmp`.
const PACKAGED_FOLDER: &str = "/var/run/postgresql";

/// One entry of the lists.
pub(super) struct DatabaseHost {
    /// A host name, an IP address, or the folder of a socket. It is empty if there is only `address`.
    pub(super) name: String,
    /// Address that is used instead of looking up the name.
    pub(super) address: Option<IpAddr>,
    pub(super) port: u16,
}

impl DatabaseHost {
    /// Takes all hosts; at least one.
    pub(super) fn take_all(keywords: &mut ConnectionKeywords) -> Result<Vec<Self>, KeywordError> {
        let mut list = |keyword: &str| {
            let text = keywords.text(keyword)?;
            Ok::<Vec<String>, KeywordError>(
                text.iter().flat_map(|text| text.split(',')).map(str::to_owned).collect(),
            )
        };
        let (names, addresses, ports) = (list("host")?, list("hostaddr")?, list("port")?);
        let count = names.len().max(addresses.len()).max(1);
        if count > HOSTS_MAX {
            return Err(keywords.error("host", &format!("has more than {HOSTS_MAX} entries")));
        } else if !names.is_empty() && !addresses.is_empty() && names.len() != addresses.len() {
            return Err(keywords.error("hostaddr", "must have an entry for each host"));
        } else if ports.len() > 1 && ports.len() != count {
            return Err(keywords.error("port", "must have one entry, or one for each host"));
        }
        keywords.accept("load_balance_hosts", &["disable", "random"], "")?;
        let why = "; every server writes, so it cannot use a standby";
        keywords.accept("target_session_attrs", &["any", "read-write", "primary"], why)?;
        let host = |index: usize| {
            let address =
                addresses.get(index).filter(|address| !address.is_empty()).map(|address| address.parse());
            let address =
                address.transpose().map_err(|_| keywords.error("hostaddr", "must be an IP address"))?;
            let port = ports.get(index).or(ports.first()).filter(|port| !port.is_empty());
            let port =
                port.map_or(Some(DEFAULT_PORT), |port| port.trim().parse().ok()).filter(|port| *port != 0);
            let port = port.ok_or_else(|| keywords.error("port", "must be a number from 1 to 65535"))?;
            let name = match names.get(index).map_or("", String::as_str) {
                "" if address.is_none() => default_folder(),
                name => name,
            };
            Ok(Self { name: name.to_owned(), address, port })
        };
        (0..count).map(host).collect()
    }

    /// Returns whether the name is the folder of a socket. `@` begins a name in the abstract namespace of Linux.
    pub(super) fn is_socket(&self) -> bool {
        self.address.is_none() && self.name.starts_with(['/', '@'])
    }

    /// Returns the name of this host in a password file.
    pub(super) fn name_for_passwords(&self) -> String {
        match self.address {
            Some(address) if self.name.is_empty() => address.to_string(),
            _ if self.name == default_folder() => "localhost".to_owned(),
            _ => self.name.clone(),
        }
    }
}

fn default_folder() -> &'static str {
    if exists(Path::new(PACKAGED_FOLDER)) { PACKAGED_FOLDER } else { "/tmp" }
}

/// Shows `host:port`. An address is shown too, because several entries can have the same name.
impl fmt::Display for DatabaseHost {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = match self.address {
            Some(address) if self.name.is_empty() => address.to_string(),
            Some(address) => return write!(f, "{}({address}):{}", self.name, self.port),
            None => self.name.clone(),
        };
        if name.contains(':') {
            write!(f, "[{name}]:{}", self.port)
        } else {
            write!(f, "{name}:{}", self.port)
        }
    }
}
