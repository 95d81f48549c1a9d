//! Client of an LDAP directory: finds people and their groups, and verifies passwords.
//!
//! Invariants:
//! - "This person does not exist" is only the result of a complete search. Everything else is an error.
//! - An empty password is never sent for a person, because directories accept it as anonymous access (RFC 4513).
//! - Every request has a limit on its time and on the size of its reply.
//!
//! `iam` calls this module. It opens a connection for each sign-in, so there is no idle connection that could be broken.

mod ber;
mod connection;
#[cfg(feature = "testing")]
pub mod fuzzing;

use crate::auth::Secret;
use crate::base::Timestamp;
use crate::config::Dn;
use crate::config::LdapSettings;
use crate::config::LoginAttribute;
use crate::config::MatchKind;
use crate::config::SearchFilter;
use crate::s3::date;
use crate::tls;
use crate::tls::ClientFiles;
use crate::tls::Connector;

use connection::LdapConnection;
use connection::LdapEntry;
use connection::SearchScope;

/// Attributes that identify an entry for its whole life: in Active Directory, 389 Directory Server and OpenLDAP.
const ID_ATTRIBUTES: [&str; 3] = ["objectGUID", "nsUniqueId", "entryUUID"];

/// Attributes that [`is_disabled`] reads.
const STATE_ATTRIBUTES: [&str; 7] = [
    "userAccountControl",
    "accountExpires",
    "nsAccountLock",
    "pwdAccountLockedTime",
    "pwdEndTime",
    "krbPrincipalExpiration",
    "shadowExpire",
];

/// Attributes with the time of the last change of the password: in Active Directory, OpenLDAP, FreeIPA and 389 Directory Server.
const PASSWORD_ATTRIBUTES: [&str; 4] = ["pwdLastSet", "pwdChangedTime", "krbLastPwdChange", "pwdUpdateTime"];

/// Attribute of password policies. With `TRUE`, an administrator has set the password, and it only allows its own change.
const PASSWORD_RESET: &str = "pwdReset";

/// Attribute with the name for people (RFC 2798).
const DISPLAY_NAME: &str = "displayName";

/// Attribute of Active Directory with the security identifier of a person or group.
const SID: &str = "objectSid";

/// Attribute of Active Directory with the last number of the security identifier of a person's primary group.
const PRIMARY_GROUP: &str = "primaryGroupID";

/// List of attributes for a search that needs none.
const NO_ATTRIBUTES: [&str; 1] = ["1.1"];

/// Result code for a search whose base does not exist.
const NO_SUCH_ENTRY: usize = 32;

/// Result codes with which directories refuse a wrong password, or an account that is locked.
const REFUSED_PASSWORD: [usize; 6] = [19, NO_SUCH_ENTRY, 48, 49, 50, 53];

/// Reason why the directory gave no answer.
#[derive(Debug, Clone, thiserror::Error)]
pub enum LdapError {
    /// The connection cannot be used any more.
    #[error("{0}")]
    Connection(String),
    /// The directory has answered a request with an error.
    #[error("{request} failed with the result {code}{} {message}", meaning(*code))]
    Refused { request: String, code: usize, message: String },
    #[error("the name of the entry {0:?} cannot be read")]
    Name(String),
}

impl From<LdapError> for crate::s3::error::Error {
    /// The reason can name hosts and accounts, so only the log gets it.
    fn from(error: LdapError) -> Self {
        // Operators filter by the log target of release 0.2.0.
        tracing::warn!(target: "holdall::iam::external::directory", %error, "the directory gave no answer");
        let message = "The directory gave no answer. The log of the server has the reason.";
        Self::with(crate::s3::error_code::ErrorCode::ServiceUnavailable, message)
    }
}

impl From<std::io::Error> for LdapError {
    fn from(error: std::io::Error) -> Self {
        Self::Connection(error.to_string())
    }
}

/// Explains the result codes that wrong settings cause.
const fn meaning(code: usize) -> &'static str {
    match code {
        4 | 11 => " (too many entries)",
        8 | 13 => " (the directory demands TLS)",
        NO_SUCH_ENTRY => " (the entry does not exist, or ldap.bind_dn may not read it)",
        49 => " (wrong name or password)",
        _ => "",
    }
}

