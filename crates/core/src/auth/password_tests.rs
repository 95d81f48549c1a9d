#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use argon2::password_hash::phc::PasswordHash;

use super::*;
use crate::sys::entropy::SeededEntropy;

fn secret(text: &str) -> Secret {
    Secret::new(text.to_owned())
}

#[test]
fn only_the_password_has_its_hash() {
    let entropy = SeededEntropy::new(1);
    let hash = hash_password(&secret("Correct horse"), &entropy).unwrap();
    assert!(hash.starts_with("$argon2id$v=19$m=19456,t=2,p=1$"), "{hash}");
    assert_ne!(
        hash,
        hash_password(&secret("Correct horse"), &entropy).unwrap(),
        "each hash has its own salt"
    );
    assert!(verify_password(&secret("Correct horse"), Some(&hash)));
    for wrong in ["correct horse", "Correct hors", "Correct horse ", ""] {
        assert!(!verify_password(&secret(wrong), Some(&hash)), "{wrong}");
    }
}

/// Otherwise the answer would come sooner for users who do not exist.
#[test]
fn an_unknown_user_costs_as_much_as_a_known_one() {
    let hash = hash_password(&secret("password"), &SeededEntropy::new(1)).unwrap();
    let (known, unknown) = (PasswordHash::new(&hash).unwrap(), PasswordHash::new(NO_PASSWORD).unwrap());
    assert_eq!(known.params.to_string(), unknown.params.to_string());
    assert_eq!(known.algorithm, unknown.algorithm);
    assert!(!verify_password(&secret("password"), None));
    assert!(!verify_password(&secret("password"), Some("damaged")));
}
