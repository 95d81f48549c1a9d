//! Random number generators.

use parking_lot::Mutex;
use rand::RngExt as _;
use rand::SeedableRng as _;
use rand::rngs::StdRng;

/// A source of random bytes.
pub trait Entropy: Send + Sync {
    /// Fills `out` with random bytes.
    fn fill(&self, out: &mut [u8]);
}

/// Returns random text of these letters. Each letter has the same probability: bytes above the largest
/// multiple of the number of letters are discarded.
pub fn random_text(entropy: &dyn Entropy, letters: &[u8], length: usize) -> String {
    let limit = 256 - 256 % letters.len();
    let mut text = String::with_capacity(length);
    while text.len() < length {
        let mut bytes = zeroize::Zeroizing::new([0; 64]);
        entropy.fill(bytes.as_mut());
        let usable = bytes.iter().map(|byte| usize::from(*byte)).filter(|byte| *byte < limit);
        text.extend(usable.take(length - text.len()).map(|byte| char::from(letters[byte % letters.len()])));
    }
    text
}

/// Cryptographically secure random bytes: one generator per thread, seeded by the operating system.
pub struct SystemEntropy;

impl Entropy for SystemEntropy {
    fn fill(&self, out: &mut [u8]) {
        rand::rng().fill(out);
    }
}

/// Deterministic random bytes for tests: the same seed gives the same bytes.
pub struct SeededEntropy(Mutex<StdRng>);

impl SeededEntropy {
    /// Returns a generator with this seed.
    pub fn new(seed: u64) -> Self {
        Self(Mutex::new(StdRng::seed_from_u64(seed)))
    }
}

/// Returns the seed in `HOLDALL_TEST_SEED`. Tests that generate their steps use a fixed seed without it.
#[cfg(any(test, feature = "testing"))]
pub fn given_seed() -> Option<u64> {
    std::env::var("HOLDALL_TEST_SEED").ok().and_then(|seed| seed.parse().ok())
}

/// Returns a generator for a fixture. Its seed is `HOLDALL_TEST_SEED`, or random, and is printed with the output of a failed test.
/// Each call in a test gives other bytes, so that two fixtures do not create the same ids.
#[cfg(any(test, feature = "testing"))]
pub fn seeded() -> SeededEntropy {
    use std::cell::Cell;
    thread_local! {
        /// The seed of the test on this thread, and the number of its generators.
        static STATE: Cell<Option<(u64, u64)>> = const { Cell::new(None) };
    }
    let (seed, count) = STATE.get().unwrap_or_else(|| {
        let seed = given_seed().unwrap_or_else(|| rand::rng().random::<u32>().into());
        eprintln!("HOLDALL_TEST_SEED={seed}");
        (seed, 0)
    });
    STATE.set(Some((seed, count + 1)));
    SeededEntropy::new(seed.rotate_left(32) ^ count)
}

impl Entropy for SeededEntropy {
    fn fill(&self, out: &mut [u8]) {
        self.0.lock().fill(out);
    }
}
