//! Condition keys, and the source of the value of each key
//! (<https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_condition-keys.html>,
//! <https://docs.aws.amazon.com/service-authorization/latest/reference/list_amazons3.html#amazons3-policy-keys>).
//!
//! [`KEYS`] lists all keys. A request cannot set a key that the server derives, because such a key is never
//! read from a header or a query parameter.

use std::borrow::Cow;

use percent_encoding::percent_decode_str;

use super::value::Value;
use super::value::Values;
use crate::base::Caller;
use crate::base::Principal;
use crate::base::Timestamp;
use crate::policy::EvaluationContext;
use crate::policy::document::PolicyError;
use crate::s3::date;

/// A condition key in a policy.
#[derive(Debug, Clone)]
pub(in crate::policy) struct ConditionKey {
    /// Name as the policy writes it. Comparisons ignore case.
    name: Box<str>,
    source: KeySource,
}

/// Source of the value of a key. Values in
/// [`ConditionContext::others`](crate::policy::ConditionContext::others) always take precedence.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum KeySource {
    /// Only [`ConditionContext::others`](crate::policy::ConditionContext::others) contains the value.
    Others,
    /// As `Others`, but no service defines this key.
    Unknown,
    /// A request header.
    Header(&'static str),
    /// A query parameter.
    Parameter(&'static str),
    ContentHash,
    CopySource,
    CreatesObject,
    MaxKeys,
    RetentionDays,
    CurrentTime,
    EpochTime,
    SourceIp,
    SecureTransport,
    TlsVersion,
    Region,
    AuthType,
    SignatureAge,
    SignatureVersion,
    ResourceAccount,
    RequestTags,
    RequestTagKeys,
    ObjectTags,
    ObjectTagKeys,
    ExistingTags,
    ResourceTags,
    /// An attribute of the caller.
    FromCaller(CallerAttribute),
    /// A claim that an identity provider made about the caller.
    Claim,
    /// Always `false`: no service sends requests on behalf of a caller.
    False,
}

/// Attributes of a caller that condition keys can read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum CallerAttribute {
    Account,
    Arn,
    IsService,
    IsMultiFactor,
    Tags,
    TokenIssued,
    Type,
    UserId,
    UserName,
}

use KeySource::FromCaller;
use KeySource::Header;
use KeySource::Others;
use KeySource::Parameter;

