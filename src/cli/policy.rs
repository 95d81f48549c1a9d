//! `holdall policy`: evaluates policies for a request, without a server.

use std::borrow::Cow;
use std::path::Path;
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;

use anyhow::Context as _;
use clap::Args;
use clap::Subcommand;

use super::exit_codes::FAILURE;
use super::exit_codes::UNDECIDED;
use super::exit_codes::fail;
use super::input_output::read_file;
use super::terminal;
use holdall_core::base::AccountId;
use holdall_core::base::Caller;
use holdall_core::base::Identity;
use holdall_core::base::MAIN_CANONICAL_ID;
use holdall_core::base::Principal;
use holdall_core::base::Session;
use holdall_core::base::SignatureInfo;
use holdall_core::policy::AccessRequest;
use holdall_core::policy::ConditionContext;
use holdall_core::policy::PolicyDocument;
use holdall_core::policy::PolicySource;
use holdall_core::policy::PolicyType;
use holdall_core::policy::PrincipalPolicies;
use holdall_core::policy::Reason;
use holdall_core::policy::RequestValues;
use holdall_core::policy::RequiredPermission;
use holdall_core::policy::ResourcePolicies;
use holdall_core::policy::evaluate;
use holdall_core::s3::name::BucketName;
use holdall_core::sys::clock::Clock as _;
use holdall_core::sys::clock::SystemClock;

/// Test policies
#[derive(Debug, Args)]
pub(super) struct PolicyArgs {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Test whether policies allow a request, and show the deciding statement
    Simulate(SimulateArgs),
}

#[derive(Debug, Args)]
#[command(after_help = "\
This command needs no server. Condition keys without --context have no value: the request has no
headers and no source address, and does not use TLS.

Examples:
  holdall policy simulate --identity home.json \\
    arn:aws:iam::000000000000:user/ann s3:ListBucket arn:aws:s3:::docs --context s3:prefix=home/ann/
  holdall policy simulate --bucket-policy docs.json anonymous s3:GetObject arn:aws:s3:::docs/a.txt")]
struct SimulateArgs {
    /// Sender of the request: the ARN of a user, role, session or account root user, or anonymous
    principal: String,
    /// Action of the request, such as s3:GetObject
    action: String,
    /// ARN of the resource; omit it for actions such as s3:ListAllMyBuckets
    resource: Option<String>,
    /// Identity-based policy of the user, its groups, or the role; can be repeated
    #[arg(long, value_name = "FILE")]
    identity: Vec<PathBuf>,
    /// Permissions boundary of the user or role
    #[arg(long, value_name = "FILE")]
    boundary: Option<PathBuf>,
    /// Session policy; can be repeated, and each must allow the request
    #[arg(long, value_name = "FILE")]
    session: Vec<PathBuf>,
    /// Policy of the bucket
    #[arg(long, value_name = "FILE", conflicts_with = "trust_policy")]
    bucket_policy: Option<PathBuf>,
    /// Trust policy of the role to assume
    #[arg(long, value_name = "FILE")]
    trust_policy: Option<PathBuf>,
    /// Account that owns the resource [default: the account in its ARN, or that of the principal]
    #[arg(long, value_name = "ACCOUNT")]
    owner: Option<String>,
    /// Condition key and its value, such as aws:SourceIp=192.0.2.1; can be repeated
    #[arg(long, value_name = "KEY=VALUE", value_parser = parse_context)]
    context: Vec<(String, String)>,
}

fn parse_context(text: &str) -> Result<(String, String), String> {
    match text.split_once('=') {
        Some((key, value)) if key.contains(':') => Ok((key.to_owned(), value.to_owned())),
        _ => Err("expected a condition key, an equals sign and a value".to_owned()),
    }
}

/// Runs `holdall policy`.
pub(super) fn run(args: &PolicyArgs) -> ExitCode {
    let Command::Simulate(args) = &args.command;
    match simulate(args) {
        Ok((is_allowed, text)) => {
            terminal::print(text);
            if is_allowed { ExitCode::SUCCESS } else { ExitCode::from(FAILURE) }
        }
        Err(error) => fail(&error, UNDECIDED),
    }
}

/// Returns whether the request is allowed, and the reason.
fn simulate(args: &SimulateArgs) -> anyhow::Result<(bool, String)> {
    let caller =
        match args.principal.as_str() {
            "anonymous" => None,
            arn => Some(caller(arn).with_context(|| {
                format!("{arn} is not the ARN of a user, a role, a session or a root user")
            })?),
        };
    let (owner, permissions) = (owner(args, caller.as_ref())?, permissions(args, caller.as_ref())?);
    let mut others: Vec<_> = args.context.iter().map(|(key, value)| (key.as_str(), value.clone())).collect();
    for key in ["aws:ResourceAccount", "s3:ResourceAccount"] {
        if !others.iter().any(|(own, _)| own.eq_ignore_ascii_case(key)) {
            others.push((key, owner.to_string()));
        }
    }
    let now = SystemClock.now();
    let conditions = ConditionContext {
        now,
        source_ip: None,
        is_secure: false,
        signed: caller.as_ref().map(|_| SignatureInfo::version4("REST-HEADER", now)),
        request: &EmptyRequest,
        existing_tags: &[],
        request_tags: &[],
        resource_tags: &[],
        others: &others,
    };
    let identity = caller.map_or(Identity::Anonymous, |caller| Identity::Authenticated(Arc::new(caller)));
    let (policy, owner) = (resource_policy(args)?, canonical_id(owner));
    let decision = evaluate(&AccessRequest {
        identity: &identity,
        permissions: &permissions,
        permission: match &args.resource {
            Some(arn) => RequiredPermission::named(&args.action, arn.clone()),
            None => RequiredPermission::new(&args.action, None, None),
        },
        resource_policies: Some(ResourcePolicies {
            owner: &owner,
            policy: policy.as_ref(),
            restrict_public: false,
            acl: false,
        }),
        conditions: &conditions,
    });
    let file = file_of(args, decision.reason).map(|path| format!(" ({})", path.display()));
    Ok((decision.is_allowed, format!("{decision}{}", file.unwrap_or_default())))
}

