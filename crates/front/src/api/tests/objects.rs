use super::Server;
use crate::auth::sign::SignedPayload;
use crate::s3::checksum::ChecksumAlgorithm;
use crate::s3::checksum::Hasher;

/// Returns a body that is too large to be stored in the metadata.
fn large() -> Vec<u8> {
    (0..300_000_u32).map(|i| (i * 7 + i / 251) as u8).collect()
}

#[actix_rt::test]
async fn an_object_is_returned_as_it_was_stored() {
    let server = Server::with_bucket().await;
    for body in [b"".to_vec(), b"small".to_vec(), large()] {
        let headers =
            [("content-type", "text/x"), ("x-amz-meta-colour", "blue"), ("content-encoding", "gzip")];
        let put = server.send("PUT", "/bkt/a%2Fb", &headers, &body).await;
        assert_eq!(put.status, 200, "{}", put.text());
        assert!(put.header("x-amz-checksum-crc64nvme").is_some() && !put.closes);
        let get = server.send("GET", "/bkt/a/b", &[("x-amz-checksum-mode", "ENABLED")], b"").await;
        assert_eq!((get.status, &get.body), (200, &body));
        assert_eq!(get.header("etag"), put.header("etag"));
        assert_eq!(get.header("x-amz-checksum-crc64nvme"), put.header("x-amz-checksum-crc64nvme"));
        for (name, value) in headers {
            assert_eq!(get.header(name), Some(value));
        }
        let head = server.send("HEAD", "/bkt/a/b", &[], b"").await;
        assert_eq!((head.status, head.body.len()), (200, 0));
        assert_eq!(head.header("etag"), put.header("etag"));
    }
}

#[actix_rt::test]
async fn ranges_and_conditions_select_the_reply() {
    let server = Server::with_bucket().await;
    let body = large();
    let put = server.send("PUT", "/bkt/k", &[], &body).await;
    let etag = put.header("etag").unwrap();
    let range = server.send("GET", "/bkt/k", &[("range", "bytes=100000-199999")], b"").await;
    assert_eq!((range.status, range.body.as_slice()), (206, &body[100_000..200_000]));
    assert_eq!(range.header("content-range"), Some("bytes 100000-199999/300000"));
    let suffix = server.send("GET", "/bkt/k", &[("range", "bytes=-5")], b"").await;
    assert_eq!(suffix.body, body[299_995..]);
    let beyond = server.send("GET", "/bkt/k", &[("range", "bytes=300000-")], b"").await;
    assert_eq!(beyond.error(), (416, "InvalidRange".to_owned()));
    assert_eq!(beyond.header("content-range"), Some("bytes */300000"));
    let part = server.send("GET", "/bkt/k?partNumber=1", &[], b"").await;
    assert_eq!((part.status, part.body.len()), (206, 300_000));
    let part = server.send("GET", "/bkt/k?partNumber=2", &[], b"").await;
    assert_eq!(part.error(), (416, "InvalidPartNumber".to_owned()));
    let known = server.send("GET", "/bkt/k", &[("if-none-match", etag)], b"").await;
    assert_eq!((known.status, known.body.len(), known.header("etag")), (304, 0, Some(etag)));
    let other = server.send("GET", "/bkt/k", &[("if-match", "\"x\"")], b"").await;
    assert_eq!(other.error(), (412, "PreconditionFailed".to_owned()));
}

#[actix_rt::test]
async fn the_end_of_an_empty_object_is_the_whole_object() {
    let server = Server::with_bucket().await;
    server.send("PUT", "/bkt/empty", &[], b"").await;
    for method in ["GET", "HEAD"] {
        let end = server.send(method, "/bkt/empty", &[("range", "bytes=-8")], b"").await;
        assert_eq!((end.status, end.body.len(), end.header("content-range")), (200, 0, None), "{method}");
    }
}

#[actix_rt::test]
async fn conditional_writes_are_checked() {
    let server = Server::with_bucket().await;
    let only_new = [("if-none-match", "*")];
    assert_eq!(server.send("PUT", "/bkt/k", &only_new, b"1").await.status, 200);
    let again = server.send("PUT", "/bkt/k", &only_new, b"2").await;
    assert_eq!(again.error(), (412, "PreconditionFailed".to_owned()));
    let missing = server.send("PUT", "/bkt/other", &[("if-match", "\"x\"")], b"2").await;
    assert_eq!(missing.error(), (404, "NoSuchKey".to_owned()));
    let kept = server.send("DELETE", "/bkt/k", &[("if-match", "\"x\"")], b"").await;
    assert_eq!(kept.error(), (412, "PreconditionFailed".to_owned()));
    assert_eq!(server.send("GET", "/bkt/k", &[], b"").await.body, b"1");
}

