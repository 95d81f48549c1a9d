#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use std::time::Duration;

use super::*;
use crate::base::Version2Requests;
use crate::config::Level;

const MACHINE: Machine = Machine { cores: 4, memory_bytes: 16 << 30 };

fn from_file(text: &str) -> Result<Loaded, Error> {
    from_bytes(text.as_bytes())
}

fn from_bytes(bytes: &[u8]) -> Result<Loaded, Error> {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("holdall.toml");
    std::fs::File::create(&path).and_then(|mut file| std::io::Write::write_all(&mut file, bytes)).unwrap();
    load(&Sources { file: Some(path), ..Sources::default() }, &MACHINE)
}

fn from_environment(variables: &[(&str, &str)]) -> Result<Loaded, Error> {
    let environment = variables.iter().map(|(name, text)| ((*name).to_owned(), (*text).to_owned())).collect();
    load(&Sources { environment, ..Sources::default() }, &MACHINE)
}

#[test]
fn without_sources_the_defaults_apply() {
    let loaded = load(&Sources::default(), &MACHINE).unwrap();
    assert_eq!(loaded.config, Config::defaults(&MACHINE));
    assert!(loaded.warnings.is_empty());
    assert_eq!(loaded.config.listen.workers, 4);
    assert_eq!(loaded.config.memory.budget_bytes, (16 << 30) / 48);
}

#[test]
fn all_sections_of_a_file_are_applied() {
    let config = from_file(
        "[listen]\naddress = \"0.0.0.0:80\"\nworkers = 2\nshutdown_grace = \"5s\"\n\
         [storage]\nvolumes = [\"/a\", \"/d{1...2}\"]\nreplicas = 2\ndurability = \"relaxed\"\n\
         [limits]\nconnections_max = 1_000\n\
         [rate]\nrequests = 100\nbytes_per_key = \"10MiB\"\nfailed_sign_ins = \"unlimited\"\n\
         [s3]\ndomains = [\"S3.Example.com\"]\nany_region = false\n\
         [log]\nlevel = \"debug\"\nformat = \"json\"\n",
    )
    .unwrap()
    .config;
    assert_eq!(config.listen.address.to_string(), "0.0.0.0:80");
    assert_eq!((config.listen.workers, config.listen.shutdown_grace), (2, Duration::from_secs(5)));
    assert_eq!(config.storage.volumes, ["/a", "/d1", "/d2"].map(PathBuf::from));
    assert_eq!((config.storage.replicas, config.storage.strict), (Some(2), false));
    assert_eq!(config.limits.connections_max, 1000);
    assert_eq!((config.rate.all.requests, config.rate.all.bytes), (Some(100), None));
    assert_eq!((config.rate.per_key.bytes, config.rate.failed_sign_ins), (Some(10 << 20), None));
    assert_eq!(
        (config.s3.domains.as_slice(), config.s3.any_region),
        (&["s3.example.com".to_owned()][..], false)
    );
    assert_eq!((config.log.level, config.log.json), (Level::Debug, true));
}

#[test]
fn a_file_gives_the_same_settings_in_every_encoding_of_an_editor() {
    let text = "# Größe: 8 TB\n[s3]\nregion = \"eu\"\n[storage]\nvolumes = [\"/größe\"]\n";
    let windows = format!("\u{feff}{}", text.replace('\n', " \r\n"));
    let utf16: Vec<u8> = windows.encode_utf16().flat_map(u16::to_le_bytes).collect();
    let expected = from_file(text).unwrap().config;
    assert_eq!(expected.storage.volumes, [PathBuf::from("/größe")]);
    for bytes in [windows.as_bytes(), &utf16] {
        assert_eq!(from_bytes(bytes).unwrap().config, expected, "{bytes:x?}");
    }
    for bytes in [&b"# Gr\xf6\xdfe"[..], &utf16[2..]] {
        let error = from_bytes(bytes).unwrap_err().to_string();
        assert!(error.contains("holdall.toml") && error.contains("is not UTF-8"), "{error}");
    }
}

