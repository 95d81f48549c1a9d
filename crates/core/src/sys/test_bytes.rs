//! Contents for the objects of tests. They are made here because this crate is optimised in test builds, and the others are not.

/// Returns the outputs of xorshift64*. Fixtures of earlier formats contain them, so they cannot change.
pub fn xorshift(seed: u64, length: usize) -> Vec<u8> {
    let (mut state, mut bytes) = (seed | 1, vec![0; length.next_multiple_of(8)]);
    for word in bytes.as_chunks_mut().0 {
        state ^= state >> 12;
        state ^= state << 25;
        state ^= state >> 27;
        *word = state.wrapping_mul(0x2545_F491_4F6C_DD1D).to_le_bytes();
    }
    bytes.truncate(length);
    bytes
}

/// Returns bytes that are a hash of their offset and the seed.
pub fn hashed(seed: u64, length: usize) -> Vec<u8> {
    (0..length as u64).map(|at| ((at ^ seed).wrapping_mul(0x9E37_79B9_7F4A_7C15) >> 56) as u8).collect()
}
