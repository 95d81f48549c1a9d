#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use jsonwebtoken::EncodingKey;
use jsonwebtoken::Header;
use jsonwebtoken::encode;
use serde_json::json;

use super::*;

const NOW: Timestamp = Timestamp::from_secs(1_800_000_000);

fn rsa() -> EncodingKey {
    EncodingKey::from_rsa_der(include_bytes!("../../../../tests/fixtures/oidc/rsa.der"))
}

fn ec() -> EncodingKey {
    EncodingKey::from_ec_der(include_bytes!("../../../../tests/fixtures/oidc/ec.der"))
}

/// Returns the key set of the provider: both keys, with these ids.
fn keys() -> KeySet {
    let key = |key: &EncodingKey, algorithm, id: &str| {
        let mut key = Jwk::from_encoding_key(key, algorithm).unwrap();
        (key.common.key_id, key.common.key_algorithm) = (Some(id.to_owned()), None);
        serde_json::to_value(key).unwrap()
    };
    let document = json!({"keys": [
        key(&rsa(), Algorithm::RS256, "r"),
        key(&ec(), Algorithm::ES256, "e"),
        {"kty": "oct", "kid": "h", "k": "c2VjcmV0"},
        {"kty": "future", "kid": "f"},
    ]});
    KeySet::parse(document.to_string().as_bytes()).unwrap()
}

fn claims() -> Value {
    json!({"iss": "https://idp.example.com", "sub": "alice", "aud": ["other", "app"], "exp": NOW.as_secs() + 60})
}

fn token(algorithm: Algorithm, key_id: &str, key: &EncodingKey, claims: &Value) -> String {
    let mut header = Header::new(algorithm);
    header.kid = Some(key_id.to_owned()).filter(|id| !id.is_empty());
    encode(&header, claims, key).unwrap()
}

fn verified(token: &str) -> Result<Claims, IdTokenError> {
    IdToken::parse(token)?.verify(&keys(), &["app".to_owned()], NOW)
}

#[test]
fn a_key_verifies_tokens_with_every_algorithm_that_fits_it() {
    for &algorithm in jsonwebtoken::AlgorithmFamily::Rsa.algorithms() {
        for key_id in ["r", ""] {
            let claims = verified(&token(algorithm, key_id, &rsa(), &claims())).unwrap();
            assert_eq!((claims.subject.as_str(), claims.audience.as_str()), ("alice", "app"));
        }
    }
    assert!(verified(&token(Algorithm::ES256, "e", &ec(), &claims())).is_ok());
}

/// Case S17 of the security tests: the token does not choose the algorithm.
#[test]
fn the_key_decides_on_the_algorithm() {
    let valid = token(Algorithm::RS256, "r", &rsa(), &claims());
    let (message, signature) = valid.rsplit_once('.').unwrap();
    let (_, payload) = message.split_once('.').unwrap();
    let header = |text: &str| base64::Engine::encode(&base64::engine::general_purpose::URL_SAFE_NO_PAD, text);
    for none in [r#"{"alg":"none"}"#, r#"{"alg":"None","kid":"r"}"#, r#"{"kid":"r"}"#, "{}"] {
        for signature in ["", signature] {
            assert_eq!(
                verified(&format!("{}.{payload}.{signature}", header(none))),
                Err(IdTokenError::Malformed),
                "{none}"
            );
        }
    }
    // The public key as the secret of an HMAC, in every form in which a careless server could read it.
    let modulus = serde_json::to_vec(&keys().0.keys[0]).unwrap();
    for secret in [&modulus[..], b"secret", include_bytes!("../../../../tests/fixtures/oidc/rsa.der")] {
        for key_id in ["r", "h", ""] {
            let forged =
                token(Algorithm::HS256, key_id, &EncodingKey::from_secret(secret).unwrap(), &claims());
            assert_eq!(verified(&forged), Err(IdTokenError::UnknownKey), "{key_id}");
        }
    }
    // A key with the id of another key.
    assert_eq!(verified(&token(Algorithm::ES256, "r", &ec(), &claims())), Err(IdTokenError::UnknownKey));
    assert_eq!(verified(&token(Algorithm::PS256, "e", &rsa(), &claims())), Err(IdTokenError::UnknownKey));
    // A key that names its algorithm is used for no other.
    let mut named = keys();
    named.0.keys[0].common.key_algorithm = Some(KeyAlgorithm::RS256);
    let other = token(Algorithm::PS256, "r", &rsa(), &claims());
    assert_eq!(IdToken::parse(&other).unwrap().verify(&named, &[], NOW), Err(IdTokenError::UnknownKey));
}

