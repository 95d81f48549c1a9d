use super::*;
use crate::crypto::UnsealError;
use crate::sys::entropy::seeded;

#[test]
fn a_rotation_keeps_stored_secrets_and_ends_tokens() {
    let entropy = seeded();
    let first = KeyRing::generate(&entropy);
    let (old, new) = (first.master_key(), first.rotated(&entropy).unwrap().master_key());
    let stored = old.derive("a").derive("b").seal(b"secret", "p", &entropy);
    assert_eq!(new.derive("a").derive("b").open(&stored, "p").unwrap().as_slice(), b"secret");
    assert_eq!(new.derive("a").derive("b").open(&stored, "q"), Err(UnsealError::Damaged));
    assert_eq!(old.open(&new.seal(b"later", "p", &entropy), "p"), Err(UnsealError::OtherKey));
    let token = old.derive_for_tokens("a").seal(b"forged", "p", &entropy);
    assert_eq!(new.derive_for_tokens("a").open(&token, "p"), Err(UnsealError::OtherKey));
    assert_eq!(new.fingerprint("secret"), old.fingerprint("secret"));
}

#[test]
fn a_ring_that_follows_another_loses_no_key() {
    let entropy = seeded();
    let first = KeyRing::generate(&entropy);
    let [own, other] = [(); 2].map(|()| first.rotated(&entropy).unwrap());
    for leader in [&first, &other] {
        let joined = own.following(leader);
        assert!(joined.extends(&own) && leader.ids().iter().all(|id| joined.ids().contains(id)));
        assert_eq!(joined.ids().last(), leader.ids().last());
        assert_eq!(joined.following(leader).ids(), joined.ids());
    }
}

#[test]
fn no_sealed_ring_is_taken_for_a_plain_one() {
    let entropy = seeded();
    let rings = Vec::from_iter(std::iter::successors(Some(KeyRing::generate(&entropy)), |ring| {
        ring.rotated(&entropy)
    }));
    assert_eq!(rings.len(), KeyRing::KEYS_MAX);
    for ring in rings {
        assert_eq!(KeyRing::from_bytes(ring.expose()).unwrap().expose(), ring.expose());
        let sealed = ring.master_key().seal(ring.expose(), "p", &entropy);
        assert!(KeyRing::from_bytes(&sealed).is_none());
        assert_eq!([&sealed[..], ring.expose()].map(KeyRing::count_in), [ring.0.len(); 2]);
    }
}
