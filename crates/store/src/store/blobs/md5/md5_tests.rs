#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use md5::Digest as _;

use super::*;

fn bytes(seed: usize, length: usize) -> Vec<u8> {
    (0..length).map(|at| (seed * 31 + at * 7 + at / 251) as u8).collect()
}

fn expected(bytes: &[u8]) -> Md5Digest {
    md5::Md5::digest(bytes).into()
}

#[test]
fn a_message_in_two_updates_has_the_right_digest() {
    for length in 0..200 {
        let message = bytes(length, length);
        for cut in 0..=length {
            let mut md5 = Md5::new();
            md5.update(&message[..cut]);
            md5.update(&message[cut..]);
            assert_eq!(md5.finish(), expected(&message), "{length} bytes, the first update with {cut}");
        }
    }
}

#[test]
fn update_many_calculates_the_same_digests_as_single_updates() {
    for count in 1..40 {
        // The lengths differ, some are multiples of the block size, and some are zero. Each message is added in two steps.
        let messages: Vec<Vec<u8>> =
            (0..count).map(|number| bytes(number, (number * number * 37 + count * 64) % 5000)).collect();
        let mut running = vec![Md5::new(); count];
        let cut = |message: &Vec<u8>| message.len() * (count % 5) / 5;
        update_many(running.iter_mut().zip(messages.iter().map(|message| &message[..cut(message)])));
        update_many(running.iter_mut().zip(messages.iter().map(|message| &message[cut(message)..])));
        for (md5, message) in running.into_iter().zip(&messages) {
            assert_eq!(md5.finish(), expected(message), "of {count}, {} bytes", message.len());
        }
    }
}

#[test]
fn digests_match_the_examples_of_the_rfc() {
    // RFC 1321, appendix A.5.
    for (text, digest) in [
        ("", "d41d8cd98f00b204e9800998ecf8427e"),
        ("abc", "900150983cd24fb0d6963f7d28e17f72"),
        ("message digest", "f96b697d7cb7938d525a2f31aaf161d0"),
    ] {
        let mut md5 = Md5::new();
        md5.update(text.as_bytes());
        assert_eq!(hex::encode(md5.finish()), digest);
    }
}

#[test]
fn all_supported_kernels_calculate_the_same_states() {
    for kernel in lanes::KERNELS.iter().filter(|kernel| (kernel.is_supported)()) {
        for count in 1..=kernel.lanes {
            let messages: Vec<Vec<u8>> =
                (0..count).map(|number| bytes(number, 64 * (5 + number % 3))).collect();
            let mut states = vec![INITIAL_STATE; count];
            let mut pending: Vec<PendingBlocks<'_>> = states
                .iter_mut()
                .zip(&messages)
                .map(|(state, message)| PendingBlocks { state, blocks: message.as_chunks().0 })
                .collect();
            kernel.run(&mut pending);
            let left: Vec<usize> = pending.iter().map(|message| message.blocks.len()).collect();
            for (number, message) in messages.iter().enumerate() {
                let mut expected = INITIAL_STATE;
                md5::block_api::compress(&mut expected, &message.as_chunks().0[..5]);
                assert_eq!(
                    states[number], expected,
                    "lane {number} of {count} in a kernel of {}",
                    kernel.lanes
                );
                assert_eq!(left[number], number % 3, "blocks of lane {number}");
            }
        }
    }
}
