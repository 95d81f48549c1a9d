//! Targets of event notifications from the environment variables of MinIO, such as `MINIO_NOTIFY_WEBHOOK_ENDPOINT_PRIMARY`.
//!
//! A target that Holdall cannot have is left out with a warning, and buckets cannot name it. A variable or a value that is not understood
//! is an error, because the target would otherwise work in another way than its owner thinks, perhaps without TLS.

use std::collections::BTreeMap;

use percent_encoding::NON_ALPHANUMERIC;
use percent_encoding::utf8_percent_encode;

use super::EventTarget;
use super::event_parameters::switch;
use super::minio_variables::is_of_service;

/// Beginning of the names of all these variables.
pub(super) const PREFIX: &str = "MINIO_NOTIFY_";

/// Id of the target whose variables have none.
const NO_ID: &str = "_";

/// Variables of one target, by the name between its kind and its id.
struct Variables<'a> {
    kind: &'a str,
    id: &'a str,
    texts: BTreeMap<&'a str, &'a str>,
}

/// Reason why variables make no target.
enum NoTarget {
    /// A necessary variable is missing. MinIO has no such target either.
    Incomplete(String),
    /// The value of a variable cannot be followed.
    Wrong(String),
}

/// Makes the URL of a target.
type MakeUrl = fn(&Variables<'_>) -> Result<String, NoTarget>;

/// Variables of every kind. All but the first have no effect, because events wait in the metadata.
const COMMON: &str = "ENABLE QUEUE_DIR QUEUE_LIMIT COMMENT";

/// Each kind with its function, the variables that are read, and those that only tune the client of MinIO.
const KINDS: [(&str, MakeUrl, &str, &str); 5] = [
    ("WEBHOOK", webhook, "ENDPOINT AUTH_TOKEN CLIENT_CERT CLIENT_KEY", ""),
    (
        "KAFKA",
        kafka,
        "BROKERS TOPIC TLS TLS_SKIP_VERIFY CLIENT_TLS_CERT CLIENT_TLS_KEY SASL SASL_USERNAME SASL_PASSWORD SASL_MECHANISM",
        "TLS_CLIENT_AUTH VERSION BATCH_SIZE BATCH_COMMIT_TIMEOUT PRODUCER_COMPRESSION_CODEC PRODUCER_COMPRESSION_LEVEL",
    ),
    (
        "AMQP",
        amqp,
        "URL EXCHANGE ROUTING_KEY MANDATORY",
        "EXCHANGE_TYPE DURABLE INTERNAL AUTO_DELETED NO_WAIT ARGUMENTS IMMEDIATE DELIVERY_MODE PUBLISHING_CONFIRMS PUBLISHER_CONFIRMS",
    ),
    (
        "NATS",
        nats,
        "ADDRESS SUBJECT USERNAME PASSWORD TOKEN NKEY_SEED USER_CREDENTIALS JETSTREAM STREAMING TLS TLS_SKIP_VERIFY \
         TLS_HANDSHAKE_FIRST CERT_AUTHORITY CLIENT_CERT CLIENT_KEY",
        "PING_INTERVAL STREAMING_ASYNC STREAMING_CLUSTER_ID STREAMING_MAX_PUB_ACKS_IN_FLIGHT",
    ),
    ("MQTT", mqtt, "BROKER TOPIC USERNAME PASSWORD", "QOS KEEP_ALIVE_INTERVAL RECONNECT_INTERVAL"),
];

const NO_CLIENT: &str = "Holdall does not have this kind of target; a webhook can pass the events on";

/// Kinds that Holdall lacks, with the reason.
const OTHER_KINDS: [(&str, &str); 6] = [
    ("REDIS", "Holdall writes streams, and not hashes or lists; set HOLDALL_EVENT_TARGETS"),
    ("ELASTICSEARCH", NO_CLIENT),
    ("MYSQL", NO_CLIENT),
    ("POSTGRES", NO_CLIENT),
    ("NSQ", NO_CLIENT),
    ("NSQD", NO_CLIENT),
];

/// Returns the targets, and why enabled ones are left out. Adds to the warnings and to the problems that stop the start.
pub(super) fn read(
    environment: &[(String, String)],
    warnings: &mut Vec<String>,
    problems: &mut Vec<String>,
) -> (Vec<EventTarget>, Vec<String>) {
    let mut by_kind: BTreeMap<&str, Vec<(&str, &str)>> = BTreeMap::new();
    for (name, text) in environment.iter().filter(|(_, text)| !text.trim().is_empty()) {
        let Some(rest) = name.strip_prefix(PREFIX) else { continue };
        let (kind, rest) = rest.split_once('_').unwrap_or((rest, ""));
        if KINDS.iter().any(|known| known.0 == kind) || OTHER_KINDS.iter().any(|known| known.0 == kind) {
            by_kind.entry(kind).or_default().push((rest, text.trim()));
        } else {
            report_unknown((name, text), "names no kind of target", warnings, problems);
        }
    }
    let (mut targets, mut left_out) = (Vec::new(), Vec::new());
    for (kind, url, read, tuning) in KINDS {
        let names: Vec<&str> = [COMMON, read, tuning].into_iter().flat_map(str::split_whitespace).collect();
        let given = by_kind.remove(kind).unwrap_or_default();
        for variables in group(kind, &names, &given, warnings, problems) {
            match variables.target(url) {
                Ok(target) => targets.extend(target),
                Err(NoTarget::Incomplete(why)) => {
                    left_out.push(format!("{} is ignored: {why}", variables.name("ENABLE")))
                }
                Err(NoTarget::Wrong(why)) => problems.push(why),
            }
        }
    }
    for (kind, why) in OTHER_KINDS {
        let given = by_kind.remove(kind).unwrap_or_default();
        let enabled = given
            .iter()
            .filter(|(name, text)| id_after(name, "ENABLE").is_some() && switch(text) != Some(false));
        left_out.extend(enabled.map(|(name, _)| format!("{PREFIX}{kind}_{name} is ignored: {why}")));
    }
    (targets, left_out)
}

/// Reports a variable without a meaning, unless Kubernetes has set it. A port stops no start, as in earlier releases.
fn report_unknown(
    (name, text): (&str, &str),
    why: &str,
    warnings: &mut Vec<String>,
    problems: &mut Vec<String>,
) {
    if !is_of_service(name, text) {
        let reports = if name.contains("_PORT") { warnings } else { problems };
        reports.push(format!("{name} {why}; correct or remove it"));
    }
}

/// Returns the id in the name of a variable, if it begins with `known`.
fn id_after<'a>(name: &'a str, known: &str) -> Option<&'a str> {
    let rest = name.strip_prefix(known)?;
    if rest.is_empty() { Some(NO_ID) } else { rest.strip_prefix('_') }
}

