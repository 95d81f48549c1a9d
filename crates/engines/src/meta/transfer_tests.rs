use super::*;
use crate::meta::keys;
use crate::meta::records::Cursor;

fn row(name: &str, position: &[u8]) -> Row {
    Row::of(keys::system(name), &Cursor { position: position.to_vec() })
}

#[test]
fn rows_have_fixed_bytes() {
    let bytes = encode(&row("a", b"x"));
    assert_eq!(bytes, [11, 1, b'a', 11, 1, 0, 0, 0, 0, 0, 0, 0, 0, 1, b'x']);
    assert_eq!(decompress::<Row>(&compress(&row("a", b"x")).unwrap()), Some(row("a", b"x")));
}

#[test]
fn rows_that_cannot_be_stored_are_refused() {
    assert_eq!(decode::<Row>(&[11, 1, b'a', 2, 1, 0]), None, "too short for a revision");
    assert_eq!(decode::<RowKey>(&[12, 1, b'a']), None, "an unknown column family");
}

#[test]
fn a_digest_depends_on_all_but_the_revision() {
    let (key, mut value) = row("a", b"x").into_parts();
    value[codec::REVISION].fill(7);
    let digest = row("a", b"x").digest(b"salt");
    assert_eq!(Row::new(key, value).digest(b"salt"), digest);
    for other in
        [row("b", b"x").digest(b"salt"), row("a", b"y").digest(b"salt"), row("a", b"x").digest(b"other")]
    {
        assert_ne!(other, digest);
    }
}
