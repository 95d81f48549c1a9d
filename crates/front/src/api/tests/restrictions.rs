//! Conditions and other headers that restrict a change are used or refused, wherever the client puts them.

use super::*;

#[actix_rt::test]
async fn a_restriction_in_the_query_protects_the_object() {
    let server = Server::with_bucket().await;
    server.send("PUT", "/bkt/k", &[], b"first").await;
    for (method, query, status) in [
        ("PUT", "If-None-Match=%2A", 412),
        ("PUT", "if-match=00", 412),
        ("DELETE", "If-Match=00", 412),
        ("PUT", "Content-MD5=AAAAAAAAAAAAAAAAAAAAAA%3D%3D", 400),
        ("PUT", "If-Unmodified-Since=x", 501),
    ] {
        let (uri, body) = (format!("/bkt/k?{query}"), if method == "PUT" { &b"second"[..] } else { b"" });
        assert_eq!(server.presigned(method, &uri, &[], body).await.status, status, "{query}");
        assert_eq!(server.send(method, &uri, &[], body).await.status, status, "{query}");
    }
    let widened = server.presigned("PUT", "/bkt/k?If-Match=00", &[("if-match", "*")], b"second").await;
    assert_eq!(widened.error(), (400, "InvalidArgument".to_owned()));
    assert_eq!(server.presigned("GET", "/bkt/k?Range=bytes%3D0-3", &[], b"").await.text(), "firs");
}

#[actix_rt::test]
async fn a_header_that_the_operation_would_drop_is_refused() {
    let server = Server::with_bucket().await;
    server.send("PUT", "/bkt/k", &[("x-amz-tagging", "a=b")], b"first").await;
    for (method, uri, headers, status) in [
        ("DELETE", "/bkt/k?tagging", &[("if-match", "00")][..], 501),
        ("DELETE", "/bkt?cors", &[("if-unmodified-since", "Thu, 01 Jan 1970 00:00:00 GMT")], 501),
        ("PUT", "/bkt/k", &[("x-amz-rename-source", "other")], 400),
        ("PUT", "/bkt/k", &[("content-range", "bytes 5-9/10")], 400),
        ("PUT", "/bkt/k", &[("content-range", "bytes 0-4/10")], 400),
        (
            "PUT",
            "/bkt/k",
            &[("x-amz-copy-source", "bkt/other"), ("x-amz-copy-source-range", "bytes=0-1")],
            400,
        ),
        ("PUT", "/bkt/k", &[("x-amz-copy-source", "bkt/other"), ("x-amz-write-offset-bytes", "5")], 400),
        ("POST", "/bkt/k?uploads", &[("x-amz-write-offset-bytes", "5")], 400),
        ("DELETE", "/bkt/k?partNumber=1", &[], 400),
        ("DELETE", "/bkt/k", &[("x-amz-version-id", "1")], 400),
        ("DELETE", "/bkt/k?versionid=1", &[], 400),
        ("DELETE", "/bkt/k?versionId=null", &[("x-amz-version-id", "1")], 400),
        ("DELETE", "/bkt/k?tagging", &[("x-amz-version-id", "1")], 400),
        ("DELETE", "/bkt/k?tagging&version-id=1", &[], 400),
        ("DELETE", "/bkt/k?UploadId=1", &[], 400),
        ("DELETE", "/bkt/k?amp%3BversionId=1", &[], 400),
        ("PUT", "/bkt/k?legalHold=ON", &[], 400),
        ("PUT", "/bkt/k?legalHold=ON", &[("x-amz-copy-source", "bkt/other")], 400),
        ("PUT", "/bkt/k", &[("x-amz-copy-source", "bkt/other"), ("x-amz-copy-source-version-id", "1")], 400),
        ("DELETE", "/bkt?Policy=1", &[], 400),
        ("PUT", "/bkt/k?upload_id=1&part_number=1", &[("x-amz-copy-source", "bkt/other")], 400),
        ("PUT", "/bkt/k?UploadId=1&PartNumber=1", &[], 404),
        ("PUT", "/bkt/k?upload_id=1&part_number=1", &[], 400),
        ("PUT", "/bkt/k?Encryption=1", &[], 400),
        ("PUT", "/bkt/other?upload_id=1", &[], 200),
        ("PUT", "/bkt/k?versionid=1", &[("x-amz-copy-source", "bkt/other")], 400),
        ("DELETE", "/bkt/other", &[("x-amz-version-id", "")], 204),
        ("DELETE", "/bkt/other", &[("x-amz-version-id", "null")], 204),
    ] {
        assert_eq!(server.send(method, uri, headers, b"").await.status, status, "{uri} {headers:?}");
    }
    let kept = server.send("GET", "/bkt/k", &[], b"").await;
    assert_eq!((kept.text(), kept.header("x-amz-tagging-count")), ("first", Some("1")));
}

