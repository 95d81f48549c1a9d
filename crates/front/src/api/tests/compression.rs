//! Clients see no difference between a bucket with compression and one without.

use super::Server;
use super::forms::post_as;
use crate::store::fixture::noise;
use crate::store::fixture::text;
use crate::store::records::Quota;

const SIZE: usize = 700_001;

impl Server {
    async fn compressing() -> Self {
        let server = Self::with_bucket().await;
        server.service.set_bucket_compression("bkt", Some(true)).await.unwrap();
        server
    }

    /// Checks the content of an object. Returns the number of bytes that the volumes have got since `before`.
    async fn added_for(&self, key: &str, content: &[u8], before: &mut usize) -> usize {
        assert!(self.send("GET", key, &[], b"").await.body == content, "{key}");
        let now = self.fixture.stored_bytes();
        now - std::mem::replace(before, now)
    }
}

#[actix_rt::test]
async fn sizes_etags_checksums_and_quotas_count_the_bytes_of_the_client() {
    let (server, content) = (Server::compressing().await, text(1, SIZE));
    server.send("PUT", "/plain", &[], b"").await;
    let mut seen = Vec::new();
    for key in ["/bkt/key", "/plain/key"] {
        server.send("PUT", key, &[], &content).await;
        let head = server.send("HEAD", key, &[("x-amz-checksum-mode", "ENABLED")], b"").await;
        let part = server.send("GET", key, &[("range", "bytes=262000-263000")], b"").await;
        assert!(part.body == content[262_000..=263_000]);
        let headers =
            [head.header("etag"), head.header("x-amz-checksum-crc64nvme"), part.header("content-range")];
        seen.push(headers.map(|header| header.unwrap().to_owned()));
    }
    assert_eq!(seen[0], seen[1]);
    assert!(server.fixture.stored_bytes() < SIZE * 4 / 3);
    let listing = server.send("GET", "/bkt?list-type=2", &[], b"").await;
    assert!(String::from_utf8_lossy(&listing.body).contains(&format!("<Size>{SIZE}</Size>")));
    let quota = Quota { objects: None, bytes: Some(2 * SIZE as u64 - 1) };
    assert_eq!(server.service.set_quota("bkt", quota).await.unwrap().bytes, SIZE as u64);
    assert_eq!(server.send("PUT", "/bkt/second", &[], &content).await.error().1, "QuotaExceeded");
}

#[actix_rt::test]
async fn every_way_to_write_follows_the_bucket() {
    let (server, content, mut stored) = (Server::compressing().await, text(1, SIZE), 0);
    let shrunk = 1..SIZE / 3;
    server.send("PUT", "/bkt/key", &[], &content).await;
    assert!(shrunk.contains(&server.added_for("/bkt/key", &content, &mut stored).await));

    server.send("PUT", "/bkt/key", &[("x-amz-write-offset-bytes", &SIZE.to_string())], &content).await;
    assert!(shrunk.contains(&server.added_for("/bkt/key", &content.repeat(2), &mut stored).await));

    let (file, condition) = (std::str::from_utf8(&content).unwrap(), r#"{"key":"form"}"#);
    assert_eq!(
        post_as(&server, &super::credentials(), condition, &[("key", "form")], file).await.status,
        204
    );
    assert!(shrunk.contains(&server.added_for("/bkt/form", &content, &mut stored).await));

    let source = [("x-amz-copy-source", "/bkt/form"), ("x-amz-copy-source-range", "bytes=5-600000")];
    for (key, headers, body, expected) in [
        ("/bkt/part", &[][..], &content[..], &content[..]),
        ("/bkt/range", &source[..], &[][..], &content[5..=600_000]),
    ] {
        let id = server.send("POST", &format!("{key}?uploads"), &[], b"").await.element("UploadId");
        let upload = format!("{key}?uploadId={id}");
        let part = server.send("PUT", &format!("{upload}&partNumber=1"), headers, body).await;
        let etag =
            if headers.is_empty() { part.header("etag").unwrap().to_owned() } else { part.element("ETag") };
        let parts = format!(
            "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{etag}</ETag></Part></CompleteMultipartUpload>"
        );
        server.send("POST", &upload, &[], parts.as_bytes()).await;
        assert!(shrunk.contains(&server.added_for(key, expected, &mut stored).await), "{key}");
    }

    server.send("PUT", "/bkt/copy", &source[..1], b"").await;
    assert_eq!(server.added_for("/bkt/copy", &content, &mut stored).await, 0, "the copy shares the blob");
}

#[actix_rt::test]
async fn encrypted_bodies_are_not_compressed() {
    let (server, content, mut stored) = (Server::compressing().await, text(1, SIZE), 0);
    server.send("PUT", "/bkt/secret", &[("x-amz-server-side-encryption", "AES256")], &content).await;
    assert!(server.added_for("/bkt/secret", &content, &mut stored).await > SIZE);

    server.send("PUT", "/bkt/open", &[("x-amz-copy-source", "/bkt/secret")], b"").await;
    assert!((1..SIZE / 3).contains(&server.added_for("/bkt/open", &content, &mut stored).await));

    let headers = [("x-amz-copy-source", "/bkt/open"), ("x-amz-server-side-encryption", "AES256")];
    server.send("PUT", "/bkt/again", &headers, b"").await;
    assert!(server.added_for("/bkt/again", &content, &mut stored).await > SIZE);
}

#[actix_rt::test]
async fn a_zstd_file_of_a_client_is_not_unpacked() {
    let server = Server::compressing().await;
    // A valid zstd frame: the header, and a last block of 100,000 raw bytes.
    let header = [0x28, 0xB5, 0x2F, 0xFD, 0xA0, 0xA0, 0x86, 0x01, 0x00, 0x01, 0x35, 0x0C];
    for block in [noise(1, 100_000), text(1, 100_000)] {
        let file = [&header[..], &block[..]].concat();
        server.send("PUT", "/bkt/dump.zst", &[("content-encoding", "zstd")], &file).await;
        let get = server.send("GET", "/bkt/dump.zst", &[], b"").await;
        assert!(get.body == file && get.header("content-encoding") == Some("zstd"));
    }
}
