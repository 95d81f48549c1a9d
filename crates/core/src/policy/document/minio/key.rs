//! Condition keys and variables, with the values that MinIO gives them.
//!
//! On MinIO, a client can add values to most keys with a header or parameter of the same name. Here it cannot.

use std::borrow::Cow;

use percent_encoding::percent_decode_str;

use super::ROOT_NAME;
use super::question::is_upload;
use crate::base::Principal;
use crate::base::Timestamp;
use crate::policy::EvaluationContext;
use crate::s3::date;

/// Tags by name.
pub(super) type TagList<'a> = &'a [(String, String)];

/// Header with the end of a retention.
const RETAIN_UNTIL: &str = "x-amz-object-lock-retain-until-date";

/// Source of the values of a key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum MinioKey {
    Header(Box<str>),
    /// A header that counts as empty if it is missing.
    HeaderOrEmpty(&'static str),
    Parameter(&'static str),
    /// A claim of the session, by its full name.
    Claim(Box<str>),
    Tag(Box<str>),
    TagKeys,
    UserName,
    UserId,
    Groups,
    PrincipalType,
    SourceIp,
    SecureTransport,
    CurrentTime,
    EpochTime,
    VersionId,
    AuthType,
    SignatureVersion,
    SignatureAge,
    RetentionDays,
    /// A key that has no value in any request that a policy decides here.
    Never,
}

impl MinioKey {
    /// Returns the key that a condition names, if MinIO has it.
    pub fn parse(name: &str) -> Option<Self> {
        if let Some(("s3:ExistingObjectTag" | "s3:RequestObjectTag", tag)) = name.split_once('/') {
            return Some(Self::Tag(tag.into()));
        }
        Some(match name {
            "s3:RequestObjectTagKeys" => Self::TagKeys,
            "s3:prefix" => Self::Parameter("prefix"),
            "s3:delimiter" => Self::Parameter("delimiter"),
            "s3:max-keys" => Self::Parameter("max-keys"),
            "s3:versionid" => Self::VersionId,
            "s3:object-lock-remaining-retention-days" => Self::RetentionDays,
            "s3:object-lock-mode" | "s3:object-lock-legal-hold" | "s3:object-lock-retain-until-date" => {
                Self::Header(name.replacen("s3:", "x-amz-", 1).into())
            }
            "s3:x-amz-copy-source"
            | "s3:x-amz-metadata-directive"
            | "s3:x-amz-server-side-encryption"
            | "s3:x-amz-server-side-encryption-aws-kms-key-id"
            | "s3:x-amz-server-side-encryption-customer-algorithm"
            | "s3:x-amz-storage-class" => Self::Header(name.strip_prefix("s3:")?.into()),
            "sts:DurationSeconds" => Self::Never,
            _ => return Self::variable(name),
        })
    }

    /// Returns the key that a variable names. Only the keys that every action has can be variables.
    fn variable(name: &str) -> Option<Self> {
        Some(match name {
            "aws:username" | "ldap:username" => Self::UserName,
            "aws:userid" => Self::UserId,
            "aws:groups" | "ldap:groups" | "jwt:groups" => Self::Groups,
            "aws:principaltype" => Self::PrincipalType,
            "aws:Referer" => Self::HeaderOrEmpty("referer"),
            "aws:UserAgent" => Self::HeaderOrEmpty("user-agent"),
            "aws:SourceIp" => Self::SourceIp,
            "aws:SecureTransport" => Self::SecureTransport,
            "aws:CurrentTime" => Self::CurrentTime,
            "aws:EpochTime" => Self::EpochTime,
            "s3:authType" => Self::AuthType,
            "s3:signatureversion" => Self::SignatureVersion,
            "s3:signatureAge" => Self::SignatureAge,
            "s3:x-amz-content-sha256" => Self::Header("x-amz-content-sha256".into()),
            "s3:LocationConstraint" => Self::Never,
            _ if name == "ldap:user" || name.starts_with("jwt:") => Self::Claim(name.into()),
            _ => return None,
        })
    }

    /// Returns the values for a request.
    pub fn values<'a>(&self, context: &'a EvaluationContext<'_>, tags: TagList<'a>) -> Vec<Cow<'a, str>> {
        match self {
            Self::Claim(name) => claims(context, name).collect(),
            Self::Groups => claims(context, "jwt:groups").chain(claims(context, "ldap:groups")).collect(),
            Self::TagKeys => tags.iter().map(|(name, _)| Cow::from(name)).collect(),
            Self::Tag(tag) => {
                tags.iter().filter(|(name, _)| **name == **tag).map(|(_, value)| value.into()).collect()
            }
            _ => self.value(context).into_iter().collect(),
        }
    }

    /// Returns the value of a key that has at most one.
    fn value<'a>(&self, context: &'a EvaluationContext<'_>) -> Option<Cow<'a, str>> {
        let (conditions, request) = (context.conditions, context.conditions.request);
        Some(match self {
            // MinIO does not show the body of this request to conditions.
            Self::Header(name)
                if context.operation == "PutObjectLegalHold" && name.ends_with("legal-hold") =>
            {
                return None;
            }
            Self::Header(name) => request.header(name)?,
            Self::HeaderOrEmpty(name) => request.header(name).unwrap_or_default(),
            Self::Parameter(name) => request.parameter(name)?.into(),
            Self::UserName => claims(context, "ldap:username").next().unwrap_or_else(|| user_name(context)),
            Self::UserId => claims(context, "ldap:user").next().unwrap_or_else(|| user_name(context)),
            Self::PrincipalType => principal_type(context).into(),
            Self::SourceIp => conditions.source_ip?.to_canonical().to_string().into(),
            Self::SecureTransport => conditions.is_secure.to_string().into(),
            Self::CurrentTime => date::iso(Timestamp::from_secs(conditions.now.as_secs())).into(),
            Self::EpochTime => conditions.now.as_secs().to_string().into(),
            Self::VersionId => {
                let of_source = || {
                    let source = request.header("x-amz-copy-source")?;
                    Some(Cow::Owned(source.split_once("?versionId=")?.1.to_owned()))
                };
                request.parameter("versionId").map(Cow::Borrowed).or_else(of_source).unwrap_or_default()
            }
            Self::AuthType => conditions.signed.map_or("", |signed| signed.auth_type).into(),
            Self::SignatureVersion => conditions.signed.map_or("", |signed| signed.version).into(),
            Self::SignatureAge => {
                let presigned = conditions.signed.filter(|signed| signed.auth_type == "REST-QUERY-STRING")?;
                presigned.age_millis(conditions.now).to_string().into()
            }
            Self::RetentionDays if context.operation == "PutObjectRetention" => {
                let until = date::parse_iso(&request.header(RETAIN_UNTIL)?)?;
                until.since(conditions.now).as_secs().div_ceil(24 * 60 * 60).to_string().into()
            }
            Self::RetentionDays
            | Self::Never
            | Self::Claim(_)
            | Self::Groups
            | Self::TagKeys
            | Self::Tag(_) => {
                return None;
            }
        })
    }
}

