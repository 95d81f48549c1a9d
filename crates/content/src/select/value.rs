//! Values of the dialect. Each value has its own type: there is no schema, and rows can differ.

use std::cmp::Ordering;
use std::fmt;

use rust_decimal::Decimal;
use rust_decimal::prelude::ToPrimitive as _;

use super::Error;
use super::ion_timestamp::IonTimestamp;
use crate::s3::error_code::ErrorCode;

/// A value of any type.
#[derive(Debug, Clone, PartialEq, Default)]
pub enum Value {
    /// The field does not exist.
    #[default]
    Missing,
    /// NULL.
    Null,
    /// TRUE or FALSE.
    Boolean(bool),
    /// A number.
    Number(Number),
    /// Text. All CSV fields are text.
    Text(String),
    /// A timestamp.
    IonTimestamp(IonTimestamp),
    /// A JSON array or Parquet list.
    List(Vec<Value>),
    /// A JSON object or Parquet group, in the order of its fields.
    Struct(Vec<(String, Value)>),
}

/// A number in its most exact representation.
#[derive(Debug, Clone, Copy)]
pub enum Number {
    /// A signed 64-bit integer.
    Integer(i64),
    /// A decimal number with up to 28 digits.
    Decimal(Decimal),
    /// A number that was cast to FLOAT, or that has too many digits for the other forms.
    Float(f64),
}

/// An arithmetic operator.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Operator {
    /// `+`.
    Add,
    /// `-`.
    Subtract,
    /// `*`.
    Multiply,
    /// `/`. Dividing two integers gives an integer.
    Divide,
    /// `%`.
    Remainder,
}

impl Value {
    /// Returns an integer value.
    pub const fn integer(number: i64) -> Self {
        Self::Number(Number::Integer(number))
    }

    /// Returns whether the value is NULL or MISSING.
    pub const fn is_unknown(&self) -> bool {
        matches!(self, Self::Missing | Self::Null)
    }

    /// Returns the value as a number. Text is parsed, because CSV fields have no type.
    pub fn number(&self) -> Option<Number> {
        match self {
            Self::Number(number) => Some(*number),
            Self::Text(text) => Number::parse(text),
            _ => None,
        }
    }

    /// Returns the number of bytes that a copy of the value allocates.
    pub fn heap_bytes(&self) -> usize {
        match self {
            Self::Text(text) => text.len(),
            Self::List(elements) => {
                elements.iter().map(|element| size_of::<Self>() + element.heap_bytes()).sum()
            }
            Self::Struct(fields) => fields
                .iter()
                .map(|(name, value)| size_of::<(String, Self)>() + name.len() + value.heap_bytes())
                .sum(),
            _ => 0,
        }
    }

    /// Orders two values; `None` if they cannot be compared.
    pub fn compare(&self, other: &Self) -> Option<Ordering> {
        match (self, other) {
            (Self::Text(one), Self::Text(other)) => Some(one.cmp(other)),
            (Self::Boolean(one), Self::Boolean(other)) => Some(one.cmp(other)),
            (Self::IonTimestamp(one), Self::IonTimestamp(other)) => one.partial_cmp(other),
            (Self::Number(_), _) | (_, Self::Number(_)) => self.number()?.compare(other.number()?),
            (Self::List(_), Self::List(_)) | (Self::Struct(_), Self::Struct(_)) => {
                (self == other).then_some(Ordering::Equal)
            }
            _ => None,
        }
    }
}

impl Number {
    /// Parses a number and ignores white space around it.
    pub fn parse(text: &str) -> Option<Self> {
        let text = text.trim();
        if let Ok(number) = text.parse() {
            return Some(Self::Integer(number));
        }
        // Without a digit the text is not a number here, although Rust accepts `inf` and `nan`.
        if !text.bytes().any(|byte| byte.is_ascii_digit()) {
            return None;
        }
        match Decimal::from_str_exact(text) {
            Ok(number) => Some(Self::Decimal(number)),
            Err(_) => text.parse().ok().map(Self::Float),
        }
    }

