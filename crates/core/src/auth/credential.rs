//! Parses the authentication fields of a request, and checks them as far as possible without the secret key.

use std::borrow::Cow;

use super::AuthError;
use super::Settings;
use super::signing_key::Scope;
use super::signing_key::TERMINAL;
use crate::base::Timestamp;
use crate::base::ascii_fields;
use crate::base::split_at_ascii;
use crate::s3::date;
use crate::s3::error_code::ErrorCode;

/// Maximum difference between the clocks of client and server, in milliseconds.
pub(super) const SKEW_MILLIS_MAX: u64 = 15 * 60 * 1000;

/// Maximum validity of a presigned request, in seconds: seven days.
const EXPIRES_SECONDS_MAX: u64 = 604_800;

/// Part of the request that contains the signature. It determines the error codes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum AuthType {
    Header,
    Query,
    Form,
}

impl AuthType {
    /// Value of `s3:authType` in policies.
    pub(super) const fn as_str(self) -> &'static str {
        match self {
            Self::Header => "REST-HEADER",
            Self::Query => "REST-QUERY-STRING",
            Self::Form => "POST",
        }
    }

    /// Error for an invalid credential or an invalid `Authorization` header.
    pub(super) fn malformed(self, detail: &str) -> AuthError {
        match self {
            Self::Header => AuthError::new(
                ErrorCode::AuthorizationHeaderMalformed,
                format!("The authorization header is malformed; {detail}"),
            ),
            Self::Query | Self::Form => AuthError::new(
                ErrorCode::AuthorizationQueryParametersError,
                format!("Error parsing the X-Amz-Credential parameter; {detail}"),
            ),
        }
    }
}

/// An access key id, and the scope of its signature.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Credential<'a> {
    pub access_key: &'a str,
    pub scope: Scope<'a>,
}

impl<'a> Credential<'a> {
    /// Parses `KEY/YYYYMMDD/REGION/SERVICE/aws4_request`. The service must be one of `services`. The region
    /// may be empty if the server accepts any region, because some admin clients sign this way.
    pub(super) fn parse(
        text: &'a str,
        auth_type: AuthType,
        services: &[&str],
        settings: &Settings,
    ) -> Result<Self, AuthError> {
        // From the right, because an access key id can contain slashes.
        let mut parts = text.rsplitn(5, '/');
        let (Some(terminal), Some(service), Some(region), Some(day), Some(access_key)) =
            (parts.next(), parts.next(), parts.next(), parts.next(), parts.next())
        else {
            return Err(auth_type.malformed(
                "the Credential is mal-formed; expecting \"<YOUR-AKID>/YYYYMMDD/REGION/SERVICE/aws4_request\".",
            ));
        };
        if terminal != TERMINAL {
            return Err(auth_type.malformed(&format!(
                "incorrect terminal \"{terminal}\". This endpoint uses \"{TERMINAL}\"."
            )));
        }
        if !services.contains(&service) {
            let expected = services.join("\" or \"");
            return Err(auth_type.malformed(&format!(
                "incorrect service \"{service}\". This endpoint belongs to \"{expected}\"."
            )));
        }
        if day.len() != 8 || !day.bytes().all(|byte| byte.is_ascii_digit()) {
            return Err(auth_type.malformed(&format!(
                "incorrect date format \"{day}\". This date in the credential must be in the format \"yyyyMMdd\"."
            )));
        }
        if !settings.any_region && region != settings.region {
            let expected = &settings.region;
            return Err(auth_type
                .malformed(&format!("the region '{region}' is wrong; expecting '{expected}'"))
                .with("Region", expected.clone()));
        }
        Ok(Self { access_key, scope: Scope { date: day, region, service } })
    }

    /// Checks that the scope has the date of the request. Otherwise the signing key of one day would be valid
    /// on other days.
    pub(super) fn check_day(&self, time: &str, auth_type: AuthType) -> Result<(), AuthError> {
        let day = time.get(..8).unwrap_or(time);
        if self.scope.date == day {
            return Ok(());
        }
        let message = format!(
            "Invalid credential date \"{}\". This date is not the same as X-Amz-Date: \"{day}\".",
            self.scope.date
        );
        Err(match auth_type {
            AuthType::Header => AuthError::new(ErrorCode::AuthorizationHeaderMalformed, message),
            AuthType::Query | AuthType::Form => {
                AuthError::new(ErrorCode::AuthorizationQueryParametersError, message)
            }
        })
    }
}

/// Components of an `Authorization` header of version 4.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Authorization<'a> {
    pub credential: &'a str,
    pub signed_headers: &'a str,
    pub signature: &'a str,
}

