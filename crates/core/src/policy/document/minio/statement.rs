//! A statement of a policy that came from MinIO.

use super::condition::MinioCondition;
use super::key;
use super::question::Question;
use super::wildcard::is_match;
use crate::policy::EvaluationContext;
use crate::policy::document::Effect;
use crate::policy::document::PolicyError;
use crate::policy::document::action::no_actions;
use crate::policy::document::elements::Elements;
use crate::policy::document::elements::NegatableElement;
use crate::policy::document::elements::strings;
use crate::policy::document::json::Json;
use crate::policy::document::resource::no_resources;
use crate::policy::document::statement::read_conditions;

const ELEMENTS: [&str; 8] =
    ["Sid", "Effect", "Principal", "Action", "NotAction", "Resource", "NotResource", "Condition"];

/// Services of MinIO whose statements need no resources.
const WITHOUT_RESOURCES: [&str; 3] = ["admin:", "kms:", "sts:"];

/// Services that only this server has. A document that names them is written in AWS's language.
const NOT_OF_MINIO: [&str; 2] = ["iam:", "holdall:"];

/// Patterns of an element, or of its negated form.
#[derive(Debug, Clone)]
struct PatternList {
    is_negated: bool,
    patterns: Vec<String>,
}

#[derive(Debug, Clone)]
pub(super) struct MinioStatement {
    pub sid: Option<Box<str>>,
    pub effect: Effect,
    /// `false` in a bucket policy whose principals do not include anonymous callers. Such a statement never applies.
    pub has_caller: bool,
    /// In lower case.
    actions: PatternList,
    /// Without `arn:aws:s3:::`.
    resources: Option<PatternList>,
    /// `true` if the statement names an action that has no resource.
    is_administrative: bool,
    conditions: Vec<MinioCondition>,
}

impl MinioStatement {
    pub fn parse(statement: Json, is_of_bucket: bool) -> Result<Self, PolicyError> {
        let mut elements = Elements::of(statement, "Statement")?.lenient(&ELEMENTS);
        let sid = elements.take_text("Sid")?.map(String::into_boxed_str);
        let effect = match elements.take_text("Effect")?.as_deref() {
            Some("Allow") => Effect::Allow,
            Some("Deny") => Effect::Deny,
            _ => return Err(PolicyError::syntax("the Effect must be Allow or Deny")),
        };
        // MinIO accepts a principal in the policy of a user, and ignores it.
        let principal = elements.take("Principal");
        let has_caller = !is_of_bucket || has_anonymous(principal)?;
        let actions = actions(elements.take_negatable("Action")?.ok_or_else(no_actions)?)?;
        let has_no_resource =
            |action: &String| WITHOUT_RESOURCES.iter().any(|service| action.starts_with(service));
        let is_administrative = !actions.is_negated && actions.patterns.iter().any(has_no_resource);
        let resources = elements.take_negatable("Resource")?.map(resources).transpose()?;
        if resources.is_none() && (actions.is_negated || !actions.patterns.iter().all(has_no_resource)) {
            return Err(no_resources());
        }
        let conditions = read_conditions(elements.take("Condition"))?.into_iter();
        let conditions =
            conditions.map(|(operator, key, values)| MinioCondition::parse(&operator, &key, values));
        let conditions = conditions.collect::<Result<_, _>>()?;
        elements.finish()?;
        Ok(Self { sid, effect, has_caller, actions, resources, is_administrative, conditions })
    }

    pub fn uses_tags(&self) -> bool {
        self.conditions.iter().any(MinioCondition::uses_tags)
    }

    /// Returns whether the statement is about the action of a question. It never allows an action of a service that MinIO lacks.
    pub fn has_action(&self, question: &Question<'_>) -> bool {
        let PatternList { is_negated, patterns } = &self.actions;
        let has = |action| patterns.iter().any(|pattern| is_match(pattern, action, |_| true)) != *is_negated;
        let names = |action: &str| !is_negated && patterns.iter().any(|pattern| pattern == action);
        let is_covered = match self.effect {
            Effect::Allow => {
                ["s3:", "admin:", "kms:"].iter().any(|service| question.action.starts_with(service))
                    && has(question.action)
            }
            Effect::Deny => has(question.action) || question.also_denied_by.is_some_and(has),
        };
        is_covered || question.foreign.is_some_and(names)
    }

