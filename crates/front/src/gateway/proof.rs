//! Authentication: one type for each place in which a request can have its credentials.
//!
//! Proofs in a body contain a future that reads the body. The gateway polls it only after the limit by address.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use zeroize::Zeroizing;

use super::Arrival;
use super::Gateway;
use super::admitted::AdmittedValues;
use super::request::Request;
use super::request::latin1;
use super::signed_host;
use crate::auth::AuthenticatedForm;
use crate::auth::AuthenticatedRequest;
use crate::auth::CredentialProvider as _;
use crate::auth::FormFields;
use crate::auth::PayloadVerification;
use crate::auth::ScrapeToken;
use crate::auth::Secret;
use crate::auth::UnverifiedCredentials;
use crate::base::Identity;
use crate::base::SignatureInfo;
use crate::iam::VerifiedCaller;
use crate::iam::share_link::ShareLinkInfo;
use crate::iam::share_link::link_ended;
use crate::ops::ClaimedCaller;
use crate::ops::RequestContext;
use crate::ops::files::drive::DriveLocation;
use crate::ops::files::drive::DrivePath;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::s3::name::ObjectKey;
use crate::s3::target::Target;
use crate::store::records::SharedAccess;

/// Place of the credentials of a request. Only this file can implement it, because only it creates a
/// [`VerifiedSender`].
pub trait Proof {
    /// Results of the verification that the entrance needs.
    type Verified;

    /// Verifies the credentials.
    async fn verify(self, gateway: &Gateway, arrival: &Arrival<'_>) -> Verification<Self>;
}

type Verification<P> = Result<(VerifiedSender, <P as Proof>::Verified), Error>;

/// Sender of a request, authenticated or anonymous.
pub struct VerifiedSender {
    pub(super) identity: Identity,
    /// Contains the policies of the sender.
    pub(super) caller: ClaimedCaller,
    pub(super) signed: Option<SignatureInfo>,
    /// File or folder that depends on the credentials: that of a share link, or of a path in a drive.
    pub(super) visit: Option<Box<Target>>,
}

impl VerifiedSender {
    /// Returns the credentials, unless the sender is anonymous.
    pub(super) fn verified(&self) -> Option<VerifiedCaller> {
        self.caller.verified(&self.identity)
    }
}

/// Credentials are ignored, and the sender is anonymous.
pub struct NoCredentials;

impl Proof for NoCredentials {
    type Verified = ();

    async fn verify(self, gateway: &Gateway, _: &Arrival<'_>) -> Verification<Self> {
        let caller = gateway.service.look_up_caller(None).await?;
        Ok((VerifiedSender { identity: Identity::Anonymous, caller, signed: None, visit: None }, ()))
    }
}

/// A signature in the headers or in the query. A request without one is anonymous.
pub struct HeadSignature;

impl Proof for HeadSignature {
    /// The verification of the body that the signature requires.
    type Verified = PayloadVerification;

    async fn verify(self, gateway: &Gateway, arrival: &Arrival<'_>) -> Verification<Self> {
        let caller =
            gateway.service.look_up_caller(arrival.request.with_head(UnverifiedCredentials::of)).await?;
        let authenticated = verify_head(gateway, arrival, &caller)?;
        let signed = authenticated.signed();
        let (identity, payload) = authenticated.into_parts();
        Ok((VerifiedSender { identity, caller, signed, visit: None }, payload))
    }
}

fn verify_head(
    gateway: &Gateway,
    arrival: &Arrival<'_>,
    caller: &ClaimedCaller,
) -> Result<AuthenticatedRequest, Error> {
    let request = arrival.request;
    let verify = |headers: &[(&str, &[u8])]| {
        let domains = gateway.domains_for(arrival.has_local_bucket_host);
        signed_host::verify(request, headers, &arrival.client, domains, |head| {
            gateway.verifier.authenticate_for(head, caller, gateway.service.clock().now(), domains)
        })
    };
    let error = match verify(&request.headers) {
        Ok(authenticated) => return Ok(authenticated),
        Err(error) => error,
    };
    // Python clients sign header values as UTF-8 but send them as ISO 8859-1.
    let utf8_headers = match error.code {
        ErrorCode::SignatureDoesNotMatch => request.headers_as_utf8(),
        _ => None,
    };
    let Some(utf8_headers) = utf8_headers else { return Err(error.into()) };
    let utf8_headers: Vec<(&str, &[u8])> =
        utf8_headers.iter().map(|(name, value)| (*name, value.as_bytes())).collect();
    Ok(verify(&utf8_headers)?)
}

/// Like [`HeadSignature`], but anonymous requests are refused.
pub struct RequiredSignature;

impl Proof for RequiredSignature {
    /// The verification of the body, and the secret key of the sender.
    type Verified = (PayloadVerification, Secret);