#[actix_rt::test]
async fn aws_chunked_bodies_are_stored_decoded() {
    let server = Server::with_bucket().await;
    let wire = b"5\r\nhello\r\n0\r\nx-amz-checksum-crc32:NhCmhg==\r\n\r\n";
    let headers = [
        ("content-encoding", "aws-chunked,gzip"),
        ("x-amz-decoded-content-length", "5"),
        ("x-amz-trailer", "x-amz-checksum-crc32"),
        ("x-amz-sdk-checksum-algorithm", "CRC32"),
    ];
    let put = server.send_as(SignedPayload::UnsignedChunks, "PUT", "/bkt/k", &headers, wire).await;
    assert_eq!(put.status, 200, "{}", put.text());
    assert_eq!(put.header("x-amz-checksum-crc32"), Some("NhCmhg=="));
    let get = server.send("GET", "/bkt/k", &[], b"").await;
    assert_eq!((get.body.as_slice(), get.header("content-encoding")), (&b"hello"[..], Some("gzip")));
    let wrong = b"5\r\nhallo\r\n0\r\nx-amz-checksum-crc32:NhCmhg==\r\n\r\n";
    let refused = server.send_as(SignedPayload::UnsignedChunks, "PUT", "/bkt/k", &headers, wrong).await;
    assert_eq!(refused.error(), (400, "BadDigest".to_owned()));
    assert_eq!(server.send("GET", "/bkt/k", &[], b"").await.body, b"hello");
}

#[actix_rt::test]
async fn a_copy_keeps_or_replaces_metadata() {
    let server = Server::with_bucket().await;
    let body = large();
    server.send("PUT", "/bkt/a%20b", &[("x-amz-meta-n", "old")], &body).await;
    let source = ("x-amz-copy-source", "/bkt/a%20b");
    let copied = server.send("PUT", "/bkt/copy", &[source], b"").await;
    assert_eq!(copied.status, 200, "{}", copied.text());
    assert!(copied.element("ETag").starts_with('"'));
    let get = server.send("GET", "/bkt/copy", &[], b"").await;
    assert_eq!((get.body, get.headers.iter().any(|(n, v)| n == "x-amz-meta-n" && v == "old")), (body, true));
    let onto_itself = server.send("PUT", "/bkt/copy", &[("x-amz-copy-source", "bkt/copy")], b"").await;
    assert_eq!(onto_itself.error(), (400, "InvalidRequest".to_owned()));
    let headers =
        [("x-amz-copy-source", "bkt/copy"), ("x-amz-metadata-directive", "REPLACE"), ("x-amz-meta-n", "new")];
    assert_eq!(server.send("PUT", "/bkt/copy", &headers, b"").await.status, 200);
    assert_eq!(server.send("HEAD", "/bkt/copy", &[], b"").await.header("x-amz-meta-n"), Some("new"));
}

fn crc32(document: &[u8]) -> String {
    let mut hasher = Hasher::new(ChecksumAlgorithm::Crc32);
    hasher.update(document);
    hasher.finish().to_base64()
}

#[actix_rt::test]
async fn many_objects_are_deleted_at_once() {
    let server = Server::with_bucket().await;
    server.send("PUT", "/bkt/a", &[], b"x").await;
    let delete = b"<Delete><Object><Key>a</Key></Object><Object><Key>never</Key></Object></Delete>";
    let checksum = crc32(delete);
    let headers = [("x-amz-checksum-crc32", checksum.as_str()), ("x-amz-sdk-checksum-algorithm", "CRC32")];
    let deleted = server.send("POST", "/bkt?delete", &headers, delete).await;
    assert_eq!(deleted.xml().all("Deleted").count(), 2, "{}", deleted.text());
    assert_eq!(server.send("GET", "/bkt/a", &[], b"").await.error(), (404, "NoSuchKey".to_owned()));
}

