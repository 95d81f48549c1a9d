#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;

#[test]
fn a_share_is_a_number_or_a_percentage() {
    for (text, ratio) in
        [("1", 1.0), ("0", 0.0), ("0.01", 0.01), ("1%", 0.01), ("12.5 %", 0.125), ("100%", 1.0)]
    {
        assert_eq!(text.parse::<Share>().unwrap().as_ratio(), ratio, "{text}");
    }
    for text in ["", "%", "2", "101%", "-1", "NaN", "inf", "one"] {
        assert!(text.parse::<Share>().is_err(), "{text}");
    }
}
