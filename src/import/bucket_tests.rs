use super::*;

#[test]
fn what_does_not_fit_is_listed() {
    let setting = |name: &str, document: &str| (name.to_owned(), document.as_bytes().to_vec());
    let bucket = SourceBucket {
        name: "photos".to_owned(),
        settings: vec![
            setting("versioning", "<VersioningConfiguration/>"),
            setting("cors", "<CORSConfiguration><CORSRule/></CORSConfiguration>"),
            setting("notification", "<NotificationConfiguration></NotificationConfiguration>"),
            setting("replication", "<ReplicationConfiguration><Rule/></ReplicationConfiguration>"),
        ],
        quota: None,
    };
    assert!(bucket.setting("versioning").is_none() && !bucket.has_locks());
    let problems = bucket.problems();
    assert_eq!(problems.len(), 2, "{problems:?}");
    assert!(problems[0].starts_with("photos: cors: ") && problems[1].contains("holdall replication add"));
    let bucket = SourceBucket { name: "_x".to_owned(), ..bucket };
    assert!(!bucket.has_valid_name() && bucket.problems()[0].contains("left out"));
}

#[test]
fn only_the_state_of_the_versioning_is_copied() {
    let document = b"<VersioningConfiguration>\n  <Status>Enabled</Status><MfaDelete/><ExcludeFolders>true</ExcludeFolders>\
                     </VersioningConfiguration>";
    let text = String::from_utf8_lossy(&accepted("versioning", document)).into_owned();
    assert!(
        text.contains("<Status>Enabled</Status></VersioningConfiguration>") && !text.contains("Exclude"),
        "{text}"
    );
    assert_eq!(accepted("tagging", b"<Tagging/>"), b"<Tagging/>");
}

#[test]
fn tags_and_encryption_are_compared_by_their_effect() {
    let tags = |pairs: &[(&str, &str)]| {
        let tags =
            pairs.iter().map(|(key, value)| format!("<Tag><Key>{key}</Key><Value>{value}</Value></Tag>"));
        format!("<Tagging><TagSet>{}</TagSet></Tagging>", String::from_iter(tags)).into_bytes()
    };
    let one = tags(&[("a", "1"), ("b", "2")]);
    assert!(is_same_setting("tagging", &one, &tags(&[("b", "2"), ("a", "1")])));
    assert!(!is_same_setting("tagging", &one, &tags(&[("a", "1"), ("b", "3")])));
    let encryption = |algorithm: &str, more: &str| {
        format!(
            "<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>{algorithm}</SSEAlgorithm>\
             </ApplyServerSideEncryptionByDefault>{more}</Rule></ServerSideEncryptionConfiguration>"
        )
        .into_bytes()
    };
    let one = encryption("AES256", "");
    assert!(is_same_setting(
        "encryption",
        &one,
        &encryption("AES256", "<BucketKeyEnabled>false</BucketKeyEnabled>")
    ));
    assert!(!is_same_setting("encryption", &one, &encryption("aws:kms", "")));
}
