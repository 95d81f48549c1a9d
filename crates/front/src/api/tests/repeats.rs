//! Requests that a client sends again because it has lost the reply.

use futures_util::future::join_all;

use super::Server;
use super::multipart::complete;
use super::multipart::create;
use super::website::PAGES;
use super::website::website;

#[actix_rt::test]
async fn a_rename_with_a_token_happens_once() {
    let server = Server::with_bucket().await;
    let rename = async |token| {
        let headers = [("x-amz-rename-source", "log"), ("x-amz-client-token", token)];
        server.send("PUT", "/bkt/log.1?renameObject", &headers, b"").await.status
    };
    server.send("PUT", "/bkt/log", &[], b"yesterday").await;
    assert_eq!(join_all((0..4).map(|_| rename("one"))).await, [200; 4]);
    assert_eq!(rename("two").await, 404);
    server.send("PUT", "/bkt/log", &[], b"today").await;
    assert_eq!(rename("one").await, 200);
    assert_eq!(server.send("GET", "/bkt/log.1", &[], b"").await.text(), "yesterday");
    assert_eq!(rename("two").await, 200);
    assert_eq!(server.send("GET", "/bkt/log.1", &[], b"").await.text(), "today");
}

#[actix_rt::test]
async fn only_the_same_end_of_an_upload_succeeds_again() {
    let server = Server::with_bucket().await;
    let abort =
        async |id: &str| server.send("DELETE", &format!("/bkt/k?uploadId={id}"), &[], b"").await.status;
    let aborted = create(&server, &[]).await;
    assert_eq!((abort(&aborted).await, abort(&aborted).await), (204, 204));
    let id = create(&server, &[]).await;
    let part = server.send("PUT", &format!("/bkt/k?partNumber=1&uploadId={id}"), &[], b"part").await;
    let parts = [(1, part.header("etag").unwrap())];
    assert_eq!(complete(&server, &aborted, &parts).await.status, 404);
    assert_eq!(
        (complete(&server, &id, &parts).await.status, complete(&server, &id, &parts).await.status),
        (200, 200)
    );
    assert_eq!(
        complete(&server, &id, &[parts[0], (2, parts[0].1)]).await.error(),
        (404, "NoSuchUpload".to_owned())
    );
    assert_eq!(abort(&id).await, 404);
}

#[actix_rt::test]
async fn the_restore_of_a_cold_object_belongs_to_its_content() {
    let server = Server::with_bucket().await;
    let restore = async || {
        server
            .send("POST", "/bkt/k?restore", &[], b"<RestoreRequest><Days>1</Days></RestoreRequest>")
            .await
            .status
    };
    let is_restored =
        async || server.send("HEAD", "/bkt/k", &[], b"").await.header("x-amz-restore").is_some();
    for content in [&b"one"[..], b"two"] {
        server.send("PUT", "/bkt/k", &[("x-amz-storage-class", "GLACIER")], content).await;
        assert!(!is_restored().await);
        assert_eq!((restore().await, restore().await), (202, 200));
        assert!(is_restored().await);
    }
    server.send("PUT", "/bkt/k", &[("x-amz-storage-class", "GLACIER_IR")], b"").await;
    assert_eq!(restore().await, 403);
}

#[actix_rt::test]
async fn a_resumed_download_gets_the_whole_object_if_that_has_changed() {
    let server = website(PAGES).await;
    let old = server.send("PUT", "/bkt/k", &[], b"0123456789").await.header("etag").unwrap().to_owned();
    let resume = async |range, known: &str| {
        let headers = [("range", range), ("if-range", known)];
        let (object, page) = (
            server.send("GET", "/bkt/k", &headers, b"").await,
            server.request_page("GET", "bkt.web.example.com", "/k", &headers).await,
        );
        assert_eq!(object.status, page.status, "{range} {known}");
        (object.status, if object.status < 300 { object.text().to_owned() } else { String::new() })
    };
    assert_eq!(resume("bytes=7-", &old).await, (206, "789".to_owned()));
    let head = server.send("HEAD", "/bkt/k", &[], b"").await;
    assert_eq!(resume("bytes=7-", head.header("last-modified").unwrap()).await, (206, "789".to_owned()));
    assert_eq!(resume("bytes=10-", &old).await.0, 416);
    assert_eq!(resume("bytes=7-", "Wed, 21 Oct 2015 07:28:00 GMT").await, (200, "0123456789".to_owned()));
    server.send("PUT", "/bkt/k", &[], b"abcde").await;
    assert_eq!(resume("bytes=2-", &old).await, (200, "abcde".to_owned()));
    assert_eq!(resume("bytes=7-", &old).await, (200, "abcde".to_owned()));
}
