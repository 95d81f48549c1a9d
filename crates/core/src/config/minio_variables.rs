//! Settings from the environment variables of MinIO, for people who replace a MinIO server.
//!
//! The settings of Holdall take precedence: a variable only counts if no other source has its setting. Every variable without an
//! effect is named in a warning, with what to use instead.

use std::collections::HashMap;
use std::io;
use std::path::Path;

use super::SETTINGS;
use super::default_buckets;
use super::defaults::SEVERAL_SERVERS;
use super::event_parameters::switch;
use super::given::Given;
use super::layout;
use super::listen;
use super::load;
use super::loaded::Loaded;
use super::minio_root;
use super::minio_targets;
use super::origin::Origin;
use super::sign_in;
use super::variable::unquoted;
use super::wire::is_origin_pattern;
use crate::sys::disk::read_text_file;

/// Beginning of the names of all these variables.
pub const PREFIX: &str = "MINIO_";

/// Path of a file with more variables, which override the others.
const ENVIRONMENT_FILE: &str = "MINIO_CONFIG_ENV_FILE";

/// Value of [`ENVIRONMENT_FILE`] in MinIO's image. Few containers have this file.
const ENVIRONMENT_FILE_OF_IMAGE: &str = "config.env";

/// Converts the value of a variable to the texts of a setting. An error says why the variable has no effect.
type Convert = fn(&str) -> Result<Vec<String>, String>;

/// Variables with the same meaning as a setting. Of several for one setting, the first that is set counts.
const MEANINGS: [(&str, &str, Convert); 9] = [
    ("MINIO_VOLUMES", "storage.volumes", volumes),
    ("MINIO_ADDRESS", "listen.address", address),
    ("MINIO_SITE_REGION", "s3.region", same),
    ("MINIO_REGION", "s3.region", same),
    ("MINIO_REGION_NAME", "s3.region", same),
    ("MINIO_DOMAIN", "s3.domains", domains),
    ("MINIO_KMS_AUTO_ENCRYPTION", "encryption.default", encryption),
    ("MINIO_API_CORS_ALLOW_ORIGIN", "s3.cors_origins", origins),
    ("MINIO_DEFAULT_BUCKETS", default_buckets::KEY, buckets),
];

/// Variables of the console. The second one is its address, and the first one turns it off.
const CONSOLE: [(&str, &str, Convert); 2] =
    [("MINIO_BROWSER", "console.address", browser), ("MINIO_CONSOLE_ADDRESS", "console.address", address)];

/// Variables of Bitnami's image. They need the defaults of MinIO, because they could turn an existing server to TLS or to other
/// directories. For the ports, a container is enough.
const BITNAMI: [(&str, &str, Convert); 4] = [
    ("MINIO_API_PORT_NUMBER", "listen.address", port),
    ("MINIO_CONSOLE_PORT_NUMBER", "console.address", port),
    ("MINIO_DATA_DIR", "storage.volumes", same),
    ("MINIO_CERTS_DIR", "tls.directory", same),
];

/// Variables of Bitnami's image that [`unmet_demands`] reads.
const SCHEME: &str = "MINIO_SCHEME";
const DISTRIBUTED: &str = "MINIO_DISTRIBUTED_MODE_ENABLED";

