//! POST forms: verifies the signature of a form and its policy
//! (<https://docs.aws.amazon.com/AmazonS3/latest/API/sigv4-post-example.html>).

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use subtle::ConstantTimeEq as _;

use super::AuthError;
use super::CredentialProvider;
use super::Verifier;
use super::canonical;
use super::credential;
use super::credential::AuthType;
use super::credential::Credential;
use super::credential::RequestTime;
use super::form_policy::FormPolicy;
use super::verifier;
use super::version2;
use crate::base::Identity;
use crate::base::SignatureInfo;
use crate::base::Timestamp;
use crate::base::Version2Requests;
use crate::s3::error_code::ErrorCode;

/// The fields of a POST form that precede the file.
#[derive(Debug, Clone, Copy)]
pub struct FormFields<'a> {
    /// The bucket in the URL. A field named `bucket` never changes it.
    pub bucket: &'a str,
    /// Names in lower case and values, in order. `${filename}` is already expanded, because policies are
    /// checked against the values that will be stored.
    pub fields: &'a [(&'a str, &'a str)],
}

/// Proof that the signature of a form is valid, and that its policy allows the fields. Only [`Verifier`]
/// creates it.
#[derive(Debug)]
pub struct AuthenticatedForm {
    identity: Identity,
    signed: Option<SignatureInfo>,
    /// Minimum and maximum length of the file in bytes, both inclusive.
    length: Option<(u64, u64)>,
}

impl AuthenticatedForm {
    /// Returns the identity that signed the form.
    pub fn identity(&self) -> &Identity {
        &self.identity
    }

    /// Returns details of the signature; `None` if the form is anonymous.
    pub const fn signed(&self) -> Option<SignatureInfo> {
        self.signed
    }

    /// Returns the maximum length of the file in bytes, so that a longer file can be rejected early.
    pub fn length_max(&self) -> Option<u64> {
        self.length.map(|(_, max)| max)
    }

    /// Checks the length of the file, in bytes, against `content-length-range` of the policy.
    ///
    /// # Errors
    /// `EntityTooSmall` or `EntityTooLarge`.
    pub fn check_length(&self, length: u64) -> Result<(), AuthError> {
        match self.length {
            Some((min, _)) if length < min => Err(AuthError::of(ErrorCode::EntityTooSmall)
                .with("ProposedSize", length.to_string())
                .with("MinSizeAllowed", min.to_string())),
            Some((_, max)) if length > max => Err(AuthError::of(ErrorCode::EntityTooLarge)
                .with("ProposedSize", length.to_string())
                .with("MaxSizeAllowed", max.to_string())),
            _ => Ok(()),
        }
    }
}

impl<'a> FormFields<'a> {
    /// Returns the first field with this name.
    pub fn get(&self, name: &str) -> Option<&'a str> {
        self.fields.iter().find(|(given, _)| *given == name).map(|(_, value)| *value)
    }

    fn required(&self, name: &str, display_name: &str) -> Result<&'a str, AuthError> {
        self.get(name).ok_or_else(|| {
            let message = format!(
                "Bucket POST must contain a field named '{display_name}'.  If it is specified, please check the order of \
                 the fields."
            );
            AuthError::new(ErrorCode::InvalidArgument, message)
                .with("ArgumentName", display_name)
                .with("ArgumentValue", "")
        })
    }
}

/// Fields of a signed form. One is enough to require a signature, so a form that lost the other fields is
/// rejected instead of treated as anonymous.
const AUTHENTICATION_FIELDS: [&str; 5] =
    ["policy", "x-amz-signature", "x-amz-credential", "x-amz-algorithm", "x-amz-security-token"];

