use super::*;
use crate::store::fixture::noise;
use crate::store::fixture::text;

/// Encodes a body in buffers of this length. Returns the encoder, the stored bytes, and the number of buffers that needed zstd.
fn encode(body: &[u8], buffer_bytes: usize) -> (FrameEncoder, Vec<u8>, usize) {
    let (mut encoder, mut compressor) = (FrameEncoder::default(), Compressor::default());
    let (mut stored, mut attempts) = (Vec::new(), 0);
    for buffer in body.chunks(buffer_bytes) {
        let mut length = None;
        if !encoder.skip(buffer.len()) {
            attempts += 1;
            length = encoder.encode(buffer, &mut compressor, false).unwrap();
        }
        stored.extend_from_slice(length.map_or(buffer, |length| &compressor.output[..length]));
    }
    (encoder, stored, attempts)
}

/// Returns the numbers of the compressed frames of a body that has only complete frames.
fn compressed_frames(encoder: &FrameEncoder) -> Vec<usize> {
    let lengths = encoder.stored_lengths().iter().enumerate();
    lengths.filter(|(_, length)| (**length as usize) < FRAME_BYTES).map(|(number, _)| number).collect()
}

#[test]
fn content_that_does_not_shrink_is_only_probed() {
    let body = noise(1, 12 << 20);
    let (encoder, stored, attempts) = encode(&body, BUFFER_BYTES);
    assert!(stored == body && !encoder.has_shrunk());
    assert_eq!(attempts, 4, "the first two buffers, then one in 4 MiB");
}

#[test]
fn a_probe_that_shrinks_ends_the_skipping() {
    let body = [noise(1, 6 * FRAME_BYTES), text(1, 16 * FRAME_BYTES)].concat();
    assert_eq!(compressed_frames(&encode(&body, BUFFER_BYTES).0), [19, 20, 21]);
}

#[test]
fn a_frame_must_shrink_by_an_eighth() {
    let frame = |zeros: usize| [vec![0; zeros], noise(1, FRAME_BYTES - zeros)].concat();
    let body = [frame(FRAME_BYTES / 10), frame(FRAME_BYTES / 6)].concat();
    let (encoder, stored, _) = encode(&body, BUFFER_BYTES);
    assert_eq!(compressed_frames(&encoder), [1]);
    assert!(stored[..FRAME_BYTES] == body[..FRAME_BYTES]);
}

#[test]
fn the_first_piece_decides_about_its_frame() {
    let barely = [vec![0; PIECE_UNIT_BYTES / 6], noise(1, FRAME_BYTES - PIECE_UNIT_BYTES / 6)].concat();
    let late = [noise(2, PIECE_UNIT_BYTES), text(1, FRAME_BYTES - PIECE_UNIT_BYTES)].concat();
    let (encoder, stored, _) = encode(&[&barely[..], &late[..]].concat(), PIECE_UNIT_BYTES);
    assert_eq!(compressed_frames(&encoder), [0]);
    let (first, second) = stored.split_at(encoder.stored_lengths()[0] as usize);
    let mut decoded = Vec::with_capacity(FRAME_BYTES);
    zstd_safe::decompress(&mut decoded, first).unwrap();
    assert!(decoded == barely && second == late);
}
