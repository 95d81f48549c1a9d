//! Answers that AWS was recorded to give, and those that MinIO's clients get instead.

use super::Server;
use super::multipart::create;

const MINIO: [(&str, &str); 1] = [("user-agent", "MinIO (linux; amd64) minio-go/v7")];

#[actix_rt::test]
async fn a_listing_has_whole_seconds_and_skips_the_folder_of_its_marker() {
    let server = Server::with_bucket().await;
    for key in ["d/1", "d/2", "e", "f", "g"] {
        server.send("PUT", &format!("/bkt/{key}"), &[], b"").await;
    }
    for query in ["marker=d%2F1", "list-type=2&start-after=d%2F1", "versions&key-marker=d%2F1"] {
        let uri = format!("/bkt?delimiter=%2F&{query}");
        let (of_aws, of_minio) =
            (server.send("GET", &uri, &[], b"").await, server.send("GET", &uri, &MINIO, b"").await);
        assert!(
            of_aws.xml().child("CommonPrefixes").is_none()
                && of_minio.xml().child("CommonPrefixes").is_some(),
            "{query}"
        );
        assert_eq!(of_aws.text().matches(".000Z").count(), 3);
        assert!(of_aws.text().contains(">d/1<"), "the marker is returned as sent");
    }
}

#[actix_rt::test]
async fn text_in_metadata_becomes_an_encoded_word_that_can_be_sent_back() {
    let server = Server::with_bucket().await;
    let uri = format!("/bkt/k?x-amz-meta-town={}", "%C3%B6".repeat(1000));
    assert_eq!(server.presigned("PUT", &uri, &[], b"").await.status, 200);
    let word = format!("=?UTF-8?Q?{}?=", "=C3=B6".repeat(1000));
    assert_eq!(server.send("HEAD", "/bkt/k", &[], b"").await.header("x-amz-meta-town"), Some(&*word));
    assert_eq!(server.send("PUT", "/bkt/k", &[("x-amz-meta-town", &word)], b"").await.status, 200);
    assert_eq!(server.send("HEAD", "/bkt/k", &[], b"").await.header("x-amz-meta-town"), Some(&*word));
    let with_spaces = "=?UTF-8?Q?=20a=20?=";
    server.send("PUT", "/bkt/k", &[("x-amz-meta-town", with_spaces)], b"").await;
    assert_eq!(server.send("HEAD", "/bkt/k", &[], b"").await.header("x-amz-meta-town"), Some(with_spaces));
    server.presigned("PUT", "/bkt/k?x-amz-meta-town=%C3%B6", &MINIO, b"").await;
    assert_eq!(server.send("HEAD", "/bkt/k", &[], b"").await.header("x-amz-meta-town"), Some("ö"));
}

#[actix_rt::test]
async fn the_id_of_a_key_is_returned_as_an_arn() {
    let server = Server::with_bucket().await;
    let header = "x-amz-server-side-encryption-aws-kms-key-id";
    let put = server
        .send("PUT", "/bkt/k", &[("x-amz-server-side-encryption", "aws:kms"), (header, "orders")], b"x")
        .await;
    assert_eq!(put.header(header), Some("arn:aws:kms:us-east-1:000000000000:key/orders"));
    assert_eq!(server.send("HEAD", "/bkt/k", &MINIO, b"").await.header(header), Some("orders"));
}

#[actix_rt::test]
async fn the_checksums_of_parts_count_only_if_the_completion_names_them() {
    let server = Server::with_bucket().await;
    let (header, crc32) = ("x-amz-checksum-crc32", "jNwWgw==");
    let complete = async |listed: &str, headers: &[(&str, &str)]| {
        let id = create(&server, &[]).await;
        let uri = format!("/bkt/k?partNumber=1&uploadId={id}");
        assert_eq!(
            server.send("PUT", &uri, &[(header, "AAAAAA==")], b"x").await.error(),
            (400, "BadDigest".to_owned())
        );
        let part = server.send("PUT", &uri, &[(header, crc32)], b"x").await;
        assert_eq!(part.header(header), Some(crc32));
        let fields = format!(
            "<PartNumber>1</PartNumber><ETag>{}</ETag><ChecksumCRC32>{listed}</ChecksumCRC32>",
            part.header("etag").unwrap()
        );
        let document = format!("<CompleteMultipartUpload><Part>{fields}</Part></CompleteMultipartUpload>");
        server.send("POST", &format!("/bkt/k?uploadId={id}"), headers, document.as_bytes()).await
    };
    assert!(complete(crc32, &[]).await.xml().child("ChecksumCRC64NVME").is_some());
    assert_eq!(complete(crc32, &[(header, crc32)]).await.element("ChecksumCRC32"), crc32);
    assert_eq!(complete(crc32, &[(header, "AAAAAA==")]).await.error(), (400, "BadDigest".to_owned()));
    assert_eq!(complete("AAAAAA==", &[]).await.error(), (400, "InvalidPart".to_owned()));
}

