use futures_util::future::join_all;

use super::Response;
use super::Server;

pub(super) async fn create(server: &Server, headers: &[(&str, &str)]) -> String {
    let created = server.send("POST", "/bkt/k?uploads", headers, b"").await;
    assert_eq!(created.status, 200, "{}", created.text());
    created.element("UploadId")
}

pub(super) async fn complete(server: &Server, id: &str, parts: &[(u32, &str)]) -> Response {
    let part = |(number, etag): &(u32, &str)| {
        format!("<Part><PartNumber>{number}</PartNumber><ETag>{}</ETag></Part>", etag.replace('"', "&quot;"))
    };
    let parts: String = parts.iter().map(part).collect();
    let document = format!("<CompleteMultipartUpload>{parts}</CompleteMultipartUpload>");
    server.send("POST", &format!("/bkt/k?uploadId={id}"), &[], document.as_bytes()).await
}

#[actix_rt::test]
async fn parts_become_an_object() {
    let server = Server::with_bucket().await;
    let id = create(&server, &[("x-amz-meta-n", "v"), ("x-amz-checksum-algorithm", "CRC32")]).await;
    let first = vec![7; 5 << 20];
    let one = server.send("PUT", &format!("/bkt/k?partNumber=1&uploadId={id}"), &[], &first).await;
    assert_eq!(one.status, 200, "{}", one.text());
    assert!(one.header("x-amz-checksum-crc32").is_some());
    server.send("PUT", "/bkt/src", &[], b"0123456789").await;
    let headers = [("x-amz-copy-source", "/bkt/src"), ("x-amz-copy-source-range", "bytes=2-4")];
    let two = server.send("PUT", &format!("/bkt/k?partNumber=2&uploadId={id}"), &headers, b"").await;
    assert_eq!(two.status, 200, "{}", two.text());
    let listed = server.send("GET", &format!("/bkt/k?uploadId={id}"), &[], b"").await.xml();
    let sizes: Vec<&str> = listed.all("Part").map(|part| part.text_of("Size").unwrap()).collect();
    assert_eq!(sizes, ["5242880", "3"]);
    let uploads = server.send("GET", "/bkt?uploads", &[], b"").await.xml();
    assert_eq!(uploads.child("Upload").unwrap().text_of("UploadId"), Some(id.as_str()));

    let etags = (one.header("etag").unwrap(), two.element("ETag"));
    let done = complete(&server, &id, &[(1, etags.0), (2, &etags.1)]).await;
    assert_eq!(done.status, 200, "{}", done.text());
    assert!(done.element("ETag").ends_with("-2\"") && done.element("Location").ends_with("/bkt/k"));
    assert!(done.element("ChecksumCRC32").ends_with("-2"));
    let again = complete(&server, &id, &[(1, etags.0), (2, &etags.1)]).await;
    assert_eq!(again.element("ETag"), done.element("ETag"), "completing again answers the same");
    let part = server.send("GET", "/bkt/k?partNumber=2", &[], b"").await;
    assert_eq!((part.status, part.body.as_slice()), (206, &b"234"[..]));
    assert_eq!(part.header("x-amz-mp-parts-count"), Some("2"));
    assert_eq!(part.header("x-amz-meta-n"), Some("v"));
    let headers = [("x-amz-object-attributes", "ObjectParts"), ("x-amz-max-parts", "1")];
    let attributes = server.send("GET", "/bkt/k?attributes", &headers, b"").await.xml();
    let parts = attributes.child("ObjectParts").unwrap();
    assert_eq!(parts.text_of("PartsCount"), Some("2"));
    assert_eq!((parts.all("Part").count(), parts.text_of("IsTruncated")), (1, Some("true")));
}

#[actix_rt::test]
async fn replies_name_the_lifecycle_rule_that_deletes_their_object() {
    let server = Server::with_bucket().await;
    let rules = b"<LifecycleConfiguration>\
        <Rule><ID>clean up</ID><Status>Enabled</Status><Filter><Prefix>k</Prefix></Filter>\
        <AbortIncompleteMultipartUpload><DaysAfterInitiation>2</DaysAfterInitiation></AbortIncompleteMultipartUpload></Rule>\
        <Rule><ID>old</ID><Status>Enabled</Status><Filter><Tag><Key>a</Key><Value>1</Value></Tag></Filter>\
        <Expiration><Days>3</Days></Expiration></Rule></LifecycleConfiguration>";
    let put = server.send("PUT", "/bkt?lifecycle", &[], rules).await;
    assert_eq!(put.status, 200, "{}", put.text());
    let is_old = |response: &Response| {
        response.header("x-amz-expiration").is_some_and(|text| text.ends_with("GMT\", rule-id=\"old\""))
    };
    let tagged = [("x-amz-tagging", "a=1")];
    let created = server.send("POST", "/bkt/k?uploads", &tagged, b"").await;
    let uri = format!("/bkt/k?uploadId={}", created.element("UploadId"));
    let listed = server.send("GET", &uri, &[], b"").await;
    for response in [&created, &listed] {
        assert_eq!(response.header("x-amz-abort-rule-id"), Some("clean up"));
        assert!(response.header("x-amz-abort-date").unwrap().ends_with(" 00:00:00 GMT"));
    }
    let other = server.send("POST", "/bkt/other?uploads", &[], b"").await;
    assert_eq!(other.header("x-amz-abort-date"), None);
    let part = server.send("PUT", &format!("{uri}&partNumber=1"), &[], b"x").await;
    for _ in 0..2 {
        let id = created.element("UploadId");
        let done = complete(&server, &id, &[(1, part.header("etag").unwrap())]).await;
        assert!(is_old(&done), "{:?}", done.headers);
    }
    let source = ("x-amz-copy-source", "/bkt/k");
    assert!(is_old(&server.send("PUT", "/bkt/copy", &[source], b"").await));
    let untagged = [source, ("x-amz-tagging-directive", "REPLACE")];
    assert!(!is_old(&server.send("PUT", "/bkt/copy", &untagged, b"").await));
    assert!(is_old(&server.send("PUT", "/bkt/new", &tagged, b"x").await));
    let offset = [("x-amz-write-offset-bytes", "1")];
    assert!(is_old(&server.send("PUT", "/bkt/new", &offset, b"y").await));
    for method in ["GET", "HEAD"] {
        assert!(is_old(&server.send(method, "/bkt/k", &[], b"").await), "{method}");
    }
}

