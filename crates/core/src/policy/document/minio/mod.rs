//! Policies that came from MinIO. They decide as they do there, which is not always as on AWS (`docs/reference/minio-policies.md`).
//!
//! Such a document has the element `"Dialect": "MinIO"`. The mark is part of the text, so it goes wherever the text goes: into
//! rows, service accounts and session tokens. A release that does not know the element refuses the document, and allows nothing.
//!
//! Operations ask for the permissions of AWS. `question` turns each of them into the action that MinIO checks, and the statements
//! answer that. `decision` combines the result with those of all other policies.

mod condition;
mod key;
mod question;
mod statement;
mod wildcard;

use std::borrow::Cow;

use question::Question;
use serde_json::Value;
use statement::MinioStatement;

use super::Effect;
use super::MatchedStatement;
use super::PolicyDocument;
use super::PolicyError;
use super::PolicyResult;
use super::PolicyType;
use super::PrincipalMatch;
use super::elements::Elements;
use super::json::Json;
use crate::base::Caller;
use crate::base::Principal;
use crate::policy::EvaluationContext;
use crate::policy::arn::Arn;

/// Name of the element that marks a document.
pub const DIALECT: &str = "Dialect";

/// Tag of a caller that is a service account of the root user: the name of that user. No tag of a client can begin so.
pub const ROOT_NAME: &str = "aws:root-name";

/// Beginning of a document that this server has marked.
const MARK: &str = r#"{"Dialect":"MinIO","#;

/// The only version of the language that MinIO has.
const VERSION: &str = "2012-10-17";

/// Actions that a user with any policy may do to itself, unless a statement denies them: its own secret and service accounts.
const SELF_SERVICE: [&str; 5] = [
    "admin:createuser",
    "admin:getuser",
    "admin:createserviceaccount",
    "admin:listserviceaccounts",
    "admin:removeserviceaccount",
];

/// Returns the document with the mark.
pub fn mark(text: &str) -> String {
    text.trim_start().strip_prefix('{').map_or_else(|| text.to_owned(), |rest| [MARK, rest].concat())
}

/// Returns the document as it was before [`mark`].
pub fn unmark(text: &str) -> Cow<'_, str> {
    text.strip_prefix(MARK).map_or(Cow::Borrowed(text), |rest| Cow::Owned(["{", rest].concat()))
}

/// Returns a document in one spelling. MinIO writes lists of texts in a random order.
pub fn normalized(mut document: Value) -> Value {
    match &mut document {
        Value::Array(list) if list.iter().all(Value::is_string) => {
            list.sort_by(|one, other| one.as_str().cmp(&other.as_str()))
        }
        Value::Array(list) => list.iter_mut().for_each(|value| *value = normalized(value.take())),
        Value::Object(entries) => entries.values_mut().for_each(|value| *value = normalized(value.take())),
        _ => {}
    }
    document
}

/// Returns whether a stored document is a text with the mark, in any spelling.
pub fn is_marked_form(stored: &str, text: &str) -> bool {
    let read = |text: &str| serde_json::from_str(text).ok().map(normalized);
    stored.starts_with(MARK) && read(text).is_some_and(|document| read(&unmark(stored)) == Some(document))
}

/// Returns whether the policy of a service account stands for all permissions of its user. With a version, a policy without
/// statements allows nothing.
pub fn limits_nothing(policy: &Value) -> bool {
    let is_empty =
        |value: &Value| value.is_null() || value == "" || value.as_array().is_some_and(Vec::is_empty);
    policy.is_null() || policy.as_object().is_some_and(|elements| elements.values().all(is_empty))
}

/// Marks an identity-based policy that a client of MinIO has sent. A document that only AWS's language can express stays as it is.
pub fn adopt(text: &str) -> String {
    let is_valid = |text: &str| PolicyDocument::parse(text, PolicyType::Identity).is_ok();
    let marked = mark(text);
    if !is_valid(&marked) && is_valid(text) { text.to_owned() } else { marked }
}

/// The statements of a marked document.
#[derive(Debug, Clone)]
pub(super) struct MinioPolicy {
    statements: Vec<MinioStatement>,
    is_of_bucket: bool,
}

