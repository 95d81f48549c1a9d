//! Encrypted objects: writes, reads, copies and multipart uploads with each kind of encryption.

use super::Response;
use super::Server;
use crate::ops::encryption::Settings;
use crate::s3::encryption::ManagedEncryption;

type Headers = Vec<(&'static str, &'static str)>;

/// Size of an object that has a part file and does not end at a segment boundary.
const LARGE: usize = 300_001;

fn customer(key: &'static str, md5: &'static str) -> Headers {
    vec![
        ("x-amz-server-side-encryption-customer-algorithm", "AES256"),
        ("x-amz-server-side-encryption-customer-key", key),
        ("x-amz-server-side-encryption-customer-key-md5", md5),
    ]
}

fn customer_key() -> Headers {
    customer("pO3upElrwuEXSoFwCfnZPdSsmt/xWeFa0N9KgDijwVs=", "DWygnHRtgiJ77HCm+1rvHw==")
}

fn other_customer_key() -> Headers {
    customer("6b+WOZ1T3cqZMxgThRcXAQBrS5mXKdDUphvpxptl9/4=", "arxBvwY2V4SiOne6yppVPQ==")
}

fn source_key_headers(key: Headers) -> Headers {
    let name = |name: &str| match name.rsplit_once("customer-").unwrap().1 {
        "algorithm" => "x-amz-copy-source-server-side-encryption-customer-algorithm",
        "key" => "x-amz-copy-source-server-side-encryption-customer-key",
        _ => "x-amz-copy-source-server-side-encryption-customer-key-md5",
    };
    key.into_iter().map(|(given, value)| (name(given), value)).collect()
}

/// Returns the headers to write an object with each kind of encryption, and the headers to read it.
fn kinds() -> [(Headers, Headers); 4] {
    let method = "x-amz-server-side-encryption";
    let kms = vec![(method, "aws:kms"), ("x-amz-server-side-encryption-aws-kms-key-id", "orders")];
    [(vec![], vec![]), (vec![(method, "AES256")], vec![]), (kms, vec![]), (customer_key(), customer_key())]
}

fn body(size: usize) -> Vec<u8> {
    (0..size).map(|number| (number % 251) as u8).collect()
}

async fn server() -> Server {
    let server = Server::encrypting(Settings { customer_keys_without_tls: true, ..Settings::default() });
    assert_eq!(server.send("PUT", "/bkt", &[], b"").await.status, 200);
    server
}

fn arn_of(key: &str) -> String {
    let kind = if key.starts_with("alias/") { "" } else { "key/" };
    if key.starts_with("arn:") {
        key.to_owned()
    } else {
        format!("arn:aws:kms:us-east-1:000000000000:{kind}{key}")
    }
}

/// Checks that the reply has exactly the expected encryption headers.
fn assert_encryption_headers(response: &Response, expected: &Headers) {
    for (name, value) in expected.iter().filter(|(name, _)| !name.ends_with("customer-key")) {
        let value = if name.ends_with("key-id") { arn_of(value) } else { (*value).to_owned() };
        assert_eq!(response.header(name), Some(&*value), "{name}");
    }
    let returned =
        response.headers.iter().filter(|(name, _)| name.contains("server-side-encryption")).count();
    assert_eq!(returned, expected.iter().filter(|(name, _)| !name.ends_with("customer-key")).count());
}

#[actix_rt::test]
async fn objects_of_every_encryption_are_written_and_read() {
    let server = server().await;
    for size in [0, 1, 40_000, LARGE] {
        let body = body(size);
        for (write, read) in kinds() {
            let put = server.send("PUT", "/bkt/k", &write, &body).await;
            assert_eq!(put.status, 200, "{}", put.text());
            assert_encryption_headers(&put, &write);
            let get = server.send("GET", "/bkt/k", &read, b"").await;
            assert_eq!((get.status, get.body == body), (200, true), "{size} {write:?}");
            assert_encryption_headers(&get, &write);
            let head = server.send("HEAD", "/bkt/k", &read, b"").await;
            assert_eq!(head.header("etag"), put.header("etag"));
            assert_encryption_headers(&head, &write);
            if size > 100 {
                let range = [&read[..], &[("range", "bytes=70-39999")]].concat();
                let part = server.send("GET", "/bkt/k", &range, b"").await;
                assert_eq!((part.status, part.body == body[70..40_000]), (206, true), "{size} {write:?}");
            }
        }
    }
}

