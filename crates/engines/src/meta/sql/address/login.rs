//! The login: user, database, password, accepted methods, and the settings of the session.

use std::io;
use std::path::Path;
use std::path::PathBuf;

use tokio_postgres::Config;
use tokio_postgres::config::ChannelBinding;
use tokio_postgres::config::SslMode;
use tokio_postgres::config::SslNegotiation;
use zeroize::Zeroizing;

use super::DatabaseSession;
use super::error::ConnectFailure;
use super::hosts::DatabaseHost;
use super::keywords::ConnectionKeywords;
use super::keywords::KeywordError;
use super::stream::DatabaseSocket;
use super::stream::DatabaseStream;
use super::stream::NoHandshake;
use crate::config::connection_string::split_unescaped;
use crate::config::connection_string::unescaped;
use crate::sys::account;
use crate::sys::disk::read_private_file;

/// Methods in `require_auth`.
const METHODS: [&str; 7] = ["none", "password", "md5", "scram-sha-256", "gss", "sspi", "oauth"];

/// Credentials and settings of all sessions.
pub(super) struct DatabaseLogin {
    user: String,
    pub(super) database: String,
    password: Option<Zeroizing<Vec<u8>>>,
    password_file: Option<PathBuf>,
    /// Methods that the database may ask for.
    methods: Vec<&'static str>,
    /// All that the library needs, except for the password.
    pub(super) config: Config,
}

/// Decides whether the client answers the first request of the database. A refusal comes before any use of the password.
pub(super) struct LoginRule {
    methods: Vec<&'static str>,
    /// Reason why there is no password; `None` if there is one.
    no_password: Option<String>,
}

impl LoginRule {
    /// Checks the code of an authentication request.
    pub(super) fn check(&self, code: u32) -> Result<(), ConnectFailure> {
        let refusal = |reason: String| Err(ConnectFailure::Login(reason));
        let method = match code {
            0 => "none",
            3 => "password",
            5 => "md5",
            10 => "scram-sha-256",
            _ => return refusal("the database asks for GSSAPI or SSPI, which are not supported".to_owned()),
        };
        match &self.no_password {
            _ if !self.methods.contains(&method) => refusal(format!(
                "the database uses the authentication method {method}, which require_auth excludes"
            )),
            Some(why) if code != 0 => refusal(format!("the database asks for a password, but {why}")),
            _ => Ok(()),
        }
    }
}

impl DatabaseLogin {
    pub(super) fn take(keywords: &mut ConnectionKeywords) -> Result<Self, KeywordError> {
        let user = keywords.text("user")?.or_else(account::own_name);
        let user =
            user.ok_or_else(|| keywords.error("user", "must be set, because this process has no user name"))?;
        let database = keywords.text("dbname")?.unwrap_or_else(|| user.clone());
        let names = (keywords.text("application_name")?, keywords.text("fallback_application_name")?);
        let bindings = [
            ("disable", ChannelBinding::Disable),
            ("prefer", ChannelBinding::Prefer),
            ("require", ChannelBinding::Require),
        ];
        let mut config = Config::new();
        config
            .user(&user)
            .dbname(&database)
            .application_name(names.0.or(names.1).as_deref().unwrap_or("holdall"));
        config.channel_binding(
            keywords.choice("channel_binding", &bindings)?.unwrap_or(ChannelBinding::Prefer),
        );
        // The library gets an established connection, through `NoHandshake`.
        config.ssl_mode(SslMode::Require).ssl_negotiation(SslNegotiation::Direct);
        if let Some(options) = take_options(keywords)? {
            config.options(options);
        }
        take_protocol(keywords)?;
        let default_file = keywords.home.as_ref().map(|home| home.join(".pgpass"));
        let password_file = keywords.path("passfile").or(default_file);
        Ok(Self {
            user,
            database,
            password: keywords.bytes("password"),
            password_file,
            methods: take_methods(keywords)?,
            config,
        })
    }

    /// Starts a session on a connection.
    pub(super) async fn log_in(
        &self,
        socket: DatabaseSocket,
        host: &DatabaseHost,
    ) -> Result<DatabaseSession, ConnectFailure> {
        let mut config = self.config.clone();
        let password = self.password(host);
        if let Ok(password) = &password {
            config.password(password);
        }
        let no_password = password.err();
        let stream = DatabaseStream::new(socket, LoginRule { methods: self.methods.clone(), no_password });
        Ok(config.connect_raw(stream, NoHandshake).await?)
    }

