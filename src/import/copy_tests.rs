#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;

fn object(headers: &[(&str, &str)]) -> SourceObject {
    let headers = headers.iter().map(|(name, value)| text_header(name, *value)).collect();
    SourceObject { headers, ..SourceObject::default() }
}

#[test]
fn a_copy_has_the_metadata_and_not_the_rest() {
    let mut original = object(&[
        ("content-type", "text/plain"),
        ("content-length", "5"),
        ("etag", "\"x\""),
        ("x-amz-meta-color", "grün"),
        ("x-amz-storage-class", "WARM-TIER"),
        ("x-amz-server-side-encryption", "aws:kms"),
        ("x-amz-server-side-encryption-aws-kms-key-id", "key"),
        ("x-amz-object-lock-mode", "GOVERNANCE"),
        ("x-amz-object-lock-retain-until-date", "1970-01-01T00:00:09Z"),
        ("x-amz-object-lock-legal-hold", "ON"),
    ]);
    original.tags = vec![("a b".to_owned(), "c&d".to_owned())];
    let mut expected = vec![
        text_header("content-type", "text/plain"),
        text_header("x-amz-meta-color", "grün"),
        text_header("x-amz-object-lock-mode", "GOVERNANCE"),
        text_header("x-amz-object-lock-retain-until-date", "1970-01-01T00:00:09.000Z"),
        text_header("x-amz-object-lock-legal-hold", "ON"),
        text_header("x-amz-server-side-encryption", "aws:kms"),
        text_header("x-amz-server-side-encryption-aws-kms-key-id", "key"),
        text_header("x-amz-tagging", "a%20b=c%26d"),
    ];
    assert_eq!(new_headers(&original, Timestamp::from_secs(8)), expected);
    // A retention that has ended would be refused.
    expected.drain(2..4);
    assert_eq!(new_headers(&original, Timestamp::from_secs(9)), expected);
    assert!(!has_plain_etag(&original) && has_plain_etag(&object(&[])));
    let class = new_headers(&object(&[("x-amz-storage-class", "GLACIER")]), Timestamp::default());
    assert_eq!(class, [text_header("x-amz-storage-class", "GLACIER")]);
}

#[test]
fn large_objects_have_parts() {
    assert_eq!(even_parts(PART_BYTES * 2 + 1), [PART_BYTES, PART_BYTES, 1]);
    let largest = even_parts(5 << 40);
    assert!(largest.len() <= 10_000 && largest.iter().sum::<u64>() == 5 << 40);
    assert!(
        has_parts("07070707070707070707070707070707-3", 3) && !has_parts("0707-3", 4) && !has_parts("07", 1)
    );
}