/// A person in the directory.
#[derive(Debug, Clone)]
pub struct DirectoryPerson {
    /// Text that stays the same when the entry is renamed or moved. It is the name of the entry if there is no such attribute.
    pub id: String,
    pub dn: Dn,
    /// The name of the entry as the directory writes it.
    raw_dn: String,
    /// The login name as the directory writes it.
    pub login: String,
    /// The name for people. It is empty if the entry has none.
    pub display_name: String,
    /// All login names of the entry.
    logins: Vec<String>,
    pub is_disabled: bool,
    must_change_password: bool,
    /// Text that changes with the password. It is empty if the directory has no such attribute.
    pub password_version: String,
    /// Security identifier of the primary group in Active Directory.
    primary_group: Option<Vec<u8>>,
}

impl DirectoryPerson {
    /// Makes another login name of the entry the one that counts. Returns `false` if the entry has no such name.
    pub fn choose_login(&mut self, login: &str) -> bool {
        let same = self.logins.iter().find(|other| other.to_lowercase() == login.to_lowercase());
        same.map(|same| self.login.clone_from(same)).is_some()
    }
}

/// The directory.
pub struct LdapDirectory {
    pub settings: LdapSettings,
    tls: Connector,
}

/// A connection on which the account for searches has signed in.
pub struct DirectorySession<'a> {
    settings: &'a LdapSettings,
    connection: LdapConnection,
    now: Timestamp,
}

impl LdapDirectory {
    /// Reads the certificate files. It does not contact the directory.
    pub fn new(settings: LdapSettings) -> Result<Self, tls::Error> {
        let tls = Connector::with_dates(&ClientFiles { ca: settings.ca.clone(), ..ClientFiles::default() })?;
        Ok(Self { settings, tls })
    }

    /// Connects to the first server that answers. `now` decides which accounts have expired.
    pub async fn open(&self, now: Timestamp) -> Result<DirectorySession<'_>, LdapError> {
        let mut reasons = Vec::new();
        for (host, port) in &self.settings.servers {
            let open = async {
                let connection = LdapConnection::open(host, *port, self.settings.tls, &self.tls).await?;
                let mut session = DirectorySession { settings: &self.settings, connection, now };
                session.bind_for_searches().await.map(|()| session)
            };
            match open.await {
                Ok(session) => return Ok(session),
                Err(error) => reasons.push(format!("{host}:{port}: {error}")),
            }
        }
        Err(LdapError::Connection(reasons.join("; ")))
    }
}

