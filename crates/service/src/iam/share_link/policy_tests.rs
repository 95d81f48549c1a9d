#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use crate::base::AccountId;
use crate::base::Timestamp;
use crate::policy::PolicyDocument;
use crate::policy::PolicyType;
use crate::store::records::ShareLinkOwner;

#[test]
fn special_characters_of_a_key_match_only_themselves() {
    assert_eq!(literal("a*b?c$d${e}"), "a${*}b${?}c${$}d${$}{e}");
    let mut link = ShareLink {
        token: Vec::new(),
        account: AccountId::MAIN,
        owner: ShareLinkOwner::Root,
        bucket: "bkt".to_owned(),
        key: "*\"\\${aws:username}/".to_owned(),
        access: SharedAccess::Read,
        created: Timestamp::default(),
        expires: None,
        password: None,
        downloads_max: None,
    };
    for access in [SharedAccess::Read, SharedAccess::Upload] {
        link.access = access;
        let policy = visitor_policy(&link, None);
        assert!(PolicyDocument::parse(&policy, PolicyType::Identity).is_ok(), "{policy}");
        assert!(policy.contains("bkt/${*}"), "{policy}");
    }
}

#[test]
fn a_visitor_without_a_counted_download_reads_nothing_from_a_limited_file() {
    let link = ShareLink {
        token: Vec::new(),
        account: AccountId::MAIN,
        owner: ShareLinkOwner::Root,
        bucket: "bkt".to_owned(),
        key: "a".to_owned(),
        access: SharedAccess::Read,
        created: Timestamp::default(),
        expires: None,
        password: None,
        downloads_max: Some(1),
    };
    assert!(!visitor_policy(&link, None).contains("Allow"));
    assert!(visitor_policy(&link, Some("a")).contains("Allow"));
}
