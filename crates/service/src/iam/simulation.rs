//! The policy simulator: whether policies allow an action, and which statement decides
//! (<https://docs.aws.amazon.com/IAM/latest/UserGuide/access_policies_testing-policies.html>).
//!
//! It uses the same evaluation as every request. Only the headers, the address and other properties of the request are missing;
//! callers give the values of condition keys instead.

use std::sync::Arc;

use super::Error;
use super::IamService;
use super::context::ConditionKeys;
use super::context::IamContext;
use super::entity::Entity;
use super::entity::HasPolicies;
use super::load_caller::Lender;
use super::name::Name;
use super::page::Page;
use super::page::Paging;
use super::share_link::UsableShares;
use crate::base::AccountId;
use crate::base::Caller;
use crate::base::Identity;
use crate::base::Principal;
use crate::policy;
use crate::policy::AccessRequest;
use crate::policy::ConditionContext;
use crate::policy::Decision;
use crate::policy::NoRequestValues;
use crate::policy::PolicyDocument;
use crate::policy::PolicySource;
use crate::policy::PolicyType;
use crate::policy::PrincipalPolicies;
use crate::policy::Reason;
use crate::policy::RequiredPermission;
use crate::policy::ResourcePolicies;
use crate::policy::TextPosition;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::store::records::Group;
use crate::store::records::Role;
use crate::store::records::User;

/// Policies and requests to simulate.
pub struct SimulationInput {
    /// ARN of the user, group or role whose policies are used. `None`: only the given policies.
    pub source: Option<String>,
    /// Identity-based policies.
    pub policies: Vec<String>,
    /// Permissions boundary.
    pub boundary: Option<String>,
    /// Actions such as `s3:GetObject`.
    pub actions: Vec<String>,
    /// ARNs of resources.
    pub resources: Vec<String>,
    /// Policy of the bucket that all resources belong to.
    pub resource_policy: Option<String>,
    /// Condition keys with their values.
    pub conditions: Vec<(String, String)>,
}

/// Result for one action on one resource.
pub struct SimulationResult {
    /// The action.
    pub action: String,
    /// ARN of the resource.
    pub resource: String,
    /// `allowed`, `explicitDeny` or `implicitDeny`.
    pub decision: &'static str,
    /// The statement that decides, if there is one.
    pub statement: Option<DecidingStatement>,
    /// Condition keys that the policies read and the input does not have.
    pub missing_keys: Vec<String>,
}

/// A statement of a policy.
pub struct DecidingStatement {
    /// Name of the policy.
    pub policy: String,
    /// Kind of the policy, as AWS calls it: `user`, `group`, `role`, `aws-managed`, `user-managed`, `resource` or `none`.
    pub kind: &'static str,
    /// Begin and end of the statement in the text of the policy.
    pub position: Option<(TextPosition, TextPosition)>,
}

/// A policy with its text, to name the deciding statement.
struct SourcePolicy {
    name: String,
    kind: &'static str,
    text: String,
    lender: Option<Lender>,
}

/// Everything that does not depend on the action and the resource.
struct Simulation {
    identity: Identity,
    policies: Vec<SourcePolicy>,
    boundary: Option<SourcePolicy>,
    permissions: PrincipalPolicies,
    resource_policy: Option<(String, PolicyDocument)>,
}

/// SimulateCustomPolicy and SimulatePrincipalPolicy.
pub async fn simulate(
    call: &IamContext<'_>,
    input: &SimulationInput,
    paging: &Paging,
) -> Result<Page<SimulationResult>, Error> {
    let simulation = Simulation::load(call, input).await?;
    let pairs = input.actions.iter().flat_map(|action| input.resources.iter().map(move |arn| (action, arn)));
    let page = Page::of(pairs.collect(), paging);
    let mut items = Vec::with_capacity(page.items.len());
    for (action, resource) in page.items {
        items.push(simulation.run(call, input, action, resource));
        // A thousand evaluations would hold the worker.
        tokio::task::yield_now().await;
    }
    Ok(Page { items, next: page.next })
}

