#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;
use crate::base::Timestamp;
use crate::s3::checksum::Checksum;
use crate::s3::checksum::Hasher;
use crate::s3::name::BucketName;
use crate::s3::name::ObjectKey;
use crate::store::records::PartBody;

const MIB: u64 = 1 << 20;

fn crc32(text: &str) -> Checksum {
    let mut hasher = Hasher::new(ChecksumAlgorithm::Crc32);
    hasher.update(text.as_bytes());
    hasher.finish()
}

fn part(number: u16, size: u64) -> Part {
    let checksum = Some(crc32("x"));
    Part {
        number,
        size,
        md5: [number as u8; 16],
        modified: Timestamp::default(),
        checksum,
        body: PartBody::Empty,
        is_encrypted: false,
    }
}

fn requested(number: i64) -> CompletedPart {
    let etag = format!("\"{}\"", ETag::plain([number as u8; 16]));
    CompletedPart { number, etag, checksum: None }
}

fn upload(checksum: Option<(ChecksumAlgorithm, ChecksumType)>) -> Upload {
    Upload { checksum, ..Upload::new(UploadId::from_bytes([1; 16]), "k", Timestamp::default(), "") }
}

fn input(parts: Vec<CompletedPart>) -> Input {
    let bucket = BucketName::new("bucket").unwrap();
    let target = UploadRef { bucket, key: ObjectKey::new("k").unwrap(), upload_id: "u".to_owned() };
    let conditions = WriteConditions::default();
    Input {
        target,
        parts,
        checksum: None,
        checksum_type: None,
        object_size: None,
        conditions,
        customer_key: None,
    }
}

fn error_code(input: &Input, parts: &[Part]) -> ErrorCode {
    plan_completion(input, &upload(None), parts).unwrap_err().code
}

#[test]
fn part_numbers_can_have_gaps_and_the_last_part_can_be_small() {
    let parts = [part(2, 5 * MIB), part(5, 5 * MIB), part(9, 1)];
    let completion =
        plan_completion(&input(vec![requested(2), requested(9)]), &upload(None), &parts).unwrap();
    assert_eq!(completion.parts.iter().map(|part| part.number).collect::<Vec<_>>(), [2, 9]);
    assert!(completion.etag.to_string().ends_with("-2"));
}

/// Parts can have client checksums although the upload specifies no algorithm.
#[test]
fn a_wrong_object_checksum_is_refused() {
    let parts = [part(1, 1)];
    let complete = |algorithm, text: &str, kind| {
        let checksum = Some((algorithm, text.to_owned()));
        plan_completion(
            &Input { checksum, checksum_type: kind, ..input(vec![requested(1)]) },
            &upload(None),
            &parts,
        )
    };
    let right = crc32("x").to_base64();
    let done = complete(ChecksumAlgorithm::Crc32, &right, Some(ChecksumType::FullObject)).unwrap();
    assert_eq!(
        done.checksum,
        Some(ObjectChecksum::full_object(crc32("x"))).map(|whole| ObjectChecksum { parts: 1, ..whole })
    );
    for (algorithm, text, kind, code) in [
        (ChecksumAlgorithm::Crc32, "AAAAAA==", None, ErrorCode::BadDigest),
        (ChecksumAlgorithm::Crc32, "garbage!", None, ErrorCode::BadDigest),
        (ChecksumAlgorithm::Crc32, &right, Some(ChecksumType::Composite), ErrorCode::InvalidRequest),
        (ChecksumAlgorithm::Sha256, &right, None, ErrorCode::InvalidRequest),
    ] {
        assert_eq!(complete(algorithm, text, kind).unwrap_err().code, code, "{text}");
    }
}

