//! Decides which notification rules an event matches, and under which name.
//!
//! MinIO has names of its own for some events, counts more events as `s3:ObjectCreated:*` and `s3:ObjectRemoved:*` than AWS
//! does, and reads `*` in filters as a wildcard. AWS decodes filters like a query. A rule matches if it does so on AWS or on
//! MinIO. The reading of AWS comes first.

use percent_encoding::percent_decode_str;

use super::event::EventType;
use super::notification::AWS_EVENTS;
use super::notification::LOCAL_TARGET;
use super::notification::NotificationRule;
use super::notification::Notifications;
use super::notification::includes;

/// The names of an event.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum EventName {
    /// An event with a type. MinIO may have another name for it.
    Typed(EventType),
    /// An event that only MinIO has, with the most similar type.
    OfMinio(&'static str, EventType),
}

impl EventName {
    pub const PUT_RETENTION: Self = Self::OfMinio("s3:ObjectCreated:PutRetention", EventType::PutAcl);
    pub const PUT_LEGAL_HOLD: Self = Self::OfMinio("s3:ObjectCreated:PutLegalHold", EventType::PutAcl);
    pub const GET_RETENTION: Self = Self::OfMinio("s3:ObjectAccessed:GetRetention", EventType::Head);
    pub const GET_LEGAL_HOLD: Self = Self::OfMinio("s3:ObjectAccessed:GetLegalHold", EventType::Head);
    pub const ATTRIBUTES: Self = Self::OfMinio("s3:ObjectAccessed:Attributes", EventType::Head);
    pub const NOTHING_REMOVED: Self = Self::OfMinio("s3:ObjectRemoved:NoOP", EventType::Delete);

    pub const fn kind(self) -> EventType {
        match self {
            Self::Typed(kind) | Self::OfMinio(_, kind) => kind,
        }
    }

    /// Returns the name in MinIO, if it differs from that of the type.
    const fn in_minio(self) -> Option<&'static str> {
        match self {
            Self::OfMinio(name, _) => Some(name),
            Self::Typed(EventType::PutTagging) => Some("s3:ObjectCreated:PutTagging"),
            Self::Typed(EventType::DeleteTagging) => Some("s3:ObjectCreated:DeleteTagging"),
            Self::Typed(EventType::Expire) => Some(EventType::Delete.name()),
            Self::Typed(EventType::ExpireByDeleteMarker) => Some(EventType::DeleteMarkerCreated.name()),
            Self::Typed(EventType::Transition) => Some("s3:ObjectTransition:Complete"),
            Self::Typed(_) => None,
        }
    }
}

/// A rule that an event matches.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RuleMatch<'a> {
    pub rule: &'a NotificationRule,
    /// The name in MinIO, if the rule only includes that one.
    pub minio_name: Option<&'static str>,
    /// `true` if AWS would accept the rule, but not send the event.
    pub is_implied: bool,
    /// `true` if MinIO would not send the event.
    pub is_only_for_aws: bool,
}

/// Returns the best match for each target.
pub fn matches<'a>(rules: &'a Notifications, name: EventName, key: &str) -> Vec<RuleMatch<'a>> {
    let rank = |found: &RuleMatch<'_>| (found.is_only_for_aws, found.is_implied, found.minio_name.is_some());
    let mut best: Vec<RuleMatch<'a>> = Vec::new();
    for found in rules.rules.iter().filter_map(|rule| match_rule(rule, name, key)) {
        match best.iter_mut().find(|other| other.rule.target() == found.rule.target()) {
            Some(other) if rank(&found) < rank(other) => *other = found,
            Some(_) => {}
            None => best.push(found),
        }
    }
    best
}

fn match_rule<'a>(rule: &'a NotificationRule, name: EventName, key: &str) -> Option<RuleMatch<'a>> {
    let including = |name: &'static str| rule.events.iter().filter(move |event| includes(event, name));
    let (minio_name, is_name_implied) = match name {
        EventName::Typed(kind) if including(kind.name()).next().is_some() => (None, false),
        _ => {
            let name = name.in_minio().filter(|name| including(name).next().is_some())?;
            (Some(name), including(name).all(|event| AWS_EVENTS.contains(&event.as_str())))
        }
    };
    let (prefix, suffix) = (rule.prefix.as_deref().unwrap_or(""), rule.suffix.as_deref().unwrap_or(""));
    let is_literal = key.starts_with(prefix) && key.ends_with(suffix);
    let matches_on_aws = is_literal || (key.starts_with(&decoded(prefix)) && key.ends_with(&decoded(suffix)));
    let is_implied = is_name_implied || !matches_on_aws;
    let is_for_aws = rule.arn.starts_with("arn:") && !rule.arn.starts_with(LOCAL_TARGET);
    // A rule with an ARN of AWS has the meaning of AWS, whatever format its target has.
    let matches_on_minio =
        if is_for_aws { !is_implied } else { is_literal || matches_wildcards(prefix, suffix, key) };
    (matches_on_minio || !is_implied).then_some(RuleMatch {
        rule,
        minio_name,
        is_implied,
        is_only_for_aws: !matches_on_minio,
    })
}

/// Returns a filter as AWS reads it: URL-encoded, with `+` for a space.
fn decoded(filter: &str) -> String {
    percent_decode_str(&filter.replace('+', " ")).decode_utf8_lossy().into_owned()
}

/// Returns whether a key matches `PREFIX*SUFFIX`, where each `*` stands for any text.
fn matches_wildcards(prefix: &str, suffix: &str, key: &str) -> bool {
    let (mut starts, mut ends) = (prefix.split('*'), suffix.split('*'));
    let (first, last) = (starts.next().unwrap_or(""), ends.next_back().unwrap_or(""));
    let middle = key.strip_prefix(first).and_then(|rest| rest.strip_suffix(last));
    let after = |rest, part| str::split_once(rest, part).map(|(_, after)| after);
    middle.and_then(|middle| starts.chain(ends).try_fold(middle, after)).is_some()
}

#[cfg(test)]
#[path = "event_match_tests.rs"]
mod tests;