#[test]
fn only_a_long_client_secret_can_sign() {
    let verified = |signing: &str, known: &str| {
        let text =
            token(Algorithm::HS256, "", &EncodingKey::from_secret(signing.as_bytes()).unwrap(), &claims());
        IdToken::parse(&text)?.verify_with_secret(known, &["app".to_owned()], NOW).map(drop)
    };
    let (long, other) = ("s".repeat(32), "t".repeat(32));
    assert_eq!(verified(&long, &long), Ok(()));
    assert_eq!(verified(&other, &long), Err(IdTokenError::Signature));
    assert_eq!(verified(&long[1..], &long[1..]), Err(IdTokenError::UnknownKey));
}

#[test]
fn a_changed_token_is_refused() {
    let valid = token(Algorithm::RS256, "r", &rsa(), &claims());
    let other =
        token(Algorithm::RS256, "r", &rsa(), &json!({"iss": "x", "sub": "bob", "aud": "app", "exp": 9e9}));
    let (mut parts, others) = (valid.split('.').collect::<Vec<_>>(), other.split('.').collect::<Vec<_>>());
    parts[1] = others[1];
    assert_eq!(verified(&parts.join(".")), Err(IdTokenError::Signature));
    assert_eq!(verified(&valid[..valid.len() - 4]), Err(IdTokenError::Signature));
    for broken in ["", "a", "a.b", "a.b.c", "....", &valid[..60]] {
        assert_eq!(verified(broken), Err(IdTokenError::Malformed), "{broken}");
    }
}

#[test]
fn a_token_is_for_somebody_and_for_a_while() {
    let with_claim = |name: &str, value: Value| {
        let mut claims = claims();
        claims[name] = value;
        verified(&token(Algorithm::RS256, "r", &rsa(), &claims)).map(|claims| claims.audience)
    };
    let now = NOW.as_secs();
    assert_eq!(with_claim("exp", json!(now - 59)), Ok("app".to_owned()), "clocks differ");
    assert_eq!(with_claim("exp", json!(now - 60)), Err(IdTokenError::Expired));
    assert_eq!(with_claim("exp", Value::Null), Err(IdTokenError::Malformed), "every token ends");
    assert_eq!(with_claim("exp", json!("never")), Err(IdTokenError::Malformed));
    assert_eq!(with_claim("nbf", json!(now + 61)), Err(IdTokenError::Early));
    assert_eq!(with_claim("aud", json!("another")), Err(IdTokenError::Audience));
    assert_eq!(with_claim("aud", Value::Null), Err(IdTokenError::Audience));
    assert_eq!(with_claim("sub", Value::Null), Err(IdTokenError::Malformed));
    let mut authorized = claims();
    (authorized["aud"], authorized["azp"]) = (json!("account"), json!("app"));
    assert!(verified(&token(Algorithm::RS256, "r", &rsa(), &authorized)).is_ok());
}

#[test]
fn claims_are_condition_keys() {
    let mut all = claims();
    (all["groups"], all["realm"], all["verified"]) = (json!(["a", "b"]), json!({"x": 1}), json!(true));
    let keys =
        verified(&token(Algorithm::RS256, "r", &rsa(), &all)).unwrap().condition_keys("idp.example.com");
    let of = |name: &str| -> Vec<&str> {
        let key = format!("idp.example.com:{name}");
        keys.iter().filter(|(known, _)| *known == key).map(|(_, value)| value.as_str()).collect()
    };
    assert_eq!((of("sub"), of("aud"), of("groups")), (vec!["alice"], vec!["app", "other"], vec!["a", "b"]));
    assert_eq!((of("verified"), of("realm")), (vec!["true"], vec![]));
}