/// All keys of S3, and the keys that all services share. A name that ends in `/` is followed by a tag key.
const KEYS: [(&str, KeySource); 100] = [
    // Values that the client sets in the request.
    ("aws:Referer", Header("referer")),
    ("aws:UserAgent", Header("user-agent")),
    ("s3:delimiter", Parameter("delimiter")),
    ("s3:if-match", Header("if-match")),
    ("s3:if-none-match", Header("if-none-match")),
    ("s3:max-keys", KeySource::MaxKeys),
    ("s3:object-lock-legal-hold", Header("x-amz-object-lock-legal-hold")),
    ("s3:object-lock-mode", Header("x-amz-object-lock-mode")),
    ("s3:object-lock-remaining-retention-days", KeySource::RetentionDays),
    ("s3:object-lock-retain-until-date", Header("x-amz-object-lock-retain-until-date")),
    ("s3:prefix", Parameter("prefix")),
    ("s3:versionid", Parameter("versionId")),
    ("s3:x-amz-acl", Header("x-amz-acl")),
    ("s3:x-amz-bucket-namespace", Header("x-amz-bucket-namespace")),
    ("s3:x-amz-content-sha256", KeySource::ContentHash),
    ("s3:x-amz-copy-source", KeySource::CopySource),
    ("s3:x-amz-grant-full-control", Header("x-amz-grant-full-control")),
    ("s3:x-amz-grant-read", Header("x-amz-grant-read")),
    ("s3:x-amz-grant-read-acp", Header("x-amz-grant-read-acp")),
    ("s3:x-amz-grant-write", Header("x-amz-grant-write")),
    ("s3:x-amz-grant-write-acp", Header("x-amz-grant-write-acp")),
    ("s3:x-amz-metadata-directive", Header("x-amz-metadata-directive")),
    ("s3:x-amz-object-ownership", Header("x-amz-object-ownership")),
    ("s3:x-amz-server-side-encryption", Header("x-amz-server-side-encryption")),
    ("s3:x-amz-server-side-encryption-aws-kms-key-id", Header("x-amz-server-side-encryption-aws-kms-key-id")),
    (
        "s3:x-amz-server-side-encryption-customer-algorithm",
        Header("x-amz-server-side-encryption-customer-algorithm"),
    ),
    ("s3:x-amz-storage-class", Header("x-amz-storage-class")),
    ("s3:x-amz-website-redirect-location", Header("x-amz-website-redirect-location")),
    // Tags that the request sets.
    ("aws:RequestTag/", KeySource::RequestTags),
    ("aws:TagKeys", KeySource::RequestTagKeys),
    ("s3:RequestObjectTag/", KeySource::ObjectTags),
    ("s3:RequestObjectTagKeys", KeySource::ObjectTagKeys),
    // Values that the server derives from the request.
    ("aws:CurrentTime", KeySource::CurrentTime),
    ("aws:EpochTime", KeySource::EpochTime),
    ("aws:RequestedRegion", KeySource::Region),
    ("aws:SecureTransport", KeySource::SecureTransport),
    ("aws:SourceIp", KeySource::SourceIp),
    ("aws:ViaAWSService", KeySource::False),
    ("s3:authType", KeySource::AuthType),
    ("s3:InventoryAccessibleOptionalFields", Others),
    ("s3:LocationConstraint", Others),
    ("s3:ObjectCreationOperation", KeySource::CreatesObject),
    ("s3:signatureAge", KeySource::SignatureAge),
    ("s3:signatureversion", KeySource::SignatureVersion),
    ("s3:TlsVersion", KeySource::TlsVersion),
    // The caller.
    ("aws:FederatedProvider", KeySource::Claim),
    ("aws:MultiFactorAuthAge", KeySource::Claim),
    ("aws:MultiFactorAuthPresent", FromCaller(CallerAttribute::IsMultiFactor)),
    ("aws:PrincipalAccount", FromCaller(CallerAttribute::Account)),
    ("aws:PrincipalArn", FromCaller(CallerAttribute::Arn)),
    ("aws:PrincipalIsAWSService", FromCaller(CallerAttribute::IsService)),
    ("aws:PrincipalServiceName", Others),
    ("aws:PrincipalServiceNamesList", Others),
    ("aws:PrincipalTag/", FromCaller(CallerAttribute::Tags)),
    ("aws:PrincipalType", FromCaller(CallerAttribute::Type)),
    ("aws:SourceIdentity", KeySource::Claim),
    ("aws:TokenIssueTime", FromCaller(CallerAttribute::TokenIssued)),
    ("aws:userid", FromCaller(CallerAttribute::UserId)),
    ("aws:username", FromCaller(CallerAttribute::UserName)),
    ("holdall:ShareLink", KeySource::Claim),
    // The resource.
    ("aws:ResourceAccount", KeySource::ResourceAccount),
    ("aws:ResourceTag/", KeySource::ResourceTags),
    ("iam:ResourceTag/", KeySource::ResourceTags),
    ("s3:BucketTag/", KeySource::ResourceTags),
    ("s3:ExistingObjectTag/", KeySource::ExistingTags),
    ("s3:ResourceAccount", KeySource::ResourceAccount),
    ("s3:ResourceTag/", KeySource::ResourceTags),
    // Keys that only AWS sets: organizations, private networks, access points, and services that call each
    // other.
    ("aws:CalledVia", Others),
    ("aws:CalledViaFirst", Others),
    ("aws:CalledViaLast", Others),
    ("aws:Ec2InstanceSourcePrivateIPv4", Others),
    ("aws:Ec2InstanceSourceVpc", Others),
    ("aws:PrincipalOrgID", Others),
    ("aws:PrincipalOrgPaths", Others),
    ("aws:ResourceOrgID", Others),
    ("aws:ResourceOrgPaths", Others),
    ("aws:SourceAccount", Others),
    ("aws:SourceArn", Others),
    ("aws:SourceOrgID", Others),
    ("aws:SourceOrgPaths", Others),
    ("aws:SourceOwner", Others),
    ("aws:SourceVpc", Others),
    ("aws:SourceVpcArn", Others),
    ("aws:SourceVpce", Others),
    ("aws:VpceAccount", Others),
    ("aws:VpceOrgID", Others),
    ("aws:VpceOrgPaths", Others),
    ("aws:VpcSourceIp", Others),
    ("s3:AccessGrantsInstanceArn", Others),
    ("s3:AccessPointNetworkOrigin", Others),
    ("s3:AccessPointTag/", Others),
    ("s3:DataAccessPointAccount", Others),
    ("s3:DataAccessPointArn", Others),
    ("s3:destinationRegion", Others),
    ("s3:ExistingJobOperation", Others),
    ("s3:ExistingJobPriority", Others),
    ("s3:isReplicationPauseRequest", Others),
    ("s3:JobSuspendedCause", Others),
    ("s3:RequestJobOperation", Others),
    ("s3:RequestJobPriority", Others),
];

