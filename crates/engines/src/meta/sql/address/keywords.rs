//! Values of the keywords: from the connection string, else from the service file, else from the variables.
//!
//! Each value is taken once. One that nothing has taken is an error, so no keyword is ignored by accident.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::io;
use std::ops::RangeInclusive;
use std::os::unix::ffi::OsStringExt as _;
use std::path::Path;
use std::path::PathBuf;

use zeroize::Zeroizing;

use crate::config::connection_string::CONNECTION_KEYWORDS;
use crate::config::connection_string::ConnectionString;
use crate::config::connection_string::ConnectionSyntaxError;
use crate::sys::disk::read_text_file;

/// Folders with the service file of the system, in the packages of Debian, of PostgreSQL for Red Hat, and of others.
const SYSTEM_FOLDERS: [&str; 3] = ["/etc/postgresql-common", "/etc/sysconfig/pgsql", "/etc"];

/// Variables without a keyword, each with the setting of the session that it stands for.
const SESSION_VARIABLES: [(&str, &str); 3] =
    [("PGDATESTYLE", "datestyle"), ("PGTZ", "timezone"), ("PGGEQO", "geqo")];

/// Reason why a connection string cannot be followed.
#[derive(Debug, thiserror::Error)]
pub(super) enum KeywordError {
    #[error(transparent)]
    Syntax(#[from] ConnectionSyntaxError),
    /// The value of a keyword is wrong, or not supported. `keyword` also says where the value is from.
    #[error("{keyword} {problem}")]
    Value { keyword: String, problem: String },
    #[error("the service file {} {problem}", path.display())]
    ServiceFile { path: PathBuf, problem: String },
}

/// The values that have not been taken yet.
pub(super) struct ConnectionKeywords {
    values: BTreeMap<&'static str, Zeroizing<Vec<u8>>>,
    /// Variable or file of each value that is not from the string.
    origins: BTreeMap<&'static str, String>,
    /// Settings of the session from variables.
    pub(super) session: Vec<(&'static str, String)>,
    /// Home directory of the user.
    pub(super) home: Option<PathBuf>,
}

impl ConnectionKeywords {
    /// Reads all sources. An empty variable counts as not set.
    pub(super) fn merge(
        text: &str,
        variable: &dyn Fn(&str) -> Option<OsString>,
    ) -> Result<Self, KeywordError> {
        let variable = |name: &str| variable(name).filter(|value| !value.is_empty());
        let session = |(name, setting): (&str, &'static str)| {
            let value = variable(name)?.to_string_lossy().into_owned();
            (!value.eq_ignore_ascii_case("default")).then_some((setting, value))
        };
        let mut keywords = Self {
            values: ConnectionString::parse(text)?.0,
            origins: BTreeMap::new(),
            session: SESSION_VARIABLES.into_iter().filter_map(session).collect(),
            home: variable("HOME").map(PathBuf::from).or_else(std::env::home_dir),
        };
        if let Some(service) = variable("PGSERVICE") {
            keywords.complete("service", service.into_vec(), "PGSERVICE");
        }
        if let Some(service) = keywords.text("service")? {
            keywords.read_service(&service, variable("PGSERVICEFILE"), variable("PGSYSCONFDIR"))?;
        }
        for (keyword, name) in CONNECTION_KEYWORDS.into_iter().filter(|(keyword, _)| *keyword != "service") {
            if let Some((name, value)) = name.and_then(|name| Some((name, variable(name)?))) {
                keywords.complete(keyword, value.into_vec(), name);
            }
        }
        if variable("PGREQUIRESSL").is_some_and(|value| value.into_vec().starts_with(b"1")) {
            keywords.complete("sslmode", b"require".to_vec(), "PGREQUIRESSL");
        }
        Ok(keywords)
    }

    /// Sets a value, unless the keyword has one.
    fn complete(&mut self, keyword: &'static str, value: Vec<u8>, origin: &str) {
        let value = Zeroizing::new(value);
        self.values.entry(keyword).or_insert_with(|| {
            self.origins.insert(keyword, origin.to_owned());
            value
        });
    }

    /// Reads a service from the file of the user, or else from that of the system.
    fn read_service(
        &mut self,
        service: &str,
        file: Option<OsString>,
        folder: Option<OsString>,
    ) -> Result<(), KeywordError> {
        let named = file.map(PathBuf::from);
        let own = named.clone().or_else(|| Some(self.home.as_ref()?.join(".pg_service.conf")));
        let folders =
            folder.map_or_else(|| SYSTEM_FOLDERS.map(PathBuf::from).to_vec(), |folder| vec![folder.into()]);
        let paths: Vec<_> =
            own.into_iter().chain(folders.iter().map(|folder| folder.join("pg_service.conf"))).collect();
        for path in paths.iter().filter(|path| named.as_ref() == Some(*path) || exists(path)) {
            let wrong = |problem: String| KeywordError::ServiceFile { path: path.clone(), problem };
            let text = read_text_file(path).map(Zeroizing::new);
            let text = text.map_err(|error: io::Error| wrong(format!("cannot be read: {error}")))?;
            if self.read_section(&text, service, path).map_err(wrong)? {
                return Ok(());
            }
        }
        let paths: Vec<_> = paths.iter().map(|path| path.display().to_string()).collect();
        Err(self.error("service", &format!("names [{service}], which is in none of {}", paths.join(", "))))
    }

