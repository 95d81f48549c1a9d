//! Values of condition keys.

use std::borrow::Cow;
use std::net::IpAddr;

use crate::base::Timestamp;
use crate::policy::condition::date;
use crate::s3::date::iso;

/// One value of a condition key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(in crate::policy) enum Value<'a> {
    Text(Cow<'a, str>),
    Time(Timestamp),
    Address(IpAddr),
}

impl<'a> Value<'a> {
    /// Returns the value as text.
    pub fn text(&self) -> Cow<'_, str> {
        match self {
            Self::Text(text) => Cow::Borrowed(text),
            Self::Time(time) => Cow::Owned(iso(*time)),
            Self::Address(address) => Cow::Owned(address.to_string()),
        }
    }

    /// Converts the value into text.
    pub fn into_text(self) -> Cow<'a, str> {
        match self {
            Self::Text(text) => text,
            Self::Time(_) | Self::Address(_) => Cow::Owned(self.text().into_owned()),
        }
    }

    /// Returns the value as a date, if it is one.
    pub fn time(&self) -> Option<Timestamp> {
        match self {
            Self::Time(time) => Some(*time),
            Self::Text(text) => date::parse(text),
            Self::Address(_) => None,
        }
    }

    /// Returns the value as an IP address, if it is one.
    pub fn address(&self) -> Option<IpAddr> {
        match self {
            Self::Address(address) => Some(*address),
            Self::Text(text) => text.parse().ok(),
            Self::Time(_) => None,
        }
    }
}

impl<'a, T: Into<Cow<'a, str>>> From<T> for Value<'a> {
    fn from(text: T) -> Self {
        Self::Text(text.into())
    }
}

/// All values that a request has for a key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(in crate::policy) enum Values<'a> {
    /// The request does not have the key.
    None,
    One(Value<'a>),
    /// Two or more values.
    Many(Vec<Value<'a>>),
}

impl<'a> Values<'a> {
    /// Returns the value if there is exactly one.
    pub fn into_one(self) -> Option<Value<'a>> {
        if let Self::One(value) = self { Some(value) } else { None }
    }

    /// Returns all values.
    pub fn as_slice(&self) -> &[Value<'a>] {
        match self {
            Self::None => &[],
            Self::One(value) => std::slice::from_ref(value),
            Self::Many(values) => values,
        }
    }

    /// Returns whether there are no values, or only empty texts. AWS treats both the same for `Null` and for
    /// quantifiers.
    pub fn is_null(&self) -> bool {
        self.as_slice().iter().all(|value| matches!(value, Value::Text(text) if text.is_empty()))
    }
}

impl<'a> FromIterator<Value<'a>> for Values<'a> {
    fn from_iter<I: IntoIterator<Item = Value<'a>>>(values: I) -> Self {
        let mut values = values.into_iter();
        match (values.next(), values.next()) {
            (None, _) => Self::None,
            (Some(one), None) => Self::One(one),
            (Some(first), Some(second)) => Self::Many([first, second].into_iter().chain(values).collect()),
        }
    }
}

impl<'a, T: Into<Value<'a>>> From<Option<T>> for Values<'a> {
    fn from(value: Option<T>) -> Self {
        value.map_or(Self::None, |value| Self::One(value.into()))
    }
}
