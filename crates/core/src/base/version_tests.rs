#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;

#[test]
fn version_ids_are_hexadecimal_or_null() {
    let id = VersionId::new(0x1f, 2);
    assert_eq!(id.to_string(), "000000000000001f0000000000000002");
    assert_eq!(id.to_string().parse(), Ok(id));
    assert_eq!(id.to_null().to_string(), "null");
    assert_eq!("null".parse(), Ok(VersionId::NULL));
    for text in ["", "NULL", "1f", "+00000000000001f0000000000000002", &"0".repeat(32), &"f".repeat(32)] {
        assert_eq!(text.parse::<VersionId>(), Err(ParseIdError), "{text}");
    }
}

#[test]
fn imported_versions_have_a_uuid_and_a_position() {
    let text = "9f6c3be2-463f-4771-a6c7-1204baaa3ff2";
    let named: VersionId = text.parse().unwrap();
    assert!(named.needs_position() && !named.is_null() && named != VersionId::NULL);
    assert_eq!(named.to_string(), text);
    let known = VersionId::imported(7, named.uuid().unwrap());
    assert_eq!((known.number(), known.to_string().as_str(), known.uuid()), (7, text, named.uuid()));
    assert!(!known.needs_position() && known != named);
    assert!(
        VersionId::new(7, 0).position() < known.position()
            && known.position() < VersionId::new(8, 0).position(),
        "the number decides the order"
    );
    let marker: VersionId = known.marker().parse().unwrap();
    assert!(marker.is_same(known) && marker.uuid().is_none() && marker.position() == known.position());
    for text in [
        "9f6c3be2463f-4771-a6c7-1204baaa3ff2",
        "9F6C3BE2-463f-4771-a6c7-1204baaa3ff2",
        "9f6c3be2-463f-4771-a6c7-1204baaa3ff",
    ] {
        assert!(text.parse::<VersionId>().is_err(), "{text}");
    }
}

#[test]
fn a_null_version_keeps_its_position_in_the_order() {
    let [first, second] = [VersionId::new(7, 1), VersionId::new(7, 2)];
    assert!(VersionId::NULL.position() < first.position() && first.position() < second.to_null().position());
    assert!(first.to_null().is_same(second.to_null()) && second.to_null().is_same(VersionId::NULL));
    assert!(first.is_same(first) && !first.is_same(second) && !first.is_same(first.to_null()));
    assert_eq!(VersionId::from_position(first.position()), first);
}
