//! Static websites in buckets: pages, error pages and redirects
//! (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/WebsiteHosting.html>).

use super::document::root;
use super::xml::read::Element;
use super::xml::read::Malformed;

/// Maximum number of routing rules of a bucket.
const RULES_MAX: usize = 50;
/// Maximum length of a text in bytes, the same as for keys.
const TEXT_BYTES_MAX: usize = 1024;

/// `WebsiteConfiguration`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Website {
    /// `RedirectAllRequestsTo`: redirects all requests to another host.
    RedirectAllRequests(Host),
    /// Serves the objects of the bucket as pages.
    Pages {
        /// `IndexDocument`: suffix that is added to a path that ends with a slash.
        index: String,
        /// `ErrorDocument`: key of the page for errors.
        error: Option<String>,
        /// Redirects. The first rule that matches applies.
        rules: Vec<RoutingRule>,
    },
}

/// Host and protocol of a redirect.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Host {
    /// Host name; `None` keeps the host of the request.
    pub name: Option<String>,
    /// `http` or `https`; `None` keeps the protocol of the request.
    pub protocol: Option<String>,
}

/// A `RoutingRule`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RoutingRule {
    /// Applies only to keys with this prefix.
    pub prefix: Option<String>,
    /// Applies only if the reply would have this error status; `None`: only if it would be no error.
    pub error: Option<u16>,
    /// Host of the redirect.
    pub host: Host,
    /// Key of the redirect.
    pub key: KeyReplacement,
    /// Status of the redirect; `None` means 301.
    pub status: Option<u16>,
}

/// Replacement of the key in a redirect.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum KeyReplacement {
    /// The key stays the same.
    Same,
    /// `ReplaceKeyWith`: replaces the entire key.
    Other(String),
    /// `ReplaceKeyPrefixWith`: replaces the prefix of the rule.
    Prefix(String),
}

impl RoutingRule {
    /// Returns whether the rule applies to this key, and to this error if there is one.
    pub fn applies(&self, key: &str, error: Option<u16>) -> bool {
        self.error == error && self.prefix.as_ref().is_none_or(|prefix| key.starts_with(prefix.as_str()))
    }

    /// Returns the key of the redirect for a request for `key`.
    pub fn new_key(&self, key: &str) -> String {
        match &self.key {
            KeyReplacement::Same => key.to_owned(),
            KeyReplacement::Other(other) => other.clone(),
            KeyReplacement::Prefix(new) => {
                let old = self.prefix.as_deref().unwrap_or_default();
                format!("{new}{}", key.strip_prefix(old).unwrap_or(key))
            }
        }
    }
}

/// The configuration is invalid. The messages are those of AWS.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum InvalidWebsite {
    /// The document does not match the schema.
    #[error("{0}")]
    Document(#[from] Malformed),
    /// An element has an invalid value: name, value and message.
    #[error("{2}")]
    Argument(&'static str, String, &'static str),
    /// A routing rule is invalid.
    #[error("{0}")]
    RoutingRule(String),
}

/// Parses `WebsiteConfiguration`
/// (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketWebsite.html>).
pub fn read(document: &[u8]) -> Result<Website, InvalidWebsite> {
    let root = root(document, "WebsiteConfiguration")?;
    if let Some(elsewhere) = root.child("RedirectAllRequestsTo") {
        if root.children.len() > 1 {
            let message = "RedirectAllRequestsTo cannot be provided in conjunction with other Routing Rules.";
            return Err(InvalidWebsite::Argument("RedirectAllRequestsTo", "not null".to_owned(), message));
        }
        let host = host(elsewhere)?;
        return if host.name.is_some() {
            Ok(Website::RedirectAllRequests(host))
        } else {
            Err(Malformed.into())
        };
    }
    let Some(index) = root.child("IndexDocument") else {
        let message = "A value for IndexDocument Suffix must be provided if RedirectAllRequestsTo is empty";
        return Err(InvalidWebsite::Argument("IndexDocument", "null".to_owned(), message));
    };
    let index = text(index, "Suffix")?.ok_or(Malformed)?;
    if index.is_empty() || index.contains('/') {
        let message = "The IndexDocument Suffix is not well formed";
        return Err(InvalidWebsite::Argument("IndexDocument", index, message));
    }
    let error = match root.child("ErrorDocument") {
        Some(error) => Some(text(error, "Key")?.filter(|key| !key.is_empty()).ok_or(Malformed)?),
        None => None,
    };
    let rules = match root.child("RoutingRules") {
        Some(rules) if rules.children.is_empty() => return Err(Malformed.into()),
        Some(rules) => rules.all("RoutingRule").map(rule).collect::<Result<_, _>>()?,
        None => Vec::new(),
    };
    if rules.len() > RULES_MAX {
        let message = format!(
            "{} routing rules provided, the number of routing rules in a website configuration is limited to {RULES_MAX}.",
            rules.len()
        );
        return Err(InvalidWebsite::RoutingRule(message));
    }
    Ok(Website::Pages { index, error, rules })
}

