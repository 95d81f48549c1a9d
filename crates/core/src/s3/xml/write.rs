//! Writes the XML documents of replies into one buffer. A list of a thousand keys needs one allocation.

use super::read::Element;
use crate::base::Timestamp;
use crate::s3::date;
use crate::s3::name::in_url;

/// XML namespace of S3 documents.
pub const NAMESPACE: &str = "http://s3.amazonaws.com/doc/2006-03-01/";

/// A document that is being written. The caller closes elements in the reverse order of opening.
pub struct Writer {
    out: Vec<u8>,
}

impl Writer {
    /// Starts a document whose root element has the S3 namespace.
    pub fn document(root: &str, capacity: usize) -> Self {
        let mut writer = Self::bare(capacity);
        writer.raw("<");
        writer.raw(root);
        writer.raw(" xmlns=\"");
        writer.raw(NAMESPACE);
        writer.raw("\">");
        writer
    }

    /// Returns a document whose root element has the S3 namespace and no content.
    #[doc(hidden)]
    pub fn empty_document(root: &str) -> Vec<u8> {
        let mut out = Self::document(root, 128).out;
        out.insert(out.len() - 1, b'/');
        out
    }

    /// Starts a document with only the XML declaration. Error documents have no namespace.
    pub fn bare(capacity: usize) -> Self {
        let mut writer = Self { out: Vec::with_capacity(capacity) };
        writer.raw("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n");
        writer
    }

    /// Opens an element.
    pub fn open(&mut self, name: &str) -> &mut Self {
        self.raw("<");
        self.raw(name);
        self.raw(">");
        self
    }

    /// Opens an element with attributes that are already escaped, such as a namespace declaration.
    pub fn open_with(&mut self, name: &str, attributes: &str) -> &mut Self {
        self.raw("<");
        self.raw(name);
        self.raw(" ");
        self.raw(attributes);
        self.raw(">");
        self
    }

    /// Closes an element.
    pub fn close(&mut self, name: &str) -> &mut Self {
        self.raw("</");
        self.raw(name);
        self.raw(">");
        self
    }

    /// Writes an element with text.
    pub fn text(&mut self, name: &str, text: &str) -> &mut Self {
        self.open(name);
        self.escaped(text);
        self.close(name)
    }

    /// Writes an element with a name that the client chose, such as a key. A name that XML 1.0 cannot carry is
    /// percent-encoded, because most parsers refuse the whole document otherwise.
    pub fn name(&mut self, element: &str, name: &str) -> &mut Self {
        if name.chars().all(is_allowed) {
            self.text(element, name)
        } else {
            self.text(element, &in_url(name))
        }
    }

    /// Writes text into the open element.
    pub fn content(&mut self, text: &str) -> &mut Self {
        self.escaped(text);
        self
    }

    /// Writes an element with text, if there is any.
    pub fn optional(&mut self, name: &str, text: Option<&str>) -> &mut Self {
        if let Some(text) = text {
            self.text(name, text);
        }
        self
    }

    /// Writes an element with a number.
    pub fn number(&mut self, name: &str, number: u64) -> &mut Self {
        self.open(name);
        self.raw(itoa::Buffer::new().format(number));
        self.close(name)
    }

    /// Writes an element with a number, if there is one.
    pub(in crate::s3) fn optional_number(&mut self, name: &str, number: Option<u64>) {
        if let Some(number) = number {
            self.number(name, number);
        }
    }

    /// Writes an element with `true` or `false`.
    pub fn boolean(&mut self, name: &str, value: bool) -> &mut Self {
        self.text(name, if value { "true" } else { "false" })
    }

    /// Writes an element with a date.
    pub fn date(&mut self, name: &str, at: Timestamp) -> &mut Self {
        self.open(name);
        date::write_iso(at, &mut self.out);
        self.close(name)
    }

    /// Writes an element with a date in whole seconds, the precision of headers and of all dates in replies of AWS.
    #[doc(hidden)]
    pub fn seconds(&mut self, name: &str, at: Timestamp) -> &mut Self {
        self.date(name, Timestamp::from_secs(at.as_secs()))
    }

    /// Writes an element with a quoted ETag.
    pub fn etag(&mut self, name: &str, etag: &crate::s3::etag::ETag) -> &mut Self {
        use std::io::Write as _;
        self.open(name);
        // Writing to a vector cannot fail.
        let _ = write!(self.out, "&quot;{etag}&quot;");
        self.close(name)
    }

    /// Writes an element that was parsed before.
    pub fn element(&mut self, element: &Element) -> &mut Self {
        self.open(&element.name).inside(element).close(&element.name)
    }

    /// Writes the content of an element that was parsed before.
    pub fn inside(&mut self, element: &Element) -> &mut Self {
        for child in &element.children {
            self.element(child);
        }
        self.content(&element.text)
    }

    /// Returns the text since the last call, for a document that is sent in pieces.
    #[doc(hidden)]
    pub fn take(&mut self) -> Vec<u8> {
        std::mem::take(&mut self.out)
    }

    /// Closes the root element and returns the document.
    pub fn finish(mut self, root: &str) -> Vec<u8> {
        self.close(root);
        self.out
    }

    fn raw(&mut self, text: &str) {
        self.out.extend_from_slice(text.as_bytes());
    }

    /// Escapes special characters. Control characters that XML cannot contain become references, as in listings of
    /// S3. Clients can avoid them with `encoding-type=url`, and [`Writer::name`] never writes them.
    fn escaped(&mut self, text: &str) {
        let mut rest = text.as_bytes();
        while let Some(at) = rest.iter().position(|byte| NEEDS_ESCAPE[usize::from(*byte)]) {
            self.out.extend_from_slice(&rest[..at]);
            match rest[at] {
                b'&' => self.raw("&amp;"),
                b'<' => self.raw("&lt;"),
                b'>' => self.raw("&gt;"),
                b'"' => self.raw("&quot;"),
                b'\r' => self.raw("&#13;"),
                control => self.raw(&format!("&#x{control:x};")),
            }
            rest = &rest[at + 1..];
        }
        self.out.extend_from_slice(rest);
    }
}

/// Tells for each byte whether it is written as a reference. The table needs fewer instructions than the comparisons.
static NEEDS_ESCAPE: [bool; 256] = {
    let (mut table, mut byte) = ([false; 256], 0_u8);
    while byte.is_ascii() {
        table[byte as usize] = matches!(byte, b'&' | b'<' | b'>' | b'"' | 0..=8 | 11..=31);
        byte += 1;
    }
    table
};

/// Returns whether XML 1.0 allows a character (<https://www.w3.org/TR/xml/#charsets>).
const fn is_allowed(character: char) -> bool {
    matches!(character, '\t' | '\n' | '\r' | ' '..='\u{fffd}' | '\u{10000}'..)
}

#[cfg(test)]
#[path = "write_tests.rs"]
mod tests;
