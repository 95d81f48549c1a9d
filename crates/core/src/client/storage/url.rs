//! Reads the parts of the URLs of part stores and of the targets of backups.

use super::s3::RemoteBucket;
use crate::auth::sign::Credentials;
use crate::s3::name::BucketName;

/// Host of the S3 interface of Google Cloud Storage.
pub const GOOGLE: &str = "storage.googleapis.com";

/// Returns the bucket of an S3 server that `bucket@endpoint/prefix` names.
pub fn remote_bucket(
    scheme: &str,
    rest: &str,
    credentials: Option<Credentials>,
) -> Result<RemoteBucket, String> {
    let (bucket, place) = rest
        .split_once('@')
        .ok_or("it has no @ between bucket and endpoint, as in s3://bucket@s3.example.com")?;
    let (host, prefix) = place.split_once('/').unwrap_or((place, ""));
    let credentials = credentials.ok_or("an access key and a secret key are needed for an S3 endpoint")?;
    Ok(RemoteBucket {
        endpoint: format!("{scheme}://{}", endpoint(host)?),
        bucket: if host == GOOGLE { google_bucket_name(bucket)? } else { bucket_name(bucket)? },
        prefix: prefix_of(prefix)?,
        credentials,
    })
}

fn bucket_name(text: &str) -> Result<String, String> {
    match BucketName::new(text) {
        Ok(_) => Ok(text.to_owned()),
        Err(_) => Err(format!("{text:?} is not a valid bucket name")),
    }
}

/// Checks a name by Google's rules, which also allow underscores, and up to 222 characters in a name with dots.
pub fn google_bucket_name(text: &str) -> Result<String, String> {
    let is_plain = |char: char| char.is_ascii_lowercase() || char.is_ascii_digit();
    let is_valid = (3..=222).contains(&text.len())
        && text.starts_with(is_plain)
        && text.ends_with(is_plain)
        && text.chars().all(|char| is_plain(char) || "-_.".contains(char))
        && text.split('.').all(|label| (1..=63).contains(&label.len()));
    if is_valid { Ok(text.to_owned()) } else { Err(format!("{text:?} is not a valid bucket name")) }
}

/// Checks a host name or address with an optional port.
pub fn endpoint(text: &str) -> Result<&str, String> {
    let is_port = |port: &str| port.parse::<u16>().is_ok();
    let host = match text.rsplit_once(':') {
        Some((host, port)) if !text.ends_with(']') => is_port(port).then_some(host),
        _ => Some(text),
    };
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b".-:[]".contains(&byte);
    match host {
        Some(host) if !host.is_empty() && host.bytes().all(is_allowed) => Ok(text),
        _ => Err(format!(
            "{text:?} is not a valid endpoint: a host name or address is needed, and an optional port"
        )),
    }
}

/// Returns the prefix of all names. It is empty or ends with a slash.
pub fn prefix_of(path: &str) -> Result<String, String> {
    let path = path.trim_matches('/');
    let is_plain = |segment: &str| {
        !matches!(segment, "" | "." | "..")
            && segment.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"._-".contains(&byte))
    };
    match path {
        "" => Ok(String::new()),
        _ if path.split('/').all(is_plain) => Ok(format!("{path}/")),
        _ => Err(format!("the prefix {path:?} can only have letters, digits and ._- between single slashes")),
    }
}
