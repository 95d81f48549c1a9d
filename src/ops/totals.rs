//! The current figures of the overview in the console.

use serde::Serialize;

use super::Error;
use super::RequestContext;
use super::Service;
use crate::base::MAIN_CANONICAL_ID;
use crate::policy::RequiredPermission;
use crate::sys::metrics_traffic::TrafficCounts;

/// Totals of the whole deployment. Objects and bytes include all versions, and not the trash.
#[derive(Default, Serialize)]
pub(crate) struct DeploymentTotals {
    users: u64,
    buckets: u64,
    objects: u64,
    bytes: u64,
}

impl Service {
    /// Counts users and buckets, and adds the counters of all buckets.
    pub(crate) async fn totals(&self, context: &RequestContext<'_>) -> Result<DeploymentTotals, Error> {
        self.require_status(context)?;
        let _turn = self.file_calls.reserve(&context.budget_holder(), 1).await?;
        let (mut totals, mut after) =
            (DeploymentTotals { users: self.iam.count_users().await?, ..Default::default() }, None);
        loop {
            let (buckets, has_more) = self.list_bucket_usage(after.as_deref()).await?;
            totals.buckets += buckets.len() as u64;
            for bucket in buckets {
                (totals.objects, totals.bytes) =
                    (totals.objects + bucket.objects, totals.bytes + bucket.bytes);
                after = Some(bucket.name);
            }
            if !has_more {
                return Ok(totals);
            }
        }
    }

    /// Returns the counters of this server's requests.
    pub(crate) fn traffic(&self, context: &RequestContext<'_>) -> Result<TrafficCounts, Error> {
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
