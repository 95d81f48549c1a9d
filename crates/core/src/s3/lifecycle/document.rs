//! Parses and writes `LifecycleConfiguration`
//! (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketLifecycleConfiguration.html>).

use std::borrow::Cow;
use std::collections::HashSet;

use super::Expiration;
use super::Filter;
use super::FilterForm;
use super::KeyExpiration;
use super::LifecycleConfiguration;
use super::LifecycleRule;
use super::MinimumSize;
use super::Noncurrent;
use super::NoncurrentTransition;
use super::Transition;
use super::TransitionTime;
use crate::base::Timestamp;
use crate::s3::date;
use crate::s3::document::flag;
use crate::s3::document::is_enabled;
use crate::s3::document::root;
use crate::s3::document::tag;
use crate::s3::tagging::Tags;
use crate::s3::xml::read::Element;
use crate::s3::xml::read::Malformed;
use crate::s3::xml::write::Writer;

/// Maximum number of rules of a bucket.
pub const RULES_MAX: usize = 1000;

/// Maximum length of a rule's id in bytes.
const ID_BYTES_MAX: usize = 255;

/// Storage classes that a transition can select.
const CLASSES: [&str; 6] =
    ["STANDARD_IA", "ONEZONE_IA", "INTELLIGENT_TIERING", "GLACIER", "GLACIER_IR", "DEEP_ARCHIVE"];

/// The configuration is invalid.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum InvalidLifecycle {
    /// The document does not match the schema.
    #[error(transparent)]
    Malformed(#[from] Malformed),
    /// A value is out of range.
    #[error("{0}")]
    Argument(Cow<'static, str>),
    /// Two settings contradict each other.
    #[error("{0}")]
    Request(&'static str),
}

type Read<T> = Result<T, InvalidLifecycle>;

fn argument(message: impl Into<Cow<'static, str>>) -> InvalidLifecycle {
    InvalidLifecycle::Argument(message.into())
}

/// Parses the part of a configuration that AWS defines. `name` creates ids for rules without one.
pub fn read(document: &[u8], name: impl FnMut() -> String) -> Read<LifecycleConfiguration> {
    read_with_keys(document, name).map(|(lifecycle, _)| lifecycle)
}

/// Parses a configuration, and its actions that delete whole keys. `name` creates ids for rules without one.
pub fn read_with_keys(
    document: &[u8],
    mut name: impl FnMut() -> String,
) -> Read<(LifecycleConfiguration, Vec<KeyExpiration>)> {
    let root = root(document, "LifecycleConfiguration")
        .or_else(|_| root(document, "BucketLifecycleConfiguration"))?;
    let (mut rules, mut keys) = (Vec::new(), Vec::new());
    let mut ids = HashSet::new();
    for element in root.all("Rule") {
        let mut rule = rule(element)?;
        if rule.id.is_empty() {
            rule.id = name();
        }
        if !ids.insert(rule.id.clone()) {
            return Err(argument("Rule ID must be unique. Found same ID for more than one rule"));
        }
        keys.extend(key_expiration(element, &rule)?);
        rules.push(rule);
    }
    if rules.is_empty() || rules.len() > RULES_MAX {
        return Err(Malformed.into());
    }
    Ok((LifecycleConfiguration { rules, minimum: MinimumSize::default() }, keys))
}

/// Returns an action of a rule, unless it is empty. Some clients send empty elements for actions that a rule does not have.
fn action<'a>(rule: &'a Element, name: &str) -> Option<&'a Element> {
    rule.child(name).filter(|action| !action.children.is_empty())
}

