#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;

#[test]
fn a_header_identifies_grantees_in_three_ways() {
    let all =
        "id=\"abc\", emailAddress=a@example.com ,uri=\"http://acs.amazonaws.com/groups/global/AllUsers\"";
    let expected = [
        RequestedGrantee::Id("abc".into()),
        RequestedGrantee::Email("a@example.com".into()),
        RequestedGrantee::Group(GranteeGroup::AllUsers),
    ];
    assert_eq!(RequestedGrantee::in_header(all).unwrap(), expected);
    for wrong in ["", "abc", "name=abc", "id=abc,", "id"] {
        assert_eq!(RequestedGrantee::in_header(wrong), Err(InvalidAcl::Header(wrong.to_owned())));
    }
    assert_eq!(RequestedGrantee::in_header("uri=http://x"), Err(InvalidAcl::Group("http://x".to_owned())));
}

#[test]
fn full_control_is_every_permission() {
    for permission in Permission::ALL {
        assert!(Permission::FullControl.includes(permission) && permission.includes(permission));
        assert!(!Permission::Read.includes(permission) || permission == Permission::Read);
    }
}

#[test]
fn the_owner_has_full_control_in_every_canned_acl() {
    for (name, others) in [
        ("private", 0),
        ("public-read", 1),
        ("public-read-write", 2),
        ("authenticated-read", 1),
        ("bucket-owner-read", 1),
        ("bucket-owner-full-control", 1),
        ("log-delivery-write", 2),
    ] {
        let grants = CannedAcl::from_name(name).unwrap().grants("writer", "host");
        assert_eq!(grants.last(), Some(&Grant::account("writer", Permission::FullControl)), "{name}");
        assert_eq!(grants.len(), others + 1, "{name}");
        let is_public = grants.iter().any(Grant::is_public);
        assert_eq!(is_public, name.starts_with("public") || name == "authenticated-read", "{name}");
    }
    assert_eq!(CannedAcl::BucketOwnerRead.grants("host", "host").len(), 1);
    assert_eq!(CannedAcl::from_name("Private"), None);
}
