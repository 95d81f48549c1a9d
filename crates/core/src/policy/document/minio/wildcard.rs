//! Patterns as MinIO compares them: `*` matches any bytes, and `?` matches one byte.

/// Returns whether the pattern matches the text. After a mismatch, only the last `*` is extended, so the time is at most the
/// product of both lengths. `spend` is asked before each new attempt, and can end the comparison.
pub(super) fn is_match(pattern: &str, text: &str, spend: impl Fn(usize) -> bool) -> bool {
    let (pattern, text) = (pattern.as_bytes(), text.as_bytes());
    let (mut at, mut read) = (0, 0);
    // The position after the last `*`, and the position in the text at which it was last tried.
    let mut retry = None;
    loop {
        match (pattern.get(at), text.get(read)) {
            (None, None) => return true,
            (Some(b'*'), _) if at + 1 == pattern.len() => return true,
            (Some(b'*'), _) => {
                at += 1;
                retry = Some((at, read));
            }
            (Some(own), Some(other)) if own == other || *own == b'?' => (at, read) = (at + 1, read + 1),
            _ => match retry {
                Some((behind, tried)) if tried < text.len() && spend(1 + (read - tried) / 16) => {
                    (at, read, retry) = (behind, tried + 1, Some((behind, tried + 1)));
                }
                _ => return false,
            },
        }
    }
}
