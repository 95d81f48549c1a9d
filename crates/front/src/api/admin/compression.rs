//! Endpoints for the compression of a bucket.

use actix_web::HttpResponse;
use actix_web::http::StatusCode;
use serde::Deserialize;
use serde::Serialize;

use super::body;
use super::endpoints::Operation;
use super::error::AdminError;
use super::handler::AdminRequest;
use super::handler::json;
use super::identity::percent_decode;

/// Compression of the new objects of a bucket.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum CompressionChoice {
    Zstd,
    Off,
    /// The bucket follows `storage.compression`.
    Default,
}

/// Request to change the compression of a bucket.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CompressionChange {
    pub compression: CompressionChoice,
}

/// Setting of a bucket, and its effect on the server that answers.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct CompressionStatus {
    pub compression: CompressionChoice,
    /// `true` if new objects are compressed.
    pub enabled: bool,
}

/// Handles a request to one of these endpoints.
pub(super) async fn handle(request: &AdminRequest<'_>) -> Result<HttpResponse, AdminError> {
    let (service, bucket) = (request.state.backend.identities()?, percent_decode(request.parameter)?);
    if request.operation == Operation::SetCompression {
        let CompressionChange { compression } = body::parse(&request.body)?;
        let setting = match compression {
            CompressionChoice::Zstd => Some(true),
            CompressionChoice::Off => Some(false),
            CompressionChoice::Default => None,
        };
        service.set_bucket_compression(&bucket, setting).await?;
    }
    let (compression, enabled) = match service.bucket_compression(&bucket).await? {
        Some(true) => (CompressionChoice::Zstd, true),
        Some(false) => (CompressionChoice::Off, false),
        None => (CompressionChoice::Default, service.compresses_by_default()),
    };
    Ok(json(StatusCode::OK, &CompressionStatus { compression, enabled }))
}
