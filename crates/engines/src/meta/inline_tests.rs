use super::*;
use crate::base::BlobId;
use crate::meta::keys;

fn read(value: &[u8]) -> Result<Bytes, Error> {
    decode(&keys::inline(BlobId::from_bytes([1; 16])), value)
}

/// Returns bytes of which only the first `zeros` shrink.
fn partly_zeros(zeros: usize, length: usize) -> Vec<u8> {
    let mut state = 1_u64;
    let mut next = || {
        state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        (state >> 56) as u8
    };
    (0..length).map(|at| if at < zeros { 0 } else { next() }).collect()
}

#[test]
fn a_body_is_compressed_if_it_has_a_suitable_length_and_shrinks_by_an_eighth() {
    for (body, is_compressed) in [
        (vec![0; 1023], false),
        (vec![0; 1024], true),
        (vec![0; 256 << 10], true),
        (vec![0; (256 << 10) + 1], false),
        (partly_zeros(1600, 16_000), false),
        (partly_zeros(3200, 16_000), true),
    ] {
        let value = encode_compressed(&body);
        assert_eq!(value.is_some(), is_compressed, "{}", body.len());
        assert!(read(&value.unwrap_or_else(|| encode(&body))).unwrap() == body);
    }
}

#[test]
fn format_2_has_the_checksum_of_the_body_and_a_zstd_frame() {
    // The frame has the magic number, a header with the length 3, and one raw block.
    let value = b"\x02\xc2\x41\x24\x35\x28\xb5\x2f\xfd\x20\x03\x19\x00\x00abc";
    assert_eq!(read(value).unwrap(), "abc");
    assert!(read(&[&[3], &value[1..]].concat()).is_err());
}

#[test]
fn a_damaged_value_never_gives_other_bytes() {
    let body = partly_zeros(1900, 2000);
    let value = encode_compressed(&body).unwrap();
    for at in 0..value.len() {
        assert!(read(&value[..at]).is_err());
        for bit in 0..8 {
            let mut damaged = value.clone();
            damaged[at] ^= 1 << bit;
            assert!(read(&damaged).ok().is_none_or(|read| read == body), "{at} {bit}");
        }
    }
}

#[test]
fn a_frame_with_too_much_content_is_refused() {
    let (body, mut frame) = (vec![0; (256 << 10) + 1], Vec::<u8>::with_capacity(1000));
    zstd_safe::compress(&mut frame, &body, LEVEL).unwrap();
    assert!(read(&value(COMPRESSED, &body, &frame)).is_err());
}
