#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;
use crate::sys::entropy::SeededEntropy;

#[test]
fn a_secret_can_only_be_decrypted_for_its_purpose() {
    let (key, entropy) = (MasterKey::new([7; 32]), SeededEntropy::new(1));
    let sealed = key.seal(b"secret", "AKIA1", &entropy);
    assert!(!sealed.windows(6).any(|window| window == b"secret"));
    assert_eq!(key.open(&sealed, "AKIA1").unwrap().as_slice(), b"secret");
    assert_eq!(key.open(&sealed, "AKIA2").err(), Some(UnsealError::Damaged));
    assert_eq!(MasterKey::new([8; 32]).open(&sealed, "AKIA1").err(), Some(UnsealError::OtherKey));
    assert_ne!(key.seal(b"secret", "AKIA1", &entropy), sealed);
}

#[test]
fn modified_or_truncated_secrets_are_rejected() {
    let key = MasterKey::new([7; 32]);
    let sealed = key.seal(b"secret", "p", &SeededEntropy::new(1));
    for at in 0..sealed.len() {
        let mut changed = sealed.clone();
        changed[at] ^= 1;
        assert!(key.open(&changed, "p").is_err(), "byte {at}");
        assert!(key.open(&sealed[..at], "p").is_err(), "cut at {at}");
    }
}

#[test]
fn each_purpose_has_its_own_key() {
    let (key, entropy) = (MasterKey::new([7; 32]), SeededEntropy::new(1));
    let sealed = key.derive("a").seal(b"secret", "p", &entropy);
    assert!(key.derive("a").open(&sealed, "p").is_ok());
    assert_eq!(key.derive("b").open(&sealed, "p").err(), Some(UnsealError::OtherKey));
    assert_eq!(key.open(&sealed, "p").err(), Some(UnsealError::OtherKey));
}
