#![allow(clippy::unwrap_used, reason = "tests")]

use std::time::Duration;

use futures_util::future::join_all;

use super::profile::parse_profile;
use super::services::sts_url;
use super::*;
use crate::client::mock_tests::HOUR;
use crate::client::mock_tests::LocalServer;
use crate::client::mock_tests::LocalSts;
use crate::client::mock_tests::environment;
use crate::client::mock_tests::keys;
use crate::client::mock_tests::reply;
use crate::client::mock_tests::write;
use crate::sys::clock::Clock;
use crate::sys::clock::ManualClock;

const MINUTE: Duration = Duration::from_secs(60);

/// Returns the access key that a request gets, or the error.
async fn access_key(own: &OwnCredentials, name: &str, clock: &dyn Clock) -> String {
    match own.cache(&keys(name, "")) {
        Ok(cache) => match cache.unwrap().current(clock).await {
            Ok(keys) => keys.access_key.clone(),
            Err(error) => error.to_string(),
        },
        Err(reason) => reason,
    }
}

fn profile(name: &str, access_key: &str) -> String {
    format!("[{name}]\naws_access_key_id = {access_key}\naws_secret_access_key = secret/{access_key}\n")
}

#[test]
fn only_two_names_without_a_secret_ask_for_the_environment() {
    let own =
        environment(&[("AWS_ACCESS_KEY_ID", "OWN"), ("AWS_SECRET_ACCESS_KEY", "s"), ("HOME", "/nowhere")]);
    for (access_key, secret, expected) in [
        ("environment", "", true),
        ("profile:cold", "", true),
        ("environment", "secret", false),
        ("profile:", "", false),
        ("AKIA", "", false),
        ("", "", false),
    ] {
        assert_eq!(own.cache(&keys(access_key, secret)).unwrap().is_some(), expected, "{access_key}");
    }
    let configured = |key: Option<&str>| configured_credentials(key.map(str::to_owned), None, String::new());
    assert!(configured(Some("environment")).is_some() && configured(Some("AKIA")).is_none());
    assert!(configured(None).is_none());
}

#[actix_rt::test]
async fn the_first_source_counts_and_an_incomplete_one_is_an_error() {
    let sts = LocalSts::start();
    let file = write(&sts.directory, "file", &(profile("default", "DEFAULT") + &profile("cold", "COLD")));
    let token = write(&sts.directory, "other-token", "first+token=");
    let all = [
        ("AWS_ACCESS_KEY_ID", "VARIABLE"),
        ("AWS_SECRET_ACCESS_KEY", "secret"),
        ("AWS_ROLE_ARN", crate::client::mock_tests::ROLE),
        ("AWS_WEB_IDENTITY_TOKEN_FILE", token.as_str()),
        ("AWS_PROFILE", "cold"),
        ("AWS_SHARED_CREDENTIALS_FILE", file.as_str()),
        ("AWS_ENDPOINT_URL_STS", sts.server.url.as_str()),
    ];
    let expected = [
        "VARIABLE",
        "AWS_SECRET_ACCESS_KEY is set, but AWS_ACCESS_KEY_ID is not",
        "ASIA1",
        "AWS_WEB_IDENTITY_TOKEN_FILE is set, but AWS_ROLE_ARN is not",
        "COLD",
        "DEFAULT",
        "the environment has no credentials",
    ];
    for (first, expected) in expected.into_iter().enumerate() {
        let found = access_key(&environment(&all[first..]), "environment", &*sts.clock).await;
        assert!(found.starts_with(expected), "{expected}: {found}");
    }
    assert_eq!(access_key(&environment(&all), "profile:cold", &*sts.clock).await, "COLD");
    let missing = access_key(&environment(&all), "profile:warm", &*sts.clock).await;
    assert!(missing.ends_with("the file has no section [warm]"), "{missing}");
}

#[test]
fn profiles_are_read_as_the_sdks_read_them() {
    let text = "# keys\r\n[other]\r\naws_session_token=no\r\n[ cold ] ; comment\r\nAWS_ACCESS_KEY_ID=a # old\r\n\
                ;aws_access_key_id=b\r\naws_secret_access_key = s#t=\r\naws_session_token = t/+==\r\n";
    let found = parse_profile(text, "cold").unwrap();
    assert_eq!(
        (&*found.access_key, found.secret.expose(), found.token.unwrap().expose()),
        ("a", "s#t=", "t/+==")
    );
    for (text, reason) in [
        (profile("cold", "a") + "role_arn = x", "profiles with role_arn are not supported"),
        ("[cold]\naws_access_key_id = a".to_owned(), "has no aws_secret_access_key"),
        (profile("cold", "a b"), "not visible ASCII"),
    ] {
        assert!(parse_profile(&text, "cold").err().unwrap().contains(reason), "{text}");
    }
}

