//! Tests of the recognition of shortages.

use super::*;

#[test]
fn only_a_lack_of_resources_is_a_shortage() {
    let harmless = "(vips:7): VIPS-WARNING **: Unknown field with tag 42034\n".repeat(2000);
    assert!(!reports_shortage(harmless.as_bytes()));
    assert!(reports_shortage((harmless + "VIPS-WARNING **: Out of memory --- size == 48MB").as_bytes()));
}