#[actix_rt::test]
async fn attributes_and_probes_of_objects() {
    let server = Server::with_bucket().await;
    server.send("PUT", "/bkt/k", &[], b"hello").await;
    let headers = [("x-amz-object-attributes", "ETag,ObjectSize,StorageClass,Checksum")];
    let response = server.send("GET", "/bkt/k?attributes", &headers, b"").await;
    assert_eq!(response.element("ETag"), "5d41402abc4b2a76b9719d911017c592");
    assert_eq!(
        (response.element("ObjectSize"), response.element("StorageClass")),
        ("5".into(), "STANDARD".into())
    );
    assert!(response.header("last-modified").is_some());
    let retention = server.send("GET", "/bkt/k?retention", &[], b"").await;
    assert_eq!(retention.error(), (400, "InvalidRequest".to_owned()));
    let missing = server.send("GET", "/bkt/none?retention", &[], b"").await;
    assert_eq!(missing.error(), (404, "NoSuchKey".to_owned()));
    assert_eq!(server.send("PUT", "/bkt/k?retention", &[], b"<x/>").await.status, 400);
}

/// A client that sets an event hold wants more protection, so the request must not remove the retention.
#[actix_rt::test]
async fn event_holds_are_refused_and_change_nothing() {
    let server = Server::new();
    let lock = [("x-amz-bucket-object-lock-enabled", "true")];
    assert_eq!(server.send("PUT", "/bkt", &lock, b"").await.status, 200);
    let retention = [
        ("x-amz-object-lock-mode", "GOVERNANCE"),
        ("x-amz-object-lock-retain-until-date", "2099-01-01T00:00:00Z"),
    ];
    let put = server.send("PUT", "/bkt/k", &retention, b"x").await;
    assert_eq!(put.status, 200, "{}", put.text());
    let hold = b"<Retention><EventHold>ON</EventHold></Retention>";
    let bypass = [("x-amz-bypass-governance-retention", "true")];
    let refused = server.send("PUT", "/bkt/k?retention", &bypass, hold).await;
    assert_eq!(refused.error(), (501, "NotImplemented".to_owned()));
    assert!(refused.element("Message").contains("EventHold"));
    assert_eq!(server.send("GET", "/bkt/k?retention", &[], b"").await.element("Mode"), "GOVERNANCE");
    for header in
        [("x-amz-object-lock-event-hold", "ON"), ("x-amz-object-lock-event-hold-duration-days", "1")]
    {
        for (method, uri) in [("PUT", "/bkt/held"), ("POST", "/bkt/held?uploads")] {
            let refused = server.send(method, uri, &[header], b"").await;
            assert_eq!(refused.error(), (501, "NotImplemented".to_owned()), "{method} {header:?}");
        }
    }
}

#[actix_rt::test]
async fn presigned_urls_read_and_write() {
    let server = Server::with_bucket().await;
    assert_eq!(server.presigned("PUT", "/bkt/k", &[], b"hello").await.status, 200);
    let uri = "/bkt/k?response-content-type=text%2Fhtml";
    let get = server.presigned("GET", uri, &[], b"").await;
    assert_eq!((get.status, get.header("content-type")), (200, Some("text/html")));
    assert_eq!(get.body, b"hello");
}

/// SDKs move headers into the query of a presigned URL. They have the same effect there.
#[actix_rt::test]
async fn headers_in_a_presigned_query_have_an_effect() {
    let server = Server::with_bucket().await;
    let right = server.presigned("PUT", "/bkt/k?x-amz-checksum-crc32=NhCmhg%3D%3D", &[], b"hello").await;
    assert_eq!((right.status, right.header("x-amz-checksum-crc32")), (200, Some("NhCmhg==")));
    let of_another = "/bkt/k?x-amz-checksum-crc32=AAAAAQ%3D%3D&x-amz-sdk-checksum-algorithm=CRC32";
    let wrong = server.presigned("PUT", of_another, &[], b"hello").await;
    assert_eq!(wrong.error(), (400, "BadDigest".to_owned()));
    for (parameter, refusal) in [
        ("x-amz-acl=public-read", (400, "AccessControlListNotSupported")),
        ("x-amz-tagging=a%2523", (400, "InvalidTag")),
        ("x-amz-server-side-encryption=AES192", (400, "InvalidArgument")),
    ] {
        let refused = server.presigned("PUT", &format!("/bkt/k?{parameter}"), &[], b"other").await;
        assert_eq!(refused.error(), (refusal.0, refusal.1.to_owned()), "{parameter}");
    }
    assert_eq!(server.send("GET", "/bkt/k", &[], b"").await.body, b"hello");
}

