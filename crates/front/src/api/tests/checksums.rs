use super::Response;
use super::Server;
use crate::auth::sign::SignedPayload;
use crate::s3::checksum::Checksum;
use crate::s3::checksum::ChecksumAlgorithm;
use crate::s3::checksum::Hasher;

const SHOWN: (&str, &str) = ("x-amz-checksum-mode", "ENABLED");

fn of(algorithm: ChecksumAlgorithm, bytes: &[u8]) -> Checksum {
    let mut hasher = Hasher::new(algorithm);
    hasher.update(bytes);
    hasher.finish()
}

fn sum(algorithm: ChecksumAlgorithm, bytes: &[u8]) -> String {
    of(algorithm, bytes).to_base64()
}

#[actix_rt::test]
async fn objects_keep_the_checksum_that_the_client_sent() {
    let server = Server::with_bucket().await;
    // One body is stored in the metadata, the other in a part file.
    for body in [b"hello".to_vec(), vec![7; 300_000]] {
        for algorithm in ChecksumAlgorithm::ALL {
            let (name, value) = (algorithm.header(), sum(algorithm, &body));
            let headers = [(name, value.as_str()), ("x-amz-sdk-checksum-algorithm", algorithm.name())];
            let put = server.send("PUT", "/bkt/k", &headers, &body).await;
            assert_eq!((put.status, put.header(name)), (200, Some(value.as_str())), "{}", put.text());
            let wrong = server.send("PUT", "/bkt/k", &headers, b"other").await;
            assert_eq!(wrong.error(), (400, "BadDigest".to_owned()), "{name}");
            for method in ["GET", "HEAD"] {
                let read = server.send(method, "/bkt/k", &[SHOWN], b"").await;
                assert_eq!(read.header(name), Some(value.as_str()), "{method}");
            }
            let attributes = [("x-amz-object-attributes", "Checksum")];
            let attributes = server.send("GET", "/bkt/k?attributes", &attributes, b"").await.xml();
            let checksum = attributes.child("Checksum").unwrap();
            assert_eq!(checksum.text_of(algorithm.element()), Some(value.as_str()));
        }
    }
}

#[actix_rt::test]
async fn trailers_contain_every_checksum() {
    let server = Server::with_bucket().await;
    for algorithm in ChecksumAlgorithm::ALL {
        let (name, value) = (algorithm.header(), sum(algorithm, b"hello"));
        let headers = [
            ("content-encoding", "aws-chunked"),
            ("x-amz-decoded-content-length", "5"),
            ("x-amz-trailer", name),
            ("x-amz-sdk-checksum-algorithm", algorithm.name()),
        ];
        let put = |text: &str| format!("5\r\n{text}\r\n0\r\n{name}:{value}\r\n\r\n").into_bytes();
        let (right, wrong) = (put("hello"), put("hallo"));
        let right = server.send_as(SignedPayload::UnsignedChunks, "PUT", "/bkt/k", &headers, &right).await;
        assert_eq!((right.status, right.header(name)), (200, Some(value.as_str())), "{}", right.text());
        let wrong = server.send_as(SignedPayload::UnsignedChunks, "PUT", "/bkt/k", &headers, &wrong).await;
        assert_eq!(wrong.error(), (400, "BadDigest".to_owned()), "{name}");
    }
}

#[actix_rt::test]
async fn copies_can_have_every_checksum() {
    let server = Server::with_bucket().await;
    server.send("PUT", "/bkt/source", &[], b"hello").await;
    for algorithm in ChecksumAlgorithm::ALL {
        let value = sum(algorithm, b"hello");
        let source = ("x-amz-copy-source", "/bkt/source");
        let headers = [source, ("x-amz-checksum-algorithm", algorithm.name())];
        let copied = server.send("PUT", "/bkt/copy", &headers, b"").await;
        assert_eq!(copied.element(algorithm.element()), value);
        let again = server.send("PUT", "/bkt/copy2", &[("x-amz-copy-source", "/bkt/copy")], b"").await;
        assert_eq!(again.element(algorithm.element()), value, "a copy keeps the algorithm");
    }
}

