#![allow(clippy::unwrap_used, reason = "tests")]

use serde_json::json;

use super::*;
use crate::base::Timestamp;

/// Returns the values of a condition key in a session of this account.
fn values(account: AccountId, claims: &Value, key: &str) -> Vec<String> {
    let provider = OidcProvider {
        url: "idp".to_owned(),
        is_plain: false,
        client_ids: vec!["photos".to_owned()],
        thumbprints: Vec::new(),
        created: Timestamp::default(),
        tags: Vec::new(),
    };
    let all = serde_json::from_value(claims.clone()).unwrap();
    let mut keys =
        condition_keys(&Claims { subject: String::new(), audience: String::new(), all }, &provider);
    keys.push((PROVIDER_KEY.to_owned(), provider.arn(account)));
    // The visitor of a share link has keys that were completed before.
    let keys = with_jwt_keys(account, with_jwt_keys(account, keys));
    keys.into_iter().filter(|(other, _)| other == key).map(|(_, value)| value).collect()
}

#[test]
fn a_registered_authorized_party_is_the_audience() {
    let claims = json!({"sub": "ann", "aud": "account", "azp": "photos", "oaud": "forged"});
    let of = |key| values(AccountId::MAIN, &claims, key);
    assert_eq!([of("idp:aud"), of("idp:oaud"), of("jwt:aud")], [["photos"], ["account"], ["account"]]);
    assert_eq!(values(AccountId::MAIN, &json!({"aud": "photos", "azp": "other"}), "idp:aud"), ["photos"]);
}

#[test]
fn only_providers_of_the_main_account_set_the_keys_of_minio() {
    let claims = json!({"sub": "ann", "groups": ["a", "b"]});
    assert_eq!(values(AccountId::MAIN, &claims, "jwt:groups"), ["a", "b"]);
    assert_eq!(values(AccountId::new(7).unwrap(), &claims, "jwt:groups"), [""; 0]);
}

#[test]
fn a_token_that_leaves_a_claim_out_is_refused() {
    let is_refused = |claims: Value| {
        let all = serde_json::from_value(claims).unwrap();
        refusal_of_omitted(&Claims { subject: String::new(), audience: String::new(), all }).is_some()
    };
    assert!(is_refused(json!({ "_claim_names": { "groups": "src1" } })));
    assert!(is_refused(json!({ "hasgroups": true })));
    assert!(!is_refused(json!({ "_claim_names": { "groups": "src1" }, "groups": ["from UserInfo"] })));
    assert!(!is_refused(json!({ "roles": ["staff"] })));
}
