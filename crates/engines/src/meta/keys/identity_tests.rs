#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;
use crate::meta::tests::notation::assert_bytes;

fn tenant() -> AccountId {
    AccountId::new(0x0131).unwrap()
}

#[test]
fn names_are_case_insensitive_and_ids_are_case_sensitive() {
    assert_eq!(user(tenant(), "Alice"), user(tenant(), "aLICE"));
    assert_ne!(user(tenant(), "alice"), user(AccountId::MAIN, "alice"));
    assert_ne!(user(tenant(), "alice"), group(tenant(), "alice"));
    assert_ne!(access_key("AKIA"), access_key("akia"));
    assert_ne!(key_of(tenant(), "alice", "AKIA"), key_of(tenant(), "alice", "akia"));
}

#[test]
fn a_prefix_matches_only_its_rows() {
    let begins = |row: &RowKey, prefix: &RowKey| row.bytes.starts_with(&prefix.bytes);
    assert!(begins(&member(tenant(), "staff", "alice"), &members(tenant(), "staff")));
    assert!(!begins(&member(tenant(), "staffing", "alice"), &members(tenant(), "staff")));
    assert!(begins(&user(tenant(), "alice"), &users(tenant())));
    assert!(!begins(&key_of(tenant(), "alice", "AKIA"), &keys_of(tenant(), "")));
}

#[test]
fn belongings_match_all_rows_of_an_account() {
    let retains_files =
        |row: &RowKey, account| belongings(account).any(|prefix| row.bytes.starts_with(&prefix.bytes));
    let rows = [
        user(tenant(), "a"),
        key_of(tenant(), "", "AKIA"),
        group(tenant(), "a"),
        member(tenant(), "a", "b"),
        role(tenant(), "a"),
        policy(tenant(), "a"),
        attachment(tenant(), "a", "user", "b"),
        oidc_provider(tenant(), "a"),
        login(tenant(), ""),
        password_policy(tenant()),
        invitation(tenant(), "c0de"),
        share_link_of(tenant(), "", "a"),
    ];
    assert!(rows.iter().all(|row| retains_files(row, tenant()) && !retains_files(row, AccountId::MAIN)));
    assert!(!retains_files(&account(tenant()), tenant()) && !retains_files(&access_key("AKIA"), tenant()));
}

#[test]
fn names_are_parsed_from_keys() {
    assert_eq!(names(&user(tenant(), "Alice")), ["alice"]);
    assert_eq!(names(&key_of(tenant(), "alice", "AKIA1")), ["alice", "AKIA1"]);
    assert_eq!(names(&key_of(tenant(), "", "AKIA1")), ["", "AKIA1"]);
    assert_eq!(names(&attachment(tenant(), "p", "user", "Bob")), ["p", "user", "bob"]);
}

#[test]
fn exact_bytes_of_all_kinds() {
    let id = tenant();
    let kinds = [
        (account(id), "01 00*6 01 31"),
        (account_name("E@x"), "02 'e@x' 00"),
        (access_key("AKIA"), "03 'AKIA'"),
        (access_key_use("AKIA"), "04 'AKIA'"),
        (key_of(id, "Al", "AKIA"), "05 00*6 01 31 'al' 00 'AKIA'"),
        (user(id, "Al"), "06 00*6 01 31 'al' 00"),
        (group(id, "Gr"), "07 00*6 01 31 'gr' 00"),
        (member(id, "Gr", "Al"), "08 00*6 01 31 'gr' 00 'al' 00"),
        (role(id, "Rl"), "09 00*6 01 31 'rl' 00"),
        (policy(id, "Pl"), "0a 00*6 01 31 'pl' 00"),
        (attachment(id, "aws/Pl", "user", "Al"), "0b 00*6 01 31 'aws/pl' 00 'user' 00 'al' 00"),
        (oidc_provider(id, "host/p"), "0c 00*6 01 31 'host/p' 00"),
        (public_access("c0ffee"), "0d 'c0ffee'"),
        (login(id, "AIDA"), "0e 00*6 01 31 'aida' 00"),
        (password_policy(id), "0f 00*6 01 31"),
        (invitation(id, "c0de"), "10 00*6 01 31 'c0de' 00"),
        (share_link("5eed"), "14 '5eed'"),
        (share_link_use("5eed"), "15 '5eed'"),
        (share_link_of(id, "AIDA", "5eed"), "16 00*6 01 31 'aida' 00 '5eed' 00"),
    ];
    for (key, expected) in &kinds {
        assert_eq!(key.family, ColumnFamily::Identity);
        assert_bytes(&key.bytes, expected);
    }
    let numbers = kinds.iter().map(|(key, _)| key.bytes[0]);
    assert!(numbers.eq(Kind::ALL.iter().map(|kind| *kind as u8)), "append the new kind to this test");
}

/// Otherwise every download would empty the caches of all servers.
#[test]
fn uses_decide_nothing() {
    assert!(decides(&access_key("AKIA")) && decides(&share_link("5eed")));
    assert!(!decides(&access_key_use("AKIA")) && !decides(&share_link_use("5eed")));
}
