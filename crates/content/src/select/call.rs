//! Scalar functions: they take values of one row and return one value
//! (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/s3-glacier-select-sql-reference-sql-functions.html>).

use super::Error;
use super::format::format;
use super::fuel::Fuel;
use super::ion_timestamp::IonTimestamp;
use super::ion_timestamp::Part;
use super::value::Value;
use crate::s3::error_code::ErrorCode;

/// Steps for each byte of an argument. A result can be several times as long as the arguments.
const ARGUMENT_BYTE_STEPS: usize = 4;

/// A scalar function.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Function {
    /// `COALESCE`: returns the first argument that is not NULL or MISSING.
    Coalesce,
    /// `NULLIF`: returns the first argument, or NULL if both are equal.
    NullIf,
    /// `CHAR_LENGTH`, `CHARACTER_LENGTH`.
    CharLength,
    /// `LOWER`.
    Lower,
    /// `UPPER`.
    Upper,
    /// `SUBSTRING`.
    Substring,
    /// `TRIM`: removes characters from the ends of a text.
    Trim(Side),
    /// `DATE_ADD`.
    DateAdd(Part),
    /// `DATE_DIFF`.
    DateDiff(Part),
    /// `EXTRACT`.
    Extract(Part),
    /// `TO_STRING`.
    ToString,
    /// `TO_TIMESTAMP`.
    ToTimestamp,
}

/// The end of a text where TRIM removes characters.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Side {
    /// At the start.
    Leading,
    /// At the end.
    Trailing,
    /// At both ends.
    Both,
}

impl Function {
    /// Returns the function with this name, in any case. Functions with their own syntax are not in this
    /// table.
    pub fn named(name: &str) -> Option<Self> {
        let functions = [
            ("coalesce", Self::Coalesce),
            ("nullif", Self::NullIf),
            ("char_length", Self::CharLength),
            ("character_length", Self::CharLength),
            ("lower", Self::Lower),
            ("upper", Self::Upper),
            ("substring", Self::Substring),
            ("trim", Self::Trim(Side::Both)),
            ("to_string", Self::ToString),
            ("to_timestamp", Self::ToTimestamp),
        ];
        functions
            .into_iter()
            .find(|(known, _)| known.eq_ignore_ascii_case(name))
            .map(|(_, function)| function)
    }

    /// Returns the minimum and maximum number of arguments.
    pub const fn arity(self) -> (usize, usize) {
        match self {
            Self::Coalesce => (1, usize::MAX),
            Self::CharLength | Self::Lower | Self::Upper | Self::Extract(_) | Self::ToTimestamp => (1, 1),
            Self::Trim(_) => (1, 2),
            Self::Substring => (2, 3),
            Self::NullIf | Self::DateAdd(_) | Self::DateDiff(_) | Self::ToString => (2, 2),
        }
    }

    /// Calls the function. If an argument is NULL or MISSING, the result is NULL, except for COALESCE and
    /// NULLIF. COALESCE evaluates no argument after its result.
    pub fn call(
        self,
        mut arguments: impl Iterator<Item = Result<Value, Error>>,
        fuel: &Fuel,
    ) -> Result<Value, Error> {
        if self == Self::Coalesce {
            let known = arguments.find(|value| !value.as_ref().is_ok_and(Value::is_unknown));
            return known.unwrap_or(Ok(Value::Null));
        }
        let arguments = arguments.collect::<Result<Vec<Value>, Error>>()?;
        let text_bytes = |value: &Value| if let Value::Text(text) = value { text.len() } else { 0 };
        fuel.pay(arguments.iter().map(text_bytes).sum::<usize>() * ARGUMENT_BYTE_STEPS)?;
        self.apply(arguments)
    }

    fn apply(self, mut arguments: Vec<Value>) -> Result<Value, Error> {
        match (self, arguments.as_mut_slice()) {
            (Self::NullIf, [one, other]) => {
                let is_same = !one.is_unknown() && one.compare(other).is_some_and(std::cmp::Ordering::is_eq);
                return Ok(if is_same { Value::Null } else { std::mem::take(one) });
            }
            (_, all) if all.iter().any(Value::is_unknown) => return Ok(Value::Null),
            _ => {}
        }
        let found = match (self, arguments.as_slice()) {
            (Self::CharLength, [Value::Text(text)]) => Some(Value::integer(text.chars().count() as i64)),
            (Self::Lower, [Value::Text(text)]) => Some(Value::Text(text.to_lowercase())),
            (Self::Upper, [Value::Text(text)]) => Some(Value::Text(text.to_uppercase())),
            (Self::Substring, [Value::Text(text), arguments @ ..]) => {
                substring(text, arguments).map(Value::Text)
            }
            (Self::Trim(side), [Value::Text(text)]) => Some(Value::Text(side.trim(text, " "))),
            (Self::Trim(side), [Value::Text(text), Value::Text(set)]) => {
                Some(Value::Text(side.trim(text, set)))
            }
            (Self::ToTimestamp, [Value::Text(text)]) => {
                let timestamp = IonTimestamp::parse(text).ok_or(Error::new(ErrorCode::ValueParseFailure))?;
                Some(Value::IonTimestamp(timestamp))
            }
            (Self::ToString, [Value::IonTimestamp(timestamp), Value::Text(pattern)]) => {
                Some(Value::Text(format(timestamp, pattern)?))
            }
            (Self::Extract(part), [Value::IonTimestamp(timestamp)]) => {
                Some(Value::integer(timestamp.extract(part)))
            }
            (Self::DateAdd(part), [quantity, Value::IonTimestamp(timestamp)]) => {
                let quantity = quantity.number().and_then(super::value::Number::to_integer);
                quantity.and_then(|quantity| timestamp.add(part, quantity)).map(Value::IonTimestamp)
            }
            (Self::DateDiff(part), [Value::IonTimestamp(one), Value::IonTimestamp(other)]) => {
                one.until(*other, part).map(Value::integer)
            }
            _ => None,
        };
        found.ok_or(Error::new(ErrorCode::IncorrectSqlFunctionArgumentType))
    }
}

/// Returns a substring. Positions start at 1. A start before the text uses up part of the length.
fn substring(text: &str, arguments: &[Value]) -> Option<String> {
    let mut numbers = arguments.iter().map(|value| value.number()?.to_integer());
    let start = numbers.next()??;
    let skipped = usize::try_from(start.saturating_sub(1)).unwrap_or(0);
    let length = match numbers.next() {
        None => usize::MAX,
        Some(length) => {
            let before = start.saturating_sub(1).min(0);
            usize::try_from(length?.saturating_add(before)).unwrap_or(0)
        }
    };
    Some(text.chars().skip(skipped).take(length).collect())
}

impl Side {
    fn trim(self, text: &str, set: &str) -> String {
        // Both texts can be long, so a search from the start of the set would take quadratic time.
        let mut set: Vec<char> = set.chars().collect();
        set.sort_unstable();
        let is_trimmed = |symbol: char| set.binary_search(&symbol).is_ok();
        let text = if self == Self::Trailing { text } else { text.trim_start_matches(is_trimmed) };
        let text = if self == Self::Leading { text } else { text.trim_end_matches(is_trimmed) };
        text.to_owned()
    }
}
