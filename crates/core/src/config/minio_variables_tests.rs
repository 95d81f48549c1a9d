#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;
use crate::config::EffectiveSetting;
use crate::config::Sources;
use crate::config::load;
use crate::config::minio_root::root_credentials;
use crate::sys::machine::Machine;

const MACHINE: Machine = Machine { cores: 4, memory_bytes: 16 << 30 };

fn load_with(variables: &[(&str, &str)]) -> Loaded {
    let environment = variables.iter().map(|(name, text)| ((*name).to_owned(), (*text).to_owned())).collect();
    load(&Sources { environment, ..Sources::default() }, &MACHINE).unwrap()
}

fn write(path: &str, text: &str) {
    std::fs::File::create(path)
        .and_then(|mut file| std::io::Write::write_all(&mut file, text.as_bytes()))
        .unwrap();
}

/// Returns value and source of a setting; a secret has no value.
fn value(loaded: &Loaded, key: &str) -> (Option<String>, String) {
    let found = loaded.effective().into_iter().find(|effective| effective.setting.key == key);
    let EffectiveSetting { value, origin, .. } = found.unwrap();
    (value, origin.to_string())
}

#[test]
fn variables_of_minio_set_the_settings_with_the_same_meaning() {
    let loaded = load_with(&[
        ("MINIO_ROOT_USER", "admin"),
        ("MINIO_ROOT_PASSWORD", "correct-horse"),
        ("MINIO_VOLUMES", "/mnt/disk{1...2}/data /mnt/more"),
        ("MINIO_ADDRESS", ":9100"),
        ("MINIO_CONSOLE_ADDRESS", "127.0.0.1:9101"),
        ("MINIO_REGION", "eu-central-1"),
        ("MINIO_DOMAIN", "s3.example.com, s3.example.org"),
        ("MINIO_KMS_AUTO_ENCRYPTION", "on"),
    ]);
    for (key, expected, variable) in [
        ("credentials.access_key", "admin", "MINIO_ROOT_USER"),
        ("storage.volumes", "/mnt/disk1/data, /mnt/disk2/data, /mnt/more", "MINIO_VOLUMES"),
        ("listen.address", "[::]:9100", "MINIO_ADDRESS"),
        ("console.address", "127.0.0.1:9101", "MINIO_CONSOLE_ADDRESS"),
        ("s3.region", "eu-central-1", "MINIO_REGION"),
        ("s3.domains", "s3.example.com, s3.example.org", "MINIO_DOMAIN"),
        ("encryption.default", "AES256", "MINIO_KMS_AUTO_ENCRYPTION"),
    ] {
        assert_eq!(value(&loaded, key).1, variable, "{key}");
        if key != "credentials.access_key" {
            assert_eq!(value(&loaded, key).0.as_deref(), Some(expected));
        }
        assert!(loaded.notes.iter().any(|note| note.contains(&format!("{variable} sets {key}"))), "{key}");
    }
    let credentials = &loaded.config.credentials;
    assert_eq!(credentials.access_key.as_deref(), Some("admin"));
    assert_eq!(credentials.secret_key.as_ref().unwrap().as_str(), "correct-horse");
    assert!(loaded.warnings.is_empty(), "{:?}", loaded.warnings);
    assert!(!loaded.notes.concat().contains("correct-horse"));
}

#[test]
fn settings_of_holdall_take_precedence() {
    let loaded = load_with(&[
        ("MINIO_ROOT_USER", "theirs"),
        ("MINIO_ROOT_PASSWORD", "their-password"),
        ("MINIO_REGION", "theirs"),
        ("HOLDALL_ACCESS_KEY", "ours"),
        ("HOLDALL_SECRET_KEY", "our-password"),
        ("HOLDALL_REGION", "ours"),
    ]);
    assert_eq!(loaded.config.credentials.access_key.as_deref(), Some("ours"));
    assert_eq!(loaded.config.credentials.secret_key.as_ref().unwrap().as_str(), "our-password");
    assert_eq!(loaded.config.s3.region, "ours");
    let note = "MINIO_REGION has no effect, because HOLDALL_REGION takes precedence";
    assert!(loaded.notes.iter().any(|line| line == note), "{:?}", loaded.notes);
    // Half of the credentials is never combined with half of others.
    let loaded = load_with(&[
        ("MINIO_ROOT_USER", "theirs"),
        ("MINIO_ROOT_PASSWORD", "their-password"),
        ("HOLDALL_ACCESS_KEY", "ours"),
    ]);
    assert_eq!(loaded.config.credentials.secret_key, None);
    let loaded = load_with(&[("MINIO_ROOT_USER", "theirs")]);
    assert_eq!(loaded.config.credentials.access_key, None);
    assert!(loaded.warnings[0].starts_with("MINIO_ROOT_USER has no effect"), "{:?}", loaded.warnings);
}

