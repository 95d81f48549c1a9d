//! Settings of the sign-in with an LDAP directory, and the syntax of its names and filters.
//!
//! They are not a part of [`Config`](super::Config): [`read`] collects them from the loaded texts. `client::ldap` uses
//! them to ask the directory.

mod dn;
mod filter;

use std::path::PathBuf;
use std::time::Duration;

use zeroize::Zeroizing;

use super::Loaded;
use super::Setting;
use super::given::Given;
use super::setting::PLAIN;

pub use dn::Dn;
pub(crate) use filter::LoginAttribute;
pub(crate) use filter::MatchKind;
pub(crate) use filter::SearchFilter;

/// Default time between two checks of all known people. Each check takes two searches for each person.
const CHECK_INTERVAL: Duration = Duration::from_secs(5 * 60);

const BASES: &str = "distinguished names, separated by semicolons";

/// The settings.
pub(super) const LDAP: [Setting; 10] = [
    Setting {
        key: "ldap.address",
        variable: "HOLDALL_LDAP_ADDRESS",
        meaning: "LDAP servers whose users can sign in; the first that responds is used",
        allowed: "hosts, each with an optional port",
        many: true,
        apply: |_, given| addresses(given).map(drop),
        ..PLAIN
    },
    Setting {
        key: "ldap.tls",
        variable: "HOLDALL_LDAP_TLS",
        meaning: "Encryption of the connections to the directory",
        default: "ldaps",
        allowed: "ldaps, starttls or off",
        apply: |_, given| tls(given).map(drop),
        ..PLAIN
    },
    Setting {
        key: "ldap.ca",
        variable: "HOLDALL_LDAP_CA",
        meaning: "PEM file with the CA of the directory or with its own certificate, instead of the system's CAs and outgoing.ca",
        allowed: "the path of a file",
        is_path: true,
        apply: |_, given| given.text().map(drop),
        ..PLAIN
    },
    Setting {
        key: "ldap.bind_dn",
        variable: "HOLDALL_LDAP_BIND_DN",
        meaning: "Account with which the server searches for users and groups",
        default: "anonymous",
        allowed: "a distinguished name, or NAME@DOMAIN for Active Directory",
        apply: |_, given| given.text().map(drop),
        ..PLAIN
    },
    Setting {
        key: "ldap.bind_password",
        variable: "HOLDALL_LDAP_BIND_PASSWORD",
        meaning: "Password of ldap.bind_dn",
        allowed: "any text",
        is_secret: true,
        apply: |_, given| given.text().map(drop),
        ..PLAIN
    },
    Setting {
        key: "ldap.user_base",
        variable: "HOLDALL_LDAP_USER_BASE",
        meaning: "Search bases for users",
        allowed: BASES,
        apply: |_, given| bases(given).map(drop),
        ..PLAIN
    },
    Setting {
        key: "ldap.user_filter",
        variable: "HOLDALL_LDAP_USER_FILTER",
        meaning: "Filter that finds a user",
        allowed: "an LDAP filter with %s for the login name, such as (uid=%s)",
        apply: |_, given| filter(given, &["%s"]).map(drop),
        ..PLAIN
    },
    Setting {
        key: "ldap.group_base",
        variable: "HOLDALL_LDAP_GROUP_BASE",
        meaning: "Search bases for groups",
        allowed: BASES,
        apply: |_, given| bases(given).map(drop),
        ..PLAIN
    },
    Setting {
        key: "ldap.group_filter",
        variable: "HOLDALL_LDAP_GROUP_FILTER",
        meaning: "Filter that finds the groups of a user",
        allowed: "an LDAP filter with %d for the person's distinguished name or %s for the login name, such as (member=%d)",
        apply: |_, given| filter(given, &["%s", "%d"]).map(drop),
        ..PLAIN
    },
    Setting {
        key: "ldap.check_interval",
        variable: "HOLDALL_LDAP_CHECK_INTERVAL",
        meaning: "Interval at which all known users are checked against the directory",
        default: "5m",
        allowed: "a duration from 1s to 24h",
        apply: |_, given| interval(given).map(drop),
        ..PLAIN
    },
];

/// Encryption of the connections to the directory.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LdapTls {
    /// The connection begins with the handshake.
    Direct,
    /// The client asks for the handshake with its first request.
    StartTls,
    Off,
}

