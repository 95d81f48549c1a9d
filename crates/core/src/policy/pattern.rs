//! Patterns in policies: `*` matches any characters, `?` matches one, and `${…}` is a variable with a value
//! of the request (<https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_variables.html>).

use std::borrow::Cow;

use super::EvaluationContext;
use super::condition::ConditionKey;
use super::condition::Value;
use super::document::PolicyError;

/// Special characters that a pattern can contain.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Syntax {
    /// `*` and `?`.
    pub wildcards: bool,
    /// `${…}`.
    pub variables: bool,
}

/// A pattern, parsed once and compared with many texts.
#[derive(Debug, Clone)]
pub(super) enum Pattern {
    /// `*` alone.
    Any,
    /// A text without wildcards and variables.
    Exact(Box<str>),
    /// A text followed by `*`.
    Prefix(Box<str>),
    /// Any other pattern.
    General(Box<[Piece<'static>]>),
}

/// A part of a pattern.
#[derive(Debug, Clone)]
pub(super) enum Piece<'a> {
    /// Literal text.
    Text(Cow<'a, str>),
    /// `*`
    Wildcard,
    /// This many `?`.
    AnyCharacters(usize),
    /// `${key}` or `${key, 'default'}`.
    Variable { key: ConditionKey, default: Option<Box<str>> },
}

impl Pattern {
    /// Parses a pattern.
    pub fn parse(text: &str, syntax: Syntax) -> Result<Self, PolicyError> {
        let mut pieces = Vec::new();
        let mut rest = text;
        while let Some(next) = rest.chars().next() {
            if syntax.variables && rest.starts_with("${") {
                let Some((inner, after)) = rest[2..].split_once('}') else {
                    return Err(PolicyError::syntax(format!("'{rest}' has no closing brace")));
                };
                match inner {
                    "*" | "?" | "$" => push_text(&mut pieces, inner),
                    _ => pieces.push(variable(inner)?),
                }
                rest = after;
                continue;
            }
            let literal = rest.bytes().position(|byte| b"*?$".contains(&byte)).unwrap_or(rest.len());
            let (piece, after) = rest.split_at(literal.max(1));
            match (next, pieces.last_mut()) {
                ('*', Some(Piece::Wildcard)) if syntax.wildcards => {}
                ('*', _) if syntax.wildcards => pieces.push(Piece::Wildcard),
                ('?', Some(Piece::AnyCharacters(count))) if syntax.wildcards => *count += 1,
                ('?', _) if syntax.wildcards => pieces.push(Piece::AnyCharacters(1)),
                _ => push_text(&mut pieces, piece),
            }
            rest = after;
        }
        Ok(match &mut pieces[..] {
            [] => Self::Exact("".into()),
            [Piece::Wildcard] => Self::Any,
            [Piece::Text(text)] => Self::Exact(std::mem::take(text).into()),
            [Piece::Text(text), Piece::Wildcard] => Self::Prefix(std::mem::take(text).into()),
            _ => Self::General(pieces.into()),
        })
    }

    /// Returns whether the pattern matches `text`. A pattern with a variable that has no value matches
    /// nothing.
    pub fn matches(&self, text: &str, context: &EvaluationContext<'_>) -> bool {
        match self {
            Self::Any => true,
            Self::Exact(exact) => **exact == *text,
            Self::Prefix(start) => text.starts_with(&**start),
            Self::General(pieces) => {
                let pieces: Option<Vec<_>> = pieces.iter().map(|piece| piece.resolve(context)).collect();
                pieces.is_some_and(|pieces| is_match(&pieces, text, |steps| context.spend(steps)))
            }
        }
    }

    /// Returns whether the pattern matches `text` for any values of its variables.
    pub fn may_match(&self, text: &str) -> bool {
        match self {
            Self::Any => true,
            Self::Exact(exact) => **exact == *text,
            Self::Prefix(start) => text.starts_with(&**start),
            Self::General(pieces) => {
                let pieces: Vec<_> = pieces.iter().map(Piece::with_any_value).collect();
                is_match(&pieces, text, |_| true)
            }
        }
    }

    /// Returns a text with which every match begins.
    pub fn literal_prefix(&self) -> &str {
        match self {
            Self::Exact(text) | Self::Prefix(text) => text,
            Self::General(pieces) => {
                if let Some(Piece::Text(text)) = pieces.first() {
                    text
                } else {
                    ""
                }
            }
            Self::Any => "",
        }
    }

    /// Returns whether the pattern can match a text that begins with `prefix`.
    pub fn may_have_prefix(&self, prefix: &str) -> bool {
        match self {
            Self::Any => true,
            Self::Exact(exact) => exact.starts_with(prefix),
            Self::Prefix(start) => start.starts_with(prefix) || prefix.starts_with(&**start),
            Self::General(pieces) => {
                let mut rest = prefix;
                for piece in pieces {
                    let after = match piece {
                        Piece::Wildcard | Piece::Variable { .. } => return true,
                        Piece::Text(text) if text.starts_with(rest) => return true,
                        Piece::Text(text) => rest.strip_prefix(&**text),
                        Piece::AnyCharacters(count) => {
                            Some(without_characters(rest, *count).unwrap_or_default())
                        }
                    };
                    let Some(after) = after else { return false };
                    rest = after;
                }
                rest.is_empty()
            }
        }
    }

    /// Returns the text of a pattern that was parsed without wildcards. Returns `None` if a variable has no
    /// value.
    pub fn text<'a>(&'a self, context: &'a EvaluationContext<'_>) -> Option<Cow<'a, str>> {
        match self {
            Self::Exact(exact) => Some(Cow::Borrowed(exact)),
            Self::Any | Self::Prefix(_) => None,
            Self::General(pieces) => {
                let resolved = pieces.iter().map(|piece| match piece.resolve(context)? {
                    Piece::Text(text) => Some(text),
                    _ => None,
                });
                resolved.collect::<Option<String>>().map(Cow::Owned)
            }
        }
    }

