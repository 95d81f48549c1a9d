#![allow(clippy::unwrap_used, reason = "tests")]

use std::future::ready;

use super::*;
use crate::auth::Secret;

/// Fake transit engine. It "encrypts" by reversing the text, and records all requests.
#[derive(Default)]
struct Transit {
    requests: Mutex<Vec<(String, Value)>>,
    error: Option<(u16, &'static str)>,
}

impl VaultTransport for Transit {
    fn send<'a>(
        &'a self,
        url: &'a str,
        token: Option<&'a str>,
        body: Option<Zeroizing<Vec<u8>>>,
    ) -> VaultFuture<'a> {
        assert_eq!(token, Some("t0ken"));
        let request: Value = serde_json::from_slice(&body.unwrap()).unwrap();
        let reversed = |text: &str| text.chars().rev().collect::<String>();
        let data = match (request["plaintext"].as_str(), request["ciphertext"].as_str()) {
            (Some(plain), _) => json!({ "ciphertext": format!("vault:v1:{}", reversed(plain)) }),
            (_, Some(sealed)) => json!({ "plaintext": reversed(sealed.strip_prefix("vault:v1:").unwrap()) }),
            _ => json!({}),
        };
        self.requests.lock().push((url.to_owned(), request));
        let (status, response) = match self.error {
            None => (200, json!({ "data": data })),
            Some((status, reason)) => (status, json!({ "errors": [reason] })),
        };
        let body = Zeroizing::new(response.to_string().into_bytes());
        Box::pin(ready(Ok(VaultResponse { status, location: None, body })))
    }
}

fn vault(transit: &Arc<Transit>) -> Vault {
    let token = VaultToken::Fixed(Secret::new("t0ken".to_owned()));
    Vault::new(Arc::clone(transit) as _, "https://vault.example.com:8200/", "transit", token)
}

#[tokio::test]
async fn data_keys_are_sealed_opened_and_cached() {
    let transit = Arc::new(Transit::default());
    let (first, second) = (vault(&transit), vault(&transit));
    let data_key = DataKey::from_bytes(&[5; 32]).unwrap();
    let key = KeyId { id: "arn:aws:kms:us-east-1:000000000000:key/orders", context: "e30=" };
    let sealed = first.seal(key, &data_key).await.unwrap();
    assert!(sealed.starts_with(b"vault:v1:"));
    for _ in 0..2 {
        assert_eq!(first.open(key, &sealed).await.unwrap().expose(), data_key.expose());
        assert_eq!(second.open(key, &sealed).await.unwrap().expose(), data_key.expose());
    }
    let requests = transit.requests.lock();
    assert_eq!(requests.len(), 2, "cached data keys need no request");
    assert_eq!(requests[0].0, "https://vault.example.com:8200/v1/transit/encrypt/orders");
    assert_eq!(requests[1].0, "https://vault.example.com:8200/v1/transit/decrypt/orders");
    assert_eq!(requests[1].1["associated_data"], BASE64.encode("e30="));
}

#[tokio::test]
async fn errors_of_the_engine_are_distinguished() {
    let data_key = DataKey::from_bytes(&[5; 32]).unwrap();
    let key = KeyId { id: "orders", context: "" };
    for (status, reason, expected) in [
        (400, "encryption key not found", KeyError::NoSuchKey("orders".to_owned())),
        (403, "permission denied", KeyError::Refused("orders".to_owned())),
        (400, "cipher: message authentication failed", KeyError::Damaged),
        (503, "sealed", KeyError::Unavailable("it returned the status 503: sealed".to_owned())),
    ] {
        let transit = Arc::new(Transit { error: Some((status, reason)), ..Transit::default() });
        assert_eq!(vault(&transit).seal(key, &data_key).await, Err(expected));
    }
}

/// The key id comes from a client and becomes a part of the URL.
#[tokio::test]
async fn a_key_id_cannot_change_the_url() {
    let transit = Arc::new(Transit::default());
    let data_key = DataKey::from_bytes(&[5; 32]).unwrap();
    for id in ["", "alias/", "..", "a?b", "a%2fb", "a b", "..%2f..%2fsys"] {
        let sealed = vault(&transit).seal(KeyId { id, context: "" }, &data_key).await;
        assert_eq!(sealed, Err(KeyError::NoSuchKey(id.to_owned())), "{id}");
    }
    assert!(transit.requests.lock().is_empty());
}