/// Default of `max-keys` for requests that list objects.
const MAX_KEYS_DEFAULT: &str = "1000";
/// Actions with this default, in lower case.
const LISTINGS: [&str; 2] = ["s3:listbucket", "s3:listbucketversions"];

/// Services whose keys are all in [`KEYS`].
const SERVICES_IN_TABLE: [&str; 2] = ["aws", "s3"];
/// Services whose keys only the server sets.
const SERVICES_WITH_SERVER_KEYS: [&str; 2] = ["iam", "sts"];
/// Other services of AWS whose keys can be in policies of any service. Requests never have them here
/// (<https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_iam-condition-keys.html>).
const FOREIGN_SERVICES: [&str; 6] = ["ec2", "glue", "identitystore", "lambda", "saml", "ssm"];

impl ConditionKey {
    /// Looks up a key by its name. Keys of unknown services are accepted. They only have a value if an
    /// identity provider sets them.
    pub fn parse(name: &str) -> Result<Self, PolicyError> {
        let Some((vendor, _)) =
            name.split_once(':').filter(|(vendor, rest)| !vendor.is_empty() && !rest.is_empty())
        else {
            return Err(PolicyError::new(
                "Actions/Conditions must be prefaced by a vendor, e.g., iam, sdb, ec2, etc.",
                INVALID_KEY,
            ));
        };
        let is_one_of = |vendors: [&str; 2]| vendors.iter().any(|known| vendor.eq_ignore_ascii_case(known));
        let source = match KEYS.iter().find(|(known, _)| is_name(known, name)) {
            Some((_, source)) => *source,
            None if is_one_of(SERVICES_IN_TABLE) => KeySource::Unknown,
            None if is_one_of(SERVICES_WITH_SERVER_KEYS) => Others,
            None => KeySource::Claim,
        };
        Ok(Self { name: name.into(), source })
    }

    /// Returns an error if no service defines this key. S3 rejects such policies; IAM accepts them.
    pub fn check_exists(&self) -> Result<(), PolicyError> {
        match self.source {
            KeySource::Unknown => Err(PolicyError::with_message(INVALID_KEY)),
            _ => Ok(()),
        }
    }

    /// Returns whether this is the key with this name. A name that ends in `/` is followed by a tag key.
    pub fn is(&self, name: &str) -> bool {
        is_name(name, &self.name)
    }

    /// Returns the URL of the identity provider that sets this key, without the scheme. `None` if it is another key.
    pub fn provider(&self) -> Option<&str> {
        let (provider, _) = self.name.rsplit_once(':')?;
        let is_service = FOREIGN_SERVICES.iter().any(|known| provider.eq_ignore_ascii_case(known));
        let is_claim = self.source == KeySource::Claim && !KEYS.iter().any(|(known, _)| self.is(known));
        (is_claim && !is_service).then_some(provider)
    }

    /// Returns whether the key reads a tag of an existing object.
    pub fn is_existing_tag(&self) -> bool {
        self.source == KeySource::ExistingTags
    }

    /// Returns whether the key reads the account that owns the resource.
    pub fn is_resource_account(&self) -> bool {
        self.source == KeySource::ResourceAccount
    }

