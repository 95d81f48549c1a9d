//! A notation for the exact bytes of rows, keys and values.

/// Checks stored bytes against bytes in the notation of [`bytes`].
#[track_caller]
pub(in crate::meta) fn assert_bytes(stored: &[u8], expected: &str) {
    assert_eq!(stored.escape_ascii().to_string(), bytes(expected).escape_ascii().to_string());
}

/// Parses bytes: `0a` is one byte, `0a*16` the same byte 16 times, and `'text'` the bytes of the text. A `;`
/// begins a comment that ends with the line.
pub(in crate::meta) fn bytes(notation: &str) -> Vec<u8> {
    let lines = notation.lines().map(|line| line.split(';').next().unwrap());
    let mut bytes = Vec::new();
    for token in lines.flat_map(str::split_whitespace) {
        if let Some(text) = token.strip_prefix('\'') {
            bytes.extend_from_slice(text.strip_suffix('\'').unwrap().as_bytes());
            continue;
        }
        let (byte, count) = token.split_once('*').unwrap_or((token, "1"));
        let byte = u8::from_str_radix(byte, 16).unwrap();
        bytes.extend(std::iter::repeat_n(byte, count.parse().unwrap()));
    }
    bytes
}
