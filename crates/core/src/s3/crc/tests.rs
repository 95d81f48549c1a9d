use crc_fast::CrcAlgorithm;

use super::*;

#[test]
fn combined_crcs_are_those_of_the_crate() {
    let kinds = [
        (CRC32, CrcAlgorithm::Crc32IsoHdlc),
        (CRC32C, CrcAlgorithm::Crc32Iscsi),
        (CRC64_NVME, CrcAlgorithm::Crc64Nvme),
    ];
    for (polynomial, kind) in kinds {
        let [first, second, both, empty] =
            ["ab", "cde", "abcde", ""].map(|text| crc_fast::checksum(kind, text.as_bytes()));
        assert_eq!(
            (polynomial.combine(first, second, 3), polynomial.combine(first, empty, 0)),
            (both, first)
        );
        for length in [1, 255, 8 << 20, (5 << 30) - 1, 5 << 40] {
            assert_eq!(
                polynomial.combine(first, second, length),
                crc_fast::checksum_combine(kind, first, second, length)
            );
        }
    }
}

#[cfg(target_arch = "x86_64")]
#[test]
fn a_folded_message_has_the_same_crc() {
    let message: Vec<u8> = (0..70_000_usize).map(|at| (at * 7 + at / 251) as u8).collect();
    for piece_length in [100, 255, 256, 257, 512, 4099, 32_768, 70_000] {
        let mut digest = crc_fast::Digest::new(CrcAlgorithm::Crc64Nvme);
        for piece in message.chunks(piece_length) {
            let rest = fold::update(&mut digest, piece);
            digest.update(rest);
        }
        assert_eq!(
            digest.finalize(),
            crc_fast::checksum(CrcAlgorithm::Crc64Nvme, &message),
            "pieces of {piece_length}"
        );
    }
}
