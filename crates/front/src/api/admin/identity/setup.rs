//! Applies a complete setup of accounts, users, policies and buckets.

use actix_web::HttpResponse;
use actix_web::http::StatusCode;

use super::IdentityRequest;
use super::wire;
use crate::api::admin::body;
use crate::api::admin::error::AdminError;
use crate::api::admin::handler::json;
use crate::config::setup_file::SetupFile;
use crate::ops::setup;

impl IdentityRequest<'_> {
    pub(super) async fn setup(&self) -> Result<HttpResponse, AdminError> {
        let wanted: SetupFile = body::parse(&self.request.body)?;
        let changes = setup::apply_file(self.service, &self.operator, &wanted).await?;
        Ok(json(StatusCode::OK, &wire::Applied { changes }))
    }
}
