use super::*;

#[test]
fn garbage_collection_begins_at_a_fifth_and_ends_at_a_tenth() {
    const GIB: u64 = 1 << 30;
    assert!(!is_due(false, 0, 0));
    assert!(!is_due(false, GIB / 5 - 1, GIB));
    assert!(is_due(false, GIB / 5 + 1, GIB));
    assert!(is_due(true, GIB / 5 - 1, GIB));
    assert!(is_due(true, GIB / 10 + 1, GIB));
    assert!(!is_due(true, GIB / 10 - 1, GIB));
    assert!(!is_due(true, 0, 0));
}

#[test]
fn garbage_of_one_file_is_not_collected() {
    assert!(!is_due(false, FILE_BYTES, FILE_BYTES));
    assert!(is_due(false, FILE_BYTES + 1, FILE_BYTES + 1));
}