#[test]
fn older_names_and_files_work_too() {
    let directory = tempfile::tempdir().unwrap();
    let path = |name: &str| directory.path().join(name).display().to_string();
    write(&path("user"), "admin\n");
    write(&path("password"), "correct-horse\n");
    let config = "# MinIO\nexport MINIO_ROOT_USER=\"admin\"\nMINIO_ROOT_PASSWORD=correct-horse\nPATH=/bin\n";
    write(&path("config.env"), config);
    let (user, password, file) = (path("user"), path("password"), path("config.env"));
    for variables in [
        &[("MINIO_ACCESS_KEY", "admin"), ("MINIO_SECRET_KEY", "correct-horse")][..],
        &[("MINIO_ROOT_USER_FILE", user.as_str()), ("MINIO_ROOT_PASSWORD_FILE", password.as_str())],
        &[("MINIO_CONFIG_ENV_FILE", file.as_str()), ("MINIO_ROOT_USER", "replaced")],
    ] {
        let loaded = load_with(variables);
        let credentials = &loaded.config.credentials;
        assert_eq!(credentials.access_key.as_deref(), Some("admin"), "{variables:?}");
        assert_eq!(credentials.secret_key.as_ref().unwrap().as_str(), "correct-horse");
        let environment: Vec<_> =
            variables.iter().map(|(name, text)| ((*name).to_owned(), (*text).to_owned())).collect();
        let (access_key, secret_key) = root_credentials(&environment).unwrap();
        assert_eq!((access_key.as_str(), secret_key.as_str()), ("admin", "correct-horse"));
    }
    let environment = vec![
        ("MINIO_ROOT_USER_FILE".to_owned(), path("missing")),
        ("MINIO_ROOT_PASSWORD".to_owned(), "x".to_owned()),
    ];
    let error = load(&Sources { environment, ..Sources::default() }, &MACHINE).unwrap_err().to_string();
    assert!(error.contains("MINIO_ROOT_USER_FILE") && error.contains("missing"), "{error}");
}

#[test]
fn the_root_user_is_the_one_that_minio_would_choose() {
    let directory = tempfile::tempdir().unwrap();
    let path = |name: &str| directory.path().join(name).display().to_string();
    let (user, password, file, missing) =
        (path("user"), path("password"), path("config.env"), path("missing"));
    write(&user, "of-file\n");
    write(&password, "file-secret\n");
    write(&file, "MINIO_ROOT_USER=of-env\nMINIO_ROOT_PASSWORD='env secret'\n");
    let plain = [("MINIO_ROOT_USER", "a@example.com"), ("MINIO_ROOT_PASSWORD", "Paß wort/2026\n")];
    let of_image = [
        ("MINIO_ROOT_USER_FILE", "access_key"),
        ("MINIO_SECRET_KEY_FILE", "secret_key"),
        ("MINIO_CONFIG_ENV_FILE", "config.env"),
    ];
    let files = [("MINIO_ACCESS_KEY_FILE", user.as_str()), ("MINIO_ROOT_PASSWORD_FILE", password.as_str())];
    let lost = [("MINIO_ROOT_USER_FILE", missing.as_str()), ("MINIO_CONFIG_ENV_FILE", missing.as_str())];
    for (more, expected, warnings) in [
        (of_image.to_vec(), ("a@example.com", "Paß wort/2026"), 0),
        (lost.to_vec(), ("a@example.com", "Paß wort/2026"), 2),
        (files.to_vec(), ("of-file", "file-secret"), 2),
        ([&files[..], &[("MINIO_CONFIG_ENV_FILE", file.as_str())]].concat(), ("of-env", "env secret"), 0),
    ] {
        let loaded = load_with(&[&plain[..], &more].concat());
        let credentials = &loaded.config.credentials;
        let found =
            (credentials.access_key.as_deref().unwrap(), credentials.secret_key.as_ref().unwrap().as_str());
        assert_eq!((found, loaded.warnings.len()), (expected, warnings), "{more:?}: {:?}", loaded.warnings);
    }
    assert_eq!(load_with(&of_image).config.credentials.access_key, None);
}

