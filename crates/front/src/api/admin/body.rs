//! Reads the body of a request within limits, compares it with its signed hash, and parses it.

use std::time::Duration;

use actix_web::HttpRequest;
use actix_web::dev::Payload;
use actix_web::http::header;
use futures_util::StreamExt as _;
use serde::de::DeserializeOwned;
use sha2::Digest as _;
use sha2::Sha256;

use super::endpoints::Operation;
use super::error::AdminError;
use super::error::AdminErrorKind;
use crate::base::Sha256Digest;
use crate::base::decode_text;
use crate::recovery::standby::message::SITE_MESSAGE_BYTES_MAX;
use crate::sys::timer;

/// Maximum length of a body in bytes. The longest field is a path of at most 4095 bytes.
pub(super) const BYTES_MAX: usize = 64 << 10;

/// Maximum time to receive a body.
const TIME_MAX: Duration = Duration::from_secs(10);

/// Reads the body of an authenticated request and checks its SHA-256.
pub(super) async fn read(
    request: &HttpRequest,
    payload: Payload,
    digest: &Sha256Digest,
    operation: Operation,
) -> Result<Vec<u8>, AdminError> {
    let (bytes_max, time_max) = match operation {
        // A slice of a part, over a slow link between two sites.
        Operation::SendSiteMessage => (SITE_MESSAGE_BYTES_MAX, 30 * TIME_MAX),
        // A bucket with all its documents.
        Operation::ApplySetup => (64 * BYTES_MAX, TIME_MAX),
        _ => (BYTES_MAX, TIME_MAX),
    };
    let too_large = || {
        AdminError::new(
            AdminErrorKind::TooLarge,
            format!("the body must not be longer than {bytes_max} bytes"),
        )
    };
    let content_length = request.headers().get(header::CONTENT_LENGTH).and_then(|value| value.to_str().ok());
    if content_length
        .and_then(|length| length.parse::<u64>().ok())
        .is_some_and(|length| length > bytes_max as u64)
    {
        return Err(too_large());
    }
    let collect = async {
        let (mut payload, mut bytes) = (payload, Vec::new());
        while let Some(chunk) = payload.next().await {
            let chunk = chunk.map_err(|error| {
                AdminError::invalid(format!("the connection failed while the body was read: {error}"))
            })?;
            if bytes.len() + chunk.len() > bytes_max {
                return Err(too_large());
            }
            bytes.extend_from_slice(&chunk);
        }
        Ok(bytes)
    };
    let bytes = timer::timeout(time_max, collect).await;
    let bytes = bytes.unwrap_or_else(|_| {
        Err(AdminError::new(
            AdminErrorKind::Timeout,
            format!("the body did not arrive within {} seconds", time_max.as_secs()),
        ))
    })?;
    if Sha256Digest::from(Sha256::digest(&bytes)) != *digest {
        return Err(AdminError::invalid("the SHA-256 of the body differs from x-amz-content-sha256"));
    }
    Ok(bytes)
}

/// Checks that the `Content-Type` header is `application/json`.
pub(super) fn check_type(request: &HttpRequest) -> Result<(), AdminError> {
    let value = request.headers().get(header::CONTENT_TYPE).and_then(|value| value.to_str().ok());
    let media_type = value.and_then(|value| value.split(';').next()).unwrap_or_default();
    match media_type.trim().eq_ignore_ascii_case("application/json") {
        true => Ok(()),
        false => Err(AdminError::new(AdminErrorKind::MediaType, "the Content-Type must be application/json")),
    }
}

/// Parses a JSON document.
pub(super) fn parse<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, AdminError> {
    let text = decode_text(bytes).ok_or_else(|| AdminError::invalid("the body is not UTF-8"))?;
    serde_json::from_str(&text)
        .map_err(|error| AdminError::invalid(format!("the body is not a valid document: {error}")))
}
