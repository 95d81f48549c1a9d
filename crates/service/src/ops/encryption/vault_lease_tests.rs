#![allow(clippy::unwrap_used, reason = "tests")]

use std::future::ready;
use std::sync::Arc;

use zeroize::Zeroizing;

use super::*;
use crate::auth::Secret;
use crate::ops::encryption::VaultFuture;
use crate::ops::encryption::VaultResponse;
use crate::ops::encryption::VaultTransport;

const GRANTED: u64 = 3600;

/// Vault in memory with one token.
struct Tokens {
    name: Mutex<&'static str>,
    left: Mutex<u64>,
    /// Remaining lifetime after a renewal; `None` if the token is not renewable.
    renewed: Mutex<Option<u64>>,
    renewals: Mutex<usize>,
    /// Path before `/auth/token/`.
    base: &'static str,
}

impl VaultTransport for Tokens {
    fn send<'a>(
        &'a self,
        url: &'a str,
        token: Option<&'a str>,
        body: Option<Zeroizing<Vec<u8>>>,
    ) -> VaultFuture<'a> {
        let action = url.strip_prefix(self.base).filter(|_| token == Some(*self.name.lock()));
        let status = match (action, body.is_some()) {
            (Some("/auth/token/lookup-self"), false) => 200,
            (Some("/auth/token/renew-self"), true) => {
                *self.renewals.lock() += 1;
                *self.left.lock() = self.renewed.lock().unwrap();
                200
            }
            _ => 403,
        };
        let data = json!({
            "ttl": *self.left.lock(),
            "creation_ttl": GRANTED,
            "renewable": self.renewed.lock().is_some(),
            "expire_time": "2030-01-01T00:00:00Z",
        });
        let body = Zeroizing::new(json!({ "data": data }).to_string().into_bytes());
        Box::pin(ready(Ok(VaultResponse { status, location: None, body })))
    }
}

fn vault(base: &'static str, token: VaultToken) -> (Arc<Tokens>, VaultClient) {
    let tokens = Arc::new(Tokens {
        name: Mutex::new("first"),
        left: Mutex::new(GRANTED),
        renewed: Mutex::new(Some(GRANTED)),
        renewals: Mutex::default(),
        base,
    });
    let client = VaultClient::new(Arc::clone(&tokens) as _, "http://vault", token);
    (tokens, client)
}

fn fixed() -> VaultToken {
    VaultToken::Fixed(Secret::new("first".to_owned()))
}

fn ending() -> TokenStatus {
    TokenStatus::Ending("2030-01-01T00:00:00Z".to_owned())
}

#[tokio::test]
async fn a_token_is_renewed_after_half_of_its_lifetime() {
    for (base, mount) in [("http://vault/v1", "transit"), ("http://vault/v1/team", "team/transit")] {
        let (tokens, client) = vault(base, fixed());
        let lease = TokenLease::new(mount);
        for (left, renewals) in [(GRANTED, 0), (GRANTED / 2 + 1, 0), (GRANTED / 2, 1), (GRANTED / 2, 2)] {
            *tokens.left.lock() = left;
            assert_eq!(lease.keep(&client).await, Ok(TokenStatus::Accepted));
            assert_eq!(*tokens.renewals.lock(), renewals, "{left}");
        }
        // A server that starts late in the life of its token renews it at once.
        *tokens.left.lock() = 60;
        assert_eq!(TokenLease::new(mount).keep(&client).await, Ok(TokenStatus::Accepted));
        assert_eq!(*tokens.renewals.lock(), 3);
    }
}

#[tokio::test]
async fn the_end_of_a_token_that_cannot_be_renewed_is_announced() {
    for is_renewable in [true, false] {
        let (tokens, client) = vault("http://vault/v1", fixed());
        let lease = TokenLease::new("transit");
        // Renewals do not extend a token beyond its maximum lifetime.
        for (left, expected) in [
            (GRANTED, TokenStatus::Accepted),
            (1800, ending()),
            (1790, TokenStatus::Accepted),
            (900, ending()),
            (10, ending()),
        ] {
            *tokens.left.lock() = left;
            *tokens.renewed.lock() = is_renewable.then_some(left);
            assert_eq!(lease.keep(&client).await, Ok(expected), "{left}");
        }
        *tokens.name.lock() = "second";
        assert_eq!(lease.keep(&client).await, Ok(TokenStatus::Refused));
    }
}

#[tokio::test]
async fn a_refused_token_is_read_again_from_its_file() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("token");
    let write = |text: &str| {
        let mut file = std::fs::File::create(&path).unwrap();
        std::io::Write::write_all(&mut file, text.as_bytes()).unwrap();
    };
    let (tokens, client) = vault("http://vault/v1", VaultToken::in_file(path.clone()));
    let lease = TokenLease::new("transit");
    let error = lease.keep(&client).await.unwrap_err().to_string();
    assert!(error.contains("/token cannot be used"), "{error}");
    write("first\n");
    assert_eq!(lease.keep(&client).await, Ok(TokenStatus::Accepted));
    *tokens.name.lock() = "second";
    assert_eq!(lease.keep(&client).await, Ok(TokenStatus::Refused));
    for text in ["", "two words"] {
        write(text);
        assert_eq!(lease.keep(&client).await, Ok(TokenStatus::Refused), "{text}");
    }
    write("second");
    assert_eq!(lease.keep(&client).await, Ok(TokenStatus::Accepted));
}
