//! LIKE: `%` matches any characters, `_` exactly one.

use super::Error;
use super::fuel::Fuel;
use crate::s3::error_code::ErrorCode;

/// Steps for comparing one character with the pattern.
const CHAR_STEPS: usize = 3;

/// A parsed pattern.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Pattern(Vec<Piece>);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Piece {
    Exactly(char),
    Any,
    AnyRun,
}

impl Pattern {
    /// Parses a pattern. The character after `escape` is literal.
    pub fn new(pattern: &str, escape: Option<char>, fuel: &Fuel) -> Result<Self, Error> {
        fuel.pay(pattern.len() * size_of::<Piece>())?;
        let mut pieces = Vec::with_capacity(pattern.len());
        let mut symbols = pattern.chars();
        while let Some(symbol) = symbols.next() {
            pieces.push(match symbol {
                _ if Some(symbol) == escape => {
                    let escaped = symbols.next();
                    Piece::Exactly(escaped.ok_or(Error::new(ErrorCode::LikeInvalidInputs))?)
                }
                '%' if pieces.last() == Some(&Piece::AnyRun) => continue,
                '%' => Piece::AnyRun,
                '_' => Piece::Any,
                _ => Piece::Exactly(symbol),
            });
        }
        Ok(Self(pieces))
    }

    /// Returns whether the pattern matches the complete text. After a mismatch, the last `%` takes one more
    /// character. Earlier `%` never need to be tried again, so the time is bounded by the product of both
    /// lengths. The first reading of the text is paid at the start, and each repetition before it begins.
    pub fn matches(&self, text: &str, fuel: &Fuel) -> Result<bool, Error> {
        fuel.pay(text.len() * CHAR_STEPS)?;
        let (mut rest, mut at) = (text.chars(), 0);
        let mut retry = None;
        loop {
            let before = rest.clone();
            match (self.0.get(at), rest.next()) {
                (Some(Piece::AnyRun), _) => {
                    at += 1;
                    retry = Some((before.clone(), at));
                    rest = before;
                }
                (Some(Piece::Any), Some(_)) => at += 1,
                (Some(Piece::Exactly(wanted)), Some(found)) if *wanted == found => at += 1,
                (None, None) => return Ok(true),
                _ => {
                    let Some((mut taken, behind)) = retry.take() else { return Ok(false) };
                    if taken.next().is_none() {
                        return Ok(false);
                    }
                    fuel.pay((at - behind) * CHAR_STEPS)?;
                    rest = taken.clone();
                    at = behind;
                    retry = Some((taken, behind));
                }
            }
        }
    }
}