#[test]
fn later_sources_override_earlier_ones() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("holdall.toml");
    let text = "[s3]\nregion = \"file\"\n[listen]\nworkers = 1\n[storage]\nreplicas = 1\n";
    std::fs::File::create(&path)
        .and_then(|mut file| std::io::Write::write_all(&mut file, text.as_bytes()))
        .unwrap();
    let sources = Sources {
        file: Some(path),
        environment: vec![
            ("HOLDALL_REGION".to_owned(), "environment".to_owned()),
            ("HOLDALL_WORKERS".to_owned(), "2".to_owned()),
        ],
        flags: vec![("s3.region", vec!["flag".to_owned()])],
    };
    let config = load(&sources, &MACHINE).unwrap().config;
    assert_eq!(
        (config.s3.region.as_str(), config.listen.workers, config.storage.replicas),
        ("flag", 2, Some(1))
    );
}

#[test]
fn an_error_contains_line_key_and_allowed_values() {
    let cases: [(&str, &[&str]); 13] = [
        ("[listen]\nadress = \"x\"\n", &["line 2", "listen.adress", "admin_address, address_file, workers"]),
        ("[lisen]\naddress = \"x\"\n", &["line 1", "[lisen]", "did you mean [listen]?"]),
        ("\n\naddress = \"x\"\n", &["line 3", "address", "outside a section"]),
        ("[listen]\n\naddress = \"localhost\"\n", &["line 3", "listen.address", "localhost", "0.0.0.0:9000"]),
        ("[listen]\nworkers = 0\n", &["line 2", "listen.workers", "1 to 256"]),
        ("[listen]\nworkers = 1.5\n", &["line 2", "listen.workers", "a float"]),
        ("[listen]\nworkers = [1]\n", &["line 2", "listen.workers", "an array"]),
        ("[memory]\nbudget = \"12 parsecs\"\n", &["line 2", "memory.budget", "64MiB to 1TiB"]),
        ("[storage]\nvolumes = [\"/d{4...1}\"]\n", &["line 2", "/d{4...1}", "{1...4}"]),
        ("[listen]\naddress = \n", &["line 2"]),
        ("[listen]\naddress = “[::]:80”\n", &["line 2", "U+201"]),
        ("[listen]\naddress =\u{a0}\"[::]:80\"\n", &["line 2", "U+00A0"]),
        ("[listen]\nworkers\u{a0}= 2\n", &["line 2", "U+00A0"]),
    ];
    for (text, parts) in cases {
        let error = from_file(text).unwrap_err().to_string();
        assert!(parts.iter().all(|part| error.contains(part)), "{text}\n{error}");
    }
}

#[test]
fn each_mistake_in_a_file_is_reported_once() {
    let cases: [(&str, &[&str]); 7] = [
        ("[listen\naddress = \"x\"\n[log]\nlevel = \"loud\"\n", &["line 1, column 8", "line 4, column 1"]),
        ("[listen]\nworkers = \"two\n[log]\nlevel = 1\n", &["line 2, column", "line 4, column 1"]),
        (
            "[storage]\nvolumes = [\"/a\"\nreplicas = 2\n[log]\naccess = true\n",
            &["line 3, column 1: the array before"],
        ),
        ("[s3]\nregion = “eu”\n\n  domain = 1\n", &["line 2, column 10", "line 4, column 3"]),
        ("[s3]\nregion = \"a\"\nregion = \"b\"\n", &["line 3, column 1"]),
        (
            "HOLDALL_REGION = \"eu\"\n",
            &["line 1, column 1: HOLDALL_REGION is outside a section; in a file, this"],
        ),
        ("[s3]\nvolumes = \"/a\"\n", &["volumes belongs below [storage]"]),
    ];
    for (text, parts) in cases {
        let error = from_file(text).unwrap_err();
        let has_part = |(problem, part): (&String, &&str)| problem.contains(part);
        let is_expected =
            error.problems().len() == parts.len() && error.problems().iter().zip(parts).all(has_part);
        assert!(is_expected, "{text}\n{error}");
    }
}

