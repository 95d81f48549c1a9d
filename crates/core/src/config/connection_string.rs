//! Syntax of PostgreSQL's connection strings: a URL, or pairs of `keyword=value`.
//!
//! Every part of a mistyped string can be a piece of the password. So errors never quote a value.

use std::collections::BTreeMap;

use percent_encoding::percent_decode_str;
use zeroize::Zeroizing;

/// Maximum length of a connection string. It is enough for many hosts and paths.
const BYTES_MAX: usize = 16 << 10;

/// All keywords of libpq 18, each with its environment variable.
pub const CONNECTION_KEYWORDS: [(&str, Option<&str>); 50] = [
    ("application_name", Some("PGAPPNAME")),
    ("channel_binding", Some("PGCHANNELBINDING")),
    ("client_encoding", Some("PGCLIENTENCODING")),
    ("connect_timeout", Some("PGCONNECT_TIMEOUT")),
    ("dbname", Some("PGDATABASE")),
    ("fallback_application_name", None),
    ("gssdelegation", Some("PGGSSDELEGATION")),
    ("gssencmode", Some("PGGSSENCMODE")),
    ("gsslib", Some("PGGSSLIB")),
    ("host", Some("PGHOST")),
    ("hostaddr", Some("PGHOSTADDR")),
    ("keepalives", None),
    ("keepalives_count", None),
    ("keepalives_idle", None),
    ("keepalives_interval", None),
    ("krbsrvname", Some("PGKRBSRVNAME")),
    ("load_balance_hosts", Some("PGLOADBALANCEHOSTS")),
    ("max_protocol_version", Some("PGMAXPROTOCOLVERSION")),
    ("min_protocol_version", Some("PGMINPROTOCOLVERSION")),
    ("oauth_client_id", None),
    ("oauth_client_secret", None),
    ("oauth_issuer", None),
    ("oauth_scope", None),
    ("options", Some("PGOPTIONS")),
    ("passfile", Some("PGPASSFILE")),
    ("password", Some("PGPASSWORD")),
    ("port", Some("PGPORT")),
    ("replication", None),
    ("require_auth", Some("PGREQUIREAUTH")),
    ("requirepeer", Some("PGREQUIREPEER")),
    ("scram_client_key", None),
    ("scram_server_key", None),
    ("service", Some("PGSERVICE")),
    ("ssl_max_protocol_version", Some("PGSSLMAXPROTOCOLVERSION")),
    ("ssl_min_protocol_version", Some("PGSSLMINPROTOCOLVERSION")),
    ("sslcert", Some("PGSSLCERT")),
    ("sslcertmode", Some("PGSSLCERTMODE")),
    ("sslcompression", Some("PGSSLCOMPRESSION")),
    ("sslcrl", Some("PGSSLCRL")),
    ("sslcrldir", Some("PGSSLCRLDIR")),
    ("sslkey", Some("PGSSLKEY")),
    ("sslkeylogfile", None),
    ("sslmode", Some("PGSSLMODE")),
    ("sslnegotiation", Some("PGSSLNEGOTIATION")),
    ("sslpassword", None),
    ("sslrootcert", Some("PGSSLROOTCERT")),
    ("sslsni", Some("PGSSLSNI")),
    ("target_session_attrs", Some("PGTARGETSESSIONATTRS")),
    ("tcp_user_timeout", None),
    ("user", Some("PGUSER")),
];

/// Keywords whose values are secrets.
const SECRETS: [&str; 5] =
    ["password", "sslpassword", "oauth_client_secret", "scram_client_key", "scram_server_key"];

/// Keywords whose values are lists with an entry for each host.
const LISTS: [&str; 3] = ["host", "hostaddr", "port"];