impl DirectorySession<'_> {
    async fn bind_for_searches(&mut self) -> Result<(), LdapError> {
        let account = self.settings.account.as_ref();
        let (name, password) =
            account.map_or(("", ""), |(name, password)| (name.as_str(), password.as_str()));
        self.connection.bind(name, password).await
    }

    /// Checks that all bases of the searches can be read.
    pub async fn check_bases(&mut self) -> Result<(), LdapError> {
        let searches = std::iter::once(&self.settings.users).chain(&self.settings.groups);
        for base in searches.flat_map(|search| &search.bases) {
            let place = (&*base.to_string(), SearchScope::Entry);
            self.connection.search(place, &SearchFilter::everything(), &NO_ATTRIBUTES).await?;
        }
        Ok(())
    }

    /// Returns the person with this login name. A name that several entries have belongs to none of them.
    pub async fn person(&mut self, login: &str) -> Result<Option<DirectoryPerson>, LdapError> {
        let users = &self.settings.users;
        let (filter, logins) = (users.filter.filled(login, ""), users.filter.login_attributes());
        let mut entries: Vec<LdapEntry> = Vec::new();
        for base in &users.bases {
            let place = (&*base.to_string(), SearchScope::Subtree);
            entries.extend(self.connection.search(place, &filter, &attributes(&logins)).await?);
        }
        // One base can lie within another.
        entries.dedup_by(|one, other| one.dn == other.dn);
        match &entries[..] {
            [] => Ok(None),
            [entry] => {
                let mut all = logins_of(entry, &logins);
                all.extend(all.is_empty().then(|| login.to_lowercase()));
                // Directories also ignore other differences than case, such as repeated spaces. Then the first name counts.
                let mut person = person(entry, all, self.now)?;
                person.choose_login(login);
                Ok(Some(person))
            }
            [one, other, ..] => {
                let (one, other) = (&one.dn, &other.dn);
                tracing::warn!(
                    one,
                    other,
                    "two entries have the same login name, so neither can sign in with it"
                );
                Ok(None)
            }
        }
    }

    /// Returns the person with this entry, if the search for people can find it.
    pub async fn person_at(&mut self, dn: &Dn) -> Result<Option<DirectoryPerson>, LdapError> {
        let users = &self.settings.users;
        let logins = users.filter.login_attributes();
        let entry =
            self.entry_at(dn, &users.bases, &users.filter.for_any_login(), &attributes(&logins)).await?;
        let Some(entry) = entry else { return Ok(None) };
        let logins = logins_of(&entry, &logins);
        (!logins.is_empty()).then(|| person(&entry, logins, self.now)).transpose()
    }

    /// Returns the name of a group as the directory writes it, if the entry is within the bases of groups.
    pub async fn group_at(&mut self, dn: &Dn) -> Result<Option<Dn>, LdapError> {
        let Some(groups) = &self.settings.groups else { return Ok(None) };
        let entry = self.entry_at(dn, &groups.bases, &SearchFilter::everything(), &NO_ATTRIBUTES).await?;
        entry.as_ref().map(dn_of).transpose()
    }

    async fn entry_at(
        &mut self,
        dn: &Dn,
        bases: &[Dn],
        filter: &SearchFilter,
        attributes: &[&str],
    ) -> Result<Option<LdapEntry>, LdapError> {
        if !bases.iter().any(|base| dn.is_within(base)) {
            return Ok(None);
        }
        match self.connection.search((&dn.to_string(), SearchScope::Entry), filter, attributes).await {
            Err(LdapError::Refused { code: NO_SUCH_ENTRY, .. }) => Ok(None),
            found => Ok(found?.pop()),
        }
    }

    /// Returns the groups of a person, sorted.
    pub async fn groups(&mut self, person: &DirectoryPerson) -> Result<Vec<Dn>, LdapError> {
        let Some(search) = &self.settings.groups else { return Ok(Vec::new()) };
        self.groups_with(&search.bases, &search.filter.filled(&person.login, &person.raw_dn)).await
    }

    /// Returns the primary group of a person in Active Directory, and the groups that it is in. No group lists such members.
    pub async fn primary_groups(&mut self, person: &DirectoryPerson) -> Result<Vec<Dn>, LdapError> {
        let (Some(search), Some(sid)) = (&self.settings.groups, &person.primary_group) else {
            return Ok(Vec::new());
        };
        let filter = SearchFilter::Compare(SID.to_owned(), MatchKind::Equal, sid.clone());
        let Some(primary) = self.groups_with(&search.bases, &filter).await?.pop() else {
            return Ok(Vec::new());
        };
        let filter = search.filter.filled(&person.login, &primary.to_string());
        let mut groups = self.groups_with(&search.bases, &filter).await?;
        groups.push(primary);
        Ok(groups)
    }

    async fn groups_with(&mut self, bases: &[Dn], filter: &SearchFilter) -> Result<Vec<Dn>, LdapError> {
        let mut groups = Vec::new();
        for base in bases {
            let place = (&*base.to_string(), SearchScope::Subtree);
            for entry in self.connection.search(place, filter, &NO_ATTRIBUTES).await? {
                groups.push(dn_of(&entry)?);
            }
        }
        groups.sort_by_cached_key(Dn::key);
        groups.dedup();
        Ok(groups)
    }

    /// Returns whether this is the password of a person who may sign in. It takes the same number of requests for a
    /// person who does not exist.
    pub async fn verify(
        &mut self,
        person: Option<&DirectoryPerson>,
        password: &Secret,
    ) -> Result<bool, LdapError> {
        // Some directories end a password at its first NUL.
        let is_usable = !password.expose().is_empty() && !password.expose().contains('\0');
        let Some(person) =
            person.filter(|person| is_usable && !person.is_disabled && !person.must_change_password)
        else {
            return self.bind_for_searches().await.map(|()| false);
        };
        match self.connection.bind(&person.raw_dn, password.expose()).await {
            Ok(()) => self.bind_for_searches().await.map(|()| true),
            Err(LdapError::Refused { code, .. }) if REFUSED_PASSWORD.contains(&code) => Ok(false),
            Err(error) => Err(error),
        }
    }

    /// Ends the connection.
    pub async fn close(self) {
        self.connection.close().await;
    }
}

/// Returns the attributes that a search for people asks for.
fn attributes(logins: &[LoginAttribute]) -> Vec<&str> {
    let names = logins.iter().map(|login| login.name.as_str());
    names
        .chain(ID_ATTRIBUTES)
        .chain(STATE_ATTRIBUTES)
        .chain(PASSWORD_ATTRIBUTES)
        .chain([SID, PRIMARY_GROUP, DISPLAY_NAME, PASSWORD_RESET])
        .collect()
}

