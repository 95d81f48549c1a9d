#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use std::time::Duration;

use super::*;
use crate::sys::entropy::SeededEntropy;

const HOUR: Duration = Duration::from_secs(3600);

fn now() -> Timestamp {
    Timestamp::from_secs(1_800_000_000)
}

fn session() -> SessionToken {
    SessionToken {
        access_key: "ASIA1".to_owned(),
        secret_key: Zeroizing::new("secret".to_owned()),
        account: AccountId::MAIN,
        source: SessionSource::Holder { access_key: "AKIA1".to_owned() },
        issued: now(),
        expires: now().plus(HOUR),
        policies: Vec::new(),
        policy_arns: Vec::new(),
        tags: vec![("team".to_owned(), "blue".to_owned())],
        transitive_tags: Vec::new(),
        claims: Vec::new(),
    }
}

fn open(token: &str, access_key: &str, master: u8, now: Timestamp) -> Result<SessionToken, CredentialError> {
    SessionToken::open(token, access_key, &MasterKey::new([master; 32]), now)
}

#[test]
fn a_token_can_be_decrypted_until_it_expires() {
    let token = session().seal(&MasterKey::new([1; 32]), &SeededEntropy::new(1));
    let opened = open(&token, "ASIA1", 1, now().plus(HOUR / 2)).unwrap();
    assert_eq!(
        (opened.secret().expose(), opened.source, opened.tags),
        ("secret", session().source, session().tags)
    );
    assert_eq!(open(&token, "ASIA1", 1, now().plus(HOUR)).err(), Some(CredentialError::ExpiredToken));
    assert_eq!(open(&token, "ASIA1", 1, now().plus(HOUR * 100)).err(), Some(CredentialError::ExpiredToken));
}

#[test]
fn nobody_can_make_or_change_one() {
    let token = session().seal(&MasterKey::new([1; 32]), &SeededEntropy::new(1));
    assert_eq!(open(&token, "ASIA2", 1, now()).err(), Some(CredentialError::InvalidToken));
    assert_eq!(open(&token, "ASIA1", 2, now()).err(), Some(CredentialError::InvalidToken));
    for at in 0..token.len() {
        let mut changed = token.clone().into_bytes();
        changed[at] = if changed[at] == b'A' { b'B' } else { b'A' };
        let changed = String::from_utf8(changed).unwrap();
        assert!(open(&changed, "ASIA1", 1, now()).is_err(), "character {at}");
    }
    for wrong in ["", "?", "AAAA", "eyJhbGciOiJub25lIn0.e30."] {
        assert_eq!(open(wrong, "ASIA1", 1, now()).err(), Some(CredentialError::InvalidToken), "{wrong}");
    }
}

#[test]
fn a_token_from_the_future_is_invalid() {
    let mut early = session();
    early.issued = now().plus(HOUR * 48);
    early.expires = now().plus(HOUR * 49);
    let token = early.seal(&MasterKey::new([1; 32]), &SeededEntropy::new(1));
    assert_eq!(open(&token, "ASIA1", 1, now()).err(), Some(CredentialError::InvalidToken));
}
