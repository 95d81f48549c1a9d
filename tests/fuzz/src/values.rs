//! Values of headers and paths. Input: the size of an object, a space, and the value.

use std::str::from_utf8;

use holdall::s3::date;
use holdall::s3::name::BucketName;
use holdall::s3::name::KEY_BYTES_MAX;
use holdall::s3::name::ObjectKey;
use holdall::s3::range;
use holdall::s3::range::ResolvedRange;
use holdall_core::s3::encoded_word;

/// Runs the target.
pub fn run(input: &[u8]) -> bool {
    let Some((size, text)) = from_utf8(input).ok().and_then(|text| text.split_once(' ')) else {
        return false;
    };
    let size = size.parse().unwrap_or(0);
    let resolved = range::resolve(text, size);
    if let ResolvedRange::Part(part) = &resolved {
        assert!(part.start < part.end && part.end <= size, "{text:?} of {size}: {part:?}");
    }
    let bucket = BucketName::new(text);
    if let Ok(name) = &bucket {
        assert!((3..=63).contains(&name.as_str().len()));
    }
    if let Ok(key) = ObjectKey::new(text) {
        assert!(key.as_str().len() <= KEY_BYTES_MAX);
    }
    let word = encoded_word::encode(text);
    assert!(word.is_ascii() && (word == text || encoded_word::decode(&word).as_deref() == Some(text)));
    matches!(resolved, ResolvedRange::Part(_))
        || encoded_word::decode(text).is_some()
        || bucket.is_ok()
        || range::parse_exact(text).is_some()
        || date::parse_amz(text).or(date::parse_http(text)).or(date::parse_iso(text)).is_some()
}
