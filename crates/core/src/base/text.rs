//! Text as editors and shells save it, and its fields.

use std::borrow::Cow;

/// The byte order mark, with which some editors begin a text.
const BYTE_ORDER_MARK: char = '\u{feff}';

/// Decodes UTF-8, and UTF-16 that begins with a byte order mark. The result has no byte order mark. Returns `None` for
/// other encodings.
pub fn decode_text(bytes: &[u8]) -> Option<Cow<'_, str>> {
    match bytes {
        [0xff, 0xfe, units @ ..] => decode_utf16(units, u16::from_le_bytes).map(Cow::Owned),
        [0xfe, 0xff, units @ ..] => decode_utf16(units, u16::from_be_bytes).map(Cow::Owned),
        _ => std::str::from_utf8(bytes).ok().map(|text| Cow::Borrowed(without_byte_order_mark(text))),
    }
}

/// Removes a byte order mark from the beginning of a text.
pub fn without_byte_order_mark(text: &str) -> &str {
    text.strip_prefix(BYTE_ORDER_MARK).unwrap_or(text)
}

/// Like `str::split_once`, for an ASCII separator. It needs a fraction of the instructions.
#[doc(hidden)]
#[inline]
pub fn split_at_ascii(text: &str, separator: u8) -> Option<(&str, &str)> {
    let at = memchr::memchr(separator, text.as_bytes())?;
    Some((text.get(..at)?, text.get(at + 1..)?))
}

/// Like `str::split`, for an ASCII separator. It needs a fraction of the instructions.
#[doc(hidden)]
pub fn ascii_fields(text: &str, separator: u8) -> impl Iterator<Item = &str> {
    let mut rest = Some(text);
    std::iter::from_fn(move || {
        let text = rest.take()?;
        let Some((field, after)) = split_at_ascii(text, separator) else { return Some(text) };
        rest = Some(after);
        Some(field)
    })
}

fn decode_utf16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> Option<String> {
    let (units, rest) = bytes.as_chunks::<2>();
    // The text may be a secret. A string that grows would leave copies of it in memory.
    let mut text = String::with_capacity(units.len() * 3);
    for char in char::decode_utf16(units.iter().map(|bytes| unit(*bytes))) {
        text.push(char.ok()?);
    }
    rest.is_empty().then_some(text)
}

#[cfg(test)]
#[path = "text_tests.rs"]
mod tests;
