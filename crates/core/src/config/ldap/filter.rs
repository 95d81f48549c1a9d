//! Search filters of LDAP (RFC 4515), with placeholders for the person who signs in.
//!
//! A filter is parsed before its placeholders are replaced, so a name cannot change its structure.

/// Levels of parentheses in a filter.
const DEPTH_MAX: usize = 16;

/// Placeholder of the name that a person signs in with.
const LOGIN: &str = "%s";

/// A search filter.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SearchFilter {
    And(Vec<Self>),
    Or(Vec<Self>),
    Not(Box<Self>),
    /// Compares an attribute with a value.
    Compare(String, MatchKind, Vec<u8>),
    /// An attribute, and the texts between the stars of a pattern. `(name=*)` has two empty texts.
    Pattern(String, Vec<Vec<u8>>),
    /// A comparison with a matching rule. The attribute or the rule can be empty.
    Extensible {
        attribute: String,
        rule: String,
        includes_dn: bool,
        value: Vec<u8>,
    },
}

/// Operator of a comparison.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MatchKind {
    Equal,
    AtLeast,
    AtMost,
    Similar,
}

/// An attribute that a filter compares with the login name, as in `(userPrincipalName=%s@example.com)`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LoginAttribute {
    pub name: String,
    before: String,
    after: String,
}

impl LoginAttribute {
    /// Returns the login name in a value of this attribute.
    pub fn login_in<'a>(&self, value: &'a str) -> Option<&'a str> {
        let (before, rest) = value.split_at_checked(self.before.len())?;
        let (login, after) = rest.split_at_checked(rest.len().checked_sub(self.after.len())?)?;
        (before.eq_ignore_ascii_case(&self.before) && after.eq_ignore_ascii_case(&self.after))
            .then_some(login)
    }
}

impl SearchFilter {
    /// Parses a filter with its outer parentheses.
    pub fn parse(text: &str) -> Option<Self> {
        let (filter, rest) = parse(text, DEPTH_MAX)?;
        rest.trim().is_empty().then_some(filter)
    }

    /// Returns the filter that every entry matches.
    pub(crate) fn everything() -> Self {
        Self::present("objectClass")
    }

    fn present(attribute: &str) -> Self {
        Self::Pattern(attribute.to_owned(), vec![Vec::new(); 2])
    }

    /// Returns the filter with `login` in place of `%s`, and `dn` in place of `%d`.
    pub fn filled(&self, login: &str, dn: &str) -> Self {
        let fill = |value: &Vec<u8>| {
            let (mut filled, mut rest) = (Vec::new(), value.as_slice());
            loop {
                let (piece, after) = match rest {
                    [] => return filled,
                    [b'%', b's', after @ ..] => (login.as_bytes(), after),
                    [b'%', b'd', after @ ..] => (dn.as_bytes(), after),
                    _ => rest.split_at(1),
                };
                filled.extend_from_slice(piece);
                rest = after;
            }
        };
        self.map(&|leaf| {
            let mut leaf = leaf.clone();
            match &mut leaf {
                Self::Compare(_, _, value) | Self::Extensible { value, .. } => *value = fill(value),
                Self::Pattern(_, pieces) => *pieces = pieces.iter().map(fill).collect(),
                Self::And(_) | Self::Or(_) | Self::Not(_) => {}
            }
            leaf
        })
    }

    /// Returns the filter that matches people with any login name.
    pub(crate) fn for_any_login(&self) -> Self {
        self.map(&|leaf| {
            leaf.login_attribute().map_or_else(|| leaf.clone(), |login| Self::present(&login.name))
        })
    }

    /// Returns the attributes that must equal the login name.
    pub(crate) fn login_attributes(&self) -> Vec<LoginAttribute> {
        match self {
            Self::And(all) | Self::Or(all) => all.iter().flat_map(Self::login_attributes).collect(),
            _ => self.login_attribute().into_iter().collect(),
        }
    }

