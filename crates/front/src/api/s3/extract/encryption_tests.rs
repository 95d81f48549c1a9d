#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use crate::api::s3::extract::tests::request;

const KEY: &str = "pO3upElrwuEXSoFwCfnZPdSsmt/xWeFa0N9KgDijwVs=";
const MD5: &str = "DWygnHRtgiJ77HCm+1rvHw==";

fn kms(id: &str, context: &str) -> EncryptionRequest {
    let (encryption, context) = (ManagedEncryption::Kms(id.to_owned()), context.to_owned());
    EncryptionRequest::Managed { encryption, context, bucket_key: None }
}

#[test]
fn encryption_headers_are_parsed() {
    let parsed = |headers: &[(&str, &str)]| requested(&request("", headers)).unwrap();
    assert_eq!(parsed(&[]), EncryptionRequest::Default { bucket_key: None });
    assert_eq!(
        parsed(&[(ALGORITHM, "AES256")]),
        EncryptionRequest::Managed {
            encryption: ManagedEncryption::S3,
            context: String::new(),
            bucket_key: None
        }
    );
    assert_eq!(parsed(&[(ALGORITHM, "aws:kms")]), kms("aws/s3", ""));
    assert_eq!(parsed(&[(ALGORITHM, "aws:kms"), (KMS_KEY, "k"), (CONTEXT, "e30=")]), kms("k", "e30="));
    let [algorithm, key, md5] = CUSTOMER_KEY_HEADERS;
    let customer = parsed(&[(algorithm, "AES256"), (key, KEY), (md5, MD5)]);
    assert!(matches!(customer, EncryptionRequest::Customer(key) if key.md5() == MD5));
}

#[test]
fn contradictory_headers_are_refused() {
    let [algorithm, key, md5] = CUSTOMER_KEY_HEADERS;
    let customer = [(algorithm, "AES256"), (key, KEY), (md5, MD5)];
    for (headers, code) in [
        (vec![(ALGORITHM, "aes:kms")], ErrorCode::InvalidArgument),
        (vec![(ALGORITHM, "aws:kms:dsse")], ErrorCode::NotImplemented),
        (vec![(ALGORITHM, "AES256"), (KMS_KEY, "k")], ErrorCode::InvalidArgument),
        (vec![(KMS_KEY, "k")], ErrorCode::InvalidArgument),
        (vec![(ALGORITHM, "aws:kms"), (KMS_KEY, "alias/")], ErrorCode::InvalidArgument),
        (vec![(ALGORITHM, "aws:kms"), (CONTEXT, "no json")], ErrorCode::InvalidArgument),
        ([&customer[..], &[(ALGORITHM, "AES256")]].concat(), ErrorCode::InvalidArgument),
        (customer[1..].to_vec(), ErrorCode::InvalidArgument),
        (vec![(algorithm, "AES192"), (key, KEY), (md5, MD5)], ErrorCode::InvalidEncryptionAlgorithmError),
    ] {
        assert_eq!(requested(&request("", &headers)).unwrap_err().code, code, "{headers:?}");
    }
    let read = reading_key(&request("", &[(ALGORITHM, "AES256")]));
    assert_eq!(read.unwrap_err().code, ErrorCode::InvalidArgument);
}
