#![allow(clippy::unwrap_used, clippy::expect_used, clippy::disallowed_methods, reason = "tests")]

use std::path::Path;

use super::*;
use crate::base::Version2Requests;
use crate::config::Error;
use crate::config::Sources;
use crate::config::load_checked;
use crate::sys::machine::Machine;

/// Loads settings from words: `NAME=value` is a variable, and `section.name=value` an option.
fn try_load(words: &str) -> Result<Loaded, Error> {
    let mut sources = Sources::default();
    for (name, text) in words.split_whitespace().map(|word| word.split_once('=').unwrap()) {
        match crate::config::SETTINGS.iter().find(|setting| setting.key == name) {
            Some(setting) => sources.flags.push((setting.key, vec![text.to_owned()])),
            None => sources.environment.push((name.to_owned(), text.to_owned())),
        }
    }
    load_checked(&sources, &Machine { cores: 4, memory_bytes: 16 << 30 }).map(|(loaded, _)| loaded)
}

const IN_CONTAINER: &str = "HOLDALL_CONTAINER=true";
const AS_MINIO: &str = "defaults.minio=true";

#[test]
fn listeners_get_the_addresses_that_no_source_has_chosen() {
    for (mode, words, expected) in [
        ("", "", "127.0.0.1:9000 127.0.0.1:9001 127.0.0.1:9002"),
        ("", "HOLDALL_CONTAINER=false HOLDALL_ADDRESS=:80", "[::]:80 127.0.0.1:9001 127.0.0.1:9002"),
        ("", "console.address=:9001", "127.0.0.1:9000 127.0.0.1:9002 [::]:9001"),
        (
            "",
            "MINIO_API_PORT_NUMBER=80 MINIO_ADDRESS=localhost:80",
            "127.0.0.1:9000 127.0.0.1:9001 127.0.0.1:9002",
        ),
        (IN_CONTAINER, "", "[::]:9000 [::]:9001 [::]:9002"),
        (IN_CONTAINER, "MINIO_BROWSER=off MINIO_ADDRESS=:9100", "[::]:9100 [::]:9001 off"),
        (IN_CONTAINER, "MINIO_CONSOLE_ADDRESS=:9001", "[::]:9000 [::]:9001 [::]:9002"),
        (IN_CONTAINER, "MINIO_API_PORT_NUMBER=9001", "[::]:9001 127.0.0.1:9003 [::]:9002"),
        (IN_CONTAINER, "HOLDALL_ADMIN_ADDRESS=127.0.0.1:9002", "[::]:9000 127.0.0.1:9002 [::]:9003"),
        (AS_MINIO, IN_CONTAINER, "[::]:9000 127.0.0.1:9001 [::]:9002"),
        (AS_MINIO, "MINIO_CONSOLE_ADDRESS=:9001", "[::]:9000 127.0.0.1:9002 [::]:9001"),
        (
            AS_MINIO,
            "MINIO_CONSOLE_PORT_NUMBER=9001 listen.address=:9002",
            "[::]:9002 127.0.0.1:9003 [::]:9001",
        ),
        (AS_MINIO, "listen.address=localhost:80", "127.0.0.1:80 127.0.0.1:9001 [::]:9002"),
        (AS_MINIO, "console.address=:9090 MINIO_BROWSER=OFF", "[::]:9000 127.0.0.1:9001 off"),
        (AS_MINIO, "console.address=:9090 MINIO_BROWSER=on", "[::]:9000 127.0.0.1:9001 [::]:9090"),
    ] {
        let config = try_load(&format!("{mode} {words}")).unwrap().config;
        let console = config.console.address.map_or("off".to_owned(), |address| address.to_string());
        let found = format!("{} {} {console}", config.listen.address, config.listen.admin_address);
        assert_eq!(found, expected, "{mode} {words}");
    }
}

