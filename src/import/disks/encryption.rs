//! Keys of encrypted objects.
//!
//! Each object has its own key, which is stored encrypted with a data key. That one is stored encrypted with the key of the server
//! (`MINIO_KMS_SECRET_KEY`). Both are bound to the name of the object.

use std::collections::BTreeMap;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use hmac::Hmac;
use hmac::KeyInit as _;
use hmac::Mac as _;
use serde::Deserialize;
use sha2::Sha256;
use zeroize::Zeroizing;

use super::dare;
use super::records::ObjectRecord;

/// A key of 256 bits.
pub type Key = Zeroizing<[u8; 32]>;

/// Only way in which object keys are encrypted since 2018.
const ALGORITHM: &str = "DAREv2-HMAC-SHA256";

/// Key of a MinIO server without an external key service.
pub struct ServerKey {
    name: String,
    key: Key,
}

/// An encrypted data key as servers wrote it before 2023.
#[derive(Deserialize)]
struct OldDataKey {
    aead: String,
    iv: String,
    nonce: String,
    bytes: String,
}

impl ServerKey {
    /// Reads the value of `MINIO_KMS_SECRET_KEY`: the name, a colon, and the key in Base64.
    pub fn parse(setting: &str) -> Option<Self> {
        let (name, key) = setting.split_once(':')?;
        let key = Zeroizing::new(BASE64.decode(key).ok()?);
        Some(Self { name: name.into(), key: Zeroizing::new(key.as_slice().try_into().ok()?) })
    }

    /// Decrypts a data key, which the server encrypted for this context.
    pub fn data_key(
        &self,
        name: &str,
        sealed: &[u8],
        context: &BTreeMap<String, String>,
    ) -> Result<Key, String> {
        if name != self.name {
            return Err(format!(
                "it is encrypted with the KMS key {name}, and the given key is {}",
                self.name
            ));
        }
        let (cipher, sealed) = old_data_key(sealed).unwrap_or_else(|| (0, sealed.to_vec()));
        let parts = sealed.split_last_chunk::<28>().filter(|_| cipher == 0);
        let (sealed, random) = parts.ok_or("its data key has an unknown format")?;
        let mut nonce = [0; 12];
        nonce.copy_from_slice(&random[16..]);
        let key = derive(&*self.key, &[&random[..16]]);
        let opened = dare::open(0, &key, nonce, sealed, canonical(context).as_bytes()).map(Zeroizing::new);
        let opened = opened.and_then(|key| key.as_slice().try_into().ok());
        opened.map(Zeroizing::new).ok_or_else(|| format!("the given key {name} does not decrypt it"))
    }
}

/// Returns the key of an object; `None` if it is not encrypted.
pub fn object_key(
    server: Option<&ServerKey>,
    record: &ObjectRecord,
    bucket: &str,
    key: &str,
) -> Result<Option<Key>, String> {
    let text = |name: &str| record.internal(&format!("server-side-encryption-{name}"));
    let decode = |name: &str| text(name).and_then(|text| BASE64.decode(text).ok());
    if text("seal-algorithm").is_none() && text("iv").is_none() {
        return Ok(None);
    }
    let (domain, sealed) = if text("s3-sealed-key").is_some() {
        ("SSE-S3", decode("s3-sealed-key"))
    } else if text("kms-sealed-key").is_some() {
        ("SSE-KMS", decode("kms-sealed-key"))
    } else {
        return Err("it is encrypted with a key that only its client has (SSE-C)".into());
    };
    let name = String::from_utf8_lossy(text("s3-kms-key-id").unwrap_or_default()).into_owned();
    let server =
        server.ok_or_else(|| format!("it is encrypted with the KMS key {name}, which is not given"))?;
    let (Some(sealed), Some(iv), Some(data_key)) = (sealed, decode("iv"), decode("s3-kms-sealed-key")) else {
        return Err("the metadata of its encryption is incomplete".into());
    };
    if text("seal-algorithm") != Some(ALGORITHM.as_bytes()) {
        return Err("its encryption is too old".into());
    }
    let path = format!("{bucket}/{}", key.trim_end_matches('/'));
    let mut context: BTreeMap<String, String> =
        decode("context").and_then(|text| serde_json::from_slice(&text).ok()).unwrap_or_default();
    context.entry(bucket.into()).or_insert_with(|| path.clone());
    let data_key = server.data_key(&name, &data_key, &context)?;
    let sealing = derive(&*data_key, &[&iv, domain.as_bytes(), ALGORITHM.as_bytes(), path.as_bytes()]);
    let opened = dare::decrypt(sealing, &sealed).and_then(|key| key.as_slice().try_into().ok());
    opened.map(|key| Some(Zeroizing::new(key))).ok_or_else(|| "its key is damaged".into())
}

/// Returns the key of a part. Objects that were uploaded in one piece have a single key.
pub fn part_key(object: &Key, record: &ObjectRecord, part: usize) -> Key {
    let number = record.part_numbers[part] as u32;
    match record.internal("encrypted-multipart") {
        Some(_) => derive(&**object, &[&number.to_le_bytes()]),
        None => object.clone(),
    }
}

/// Decrypts an ETag.
pub fn etag(object: &Key, sealed: &[u8]) -> Option<String> {
    dare::decrypt(derive(&**object, &[b"SSE-etag"]), sealed).map(hex::encode)
}

/// Decrypts the checksums of an object.
pub fn checksums(object: &Key, sealed: &[u8]) -> Option<Vec<u8>> {
    dare::decrypt(derive(&**object, &[b"object-checksum"]), sealed)
}

fn derive(key: &[u8], message: &[&[u8]]) -> Key {
    let mut hmac = Hmac::<Sha256>::new_from_slice(key).unwrap_or_else(|_| Hmac::new(&[0; 64].into()));
    message.iter().for_each(|part| hmac.update(part));
    Zeroizing::new(hmac.finalize().into_bytes().into())
}

/// Returns the cipher, and the encrypted key in the newer format.
fn old_data_key(sealed: &[u8]) -> Option<(u8, Vec<u8>)> {
    let old: OldDataKey = serde_json::from_slice(sealed).ok()?;
    let parts: Result<Vec<Vec<u8>>, _> =
        [old.bytes, old.iv, old.nonce].iter().map(|part| BASE64.decode(part)).collect();
    Some((u8::from(old.aead != "AES-256-GCM-HMAC-SHA-256"), parts.ok()?.concat()))
}

/// Writes the context as MinIO does: sorted, and with more escapes than JSON needs.
fn canonical(context: &BTreeMap<String, String>) -> String {
    let mut text = String::new();
    for character in serde_json::to_string(context).unwrap_or_default().chars() {
        match character {
            '<' | '>' | '&' | '\u{2028}' | '\u{2029}' => text += &format!("\\u{:04x}", u32::from(character)),
            _ => text.push(character),
        }
    }
    text.replace("\\b", "\\u0008").replace("\\f", "\\u000c")
}