/// Reason why the variables that choose the objects to compress have no effect.
const COMPRESSION: &str =
    "with HOLDALL_COMPRESSION=zstd, Holdall compresses all unencrypted data that shrinks";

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
    ("MINIO_STORAGE_CLASS_", "HOLDALL_PARITY sets one parity for all storage classes"),
    ("MINIO_AUDIT_", "HOLDALL_AUDIT_FILE sets the file of the audit log"),
    ("MINIO_LOGGER_", "the log is on standard error, and HOLDALL_LOG_FORMAT sets its format"),
    ("MINIO_API_REQUESTS_", "HOLDALL_RATE_REQUESTS and HOLDALL_CONNECTIONS_MAX limit the requests"),
    ("MINIO_DISTRIBUTED_", SEVERAL_SERVERS),
    ("MINIO_CERT_PASSWD", "decrypt the key with openssl pkey"),
    ("MINIO_OPTS", "put its options on the command line of `holdall server`"),
    ("MINIO_COMPRESSION_", COMPRESSION),
    ("MINIO_COMPRESS", COMPRESSION),
    ("MINIO_SERVER_URL", "HOLDALL_PUBLIC_URL sets one URL for S3 and the console"),
    ("MINIO_BROWSER_REDIRECT_URL", "HOLDALL_PUBLIC_URL sets one URL for S3 and the console"),
    ("MINIO_BROWSER_", "the console has no such setting"),
    ("MINIO_ETCD_", "users are stored with the objects"),
    ("MINIO_UPDATE", "updates come with packages and images"),
];

/// Applies the result of [`with_file`] to settings that no other source has. Returns the problems.
pub(super) fn apply(loaded: &mut Loaded, variables: &[(String, String)]) -> Vec<String> {
    let mut problems = minio_root::apply(loaded, variables);
    for (name, key, convert) in meanings() {
        let Some(text) = value(variables, name) else { continue };
        problems.extend(apply_one(loaded, (name, key, convert), unquoted(text)));
    }
    layout::apply_minio(loaded, variables);
    let path = value(variables, ENVIRONMENT_FILE).filter(|path| *path != ENVIRONMENT_FILE_OF_IMAGE);
    if let Some(path) = path.filter(|path| !Path::new(path).exists()) {
        loaded.warnings.push(format!("{ENVIRONMENT_FILE} has no effect: there is no file {path}"));
    }
    problems.extend(sign_in::read(loaded, variables));
    let unused = variables.iter().filter(|(name, text)| !sign_in::is_variable(name) && !is_known(name, text));
    loaded.warnings.extend(unused.map(|(name, _)| without_effect(name)));
    problems
}

fn meanings() -> impl Iterator<Item = (&'static str, &'static str, Convert)> {
    MEANINGS.into_iter().chain(CONSOLE).chain(BITNAMI)
}

/// Returns the value of a variable without white space at its ends; `None` if it is empty.
pub(super) fn value<'a>(variables: &'a [(String, String)], name: &str) -> Option<&'a str> {
    let (_, text) = variables.iter().find(|(other, text)| other == name && !text.trim().is_empty())?;
    Some(text.trim())
}

/// Applies one variable. Returns its problem.
fn apply_one(loaded: &mut Loaded, (name, key, convert): (&str, &str, Convert), text: &str) -> Option<String> {
    let is_like_minio = loaded.has_minio_defaults();
    // Commands of MinIO have `--console-address` also while this variable turns the console off.
    let overrides_flag = is_like_minio && name == "MINIO_BROWSER";
    if let Some(own) = loaded.origin(key).filter(|own| !(overrides_flag && matches!(own, Origin::Flag(_)))) {
        let note = format!("{name} has no effect, because {own} takes precedence");
        loaded.notes.push(note);
        return None;
    }
    let is_port_of_container = name.ends_with("_PORT_NUMBER") && loaded.has_container_defaults();
    let converted = match BITNAMI.iter().any(|(other, ..)| *other == name) {
        true if !is_like_minio && !is_port_of_container => {
            Err("it counts only for `holdall server`".to_owned())
        }
        _ => convert(&listen::resolved(loaded, key, text)),
    };
    match converted.and_then(|texts| check_port(loaded, key, texts)) {
        Ok(texts) if texts.is_empty() => None,
        Ok(texts) => set(loaded, key, name, texts),
        // The defaults of MinIO can be more open than the variable.
        Err(why) if is_like_minio => Some(format!("{name}: {why}")),
        Err(why) => {
            loaded.warnings.push(format!("{name} has no effect: {why}"));
            None
        }
    }
}