/// Mistake in a connection string.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum ConnectionSyntaxError {
    #[error("it is longer than {BYTES_MAX} bytes")]
    Length,
    #[error("it is neither a URL that begins with postgresql:// nor a list such as host=db dbname=holdall")]
    Form,
    #[error("it has more than one @; write an @ in the user name or in the password as %40")]
    At,
    #[error("a host is not NAME, NAME:PORT or [IPV6]:PORT; a password needs the form USER:PASSWORD@HOST")]
    Host,
    #[error("{0} is not a keyword of PostgreSQL's connection strings")]
    Unknown(String),
    #[error(
        "a parameter is not KEYWORD=VALUE with a known keyword; in a URL, write & and ? in a password as %26 and %3F, and \
         otherwise put a value with spaces in single quotes"
    )]
    Parameter,
    #[error("a quotation mark is not closed")]
    Quote,
    #[error(
        "the value of {0} contains the next parameter; separate parameters by & in a URL, otherwise by a space"
    )]
    Joined(&'static str),
    #[error("the value of {0} is not text in UTF-8")]
    Encoding(&'static str),
}

/// Values of the keywords in a connection string. Only the password can be other bytes than UTF-8.
#[derive(Default)]
pub struct ConnectionString(pub BTreeMap<&'static str, Zeroizing<Vec<u8>>>);

impl ConnectionString {
    /// Parses a string in either syntax.
    pub fn parse(text: &str) -> Result<Self, ConnectionSyntaxError> {
        let mut parsed = Self::default();
        match without_scheme(text) {
            _ if text.len() > BYTES_MAX => return Err(ConnectionSyntaxError::Length),
            Some(url) => parsed.read_url(url)?,
            None if is_list(text) => {
                let mut previous = "";
                for (keyword, value) in pairs(text)? {
                    parsed.set(keyword, unescaped(value), SECRETS.contains(&previous))?;
                    previous = keyword;
                }
            }
            None => return Err(ConnectionSyntaxError::Form),
        }
        Ok(parsed)
    }

    /// Sets a value. An unknown keyword is only named if it cannot be a piece of a secret.
    fn set(
        &mut self,
        name: &str,
        value: Zeroizing<Vec<u8>>,
        may_be_secret: bool,
    ) -> Result<(), ConnectionSyntaxError> {
        let mode = |mode: &str| Zeroizing::new(mode.as_bytes().to_vec());
        let Some(keyword) = keyword(name) else {
            return Err(match may_be_secret || !is_word(name) {
                true => ConnectionSyntaxError::Parameter,
                false => ConnectionSyntaxError::Unknown(name.to_owned()),
            });
        };
        let value = match name {
            "requiressl" => mode(if value.starts_with(b"1") { "require" } else { "prefer" }),
            "ssl" if *value == b"true" => mode("require"),
            "ssl" => return Err(ConnectionSyntaxError::Unknown(name.to_owned())),
            _ => value,
        };
        let text = std::str::from_utf8(&value).ok();
        if value.contains(&0) || text.is_none() && keyword != "password" {
            return Err(ConnectionSyntaxError::Encoding(keyword));
        }
        // Names of hosts, users, databases and files appear in messages.
        let is_free =
            keyword == "options" || keyword.ends_with("application_name") || keyword.starts_with("oauth");
        if !is_free && !SECRETS.contains(&keyword) && text.is_some_and(has_password) {
            return Err(ConnectionSyntaxError::Joined(keyword));
        }
        self.0.insert(keyword, value);
        Ok(())
    }

    fn read_url(&mut self, url: &str) -> Result<(), ConnectionSyntaxError> {
        let (credentials, rest) = split_credentials(url);
        // The name of the database can have an @, but no host can follow it.
        if let Some((before, after)) = before_parameters(rest).rsplit_once('@')
            && (!before.contains('/') || before.contains('?') || after.contains(['/', ':']))
        {
            return Err(ConnectionSyntaxError::At);
        }
        let (user, password) = credentials.split_once(':').unwrap_or((credentials, ""));
        let (place, query) = rest.split_once('?').unwrap_or((rest, ""));
        let (hosts, name) = place.split_once('/').unwrap_or((place, ""));
        let hosts: Option<(Vec<_>, Vec<_>)> = hosts.split(',').map(split_port).collect();
        let (hosts, ports) = hosts.ok_or(ConnectionSyntaxError::Host)?;
        let (hosts, ports) = (hosts.join(","), ports.join(","));
        let parts =
            [("user", user), ("password", password), ("host", &hosts), ("port", &ports), ("dbname", name)];
        for (keyword, value) in parts.into_iter().filter(|(_, value)| !value.is_empty()) {
            self.set(keyword, decoded(value), false)?;
        }
        self.read_query(query)
    }

    fn read_query(&mut self, query: &str) -> Result<(), ConnectionSyntaxError> {
        let parameters = query.split_terminator('&').map(|parameter| parameter.split_once('='));
        let parameters: Vec<_> = parameters.collect::<Option<_>>().ok_or(ConnectionSyntaxError::Parameter)?;
        let mut previous = "";
        for (name, value) in &parameters {
            self.set(
                &percent_decode_str(name).decode_utf8_lossy(),
                decoded(value),
                SECRETS.contains(&previous),
            )?;
            previous = name;
        }
        // libpq takes the last of `host=a&host=b`. Released versions take both, and would lose their failover.
        let all = |keyword: &str| -> Vec<&str> {
            parameters.iter().filter(|(name, _)| *name == keyword).map(|(_, value)| *value).collect()
        };
        if all("host").len() > 1 || all("hostaddr").len() > 1 {
            for keyword in LISTS.into_iter().filter(|keyword| all(keyword).len() > 1) {
                self.set(keyword, decoded(&all(keyword).join(",")), false)?;
            }
        }
        Ok(())
    }
}

/// Returns whether a text has the form of a connection string. It can still have mistakes.
pub(super) fn has_form(text: &str) -> bool {
    match without_scheme(text) {
        Some(url) => !url.contains(|char: char| char.is_whitespace() || char.is_control()),
        None => is_list(text),
    }
}

/// Returns the part that says where the database is: hosts and name in a URL, otherwise the hosts or the service. It
/// is empty if a mistake could have put a secret there.
pub(super) fn place(text: &str) -> &str {
    let Some(url) = without_scheme(text) else {
        let pairs = ConnectionString::parse(text).and_then(|_| pairs(text)).unwrap_or_default();
        let value = |keyword: &str| pairs.iter().rfind(|(name, _)| *name == keyword).map(|(_, value)| *value);
        return ["host", "hostaddr", "service"].into_iter().find_map(value).unwrap_or_default();
    };
    // A password can contain / and ?, so it is cut off first.
    let place = before_parameters(url).rsplit('@').next().and_then(|rest| rest.split('?').next());
    place.filter(|place| ConnectionString::default().read_url(place).is_ok()).unwrap_or_default()
}

fn without_scheme(text: &str) -> Option<&str> {
    text.strip_prefix("postgresql://").or_else(|| text.strip_prefix("postgres://"))
}

fn is_list(text: &str) -> bool {
    text.split_once('=').is_some_and(|(first, _)| is_word(first.trim()))
}

fn is_word(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_alphabetic() || byte == b'_')
}

fn has_password(value: &str) -> bool {
    let value = Zeroizing::new(value.to_ascii_lowercase());
    value.contains("password=") || value.contains("://")
}

/// Returns the keyword for a name. Some have a second one, from old versions of libpq, from JDBC, or from tokio-postgres.
fn keyword(name: &str) -> Option<&'static str> {
    match name {
        "requiressl" | "ssl" => Some("sslmode"),
        "keepalives_retries" => Some("keepalives_count"),
        _ => CONNECTION_KEYWORDS.iter().map(|(keyword, _)| *keyword).find(|keyword| *keyword == name),
    }
}

