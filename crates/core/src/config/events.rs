//! Targets of event notifications.

use std::fmt;
use std::path::PathBuf;
use std::time::Duration;

use zeroize::Zeroizing;

use super::Config;
use super::WebhookOptions;
use super::given::Given;

/// Event notifications.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Events {
    /// Targets that buckets can name in their notification rules; none.
    pub targets: Vec<EventTarget>,
    /// Time for which an event waits for its target, 1 minute to 1 year; 7 days.
    pub keep: Duration,
    /// Maximum number of events that wait for one target, 1,000 to 1,000,000,000; 1,000,000.
    pub waiting_max: usize,
}

impl Default for Events {
    fn default() -> Self {
        Self { targets: Vec::new(), keep: Duration::from_secs(7 * 86_400), waiting_max: 1_000_000 }
    }
}

/// Kind of a target.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TargetKind {
    /// An HTTP server that gets a POST request for each event.
    Webhook,
    /// A Kafka topic.
    Kafka,
    /// An exchange of an AMQP 0.9.1 broker such as RabbitMQ.
    Amqp,
    /// A NATS subject, with or without JetStream.
    Nats,
    /// An MQTT topic.
    Mqtt,
    /// A Redis stream.
    Redis,
}

/// Schemes of URLs, the kind of the target, and whether it uses TLS.
const SCHEMES: [(&str, TargetKind, bool); 12] = [
    ("http", TargetKind::Webhook, false),
    ("https", TargetKind::Webhook, true),
    ("kafka", TargetKind::Kafka, false),
    ("kafkas", TargetKind::Kafka, true),
    ("amqp", TargetKind::Amqp, false),
    ("amqps", TargetKind::Amqp, true),
    ("nats", TargetKind::Nats, false),
    ("natss", TargetKind::Nats, true),
    ("mqtt", TargetKind::Mqtt, false),
    ("mqtts", TargetKind::Mqtt, true),
    ("redis", TargetKind::Redis, false),
    ("rediss", TargetKind::Redis, true),
];

/// Names of the kinds in ARNs.
impl TargetKind {
    /// Returns the name, as MinIO writes it in ARNs.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Webhook => "webhook",
            Self::Kafka => "kafka",
            Self::Amqp => "amqp",
            Self::Nats => "nats",
            Self::Mqtt => "mqtt",
            Self::Redis => "redis",
        }
    }
}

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
    /// Parameters after the question mark, still encoded.
    pub query: String,
    /// `true` if messages have the format of AWS, and not that of MinIO.
    pub is_aws: bool,
    /// More ARNs of this target, for rules that were written for AWS.
    pub other_arns: Vec<String>,
    /// Setting or variable that defines the target. `None` if an administrator has added it at run time.
    pub setting: Option<String>,
    /// Options of a webhook.
    pub webhook: WebhookOptions,
    /// Files with the CAs, the client certificate and its key. They replace those of `outgoing.*`.
    pub tls_files: [Option<PathBuf>; 3],
}

/// Name of the setting that defines targets, as messages show it.
const SETTING: &str = "events.targets (HOLDALL_EVENT_TARGETS)";

/// Returns whether a host has no port or a number as port. The colons of an IPv6 address are in brackets.
fn has_valid_port(host: &str) -> bool {
    host.rsplit_once(':').is_none_or(|(_, port)| port.ends_with(']') || port.parse::<u16>().is_ok())
}

/// Shows everything except the password, which the path and parameters of a webhook can also contain.
impl fmt::Debug for EventTarget {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "EventTarget({} at {})", self.arn(), self.hosts.join(","))
    }
}