#[actix_rt::test]
async fn a_policy_that_requires_if_none_match_is_not_met_by_an_etag() {
    let server = Server::with_bucket().await;
    server.send("DELETE", "/bkt?publicAccessBlock", &[], b"").await;
    let policy =
        br#"{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:PutObject",
        "Resource":"arn:aws:s3:::bkt/*","Condition":{"Null":{"s3:if-none-match":"false"}}}]}"#;
    assert_eq!(server.send("PUT", "/bkt?policy", &[], policy).await.status, 204);
    for (tags, status) in [("*", 200), ("*", 412), ("other", 403)] {
        assert_eq!(
            server.raw("PUT", "/bkt/k", &[("if-none-match", tags)], b"x").await.status,
            status,
            "{tags}"
        );
    }
    let padded = server.presigned("PUT", "/bkt/k?if-none-match=%2A%C2%A0", &[], b"x").await;
    assert_eq!(padded.status, 412, "a star with a no-break space");
}

#[actix_rt::test]
async fn a_policy_that_requires_a_digest_is_not_met_by_one_that_is_not_verified() {
    let server = Server::with_bucket().await;
    server.send("DELETE", "/bkt?publicAccessBlock", &[], b"").await;
    let digest = "2d711642b726b04401627ca9fbac32f5c8530fb1903cc4db02258717921a4881";
    let policy = format!(
        r#"{{"Version":"2012-10-17","Statement":[{{"Effect":"Allow","Principal":"*","Action":"s3:PutObject",
        "Resource":"arn:aws:s3:::bkt/*","Condition":{{"StringEquals":{{"s3:x-amz-content-sha256":"{digest}"}}}}}}]}}"#
    );
    assert_eq!(server.send("PUT", "/bkt?policy", &[], policy.as_bytes()).await.status, 204);
    let header = [("x-amz-content-sha256", digest)];
    assert_eq!(server.raw("PUT", "/bkt/k", &header, b"x").await.status, 200);
    assert_eq!(server.raw("PUT", "/bkt/k", &header, b"other").await.status, 400);
    let uri = format!("/bkt/k?x-amz-content-sha256={digest}");
    assert_eq!(server.raw("PUT", &uri, &[], b"other").await.status, 403);
}

#[actix_rt::test]
async fn if_range_does_not_widen_a_presigned_range() {
    let server = Server::with_bucket().await;
    let etag = server.send("PUT", "/bkt/k", &[], b"0123456789").await.header("etag").unwrap().to_owned();
    let range = ("range", "bytes=0-2");
    let mut head = Head::new("GET", "/bkt/k", &[]);
    head.headers.push((range.0, range.1.as_bytes()));
    let query = sign::presign(&credentials(), &head.head(), Duration::from_secs(60), SystemClock.now());
    for (known, status) in [(etag.as_str(), 206), ("\"other\"", 412)] {
        let headers = [("host", HOST), range, ("if-range", known)];
        assert_eq!(server.raw("GET", &format!("/bkt/k?{query}"), &headers, b"").await.status, status);
        assert_eq!(
            server.presigned("GET", "/bkt/k?range=bytes%3D0-2", &headers[2..], b"").await.status,
            status
        );
    }
    assert_eq!(server.presigned("GET", "/bkt/k?if-range=other", &[range], b"").await.text(), "0123456789");
}