/// The content of encrypted objects is in no file of the server.
#[actix_rt::test]
async fn encrypted_objects_are_not_readable_on_disk() {
    let server = server().await;
    let word = b"a-word-that-must-not-be-found";
    let large = word.repeat(LARGE / word.len());
    for (number, (write, _)) in kinds().iter().enumerate() {
        assert_eq!(server.send("PUT", &format!("/bkt/small{number}"), write, word).await.status, 200);
        assert_eq!(server.send("PUT", &format!("/bkt/large{number}"), write, &large).await.status, 200);
        let found = server.fixture.files_with(word);
        assert_eq!(found, 2, "of the objects that are not encrypted alone: {write:?}");
    }
}

#[actix_rt::test]
async fn reads_require_the_correct_customer_key() {
    let server = server().await;
    server.send("PUT", "/bkt/c", &customer_key(), b"hello").await;
    server.send("PUT", "/bkt/p", &[], b"hello").await;
    for (uri, key, status) in [
        ("/bkt/c", vec![], 400),
        ("/bkt/c", other_customer_key(), 403),
        ("/bkt/p", customer_key(), 400),
        ("/bkt/p", vec![("x-amz-server-side-encryption", "AES256")], 400),
    ] {
        assert_eq!(server.send("GET", uri, &key, b"").await.status, status, "{uri} {key:?}");
        assert_eq!(server.send("HEAD", uri, &key, b"").await.status, status, "{uri} {key:?}");
        let headers = [&key[..], &[("x-amz-object-attributes", "ObjectSize")]].concat();
        let attributes = server.send("GET", &format!("{uri}?attributes"), &headers, b"").await;
        assert_eq!(attributes.status, status, "{uri} {key:?}");
    }
}

/// SSE-C keys are only accepted over TLS, and this server uses plain HTTP.
#[actix_rt::test]
async fn customer_keys_are_refused_without_tls() {
    let server = Server::with_bucket().await;
    let refused = server.send("PUT", "/bkt/k", &customer_key(), b"hello").await;
    assert_eq!(refused.error(), (400, "InvalidRequest".to_owned()));
    assert_eq!(server.send("GET", "/bkt/k", &customer_key(), b"").await.status, 404);
}

#[actix_rt::test]
async fn a_copy_can_have_another_encryption() {
    let server = server().await;
    for size in [5, LARGE] {
        let body = body(size);
        for (from, read) in kinds() {
            assert_eq!(server.send("PUT", "/bkt/from", &from, &body).await.status, 200);
            for (to, read_copy) in kinds().into_iter().chain([(other_customer_key(), other_customer_key())]) {
                let source = [("x-amz-copy-source", "/bkt/from")];
                let headers = [&source[..], &source_key_headers(read.clone()), &to].concat();
                let copied = server.send("PUT", "/bkt/to", &headers, b"").await;
                assert_eq!(copied.status, 200, "{from:?} → {to:?}: {}", copied.text());
                assert_encryption_headers(&copied, &to);
                let get = server.send("GET", "/bkt/to", &read_copy, b"").await;
                assert_eq!((get.status, get.body == body), (200, true), "{from:?} → {to:?}");
                assert_encryption_headers(&get, &to);
            }
            let without = server.send("PUT", "/bkt/to", &[("x-amz-copy-source", "/bkt/from")], b"").await;
            assert_eq!(without.status == 200, read.is_empty(), "{from:?}");
        }
    }
}

#[actix_rt::test]
async fn all_parts_of_an_upload_have_the_same_encryption() {
    let server = server().await;
    let (first, last) = (body(5 << 20), body(70));
    for (write, read) in kinds() {
        let created = server.send("POST", "/bkt/k?uploads", &write, b"").await;
        assert_encryption_headers(&created, &write);
        let id = created.element("UploadId");
        let mut list = String::new();
        for (number, part) in [(1, &first), (2, &last)] {
            let uri = format!("/bkt/k?partNumber={number}&uploadId={id}");
            if write != read || write.is_empty() {
                assert_eq!(server.send("PUT", &uri, &customer_key(), part).await.status, 400);
            } else {
                assert_eq!(server.send("PUT", &uri, &[], part).await.status, 400);
                assert_eq!(server.send("PUT", &uri, &other_customer_key(), part).await.status, 400);
            }
            let put = server.send("PUT", &uri, &read, part).await;
            assert_eq!(put.status, 200, "{}", put.text());
            assert_encryption_headers(&put, &write);
            let etag = put.header("etag").unwrap().replace('"', "");
            list += &format!("<Part><PartNumber>{number}</PartNumber><ETag>{etag}</ETag></Part>");
        }
        let list = format!("<CompleteMultipartUpload>{list}</CompleteMultipartUpload>");
        let uri = format!("/bkt/k?uploadId={id}");
        if write == customer_key() {
            assert_eq!(server.send("POST", &uri, &other_customer_key(), list.as_bytes()).await.status, 400);
        }
        let done = server.send("POST", &uri, &read, list.as_bytes()).await;
        assert_eq!(done.status, 200, "{}", done.text());
        assert_encryption_headers(&done, &write);
        let get = server.send("GET", "/bkt/k", &read, b"").await;
        assert!(get.body == [&first[..], &last].concat(), "{write:?}");
        let across = [&read[..], &[("range", "bytes=5242870-5242890")]].concat();
        let get = server.send("GET", "/bkt/k", &across, b"").await;
        assert_eq!(get.body, [&first[5_242_870..], &last[..11]].concat(), "{write:?}");
    }
}

