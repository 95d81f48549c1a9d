use crate::s3::document;
use crate::s3::encryption::BucketEncryption;
use crate::s3::lifecycle;
use crate::s3::notification;
use crate::s3::object_lock::ObjectLock;
use crate::s3::object_lock::Retention;
use crate::s3::replication;

#[test]
fn a_lifecycle_rule_never_loses_a_restriction() {
    let is_accepted = |selection: &str, action: &str| {
        let text = format!(
            "<LifecycleConfiguration><Rule><Status>Enabled</Status>{selection}<NoncurrentVersionExpiration>\
            <NoncurrentDays>1</NoncurrentDays>{action}</NoncurrentVersionExpiration></Rule></LifecycleConfiguration>"
        );
        lifecycle::read(text.as_bytes(), String::new).is_ok()
    };
    assert!(is_accepted("<Filter>\n<Prefix>tmp/</Prefix></Filter><Unknown/>", ""));
    assert!(!is_accepted("<Filter/>", "<MaxNoncurrentVersions>3</MaxNoncurrentVersions>"));
    for selection in [
        "<Filter/><Filter><Prefix>tmp/</Prefix></Filter>",
        "<Filter><And><Prefix/><Prefix>tmp/</Prefix></And></Filter>",
        "<Filter>tmp/</Filter>",
        "<Filter Prefix='tmp/'/>",
        "<Filter><Prefix><Value>tmp/</Value></Prefix></Filter>",
        "<Filter><Tags><Key>a</Key><Value>b</Value></Tags></Filter>",
        "<Prefix/><Tag><Key>a</Key><Value>b</Value></Tag>",
    ] {
        assert!(!is_accepted(selection, ""), "{selection}");
    }
}

#[test]
fn a_deletion_never_loses_its_version_or_condition() {
    for (rest, is_accepted) in [
        ("<Key>k</Key><StorageClass>STANDARD</StorageClass><Owner><ID>o</ID></Owner>", true),
        ("<VersionID>v</VersionID>", false),
        ("<Etag>e</Etag>", false),
        ("<VersionId/><VersionId>v</VersionId>", false),
        ("<Key>other</Key>", false),
    ] {
        let text = format!("<Delete><Object><Key>k</Key>{rest}</Object></Delete>");
        assert_eq!(document::delete(text.as_bytes()).is_ok(), is_accepted, "{rest}");
    }
}

#[test]
fn a_misspelt_setting_turns_no_protection_off() {
    let block = b"<PublicAccessBlockConfiguration><BlockPublicACLs>true</BlockPublicACLs></PublicAccessBlockConfiguration>";
    assert!(document::public_access_block(block).is_err());
    assert!(document::tagging(b"<Tagging><TagSet><Key>a</Key><Value>b</Value></TagSet></Tagging>").is_err());
    let lock = b"<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Days>9</Days></ObjectLockConfiguration>";
    assert!(ObjectLock::read(lock).is_err());
    let encryption =
        b"<ServerSideEncryptionConfiguration><Rule><SSEAlgorithm>AES256</SSEAlgorithm></Rule></ServerSideEncryptionConfiguration>";
    assert!(BucketEncryption::read(encryption).is_err());
}

#[test]
fn a_retention_has_one_mode() {
    for (second, is_accepted) in [("GOVERNANCE", true), ("COMPLIANCE", false)] {
        let text = format!(
            "<Retention><Mode>GOVERNANCE</Mode><Mode>{second}</Mode><RetainUntilDate>2070-01-01T00:00:00Z</RetainUntilDate></Retention>"
        );
        assert_eq!(Retention::read(text.as_bytes()).is_ok(), is_accepted);
    }
}

#[test]
fn a_replication_rule_never_loses_a_restriction() {
    for (selection, is_accepted) in [
        ("<Prefix/><Filter><Prefix>a</Prefix><And/><Tag/></Filter>", true),
        ("<Prefix>a</Prefix><Filter/>", false),
        ("<Filter>a</Filter>", false),
        ("<Filter/><Filter><Prefix>a</Prefix></Filter>", false),
        ("<Prefix/><Tag><Key>a</Key><Value>b</Value></Tag>", false),
    ] {
        let text = format!(
            "<ReplicationConfiguration><Rule><Status>Enabled</Status><Priority>1</Priority>{selection}\
            <DeleteMarkerReplication><Status>Disabled</Status></DeleteMarkerReplication>\
            <Destination><Bucket>arn:aws:s3:::b</Bucket>\
            <Metrics><Time><Minutes>15</Minutes></Time></Metrics></Destination></Rule></ReplicationConfiguration>"
        );
        assert_eq!(replication::read(text.as_bytes()).is_ok(), is_accepted, "{selection}");
        assert!(
            replication::read(text.replace("<Bucket>", "<Prefix>b</Prefix><Bucket>").as_bytes()).is_err()
        );
    }
}

#[test]
fn a_notification_never_loses_its_filter() {
    for (name, is_accepted) in [("S3Key", true), ("Key", false)] {
        let text = format!(
            "<NotificationConfiguration><QueueConfiguration><Queue>arn:aws:sqs:::q</Queue><Event>s3:ObjectCreated:*</Event>\
            <Filter><{name}><FilterRule><Name>prefix</Name><Value>a</Value></FilterRule></{name}></Filter>\
            </QueueConfiguration></NotificationConfiguration>"
        );
        assert_eq!(notification::read(text.as_bytes()).is_ok(), is_accepted, "{name}");
    }
}
