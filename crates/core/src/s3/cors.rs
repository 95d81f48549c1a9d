//! Cross-origin resource sharing: allows web pages of other origins to access a bucket
//! (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/ManageCorsUsing.html>).

use super::document::root;
use super::xml::read::Element;
use super::xml::read::Malformed;

/// Maximum number of rules of a bucket.
pub const RULES_MAX: usize = 100;
/// Maximum length of a document in bytes.
const DOCUMENT_BYTES_MAX: usize = 64 << 10;
/// Maximum length of an `ID` in characters.
const ID_CHARS_MAX: usize = 255;
/// Methods that a rule can allow.
const METHODS: [&str; 5] = ["GET", "PUT", "HEAD", "POST", "DELETE"];

/// A `CORSRule`. It allows requests that match an entry of each list.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CorsRule {
    /// `ID` of the rule; optional.
    pub id: Option<String>,
    /// Allowed origins. Each can contain one `*`, which matches any characters.
    pub origins: Vec<String>,
    /// Allowed methods: some of `GET`, `PUT`, `HEAD`, `POST` and `DELETE`.
    pub methods: Vec<String>,
    /// Headers that a page can send. They can contain a `*` like origins.
    pub headers: Vec<String>,
    /// Headers of replies that a page can read.
    pub exposed: Vec<String>,
    /// Time in seconds for which a browser can cache the reply to a preflight request.
    pub max_age: Option<u32>,
}

/// The configuration is invalid. The messages are those of AWS.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum InvalidCors {
    /// The document does not match the schema.
    #[error("{0}")]
    Document(#[from] Malformed),
    /// The method cannot be allowed.
    #[error("Found unsupported HTTP method in CORS config. Unsupported method is {0}")]
    Method(String),
    /// An origin or a header contains several wildcards.
    #[error("{element} \"{text}\" can not have more than one wildcard.")]
    Wildcards {
        /// Name of the XML element.
        element: &'static str,
        /// Text of the element.
        text: String,
    },
    /// An exposed header contains a wildcard.
    #[error("ExposeHeader \"{0}\" contains wildcard. We currently do not support wildcard for ExposeHeader.")]
    Exposed(String),
}

/// Parses `CORSConfiguration` (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketCors.html>).
pub fn read(document: &[u8]) -> Result<Vec<CorsRule>, InvalidCors> {
    if document.len() > DOCUMENT_BYTES_MAX {
        return Err(Malformed.into());
    }
    let root = root(document, "CORSConfiguration")?;
    let rules: Vec<CorsRule> = root.all("CORSRule").map(rule).collect::<Result<_, _>>()?;
    match rules.len() {
        1..=RULES_MAX => Ok(rules),
        _ => Err(Malformed.into()),
    }
}

fn rule(element: &Element) -> Result<CorsRule, InvalidCors> {
    let texts = |name| element.all(name).map(|one| one.text.trim().to_owned()).collect::<Vec<String>>();
    let rule = CorsRule {
        id: element.text_of("ID").map(str::to_owned),
        origins: texts("AllowedOrigin"),
        methods: texts("AllowedMethod"),
        headers: texts("AllowedHeader"),
        exposed: texts("ExposeHeader"),
        max_age: element.number("MaxAgeSeconds")?,
    };
    let is_long = rule.id.as_ref().is_some_and(|id| id.chars().count() > ID_CHARS_MAX);
    if rule.origins.is_empty() || rule.methods.is_empty() || is_long {
        return Err(Malformed.into());
    }
    if let Some(method) = rule.methods.iter().find(|method| !METHODS.contains(&method.as_str())) {
        return Err(InvalidCors::Method(method.clone()));
    }
    for (element, texts) in [("AllowedOrigin", &rule.origins), ("AllowedHeader", &rule.headers)] {
        if let Some(text) = texts.iter().find(|text| text.matches('*').count() > 1) {
            return Err(InvalidCors::Wildcards { element, text: text.clone() });
        }
    }
    match rule.exposed.iter().find(|header| header.contains('*')) {
        Some(header) => Err(InvalidCors::Exposed(header.clone())),
        None => Ok(rule),
    }
}

/// A request of a web page.
#[derive(Debug, Clone, Copy)]
pub struct CorsRequest<'a> {
    /// Origin of the page.
    pub origin: &'a str,
    /// Method of the request.
    pub method: &'a str,
    /// Names of the request headers, separated by commas.
    pub headers: &'a str,
}

impl CorsRequest<'_> {
    /// Returns the names of the headers.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.headers.split(',').map(str::trim).filter(|name| !name.is_empty())
    }
}

/// The rule that allows a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CorsMatch<'a> {
    /// The first matching rule.
    pub rule: &'a CorsRule,
    /// `true` if the rule allows all origins.
    pub is_any_origin: bool,
}

/// Returns the first rule that allows a request.
pub fn allowed<'a>(rules: &'a [CorsRule], request: &CorsRequest<'_>) -> Option<CorsMatch<'a>> {
    let match_rule = |rule: &'a CorsRule| {
        let origin = rule.origins.iter().find(|pattern| matches(pattern, request.origin))?;
        let is_header_allowed = |name: &str| {
            let name = name.to_ascii_lowercase();
            rule.headers.iter().any(|pattern| matches(&pattern.to_ascii_lowercase(), &name))
        };
        let is_allowed = rule.methods.iter().any(|method| method == request.method)
            && request.names().all(is_header_allowed);
        is_allowed.then_some(CorsMatch { rule, is_any_origin: origin == "*" })
    };
    rules.iter().find_map(match_rule)
}

/// Returns whether a pattern with at most one `*` matches a text.
#[doc(hidden)]
pub fn matches(pattern: &str, text: &str) -> bool {
    match pattern.split_once('*') {
        Some((start, end)) => text.strip_prefix(start).is_some_and(|rest| rest.ends_with(end)),
        None => pattern == text,
    }
}

#[cfg(test)]
#[path = "cors_tests.rs"]
mod tests;