impl MinioPolicy {
    /// Parses the elements that remain after the mark.
    pub fn parse(elements: Elements, policy_type: PolicyType<'_>) -> Result<Self, PolicyError> {
        let is_of_bucket = match policy_type {
            PolicyType::Identity => false,
            PolicyType::Bucket(_) => true,
            PolicyType::Trust => return Err(PolicyError::syntax("MinIO has no trust policies")),
        };
        let mut elements = elements.lenient(&["Version", "Id", "Statement"]);
        if let Some(other) = elements.take_text("Version")?.filter(|text| !text.is_empty() && text != VERSION)
        {
            return Err(PolicyError::syntax(format!("unknown Version {other}")));
        }
        elements.take_text("Id")?;
        let statements = match elements.take("Statement") {
            Some(Json::List(statements)) => statements,
            statement => statement.into_iter().collect(),
        };
        elements.finish()?;
        let statements =
            statements.into_iter().map(|statement| MinioStatement::parse(statement, is_of_bucket));
        Ok(Self { statements: statements.collect::<Result<_, _>>()?, is_of_bucket })
    }

    /// Returns whether the policy allows anonymous callers anything.
    pub fn is_public(&self) -> bool {
        self.is_of_bucket && self.with(Effect::Allow).any(|statement| statement.has_caller)
    }

    /// Returns whether a condition reads tags.
    pub fn uses_tags(&self) -> bool {
        self.statements.iter().any(MinioStatement::uses_tags)
    }

    /// Returns whether a statement with this effect has an action, for any resource and under any condition.
    pub fn mentions(&self, effect: Effect, action: &str) -> bool {
        let question = Question::new(action, "", false);
        effect == Effect::Allow && SELF_SERVICE.contains(&action)
            || self.with(effect).any(|statement| statement.has_action(&question))
    }

    /// Returns texts of which one begins the name of each resource for which a statement may allow the action of a request.
    pub fn allowed_prefixes(&self, context: &EvaluationContext<'_>) -> Vec<String> {
        let question = Question::new(context.action, "", false);
        let statements = self.with(Effect::Allow).filter(|statement| statement.has_action(&question));
        statements.flat_map(|statement| statement.literal_prefixes(context)).collect()
    }

    fn with(&self, effect: Effect) -> impl Iterator<Item = &MinioStatement> {
        self.statements.iter().filter(move |statement| statement.effect == effect)
    }

    /// Evaluates all statements for a request.
    pub fn evaluate(&self, context: &EvaluationContext<'_>) -> PolicyResult<'_> {
        let mut question = Question::new(context.action, context.operation, context.is_second_attempt);
        if self.is_of_bucket {
            // The policy of a bucket is only for anonymous clients, and they cannot use all operations.
            let is_signed = context.caller().is_some() || context.service_principal().is_some();
            if is_signed || matches!(context.operation, "PostObject" | "PutObjectRetention") {
                return PolicyResult::NoMatch;
            }
            question.also_denied_by = None;
        }
        let path = question.path(context, self.is_of_bucket);
        let mut result = PolicyResult::NoMatch;
        for (index, statement) in self.statements.iter().enumerate() {
            let is_settled = statement.effect == Effect::Allow && !matches!(result, PolicyResult::NoMatch);
            if is_settled || !statement.applies(&question, &path, context) {
                continue;
            }
            let sid = statement.sid.as_deref();
            let matched =
                MatchedStatement { number: index + 1, sid, principal_match: PrincipalMatch::Caller };
            match statement.effect {
                Effect::Deny => return PolicyResult::ExplicitDeny(matched),
                Effect::Allow => result = PolicyResult::Allowed(matched),
            }
        }
        if matches!(result, PolicyResult::NoMatch) && is_self_service(context) {
            let rule = MatchedStatement { number: 0, sid: None, principal_match: PrincipalMatch::Caller };
            return PolicyResult::Allowed(rule);
        }
        result
    }
}

/// Returns whether a user manages itself, with credentials that no session policy limits.
fn is_self_service(context: &EvaluationContext<'_>) -> bool {
    let is_resource = |caller: &Caller| {
        matches!(caller.principal, Principal::User { .. })
            && Arn::parse(&caller.arn) == Some(context.resource)
    };
    SELF_SERVICE.contains(&context.action)
        && !context.has_session_policies
        && context.caller().is_some_and(is_resource)
}

#[cfg(test)]
#[path = "tests.rs"]
mod tests;
