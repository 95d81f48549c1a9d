//! Parses the XML of WebDAV, in which namespaces count and the values of properties are XML themselves.
//!
//! A document has no document type, and so no entities of its own. Names and texts are checked, because replies repeat them.

use std::fmt::Write as _;

use quick_xml::Reader;
use quick_xml::XmlVersion;
use quick_xml::events::BytesStart;
use quick_xml::events::Event;

use super::read::Malformed;
use super::read::resolve;
use crate::base::decode_text;

/// Maximum depth. WebDAV needs five levels, and the values of properties get the rest.
const DEPTH_MAX: usize = 16;

/// Maximum number of elements and attributes together.
const NODES_MAX: usize = 2000;

/// Longest name or namespace in bytes.
const NAME_BYTES_MAX: usize = 256;

/// The namespace of the prefix `xml`, which needs no declaration.
const XML: &str = "http://www.w3.org/XML/1998/namespace";

/// A name with its namespace, which may be empty.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct XmlName {
    pub space: String,
    pub local: String,
}

/// An element with its content.
#[derive(Debug, Default)]
pub struct XmlTree {
    pub name: XmlName,
    attributes: Vec<(XmlName, String)>,
    /// Text before the first child.
    pub text: String,
    /// Each child with the text that follows it.
    children: Vec<(XmlTree, String)>,
}

impl XmlName {
    /// Returns whether this is the name of an element of WebDAV itself.
    pub fn is_dav(&self, local: &str) -> bool {
        self.space == "DAV:" && self.local == local
    }

