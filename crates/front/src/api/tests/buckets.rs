use super::Server;

#[actix_rt::test]
async fn a_bucket_is_created_and_deleted() {
    let server = Server::new();
    let created = server.send("PUT", "/bkt", &[], b"").await;
    assert_eq!((created.status, created.header("location")), (200, Some("/bkt")));
    assert!(created.header("x-amz-request-id").is_some_and(|id| id.len() == 16));
    assert_eq!(server.send("PUT", "/bkt", &[], b"").await.status, 200, "us-east-1 takes it again");
    let eu_west_1 = b"<CreateBucketConfiguration><LocationConstraint>eu-west-1</LocationConstraint></CreateBucketConfiguration>";
    assert_eq!(server.send("PUT", "/far", &[], eu_west_1).await.status, 200);
    let again = server.send("PUT", "/far", &[], eu_west_1).await;
    assert_eq!(again.error(), (409, "BucketAlreadyOwnedByYou".to_owned()));
    assert_eq!(server.send("DELETE", "/far", &[], b"").await.status, 204);
    let head = server.send("HEAD", "/bkt", &[], b"").await;
    assert_eq!((head.status, head.header("x-amz-bucket-region")), (200, Some("us-east-1")));
    let list = server.send("GET", "/", &[], b"").await.xml();
    let names: Vec<&str> =
        list.child("Buckets").unwrap().all("Bucket").map(|b| b.text_of("Name").unwrap()).collect();
    assert_eq!(names, ["bkt"]);
    assert_eq!(server.send("GET", "/bkt?location", &[], b"").await.xml().text, "");
    server.send("PUT", "/bkt/k", &[], b"x").await;
    assert_eq!(server.send("DELETE", "/bkt", &[], b"").await.error(), (409, "BucketNotEmpty".to_owned()));
    server.send("DELETE", "/bkt/k", &[], b"").await;
    assert_eq!(server.send("DELETE", "/bkt", &[], b"").await.status, 204);
    let gone = server.send("HEAD", "/bkt", &[], b"").await;
    assert_eq!((gone.status, gone.body.len()), (404, 0));
}

#[actix_rt::test]
async fn listings_have_pages_and_common_prefixes() {
    let server = Server::with_bucket().await;
    for key in ["a", "d/1", "d/2", "e%20f", "z"] {
        assert_eq!(server.send("PUT", &format!("/bkt/{key}"), &[], b"x").await.status, 200);
    }
    let page =
        server.send("GET", "/bkt?list-type=2&delimiter=/&max-keys=2&encoding-type=url", &[], b"").await.xml();
    assert_eq!(page.text_of("KeyCount"), Some("2"));
    assert_eq!(page.child("Contents").unwrap().text_of("Key"), Some("a"));
    assert_eq!(page.child("CommonPrefixes").unwrap().text_of("Prefix"), Some("d/"));
    let token = page.text_of("NextContinuationToken").unwrap();
    let uri = format!("/bkt?list-type=2&delimiter=/&encoding-type=url&continuation-token={token}");
    let rest = server.send("GET", &uri, &[], b"").await.xml();
    let keys: Vec<&str> = rest.all("Contents").map(|c| c.text_of("Key").unwrap()).collect();
    assert_eq!((keys.as_slice(), rest.text_of("IsTruncated")), (["e%20f", "z"].as_slice(), Some("false")));
    let first = server.send("GET", "/bkt?marker=d/2", &[], b"").await.xml();
    assert_eq!(first.all("Contents").count(), 2);
    let versions = server.send("GET", "/bkt?versions&max-keys=3", &[], b"").await.xml();
    assert_eq!(versions.all("Version").count(), 3);
    assert_eq!(versions.text_of("NextKeyMarker"), Some("d/2"));
    let refused = server.send("GET", "/bkt?list-type=2&continuation-token=nonsense!", &[], b"").await;
    assert_eq!(refused.error(), (400, "InvalidArgument".to_owned()));
}

#[actix_rt::test]
async fn probes_find_a_bucket_without_configuration() {
    let server = Server::with_bucket().await;
    for (sub, status, word) in [("abac", 501, "NotImplemented")] {
        let response = server.send("GET", &format!("/bkt?{sub}"), &[], b"").await;
        assert_eq!(response.status, status, "{sub}");
        assert!(response.text().contains(word), "{sub}: {}", response.text());
        let missing = server.send("GET", &format!("/missing?{sub}"), &[], b"").await;
        assert_eq!(missing.element("Code"), "NoSuchBucket", "{sub}");
        let put = server.send("PUT", &format!("/bkt?{sub}"), &[], b"<x/>").await;
        assert_eq!(put.error(), (501, "NotImplemented".to_owned()), "{sub}");
    }
}

#[actix_rt::test]
async fn a_subdomain_names_the_bucket() {
    let server = Server::with_bucket().await;
    server.send("PUT", "/bkt/k", &[], b"body").await;
    // The request has no signature. `AccessDenied` shows that the bucket was found by its host name.
    let response = server.raw("GET", "/k", &[("host", "bkt.s3.example.com")], b"").await;
    assert_eq!(response.error(), (403, "AccessDenied".to_owned()));
}
