//! Orders a certificate from an ACME authority (RFC 8555). The caller limits the time, and must run in a `LocalSet`.

use std::time::Duration;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use http_body_util::BodyExt as _;
use instant_acme::Account;
use instant_acme::AuthorizationStatus;
use instant_acme::BodyWrapper;
use instant_acme::BytesResponse;
use instant_acme::ChallengeType;
use instant_acme::Identifier;
use instant_acme::Key;
use instant_acme::NewOrder;
use instant_acme::Order;
use instant_acme::OrderStatus;
use zeroize::Zeroizing;

use super::HttpClient;
use super::OutgoingRequest;
use crate::base::Sha256Digest;
use crate::sys::backoff::Backoff;
use crate::sys::timer;

pub use instant_acme::Error as AcmeError;

/// Intervals in which the state of an order is read.
const POLLING: Backoff = Backoff::new(Duration::from_millis(250), Duration::from_secs(4));

/// Returns a new key for an account, in PKCS #8.
pub fn new_account_key() -> Result<Vec<u8>, AcmeError> {
    Ok(Key::generate_pkcs8()?.1.secret_pkcs8_der().to_vec())
}

/// Returns a new key and its certificate chain as PEM. The account is created if the authority does not know its key.
/// `present` returns when all servers answer the challenge with this digest.
pub async fn order(
    directory: &str,
    account_key: &[u8],
    name: &str,
    present: impl AsyncFn(Sha256Digest) -> Result<(), AcmeError>,
) -> Result<Zeroizing<String>, AcmeError> {
    let key = (Key::from_pkcs8_der(account_key.into())?, account_key.to_vec().try_into()?);
    let builder = Account::builder_with_http(Box::new(AcmeTransport(HttpClient::default())));
    let (account, _) = builder.create_from_key(key, directory.to_owned()).await?;
    let mut order = account.new_order(&NewOrder::new(&[Identifier::Dns(name.to_owned())])).await?;
    if let Some(mut authorization) = order.authorizations().next().await.transpose()?
        && authorization.status == AuthorizationStatus::Pending
    {
        let mut challenge = authorization
            .challenge(ChallengeType::TlsAlpn01)
            .ok_or("the authority does not offer tls-alpn-01")?;
        let digest =
            challenge.key_authorization().digest().as_ref().try_into().map_err(|_| AcmeError::Crypto)?;
        present(digest).await?;
        challenge.set_ready().await?;
    }
    wait_for(&mut order, OrderStatus::Ready).await?;
    let mut pem = Zeroizing::new(order.finalize().await?);
    wait_for(&mut order, OrderStatus::Valid).await?;
    pem.push_str(&order.certificate().await?.ok_or("the certificate")?);
    Ok(pem)
}

/// Returns whether the authority has only rejected nonces, which it may do at any time.
pub fn is_bad_nonce(error: &AcmeError) -> bool {
    matches!(error, AcmeError::Api(problem) if problem.r#type.as_deref() == Some("urn:ietf:params:acme:error:badNonce"))
}

async fn wait_for(order: &mut Order, wanted: OrderStatus) -> Result<(), AcmeError> {
    let mut polling = POLLING;
    loop {
        match order.refresh().await?.status {
            status if status == wanted => return Ok(()),
            OrderStatus::Invalid => break,
            _ => timer::sleep(polling.next_delay()).await,
        }
    }
    // The challenge has the more exact reason, such as the address that was unreachable.
    let mut problem = order.state().error.clone();
    if let Some(mut authorization) = order.authorizations().next().await.transpose()? {
        let challenges = &authorization.refresh().await?.challenges;
        problem = challenges.iter().find_map(|challenge| challenge.error.clone()).or(problem);
    }
    Err(problem
        .map_or_else(|| AcmeError::Other("the authority has refused the order".into()), AcmeError::Api))
}

/// Sends the requests with the proxies and the CA certificates of all outgoing connections.
struct AcmeTransport(HttpClient);

impl instant_acme::HttpClient for AcmeTransport {
    fn request(
        &self,
        request: http::Request<BodyWrapper<Bytes>>,
    ) -> BoxFuture<'static, Result<BytesResponse, AcmeError>> {
        // The future of our client is not `Send`.
        let sent = tokio::task::spawn_local(send(self.0.clone(), request));
        Box::pin(async { sent.await.unwrap_or_else(|error| Err(error.into())).map_err(AcmeError::Other) })
    }
}

async fn send(
    client: HttpClient,
    request: http::Request<BodyWrapper<Bytes>>,
) -> Result<BytesResponse, Box<dyn std::error::Error + Send + Sync>> {
    let (head, body) = request.into_parts();
    if head.uri.scheme_str() != Some("https") {
        return Err(format!("the authority names {}, which is no https URL", head.uri).into());
    }
    let method = ["HEAD", "POST"].into_iter().find(|method| head.method == *method).unwrap_or("GET");
    let headers =
        head.headers.iter().map(|(name, value)| (name.to_string(), value.as_bytes().to_vec())).collect();
    let request = OutgoingRequest::new(method, headers, body.collect().await?.to_bytes());
    let response = client.request(&head.uri.to_string(), request).await?;
    let has_problem =
        response.header("content-type").is_some_and(|kind| kind.starts_with("application/problem+json"));
    let response =
        if has_problem && method == "POST" { response } else { response.success().await? }.document().await?;
    let mut head = http::Response::builder().status(response.status);
    for (name, value) in
        response.headers.iter().filter(|(name, _)| name == "location" || name == "replay-nonce")
    {
        head = head.header(name, value);
    }
    Ok(BytesResponse { parts: head.body(())?.into_parts().0, body: Box::new(response.body) })
}
