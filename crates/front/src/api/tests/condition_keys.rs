//! A Deny applies to values that are in no header: those of the bucket, of a body, and of the source of an object.

use std::rc::Rc;

use actix_web::dev::Payload;
use actix_web::test::TestRequest;
use bytes::Bytes;
use futures_util::stream;
use serde_json::Value;
use serde_json::json;

use super::HOST;
use super::Server;

impl Server {
    /// Opens an upload of `k` with one part. Returns the URI and the body of its completion.
    pub(super) async fn upload_of_one_part(
        &self,
        creation: &[(&str, &str)],
        part: &[(&str, &str)],
    ) -> (String, String) {
        let id = self.send("POST", "/bkt/k?uploads", creation, b"").await.element("UploadId");
        let part = self.send("PUT", &format!("/bkt/k?uploadId={id}&partNumber=1"), part, b"x").await;
        let part =
            format!("<Part><PartNumber>1</PartNumber><ETag>{}</ETag></Part>", part.header("etag").unwrap());
        (
            format!("/bkt/k?uploadId={id}"),
            format!("<CompleteMultipartUpload>{part}</CompleteMultipartUpload>"),
        )
    }

    /// Sets a policy that allows everything to everybody, except an action on a resource under a condition.
    pub(super) async fn deny(&self, action: &str, resource: &str, condition: Value) {
        self.send("DELETE", "/bkt?publicAccessBlock", &[], b"").await;
        let policy = json!({ "Version": "2012-10-17", "Statement": [
            { "Effect": "Allow", "Principal": "*", "Action": "s3:*", "Resource": "arn:aws:s3:::bkt/*" },
            { "Effect": "Deny", "Principal": "*", "Action": action, "Resource": format!("arn:aws:s3:::{resource}"),
              "Condition": condition },
        ] });
        let reply = self.send("PUT", "/bkt?policy", &[], policy.to_string().as_bytes()).await;
        assert_eq!(reply.status, 204, "{}", reply.text());
    }
}

#[actix_rt::test]
async fn the_account_of_a_bucket_is_known_for_callers_outside_it() {
    let server = Server::with_bucket().await;
    server.send("PUT", "/bkt/k", &[], b"x").await;
    for key in ["aws:ResourceAccount", "s3:ResourceAccount"] {
        for (operator, status) in [("StringEquals", 403), ("StringNotEquals", 200)] {
            server.deny("s3:GetObject", "bkt/*", json!({ operator: { key: "000000000000" } })).await;
            assert_eq!(server.raw("GET", "/bkt/k", &[], b"").await.status, status, "{operator} {key}");
        }
    }
}

#[actix_rt::test]
async fn a_policy_reads_the_fields_of_an_inventory() {
    let server = Server::with_bucket().await;
    let condition = json!({ "ForAnyValue:StringEquals": { "s3:InventoryAccessibleOptionalFields": "ETag" } });
    server.deny("s3:PutInventoryConfiguration", "bkt", condition).await;
    for (field, status) in [("ETag", 403), ("StorageClass", 204)] {
        let body = format!(
            "<InventoryConfiguration><Destination><S3BucketDestination><Bucket>arn:aws:s3:::bkt</Bucket><Format>CSV</Format>\
            </S3BucketDestination></Destination><IsEnabled>false</IsEnabled><Id>i</Id>\
            <IncludedObjectVersions>All</IncludedObjectVersions><Schedule><Frequency>Daily</Frequency></Schedule>\
            <OptionalFields><Field>Size</Field><Field>{field}</Field></OptionalFields></InventoryConfiguration>"
        );
        assert_eq!(
            server.send("PUT", "/bkt?inventory&id=i", &[], body.as_bytes()).await.status,
            status,
            "{field}"
        );
    }
}