impl EventTarget {
    /// Parses a target. The error says what is wrong, without the secrets in the URL.
    ///
    /// # Errors
    /// The id or the URL is not valid.
    pub fn parse(id: &str, url: &str) -> Result<Self, String> {
        let is_plain = |letter: char| letter.is_ascii_alphanumeric() || matches!(letter, '-' | '_' | '.');
        if id.is_empty() || id.len() > 64 || !id.chars().all(is_plain) {
            return Err(format!("{id:?} is not an id of letters, digits, hyphens, dots and underscores"));
        }
        let (scheme, rest) = url.split_once("://").ok_or_else(|| format!("the target {id} has no URL"))?;
        let known = SCHEMES.iter().find(|(name, ..)| *name == scheme);
        let &(_, kind, uses_tls) = known.ok_or_else(|| {
            let names: Vec<&str> = SCHEMES.iter().map(|(name, ..)| *name).collect();
            format!("{scheme:?} is not a scheme of a target; use one of {}", names.join(", "))
        })?;
        let (rest, options) = rest.split_once('#').unwrap_or((rest, ""));
        let (rest, query) = rest.split_once('?').unwrap_or((rest, ""));
        let (place, path) = rest.split_once('/').unwrap_or((rest, ""));
        let (account, hosts) = place.rsplit_once('@').unwrap_or(("", place));
        let (user, password) = account.split_once(':').unwrap_or((account, ""));
        let hosts: Vec<String> = hosts.split(',').map(str::to_owned).collect();
        if hosts.iter().any(String::is_empty) {
            return Err(format!("the URL of the target {id} has no host"));
        }
        // The host is shown in errors, and must not be a part of the password.
        if !hosts.iter().all(|host| has_valid_port(host)) {
            return Err(format!(
                "the URL of the target {id} has no valid port; a password needs %2F for /, %3F for ? and %23 for #"
            ));
        }
        // The default exchange of AMQP has no name, and takes the name of a queue as routing key.
        let names_queue = |pair: &str| pair.strip_prefix("routing_key=").is_some_and(|key| !key.is_empty());
        let is_default_exchange = kind == TargetKind::Amqp && query.split('&').any(names_queue);
        if path.is_empty() && kind != TargetKind::Webhook && !is_default_exchange {
            return Err(format!(
                "the URL of the target {id} needs a path: the name of the topic, exchange, subject or stream"
            ));
        }
        let (user, password) = (decoded(user), Zeroizing::new(decoded(password)));
        let mut target = Self {
            id: id.to_owned(),
            kind,
            uses_tls,
            user,
            password,
            hosts,
            path: if kind == TargetKind::Webhook { path.to_owned() } else { decoded(path) },
            query: query.to_owned(),
            is_aws: false,
            other_arns: Vec::new(),
            setting: None,
            webhook: WebhookOptions::default(),
            tls_files: Default::default(),
        };
        for option in options.split('&').filter(|option| !option.is_empty()) {
            target.set_option(option)?;
        }
        Ok(target)
    }

    fn set_option(&mut self, option: &str) -> Result<(), String> {
        match option.split_once('=') {
            Some(("format", "aws")) => self.is_aws = true,
            Some(("format", "minio")) => self.is_aws = false,
            Some(("arn", arn)) if arn.starts_with("arn:") => self.other_arns.push(decoded(arn)),
            Some(("timeout" | "parallel", _)) => self.set_webhook_option(option)?,
            _ => {
                let id = &self.id;
                return Err(format!(
                    "{option:?} is not an option of the target {id}; use format=aws, format=minio, arn=ARN, or timeout and parallel for a webhook"
                ));
            }
        }
        Ok(())
    }

    /// Returns the ARN that notification rules name.
    pub fn arn(&self) -> String {
        format!("arn:minio:sqs::{}:{}", self.id, self.kind.name())
    }

    /// Returns all ARNs of the target.
    pub fn arns(&self) -> Vec<String> {
        std::iter::once(self.arn()).chain(self.other_arns.iter().cloned()).collect()
    }

    /// Returns the value of a parameter of the URL.
    pub fn parameter(&self, name: &str) -> Option<String> {
        let value = |pair: &str| {
            pair.split_once('=').filter(|(key, _)| *key == name).map(|(_, value)| decoded(value))
        };
        self.query.split('&').find_map(value)
    }
}

fn decoded(text: &str) -> String {
    percent_encoding::percent_decode_str(text).decode_utf8_lossy().into_owned()
}

/// Applies the list of targets, each as `ID=URL`. A URL can contain commas, which also separate the targets in a variable.
pub(super) fn apply_targets(config: &mut Config, given: &Given) -> Option<()> {
    let is_target =
        |text: &str| text.split_once('=').is_some_and(|(id, url)| !id.contains("://") && url.contains("://"));
    let mut texts: Vec<String> = Vec::new();
    for text in given.list().iter().flat_map(|text| text.split(',')) {
        match texts.last_mut() {
            Some(last) if !is_target(text.trim()) => {
                last.push(',');
                last.push_str(text);
            }
            _ => texts.push(text.trim().to_owned()),
        }
    }
    let parse = |text: &String| {
        let (id, url) = text.split_once('=')?;
        Some(EventTarget { setting: Some(SETTING.to_owned()), ..EventTarget::parse(id, url).ok()? })
    };
    let targets: Vec<EventTarget> = texts.iter().map(parse).collect::<Option<_>>()?;
    let is_unique =
        |target: &EventTarget| targets.iter().filter(|other| other.arn() == target.arn()).count() == 1;
    targets.iter().all(is_unique).then(|| config.events.targets = targets.clone())
}

#[cfg(test)]
#[path = "events_tests.rs"]
mod tests;
