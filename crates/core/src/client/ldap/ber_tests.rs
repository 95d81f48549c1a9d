#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;

#[test]
fn numbers_and_lengths_are_as_short_as_possible() {
    assert_eq!(number(INTEGER, 0), [2, 1, 0]);
    assert_eq!(number(INTEGER, 127), [2, 1, 127]);
    assert_eq!(number(INTEGER, 128), [2, 2, 0, 128]);
    assert_eq!(element(OCTETS, &[7; 127])[..3], [4, 127, 7]);
    assert_eq!(element(OCTETS, &[7; 300])[..5], [4, 0x82, 1, 44, 7]);
}

#[test]
fn filters_have_the_bytes_of_the_standard() {
    let encoded = |text| hex::encode(filter(&SearchFilter::parse(text).unwrap()));
    assert_eq!(encoded("(&(a=b)(!(c=*)))"), "a00da306040161040162a203870163");
    assert_eq!(encoded("(a=b*c*)"), "a40b0401613006800162810163");
    assert_eq!(encoded("(a:dn:1:=b)"), "a90c8101318201618301628401ff");
}

#[test]
fn the_reader_accepts_long_lengths_and_refuses_wrong_ones() {
    // Active Directory writes every length with four bytes.
    assert_eq!(BerReader(&[4, 0x84, 0, 0, 0, 1, 9]).take(OCTETS), Some(&[9][..]));
    let huge = [&[4, 0x89][..], &[0xff; 9]].concat();
    for wrong in [&[][..], &[4], &[4, 2, 0], &[4, 0x80, 0, 0], &[4, 0x82, 1], &[5, 0], &huge] {
        assert_eq!(BerReader(wrong).take(OCTETS), None, "{wrong:?}");
    }
}