#[actix_rt::test]
async fn a_form_refuses_fields_that_it_would_drop() {
    let server = Server::with_bucket().await;
    server.send("PUT", "/bkt/k", &[], b"first").await;
    for (name, value, status) in [
        ("if-none-match", "*", 501),
        ("x-amz-write-offset-bytes", "5", 400),
        ("content-range", "bytes */9", 400),
        ("x-amz-expected-bucket-owner", "111122223333", 403),
    ] {
        let (conditions, fields) =
            (format!(r#"{{"key":"k"}},{{"{name}":"{value}"}}"#), [("key", "k"), (name, value)]);
        assert_eq!(
            forms::post_as(&server, &credentials(), &conditions, &fields, "second").await.status,
            status,
            "{name}"
        );
    }
    assert_eq!(server.send("GET", "/bkt/k", &[], b"").await.text(), "first");
}

#[actix_rt::test]
async fn an_append_accepts_only_the_attributes_of_the_object() {
    let server = Server::with_bucket().await;
    server.send("DELETE", "/bkt?publicAccessBlock", &[], b"").await;
    server.send("DELETE", "/bkt?ownershipControls", &[], b"").await;
    for (name, own, other) in [
        ("x-amz-acl", "public-read", "private"),
        ("x-amz-tagging", "a=b", "a=c"),
        ("x-amz-storage-class", "STANDARD_IA", "STANDARD"),
        ("x-amz-website-redirect-location", "/a", "/b"),
    ] {
        assert_eq!(server.send("PUT", "/bkt/k", &[(name, own)], b"1").await.status, 200, "{name}");
        for (value, status) in [(other, 400), (own, 200)] {
            let headers = [("x-amz-write-offset-bytes", "1"), (name, value)];
            assert_eq!(server.send("PUT", "/bkt/k", &headers, b"2").await.status, status, "{name}: {value}");
        }
        assert_eq!(
            server.send("PUT", "/bkt/k", &[("x-amz-write-offset-bytes", "2")], b"3").await.status,
            200
        );
    }
}

#[actix_rt::test]
async fn a_policy_that_requires_an_attribute_accepts_the_steps_of_an_upload_that_has_it() {
    let kms = [
        ("x-amz-server-side-encryption", "aws:kms"),
        ("x-amz-server-side-encryption-aws-kms-key-id", "orders"),
    ];
    for (key, value, headers) in [
        ("x-amz-server-side-encryption-aws-kms-key-id", "orders", &kms[..]),
        ("x-amz-acl", "bucket-owner-full-control", &[("x-amz-acl", "bucket-owner-full-control")]),
        (
            "x-amz-storage-class",
            "STANDARD_IA",
            &[("x-amz-storage-class", "STANDARD_IA"), ("x-amz-tagging", "")],
        ),
        ("RequestObjectTag/a", "b", &[("x-amz-tagging", "a=b")]),
    ] {
        upload_under_policy(key, value, headers).await;
    }
}

/// Checks a policy that requires a value of a condition key, which these headers give it.
async fn upload_under_policy(key: &str, value: &str, headers: &[(&str, &str)]) {
    let server = Server::with_bucket().await;
    let create = async |headers: &[(&str, &str)]| {
        format!(
            "/bkt/k?uploadId={}",
            server.send("POST", "/bkt/k?uploads", headers, b"").await.element("UploadId")
        )
    };
    let plain = create(&[]).await;
    let policy = r#"{"Version":"2012-10-17","Statement":[{"Effect":"Deny","Principal":"*","Action":"s3:PutObject",
        "Resource":"arn:aws:s3:::bkt/*","Condition":{"StringNotEquals":{"s3:KEY":"VALUE"}}}]}"#;
    let policy = policy.replace("KEY", key).replace("VALUE", value);
    assert_eq!(server.send("PUT", "/bkt?policy", &[], policy.as_bytes()).await.status, 204);
    let allowed = create(headers).await;
    assert_eq!(server.send("PUT", &format!("{plain}&partNumber=1"), headers, b"x").await.status, 403);
    let part = server.send("PUT", &format!("{allowed}&partNumber=1"), &[], b"x").await;
    let etag = part.header("etag").unwrap();
    let parts = format!(
        "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{etag}</ETag></Part></CompleteMultipartUpload>"
    );
    for (upload, status) in [(&allowed, 200), (&allowed, 200), (&plain, 403)] {
        assert_eq!(server.send("POST", upload, &[], parts.as_bytes()).await.status, status);
    }
    assert_eq!(server.send("PUT", "/bkt/k", &[], b"x").await.status, 403);
}

