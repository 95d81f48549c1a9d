//! Certificates and revocation lists that a database server sends. The keys of the CAs in the seeds were discarded.

use holdall_core::tls::fuzzing::judge;

const ROOT: &[u8] = include_bytes!("../../fixtures/certificate-root.der");

/// The seeds whose certificate is valid for the host. The others are expired, revoked, for another host, or have an issuer that is no CA.
const VALID: [&[u8]; 3] = [
    include_bytes!("../seeds/certificates/valid-version-1"),
    include_bytes!("../seeds/certificates/valid-intermediate"),
    include_bytes!("../seeds/certificates/valid-with-list"),
];

/// The certificate is valid if its revocation list is missing.
const REVOKED: &[u8] = include_bytes!("../seeds/certificates/revoked");

/// 2030-01-01.
const NOW: u64 = 1_893_456_000;

/// Checks that only a certificate that was issued for the host is trusted.
pub fn run(input: &[u8]) -> bool {
    let Some(verdict) = judge(input, ROOT, "db.example", NOW) else { return false };
    let is_in = |seed: &[u8]| seed.windows(verdict.signed.len()).any(|bytes| bytes == verdict.signed);
    let may_be_trusted = VALID.into_iter().any(is_in) || is_in(REVOKED) && input != REVOKED;
    assert!(may_be_trusted || !verdict.is_trusted, "a forged or invalid certificate is trusted");
    assert!(verdict.is_trusted || !VALID.contains(&input), "a valid certificate is refused");
    true
}