/// Returns the tags that MinIO shows to conditions. It has one list for the keys of existing tags and of requested tags.
pub(super) fn visible_tags<'a>(context: &EvaluationContext<'a>) -> TagList<'a> {
    let conditions = context.conditions;
    match context.operation {
        "PutObjectTagging" => conditions.request_tags,
        "CopyObject" if conditions.request.header("x-amz-tagging").is_none() => &[],
        operation if is_upload(operation) => conditions.request_tags,
        "GetObject" | "HeadObject" | "GetObjectTagging" | "DeleteObjectTagging" | "" => {
            conditions.existing_tags
        }
        _ => &[],
    }
}

/// Replaces the variables in a text. A variable without a value stays as it is. Returns `None` if a value contains a wildcard,
/// which MinIO would obey, or if the text costs too many steps.
pub(super) fn expand<'a>(text: &'a str, context: &EvaluationContext<'_>) -> Option<Cow<'a, str>> {
    if !text.contains("${") {
        return Some(Cow::Borrowed(text));
    }
    let (mut expanded, mut rest) = (String::new(), text);
    while let Some((before, after)) = rest.split_once("${")
        && let Some((name, after)) = after.split_once('}')
    {
        expanded.push_str(before);
        let values = MinioKey::variable(name).map(|key| key.values(context, &[])).unwrap_or_default();
        match values.first().filter(|value| !value.is_empty()) {
            Some(value) if value.contains(['*', '?']) || !context.spend(value.len()) => return None,
            Some(value) => expanded.push_str(value),
            None => expanded.extend(["${", name, "}"]),
        }
        rest = after;
    }
    Some(Cow::Owned(expanded + rest))
}

fn claims<'a>(context: &'a EvaluationContext<'_>, name: &str) -> impl Iterator<Item = Cow<'a, str>> {
    let claims = context.caller().into_iter().flat_map(|caller| caller.claims());
    claims.filter(move |(claim, _)| claim.eq_ignore_ascii_case(name)).map(|(_, value)| Cow::from(value))
}

/// Returns the name of the user as MinIO spells it. Sessions of roles and federated users have their unique id.
fn user_name<'a>(context: &'a EvaluationContext<'_>) -> Cow<'a, str> {
    match context.caller() {
        None => Cow::Borrowed(""),
        Some(caller) => match &caller.principal {
            Principal::User { name, .. } => percent_decode_str(name).decode_utf8_lossy(),
            _ => match caller.tags.iter().find(|(key, _)| key == ROOT_NAME) {
                Some((_, name)) => Cow::from(name),
                None => Cow::Owned(caller.user_id()),
            },
        },
    }
}

fn principal_type(context: &EvaluationContext<'_>) -> &'static str {
    match context.caller() {
        None => "Anonymous",
        Some(caller) if caller.is_root() => "Account",
        // Service accounts count as sessions.
        Some(caller) if caller.session.is_some() || context.has_session_policies => "AssumedRole",
        Some(_) => "User",
    }
}