/// Returns the variables of each target that has `ENABLE`, and reports the other variables.
fn group<'a>(
    kind: &'a str,
    names: &[&'a str],
    given: &[(&'a str, &'a str)],
    warnings: &mut Vec<String>,
    problems: &mut Vec<String>,
) -> Vec<Variables<'a>> {
    let ids = given.iter().filter_map(|(name, _)| id_after(name, "ENABLE"));
    let mut targets: Vec<Variables<'a>> =
        ids.map(|id| Variables { kind, id, texts: BTreeMap::new() }).collect();
    for &(name, text) in given {
        // `SASL_PASSWORD` can be read in two ways, because an id can be any word. The longer name wins.
        let readings = || names.iter().filter_map(|known| Some((*known, id_after(name, known)?)));
        let with_target = readings()
            .filter_map(|(known, id)| Some((known, targets.iter().position(|target| target.id == id)?)));
        if let Some((known, place)) = with_target.max_by_key(|(known, _)| known.len()) {
            targets[place].texts.insert(known, text);
            continue;
        }
        let variable = format!("{PREFIX}{kind}_{name}");
        let owner = targets.iter().find(|target| name.ends_with(&format!("_{}", target.id)));
        if owner.is_none() && readings().next().is_some() {
            warnings.push(format!("{variable} is ignored: no {PREFIX}{kind}_ENABLE has the same id"));
        } else {
            report_unknown((&variable, text), "is not a variable of a target", warnings, problems);
        }
    }
    targets
}