    fn login_attribute(&self) -> Option<LoginAttribute> {
        let Self::Compare(name, MatchKind::Equal, value) = self else { return None };
        let (before, after) = std::str::from_utf8(value).ok()?.split_once(LOGIN)?;
        Some(LoginAttribute { name: name.clone(), before: before.to_owned(), after: after.to_owned() })
    }

    /// Returns the filter with other comparisons.
    fn map(&self, change: &dyn Fn(&Self) -> Self) -> Self {
        match self {
            Self::And(all) => Self::And(all.iter().map(|one| one.map(change)).collect()),
            Self::Or(all) => Self::Or(all.iter().map(|one| one.map(change)).collect()),
            Self::Not(one) => Self::Not(Box::new(one.map(change))),
            leaf => change(leaf),
        }
    }
}

/// Parses the filter at the start of a text. Returns it with the rest of the text.
fn parse(text: &str, depth: usize) -> Option<(SearchFilter, &str)> {
    let (text, depth) = (text.trim_start().strip_prefix('(')?, depth.checked_sub(1)?);
    let Some(mut rest) = text.strip_prefix(['&', '|', '!']) else {
        let (item, rest) = text.split_once(')')?;
        return Some((comparison(item)?, rest));
    };
    let mut all = Vec::new();
    while !rest.trim_start().starts_with(')') {
        let (one, after) = parse(rest, depth)?;
        all.push(one);
        rest = after;
    }
    let filter = match (text.as_bytes().first()?, all.len()) {
        (b'&', 1..) => SearchFilter::And(all),
        (b'|', 1..) => SearchFilter::Or(all),
        (b'!', 1) => SearchFilter::Not(Box::new(all.pop()?)),
        _ => return None,
    };
    Some((filter, rest.trim_start().strip_prefix(')')?))
}

fn comparison(item: &str) -> Option<SearchFilter> {
    let (left, value) = item.split_once('=').filter(|(_, value)| !value.contains('('))?;
    if let Some(left) = left.strip_suffix(':') {
        let (attribute, includes_dn, rule) = match left.split(':').collect::<Vec<_>>()[..] {
            [attribute] => (attribute, false, ""),
            [attribute, "dn"] => (attribute, true, ""),
            [attribute, rule] => (attribute, false, rule),
            [attribute, "dn", rule] => (attribute, true, rule),
            _ => return None,
        };
        name(&format!("{attribute}{rule}"))?;
        let (attribute, rule) = (attribute.to_owned(), rule.to_owned());
        return Some(SearchFilter::Extensible { attribute, rule, includes_dn, value: unescaped(value)? });
    }
    let operators = [('>', MatchKind::AtLeast), ('<', MatchKind::AtMost), ('~', MatchKind::Similar)];
    match operators.into_iter().find_map(|(sign, kind)| Some((left.strip_suffix(sign)?, kind))) {
        Some((attribute, kind)) => Some(SearchFilter::Compare(name(attribute)?, kind, unescaped(value)?)),
        None if value.contains('*') => {
            Some(SearchFilter::Pattern(name(left)?, value.split('*').map(unescaped).collect::<Option<_>>()?))
        }
        None => Some(SearchFilter::Compare(name(left)?, MatchKind::Equal, unescaped(value)?)),
    }
}

/// Checks the name of an attribute or a matching rule.
fn name(text: &str) -> Option<String> {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-._;".contains(&byte);
    (!text.is_empty() && text.bytes().all(is_allowed)).then(|| text.to_owned())
}

/// Decodes the escapes of a value: a backslash and two hexadecimal digits.
fn unescaped(text: &str) -> Option<Vec<u8>> {
    let mut pieces = text.split('\\');
    let mut bytes = pieces.next()?.as_bytes().to_vec();
    for piece in pieces {
        let (digits, rest) = piece.split_at_checked(2)?;
        bytes.extend(hex::decode(digits).ok()?);
        bytes.extend_from_slice(rest.as_bytes());
    }
    Some(bytes)
}

#[cfg(test)]
#[path = "filter_tests.rs"]
mod tests;
