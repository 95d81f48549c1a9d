use super::*;

#[test]
fn mc_adds_up_only_as_many_drives_as_hold_content() {
    assert_eq!(first_index(&[100; 4], 396), 0, "4+2 on six drives");
    assert_eq!(first_index(&[100; 4], 198), 2, "three copies on six drives");
    assert_eq!(first_index(&[100; 2], 33), 1, "three volumes on one drive");
    assert_eq!(first_index(&[], 0), 0, "shared engines");
}