fn rule(rule: &Element) -> Result<RoutingRule, InvalidWebsite> {
    let redirect = rule.child("Redirect").ok_or(Malformed)?;
    let (prefix, error) = match rule.child("Condition") {
        Some(condition) if condition.children.is_empty() => {
            let message = "Condition cannot be empty. To redirect all requests without a condition, the condition element \
                           shouldn't be present.";
            return Err(InvalidWebsite::RoutingRule(message.to_owned()));
        }
        Some(condition) => {
            let error = text(condition, "HttpErrorCodeReturnedEquals")?;
            (
                text(condition, "KeyPrefixEquals")?,
                error.map(|text| code(&text, 400..600, "error", "4XX or 5XX")).transpose()?,
            )
        }
        None => (None, None),
    };
    let status = text(redirect, "HttpRedirectCode")?;
    let status = status.map(|text| code(&text, 301..400, "redirect", "3XX except 300")).transpose()?;
    let key = match (text(redirect, "ReplaceKeyWith")?, text(redirect, "ReplaceKeyPrefixWith")?) {
        (Some(_), Some(_)) => {
            let message = "You can only define ReplaceKeyPrefix or ReplaceKey but not both.";
            return Err(InvalidWebsite::RoutingRule(message.to_owned()));
        }
        (Some(key), None) => KeyReplacement::Other(key),
        (None, Some(prefix)) => KeyReplacement::Prefix(prefix),
        (None, None) => KeyReplacement::Same,
    };
    Ok(RoutingRule { prefix, error, host: host(redirect)?, key, status })
}

fn host(redirect: &Element) -> Result<Host, InvalidWebsite> {
    let protocol = text(redirect, "Protocol")?;
    if protocol.as_ref().is_some_and(|protocol| !["http", "https"].contains(&protocol.as_str())) {
        let message = "Invalid protocol, protocol can be http or https. If not defined the protocol will be selected automatically.";
        return Err(InvalidWebsite::RoutingRule(message.to_owned()));
    }
    let name = text(redirect, "HostName")?;
    let is_host = |name: &String| !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_graphic());
    match name.as_ref().is_none_or(is_host) {
        true => Ok(Host { name, protocol }),
        false => Err(Malformed.into()),
    }
}

/// Parses an HTTP status that must be in the range `allowed`.
fn code(text: &str, allowed: std::ops::Range<u16>, kind: &str, valid: &str) -> Result<u16, InvalidWebsite> {
    let code = text.parse().ok().filter(|code| allowed.contains(code));
    code.ok_or_else(|| {
        InvalidWebsite::RoutingRule(format!(
            "The provided HTTP {kind} code ({text}) is not valid. Valid codes are {valid}."
        ))
    })
}

fn text(element: &Element, name: &str) -> Result<Option<String>, Malformed> {
    match element.text_of(name) {
        Some(text) if text.len() > TEXT_BYTES_MAX => Err(Malformed),
        text => Ok(text.map(str::to_owned)),
    }
}

#[cfg(test)]
#[path = "website_tests.rs"]
mod tests;