#[actix_rt::test]
async fn objects_can_be_renamed_and_appended_to() {
    let server = Server::with_bucket().await;
    server.send("PUT", "/bkt/a%20b", &[("x-amz-meta-colour", "blue")], b"12345").await;
    let renamed = server.send("PUT", "/bkt/new?renameObject", &[("x-amz-rename-source", "a%20b")], b"").await;
    assert_eq!(renamed.status, 200, "{}", renamed.text());
    assert_eq!(server.send("GET", "/bkt/a%20b", &[], b"").await.error(), (404, "NoSuchKey".to_owned()));
    let longer = server.send("PUT", "/bkt/new", &[("x-amz-write-offset-bytes", "5")], b"678").await;
    assert_eq!((longer.status, longer.header("x-amz-object-size")), (200, Some("8")));
    let got = server.send("GET", "/bkt/new", &[], b"").await;
    assert_eq!((got.body.as_slice(), got.header("x-amz-meta-colour")), (&b"12345678"[..], Some("blue")));
    let late = server.send("PUT", "/bkt/new", &[("x-amz-write-offset-bytes", "5")], b"678").await;
    assert_eq!(late.error(), (400, "InvalidWriteOffset".to_owned()));
    server.send("PUT", "/bkt/other", &[], b"x").await;
    let taken = [("x-amz-rename-source", "other"), ("if-none-match", "*")];
    let refused = server.send("PUT", "/bkt/new?renameObject", &taken, b"").await;
    assert_eq!(refused.error(), (412, "PreconditionFailed".to_owned()));
}

#[actix_rt::test]
async fn keys_that_xml_cannot_carry_are_deleted_and_named_in_a_readable_reply() {
    let server = Server::with_bucket().await;
    // The key in the path, in the document as boto3 writes it, and in the reply.
    let keys = [
        ("%04bad/a%25", "&#x4;bad/a%", "<Key>%04bad/a%25</Key>"),
        ("%1Bx", "\u{1b}x", "<Key>%1Bx</Key>"),
        ("%EF%BF%BE", "\u{fffe}", "<Key>%EF%BF%BE</Key>"),
        ("Icon%0D", "Icon&#xD;", "<Key>Icon&#13;</Key>"),
        ("a%0Ab", "a&#xA;b", "<Key>a\nb</Key>"),
        // This key stays, although it looks like another one in the reply.
        ("%2504bad/a%2525", "", ""),
    ];
    let mut objects = String::new();
    for (path, in_document, _) in keys {
        assert_eq!(server.send("PUT", &format!("/bkt/{path}"), &[], b"x").await.status, 200);
        if !in_document.is_empty() {
            objects += &format!("<Object><Key>{in_document}</Key></Object>");
        }
    }
    let document = format!("<Delete>{objects}</Delete>");
    let checksum = crc32(document.as_bytes());
    let headers = [("x-amz-checksum-crc32", checksum.as_str())];
    let reply = server.send("POST", "/bkt?delete", &headers, document.as_bytes()).await;
    assert_eq!(reply.status, 200, "{}", reply.text());
    for (_, _, named) in keys {
        assert!(reply.text().contains(named), "{named}: {}", reply.text());
    }
    let left = server.send("GET", "/bkt?list-type=2", &[], b"").await.xml();
    let left: Vec<_> = left.all("Contents").map(|object| object.text_of("Key").unwrap()).collect();
    assert_eq!(left, ["%04bad/a%25"]);

    let missing = server.send("GET", "/bkt/%04", &[], b"").await;
    assert_eq!((missing.error().0, missing.element("Key")), (404, "%04".to_owned()));
    let upload = server.send("POST", "/bkt/%04?uploads", &[], b"").await;
    assert_eq!(upload.element("Key"), "%04");
    let listing = server.send("GET", "/bkt?prefix=%04&encoding-type=url", &[], b"").await;
    assert_eq!(listing.element("Prefix"), "%04");
}

#[actix_rt::test]
async fn a_list_of_deletions_needs_a_digest_unless_the_signature_covers_it() {
    let server = Server::with_bucket().await;
    let document = b"<Delete><Object><Key>k</Key></Object></Delete>";
    server.send("PUT", "/bkt/k", &[], b"x").await;
    let uncovered = server.send_as(SignedPayload::Unsigned, "POST", "/bkt?delete", &[], document).await;
    assert_eq!(uncovered.error(), (400, "InvalidRequest".to_owned()));
    assert_eq!(server.send("HEAD", "/bkt/k", &[], b"").await.status, 200);
    let covered = server.send("POST", "/bkt?delete", &[], document).await;
    assert_eq!(covered.status, 200, "{}", covered.text());
    assert_eq!(server.send("HEAD", "/bkt/k", &[], b"").await.status, 404);
}