#[actix_rt::test]
async fn a_deny_covers_the_attributes_that_a_rename_or_an_append_keeps() {
    let server = Server::new();
    server.send("PUT", "/bkt", &[("x-amz-bucket-object-lock-enabled", "true")], b"").await;
    server.send("DELETE", "/bkt?ownershipControls", &[], b"").await;
    server.send("DELETE", "/bkt?publicAccessBlock", &[], b"").await;
    let everyone = "uri=http://acs.amazonaws.com/groups/global/AllUsers";
    let retention = [
        ("x-amz-object-lock-mode", "GOVERNANCE"),
        ("x-amz-object-lock-retain-until-date", "2070-01-01T00:00:00Z"),
    ];
    let kms = [
        ("x-amz-server-side-encryption", "aws:kms"),
        ("x-amz-server-side-encryption-aws-kms-key-id", "orders"),
    ];
    for (action, key, value, headers) in [
        ("PutObject", "RequestObjectTag/a", "b", &[("x-amz-tagging", "a=b")][..]),
        ("PutObjectTagging", "RequestObjectTag/a", "b", &[("x-amz-tagging", "a=b")]),
        ("PutObject", "x-amz-acl", "public-read", &[("x-amz-acl", "public-read")]),
        ("PutObject", "x-amz-grant-read", everyone, &[("x-amz-acl", "public-read")]),
        ("PutObjectAcl", "x-amz-grant-read", everyone, &[("x-amz-grant-read", everyone)]),
        ("PutObject", "x-amz-storage-class", "STANDARD_IA", &[("x-amz-storage-class", "STANDARD_IA")]),
        ("PutObject", "x-amz-website-redirect-location", "/a", &[("x-amz-website-redirect-location", "/a")]),
        ("PutObject", "x-amz-server-side-encryption-aws-kms-key-id", "orders", &kms),
        ("PutObject", "object-lock-legal-hold", "ON", &[("x-amz-object-lock-legal-hold", "ON")]),
        ("PutObjectRetention", "object-lock-mode", "GOVERNANCE", &retention),
    ] {
        for (headers, status) in [(headers, 403), (&[], 200)] {
            server.send("DELETE", "/bkt?policy", &[], b"").await;
            for uri in ["/bkt/old", "/bkt/guarded/log"] {
                assert_eq!(server.send("PUT", uri, headers, b"x").await.status, 200, "{key}");
            }
            let condition = json!({ "StringEquals": { format!("s3:{key}"): value } });
            server.deny(&format!("s3:{action}"), "bkt/guarded/*", condition).await;
            let renamed = server
                .send("PUT", "/bkt/guarded/new?renameObject", &[("x-amz-rename-source", "old")], b"")
                .await;
            let appended =
                server.send("PUT", "/bkt/guarded/log", &[("x-amz-write-offset-bytes", "1")], b"y").await;
            assert_eq!([renamed.status, appended.status], [status; 2], "{action} {key}");
        }
    }
}

#[actix_rt::test]
async fn a_deny_covers_the_tags_that_a_copy_inherits() {
    let server = Server::with_bucket().await;
    server.send("PUT", "/bkt/old", &[("x-amz-tagging", "a=b")], b"x").await;
    server.deny("s3:PutObject", "bkt/*", json!({ "StringEquals": { "s3:RequestObjectTag/a": "b" } })).await;
    for (directive, status) in [("COPY", 403), ("REPLACE", 200)] {
        let headers = [("x-amz-copy-source", "bkt/old"), ("x-amz-tagging-directive", directive)];
        assert_eq!(server.send("PUT", "/bkt/new", &headers, b"").await.status, status, "{directive}");
    }
}

#[actix_rt::test]
async fn the_default_encryption_of_a_bucket_is_no_inherited_attribute() {
    let server = Server::with_bucket().await;
    let default = b"<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault>\
        <SSEAlgorithm>AES256</SSEAlgorithm></ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>";
    assert_eq!(server.send("PUT", "/bkt?encryption", &[], default).await.status, 200);
    server
        .deny("s3:PutObject", "bkt/*", json!({ "Null": { "s3:x-amz-server-side-encryption": "false" } }))
        .await;
    server.send("PUT", "/bkt/old", &[], b"x").await;
    assert_eq!(
        server.send("PUT", "/bkt/new?renameObject", &[("x-amz-rename-source", "old")], b"").await.status,
        200
    );
}