#[actix_rt::test]
async fn a_copy_meets_a_policy_only_with_the_tags_that_it_gets() {
    let server = Server::with_bucket().await;
    server.send("PUT", "/bkt/source", &[], b"x").await;
    let policy =
        br#"{"Version":"2012-10-17","Statement":[{"Effect":"Deny","Principal":"*","Action":"s3:PutObject",
        "Resource":"arn:aws:s3:::bkt/*","Condition":{"StringNotEquals":{"s3:RequestObjectTag/a":"b"}}}]}"#;
    assert_eq!(server.send("PUT", "/bkt?policy", &[], policy).await.status, 204);
    for (source, directive, status) in
        [("bkt/source", "COPY", 403), ("bkt/source", "REPLACE", 200), ("bkt/k", "COPY", 200)]
    {
        let headers = [
            ("x-amz-copy-source", source),
            ("x-amz-metadata-directive", "REPLACE"),
            ("x-amz-tagging", "a=b"),
            ("x-amz-tagging-directive", directive),
        ];
        assert_eq!(server.send("PUT", "/bkt/k", &headers, b"").await.status, status, "{directive}");
    }
}

#[actix_rt::test]
async fn an_append_can_name_the_key_as_a_reply_did() {
    let server = Server::with_bucket().await;
    let (kms, name) =
        (("x-amz-server-side-encryption", "aws:kms"), "x-amz-server-side-encryption-aws-kms-key-id");
    let put = server.send("PUT", "/bkt/k", &[kms, (name, "alias/logs")], b"1").await;
    for (id, status) in [("other", 400), (put.header(name).unwrap(), 200)] {
        let headers = [kms, (name, id), ("x-amz-write-offset-bytes", "1")];
        assert_eq!(server.send("PUT", "/bkt/k", &headers, b"2").await.status, status, "{id}");
    }
}

#[actix_rt::test]
async fn a_policy_reads_the_lock_in_the_body_of_a_request() {
    let server = Server::new();
    server.send("PUT", "/bkt", &[("x-amz-bucket-object-lock-enabled", "true")], b"").await;
    server.send("PUT", "/bkt/k", &[], b"x").await;
    let policy = br#"{"Version":"2012-10-17","Statement":[
        {"Effect":"Deny","Principal":"*","Action":"s3:PutObjectRetention","Resource":"arn:aws:s3:::bkt/*",
         "Condition":{"NumericGreaterThan":{"s3:object-lock-remaining-retention-days":"40000"}}},
        {"Effect":"Deny","Principal":"*","Action":"s3:PutObjectRetention","Resource":"arn:aws:s3:::bkt/*",
         "Condition":{"StringNotEquals":{"s3:object-lock-mode":"GOVERNANCE"}}},
        {"Effect":"Deny","Principal":"*","NotAction":["s3:PutObjectRetention","s3:PutObjectLegalHold"],"Resource":"arn:aws:s3:::bkt/*",
         "Condition":{"StringNotEquals":{"s3:object-lock-mode":"GOVERNANCE"}}},
        {"Effect":"Deny","Principal":"*","Action":"s3:PutObjectLegalHold","Resource":"arn:aws:s3:::bkt/*",
         "Condition":{"StringEquals":{"s3:object-lock-legal-hold":"OFF"}}}]}"#;
    assert_eq!(server.send("PUT", "/bkt?policy", &[], policy).await.status, 204);
    let retention = |mode: &str, year: u32| {
        format!(
            "<Retention><Mode>{mode}</Mode><RetainUntilDate>{year}-01-01T00:00:00Z</RetainUntilDate></Retention>"
        )
    };
    let hold = |status: &str| format!("<LegalHold><Status>{status}</Status></LegalHold>");
    let claims = [("x-amz-object-lock-mode", "GOVERNANCE"), ("x-amz-object-lock-legal-hold", "ON")];
    for (setting, headers, body, status) in [
        ("retention", &[][..], retention("GOVERNANCE", 2300), 403),
        ("retention", &claims, retention("COMPLIANCE", 2070), 403),
        ("retention", &[], retention("GOVERNANCE", 2070), 200),
        ("retention", &[("x-amz-bypass-governance-retention", "true")], retention("GOVERNANCE", 2060), 200),
        ("legal-hold", &[], hold("ON"), 200),
        ("legal-hold", &claims, hold("OFF"), 403),
    ] {
        let reply = server.send("PUT", &format!("/bkt/k?{setting}"), headers, body.as_bytes()).await;
        assert_eq!(reply.status, status, "{body}");
    }
}