impl Verifier {
    /// Authenticates a POST form and checks it against its policy. A form without any authentication field is
    /// anonymous. The length of the file is checked later, with [`AuthenticatedForm::check_length`].
    ///
    /// # Errors
    /// `InvalidArgument` if a field is missing, `AuthorizationQueryParametersError` if one is malformed,
    /// `InvalidPolicyDocument` if the policy is malformed, `InvalidAccessKeyId`, `SignatureDoesNotMatch`, and
    /// `AccessDenied` if the policy has expired or does not allow the form.
    pub fn authenticate_form(
        &self,
        form: &FormFields<'_>,
        provider: &dyn CredentialProvider,
        now: Timestamp,
    ) -> Result<AuthenticatedForm, AuthError> {
        form.required("key", "key")?;
        let is_version2 = ["awsaccesskeyid", "signature"].iter().any(|name| form.get(name).is_some())
            && form.get("x-amz-signature").is_none();
        // The signature covers the policy, and the policy covers every field, in both versions.
        if is_version2 && self.settings().version2 == Version2Requests::None {
            return Err(credential::unsupported());
        }
        if !is_version2 && AUTHENTICATION_FIELDS.iter().all(|name| form.get(name).is_none()) {
            return Ok(AuthenticatedForm { identity: Identity::Anonymous, signed: None, length: None });
        }
        let policy = form.required("policy", "policy")?;
        if !is_version2
            && AUTHENTICATION_FIELDS.iter().all(|name| *name == "policy" || form.get(name).is_none())
        {
            return Err(AuthError::new(ErrorCode::AccessDenied, "The form has a policy, but no signature."));
        }
        let (identity, signed) = match is_version2 {
            true => verify_form_version2(form, policy, provider)?,
            false => self.verify_form_version4(form, policy, provider)?,
        };
        let document = BASE64.decode(policy.trim()).map_err(|_| {
            AuthError::new(ErrorCode::InvalidPolicyDocument, "Invalid Policy: Invalid Base64.")
        })?;
        let conditions = FormPolicy::parse(&document)?;
        let length = self.clock.verify(None, now, |now| conditions.check(form, now))?;
        Ok(AuthenticatedForm { identity, signed: Some(signed), length })
    }

    fn verify_form_version4(
        &self,
        form: &FormFields<'_>,
        policy: &str,
        provider: &dyn CredentialProvider,
    ) -> Result<(Identity, SignatureInfo), AuthError> {
        let algorithm = form.required("x-amz-algorithm", "X-Amz-Algorithm")?;
        let credential = form.required("x-amz-credential", "X-Amz-Credential")?;
        let date = form.required("x-amz-date", "X-Amz-Date")?;
        let signature = form.required("x-amz-signature", "X-Amz-Signature")?;
        if algorithm != canonical::ALGORITHM {
            return Err(credential::unsupported());
        }
        let credential =
            Credential::parse(credential, AuthType::Form, verifier::S3_SERVICE, self.settings())?;
        let time = RequestTime::parse_presigned(date)?;
        credential.check_day(&time.text, AuthType::Form)?;
        let resolved =
            verifier::find_credentials(provider, credential.access_key, form.get("x-amz-security-token"))?;
        let expected = self.signing_key(&resolved, &credential).sign(policy.as_bytes());
        if expected.ct_eq(signature.as_bytes()).into() {
            return Ok((resolved.identity, SignatureInfo::version4(AuthType::Form.as_str(), time.at)));
        }
        Err(mismatch(credential.access_key, policy, signature))
    }
}

/// Verifies a form with a signature of version 2
/// (<https://docs.aws.amazon.com/AmazonS3/latest/API/HTTPPOSTForms.html>).
fn verify_form_version2(
    form: &FormFields<'_>,
    policy: &str,
    provider: &dyn CredentialProvider,
) -> Result<(Identity, SignatureInfo), AuthError> {
    let access_key = form.required("awsaccesskeyid", "AWSAccessKeyId")?;
    let signature = form.required("signature", "Signature")?;
    let resolved = verifier::find_credentials(provider, access_key, form.get("x-amz-security-token"))?;
    match version2::is_signature_valid(&resolved.secret, policy.as_bytes(), signature) {
        true => {
            Ok((resolved.identity, SignatureInfo::version2(AuthType::Form.as_str(), Timestamp::from_secs(0))))
        }
        false => Err(mismatch(access_key, policy, signature)),
    }
}

fn mismatch(access_key: &str, policy: &str, signature: &str) -> AuthError {
    AuthError::of(ErrorCode::SignatureDoesNotMatch)
        .with("AWSAccessKeyId", access_key)
        .with("StringToSign", policy)
        .with("SignatureProvided", signature)
}

#[cfg(test)]
#[path = "form_tests.rs"]
mod tests;
