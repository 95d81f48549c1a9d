//! Schemas of XML documents: allowed elements, their number and their content.

use super::xml::read::Element;
use super::xml::read::Malformed;

/// Content of an element.
#[derive(Clone, Copy)]
pub enum Content {
    /// Text that this function accepts.
    Text(fn(&str) -> bool),
    /// All of these fields, in any order. Each field has a minimum and maximum number of elements.
    All(&'static [Field]),
    /// Exactly one of these fields.
    One(&'static [Field]),
}

/// Child elements with the same name.
#[derive(Clone, Copy)]
pub struct Field {
    name: &'static str,
    min: usize,
    max: usize,
    content: Content,
}

/// A required element.
pub const fn required(name: &'static str, content: Content) -> Field {
    Field { name, min: 1, max: 1, content }
}

/// An optional element.
pub const fn optional(name: &'static str, content: Content) -> Field {
    Field { name, min: 0, max: 1, content }
}

/// Between `min` and `max` elements.
pub const fn several(name: &'static str, (min, max): (usize, usize), content: Content) -> Field {
    Field { name, min, max, content }
}

impl Content {
    /// Validates an element. Returns it without the white space between its children.
    ///
    /// # Errors
    /// An element is missing, unknown, or has invalid content.
    pub fn conforming(&self, element: &Element) -> Result<Element, Malformed> {
        let name = element.name.clone();
        let children = &element.children;
        let fields = match self {
            Self::Text(takes) if children.is_empty() && takes(&element.text) => {
                return Ok(Element { name, text: element.text.clone(), children: Vec::new() });
            }
            Self::Text(_) => return Err(Malformed),
            Self::One(_) if children.len() != 1 => return Err(Malformed),
            Self::One(fields) => fields,
            Self::All(fields) => {
                let fits = |field: &Field| (field.min..=field.max).contains(&element.all(field.name).count());
                if !fields.iter().all(fits) {
                    return Err(Malformed);
                }
                fields
            }
        };
        let conforming = |child: &Element| {
            let field = fields.iter().find(|field| field.name == child.name).ok_or(Malformed)?;
            field.content.conforming(child)
        };
        Ok(Element {
            name,
            text: String::new(),
            children: children.iter().map(conforming).collect::<Result<_, _>>()?,
        })
    }
}

#[cfg(test)]
#[path = "schema_tests.rs"]
mod tests;
