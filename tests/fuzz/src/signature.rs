//! The heads of requests. Input: lines of text, the first with method, path and query, the others `name: value`.
//!
//! The seeds are signed with the key pair of AWS's documentation, so that mutations reach the code behind the comparison of
//! signatures. A verifier that has another secret for the same access key must accept none of them.

use std::str::from_utf8;
use std::sync::Arc;
use std::sync::LazyLock;

use holdall::auth::AuthError;
use holdall::auth::AuthenticatedRequest;
use holdall::auth::CredentialError;
use holdall::auth::CredentialProvider;
use holdall::auth::RequestHead;
use holdall::auth::ResolvedCredentials;
use holdall::auth::Secret;
use holdall::auth::Settings;
use holdall::auth::Verifier;
use holdall::base::Caller;
use holdall::base::Identity;
use holdall::base::Timestamp;
use holdall::base::Version2Requests;

const ACCESS_KEY: &str = "AKIAIOSFODNN7EXAMPLE";
const SECRET_KEY: &str = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY";

/// The time of the seeds, 20130524T000000Z, in seconds since 1970.
pub(super) const SIGNED_AT: u64 = 1_369_353_600;

/// One access key with this secret.
struct OneKey(&'static str);

impl CredentialProvider for OneKey {
    fn find(&self, access_key: &str, token: Option<&str>) -> Result<ResolvedCredentials, CredentialError> {
        match (access_key == ACCESS_KEY, token) {
            (false, _) => Err(CredentialError::InvalidAccessKeyId),
            (true, Some(_)) => Err(CredentialError::InvalidToken),
            (true, None) => Ok(ResolvedCredentials {
                secret: Secret::new(self.0.to_owned()),
                identity: Identity::Authenticated(Arc::new(Caller::main_root(ACCESS_KEY))),
            }),
        }
    }
}

static VERIFIER: LazyLock<Verifier> =
    LazyLock::new(|| Verifier::new(Settings { version2: Version2Requests::All, ..Settings::default() }));

/// Runs the target.
pub fn run(input: &[u8]) -> bool {
    let Ok(text) = from_utf8(input) else { return false };
    let now = Timestamp::from_secs(SIGNED_AT);
    let is_signed = |request: AuthenticatedRequest| matches!(request.identity(), Identity::Authenticated(_));
    assert!(!authenticate(text, false, now).is_ok_and(is_signed), "accepted without the secret");
    authenticate(text, true, now).is_ok_and(is_signed)
}

/// Authenticates a head with the secret that signed the seeds, or with another one.
pub(super) fn authenticate(
    text: &str,
    has_secret: bool,
    now: Timestamp,
) -> Result<AuthenticatedRequest, AuthError> {
    let mut lines = text.lines();
    let mut line = lines.next().unwrap_or_default().splitn(3, ' ');
    let mut word = || line.next().unwrap_or_default();
    let (method, path, query) = (word(), word(), word());
    let headers: Vec<(String, &[u8])> = lines
        .filter_map(|line| line.split_once(": "))
        .map(|(name, value)| (name.to_ascii_lowercase(), value.as_bytes()))
        .collect();
    let headers: Vec<(&str, &[u8])> = headers.iter().map(|(name, value)| (name.as_str(), *value)).collect();
    let keys = OneKey(if has_secret { SECRET_KEY } else { "another secret" });
    VERIFIER.authenticate(&RequestHead { method, path, query, headers: &headers }, &keys, now)
}
