#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;

/// Returns a grey JPEG, in which each block is two zero bits.
fn grey(width: u16, height: u16) -> Vec<u8> {
    let part = |marker, content: &[&[u8]]| {
        [vec![0xff, marker, 0, content.concat().len() as u8 + 2], content.concat()].concat()
    };
    [
        vec![0xff, 0xd8],
        part(0xdb, &[&[0], &[1; 64]]),
        part(0xc4, &[&[0, 1], &[0; 16], &[16, 1], &[0; 16]]),
        part(0xc0, &[&[8], &height.to_be_bytes(), &width.to_be_bytes(), &[1, 1, 0x11, 0]]),
        part(0xda, &[&[1, 1, 0, 0, 63, 0]]),
        vec![0; usize::from(width) * usize::from(height) / 256 + 1],
        vec![0xff, 0xd9],
    ]
    .concat()
}

#[test]
fn a_photo_is_decoded_at_the_smallest_sufficient_scale() {
    for (file, size, width, target) in [
        (grey(16_320, 12_240), ThumbnailSize::Large, 2040, (2048, 1536)),
        (grey(4032, 3024), ThumbnailSize::Small, 504, (427, 320)),
        (grey(400, 320), ThumbnailSize::Small, 400, (400, 320)),
    ] {
        let picture = decode(&file, size).unwrap();
        assert_eq!((picture.pixels.width(), picture.target), (width, target));
    }
}

#[test]
fn too_many_pixels_are_refused() {
    assert!(decode(&grey(16_384, 12_296), ThumbnailSize::Small).is_none());
}
