#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use std::ops::Range;

use actix_web::http::StatusCode;

use super::*;
use crate::base::Timestamp;
use crate::base::UploadId;
use crate::base::VersionId;
use crate::http::reply::Reply;
use crate::http::reply::ReplyBody;
use crate::ops::multipart as mp;
use crate::ops::object as ob;
use crate::ops::object::get::SelectedRange;
use crate::s3::acl::CannedAcl;
use crate::s3::checksum::Checksum;
use crate::s3::checksum::ChecksumAlgorithm;
use crate::s3::checksum::ChecksumType;
use crate::s3::checksum::ObjectChecksum;
use crate::s3::etag::ETag;
use crate::s3::name::BucketName;
use crate::s3::name::ObjectKey;
use crate::s3::target::Target;
use crate::s3::xml::read::parse;
use crate::store::ListItem;
use crate::store::VersionItem;
use crate::store::records::ObjectHead;

const ETAG: &str = "\"00000000000000000000000000000000\"";

fn etag() -> ETag {
    ETag::plain([0; 16])
}

fn crc32() -> ObjectChecksum {
    ObjectChecksum::full_object(Checksum::new(ChecksumAlgorithm::Crc32, vec![0; 4]).unwrap())
}

fn info() -> ob::ObjectInfo {
    ob::ObjectInfo {
        size: 10,
        etag: etag(),
        modified: Timestamp::from_millis(1_369_353_600_123),
        headers: ob::ContentHeaders {
            content_type: Some("text/plain".to_owned()),
            cache_control: Some("no-cache".to_owned()),
            ..ob::ContentHeaders::default()
        },
        user_metadata: vec![("colour".to_owned(), "gr\u{fc}n".to_owned())],
        storage_class: Some("STANDARD_IA".to_owned()),
        checksum: Some(crc32()),
        parts_count: Some(2),
        tags_count: 3,
        version: None,
        retention: None,
        legal_hold: None,
        expiration: None,
        encryption: None,
        restoration: None,
        replication: Some("COMPLETED"),
    }
}

fn found(range: Range<u64>, is_partial: bool, options: &object::ReplyOptions) -> Reply {
    let checksum = (range == (0..10)).then(|| crc32().checksum);
    object::head(
        &ob::head::Output::Found(Box::new(info()), SelectedRange { range, is_partial, checksum }),
        options,
    )
}

fn header<'a>(reply: &'a Reply, name: &str) -> Option<&'a str> {
    reply.headers.get(name).map(|value| value.to_str().unwrap())
}

fn text(reply: Reply) -> String {
    match reply.body {
        ReplyBody::Bytes(bytes) => String::from_utf8(bytes).unwrap(),
        _ => panic!("no document"),
    }
}

fn target() -> Target {
    Target { bucket: Some(BucketName::new("bkt").unwrap()), key: Some(ObjectKey::new("a&b").unwrap()) }
}

#[test]
fn a_complete_object_has_all_headers() {
    let options = object::ReplyOptions { checksum: true, ..object::ReplyOptions::default() };
    let reply = found(0..10, false, &options);
    assert_eq!(reply.status, StatusCode::OK);
    assert!(matches!(reply.body, ReplyBody::Length(10)));
    for (name, value) in [
        ("etag", ETAG),
        ("last-modified", "Fri, 24 May 2013 00:00:00 GMT"),
        ("content-type", "text/plain"),
        ("cache-control", "no-cache"),
        ("accept-ranges", "bytes"),
        ("x-amz-storage-class", "STANDARD_IA"),
        ("x-amz-tagging-count", "3"),
        ("x-amz-checksum-crc32", "AAAAAA=="),
        ("x-amz-checksum-type", "FULL_OBJECT"),
    ] {
        assert_eq!(header(&reply, name), Some(value), "{name}");
    }
    assert_eq!(reply.headers.get("x-amz-meta-colour").unwrap().as_bytes(), b"gr\xfcn");
    assert_eq!(header(&reply, "content-range"), None);
    assert_eq!(header(&reply, "x-amz-mp-parts-count"), None);
}

#[test]
fn a_range_has_no_checksum_of_the_complete_object() {
    let options =
        object::ReplyOptions { checksum: true, parts_count: true, ..object::ReplyOptions::default() };
    let reply = found(2..5, true, &options);
    assert_eq!(reply.status, StatusCode::PARTIAL_CONTENT);
    assert_eq!(header(&reply, "content-range"), Some("bytes 2-4/10"));
    assert_eq!(header(&reply, "x-amz-mp-parts-count"), Some("2"));
    assert_eq!(header(&reply, "x-amz-checksum-crc32"), None);
    assert!(matches!(reply.body, ReplyBody::Length(3)));
}