/// Returns the login names of an entry.
fn logins_of(entry: &LdapEntry, attributes: &[LoginAttribute]) -> Vec<String> {
    let mut logins = Vec::new();
    for attribute in attributes {
        let texts = entry.values(&attribute.name).iter().filter_map(|value| std::str::from_utf8(value).ok());
        logins.extend(texts.filter_map(|text| attribute.login_in(text)).map(str::to_owned));
    }
    logins
}

fn dn_of(entry: &LdapEntry) -> Result<Dn, LdapError> {
    Dn::parse(&entry.dn).ok_or_else(|| LdapError::Name(entry.dn.clone()))
}

fn person(entry: &LdapEntry, logins: Vec<String>, now: Timestamp) -> Result<DirectoryPerson, LdapError> {
    let dn = dn_of(entry)?;
    let id = ID_ATTRIBUTES.iter().find_map(|name| entry.values(name).first());
    let id = id.map_or_else(|| dn.key(), hex::encode);
    let login = logins.first().cloned().unwrap_or_default();
    Ok(DirectoryPerson {
        id,
        dn,
        raw_dn: entry.dn.clone(),
        display_name: entry.text(DISPLAY_NAME).unwrap_or_default().to_owned(),
        login,
        logins,
        is_disabled: is_disabled(entry, now),
        must_change_password: entry
            .text(PASSWORD_RESET)
            .is_some_and(|text| text.eq_ignore_ascii_case("true")),
        primary_group: primary_group(entry),
        password_version: PASSWORD_ATTRIBUTES
            .iter()
            .find_map(|name| entry.text(name))
            .unwrap_or_default()
            .to_owned(),
    })
}

/// Returns the security identifier of a person's primary group. It differs from that of the person in its last four bytes.
fn primary_group(entry: &LdapEntry) -> Option<Vec<u8>> {
    let (domain, _) = entry.values(SID).first()?.split_last_chunk::<4>()?;
    Some([domain, &entry.text(PRIMARY_GROUP)?.parse::<u32>().ok()?.to_le_bytes()].concat())
}

/// Returns whether an administrator has disabled an account, or it has expired. A lock after wrong passwords does not
/// count, because strangers can cause it.
fn is_disabled(entry: &LdapEntry, now: Timestamp) -> bool {
    /// Flag ACCOUNTDISABLE of Active Directory.
    const DISABLED: u64 = 2;
    /// Active Directory counts steps of 100 ns from 1601. Zero means never.
    const SECONDS_BEFORE_1970: u64 = 11_644_473_600;
    let number = |name| entry.text(name)?.parse::<u64>().ok();
    let has_passed = |name| entry.text(name).and_then(generalized_time).is_some_and(|expiry| expiry <= now);
    number("userAccountControl").is_some_and(|flags| flags & DISABLED != 0)
        || number("accountExpires")
            .is_some_and(|end| end != 0 && end / 10_000_000 <= now.as_secs() + SECONDS_BEFORE_1970)
        || entry.text("nsAccountLock").is_some_and(|text| text.eq_ignore_ascii_case("true"))
        || entry.text("pwdAccountLockedTime") == Some("000001010000Z")
        || has_passed("pwdEndTime")
        || has_passed("krbPrincipalExpiration")
        // It counts days from 1970. Zero is ambiguous, and tools write it for "never".
        || number("shadowExpire").is_some_and(|day| day != 0 && day <= now.as_secs() / (24 * 60 * 60))
}

/// Reads a date of LDAP (RFC 4517, 3.3.13). Minutes and seconds are optional, and a fraction is ignored.
fn generalized_time(text: &str) -> Option<Timestamp> {
    let (local, zone) = text.split_at(text.find(['Z', '+', '-'])?);
    let digits = format!("{:0<14}", local.split(['.', ',']).next()?);
    let [year, month, day, hour, minute, second] =
        [0..4, 4..6, 6..8, 8..10, 10..12, 12..14].map(|at| digits.get(at));
    let zone =
        if zone == "Z" { zone.to_owned() } else { format!("{}:{:0<2}", zone.get(..3)?, zone.get(3..)?) };
    date::parse_iso(&format!("{}-{}-{}T{}:{}:{}{zone}", year?, month?, day?, hour?, minute?, second?))
}

#[cfg(test)]
mod tests;
