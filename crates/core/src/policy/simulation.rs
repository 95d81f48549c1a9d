//! Results of the policy simulator besides the decision: condition keys without a value, and the place of a statement in its
//! text.

use std::collections::BTreeSet;
use std::ops::Range;

use super::AccessRequest;
use super::EvaluationContext;
use super::evaluation_context::action_and_arn;

/// Place of a character in a text. Both numbers count from one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TextPosition {
    /// Number of the line.
    pub line: usize,
    /// Number of the character in its line.
    pub column: usize,
}

/// Returns the condition keys that the policies read and the request does not have.
pub fn missing_condition_keys(request: &AccessRequest<'_>) -> BTreeSet<String> {
    let permission = action_and_arn(&request.permission);
    let context = EvaluationContext::new(request, &permission);
    let documents = request.permissions.identity_policies.iter().chain(&request.permissions.boundary);
    documents.flat_map(|document| document.missing_keys(&context)).map(str::to_owned).collect()
}

/// Returns begin and end of a statement in the text of a valid policy. Statements count from one.
pub fn statement_position(policy: &str, number: usize) -> Option<(TextPosition, TextPosition)> {
    let statement = statements(policy).get(number.checked_sub(1)?)?.clone();
    Some((position(policy, statement.start), position(policy, statement.end)))
}

/// Returns the places of all statements: the outermost objects in the value of `Statement`.
fn statements(policy: &str) -> Vec<Range<usize>> {
    let (mut found, mut depth, mut is_statement) = (Vec::new(), 0_usize, false);
    // Begin of the current text, and of the current statement with its depth.
    let (mut text, mut statement) = (None, None);
    let mut is_escaped = false;
    for (offset, byte) in policy.bytes().enumerate() {
        match (text, byte) {
            (Some(_), _) if is_escaped => is_escaped = false,
            (Some(_), b'\\') => is_escaped = true,
            (Some(begin), b'"') => {
                text = None;
                if depth == 1 {
                    is_statement = policy.get(begin..offset) == Some("Statement");
                }
            }
            (Some(_), _) => {}
            (None, b'"') => text = Some(offset + 1),
            (None, b'{' | b'[') => {
                if byte == b'{' && is_statement && statement.is_none() {
                    statement = Some((offset, depth));
                }
                depth += 1;
            }
            (None, b'}' | b']') => {
                depth = depth.saturating_sub(1);
                if let Some((begin, _)) = statement.filter(|(_, outer)| *outer == depth) {
                    found.push(begin..offset + 1);
                    statement = None;
                }
            }
            (None, _) => {}
        }
    }
    found
}

fn position(text: &str, offset: usize) -> TextPosition {
    let before = text.get(..offset).unwrap_or(text);
    let line = before.rsplit('\n').next().unwrap_or_default();
    TextPosition { line: before.matches('\n').count() + 1, column: line.chars().count() + 1 }
}

#[cfg(test)]
#[path = "simulation_tests.rs"]
mod tests;
