//! The policy of a POST form: its expiration, and conditions on the fields
//! (<https://docs.aws.amazon.com/AmazonS3/latest/API/sigv4-HTTPPOSTConstructPolicy.html>).

use std::collections::HashSet;

use serde_json::Map;
use serde_json::Value;

use super::AuthError;
use super::FormFields;
use crate::base::Timestamp;
use crate::base::decode_text;
use crate::s3::date;
use crate::s3::error_code::ErrorCode;

/// A parsed policy document.
pub(super) struct FormPolicy {
    expiration: Timestamp,
    conditions: Vec<Condition>,
}

enum Condition {
    /// The field has exactly this value. Its name is in lower case.
    Equal { field: String, value: String },
    /// The value of the field begins with this prefix. Its name is in lower case.
    StartsWith { field: String, prefix: String },
    /// Minimum and maximum length of the file in bytes, both inclusive.
    Length { min: u64, max: u64 },
}

/// Fields that need no condition: they contain the policy, its signature or the file.
const FIELDS_WITHOUT_CONDITION: [&str; 5] =
    ["policy", "x-amz-signature", "signature", "awsaccesskeyid", "file"];
/// Prefixes of other fields that need no condition: fields to ignore, and checksums, which can only cause a
/// file to be rejected.
const PREFIXES_WITHOUT_CONDITION: [&str; 2] = ["x-ignore-", "x-amz-checksum-"];

impl FormPolicy {
    /// Parses a policy document.
    ///
    /// # Errors
    /// `InvalidPolicyDocument`, or `AccessDenied` if no form can meet a condition.
    pub(super) fn parse(document: &[u8]) -> Result<Self, AuthError> {
        let document = decode_text(document).and_then(|text| serde_json::from_str(&text).ok());
        let document: Map<String, Value> = document.ok_or_else(|| invalid("Invalid JSON."))?;
        if let Some(name) = document.keys().find(|name| !matches!(name.as_str(), "expiration" | "conditions"))
        {
            return Err(invalid(&format!("Unexpected: '{name}'")));
        }
        let expiration = match document.get("expiration") {
            Some(Value::String(text)) => parse_expiration(text)
                .ok_or_else(|| invalid(&format!("Invalid 'expiration' value: '{text}'")))?,
            Some(_) => return Err(invalid("Invalid 'expiration' value.")),
            None => return Err(invalid("Policy missing expiration.")),
        };
        let conditions = match document.get("conditions") {
            Some(Value::Array(conditions)) => {
                conditions.iter().map(Condition::parse).collect::<Result<Vec<_>, _>>()?
            }
            Some(_) => return Err(invalid("Invalid 'conditions' value: must be a List.")),
            None => return Err(invalid("Policy missing conditions.")),
        };
        Ok(Self { expiration, conditions })
    }

    /// Checks a form against the policy. Returns the minimum and maximum length of the file in bytes, both
    /// inclusive.
    ///
    /// # Errors
    /// `AccessDenied` with the condition that is not met.
    pub(super) fn check(
        &self,
        form: &FormFields<'_>,
        now: Timestamp,
    ) -> Result<Option<(u64, u64)>, AuthError> {
        if now > self.expiration {
            return Err(denied("Policy expired."));
        }
        if form.fields.iter().any(|(name, value)| *name == "bucket" && *value != form.bucket) {
            return Err(denied("Policy Condition failed: the bucket is that of the URL"));
        }
        let mut length: Option<(u64, u64)> = None;
        // The bucket is part of the URL, but needs a condition like a field.
        let mut uncovered: HashSet<&str> =
            form.fields.iter().map(|(name, _)| *name).filter(|name| !needs_no_condition(name)).collect();
        uncovered.insert("bucket");
        for condition in &self.conditions {
            let field = match condition {
                Condition::Length { min, max } => {
                    let (length_min, length_max) = length.unwrap_or((0, u64::MAX));
                    length = Some((length_min.max(*min), length_max.min(*max)));
                    continue;
                }
                Condition::Equal { field, .. } | Condition::StartsWith { field, .. } => field.as_str(),
            };
            if !values(form, field).iter().all(|value| condition.allows(value)) {
                return Err(denied(&format!("Policy Condition failed: {}", condition.to_json())));
            }
            uncovered.remove(field);
        }
        match form
            .fields
            .iter()
            .map(|(name, _)| *name)
            .chain(["bucket"])
            .find(|name| uncovered.contains(name))
        {
            None => Ok(length),
            Some(field) => Err(denied(&format!("Extra input fields: {field}"))),
        }
    }
}

