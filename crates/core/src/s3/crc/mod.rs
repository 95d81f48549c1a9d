//! The two calculations with CRCs for which the `crc-fast` crate is slow.
//!
//! It needs 170 µs to combine two CRCs, which blocks a worker for seconds when an upload has 10,000 parts. And it multiplies
//! with 128-bit registers unless the processor has AVX-512.

#[cfg(target_arch = "x86_64")]
mod fold;

/// Generator polynomial of a CRC. All values are reflected, as in the CRCs of S3: the highest bit of the width is x⁰.
#[derive(Clone, Copy)]
pub(super) struct Polynomial {
    terms: u64,
    width: u32,
}

pub(super) const CRC32: Polynomial = Polynomial { terms: 0xedb8_8320, width: 32 };
pub(super) const CRC32C: Polynomial = Polynomial { terms: 0x82f6_3b78, width: 32 };
pub(super) const CRC64_NVME: Polynomial = Polynomial { terms: 0x9a6c_9329_ac4b_c9b5, width: 64 };

impl Polynomial {
    /// Returns the CRC of two concatenated messages from their CRCs.
    pub(super) const fn combine(self, first: u64, second: u64, second_length: u64) -> u64 {
        self.multiply(first, self.power_of_x(8 * second_length as u128)) ^ second
    }

    /// Returns the product, modulo this polynomial.
    const fn multiply(self, left: u64, mut right: u64) -> u64 {
        let (mut product, mut bit) = (0, self.width);
        while bit > 0 {
            bit -= 1;
            product ^= right * ((left >> bit) & 1);
            right = (right >> 1) ^ (self.terms * (right & 1));
        }
        product
    }

    /// Returns a power of x, modulo this polynomial.
    const fn power_of_x(self, mut exponent: u128) -> u64 {
        let (mut power, mut square) = (1 << (self.width - 1), 1 << (self.width - 2));
        while exponent > 0 {
            if exponent % 2 == 1 {
                power = self.multiply(power, square);
            }
            (square, exponent) = (self.multiply(square, square), exponent / 2);
        }
        power
    }
}

/// Adds bytes to a CRC64NVME.
pub(super) fn update_crc64(digest: &mut crc_fast::Digest, bytes: &[u8]) {
    #[cfg(target_arch = "x86_64")]
    let bytes = if fold::is_faster(bytes) { fold::update(digest, bytes) } else { bytes };
    digest.update(bytes);
}

#[cfg(test)]
mod tests;
