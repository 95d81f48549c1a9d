//! Endpoints for the standby: the commands of operators, and the messages of a primary.

use actix_web::HttpResponse;
use actix_web::http::StatusCode;

use super::RecoveryRequest;
use super::wire;
use crate::api::admin::body;
use crate::api::admin::endpoints::Operation;
use crate::api::admin::error::AdminError;
use crate::api::admin::handler::json;
use crate::recovery::Recovery as _;
use crate::recovery::standby::Promotion;
use crate::store::records::SiteRole;

impl RecoveryRequest<'_> {
    pub(super) async fn site(&self) -> Result<HttpResponse, AdminError> {
        self.store.refresh().await?;
        match self.request.operation {
            Operation::AddStandby => {
                let wire::NewStandby { url, force } = body::parse(&self.request.body)?;
                self.store.sites().add_standby(&url, force).await?;
                self.wake("site");
            }
            Operation::RemoveStandby => self.store.sites().remove_standby().await?,
            Operation::PromoteSite => {
                let (promoted, missed) = match self.store.sites().promote(self.request.force()?).await? {
                    Promotion::Waiting => (false, None),
                    Promotion::Done(missed) => (true, missed),
                };
                // The old primary may have been lost before it was upgraded.
                if promoted && let Err(error) = self.request.state.backend.identities()?.upgrade().await {
                    tracing::warn!(%error, "the data of an earlier release was not upgraded; the job upgrade tries again");
                }
                return Ok(json(
                    StatusCode::OK,
                    &wire::PromotionDocument {
                        promoted,
                        missed_seconds: missed.map(|missed| missed.as_secs_f64()),
                    },
                ));
            }
            _ => {}
        }
        let alone = wire::SiteDocument {
            role: SiteRole::Primary,
            term: 0,
            standby: None,
            complete: false,
            lag_seconds: None,
            gaps: Vec::new(),
        };
        Ok(json(StatusCode::OK, &self.store.sites().site_status().await?.map_or(alone, Into::into)))
    }

    pub(super) async fn site_message(&self) -> Result<HttpResponse, AdminError> {
        let answer = self.store.sites().answer_primary(&self.request.body).await?;
        Ok(HttpResponse::Ok().content_type("application/octet-stream").body(answer))
    }
}