    /// Returns whether the key reads the ACL of a request.
    pub fn is_grant(&self) -> bool {
        matches!(self.source, Header(name) if name == "x-amz-acl" || name.starts_with("x-amz-grant-"))
    }

    /// Returns the name, as the policy has it.
    pub const fn name(&self) -> &str {
        &self.name
    }

    /// Returns whether the key has a value in a request.
    pub fn has_value(&self, context: &EvaluationContext<'_>) -> bool {
        self.values(context) != Values::None
    }

    /// Returns the values of the key for a request.
    pub fn values<'a>(&'a self, context: &'a EvaluationContext<'_>) -> Values<'a> {
        let conditions = context.conditions;
        let given = conditions.others.iter().filter(|(name, _)| name.eq_ignore_ascii_case(&self.name));
        let given: Values<'_> = given.map(|(_, value)| Value::from(value.as_str())).collect();
        if given != Values::None {
            return given;
        }
        match self.source {
            Others | KeySource::Unknown => Values::None,
            // Only `*` keeps a write from replacing an object, which is what a policy with this key requires.
            Header(name @ "if-none-match") => {
                conditions.request.header(name).filter(|tags| tags.trim() == "*").into()
            }
            Header(name) => conditions.request.header(name).into(),
            Parameter(name) => conditions.request.parameter(name).into(),
            KeySource::ContentHash => {
                // Clients that do not sign a digest of the body, as in presigned URLs, sign this text
                // instead.
                let unsigned = context.caller().map(|_| Cow::Borrowed("UNSIGNED-PAYLOAD"));
                conditions.request.header("x-amz-content-sha256").or(unsigned).into()
            }
            KeySource::CopySource => {
                conditions.request.header("x-amz-copy-source").map(|text| copy_source(&text)).into()
            }
            KeySource::CreatesObject => {
                // The steps of a multipart upload need the same permission. For them, `others` contains `false`.
                (context.action == "s3:putobject").then(|| boolean(true)).into()
            }
            KeySource::MaxKeys => {
                let default = LISTINGS.contains(&context.action).then_some(MAX_KEYS_DEFAULT);
                conditions.request.parameter("max-keys").or(default).into()
            }
            KeySource::RetentionDays => {
                let until = conditions.request.header("x-amz-object-lock-retain-until-date");
                let until = until.and_then(|date| date::parse_iso(&date));
                until.map(|until| days(conditions.now, until).to_string()).into()
            }
            KeySource::CurrentTime => Values::One(Value::Time(conditions.now)),
            KeySource::EpochTime => Values::One(conditions.now.as_secs().to_string().into()),
            KeySource::SourceIp => conditions.source_ip.map(Value::Address).into(),
            KeySource::SecureTransport => Values::One(boolean(conditions.is_secure)),
            KeySource::TlsVersion => conditions.request.endpoint().and_then(|at| at.tls_version).into(),
            KeySource::Region => conditions.request.endpoint().map(|at| at.region).into(),
            KeySource::AuthType => conditions.signed.map(|signed| signed.auth_type).into(),
            KeySource::SignatureAge => {
                conditions.signed.map(|signed| signed.age_millis(conditions.now).to_string()).into()
            }
            KeySource::SignatureVersion => conditions.signed.map(|signed| signed.version).into(),
            KeySource::ResourceAccount => context.resource_account().into(),
            KeySource::ObjectTags | KeySource::ObjectTagKeys if context.is_about_bucket() => Values::None,
            KeySource::RequestTags | KeySource::ObjectTags => tag(conditions.request_tags, self.tag()).into(),
            KeySource::RequestTagKeys | KeySource::ObjectTagKeys => {
                conditions.request_tags.iter().map(|(key, _)| key.as_str().into()).collect()
            }
            KeySource::ExistingTags => tag(conditions.existing_tags, self.tag()).into(),
            KeySource::ResourceTags => tag(conditions.resource_tags, self.tag()).into(),
            KeySource::FromCaller(attribute) => match context.caller() {
                Some(caller) => self.of_caller(attribute, caller).into(),
                None => of_anonymous(attribute).into(),
            },
            KeySource::Claim => {
                context.caller().map(|caller| claims(caller, &self.name)).unwrap_or(Values::None)
            }
            KeySource::False => Values::One(boolean(false)),
        }
    }

    fn of_caller<'a>(&'a self, attribute: CallerAttribute, caller: &'a Caller) -> Option<Value<'a>> {
        let Caller { account, principal, session, .. } = caller;
        Some(match attribute {
            CallerAttribute::Account => account.to_string().into(),
            // For a session, this is the ARN of the role.
            CallerAttribute::Arn => match principal {
                Principal::AssumedRole { name, path, .. } => {
                    format!("arn:aws:iam::{account}:role{path}{name}").into()
                }
                _ => caller.arn.as_str().into(),
            },
            CallerAttribute::IsService => boolean(false),
            // Only temporary credentials can be issued after multi-factor authentication.
            CallerAttribute::IsMultiFactor => {
                session.as_ref()?;
                claims(caller, &self.name).into_one().unwrap_or_else(|| boolean(false))
            }
            CallerAttribute::Tags => tag(&caller.tags, self.tag())?.into(),
            CallerAttribute::TokenIssued => Value::Time(session.as_ref()?.issued),
            CallerAttribute::Type => match principal {
                Principal::Root => "Account",
                Principal::User { .. } => "User",
                Principal::AssumedRole { .. } => "AssumedRole",
                Principal::FederatedUser { .. } => "FederatedUser",
            }
            .into(),
            CallerAttribute::UserId => caller.user_id().into(),
            CallerAttribute::UserName => match principal {
                Principal::User { name, .. } => name.as_str().into(),
                _ => return None,
            },
        })
    }

    /// Returns the tag key that follows the slash.
    fn tag(&self) -> &str {
        self.name.split_once('/').map_or("", |(_, tag)| tag)
    }
}

