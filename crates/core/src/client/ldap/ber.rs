//! The part of the Basic Encoding Rules that LDAP uses: tags of one byte, and definite lengths (RFC 4511, section 5.1).

use crate::config::MatchKind;
use crate::config::SearchFilter;

pub(super) const BOOLEAN: u8 = 0x01;
pub(super) const INTEGER: u8 = 0x02;
pub(super) const OCTETS: u8 = 0x04;
pub(super) const ENUMERATED: u8 = 0x0a;
pub(super) const SEQUENCE: u8 = 0x30;
pub(super) const SET: u8 = 0x31;

/// Encodes an element.
pub(super) fn element(tag: u8, content: &[u8]) -> Vec<u8> {
    let length = content.len().to_be_bytes();
    let digits = &length[length.iter().take_while(|byte| **byte == 0).count()..];
    match content.len() {
        short @ ..0x80 => [&[tag, short as u8], content].concat(),
        _ => [&[tag, 0x80 | digits.len() as u8], digits, content].concat(),
    }
}

/// Encodes a number with as few bytes as possible.
pub(super) fn number(tag: u8, value: u32) -> Vec<u8> {
    let bytes = u64::from(value).to_be_bytes();
    // The first bit is the sign, so it must be zero.
    let count = (u32::BITS - value.leading_zeros()) as usize / 8 + 1;
    element(tag, &bytes[bytes.len() - count..])
}

/// Encodes a filter.
pub(super) fn filter(search: &SearchFilter) -> Vec<u8> {
    let list = |all: &[SearchFilter]| all.iter().flat_map(filter).collect::<Vec<u8>>();
    let optional = |tag, content: &[u8]| if content.is_empty() { Vec::new() } else { element(tag, content) };
    match search {
        SearchFilter::And(all) => element(0xa0, &list(all)),
        SearchFilter::Or(all) => element(0xa1, &list(all)),
        SearchFilter::Not(one) => element(0xa2, &filter(one)),
        SearchFilter::Compare(attribute, kind, value) => {
            let tag = match kind {
                MatchKind::Equal => 0xa3,
                MatchKind::AtLeast => 0xa5,
                MatchKind::AtMost => 0xa6,
                MatchKind::Similar => 0xa8,
            };
            element(tag, &[element(OCTETS, attribute.as_bytes()), element(OCTETS, value)].concat())
        }
        SearchFilter::Pattern(attribute, pieces) if pieces.iter().all(Vec::is_empty) => {
            element(0x87, attribute.as_bytes())
        }
        SearchFilter::Pattern(attribute, pieces) => {
            let tag = |at: usize| match at {
                0 => 0x80,
                _ if at + 1 == pieces.len() => 0x82,
                _ => 0x81,
            };
            let pieces: Vec<u8> =
                pieces.iter().enumerate().flat_map(|(at, piece)| optional(tag(at), piece)).collect();
            element(0xa4, &[element(OCTETS, attribute.as_bytes()), element(SEQUENCE, &pieces)].concat())
        }
        SearchFilter::Extensible { attribute, rule, includes_dn, value } => {
            let flag: &[u8] = if *includes_dn { &[0xff] } else { &[] };
            let (rule, attribute) = (optional(0x81, rule.as_bytes()), optional(0x82, attribute.as_bytes()));
            element(0xa9, &[rule, attribute, element(0x83, value), optional(0x84, flag)].concat())
        }
    }
}

/// Returns the value of unsigned digits, the most significant first.
pub(super) fn unsigned(digits: &[u8]) -> Option<usize> {
    digits.iter().try_fold(0, |sum: usize, digit| sum.checked_mul(256)?.checked_add(usize::from(*digit)))
}

/// Reads elements one after the other.
pub(super) struct BerReader<'a>(pub(super) &'a [u8]);

impl<'a> BerReader<'a> {
    /// Returns tag and content of the next element.
    pub(super) fn any(&mut self) -> Option<(u8, &'a [u8])> {
        let (&[tag, first], rest) = self.0.split_first_chunk()?;
        let (length, rest) = match first {
            ..0x80 => (usize::from(first), rest),
            0x80 => return None,
            _ => {
                let (digits, rest) = rest.split_at_checked(usize::from(first & 0x7f))?;
                (unsigned(digits)?, rest)
            }
        };
        let (content, rest) = rest.split_at_checked(length)?;
        self.0 = rest;
        Some((tag, content))
    }

    /// Returns the content of the next element, which must have this tag.
    pub(super) fn take(&mut self, tag: u8) -> Option<&'a [u8]> {
        self.any().filter(|(found, _)| *found == tag).map(|(_, content)| content)
    }

    /// Returns the contents of all remaining elements, which must have this tag.
    pub(super) fn all(mut self, tag: u8) -> Option<Vec<&'a [u8]>> {
        let mut contents = Vec::new();
        while !self.0.is_empty() {
            contents.push(self.take(tag)?);
        }
        Some(contents)
    }
}

#[cfg(test)]
#[path = "ber_tests.rs"]
mod tests;
