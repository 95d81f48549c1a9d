#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use clap::Parser as _;

use super::*;
use crate::cli::Cli;
use holdall_core::sys::machine::Machine;

fn parse(line: &str) -> MinioServerArgs {
    let arguments = with_command_first(line.split(' ').map(OsString::from).collect());
    match Cli::try_parse_from(arguments).unwrap().command {
        crate::cli::Command::Server(args) => args,
        _ => panic!("{line} is another command"),
    }
}

#[test]
fn options_of_minio_set_settings_before_and_after_the_command() {
    for line in [
        "holdall server /data --console-address :9001 --quiet --json -C /nowhere",
        "holdall --quiet -C /nowhere --json server --console-address=:9001 /data",
    ] {
        let sources = Sources { environment: Vec::new(), ..parse(line).sources().unwrap() };
        let loaded = config::load(&sources, &Machine { cores: 1, memory_bytes: 1 << 30 }).unwrap();
        let config::Config { listen, console, log, .. } = &loaded.config;
        assert_eq!(
            (listen.address.to_string(), console.address.unwrap().port()),
            ("[::]:9000".to_owned(), 9001)
        );
        assert_eq!((log.level, log.json), (config::Level::Warn, true));
        assert!(loaded.warnings.concat().contains("/nowhere/certs"), "{:?}", loaded.warnings);
    }
    let other = ["holdall", "bucket", "quota", "server"].map(OsString::from).to_vec();
    assert_eq!(with_command_first(other.clone()), other);
}

#[test]
fn every_other_option_is_named_or_refused() {
    let warnings = parse("holdall server /data --idle-timeout 5s --anonymous").others.warnings;
    assert!(
        matches!(warnings.as_slice(), [a, b] if a.contains("--idle-timeout") && b.contains("--anonymous"))
    );
    assert_eq!(parse("holdall server /data").others.warnings, [""; 0]);
    for option in ["--ftp=address=:8021", "--sftp=address=:8022", "--interface=eth0", "--config=minio.yaml"] {
        let error = parse(&format!("holdall server /data {option}")).sources().unwrap_err().to_string();
        assert!(error.contains(option.split('=').next().unwrap()), "{error}");
    }
}
