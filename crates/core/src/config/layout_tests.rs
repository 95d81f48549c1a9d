#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use crate::config::Error;
use crate::config::Sources;
use crate::config::load_checked;
use crate::sys::machine::Machine;

const MACHINE: Machine = Machine { cores: 4, memory_bytes: 16 << 30 };

const SHARED: [(&str, &str); 4] = [
    ("HOLDALL_ENGINES_METADATA", "postgresql://holdall@db/holdall"),
    ("HOLDALL_ENGINES_PARTS", "rados:/etc/ceph/ceph.conf#pool"),
    ("HOLDALL_ACCESS_KEY", "admin"),
    ("HOLDALL_SECRET_KEY", "correct-horse"),
];

fn load_with(variables: &[(&str, &str)]) -> Result<Loaded, Error> {
    let environment = variables.iter().map(|(name, text)| ((*name).to_owned(), (*text).to_owned())).collect();
    load_checked(&Sources { environment, ..Sources::default() }, &MACHINE).map(|(loaded, _)| loaded)
}

#[test]
fn the_default_is_copies_without_compression() {
    let layout = load_with(&[]).unwrap().config.layout;
    assert_eq!((layout.copies(), layout.compresses, layout.hdd_classes.len()), (None, false, 5));
    assert_eq!(layout.shortage(1), None);
}

#[test]
fn the_settings_reach_the_layout() {
    let variables = [
        ("HOLDALL_PARITY", "3"),
        ("HOLDALL_COMPRESSION", "zstd"),
        ("HOLDALL_HDD_CLASSES", "STANDARD, GLACIER"),
    ];
    let loaded = load_with(&variables).unwrap();
    let (layout, hdd_classes) =
        (loaded.config.layout.clone(), vec!["STANDARD".to_owned(), "GLACIER".to_owned()]);
    assert_eq!(layout, DataLayout { parity: 3, is_parity_optional: false, compresses: true, hdd_classes });
    assert_eq!(layout.applied_to(&loaded.config).storage.copies(), 4);
    assert_eq!(layout.shortage(4), None);
    assert_eq!(
        layout.shortage(3).unwrap(),
        "a parity of 3 needs 4 volumes for data, but the deployment has 3"
    );
    let changed = load_with(&[]).unwrap().changed(&loaded, &MACHINE);
    assert_eq!(
        changed.iter().map(|setting| setting.key).collect::<Vec<_>>(),
        [PARITY, COMPRESSION, "storage.hdd_classes"]
    );
}

#[test]
fn values_out_of_bounds_are_refused() {
    for variable in [
        ("HOLDALL_PARITY", "5"),
        ("HOLDALL_PARITY", "EC:2"),
        ("HOLDALL_COMPRESSION", "gzip"),
        ("HOLDALL_HDD_CLASSES", "COLD"),
    ] {
        assert!(load_with(&[variable]).unwrap_err().to_string().starts_with(variable.0), "{variable:?}");
    }
}

#[test]
fn a_parity_excludes_replicas_and_shared_engines() {
    let refusal = |others: &[(&str, &str)]| {
        load_with(&[others, &[("HOLDALL_PARITY", "2")]].concat()).unwrap_err().to_string()
    };
    assert!(refusal(&[("HOLDALL_REPLICAS", "3")]).contains("is 2, but storage.replicas asks for 3"));
    assert!(refusal(&SHARED).contains("is 2, but storage.engines is set"));
    assert!(load_with(&[("HOLDALL_PARITY", "0"), ("HOLDALL_REPLICAS", "3")]).is_ok());
}

#[test]
fn the_variables_of_minio_set_parity_and_compression() {
    for name in MINIO_COMPRESSION {
        let loaded = load_with(&[(MINIO_PARITY, "EC:2"), (name, "on")]).unwrap();
        let layout = loaded.config.layout;
        assert_eq!((layout.parity, layout.is_parity_optional, layout.compresses), (2, true, true));
        assert!(loaded.warnings.is_empty(), "{:?}", loaded.warnings);
    }
    let own = load_with(&[(MINIO_PARITY, "EC:2"), ("HOLDALL_PARITY", "1")]).unwrap().config.layout;
    assert_eq!((own.parity, own.is_parity_optional), (1, false));
}

#[test]
fn the_variables_of_minio_never_prevent_a_start() {
    let with = |others: &[(&str, &str)], variable| {
        let loaded = load_with(&[others, &[variable, ("HOLDALL_MINIO_DEFAULTS", "true")]].concat()).unwrap();
        (loaded.config.layout.parity, loaded.warnings.join("\n"))
    };
    for (others, variable, parity, warning) in [
        (&[][..], (MINIO_PARITY, "EC:8"), 4, "parity of 8, but the server uses its maximum of 4"),
        (&[], (MINIO_PARITY, "two"), 0, "is not a parity"),
        (&[("HOLDALL_REPLICAS", "2")], (MINIO_PARITY, "EC:2"), 0, "storage.replicas asks for 2"),
        (&SHARED, (MINIO_PARITY, "EC:2"), 0, "storage.engines is set"),
        (&[], ("MINIO_COMPRESS", "maybe"), 0, "neither on nor off"),
    ] {
        let (found, warnings) = with(others, variable);
        assert!(found == parity && warnings.contains(warning), "{variable:?}: {found}, {warnings}");
    }
}