impl Variables<'_> {
    /// Returns the target; `None` if it is turned off.
    fn target(&self, url: MakeUrl) -> Result<Option<EventTarget>, NoTarget> {
        if !self.is_on("ENABLE")? {
            return Ok(None);
        }
        let target = EventTarget::parse(self.id, &url(self)?).map_err(|why| self.wrong("ENABLE", &why))?;
        if target.uses_tls && self.is_on("TLS_SKIP_VERIFY")? {
            let why = "Holdall always verifies certificates; remove this variable, and add the certificate of the broker or its CA to \
                       outgoing.ca (HOLDALL_OUTGOING_CA)";
            return Err(self.wrong("TLS_SKIP_VERIFY", why));
        }
        let [certificate, key] = match self.kind {
            "KAFKA" => ["CLIENT_TLS_CERT", "CLIENT_TLS_KEY"],
            _ => ["CLIENT_CERT", "CLIENT_KEY"],
        };
        if self.has(key) && !self.has(certificate) {
            return Err(self.wrong(key, &format!("it needs {}", self.name(certificate))));
        }
        if self.has(certificate) && !target.uses_tls {
            return Err(
                self.wrong(certificate, "the target does not use TLS; turn TLS on, or remove this variable")
            );
        }
        let tls_files = ["CERT_AUTHORITY", certificate, key].map(|name| self.texts.get(name).map(Into::into));
        Ok(Some(EventTarget { setting: Some(self.name("ENABLE")), tls_files, ..target }))
    }

    /// Returns the whole name of a variable.
    fn name(&self, name: &str) -> String {
        match self.id {
            NO_ID => format!("{PREFIX}{}_{name}", self.kind),
            id => format!("{PREFIX}{}_{name}_{id}", self.kind),
        }
    }

    fn wrong(&self, name: &str, why: &str) -> NoTarget {
        NoTarget::Wrong(format!("{}: {why}", self.name(name)))
    }

    fn has(&self, name: &str) -> bool {
        self.texts.contains_key(name)
    }

    fn get(&self, name: &str) -> &str {
        self.texts.get(name).copied().unwrap_or_default()
    }

    fn needed(&self, name: &str) -> Result<&str, NoTarget> {
        self.texts.get(name).copied().ok_or_else(|| NoTarget::Incomplete(format!("{name} is missing")))
    }

    fn is_on(&self, name: &str) -> Result<bool, NoTarget> {
        self.texts
            .get(name)
            .map_or(Some(false), |text| switch(text))
            .ok_or_else(|| self.wrong(name, "use on or off"))
    }

    /// Returns `user:password@`, or nothing.
    fn account(&self, user: &str, password: &str) -> String {
        match (self.get(user), self.get(password)) {
            ("", "") => String::new(),
            (user, password) => format!("{}:{}@", encoded(user), encoded(password)),
        }
    }

    /// Splits an address into whether its scheme means TLS, and the rest. The empty scheme stands for an address without one.
    fn scheme<'t>(
        &self,
        name: &str,
        address: &'t str,
        plain: &[&str],
        secure: &[&str],
    ) -> Result<(bool, &'t str), NoTarget> {
        let (scheme, rest) = address.split_once("://").unwrap_or(("", address));
        let is_in = |schemes: &[&str]| schemes.iter().any(|other| other.eq_ignore_ascii_case(scheme));
        if is_in(plain) || is_in(secure) {
            return Ok((is_in(secure), rest));
        }
        let describe =
            |scheme: &&str| if scheme.is_empty() { "the host".to_owned() } else { format!("{scheme}://") };
        let known: Vec<String> = plain.iter().chain(secure).map(describe).collect();
        Err(self.wrong(
            name,
            &format!("the scheme {scheme:?} is not supported; begin with {}", known.join(" or ")),
        ))
    }

    /// Returns whether one of the addresses in a variable has a scheme with TLS, and all of them without their schemes.
    fn hosts(&self, name: &str, plain: &[&str], secure: &[&str]) -> Result<(bool, String), NoTarget> {
        let (mut uses_tls, mut hosts) = (false, Vec::new());
        for address in self.needed(name)?.split(',') {
            let (is_secure, host) = self.scheme(name, address.trim(), plain, secure)?;
            let host = host.trim_end_matches('/');
            if host.contains(['/', '?', '#']) {
                return Err(self.wrong(name, "an address has only a host and a port"));
            }
            uses_tls |= is_secure;
            hosts.push(host);
        }
        Ok((uses_tls, hosts.join(",")))
    }
}

fn encoded(text: &str) -> String {
    utf8_percent_encode(text, NON_ALPHANUMERIC).to_string()
}

fn webhook(variables: &Variables<'_>) -> Result<String, NoTarget> {
    let (uses_tls, rest) =
        variables.scheme("ENDPOINT", variables.needed("ENDPOINT")?, &["http"], &["https"])?;
    let (scheme, token) = (if uses_tls { "https" } else { "http" }, variables.get("AUTH_TOKEN"));
    let account = if token.is_empty() { String::new() } else { format!(":{}@", encoded(token)) };
    Ok(format!("{scheme}://{account}{}", rest.split('#').next().unwrap_or_default()))
}

