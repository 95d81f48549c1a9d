use super::*;
use crate::s3::acl::GranteeGroup;

fn enabled(inside: &str) -> Result<Option<LoggingRequest>, Malformed> {
    let target = "<TargetBucket>logs</TargetBucket><TargetPrefix>log/</TargetPrefix>";
    let document = format!(
        "<BucketLoggingStatus><LoggingEnabled>{target}{inside}</LoggingEnabled></BucketLoggingStatus>"
    );
    read(document.as_bytes())
}

#[test]
fn a_target_has_a_prefix_grants_and_a_key_format() {
    let grants = "<TargetGrants><Grant><Grantee><URI>http://acs.amazonaws.com/groups/global/AuthenticatedUsers</URI></Grantee>\
        <Permission>READ</Permission></Grant></TargetGrants>";
    let request = enabled(grants).unwrap().unwrap();
    assert_eq!((request.bucket.as_str(), request.prefix.as_str(), request.format), ("logs", "log/", None));
    assert_eq!(
        request.grants,
        [(RequestedGrantee::Group(GranteeGroup::AuthenticatedUsers), Permission::Read)]
    );
    for (inside, expected) in [
        ("<SimplePrefix/>", Ok(KeyFormat::Simple)),
        ("<PartitionedPrefix/>", Ok(KeyFormat::ByDeliveryTime)),
        (
            "<PartitionedPrefix><PartitionDateSource>EventTime</PartitionDateSource></PartitionedPrefix>",
            Ok(KeyFormat::ByEventTime),
        ),
        (
            "<PartitionedPrefix><PartitionDateSource>Noon</PartitionDateSource></PartitionedPrefix>",
            Err(Malformed),
        ),
        ("", Err(Malformed)),
    ] {
        let read = enabled(&format!("<TargetObjectKeyFormat>{inside}</TargetObjectKeyFormat>"));
        assert_eq!(read.map(|request| request.unwrap().format.unwrap()), expected, "{inside}");
    }
    assert_eq!(read(b"<BucketLoggingStatus/>"), Ok(None));
    assert_eq!(read(b"<BucketLoggingStatus><Enabled/></BucketLoggingStatus>"), Err(Malformed));
    assert_eq!(read(b"<BucketLoggingStatus><LoggingEnabled/></BucketLoggingStatus>"), Err(Malformed));
}

#[test]
fn log_object_keys_have_the_documented_format() {
    let day = date::parse_iso("2026-11-23T23:59:59Z").unwrap();
    let now = date::parse_iso("2026-11-24T01:02:03Z").unwrap();
    let source = LogKeySource { account: AccountId::MAIN, region: "eu-1", bucket: "pics", day };
    for (format, expected) in [
        (None, "log/2026-11-24-01-02-03-E0"),
        (Some(KeyFormat::Simple), "log/2026-11-24-01-02-03-E0"),
        (Some(KeyFormat::ByDeliveryTime), "log/000000000000/eu-1/pics/2026/11/24/2026-11-24-01-02-03-E0"),
        (Some(KeyFormat::ByEventTime), "log/000000000000/eu-1/pics/2026/11/23/2026-11-23-00-00-00-E0"),
    ] {
        let logging =
            Logging { bucket: "logs".to_owned(), prefix: "log/".to_owned(), grants: Vec::new(), format };
        assert_eq!(logging.key(&source, now, "E0"), expected);
    }
}
