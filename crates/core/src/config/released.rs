//! The released event target, whose fields cannot change. The server does not use it.
//!
//! It keeps the options of a webhook and the paths of its TLS files at the end of its query, each after a `#`.

use std::fmt;
use std::os::unix::ffi::OsStrExt as _;
use std::path::PathBuf;

use percent_encoding::NON_ALPHANUMERIC;
use percent_encoding::percent_decode_str;
use percent_encoding::percent_encode;
use zeroize::Zeroizing;

use super::TargetKind;
use super::WebhookOptions;

/// Names of the files with the CAs, the client certificate and its key.
const TLS_FILES: [&str; 3] = ["ca=", "certificate=", "key="];

/// A target: `scheme://user:password@host,host/path?parameter=value#option=value`.
#[derive(Clone, PartialEq, Eq)]
pub struct EventTarget {
    /// Id that is part of the ARN.
    pub id: String,
    /// Kind of the target.
    pub kind: TargetKind,
    /// `true` if connections use TLS.
    pub uses_tls: bool,
    /// Name of the user; empty if there is none.
    pub user: String,
    /// Password or token; empty if there is none.
    pub password: Zeroizing<String>,
    /// Hosts, optionally with ports.
    pub hosts: Vec<String>,
    /// Path without the first slash: the topic, exchange, subject or stream.
    pub path: String,
    /// Parameters after the question mark, still encoded. A webhook's `timeout` and `parallel` follow, each after a `#`.
    pub query: String,
    /// `true` if messages have the format of AWS, and not that of MinIO.
    pub is_aws: bool,
    /// More ARNs of this target, for rules that were written for AWS.
    pub other_arns: Vec<String>,
    /// Setting or variable that defines the target. `None` if an administrator has added it at run time.
    pub setting: Option<String>,
}

impl EventTarget {
    /// Parses a target. The error says what is wrong, without the secrets in the URL.
    ///
    /// # Errors
    /// The id or the URL is not valid.
    pub fn parse(id: &str, url: &str) -> Result<Self, String> {
        super::EventTarget::parse(id, url).map(Self::from)
    }

    /// Returns the ARN that notification rules name.
    pub fn arn(&self) -> String {
        self.internal().arn()
    }

    /// Returns all ARNs of the target.
    pub fn arns(&self) -> Vec<String> {
        self.internal().arns()
    }

    /// Returns the value of a parameter of the URL.
    pub fn parameter(&self, name: &str) -> Option<String> {
        self.internal().parameter(name)
    }

    /// Returns the target that the server uses.
    #[doc(hidden)]
    pub fn internal(&self) -> super::EventTarget {
        let Self { id, kind, uses_tls, user, password, hosts, path, query, is_aws, other_arns, setting } =
            self.clone();
        let options = || query.split('#').skip(1);
        let webhook =
            options().fold(WebhookOptions::default(), |all, option| all.with(option).unwrap_or(all));
        let tls_files = TLS_FILES.map(|name| {
            let path = options().find_map(|option| option.strip_prefix(name))?;
            Some(PathBuf::from(percent_decode_str(path).decode_utf8_lossy().as_ref()))
        });
        let query = query.split('#').next().unwrap_or_default().to_owned();
        super::EventTarget {
            id,
            kind,
            uses_tls,
            user,
            password,
            hosts,
            path,
            query,
            is_aws,
            other_arns,
            setting,
            webhook,
            tls_files,
        }
    }
}

impl From<super::EventTarget> for EventTarget {
    fn from(target: super::EventTarget) -> Self {
        let super::EventTarget {
            id,
            kind,
            uses_tls,
            user,
            password,
            hosts,
            path,
            mut query,
            is_aws,
            other_arns,
            setting,
            webhook,
            tls_files,
        } = target;
        query.extend(webhook.timeout.map(|time| format!("#timeout={}", super::show_duration(time))));
        query.extend(webhook.parallel.map(|count| format!("#parallel={count}")));
        for (name, file) in TLS_FILES.into_iter().zip(tls_files) {
            query.extend(file.map(|file| {
                format!("#{name}{}", percent_encode(file.as_os_str().as_bytes(), NON_ALPHANUMERIC))
            }));
        }
        Self { id, kind, uses_tls, user, password, hosts, path, query, is_aws, other_arns, setting }
    }
}

/// Shows no secret.
impl fmt::Debug for EventTarget {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.internal().fmt(f)
    }
}

#[cfg(test)]
#[path = "released_tests.rs"]
mod tests;
