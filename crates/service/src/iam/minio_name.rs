//! Names of MinIO's users, groups and policies.
//!
//! MinIO allows almost any character, and `Ann` beside `ann`. IAM allows neither. Such a name is stored with percent signs, as
//! `j%C3%BCrgen` or `%41nn`, and clients of MinIO see the original. IAM creates no names with this sign, so the two kinds never
//! meet. An escaped name has no capitals besides its hexadecimal digits, so two of them never share a row key.

use std::borrow::Cow;
use std::fmt::Write as _;

use percent_encoding::percent_decode_str;

use super::Error;
use super::context::IamContext;
use super::entity::Entity;
use super::name::Name;
use super::policy;
use crate::s3::error_code::ErrorCode;
use crate::store::records::ManagedPolicy;
use crate::store::records::User;

/// Longest name in bytes. MinIO stores each name as that of a file, which cannot be longer.
const BYTES_MAX: usize = 255;

/// Returns a stored name as clients of MinIO spell it.
pub fn original(stored: &str) -> Cow<'_, str> {
    percent_decode_str(stored).decode_utf8_lossy()
}

/// Returns the escaped form of a name. It has at least one percent sign. `None` if the text cannot be a name.
pub(super) fn escape(name: &str) -> Option<String> {
    if name.is_empty() || name.len() > BYTES_MAX || name.chars().any(char::is_control) {
        return None;
    }
    let is_plain =
        |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || b"_+=,.@-".contains(&byte);
    let escapes_first = name.bytes().all(is_plain);
    let mut escaped = String::with_capacity(name.len() + 2);
    for (at, byte) in name.bytes().enumerate() {
        match is_plain(byte) && !(escapes_first && at == 0) {
            true => escaped.push(char::from(byte)),
            false => write!(escaped, "%{byte:02X}").ok()?,
        }
    }
    Some(escaped)
}

/// Returns the name under which an entity with exactly this name is stored, or will be.
pub async fn stored<E: Entity>(call: &IamContext<'_>, name: &str) -> Result<Name, Error> {
    Ok(find::<E>(call, name).await?.0)
}

/// Returns the stored name, and the entity if it exists. This authorizes nothing.
pub(super) async fn find<E: Entity>(call: &IamContext<'_>, name: &str) -> Result<(Name, Option<E>), Error> {
    let escaped = escape(name).and_then(|escaped| Name::existing(&escaped, 0)).ok_or_else(|| {
        let message = format!("A name must have 1 to {BYTES_MAX} bytes, and no control characters.");
        Error::with(ErrorCode::ValidationError, message)
    })?;
    let read = async |name: &Name| call.service.record::<E>(&E::KEY(call.account, name)).await;
    let plain = Name::new(name, if E::KIND == User::KIND { Name::SHORT } else { Name::LONG });
    let in_plain_place = match &plain {
        Some(plain) => read(plain).await?,
        None => None,
    };
    let is_taken = in_plain_place.as_ref().is_some_and(|entity| entity.info().name != name);
    let found = if is_taken || in_plain_place.is_none() { read(&escaped).await? } else { None };
    Ok(match plain {
        Some(plain) if !is_taken && found.is_none() => (plain, in_plain_place),
        _ => (escaped, found),
    })
}

/// Returns the ARN of a policy. A policy of the account goes before an AWS managed policy with the same name.
pub async fn policy_arn(call: &IamContext<'_>, name: &str) -> Result<String, Error> {
    Ok(match find::<ManagedPolicy>(call, name).await? {
        (_, Some(record)) => record.arn(call.account),
        (stored, None) => policy::arn_of(call.account, &stored),
    })
}

#[cfg(test)]
#[path = "minio_name_tests.rs"]
mod tests;
