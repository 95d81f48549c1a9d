#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;

fn number(text: &str) -> Number {
    Number::parse(text).unwrap()
}

#[test]
fn arithmetic_is_exact_when_the_digits_fit() {
    for (one, operator, other, result) in [
        ("7", Operator::Divide, "2", "3"),
        ("7.0", Operator::Divide, "2", "3.5"),
        ("0.1", Operator::Add, "0.2", "0.3"),
        ("7", Operator::Remainder, "4", "3"),
        ("9223372036854775807", Operator::Add, "0.5", "9223372036854775807.5"),
        ("1e300", Operator::Multiply, "10", &format!("1{}", "0".repeat(301))),
    ] {
        assert_eq!(number(one).combine(operator, number(other)).unwrap().to_string(), result);
    }
    let overflow = number("9223372036854775807").combine(Operator::Add, number("1"));
    assert_eq!(overflow.unwrap_err().code, ErrorCode::IntegerOverflow);
    assert!(number("1").combine(Operator::Divide, number("0.0")).is_err());
    assert_eq!(Number::shortest(0.1).to_string(), "0.1");
    assert_eq!(Number::Float(9.3e18).to_integer(), None);
    for wrong in ["", "x", "nan", "inf", "1,5", "0x10"] {
        assert!(Number::parse(wrong).is_none(), "{wrong}");
    }
}

#[test]
fn numeric_text_compares_as_a_number() {
    let text = |text: &str| Value::Text(text.to_owned());
    assert_eq!(text("10").compare(&Value::integer(9)), Some(Ordering::Greater));
    assert_eq!(text("10").compare(&text("9")), Some(Ordering::Less));
    assert_eq!(text("x").compare(&Value::integer(9)), None);
}
