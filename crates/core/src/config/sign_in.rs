//! Collects the settings of LDAP and OpenID Connect, from our own sources and from MinIO's variables.
//!
//! A mistake in our own settings prevents the start. MinIO's variables that are not complete only cause a warning, like
//! all others without an effect, and nobody can sign in with them.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use zeroize::Zeroizing;

use super::Loaded;
use super::Setting;
use super::given::Given;
use super::ldap;
use super::ldap::LDAP;
use super::ldap::LdapSettings;
use super::ldap::LdapTls;
use super::load;
use super::openid;
use super::openid::CONSOLE_SECRET;
use super::openid::OPENID;
use super::openid::OpenIdPolicies;
use super::openid::OpenIdSettings;
use super::origin::Origin;
use super::variable::unquoted;

const LDAP_PREFIX: &str = "MINIO_IDENTITY_LDAP_";
const OPENID_PREFIX: &str = "MINIO_IDENTITY_OPENID_";

/// Variables of LDAP without their prefix, and their settings.
const LDAP_VARIABLES: [(&str, &str); 7] = [
    ("SERVER_ADDR", "ldap.address"),
    ("LOOKUP_BIND_DN", "ldap.bind_dn"),
    ("LOOKUP_BIND_PASSWORD", "ldap.bind_password"),
    ("USER_DN_SEARCH_BASE_DN", "ldap.user_base"),
    ("USER_DN_SEARCH_FILTER", "ldap.user_filter"),
    ("GROUP_SEARCH_BASE_DN", "ldap.group_base"),
    ("GROUP_SEARCH_FILTER", "ldap.group_filter"),
];

/// Variables of OpenID Connect without their prefix. The name of a provider can follow. A name that begins with another
/// one comes first.
const OPENID_VARIABLES: [&str; 13] = [
    "CONFIG_URL",
    "CLIENT_ID",
    "CLIENT_SECRET",
    "CLAIM_NAME",
    "CLAIM_PREFIX",
    "CLAIM_USERINFO",
    "ROLE_POLICY",
    "SCOPES",
    "REDIRECT_URI_DYNAMIC",
    "REDIRECT_URI",
    "DISPLAY_NAME",
    "ENABLE",
    "COMMENT",
];

/// The directory and the providers whose people can sign in.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct SignInSettings {
    pub ldap: Option<LdapSettings>,
    pub providers: Vec<OpenIdSettings>,
    /// The provider of `console.issuer`, if its client has a secret. A role gives its people their policies.
    pub console: Option<OpenIdSettings>,
    pub absence_limit: Option<Duration>,
}

/// Shows nothing, because the settings contain secrets.
impl fmt::Debug for SignInSettings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("SignInSettings")
    }
}

/// MinIO's variables of one directory or provider that are not empty: whole name and text, by the name without prefix
/// and suffix.
#[derive(Default)]
struct IdentityVariables<'a>(BTreeMap<&'a str, (&'a str, &'a str)>);

impl IdentityVariables<'_> {
    fn text(&self, name: &str) -> Option<&str> {
        self.0.get(name).map(|(_, text)| unquoted(text.trim()))
    }

    /// Reads a switch. An unknown word is an error.
    fn switch(&self, name: &str) -> Result<Option<bool>, String> {
        let Some(text) = self.text(name) else { return Ok(None) };
        match text.to_ascii_lowercase().as_str() {
            "on" | "true" | "t" | "1" | "enabled" => Ok(Some(true)),
            "off" | "false" | "f" | "0" | "disabled" => Ok(Some(false)),
            _ => Err(format!("{name} must be on or off, not {text:?}")),
        }
    }

    /// Returns the whole name of a variable, and its value for a setting.
    fn given(&self, name: &str, setting: &Setting) -> Option<(&str, Given)> {
        let (variable, secret) = *self.0.get(name)?;
        let text = if setting.is_secret { secret } else { self.text(name)? };
        let texts = match setting.many {
            true => text.split(',').map(|text| text.trim().to_owned()).collect(),
            false => vec![text.to_owned()],
        };
        Some((variable, Given::new(texts)))
    }
}

/// Returns whether [`read`] handles a variable, with its warnings.
pub(super) fn is_variable(name: &str) -> bool {
    name.starts_with(LDAP_PREFIX) || name.starts_with(OPENID_PREFIX)
}

/// Returns whether a setting belongs to [`SignInSettings`].
pub(super) fn is_setting(setting: &Setting) -> bool {
    LDAP.contains(setting) || OPENID.contains(setting)
}