#[actix_rt::test]
async fn a_policy_reads_the_values_that_take_effect() {
    let server = Server::with_bucket().await;
    server.send("PUT", "/bkt/k", &[("x-amz-server-side-encryption", "AES256")], b"x").await;
    let policy = br#"{"Version":"2012-10-17","Statement":[
        {"Effect":"Deny","Principal":"*","Action":"s3:PutObject","Resource":"arn:aws:s3:::bkt/*",
         "Condition":{"StringEquals":{"s3:x-amz-acl":"private"}}},
        {"Effect":"Deny","Principal":"*","Action":"s3:UpdateObjectEncryption","Resource":"arn:aws:s3:::bkt/*",
         "Condition":{"StringNotEquals":{"s3:x-amz-server-side-encryption-aws-kms-key-id":"orders"}}},
        {"Effect":"Deny","Principal":"*","Action":"s3:PutBucketTagging","Resource":"arn:aws:s3:::bkt",
         "Condition":{"ForAnyValue:StringEquals":{"aws:TagKeys":"owner"}}}]}"#;
    assert_eq!(server.send("PUT", "/bkt?policy", &[], policy).await.status, 204);
    assert_eq!(server.presigned("PUT", "/bkt/new?x-amz-acl=private%20", &[], b"x").await.status, 403);
    let claim = [("x-amz-server-side-encryption-aws-kms-key-id", "orders")];
    for (key, headers, status) in [("other", &claim[..], 403), ("orders", &[], 200)] {
        let body =
            format!("<ObjectEncryption><SSE-KMS><KMSKeyArn>{key}</KMSKeyArn></SSE-KMS></ObjectEncryption>");
        assert_eq!(
            server.send("PUT", "/bkt/k?encryption", headers, body.as_bytes()).await.status,
            status,
            "{key}"
        );
    }
    let (path, account) =
        ("/v20180820/tags/arn%3Aaws%3As3%3A%3A%3Abkt", [("x-amz-account-id", "000000000000")]);
    for (key, status) in [("owner", 403), ("colour", 204)] {
        let body = format!(
            "<TagResourceRequest><Tags><Tag><Key>{key}</Key><Value>1</Value></Tag></Tags></TagResourceRequest>"
        );
        assert_eq!(server.send("POST", path, &account, body.as_bytes()).await.status, status, "{key}");
        assert_eq!(
            server.send("DELETE", &format!("{path}?tagKeys={key}"), &account, b"").await.status,
            status,
            "{key}"
        );
    }
}

