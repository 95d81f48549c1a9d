#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use crate::sys::entropy::SeededEntropy;

#[test]
fn a_data_key_can_only_be_decrypted_with_its_master_key_and_purpose() {
    let entropy = SeededEntropy::new(1);
    let (holder, other) = (MasterKey::new([1; 32]), MasterKey::new([2; 32]));
    let key = DataKey::random(&entropy);
    let sealed = key.seal(&holder, "sse-s3", &entropy);
    assert_eq!(DataKey::open(&sealed, &holder, "sse-s3").unwrap().expose(), key.expose());
    assert_eq!(DataKey::open(&sealed, &other, "sse-s3").err(), Some(UnsealError::OtherKey));
    assert_eq!(DataKey::open(&sealed, &holder, "sse-kms").err(), Some(UnsealError::Damaged));
    assert_eq!(DataKey::open(&sealed[..20], &holder, "sse-s3").err(), Some(UnsealError::Damaged));
    assert!(!sealed.windows(8).any(|bytes| key.expose().windows(8).any(|clear| clear == bytes)));
}

#[test]
fn encrypting_a_key_twice_gives_different_bytes() {
    let entropy = SeededEntropy::new(2);
    let (holder, key) = (MasterKey::new([1; 32]), DataKey::random(&entropy));
    assert_ne!(key.seal(&holder, "p", &entropy), key.seal(&holder, "p", &entropy));
}

#[test]
fn an_etag_depends_on_digest_and_key() {
    let (one, other) = (DataKey::from_bytes(&[1; 32]).unwrap(), DataKey::from_bytes(&[2; 32]).unwrap());
    let md5 = [7; 16];
    assert_eq!(one.veil(&md5), one.veil(&md5));
    assert_ne!(one.veil(&md5), md5);
    assert_ne!(one.veil(&md5), other.veil(&md5));
    assert_ne!(one.veil(&md5), one.veil(&[8; 16]));
    assert!(DataKey::from_bytes(&[1; 31]).is_none());
}