/// Refuses the address of the admin listener for the console. Both have port 9001 by default, one here and one in MinIO's examples.
/// With the defaults of MinIO, the admin listener gives way.
fn check_port(loaded: &Loaded, key: &str, texts: Vec<String>) -> Result<Vec<String>, String> {
    let port = loaded.config.listen.admin_address.port();
    let gives_way = loaded.has_minio_defaults() && loaded.origin("listen.admin_address").is_none();
    let has_port = |address: &String| port != 0 && address.ends_with(&format!(":{port}"));
    match key == "console.address" && !gives_way && texts.iter().any(has_port) {
        true => Err(format!("the admin listener uses port {port}; HOLDALL_ADMIN_ADDRESS moves it")),
        false => Ok(texts),
    }
}

/// Sets a setting from the variable `name`. Returns the problem.
pub(super) fn set(loaded: &mut Loaded, key: &str, name: &str, texts: Vec<String>) -> Option<String> {
    let setting = SETTINGS.iter().find(|setting| setting.key == key)?;
    let origin = Origin::Variable(name.to_owned());
    let problem = load::apply(loaded, setting, &Given::new(texts), origin);
    if problem.is_none() {
        loaded.notes.push(format!("{name} sets {key}; the variable of Holdall is {}", setting.variable));
    }
    problem.map(|why| format!("{name}: {why}"))
}

/// Returns the variables that ask for TLS or for several servers in vain. They are problems with the defaults of MinIO, and
/// warnings otherwise.
pub(super) fn unmet_demands(loaded: &mut Loaded, variables: &[(String, String)]) -> Vec<String> {
    let mut is = |name, yes: &[&str], no: &[&str]| {
        let Some(text) = value(variables, name).map(|text| unquoted(text).to_ascii_lowercase()) else {
            return false;
        };
        if !yes.iter().chain(no).any(|word| *word == text) {
            loaded
                .warnings
                .push(format!("{name} has no effect: it must be {} or {}, not {text:?}", yes[0], no[0]));
        }
        yes.contains(&text.as_str())
    };
    let (is_https, is_distributed) =
        (is(SCHEME, &["https"], &["http"]), is(DISTRIBUTED, &["yes", "true", "1"], &["no", "false", "0"]));
    let mut unmet = Vec::new();
    if is_https && !loaded.config.uses_tls() {
        unmet.push(format!(
            "{SCHEME} is https, but there is no certificate; name its directory with --certs-dir"
        ));
    }
    if is_distributed && !loaded.config.storage.engines.are_distributed() {
        unmet.push(format!("{DISTRIBUTED} has no effect: {SEVERAL_SERVERS}"));
    }
    if !loaded.has_minio_defaults() {
        loaded.warnings.append(&mut unmet);
    }
    unmet
}

/// Returns the variables of MinIO, with those in the file that one of them names. As for MinIO, this file need not exist.
pub(super) fn with_file(
    environment: &[(String, String)],
    warnings: &mut Vec<String>,
) -> Result<Vec<(String, String)>, String> {
    let mut variables: Vec<(String, String)> =
        environment.iter().filter(|(name, _)| name.starts_with(PREFIX)).cloned().collect();
    let Some(path) = value(environment, ENVIRONMENT_FILE) else { return Ok(variables) };
    let text = match read_text_file(Path::new(path)) {
        Ok(text) => text,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(variables),
        Err(error) => return Err(format!("{ENVIRONMENT_FILE}: {path}: {error}")),
    };
    let (lines, mut numbers) = (text.lines().map(str::trim).zip(1..), HashMap::new());
    for (line, number) in lines.filter(|(line, _)| !line.is_empty() && !line.starts_with('#')) {
        let line = line.strip_prefix("export ").unwrap_or(line).trim_start();
        let is_variable = |name: &str| name.starts_with(PREFIX) && !name.contains(char::is_whitespace);
        let Some((name, value)) = line.split_once('=').filter(|(name, _)| is_variable(name)) else {
            // The line can contain a secret.
            warnings.push(format!(
                "line {number} of {path} has no effect: this file takes only {PREFIX}NAME=VALUE"
            ));
            continue;
        };
        if let Some(earlier) = numbers.insert(name, number) {
            warnings.push(format!("line {earlier} of {path} has no effect: line {number} sets {name} again"));
        }
        // The root user of this file also overrides files with credentials.
        let half = minio_root::ROOT.iter().find(|half| half.texts[0] == name);
        variables.retain(|(other, _)| {
            other != name && !half.is_some_and(|half| half.files.contains(&other.as_str()))
        });
        variables.push((name.to_owned(), unquoted(value).to_owned()));
    }
    Ok(variables)
}

