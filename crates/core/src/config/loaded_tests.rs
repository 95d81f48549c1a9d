#![allow(clippy::unwrap_used, reason = "tests")]

use std::path::Path;

use super::*;
use crate::config::Sources;
use crate::config::load::read_text;
use crate::config::load_checked;

const MACHINE: Machine = Machine { cores: 2, memory_bytes: 8 << 30 };

fn from_text(text: &str) -> Loaded {
    let mut loaded = Loaded::defaults(&MACHINE);
    let problems = read_text(&mut loaded, Path::new("holdall.toml"), text);
    assert!(problems.is_empty(), "{problems:?}");
    loaded
}

fn effective(loaded: &Loaded, key: &str) -> (Option<String>, String) {
    let settings = loaded.effective();
    let found = settings.into_iter().find(|setting| setting.setting.key == key).unwrap();
    (found.value, found.origin.to_string())
}

#[test]
fn each_value_has_its_last_source() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("holdall.toml");
    let text = b"[s3]\nregion = \"file\"\n[listen]\nworkers = 1\n\n[storage]\nvolumes = [\"/d{1...2}\"]\n";
    std::fs::File::create(&path).and_then(|mut file| std::io::Write::write_all(&mut file, text)).unwrap();
    let sources = Sources {
        file: Some(path.clone()),
        environment: vec![("HOLDALL_WORKERS".to_owned(), "2".to_owned())],
        flags: vec![("s3.region", vec!["flag".to_owned()])],
    };
    let (loaded, _) = load_checked(&sources, &MACHINE).unwrap();
    let at = |line: usize| format!("{} line {line}", path.display());
    for (key, value, origin) in [
        ("s3.region", "flag", "--region".to_owned()),
        ("listen.workers", "2", "HOLDALL_WORKERS".to_owned()),
        ("storage.volumes", "/d1, /d2", at(7)),
        ("storage.replicas", "2", "default".to_owned()),
        ("memory.budget", "170MiB", "default".to_owned()),
        ("log.level", "info", "default".to_owned()),
    ] {
        assert_eq!(effective(&loaded, key), (Some(value.to_owned()), origin), "{key}");
    }
}

#[test]
fn secrets_are_not_shown() {
    let loaded = from_text("[credentials]\naccess_key = \"root-user\"\nsecret_key = \"wonderful-1\"\n");
    assert_eq!(effective(&loaded, "credentials.secret_key"), (None, "holdall.toml line 3".to_owned()));
    assert!(!format!("{loaded:?} {:?}", loaded.effective()).contains("wonderful"));
}

#[test]
fn only_values_that_differ_count_as_changed() {
    let old = from_text("[log]\nlevel = \"debug\"\n[limits]\nkeep_alive = \"60s\"\n[rate]\nrequests = 10\n");
    let newer = from_text(
        "[log]\nlevel = \"info\"\n[limits]\nkeep_alive = \"1m\"\n[s3]\nregion = \"us-east-1\"\n\
         [credentials]\nsecret_key = \"wonderful-1\"\naccess_key = \"root-user\"\n",
    );
    let changed = |old: &Loaded| -> Vec<&str> {
        old.changed(&newer, &MACHINE).iter().map(|setting| setting.key).collect()
    };
    let mut old = old;
    assert_eq!(
        changed(&old),
        ["rate.requests", "credentials.access_key", "credentials.secret_key", "log.level"]
    );
    for key in ["rate.requests", "log.level"] {
        old.adopt(SETTINGS.iter().find(|setting| setting.key == key).unwrap(), &newer);
    }
    assert_eq!(changed(&old), ["credentials.access_key", "credentials.secret_key"]);
}
