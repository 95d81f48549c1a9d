//! Values of headers and paths, and the public URL. Input: the size of an object, a space, and the value.

use std::str::from_utf8;

use holdall::s3::date;
use holdall::s3::name::BucketName;
use holdall::s3::name::KEY_BYTES_MAX;
use holdall::s3::name::ObjectKey;
use holdall::s3::range;
use holdall::s3::range::ResolvedRange;
use holdall_core::config;
use holdall_core::s3::encoded_word;
use holdall_core::s3::host::name_of_host;
use holdall_core::sys::machine::Machine;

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
    is_public_url(text)
        || matches!(resolved, ResolvedRange::Part(_))
        || encoded_word::decode(text).is_some()
        || bucket.is_ok()
        || range::parse_exact(text).is_some()
        || date::parse_amz(text).or(date::parse_http(text)).or(date::parse_iso(text)).is_some()
}

/// Returns whether the settings accept a public URL. Requests for it must then have its host.
fn is_public_url(text: &str) -> bool {
    if !text.contains("://") {
        return false;
    }
    let flags = vec![("listen.public_url", vec![text.to_owned()])];
    let loaded = config::load(
        &config::Sources { file: None, environment: Vec::new(), flags },
        &Machine { cores: 1, memory_bytes: 1 << 30 },
    );
    let Some(url) = loaded.ok().and_then(|loaded| loaded.config.site.public_url) else { return false };
    assert_eq!(url.text.split('/').nth(2).map(name_of_host), Some(url.host), "{text:?}");
    true
}