/// Returns the file with the deciding policy.
fn file_of<'a>(args: &'a SimulateArgs, reason: Reason<'_>) -> Option<&'a PathBuf> {
    let (Reason::Statement { source, .. } | Reason::ImplicitDeny(source)) = reason else { return None };
    match source {
        PolicySource::Identity(number) => args.identity.get(number.checked_sub(1)?),
        PolicySource::Boundary => args.boundary.as_ref(),
        PolicySource::Session(number) => args.session.get(number.checked_sub(1)?),
        PolicySource::Resource => args.bucket_policy.as_ref().or(args.trust_policy.as_ref()),
    }
}

/// A request without headers and parameters.
struct EmptyRequest;

impl RequestValues for EmptyRequest {
    fn header(&self, _: &str) -> Option<Cow<'_, str>> {
        None
    }

    fn parameter(&self, _: &str) -> Option<&str> {
        None
    }
}

/// Creates a caller from an ARN. Values that the ARN does not contain stay empty: there is no unique id, and
/// the path of a role is unknown if the ARN is that of a session.
fn caller(arn: &str) -> Option<Caller> {
    let (service, rest) = arn.strip_prefix("arn:aws:")?.split_once("::")?;
    let (account, resource) = rest.split_once(':')?;
    let account: AccountId = account.parse().ok()?;
    let (kind, name) = resource.split_once('/').unwrap_or((resource, ""));
    let (path, last) = match name.rsplit_once('/') {
        Some((path, last)) => (format!("/{path}/"), last.to_owned()),
        None => ("/".to_owned(), name.to_owned()),
    };
    let id = String::new();
    let principal = match (service, kind) {
        ("iam", "root") if name.is_empty() => Principal::Root,
        _ if last.is_empty() => return None,
        ("iam", "user") => Principal::User { name: last, path, id },
        ("iam", "role") => Principal::AssumedRole { name: last, path, id, session: "simulation".to_owned() },
        ("sts", "assumed-role") => {
            let role = name.split_once('/')?.0.to_owned();
            Principal::AssumedRole { name: role, path: "/".to_owned(), id, session: last }
        }
        ("sts", "federated-user") => {
            Principal::FederatedUser { name: last, issuer: format!("arn:aws:iam::{account}:root") }
        }
        _ => return None,
    };
    let is_session = matches!(principal, Principal::AssumedRole { .. } | Principal::FederatedUser { .. });
    let now = SystemClock.now();
    let session =
        is_session.then(|| Session { issued: now, expires: now, claims: Vec::new(), sign_in: None });
    let root = Caller::root(account, canonical_id(account).into(), "");
    Some(Caller { principal, arn: arn.to_owned(), session, ..root })
}

/// Returns the canonical id of an account. That of the main account is a constant. The ids of other accounts
/// exist only on their server, so any unique text works here.
fn canonical_id(account: AccountId) -> String {
    if account == AccountId::MAIN { MAIN_CANONICAL_ID.to_owned() } else { account.to_string() }
}

fn owner(args: &SimulateArgs, caller: Option<&Caller>) -> anyhow::Result<AccountId> {
    if let Some(owner) = &args.owner {
        return owner.parse().with_context(|| format!("the owner {owner} is not an account id"));
    }
    let named = args.resource.as_ref().and_then(|arn| arn.split(':').nth(4)?.parse().ok());
    Ok(named.or(caller.map(|caller| caller.account)).unwrap_or(AccountId::MAIN))
}

fn permissions(args: &SimulateArgs, caller: Option<&Caller>) -> anyhow::Result<PrincipalPolicies> {
    let read = |path: &PathBuf| read(path, PolicyType::Identity).map(Arc::new);
    let mut sessions =
        args.session.iter().map(|path| Ok(vec![read(path)?])).collect::<anyhow::Result<Vec<_>>>()?;
    // Without a session policy, a federated user has no permissions.
    let is_federated =
        caller.is_some_and(|caller| matches!(caller.principal, Principal::FederatedUser { .. }));
    if is_federated && sessions.is_empty() {
        sessions.push(Vec::new());
    }
    Ok(PrincipalPolicies {
        identity_policies: args.identity.iter().map(read).collect::<anyhow::Result<_>>()?,
        boundary: args.boundary.as_ref().map(read).transpose()?,
        sessions,
    })
}

fn resource_policy(args: &SimulateArgs) -> anyhow::Result<Option<PolicyDocument>> {
    if let Some(path) = &args.trust_policy {
        return read(path, PolicyType::Trust).map(Some);
    }
    let Some(path) = &args.bucket_policy else { return Ok(None) };
    let name = args.resource.as_ref().and_then(|arn| arn.strip_prefix("arn:aws:s3:::")?.split('/').next());
    let bucket = name.and_then(|name| BucketName::new(name).ok());
    let bucket = bucket.context("a bucket policy needs a resource such as arn:aws:s3:::bucket/key")?;
    read(path, PolicyType::Bucket(&bucket)).map(Some)
}

fn read(path: &Path, purpose: PolicyType<'_>) -> anyhow::Result<PolicyDocument> {
    let text = read_file(path)?;
    PolicyDocument::parse(&text, purpose).with_context(|| format!("{} is not valid", path.display()))
}

#[cfg(test)]
#[path = "policy_tests.rs"]
mod tests;
