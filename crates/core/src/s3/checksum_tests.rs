#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;

fn of(algorithm: ChecksumAlgorithm, bytes: &[u8]) -> Checksum {
    let mut hasher = Hasher::new(algorithm);
    hasher.update(bytes);
    hasher.finish()
}

/// Check values of "123456789" from the CRC catalogue, the reference programs of the SHA family, MD5 and xxHash, and the
/// AWS Common Runtime, which sends the bytes of xxHash in this order.
#[test]
fn checksums_equal_published_values() {
    let hex_of = |algorithm| hex::encode(of(algorithm, b"123456789").value());
    assert_eq!(hex_of(ChecksumAlgorithm::Crc32), "cbf43926");
    assert_eq!(hex_of(ChecksumAlgorithm::Crc32c), "e3069283");
    assert_eq!(hex_of(ChecksumAlgorithm::Crc64Nvme), "ae8b14860a799888");
    assert_eq!(hex_of(ChecksumAlgorithm::Sha1), "f7c3bc1d808e04732adf679965ccc34ca7ae3441");
    assert!(hex_of(ChecksumAlgorithm::Sha256).starts_with("15e2b0d3c33891eb"));
    assert!(hex_of(ChecksumAlgorithm::Sha512).starts_with("d9e6762dd1c8eaf6"));
    assert_eq!(hex_of(ChecksumAlgorithm::Md5), "25f9e794323b453885f5181f1b624d0b");
    assert_eq!(hex_of(ChecksumAlgorithm::Xxhash64), "8cb841db40e6ae83");
    assert_eq!(hex_of(ChecksumAlgorithm::Xxhash3), "72dcb18b67a17dff");
    assert_eq!(hex_of(ChecksumAlgorithm::Xxhash128), "33119477ede5dcd5e9716427681d5860");
}

/// XXH3 uses other steps for long inputs. The values are those of the reference program.
#[test]
fn checksums_of_long_bodies_are_computed_in_pieces() {
    let body: Vec<u8> = (0..20).flat_map(|_| 0..251_u8).collect();
    for (algorithm, expected) in [
        (ChecksumAlgorithm::Xxhash64, "0031eadf9a890332"),
        (ChecksumAlgorithm::Xxhash3, "3e7b7ea3e65e53d2"),
        (ChecksumAlgorithm::Xxhash128, "38bbf8c068b3cfd13e7b7ea3e65e53d2"),
    ] {
        let mut hasher = Hasher::new(algorithm);
        body.chunks(333).for_each(|piece| hasher.update(piece));
        assert_eq!(hex::encode(hasher.finish().value()), expected, "{algorithm:?}");
    }
}

#[test]
fn checksums_have_the_length_of_their_algorithm() {
    for algorithm in ChecksumAlgorithm::ALL {
        assert_eq!(of(algorithm, b"x").value().len(), algorithm.length(), "{algorithm:?}");
        assert_eq!(ChecksumAlgorithm::from_name(algorithm.name()), Some(algorithm));
    }
}

#[test]
fn full_object_checksums_are_computed_from_those_of_the_parts() {
    let (a, b, c) = (vec![1_u8; 1000], vec![2_u8; 77], vec![3_u8; 5]);
    let object = [a.clone(), b.clone(), c.clone()].concat();
    for algorithm in [ChecksumAlgorithm::Crc32, ChecksumAlgorithm::Crc32c, ChecksumAlgorithm::Crc64Nvme] {
        let sums = [of(algorithm, &a), of(algorithm, &b), of(algorithm, &c)];
        let parts = [(&sums[0], 1000), (&sums[1], 77), (&sums[2], 5)];
        let combined = ObjectChecksum::of_parts(algorithm, ChecksumType::FullObject, &parts).unwrap();
        assert_eq!(combined.checksum, of(algorithm, &object), "{algorithm:?}");
        assert_eq!(combined.to_text(), of(algorithm, &object).to_base64());
    }
}

#[test]
fn composite_checksums_contain_the_number_of_parts() {
    let sums = [of(ChecksumAlgorithm::Sha256, b"a"), of(ChecksumAlgorithm::Sha256, b"b")];
    let parts = [(&sums[0], 1), (&sums[1], 1)];
    let composite =
        ObjectChecksum::of_parts(ChecksumAlgorithm::Sha256, ChecksumType::Composite, &parts).unwrap();
    let concatenated = [sums[0].value(), sums[1].value()].concat();
    assert_eq!(composite.checksum, of(ChecksumAlgorithm::Sha256, &concatenated));
    assert!(composite.to_text().ends_with("-2"));
}

#[test]
fn unsupported_checksum_types_are_rejected() {
    let sha = of(ChecksumAlgorithm::Sha1, b"a");
    let crc = of(ChecksumAlgorithm::Crc64Nvme, b"a");
    let full = ChecksumType::FullObject;
    assert_eq!(ObjectChecksum::of_parts(ChecksumAlgorithm::Sha1, full, &[(&sha, 1)]), None);
    assert_eq!(
        ObjectChecksum::of_parts(ChecksumAlgorithm::Crc64Nvme, ChecksumType::Composite, &[(&crc, 1)]),
        None
    );
    assert_eq!(
        ObjectChecksum::of_parts(ChecksumAlgorithm::Crc32, full, &[(&crc, 1)]),
        None,
        "another algorithm"
    );
}

#[test]
fn base64_of_the_wrong_length_is_rejected() {
    assert!(Checksum::from_base64(ChecksumAlgorithm::Crc32, "AAAAAA==").is_some());
    for text in ["", "AAAA", "AAAAAAA=", "!!!!!!!!"] {
        assert!(Checksum::from_base64(ChecksumAlgorithm::Crc32, text).is_none(), "{text}");
    }
}