async fn create(server: &Server, algorithm: ChecksumAlgorithm, kind: &str) -> Response {
    let headers = [("x-amz-checksum-algorithm", algorithm.name()), ("x-amz-checksum-type", kind)];
    server.send("POST", "/bkt/k?uploads", &headers, b"").await
}

#[actix_rt::test]
async fn multipart_objects_have_composite_checksums() {
    let server = Server::with_bucket().await;
    for algorithm in ChecksumAlgorithm::ALL {
        let created = create(&server, algorithm, "COMPOSITE").await;
        if algorithm == ChecksumAlgorithm::Crc64Nvme {
            assert_eq!(created.error(), (400, "InvalidRequest".to_owned()));
            continue;
        }
        let (name, element) = (algorithm.header(), algorithm.element());
        let upload = format!("/bkt/k?uploadId={}", created.element("UploadId"));
        let value = sum(algorithm, b"hello");
        let sent = [(name, value.as_str())];
        let part = server.send("PUT", &format!("{upload}&partNumber=1"), &sent, b"hello").await;
        assert_eq!((part.status, part.header(name)), (200, Some(value.as_str())), "{}", part.text());
        let listed = server.send("GET", &upload, &[], b"").await.xml();
        assert_eq!(listed.text_of("ChecksumAlgorithm"), Some(algorithm.name()));
        assert_eq!(listed.child("Part").unwrap().text_of(element), Some(value.as_str()));

        let document = |value: &str| {
            let etag = part.header("etag").unwrap();
            format!(
                "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{etag}</ETag>\
                 <{element}>{value}</{element}></Part></CompleteMultipartUpload>"
            )
        };
        let wrong = document(&sum(algorithm, b"other"));
        let wrong = server.send("POST", &upload, &[], wrong.as_bytes()).await;
        assert_eq!(wrong.error(), (400, "InvalidPart".to_owned()), "{name}");
        let composite = format!("{}-1", sum(algorithm, of(algorithm, b"hello").value()));
        let expected = [(name, composite.as_str()), ("x-amz-checksum-type", "COMPOSITE")];
        let done = server.send("POST", &upload, &expected, document(&value).as_bytes()).await;
        assert_eq!((done.status, done.element(element)), (200, composite.clone()), "{}", done.text());
        let head = server.send("HEAD", "/bkt/k", &[SHOWN], b"").await;
        assert_eq!(head.header(name), Some(composite.as_str()));
        assert_eq!(head.header("x-amz-checksum-type"), Some("COMPOSITE"));
    }
}

#[actix_rt::test]
async fn digests_of_parts_are_disregarded_with_their_type_if_the_upload_has_no_algorithm() {
    let server = Server::with_bucket().await;
    let upload = format!(
        "/bkt/k?uploadId={}",
        server.send("POST", "/bkt/k?uploads", &[], b"").await.element("UploadId")
    );
    let digest = [("x-amz-checksum-sha256", &*sum(ChecksumAlgorithm::Sha256, b"hello"))];
    let part = server.send("PUT", &format!("{upload}&partNumber=1"), &digest, b"hello").await;
    let etag = part.header("etag").unwrap();
    let parts = format!(
        "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{etag}</ETag></Part></CompleteMultipartUpload>"
    );
    for _ in 0..2 {
        let done =
            server.send("POST", &upload, &[("x-amz-checksum-type", "COMPOSITE")], parts.as_bytes()).await;
        assert_eq!(done.status, 200, "{}", done.text());
    }
}