    /// Takes over the values in the section of a service. Returns `false` if there is no such section.
    fn read_section(&mut self, text: &str, service: &str, path: &Path) -> Result<bool, String> {
        let (title, mut lines) = (format!("[{service}]"), (1..).zip(text.lines().map(str::trim)));
        if !lines.any(|(_, line): (usize, &str)| line.starts_with(&title)) {
            return Ok(false);
        }
        let lines = lines.take_while(|(_, line)| !line.starts_with('['));
        for (number, line) in lines.filter(|(_, line)| !line.is_empty() && !line.starts_with('#')) {
            let pair =
                line.split_once('=').filter(|(name, _)| *name != "service").and_then(|(name, value)| {
                    CONNECTION_KEYWORDS
                        .iter()
                        .find(|(keyword, _)| *keyword == name)
                        .map(|(keyword, _)| (*keyword, value))
                });
            let (keyword, value) = pair.ok_or_else(|| {
                format!("has no KEYWORD=VALUE in line {number}; spaces around =, nested services and LDAP are not supported")
            })?;
            self.complete(keyword, value.as_bytes().to_vec(), &path.display().to_string());
        }
        Ok(true)
    }

    /// Returns an error that names a keyword, and the origin of its value.
    pub(super) fn error(&self, keyword: &str, problem: &str) -> KeywordError {
        let keyword = match self.origins.get(keyword) {
            Some(origin) => format!("{keyword} (from {origin})"),
            None => keyword.to_owned(),
        };
        KeywordError::Value { keyword, problem: problem.to_owned() }
    }

    /// Takes a value; `None` if it is missing or empty.
    pub(super) fn bytes(&mut self, keyword: &str) -> Option<Zeroizing<Vec<u8>>> {
        self.values.remove(keyword).filter(|value| !value.is_empty())
    }

    /// Takes a text that is no secret.
    pub(super) fn text(&mut self, keyword: &str) -> Result<Option<String>, KeywordError> {
        let text = self.bytes(keyword).map(|bytes| String::from_utf8(bytes.to_vec())).transpose();
        text.map_err(|_| self.error(keyword, "is not text in UTF-8"))
    }

    /// Takes a path.
    pub(super) fn path(&mut self, keyword: &str) -> Option<PathBuf> {
        self.bytes(keyword).map(|bytes| OsString::from_vec(bytes.to_vec()).into())
    }

    /// Takes one of some words. An empty value is wrong, because it must not weaken a demand in a variable.
    pub(super) fn choice<T: Copy>(
        &mut self,
        keyword: &str,
        choices: &[(&str, T)],
    ) -> Result<Option<T>, KeywordError> {
        let Some(value) = self.values.remove(keyword) else { return Ok(None) };
        match choices.iter().find(|(word, _)| word.as_bytes() == *value) {
            Some((_, choice)) => Ok(Some(*choice)),
            None => {
                let words: Vec<_> = choices.iter().map(|(word, _)| *word).collect();
                Err(self.error(keyword, &format!("must be one of: {}", words.join(", "))))
            }
        }
    }

    /// Takes one of some words that all mean the same for this client. `why` explains the refusal of other words.
    pub(super) fn accept(&mut self, keyword: &str, words: &[&str], why: &str) -> Result<(), KeywordError> {
        match self.values.remove(keyword) {
            Some(value) if !words.iter().any(|word| word.as_bytes() == *value) => {
                Err(self.error(keyword, &format!("must be one of: {}{why}", words.join(", "))))
            }
            _ => Ok(()),
        }
    }

    /// Takes a whole number. A negative one counts as 0.
    pub(super) fn number(
        &mut self,
        keyword: &str,
        range: RangeInclusive<u32>,
        unit: &str,
    ) -> Result<Option<u32>, KeywordError> {
        let Some(value) = self.values.remove(keyword) else { return Ok(None) };
        let number = std::str::from_utf8(&value).ok().and_then(|text| text.trim().parse::<i32>().ok());
        match number.map(|number| number.max(0).unsigned_abs()).filter(|number| range.contains(number)) {
            Some(number) => Ok(Some(number)),
            None => Err(self.error(keyword, &format!("must be a whole number{unit}, up to {}", range.end()))),
        }
    }

    /// Refuses the keywords that nothing has taken.
    pub(super) fn refuse_the_rest(self) -> Result<(), KeywordError> {
        match self.values.iter().find(|(_, value)| !value.is_empty()) {
            Some((keyword, _)) => Err(self.error(keyword, "is not supported; remove it")),
            None => Ok(()),
        }
    }
}

/// Returns whether there is such a file. A service often may not look into its home directory, which then has none.
pub(super) fn exists(path: &Path) -> bool {
    crate::sys::disk::mode_of(path).is_some()
}
