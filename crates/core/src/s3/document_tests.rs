#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;

#[test]
fn a_completion_lists_its_parts() {
    let parts = complete_multipart_upload(
        b"<CompleteMultipartUpload><Part><ETag>\"x\"</ETag><PartNumber>1</PartNumber>\
          <ChecksumCRC32>AAAAAA==</ChecksumCRC32></Part><Part><PartNumber>7</PartNumber><ETag>y</ETag></Part>\
          </CompleteMultipartUpload>",
    )
    .unwrap();
    assert_eq!(parts.iter().map(|p| p.number).collect::<Vec<_>>(), [1, 7]);
    assert_eq!(parts[0].etag, "\"x\"");
    assert!(parts[0].checksum.is_some() && parts[1].checksum.is_none());
}

#[test]
fn a_completion_without_parts_or_etags_is_malformed() {
    for body in [
        "<CompleteMultipartUpload/>",
        "<Other><Part><ETag>x</ETag><PartNumber>1</PartNumber></Part></Other>",
        "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber></Part></CompleteMultipartUpload>",
        "<CompleteMultipartUpload><Part><ETag>x</ETag><PartNumber>one</PartNumber></Part></CompleteMultipartUpload>",
        "",
    ] {
        assert_eq!(complete_multipart_upload(body.as_bytes()), Err(Malformed), "{body}");
    }
}

#[test]
fn a_delete_request_does_not_change_keys() {
    let body = "<Delete><Quiet>true</Quiet><Object><Key> a/ b</Key></Object>\
                <Object><Key>c</Key><VersionId>null</VersionId><ETag>\"e\"</ETag></Object></Delete>";
    let delete = delete(body.as_bytes()).unwrap();
    assert!(delete.quiet);
    assert_eq!(delete.objects[0].key, " a/ b");
    assert_eq!(delete.objects[1].version.as_deref(), Some("null"));
    assert_eq!(delete.objects[1].etag.as_deref(), Some("\"e\""));
}

#[test]
fn unsupported_conditions_of_a_delete_request_are_detected() {
    let condition = |inside: &str| {
        let body =
            format!("<Delete><Object><Key>a</Key></Object><Object><Key>b</Key>{inside}</Object></Delete>");
        delete(body.as_bytes()).unwrap().unknown_condition
    };
    assert_eq!(condition("<Size>1</Size>"), Some("Size"));
    assert_eq!(condition("<LastModifiedTime>2015-01-01</LastModifiedTime>"), Some("LastModifiedTime"));
    assert_eq!(condition("<ETag>x</ETag>"), None);
}

#[test]
fn a_delete_request_with_no_or_too_many_keys_is_malformed() {
    let many = format!("<Delete>{}</Delete>", "<Object><Key>k</Key></Object>".repeat(1001));
    for body in ["<Delete/>", many.as_str(), "<Delete><Object/></Delete>"] {
        assert_eq!(delete(body.as_bytes()), Err(Malformed));
    }
}

#[test]
fn a_bucket_can_have_a_location_constraint() {
    let named = b"<CreateBucketConfiguration><LocationConstraint>eu-west-1</LocationConstraint></CreateBucketConfiguration>";
    assert_eq!(create_bucket_configuration(named).unwrap().location.as_deref(), Some("eu-west-1"));
    for plain in [&b""[..], b"<CreateBucketConfiguration/>"] {
        assert_eq!(create_bucket_configuration(plain), Ok(CreateBucketConfiguration::default()));
    }
    let directory = b"<CreateBucketConfiguration><Bucket/></CreateBucketConfiguration>";
    assert_eq!(create_bucket_configuration(directory).unwrap().unknown, Some("Bucket"));
    assert_eq!(create_bucket_configuration(b"<x"), Err(Malformed));
}

#[test]
fn ownership_controls_have_one_rule() {
    let of = |rules: &str| {
        ownership_controls(format!("<OwnershipControls>{rules}</OwnershipControls>").as_bytes())
    };
    let rule = "<Rule><ObjectOwnership>ObjectWriter</ObjectOwnership></Rule>";
    assert_eq!(of(rule), Ok(ObjectOwnership::ObjectWriter));
    for wrong in ["", &rule.repeat(2), &rule.replace("Writer", "Reader"), "<Rule/>"] {
        assert_eq!(of(wrong), Err(Malformed), "{wrong}");
    }
}

#[test]
fn missing_public_access_settings_are_off() {
    let root = "PublicAccessBlockConfiguration";
    let of = |switches: &str| public_access_block(format!("<{root}>{switches}</{root}>").as_bytes());
    let two = "<BlockPublicAcls>TRUE</BlockPublicAcls><IgnorePublicAcls>false</IgnorePublicAcls>";
    assert_eq!(of(two), Ok(PublicAccessBlock { block_acls: true, ..PublicAccessBlock::default() }));
    assert_eq!(of("<BlockPublicAcls>yes</BlockPublicAcls>"), Err(Malformed));
}

#[test]
fn an_acl_document_contains_grantees() {
    let of = |grantee: &str, permission: &str| {
        let grant =
            format!("<Grant><Grantee>{grantee}</Grantee><Permission>{permission}</Permission></Grant>");
        let list = format!("<AccessControlList>{grant}</AccessControlList>");
        let text = format!("<AccessControlPolicy><Owner><ID>me</ID></Owner>{list}</AccessControlPolicy>");
        access_control_policy(text.as_bytes())
    };
    let policy = of("<ID>x</ID><DisplayName>y</DisplayName>", "READ_ACP").unwrap();
    assert_eq!(policy.owner.as_deref(), Some("me"));
    assert_eq!(policy.grants, [(RequestedGrantee::Id("x".to_owned()), Permission::ReadAcp)]);
    let email = of("<EmailAddress>a@b</EmailAddress>", "READ").unwrap();
    assert_eq!(email.grants[0].0, RequestedGrantee::Email("a@b".to_owned()));
    assert_eq!(of("<URI>http://x</URI>", "READ"), Err(InvalidAcl::Group("http://x".to_owned())));
    assert_eq!(of("<ID>x</ID>", "ALL"), Err(InvalidAcl::Document));
    assert_eq!(of("", "READ"), Err(InvalidAcl::Document));
}
