use super::*;
use crate::s3::xml::read::parse;

const DIGITS: Content =
    Content::Text(|text| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit()));
const SCHEMA: Content = Content::All(&[
    required("A", DIGITS),
    optional("B", Content::One(&[optional("C", DIGITS), optional("D", DIGITS)])),
    several("E", (0, 2), DIGITS),
]);

#[test]
fn only_elements_of_the_schema_are_valid() {
    for (inside, expected) in [
        ("<A>1</A>", Some("<A>1</A>")),
        (" <B>\n<D>2</D> </B>\n<A>1</A>", Some("<B><D>2</D></B><A>1</A>")),
        ("<A>1</A><E>1</E><E>2</E>", Some("<A>1</A><E>1</E><E>2</E>")),
        ("", None),
        ("<A>x</A>", None),
        ("<A>1<A>2</A></A>", None),
        ("<A>1</A><A>2</A>", None),
        ("<A>1</A><F/>", None),
        ("<A>1</A><B/>", None),
        ("<A>1</A><B><C>1</C><D>1</D></B>", None),
        ("<A>1</A><E>1</E><E>2</E><E>3</E>", None),
    ] {
        let parsed = |inside: &str| parse(format!("<X>{inside}</X>").as_bytes()).unwrap();
        assert_eq!(SCHEMA.conforming(&parsed(inside)).ok(), expected.map(parsed), "{inside}");
    }
}