#[test]
fn values_outside_their_bounds_are_errors() {
    for (variable, texts) in [
        ("HOLDALL_ADDRESS", &["9000", "localhost:9000", "1.2.3.4", "1.2.3.4:70000"][..]),
        ("HOLDALL_WORKERS", &["0", "257", "-1", "two"]),
        ("HOLDALL_SHUTDOWN_GRACE", &["30", "11m"]),
        ("HOLDALL_VOLUMES", &[",", "/d{1...}"]),
        ("HOLDALL_REPLICAS", &["0", "x"]),
        ("HOLDALL_DURABILITY", &["Strict", "none"]),
        ("HOLDALL_INLINE_LIMIT", &["1MiB"]),
        ("HOLDALL_MEMORY_BUDGET", &["0", "63MiB", "2TiB"]),
        ("HOLDALL_CONNECTIONS_MAX", &["0"]),
        ("HOLDALL_HEADER_BYTES_MAX", &["0", "1GiB"]),
        ("HOLDALL_HEADERS_MAX", &["0", "257"]),
        ("HOLDALL_HEADER_TIMEOUT", &["0s", "1h"]),
        ("HOLDALL_BODY_IDLE_TIMEOUT", &["0s", "2h"]),
        ("HOLDALL_KEEP_ALIVE", &["0s"]),
        ("HOLDALL_REGION", &["US East", "eu/west", "abcdefghijklmnopqrstuvwxyz-0123456789"]),
        (
            "HOLDALL_DOMAIN",
            &["https://s3.example.com", "s3.example.com:9000", ".example.com", "10.0.0.1", "a..b", "-a.b"],
        ),
        ("HOLDALL_ANY_REGION", &["yes"]),
        ("HOLDALL_ACCESS_KEY", &["ab", "a,b,c", "admin\r", " admin"]),
        ("HOLDALL_SECRET_KEY", &["short", "space at the end ", "line\nbreak", "Pa\u{fffd}wort-2026"]),
        ("HOLDALL_SWEEP_INTERVAL", &["1s", "60d"]),
        ("HOLDALL_LOG_LEVEL", &["loud"]),
        ("HOLDALL_LOG_FORMAT", &["xml"]),
        ("HOLDALL_LOG_ACCESS", &["1"]),
    ] {
        for text in texts {
            let error =
                from_environment(&[(variable, text)]).expect_err(&format!("{variable}={text}")).to_string();
            assert!(error.contains(variable), "{error}");
        }
    }
}

#[test]
fn one_error_contains_all_problems() {
    let error = from_environment(&[("HOLDALL_WORKERS", "0"), ("HOLDALL_REGION", "?")]).unwrap_err();
    assert_eq!(error.problems().len(), 2);
    assert!(error.to_string().contains("HOLDALL_WORKERS") && error.to_string().contains("HOLDALL_REGION"));
}

#[test]
fn messages_and_debug_output_contain_no_secret() {
    let error = from_environment(&[("HOLDALL_SECRET_KEY", "tiny s")]).unwrap_err().to_string();
    assert!(!error.contains("tiny"), "{error}");
    let loaded =
        from_environment(&[("HOLDALL_ACCESS_KEY", "root"), ("HOLDALL_SECRET_KEY", "wonder,ful-1")]).unwrap();
    assert_eq!(loaded.config.credentials.secret_key.as_ref().unwrap().as_str(), "wonder,ful-1");
    assert!(!format!("{loaded:?}").contains("wonder"));
}

#[test]
fn variables_similar_to_a_setting_give_a_warning() {
    let variables = [
        ("HOLDALL_REGOIN", "x"),
        ("HOLDALL_REPLICA", "x"),
        ("HOLDALL_BIN", "x"),
        ("HOLDALL_PORT_9000_TCP", "x"),
        ("HOLDALL_SERVICE_HOST", "x"),
        ("HOLDALL_CONFIG", "x"),
        ("HOLDALL_ACCESS_KEY", ""),
    ];
    let loaded = from_environment(&variables).unwrap();
    assert_eq!(loaded.config, Config::defaults(&MACHINE));
    assert_eq!(loaded.warnings.len(), 2, "{:?}", loaded.warnings);
    assert!(loaded.warnings[0].contains("did you mean HOLDALL_REGION?"));
    assert!(loaded.warnings[1].contains("did you mean HOLDALL_REPLICAS?"));
}

#[test]
fn a_list_in_a_variable_is_separated_by_commas() {
    let config =
        from_environment(&[("HOLDALL_VOLUMES", "/a, /d{1...2}"), ("HOLDALL_DOMAIN", "a.example,b.example")]);
    let config = config.unwrap().config;
    assert_eq!(config.storage.volumes, ["/a", "/d1", "/d2"].map(PathBuf::from));
    assert_eq!(config.s3.domains, ["a.example", "b.example"]);
}

