#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;

const TARGET: &str = "arn:minio:replication::one:backup";

fn configuration(rules: &str) -> Read<Replication> {
    read(format!("<ReplicationConfiguration><Role>any</Role>{rules}</ReplicationConfiguration>").as_bytes())
}

/// Returns a rule with a filter. `settings` are further elements of the rule.
fn rule(id: &str, priority: u8, filter: &str, settings: &str) -> String {
    format!(
        "<Rule><ID>{id}</ID><Priority>{priority}</Priority><Status>Enabled</Status><Filter>{filter}</Filter>\
         <DeleteMarkerReplication><Status>Disabled</Status></DeleteMarkerReplication>{settings}\
         <Destination><Bucket>{TARGET}</Bucket></Destination></Rule>"
    )
}

#[test]
fn the_rule_with_the_highest_priority_decides_for_each_target() {
    let tag = "<And><Prefix>logs/</Prefix><Tag><Key>a</Key><Value>b</Value></Tag></And>";
    let replication = configuration(&format!(
        "{}{}{}",
        rule("all", 1, "", ""),
        rule("logs", 2, "<Prefix>logs/</Prefix>", ""),
        rule("tagged", 3, tag, "")
    ))
    .unwrap();
    let ids = |key, tags: &[(String, String)]| -> Vec<String> {
        replication.matching(key, tags).iter().map(|rule| rule.id.clone()).collect()
    };
    assert_eq!(ids("a", &[]), ["all"]);
    assert_eq!(ids("logs/a", &[]), ["logs"]);
    assert_eq!(ids("logs/a", &[("a".to_owned(), "b".to_owned())]), ["tagged"]);
}

#[test]
fn objects_can_be_excluded() {
    let tag = "<Tag><Key>a</Key><Value>b</Value></Tag>";
    let tagged = [("a".to_owned(), "b".to_owned())];
    let copies = |filter: &str, key: &str, tags: &[(String, String)]| {
        !configuration(&rule("r", 1, filter, "")).unwrap().matching(key, tags).is_empty()
    };
    for not in [
        "<Not><Prefix>tmp/</Prefix></Not>".to_owned(),
        format!("<Not><Or><Prefix>tmp/</Prefix>{tag}</Or></Not>"),
    ] {
        assert!(copies(&not, "a", &[]) && !copies(&not, "tmp/a", &[]), "{not}");
        assert_eq!(copies(&not, "a", &tagged), !not.contains("Tag"), "{not}");
    }
    let both = format!("<And><Prefix>a/</Prefix><Not>{tag}</Not></And>");
    assert!(copies(&both, "a/b", &[]) && !copies(&both, "b", &[]) && !copies(&both, "a/b", &tagged));
}

#[test]
fn all_settings_of_a_rule_are_read() {
    let enabled = |name: &str| format!("<{name}><Status>Enabled</Status></{name}>");
    let selection = format!(
        "<SourceSelectionCriteria>{}{}</SourceSelectionCriteria>",
        enabled("ReplicaModifications"),
        enabled("SseKmsEncryptedObjects")
    );
    let settings =
        format!("{}{}{selection}", enabled("DeleteReplication"), enabled("ExistingObjectReplication"));
    let with_key = rule("a", 1, "", &settings).replace(
        "</Bucket>",
        "</Bucket><StorageClass>GLACIER</StorageClass><EncryptionConfiguration><ReplicaKmsKeyID>key</ReplicaKmsKeyID>\
         </EncryptionConfiguration>",
    );
    let replication = configuration(&with_key).unwrap();
    let expected = ReplicationRule {
        id: "a".to_owned(),
        priority: 1,
        is_enabled: true,
        copies_deletes: true,
        copies_existing: true,
        copies_replica_changes: true,
        copies_kms: true,
        destination: TARGET.to_owned(),
        storage_class: Some("GLACIER".to_owned()),
        kms_key: Some("key".to_owned()),
        ..ReplicationRule::default()
    };
    assert_eq!(replication.rules, [expected]);
}

