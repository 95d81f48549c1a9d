//! A quota bounds all that a bucket stores.

use serde_json::json;

use super::Server;
use super::actors::signed_in;
use super::actors::statement;
use super::sharing::root;
use crate::store::records::Quota;

const KIB: usize = 1 << 10;

impl Server {
    async fn with_quota(bytes: usize) -> Self {
        let server = Self::with_bucket().await;
        server.limit_to(Some(bytes)).await;
        server
    }

    async fn limit_to(&self, bytes: Option<usize>) {
        self.service
            .set_quota("bkt", Quota { objects: None, bytes: bytes.map(|bytes| bytes as u64) })
            .await
            .unwrap();
    }

    async fn used(&self) -> usize {
        self.service.holding("bkt").await.unwrap().bytes as usize
    }

    /// Starts an upload, and returns its address.
    async fn begin_upload(&self) -> String {
        format!(
            "/bkt/film?uploadId={}",
            self.send("POST", "/bkt/film?uploads", &[], b"").await.element("UploadId")
        )
    }

    async fn send_part(&self, upload: &str, number: u16, bytes: usize) -> super::Response {
        self.send("PUT", &format!("{upload}&partNumber={number}"), &[], &vec![7; bytes]).await
    }
}

#[actix_rt::test]
async fn parts_count_until_their_upload_ends() {
    let server = Server::with_quota(100 * KIB).await;
    let upload = server.begin_upload().await;
    assert_eq!(server.send_part(&upload, 1, 60 * KIB).await.status, 200);
    assert_eq!(server.send_part(&upload, 2, 60 * KIB).await.error(), (403, "QuotaExceeded".to_owned()));
    assert_eq!(server.send("PUT", "/bkt/file", &[], &vec![0; 60 * KIB]).await.status, 403);
    server.send("DELETE", &upload, &[], b"").await;
    assert_eq!(server.used().await, 0);

    let upload = server.begin_upload().await;
    server.send_part(&upload, 1, 60 * KIB).await;
    let part = server.send_part(&upload, 1, 100 * KIB).await;
    let etag = part.header("etag").unwrap();
    let parts = format!(
        "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{etag}</ETag></Part></CompleteMultipartUpload>"
    );
    assert_eq!(
        server.send("POST", &upload, &[], parts.as_bytes()).await.status,
        200,
        "a file of the size of the quota fits"
    );
    assert_eq!(server.used().await, 100 * KIB);
}

#[actix_rt::test]
async fn a_refusal_names_the_quota_before_and_after_the_body() {
    let server = Server::with_quota(10 * KIB).await;
    for bytes in [11 * KIB, 100 * KIB] {
        let message = server.send("PUT", "/bkt/file", &[], &vec![0; bytes]).await.element("Message");
        assert!(message.contains("quota of 10240 bytes and 1000 objects"), "{message}");
    }
}

#[actix_rt::test]
async fn a_new_quota_counts_the_uploads_that_are_open() {
    let server = Server::with_bucket().await;
    let upload = server.begin_upload().await;
    server.send_part(&upload, 1, 60 * KIB).await;
    assert_eq!(server.used().await, 0);
    server.limit_to(Some(100 * KIB)).await;
    assert_eq!(server.used().await, 60 * KIB);
    server.limit_to(None).await;
    server.send("DELETE", &upload, &[], b"").await;
    assert_eq!(server.used().await, 0);
}

#[actix_rt::test]
async fn empty_parts_and_uploads_are_not_free() {
    let server = Server::with_quota(KIB).await;
    let upload = server.begin_upload().await;
    for number in 1..=5 {
        assert_eq!(server.send_part(&upload, number, 0).await.status, 200);
    }
    assert_eq!(server.send_part(&upload, 6, 0).await.status, 403);
    assert_eq!(server.send("POST", "/bkt/other?uploads", &[], b"").await.status, 403);
}

#[actix_rt::test]
async fn large_metadata_counts_until_its_version_is_deleted() {
    let server = Server::with_quota(10 * KIB).await;
    let text = "a".repeat(4 * KIB);
    let put = async |uri, text: &str| server.send("PUT", uri, &[("cache-control", text)], b"").await;
    assert_eq!([put("/bkt/a", &text).await.status, put("/bkt/b", &text).await.status], [200; 2]);
    assert_eq!(put("/bkt/c", &text).await.status, 403);
    let tags: String = (0..10)
        .map(|number| format!("<Tag><Key>{number}</Key><Value>{}</Value></Tag>", &text[..256]))
        .collect::<Vec<_>>()
        .concat();
    let tags = format!("<Tagging><TagSet>{tags}</TagSet></Tagging>");
    assert_eq!(server.send("PUT", "/bkt/a?tagging", &[], tags.as_bytes()).await.status, 403);
    assert_eq!(
        server.send("PUT", "/bkt/c?renameObject", &[("x-amz-rename-source", "b")], b"").await.status,
        200
    );
    assert_eq!((put("/bkt/a", "small").await.status, server.used().await), (200, 4 * KIB));
    server.send("DELETE", "/bkt/c", &[], b"").await;
    assert_eq!(server.used().await, 0);
    assert!(put("/bkt/a", &text.repeat(3)).await.element("Message").contains("8192 bytes"));
}

