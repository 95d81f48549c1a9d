//! The `Resource` element of a statement
//! (<https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_elements_resource.html>).

use super::PolicyError;
use super::elements::NegatableElement;
use super::elements::strings;
use crate::policy::EvaluationContext;
use crate::policy::arn::ArnPattern;
use crate::policy::condition::ConditionKey;
use crate::policy::pattern::Pattern;
use crate::s3::name::BucketName;

/// `Resource` or `NotResource`.
#[derive(Debug, Clone)]
pub(super) struct Resources {
    is_negated: bool,
    /// `true` if the element contains `*`.
    has_wildcard: bool,
    /// `true` if the element contains an ARN of IAM.
    pub names_iam: bool,
    arns: Vec<ArnPattern>,
}

/// Kinds of resources of one bucket that a statement applies to.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct ResourceKinds {
    pub bucket: bool,
    pub objects: bool,
}

/// Message of S3 for every invalid resource.
const INVALID_RESOURCE: &str = "Policy has invalid resource";

impl Resources {
    pub fn parse(
        NegatableElement { is_negated, value }: NegatableElement,
        variables: bool,
    ) -> Result<Self, PolicyError> {
        let names = strings(value, "Resource")?;
        if names.is_empty() {
            return Err(no_resources());
        }
        let (mut has_wildcard, mut arns) = (false, Vec::with_capacity(names.len()));
        for name in &names {
            if name == "*" {
                has_wildcard = true;
                continue;
            }
            check(name)?;
            arns.extend(ArnPattern::parse(name, variables)?);
        }
        let names_iam = names.iter().any(|name| name.split(':').nth(2) == Some("iam"));
        Ok(Self { is_negated, has_wildcard, names_iam, arns })
    }

    /// Returns the element that lists a bucket and all of its objects.
    pub fn of_bucket(bucket: &BucketName) -> Self {
        let names =
            [Pattern::Exact(bucket.as_str().into()), Pattern::Prefix([bucket.as_str(), "/"].concat().into())];
        Self {
            is_negated: false,
            has_wildcard: false,
            names_iam: false,
            arns: names.map(ArnPattern::of_s3).into(),
        }
    }

    /// Returns the buckets that the element names without wildcards.
    pub fn named_buckets(&self) -> impl Iterator<Item = &str> {
        self.arns.iter().filter(|_| !self.is_negated).filter_map(|arn| match arn.fields() {
            [_, service, _, _, Pattern::Exact(name)] if service.may_match("s3") && !name.contains('/') => {
                Some(&**name)
            }
            _ => None,
        })
    }

    /// Returns texts of which one begins the name of each resource that the element includes.
    pub fn literal_prefixes(&self) -> Vec<String> {
        match self.is_negated || self.has_wildcard {
            true => vec![String::new()],
            false => self.arns.iter().map(|arn| arn.fields()[4].literal_prefix().to_owned()).collect(),
        }
    }

    /// Returns whether the statement applies to the resource of a request.
    pub fn include(&self, context: &EvaluationContext<'_>) -> bool {
        let is_listed =
            self.has_wildcard || self.arns.iter().any(|arn| arn.matches(&context.resource, context));
        is_listed != self.is_negated
    }

    /// Returns whether the statement may apply to a resource whose ARN begins with that of the request.
    pub fn may_include_below(&self, context: &EvaluationContext<'_>) -> bool {
        let may_match = |arn: &ArnPattern| {
            let [_, service, _, _, resource] = arn.fields();
            service.may_match(context.resource.service) && resource.may_have_prefix(context.resource.resource)
        };
        self.include(context) || !self.is_negated && self.arns.iter().any(may_match)
    }

    /// Returns which resources of a bucket the element matches. A bucket policy can name only the bucket
    /// itself and its objects.
    pub fn kinds_in_bucket(&self, bucket: &BucketName) -> Result<ResourceKinds, PolicyError> {
        let mut kinds = ResourceKinds::default();
        for arn in &self.arns {
            let [_, service, region, account, resource] = arn.fields();
            let is_s3 = service.may_match("s3") && region.may_match("") && account.may_match("");
            let matched = ResourceKinds {
                bucket: is_s3 && resource.may_match(bucket.as_str()),
                objects: is_s3 && resource.may_have_prefix(&format!("{bucket}/")),
            };
            if !matched.bucket && !matched.objects {
                return Err(PolicyError::with_message(INVALID_RESOURCE));
            }
            kinds = ResourceKinds {
                bucket: kinds.bucket || matched.bucket,
                objects: kinds.objects || matched.objects,
            };
        }
        if self.has_wildcard {
            return Err(PolicyError::with_message(INVALID_RESOURCE));
        }
        // `NotResource` leaves other resources of both kinds.
        Ok(if self.is_negated { ResourceKinds { bucket: true, objects: true } } else { kinds })
    }

    /// Returns the condition keys that variables in the ARNs refer to.
    pub fn keys(&self) -> impl Iterator<Item = &ConditionKey> {
        self.arns.iter().flat_map(ArnPattern::fields).flat_map(Pattern::keys)
    }
}

/// Error for a statement without resources.
pub(super) fn no_resources() -> PolicyError {
    PolicyError::new("Policy statement must contain resources.", "Missing required field Resource")
}

fn check(name: &str) -> Result<(), PolicyError> {
    let error = |iam: String| Err(PolicyError::new(iam, INVALID_RESOURCE));
    let Some(arn) = name.strip_prefix("arn:") else {
        return error(format!("Resource {name} must be in ARN format or \"*\"."));
    };
    let mut fields = arn.split(':');
    let partition = fields.next().unwrap_or_default();
    if partition != "*" && !partition.starts_with("aws") {
        return error(format!("Partition \"{partition}\" is not valid for resource \"{name}\"."));
    }
    match fields.next() {
        Some(service) if !service.is_empty() && !service.contains(['*', '?', '$']) => Ok(()),
        _ => error("Resource vendor must be fully qualified and cannot contain regexes.".to_owned()),
    }
}
