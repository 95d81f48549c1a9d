//! Reads the elements of a JSON object one by one. Elements that nothing has read at the end are unknown
//! (<https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_grammar.html>).

use super::PolicyError;
use super::json::Json;

/// The elements that have not been read yet.
pub(super) struct Elements {
    remaining: Vec<(String, Json)>,
}

/// An element that also exists in a negated form, such as `Action` and `NotAction`.
pub(super) struct NegatableElement {
    /// `true` if the document contains the negated form.
    pub is_negated: bool,
    pub value: Json,
}

impl Elements {
    /// Returns the elements of a value, which must be an object.
    pub fn of(value: Json, name: &str) -> Result<Self, PolicyError> {
        Ok(Self { remaining: entries(value, name)? })
    }

    /// Reads the elements as MinIO does: these names can have any case, and `null` or an empty list is no element.
    pub fn lenient(mut self, names: &[&str]) -> Self {
        self.remaining.retain(|(_, value)| *value != Json::Null && *value != Json::List(Vec::new()));
        for (key, _) in &mut self.remaining {
            if let Some(name) = names.iter().find(|name| name.eq_ignore_ascii_case(key)) {
                (*name).clone_into(key);
            }
        }
        self
    }

    /// Removes an element and returns it.
    pub fn take(&mut self, name: &str) -> Option<Json> {
        let at = self.remaining.iter().position(|(key, _)| key == name)?;
        Some(self.remaining.swap_remove(at).1)
    }

    /// Removes an element, which must be a string, and returns it.
    pub fn take_text(&mut self, name: &str) -> Result<Option<String>, PolicyError> {
        match self.take(name) {
            None => Ok(None),
            Some(Json::Text(text)) => Ok(Some(text)),
            Some(_) => Err(PolicyError::syntax(format!("{name} must be a string"))),
        }
    }

    /// Removes an element or its negated form, and returns it. A document can contain only one of them.
    pub fn take_negatable(&mut self, name: &str) -> Result<Option<NegatableElement>, PolicyError> {
        let (element, negated) = (self.take(name), self.take(&format!("Not{name}")));
        match (element, negated) {
            (Some(_), Some(_)) => {
                Err(PolicyError::syntax(format!("{name} and Not{name} cannot be used together")))
            }
            (Some(value), None) => Ok(Some(NegatableElement { is_negated: false, value })),
            (None, Some(value)) => Ok(Some(NegatableElement { is_negated: true, value })),
            (None, None) => Ok(None),
        }
    }

    /// Returns an error if any element has not been read.
    pub fn finish(self) -> Result<(), PolicyError> {
        match self.remaining.first() {
            None => Ok(()),
            Some((name, _)) => Err(PolicyError::new(
                format!("Syntax errors in policy. (unknown element {name})"),
                format!("Unknown field {name}"),
            )),
        }
    }
}

/// Returns the names and values of a value that must be an object.
pub(super) fn entries(value: Json, name: &str) -> Result<Vec<(String, Json)>, PolicyError> {
    match value {
        Json::Object(entries) => Ok(entries),
        _ => Err(PolicyError::syntax(format!("{name} must be an object"))),
    }
}

/// Returns the strings of a value that is one string or a list of strings.
pub(super) fn strings(value: Json, name: &str) -> Result<Vec<String>, PolicyError> {
    let text = |value| match value {
        Json::Text(text) => Ok(text),
        _ => Err(PolicyError::syntax(format!("{name} must be a string or a list of strings"))),
    };
    match value {
        Json::List(values) => values.into_iter().map(text).collect(),
        value => Ok(vec![text(value)?]),
    }
}

/// As [`strings`], but also accepts numbers and booleans without quotation marks.
pub(super) fn scalars(value: Json, name: &str) -> Result<Vec<String>, PolicyError> {
    let quoted = |value| if let Json::Scalar(text) = value { Json::Text(text) } else { value };
    strings(
        match value {
            Json::List(values) => Json::List(values.into_iter().map(quoted).collect()),
            value => quoted(value),
        },
        name,
    )
}