#[actix_rt::test]
async fn long_attributes_of_an_upload_count_for_its_completion_and_its_repetition() {
    let server = Server::with_bucket().await;
    let tags = format!("owner=a%2B%3D+b&a={0}&b={0}", "%E6%97%A5".repeat(250));
    let grants = ["uri=http://acs.amazonaws.com/groups/s3/LogDelivery"; 100].join(",");
    server.send("DELETE", "/bkt?ownershipControls", &[], b"").await;
    let (upload, parts) =
        server.upload_of_one_part(&[("x-amz-tagging", &tags), ("x-amz-grant-read", &grants)], &[]).await;
    server
        .deny("s3:PutObject", "bkt/*", json!({ "StringLike": { "s3:x-amz-grant-read": "*LogDelivery" } }))
        .await;
    assert_eq!(server.send("POST", &upload, &[], parts.as_bytes()).await.status, 403);
    server
        .deny("s3:PutObject", "bkt/k", json!({ "StringNotEquals": { "s3:RequestObjectTag/owner": "a+= b" } }))
        .await;
    for _ in 0..2 {
        assert_eq!(server.send("POST", &upload, &[], parts.as_bytes()).await.status, 200);
    }
    let padded = format!("id={}000000000000", " ".repeat(5000));
    let refused = server.send("POST", "/bkt/other?uploads", &[("x-amz-grant-read", &padded)], b"").await;
    assert_eq!(refused.error(), (400, "MetadataTooLarge".to_owned()));
}

#[actix_rt::test]
async fn an_append_keeps_no_attribute_that_is_set_while_its_body_is_read() {
    let server = Rc::new(Server::with_bucket().await);
    server.send("PUT", "/bkt/k", &[], b"x").await;
    server.deny("s3:PutObject", "bkt/*", json!({ "StringEquals": { "s3:RequestObjectTag/a": "b" } })).await;
    let other = Rc::clone(&server);
    let body = stream::once(async move {
        let tags = b"<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>";
        assert_eq!(other.send("PUT", "/bkt/k?tagging", &[], tags).await.status, 200);
        Ok(Bytes::from_static(b"y"))
    });
    let headers = [("host", HOST), ("content-length", "1"), ("x-amz-write-offset-bytes", "1")];
    let request = headers
        .into_iter()
        .fold(TestRequest::put().uri("/bkt/k"), |request, header| request.append_header(header));
    let reply =
        server.pipeline.serve(request.to_http_request(), Payload::Stream { payload: Box::pin(body) }).await;
    assert_eq!(reply.status().as_u16(), 409);
    assert_eq!(server.send("GET", "/bkt/k", &[], b"").await.text(), "x");
}

#[actix_rt::test]
async fn an_append_is_authorized_with_the_stricter_lock() {
    let server = Server::new();
    server.send("PUT", "/bkt", &[("x-amz-bucket-object-lock-enabled", "true")], b"").await;
    let append = async |offset: &str, mode: &str, until: &str| {
        let headers = [
            ("x-amz-write-offset-bytes", offset),
            ("x-amz-object-lock-mode", mode),
            ("x-amz-object-lock-retain-until-date", until),
        ];
        server.send("PUT", "/bkt/k", &headers, b"x").await.status
    };
    let long_compliance = json!({
        "StringEquals": { "s3:object-lock-mode": "COMPLIANCE" },
        "DateGreaterThan": { "s3:object-lock-retain-until-date": "2065-01-01T00:00:00Z" },
    });
    server.deny("s3:PutObject", "bkt/*", long_compliance).await;
    assert_eq!(append("0", "COMPLIANCE", "2060-01-01T00:00:00Z").await, 200);
    assert_eq!(append("1", "GOVERNANCE", "2070-01-01T00:00:00Z").await, 403);
    assert_eq!(append("1", "GOVERNANCE", "2061-01-01T00:00:00Z").await, 200);
}
