//! Endpoints for the backups that a server makes, and for the restore of one bucket.

use actix_web::HttpResponse;
use actix_web::http::StatusCode;

use super::RecoveryRequest;
use super::new_bucket_name;
use super::wire;
use crate::api::admin::body;
use crate::api::admin::endpoints::Operation;
use crate::api::admin::error::AdminError;
use crate::api::admin::handler::json;
use crate::config::parse_duration;
use crate::recovery::Recovery as _;
use crate::recovery::backup::BackupOptions;
use crate::s3::name::BucketName;

/// Bounds of the time between two backups, in seconds: up to a year.
const EVERY_SECONDS: std::ops::RangeInclusive<u64> = 1..=366 * 86_400;

/// Maximum number of backups to keep. Each deletion of an old one reads the catalogs of all others.
const KEEP_MAX: u32 = 10_000;

impl RecoveryRequest<'_> {
    pub(super) async fn backups(&self) -> Result<HttpResponse, AdminError> {
        let backups = self.store.backups();
        match self.request.operation {
            Operation::StartBackup => self.start_backup().await,
            Operation::DeleteBackupPlan => {
                backups.forget(self.request.parameter, self.request.force()?).await?;
                Ok(HttpResponse::NoContent().finish())
            }
            _ => Ok(json(
                StatusCode::OK,
                &wire::BackupPlanList { plans: backups.plans().await?.into_iter().map(Into::into).collect() },
            )),
        }
    }

    async fn start_backup(&self) -> Result<HttpResponse, AdminError> {
        let wire::NewBackup {
            target,
            every,
            keep,
            keep_periods,
            skip_read_back,
            take_over,
            confirm_disks,
            include_archived,
        } = body::parse(&self.request.body)?;
        let interval = |text: String| {
            let every = parse_duration(&text).filter(|every| EVERY_SECONDS.contains(&every.as_secs()));
            every.ok_or_else(|| {
                AdminError::invalid(format!("{text:?} is not a duration from 1s to 366d, such as 6h"))
            })
        };
        if keep.is_some_and(|keep| !(1..=KEEP_MAX).contains(&keep)) {
            return Err(AdminError::invalid(format!(
                "the number of backups to keep must be from 1 to {KEEP_MAX}"
            )));
        }
        if keep_periods.counts().into_iter().flatten().any(|count| count > KEEP_MAX) {
            return Err(AdminError::invalid(format!(
                "the number of periods to keep must be at most {KEEP_MAX}"
            )));
        }
        let options = BackupOptions {
            every: every.map(interval).transpose()?,
            keep,
            periods: keep_periods.counts(),
            reads_back: !skip_read_back,
            takes_over: take_over,
            confirms_disks: confirm_disks,
            includes_archived: include_archived,
        };
        let plan = self.store.backups().request(&target, options).await?;
        self.wake("backup");
        Ok(json(StatusCode::ACCEPTED, &wire::BackupPlanDocument::from(plan)))
    }

    pub(super) async fn restore_from_backup(&self) -> Result<HttpResponse, AdminError> {
        let wire::NewBucketRestore { target, backup, bucket, into } = body::parse(&self.request.body)?;
        let bucket = BucketName::new(&bucket)
            .map_err(|_| AdminError::invalid(format!("{bucket:?} is not a valid bucket name")))?;
        let into = new_bucket_name(into.as_deref())?;
        let started =
            self.store.backups().start_restore((&target, backup.as_deref()), &bucket, into.as_ref()).await?;
        self.wake("restore");
        Ok(json(StatusCode::ACCEPTED, &wire::RestoreDocument::from(started)))
    }
}
