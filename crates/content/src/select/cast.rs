//! CAST (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/s3-glacier-select-sql-reference-conversion.html>).

use super::Error;
use super::ion_timestamp::IonTimestamp;
use super::value::Number;
use super::value::Value;
use crate::s3::error_code::ErrorCode;

/// Target type of a CAST.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Type {
    /// `bool`.
    Boolean,
    /// `int`, `integer`.
    Integer,
    /// `float`.
    Float,
    /// `decimal`, `numeric`.
    Decimal,
    /// `string`.
    Text,
    /// `timestamp`.
    Timestamp,
}

impl Type {
    /// Converts a value to this type. NULL and MISSING stay unchanged.
    pub fn cast(self, value: Value) -> Result<Value, Error> {
        if value.is_unknown() {
            return Ok(value);
        }
        let cast = match (self, &value) {
            (Self::Boolean, Value::Boolean(_))
            | (Self::Text, Value::Text(_))
            | (Self::Timestamp, Value::IonTimestamp(_)) => return Ok(value),
            (Self::Boolean, Value::Text(text)) if text.trim().eq_ignore_ascii_case("true") => {
                Some(Value::Boolean(true))
            }
            (Self::Boolean, Value::Text(text)) if text.trim().eq_ignore_ascii_case("false") => {
                Some(Value::Boolean(false))
            }
            (Self::Boolean, Value::Number(number)) => Some(Value::Boolean(number.to_float() != 0.0)),
            (Self::Integer, Value::Boolean(value)) => Some(Value::integer((*value).into())),
            (Self::Integer, _) => value.number().and_then(Number::to_integer).map(Value::integer),
            (Self::Float, _) => value.number().map(|number| Value::Number(Number::Float(number.to_float()))),
            (Self::Decimal, _) => value
                .number()
                .and_then(Number::to_decimal)
                .map(|number| Value::Number(Number::Decimal(number))),
            (Self::Text, Value::Number(number)) => Some(Value::Text(number.to_string())),
            (Self::Text, Value::Boolean(value)) => Some(Value::Text(value.to_string())),
            (Self::Text, Value::IonTimestamp(timestamp)) => Some(Value::Text(timestamp.to_string())),
            (Self::Timestamp, Value::Text(text)) => IonTimestamp::parse(text).map(Value::IonTimestamp),
            _ => None,
        };
        cast.ok_or(Error::new(ErrorCode::CastFailed))
    }
}