/// Returns all values of a field, so that a repeated field is only allowed if each value is. A missing field
/// has the empty value.
fn values<'a>(form: &FormFields<'a>, field: &str) -> Vec<&'a str> {
    if field == "bucket" {
        return vec![form.bucket];
    }
    let given = form.fields.iter().filter(|(name, _)| *name == field).map(|(_, value)| *value);
    let mut values: Vec<&str> = given.collect();
    if values.is_empty() {
        values.push("");
    }
    values
}

fn needs_no_condition(name: &str) -> bool {
    FIELDS_WITHOUT_CONDITION.contains(&name)
        || PREFIXES_WITHOUT_CONDITION.iter().any(|prefix| name.starts_with(prefix))
}

impl Condition {
    fn parse(condition: &Value) -> Result<Self, AuthError> {
        match condition {
            Value::Object(fields) => {
                let mut fields = fields.iter();
                let (Some((field, value)), None) = (fields.next(), fields.next()) else {
                    return Err(invalid(
                        "Invalid Simple-Condition: Simple-Conditions must have exactly one property specified.",
                    ));
                };
                let Value::String(value) = value else {
                    return Err(invalid("Invalid Simple-Condition: value must be a string."));
                };
                Ok(Self::Equal { field: field.to_ascii_lowercase(), value: value.clone() })
            }
            Value::Array(parts) => Self::parse_list(parts),
            _ => Err(invalid("Invalid Condition: must be an Object or a List.")),
        }
    }

    fn parse_list(parts: &[Value]) -> Result<Self, AuthError> {
        let [Value::String(operator), second, third] = parts else {
            return Err(invalid("Invalid Condition: wrong number of arguments."));
        };
        let operator = operator.to_ascii_lowercase();
        if operator == "content-length-range" {
            return match (bound(second), bound(third)) {
                (Some(min), Some(max)) if min <= max => Ok(Self::Length { min, max }),
                (None, _) if second.is_string() => Err(failed(parts)),
                (_, None) if third.is_string() => Err(failed(parts)),
                _ => Err(invalid("Invalid content-length-range: two numbers in order are needed.")),
            };
        }
        let (Value::String(field), Value::String(value)) = (second, third) else {
            return Err(invalid("Invalid Condition: field and value must be strings."));
        };
        let Some(field) = field.strip_prefix('$').map(str::to_ascii_lowercase) else {
            return Err(failed(parts));
        };
        match operator.as_str() {
            "eq" => Ok(Self::Equal { field, value: value.clone() }),
            "starts-with" => Ok(Self::StartsWith { field, prefix: value.clone() }),
            _ => Err(invalid(&format!("Invalid Condition: unknown operation '{operator}'."))),
        }
    }

    fn allows(&self, given: &str) -> bool {
        match self {
            Self::Equal { value, .. } => given == value,
            // A list of content types is allowed if each of them is.
            Self::StartsWith { field, prefix } if field == "content-type" && given.contains(',') => {
                given.split(',').all(|one| one.trim_start().starts_with(prefix.as_str()))
            }
            Self::StartsWith { prefix, .. } => given.starts_with(prefix.as_str()),
            Self::Length { .. } => true,
        }
    }

    /// Returns the condition as the policy contains it, for the error message.
    fn to_json(&self) -> String {
        let parts: [Value; 3] = match self {
            Self::Equal { field, value } => ["eq".into(), format!("${field}").into(), value.as_str().into()],
            Self::StartsWith { field, prefix } => {
                ["starts-with".into(), format!("${field}").into(), prefix.as_str().into()]
            }
            Self::Length { min, max } => ["content-length-range".into(), (*min).into(), (*max).into()],
        };
        Value::from(parts.to_vec()).to_string()
    }
}

/// Parses a length in bytes: a number, or a string of digits.
fn bound(value: &Value) -> Option<u64> {
    match value {
        Value::Number(number) => number.as_u64(),
        Value::String(digits) if digits.bytes().all(|byte| byte.is_ascii_digit()) => digits.parse().ok(),
        _ => None,
    }
}

/// Parses an ISO 8601 date and time with a `T`, with or without milliseconds.
fn parse_expiration(text: &str) -> Option<Timestamp> {
    if text.as_bytes().get(10) != Some(&b'T') {
        return None;
    }
    date::parse_iso(text)
}

fn invalid(detail: &str) -> AuthError {
    AuthError::new(ErrorCode::InvalidPolicyDocument, format!("Invalid Policy: {detail}"))
}

/// Returns the error for a condition that no form can meet: a field without `$`, or a length that is no number.
fn failed(parts: &[Value]) -> AuthError {
    denied(&format!("Policy Condition failed: {}", Value::from(parts.to_vec())))
}

fn denied(detail: &str) -> AuthError {
    AuthError::new(ErrorCode::AccessDenied, format!("Invalid according to Policy: {detail}"))
}
