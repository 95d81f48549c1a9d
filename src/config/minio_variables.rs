//! Settings from the environment variables of MinIO, for people who replace a MinIO server.
//!
//! The settings of Holdall take precedence: a variable only counts if no other source has its setting. Every variable without an
//! effect is named in a warning, with what to use instead.

use std::path::Path;

use zeroize::Zeroizing;

use super::SETTINGS;
use super::Setting;
use super::given::Given;
use super::load;
use super::loaded::Loaded;
use super::minio_targets;
use super::origin::Origin;
use super::sign_in;
use super::variable::unquoted;
use crate::sys::disk::read_text_file;

/// Beginning of the names of all these variables.
pub const PREFIX: &str = "MINIO_";

/// Path of a file with more variables, which override the others.
const ENVIRONMENT_FILE: &str = "MINIO_CONFIG_ENV_FILE";

/// Directory of files that variables name without a path. Docker keeps secrets there.
const SECRETS: &str = "/run/secrets";

/// Converts the value of a variable to the texts of a setting. An error says why the variable has no effect.
type Convert = fn(&str) -> Result<Vec<String>, String>;

/// Variables with the same meaning as a setting. Of several for one setting, the first that is set counts.
const MEANINGS: [(&str, &str, Convert); 15] = [
    ("MINIO_ROOT_USER", ACCESS_KEY, same),
    ("MINIO_ROOT_USER_FILE", ACCESS_KEY, content),
    ("MINIO_ACCESS_KEY", ACCESS_KEY, same),
    ("MINIO_ACCESS_KEY_FILE", ACCESS_KEY, content),
    ("MINIO_ROOT_PASSWORD", SECRET_KEY, same),
    ("MINIO_ROOT_PASSWORD_FILE", SECRET_KEY, content),
    ("MINIO_SECRET_KEY", SECRET_KEY, same),
    ("MINIO_SECRET_KEY_FILE", SECRET_KEY, content),
    ("MINIO_VOLUMES", "storage.volumes", volumes),
    ("MINIO_ADDRESS", "listen.address", address),
    ("MINIO_SITE_REGION", "s3.region", same),
    ("MINIO_REGION", "s3.region", same),
    ("MINIO_REGION_NAME", "s3.region", same),
    ("MINIO_DOMAIN", "s3.domains", domains),
    ("MINIO_KMS_AUTO_ENCRYPTION", "encryption.default", encryption),
];

/// Variables of the console. The second one is its address, and the first one turns it off.
const CONSOLE: [(&str, &str, Convert); 2] =
    [("MINIO_BROWSER", "console.address", browser), ("MINIO_CONSOLE_ADDRESS", "console.address", address)];

const ACCESS_KEY: &str = "credentials.access_key";
const SECRET_KEY: &str = "credentials.secret_key";

/// Settings to use instead of variables without an effect, by the beginning of their names.
const INSTEAD: [(&str, &str); 19] = [
    ("MINIO_KMS_SECRET_KEY", "Holdall creates the key for SSE-S3 itself, and HOLDALL_MASTER_KEY protects it"),
    ("MINIO_KMS_", "HOLDALL_VAULT_ADDRESS connects a Vault with the keys for SSE-KMS"),
    (
        "MINIO_PROMETHEUS_",
        "the admin listener has the metrics at /metrics, without credentials; HOLDALL_ADMIN_ADDRESS sets its address",
    ),
    ("MINIO_IDENTITY_", "Holdall supports LDAP and OpenID Connect"),
    ("MINIO_POLICY_", "policies of users, groups and buckets decide about each request"),
    ("MINIO_STORAGE_CLASS_", "HOLDALL_REPLICAS sets the number of copies"),
    ("MINIO_AUDIT_", "HOLDALL_AUDIT_FILE sets the file of the audit log"),
    ("MINIO_LOGGER_", "the log is on standard error, and HOLDALL_LOG_FORMAT sets its format"),
    ("MINIO_API_REQUESTS_", "HOLDALL_RATE_REQUESTS and HOLDALL_CONNECTIONS_MAX limit the requests"),
    ("MINIO_API_CORS_", "each bucket has its own CORS rules"),
    ("MINIO_CERTS_DIR", "HOLDALL_TLS_CERTIFICATE and HOLDALL_TLS_KEY set the files of the certificate"),
    (
        "MINIO_OPTS",
        "HOLDALL_ADDRESS and HOLDALL_CONSOLE_ADDRESS set the addresses, and HOLDALL_TLS_CERTIFICATE the certificate",
    ),
    ("MINIO_COMPRESSION_", "Holdall stores objects as they are"),
    ("MINIO_COMPRESS", "Holdall stores objects as they are"),
    ("MINIO_SERVER_URL", "the server does not need to know its URL"),
    ("MINIO_BROWSER_REDIRECT_URL", "the console does not need to know its URL"),
    ("MINIO_BROWSER_", "the console has no such setting"),
    ("MINIO_ETCD_", "users are stored with the objects"),
    ("MINIO_UPDATE", "updates come with packages and images"),
];