#[test]
fn only_the_defaults_of_minio_open_the_server_and_settings_close_it_again() {
    let openness = |words: &str| {
        let loaded = try_load(words).unwrap();
        (
            loaded.config.cors_origins.join(" "),
            loaded.config.s3.signature_v2,
            loaded.config.s3.block_public_access,
        )
    };
    for words in ["", IN_CONTAINER, "MINIO_ROOT_USER=admin MINIO_ROOT_PASSWORD=correct-horse"] {
        assert_eq!(openness(words), (String::new(), Version2Requests::PresignedUrls, true), "{words}");
    }
    assert_eq!(openness(AS_MINIO), ("*".to_owned(), Version2Requests::All, false));
    let own = "HOLDALL_CORS_ORIGINS=off HOLDALL_SIGNATURE_V2=false HOLDALL_BLOCK_PUBLIC_ACCESS=true";
    assert_eq!(openness(&format!("{AS_MINIO} {own}")), (String::new(), Version2Requests::None, true));
    let origins = "MINIO_API_CORS_ALLOW_ORIGIN=https://A.example/,http://*.b.example";
    assert_eq!(openness(&format!("{AS_MINIO} {origins}")).0, "https://a.example http://*.b.example");
}

#[test]
fn a_variable_that_cannot_be_obeyed_stops_only_a_server_with_the_defaults_of_minio() {
    for word in [
        "MINIO_API_CORS_ALLOW_ORIGIN=https://*.*.example",
        "MINIO_API_CORS_ALLOW_ORIGIN=,",
        "MINIO_DEFAULT_BUCKETS=photos:everyone",
        "MINIO_ADDRESS=9000",
        "MINIO_VOLUMES=http://node{1...4}/data",
        "MINIO_DISTRIBUTED_MODE_ENABLED=yes",
        "MINIO_SCHEME=https",
    ] {
        let name = word.split_once('=').unwrap().0;
        assert!(try_load(word).unwrap().warnings.concat().contains(name), "{word}");
        assert!(try_load(&format!("{AS_MINIO} {word}")).unwrap_err().to_string().contains(name), "{word}");
    }
    let error = try_load(&format!("{AS_MINIO} storage.volumes=http://node{{1...4}}/data")).unwrap_err();
    assert!(error.to_string().contains("docs/guides/scale-out.md"), "{error}");
}

#[test]
fn the_directory_of_certificates_counts_only_if_it_is_asked_for() {
    let home = tempfile::tempdir().unwrap();
    let directory = home.path().join(".minio/certs");
    for folder in ["", "b.example", "..data", "CAs"] {
        std::fs::create_dir_all(directory.join(folder)).unwrap();
        for name in ["public.crt", "private.key"] {
            std::fs::write(directory.join(folder).join(name), "").unwrap();
        }
    }
    let (shown, home) = (directory.display(), format!("HOME={}", home.path().display()));
    let plain = try_load(&format!("{home} MINIO_CERTS_DIR={shown}")).unwrap();
    assert!(!plain.config.tls.is_used());
    assert!(plain.warnings.concat().contains(&format!("{shown}/public.crt")), "{:?}", plain.warnings);
    for words in [format!("{home} {AS_MINIO}"), format!("tls.directory={shown}")] {
        let loaded = try_load(&words).unwrap();
        let paths = |name| [directory.join(name), directory.join("b.example").join(name)];
        assert_eq!(loaded.config.tls.certificates, paths("public.crt"));
        assert_eq!(loaded.config.tls.keys, paths("private.key"));
        assert_eq!(loaded.config.outgoing.ca, Some(directory.join("CAs")));
        assert_eq!(loaded.config.tls.admin, !words.contains(AS_MINIO));
    }
    let own = try_load(&format!("{home} {AS_MINIO} HOLDALL_TLS_CERTIFICATE=/own.pem")).unwrap().config.tls;
    assert_eq!((own.certificates, own.keys.len()), (vec![Path::new("/own.pem").to_owned()], 0));
    std::fs::remove_file(directory.join("private.key")).unwrap();
    let half = try_load(&format!("{home} {AS_MINIO}")).unwrap();
    assert!(!half.config.tls.is_used() && half.warnings.concat().contains("plain HTTP"));
}
