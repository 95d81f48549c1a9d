//! Distinguished names of LDAP (RFC 4514). Directories and people spell one name in many ways, so names are compared
//! by their [key](Dn::key).

use std::fmt;
use std::fmt::Write as _;

/// Longest name in bytes.
const BYTES_MAX: usize = 2048;

/// A distinguished name: its components from the entry to the root. Each has one or more attributes, with their types
/// in lower case.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Dn(Vec<Vec<(String, String)>>);

impl Dn {
    /// Parses a name. Spaces around separators do not count.
    pub fn parse(text: &str) -> Option<Self> {
        let component = |text: &str| {
            let mut attributes = split(text, '+').into_iter().map(attribute).collect::<Option<Vec<_>>>()?;
            attributes.sort();
            Some(attributes)
        };
        let text = Some(text).filter(|text| text.len() <= BYTES_MAX)?;
        split(text, ',').into_iter().map(component).collect::<Option<_>>().map(Self)
    }

    /// Returns a text that is equal for all spellings of the name.
    pub fn key(&self) -> String {
        self.to_string().to_lowercase()
    }

    /// Returns the name with only printable ASCII characters. Policies compare this form, as on MinIO.
    pub fn ascii(&self) -> String {
        let mut text = String::new();
        for byte in self.to_string().bytes() {
            match byte {
                b' '..=b'~' => text.push(char::from(byte)),
                _ => text.push_str(&format!("\\{byte:02x}")),
            }
        }
        text
    }

    /// Returns the value of the first attribute, such as `staff` for `cn=staff,dc=example`.
    pub fn first_value(&self) -> &str {
        self.0.iter().flatten().next().map_or("", |(_, value)| value)
    }

    /// Returns whether this is `base` or an entry below it.
    pub(crate) fn is_within(&self, base: &Self) -> bool {
        let start = self.0.len().checked_sub(base.0.len());
        start.is_some_and(|start| Self(self.0[start..].to_vec()).key() == base.key())
    }
}

impl fmt::Display for Dn {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let component = |attributes: &Vec<(String, String)>| {
            let texts = attributes.iter().map(|(kind, value)| format!("{kind}={}", escaped(value)));
            texts.collect::<Vec<_>>().join("+")
        };
        f.write_str(&self.0.iter().map(component).collect::<Vec<_>>().join(","))
    }
}

/// Splits a text at the separators that are not escaped.
pub(super) fn split(text: &str, separator: char) -> Vec<&str> {
    let mut is_escaped = false;
    let is_separator = |char: char| {
        let found = char == separator && !is_escaped;
        is_escaped = char == '\\' && !is_escaped;
        found
    };
    text.split(is_separator).collect()
}

/// Parses `type=value`.
fn attribute(text: &str) -> Option<(String, String)> {
    let (kind, value) = text.split_once('=')?;
    let kind = kind.trim();
    if kind.is_empty() || !kind.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-.".contains(&byte)) {
        return None;
    }
    // `length` leaves out the spaces at the end that are not escaped.
    let (mut rest, mut bytes, mut length) = (value.trim_start_matches(' ').as_bytes(), Vec::new(), 0);
    while let Some((&first, after)) = rest.split_first() {
        let (byte, after) = match (first, after) {
            (b'\\', [special, after @ ..]) if b" \"#+,;<=>\\".contains(special) => (*special, after),
            (b'\\', _) => (*hex::decode(after.get(..2)?).ok()?.first()?, &after[2..]),
            _ => (first, after),
        };
        bytes.push(byte);
        if first != b' ' {
            length = bytes.len();
        }
        rest = after;
    }
    bytes.truncate(length);
    Some((kind.to_ascii_lowercase(), String::from_utf8(bytes).ok()?))
}

fn escaped(value: &str) -> String {
    let mut text = String::new();
    for (at, char) in value.char_indices() {
        let is_edge = (at == 0 && matches!(char, ' ' | '#')) || (at + 1 == value.len() && char == ' ');
        if char.is_ascii_control() {
            let _ = write!(text, "\\{:02x}", u32::from(char));
            continue;
        }
        if is_edge || "\"+,;<>\\".contains(char) {
            text.push('\\');
        }
        text.push(char);
    }
    text
}

#[cfg(test)]
#[path = "dn_tests.rs"]
mod tests;