    /// Returns the condition keys that the variables refer to.
    pub fn keys(&self) -> impl Iterator<Item = &ConditionKey> {
        let pieces: &[Piece<'_>] = if let Self::General(pieces) = self { pieces } else { &[] };
        pieces
            .iter()
            .filter_map(|piece| if let Piece::Variable { key, .. } = piece { Some(key) } else { None })
    }
}

fn push_text(pieces: &mut Vec<Piece<'static>>, text: &str) {
    match pieces.last_mut() {
        Some(Piece::Text(before)) => before.to_mut().push_str(text),
        _ => pieces.push(Piece::Text(Cow::Owned(text.to_owned()))),
    }
}

/// Parses the text between the braces: a key, and optionally a comma and a default value in single quotes.
fn variable(text: &str) -> Result<Piece<'static>, PolicyError> {
    let (name, default) = match text.split_once(',') {
        None => (text, None),
        Some((name, default)) => {
            let default = default.trim().strip_prefix('\'').and_then(|default| default.strip_suffix('\''));
            let Some(default) = default else {
                return Err(PolicyError::syntax(format!(
                    "the default value in '${{{text}}}' must be in single quotes"
                )));
            };
            (name, Some(default.into()))
        }
    };
    Ok(Piece::Variable { key: ConditionKey::parse(name)?, default })
}

impl Piece<'_> {
    /// Returns the same piece, with a wildcard in place of a variable.
    fn with_any_value(&self) -> Piece<'_> {
        match self {
            Piece::Text(text) => Piece::Text(Cow::Borrowed(text)),
            Piece::AnyCharacters(count) => Piece::AnyCharacters(*count),
            Piece::Wildcard | Piece::Variable { .. } => Piece::Wildcard,
        }
    }

    /// Returns the same piece, with the value in place of a variable. Wildcards in the value are literal
    /// characters.
    fn resolve<'a>(&'a self, context: &'a EvaluationContext<'_>) -> Option<Piece<'a>> {
        let Piece::Variable { key, default } = self else { return Some(self.with_any_value()) };
        let value = key.values(context).into_one().map(Value::into_text);
        let value = value.or_else(|| default.as_deref().map(Cow::Borrowed))?;
        context.spend(value.len()).then_some(Piece::Text(value))
    }
}

/// Returns whether the pieces match the text. After a mismatch, only the last `*` is extended: a longer match
/// of an earlier `*` cannot succeed if this fails. The time is therefore at most the product of both lengths.
/// `spend` is asked before each step, and can end the comparison.
fn is_match(pieces: &[Piece<'_>], text: &str, spend: impl Fn(usize) -> bool) -> bool {
    let (mut at, mut rest) = (0, text);
    // The piece after the last `*`, and the text at which it was last tried.
    let mut retry: Option<(usize, &str)> = None;
    loop {
        let bytes = match pieces.get(at) {
            Some(Piece::Text(own)) => own.len(),
            Some(Piece::AnyCharacters(count)) => count * 4,
            _ => 0,
        };
        if !spend(1 + bytes / 16) {
            return false;
        }
        let after = match pieces.get(at) {
            None if rest.is_empty() => return true,
            Some(Piece::Wildcard) => {
                if at + 1 == pieces.len() {
                    return true;
                }
                retry = Some((at + 1, rest));
                Some(rest)
            }
            Some(Piece::Text(own)) => rest.strip_prefix(&**own),
            Some(Piece::AnyCharacters(count)) => without_characters(rest, *count),
            None | Some(Piece::Variable { .. }) => None,
        };
        if let Some(after) = after {
            (at, rest) = (at + 1, after);
            continue;
        }
        let Some((behind, tried)) = retry else { return false };
        let Some(longer) = without_characters(tried, 1) else { return false };
        (at, rest, retry) = (behind, longer, Some((behind, longer)));
    }
}

/// Returns the text after its first `count` characters.
fn without_characters(text: &str, count: usize) -> Option<&str> {
    if text.as_bytes().get(..count)?.is_ascii() {
        return text.get(count..);
    }
    let mut characters = text.chars();
    characters.nth(count.checked_sub(1)?)?;
    Some(characters.as_str())
}

#[cfg(test)]
#[path = "pattern_tests.rs"]
mod tests;
