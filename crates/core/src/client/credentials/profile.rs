//! The shared credentials file of the AWS SDKs.

use std::path::Path;

use zeroize::Zeroizing;

use super::IssuedKeys;
use crate::sys::disk::read_short_text_file;

/// Maximum size of a credentials file or a token file. A profile with a session token has about 2 KiB.
const FILE_BYTES_MAX: u64 = 1 << 20;

/// Entries with which an SDK would use other credentials than the keys of the profile.
const UNSUPPORTED: [&str; 4] = ["role_arn", "credential_process", "sso_session", "sso_start_url"];

/// Reads a file with credentials or with a token.
pub(super) fn read_secret_file(path: &Path) -> std::io::Result<Zeroizing<String>> {
    read_short_text_file(path, FILE_BYTES_MAX).map(Zeroizing::new)
}

/// Returns the keys of a profile.
pub(super) fn read_profile(path: &Path, name: &str) -> Result<IssuedKeys, String> {
    parse_profile(&read_secret_file(path).map_err(|error| format!("the file cannot be read: {error}"))?, name)
}

pub(super) fn parse_profile(text: &str, name: &str) -> Result<IssuedKeys, String> {
    let (mut is_inside, mut exists, mut entries) = (false, false, Vec::new());
    for line in text.lines().map(str::trim).filter(|line| !line.starts_with(['#', ';'])) {
        if let Some((section, _)) = line.strip_prefix('[').and_then(|rest| rest.split_once(']')) {
            is_inside = section.trim() == name;
            exists |= is_inside;
        } else if let Some((key, value)) = line.split_once('=').filter(|_| is_inside) {
            // A comment after a value begins with white space.
            let is_comment = |(at, _): &(usize, &str)| value[..*at].ends_with([' ', '\t']);
            let end = value.match_indices(['#', ';']).find(is_comment).map_or(value.len(), |(at, _)| at);
            entries.push((key.trim(), value[..end].trim()));
        }
    }
    if !exists {
        return Err(format!("the file has no section [{name}]"));
    }
    let entry = |name: &str| {
        entries.iter().rev().find(|(key, _)| key.eq_ignore_ascii_case(name)).map(|(_, value)| *value)
    };
    if let Some(key) = UNSUPPORTED.into_iter().find(|key| entry(key).is_some()) {
        return Err(format!("profiles with {key} are not supported; write the keys into the profile"));
    }
    let required = |name: &str| entry(name).ok_or_else(|| format!("the profile has no {name}"));
    IssuedKeys::new(
        required("aws_access_key_id")?,
        required("aws_secret_access_key")?,
        entry("aws_session_token"),
    )
}
