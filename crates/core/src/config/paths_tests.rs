#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;
use crate::config::SETTINGS;

fn volumes(text: &str) -> (Result<Vec<String>, String>, usize) {
    let setting = SETTINGS.iter().find(|setting| setting.key == "storage.volumes").unwrap();
    let mut warnings = Vec::new();
    (expand(setting, text, &mut warnings), warnings.len())
}

#[test]
fn a_path_that_only_a_shell_expands_is_refused() {
    for (text, syntax) in [
        ("~/data", "~ "),
        ("~", "~ "),
        ("~ann/data", "~ann "),
        ("$HOME/data", "$HOME "),
        ("/mnt/${DISK}/data", "${DISK} "),
        ("$(HOME)/data", "$(HOME) "),
    ] {
        let error = volumes(text).0.unwrap_err();
        assert!(error.contains(&format!("only a shell expands {syntax}")) && error.contains(text), "{error}");
    }
    for text in ["/srv/~data", "/srv/a$", "/srv/5$/x", "./data"] {
        assert_eq!(volumes(text), (Ok(vec![text.to_owned()]), 0));
    }
}

#[test]
fn an_existing_directory_with_exactly_this_name_is_used() {
    let home = tempfile::tempdir().unwrap();
    let path = |name: &str| home.path().join(name).display().to_string();
    assert_eq!(volumes(&path("disk{1..2}")), (Ok(vec![path("disk1"), path("disk2")]), 0));
    for name in ["disk{1..2}", "$HOME", "{a..b}"] {
        std::fs::create_dir(path(name)).unwrap();
        assert_eq!(volumes(&path(name)), (Ok(vec![path(name)]), 1), "{name}");
    }
}
