#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;

/// Files as MinIO writes them.
fn export() -> Identities {
    let mut identities = Identities::default();
    for (name, file) in [
        (
            "policies.json",
            r#"{"photos":{"Version":"2012-10-17","Statement":[{"Sid":"a b","Effect":"Allow","Action":["s3:PutObject","s3:GetObject"],
                "Resource":["arn:aws:s3:::photos/*"]}]},"broken":{"Version":"2012-10-17","Statement":[{"Effect":"Maybe"}]}}"#,
        ),
        (
            "users.json",
            r#"{"anna":{"secretKey":"anna-secret","status":"enabled"},"jürgen":{"secretKey":"x","status":"disabled"}}"#,
        ),
        ("groups.json", r#"{"a team":{"version":1,"status":"enabled","members":["anna"]}}"#),
        (
            "svcaccts.json",
            r#"{"all":{"parent":"anna","secretKey":"s","sessionPolicy":{"Version":"","Statement":null},"status":"on"},
                "none":{"parent":"anna","secretKey":"s","sessionPolicy":{"Version":"2012-10-17","Statement":[]},"status":"off"},
                "root's":{"parent":"root","secretKey":"s","status":"on","expiration":"1970-01-01T00:00:00Z"},
                "openid":{"parent":"aGFzaA","secretKey":"s","status":"on"},
                "ldap":{"parent":"uid=x,dc=ldap","secretKey":"s","status":"on"}}"#,
        ),
        ("user_mappings.json", r#"{"anna":{"version":1,"policy":"photos,gone"}}"#),
        (
            "group_mappings.json",
            r#"{"cn=staff,dc=ldap":{"policy":"photos"},"CN=Staff, DC=ldap":{"policy":"broken"}}"#,
        ),
    ] {
        identities.read(name, file.as_bytes()).unwrap();
    }
    identities
}

fn entry<'a>(all: &'a IdentityEntries, name: &str) -> &'a IdentityEntry {
    all.entries.iter().find(|entry| entry.name == name).unwrap()
}

#[test]
fn entries_have_what_the_source_has() {
    let all = export().entries("root", &KeyLogins::new());
    let anna = entry(&all, "anna");
    assert_eq!((anna.policies.join(","), anna.groups.join(",")), ("photos".to_owned(), "a team".to_owned()));
    assert!(entry(&all, "jürgen").disabled && entry(&all, "none").disabled && !anna.disabled);
    let photos = &entry(&all, "photos").document;
    assert!(PolicyDocument::parse(photos, PolicyType::Identity).unwrap().is_minio());
    assert!(photos.contains(r#"["s3:GetObject","s3:PutObject"]"#), "{photos}");
    assert_eq!(entry(&all, "all").document, EVERYTHING);
    assert_ne!(entry(&all, "none").document, EVERYTHING);
    assert_eq!((&entry(&all, "root's").user, &entry(&all, "root's").expires), (&None, &None));
}

#[test]
fn the_spellings_of_a_group_of_a_directory_are_one_entry() {
    let all = export().entries("root", &KeyLogins::new());
    let groups: Vec<_> =
        all.entries.iter().filter(|entry| entry.kind == IdentityKind::DirectoryGroup).collect();
    assert_eq!(groups.iter().map(|group| group.policies.join(",")).collect::<Vec<_>>(), ["broken,photos"]);
    assert!(entry(&all, "ldap").login.is_some());
}

#[test]
fn what_cannot_arrive_is_named() {
    let all = export().entries("root", &KeyLogins::new());
    let starts = |lines: &[String]| {
        lines.iter().map(|line| line.split(':').next().unwrap().to_owned()).collect::<Vec<_>>()
    };
    assert_eq!(starts(&all.notes), ["policy broken", "user anna"]);
    assert_eq!(starts(&all.lost), ["service account openid"]);
}

#[test]
fn service_accounts_of_an_administrator_who_exports_do_not_become_those_of_the_root_user() {
    let all = export().entries("anna", &KeyLogins::new());
    assert_eq!(entry(&all, "all").user.as_deref(), Some("anna"));
    assert!(all.lost.iter().any(|line| line.starts_with("service account root's")));
}
