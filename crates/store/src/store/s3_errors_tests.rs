use super::*;

#[test]
fn a_wrong_body_is_the_clients_mistake() {
    for cause in [
        StageError::Md5Mismatch,
        StageError::Sha256Mismatch,
        StageError::TooLarge { max_bytes: 1 },
        StageError::ChecksumMismatch { algorithm: crate::s3::checksum::ChecksumAlgorithm::Crc32 },
    ] {
        assert_eq!(Error::from(cause).code.status(), 400);
    }
}