/// Sets [`Config::sign_in`](super::Config::sign_in). `variables` are those of MinIO. Returns the problems.
pub(super) fn read(loaded: &mut Loaded, variables: &[(String, String)]) -> Vec<String> {
    let mut problems = Vec::new();
    let variables = variables.iter().filter(|(_, text)| !text.trim().is_empty());
    let (mut of_ldap, mut of_providers) = (IdentityVariables::default(), BTreeMap::new());
    for (name, text) in variables {
        let entry = (name.as_str(), text.as_str());
        if let Some(short) = name.strip_prefix(LDAP_PREFIX) {
            of_ldap.0.insert(short, entry);
        } else if let Some(rest) = name.strip_prefix(OPENID_PREFIX) {
            match split_provider(rest) {
                Some((short, provider)) => {
                    of_providers
                        .entry(provider)
                        .or_insert_with(IdentityVariables::default)
                        .0
                        .insert(short, entry);
                }
                None => loaded.warnings.push(format!("{name} has no effect: Holdall has no such setting")),
            }
        }
    }
    let ldap = read_ldap(loaded, &of_ldap).unwrap_or_else(|problem| {
        problems.push(problem);
        None
    });
    let providers = read_providers(loaded, &of_providers, &mut problems);
    let console = console_provider(loaded).unwrap_or_else(|problem| {
        problems.push(problem);
        None
    });
    if ldap.as_ref().is_some_and(|ldap| ldap.tls == LdapTls::Off) {
        loaded
            .warnings
            .push("ldap.tls is off, so passwords reach the directory without encryption".to_owned());
    }
    for provider in providers.iter().filter(|provider| provider.config_url.starts_with("http://")) {
        let risk = "anyone who can change its traffic can sign in as any person";
        loaded
            .warnings
            .push(format!("the identity provider {} does not use TLS; {risk}", provider.config_url));
    }
    let absence_limit = loaded.given(openid::ABSENCE_LIMIT).as_ref().and_then(openid::absence_limit);
    loaded.config.sign_in = SignInSettings { ldap, providers, console, absence_limit };
    problems
}

/// Splits the name of a variable without its prefix into the setting and the name of the provider, which can be empty.
fn split_provider(name: &str) -> Option<(&'static str, &str)> {
    OPENID_VARIABLES.into_iter().find_map(|short| match name.strip_prefix(short)? {
        "" => Some((short, "")),
        rest => Some((short, rest.strip_prefix('_')?)),
    })
}

/// Applies a variable, unless another source has its setting.
fn apply(loaded: &mut Loaded, setting: &Setting, variable: &str, given: &Given) -> Result<(), String> {
    if let Some(own) = loaded.origin(setting.key).map(ToString::to_string) {
        loaded.notes.push(format!("{variable} has no effect, because {own} takes precedence"));
        return Ok(());
    }
    if let Some(why) = load::apply(loaded, setting, given, Origin::Variable(variable.to_owned())) {
        return Err(format!("{variable}: {why}"));
    }
    let Setting { key, variable: own, .. } = setting;
    loaded.notes.push(format!("{variable} sets {key}; the variable of Holdall is {own}"));
    Ok(())
}

fn read_ldap(loaded: &mut Loaded, variables: &IdentityVariables<'_>) -> Result<Option<LdapSettings>, String> {
    // Half of the settings of two directories would describe neither.
    let has_own = loaded.origin("ldap.address").is_some();
    let read = |loaded: &Loaded| {
        ldap::read(loaded).map_err(|missing| format!("the sign-in with LDAP also needs {missing}"))
    };
    if has_own || variables.0.is_empty() {
        let note = || format!("{LDAP_PREFIX}… has no effect, because ldap.address takes precedence");
        loaded.notes.extend((!variables.0.is_empty()).then(note));
        return read(loaded);
    }
    let result = apply_ldap(loaded, variables).and_then(|is_on| if is_on { read(loaded) } else { Ok(None) });
    Ok(result.unwrap_or_else(|why| {
        loaded.leave_out(format!("{LDAP_PREFIX}… has no effect: {why}"));
        None
    }))
}

/// Applies the variables of LDAP. Returns `false` if they turn it off.
fn apply_ldap(loaded: &mut Loaded, variables: &IdentityVariables<'_>) -> Result<bool, String> {
    if variables.switch("ENABLE")? == Some(false) {
        return Ok(false);
    }
    let setting = |key: &str| LDAP.iter().find(|setting| setting.key == key);
    for (name, key) in LDAP_VARIABLES {
        // Without a password, MinIO's searches are anonymous.
        let is_unused = name == "LOOKUP_BIND_DN"
            && variables.text("LOOKUP_BIND_PASSWORD").or(loaded.text("ldap.bind_password")).is_none();
        if let Some(setting) = setting(key).filter(|_| !is_unused)
            && let Some((variable, given)) = variables.given(name, setting)
        {
            apply(loaded, setting, variable, &given)?;
        }
    }
    let modes = [("SERVER_STARTTLS", "starttls"), ("SERVER_INSECURE", "off")];
    for (name, mode) in modes {
        if let (Some(true), Some(setting)) = (variables.switch(name)?, setting("ldap.tls")) {
            apply(loaded, setting, &format!("{LDAP_PREFIX}{name}"), &Given::new(vec![mode.to_owned()]))?;
        }
    }
    for (name, (variable, _)) in &variables.0 {
        let why = match *name {
            "ENABLE" | "COMMENT" => continue,
            _ if LDAP_VARIABLES.iter().chain(&modes).any(|(known, _)| known == name) => continue,
            "TLS_SKIP_VERIFY" if variables.switch(name)? == Some(false) => continue,
            "TLS_SKIP_VERIFY" if loaded.text("ldap.tls") == Some("off") => continue,
            "TLS_SKIP_VERIFY" => {
                "certificates are always verified; HOLDALL_LDAP_CA names a file with the directory's certificate"
            }
            "SRV_RECORD_NAME" => "HOLDALL_LDAP_ADDRESS lists the servers of the directory",
            _ => "Holdall has no such setting",
        };
        loaded.warnings.push(format!("{variable} has no effect: {why}"));
    }
    Ok(true)
}