#[test]
fn quotation_marks_around_a_variable_are_removed() {
    let loaded = from_environment(&[
        ("HOLDALL_VOLUMES", "\"/a\", '/d{1..2}'"),
        ("HOLDALL_DOMAIN", "\"a.example,b.example\""),
        ("HOLDALL_REGION", "'eu' "),
        ("HOLDALL_WORKERS", "\"2\""),
        ("HOLDALL_AUDIT_FILE", "\"/var/log/audit\""),
        ("HOLDALL_REPLICAS", "\"\""),
    ]);
    let Loaded { config, warnings, .. } = loaded.unwrap();
    assert_eq!(config.storage.volumes, ["/a", "/d1", "/d2"].map(PathBuf::from));
    assert_eq!(config.s3.domains, ["a.example", "b.example"]);
    assert_eq!((config.s3.region.as_str(), config.listen.workers), ("eu", 2));
    assert_eq!((config.audit.file, config.storage.replicas), (Some("/var/log/audit".into()), None));
    assert!(warnings.is_empty(), "{warnings:?}");
}

#[test]
fn quotation_marks_are_part_of_a_secret() {
    let secrets = [
        ("HOLDALL_ACCESS_KEY", "root"),
        ("HOLDALL_SECRET_KEY", "\"wonderful-1\""),
        ("HOLDALL_VAULT_TOKEN", "'wonderful-2'"),
        ("HOLDALL_ARCHIVE_SECRET_KEY", "\"wonderful-3\""),
    ];
    let Loaded { config, warnings, .. } = from_environment(&secrets).unwrap();
    assert_eq!(config.credentials.secret_key.unwrap().as_str(), "\"wonderful-1\"");
    assert_eq!(config.encryption.vault_token.unwrap().as_str(), "'wonderful-2'");
    assert_eq!(config.archive.secret_key.unwrap().as_str(), "\"wonderful-3\"");
    assert_eq!(warnings.len(), 3);
    for (warning, (variable, _)) in warnings.iter().zip(&secrets[1..]) {
        assert!(warning.contains(variable) && !warning.contains("wonderful"), "{warning}");
    }
    for variable in ["HOLDALL_ACCESS_KEY", "HOLDALL_MASTER_KEY", "HOLDALL_VAULT_TOKEN"] {
        let error = from_environment(&[(variable, "\"won der\"")]).unwrap_err().to_string();
        assert!(error.contains("quotation marks") && !error.contains("won der"), "{error}");
    }
}

#[test]
fn paths_with_the_syntax_of_a_shell_are_refused_in_every_source() {
    let flags = vec![("storage.volumes", vec!["~/data".to_owned()])];
    for error in [
        from_environment(&[("HOLDALL_VOLUMES", "/a,\"$HOME/data\"")]).unwrap_err(),
        from_environment(&[("HOLDALL_AUDIT_FILE", "~/audit.log")]).unwrap_err(),
        from_file("[storage]\nvolumes = [\"~/data\"]\n").unwrap_err(),
        load(&Sources { flags, ..Sources::default() }, &MACHINE).unwrap_err(),
        load(&Sources { file: Some("~/holdall.toml".into()), ..Sources::default() }, &MACHINE).unwrap_err(),
    ] {
        assert!(error.to_string().contains("only a shell expands"), "{error}");
    }
}

#[test]
fn a_directory_with_quotation_marks_in_its_name_is_found_again() {
    // A text that begins with a quotation mark is a relative path.
    let directory = tempfile::Builder::new().prefix("\"").suffix("\"").tempdir_in(".").unwrap();
    let name = directory.path().file_name().unwrap().to_str().unwrap();
    let volumes = format!("{name},\"/b\"");
    let Loaded { config, warnings, .. } = from_environment(&[("HOLDALL_VOLUMES", &volumes)]).unwrap();
    assert_eq!(config.storage.volumes, [name, "/b"].map(PathBuf::from));
    assert!(warnings.len() == 1 && warnings[0].contains(name), "{warnings:?}");
}