/// Applies the variables to settings that no other source has. Returns the problems.
pub(super) fn apply(loaded: &mut Loaded, environment: &[(String, String)]) -> Vec<String> {
    let (variables, mut problems) = match with_file(environment) {
        Ok(variables) => (variables, Vec::new()),
        Err(problem) => (environment.to_vec(), vec![problem]),
    };
    let get = |name: &str| variables.iter().find(|(other, text)| other == name && !text.trim().is_empty());
    // Half of the credentials of one source with half of another one would be the credentials of nobody.
    let has_credentials = loaded.origin(ACCESS_KEY).or(loaded.origin(SECRET_KEY)).is_some();
    let is_complete = [ACCESS_KEY, SECRET_KEY]
        .iter()
        .all(|key| MEANINGS.iter().any(|(name, other, _)| other == key && get(name).is_some()));
    for (name, key, convert) in MEANINGS.iter().chain(&CONSOLE) {
        let Some((_, text)) = get(name) else { continue };
        let Some(setting) = SETTINGS.iter().find(|setting| setting.key == *key) else { continue };
        let is_credential = [ACCESS_KEY, SECRET_KEY].contains(key);
        let own = loaded.origin(key).map(ToString::to_string);
        if let Some(own) =
            own.or_else(|| (is_credential && has_credentials).then(|| "other credentials".to_owned()))
        {
            loaded.notes.push(format!("{name} has no effect, because {own} takes precedence"));
            continue;
        }
        if is_credential && !is_complete {
            let half = "user name and password of the root user must both be set";
            loaded.warnings.push(format!("{name} has no effect: {half}"));
            continue;
        }
        let text = if setting.is_secret { text } else { unquoted(text.trim()) };
        match convert(text).and_then(|texts| check_port(loaded, key, texts)) {
            Ok(texts) if texts.is_empty() => {}
            Ok(texts) => problems.extend(apply_one(loaded, setting, name, texts)),
            Err(why) if is_credential => problems.push(format!("{name}: {why}")),
            Err(why) => loaded.warnings.push(format!("{name} has no effect: {why}")),
        }
    }
    problems.extend(sign_in::read(loaded, &variables));
    let names = variables.iter().map(|(name, _)| name.as_str()).filter(|name| !sign_in::is_variable(name));
    loaded.warnings.extend(names.filter(|name| !is_known(name)).map(without_effect));
    problems
}

/// Refuses the address of the admin listener for the console. Both have port 9001 by default, one here and one in MinIO's examples.
fn check_port(loaded: &Loaded, key: &str, texts: Vec<String>) -> Result<Vec<String>, String> {
    let port = loaded.config.listen.admin_address.port();
    match key == "console.address" && texts.iter().any(|address| address.ends_with(&format!(":{port}"))) {
        true => Err(format!("the admin listener uses port {port}; HOLDALL_ADMIN_ADDRESS moves it")),
        false => Ok(texts),
    }
}

fn apply_one(loaded: &mut Loaded, setting: &Setting, name: &str, texts: Vec<String>) -> Option<String> {
    let origin = Origin::Variable(name.to_owned());
    let problem = load::apply(loaded, setting, &Given::new(texts), origin);
    match &problem {
        Some(_) => {}
        None => loaded
            .notes
            .push(format!("{name} sets {}; the variable of Holdall is {}", setting.key, setting.variable)),
    }
    problem.map(|why| format!("{name}: {why}"))
}

