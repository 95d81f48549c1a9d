use super::*;

#[test]
fn text_that_a_header_cannot_carry_becomes_one_word() {
    assert_eq!(encode("a b\t=?_"), "a b\t=?_");
    for (text, word) in
        [("Köln am_Rhein?", "=?UTF-8?Q?K=C3=B6ln_am=5FRhein=3F?="), ("a\r\nb", "=?UTF-8?B?YQ0KYg==?=")]
    {
        assert_eq!(encode(text), word);
        assert_eq!(decode(word).as_deref(), Some(text));
    }
}

#[test]
fn only_one_valid_word_in_utf8_is_decoded() {
    assert_eq!(decode("=?utf-8?b?b25l?=").as_deref(), Some("one"));
    for value in [
        "one",
        "=?=",
        "=?UTF-8?Q?=F?=",
        "=?UTF-8?Q?=FF?=",
        "=?UTF-8?B?=?=",
        "=?GBK?Q?a?=",
        "=?UTF-8?Q?a?= =?UTF-8?Q?b?=",
    ] {
        assert_eq!(decode(value), None, "{value}");
    }
}
