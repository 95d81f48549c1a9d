//! How commands find their server and its credentials.

use crate::harness::process::Process;
use crate::harness::process::argument;
use crate::harness::process::output_of;
use crate::harness::server::ACCESS_KEY;
use crate::harness::server::SECRET_KEY;

#[test]
#[expect(clippy::disallowed_methods, reason = "a configuration file")]
fn the_settings_of_a_server_lead_to_it() {
    let process = Process::start(1, &["--region", "eu-north-1"]);
    let (right, wrong, missing) = (process.volume(7), process.volume(8), process.volume(9));
    let address = process.admin_address().to_string();
    let settings = |address: &str| {
        format!(
            "listen.admin_address = '{address}'\ns3.region = 'eu-north-1'\n\
             [credentials]\naccess_key = '{ACCESS_KEY}'\nsecret_key = '{SECRET_KEY}'\n"
        )
    };
    std::fs::write(&right, settings(&address)).unwrap();
    std::fs::write(&wrong, settings(&process.address().to_string())).unwrap();
    let (right, wrong, missing) = (argument(&right), argument(&wrong), argument(&missing));
    let list = |options: &[&str], variables: &[(&str, &str)]| {
        let mut command = process.command_without_credentials(&[&["volume", "list"], options].concat());
        output_of(command.env_remove("HOLDALL_ADMIN_ADDRESS").envs(variables.iter().copied())).code
    };
    assert_eq!(list(&["--config", right], &[]), 0);
    assert_eq!(list(&[], &[("HOLDALL_CONFIG", right)]), 0);
    assert_eq!(list(&["--config", wrong], &[]), 1);
    assert_eq!(list(&["--config", wrong, "--admin-address", &address], &[]), 0);
    assert_eq!(list(&["--config", missing, "--admin-address", &address], &[]), 2);
    // An endpoint turns the file off. Otherwise objects and identities could reach different servers.
    let mut import =
        process.command_without_credentials(&["import", "/none", "--endpoint", "http://127.0.0.1:1"]);
    let refused = output_of(import.env_remove("HOLDALL_ADMIN_ADDRESS").env("HOLDALL_CONFIG", right));
    assert!(refused.err.contains("there are no credentials"), "{refused:?}");
    let mut status = process.command_without_credentials(&["status"]);
    let refused = output_of(status.env_remove("HOLDALL_ADMIN_ADDRESS").env("HOLDALL_CONFIG", missing));
    assert!(refused.err.contains("warning: using the default address"), "{refused:?}");
    let variables = [
        ("HOLDALL_CONFIG", missing),
        ("HOLDALL_LISTEN_ADMIN_ADDRESS", &address),
        ("HOLDALL_S3_REGION", "eu-north-1"),
        ("HOLDALL_CREDENTIALS_ACCESS_KEY", ACCESS_KEY),
        ("HOLDALL_CREDENTIALS_SECRET_KEY", SECRET_KEY),
    ];
    assert_eq!(list(&[], &variables), 0);
}
