//! Parses the XML documents of requests into a tree of elements.
//!
//! Clients are not trusted, so documents must not have a document type, which excludes custom entities, and
//! their depth and number of elements are limited. As on AWS, namespaces, comments, byte order marks and line
//! ends are ignored. The tree has no attributes.

use std::str::FromStr;

use quick_xml::Reader;
use quick_xml::events::BytesStart;
use quick_xml::events::Event;

use crate::base::decode_text;

/// Maximum depth. No document of S3 is deeper.
const DEPTH_MAX: usize = 16;
/// Maximum number of elements. A DeleteObjects request with 1,000 keys and a CompleteMultipartUpload request
/// with 10,000 parts have fewer.
const ELEMENTS_MAX: usize = 120_000;

/// Attributes with which serializers describe the notation of an element. They carry no setting.
const NOTATION: [&str; 8] =
    ["class", "encoding", "lang", "nil", "noNamespaceSchemaLocation", "schemaLocation", "space", "type"];

/// The document is not well-formed, exceeds a limit, or does not match its schema.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the document is not well-formed")]
pub struct Malformed;

/// An element: its local name, its text, its children.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Element {
    /// Name without namespace prefix.
    pub name: String,
    /// Text directly in the element. Entities are resolved, and white space is kept.
    pub text: String,
    /// Child elements, in order.
    pub children: Vec<Element>,
}

impl Element {
    /// Returns the first child with this name.
    pub fn child(&self, name: &str) -> Option<&Element> {
        self.children.iter().find(|child| child.name == name)
    }

    /// Returns the text of the first child with this name.
    pub fn text_of(&self, name: &str) -> Option<&str> {
        self.child(name).map(|child| child.text.as_str())
    }

    /// Returns the number in the first child with this name.
    pub(in crate::s3) fn number<T: FromStr>(&self, name: &str) -> Result<Option<T>, Malformed> {
        self.text_of(name).map(|text| text.trim().parse().map_err(|_| Malformed)).transpose()
    }

    /// Returns all children with this name.
    pub fn all<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a Element> {
        self.children.iter().filter(move |child| child.name == name)
    }
}

/// Parses a document and returns its root element.
pub fn parse(document: &[u8]) -> Result<Element, Malformed> {
    parse_refusing(document, |_| false)
}

/// Like [`parse`], but refuses a setting that is written as an attribute. `<Filter Prefix="a"/>` would be an empty filter.
pub(in crate::s3) fn parse_request(document: &[u8]) -> Result<Element, Malformed> {
    parse_refusing(document, has_setting_in_attribute)
}

fn has_setting_in_attribute(tag: &BytesStart<'_>) -> bool {
    tag.attributes().with_checks(false).any(|attribute| {
        let Ok(attribute) = attribute else { return true };
        let name = attribute.key.local_name().into_inner();
        // Go's encoder writes `_xmlns:xsi`.
        let is_namespace = attribute.key.0.trim_start_matches('_').starts_with("xmlns");
        let is_xml_version = name == "version" && attribute.value == "1.0";
        !(is_namespace || is_xml_version || NOTATION.iter().any(|known| known.eq_ignore_ascii_case(name)))
    })
}

fn parse_refusing(document: &[u8], is_refused: fn(&BytesStart<'_>) -> bool) -> Result<Element, Malformed> {
    let text = decode_text(document).ok_or(Malformed)?;
    let mut reader = Reader::from_str(&text);
    let mut open: Vec<Element> = Vec::new();
    let mut root = None;
    let mut elements = 0;
    loop {
        match reader.read_event().map_err(|_| Malformed)? {
            Event::Start(tag) | Event::Empty(tag) if is_refused(&tag) => return Err(Malformed),
            Event::Start(start) => {
                elements += 1;
                if open.len() >= DEPTH_MAX || elements > ELEMENTS_MAX || root.is_some() {
                    return Err(Malformed);
                }
                open.push(Element { name: start.local_name().as_ref().to_owned(), ..Element::default() });
            }
            Event::Empty(empty) => {
                elements += 1;
                if elements > ELEMENTS_MAX || root.is_some() {
                    return Err(Malformed);
                }
                let element = Element { name: empty.local_name().as_ref().to_owned(), ..Element::default() };
                place(element, &mut open, &mut root);
            }
            Event::End(_) => {
                let element = open.pop().ok_or(Malformed)?;
                place(element, &mut open, &mut root);
            }
            Event::Text(part) => append(&mut open, &part)?,
            Event::CData(part) => append(&mut open, &part)?,
            Event::GeneralRef(reference) => {
                let resolved = resolve(&reference)?;
                append(&mut open, resolved.encode_utf8(&mut [0; 4]))?;
            }
            Event::DocType(_) => return Err(Malformed),
            Event::Decl(_) | Event::PI(_) | Event::Comment(_) => {}
            Event::Eof if open.is_empty() => return root.ok_or(Malformed),
            Event::Eof => return Err(Malformed),
        }
    }
}

fn place(element: Element, open: &mut [Element], root: &mut Option<Element>) {
    match open.last_mut() {
        Some(parent) => parent.children.push(element),
        None => *root = Some(element),
    }
}

/// Adds text to the open element. Outside the root, only white space is allowed.
fn append(open: &mut [Element], text: &str) -> Result<(), Malformed> {
    match open.last_mut() {
        Some(element) => element.text.push_str(text),
        None if text.trim().is_empty() => {}
        None => return Err(Malformed),
    }
    Ok(())
}

/// Resolves a numeric reference or one of the five predefined entities. Without a document type, there are no
/// others.
pub(super) fn resolve(reference: &str) -> Result<char, Malformed> {
    let number = match reference {
        "amp" => return Ok('&'),
        "lt" => return Ok('<'),
        "gt" => return Ok('>'),
        "quot" => return Ok('"'),
        "apos" => return Ok('\''),
        _ => reference.strip_prefix('#').ok_or(Malformed)?,
    };
    let code = match number.strip_prefix('x') {
        Some(hex) => u32::from_str_radix(hex, 16),
        None => number.parse(),
    };
    char::from_u32(code.map_err(|_| Malformed)?).ok_or(Malformed)
}

#[cfg(test)]
#[path = "read_tests.rs"]
mod tests;
