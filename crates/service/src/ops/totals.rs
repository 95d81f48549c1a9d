//! The current figures of the overview in the console.

use serde::Serialize;

use super::Error;
use super::RequestContext;
use super::Service;
use crate::base::MAIN_CANONICAL_ID;
use crate::policy::RequiredPermission;
use crate::s3::date;
use crate::store::records::TotalCounts;
use crate::sys::metrics_traffic::TrafficCounts;

/// Totals of the whole deployment.
#[derive(Serialize)]
pub struct DeploymentTotals {
    #[serde(flatten)]
    counts: TotalCounts,
    /// Time of the daily count, if the totals are from it.
    #[serde(skip_serializing_if = "Option::is_none")]
    counted: Option<String>,
}

impl Service {
    /// Returns the totals of the deployment.
    #[doc(hidden)]
    pub async fn totals(&self, context: &RequestContext<'_>) -> Result<DeploymentTotals, Error> {
        self.require_status(context)?;
        let _turn = self.file_calls.reserve(&context.budget_holder(), 1).await?;
        let totals = self.store.totals().await?;
        let counted = totals.counted.map(date::iso);
        Ok(DeploymentTotals { counts: totals.counts, counted })
    }

    /// Returns the counters of this server's requests.
    #[doc(hidden)]
    pub fn traffic(&self, context: &RequestContext<'_>) -> Result<TrafficCounts, Error> {
        self.require_status(context)?;
        Ok(self.store.metrics().traffic(self.clock.now().as_millis()))
    }

    fn require_status(&self, context: &RequestContext<'_>) -> Result<(), Error> {
        self.authorize_administration(
            context,
            &RequiredPermission::new("holdall:GetStatus", None, None),
            MAIN_CANONICAL_ID,
        )
    }
}