impl Simulation {
    async fn load(call: &IamContext<'_>, input: &SimulationInput) -> Result<Self, Error> {
        let (mut principal, mut policies, mut boundary) = match &input.source {
            Some(arn) => load_principal(call, arn).await?,
            None => {
                call.authorize("*", &[], &ConditionKeys::default())?;
                (unnamed_user(), Vec::new(), None)
            }
        };
        let given = |(index, text): (usize, &String)| SourcePolicy {
            name: format!("PolicyInputList.{}", index + 1),
            kind: "none",
            text: text.clone(),
            lender: None,
        };
        policies.extend(input.policies.iter().enumerate().map(given));
        if let Some(text) = &input.boundary {
            let name = "PermissionsBoundaryPolicyInputList.1".to_owned();
            boundary = Some(SourcePolicy { name, kind: "none", text: text.clone(), lender: None });
        }
        let parse_source = |policy: &SourcePolicy| {
            parse(&policy.text, PolicyType::Identity)
                .map(|document| Arc::new(document.lent_by(policy.lender.clone())))
        };
        let permissions = PrincipalPolicies {
            identity_policies: policies.iter().map(parse_source).collect::<Result<_, _>>()?,
            boundary: boundary.as_ref().map(parse_source).transpose()?,
            sessions: Vec::new(),
        };
        principal.access_key = call.caller.access_key.clone();
        let resource_policy = match &input.resource_policy {
            Some(text) => Some((text.clone(), parse(text, PolicyType::Bucket(&bucket_of(input)?))?)),
            None => None,
        };
        let identity = Identity::Authenticated(Arc::new(principal));
        Ok(Self { identity, policies, boundary, permissions, resource_policy })
    }

    fn run(
        &self,
        call: &IamContext<'_>,
        input: &SimulationInput,
        action: &str,
        resource: &str,
    ) -> SimulationResult {
        let others: Vec<(&str, String)> =
            input.conditions.iter().map(|(key, value)| (key.as_str(), value.clone())).collect();
        let conditions = ConditionContext {
            now: call.service.clock.now(),
            source_ip: None,
            is_secure: false,
            signed: None,
            request: &NoRequestValues,
            existing_tags: &[],
            request_tags: &[],
            resource_tags: &[],
            others: &others,
        };
        let owner = &call.caller.canonical_id;
        let request = AccessRequest {
            identity: &self.identity,
            permissions: &self.permissions,
            permission: RequiredPermission::named(action, resource.to_owned()),
            resource_policies: self.resource_policy.as_ref().map(|(_, policy)| ResourcePolicies {
                owner,
                policy: Some(policy),
                restrict_public: false,
                acl: false,
            }),
            conditions: &conditions,
        };
        let decision = policy::evaluate(&request);
        SimulationResult {
            action: action.to_owned(),
            resource: resource.to_owned(),
            decision: name_of(&decision),
            statement: self.statement(decision.reason),
            missing_keys: policy::missing_condition_keys(&request).into_iter().collect(),
        }
    }

    fn statement(&self, reason: Reason<'_>) -> Option<DecidingStatement> {
        let Reason::Statement { source, number, .. } = reason else { return None };
        let (name, kind, text) = match source {
            PolicySource::Identity(policy) => {
                let SourcePolicy { name, kind, text, .. } = self.policies.get(policy.checked_sub(1)?)?;
                (name.as_str(), *kind, text)
            }
            PolicySource::Boundary => {
                let SourcePolicy { name, kind, text, .. } = self.boundary.as_ref()?;
                (name.as_str(), *kind, text)
            }
            PolicySource::Resource => ("ResourcePolicy", "resource", &self.resource_policy.as_ref()?.0),
            PolicySource::Session(_) => return None,
        };
        let position = policy::statement_position(text, number);
        Some(DecidingStatement { policy: name.to_owned(), kind, position })
    }
}

