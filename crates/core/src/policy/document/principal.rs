//! The `Principal` element of a statement
//! (<https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_elements_principal.html>).

use super::Effect;
use super::IdentityReference;
use super::PolicyError;
use super::binding;
use super::elements::Elements;
use super::elements::NegatableElement;
use super::elements::strings;
use super::json::Json;
use crate::base::AccountId;
use crate::base::Caller;
use crate::base::Principal as CallerPrincipal;
use crate::policy::EvaluationContext;
use crate::policy::arn::Arn;
use std::collections::BTreeMap;

/// `Principal` or `NotPrincipal`.
#[derive(Debug, Clone)]
pub(super) struct Principals {
    pub is_negated: bool,
    list: Vec<Principal>,
}

/// The name by which a `Principal` element matches the caller. If caller and resource belong to the same
/// account, it determines which other policies must allow the request too. Later variants require fewer of
/// them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::policy) enum PrincipalMatch {
    /// The account of the caller. Its users also need an identity-based policy.
    Account,
    /// The role or user that the session of the caller belongs to.
    SessionIssuer,
    /// The caller itself, or everyone.
    Caller,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum Principal {
    /// `*`: every caller, and anonymous requests.
    Everyone,
    Account(ArnAccount),
    /// The account with this canonical user id.
    CanonicalUser(Box<str>),
    /// A user, a role or a session: account and last field of the ARN, and the unique id that it is bound to.
    Arn(ArnAccount, Box<str>, Option<Box<str>>),
    /// The unique id of a user or role, or that of a role with the name of a session.
    UniqueId(Box<str>),
    /// Callers that this identity provider has authenticated.
    Federated(Box<str>),
    Service(Box<str>),
}

/// Account in the ARN of a principal.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum ArnAccount {
    /// The ARN has no account. It belongs to the owner of the resource.
    ResourceOwner,
    Id(AccountId),
}

impl ArnAccount {
    const fn id(self) -> Option<AccountId> {
        match self {
            Self::ResourceOwner => None,
            Self::Id(id) => Some(id),
        }
    }
}

impl Principals {
    pub fn parse(NegatableElement { is_negated, value }: NegatableElement) -> Result<Self, PolicyError> {
        let mut list = Vec::new();
        match value {
            Json::Text(text) if text == "*" => list.push(Principal::Everyone),
            Json::Text(text) => return Err(invalid("AWS", &text)),
            value => {
                let mut elements = Elements::of(value, "Principal")?;
                for kind in ["AWS", "CanonicalUser", "Federated", "Service"] {
                    for name in
                        elements.take(kind).map_or(Ok(Vec::new()), |names| strings(names, "Principal"))?
                    {
                        list.push(Principal::parse(kind, &name).ok_or_else(|| invalid(kind, &name))?);
                    }
                }
                elements.finish()?;
            }
        }
        if list.is_empty() {
            return Err(PolicyError::missing("Principal"));
        }
        Ok(Self { is_negated, list })
    }

    /// Returns whether the statement applies to the caller, and by which name.
    pub fn include(&self, context: &EvaluationContext<'_>, effect: Effect) -> Option<PrincipalMatch> {
        match self.is_negated {
            false => self.list.iter().filter_map(|principal| principal.match_caller(context, effect)).max(),
            true => (!self.exempts(context)).then_some(PrincipalMatch::Caller),
        }
    }

    /// Binds the ARNs to unique ids.
    pub fn bind(&mut self, ids: &BTreeMap<String, String>) {
        for principal in &mut self.list {
            if let Principal::Arn(account, name, id) = principal {
                *id = ids.get(&binding::key(account.id(), name)).map(|id| id.as_str().into());
            }
        }
    }

    /// Returns the identities that the element names. Services and foreign identity providers cannot be checked.
    pub fn identities(&self) -> impl Iterator<Item = IdentityReference<'_>> {
        self.list.iter().filter_map(|principal| match principal {
            Principal::Everyone | Principal::Service(_) | Principal::UniqueId(_) => None,
            Principal::Account(account) => Some(IdentityReference::Account(account.id())),
            Principal::CanonicalUser(id) => Some(IdentityReference::CanonicalUser(id)),
            Principal::Arn(account, name, _) => Some(IdentityReference::Arn(account.id(), name)),
            Principal::Federated(provider) => {
                let arn = Arn::parse(provider)?;
                Some(IdentityReference::Arn(arn.account.parse().ok(), arn.resource))
            }
        })
    }

    /// Returns whether the element can match callers that it does not name.
    pub fn are_public(&self) -> bool {
        self.is_negated
            || self
                .list
                .iter()
                .any(|principal| matches!(principal, Principal::Everyone | Principal::Federated(_)))
    }

    /// Returns whether `NotPrincipal` exempts the caller. It must list all names of the caller, including its
    /// account. A caller with a permissions boundary is never exempt
    /// (<https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_elements_notprincipal.html>).
    fn exempts(&self, context: &EvaluationContext<'_>) -> bool {
        let has = |name| {
            self.list.iter().any(|principal| principal.match_caller(context, Effect::Allow) == Some(name))
        };
        match context.caller() {
            _ if self.list.contains(&Principal::Everyone) => true,
            None => has(PrincipalMatch::Caller),
            Some(caller) => {
                !context.has_boundary
                    && has(PrincipalMatch::Account)
                    && (caller.is_root() || has(PrincipalMatch::Caller))
                    && (!caller.principal.is_session() || has(PrincipalMatch::SessionIssuer))
            }
        }
    }
}

fn invalid(kind: &str, name: &str) -> PolicyError {
    PolicyError::new(
        format!("Invalid principal in policy: \"{kind}\":\"{name}\""),
        "Invalid principal in policy",
    )
}

