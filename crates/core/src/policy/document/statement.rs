//! A statement: it allows or denies actions on resources for principals under conditions.

use super::IdentityReference;
use super::PolicyError;
use super::PolicyType;
use super::action::Actions;
use super::action::no_actions;
use super::elements::Elements;
use super::elements::entries;
use super::elements::scalars;
use super::json::Json;
use super::principal::PrincipalMatch;
use super::principal::Principals;
use super::public;
use super::resource::Resources;
use super::resource::no_resources;
use super::s3_actions;
use super::s3_condition_keys;
use crate::policy::EvaluationContext;
use crate::policy::condition::Condition;
use crate::policy::condition::ConditionKey;
use crate::policy::pattern::Pattern;
use crate::s3::name::BucketName;

/// Effect of a statement on the requests that it applies to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::policy) enum Effect {
    Allow,
    Deny,
}

/// One statement of a policy.
#[derive(Debug, Clone)]
pub(in crate::policy) struct Statement {
    /// Identifier of the statement; optional.
    pub sid: Option<Box<str>>,
    pub effect: Effect,
    /// Present in bucket and trust policies. Identity-based policies apply to the user, group or role that
    /// they are attached to.
    pub(super) principals: Option<Principals>,
    actions: Actions,
    /// Absent in trust policies, which apply to their role.
    pub(super) resources: Option<Resources>,
    conditions: Vec<Condition>,
    /// `true` if a condition allows only callers that the policy names.
    is_restricted: bool,
}

impl Statement {
    /// Returns the buckets that the statement names without wildcards.
    pub(super) fn named_buckets(&self) -> impl Iterator<Item = &str> {
        self.resources.iter().flat_map(Resources::named_buckets)
    }

    /// Returns whether the statement lists an action by its whole name. `action` is in lower case.
    pub(super) fn names_action(&self, action: &str) -> bool {
        self.actions
            .listed()
            .into_iter()
            .flatten()
            .any(|pattern| matches!(pattern, Pattern::Exact(name) if **name == *action))
    }

    /// Returns texts of which one begins the name of each resource of the statement.
    pub(super) fn literal_prefixes(&self) -> Vec<String> {
        self.resources.as_ref().map_or_else(|| vec![String::new()], Resources::literal_prefixes)
    }

    /// Parses a statement and validates it for the type of the policy. `variables` enables `${…}`.
    pub(super) fn parse(
        statement: Json,
        policy_type: PolicyType<'_>,
        variables: bool,
    ) -> Result<Self, PolicyError> {
        let mut elements = Elements::of(statement, "Statement")?;
        let sid = elements.take_text("Sid")?;
        let effect = match elements.take_text("Effect")?.as_deref() {
            Some("Allow") => Effect::Allow,
            Some("Deny") => Effect::Deny,
            Some(other) => {
                let iam =
                    format!("Syntax errors in policy. (the Effect must be Allow or Deny, not '{other}')");
                return Err(PolicyError::new(iam, format!("Invalid effect: {other}")));
            }
            None => return Err(PolicyError::missing("Effect")),
        };
        let principals = elements.take_negatable("Principal")?.map(Principals::parse).transpose()?;
        let actions = Actions::parse(elements.take_negatable("Action")?.ok_or_else(no_actions)?)?;
        let resources = elements.take_negatable("Resource")?;
        let resources = resources.map(|element| Resources::parse(element, variables)).transpose()?;
        let (mut conditions, mut is_restricted) = (Vec::new(), false);
        for (operator, key, values) in read_conditions(elements.take("Condition"))? {
            is_restricted |= public::is_restricting(&operator, &key, &values);
            conditions.push(Condition::parse(&operator, &key, &values, variables)?);
        }
        elements.finish()?;
        let sid = sid.map(String::into_boxed_str);
        let statement = Self { sid, effect, principals, actions, resources, conditions, is_restricted };
        match policy_type {
            PolicyType::Identity => statement.check_identity(),
            PolicyType::Bucket(bucket) => statement.check_bucket(bucket),
            PolicyType::Trust => statement.check_trust(),
        }?;
        Ok(statement)
    }

    fn check_identity(&self) -> Result<(), PolicyError> {
        match (&self.principals, &self.resources) {
            (Some(_), _) => Err(PolicyError::with_message("Policy document should not specify a principal.")),
            (None, None) if !self.actions.are_minio() => Err(no_resources()),
            (None, _) => Ok(()),
        }
    }

    fn check_bucket(&self, bucket: &BucketName) -> Result<(), PolicyError> {
        let principals = self.principals.as_ref().ok_or_else(|| PolicyError::missing("Principal"))?;
        if principals.is_negated && self.effect == Effect::Allow {
            return Err(PolicyError::with_message("Allow with NotPrincipal is not allowed."));
        }
        let kinds = self.resources.as_ref().ok_or_else(no_resources)?.kinds_in_bucket(bucket)?;
        self.keys().try_for_each(ConditionKey::check_exists)?;
        self.actions.listed().map_or(Ok(()), |actions| s3_actions::check(actions, kinds))
    }