#[actix_rt::test]
async fn a_body_that_cannot_fit_is_not_read() {
    let server = Server::with_quota(200 * KIB).await;
    let refused = server.send("PUT", "/bkt/file", &[], &vec![0; 300 * KIB]).await;
    assert_eq!((refused.status, refused.closes), (403, true));
    for _ in 0..2 {
        assert_eq!(
            server.send("PUT", "/bkt/file", &[], &vec![0; 200 * KIB]).await.status,
            200,
            "an overwrite fits"
        );
    }
}

#[actix_rt::test]
async fn delete_markers_that_delete_nothing_need_room() {
    let server = Server::with_bucket().await;
    let versioned = b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";
    server.send("PUT", "/bkt?versioning", &[], versioned).await;
    server.service.set_quota("bkt", Quota { objects: Some(1), bytes: None }).await.unwrap();
    server.send("PUT", "/bkt/file", &[], b"").await;
    assert_eq!(server.send("DELETE", "/bkt/file", &[], b"").await.status, 204);
    assert_eq!(server.send("DELETE", "/bkt/file", &[], b"").await.status, 403);
}

#[actix_rt::test]
async fn a_home_has_limits_that_only_those_who_may_set_quotas_change() {
    let server = Server::new();
    let joined = server.join(&json!({ "home": true, "quota": 2 << 20 }), "ann").await;
    let (ann, home) = (signed_in(&joined).unwrap(), joined.1["home"].as_str().unwrap());
    assert_eq!(
        server.service.holding(home).await.unwrap().quota,
        Quota { objects: Some(2048), bytes: Some(2 << 20) }
    );
    let upload = server.s3(&ann, ("POST", &format!("/{home}/film?uploads")), &[], b"").await;
    assert_eq!(upload.header("x-amz-abort-rule-id"), Some("holdall-abort-old-uploads"));

    let clerk = server.person("clerk", &[statement("Allow", "iam:*", "*")], "any-secret").await;
    let unlimited = json!({ "user": "ann", "quota": null });
    assert_eq!(server.api(Some(&clerk), "PUT", "home", &unlimited).await.0, 403);
    assert_eq!(server.api(Some(&root()), "PUT", "home", &unlimited).await.0, 200);
    assert_eq!(
        server.service.holding(home).await.unwrap().quota,
        Quota { objects: Some(1_000_000), bytes: None }
    );
}

#[actix_rt::test]
async fn restores_do_not_displace_the_receipt_of_a_rename() {
    let server = Server::with_quota(1 << 30).await;
    let rename = async |from, to: &str, token: &str| {
        let headers = [("x-amz-rename-source", from), ("x-amz-client-token", token)];
        assert_eq!(server.send("PUT", &format!("/bkt/{to}?renameObject"), &headers, b"").await.status, 200);
    };
    server.send("PUT", "/bkt/log", &[], b"yesterday").await;
    rename("log", "log.1", "rotation").await;
    for number in 0..1000 {
        server.send("PUT", &format!("/bkt/cold{number}"), &[("x-amz-storage-class", "GLACIER")], b"").await;
        let days = b"<RestoreRequest><Days>1</Days></RestoreRequest>";
        assert_eq!(server.send("POST", &format!("/bkt/cold{number}?restore"), &[], days).await.status, 202);
    }
    // One rename in 16 trims the receipts.
    server.send("PUT", "/bkt/a", &[], b"").await;
    for number in 0..100 {
        rename("a", "b", &number.to_string()).await;
        rename("b", "a", &number.to_string()).await;
    }
    server.send("PUT", "/bkt/log", &[], b"today").await;
    rename("log", "log.1", "rotation").await;
    assert_eq!(server.send("GET", "/bkt/log.1", &[], b"").await.text(), "yesterday");
}

#[actix_rt::test]
async fn the_receipt_of_a_restore_is_deleted_with_its_version() {
    let server = Server::with_quota(1 << 30).await;
    let receipts = async || server.fixture.store.uploads().ended(None, 10).await.unwrap().len();
    let renamed = [("x-amz-rename-source", "cold")];
    for (method, uri, headers) in [
        ("DELETE", "/bkt/cold", &[][..]),
        ("PUT", "/bkt/cold", &[]),
        ("PUT", "/bkt/other?renameObject", &renamed),
    ] {
        server.send("PUT", "/bkt/cold", &[("x-amz-storage-class", "GLACIER")], b"").await;
        let days = b"<RestoreRequest><Days>30000</Days></RestoreRequest>";
        assert_eq!(server.send("POST", "/bkt/cold?restore", &[], days).await.status, 202);
        assert_eq!(receipts().await, 1);
        assert!(server.send(method, uri, headers, b"").await.status < 300);
        assert_eq!(receipts().await, 0, "{method} {uri}");
    }
}
