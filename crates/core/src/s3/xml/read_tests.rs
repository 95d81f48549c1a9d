#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;

#[test]
fn equivalent_documents_have_the_same_tree() {
    let shapes = [
        "<D><K>a&amp;b</K><Q>true</Q></D>",
        "\u{feff}<?xml version=\"1.0\" encoding=\"UTF-8\"?>\r\n<D xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\" a='1'>\
         <K>a&#38;b</K><!-- no --><Q>true</Q></D>\r\n",
        "<s3:D xmlns:s3=\"x\"><s3:K><![CDATA[a&b]]></s3:K><s3:Q>true</s3:Q></s3:D>",
    ];
    for shape in shapes {
        let root = parse(shape.as_bytes()).unwrap();
        assert_eq!(
            (root.name.as_str(), root.text_of("K"), root.text_of("Q")),
            ("D", Some("a&b"), Some("true"))
        );
    }
}

#[test]
fn utf16_with_a_byte_order_mark_gives_the_same_tree() {
    let document = "\u{feff}<?xml version=\"1.0\" encoding=\"UTF-16\"?><D><Key>größe</Key></D>";
    let utf16: Vec<u8> = document.encode_utf16().flat_map(u16::to_le_bytes).collect();
    assert_eq!(parse(&utf16).unwrap().text_of("Key"), Some("größe"));
}

#[test]
fn other_documents_are_malformed() {
    let deep = "<a>".repeat(40) + &"</a>".repeat(40);
    let bomb = "<!DOCTYPE x [<!ENTITY a \"aaaa\"><!ENTITY b \"&a;&a;\">]><x>&b;</x>";
    for text in
        ["", "x", "<a>", "<a></b>", "</a>", "<a/><b/>", "<a>&nope;</a>", "<a>&#xd800;</a>", &deep, bomb]
    {
        assert_eq!(parse(text.as_bytes()), Err(Malformed), "{text}");
    }
    assert_eq!(parse(b"<a>\xff</a>"), Err(Malformed));
}

#[test]
fn a_request_has_only_attributes_that_describe_its_notation() {
    for (attributes, is_accepted) in [
        ("xmlns='x' xmlns:xsi='y' xsi:type='Group' xml:space='preserve'", true),
        ("xmlns:_xmlns='xmlns' _xmlns:xsi='y' class='java.util.LinkedList' version='1.0'", true),
        ("Prefix='a'", false),
        ("xmlns:s3='x' s3:prefix='a'", false),
        ("version='null'", false),
        ("Prefix=a", false),
    ] {
        for text in [format!("<D {attributes}></D>"), format!("<D><F {attributes}/></D>")] {
            assert_eq!(parse_request(text.as_bytes()).is_ok(), is_accepted, "{text}");
        }
    }
}
