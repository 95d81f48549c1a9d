#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use std::future::poll_fn;
use std::io;

use futures_util::stream;

use super::*;
use crate::auth::AwsChunked;
use crate::s3::checksum::ChecksumAlgorithm;
use crate::s3::checksum::Hasher;

fn payload(pieces: Vec<Result<&'static [u8], PayloadError>>) -> dev::Payload {
    let pieces = pieces.into_iter().map(|piece| piece.map(Bytes::from_static)).collect::<Vec<_>>();
    dev::Payload::Stream { payload: Box::pin(stream::iter(pieces)) }
}

fn headers(length: Option<u64>, framing: BodyEncoding, trailer: &str) -> BodyHeaders {
    BodyHeaders { length, framing, expected_digests: ExpectedDigests::default(), trailer: trailer.to_owned() }
}

fn frame() -> BodyEncoding {
    BodyEncoding::AwsChunked(AwsChunked { signer: None, trailer: true }, None)
}

async fn all(body: &mut DecodedBody) -> Result<Vec<u8>, ErrorCode> {
    let mut bytes = Vec::new();
    while let Some(chunk) = poll_fn(|cx| body.poll_chunk(cx)).await {
        bytes.extend_from_slice(&chunk.map_err(|error| error.code)?);
    }
    Ok(bytes)
}

#[actix_rt::test]
async fn a_plain_body_is_returned_unchanged() {
    let mut body =
        DecodedBody::new(payload(vec![Ok(b"ab"), Ok(b"c")]), headers(Some(3), BodyEncoding::Plain, ""));
    assert_eq!(body.length(), Some(3));
    assert_eq!(all(&mut body).await.unwrap(), b"abc");
    assert!(body.has_ended());
    assert_eq!(body.received(), 3);
    let mut unknown = DecodedBody::new(payload(vec![Ok(b"abc")]), headers(None, BodyEncoding::Plain, ""));
    assert_eq!(all(&mut unknown).await.unwrap(), b"abc");
}

#[actix_rt::test]
async fn an_interrupted_body_is_an_error() {
    let timed_out = || PayloadError::Io(io::ErrorKind::TimedOut.into());
    let broken = || PayloadError::Io(io::ErrorKind::InvalidData.into());
    for (pieces, code) in [
        (vec![Ok(&b"ab"[..])], ErrorCode::IncompleteBody),
        (vec![Ok(&b"ab"[..]), Err(PayloadError::Incomplete(None))], ErrorCode::IncompleteBody),
        (vec![Ok(&b"ab"[..]), Err(timed_out())], ErrorCode::RequestTimeout),
        (vec![Err(broken())], ErrorCode::BadRequest),
    ] {
        let mut body = DecodedBody::new(payload(pieces), headers(Some(3), BodyEncoding::Plain, ""));
        assert_eq!(all(&mut body).await.unwrap_err(), code);
    }
}

#[actix_rt::test]
async fn an_aws_chunked_body_is_decoded_with_its_trailer() {
    let mut hasher = Hasher::new(ChecksumAlgorithm::Crc32);
    hasher.update(b"abcd");
    let wire: &[&[u8]] = &[b"3\r\nab", b"c\r\n1\r\nd\r", b"\n0\r\nx-amz-checksum-crc32:7YLNEQ==\r\n\r\n"];
    let pieces = wire.iter().map(|piece| Ok(*piece)).collect();
    let mut body = DecodedBody::new(payload(pieces), headers(Some(4), frame(), "x-amz-checksum-crc32"));
    assert_eq!(all(&mut body).await.unwrap(), b"abcd");
    assert!(body.has_ended());
    assert_eq!(body.expected_digests().checksum, Some(hasher.finish()));
}

#[actix_rt::test]
async fn invalid_aws_chunked_bodies_are_refused() {
    for (wire, length, trailer, code) in [
        (&b"3\r\nabc\r\n"[..], 3, "", ErrorCode::IncompleteBody),
        (b"3\r\nabc\r\n0\r\n\r\n", 4, "", ErrorCode::IncompleteBody),
        (b"3\r\nabc\r\n0\r\n\r\n", 2, "", ErrorCode::IncompleteBody),
        (b"zz\r\nabc\r\n0\r\n\r\n", 3, "", ErrorCode::InvalidRequest),
        (b"3\r\nabc\r\n0\r\n\r\n", 3, "x-amz-checksum-crc32", ErrorCode::MalformedTrailerError),
        (
            b"3\r\nabc\r\n0\r\nx-amz-checksum-crc32:AA==\r\n\r\n",
            3,
            "x-amz-checksum-crc32",
            ErrorCode::InvalidRequest,
        ),
    ] {
        let mut body = DecodedBody::new(payload(vec![Ok(wire)]), headers(Some(length), frame(), trailer));
        let text = String::from_utf8_lossy(wire);
        assert_eq!(all(&mut body).await.unwrap_err(), code, "{text:?} of {length}");
    }
}

#[actix_rt::test]
async fn a_hash_over_the_encoded_bytes_is_checked() {
    let wire: &[u8] = b"3\r\nabc\r\n0\r\n\r\n";
    let digest: Sha256Digest = Sha256::digest(wire).into();
    let of = |digest| BodyEncoding::AwsChunked(AwsChunked { signer: None, trailer: false }, Some(digest));
    let mut body = DecodedBody::new(payload(vec![Ok(wire)]), headers(Some(3), of(digest), ""));
    assert_eq!(all(&mut body).await.unwrap(), b"abc");
    let mut body = DecodedBody::new(payload(vec![Ok(wire)]), headers(Some(3), of([0; 32]), ""));
    assert_eq!(all(&mut body).await.unwrap_err(), ErrorCode::XAmzContentSHA256Mismatch);
}

#[actix_rt::test]
async fn size_and_digests_of_documents_are_checked() {
    let read = |length: Option<u64>, expected_digests: ExpectedDigests, max: usize| async move {
        let headers =
            BodyHeaders { length, framing: BodyEncoding::Plain, expected_digests, trailer: String::new() };
        let mut body = DecodedBody::new(payload(vec![Ok(b"ab"), Ok(b"cd")]), headers);
        document::read(&mut body, max).await.map_err(|error| error.code)
    };
    assert_eq!(read(Some(4), ExpectedDigests::default(), 4).await.unwrap(), b"abcd");
    assert_eq!(read(Some(4), ExpectedDigests::default(), 3).await.unwrap_err(), ErrorCode::MalformedXML);
    assert_eq!(read(None, ExpectedDigests::default(), 3).await.unwrap_err(), ErrorCode::MalformedXML);
    let md5 = ExpectedDigests { md5: Some([0; 16]), ..ExpectedDigests::default() };
    assert_eq!(read(None, md5, 9).await.unwrap_err(), ErrorCode::BadDigest);
    let sha256 = ExpectedDigests { sha256: Some([0; 32]), ..ExpectedDigests::default() };
    assert_eq!(read(None, sha256, 9).await.unwrap_err(), ErrorCode::XAmzContentSHA256Mismatch);
    let checksum = ExpectedDigests {
        checksum: Checksum::new(ChecksumAlgorithm::Crc32, vec![0; 4]),
        ..ExpectedDigests::default()
    };
    assert_eq!(read(None, checksum, 9).await.unwrap_err(), ErrorCode::BadDigest);
}