#[actix_rt::test]
async fn a_deny_covers_open_uploads_and_replaced_tags() {
    let server = Server::with_bucket().await;
    let tag = async |key: &str| {
        let body = format!("<Tagging><TagSet><Tag><Key>{key}</Key><Value>1</Value></Tag></TagSet></Tagging>");
        server.send("PUT", "/bkt?tagging", &[], body.as_bytes()).await.status
    };
    assert_eq!(tag("owner").await, 204);
    let long = format!("owner=bob&a={0}&b={0}", "%E6%97%A5".repeat(250));
    let id =
        server.send("POST", "/bkt/k?uploads", &[("x-amz-tagging", &long)], b"").await.element("UploadId");
    let part = server.send("PUT", &format!("/bkt/k?uploadId={id}&partNumber=1"), &[], b"x").await;
    let policy = br#"{"Version":"2012-10-17","Statement":[
        {"Effect":"Deny","Principal":"*","Action":"s3:PutObject","Resource":"arn:aws:s3:::bkt/*",
         "Condition":{"StringEquals":{"s3:RequestObjectTag/owner":"bob"}}},
        {"Effect":"Deny","Principal":"*","Action":"s3:PutBucketTagging","Resource":"arn:aws:s3:::bkt",
         "Condition":{"ForAnyValue:StringEquals":{"aws:TagKeys":"owner"}}}]}"#;
    assert_eq!(server.send("PUT", "/bkt?policy", &[], policy).await.status, 204);
    assert_eq!([tag("owner").await, tag("colour").await], [403, 403]);
    assert_eq!(server.send("DELETE", "/bkt?tagging", &[], b"").await.status, 403);
    let etag = part.header("etag").unwrap();
    let parts = format!(
        "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{etag}</ETag></Part></CompleteMultipartUpload>"
    );
    assert_eq!(
        server.send("POST", &format!("/bkt/k?uploadId={id}"), &[], parts.as_bytes()).await.status,
        403
    );
}

#[actix_rt::test]
async fn the_signature_of_a_url_is_checked_before_the_name_of_its_bucket() {
    let (server, head) = (Server::with_bucket().await, Head::new("GET", "/bkt/k", &[]));
    let query = sign::presign(&credentials(), &head.head(), Duration::from_secs(60), SystemClock.now());
    let altered = server.raw("GET", &format!("/%2Fbkt/k?{query}"), &[("host", HOST)], b"").await;
    assert_eq!(altered.error(), (403, "SignatureDoesNotMatch".to_owned()));
    assert_eq!(
        server.presigned("GET", "/No_Bucket/k", &[], b"").await.error(),
        (400, "InvalidBucketName".to_owned())
    );
}

#[actix_rt::test]
async fn a_rename_meets_a_policy_for_conditional_deletes_with_the_condition_of_its_source() {
    let server = Server::with_bucket().await;
    let stored = server.send("PUT", "/bkt/old", &[], b"x").await;
    server.send("PUT", "/bkt/new", &[], b"x").await;
    let policy =
        br#"{"Version":"2012-10-17","Statement":[{"Effect":"Deny","Principal":"*","Action":"s3:DeleteObject",
        "Resource":"arn:aws:s3:::bkt/*","Condition":{"Null":{"s3:if-match":"true"}}}]}"#;
    assert_eq!(server.send("PUT", "/bkt?policy", &[], policy).await.status, 204);
    for (name, status) in [("if-match", 403), ("x-amz-rename-source-if-match", 200)] {
        let headers = [("x-amz-rename-source", "old"), (name, stored.header("etag").unwrap())];
        assert_eq!(server.send("PUT", "/bkt/new?renameObject", &headers, b"").await.status, status, "{name}");
    }
}

#[actix_rt::test]
async fn an_empty_etag_is_a_condition_that_fails() {
    let server = Server::with_bucket().await;
    server.send("PUT", "/bkt/k", &[], b"kept").await;
    assert_eq!(server.send("DELETE", "/bkt/k", &[("if-match", "")], b"").await.status, 412);
    for etag in ["<ETag/>", "<ETag> </ETag>"] {
        let body = format!("<Delete><Object><Key>k</Key>{etag}</Object></Delete>");
        let reply = server.send("POST", "/bkt?delete", &[], body.as_bytes()).await;
        assert!(reply.text().contains("<Code>PreconditionFailed</Code>"), "{}", reply.text());
    }
    assert_eq!(server.send("GET", "/bkt/k", &[], b"").await.text(), "kept");
}