#[test]
fn overrides_take_precedence_and_checksums_are_optional() {
    let overrides = vec![("content-type", "text/html".to_owned())];
    let reply = found(0..10, false, &object::ReplyOptions { overrides, ..object::ReplyOptions::default() });
    assert_eq!(header(&reply, "content-type"), Some("text/html"));
    assert_eq!(header(&reply, "x-amz-checksum-crc32"), None);
    let untouched =
        object::head(&ob::head::Output::NotModified(Box::new(info())), &object::ReplyOptions::default());
    assert_eq!(untouched.status, StatusCode::NOT_MODIFIED);
    assert_eq!(header(&untouched, "etag"), Some(ETAG));
    assert_eq!(header(&untouched, "content-type"), None);
}

#[test]
fn an_invalid_header_value_is_omitted() {
    let mut reply = Reply::empty(StatusCode::OK);
    reply.set("etag", "a\r\nb: c");
    assert!(reply.headers.is_empty());
}

fn list_input(delimiter: Option<&str>) -> ob::list::Input {
    ob::list::Input {
        bucket: BucketName::new("bkt").unwrap(),
        prefix: "p/é ".to_owned(),
        delimiter: delimiter.map(str::to_owned),
        marker: "m+".to_owned(),
        max_keys: 2,
        parts: Default::default(),
    }
}

fn items() -> Vec<ListItem> {
    let head = ObjectHead {
        size: 3,
        etag: etag(),
        modified: Timestamp::default(),
        version: VersionId::NULL,
        is_delete_marker: false,
        storage_class: String::new(),
        checksum: Some((ChecksumAlgorithm::Crc32, ChecksumType::FullObject)),
        owner: "me".to_owned(),
    };
    vec![ListItem::CommonPrefix("p/a%/".to_owned()), ListItem::Object("p/\u{1}<".to_owned(), head)]
}