impl<'a> Authorization<'a> {
    /// Parses `AWS4-HMAC-SHA256 Credential=…, SignedHeaders=…, Signature=…`. The components can have any
    /// order, with or without spaces.
    pub(super) fn parse(value: &'a str) -> Result<Self, AuthError> {
        let (scheme, rest) = match memchr::memchr2(b' ', b'\t', value.as_bytes()) {
            Some(end) => (&value[..end], &value[end + 1..]),
            None => (value, ""),
        };
        if scheme != super::canonical::ALGORITHM {
            return Err(unsupported());
        }
        let missing = || {
            AuthType::Header.malformed(
                "the authorization header requires three components: Credential, SignedHeaders, and Signature.",
            )
        };
        let (mut credential, mut signed_headers, mut signature) = (None, None, None);
        for component in
            ascii_fields(rest, b',').map(str::trim_ascii).filter(|component| !component.is_empty())
        {
            let (name, value) = split_at_ascii(component, b'=').ok_or_else(missing)?;
            let slot = match name.trim_ascii_end() {
                "Credential" => &mut credential,
                "SignedHeaders" => &mut signed_headers,
                "Signature" => &mut signature,
                _ => return Err(missing()),
            };
            if slot.replace(value.trim_ascii_start()).is_some() {
                return Err(missing());
            }
        }
        let required = |slot: Option<&'a str>| slot.filter(|value| !value.is_empty()).ok_or_else(missing);
        Ok(Self {
            credential: required(credential)?,
            signed_headers: required(signed_headers)?,
            signature: required(signature)?,
        })
    }
}

/// Returns an error if `at` differs too much from the time of the server. `given` is the time as the client
/// sent it.
pub(super) fn check_skew(at: Timestamp, given: &str, now: Timestamp) -> Result<(), AuthError> {
    if at.as_millis().abs_diff(now.as_millis()) <= SKEW_MILLIS_MAX {
        return Ok(());
    }
    Err(AuthError::of(ErrorCode::RequestTimeTooSkewed)
        .with("RequestTime", given)
        .with("ServerTime", iso_seconds(now))
        .with("MaxAllowedSkewMilliseconds", SKEW_MILLIS_MAX.to_string()))
}

/// Error of AWS for signatures of version 2 and other unsupported algorithms.
pub(super) fn unsupported() -> AuthError {
    AuthError::new(
        ErrorCode::InvalidRequest,
        "The authorization mechanism you have provided is not supported. Please use AWS4-HMAC-SHA256.",
    )
}

/// Parses the names in `SignedHeaders` and sorts them, as canonical requests require.
pub(super) fn signed_headers(text: &str) -> Vec<&str> {
    let mut names: Vec<&str> = text.split(';').collect();
    if !names.is_sorted() {
        names.sort_unstable();
    }
    names
}

/// Time of a request: as text for the string to sign, and as a timestamp.
pub(super) struct RequestTime<'a> {
    pub text: Cow<'a, str>,
    pub at: Timestamp,
}

impl<'a> RequestTime<'a> {
    /// Parses `x-amz-date` or `Date`, in the format of version 4 or an HTTP format. The string to sign always
    /// contains the format of version 4.
    pub(super) fn parse(value: &'a str) -> Option<Self> {
        let value = value.trim();
        if let Some(at) = date::parse_amz(value) {
            return Some(Self { text: Cow::Borrowed(value), at });
        }
        let at = date::parse_http(value)?;
        Some(Self { text: Cow::Owned(date::amz(at)), at })
    }

    /// Parses `X-Amz-Date`, which has only one format.
    pub(super) fn parse_presigned(value: &'a str) -> Result<Self, AuthError> {
        let at = date::parse_amz(value).ok_or_else(|| {
            AuthError::new(
                ErrorCode::AuthorizationQueryParametersError,
                "X-Amz-Date must be in the ISO8601 Long Format \"yyyyMMdd'T'HHmmss'Z'\"",
            )
        })?;
        Ok(Self { text: Cow::Borrowed(value), at })
    }

    /// Returns an error if a presigned request is not valid yet, or has expired after `expires` seconds.
    pub(super) fn check_expiry(&self, expires: u64, now: Timestamp) -> Result<(), AuthError> {
        if self.at.as_millis() > now.as_millis().saturating_add(SKEW_MILLIS_MAX) {
            return Err(AuthError::new(ErrorCode::AccessDenied, "Request is not valid yet")
                .with("ServerTime", iso_seconds(now)));
        }
        let end = self.at.plus(std::time::Duration::from_secs(expires));
        if now <= end {
            return Ok(());
        }
        Err(AuthError::new(ErrorCode::AccessDenied, "Request has expired")
            .with("X-Amz-Expires", expires.to_string())
            .with("Expires", iso_seconds(end))
            .with("ServerTime", iso_seconds(now)))
    }
}

/// Parses `X-Amz-Expires`, in seconds.
pub(super) fn parse_expires(value: &str) -> Result<u64, AuthError> {
    let error = |message| Err(AuthError::new(ErrorCode::AuthorizationQueryParametersError, message));
    match value.parse::<i128>() {
        Err(_) => error("X-Amz-Expires should be a number"),
        // AWS answers a request without a validity period as expired.
        Ok(..=0) => {
            Err(AuthError::new(ErrorCode::AccessDenied, "Request has expired").with("X-Amz-Expires", value))
        }
        Ok(seconds) => match u64::try_from(seconds) {
            Ok(seconds) if seconds <= EXPIRES_SECONDS_MAX => Ok(seconds),
            _ => error(
                "X-Amz-Expires must be less than a week (in seconds); that is, the given X-Amz-Expires must be \
                 less than 604800 seconds",
            ),
        },
    }
}

/// Formats a time as in error documents: `2013-05-24T00:00:00Z`.
fn iso_seconds(at: Timestamp) -> String {
    let text = date::iso(at);
    format!("{}Z", text.get(..19).unwrap_or_default())
}
