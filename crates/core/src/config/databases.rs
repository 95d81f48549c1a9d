//! The setting for further databases of the metadata.

use std::fmt;

use zeroize::Zeroizing;

use super::Config;
use super::connection_string::ConnectionString;
use super::given::Given;

pub const DATABASES: &str = "storage.engines.databases";

/// Number of further databases. Each server has connections to all of them.
const DATABASES_MAX: usize = 31;

/// A further database.
#[derive(Clone, PartialEq, Eq)]
pub struct NamedDatabase {
    pub name: String,
    /// It can contain a password.
    pub url: Zeroizing<String>,
}

impl fmt::Debug for NamedDatabase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.name)
    }
}

impl Config {
    /// Describes further databases without a first one.
    #[doc(hidden)]
    pub fn databases_problem(&self) -> Option<String> {
        (!self.databases.is_empty() && self.storage.engines.metadata.is_none())
            .then(|| format!("{DATABASES} names further databases, but storage.engines.metadata does not name the first one"))
    }
}

/// Parses entries of the form `NAME=URL`. Commas separate the entries of a variable, but also the hosts of one URL.
fn parse(texts: &[String]) -> Option<Vec<NamedDatabase>> {
    let mut databases: Vec<NamedDatabase> = Vec::new();
    for text in texts.iter().flat_map(|text| text.split(',')).map(str::trim) {
        match text
            .split_once('=')
            .filter(|(_, url)| url.starts_with("postgresql://") || url.starts_with("postgres://"))
        {
            Some((name, url)) => {
                databases.push(NamedDatabase { name: name.to_owned(), url: Zeroizing::new(url.to_owned()) })
            }
            None => {
                // Only the hosts of a URL, which end with its third slash, can go on.
                let last = databases
                    .last_mut()
                    .filter(|last| last.url.matches('/').count() == 2 && !text.contains("://"))?;
                last.url.extend([",", text]);
            }
        }
    }
    let is_valid = |(index, NamedDatabase { name, url }): (usize, &NamedDatabase)| {
        let is_new = name != "first" && databases[..index].iter().all(|earlier| earlier.name != *name);
        is_name(name) && is_new && ConnectionString::parse(url).is_ok()
    };
    (databases.len() <= DATABASES_MAX && databases.iter().enumerate().all(is_valid)).then_some(databases)
}

fn is_name(name: &str) -> bool {
    let is_allowed = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
    (1..=32).contains(&name.len()) && name.bytes().all(is_allowed) && !name.starts_with('-')
}

pub(super) fn apply(config: &mut Config, given: &Given) -> Option<()> {
    parse(given.list()).map(|databases| config.databases = databases)
}

#[cfg(test)]
#[path = "databases_tests.rs"]
mod tests;
