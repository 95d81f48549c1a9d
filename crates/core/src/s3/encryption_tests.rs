#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;

const KEY: &str = "pO3upElrwuEXSoFwCfnZPdSsmt/xWeFa0N9KgDijwVs=";
const MD5: &str = "DWygnHRtgiJ77HCm+1rvHw==";

#[test]
fn a_customer_key_requires_algorithm_and_digest() {
    let key = CustomerKey::from_headers(Some(AES256), Some(KEY), Some(MD5)).unwrap().unwrap();
    assert_eq!(key.md5(), MD5);
    assert_eq!(CustomerKey::from_headers(None, None, None), Ok(None));
    let other = "AAAAAAAAAAAAAAAAAAAAAA==";
    for (algorithm, key, md5, wrong) in [
        (None, Some(KEY), Some(MD5), InvalidCustomerKey::NoAlgorithm),
        (Some("AES192"), Some(KEY), Some(MD5), InvalidCustomerKey::Algorithm),
        (Some(AES256), None, Some(MD5), InvalidCustomerKey::NoKey),
        (Some(AES256), Some("c2hvcnQ="), Some(MD5), InvalidCustomerKey::Key),
        (Some(AES256), Some("?"), Some(MD5), InvalidCustomerKey::Key),
        (Some(AES256), Some(KEY), None, InvalidCustomerKey::NoMd5),
        (Some(AES256), Some(KEY), Some(other), InvalidCustomerKey::Md5),
    ] {
        assert_eq!(CustomerKey::from_headers(algorithm, key, md5), Err(wrong));
    }
}

#[test]
fn debug_output_contains_no_customer_key() {
    let key = CustomerKey::from_headers(Some(AES256), Some(KEY), Some(MD5)).unwrap().unwrap();
    assert_eq!(format!("{key:?}"), format!("CustomerKey {{ md5: {MD5:?}, .. }}"));
}

fn rule(inner: &str) -> Result<BucketEncryption, InvalidEncryption> {
    let root = "ServerSideEncryptionConfiguration";
    BucketEncryption::read(format!("<{root}><Rule>{inner}</Rule></{root}>").as_bytes())
}

fn default(inner: &str) -> Result<BucketEncryption, InvalidEncryption> {
    rule(&format!("<ApplyServerSideEncryptionByDefault>{inner}</ApplyServerSideEncryptionByDefault>"))
}

#[test]
fn a_written_configuration_can_be_parsed() {
    for default in [None, Some(ManagedEncryption::S3), Some(ManagedEncryption::Kms("a-key".to_owned()))] {
        for blocks_customer_keys in [None, Some(true), Some(false)] {
            let given =
                BucketEncryption { default: default.clone(), bucket_key: Some(true), blocks_customer_keys };
            assert_eq!(BucketEncryption::read(&given.write()), Ok(given));
        }
    }
    let kms = default("<SSEAlgorithm>aws:kms</SSEAlgorithm>").unwrap();
    assert_eq!(kms.default, Some(ManagedEncryption::Kms(DEFAULT_KMS_KEY.to_owned())));
    assert!(!String::from_utf8(kms.write()).unwrap().contains("KMSMasterKeyID"));
}

#[test]
fn an_update_changes_the_key_of_an_object() {
    let document =
        |inner: &str| object_encryption(format!("<ObjectEncryption>{inner}</ObjectEncryption>").as_bytes());
    assert_eq!(document("<SSE-KMS><KMSKeyArn>k</KMSKeyArn></SSE-KMS>"), Ok(("k".to_owned(), false)));
    let bucket_key = "<SSE-KMS><KMSKeyArn>k</KMSKeyArn><BucketKeyEnabled>true</BucketKeyEnabled></SSE-KMS>";
    assert_eq!(document(bucket_key), Ok(("k".to_owned(), true)));
    for wrong in ["", "<SSE-KMS/>", "<SSE-S3/>", "<SSE-KMS><KMSKeyArn> </KMSKeyArn></SSE-KMS>"] {
        assert_eq!(document(wrong), Err(Malformed), "{wrong}");
    }
}

#[test]
fn invalid_configurations_are_rejected() {
    let malformed = Err(InvalidEncryption::Malformed(Malformed));
    assert_eq!(BucketEncryption::read(b"<ServerSideEncryptionConfiguration/>"), malformed);
    assert_eq!(default(""), malformed);
    assert_eq!(default("<SSEAlgorithm>AES192</SSEAlgorithm>"), malformed);
    assert_eq!(rule("<BucketKeyEnabled>perhaps</BucketKeyEnabled>"), malformed);
    assert_eq!(rule("<BlockedEncryptionTypes/>"), malformed);
    for name in UNSUPPORTED_ALGORITHMS {
        let document = format!("<SSEAlgorithm>{name}</SSEAlgorithm>");
        assert_eq!(default(&document), Err(InvalidEncryption::Unsupported(name)));
    }
    let both = default("<SSEAlgorithm>AES256</SSEAlgorithm><KMSMasterKeyID>k</KMSMasterKeyID>");
    assert!(matches!(both, Err(InvalidEncryption::Argument(_))));
}
