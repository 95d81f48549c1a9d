//! Services that issue temporary credentials: STS for a web identity token, and the agent of EKS Pod Identity.

use std::net::IpAddr;
use std::path::Path;
use std::path::PathBuf;

use super::IssuedKeys;
use super::profile::read_secret_file;
use super::source::VariableLookup;
use crate::auth::Secret;
use crate::auth::sign::encoded;
use crate::client::ClientError;
use crate::client::HttpClient;
use crate::client::OutgoingRequest;
use crate::client::Uri;
use crate::client::text_header;
use crate::s3::date;
use crate::s3::xml::read::parse;

/// Codes with which STS reports a passing failure under status 400.
const PASSING_CODES: [&str; 2] = ["IDPCommunicationError", "Throttling"];

/// Addresses of the agent of EKS Pod Identity, which has no TLS. A variable must still name them.
const AGENT_HOSTS: [&str; 2] = ["169.254.170.23", "fd00:ec2::23"];

/// A role that this process assumes with the token in a file.
pub(super) struct WebIdentityRole {
    pub(super) arn: String,
    token_file: PathBuf,
    session_name: String,
    url: String,
    http: HttpClient,
}

impl WebIdentityRole {
    pub(super) fn new(arn: String, token_file: PathBuf, variable: VariableLookup<'_>) -> Self {
        let session_name = variable("AWS_ROLE_SESSION_NAME").unwrap_or_else(|| "holdall".to_owned());
        Self { arn, token_file, session_name, url: sts_url(variable), http: HttpClient::default() }
    }

    /// Calls AssumeRoleWithWebIdentity. The token is read for each call, because Kubernetes replaces it.
    pub(super) async fn assume(&self) -> Result<IssuedKeys, ClientError> {
        let form = format!(
            "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn={}&RoleSessionName={}&WebIdentityToken={}",
            encoded(&self.arn),
            encoded(&self.session_name),
            encoded(read_token(&self.token_file)?.expose()),
        );
        let kind = text_header("content-type", "application/x-www-form-urlencoded");
        let request = || OutgoingRequest::new("POST", vec![kind.clone()], form.clone());
        let response = self.http.fetch_document(&self.url, request).await.map_err(sts_error)?;
        let document = parse(&response.body).unwrap_or_default();
        let result = document.child("AssumeRoleWithWebIdentityResult");
        temporary_keys("SessionToken", |name| result?.child("Credentials")?.text_of(name))
    }
}

/// Returns the URL of STS.
pub(super) fn sts_url(variable: VariableLookup<'_>) -> String {
    let named = variable("AWS_ENDPOINT_URL_STS").or_else(|| variable("AWS_ENDPOINT_URL"));
    let is_name = |region: &String| region.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-');
    let region = variable("AWS_REGION").or_else(|| variable("AWS_DEFAULT_REGION")).filter(is_name);
    named.unwrap_or_else(|| match region {
        Some(region) if region.starts_with("cn-") => format!("https://sts.{region}.amazonaws.com.cn"),
        Some(region) => format!("https://sts.{region}.amazonaws.com"),
        None => "https://sts.amazonaws.com".to_owned(),
    })
}

/// Adds code and message to an error. STS has them one level deeper than S3.
fn sts_error(error: ClientError) -> ClientError {
    let ClientError::Status(mut reply) = error else { return error };
    if let Some(inner) = parse(&reply.response.body).unwrap_or_default().child("Error") {
        inner.text_of("Code").unwrap_or_default().clone_into(&mut reply.code);
        inner.text_of("Message").unwrap_or_default().clone_into(&mut reply.message);
    }
    match PASSING_CODES.contains(&reply.code.as_str()) {
        true => ClientError::Unavailable(format!("the server returned {reply}")),
        false => ClientError::Status(reply),
    }
}

/// An agent that gives credentials to the containers of its machine.
pub(super) struct ContainerAgent {
    url: String,
    token_file: Option<PathBuf>,
    token: Option<Secret>,
    http: HttpClient,
}

impl ContainerAgent {
    pub(super) fn new(url: String, variable: VariableLookup<'_>) -> Result<Self, String> {
        let uri: Uri = url.parse().unwrap_or_default();
        let host = uri.host().unwrap_or_default().trim_matches(['[', ']']);
        let is_loopback = host == "localhost" || host.parse::<IpAddr>().is_ok_and(|ip| ip.is_loopback());
        let http = match uri.scheme_str() {
            Some("https") => HttpClient::default(),
            // A proxy cannot reach the agent, and must not see the token.
            Some("http") if is_loopback || AGENT_HOSTS.contains(&host) => HttpClient::without_proxies(),
            _ => {
                return Err(
                    "AWS_CONTAINER_CREDENTIALS_FULL_URI must begin with https://, unless it names this \
                            machine or the agent of EKS Pod Identity"
                        .to_owned(),
                );
            }
        };
        let token_file = variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE").map(PathBuf::from);
        Ok(Self {
            url,
            token_file,
            token: variable("AWS_CONTAINER_AUTHORIZATION_TOKEN").map(Secret::new),
            http,
        })
    }

    /// Asks for credentials. The token is read for each call, because Kubernetes replaces it.
    pub(super) async fn ask(&self) -> Result<IssuedKeys, ClientError> {
        let token = self.token_file.as_deref().map(read_token).transpose()?.or_else(|| self.token.clone());
        let headers = Vec::from_iter(token.map(|token| text_header("authorization", token.expose())));
        let request = || OutgoingRequest::new("GET", headers.clone(), "");
        let response = self.http.fetch_document(&self.url, request).await?;
        let document: serde_json::Value = serde_json::from_slice(&response.body).unwrap_or_default();
        temporary_keys("Token", |name| document.get(name)?.as_str())
    }
}

fn read_token(path: &Path) -> Result<Secret, ClientError> {
    let failed = |why: String| ClientError::Setup(format!("the token file {} {why}", path.display()));
    match read_secret_file(path).map_err(|error| failed(format!("cannot be read: {error}")))?.trim() {
        "" => Err(failed("is empty".to_owned())),
        token => Ok(Secret::new(token.to_owned())),
    }
}

/// Returns the credentials in the fields of a response. `token` is the name of the field with the session token.
fn temporary_keys<'a>(
    token: &str,
    field: impl Fn(&str) -> Option<&'a str>,
) -> Result<IssuedKeys, ClientError> {
    let missing = |name: &str| ClientError::Setup(format!("the response has no valid {name}"));
    let text = |name: &str| field(name).map(str::trim).ok_or_else(|| missing(name));
    let keys = IssuedKeys::new(text("AccessKeyId")?, text("SecretAccessKey")?, Some(text(token)?));
    let expires = date::parse_iso(text("Expiration")?).ok_or_else(|| missing("Expiration"))?;
    Ok(IssuedKeys { expires: Some(expires), ..keys.map_err(ClientError::Setup)? })
}