impl Principal {
    fn parse(kind: &str, name: &str) -> Option<Self> {
        if kind == "AWS" {
            return match name.parse() {
                _ if name == "*" => Some(Self::Everyone),
                Ok(account) => Some(Self::Account(ArnAccount::Id(account))),
                Err(_) if binding::is_unique_id(name) => Some(Self::UniqueId(name.into())),
                Err(_) => Self::parse_arn(&Arn::parse(name)?),
            };
        }
        // Only a complete name is valid: `*` and `?` are not wildcards here.
        let text = Some(name).filter(|name| !name.is_empty() && !name.contains(['*', '?']))?;
        match kind {
            "CanonicalUser" => {
                let is_id = text.len() == 64 && text.bytes().all(|byte| byte.is_ascii_hexdigit());
                is_id.then(|| Self::CanonicalUser(text.into()))
            }
            "Federated" => Some(Self::Federated(text.into())),
            _ => Some(Self::Service(text.into())),
        }
    }

    fn parse_arn(arn: &Arn<'_>) -> Option<Self> {
        let account = match arn.account {
            "" => ArnAccount::ResourceOwner,
            id => ArnAccount::Id(id.parse().ok()?),
        };
        let (kind, name) = arn.resource.split_once('/').unwrap_or((arn.resource, ""));
        let has_full_name = !name.is_empty() && !name.contains(['*', '?']);
        match (arn.partition, arn.service, arn.region, kind) {
            ("aws", "iam", "", "root") if name.is_empty() => Some(Self::Account(account)),
            ("aws", "iam", "", "user" | "role") | ("aws", "sts", "", "federated-user") if has_full_name => {
                Some(Self::Arn(account, arn.resource.into(), None))
            }
            ("aws", "sts", "", "assumed-role") if has_full_name && name.contains('/') => {
                Some(Self::Arn(account, arn.resource.into(), None))
            }
            _ => None,
        }
    }

    /// Returns the name by which this principal matches the caller; `None` if it is another principal.
    ///
    /// A bound ARN allows only the user or role with its unique id. It denies a later one of the same name, too.
    fn match_caller(&self, context: &EvaluationContext<'_>, effect: Effect) -> Option<PrincipalMatch> {
        let is_in_account = |account: &ArnAccount, caller: &Caller| match account {
            ArnAccount::ResourceOwner => context.is_owner(caller),
            ArnAccount::Id(account) => *account == caller.account,
        };
        let caller = context.caller();
        match self {
            Self::Everyone => Some(PrincipalMatch::Caller),
            Self::Account(account) => {
                caller.filter(|caller| is_in_account(account, caller)).map(|_| PrincipalMatch::Account)
            }
            Self::CanonicalUser(id) => {
                caller.filter(|caller| *caller.canonical_id == **id).map(|_| PrincipalMatch::Account)
            }
            Self::Arn(account, name, id) => {
                let caller = caller.filter(|caller| is_in_account(account, caller))?;
                let by_name = || match_arn(caller, name).filter(|_| id.is_none() || effect == Effect::Deny);
                id.as_ref().and_then(|id| match_id(caller, id)).or_else(by_name)
            }
            Self::UniqueId(id) => match_id(caller?, id),
            Self::Federated(provider) => {
                (*context.identity_provider()? == **provider).then_some(PrincipalMatch::SessionIssuer)
            }
            Self::Service(service) => {
                (*context.service_principal()? == **service).then_some(PrincipalMatch::Caller)
            }
        }
    }
}

/// Compares a unique id with those of a caller.
fn match_id(caller: &Caller, text: &str) -> Option<PrincipalMatch> {
    match &caller.principal {
        CallerPrincipal::Root => None,
        CallerPrincipal::User { id, .. } => (id == text).then_some(PrincipalMatch::Caller),
        CallerPrincipal::AssumedRole { id, session, .. } => match text.strip_prefix(id.as_str())? {
            "" => Some(PrincipalMatch::SessionIssuer),
            rest => (rest.strip_prefix(':')? == session).then_some(PrincipalMatch::Caller),
        },
        CallerPrincipal::FederatedUser { .. } => {
            let mut claims = caller.session.iter().flat_map(|session| &session.claims);
            claims
                .any(|(name, id)| name == binding::ISSUER_ID && id == text)
                .then_some(PrincipalMatch::SessionIssuer)
        }
    }
}

/// Compares the last field of an ARN with the names of a caller of the same account.
fn match_arn(caller: &Caller, text: &str) -> Option<PrincipalMatch> {
    let is = |parts: &[&str]| {
        let rest = parts.iter().try_fold(text, |rest, part| rest.strip_prefix(part));
        rest.is_some_and(str::is_empty)
    };
    match &caller.principal {
        CallerPrincipal::Root => None,
        CallerPrincipal::User { name, path, .. } => {
            is(&["user", path, name]).then_some(PrincipalMatch::Caller)
        }
        CallerPrincipal::AssumedRole { name, path, session, .. } => {
            let is_session = is(&["assumed-role/", name, "/", session]).then_some(PrincipalMatch::Caller);
            is_session.or_else(|| is(&["role", path, name]).then_some(PrincipalMatch::SessionIssuer))
        }
        CallerPrincipal::FederatedUser { name, issuer } => {
            let is_session = is(&["federated-user/", name]).then_some(PrincipalMatch::Caller);
            let is_issuer = |issuer: Arn<'_>| is(&[issuer.resource]).then_some(PrincipalMatch::SessionIssuer);
            is_session.or_else(|| Arn::parse(issuer).and_then(is_issuer))
        }
    }
}
