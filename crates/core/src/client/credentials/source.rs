//! The sources of credentials, and the variables that choose one. The variables are those of the AWS SDKs.

use std::path::Path;
use std::path::PathBuf;

use super::IssuedKeys;
use super::profile::read_profile;
use super::services::ContainerAgent;
use super::services::WebIdentityRole;
use crate::auth::Secret;
use crate::client::ClientError;
use crate::config::PROFILE_PREFIX;

/// Returns the value of a variable; `None` if it is not set or empty.
pub(super) type VariableLookup<'a> = &'a dyn Fn(&str) -> Option<String>;

/// A place from which credentials are taken.
pub(super) enum KeyIssuer {
    /// Access key, secret key and session token in variables.
    Variables(String, Secret, Option<Secret>),
    /// A shared credentials file, and the name of a profile in it.
    Profile(PathBuf, String),
    WebIdentity(WebIdentityRole),
    Container(ContainerAgent),
}

impl KeyIssuer {
    /// Returns the source that an access key names. An incomplete source is an error, because the next one could
    /// have other permissions.
    pub(super) fn find(name: &str, variable: VariableLookup<'_>) -> Result<Self, String> {
        let file = variable("AWS_SHARED_CREDENTIALS_FILE").map(PathBuf::from);
        let is_file_named = file.is_some();
        let file = file.or_else(|| Some(Path::new(&variable("HOME")?).join(".aws/credentials")));
        let profile = |name: String| match file.clone() {
            Some(file) => Ok(Self::Profile(file, name)),
            None => Err(format!("the profile {name} needs a file; set AWS_SHARED_CREDENTIALS_FILE")),
        };
        if let Some(name) = name.strip_prefix(PROFILE_PREFIX) {
            return profile(name.to_owned());
        }
        if let Some((access_key, secret)) = both("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", variable)? {
            let token = variable("AWS_SESSION_TOKEN").map(Secret::new);
            return Ok(Self::Variables(access_key, Secret::new(secret), token));
        }
        if let Some((role, token_file)) = both("AWS_ROLE_ARN", "AWS_WEB_IDENTITY_TOKEN_FILE", variable)? {
            return Ok(Self::WebIdentity(WebIdentityRole::new(role, token_file.into(), variable)));
        }
        if let Some(name) = variable("AWS_PROFILE") {
            return profile(name);
        }
        let default = file.as_deref().map(|file| read_profile(file, "default").map(drop));
        match (default, variable("AWS_CONTAINER_CREDENTIALS_FULL_URI")) {
            (Some(Ok(())), _) => profile("default".to_owned()),
            (_, Some(url)) => ContainerAgent::new(url, variable).map(Self::Container),
            // The file can be written later.
            (_, None) if is_file_named => profile("default".to_owned()),
            (default, None) => Err(format!(
                "the environment has no credentials; set AWS_ACCESS_KEY_ID, AWS_WEB_IDENTITY_TOKEN_FILE, \
                 AWS_SHARED_CREDENTIALS_FILE or AWS_CONTAINER_CREDENTIALS_FULL_URI (docs/reference/clouds.md){}",
                default
                    .and_then(Result::err)
                    .map(|why| format!("; ~/.aws/credentials: {why}"))
                    .unwrap_or_default()
            )),
        }
    }

    /// Returns the credentials that the source has now.
    pub(super) async fn fetch(&self) -> Result<IssuedKeys, ClientError> {
        let fetched = match self {
            Self::Variables(access_key, secret, token) => {
                IssuedKeys::new(access_key, secret.expose(), token.as_ref().map(Secret::expose))
                    .map_err(ClientError::Setup)
            }
            Self::Profile(file, name) => read_profile(file, name).map_err(ClientError::Setup),
            Self::WebIdentity(role) => role.assume().await,
            Self::Container(agent) => agent.ask().await,
        };
        // Callers must not take a status of STS for one of their S3 server.
        fetched.map_err(|error| {
            let reason = format!("no credentials from {self}: {error}");
            if error.is_transient() { ClientError::Unavailable(reason) } else { ClientError::Setup(reason) }
        })
    }
}

impl std::fmt::Display for KeyIssuer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Variables(..) => f.write_str("AWS_ACCESS_KEY_ID"),
            Self::Profile(file, name) => write!(f, "the profile {name} in {}", file.display()),
            Self::WebIdentity(role) => write!(f, "STS for the role {}", role.arn),
            Self::Container(_) => f.write_str("AWS_CONTAINER_CREDENTIALS_FULL_URI"),
        }
    }
}

/// Returns two variables that need each other.
fn both(first: &str, second: &str, variable: VariableLookup<'_>) -> Result<Option<(String, String)>, String> {
    match (variable(first), variable(second)) {
        (Some(first), Some(second)) => Ok(Some((first, second))),
        (None, None) => Ok(None),
        (Some(_), None) => Err(format!("{first} is set, but {second} is not")),
        (None, Some(_)) => Err(format!("{second} is set, but {first} is not")),
    }
}