#[actix_rt::test]
async fn a_conditional_completion_conflicts_with_a_change_during_the_upload() {
    let server = Server::with_bucket().await;
    server.send("PUT", "/bkt/k", &[], b"old").await;
    let id = create(&server, &[]).await;
    let part = server.send("PUT", &format!("/bkt/k?partNumber=1&uploadId={id}"), &[], b"x").await;
    let fields = format!("<PartNumber>1</PartNumber><ETag>{}</ETag>", part.header("etag").unwrap());
    let document = format!("<CompleteMultipartUpload><Part>{fields}</Part></CompleteMultipartUpload>");
    let complete = async |headers: &[(&str, &str)]| {
        server.send("POST", &format!("/bkt/k?uploadId={id}"), headers, document.as_bytes()).await.status
    };
    assert_eq!(complete(&[("if-none-match", "*")]).await, 412);
    server.send("DELETE", "/bkt/k", &[], b"").await;
    assert_eq!((complete(&[("if-none-match", "*")]).await, complete(&[]).await), (409, 200));
}

#[actix_rt::test]
async fn a_bare_copy_onto_itself_needs_a_default_encryption() {
    let server = Server::with_bucket().await;
    let copy = async || server.send("PUT", "/bkt/k", &[("x-amz-copy-source", "bkt/k")], b"").await;
    server.send("PUT", "/bkt/k", &[("x-amz-server-side-encryption", "aws:kms")], b"x").await;
    assert_eq!(copy().await.status, 400);
    let rule = "<Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>AES256</SSEAlgorithm></ApplyServerSideEncryptionByDefault></Rule>";
    let document = format!("<ServerSideEncryptionConfiguration>{rule}</ServerSideEncryptionConfiguration>");
    server.send("PUT", "/bkt?encryption", &[], document.as_bytes()).await;
    assert_eq!(copy().await.header("x-amz-server-side-encryption"), Some("AES256"));
}

#[actix_rt::test]
async fn a_policy_on_a_key_applies_to_all_its_ids() {
    let server = Server::with_bucket().await;
    let (header, arn) =
        ("x-amz-server-side-encryption-aws-kms-key-id", "arn:aws:kms:us-east-1:000000000000:key/orders");
    let put = async |id| {
        server
            .send("PUT", "/bkt/k", &[("x-amz-server-side-encryption", "aws:kms"), (header, id)], b"x")
            .await
            .status
    };
    for (operator, value, expected) in [
        ("StringEquals", arn, [403, 403, 403, 200]),
        ("StringNotEquals", "orders", [200, 200, 200, 403]),
        ("ArnNotEquals", arn, [200, 200, 200, 403]),
        ("StringEqualsIgnoreCase", "alias/Orders", [403, 403, 403, 200]),
        ("StringNotEquals", "alias/team/orders", [403; 4]),
        ("StringEquals", "alias/team/orders", [403, 403, 403, 200]),
        ("StringLike", "alias/*", [200, 403, 200, 200]),
        ("StringLike", "alias/ord*", [403, 403, 403, 200]),
        ("ArnLike", "arn:aws:kms:*:*:key/ord*", [403, 403, 403, 200]),
        ("ArnLike", "arn:aws:kms:*:111122223333:key/*", [200; 4]),
    ] {
        let policy = format!(
            r#"{{"Version":"2012-10-17","Statement":[{{"Effect":"Deny","Principal":"*","Action":"s3:PutObject",
            "Resource":"arn:aws:s3:::bkt/*","Condition":{{"{operator}":{{"s3:{header}":"{value}"}}}}}}]}}"#
        );
        assert_eq!(server.send("PUT", "/bkt?policy", &[], policy.as_bytes()).await.status, 204);
        assert_eq!(
            [put("orders").await, put("alias/orders").await, put(arn).await, put("other").await],
            expected,
            "{operator}"
        );
    }
}
