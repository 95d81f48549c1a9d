use super::*;

#[test]
fn a_token_includes_its_ancestors_but_no_descendant_and_no_other_branch() {
    let snapshot = FencingToken::default().next(1);
    let (original, clone) = (snapshot.next(2), snapshot.next(3));
    assert!([FencingToken::default(), snapshot, original].into_iter().all(|seen| original.includes(seen)));
    assert!([snapshot, clone, clone.next(4)].into_iter().all(|stale| !stale.includes(original)));
}
