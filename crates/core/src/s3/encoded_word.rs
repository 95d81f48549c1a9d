//! Encoded words (RFC 2047), the form in which AWS returns user metadata that is not ASCII
//! (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/UsingMetadata.html#UserMetadata>).

use std::borrow::Cow;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;

/// Returns a text as the value of a header. Printable ASCII and tabs stay as they are; any other text becomes one word.
pub fn encode(text: &str) -> Cow<'_, str> {
    if text.bytes().all(|byte| byte.is_ascii_graphic() || byte == b' ' || byte == b'\t') {
        return text.into();
    }
    if text.contains(|c: char| c.is_control() || c == char::REPLACEMENT_CHARACTER) {
        return format!("=?UTF-8?B?{}?=", BASE64.encode(text)).into();
    }
    let quoted = |byte: u8| match byte {
        b' ' => "_".to_owned(),
        b'=' | b'?' | b'_' | 128.. => format!("={byte:02X}"),
        _ => char::from(byte).to_string(),
    };
    format!("=?UTF-8?Q?{}?=", text.bytes().map(quoted).collect::<String>()).into()
}

/// Returns the text of a value that consists of one valid word in UTF-8, or `None` for any other value.
pub fn decode(value: &str) -> Option<String> {
    let mut fields = value.strip_prefix("=?")?.strip_suffix("?=")?.split('?');
    let (charset, encoding, text) = (fields.next()?, fields.next()?, fields.next()?);
    if fields.next().is_some() || !charset.eq_ignore_ascii_case("UTF-8") || !text.is_ascii() {
        return None;
    }
    let bytes = match encoding {
        "B" | "b" => BASE64.decode(text).ok()?,
        "Q" | "q" => unquoted(text)?,
        _ => return None,
    };
    String::from_utf8(bytes).ok()
}

fn unquoted(text: &str) -> Option<Vec<u8>> {
    let text = text.replace('_', " ");
    let mut pieces = text.split('=');
    let mut bytes = pieces.next()?.as_bytes().to_vec();
    for piece in pieces {
        let (digits, rest) = piece.split_at_checked(2)?;
        bytes.extend(hex::decode(digits).ok()?);
        bytes.extend_from_slice(rest.as_bytes());
    }
    Some(bytes)
}

#[cfg(test)]
#[path = "encoded_word_tests.rs"]
mod tests;
