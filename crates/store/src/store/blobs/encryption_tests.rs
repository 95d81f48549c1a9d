#![allow(clippy::unwrap_used, reason = "tests")]

use futures_util::stream;

use super::*;
use crate::sys::entropy::SeededEntropy;

const SEGMENT: usize = Sealing::SEGMENT_BYTES;

fn cipher() -> Cipher {
    Cipher { key: DataKey::from_bytes(&[9; 32]).unwrap(), hides_md5: true }
}

fn body(size: usize) -> Vec<u8> {
    (0..size).map(|number| (number % 253) as u8).collect()
}

fn blob(number: u8) -> BlobId {
    BlobId::from_bytes([number; 16])
}

/// Returns the payload of the part file with this body.
fn payload(id: BlobId, plain: &[u8]) -> Vec<u8> {
    let (mut bytes, mut encryption) = (plain.to_vec(), UploadEncryption::new(&cipher(), id));
    bytes.chunks_mut(8 * SEGMENT).for_each(|buffer| encryption.encrypt(buffer));
    bytes.extend(encryption.finish().0);
    bytes
}

/// Decrypts ranges of part files that are read in chunks of `chunk` bytes. `last` is appended without encryption.
async fn decrypt(parts: &[(&[u8], Range<u64>)], chunk: usize, last: &[u8]) -> Result<Vec<u8>, Error> {
    let (mut ranges, mut chunks) = (VecDeque::new(), Vec::new());
    for (number, (plain, range)) in parts.iter().enumerate() {
        let id = blob(number as u8);
        let payload = payload(id, plain);
        let range = EncryptedRange::new(&cipher().key, id, plain.len() as u64, range.clone());
        for read in range.ranges_to_read() {
            let read = &payload[read.start as usize..read.end as usize];
            chunks.extend(read.chunks(chunk).map(|chunk| Ok(Bytes::copy_from_slice(chunk))));
        }
        ranges.push_back(range);
    }
    chunks.push(Ok(Bytes::copy_from_slice(last)));
    let decryption = Decryption::new(stream::iter(chunks), ranges);
    let chunks: Vec<Result<Bytes, Error>> = stream::unfold(decryption, Decryption::step).collect().await;
    Ok(chunks.into_iter().collect::<Result<Vec<_>, _>>()?.concat())
}

#[tokio::test]
async fn ranges_of_several_parts_are_decrypted_in_order() {
    let (first, second) = (body(3 * SEGMENT + 7), body(2 * SEGMENT));
    for chunk in [16 << 10, 100_000, 512 << 10] {
        let whole = 0..first.len() as u64;
        let parts = [(&first[..], whole), (&second[..], 5..SEGMENT as u64 + 1)];
        let plain = decrypt(&parts, chunk, b"the last part").await.unwrap();
        assert_eq!(plain, [&first[..], &second[5..=SEGMENT], b"the last part"].concat());
    }
}

#[tokio::test]
async fn a_part_file_with_the_id_of_another_ends_the_stream_with_an_error() {
    let plain = body(100);
    let range = EncryptedRange::new(&cipher().key, blob(1), 100, 0..100);
    let other = payload(blob(2), &plain);
    let reads = range
        .ranges_to_read()
        .map(|read| Ok(Bytes::copy_from_slice(&other[read.start as usize..read.end as usize])));
    let source = reads.chain([Ok(Bytes::from_static(b"encrypted bytes"))]);
    let decryption = Decryption::new(stream::iter(source.collect::<Vec<_>>()), VecDeque::from([range]));
    let chunks: Vec<Result<Bytes, Error>> = stream::unfold(decryption, Decryption::step).collect().await;
    assert!(matches!(chunks.as_slice(), [Err(Error::Damaged { .. })]), "{chunks:?}");
}

#[test]
fn ranges_of_an_inline_body_can_be_decrypted() {
    let plain = body(2 * SEGMENT + 9);
    let encrypted = cipher().encrypt_inline(&plain, &SeededEntropy::new(1));
    let size = plain.len() as u64;
    for range in [0..size, 0..1, size - 1..size, SEGMENT as u64 - 1..SEGMENT as u64 + 1, 3..3] {
        let found = decrypt_inline((blob(1), &encrypted), &cipher().key, size, range.clone()).unwrap();
        assert_eq!(found, plain[range.start as usize..range.end as usize]);
    }
    assert!(decrypt_inline((blob(1), &encrypted[1..]), &cipher().key, size, 0..1).is_err());
    assert!(decrypt_inline((blob(1), &[]), &cipher().key, size, 0..1).is_err());
}

#[test]
fn the_etag_is_the_md5_unless_the_cipher_hides_it() {
    let cipher = cipher();
    assert_ne!(cipher.etag([1; 16]), [1; 16]);
    assert_eq!(Cipher { hides_md5: false, ..cipher }.etag([1; 16]), [1; 16]);
}
