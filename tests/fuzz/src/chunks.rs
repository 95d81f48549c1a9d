//! Bodies in the aws-chunked framing. Input: a line with the framing, the decoded length and a position, then the body.
//! The network may cut a body anywhere: the result must be the same for the whole body and for two pieces.

use bytes::Bytes;
use holdall::auth::AwsChunked;
use holdall::auth::PayloadVerification;
use holdall::base::Timestamp;
use holdall::http::body::chunked::DecodeError;
use holdall::http::body::chunked::Decoder;

use super::signature::SIGNED_AT;
use super::signature::authenticate;
use super::split_line;

/// The heads of two signed uploads. The signatures of their chunks continue from those here.
const SIGNED: &str = include_str!("../seeds/signature/put-signed-chunks");
const SIGNED_TRAILER: &str = include_str!("../seeds/signature/put-signed-trailer");

/// Runs the target.
pub fn run(input: &[u8]) -> bool {
    let Some((line, body)) = split_line(input) else { return false };
    let mut words = line.split(' ');
    let framing = words.next().unwrap_or_default();
    let mut number = || words.next().and_then(|word| word.parse().ok()).unwrap_or(0);
    let (length, cut) = (number(), number());
    let whole = decode(framing, length, [body]);
    let (first, second) = body.split_at(cut.min(body.len() as u64) as usize);
    assert_eq!(whole, decode(framing, length, [first, second]));
    let Ok(data) = whole else { return false };
    assert_eq!(data.len() as u64, length);
    true
}

fn decode<'a>(
    framing: &str,
    length: u64,
    pieces: impl IntoIterator<Item = &'a [u8]>,
) -> Result<Vec<u8>, DecodeError> {
    let declared = if framing.ends_with("trailer") { "x-amz-checksum-crc32" } else { "" };
    let mut decoder = Decoder::new(chunked(framing), length, declared);
    let mut data = Vec::new();
    for piece in pieces {
        decoder.push(Bytes::copy_from_slice(piece));
        while let Some(bytes) = decoder.next_data()? {
            data.extend_from_slice(&bytes);
        }
    }
    decoder.finish().map(|_| data)
}

fn chunked(framing: &str) -> AwsChunked {
    let head = match framing {
        "signed" => SIGNED,
        "signed-trailer" => SIGNED_TRAILER,
        framing => return AwsChunked { signer: None, trailer: framing == "trailer" },
    };
    let signed = authenticate(head, true, Timestamp::from_secs(SIGNED_AT));
    match signed.map(|request| request.into_payload()) {
        Ok(PayloadVerification::AwsChunked(chunked)) => chunked,
        _ => panic!("the head of a signed upload is not accepted"),
    }
}
