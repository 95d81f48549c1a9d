#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]
//! The fuzz targets of this folder on a stable compiler: every seed, then mutations of the seeds.
//!
//! The mutations are the same in every run, so that a failure can be repeated. `HOLDALL_FUZZ_INPUTS=1000000 cargo test
//! --test fuzz policy` tries more of them. An input that fails is written to a file, whose name is printed.

#[path = "src/lib.rs"]
mod targets;

use std::panic::catch_unwind;
use std::panic::resume_unwind;
use std::path::Path;

use holdall_core::sys::entropy::given_seed;

type Target = fn(&[u8]) -> bool;

/// Mutations of the seeds of one target: some seconds without optimisation.
const INPUTS: usize = 2_000;

/// Texts at which parsers have failed before.
const TEXTS: [&str; 12] = [
    "",
    "0",
    "-1",
    "18446744073709551615",
    "18446744073709551616",
    "%00",
    "%2F",
    "*",
    "\"",
    "\u{fffd}",
    "\r\n",
    "//",
];

#[test]
fn capture() {
    fuzz("capture", targets::capture::run);
}

#[test]
fn certificates() {
    fuzz("certificates", targets::certificates::run);
}

#[test]
fn chunks() {
    fuzz("chunks", targets::chunks::run);
}

#[test]
fn documents() {
    fuzz("documents", targets::documents::run);
}

#[test]
fn ldap() {
    fuzz("ldap", targets::ldap::run);
}

#[test]
fn minio_disk() {
    fuzz("minio_disk", targets::minio_disk::run);
}

#[test]
fn pack_index() {
    fuzz("pack_index", targets::pack_index::run);
}

#[test]
fn part_file() {
    fuzz("part_file", targets::part_file::run);
}

#[test]
fn policy() {
    fuzz("policy", targets::policy::run);
}

#[test]
fn post_form() {
    fuzz("post_form", targets::post_form::run);
}

#[test]
fn signature() {
    fuzz("signature", targets::signature::run);
}

#[cfg(feature = "select")]
#[test]
fn sql() {
    fuzz("sql", targets::sql::run);
}

#[test]
fn values() {
    fuzz("values", targets::values::run);
}

#[test]
fn webdav() {
    fuzz("webdav", targets::webdav::run);
}

fn fuzz(name: &str, target: Target) {
    let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fuzz/seeds").join(name);
    let mut files: Vec<_> = directory.read_dir().unwrap().map(|entry| entry.unwrap().path()).collect();
    files.sort();
    let seeds: Vec<Vec<u8>> = files.iter().map(|file| std::fs::read(file).unwrap()).collect();
    for (seed, file) in seeds.iter().zip(&files) {
        assert!(try_input(name, target, seed), "the seed does not reach deep code: {}", file.display());
    }
    let inputs = std::env::var("HOLDALL_FUZZ_INPUTS").map_or(INPUTS, |count| count.parse().unwrap());
    let mut mutator = Mutator { draws: given_seed().unwrap_or(1), seeds };
    let deep = (0..inputs).filter(|_| try_input(name, target, &mutator.next())).count();
    println!("{deep} of {inputs} inputs got past the checks of their syntax");
    assert!(deep >= inputs / 200, "only {deep} of {inputs} inputs got past the checks of their syntax");
}

/// Runs a target; keeps the input when it panics.
#[expect(clippy::disallowed_methods, reason = "a file for the developer")]
fn try_input(name: &str, target: Target, input: &[u8]) -> bool {
    catch_unwind(|| target(input)).unwrap_or_else(|panic| {
        let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("fuzz-{name}"));
        std::fs::write(&file, input).unwrap();
        eprintln!("the input is in {}: {}", file.display(), String::from_utf8_lossy(input));
        resume_unwind(panic)
    })
}

/// Changes seeds in one to four places.
struct Mutator {
    draws: u64,
    seeds: Vec<Vec<u8>>,
}

impl Mutator {
    fn next(&mut self) -> Vec<u8> {
        let mut input = self.seed();
        // A binary format has lengths before its values, and a change that moves bytes makes them wrong.
        if str::from_utf8(&input).is_err() && self.below(2) == 0 {
            for _ in 0..=self.below(4) {
                let at = self.below(input.len());
                input[at] = [0, 0x7f, 0xff, input[at] ^ 1, self.below(256) as u8][self.below(5)];
            }
            return input;
        }
        // Thousands of copies of some words reach the limits of nesting and of lengths.
        if self.below(20) == 0 {
            let from = word_at(&input, self.below(input.len())).start;
            let to = (word_at(&input, (from + self.below(8)).min(input.len())).end + 1).min(input.len());
            return [&input[..from], &input[from..to].repeat(1 + self.below(5000)), &input[to..]].concat();
        }
        for _ in 0..=self.below(4) {
            let from = self.below(input.len() + 1);
            let to = (from + self.below(8)).min(input.len());
            let new = match self.below(6) {
                0 => vec![self.below(256) as u8],
                1 => Vec::new(),
                2 => input[from..to].repeat(2 + self.below(9)),
                3 => TEXTS[self.below(TEXTS.len())].into(),
                _ => self.word(),
            };
            // Half of the changes replace a word as a whole, so that the syntax around it stays valid.
            let place = if self.below(2) == 0 { word_at(&input, from) } else { from..to };
            input.splice(place, new);
        }
        input
    }

    fn seed(&mut self) -> Vec<u8> {
        let number = self.below(self.seeds.len());
        self.seeds[number].clone()
    }

    /// Returns a word of some seed.
    fn word(&mut self) -> Vec<u8> {
        let seed = self.seed();
        let place = word_at(&seed, self.below(seed.len()));
        seed[place].to_vec()
    }

    fn below(&mut self, bound: usize) -> usize {
        self.draws =
            self.draws.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.draws >> 33) as usize % bound
    }
}

/// Returns the place of the word around `at`.
fn word_at(text: &[u8], at: usize) -> std::ops::Range<usize> {
    let is_end = |byte: &u8| !byte.is_ascii_alphanumeric();
    let from = text[..at].iter().rposition(is_end).map_or(0, |end| end + 1);
    let to = text[at..].iter().position(is_end).map_or(text.len(), |length| at + length);
    from..to
}