const INVALID_KEY: &str = "Policy has an invalid condition key";

/// Returns whether `name` is this entry of [`KEYS`], or a tag below it.
fn is_name(known: &str, name: &str) -> bool {
    match known.strip_suffix('/') {
        None => known.eq_ignore_ascii_case(name),
        Some(family) => name
            .split_once('/')
            .is_some_and(|(prefix, tag)| prefix.eq_ignore_ascii_case(family) && !tag.is_empty()),
    }
}

/// Returns the attributes of an anonymous caller.
fn of_anonymous(attribute: CallerAttribute) -> Option<&'static str> {
    match attribute {
        CallerAttribute::Account | CallerAttribute::UserId => Some("anonymous"),
        CallerAttribute::Type => Some("Anonymous"),
        _ => None,
    }
}

/// Returns the value of a tag. An exact match of the key is preferred; otherwise case is ignored. The last
/// match counts, because session tags follow the tags of the role.
fn tag<'a>(tags: &'a [(String, String)], key: &str) -> Option<&'a str> {
    let exactly = tags.iter().rfind(|(name, _)| name == key);
    let matched = exactly.or_else(|| tags.iter().rfind(|(name, _)| name.eq_ignore_ascii_case(key)));
    matched.map(|(_, value)| value.as_str())
}

fn claims<'a>(caller: &'a Caller, name: &str) -> Values<'a> {
    caller
        .claims()
        .filter(|(claim, _)| claim.eq_ignore_ascii_case(name))
        .map(|(_, value)| value.into())
        .collect()
}

fn boolean(value: bool) -> Value<'static> {
    Value::Text(Cow::Borrowed(if value { "true" } else { "false" }))
}

/// Returns bucket and key in the form that policies use. Clients may percent-encode them, begin with a slash
/// or add a version id. None of this bypasses a condition.
fn copy_source(text: &str) -> String {
    let path = text.split_once("?versionId=").map_or(text, |(path, _)| path);
    let path = percent_decode_str(path).decode_utf8_lossy();
    path.strip_prefix('/').unwrap_or(&path).to_owned()
}

/// Returns the days from now until a date, rounded up.
fn days(now: Timestamp, until: Timestamp) -> u64 {
    const DAY_SECS: u64 = 24 * 60 * 60;
    until.since(now).as_secs().div_ceil(DAY_SECS)
}

#[cfg(test)]
#[path = "key_tests.rs"]
mod tests;