#[actix_rt::test]
async fn the_bucket_encryption_applies_to_new_objects() {
    let server = server().await;
    let none = server.send("GET", "/bkt?encryption", &[], b"").await;
    assert_eq!(none.error(), (404, "ServerSideEncryptionConfigurationNotFoundError".to_owned()));
    let (algorithm, key) =
        ("<SSEAlgorithm>aws:kms</SSEAlgorithm>", "<KMSMasterKeyID>orders</KMSMasterKeyID>");
    let default =
        format!("<ApplyServerSideEncryptionByDefault>{algorithm}{key}</ApplyServerSideEncryptionByDefault>");
    let blocked = "<BlockedEncryptionTypes><EncryptionType>SSE-C</EncryptionType></BlockedEncryptionTypes>";
    let root = "ServerSideEncryptionConfiguration";
    let document = format!("<{root}><Rule>{default}{blocked}</Rule></{root}>");
    assert_eq!(server.send("PUT", "/bkt?encryption", &[], document.as_bytes()).await.status, 200);
    let found = server.send("GET", "/bkt?encryption", &[], b"").await;
    assert!(found.text().contains(&default) && found.text().contains(blocked), "{}", found.text());

    let put = server.send("PUT", "/bkt/k", &[], b"hello").await;
    assert_eq!(put.header("x-amz-server-side-encryption-aws-kms-key-id"), Some(&*arn_of("orders")));
    let requested =
        server.send("PUT", "/bkt/k", &[("x-amz-server-side-encryption", "AES256")], b"hello").await;
    assert_eq!(requested.header("x-amz-server-side-encryption"), Some("AES256"));
    assert_eq!(
        server.send("PUT", "/bkt/k", &customer_key(), b"hello").await.error(),
        (403, "AccessDenied".to_owned())
    );

    assert_eq!(server.send("DELETE", "/bkt?encryption", &[], b"").await.status, 204);
    let put = server.send("PUT", "/bkt/k", &[], b"hello").await;
    assert_eq!(put.header("x-amz-server-side-encryption"), None);
}

/// The key of an object changes without a change to its data or ETag.
#[actix_rt::test]
async fn an_object_gets_another_key_without_a_rewrite() {
    let server = server().await;
    let document = b"<ObjectEncryption><SSE-KMS><KMSKeyArn>new</KMSKeyArn></SSE-KMS></ObjectEncryption>";
    let body = body(LARGE);
    for (number, (write, read)) in kinds().iter().enumerate() {
        let put = server.send("PUT", "/bkt/k", write, &body).await;
        let updated = server.send("PUT", "/bkt/k?encryption", &[], document).await;
        if number == 0 || number == 3 {
            assert_eq!(updated.error(), (400, "InvalidRequest".to_owned()));
            continue;
        }
        assert_eq!(updated.status, 200, "{}", updated.text());
        let get = server.send("GET", "/bkt/k", read, b"").await;
        assert_eq!(get.header("x-amz-server-side-encryption-aws-kms-key-id"), Some(&*arn_of("new")));
        assert_eq!((get.header("etag"), get.body == body), (put.header("etag"), true));
    }
}

#[actix_rt::test]
async fn a_deployment_can_encrypt_all_objects_by_default() {
    let server = Server::encrypting(Settings { default: Some(ManagedEncryption::S3), ..Settings::default() });
    server.send("PUT", "/bkt", &[], b"").await;
    assert_eq!(server.send("GET", "/bkt?encryption", &[], b"").await.status, 200);
    let put = server.send("PUT", "/bkt/k", &[], b"hello").await;
    assert_eq!(put.header("x-amz-server-side-encryption"), Some("AES256"));
    assert_eq!(put.header("etag"), Some("\"5d41402abc4b2a76b9719d911017c592\""), "the MD5 of the bytes");
}