/// Returns a URL up to its first parameter with a known keyword. An earlier `?` can belong to the password.
fn before_parameters(url: &str) -> &str {
    let is_parameter =
        |at: &usize| url[at + 1..].split_once('=').is_some_and(|(name, _)| keyword(name).is_some());
    url.match_indices(['?', '&']).map(|(at, _)| at).find(is_parameter).map_or(url, |at| &url[..at])
}

/// Splits `user:password` from the rest. libpq ends them at a `/`, but released versions accept one in the password.
fn split_credentials(url: &str) -> (&str, &str) {
    let is_credentials = |text: &str| !text.contains('/') || text.contains(':');
    match before_parameters(url).find('@') {
        Some(at) if is_credentials(&url[..at]) => (&url[..at], &url[at + 1..]),
        _ => ("", url),
    }
}

/// Splits `name:port` or `[address]:port`. Both parts can be empty.
fn split_port(host: &str) -> Option<(&str, &str)> {
    let (name, port) = match host.strip_prefix('[') {
        Some(rest) => match rest.split_once(']').filter(|(address, _)| !address.is_empty())? {
            (address, "") => (address, ""),
            (address, port) => (address, port.strip_prefix(':')?),
        },
        None => host.split_once(':').unwrap_or((host, "")),
    };
    percent_decode_str(port).all(|byte| byte.is_ascii_digit()).then_some((name, port))
}

fn decoded(text: &str) -> Zeroizing<Vec<u8>> {
    Zeroizing::new(percent_decode_str(text).collect())
}

/// Splits a list into keywords and values. The values have no quotation marks, but still their backslashes.
fn pairs(text: &str) -> Result<Vec<(&str, &str)>, ConnectionSyntaxError> {
    let (mut pairs, mut rest) = (Vec::new(), text.trim_ascii_start());
    while !rest.is_empty() {
        let (name, after) = rest.split_once('=').ok_or(ConnectionSyntaxError::Parameter)?;
        let after = after.trim_ascii_start();
        let (value, after) = match after.strip_prefix('\'') {
            Some(quoted) => {
                split_unescaped(quoted, |char| char == '\'').ok_or(ConnectionSyntaxError::Quote)?
            }
            None => split_unescaped(after, |char| char.is_ascii_whitespace()).unwrap_or((after, "")),
        };
        pairs.push((name.trim_ascii_end(), value));
        rest = after.trim_ascii_start();
    }
    Ok(pairs)
}

/// Splits a text at the first separator that does not follow a backslash.
pub fn split_unescaped(text: &str, is_separator: impl Fn(char) -> bool) -> Option<(&str, &str)> {
    let mut chars = text.char_indices();
    while let Some((at, char)) = chars.next() {
        if char == '\\' {
            chars.next();
        } else if is_separator(char) {
            return Some((&text[..at], &text[at + char.len_utf8()..]));
        }
    }
    None
}

/// Removes the backslash in front of each escaped character.
pub fn unescaped(text: &str) -> Zeroizing<Vec<u8>> {
    let (mut plain, mut bytes) = (Zeroizing::new(Vec::with_capacity(text.len())), text.bytes());
    while let Some(byte) = bytes.next() {
        plain.push(if byte == b'\\' { bytes.next().unwrap_or(byte) } else { byte });
    }
    plain
}

#[cfg(test)]
#[path = "connection_string_tests.rs"]
mod tests;
