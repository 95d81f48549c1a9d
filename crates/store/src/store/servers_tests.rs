use super::*;

fn server(name: &str, is_running: bool, settings: &[(&str, &str)]) -> KnownServer {
    let settings = settings.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect();
    let description =
        Some(ServerDescription { name: name.to_owned(), settings, ..ServerDescription::default() });
    KnownServer { id: name.to_owned(), description, last_seen: Timestamp::from_secs(1), is_running }
}

#[test]
fn only_settings_that_running_servers_share_are_compared() {
    let servers = [
        server("a", true, &[("s3.region", "eu"), ("s3.domains", "none")]),
        server("b", true, &[("s3.region", "us"), ("s3.domains", "none"), ("of.a.later.release", "1")]),
        server("c", true, &[("s3.region", "eu")]),
        server("dead", false, &[("s3.domains", "example.com")]),
    ];
    assert_eq!(
        differing_settings(&servers),
        ["s3.region must be equal on all servers, but is eu on a, c; us on b"]
    );
}
