use super::*;
use crate::s3::error_code::ErrorCode;

#[test]
fn messages_have_the_documented_framing() {
    // The AWS documentation says that an End message has 56 bytes, of which 40 are headers.
    let end = end();
    assert_eq!((end.len(), &end[..8]), (56, [0, 0, 0, 56, 0, 0, 0, 40].as_slice()));
    assert_eq!(&end[8..12], crc32fast::hash(&end[..8]).to_be_bytes());
    assert_eq!(&end[52..], crc32fast::hash(&end[..52]).to_be_bytes());
    assert_eq!(&end[12..30], b"\x0b:event-type\x07\x00\x03End");

    let records = records(b"a,b\n");
    assert!(records[..records.len() - 4].ends_with(b"a,b\n"));
    let error = error(&Error::new(ErrorCode::CastFailed));
    assert!(error.windows(10).any(|part| part == b"CastFailed"));
}
