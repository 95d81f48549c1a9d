//! Tests of XML with namespaces.

use super::parse;

#[test]
fn content_keeps_its_meaning_without_the_declarations_around_it() {
    let document =
        r#"<a xmlns="one" xmlns:b="two">x &amp; <b:c b:d="1" e="&quot;" xml:lang="en"><f/></b:c>y</a>"#;
    let content = parse(document.as_bytes()).unwrap().content();
    let expected =
        r#"x &amp; <c xmlns="two" xmlns:a0="two" a0:d="1" e="&quot;" xml:lang="en"><f xmlns="one"></f></c>y"#;
    assert_eq!(content, expected);
    assert_eq!(parse(format!("<a>{content}</a>").as_bytes()).unwrap().content(), expected);
}

#[test]
fn documents_that_a_reply_could_not_repeat_are_refused() {
    let deep = |levels| format!("{}{}", "<a>".repeat(levels), "</a>".repeat(levels));
    let wide = |children| format!("<a>{}</a>", "<b/>".repeat(children));
    assert!(parse(deep(16).as_bytes()).is_ok() && parse(wide(1999).as_bytes()).is_ok());
    for document in [
        "",
        "<a>",
        "<a/><a/>",
        "<b:a/>",
        r#"<a xmlns:b=""/>"#,
        r#"<a xmlns:b="x" xmlns:c="x" b:d="" c:d=""/>"#,
        "<a xmlns=\"\u{1}\"/>",
        "<1a/>",
        "<a&/>",
        "<a>&#1;</a>",
        "<a>&own;</a>",
        r#"<!DOCTYPE a [<!ENTITY own "x">]><a/>"#,
        &format!("<{}/>", "a".repeat(257)),
        &deep(17),
        &wide(2000),
    ] {
        assert!(parse(document.as_bytes()).is_err(), "{document}");
    }
}

#[test]
fn whatever_is_accepted_of_a_damaged_document_can_be_read_again() {
    let whole = br#"<D:a xmlns:D="DAV:"><b xmlns="c" d="e">f&#10;<![CDATA[<]]><D:g/></b></D:a>"#;
    for (place, byte) in (0..whole.len()).flat_map(|place| (0..=255).map(move |byte| (place, byte))) {
        let mut damaged = whole.to_vec();
        damaged[place] = byte;
        if let Ok(tree) = parse(&damaged) {
            assert!(parse(format!("<a>{}</a>", tree.content()).as_bytes()).is_ok(), "{place} {byte}");
        }
    }
}
