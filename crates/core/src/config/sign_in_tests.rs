#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use crate::config::Error;
use crate::config::Sources;
use crate::sys::machine::Machine;

const MACHINE: Machine = Machine { cores: 4, memory_bytes: 16 << 30 };

const DIRECTORY: [(&str, &str); 5] = [
    ("MINIO_IDENTITY_LDAP_SERVER_ADDR", "ldap.example.com"),
    ("MINIO_IDENTITY_LDAP_LOOKUP_BIND_DN", "cn=reader,dc=x"),
    ("MINIO_IDENTITY_LDAP_LOOKUP_BIND_PASSWORD", "top-secret"),
    ("MINIO_IDENTITY_LDAP_USER_DN_SEARCH_BASE_DN", r"ou=a\;b,dc=x; ou=c,dc=x"),
    ("MINIO_IDENTITY_LDAP_USER_DN_SEARCH_FILTER", "\"(uid=%s)\""),
];

fn load_with(variables: &[(&str, &str)]) -> Result<Loaded, Error> {
    let environment = variables.iter().map(|(name, text)| ((*name).to_owned(), (*text).to_owned())).collect();
    load::load(&Sources { environment, ..Sources::default() }, &MACHINE)
}

fn directory_with(more: &[(&str, &str)]) -> Loaded {
    load_with(&[&DIRECTORY, more].concat()).unwrap()
}

#[test]
fn variables_of_minio_describe_the_directory() {
    let loaded = directory_with(&[]);
    assert_eq!(loaded.warnings, [""; 0]);
    assert!(!format!("{loaded:?} {:?}", loaded.effective()).contains("top-secret"));
    let ldap = loaded.config.sign_in.ldap.unwrap();
    assert_eq!((ldap.servers, ldap.tls), (vec![("ldap.example.com".to_owned(), 636)], LdapTls::Direct));
    assert_eq!((ldap.users.bases.len(), ldap.groups.is_some()), (2, false));
    let (insecure, start_tls) =
        ("MINIO_IDENTITY_LDAP_SERVER_INSECURE", "MINIO_IDENTITY_LDAP_SERVER_STARTTLS");
    let tls = |more: &[(&str, &str)]| directory_with(more).config.sign_in.ldap.unwrap().tls;
    assert_eq!(tls(&[(insecure, "on")]), LdapTls::Off);
    assert_eq!(tls(&[(insecure, "on"), (start_tls, "true")]), LdapTls::StartTls);
    assert_eq!(tls(&[(insecure, "on"), ("HOLDALL_LDAP_TLS", "ldaps")]), LdapTls::Direct);
    assert!(directory_with(&[("MINIO_IDENTITY_LDAP_ENABLE", "off")]).config.sign_in.ldap.is_none());
}

#[test]
fn variables_without_an_effect_are_named() {
    for (name, text, reason, is_on) in [
        ("MINIO_IDENTITY_LDAP_TLS_SKIP_VERIFY", "on", "HOLDALL_LDAP_CA", true),
        ("MINIO_IDENTITY_LDAP_SRV_RECORD_NAME", "ldap", "HOLDALL_LDAP_ADDRESS", true),
        ("MINIO_IDENTITY_LDAP_GROUP_SEARCH_FILTER", "(member=%d)", "ldap.group_base", false),
        ("MINIO_IDENTITY_LDAP_GROUP_SEARCH_FILTER", "(cn=staff)", "is not allowed", false),
        ("MINIO_IDENTITY_LDAP_SERVER_STARTTLS", "perhaps", "on or off", false),
        ("MINIO_IDENTITY_OPENID_CONFIG_URL", "https://id", "openid.client_id", true),
        ("MINIO_IDENTITY_OPENID_VENDOR", "keycloak", "no such setting", true),
    ] {
        let loaded = directory_with(&[(name, text)]);
        assert!(
            matches!(&loaded.warnings[..], [only] if only.contains(reason)),
            "{name}: {:?}",
            loaded.warnings
        );
        assert_eq!(loaded.config.sign_in.ldap.is_some(), is_on, "{name}");
        assert_eq!(
            loaded
                .config
                .left_out
                .iter()
                .any(|what| what.starts_with("MINIO_IDENTITY_") && !what.contains(reason)),
            !is_on || name.ends_with("CONFIG_URL"),
            "{name}"
        );
    }
}

#[test]
fn incomplete_settings_of_our_own_prevent_the_start() {
    for (name, text, missing) in [
        ("HOLDALL_LDAP_ADDRESS", "ldap:389,[::1]", "ldap.user_base"),
        ("HOLDALL_LDAP_ADDRESS", "ldap://ldap", "is not allowed"),
        ("HOLDALL_OPENID_CLIENT_ID", "files", "openid.config_url"),
        ("HOLDALL_CONSOLE_CLIENT_SECRET", "secret", "console.issuer"),
    ] {
        let problems = load_with(&[(name, text)]).unwrap_err().to_string();
        assert!(problems.contains(missing), "{name}: {problems}");
    }
}

#[test]
fn providers_have_names_and_only_one_uses_a_claim() {
    let loaded = load_with(&[
        ("MINIO_IDENTITY_OPENID_CONFIG_URL", "https://a"),
        ("MINIO_IDENTITY_OPENID_CLIENT_ID", "a"),
        ("MINIO_IDENTITY_OPENID_CLAIM_NAME", "groups"),
        ("MINIO_IDENTITY_OPENID_REDIRECT_URI_DYNAMIC", "on"),
        ("MINIO_IDENTITY_OPENID_CONFIG_URL_MY_B", "https://b"),
        ("MINIO_IDENTITY_OPENID_CLIENT_ID_MY_B", "b"),
        ("MINIO_IDENTITY_OPENID_ROLE_POLICY_MY_B", "readonly, extra"),
        ("MINIO_IDENTITY_OPENID_CONFIG_URL_C", "https://c"),
        ("MINIO_IDENTITY_OPENID_CLIENT_ID_C", "c"),
    ]);
    let Loaded { config, warnings, .. } = loaded.unwrap();
    let policies: Vec<_> = config.sign_in.providers.into_iter().map(|provider| provider.policies).collect();
    let fixed = OpenIdPolicies::Fixed(vec!["readonly".to_owned(), "extra".to_owned()]);
    assert_eq!(policies, [OpenIdPolicies::Claim("groups".to_owned()), fixed]);
    assert!(matches!(&warnings[..], [only] if only.contains("_C has no effect: only one")), "{warnings:?}");
}

#[test]
fn a_reload_notices_a_new_password() {
    let newer = directory_with(&[("HOLDALL_LDAP_BIND_PASSWORD", "another")]);
    let changed = directory_with(&[]).changed(&newer, &MACHINE);
    assert_eq!(changed.iter().map(|setting| setting.key).collect::<Vec<_>>(), ["ldap.bind_password"]);
}