fn key_expiration(element: &Element, rule: &LifecycleRule) -> Read<Option<KeyExpiration>> {
    if action(element, "AllVersionsExpiration").is_some() {
        return Err(InvalidLifecycle::Request(
            "AllVersionsExpiration is not supported. Use ExpiredObjectAllVersions or DelMarkerExpiration",
        ));
    }
    let all_versions = element.child("Expiration").map(|action| flag(action, "ExpiredObjectAllVersions"));
    let all_versions = all_versions.transpose()?.flatten() == Some(true);
    if all_versions && !matches!(rule.expiration, Some(Expiration::Days(_))) {
        return Err(InvalidLifecycle::Request("ExpiredObjectAllVersions can only be specified with Days"));
    }
    let marker_days =
        action(element, "DelMarkerExpiration").map(|action| positive(action, "Days")).transpose()?;
    if marker_days.is_some() && !rule.filter.tags.is_empty() {
        return Err(InvalidLifecycle::Request("DelMarkerExpiration cannot be specified with Tags"));
    }
    let acts = all_versions || marker_days.is_some();
    Ok(acts.then(|| KeyExpiration { rule: rule.clone(), all_versions, marker_days }))
}

fn rule(element: &Element) -> Read<LifecycleRule> {
    let id = element.text_of("ID").unwrap_or_default().to_owned();
    if id.len() > ID_BYTES_MAX {
        return Err(argument("ID length should not exceed allowed limit of 255"));
    }
    let is_enabled = is_enabled(element)?;
    let abort = element.child("AbortIncompleteMultipartUpload");
    let rule = LifecycleRule {
        id,
        is_enabled,
        filter: filter(element)?,
        expiration: element.child("Expiration").map(expiration).transpose()?.flatten(),
        noncurrent: element.child("NoncurrentVersionExpiration").map(noncurrent).transpose()?,
        abort_days: abort.map(|abort| positive(abort, "DaysAfterInitiation")).transpose()?,
        transitions: element.all("Transition").map(transition).collect::<Read<_>>()?,
        noncurrent_transitions: element
            .all("NoncurrentVersionTransition")
            .map(noncurrent_transition)
            .collect::<Read<_>>()?,
    };
    if element.child("Expiration").or_else(|| action(element, "DelMarkerExpiration")).is_none()
        && !acts(&rule)
    {
        return Err(InvalidLifecycle::Request("At least one action needs to be specified in a rule"));
    }
    check(&rule)?;
    Ok(rule)
}

const fn acts(rule: &LifecycleRule) -> bool {
    rule.expiration.is_some()
        || rule.noncurrent.is_some()
        || rule.abort_days.is_some()
        || !rule.transitions.is_empty()
        || !rule.noncurrent_transitions.is_empty()
}

fn check(rule: &LifecycleRule) -> Read<()> {
    if rule.abort_days.is_some() && rule.filter.reads_contents() {
        return Err(InvalidLifecycle::Request(
            "AbortIncompleteMultipartUpload cannot be specified with Tags or object sizes",
        ));
    }
    if rule.expiration == Some(Expiration::DeleteMarker) && !rule.filter.tags.is_empty() {
        return Err(InvalidLifecycle::Request("ExpiredObjectDeleteMarker cannot be specified with Tags"));
    }
    Ok(())
}

/// Conditions that a filter can contain.
const CONDITIONS: [&str; 5] = ["Prefix", "Tag", "Tags", "ObjectSizeGreaterThan", "ObjectSizeLessThan"];