#[test]
fn the_file_of_variables_can_have_targets() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let path = file.path().to_str().unwrap();
    write(
        path,
        "MINIO_NOTIFY_WEBHOOK_ENABLE_APP=on\nMINIO_NOTIFY_WEBHOOK_ENDPOINT_APP=http://127.0.0.1:1/\n",
    );
    assert_eq!(load_with(&[("MINIO_CONFIG_ENV_FILE", path)]).config.events.targets.len(), 1);
}

#[test]
fn each_variable_without_an_effect_is_named_with_what_to_use() {
    for (variable, text, expected) in [
        ("MINIO_STORAGE_CLASS_RRS", "EC:2", "HOLDALL_PARITY"),
        ("MINIO_COMPRESSION_EXTENSIONS", ".log", "HOLDALL_COMPRESSION"),
        ("MINIO_KMS_SECRET_KEY", "key:c2VjcmV0", "HOLDALL_MASTER_KEY"),
        ("MINIO_PROMETHEUS_AUTH_TYPE", "public", "/metrics"),
        ("MINIO_IDENTITY_PLUGIN_URL", "https://id", "OpenID Connect"),
        ("MINIO_SOMETHING", "x", "no such setting"),
        ("MINIO_VOLUMES", "https://m{1...4}:9000/disk", "several servers"),
        ("MINIO_ADDRESS", "minio.example.com:9000", "not an IP address"),
        ("MINIO_CONSOLE_ADDRESS", ":9001", "HOLDALL_ADMIN_ADDRESS"),
        ("MINIO_KMS_AUTO_ENCRYPTION", "on # encrypt", "on or off"),
        ("MINIO_BROWSER", "of", "on or off"),
        ("MINIO_SCHEME", "htps", "https or http"),
    ] {
        let loaded = load_with(&[(variable, text)]);
        let [warning] = loaded.warnings.as_slice() else { panic!("{variable}: {:?}", loaded.warnings) };
        assert!(warning.starts_with(&format!("{variable} has no effect: ")), "{warning}");
        assert!(warning.contains(expected) && !warning.contains("c2VjcmV0"), "{warning}");
    }
    // Kubernetes sets these for a service with the name `minio`.
    let loaded = load_with(&[
        ("MINIO_SERVICE_HOST", "10.0.0.1"),
        ("MINIO_PORT_9000_TCP_ADDR", "10.0.0.1"),
        ("MINIO_PORT", "tcp://10.0.0.1:9000"),
        ("MINIO_BROWSER", "on"),
    ]);
    assert!(loaded.warnings.is_empty(), "{:?}", loaded.warnings);
    assert_eq!(load_with(&[("MINIO_BROWSER", "off")]).config.console.address, None);
}

#[test]
fn a_line_that_a_later_one_replaces_is_reported() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let path = file.path().to_str().unwrap();
    write(path, "MINIO_DOMAIN=a.example\nMINIO_DOMAIN=b.example\n");
    let warnings = load_with(&[("MINIO_CONFIG_ENV_FILE", path)]).warnings;
    assert!(warnings.len() == 1 && warnings[0].ends_with("line 2 sets MINIO_DOMAIN again"), "{warnings:?}");
}

#[test]
fn each_line_and_variable_without_effect_is_reported_without_its_value() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("config.env").display().to_string();
    write(&file, "# MinIO\n\nHOLDALL_MASTER_KEY=secret\nMINIO_REGION: eu\nMINIO_ROOT_USER = me\n");
    let others = [("HOLDALL_SMTP_HOST", "relay"), ("HOLDALL_SERVICE_HOST", "10.0.0.1")];
    let loaded = load_with(&[("MINIO_CONFIG_ENV_FILE", &file), others[0], others[1]]);
    let warning =
        |number| format!("line {number} of {file} has no effect: this file takes only MINIO_NAME=VALUE");
    assert_eq!(loaded.warnings, [3, 4, 5].map(warning));
    assert_eq!(loaded.notes, ["HOLDALL_SMTP_HOST is not a setting of the server"]);
}
