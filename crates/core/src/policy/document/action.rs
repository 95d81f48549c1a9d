//! The `Action` element of a statement
//! (<https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_elements_action.html>).

use std::sync::Arc;

use super::PolicyError;
use super::elements::NegatableElement;
use super::elements::strings;
use crate::policy::pattern::Pattern;
use crate::policy::pattern::Syntax;

/// `Action` or `NotAction`.
#[derive(Debug, Clone)]
pub(super) struct Actions {
    is_negated: bool,
    /// Patterns in lower case, because case does not matter in the names of actions.
    patterns: Arc<[Pattern]>,
    minio: MinioActions,
}

/// How many of the listed actions belong to MinIO's admin API: `admin:…` and `kms:…`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum MinioActions {
    None,
    Some,
    All,
}

impl MinioActions {
    fn of(names: &[String]) -> Self {
        let is_minio = |name: &&String| {
            let name = name.to_ascii_lowercase();
            name.starts_with("admin:") || name.starts_with("kms:")
        };
        match names.iter().filter(is_minio).count() {
            0 => Self::None,
            count if count == names.len() => Self::All,
            _ => Self::Some,
        }
    }
}

/// Message of S3 for every invalid action.
pub(super) const INVALID_ACTION: &str = "Policy has invalid action";

impl Actions {
    pub fn parse(NegatableElement { is_negated, value }: NegatableElement) -> Result<Self, PolicyError> {
        let names = strings(value, "Action")?;
        if names.is_empty() {
            return Err(no_actions());
        }
        let patterns = names.iter().map(|name| {
            check(name)?;
            Pattern::parse(&name.to_ascii_lowercase(), Syntax { wildcards: true, variables: false })
        });
        let patterns = patterns.collect::<Result<_, _>>()?;
        Ok(Self { is_negated, patterns, minio: MinioActions::of(&names) })
    }

    /// Returns whether all actions belong to MinIO's admin API. Its statements need no resources.
    pub fn are_minio(&self) -> bool {
        !self.is_negated && self.minio == MinioActions::All
    }

    /// Returns whether the statement names an action of MinIO's admin API.
    pub fn name_minio(&self) -> bool {
        !self.is_negated && self.minio != MinioActions::None
    }

    /// Returns whether the statement applies to an action. `action` is in lower case.
    pub fn include(&self, action: &str) -> bool {
        self.patterns.iter().any(|pattern| pattern.may_match(action)) != self.is_negated
    }

    /// Returns the patterns of `Action`; `None` for `NotAction`.
    pub fn listed(&self) -> Option<&[Pattern]> {
        if self.is_negated { None } else { Some(&self.patterns) }
    }
}

/// Error for a statement without actions.
pub(super) fn no_actions() -> PolicyError {
    PolicyError::new("Policy statement must contain actions.", "Missing required field Action")
}

/// Checks that an action is `*` or `service:name`.
fn check(name: &str) -> Result<(), PolicyError> {
    if name == "*" {
        return Ok(());
    }
    let Some((vendor, rest)) = name.split_once(':') else {
        return Err(PolicyError::new(
            "Actions/Conditions must be prefaced by a vendor, e.g., iam, sdb, ec2, etc.",
            INVALID_ACTION,
        ));
    };
    let is_vendor = vendor == "*"
        || !vendor.is_empty()
            && vendor.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-.".contains(&byte));
    if !is_vendor {
        return Err(PolicyError::new(format!("Vendor {vendor} is not valid"), INVALID_ACTION));
    }
    match rest {
        "" => Err(PolicyError::new(
            format!("Syntax errors in policy. ('{name}' contains no action)"),
            INVALID_ACTION,
        )),
        _ if rest.contains(':') => {
            Err(PolicyError::new("Actions/Condition can contain only one colon.", INVALID_ACTION))
        }
        _ => Ok(()),
    }
}
