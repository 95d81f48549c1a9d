#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;

fn blob(number: u8) -> BlobId {
    BlobId::from_bytes([number; 16])
}

/// Number of a blob, its owners, and the volumes of its copies.
type MergedBlob = (u8, String, Vec<usize>);

/// Merges references and copies of these blobs. Returns for each blob its owners and the volumes of its
/// copies.
fn merge(
    references: &[Result<(u8, char), &'static str>],
    copies: &[(u8, usize)],
) -> Result<Vec<MergedBlob>, &'static str> {
    let references = references.iter().map(|reference| reference.map(|(id, owner)| (blob(id), owner)));
    let copy = |&(id, volume): &(u8, usize)| Copy { blob: blob(id), shard: None, volume, summary: Ok(()) };
    let copies: Vec<Copy<()>> = copies.iter().map(copy).collect();
    let mut blobs = MergedBlobs::new(references, &copies);
    let mut merged = Vec::new();
    while let Some((blob, copies)) = blobs.next_blob()? {
        let mut owners = String::new();
        while let Some(owner) = blobs.next_reference(blob)? {
            owners.push(owner);
        }
        merged.push((blob.as_bytes()[0], owners, copies.iter().map(|copy| copy.volume).collect()));
    }
    Ok(merged)
}

#[test]
fn each_blob_has_all_its_references_and_copies() {
    assert_eq!(merge(&[], &[]), Ok(Vec::new()));
    let references = [Ok((1, 'a')), Ok((3, 'b')), Ok((3, 'c')), Ok((4, 'd'))];
    let copies = [(2, 0), (3, 0), (3, 1), (5, 1)];
    let expected =
        [(1, "a", vec![]), (2, "", vec![0]), (3, "bc", vec![0, 1]), (4, "d", vec![]), (5, "", vec![1])];
    let expected = expected.map(|(blob, owners, volumes)| (blob, owners.to_owned(), volumes));
    assert_eq!(merge(&references, &copies), Ok(expected.to_vec()));
}

#[test]
fn an_error_ends_the_merge() {
    assert_eq!(merge(&[Err("first")], &[(1, 0)]), Err("first"));
    assert_eq!(merge(&[Ok((1, 'a')), Err("second")], &[]), Err("second"));
}
