use super::*;

#[test]
fn documents_have_the_format_of_s3() {
    let mut writer = Writer::document("R", 64);
    writer.text("Key", "a&<b>\"\u{1}é").number("Size", 12).boolean("IsTruncated", false).optional("No", None);
    writer.date("LastModified", Timestamp::from_millis(1_369_353_600_123));
    let text = String::from_utf8(writer.finish("R")).unwrap_or_default();
    assert_eq!(
        text,
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n\
         <R xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\"><Key>a&amp;&lt;b&gt;&quot;&#x1;é</Key><Size>12</Size>\
         <IsTruncated>false</IsTruncated><LastModified>2013-05-24T00:00:00.123Z</LastModified></R>"
    );
}

#[test]
fn names_that_xml_cannot_carry_are_percent_encoded() {
    let cases = [
        ("a\tb\n100%\u{85}\u{2028}é💾", "a\tb\n100%\u{85}\u{2028}é💾"),
        ("Icon\r", "Icon&#13;"),
        ("\u{4}100%/é", "%04100%25/%C3%A9"),
        ("\0", "%00"),
        ("\u{1b}", "%1B"),
        ("\u{fffe}", "%EF%BF%BE"),
        ("\u{ffff}", "%EF%BF%BF"),
    ];
    for (name, expected) in cases {
        let mut writer = Writer::bare(64);
        writer.open("R").name("Key", name);
        let text = String::from_utf8(writer.finish("R")).unwrap_or_default();
        assert!(text.ends_with(&format!("<R><Key>{expected}</Key></R>")), "{name:?}: {text}");
    }
}
