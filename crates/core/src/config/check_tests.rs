#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use zeroize::Zeroizing;

use super::*;

const MACHINE: Machine = Machine { cores: 2, memory_bytes: 8 << 30 };

fn config(change: impl FnOnce(&mut Config)) -> Config {
    let mut config = Config::defaults(&MACHINE);
    change(&mut config);
    config
}

fn volumes(config: &mut Config, paths: &[&str]) {
    config.storage.volumes = paths.iter().map(PathBuf::from).collect();
}

#[test]
fn the_defaults_are_valid() {
    let report = config(|_| ()).check(&MACHINE).unwrap();
    assert!(report.warnings.is_empty(), "{report:?}");
    assert!(report.calibrated[0].contains("worker thread"), "{report:?}");
}

#[test]
fn contradicting_settings_are_errors_with_a_solution() {
    type Case = (fn(&mut Config), &'static [&'static str]);
    let cases: [Case; 13] = [
        (|c| volumes(c, &["/a", "/b", "/a"]), &["/a is given twice"]),
        (|c| volumes(c, &["/a", "/./a/"]), &["given twice"]),
        (|c| volumes(c, &["data", "./data"]), &["given twice"]),
        (|c| volumes(c, &["/a", "/a/b"]), &["within"]),
        (|c| c.credentials.access_key = Some("root".to_owned()), &["HOLDALL_SECRET_KEY is not set"]),
        (
            |c| c.credentials.secret_key = Some(Zeroizing::new("wonderful-1".to_owned())),
            &["HOLDALL_ACCESS_KEY is not set"],
        ),
        (|c| c.listen.admin_address = c.listen.address, &["127.0.0.1:9000", "--admin-address"]),
        (|c| c.website.address = Some(c.listen.address), &["127.0.0.1:9000", "website.address"]),
        (
            |c| {
                c.tls.certificates = vec!["/a".into()];
                c.tls.keys = vec!["/a".into(), "/b".into()];
            },
            &["tls.certificate has 1 and tls.key has 2 files"],
        ),
        (|c| c.tls.client_ca = Some("/ca".into()), &["tls.client_ca", "does not use TLS"]),
        (|c| c.memory.budget_bytes = 9 << 30, &["9GiB", "8192 MiB"]),
        (
            |c| {
                c.encryption.vault_token = Some(Zeroizing::new("wonderful-1".to_owned()));
                c.encryption.vault_token_file = Some("/token".into());
            },
            &["encryption.vault_token and encryption.vault_token_file", "remove one"],
        ),
        (
            |c| c.import.source = Some("http://old:9000".to_owned()),
            &["the old server also needs import.access_key", "needs import.secret_key"],
        ),
    ];
    for (change, parts) in cases {
        let error = config(change).check(&MACHINE).unwrap_err().to_string();
        assert!(parts.iter().all(|part| error.contains(part)), "{parts:?}\n{error}");
        assert!(!error.contains("wonderful"), "{error}");
    }
}

#[test]
fn volumes_may_share_the_beginning_of_their_names() {
    config(|c| volumes(c, &["/a", "/ab", "/abc"])).check(&MACHINE).unwrap();
}

#[test]
fn two_listeners_may_both_use_port_zero() {
    config(|c| {
        c.listen.address = "127.0.0.1:0".parse().unwrap();
        c.listen.admin_address = c.listen.address;
    })
    .check(&MACHINE)
    .unwrap();
}

#[test]
fn risky_settings_give_a_warning() {
    type Case = (fn(&mut Config), &'static str);
    let cases: [Case; 5] = [
        (|c| c.storage.strict = false, "relaxed"),
        (|c| c.listen.trusted_proxies = vec!["0.0.0.0/0".parse().unwrap()], "trusted_proxies"),
        (|c| c.listen.admin_address = "0.0.0.0:9001".parse().unwrap(), "0.0.0.0:9001"),
        (|c| c.memory.budget_bytes = 6 << 30, "page cache"),
        (
            |c| {
                c.credentials.access_key = Some("minioadmin".to_owned());
                c.credentials.secret_key = Some(Zeroizing::new("minioadmin".to_owned()));
            },
            "choose another",
        ),
    ];
    for (change, part) in cases {
        let report = config(change).check(&MACHINE).unwrap();
        assert_eq!(report.warnings.len(), 1, "{report:?}");
        assert!(report.warnings[0].contains(part), "{report:?}");
    }
}

#[test]
fn the_parts_of_the_memory_budget_add_up() {
    for budget_bytes in [64 << 20, (128 << 20) + 7, 4 << 30, 1 << 40] {
        let memory = crate::config::Memory { budget_bytes };
        let transfers = memory.upload_bytes() + memory.download_bytes();
        let sum = memory.cache_bytes() + memory.write_buffer_bytes() + transfers + memory.hot_bytes();
        assert_eq!(sum as u64, budget_bytes);
        // RocksDB uses one pool for cache and write buffers.
        assert!(memory.cache_bytes() + memory.write_buffer_bytes() >= sum / 2);
    }
}

#[test]
fn a_chosen_budget_leaves_no_memory_for_the_read_cache() {
    let mut config = Config::defaults(&MACHINE);
    assert_eq!(config.read_cache_bytes(), MACHINE.memory_bytes / 16);
    config.memory.budget_bytes = 128 << 20;
    assert_eq!(config.read_cache_bytes(), 0);
    config.read_cache.chosen_bytes = Some(5 << 20);
    assert_eq!(config.read_cache_bytes(), 5 << 20);
}
