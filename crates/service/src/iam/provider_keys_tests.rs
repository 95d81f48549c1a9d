#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;
use crate::sys::clock::ManualClock;

/// A provider that records all requests.
#[derive(Default)]
struct Provider {
    asked: Mutex<Vec<String>>,
    is_down: Mutex<bool>,
}

const KEYS: &str = r#"{"keys":[]}"#;

/// A provider whose keys have another URL.
struct Astray(&'static str);

impl DocumentFetcher for Astray {
    fn fetch<'a>(&'a self, url: &'a str) -> FetchFuture<'a> {
        let document = match url.strip_suffix("/.well-known/openid-configuration") {
            Some(issuer) => format!(r#"{{"issuer":"{issuer}","jwks_uri":"{}"}}"#, self.0),
            None => KEYS.to_owned(),
        };
        Box::pin(std::future::ready(Ok(document.into_bytes())))
    }
}

impl DocumentFetcher for Provider {
    fn fetch<'a>(&'a self, url: &'a str) -> FetchFuture<'a> {
        self.asked.lock().push(url.to_owned());
        let is_down = *self.is_down.lock();
        let document = match url.strip_suffix("/.well-known/openid-configuration") {
            Some(issuer) => format!(r#"{{"issuer":"{issuer}","jwks_uri":"{issuer}/keys"}}"#),
            None => KEYS.to_owned(),
        };
        Box::pin(async move { if is_down { Err("no answer".to_owned()) } else { Ok(document.into_bytes()) } })
    }
}

fn registered(url: &str, is_plain: bool) -> OidcProvider {
    OidcProvider {
        url: url.to_owned(),
        is_plain,
        client_ids: Vec::new(),
        thumbprints: Vec::new(),
        created: Timestamp::default(),
        tags: Vec::new(),
    }
}

#[actix_rt::test]
async fn a_provider_is_asked_now_and_then() {
    let (provider, clock) =
        (Arc::new(Provider::default()), Arc::new(ManualClock::new(Timestamp::from_secs(1000))));
    let keys = ProviderKeyCache::new(provider.clone(), clock.clone());
    let registered = registered("idp.example.com", false);
    let asked = || provider.asked.lock().len() / 2;
    for _ in 0..3 {
        keys.get(AccountId::MAIN, &registered, KeyFreshness::Refreshed).await.unwrap();
    }
    assert_eq!(asked(), 1, "strangers can ask for new keys");
    clock.set(Timestamp::from_secs(1031));
    keys.get(AccountId::MAIN, &registered, KeyFreshness::Cached).await.unwrap();
    assert_eq!(asked(), 1);
    keys.get(AccountId::MAIN, &registered, KeyFreshness::Refreshed).await.unwrap();
    assert_eq!(asked(), 2, "keys rotate");
    clock.set(Timestamp::from_secs(1031 + 3600));
    keys.get(AccountId::MAIN, &registered, KeyFreshness::Cached).await.unwrap();
    assert_eq!(asked(), 3, "keys are withdrawn");
    clock.set(Timestamp::from_secs(1000));
    keys.get(AccountId::MAIN, &registered, KeyFreshness::Cached).await.unwrap();
    assert_eq!(asked(), 4, "the clock was set back");
}

#[actix_rt::test]
async fn one_that_is_down_is_left_alone_for_a_while() {
    let (provider, clock) =
        (Arc::new(Provider::default()), Arc::new(ManualClock::new(Timestamp::from_secs(1000))));
    let keys = ProviderKeyCache::new(provider.clone(), clock.clone());
    let registered = registered("idp.example.com", false);
    *provider.is_down.lock() = true;
    for _ in 0..3 {
        assert!(keys.get(AccountId::MAIN, &registered, KeyFreshness::Cached).await.is_err());
    }
    assert_eq!(provider.asked.lock().len(), 1);
    *provider.is_down.lock() = false;
    clock.set(Timestamp::from_secs(1030));
    keys.get(AccountId::MAIN, &registered, KeyFreshness::Cached).await.unwrap();
}

#[actix_rt::test]
async fn a_check_has_the_result_of_the_next_token() {
    let (provider, clock) =
        (Arc::new(Provider::default()), Arc::new(ManualClock::new(Timestamp::from_secs(1000))));
    let keys = ProviderKeyCache::new(provider.clone(), clock.clone());
    let registered = registered("idp.example.com", false);
    *provider.is_down.lock() = true;
    keys.check(&registered).await.unwrap();
    assert!(provider.asked.lock().is_empty(), "no token has named the provider");
    assert!(keys.get(AccountId::MAIN, &registered, KeyFreshness::Cached).await.is_err());
    for _ in 0..3 {
        assert_eq!(keys.check(&registered).await, Err("no answer".to_owned()));
    }
    assert_eq!(provider.asked.lock().len(), 2, "checks leave it alone for a while, too");
    *provider.is_down.lock() = false;
    clock.set(Timestamp::from_secs(1030));
    keys.check(&registered).await.unwrap();
    keys.get(AccountId::MAIN, &registered, KeyFreshness::Refreshed).await.unwrap();
    assert_eq!(provider.asked.lock().len(), 6, "a check does not delay the next token");
    *provider.is_down.lock() = true;
    keys.check(&registered).await.unwrap();
    clock.set(Timestamp::from_secs(1030 + 3600));
    assert!(keys.check(&registered).await.is_err(), "the keys are too old");
}

#[actix_rt::test]
async fn without_tls_a_provider_is_on_this_machine() {
    for (url, is_asked) in [
        ("localhost:8080/auth", true),
        ("127.0.0.1", true),
        ("[::1]:80", true),
        ("idp.example.com", false),
        ("localhost.example.com", false),
        ("169.254.169.254", false),
        ("localhost:80@idp.example.com", false),
    ] {
        let provider = Arc::new(Provider::default());
        let keys =
            ProviderKeyCache::new(provider.clone(), Arc::new(ManualClock::new(Timestamp::from_secs(1))));
        assert_eq!(
            keys.get(AccountId::MAIN, &registered(url, true), KeyFreshness::Cached).await.is_ok(),
            is_asked,
            "{url}"
        );
        assert_eq!(provider.asked.lock().is_empty(), !is_asked, "{url}");
        let tenant = AccountId::new(1).unwrap();
        assert!(keys.get(tenant, &registered(url, true), KeyFreshness::Cached).await.is_err(), "{url}");
    }
}

#[actix_rt::test]
async fn nobody_is_led_from_elsewhere_to_this_machine() {
    for (keys, is_asked) in [("https://keys.example.com", true), ("http://localhost/keys", false)] {
        let clock = Arc::new(ManualClock::new(Timestamp::from_secs(1)));
        let provider = ProviderKeyCache::new(Arc::new(Astray(keys)), clock);
        let found =
            provider.get(AccountId::MAIN, &registered("idp.example.com", false), KeyFreshness::Cached).await;
        assert_eq!(found.is_ok(), is_asked, "{keys}");
    }
}

/// A provider with a private address for all URLs that end with this text.
struct PartlyPrivate(&'static str);

impl DocumentFetcher for PartlyPrivate {
    fn fetch<'a>(&'a self, url: &'a str) -> FetchFuture<'a> {
        Box::pin(async move { Astray("https://keys.example.com/keys").fetch(url).await })
    }

    fn fetch_public<'a>(&'a self, url: &'a str) -> FetchFuture<'a> {
        match url.ends_with(self.0) {
            true => Box::pin(std::future::ready(Err("private".to_owned()))),
            false => self.fetch(url),
        }
    }
}

#[actix_rt::test]
async fn only_the_main_account_reaches_private_networks() {
    for (private, is_public) in [("/openid-configuration", false), ("/keys", false), ("/other", true)] {
        for (account, is_found) in [(AccountId::MAIN, true), (AccountId::new(1).unwrap(), is_public)] {
            let clock = Arc::new(ManualClock::new(Timestamp::from_secs(1)));
            let keys = ProviderKeyCache::new(Arc::new(PartlyPrivate(private)), clock);
            let found = keys.get(account, &registered("idp.example.com", false), KeyFreshness::Cached).await;
            assert_eq!(found.is_ok(), is_found, "{account} {private}");
        }
    }
}
