#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;

#[test]
fn no_id_of_format_13_has_a_flag() {
    for number in (0..32).map(|bit| 1 << bit).chain([u32::MAX]) {
        for kind in 1..=4 {
            let text = format!("0000019b00000000{number:08x}{kind:02x}");
            let id: TrashId = text.parse().unwrap();
            assert_eq!((id.number, id.flags, id.to_string()), (number, TrashFlags::empty(), text));
        }
    }
}

#[test]
fn ids_have_the_order_of_their_bytes() {
    let texts = (0..2).flat_map(|number| (0..=255).map(move |last| format!("{number:024x}{last:02x}")));
    let ids = Vec::from_iter(texts.filter_map(|text| text.parse::<TrashId>().ok()));
    assert_eq!(ids.len(), 2 * 32 * 6);
    assert!(ids.is_sorted() && ids.is_sorted_by_key(|id| id.to_bytes()));
}