    /// Checks what S3 refuses in new bucket policies, but accepts in those that are already stored.
    pub fn check_new(&self, bucket: &BucketName) -> Result<(), PolicyError> {
        let kinds = self.resources.as_ref().ok_or_else(no_resources)?.kinds_in_bucket(bucket)?;
        let mut keys = self.conditions.iter().map(Condition::key);
        keys.try_for_each(|key| s3_condition_keys::check(key, &self.actions, kinds))
    }

    /// Returns the identities that the statement names.
    pub fn identities(&self) -> impl Iterator<Item = IdentityReference<'_>> {
        let providers = self.keys().filter_map(ConditionKey::provider).map(IdentityReference::Claims);
        self.principals.iter().flat_map(Principals::identities).chain(providers)
    }

    fn check_trust(&self) -> Result<(), PolicyError> {
        // A wildcard in place of the service would match other services too.
        let is_sts = |action: &Pattern| action.may_have_prefix("sts:") && !action.may_have_prefix("s3:");
        match &self.principals {
            None => Err(PolicyError::missing("Principal")),
            Some(principals) if principals.is_negated => {
                Err(PolicyError::with_message("Role trust policies do not support NotPrincipal."))
            }
            Some(_) if self.resources.is_some() => {
                Err(PolicyError::with_message("Has prohibited field Resource"))
            }
            Some(_) if self.actions.listed().is_some_and(|actions| actions.iter().all(is_sts)) => Ok(()),
            Some(_) => {
                Err(PolicyError::with_message("AssumeRole policy may only specify STS AssumeRole actions."))
            }
        }
    }

    /// Returns whether the statement applies to a request, and by which name it matches the caller.
    pub fn applies(&self, context: &EvaluationContext<'_>) -> Option<PrincipalMatch> {
        self.in_scope(context)
            .filter(|_| self.conditions.iter().all(|condition| condition.holds(context, self.effect)))
    }

    /// The same by action, resource and principal alone.
    fn in_scope(&self, context: &EvaluationContext<'_>) -> Option<PrincipalMatch> {
        if !self.actions.include(context.action)
            || !self.resources.as_ref().is_none_or(|resources| resources.include(context))
                && !self.ignores_resources(context)
        {
            return None;
        }
        self.principals
            .as_ref()
            .map_or(Some(PrincipalMatch::Caller), |principals| principals.include(context, self.effect))
    }

    /// Returns whether this is a Deny with a condition on ACLs that applies, or an Allow in which such a condition is false.
    pub(super) fn rejects_acl(&self, context: &EvaluationContext<'_>) -> bool {
        let mut on_acl = self.conditions.iter().filter(|condition| condition.key().is_grant());
        match self.effect {
            Effect::Deny => on_acl.next().is_some() && self.applies(context).is_some(),
            Effect::Allow => {
                self.in_scope(context).is_some()
                    && on_acl.any(|condition| !condition.holds(context, self.effect))
            }
        }
    }

    /// Returns whether the statement applies to an action, which is in lower case.
    pub(super) fn has_action(&self, action: &str) -> bool {
        self.actions.include(action)
    }

    /// Returns whether the statement may apply to a resource whose ARN begins with that of the request.
    pub(super) fn may_apply_below(&self, context: &EvaluationContext<'_>) -> bool {
        self.has_action(context.action)
            && self.resources.as_ref().is_none_or(|resources| resources.may_include_below(context))
            && self.conditions.iter().all(|condition| condition.holds(context, self.effect))
    }

    /// Returns whether an action has no resource for this statement. On MinIO, only those about buckets have one, but policies with
    /// others often name all buckets. An `Allow` that names users, groups or policies holds only for these.
    fn ignores_resources(&self, context: &EvaluationContext<'_>) -> bool {
        let is_limited = self.effect == Effect::Allow
            && self.resources.as_ref().is_some_and(|resources| resources.names_iam);
        context.action.starts_with("admin:")
            && context.resource.service != "s3"
            && self.actions.name_minio()
            && !is_limited
    }

    /// Returns whether the statement allows callers that it does not name.
    pub(super) fn is_public(&self) -> bool {
        let is_open = self.principals.as_ref().is_some_and(Principals::are_public);
        self.effect == Effect::Allow && is_open && !self.is_restricted
    }

    /// Returns the condition keys that the statement reads.
    pub(super) fn keys(&self) -> impl Iterator<Item = &ConditionKey> {
        let of_resources = self.resources.iter().flat_map(Resources::keys);
        self.conditions.iter().flat_map(Condition::keys).chain(of_resources)
    }
}

/// Operator, key and values of each condition.
type Conditions = Vec<(String, String, Vec<String>)>;

pub(super) fn read_conditions(value: Option<Json>) -> Result<Conditions, PolicyError> {
    let mut conditions = Vec::new();
    for (operator, keys) in value.map_or(Ok(Vec::new()), |value| entries(value, "Condition"))? {
        for (key, values) in entries(keys, &operator)? {
            let values = scalars(values, &key)?;
            conditions.push((operator.clone(), key, values));
        }
    }
    Ok(conditions)
}