    /// Converts a binary number to the shortest decimal that represents it: 0.1 becomes exactly one tenth.
    pub fn shortest(number: f64) -> Self {
        let exact = Decimal::from_str_exact(&number.to_string());
        exact.map_or(Self::Float(number), Self::Decimal)
    }

    /// Returns the nearest binary number.
    pub fn to_float(self) -> f64 {
        match self {
            Self::Integer(number) => number as f64,
            Self::Decimal(number) => number.to_f64().unwrap_or(f64::NAN),
            Self::Float(number) => number,
        }
    }

    /// Returns the number as a decimal, if its digits fit.
    pub fn to_decimal(self) -> Option<Decimal> {
        match self {
            Self::Integer(number) => Some(number.into()),
            Self::Decimal(number) => Some(number),
            Self::Float(number) => Decimal::from_str_exact(&number.to_string()).ok(),
        }
    }

    /// Returns the integer part, if it fits.
    pub fn to_integer(self) -> Option<i64> {
        match self {
            Self::Integer(number) => Some(number),
            Self::Decimal(number) => number.trunc().to_i64(),
            Self::Float(number) => {
                // 2^63 is the smallest positive number that does not fit.
                let is_within = (-9_223_372_036_854_775_808.0..9_223_372_036_854_775_808.0).contains(&number);
                is_within.then_some(number as i64)
            }
        }
    }

    /// Orders two numbers; `None` if one is NaN.
    pub fn compare(self, other: Self) -> Option<Ordering> {
        match (self, other) {
            (Self::Integer(one), Self::Integer(other)) => Some(one.cmp(&other)),
            (Self::Float(_), _) | (_, Self::Float(_)) => self.to_float().partial_cmp(&other.to_float()),
            _ => Some(self.to_decimal()?.cmp(&other.to_decimal()?)),
        }
    }

    /// Calculates the result of an operator.
    pub fn combine(self, operator: Operator, other: Self) -> Result<Self, Error> {
        let divides = matches!(operator, Operator::Divide | Operator::Remainder);
        if divides && other.to_float() == 0.0 {
            return Err(Error::with(ErrorCode::IllegalSqlFunctionArgument, "Division by zero."));
        }
        if let (Self::Integer(one), Self::Integer(other)) = (self, other) {
            let result = match operator {
                Operator::Add => one.checked_add(other),
                Operator::Subtract => one.checked_sub(other),
                Operator::Multiply => one.checked_mul(other),
                Operator::Divide => one.checked_div(other),
                Operator::Remainder => one.checked_rem(other),
            };
            return result.map(Self::Integer).ok_or(Error::new(ErrorCode::IntegerOverflow));
        }
        let is_float = matches!(self, Self::Float(_)) || matches!(other, Self::Float(_));
        let exact = if is_float { None } else { self.combine_exactly(operator, other) };
        Ok(exact.unwrap_or_else(|| Self::Float(combine_floats(self.to_float(), operator, other.to_float()))))
    }

    fn combine_exactly(self, operator: Operator, other: Self) -> Option<Self> {
        let (one, other) = (self.to_decimal()?, other.to_decimal()?);
        let result = match operator {
            Operator::Add => one.checked_add(other),
            Operator::Subtract => one.checked_sub(other),
            Operator::Multiply => one.checked_mul(other),
            Operator::Divide => one.checked_div(other).map(|result| result.normalize()),
            Operator::Remainder => one.checked_rem(other),
        };
        result.map(Self::Decimal)
    }
}

fn combine_floats(one: f64, operator: Operator, other: f64) -> f64 {
    match operator {
        Operator::Add => one + other,
        Operator::Subtract => one - other,
        Operator::Multiply => one * other,
        Operator::Divide => one / other,
        Operator::Remainder => one % other,
    }
}

impl PartialEq for Number {
    fn eq(&self, other: &Self) -> bool {
        self.compare(*other) == Some(Ordering::Equal)
    }
}

impl fmt::Display for Number {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Integer(number) => number.fmt(f),
            Self::Decimal(number) => number.fmt(f),
            Self::Float(number) => number.fmt(f),
        }
    }
}

#[cfg(test)]
#[path = "value_tests.rs"]
mod tests;
