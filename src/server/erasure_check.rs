//! Compares the erasure code with its definition in `docs/internals/format.md`. The library selects other instructions for each processor, and
//! wrong parity would go unnoticed until a disk is lost.

use holdall_core::base::ErasureCode;
use holdall_core::base::erasure::PARITY_SHARDS_MAX;

use super::Error;

/// Length of a shard: several vectors of any width, and a remainder.
const SHARD_BYTES: usize = 515;

/// Fails if this processor calculates wrong shards.
pub(super) fn check() -> Result<(), Error> {
    match (1..=PARITY_SHARDS_MAX).all(|parity| is_right(ErasureCode { data: 2, parity, cell_blocks: 1 })) {
        true => Ok(()),
        false => Err(Error::Other("the erasure code gives wrong results on this processor".to_owned())),
    }
}

fn is_right(code: ErasureCode) -> bool {
    let data = [7, 13]
        .map(|step| Vec::from_iter((0..SHARD_BYTES).map(|offset| (offset * step + offset / 256) as u8)));
    let (mut parity, mut rebuilt) = (vec![[0; SHARD_BYTES]; code.parity.into()], [0; SHARD_BYTES]);
    let mut outputs = Vec::from_iter(parity.iter_mut().map(|shard| &mut shard[..]));
    let is_encoded = (0..2).all(|index| code.add_to_parity(index, &data[index], &mut outputs).is_some());
    // The definition, multiplied by both of its divisors.
    let is_as_defined = parity.iter().zip(2..).all(|(shard, index)| {
        let sum = |at: usize| product(data[0][at], index ^ 1) ^ product(data[1][at], index);
        (0..SHARD_BYTES).all(|at| product(shard[at], product(index, index ^ 1)) == sum(at))
    });
    let sources = [None, Some(&data[1][..])].into_iter().chain(parity.iter().map(|shard| Some(&shard[..])));
    let is_decoded = code.rebuild(&Vec::from_iter(sources), &[0], &mut [&mut rebuilt[..]]).is_some();
    is_encoded && is_as_defined && is_decoded && data[0] == rebuilt
}

/// Multiplies in GF(2^8) with the polynomial 0x11d.
fn product(mut value: u8, mut factor: u8) -> u8 {
    let mut sum = 0;
    while factor > 0 {
        sum ^= value * (factor & 1);
        (value, factor) = ((value << 1) ^ ((value >> 7) * 0x1d), factor >> 1);
    }
    sum
}
