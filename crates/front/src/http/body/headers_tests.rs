#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;
use crate::gateway::query::Query;
use crate::gateway::read_marks::ReadMarks;

const CRC32: &str = "x-amz-checksum-crc32";

fn read(payload: PayloadVerification, headers: &[(&str, &str)]) -> Result<BodyHeaders, Error> {
    let headers = headers.iter().map(|(name, value)| (*name, value.as_bytes())).collect();
    let request = Request {
        method: "PUT",
        path: "/b/k",
        raw_query: "",
        query: Query::default(),
        headers,
        hoisted: Vec::new(),
        read: ReadMarks::default(),
    };
    parse_body_headers(&request, payload)
}

fn plain(headers: &[(&str, &str)]) -> Result<BodyHeaders, Error> {
    read(PayloadVerification::Unsigned, headers)
}

fn chunked(trailer: bool) -> PayloadVerification {
    PayloadVerification::AwsChunked(AwsChunked { signer: None, trailer })
}

#[test]
fn headers_contain_length_and_digests_of_a_plain_body() {
    let body_headers = read(
        PayloadVerification::Sha256([7; 32]),
        &[
            ("content-length", "5"),
            ("content-md5", "1B2M2Y8AsgTpgAmY7PhCfg=="),
            (CRC32, "AAAAAA=="),
            ("x-amz-sdk-checksum-algorithm", "CRC32"),
            ("x-amz-checksum-type", "FULL_OBJECT"),
        ],
    )
    .unwrap();
    assert_eq!(body_headers.length, Some(5));
    assert_eq!(body_headers.expected_digests.sha256, Some([7; 32]));
    assert_eq!(body_headers.expected_digests.md5.unwrap()[0], 0xd4);
    assert_eq!(body_headers.expected_digests.checksum.unwrap().value(), [0; 4]);
    assert!(matches!(body_headers.framing, BodyEncoding::Plain));
    assert_eq!(plain(&[("transfer-encoding", "chunked")]).unwrap().length, None);
}

#[test]
fn an_aws_chunked_body_has_a_decoded_length_and_a_trailer() {
    let headers = [
        ("content-length", "99"),
        ("x-amz-decoded-content-length", "5"),
        ("x-amz-trailer", "x-amz-checksum-crc32c"),
        ("content-encoding", "aws-chunked"),
    ];
    let body_headers = read(chunked(true), &headers).unwrap();
    assert_eq!(body_headers.length, Some(5));
    assert_eq!(body_headers.trailer, "x-amz-checksum-crc32c");
    assert_eq!(body_headers.expected_digests.algorithm, Some(ChecksumAlgorithm::Crc32c));
    assert!(matches!(body_headers.framing, BodyEncoding::AwsChunked(..)));
    let with_payload_hash = read(PayloadVerification::Sha256([1; 32]), &headers).unwrap();
    assert!(matches!(with_payload_hash.framing, BodyEncoding::AwsChunked(_, Some(_))));
    assert_eq!(with_payload_hash.expected_digests.sha256, None, "the hash is of the framed bytes");
}

#[test]
fn aws_chunked_without_a_decoded_length_is_ignored() {
    let body_headers =
        read(PayloadVerification::Sha256([1; 32]), &[("content-encoding", "aws-chunked,gzip")]).unwrap();
    assert!(matches!(body_headers.framing, BodyEncoding::Plain));
}

#[test]
fn contradictory_headers_are_refused() {
    let invalid_request: &[&[(&str, &str)]] = &[
        &[(CRC32, "AAAAAA=="), ("x-amz-checksum-crc32c", "AAAAAA==")],
        &[(CRC32, "AAAAAA=="), ("x-amz-trailer", CRC32)],
        &[("x-amz-checksum-crc31", "AAAAAA==")],
        &[(CRC32, "AAAAAA=="), ("x-amz-sdk-checksum-algorithm", "SHA256")],
        &[(CRC32, "AAAAAA=="), ("x-amz-sdk-checksum-algorithm", "MD6")],
        &[("x-amz-sdk-checksum-algorithm", "CRC32")],
        &[("x-amz-trailer", "x-amz-meta-late")],
        &[("content-encoding", "gzip, aws-chunked"), ("x-amz-decoded-content-length", "1")],
    ];
    for headers in invalid_request {
        assert_eq!(plain(headers).err().unwrap().code, ErrorCode::InvalidRequest, "{headers:?}");
    }
    for value in ["AAAA", "", "bad"] {
        assert_eq!(plain(&[(CRC32, value)]).err().unwrap().code, ErrorCode::InvalidRequest, "{value}");
    }
    for md5 in ["", "x", "1B2M2Y8AsgTpgAmY7PhCfg", "AAAA", "rL0Y20zC+Fzt72VPzMSk2A==="] {
        assert_eq!(plain(&[("content-md5", md5)]).err().unwrap().code, ErrorCode::InvalidDigest, "{md5}");
    }
    for length in ["", "-1", "+5", "0x5", "5,5", "99999999999999999999"] {
        let error = plain(&[("content-length", length)]).err().unwrap();
        assert_eq!(error.code, ErrorCode::InvalidArgument, "{length}");
    }
    assert_eq!(plain(&[("x-amz-trailer", CRC32)]).err().unwrap().code, ErrorCode::MalformedTrailerError);
    assert_eq!(read(chunked(false), &[]).err().unwrap().code, ErrorCode::MissingContentLength);
}