#[actix_rt::test]
async fn a_file_is_read_again_and_outlives_only_a_short_gap() {
    let (directory, clock) = (tempfile::tempdir().unwrap(), ManualClock::new(Timestamp::from_secs(1000)));
    let own = environment(&[("AWS_SHARED_CREDENTIALS_FILE", &write(&directory, "file", ""))]);
    for (text, seconds, expected) in [
        (String::new(), 0, "no section [default]"),
        (profile("default", "ONE"), 1, "ONE"),
        (profile("default", "TWO"), 1, "TWO"),
        (String::new(), 1, "TWO"),
        (String::new(), 60, "no section [default]"),
        ("x".repeat((1 << 20) + 1), 1, "more than 1048576 bytes"),
    ] {
        write(&directory, "file", &text);
        clock.set(clock.now().plus(Duration::from_secs(seconds)));
        let found = access_key(&own, "environment", &clock).await;
        assert!(found.contains(expected), "{expected}: {found}");
    }
}

#[actix_rt::test]
async fn a_role_is_renewed_once_before_it_expires_with_the_new_token() {
    let sts = LocalSts::start();
    let own = sts.environment();
    let many = || join_all((0..8).map(|_| access_key(&own, "environment", &*sts.clock)));
    assert_eq!(many().await, ["ASIA1"; 8]);
    sts.wait(44 * MINUTE);
    assert_eq!((many().await[0].as_str(), sts.server.count()), ("ASIA1", 1));
    sts.rotate_token("second");
    sts.wait(2 * MINUTE);
    // The others do not wait for the request that renews.
    assert_eq!(many().await[..2], ["ASIA2", "ASIA1"]);
    sts.wait(2 * HOUR);
    assert_eq!(many().await, ["ASIA3"; 8]);
    assert_eq!(sts.server.count(), 3);
}

#[actix_rt::test]
async fn valid_credentials_outlive_a_failure_of_sts() {
    let sts = LocalSts::start();
    let own = sts.environment();
    let key = || access_key(&own, "environment", &*sts.clock);
    assert_eq!(key().await, "ASIA1");
    sts.token.lock().push('x');
    sts.wait(50 * MINUTE);
    assert_eq!([key().await, key().await], ["ASIA1"; 2]);
    sts.wait(10 * MINUTE);
    for error in [key().await, key().await] {
        assert!(error.contains("role/archive") && error.contains("400 ExpiredTokenException"), "{error}");
        assert!(!error.contains("first"), "{error}");
    }
    assert_eq!(sts.server.count(), 3, "a failure is not repeated at once");
    sts.rotate_token("second");
    sts.wait(Duration::from_secs(1));
    assert_eq!(key().await, "ASIA2");
}

#[actix_rt::test]
async fn the_agent_of_a_container_gets_the_token_in_its_file() {
    let agent = LocalServer::start(|request| {
        let document = serde_json::json!({
            "AccessKeyId": request.header("authorization"), "SecretAccessKey": "s", "Token": "t",
            "Expiration": if request.header("authorization") == "TWO" { "1970-01-01T02:00:00Z" } else { "1970-01-01T01:00:00Z" },
        });
        reply(if request.target == "/v1/credentials" { 200 } else { 404 }, "", &document.to_string())
    });
    let (directory, clock) = (tempfile::tempdir().unwrap(), ManualClock::new(Timestamp::from_secs(0)));
    let own = environment(&[
        ("AWS_CONTAINER_CREDENTIALS_FULL_URI", &format!("{}/v1/credentials", agent.url)),
        ("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", &write(&directory, "token", "")),
        ("AWS_CONTAINER_AUTHORIZATION_TOKEN", "UNUSED"),
        ("HOME", directory.path().to_str().unwrap()),
    ]);
    for (token, expected) in
        [("ONE", "ONE"), ("TWO", "TWO"), ("THREE", "have expired already"), ("", "is empty")]
    {
        write(&directory, "token", token);
        let found = access_key(&own, "environment", &clock).await;
        assert!(found.contains(expected), "{expected}: {found}");
        clock.set(clock.now().plus(HOUR));
    }
}

/// These checks send no request.
#[test]
fn the_addresses_of_services_come_from_the_variables() {
    for url in ["http://agent.invalid/", "ftp://127.0.0.1/", "/v1/credentials", "no URL"] {
        let own = environment(&[("AWS_CONTAINER_CREDENTIALS_FULL_URI", url)]);
        assert!(
            own.cache(&keys("environment", "")).err().unwrap().contains("must begin with https://"),
            "{url}"
        );
    }
    let own = environment(&[("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "/v2/credentials")]);
    assert!(own.cache(&keys("environment", "")).err().unwrap().contains("has no credentials"));
    for (name, value, expected) in [
        ("AWS_ENDPOINT_URL", "http://sts.invalid", "http://sts.invalid"),
        ("AWS_REGION", "eu-west-1", "https://sts.eu-west-1.amazonaws.com"),
        ("AWS_DEFAULT_REGION", "cn-north-1", "https://sts.cn-north-1.amazonaws.com.cn"),
        ("AWS_REGION", "other.invalid/", "https://sts.amazonaws.com"),
    ] {
        assert_eq!(sts_url(&|asked: &str| (asked == name).then(|| value.to_owned())), expected);
    }
}