/// Returns the credentials of the root user, if these variables have both halves.
pub fn root_credentials(environment: &[(String, String)]) -> Option<(String, Zeroizing<String>)> {
    let variables = with_file(environment).ok()?;
    let read = |key: &str| {
        let of_key = MEANINGS.iter().filter(|(_, other, _)| *other == key);
        let mut texts = of_key.filter_map(|(name, _, convert)| {
            let (_, text) = variables.iter().find(|(other, text)| other == name && !text.is_empty())?;
            convert(text).ok()?.pop()
        });
        texts.next()
    };
    Some((read(ACCESS_KEY)?, Zeroizing::new(read(SECRET_KEY)?)))
}

/// Returns the variables of MinIO, with those in the file that one of them names.
fn with_file(environment: &[(String, String)]) -> Result<Vec<(String, String)>, String> {
    let mut variables: Vec<(String, String)> =
        environment.iter().filter(|(name, _)| name.starts_with(PREFIX)).cloned().collect();
    let Some((_, path)) = variables.iter().find(|(name, path)| name == ENVIRONMENT_FILE && !path.is_empty())
    else {
        return Ok(variables);
    };
    let text =
        read_text_file(Path::new(path)).map_err(|error| format!("{ENVIRONMENT_FILE}: {path}: {error}"))?;
    for line in text.lines().map(str::trim) {
        let line = line.strip_prefix("export ").unwrap_or(line);
        let Some((name, value)) = line.split_once('=').filter(|(name, _)| name.starts_with(PREFIX)) else {
            continue;
        };
        variables.retain(|(other, _)| other != name);
        variables.push((name.to_owned(), unquoted(value).to_owned()));
    }
    Ok(variables)
}

/// Returns whether Kubernetes describes a service with this variable. It does so if the name of the service begins with `minio`.
pub(super) fn is_of_service(name: &str) -> bool {
    ["_SERVICE_HOST", "_PORT"].iter().any(|end| name.ends_with(end))
        || ["_SERVICE_PORT", "_PORT_"].iter().any(|part| name.contains(part))
}

/// Returns whether a variable has a meaning here, or is none of MinIO's settings.
fn is_known(name: &str) -> bool {
    let is_setting = MEANINGS.iter().chain(&CONSOLE).any(|(known, ..)| *known == name);
    is_setting || is_of_service(name) || name == ENVIRONMENT_FILE || name.starts_with(minio_targets::PREFIX)
}

fn without_effect(name: &str) -> String {
    let instead = INSTEAD.iter().find(|(beginning, _)| name.starts_with(beginning));
    format!("{name} has no effect: {}", instead.map_or("Holdall has no such setting", |(_, instead)| instead))
}

fn same(text: &str) -> Result<Vec<String>, String> {
    Ok(vec![text.to_owned()])
}

/// Returns the text of a file.
fn content(path: &str) -> Result<Vec<String>, String> {
    let secret = Path::new(SECRETS).join(path);
    let text = read_text_file(&secret).map(Zeroizing::new);
    let text = text.or_else(|_| read_text_file(Path::new(path)).map(Zeroizing::new));
    same(text.map_err(|error| format!("{path}: {error}"))?.trim())
}

/// Returns the directories of this machine.
fn volumes(text: &str) -> Result<Vec<String>, String> {
    if text.contains("://") {
        return Err(
            "it names directories of several servers; HOLDALL_VOLUMES sets those of this one".to_owned()
        );
    }
    Ok(text.split_whitespace().map(str::to_owned).collect())
}

/// Returns an IP address with a port. MinIO's addresses can consist of the port alone, which means all addresses of the machine.
fn address(text: &str) -> Result<Vec<String>, String> {
    let text = text.trim();
    let complete = if text.starts_with(':') { format!("0.0.0.0{text}") } else { text.to_owned() };
    match complete.parse::<std::net::SocketAddr>() {
        Ok(_) => Ok(vec![complete]),
        Err(_) => Err(format!("{text:?} is not an IP address with a port")),
    }
}

fn domains(text: &str) -> Result<Vec<String>, String> {
    Ok(text.split(',').map(|domain| domain.trim().to_owned()).filter(|domain| !domain.is_empty()).collect())
}

/// Returns no text if the console stays on, which is the default.
fn browser(text: &str) -> Result<Vec<String>, String> {
    Ok(if text.trim() == "off" { vec!["off".to_owned()] } else { Vec::new() })
}

fn encryption(text: &str) -> Result<Vec<String>, String> {
    Ok(if text.trim() == "on" { vec!["AES256".to_owned()] } else { Vec::new() })
}

#[cfg(test)]
#[path = "minio_variables_tests.rs"]
mod tests;