    /// Returns whether the statement applies to a request. If a variable cannot be replaced safely, only a Deny does.
    pub fn applies(&self, question: &Question<'_>, path: &str, context: &EvaluationContext<'_>) -> bool {
        if !self.has_caller || !self.has_action(question) {
            return false;
        }
        let in_doubt = self.effect == Effect::Deny;
        let hold =
            |tags| self.conditions.iter().all(|condition| condition.holds(context, tags).unwrap_or(in_doubt));
        if !self.has_resource(question, path, context).unwrap_or(in_doubt) {
            return false;
        }
        let tags = key::visible_tags(context);
        if question.action != "s3:getobject" || !self.uses_tags() {
            return hold(tags);
        }
        // MinIO does not look at the tags of an object that is copied or queried, so these would bypass a condition.
        let real = context.conditions.existing_tags;
        if in_doubt { hold(tags) || hold(real) } else { hold(tags) && hold(real) }
    }

    /// Returns texts of which one begins the name of each resource of the statement.
    pub fn literal_prefixes(&self, context: &EvaluationContext<'_>) -> Vec<String> {
        let Some(PatternList { is_negated: false, patterns }) = &self.resources else {
            return vec![String::new()];
        };
        let prefix = |pattern: &String| {
            let pattern = key::expand(pattern, context).unwrap_or_default();
            pattern.split(['*', '?']).next().unwrap_or_default().to_owned()
        };
        patterns.iter().map(prefix).collect()
    }

    fn has_resource(
        &self,
        question: &Question<'_>,
        path: &str,
        context: &EvaluationContext<'_>,
    ) -> Option<bool> {
        let Some(PatternList { is_negated, patterns }) = &self.resources else { return Some(true) };
        // An Allow for the quota or the replication targets of some buckets stays limited to them.
        if self.is_administrative
            && !question.action.starts_with("s3:")
            && (path == "/" || self.effect == Effect::Deny)
        {
            return Some(true);
        }
        let without_slash = path.strip_suffix('/').filter(|path| !path.is_empty());
        for pattern in patterns {
            let pattern = key::expand(pattern, context)?;
            if without_slash == Some(&*pattern) || is_match(&pattern, path, |steps| context.spend(steps)) {
                return Some(!is_negated);
            }
        }
        Some(*is_negated)
    }
}

/// Returns whether the principal of a bucket policy includes anonymous callers.
fn has_anonymous(principal: Option<Json>) -> Result<bool, PolicyError> {
    let names = match principal.ok_or_else(|| PolicyError::missing("Principal"))? {
        Json::Text(text) if text == "*" => return Ok(true),
        principal => Elements::of(principal, "Principal")?.take("AWS"),
    };
    let names = strings(names.ok_or_else(|| PolicyError::missing("Principal"))?, "Principal")?;
    Ok(names.iter().any(|name| !name.is_empty() && is_match(name, "", |_| true)))
}

fn actions(NegatableElement { is_negated, value }: NegatableElement) -> Result<PatternList, PolicyError> {
    let mut patterns = strings(value, "Action")?;
    for pattern in &mut patterns {
        let is_action = pattern.contains([':', '*']);
        pattern.make_ascii_lowercase();
        if !is_action || NOT_OF_MINIO.iter().any(|service| pattern.starts_with(service)) {
            return Err(PolicyError::syntax(format!("MinIO has no action {pattern}")));
        }
    }
    // On MinIO, this name also stands for the plain action. A wildcard that matches it does not.
    if patterns.iter().any(|pattern| pattern == "s3:getobjectversion") {
        patterns.push("s3:getobject".to_owned());
    }
    Ok(PatternList { is_negated, patterns })
}

fn resources(NegatableElement { is_negated, value }: NegatableElement) -> Result<PatternList, PolicyError> {
    let mut patterns = Vec::new();
    for name in strings(value, "Resource")? {
        match name.strip_prefix("arn:aws:s3:::") {
            Some(pattern) if !pattern.is_empty() && !pattern.starts_with('/') => {
                patterns.push(pattern.to_owned())
            }
            None if name == "*" => patterns.push(name.clone()),
            // No request here is about such a resource.
            None if name.starts_with("arn:minio:") || name.starts_with("arn:aws:s3tables:") => {}
            _ => return Err(PolicyError::syntax(format!("MinIO has no resource {name}"))),
        }
    }
    Ok(PatternList { is_negated, patterns })
}