#[actix_rt::test]
async fn the_copy_of_a_small_multipart_object_has_no_parts() {
    let server = Server::with_bucket().await;
    let id = create(&server, &[("x-amz-checksum-algorithm", "SHA256")]).await;
    let part = server.send("PUT", &format!("/bkt/k?partNumber=1&uploadId={id}"), &[], b"hello").await;
    let done = complete(&server, &id, &[(1, part.header("etag").unwrap())]).await;
    assert!(done.element("ETag").ends_with("-1\""));
    // A copy onto itself shares the data, so that it cannot bring back an object that was replaced meanwhile.
    let changed = [("x-amz-copy-source", "/bkt/k"), ("x-amz-metadata-directive", "REPLACE")];
    let itself = server.send("PUT", "/bkt/k", &changed, b"").await;
    assert!(itself.element("ETag").ends_with("-1\""), "{}", itself.text());
    let copy = server.send("PUT", "/bkt/copy", &[("x-amz-copy-source", "/bkt/k")], b"").await;
    assert_eq!(copy.element("ETag"), "\"5d41402abc4b2a76b9719d911017c592\"");
    assert_eq!(copy.element("ChecksumType"), "FULL_OBJECT");
    assert_eq!(copy.element("ChecksumSHA256"), "LPJNul+wow4m6DsqxbninhsWHlwfp0JecwQzYpOLmCQ=");
    let get = server.send("GET", "/bkt/copy?partNumber=1", &[], b"").await;
    assert_eq!((get.body.as_slice(), get.header("x-amz-mp-parts-count")), (&b"hello"[..], None));
}

#[actix_rt::test]
async fn uploads_are_completed_or_aborted_once() {
    let server = Server::with_bucket().await;
    let id = create(&server, &[]).await;
    let wrong = complete(&server, &id, &[(1, "\"x\"")]).await;
    assert_eq!(wrong.error(), (400, "InvalidPart".to_owned()));
    let uri = format!("/bkt/k?uploadId={id}");
    assert_eq!(server.send("POST", &uri, &[], b"").await.error(), (400, "InvalidRequest".to_owned()));
    assert_eq!(server.send("DELETE", &uri, &[], b"").await.status, 204);
    let late = server.send("PUT", &format!("/bkt/k?partNumber=1&uploadId={id}"), &[], b"x").await;
    assert_eq!(late.error(), (404, "NoSuchUpload".to_owned()));
    let unknown = server.send("GET", "/bkt/k?uploadId=nonsense", &[], b"").await;
    assert_eq!(unknown.error(), (404, "NoSuchUpload".to_owned()));
}

/// A client that gets no answer in time repeats the request while the first one still runs.
#[actix_rt::test]
async fn simultaneous_completions_get_the_same_reply() {
    let server = Server::with_bucket().await;
    let encryption = "x-amz-server-side-encryption";
    for round in 0..60 {
        let id = create(&server, &[(encryption, "AES256")]).await;
        let uri = format!("/bkt/k?partNumber=1&uploadId={id}");
        let part = server.send("PUT", &uri, &[], format!("end {round}").as_bytes()).await;
        let etag = part.header("etag").unwrap();
        let parts = [(1, etag)];
        let replies = join_all((0..8).map(|_| complete(&server, &id, &parts))).await;
        for reply in &replies {
            assert_eq!((reply.status, &reply.body), (200, &replies[0].body), "{}", reply.text());
            assert_eq!(reply.header(encryption), Some("AES256"));
        }
    }
}

#[actix_rt::test]
async fn the_uploads_of_a_key_are_listed_oldest_first() {
    let server = Server::with_bucket().await;
    let mut ids = Vec::new();
    for _ in 0..8 {
        ids.push(server.send("POST", "/bkt/k?uploads", &[], b"").await.element("UploadId"));
        crate::sys::timer::sleep(std::time::Duration::from_millis(2)).await;
    }
    let listing = server.send("GET", "/bkt?uploads", &[], b"").await;
    assert!(ids.iter().map(|id| listing.text().find(&format!("<UploadId>{id}")).unwrap()).is_sorted());
}
