#![allow(clippy::unwrap_used, reason = "tests")]

use std::path::Path;

use super::*;
use crate::config::Loaded;
use crate::config::load::read_text;
use crate::sys::machine::Machine;

const MACHINE: Machine = Machine { cores: 2, memory_bytes: 8 << 30 };

fn read(text: &str) -> (Config, Vec<String>) {
    let mut loaded = Loaded::defaults(&MACHINE);
    let problems = read_text(&mut loaded, Path::new("holdall.toml"), text);
    (loaded.config, problems)
}

const SHARED: &str = "[credentials]\naccess_key = \"root-user\"\nsecret_key = \"wonderful-1\"\n[storage.engines]\n\
    metadata = \"postgresql://holdall:wonderful-2@db/holdall\"\nparts = \"rados:/etc/ceph/ceph.conf#pool\"\n";

#[test]
fn a_section_in_a_section_has_settings() {
    let inline = "[storage]\nengines = { metadata = \"postgres://db\", parts = \"hdfs://node:8020/x\" }\n";
    for text in [SHARED, inline] {
        let (config, problems) = read(text);
        assert!(problems.is_empty() && config.storage.engines.are_distributed(), "{problems:?}");
        assert!(!format!("{config:?}").contains("wonderful"), "{config:?}");
    }
    let (_, problems) = read("[storage.engines]\nmetdata = \"x\"\n");
    assert!(
        problems[0].contains("line 2") && problems[0].contains("storage.engines.metdata"),
        "{problems:?}"
    );
    let (_, problems) = read("[storage.motors]\nmetadata = \"x\"\n");
    assert!(problems[0].contains("storage.motors is not a setting"), "{problems:?}");
}

#[test]
fn unknown_engines_are_refused() {
    for line in [
        "metadata = \"mysql://db/x\"",
        "metadata = \"postgresql://a b\"",
        "parts = \"ftp://x\"",
        "parts = \"s3://\"",
    ] {
        let (_, problems) = read(&format!("[storage.engines]\n{line}\n"));
        assert!(problems[0].contains("is not allowed"), "{line}: {problems:?}");
    }
}

#[test]
fn shared_engines_exclude_what_needs_volumes() {
    let check = |text: &str| {
        let (config, problems) = read(text);
        assert!(problems.is_empty(), "{problems:?}");
        config.check(&MACHINE).map(|_| ()).map_err(|error| error.to_string())
    };
    assert_eq!(check(SHARED), Ok(()));
    assert_eq!(
        check(&SHARED.replace("postgresql://holdall:wonderful-2@db/holdall", "host=db password='ü b'")),
        Ok(())
    );
    let cases = [
        (SHARED.replace("wonderful-2", "wonder@ful"), "%40"),
        ("[storage.engines]\nparts = \"hdfs://node/x\"\n".to_owned(), "storage.engines.metadata is not"),
        (SHARED.replace("[credentials]", "[storage]\nreplicas = 2\n[credentials]"), "storage.replicas"),
        (SHARED.replace("[credentials]", "[storage]\nvolumes = \"/mnt/a\"\n[credentials]"), "remove one"),
        (SHARED.replace("rados:/etc/ceph/ceph.conf#pool", "s3://bucket@host"), "storage.engines.secret_key"),
        (
            SHARED.split_once("[storage").unwrap().1.replacen(".engines", "[storage.engines", 1),
            "HOLDALL_ACCESS_KEY",
        ),
    ];
    for (text, part) in cases {
        let error = check(&text).unwrap_err();
        assert!(error.contains(part), "{part}\n{error}");
    }
}

#[test]
fn the_place_of_the_database_has_no_secrets() {
    for (url, place) in [
        ("postgresql://holdall:secret@db1,db2:5433/holdall?sslmode=require", "db1,db2:5433/holdall"),
        ("postgres://holdall:se/cr?et@db/holdall", "db/holdall"),
        ("postgresql://holdall:p@ss@db/holdall", "db/holdall"),
        ("postgresql://db/holdall?password=secret", "db/holdall"),
        ("postgresql://db:5433/holdall?user=me&password=se@cret", "db:5433/holdall"),
        ("password='se@cret host=x' host=db1,db2 user=holdall", "db1,db2"),
        ("service=holdall password=postgresql://secret", "holdall"),
        ("password=secret", ""),
    ] {
        let engines = Engines { metadata: Some(Zeroizing::new(url.to_owned())), ..Engines::default() };
        assert_eq!(engines.database(), place);
    }
}

#[test]
fn small_bodies_are_stored_in_the_database_up_to_the_given_limit() {
    for (engines, setting, expected) in [
        ("", "", 64 << 10),
        ("", "inline_limit = \"4KiB\"", 4 << 10),
        (SHARED, "", 4 << 10),
        // The default of the other engines is a limit like any other.
        (SHARED, "inline_limit = \"64KiB\"", 64 << 10),
        (SHARED, "inline_limit = 0", 0),
    ] {
        let (config, problems) = read(&format!("{engines}\n[storage]\n{setting}\n"));
        assert!(problems.is_empty(), "{problems:?}");
        assert_eq!(config.storage.inline_bytes(), expected, "{setting} {engines}");
    }
}

#[test]
fn every_part_store_can_be_set_and_the_environment_needs_no_secret_key() {
    for (url, keys, is_valid) in [
        ("az+http://account@127.0.0.1:10000/parts", "access_key = \"account\"\nsecret_key = \"a2V5\"", true),
        ("s3://parts@host", "access_key = \"environment\"", true),
        ("s3://parts@host", "access_key = \"profile:parts\"", true),
        ("s3://parts@host", "access_key = \"AKIA\"", false),
    ] {
        let (config, mut problems) = read(&(SHARED.replace("rados:/etc/ceph/ceph.conf#pool", url) + keys));
        config.check_engines(&mut problems);
        assert_eq!(problems.is_empty(), is_valid, "{url} {keys}: {problems:?}");
    }
}
