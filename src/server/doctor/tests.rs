#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use holdall_core::config::Sources;
use holdall_core::config::load_checked;
use holdall_core::sys::machine::Machine;

const MACHINE: Machine = Machine { cores: 2, memory_bytes: 8 << 30 };

/// Returns the problems of a network with these settings.
fn of_network(settings: &[(&str, &str)], listening: &[&str], is_running: bool) -> Vec<String> {
    let environment = settings.iter().map(|(name, text)| ((*name).to_owned(), (*text).to_owned())).collect();
    let (loaded, _) = load_checked(&Sources { environment, ..Sources::default() }, &MACHINE).unwrap();
    let listening: Vec<SocketAddr> = listening.iter().map(|address| address.parse().unwrap()).collect();
    let found = network::examine(&loaded, &listening, is_running);
    found.into_iter().map(|diagnosis| diagnosis.problem).collect()
}

#[test]
fn the_default_network_settings_have_no_problems() {
    assert!(of_network(&[], &[], false).is_empty());
    assert!(of_network(&[], &["127.0.0.1:9000", "127.0.0.1:9001"], true).is_empty());
    assert!(of_network(&[], &["127.0.0.1:80", "192.0.2.1:9000"], false).is_empty());
}

#[test]
fn ports_of_other_programs_are_found() {
    for listening in ["127.0.0.1:9000", "0.0.0.0:9000", "[::]:9000"] {
        let found = of_network(&[], &[listening], false);
        assert!(found.len() == 1 && found[0].contains("listen.address"), "{found:?}");
    }
    let found = of_network(&[("HOLDALL_WEBDAV_ADDRESS", "127.0.0.1:9003")], &["0.0.0.0:9003"], false);
    assert!(found.len() == 1 && found[0].contains("webdav.address"), "{found:?}");
}

#[test]
fn a_public_listener_needs_tls_or_a_proxy() {
    let public = ("HOLDALL_ADDRESS", "0.0.0.0:9000");
    let found = of_network(&[public], &[], false);
    assert!(found.len() == 1 && found[0].contains("without TLS"), "{found:?}");
    assert!(of_network(&[public, ("HOLDALL_TRUSTED_PROXIES", "10.0.0.1")], &[], false).is_empty());
}

#[test]
fn a_local_proxy_must_be_trusted() {
    let found = of_network(&[("HOLDALL_TRUSTED_PROXIES", "10.0.0.0/8")], &[], false);
    assert!(found.len() == 1 && found[0].contains("does not contain 127.0.0.1"), "{found:?}");
    assert!(of_network(&[("HOLDALL_TRUSTED_PROXIES", "127.0.0.1,10.0.0.0/8")], &[], false).is_empty());
}

#[test]
fn only_a_clock_that_is_known_to_be_free_running_is_a_problem() {
    assert!(machine::examine_clock(Some(true)).is_none() && machine::examine_clock(None).is_none());
    assert_eq!(machine::examine_clock(Some(false)).unwrap().area, "clock");
}

#[test]
fn too_few_open_files_are_reported_with_the_needed_number() {
    let (loaded, _) = load_checked(&Sources::default(), &MACHINE).unwrap();
    assert!(machine::examine_open_files(&loaded.config, &MACHINE, Some(10_512)).is_none());
    let found = machine::examine_open_files(&loaded.config, &MACHINE, Some(4096)).unwrap();
    assert!(
        found.problem.contains("3584 of 10000") && found.change.contains("LimitNOFILE=10512"),
        "{found:?}"
    );
}

#[test]
fn a_server_reports_its_own_problems() {
    assert!(of_server(&ServerState::default()).is_empty());
    let server = ServerState {
        not_ready: Some("too few volumes".to_owned()),
        reasons: vec!["3 blobs wait for repair".to_owned()],
        open_files_max: None,
    };
    let urgencies: Vec<Urgency> = of_server(&server).iter().map(|diagnosis| diagnosis.urgency).collect();
    assert_eq!(urgencies, [Urgency::Error, Urgency::Warning]);
}