/// Returns whether a variable describes a service. Kubernetes sets `NAME_PORT` to a URL, and a person to a number.
pub(super) fn is_of_service(name: &str, text: &str) -> bool {
    let has_number =
        name.split("_PORT_").skip(1).any(|rest| rest.starts_with(|it: char| it.is_ascii_digit()));
    has_number
        || name.ends_with("_SERVICE_HOST")
        || name.contains("_SERVICE_PORT")
        || name.ends_with("_PORT") && text.contains("://")
}

/// Returns whether a variable has a meaning here, or is none of MinIO's settings.
fn is_known(name: &str, text: &str) -> bool {
    let is_setting = meanings().any(|(known, ..)| known == name)
        || minio_root::is_variable(name)
        || layout::is_minio_variable(name)
        || [SCHEME, DISTRIBUTED].contains(&name);
    is_setting
        || is_of_service(name, text)
        || name == ENVIRONMENT_FILE
        || name.starts_with(minio_targets::PREFIX)
}

fn without_effect(name: &str) -> String {
    let instead = INSTEAD.iter().find(|(beginning, _)| name.starts_with(beginning));
    format!("{name} has no effect: {}", instead.map_or("Holdall has no such setting", |(_, instead)| instead))
}

fn same(text: &str) -> Result<Vec<String>, String> {
    Ok(vec![text.to_owned()])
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
    match listen::parse_address(text) {
        Some(address) => Ok(vec![address.to_string()]),
        None => Err(format!("{text:?} is not an IP address with a port")),
    }
}

fn port(text: &str) -> Result<Vec<String>, String> {
    address(&format!(":{text}")).map_err(|_| format!("{text:?} is not a port"))
}

fn origins(text: &str) -> Result<Vec<String>, String> {
    let origins = domains(text)?;
    match origins.iter().find(|origin| !is_origin_pattern(origin)) {
        Some(origin) => Err(format!("{origin:?} is not an origin with at most one *")),
        None if origins.is_empty() => Err("it names no origin".to_owned()),
        None => Ok(origins),
    }
}

/// Bitnami's image separates buckets with commas, semicolons or spaces.
fn buckets(text: &str) -> Result<Vec<String>, String> {
    let buckets = text.split([',', ';', ' ']).filter(|bucket| !bucket.is_empty());
    let checked = |bucket: &str| match default_buckets::parse(bucket) {
        Some(_) => Ok(bucket.to_owned()),
        None => {
            Err(format!("{bucket:?} is not a name, or a name with :private, :download, :upload or :public"))
        }
    };
    buckets.map(checked).collect()
}

fn domains(text: &str) -> Result<Vec<String>, String> {
    Ok(text.split(',').map(|domain| domain.trim().to_owned()).filter(|domain| !domain.is_empty()).collect())
}

/// Returns no text if the console stays on, which is the default.
fn browser(text: &str) -> Result<Vec<String>, String> {
    Ok(if is_on(text)? { Vec::new() } else { vec!["off".to_owned()] })
}

fn encryption(text: &str) -> Result<Vec<String>, String> {
    Ok(if is_on(text)? { vec!["AES256".to_owned()] } else { Vec::new() })
}

fn is_on(text: &str) -> Result<bool, String> {
    switch(text).ok_or_else(|| format!("it must be on or off, not {text:?}"))
}

#[cfg(test)]
#[path = "minio_variables_tests.rs"]
mod tests;
