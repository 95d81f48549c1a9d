#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use crate::s3::xml::read::parse;

#[test]
fn a_page_is_read() {
    let list = "<ListVersionsResult><DeleteMarker><Key>a+b%2F%C3%A9</Key><VersionId>1</VersionId><IsLatest>true\
                </IsLatest></DeleteMarker><Version><Key>c</Key><VersionId>2</VersionId><IsLatest>false</IsLatest>\
                <LastModified>1970-01-01T00:00:01.500Z</LastModified><Size>3</Size><ETag>&quot;e&quot;</ETag>\
                <UserTags>b=%26&amp;a=1</UserTags></Version><Name>x</Name><IsTruncated>true</IsTruncated>\
                <EncodingType>url</EncodingType><NextKeyMarker>c%2B</NextKeyMarker><NextVersionIdMarker>2</NextVersionIdMarker></ListVersionsResult>";
    let (versions, next) = read(&parse(list.as_bytes()).unwrap());
    let marker = ListedVersion {
        key: "a b/é".to_owned(),
        id: "1".to_owned(),
        is_latest: true,
        is_delete_marker: true,
        ..ListedVersion::default()
    };
    let tag = |name: &str, value: &str| (name.to_owned(), value.to_owned());
    let version = ListedVersion {
        key: "c".to_owned(),
        id: "2".to_owned(),
        modified: Timestamp::from_millis(1500),
        size: 3,
        etag: "e".to_owned(),
        tags: vec![tag("a", "1"), tag("b", "&")],
        ..ListedVersion::default()
    };
    assert_eq!(versions, [marker, version]);
    assert_eq!(next, Some(tag("c+", "2")));
}

/// Without `EncodingType`, names are as they are. The delete marker is the latest version of its key, although it is the last element.
#[test]
fn servers_can_have_another_form() {
    let list = "<R><Version><Key>a+%2B</Key><IsLatest>false</IsLatest></Version><Version><Key>b</Key></Version>\
                <DeleteMarker><Key>a+%2B</Key><IsLatest>true</IsLatest></DeleteMarker></R>";
    let (versions, next) = read(&parse(list.as_bytes()).unwrap());
    let found: Vec<_> =
        versions.iter().map(|version| (version.key.as_str(), version.is_delete_marker)).collect();
    assert_eq!((found, next), (vec![("a+%2B", true), ("a+%2B", false), ("b", false)], None));
}
