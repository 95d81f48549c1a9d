//! Requests whose host or copy source has more than one reading.

use super::*;

impl Server {
    /// Sends a request with a presigned URL for this host.
    async fn at_host(&self, host: &str, method: &str, uri: &str, body: &[u8]) -> Response {
        let head = Head { headers: vec![("host", host.as_bytes())], ..Head::new(method, uri, &[]) };
        let query = sign::presign(&credentials(), &head.head(), Duration::from_secs(60), SystemClock.now());
        let length = body.len().to_string();
        self.raw(
            method,
            &format!("{}?{query}", head.path),
            &[("host", host), ("content-length", &length)],
            body,
        )
        .await
    }
}

#[actix_rt::test]
async fn a_name_below_localhost_is_a_bucket_if_it_can_be_nothing_else() {
    let server = Server::with_bucket().await;
    assert_eq!(server.at_host("photos.localhost:9000", "PUT", "/", b"").await.status, 200);
    assert_eq!(server.at_host("photos.localhost:9000", "PUT", "/bkt/key", b"photo").await.status, 200);
    assert_eq!(server.send("GET", "/photos/bkt/key", &[], b"").await.text(), "photo");
    assert_eq!(server.send("HEAD", "/bkt/key", &[], b"").await.status, 404);
    assert_eq!(server.at_host("storage.localhost", "GET", "/photos/bkt/key", b"").await.text(), "photo");
    let listed = server.at_host("missing.localhost", "GET", "/?list-type=2", b"").await;
    assert_eq!(listed.error(), (404, "NoSuchBucket".to_owned()));
}

#[actix_rt::test]
async fn a_client_cannot_create_the_bucket_that_takes_over_its_endpoint() {
    let server = Server::with_bucket().await;
    let refused = server.at_host("storage.localhost:9000", "PUT", "/storage", b"").await;
    assert!(refused.status == 400 && refused.element("Message").contains("s3.domains"), "{}", refused.text());
    assert_eq!(server.at_host("storage.localhost:9000", "PUT", "/photos", b"").await.status, 200);
    assert_eq!(server.at_host("storage.localhost:9000", "PUT", "/bkt/key", b"text").await.status, 200);
    assert_eq!(server.send("GET", "/bkt/key", &[], b"").await.text(), "text");
}

#[actix_rt::test]
async fn a_request_that_contradicts_its_route_is_refused_with_advice() {
    let server = Server::with_bucket().await;
    for (method, uri, body) in [
        ("GET", "/?list-type=2", &b""[..]),
        ("PUT", "/empty.txt?x-id=PutObject", b""),
        ("PUT", "/cat.jpg", b"meow"),
        ("DELETE", "/bkt?x-id=DeleteObject", b""),
        ("DELETE", "/bkt?versionId=null", b""),
    ] {
        let refused = server.at_host("photos.example.org", method, uri, body).await;
        assert!(
            refused.status == 400 && refused.element("Message").contains("s3.domains"),
            "{uri}: {}",
            refused.text()
        );
    }
    assert_eq!(server.send("GET", "/", &[], b"").await.xml().child("Buckets").unwrap().children.len(), 1);
}

#[actix_rt::test]
async fn a_copy_source_with_a_plus_is_authorized_as_the_key_that_it_means() {
    let server = Server::with_bucket().await;
    server.send("DELETE", "/bkt?publicAccessBlock", &[], b"").await;
    let copy = async |source: &str| {
        let status = server.raw("PUT", "/bkt/copy", &[("x-amz-copy-source", source)], b"").await.status;
        (status, server.send("GET", "/bkt/copy", &[], b"").await.text().to_owned())
    };
    let policy = async |denial: &str| {
        let allow = r#"{"Effect":"Allow","Principal":"*","Action":["s3:GetObject","s3:PutObject"],"Resource":"arn:aws:s3:::bkt/*"}"#;
        let policy = format!(
            r#"{{"Version":"2012-10-17","Statement":[{allow},{{"Effect":"Deny","Principal":"*",{denial}}}]}}"#
        );
        assert_eq!(server.send("PUT", "/bkt?policy", &[], policy.as_bytes()).await.status, 204);
    };
    policy(r#""Action":"s3:GetObject","Resource":"arn:aws:s3:::bkt/a b""#).await;
    server.send("PUT", "/bkt/a%2Bb", &[], b"plus").await;
    assert_eq!(copy("bkt/a+b").await, (200, "plus".to_owned()));
    server.send("PUT", "/bkt/a%20b", &[], b"space").await;
    assert_eq!(copy("bkt/a+b").await, (403, "plus".to_owned()));
    policy(r#""Action":"s3:PutObject","Resource":"arn:aws:s3:::bkt/*","Condition":{"StringEquals":{"s3:x-amz-copy-source":"bkt/a b"}}"#).await;
    assert_eq!(copy("bkt/a+b").await.0, 403);
    assert_eq!(copy("https://example.org/bkt/a%20b").await.0, 403);
    policy(r#""Action":"s3:GetObject","Resource":"arn:aws:s3:::bkt/a+b""#).await;
    assert_eq!(copy("bkt/a+b").await, (200, "space".to_owned()));
    assert_eq!(copy("bkt/a%2Bb").await.0, 403);
}
