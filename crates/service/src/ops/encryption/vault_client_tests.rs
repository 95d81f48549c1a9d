#![allow(clippy::unwrap_used, reason = "tests")]

use std::future::ready;

use parking_lot::Mutex;
use serde_json::json;

use super::*;
use crate::ops::encryption::VaultFuture;
use crate::ops::encryption::VaultResponse;

/// Cluster in memory: all servers but the leader redirect to `location`.
struct Cluster {
    leader: &'static str,
    location: &'static str,
    /// URLs and tokens of all requests.
    requests: Mutex<Vec<(String, Option<String>)>>,
}

impl VaultTransport for Cluster {
    fn send<'a>(
        &'a self,
        url: &'a str,
        token: Option<&'a str>,
        _body: Option<Zeroizing<Vec<u8>>>,
    ) -> VaultFuture<'a> {
        self.requests.lock().push((url.to_owned(), token.map(str::to_owned)));
        let (status, location, body) = match url {
            url if url.ends_with("/v1/sys/leader") => (200, None, json!({ "leader_address": self.leader })),
            "https://b.example:8200/v1/transit/encrypt/orders" => (200, None, json!({ "leader": true })),
            _ => (307, Some(self.location.to_owned()), json!({})),
        };
        let body = Zeroizing::new(body.to_string().into_bytes());
        Box::pin(ready(Ok(VaultResponse { status, location, body })))
    }
}

async fn ask(
    address: &str,
    leader: &'static str,
    location: &'static str,
) -> (Arc<Cluster>, Result<Answer, KeyError>) {
    let cluster = Arc::new(Cluster { leader, location, requests: Mutex::default() });
    let token = VaultToken::Fixed(Secret::new("t0ken".to_owned()));
    let client = VaultClient::new(Arc::clone(&cluster) as _, address, token);
    let answer = client.send("transit/encrypt/orders", Some(&json!({}))).await;
    (cluster, answer)
}

#[tokio::test]
async fn a_redirect_to_the_leader_is_followed() {
    let location = "https://b.example:8200/v1/transit/encrypt/orders";
    let (cluster, answer) = ask("https://a.example:8200/", "https://b.example:8200", location).await;
    assert_eq!(answer, Ok((200, json!({ "leader": true }))));
    let token = Some("t0ken".to_owned());
    let expected = [
        ("https://a.example:8200/v1/transit/encrypt/orders".to_owned(), token.clone()),
        ("https://a.example:8200/v1/sys/leader".to_owned(), None),
        (location.to_owned(), token),
    ];
    assert_eq!(*cluster.requests.lock(), expected);
}

/// The token is only sent to the configured server.
#[tokio::test]
async fn a_redirect_to_another_server_is_an_error() {
    const LEADER: &str = "https://b.example:8200";
    for (address, leader, location, reason) in [
        ("https://a.example", LEADER, "https://c.example:8200/v1/transit/encrypt/orders", "names https://b"),
        ("https://a.example", LEADER, "https://b.example:8201/v1/transit/encrypt/orders", "names https://b"),
        ("https://a.example", LEADER, "http://b.example:8200/v1/transit/encrypt/orders", "names https://b"),
        ("https://a.example", LEADER, "https://b.example:8200@c.example/v1/", "names https://b"),
        ("https://a.example", LEADER, "/v1/transit/encrypt/orders", "names https://b"),
        ("https://a.example", "http://b.example", "http://b.example/v1/transit", "another scheme"),
        ("http://a.example", LEADER, "https://b.example:8200/v1/transit", "another scheme"),
        ("https://a.example", "", "https://b.example:8200/v1/transit", "names no leader"),
    ] {
        let (cluster, answer) = ask(address, leader, location).await;
        let error = answer.unwrap_err();
        assert!(
            matches!(&error, KeyError::Unavailable(text) if text.contains(reason)),
            "{location}: {error}"
        );
        let requests = cluster.requests.lock();
        let with_token: Vec<_> = requests.iter().filter(|(_, token)| token.is_some()).collect();
        assert!(with_token.iter().all(|(url, _)| url.starts_with(address)), "{location}: {with_token:?}");
    }
}

#[tokio::test]
async fn endless_redirects_are_an_error() {
    let (cluster, answer) = ask("https://a.example", "https://a.example", "https://a.example/v1/x").await;
    assert!(matches!(answer, Err(KeyError::Unavailable(text)) if text.contains("again and again")));
    assert_eq!(cluster.requests.lock().len(), 2 * (REDIRECTS_MAX + 1));
}