    /// Appends an element with this name. `content` is XML. The element declares its own namespace.
    pub fn write(&self, out: &mut String, content: &str) {
        let (local, space) = (&self.local, escaped(&self.space));
        let _ = match content {
            "" => write!(out, r#"<{local} xmlns="{space}"/>"#),
            _ => write!(out, r#"<{local} xmlns="{space}">{content}</{local}>"#),
        };
    }
}

impl XmlTree {
    /// Returns the child elements.
    pub fn children(&self) -> impl Iterator<Item = &Self> {
        self.children.iter().map(|(child, _)| child)
    }

    /// Returns the first child with this name of WebDAV.
    pub fn dav(&self, local: &str) -> Option<&Self> {
        self.children().find(|child| child.name.is_dav(local))
    }

    /// Returns the content as XML that needs no declarations from outside.
    pub fn content(&self) -> String {
        let mut out = escaped(&self.text);
        for (child, text) in &self.children {
            let _ = write!(out, r#"<{} xmlns="{}""#, child.name.local, escaped(&child.name.space));
            for (number, (XmlName { space, local }, value)) in child.attributes.iter().enumerate() {
                let value = escaped(value).replace('\n', "&#10;").replace('\t', "&#9;");
                let _ = match space.as_str() {
                    "" => write!(out, r#" {local}="{value}""#),
                    XML => write!(out, r#" xml:{local}="{value}""#),
                    _ => write!(out, r#" xmlns:a{number}="{}" a{number}:{local}="{value}""#, escaped(space)),
                };
            }
            let _ = write!(out, ">{}</{}>{}", child.content(), child.name.local, escaped(text));
        }
        out
    }
}

/// Returns a text as XML. Characters that XML cannot contain are replaced.
pub fn escaped(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for char in text.chars() {
        match char {
            '&' => out.push_str("&amp;"),
            '<' => out.push_str("&lt;"),
            '>' => out.push_str("&gt;"),
            '"' => out.push_str("&quot;"),
            '\r' => out.push_str("&#13;"),
            _ => out.push(if is_allowed(char) { char } else { char::REPLACEMENT_CHARACTER }),
        }
    }
    out
}

const fn is_allowed(char: char) -> bool {
    !matches!(char, '\0'..='\x08' | '\x0b' | '\x0c' | '\x0e'..='\x1f' | '\u{fffe}' | '\u{ffff}')
}

/// Returns whether all parsers accept a text as a name without a prefix. The editions of XML differ in other letters.
fn is_name(text: &str) -> bool {
    let is_letter = |char: char| matches!(char, 'A'..='Z' | 'a'..='z' | '_' | 'À'..='Ö' | 'Ø'..='ö' | 'ø'..='ı' | 'А'..='я' | '一'..='龥');
    text.len() <= NAME_BYTES_MAX
        && text.starts_with(is_letter)
        && text.chars().all(|char| is_letter(char) || matches!(char, '0'..='9' | '-' | '.'))
}

/// State of the parser.
#[derive(Default)]
struct TreeBuilder {
    /// The open elements, each with the number of declarations before it.
    open: Vec<(XmlTree, usize)>,
    /// Prefixes and their namespaces, the innermost last.
    declared: Vec<(String, String)>,
    root: Option<XmlTree>,
    nodes: usize,
}

impl TreeBuilder {
    fn start(&mut self, start: &BytesStart<'_>) -> Result<(), Malformed> {
        let (before, mut plain) = (self.declared.len(), Vec::new());
        for attribute in start.attributes().take(NODES_MAX) {
            let attribute = attribute.map_err(|_| Malformed)?;
            let value =
                attribute.normalized_value(XmlVersion::Implicit1_0).map_err(|_| Malformed)?.into_owned();
            let key: &str = attribute.key.as_ref();
            self.nodes += 1;
            match if key == "xmlns" { Some("") } else { key.strip_prefix("xmlns:") } {
                Some("xml") if value == XML => {}
                Some(prefix) => {
                    let is_reserved = value == XML || value == "http://www.w3.org/2000/xmlns/";
                    let is_odd = value.len() > NAME_BYTES_MAX
                        || value.contains([' ', '\t', '\n', '}'])
                        || !value.chars().all(is_allowed);
                    if is_reserved || is_odd || value.is_empty() && !prefix.is_empty() {
                        return Err(Malformed);
                    }
                    self.declared.push((prefix.to_owned(), value));
                }
                None => plain.push((key.to_owned(), value)),
            }
        }
        self.nodes += 1;
        if self.open.len() >= DEPTH_MAX || self.nodes > NODES_MAX || self.root.is_some() {
            return Err(Malformed);
        }
        let mut tree = XmlTree { name: self.name(start.name().as_ref(), true)?, ..XmlTree::default() };
        for (key, value) in plain {
            let name = self.name(&key, false)?;
            if tree.attributes.iter().any(|(known, _)| *known == name) {
                return Err(Malformed);
            }
            tree.attributes.push((name, value));
        }
        self.open.push((tree, before));
        Ok(())
    }

    fn name(&self, text: &str, is_element: bool) -> Result<XmlName, Malformed> {
        let find = |prefix: &str| {
            self.declared.iter().rfind(|(known, _)| known == prefix).map(|(_, space)| space.as_str())
        };
        let (space, local) = match text.split_once(':') {
            Some(("xml", local)) if !is_element => (XML, local),
            Some((prefix, local)) => (find(prefix).filter(|_| !prefix.is_empty()).ok_or(Malformed)?, local),
            None => (find("").filter(|_| is_element).unwrap_or_default(), text),
        };
        is_name(local).then(|| XmlName { space: space.to_owned(), local: local.to_owned() }).ok_or(Malformed)
    }

    fn end(&mut self) -> Result<(), Malformed> {
        let (tree, declared) = self.open.pop().ok_or(Malformed)?;
        self.declared.truncate(declared);
        match self.open.last_mut() {
            Some((parent, _)) => parent.children.push((tree, String::new())),
            None => self.root = Some(tree),
        }
        Ok(())
    }

    fn text(&mut self, text: &str) -> Result<(), Malformed> {
        match self.open.last_mut() {
            Some((XmlTree { text: first, children, .. }, _)) if text.chars().all(is_allowed) => {
                children.last_mut().map_or(first, |(_, after)| after).push_str(text)
            }
            None if text.trim().is_empty() => {}
            _ => return Err(Malformed),
        }
        Ok(())
    }
}

/// Parses a document and returns its root element.
pub fn parse(document: &[u8]) -> Result<XmlTree, Malformed> {
    let text = decode_text(document).ok_or(Malformed)?;
    let (mut reader, mut builder) = (Reader::from_str(&text), TreeBuilder::default());
    loop {
        match reader.read_event().map_err(|_| Malformed)? {
            Event::Start(start) => builder.start(&start)?,
            Event::Empty(empty) => builder.start(&empty).and_then(|()| builder.end())?,
            Event::End(_) => builder.end()?,
            Event::Text(part) => builder.text(&part)?,
            Event::CData(part) => builder.text(&part)?,
            Event::GeneralRef(reference) => builder.text(resolve(&reference)?.encode_utf8(&mut [0; 4]))?,
            Event::Decl(_) | Event::PI(_) | Event::Comment(_) => {}
            Event::DocType(_) => return Err(Malformed),
            Event::Eof => return builder.root.ok_or(Malformed),
        }
    }
}

#[cfg(test)]
#[path = "namespaced_tests.rs"]
mod tests;
