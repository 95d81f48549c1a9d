//! Amazon Resource Names: `arn:partition:service:region:account:resource`
//! (<https://docs.aws.amazon.com/IAM/latest/UserGuide/reference-arns.html>).

use super::EvaluationContext;
use super::document::PolicyError;
use super::pattern::Pattern;
use super::pattern::Syntax;
use crate::base::split_at_ascii;

/// The fields of an ARN.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Arn<'a> {
    pub partition: &'a str,
    pub service: &'a str,
    pub region: &'a str,
    pub account: &'a str,
    /// The rest of the ARN. It can contain colons.
    pub resource: &'a str,
}

impl<'a> Arn<'a> {
    /// Splits a text into the fields of an ARN. Returns `None` if it is not an ARN.
    pub fn parse(text: &'a str) -> Option<Self> {
        let (partition, rest) = split_at_ascii(text.strip_prefix("arn:")?, b':')?;
        let (service, rest) = split_at_ascii(rest, b':')?;
        let (region, rest) = split_at_ascii(rest, b':')?;
        let (account, resource) = split_at_ascii(rest, b':')?;
        Some(Self { partition, service, region, account, resource })
    }
}

/// An ARN with wildcards and variables. Each field is compared separately, so a `*` does not match across a
/// colon.
#[derive(Debug, Clone)]
pub(super) struct ArnPattern {
    /// Partition, service, region, account and resource.
    fields: [Pattern; 5],
}

impl ArnPattern {
    /// Parses an ARN pattern. Returns `None` if the text is not an ARN. Fields that are missing at the end
    /// match everything.
    pub fn parse(text: &str, variables: bool) -> Result<Option<Self>, PolicyError> {
        let Some(text) = text.strip_prefix("arn:") else { return Ok(None) };
        let syntax = Syntax { wildcards: true, variables };
        let mut fields = [const { Pattern::Any }; 5];
        let mut rest = Some(text);
        for (number, field) in fields.iter_mut().enumerate() {
            let Some(text) = rest else { break };
            let (field_text, after) = match end_of_field(text, variables).filter(|_| number < 4) {
                Some(colon) => (&text[..colon], Some(&text[colon + 1..])),
                None => (text, None),
            };
            *field = Pattern::parse(field_text, syntax)?;
            rest = after;
        }
        Ok(Some(Self { fields }))
    }

    /// Returns the pattern `arn:aws:s3:::resource`.
    pub fn of_s3(resource: Pattern) -> Self {
        let exact = |text: &str| Pattern::Exact(text.into());
        Self { fields: [exact("aws"), exact("s3"), exact(""), exact(""), resource] }
    }

    /// Returns whether the pattern matches `arn`. A pattern without an account also matches resources of the
    /// caller's account.
    pub fn matches(&self, arn: &Arn<'_>, context: &EvaluationContext<'_>) -> bool {
        let [partition, service, region, account, resource] = &self.fields;
        let is_callers_resource = || {
            matches!(account, Pattern::Exact(id) if id.is_empty()) && context.is_caller_account(arn.account)
        };
        service.matches(arn.service, context)
            && partition.matches(arn.partition, context)
            && region.matches(arn.region, context)
            && (account.matches(arn.account, context) || is_callers_resource())
            && resource.matches(arn.resource, context)
    }

    /// Returns the patterns of the five fields.
    pub fn fields(&self) -> &[Pattern; 5] {
        &self.fields
    }
}

/// Returns the position of the colon that ends the first field. Colons inside variables are skipped.
fn end_of_field(text: &str, variables: bool) -> Option<usize> {
    let mut is_variable = false;
    text.bytes().enumerate().position(|(at, byte)| {
        match byte {
            b'$' if variables && text[at..].starts_with("${") => is_variable = true,
            b'}' => is_variable = false,
            _ => {}
        }
        byte == b':' && !is_variable
    })
}