fn read_providers(
    loaded: &mut Loaded,
    variables: &BTreeMap<&str, IdentityVariables<'_>>,
    problems: &mut Vec<String>,
) -> Vec<OpenIdSettings> {
    let mut providers = Vec::new();
    let has_own = loaded.origin("openid.config_url").is_some();
    if has_own || !variables.contains_key("") {
        match openid::read(&|key| loaded.given(key)) {
            Ok(provider) => providers.extend(provider),
            Err(why) => problems.push(why.to_owned()),
        }
    }
    for (name, variables) in variables {
        let separator = if name.is_empty() { "" } else { "_" };
        let all = format!("{OPENID_PREFIX}…{separator}{name}");
        if name.is_empty() && has_own {
            loaded.notes.push(format!("{all} has no effect, because openid.config_url takes precedence"));
            continue;
        }
        let read = read_provider(loaded, variables, name.is_empty());
        match read.and_then(|new| new.map(|new| check_distinct(&providers, new)).transpose()) {
            Ok(provider) => providers.extend(provider),
            Err(why) => loaded.leave_out(format!("{all} has no effect: {why}")),
        }
    }
    providers
}

/// Reads the variables of a provider. Those of the default provider, which has no name, fill our own settings.
fn read_provider(
    loaded: &mut Loaded,
    variables: &IdentityVariables<'_>,
    is_default: bool,
) -> Result<Option<OpenIdSettings>, String> {
    if variables.switch("ENABLE")? == Some(false) {
        return Ok(None);
    }
    let mut values = BTreeMap::new();
    for setting in &OPENID {
        let Some(name) = setting.key.strip_prefix("openid.").map(str::to_ascii_uppercase) else { continue };
        let one = |text: String| Given::new(vec![text]);
        let found = match (name.as_str(), variables.text("CLAIM_PREFIX")) {
            ("CLAIM_USERINFO", _) => variables.switch(&name)?.map(|is_on| one(is_on.to_string())),
            ("CLAIM_NAME", Some(prefix)) => {
                Some(one(format!("{prefix}{}", variables.text(&name).unwrap_or("policy"))))
            }
            _ => variables.given(&name, setting).map(|(_, given)| given),
        };
        match found {
            Some(given) if is_default => apply(loaded, setting, &format!("{OPENID_PREFIX}{name}"), &given)?,
            Some(given) => drop(values.insert(setting.key, Zeroizing::new(given.list().to_vec()))),
            None => {}
        }
    }
    let given = |key: &str| match is_default {
        true => loaded.given(key),
        false => values.get(key).map(|texts| Given::new(texts.to_vec())),
    };
    Ok(openid::read(&given)?)
}

/// Checks that requests can tell a provider from the others. They name it by a digest of its client id, or not at all.
fn check_distinct(others: &[OpenIdSettings], new: OpenIdSettings) -> Result<OpenIdSettings, String> {
    let uses_claim = |provider: &OpenIdSettings| matches!(provider.policies, OpenIdPolicies::Claim(_));
    if others.iter().any(|other| other.client_id == new.client_id) {
        return Err("another provider has the same client id".to_owned());
    }
    if uses_claim(&new) && others.iter().any(uses_claim) {
        return Err(
            "only one provider can name policies in a claim; the others need a role policy".to_owned()
        );
    }
    Ok(new)
}

fn console_provider(loaded: &Loaded) -> Result<Option<OpenIdSettings>, String> {
    let Some(secret) = loaded.text(CONSOLE_SECRET) else { return Ok(None) };
    let provider = loaded.config.console.provider.as_ref();
    let provider = provider.ok_or_else(|| format!("{CONSOLE_SECRET} also needs console.issuer"))?;
    Ok(Some(OpenIdSettings {
        config_url: format!("{}/.well-known/openid-configuration", provider.issuer.trim_end_matches('/')),
        client_id: provider.client_id.clone(),
        client_secret: Some(Zeroizing::new(secret.to_owned())),
        policies: OpenIdPolicies::Fixed(Vec::new()),
        reads_userinfo: false,
        scopes: Vec::new(),
        redirect_uri: None,
        display_name: provider.label.clone(),
    }))
}

#[cfg(test)]
#[path = "sign_in_tests.rs"]
mod tests;