fn kafka(variables: &Variables<'_>) -> Result<String, NoTarget> {
    let scheme = if variables.is_on("TLS")? { "kafkas" } else { "kafka" };
    let ((_, brokers), topic) =
        (variables.hosts("BROKERS", &[""], &[])?, encoded(variables.needed("TOPIC")?));
    if !variables.is_on("SASL")? {
        return Ok(format!("{scheme}://{brokers}/{topic}"));
    }
    let mechanism = match variables.get("SASL_MECHANISM").to_ascii_lowercase().as_str() {
        "" | "plain" => "plain",
        "sha256" | "scram-sha-256" => "scram-sha-256",
        "sha512" | "scram-sha-512" => "scram-sha-512",
        _ => return Err(variables.wrong("SASL_MECHANISM", "use plain, sha256 or sha512")),
    };
    Ok(format!(
        "{scheme}://{}{brokers}/{topic}?sasl={mechanism}",
        variables.account("SASL_USERNAME", "SASL_PASSWORD")
    ))
}

fn amqp(variables: &Variables<'_>) -> Result<String, NoTarget> {
    let (uses_tls, rest) = variables.scheme("URL", variables.needed("URL")?, &["amqp"], &["amqps"])?;
    if rest.contains(['?', '#']) {
        return Err(
            variables.wrong("URL", "parameters are not supported; a password needs %3F for ? and %23 for #")
        );
    }
    let (place, host) = rest.split_once('/').unwrap_or((rest, ""));
    let (scheme, key) = (if uses_tls { "amqps" } else { "amqp" }, variables.get("ROUTING_KEY"));
    // The default exchange takes the name of a queue as routing key.
    let exchange = if key.is_empty() { variables.needed("EXCHANGE")? } else { variables.get("EXCHANGE") };
    let host = if host.is_empty() { "%2F" } else { host };
    let mandatory = if variables.is_on("MANDATORY")? { "" } else { "&mandatory=false" };
    Ok(format!(
        "{scheme}://{place}/{}?vhost={host}&routing_key={}{mandatory}",
        encoded(exchange),
        encoded(key)
    ))
}

fn nats(variables: &Variables<'_>) -> Result<String, NoTarget> {
    if let Some(name) = ["NKEY_SEED", "USER_CREDENTIALS"].into_iter().find(|name| variables.has(name)) {
        return Err(variables
            .wrong(name, "Holdall signs in to NATS only with a password, a token or a client certificate"));
    }
    if variables.is_on("STREAMING")? {
        return Err(variables.wrong("STREAMING", "Holdall does not support NATS Streaming; use JETSTREAM"));
    }
    let (is_secure, hosts) = variables.hosts("ADDRESS", &["", "nats"], &["tls"])?;
    let is_tls_first = variables.is_on("TLS_HANDSHAKE_FIRST")?;
    // As in the clients of NATS, a certificate turns TLS on.
    let has_files = variables.has("CERT_AUTHORITY") || variables.has("CLIENT_CERT");
    let scheme =
        if variables.is_on("TLS")? || is_secure || is_tls_first || has_files { "natss" } else { "nats" };
    let account = match variables.get("TOKEN") {
        "" => variables.account("USERNAME", "PASSWORD"),
        token => format!(":{}@", encoded(token)),
    };
    let parameters = [
        (!variables.is_on("JETSTREAM")?).then_some("jetstream=false"),
        is_tls_first.then_some("tls_first=true"),
    ];
    let parameters: Vec<&str> = parameters.into_iter().flatten().collect();
    Ok(format!(
        "{scheme}://{account}{hosts}/{}?{}",
        encoded(variables.needed("SUBJECT")?),
        parameters.join("&")
    ))
}

fn mqtt(variables: &Variables<'_>) -> Result<String, NoTarget> {
    let (uses_tls, hosts) =
        variables.hosts("BROKER", &["", "tcp", "mqtt"], &["tcps", "ssl", "tls", "mqtts"])?;
    let (scheme, topic) = (if uses_tls { "mqtts" } else { "mqtt" }, encoded(variables.needed("TOPIC")?));
    Ok(format!("{scheme}://{}{hosts}/{topic}", variables.account("USERNAME", "PASSWORD")))
}

#[cfg(test)]
#[path = "minio_targets_tests.rs"]
mod tests;