fn filter(rule: &Element) -> Read<Filter> {
    let prefix = |element: &Element| element.text_of("Prefix").map(str::to_owned);
    let Some(outer) = rule.child("Filter") else {
        let prefix = prefix(rule).ok_or(Malformed)?;
        return Ok(Filter { prefix: Some(prefix), ..Filter::default() });
    };
    if rule.child("Prefix").is_some() {
        return Err(Malformed.into());
    }
    let (element, form) = match outer.child("And") {
        // Ignoring an unknown condition would apply the rule to more objects than the client wants.
        Some(and) if outer.children.len() > 1 || and.children.is_empty() => return Err(Malformed.into()),
        Some(and) => (and, FilterForm::And),
        None => (outer, FilterForm::Single),
    };
    if element.children.iter().any(|child| !CONDITIONS.contains(&child.name.as_str())) {
        return Err(Malformed.into());
    }
    // Old clients send the tags inside a `Tags` element.
    let listed = element.child("Tags").into_iter().flat_map(|tags| tags.all("Tag"));
    let tags: Tags = element.all("Tag").chain(listed).map(tag).collect::<Result<_, Malformed>>()?;
    let filter = Filter {
        form,
        prefix: prefix(element),
        tags,
        size_above: element.number("ObjectSizeGreaterThan")?,
        size_below: element.number("ObjectSizeLessThan")?,
    };
    if let (Some(above), Some(below)) = (filter.size_above, filter.size_below)
        && above.saturating_add(1) >= below
    {
        return Err(InvalidLifecycle::Request(
            "'ObjectSizeLessThan' has to be a value greater than 'ObjectSizeGreaterThan'",
        ));
    }
    Ok(filter)
}

fn positive(element: &Element, name: &'static str) -> Read<u32> {
    let days = element.number::<i64>(name)?.ok_or(Malformed)?;
    let wrong = || argument(format!("'{name}' must be a positive integer"));
    u32::try_from(days).ok().filter(|days| *days > 0).ok_or_else(wrong)
}

fn keep(element: &Element) -> Read<Option<u32>> {
    match element.child("NewerNoncurrentVersions") {
        Some(_) => positive(element, "NewerNoncurrentVersions").map(Some),
        None => Ok(None),
    }
}

fn midnight(text: &str) -> Read<Timestamp> {
    let at = date::parse_iso(text).ok_or(Malformed)?;
    match at.as_millis() % 86_400_000 {
        0 => Ok(at),
        _ => Err(argument("'Date' must be at midnight GMT")),
    }
}

/// Parses `Expiration`. `ExpiredObjectDeleteMarker` with the value `false` has no effect, so the result can be `None`.
fn expiration(element: &Element) -> Read<Option<Expiration>> {
    let marker = flag(element, "ExpiredObjectDeleteMarker")?;
    match (element.child("Days"), element.text_of("Date"), marker) {
        (Some(_), None, None | Some(false)) => positive(element, "Days").map(Expiration::Days).map(Some),
        (None, Some(date), None | Some(false)) => midnight(date).map(Expiration::Date).map(Some),
        (None, None, Some(true)) => Ok(Some(Expiration::DeleteMarker)),
        (None, None, Some(false)) => Ok(None),
        _ => Err(Malformed.into()),
    }
}

/// Parses `NoncurrentVersionExpiration`. As on MinIO, a number of versions is enough.
fn noncurrent(element: &Element) -> Read<Noncurrent> {
    let keep = keep(element)?;
    let has_no_days = keep.is_some() && element.child("NoncurrentDays").is_none();
    Ok(Noncurrent { days: if has_no_days { 0 } else { positive(element, "NoncurrentDays")? }, keep })
}

fn storage_class(element: &Element) -> Read<String> {
    let class = element.text_of("StorageClass").map(str::trim).filter(|class| CLASSES.contains(class));
    Ok(class.ok_or(Malformed)?.to_owned())
}

/// Parses the days of a transition, which can be zero.
fn days(element: &Element, name: &'static str) -> Read<Option<u32>> {
    let wrong = |_| argument(format!("'{name}' in Transition action must be nonnegative"));
    element.number::<i64>(name)?.map(u32::try_from).transpose().map_err(wrong)
}

fn transition(element: &Element) -> Read<Transition> {
    let at = match (days(element, "Days")?, element.text_of("Date")) {
        (Some(days), None) => TransitionTime::Days(days),
        (None, Some(date)) => TransitionTime::Date(midnight(date)?),
        _ => return Err(Malformed.into()),
    };
    Ok(Transition { at, storage_class: storage_class(element)? })
}

fn noncurrent_transition(element: &Element) -> Read<NoncurrentTransition> {
    let days = days(element, "NoncurrentDays")?.ok_or(Malformed)?;
    Ok(NoncurrentTransition { days, keep: keep(element)?, storage_class: storage_class(element)? })
}

