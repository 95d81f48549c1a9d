//! The identities of a MinIO server, as `holdall import` sends and compares them.

use actix_web::HttpResponse;
use actix_web::http::StatusCode;

use super::IdentityRequest;
use super::wire;
use crate::api::admin::body;
use crate::api::admin::error::AdminError;
use crate::api::admin::handler::json;
use crate::iam::import;
use crate::iam::import::entry::ListedIdentities;

impl IdentityRequest<'_> {
    pub(super) async fn import_identity(&self) -> Result<HttpResponse, AdminError> {
        let differences =
            import::run(&self.iam_context(import::ACTION)?, &body::parse(&self.request.body)?).await?;
        Ok(json(
            StatusCode::OK,
            &wire::Applied { changes: differences.into_iter().map(str::to_owned).collect() },
        ))
    }

    pub(super) async fn list_identities(&self) -> Result<HttpResponse, AdminError> {
        let identities = import::list(&self.iam_context(import::ACTION)?).await?;
        Ok(json(StatusCode::OK, &ListedIdentities { identities }))
    }
}