#[test]
fn a_listing_has_all_elements() {
    let output = ob::list::Output {
        items: items(),
        is_truncated: true,
        next_marker: Some("n+".to_owned()),
        owner: None,
        metadata: vec![],
    };
    let form = bucket::ListForm { encoding: bucket::Encoding::Url, owner: true };
    let text = text(bucket::objects(&output, &list_input(Some("/")), form));
    assert!(text.contains("<ListBucketResult xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">"), "{text}");
    for element in [
        "<Name>bkt</Name><Prefix>p/é </Prefix><Marker>m%2B</Marker><MaxKeys>2</MaxKeys><Delimiter>/</Delimiter>",
        "<EncodingType>url</EncodingType><IsTruncated>true</IsTruncated><NextMarker>n%2B</NextMarker>",
        "<Contents><Key>p/%01%3C</Key><LastModified>1970-01-01T00:00:00.000Z</LastModified>",
        "<ETag>&quot;00000000000000000000000000000000&quot;</ETag>",
        "<ChecksumAlgorithm>CRC32</ChecksumAlgorithm><ChecksumType>FULL_OBJECT</ChecksumType><Size>3</Size>",
        "<Owner><ID>me</ID><DisplayName>me</DisplayName></Owner><StorageClass>STANDARD</StorageClass></Contents>",
        "<CommonPrefixes><Prefix>p/a%25/</Prefix></CommonPrefixes></ListBucketResult>",
    ] {
        assert!(text.contains(element), "{element} in {text}");
    }
}

#[test]
fn a_plain_listing_has_no_encoding_and_no_next_marker() {
    let output = ob::list::Output {
        items: items(),
        is_truncated: true,
        next_marker: Some("n".to_owned()),
        owner: None,
        metadata: vec![],
    };
    let text = text(bucket::objects(&output, &list_input(None), bucket::ListForm::default()));
    assert!(text.contains("<Key>p/&#x1;&lt;</Key>") && text.contains("<Prefix>p/é </Prefix>"), "{text}");
    assert!(!text.contains("EncodingType") && !text.contains("NextMarker") && !text.contains("Delimiter"));
}

#[test]
fn with_enforced_ownership_all_objects_have_one_owner() {
    let owner = Some("host".to_owned());
    let output =
        ob::list::Output { items: items(), is_truncated: false, next_marker: None, owner, metadata: vec![] };
    let text = text(bucket::objects(&output, &list_input(None), bucket::ListForm::default()));
    assert!(text.contains("<Owner><ID>host</ID>") && !text.contains("<ID>me</ID>"), "{text}");
}

#[test]
fn an_acl_contains_accounts_and_groups() {
    let grants = CannedAcl::PublicRead.grants("me", "me");
    let text = text(access::acl(&crate::ops::bucket::acl::Output { owner: "me".to_owned(), grants }));
    for element in [
        "<Owner><ID>me</ID>",
        "xsi:type=\"Group\"><URI>http://acs.amazonaws.com/groups/global/AllUsers</URI></Grantee>\
         <Permission>READ</Permission>",
        "xsi:type=\"CanonicalUser\"><ID>me</ID><DisplayName>me</DisplayName></Grantee>\
         <Permission>FULL_CONTROL</Permission>",
    ] {
        assert!(text.contains(element), "{element} in {text}");
    }
    parse(text.as_bytes()).unwrap();
}

#[test]
fn list_objects_v2_has_a_key_count() {
    let output = ob::list_v2::Output {
        items: items(),
        is_truncated: true,
        next_token: Some("next".to_owned()),
        owner: None,
        metadata: vec![],
    };
    let input = ob::list_v2::Input { base: list_input(Some("/")), token: Some("now".to_owned()) };
    let text = text(bucket::objects_v2(&output, &input, bucket::ListForm::default()));
    for element in [
        "<StartAfter>m+</StartAfter><ContinuationToken>now</ContinuationToken>",
        "<NextContinuationToken>next</NextContinuationToken><KeyCount>2</KeyCount><MaxKeys>2</MaxKeys>",
    ] {
        assert!(text.contains(element), "{element} in {text}");
    }
    assert!(!text.contains("<Owner>"));
}

#[test]
fn unversioned_objects_have_the_null_version() {
    let Some(ListItem::Object(key, head)) = items().pop() else { panic!("the last one is an object") };
    let marker = ObjectHead { version: VersionId::new(1, 2), is_delete_marker: true, ..head.clone() };
    let items = vec![
        VersionItem::Version { key: "a".to_owned(), head: marker, is_latest: false },
        VersionItem::Version { key, head, is_latest: true },
    ];
    let output = ob::list_versions::Output { items, is_truncated: true, owner: None, metadata: vec![] };
    let input = ob::list_versions::Input { base: list_input(None), version_marker: None };
    let text = text(bucket::versions(&output, &input, bucket::Encoding::Url));
    assert!(text.contains("<VersionId>null</VersionId><IsLatest>true</IsLatest>"), "{text}");
    assert!(
        text.contains(
            "<NextKeyMarker>p/%01%3C</NextKeyMarker><NextVersionIdMarker>null</NextVersionIdMarker>"
        )
    );
    let marker = "<DeleteMarker><Key>a</Key><VersionId>00000000000000010000000000000002</VersionId><IsLatest>false\
                  </IsLatest><LastModified>1970-01-01T00:00:00.000Z</LastModified><Owner>";
    assert!(text.contains(marker), "{text}");
}

#[test]
fn the_location_of_us_east_1_is_empty() {
    let of = |region: &str| {
        let output = crate::ops::bucket::head::Output {
            region: region.to_owned(),
            owner: "me".to_owned(),
            created: Timestamp::default(),
        };
        text(bucket::location(&output))
    };
    assert_eq!(parse(of("us-east-1").as_bytes()).unwrap().text, "");
    assert_eq!(parse(of("eu-west-1").as_bytes()).unwrap().text, "eu-west-1");
}

#[test]
fn quiet_deletions_list_only_errors() {
    let line = |key: &str, result| ob::delete_many::DeleteResult {
        object: crate::s3::document::DeletedObject { key: key.to_owned(), version: None, etag: None },
        result,
    };
    let refused = crate::ops::Error::new(crate::s3::error_code::ErrorCode::KeyTooLongError);
    let gone = crate::store::DeleteOutcome { existed: true, version: None, is_delete_marker: false };
    let lines = [line("a<", Ok(gone)), line("b", Err(refused))];
    let loud = text(object::delete_many(&lines, false));
    assert!(
        loud.contains("<Deleted><Key>a&lt;</Key></Deleted><Error><Key>b</Key><Code>KeyTooLongError</Code>")
    );
    let quiet = text(object::delete_many(&lines, true));
    assert!(!quiet.contains("<Deleted>") && quiet.contains("<Error>"));
}

#[test]
fn replies_to_multipart_uploads_have_all_elements() {
    let upload_id = UploadId::from_bytes([7; 16]);
    let checksum = Some((ChecksumAlgorithm::Crc32, ChecksumType::Composite));
    let created = multipart::create(
        &mp::create::Output { upload_id, checksum, abortion: None, encryption: None },
        &target(),
    );
    assert_eq!(header(&created, "x-amz-checksum-type"), Some("COMPOSITE"));
    let created = text(created);
    assert!(created.contains("<Bucket>bkt</Bucket><Key>a&amp;b</Key><UploadId>07070707"), "{created}");
    let output = mp::complete::Output {
        etag: etag(),
        checksum: Some(crc32()),
        version: None,
        expiration: None,
        encryption: None,
    };
    let completed = text(multipart::complete(&output, &target(), "http://h/bkt/a%26b"));
    for element in [
        "<Location>http://h/bkt/a%26b</Location><Bucket>bkt</Bucket><Key>a&amp;b</Key><ETag>&quot;",
        "<ChecksumCRC32>AAAAAA==</ChecksumCRC32><ChecksumType>FULL_OBJECT</ChecksumType>",
    ] {
        assert!(completed.contains(element), "{element} in {completed}");
    }
}