#[actix_rt::test]
async fn a_copy_with_another_encryption_keeps_the_checksum_algorithm() {
    let server = server().await;
    let algorithm = [("x-amz-checksum-sha256", "LPJNul+wow4m6DsqxbninhsWHlwfp0JecwQzYpOLmCQ=")];
    assert_eq!(server.send("PUT", "/bkt/source", &algorithm, b"hello").await.status, 200);
    for (write, read) in kinds() {
        let copy = [&write[..], &[("x-amz-copy-source", "/bkt/source")]].concat();
        let copied = server.send("PUT", "/bkt/copy", &copy, b"").await;
        assert_eq!(copied.element("ChecksumSHA256"), algorithm[0].1, "{write:?}");
        let read = [&read[..], &[("x-amz-checksum-mode", "ENABLED")]].concat();
        let head = server.send("HEAD", "/bkt/copy", &read, b"").await;
        assert_eq!(head.header("x-amz-checksum-sha256"), Some(algorithm[0].1), "{write:?}");
        let other = [&copy[..], &[("x-amz-checksum-algorithm", "CRC32")]].concat();
        assert_eq!(server.send("PUT", "/bkt/copy", &other, b"").await.element("ChecksumCRC32"), "NhCmhg==");
    }
}

#[actix_rt::test]
async fn objects_return_whether_they_have_a_bucket_key() {
    const BUCKET_KEY: &str = "x-amz-server-side-encryption-bucket-key-enabled";
    let server = server().await;
    let (kms, on, off) =
        (("x-amz-server-side-encryption", "aws:kms"), (BUCKET_KEY, "true"), (BUCKET_KEY, "false"));
    let s3 = ("x-amz-server-side-encryption", "AES256");
    let check = async |headers: &[(&str, &str)], expected: Option<&str>| {
        let put = server.send("PUT", "/bkt/k", headers, b"x").await;
        assert_eq!((put.status, put.header(BUCKET_KEY)), (200, expected), "{headers:?}");
        for method in ["GET", "HEAD"] {
            assert_eq!(server.send(method, "/bkt/k", &[], b"").await.header(BUCKET_KEY), expected);
        }
    };
    check(&[kms], None).await;
    check(&[kms, on], Some("true")).await;
    check(&[s3, on], None).await;
    let rule =
        b"<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>aws:kms\
        </SSEAlgorithm></ApplyServerSideEncryptionByDefault><BucketKeyEnabled>true</BucketKeyEnabled></Rule>\
        </ServerSideEncryptionConfiguration>";
    assert_eq!(server.send("PUT", "/bkt?encryption", &[], rule).await.status, 200);
    check(&[], Some("true")).await;
    check(&[kms], Some("true")).await;
    check(&[off], None).await;
    let copied = server.send("PUT", "/bkt/copy", &[("x-amz-copy-source", "/bkt/k")], b"").await;
    assert_eq!(copied.header(BUCKET_KEY), Some("true"));
    let upload = server.send("POST", "/bkt/m?uploads", &[off], b"").await;
    assert_eq!((upload.status, upload.header(BUCKET_KEY)), (200, None));
    let refused = server.send("PUT", "/bkt/k", &[(BUCKET_KEY, "yes")], b"x").await;
    assert_eq!(refused.error(), (400, "InvalidArgument".to_owned()));
}

#[actix_rt::test]
async fn a_read_with_an_intact_key_of_another_length_is_denied() {
    let server = Server::with_bucket().await;
    server.send("PUT", "/bkt/k", &customer_key(), b"secret").await;
    let read = async |md5| server.send("GET", "/bkt/k", &customer("YWJj", md5), b"").await.error();
    assert_eq!(read("kAFQmDzST7DWlj99KOF/cg==").await, (403, "AccessDenied".to_owned()));
    assert_eq!(read("DWygnHRtgiJ77HCm+1rvHw==").await, (400, "InvalidArgument".to_owned()));
}

#[actix_rt::test]
async fn a_block_of_customer_keys_covers_open_uploads_and_appends() {
    let (server, key) = (server().await, customer_key());
    server.send("PUT", "/bkt/log", &key, b"x").await;
    let (upload, parts) = server.upload_of_one_part(&key, &key).await;
    let append = [&key[..], &[("x-amz-write-offset-bytes", "1")]].concat();
    for (blocked, status) in [("SSE-C", 403), ("NONE", 200)] {
        let rule = format!(
            "<ServerSideEncryptionConfiguration><Rule><BlockedEncryptionTypes><EncryptionType>{blocked}</EncryptionType>\
            </BlockedEncryptionTypes></Rule></ServerSideEncryptionConfiguration>"
        );
        assert_eq!(server.send("PUT", "/bkt?encryption", &[], rule.as_bytes()).await.status, 200);
        assert_eq!(server.send("GET", "/bkt/log", &key, b"").await.text(), "x");
        assert_eq!(server.send("PUT", "/bkt/log", &append, b"y").await.status, status);
        assert_eq!(server.send("PUT", &format!("{upload}&partNumber=2"), &key, b"y").await.status, status);
        assert_eq!(server.send("POST", &upload, &[], parts.as_bytes()).await.status, status);
    }
}