#[test]
fn the_defaults_of_the_table_match_the_code() {
    /// Settings whose default is described in words, because there is none, or it depends on the machine or on other settings.
    const DESCRIBED_IN_WORDS: [&str; 53] = [
        "temporary.any_clock",
        "temporary.account_id",
        "temporary.root_assumes_roles",
        "listen.address_file",
        "outgoing.ca",
        "outgoing.certificate",
        "outgoing.key",
        "limits.connections_max",
        "listen.workers",
        "listen.trusted_proxies",
        "storage.replicas",
        "storage.inline_limit",
        "storage.hdd_classes",
        "storage.state_directory",
        "storage.engines.metadata",
        "storage.engines.databases",
        "storage.engines.parts",
        "storage.engines.access_key",
        "storage.engines.secret_key",
        "memory.budget",
        "memory.read_cache",
        "s3.domains",
        "s3.signature_v2",
        "credentials.access_key",
        "credentials.secret_key",
        "credentials.master_key",
        "credentials.old_master_key",
        "tls.certificate",
        "tls.key",
        "tls.client_ca",
        "encryption.vault_address",
        "encryption.vault_token",
        "encryption.vault_token_file",
        "encryption.s3_key",
        "archive.endpoint",
        "archive.bucket",
        "archive.prefix",
        "archive.access_key",
        "archive.secret_key",
        "archive.storage_classes",
        "archive.remote_storage_class",
        "import.source",
        "import.access_key",
        "import.secret_key",
        "console.issuer",
        "console.client_id",
        "console.role",
        "console.provider_label",
        "events.targets",
        "audit.records",
        "traces.endpoint",
        "audit.file",
        "setup.file",
    ];
    // The settings of the sign-in, of the site and of WebDAV describe their defaults in words too.
    let has_value = |setting: &&crate::config::Setting| {
        !crate::config::sign_in::is_setting(setting)
            && !crate::config::acme::ACME.contains(setting)
            && !crate::config::site::SITE.contains(setting)
            && !crate::config::webdav::WEBDAV.contains(setting)
    };
    for setting in
        SETTINGS.iter().filter(has_value).filter(|setting| !DESCRIBED_IN_WORDS.contains(&setting.key))
    {
        let mut config = Config::defaults(&MACHINE);
        let given = Given::new(vec![setting.default.to_owned()]);
        assert!((setting.apply)(&mut config, &given).is_some(), "{}", setting.key);
        assert_eq!(config, Config::defaults(&MACHINE), "{}", setting.key);
    }
}

#[test]
fn signature_version_2_is_accepted_in_presigned_urls_unless_it_is_set() {
    let accepted = |variables| from_environment(variables).unwrap().config.s3.signature_v2;
    assert_eq!(accepted(&[]), Version2Requests::PresignedUrls);
    assert_eq!(accepted(&[("HOLDALL_SIGNATURE_V2", "true")]), Version2Requests::All);
    assert_eq!(accepted(&[("HOLDALL_SIGNATURE_V2", "false")]), Version2Requests::None);
}

#[test]
fn names_of_settings_are_unique() {
    for names in [
        SETTINGS.iter().map(|setting| setting.key).collect::<Vec<_>>(),
        SETTINGS.iter().map(|setting| setting.variable).collect(),
        SETTINGS.iter().filter_map(|setting| setting.flag).collect(),
    ] {
        let unique: std::collections::HashSet<_> = names.iter().collect();
        assert_eq!(unique.len(), names.len());
    }
}

#[test]
fn the_error_for_a_missing_file_contains_its_path() {
    let sources = Sources { file: Some(PathBuf::from("/nonexistent/holdall.toml")), ..Sources::default() };
    assert!(load(&sources, &MACHINE).unwrap_err().to_string().contains("/nonexistent/holdall.toml"));
}

#[test]
fn the_storage_class_of_the_archive_must_be_readable_at_once() {
    let load = |class| from_environment(&[("HOLDALL_ARCHIVE_REMOTE_STORAGE_CLASS", class)]);
    let (old, new) = (load("STANDARD_IA").unwrap(), load("COLDLINE").unwrap());
    assert_eq!(
        (new.config.remote_storage_class.as_deref(), old.changed(&new, &MACHINE).len()),
        (Some("COLDLINE"), 1)
    );
    for class in ["GLACIER", "deep_archive", "two words"] {
        assert!(load(class).unwrap_err().to_string().contains("can be read at once"), "{class}");
    }
}
