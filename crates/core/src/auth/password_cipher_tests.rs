#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;
use crate::sys::entropy::seeded;

/// Returns a document that starts with the head of the tests: a salt of sevens, and the nonce 1, 2, 3 ….
fn encrypted(cipher: u8, segments: &str) -> Vec<u8> {
    let mut document = vec![7; SALT_BYTES];
    document.push(cipher);
    document.extend_from_slice(&[1, 2, 3, 4, 5, 6, 7, 8]);
    document.extend_from_slice(&hex::decode(segments).unwrap());
    document
}

/// The segments were computed with the Go library that MinIO uses.
#[test]
fn documents_of_other_implementations_are_decrypted() {
    let password = Secret::new("correct-horse".to_owned());
    for (cipher, segments) in [
        (AES_256_GCM, "6dee78b0fd857d0ce4cc365aaeca1ebe2031016b3c"),
        (CHACHA20_POLY1305, "6bc5c2272cb22bc550468c711a04a766c250679409"),
    ] {
        let document = decrypt_document(&password, &encrypted(cipher, segments));
        assert_eq!(document.unwrap().as_slice(), [0, 1, 2, 3, 4], "{cipher}");
    }
    let empty = encrypted(AES_256_GCM, "def164b9d664dcabab6fcd6852d79cf6");
    assert!(decrypt_document(&password, &empty).unwrap().is_empty());
}

/// Documents of every length have the tags that the Go library computes.
#[test]
fn long_documents_consist_of_segments() {
    let password = Secret::new("correct-horse".to_owned());
    let head: [u8; HEAD_BYTES] = encrypted(AES_256_GCM, "").try_into().unwrap();
    let key = derive_key(&password, &head[..SALT_BYTES]).unwrap();
    let cipher = Aes256Gcm::new((&*key).into());
    let segments = Segments::new(&cipher, *head.last_chunk().unwrap()).unwrap();
    for (length, bytes, tag) in [
        (16_384, 16_400, "6ded1325f0a2724aecfe7f76a7efe702"),
        (16_385, 16_417, "421844c429134fd4bd85c55dcbd81444"),
        (40_000, 40_048, "cbafaf7c871714b48cff91fcedeb8b83"),
    ] {
        let document: Vec<u8> = (0..length).map(|at| u8::try_from(at % 251).unwrap()).collect();
        let mut encrypted = Vec::new();
        segments.encrypt(&document, &mut encrypted).unwrap();
        assert_eq!(
            (encrypted.len(), hex::encode(encrypted.last_chunk::<16>().unwrap()).as_str()),
            (bytes, tag)
        );
        assert_eq!(segments.decrypt(&encrypted).unwrap().as_slice(), document);
        // A missing end, and segments in another order, are noticed.
        if length > SEGMENT_BYTES {
            assert!(segments.decrypt(&encrypted[..SEGMENT_BYTES + TAG_BYTES]).is_none());
            encrypted.rotate_left(SEGMENT_BYTES + TAG_BYTES);
            assert!(segments.decrypt(&encrypted).is_none());
        }
    }
}

#[test]
fn only_the_same_password_decrypts_a_document() {
    let password = Secret::new("correct-horse".to_owned());
    let mut document = encrypt_document(&password, b"{}", &seeded()).unwrap();
    assert_eq!(decrypt_document(&password, &document).unwrap().as_slice(), b"{}");
    let other = Secret::new("battery-staple".to_owned());
    assert_eq!(decrypt_document(&other, &document), Err(DecryptError::Password));
    *document.last_mut().unwrap() ^= 1;
    assert_eq!(decrypt_document(&password, &document), Err(DecryptError::Password));
    assert_eq!(decrypt_document(&password, b"{\"plain\":true}"), Err(DecryptError::Format));
    document[SALT_BYTES] = 2;
    assert_eq!(decrypt_document(&password, &document), Err(DecryptError::Cipher(2)));
}