    async fn verify(self, gateway: &Gateway, arrival: &Arrival<'_>) -> Verification<Self> {
        let (sender, payload) = HeadSignature.verify(gateway, arrival).await?;
        let secret = sender.identity.caller().and(sender.caller.secret()).cloned();
        Ok((sender, (payload, secret.ok_or_else(|| Error::new(ErrorCode::AccessDenied))?)))
    }
}

/// The bearer token that `mc admin prometheus generate` makes from an access key. Anonymous requests are refused.
pub struct BearerToken;

impl Proof for BearerToken {
    type Verified = ();

    async fn verify(self, gateway: &Gateway, arrival: &Arrival<'_>) -> Verification<Self> {
        let denied = || {
            let message = "The metrics need a valid token of `mc admin prometheus generate`. The admin listener has them without \
                           credentials at /metrics, by default on port 9001.";
            Error::with(ErrorCode::AccessDenied, message)
        };
        let token = arrival.request.text("authorization")?.and_then(ScrapeToken::parse).ok_or_else(denied)?;
        let claimed = UnverifiedCredentials { access_key: token.access_key().into(), token: None };
        let caller = gateway.service.look_up_caller(Some(claimed)).await?;
        let found = caller.find(token.access_key(), None).map_err(|_| denied())?;
        if !token.is_valid(&found.secret, gateway.service.clock().now()) {
            return Err(denied());
        }
        Ok((VerifiedSender { identity: found.identity, caller, signed: None, visit: None }, ()))
    }
}

/// A signature that covers the body, as in IAM and STS. A request without one is anonymous.
pub struct BodySignature<F>(pub F);

impl<F: Future<Output = Result<Vec<u8>, Error>>> Proof for BodySignature<F> {
    /// The body.
    type Verified = Vec<u8>;

    async fn verify(self, gateway: &Gateway, arrival: &Arrival<'_>) -> Verification<Self> {
        let (request, body) = (arrival.request, self.0.await?);
        let caller = gateway.service.look_up_caller(request.with_head(UnverifiedCredentials::of)).await?;
        let now = gateway.service.clock().now();
        let identity =
            signed_host::verify(request, &request.headers, &arrival.client, &gateway.domains, |head| {
                gateway.verifier.authenticate_call(head, &body, &caller, now)
            })?;
        Ok((VerifiedSender { identity, caller, signed: None, visit: None }, body))
    }
}

/// A signature in the fields of a POST form. The future returns the fields, and the rest of the form.
pub struct FormSignature<F>(pub F);

impl<F, Fields, Rest> Proof for FormSignature<F>
where
    F: Future<Output = Result<(Fields, Rest), Error>>,
    Fields: AsRef<[(String, String)]>,
{
    /// The result of the future, and the policy of the form.
    type Verified = (Fields, Rest, AuthenticatedForm);

    async fn verify(self, gateway: &Gateway, arrival: &Arrival<'_>) -> Verification<Self> {
        let (form, rest) = self.0.await?;
        let pairs: Vec<(&str, &str)> =
            form.as_ref().iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
        let bucket = arrival.target.bucket.as_ref().map(BucketName::as_str).unwrap_or_default();
        let fields = FormFields { bucket, fields: &pairs };
        let caller = gateway.service.look_up_caller(UnverifiedCredentials::of_form(&fields)).await?;
        let policy = gateway.verifier.authenticate_form(&fields, &caller, gateway.service.clock().now())?;
        let (identity, signed) = (policy.identity().clone(), policy.signed());
        Ok((VerifiedSender { identity, caller, signed, visit: None }, (form, rest, policy)))
    }
}

/// The token of a share link for downloads that has no password. The sender is a visitor of the link.
pub struct LinkToken<'a>(pub &'a str);

