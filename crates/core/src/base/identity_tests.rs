#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;

#[test]
fn account_ids_have_twelve_digits() {
    assert_eq!(AccountId::MAIN.to_string(), "000000000000");
    let account = AccountId::new(123_456).unwrap();
    assert_eq!(account.to_string(), "000000123456");
    assert_eq!("000000123456".parse(), Ok(account));
    assert_eq!(AccountId::new(AccountId::END), None);
    for wrong in ["", "123456", "0000001234567", "00000012345x", "+00000123456", " 00000123456"] {
        assert_eq!(wrong.parse::<AccountId>(), Err(ParseAccountIdError), "{wrong:?}");
    }
}

#[test]
fn the_canonical_id_of_the_main_account_never_changes() {
    use sha2::Digest as _;
    let digest = sha2::Sha256::digest(b"holdall:canonical-user:root");
    assert_eq!(MAIN_CANONICAL_ID, hex::encode(digest));
    assert_eq!(&*Caller::main_root("old").canonical_id, &*Caller::main_root("new").canonical_id);
}

#[test]
fn only_the_root_user_of_the_main_account_is_the_operator() {
    let tenant = AccountId::new(7).unwrap();
    assert!(Caller::main_root("key").is_operator());
    let other = Caller::root(tenant, "00".into(), "key");
    assert!(other.is_root() && !other.is_operator());
    assert_eq!(
        (other.arn.as_str(), other.user_id().as_str()),
        ("arn:aws:iam::000000000007:root", "000000000007")
    );
}