#[actix_rt::test]
async fn a_version_id_that_would_be_dropped_destroys_nothing() {
    let server = Server::with_bucket().await;
    let delete = b"<Delete><Object><Key>k</Key><VersionId/></Object></Delete>";
    assert!(server.send("POST", "/bkt?delete", &[], delete).await.text().contains("<Deleted>"));
    let suspended = b"<VersioningConfiguration><Status>Suspended</Status></VersioningConfiguration>";
    server.send("PUT", "/bkt?versioning", &[], suspended).await;
    server.send("PUT", "/bkt/k", &[], b"kept").await;
    server.send("PUT", "/bkt/other", &[], b"x").await;
    assert!(server.send("POST", "/bkt?delete", &[], delete).await.text().contains("NoSuchVersion"));
    for uri in ["/bkt?delete&versionId=null", "/bkt?delete&versionid=null"] {
        assert_eq!(server.send("POST", uri, &[], delete).await.status, 400);
    }
    assert_eq!(
        server.send("PUT", "/bkt/k?tagging", &[("x-amz-version-id", "1")], b"<Tagging/>").await.status,
        400
    );
    for (query, source) in
        [("", ("x-amz-copy-source", "bkt/other")), ("&renameObject", ("x-amz-rename-source", "other"))]
    {
        assert_eq!(
            server.send("PUT", &format!("/bkt/k?versionId=null{query}"), &[source], b"").await.status,
            400
        );
    }
    assert_eq!(server.send("GET", "/bkt/k", &[], b"").await.text(), "kept");
}

#[actix_rt::test]
async fn a_part_with_capitalized_parameters_leaves_the_object_unchanged() {
    let server = Server::with_bucket().await;
    server.send("PUT", "/bkt/k", &[], b"first").await;
    let (upload, _) = server.upload_of_one_part(&[], &[]).await;
    let misspelt = upload.replace("uploadId", "UploadId");
    assert_eq!(server.send("PUT", &misspelt, &[], b"part").await.status, 400);
    let part = format!("{misspelt}&PartNumber=2");
    assert_eq!(server.presigned("PUT", &part, &[], b"part").await.status, 200);
    assert!(server.send("GET", &upload, &[], b"").await.text().contains("<PartNumber>2</PartNumber>"));
    assert_eq!(server.send("GET", "/bkt/k", &[], b"").await.text(), "first");
}

#[actix_rt::test]
async fn a_change_uses_no_other_version_than_its_header_names() {
    let server = Server::new();
    server.send("PUT", "/bkt", &[("x-amz-bucket-object-lock-enabled", "true")], b"").await;
    let old = server.send("PUT", "/bkt/k", &[], b"old").await;
    let current = server.send("PUT", "/bkt/k", &[], b"current").await;
    for (uri, header) in [
        ("/bkt/k?acl", ("x-amz-acl", "private")),
        ("/bkt/copy", ("x-amz-copy-source", "bkt/k")),
        ("/bkt/new?renameObject", ("x-amz-rename-source", "k")),
    ] {
        for (written, status) in [(&old, 400), (&current, 200)] {
            let version = ("x-amz-version-id", written.header("x-amz-version-id").unwrap());
            assert_eq!(server.send("PUT", uri, &[header, version], b"").await.status, status, "{uri}");
        }
    }
}

#[actix_rt::test]
async fn the_header_null_names_a_version_that_was_written_during_a_suspension() {
    let server = Server::with_bucket().await;
    let suspended = b"<VersioningConfiguration><Status>Suspended</Status></VersioningConfiguration>";
    assert_eq!(server.send("PUT", "/bkt?versioning", &[], suspended).await.status, 200);
    server.send("PUT", "/bkt/k", &[], b"x").await;
    assert_eq!(
        server.send("DELETE", "/bkt/k?tagging", &[("x-amz-version-id", "null")], b"").await.status,
        204
    );
}
