//! Parameters that the URLs of message brokers can have.
//!
//! [`EventTarget::parse`] does not check them. An earlier release may have stored a target with any parameter, and that target must keep
//! its ARN and its events.

use super::EventTarget;
use super::TargetKind;

/// Maximum length of a name in bytes. AMQP has one byte for the length, and Kafka's topics are shorter.
const NAME_BYTES_MAX: usize = 255;

/// Values of a parameter.
#[derive(Clone, Copy)]
enum ParameterValues {
    /// One of these words, in any case.
    OneOf(&'static [&'static str]),
    Switch,
    Number,
    /// Text with at least this number of bytes.
    Name(usize),
}

impl ParameterValues {
    fn allow(self, value: &str) -> bool {
        match self {
            Self::OneOf(words) => words.iter().any(|word| word.eq_ignore_ascii_case(value)),
            Self::Switch => switch(value).is_some(),
            Self::Number => value.parse::<usize>().is_ok(),
            Self::Name(bytes_min) => (bytes_min..=NAME_BYTES_MAX).contains(&value.len()),
        }
    }

    fn describe(self) -> String {
        match self {
            Self::OneOf(words) => format!("one of {}", words.join(", ")),
            Self::Switch => "true or false".to_owned(),
            Self::Number => "a number".to_owned(),
            Self::Name(bytes_min) => format!("{bytes_min} to {NAME_BYTES_MAX} bytes long"),
        }
    }
}

const PARAMETERS: [(TargetKind, &str, ParameterValues); 12] = [
    (TargetKind::Kafka, "sasl", ParameterValues::OneOf(&["plain", "scram-sha-256", "scram-sha-512"])),
    (TargetKind::Kafka, "client_id", ParameterValues::Name(1)),
    (TargetKind::Kafka, "partitioner", ParameterValues::OneOf(&["crc32", "java"])),
    (TargetKind::Amqp, "routing_key", ParameterValues::Name(0)),
    (TargetKind::Amqp, "vhost", ParameterValues::Name(0)),
    (TargetKind::Amqp, "mandatory", ParameterValues::Switch),
    (TargetKind::Nats, "jetstream", ParameterValues::Switch),
    (TargetKind::Nats, "tls_first", ParameterValues::Switch),
    (TargetKind::Mqtt, "client_id", ParameterValues::Name(1)),
    (TargetKind::Mqtt, "version", ParameterValues::OneOf(&["5", "3.1.1"])),
    (TargetKind::Redis, "maxlen", ParameterValues::Number),
    (TargetKind::Redis, "db", ParameterValues::Number),
];

/// Returns whether a text means on or off, in the spellings of MinIO too.
pub(super) fn switch(text: &str) -> Option<bool> {
    match text.trim().to_ascii_lowercase().as_str() {
        "true" | "t" | "on" | "1" | "yes" | "enabled" => Some(true),
        "false" | "f" | "off" | "0" | "no" | "disabled" => Some(false),
        _ => None,
    }
}

impl EventTarget {
    /// Returns the value of a parameter that is one of several words, in lower case.
    pub fn choice(&self, name: &str) -> Option<String> {
        self.parameter(name).map(|value| value.to_ascii_lowercase())
    }

    /// Returns the value of a parameter that is true or false.
    pub fn switch(&self, name: &str) -> Option<bool> {
        switch(&self.parameter(name)?)
    }

    /// Checks that every part of the URL has an effect. The error shows no value, because it may be a secret.
    pub fn check(&self) -> Result<(), String> {
        use TargetKind as K;
        // The parameters of a webhook are those of its own server.
        if self.kind == K::Webhook {
            return Ok(());
        }
        self.check_parameters()?;
        let lacks_user =
            self.user.is_empty() && (!self.password.is_empty() || self.parameter("sasl").is_some());
        let problem = match self.kind {
            K::Kafka | K::Amqp | K::Mqtt if lacks_user => "the login needs a user: user:password@host",
            K::Kafka | K::Amqp if self.path.len() > NAME_BYTES_MAX => {
                "the name of the topic or exchange is longer than 255 bytes"
            }
            K::Mqtt if self.path.len() > usize::from(u16::MAX) || self.path.contains(['+', '#', '\0']) => {
                "the topic has a wildcard or a null character, or is longer than 65,535 bytes"
            }
            K::Redis if self.hosts.len() > 1 => "Redis takes one host",
            _ => return Ok(()),
        };
        Err(problem.to_owned())
    }

    fn check_parameters(&self) -> Result<(), String> {
        let known = || PARAMETERS.iter().filter(|(kind, ..)| *kind == self.kind);
        let mut seen = Vec::new();
        for pair in self.query.split('&').filter(|pair| !pair.is_empty()) {
            let name = pair.split_once('=').map_or(pair, |(name, _)| name);
            let Some((.., values)) = known().find(|(_, other, _)| *other == name) else {
                let names: Vec<&str> = known().map(|(_, name, _)| *name).collect();
                return Err(format!(
                    "{name:?} is not a parameter of {}; use {}",
                    self.kind.name(),
                    names.join(", ")
                ));
            };
            if seen.contains(&name) {
                return Err(format!("the parameter {name} is given twice"));
            }
            seen.push(name);
            // An empty `db` is the default database.
            if pair != "db=" && !self.parameter(name).is_some_and(|value| values.allow(&value)) {
                return Err(format!("the parameter {name} must be {}", values.describe()));
            }
        }
        Ok(())
    }
}

#[cfg(test)]
#[path = "event_parameters_tests.rs"]
mod tests;