/// A search below several entries.
#[derive(Clone, PartialEq, Eq)]
pub struct LdapSearch {
    pub(crate) bases: Vec<Dn>,
    pub filter: SearchFilter,
}

/// Settings of the directory.
#[derive(Clone, PartialEq, Eq)]
pub struct LdapSettings {
    /// Hosts and ports.
    pub servers: Vec<(String, u16)>,
    pub tls: LdapTls,
    pub ca: Option<PathBuf>,
    /// Name and password for searches; `None` for anonymous searches.
    pub account: Option<(String, Zeroizing<String>)>,
    pub users: LdapSearch,
    pub groups: Option<LdapSearch>,
    pub check_interval: Duration,
}

/// Returns the settings; `None` if none of them is set. The error names a setting that is missing.
pub(super) fn read(loaded: &Loaded) -> Result<Option<LdapSettings>, &'static str> {
    if LDAP.iter().all(|setting| loaded.origin(setting.key).is_none()) {
        return Ok(None);
    }
    let search = |base: &'static str, pattern: &'static str| {
        let bases = loaded.given(base).as_ref().and_then(bases).ok_or(base)?;
        let filter = loaded.text(pattern).and_then(SearchFilter::parse).ok_or(pattern)?;
        Ok::<_, &'static str>(LdapSearch { bases, filter })
    };
    let tls = loaded.given("ldap.tls").as_ref().and_then(tls).unwrap_or(LdapTls::Direct);
    let default_port = if tls == LdapTls::Direct { 636 } else { 389 };
    let servers = loaded.given("ldap.address").as_ref().and_then(addresses).ok_or("ldap.address")?;
    let account = match (loaded.text("ldap.bind_dn"), loaded.text("ldap.bind_password")) {
        (None, None) => None,
        (Some(name), Some(password)) => Some((name.to_owned(), Zeroizing::new(password.to_owned()))),
        (Some(_), None) => return Err("ldap.bind_password"),
        (None, Some(_)) => return Err("ldap.bind_dn"),
    };
    let has_groups = loaded.origin("ldap.group_base").or(loaded.origin("ldap.group_filter")).is_some();
    Ok(Some(LdapSettings {
        servers: servers.into_iter().map(|(host, port)| (host, port.unwrap_or(default_port))).collect(),
        tls,
        ca: loaded.text("ldap.ca").map(PathBuf::from),
        account,
        users: search("ldap.user_base", "ldap.user_filter")?,
        groups: has_groups.then(|| search("ldap.group_base", "ldap.group_filter")).transpose()?,
        check_interval: loaded
            .given("ldap.check_interval")
            .as_ref()
            .and_then(interval)
            .unwrap_or(CHECK_INTERVAL),
    }))
}

fn addresses(given: &Given) -> Option<Vec<(String, Option<u16>)>> {
    let address = |text: &String| {
        let (host, port) = match text.rsplit_once(':').filter(|_| !text.ends_with(']')) {
            Some((host, port)) => (host, Some(port.parse().ok()?)),
            None => (text.as_str(), None),
        };
        let is_name = host.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-._".contains(&byte));
        let in_brackets = host.strip_prefix('[').and_then(|host| host.strip_suffix(']'));
        match in_brackets.filter(|host| host.parse::<std::net::Ipv6Addr>().is_ok()) {
            Some(host) => Some((host.to_owned(), port)),
            None => (is_name && !host.is_empty()).then(|| (host.to_owned(), port)),
        }
    };
    given.list().iter().map(address).collect::<Option<Vec<_>>>().filter(|all| !all.is_empty())
}

fn tls(given: &Given) -> Option<LdapTls> {
    given.choice(&[("ldaps", LdapTls::Direct), ("starttls", LdapTls::StartTls), ("off", LdapTls::Off)])
}

fn bases(given: &Given) -> Option<Vec<Dn>> {
    let names = dn::split(given.text()?, ';').into_iter().filter(|name| !name.trim().is_empty());
    names.map(Dn::parse).collect::<Option<Vec<_>>>().filter(|all| !all.is_empty())
}

/// Parses a filter that must have one of these placeholders. Without one, it would find the same entries for all people.
fn filter(given: &Given, placeholders: &[&str]) -> Option<SearchFilter> {
    let text =
        given.text().filter(|text| placeholders.iter().any(|placeholder| text.contains(placeholder)))?;
    SearchFilter::parse(text)
}

fn interval(given: &Given) -> Option<Duration> {
    given.duration(1..=24 * 60 * 60)
}