/// Writes a configuration as the client sent it.
pub fn write(lifecycle: &LifecycleConfiguration) -> Vec<u8> {
    write_with_keys(lifecycle, &[])
}

/// Writes a configuration with its actions that delete whole keys.
pub fn write_with_keys(lifecycle: &LifecycleConfiguration, keys: &[KeyExpiration]) -> Vec<u8> {
    let mut writer = Writer::document("LifecycleConfiguration", 256 + lifecycle.rules.len() * 512);
    for rule in &lifecycle.rules {
        writer.open("Rule").text("ID", &rule.id);
        write_filter(&mut writer, &rule.filter);
        writer.text("Status", if rule.is_enabled { "Enabled" } else { "Disabled" });
        write_actions(&mut writer, rule, keys.iter().find(|key| key.rule == *rule));
        writer.close("Rule");
    }
    writer.finish("LifecycleConfiguration")
}

fn write_filter(writer: &mut Writer, filter: &Filter) {
    if filter.form == FilterForm::Prefix {
        writer.optional("Prefix", filter.prefix.as_deref());
        return;
    }
    writer.open("Filter");
    if filter.form == FilterForm::And {
        writer.open("And");
    }
    writer.optional("Prefix", filter.prefix.as_deref());
    for (key, value) in &filter.tags {
        writer.open("Tag").text("Key", key).text("Value", value).close("Tag");
    }
    writer.optional_number("ObjectSizeGreaterThan", filter.size_above);
    writer.optional_number("ObjectSizeLessThan", filter.size_below);
    if filter.form == FilterForm::And {
        writer.close("And");
    }
    writer.close("Filter");
}

fn write_actions(writer: &mut Writer, rule: &LifecycleRule, key: Option<&KeyExpiration>) {
    if let Some(days) = key.and_then(|key| key.marker_days) {
        writer.open("DelMarkerExpiration").number("Days", u64::from(days)).close("DelMarkerExpiration");
    } else if !acts(rule) {
        // No other action of a document has no effect.
        writer.open("Expiration").boolean("ExpiredObjectDeleteMarker", false).close("Expiration");
    }
    if let Some(expiration) = rule.expiration {
        writer.open("Expiration");
        match expiration {
            Expiration::Days(days) => writer.number("Days", u64::from(days)),
            Expiration::Date(date) => writer.date("Date", date),
            Expiration::DeleteMarker => writer.boolean("ExpiredObjectDeleteMarker", true),
        };
        if key.is_some_and(|key| key.all_versions) {
            writer.boolean("ExpiredObjectAllVersions", true);
        }
        writer.close("Expiration");
    }
    for transition in &rule.transitions {
        writer.open("Transition");
        match transition.at {
            TransitionTime::Days(days) => writer.number("Days", u64::from(days)),
            TransitionTime::Date(date) => writer.date("Date", date),
        };
        writer.text("StorageClass", &transition.storage_class).close("Transition");
    }
    for transition in &rule.noncurrent_transitions {
        writer.open("NoncurrentVersionTransition").number("NoncurrentDays", u64::from(transition.days));
        writer.optional_number("NewerNoncurrentVersions", transition.keep.map(u64::from));
        writer.text("StorageClass", &transition.storage_class).close("NoncurrentVersionTransition");
    }
    if let Some(Noncurrent { days, keep }) = rule.noncurrent {
        writer.open("NoncurrentVersionExpiration");
        writer.optional_number("NoncurrentDays", (days > 0).then_some(u64::from(days)));
        writer.optional_number("NewerNoncurrentVersions", keep.map(u64::from));
        writer.close("NoncurrentVersionExpiration");
    }
    if let Some(days) = rule.abort_days {
        writer.open("AbortIncompleteMultipartUpload").number("DaysAfterInitiation", u64::from(days));
        writer.close("AbortIncompleteMultipartUpload");
    }
}
