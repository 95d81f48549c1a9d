#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use clap::CommandFactory as _;
use clap::Parser;

use super::*;
use holdall_core::config::SETTINGS;

#[derive(Parser)]
struct Command {
    #[command(flatten)]
    serve: ServeArgs,
}

fn parse(arguments: &[&str]) -> ServeArgs {
    Command::try_parse_from([&["serve"], arguments].concat()).ok().unwrap().serve
}

#[test]
fn every_flag_in_the_settings_table_is_an_option_with_matching_help() {
    let command = Command::command();
    for setting in SETTINGS {
        let Some(flag) = setting.flag else { continue };
        let argument = command.get_arguments().find(|argument| match flag.strip_prefix("--") {
            Some(long) => argument.get_long() == Some(long),
            None => argument.is_positional(),
        });
        let help = argument.unwrap_or_else(|| panic!("{flag}")).get_help().unwrap().to_string();
        assert!(help.contains(&format!("[env: {}]", setting.variable)), "{help}");
        let default = if setting.default.is_empty() { "none" } else { setting.default };
        assert!(help.contains(&format!("[default: {default}]")), "{help}");
    }
}

#[test]
fn every_option_sets_its_setting() {
    let arguments = [
        "--address=127.0.0.1:1",
        "--admin-address=127.0.0.1:2",
        "--tls-certificate=/a.pem,/b.pem",
        "--console-address=:3",
        "--public-url=https://files.test",
        "--certs-dir=/nonexistent",
        "--minio-defaults",
        "--tls-key=/a.key",
        "--tls-key=/b.key",
        "--replicas=2",
        "--parity=1",
        "--compression=zstd",
        "--durability=relaxed",
        "--new-deployment",
        "--region=eu",
        "--domain=a.example,b.example",
        "--domain=c.example",
        "--bucket=photos,assets:download",
        "--log-level=debug",
        "--log-format=json",
        "/d{1...3}",
    ];
    let machine = Machine { cores: 1, memory_bytes: 1 << 30 };
    let sources = Sources { environment: Vec::new(), ..parse(&arguments).sources() };
    let loaded = config::load(&sources, &machine).unwrap();
    assert_eq!((loaded.config.layout.parity, loaded.config.layout.compresses), (1, true));
    let config = loaded.config;
    assert_eq!((config.listen.address.port(), config.listen.admin_address.port()), (1, 2));
    assert_eq!((config.storage.volumes.len(), config.storage.copies(), config.storage.strict), (3, 2, false));
    assert_eq!((config.tls.certificates.len(), config.tls.keys.len()), (2, 2));
    assert!(config.storage.new_deployment);
    assert_eq!((config.s3.region.as_str(), config.s3.domains.len()), ("eu", 3));
    assert_eq!((config.log.level, config.log.json), (config::Level::Debug, true));
    let flags = SETTINGS.iter().filter(|setting| setting.flag.is_some()).count();
    assert_eq!(sources.flags.len(), flags);
}

#[test]
fn missing_options_do_not_override_other_sources() {
    assert!(parse(&[]).sources().flags.is_empty());
}

#[test]
fn secrets_have_no_option() {
    assert!(SETTINGS.iter().all(|setting| !setting.key.contains("secret") || setting.flag.is_none()));
}