/// Codes and messages are those of AWS, because people search for them.
#[test]
fn errors_name_the_checksum_of_the_upload() {
    let upload = upload(Some((ChecksumAlgorithm::Crc32, ChecksumType::Composite)));
    let error = |input: Input| {
        let error = plan_completion(&input, &upload, &[part(1, 1)]).unwrap_err();
        (error.code, error.message)
    };
    let whole = Input { checksum_type: Some(ChecksumType::FullObject), ..input(vec![requested(1)]) };
    let message = "The upload was created using the COMPOSITE checksum mode. The complete request must use the same checksum mode.";
    assert_eq!(error(whole), (ErrorCode::InvalidRequest, message.into()));
    let sha1 = (ChecksumAlgorithm::Sha1, "text".to_owned());
    let message =
        "Checksum Type mismatch occurred, expected checksum Type: crc32, actual checksum Type: sha1";
    assert_eq!(
        error(Input { checksum: Some(sha1), ..input(vec![requested(1)]) }),
        (ErrorCode::InvalidRequest, message.into())
    );
    let checksum = Some(Hasher::new(ChecksumAlgorithm::Sha1).finish());
    let message = "The sha1 you specified for part 1 did not match what we received.";
    assert_eq!(
        error(input(vec![CompletedPart { checksum, ..requested(1) }])),
        (ErrorCode::BadDigest, message.into())
    );
}

#[test]
fn the_last_entry_of_a_repeated_part_counts() {
    let mut older = requested(1);
    older.etag = requested(7).etag;
    let parts = [part(1, 5 * MIB), part(2, 1)];
    let repeated = vec![older.clone(), requested(1), requested(2)];
    assert!(check_order(&repeated).is_ok());
    let completion = plan_completion(&input(repeated), &upload(None), &parts).unwrap();
    assert_eq!(completion.parts.iter().map(|part| part.number).collect::<Vec<_>>(), [1, 2]);
    assert_eq!(error_code(&input(vec![requested(1), older]), &parts), ErrorCode::InvalidPart);
}

#[test]
fn invalid_parts_are_refused() {
    let parts = [part(1, 5 * MIB - 1), part(2, 1)];
    assert_eq!(error_code(&input(vec![requested(1), requested(2)]), &parts), ErrorCode::EntityTooSmall);
    assert_eq!(error_code(&input(vec![requested(3)]), &parts), ErrorCode::InvalidPart);
    let mut other_etag = requested(1);
    other_etag.etag = requested(2).etag;
    assert_eq!(error_code(&input(vec![other_etag]), &parts), ErrorCode::InvalidPart);
    let mut other_checksum = requested(2);
    other_checksum.checksum = Some(crc32("y"));
    assert_eq!(error_code(&input(vec![other_checksum]), &parts), ErrorCode::InvalidPart);
    let sized = Input { object_size: Some(2), ..input(vec![requested(2)]) };
    assert_eq!(error_code(&sized, &parts), ErrorCode::InvalidRequest);
    assert_eq!(check_order(&[requested(2), requested(1)]).unwrap_err().code, ErrorCode::InvalidPartOrder);
}

#[test]
fn composite_checksums_match_with_and_without_the_number_of_parts() {
    let upload = upload(Some((ChecksumAlgorithm::Crc32, ChecksumType::Composite)));
    let parts = [part(1, 1)];
    let of_parts =
        ObjectChecksum::of_parts(ChecksumAlgorithm::Crc32, ChecksumType::Composite, &[(&crc32("x"), 1)])
            .unwrap();
    let with_checksum = |text: String| Input {
        checksum: Some((ChecksumAlgorithm::Crc32, text)),
        ..input(vec![requested(1)])
    };
    assert_eq!(
        plan_completion(&with_checksum(of_parts.to_text()), &upload, &parts).unwrap().checksum,
        Some(of_parts.clone())
    );
    assert!(plan_completion(&with_checksum(of_parts.checksum.to_base64()), &upload, &parts).is_ok());
    let wrong = plan_completion(&with_checksum("AAAAAA==-1".to_owned()), &upload, &parts).unwrap_err();
    assert_eq!(wrong.code, ErrorCode::BadDigest);
}

#[test]
fn the_type_of_sha_digests_is_disregarded_if_the_upload_has_no_algorithm() {
    let listed =
        CompletedPart { checksum: Some(Hasher::new(ChecksumAlgorithm::Sha256).finish()), ..requested(1) };
    let composite = Input { checksum_type: Some(ChecksumType::Composite), ..input(vec![listed]) };
    let done = plan_completion(&composite, &upload(None), &[part(1, 1)]).unwrap();
    assert_eq!(done.checksum.unwrap().kind, ChecksumType::FullObject);
}
