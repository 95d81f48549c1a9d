//! Parses the conditions of a change: `If` (RFC 4918, section 10.4), `If-Match`, `If-None-Match` and `If-Unmodified-Since`.

use super::invalid;
use super::route::DavRoute;
use crate::gateway::request::Request;
use crate::ops::Error;
use crate::ops::files::drive::conditions::StateTest;
use crate::ops::files::drive::conditions::StateTests;
use crate::s3::date;

/// Tests in the conditions of one request. Each can cause reads.
const TESTS_MAX: usize = 64;

/// Returns the conditions, each as its alternatives.
pub(super) fn parse(request: &Request<'_>) -> Result<Vec<Vec<StateTests>>, Error> {
    let own = |tests| StateTests { path: None, tests };
    let mut conditions = Vec::new();
    if let Some(tags) = request.entity_tags("if-match") {
        conditions.push(tags.split(',').map(|text| own(vec![(tag(text), true)])).collect());
    } else if let Some(since) = request.text("if-unmodified-since")?.and_then(date::parse_http) {
        conditions.push(vec![own(vec![(StateTest::UnmodifiedSince(since), true)])]);
    }
    if let Some(tags) = request.entity_tags("if-none-match") {
        conditions.push(vec![own(tags.split(',').map(|text| (tag(text), false)).collect())]);
    }
    if let Some(text) = request.text("if")? {
        conditions.push(lists(text)?);
    }
    match conditions.iter().flatten().map(|list| list.tests.len()).sum::<usize>() > TESTS_MAX {
        true => Err(invalid("A request has up to 64 ETags and lock tokens in its conditions.")),
        false => Ok(conditions),
    }
}

/// Returns the condition that nothing has the name.
pub(super) fn free() -> Vec<StateTests> {
    vec![StateTests { path: None, tests: vec![(tag("*"), false)] }]
}

fn tag(text: &str) -> StateTest {
    StateTest::Tag(text.trim().trim_start_matches("W/").trim_matches('"').to_owned())
}

/// Parses the header `If`.
pub(super) fn lists(text: &str) -> Result<Vec<StateTests>, Error> {
    let malformed = || invalid("The header If cannot be read.");
    let (mut rest, mut path, mut lists) = (text, None, Vec::new());
    // The tests of the list that is open, and the result that the next test must have.
    let (mut open, mut expected) = (None::<Vec<_>>, true);
    while let Some(first) = rest.chars().next().filter(|_| lists.len() <= TESTS_MAX) {
        let tail = &rest[first.len_utf8()..];
        let until = |end: char| tail.split_once(end).ok_or_else(malformed);
        rest = match (first, &mut open) {
            (' ' | '\t', _) => tail,
            ('<', None) => {
                let (url, tail) = until('>')?;
                path = Some(DavRoute::path_in(url)?);
                tail
            }
            ('(', None) => {
                open = Some(Vec::new());
                tail
            }
            ('<' | '[', Some(tests)) => {
                let (inner, tail) = until(if first == '<' { '>' } else { ']' })?;
                let test = if first == '<' { StateTest::Token(inner.to_owned()) } else { tag(inner) };
                tests.push((test, std::mem::replace(&mut expected, true)));
                tail
            }
            ('N' | 'n', Some(_))
                if expected && tail.get(..2).is_some_and(|word| word.eq_ignore_ascii_case("ot")) =>
            {
                expected = false;
                &tail[2..]
            }
            (')', Some(tests)) if expected && !tests.is_empty() => {
                lists.push(StateTests { path: path.clone(), tests: open.take().unwrap_or_default() });
                tail
            }
            _ => return Err(malformed()),
        };
    }
    if open.is_some() || lists.is_empty() { Err(malformed()) } else { Ok(lists) }
}

#[cfg(test)]
#[path = "conditions_tests.rs"]
mod tests;
