//! Paths of MinIO's own API.

use super::HOST;
use super::Server;

#[actix_rt::test]
async fn health_checks_of_minio_are_answered_without_a_signature() {
    let server = Server::new();
    let probe = |method: &'static str, path: &'static str, host: &'static str| {
        let server = &server;
        async move { server.raw(method, path, &[("host", host)], b"").await }
    };
    for path in
        ["/minio/health/live", "/minio/health/ready", "/minio/health/cluster", "/minio/health/cluster/read"]
    {
        for method in ["GET", "HEAD"] {
            let healthy = probe(method, path, HOST).await;
            assert_eq!((healthy.status, healthy.body.len()), (200, 0), "{method} {path}");
        }
    }
    // Nothing replaces this server during maintenance.
    assert_eq!(probe("GET", "/minio/health/cluster?maintenance=true", HOST).await.status, 412);
    assert_ne!(probe("GET", "/minio/health/other", HOST).await.status, 200);
    assert_ne!(probe("PUT", "/minio/health/live", HOST).await.status, 200);
    // Here the path is a key of the bucket `photos`.
    assert_ne!(probe("GET", "/minio/health/live", "photos.s3.example.com").await.status, 200);
}

#[actix_rt::test]
async fn a_bucket_called_minio_keeps_its_objects() {
    let server = Server::new();
    assert_eq!(server.send("PUT", "/minio", &[], b"").await.status, 200);
    for key in ["k", "health/live", "admin/v3", "admin/vault/k", "admin/report"] {
        let path = format!("/minio/{key}");
        assert_eq!(server.send("PUT", &path, &[], key.as_bytes()).await.status, 200, "{key}");
        assert_eq!(server.send("GET", &path, &[], b"").await.body, key.as_bytes());
    }
}

#[actix_rt::test]
async fn scrapers_without_a_valid_token_learn_where_the_metrics_are() {
    let server = Server::new();
    let headers = [("host", HOST), ("authorization", "Bearer token")];
    let refused = server.raw("GET", "/minio/v2/metrics/cluster", &headers, b"").await;
    assert_eq!(refused.error(), (403, "AccessDenied".to_owned()));
    assert!(refused.text().contains("without credentials at /metrics"), "{}", refused.text());
}

#[actix_rt::test]
async fn events_of_a_bucket_need_valid_names() {
    let server = Server::with_bucket().await;
    let refused = server.send("GET", "/bkt?ping=10&prefix=&suffix=&events=s3:ObjectEaten:*", &[], b"").await;
    assert_eq!(refused.error(), (400, "InvalidArgument".to_owned()));
    assert_eq!(server.send("PUT", "/bkt/k?events=x", &[], b"x").await.status, 200);
}

#[actix_rt::test]
async fn listings_contain_metadata_and_tags_on_request() {
    let server = Server::with_bucket().await;
    let headers = [
        ("content-type", "text/plain"),
        ("x-amz-meta-color-code", "green"),
        ("x-amz-meta-a!b", "not an element"),
        ("x-amz-tagging", "team=a%20b&x=1"),
    ];
    assert_eq!(server.send("PUT", "/bkt/dir/k", &headers, b"x").await.status, 200);
    assert_eq!(server.send("PUT", "/bkt/z", &[], b"x").await.status, 200);
    for (query, element) in [("list-type=2", "Contents"), ("versions", "Version")] {
        let list = async |more: &str| {
            let listed = server.send("GET", &format!("/bkt?{query}{more}"), &[], b"").await.xml();
            listed.all(element).cloned().collect::<Vec<_>>()
        };
        let entries = list("&metadata=true").await;
        let metadata = entries[0].child("UserMetadata").unwrap();
        assert_eq!(metadata.text_of("content-type"), Some("text/plain"));
        assert_eq!(metadata.text_of("X-Amz-Meta-Color-Code"), Some("green"));
        assert_eq!((metadata.children.len(), entries[0].text_of("UserTags")), (2, Some("team=a%20b&x=1")));
        assert_eq!(entries[1].text_of("UserTags"), None);
        assert!(list("").await.iter().all(|entry| entry.child("UserMetadata").is_none()));
        // Common prefixes have no metadata, and do not shift that of the other entries.
        let entries = list("&metadata=true&delimiter=/").await;
        assert_eq!((entries.len(), entries[0].text_of("UserTags")), (1, None));
    }
}

/// The permission to list a bucket does not include reading its objects.
#[actix_rt::test]
async fn listed_metadata_needs_permission_to_read_the_object() {
    let server = Server::with_bucket().await;
    assert_eq!(server.send("DELETE", "/bkt?publicAccessBlock", &[], b"").await.status, 204);
    let policy = br#"{"Version":"2012-10-17","Statement":[
        {"Effect":"Allow","Principal":"*","Action":"s3:ListBucket","Resource":"arn:aws:s3:::bkt"},
        {"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::bkt/open"}]}"#;
    assert_eq!(server.send("PUT", "/bkt?policy", &[], policy).await.status, 204);
    for key in ["closed", "open"] {
        server.send("PUT", &format!("/bkt/{key}"), &[("x-amz-tagging", "a=1")], b"x").await;
    }
    let listed = server.raw("GET", "/bkt?list-type=2&metadata=true", &[("host", HOST)], b"").await.xml();
    let entries: Vec<_> = listed.all("Contents").collect();
    assert!(entries[0].child("UserMetadata").is_none() && entries[1].child("UserMetadata").is_some());
    assert!(entries.iter().all(|entry| entry.child("UserTags").is_none()));
}