/// The first version of the schema has a prefix in the rule, and copies delete markers.
#[test]
fn rules_without_a_filter_copy_delete_markers() {
    let rule = "<Rule><Prefix>a</Prefix><Status>Enabled</Status><Destination><Bucket>arn:aws:s3:::backup</Bucket>\
                </Destination></Rule>";
    let replication = configuration(rule).unwrap();
    assert!(replication.rules[0].copies_markers);
    assert_eq!(replication.rules[0].destination_bucket(), Some("backup"));
}

#[test]
fn an_added_rule_is_what_its_document_says() {
    let mut replication = configuration(&rule("a", 7, "", "")).unwrap();
    let other = "arn:minio:replication::two:backup";
    replication.add(other, &NewRule { id: "b", prefix: "p/", copies_deletes: true, copies_existing: false });
    assert_eq!(of(replication.document.clone()).unwrap(), replication);
    assert_eq!(replication.matching("p/a", &[]).len(), 2);
    replication.forget_destination(TARGET);
    assert_eq!(of(replication.document.clone()).unwrap(), replication);
    assert_eq!(replication.rules.iter().map(|rule| rule.id.as_str()).collect::<Vec<_>>(), ["b"]);
}

#[test]
fn invalid_configurations_are_refused() {
    let time = "<ReplicationTime><Status>Enabled</Status></ReplicationTime>";
    let markers = "<DeleteMarkerReplication><Status>Disabled</Status></DeleteMarkerReplication>";
    let good = rule("a", 1, "", "");
    let twice = format!("{}{}", good, rule("a", 2, "", ""));
    let same_priority = format!("{}{}", good, rule("b", 1, "", ""));
    let tagged = rule("a", 1, "<Tag><Key>a</Key><Value>b</Value></Tag>", "");
    let without_key = "<SourceSelectionCriteria><SseKmsEncryptedObjects><Status>Enabled</Status></SseKmsEncryptedObjects>\
         </SourceSelectionCriteria>";
    for (rules, expected) in [
        (String::new(), "not well-formed"),
        (good.replace("Enabled", "On"), "not well-formed"),
        (rule("a", 1, "<Size>1</Size>", ""), "not well-formed"),
        (rule("a", 1, "<Prefix>a</Prefix><Prefix>b</Prefix>", ""), "not well-formed"),
        (good.replace(markers, ""), "DeleteMarkerReplication must be specified"),
        (good.replace("<Priority>1</Priority>", ""), "Priority"),
        (tagged.replace("Disabled", "Enabled"), "Tag filter"),
        (twice, "ID must be unique"),
        (same_priority, "priority must be unique"),
        (good.replace(TARGET, "backup"), "Invalid bucket ARN"),
        (good.replace("</Bucket>", &format!("</Bucket>{time}")), "ReplicationTime is not supported"),
        (rule("a", 1, "", without_key), "ReplicaKmsKeyID"),
    ] {
        let error = configuration(&rules).unwrap_err().to_string();
        assert!(error.contains(expected), "{rules}: {error}");
    }
}

/// `mc replicate add` sends all elements, also those without a value.
#[test]
fn filters_of_minio_have_unused_elements() {
    let tag = "<Tag><Key>a</Key><Value>b</Value></Tag>";
    for (filter, prefix, tags) in [
        ("<Prefix></Prefix><And></And><Tag></Tag>".to_owned(), "", 0),
        ("<Prefix>logs/</Prefix><And></And><Tag></Tag>".to_owned(), "logs/", 0),
        (format!("<Prefix></Prefix><And><Prefix>logs/</Prefix>{tag}</And><Tag></Tag>"), "logs/", 1),
    ] {
        let read = configuration(&rule("one", 1, &filter, "")).unwrap();
        assert_eq!((read.rules[0].prefix.as_str(), read.rules[0].tags.len()), (prefix, tags), "{filter}");
    }
    assert!(configuration(&rule("one", 1, &format!("<Prefix>logs/</Prefix>{tag}"), "")).is_err());
}