impl Proof for LinkToken<'_> {
    /// The link.
    type Verified = ShareLinkInfo;

    async fn verify(self, gateway: &Gateway, _: &Arrival<'_>) -> Verification<Self> {
        let iam = gateway.service.iam();
        let info = iam.open_share_link(self.0).await?.ok_or_else(link_ended)?;
        let link = &info.link;
        if link.password.is_some() {
            return Err(Error::with(
                ErrorCode::AccessDenied,
                "This link has a password. Open it in a browser.",
            ));
        }
        if link.access != SharedAccess::Read {
            return Err(Error::with(
                ErrorCode::AccessDenied,
                "This link is for uploads. Open it in a browser.",
            ));
        }
        let issued = iam.issue_for_visitor(&info, Some(&link.key))?;
        let credentials =
            UnverifiedCredentials { access_key: issued.access_key.into(), token: Some(issued.token.into()) };
        let caller = iam.look_up_caller(Some(credentials.clone())).await?;
        let identity = caller.find(&credentials.access_key, None).map_err(|_| link_ended())?.identity;
        // Policies decide as for a visitor with a browser, who downloads with a presigned URL.
        let signed = Some(SignatureInfo::version4("REST-QUERY-STRING", gateway.service.clock().now()));
        let target = Target {
            bucket: BucketName::new(link.bucket.as_str()).ok(),
            key: ObjectKey::new(link.key.as_str()).ok(),
        };
        let visit = Some(Box::new(target));
        Ok((VerifiedSender { identity, caller, signed, visit }, info))
    }
}

/// A name and a secret in the header `Authorization` (RFC 7617), for a path of the sender's drive. Without a path, credentials are
/// ignored.
pub struct BasicCredentials<'a>(pub Option<&'a DrivePath>);

impl Proof for BasicCredentials<'_> {
    /// The place that the path names. It depends on the sender, and decides which bucket logs the request.
    type Verified = Option<Result<DriveLocation, Error>>;

    async fn verify(self, gateway: &Gateway, arrival: &Arrival<'_>) -> Verification<Self> {
        let Some(path) = self.0 else { return Ok((NoCredentials.verify(gateway, arrival).await?.0, None)) };
        let challenge = |error: Error| match error.code.status() {
            403 => error.header("www-authenticate", r#"Basic realm="Holdall", charset="UTF-8""#),
            _ => error,
        };
        let missing =
            || Error::with(ErrorCode::MissingAuthenticationToken, "Sign in with a name and a password.");
        let (login, secret) = basic_credentials(arrival.request).ok_or_else(|| challenge(missing()))?;
        let checked = gateway.service.iam().authenticate_basic(&login, &secret, arrival.client.address).await;
        let basic = checked.map_err(challenge)?;
        let values = AdmittedValues::new(gateway, arrival, &basic.caller);
        let context = RequestContext {
            identity: &basic.identity,
            permissions: basic.caller.permissions(&basic.identity),
            request: &values,
            source_ip: arrival.client.address,
            is_secure: arrival.client.is_secure,
            signed: None,
            request_id: arrival.id,
            operation: arrival.operation,
        };
        let location = gateway.service.drive(&context)?.locate(path, basic.is_person).await;
        let visit = location.as_ref().ok().and_then(DriveLocation::target).map(Box::new);
        Ok((
            VerifiedSender { identity: basic.identity, caller: basic.caller, signed: None, visit },
            Some(location),
        ))
    }
}

pub(crate) fn basic_credentials(request: &Request<'_>) -> Option<(String, Secret)> {
    let (scheme, encoded) = std::str::from_utf8(request.bytes("authorization")?).ok()?.split_once(' ')?;
    let bytes =
        Zeroizing::new(BASE64.decode(encoded.trim()).ok().filter(|_| scheme.eq_ignore_ascii_case("basic"))?);
    // Older clients send ISO 8859-1.
    let text = std::str::from_utf8(&bytes).map_or_else(|_| latin1(&bytes), Into::into);
    text.split_once(':').map(|(login, secret)| (login.to_owned(), Secret::new(secret.to_owned())))
}