const fn name_of(decision: &Decision<'_>) -> &'static str {
    match (decision.is_allowed, decision.reason) {
        (true, _) => "allowed",
        (false, Reason::Statement { .. }) => "explicitDeny",
        (false, _) => "implicitDeny",
    }
}

fn parse(text: &str, kind: PolicyType<'_>) -> Result<PolicyDocument, Error> {
    PolicyDocument::parse(text, kind).map_err(|error| Error::with(ErrorCode::InvalidInput, error.message))
}

/// Returns the bucket of the resources, which the policy of a bucket must name.
fn bucket_of(input: &SimulationInput) -> Result<BucketName, Error> {
    let path = input.resources.first().and_then(|arn| arn.strip_prefix("arn:aws:s3:::"));
    let name = path.and_then(|path| path.split('/').next()).and_then(|name| BucketName::new(name).ok());
    name.ok_or_else(|| {
        Error::with(ErrorCode::InvalidInput, "A ResourcePolicy needs ResourceArns of its bucket.")
    })
}

/// The caller of policies that belong to nobody.
fn unnamed_user() -> Caller {
    let principal = Principal::User { name: String::new(), path: "/".to_owned(), id: String::new() };
    Caller { principal, ..Caller::main_root("") }
}

/// A simulated caller with its policies and its permissions boundary.
type Source = (Caller, Vec<SourcePolicy>, Option<SourcePolicy>);

/// Loads the user, group or role with this ARN.
async fn load_principal(call: &IamContext<'_>, arn: &str) -> Result<Source, Error> {
    let account = call.account;
    let invalid = || {
        let message = format!("{arn} is not the ARN of a user, group or role of this account.");
        Error::with(ErrorCode::InvalidInput, message)
    };
    let (kind, path) = arn
        .strip_prefix(&format!("arn:aws:iam::{account}:"))
        .and_then(|resource| resource.split_once('/'))
        .ok_or_else(invalid)?;
    let name =
        path.rsplit('/').next().and_then(|name| Name::existing(name, Name::LONG)).ok_or_else(invalid)?;
    let mut policies = Vec::new();
    let mut caller =
        Caller { account, canonical_id: Arc::clone(&call.caller.canonical_id), ..unnamed_user() };
    let boundary = match kind {
        "user" => {
            let user = find::<User>(call, &name, &mut policies).await?;
            policies.extend(shares::<User>(call, &user.id).await?);
            for mut group in call.service.memberships(account, &user).await? {
                group.policies = call.service.policies_in_force(account, &group).await?;
                add(call.service, account, &group, &mut policies).await?;
                if !group.is_disabled {
                    policies.extend(shares::<Group>(call, &group.id).await?);
                }
            }
            caller.arn = user.arn(account);
            caller.tags = user.tags;
            caller.principal = Principal::User { name: user.name, path: user.path, id: user.id };
            user.boundary
        }
        "group" => {
            let group = find::<Group>(call, &name, &mut policies).await?;
            policies.extend(shares::<Group>(call, &group.id).await?);
            None
        }
        "role" => {
            let role = find::<Role>(call, &name, &mut policies).await?;
            let session = "simulation".to_owned();
            caller.arn = format!("arn:aws:sts::{account}:assumed-role/{}/{session}", role.name);
            caller.tags = role.tags;
            let (name, path, id) = (role.name, role.path, role.id);
            caller.principal = Principal::AssumedRole { name, path, id, session };
            role.boundary
        }
        _ => return Err(invalid()),
    };
    let boundary = match boundary {
        Some(arn) => managed(call.service, account, &arn).await?,
        None => None,
    };
    Ok((caller, policies, boundary))
}

/// Loads an entity that the caller may simulate, and adds its policies.
async fn find<E: HasPolicies>(
    call: &IamContext<'_>,
    name: &Name,
    policies: &mut Vec<SourcePolicy>,
) -> Result<E, Error> {
    let entity: E = call.begin().find(name).await?;
    add(call.service, call.account, &entity, policies).await?;
    Ok(entity)
}

/// Adds the inline and managed policies of an entity.
async fn add<E: HasPolicies>(
    service: &IamService,
    account: AccountId,
    entity: &E,
    policies: &mut Vec<SourcePolicy>,
) -> Result<(), Error> {
    let owner = entity.info().name;
    for (name, text) in &entity.policies().inline {
        let name = format!("{}_{owner}_{name}", E::KIND);
        policies.push(SourcePolicy { name, kind: E::KIND, text: text.clone(), lender: None });
    }
    for arn in &entity.policies().attached {
        policies.extend(managed(service, account, arn).await?);
    }
    Ok(())
}

/// Returns the policies for the shares and team folders of the entity with this unique id.
async fn shares<E: Entity>(call: &IamContext<'_>, id: &str) -> Result<Vec<SourcePolicy>, Error> {
    let policies = call.service.share_policies(call.account, id, UsableShares::All).await?;
    Ok(policies
        .into_iter()
        .map(|policy| SourcePolicy {
            name: "Shares".to_owned(),
            kind: E::KIND,
            text: policy.text,
            lender: policy.lender,
        })
        .collect())
}

async fn managed(service: &IamService, account: AccountId, arn: &str) -> Result<Option<SourcePolicy>, Error> {
    let kind = if arn.starts_with("arn:aws:iam::aws:") { "aws-managed" } else { "user-managed" };
    let name = arn.rsplit('/').next().unwrap_or(arn).to_owned();
    let text = service.managed_policy(account, arn).await?;
    Ok(text.map(|text| SourcePolicy { name, kind, text, lender: None }))
}