#[actix_rt::test]
async fn an_upload_without_an_algorithm_verifies_a_composite_checksum() {
    let (server, crc) = (Server::with_bucket().await, ChecksumAlgorithm::Crc32c);
    let upload = format!(
        "/bkt/k?uploadId={}",
        server.send("POST", "/bkt/k?uploads", &[], b"").await.element("UploadId")
    );
    let part = server
        .send("PUT", &format!("{upload}&partNumber=1"), &[(crc.header(), &*sum(crc, b"hello"))], b"hello")
        .await;
    let etag = part.header("etag").unwrap();
    let parts = format!(
        "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{etag}</ETag></Part></CompleteMultipartUpload>"
    );
    let complete =
        async |value: &str| server.send("POST", &upload, &[(crc.header(), value)], parts.as_bytes()).await;
    for _ in 0..2 {
        assert_eq!(
            complete(&format!("{}-1", sum(crc, b"other"))).await.error(),
            (400, "BadDigest".to_owned())
        );
        let done = complete(&format!("{}-1", sum(crc, of(crc, b"hello").value()))).await;
        assert_eq!(done.element("ChecksumCRC64NVME"), sum(ChecksumAlgorithm::Crc64Nvme, b"hello"));
    }
    // Only the repetition has the checksum.
    let (upload, parts) = server.upload_of_one_part(&[], &[(crc.header(), &sum(crc, b"x"))]).await;
    let composite = format!("{}-1", sum(crc, of(crc, b"x").value()));
    for headers in [&[][..], &[(crc.header(), composite.as_str())]] {
        assert_eq!(server.send("POST", &upload, headers, parts.as_bytes()).await.status, 200);
    }
}

#[actix_rt::test]
async fn the_longest_list_of_parts_can_have_the_longest_checksums() {
    let server = Server::with_bucket().await;
    let created = create(&server, ChecksumAlgorithm::Sha512, "COMPOSITE").await;
    let (etag, value) = ("0".repeat(32), sum(ChecksumAlgorithm::Sha512, b""));
    let part = |number| {
        format!(
            "<Part>\n  <ETag>&quot;{etag}&quot;</ETag>\n  <ChecksumSHA512>{value}</ChecksumSHA512>\n  \
             <PartNumber>{number}</PartNumber>\n</Part>\n"
        )
    };
    let parts: String = (1..=10_000).map(part).collect();
    let document = format!("<CompleteMultipartUpload>{parts}</CompleteMultipartUpload>");
    let upload = format!("/bkt/k?uploadId={}", created.element("UploadId"));
    let reply = server.send("POST", &upload, &[], document.as_bytes()).await;
    assert_eq!(reply.error(), (400, "InvalidPart".to_owned()), "the list was read");
}

#[actix_rt::test]
async fn documents_are_checked_against_every_checksum() {
    let server = Server::with_bucket().await;
    let document = b"<Delete><Object><Key>a</Key></Object></Delete>";
    for algorithm in ChecksumAlgorithm::ALL {
        for (summed, status) in [(&document[..], 200), (b"other", 400)] {
            let value = sum(algorithm, summed);
            let reply = server.send("POST", "/bkt?delete", &[(algorithm.header(), &value)], document).await;
            assert_eq!(reply.status, status, "{}", reply.text());
        }
    }
}

#[actix_rt::test]
async fn only_crcs_cover_a_whole_multipart_object() {
    let server = Server::with_bucket().await;
    for algorithm in ChecksumAlgorithm::ALL {
        let status = if algorithm.name().starts_with("CRC") { 200 } else { 400 };
        let created = create(&server, algorithm, "FULL_OBJECT").await;
        assert_eq!(created.status, status, "{}", created.text());
    }
}

#[actix_rt::test]
async fn a_presigned_upload_ignores_only_the_checksum_of_a_missing_body() {
    let server = Server::with_bucket().await;
    for algorithm in ChecksumAlgorithm::ALL {
        let (name, by_sdk) =
            (algorithm.header(), format!("&x-amz-sdk-checksum-algorithm={}", algorithm.name()));
        let upload = async |signed: &[u8], more: &str| {
            let value = crate::auth::sign::encoded(&sum(algorithm, signed));
            server.presigned("PUT", &format!("/bkt/k?{name}={value}{more}"), &[], b"meow").await.status
        };
        assert_eq!(upload(b"", &by_sdk).await, 200, "{name}");
        let read = server.send("GET", "/bkt/k", &[SHOWN], b"").await;
        assert_eq!((read.text(), read.header(name)), ("meow", Some(sum(algorithm, b"meow").as_str())));
        assert_eq!((upload(b"woof", &by_sdk).await, upload(b"", "").await), (400, 400), "{name}");
        let empty = sum(algorithm, b"");
        let headers = [(name, empty.as_str()), ("x-amz-sdk-checksum-algorithm", algorithm.name())];
        assert_eq!(server.send("PUT", "/bkt/k", &headers, b"meow").await.status, 400, "{name}");
    }
}