    /// Returns the password for a host, or the reason why there is none.
    fn password(&self, host: &DatabaseHost) -> Result<Zeroizing<Vec<u8>>, String> {
        let missing = "there is none in the connection string, in PGPASSWORD or in";
        let path = match (&self.password, &self.password_file) {
            (Some(password), _) => return Ok(password.clone()),
            (None, Some(path)) => path,
            (None, None) => return Err(format!("{missing} a password file")),
        };
        let text = read_passwords(path).map_err(|error| {
            format!("the password file {} cannot be used: {error}; it needs the mode 0600", path.display())
        })?;
        let wanted = [&host.name_for_passwords(), &host.port.to_string(), &self.database, &self.user];
        let found =
            text.lines().filter(|line| !line.starts_with('#')).find_map(|line| password_in(line, wanted));
        found.filter(|password| !password.is_empty()).ok_or_else(|| format!("{missing} {}", path.display()))
    }
}

/// Reads a password file. Anything but a regular file counts as empty: a pipe would block, and `/dev/null` is a way to
/// name no file.
fn read_passwords(path: &Path) -> io::Result<Zeroizing<String>> {
    let text = if path.is_file() { read_private_file(path)? } else { None };
    Ok(Zeroizing::new(text.unwrap_or_default()))
}

/// Returns the password in a line `host:port:database:user:password`, if the other fields are those wanted or `*`.
fn password_in(line: &str, wanted: [&String; 4]) -> Option<Zeroizing<Vec<u8>>> {
    let is_colon = |char: char| char == ':';
    let mut rest = line;
    for wanted in wanted {
        // libpq also accepts an IPv6 address without backslashes.
        let literal = rest.strip_prefix(wanted.as_str()).and_then(|rest| rest.strip_prefix(':'));
        let field = split_unescaped(rest, is_colon)
            .filter(|(field, _)| *field == "*" || *unescaped(field) == wanted.as_bytes());
        rest = field.map(|(_, rest)| rest).or(literal)?;
    }
    Some(unescaped(split_unescaped(rest, is_colon).map_or(rest, |(password, _)| password)))
}

/// Takes the options of the session, with those of `PGTZ` and similar variables.
fn take_options(keywords: &mut ConnectionKeywords) -> Result<Option<String>, KeywordError> {
    let mut options: Vec<_> = keywords.text("options")?.into_iter().collect();
    for (setting, value) in &keywords.session {
        options.push(format!("-c {setting}={}", value.replace('\\', "\\\\").replace(' ', "\\ ")));
    }
    Ok((!options.is_empty()).then(|| options.join(" ")))
}

/// Takes the keywords that must agree with the protocol that the library speaks.
fn take_protocol(keywords: &mut ConnectionKeywords) -> Result<(), KeywordError> {
    keywords.accept("min_protocol_version", &["3.0"], "; later protocols are not supported")?;
    keywords.accept("max_protocol_version", &["3.0", "3.2", "latest"], "")?;
    keywords.accept("replication", &["0", "false", "no", "off"], "; a server needs an ordinary session")?;
    let encoding =
        keywords.text("client_encoding")?.map(|name| name.to_ascii_lowercase().replace(['-', '_'], ""));
    if encoding.is_some_and(|name| !["utf8", "unicode", "auto"].contains(&name.as_str())) {
        return Err(keywords.error("client_encoding", "must be UTF8 or auto"));
    }
    // These only matter if the database asks for GSSAPI, which `LoginRule` refuses.
    for keyword in ["krbsrvname", "gsslib", "gssdelegation"] {
        keywords.bytes(keyword);
    }
    Ok(())
}

/// Takes `require_auth`: a list of the accepted methods, or of the excluded ones with `!` in front of each.
fn take_methods(keywords: &mut ConnectionKeywords) -> Result<Vec<&'static str>, KeywordError> {
    let Some(text) = keywords.text("require_auth")? else { return Ok(METHODS.to_vec()) };
    let (excludes, mut listed) = (text.starts_with('!'), Vec::new());
    for entry in text.split(',') {
        match if excludes { entry.strip_prefix('!') } else { Some(entry) } {
            Some(method) if METHODS.contains(&method) && !listed.contains(&method) => listed.push(method),
            _ => {
                let problem =
                    format!("must list some of {} once, all or none with ! in front", METHODS.join(", "));
                return Err(keywords.error("require_auth", &problem));
            }
        }
    }
    Ok(METHODS.into_iter().filter(|method| listed.contains(method) != excludes).collect())
}
