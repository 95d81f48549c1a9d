//! Endpoints for restores to a time, and for the list of all restores.

use actix_web::HttpResponse;
use actix_web::http::StatusCode;

use super::RecoveryRequest;
use super::new_bucket_name;
use super::wire;
use crate::api::admin::body;
use crate::api::admin::endpoints::Operation;
use crate::api::admin::error::AdminError;
use crate::api::admin::handler::json;
use crate::api::admin::health::count;
use crate::recovery::Recovery as _;
use crate::recovery::restore::keys::RestorePage;
use crate::recovery::restore::request::CheckedRestore;
use crate::recovery::restore::request::TimeRestore;
use crate::s3::date;

/// Keys of each kind that a page of a preview names.
const EXAMPLES_MAX: usize = 10;

/// Maximum length of a prefix in bytes: that of a key.
const PREFIX_BYTES_MAX: usize = 1024;

impl RecoveryRequest<'_> {
    pub(super) async fn preview_restore(&self) -> Result<HttpResponse, AdminError> {
        let (request, after) = self.restore_request().await?;
        let CheckedRestore { scope, creates, mut notes, .. } = self.store.restores().check(&request).await?;
        if after.is_none() {
            notes.extend(self.store.restores().notes_on_shares(&scope).await?);
        }
        let mut page = self.store.restores().page(&scope, after.as_deref(), false).await?;
        page.failures.truncate(EXAMPLES_MAX);
        if let Some(first) = page.widened.first() {
            let keys = count(page.widened.len() as u64, "key gets", "keys get");
            notes.push(format!(
                "{keys} back an ACL that gives others access which they do not have now, such as {first:?}"
            ));
        }
        let examples = |removed: bool| {
            page.changes
                .iter()
                .filter(|(_, is_removed)| *is_removed == removed)
                .take(EXAMPLES_MAX)
                .map(|(key, _)| key.clone())
                .collect()
        };
        let (restored, removed, to) = (examples(false), examples(true), date::iso(request.to));
        let RestorePage { counts, failures, expiring, damaged, next, .. } = page;
        Ok(json(
            StatusCode::OK,
            &wire::RestorePreview {
                to,
                creates_bucket: creates.is_some(),
                counts,
                restored,
                removed,
                failures,
                notes,
                expiring,
                damaged,
                next,
            },
        ))
    }

    pub(super) async fn start_restore(&self) -> Result<HttpResponse, AdminError> {
        let (request, None) = self.restore_request().await? else {
            return Err(AdminError::invalid("only a preview has the field after"));
        };
        let started = self.store.restores().start(&request).await?;
        self.wake("restore");
        Ok(json(StatusCode::ACCEPTED, &wire::RestoreDocument::from(started)))
    }

    pub(super) async fn restores(&self) -> Result<HttpResponse, AdminError> {
        let (restores, id) = (self.store.restores(), self.request.parameter);
        if self.request.operation == Operation::ListRestores {
            let restores = restores.list().await?.into_iter().map(Into::into).collect();
            return Ok(json(StatusCode::OK, &wire::RestoreList { restores }));
        }
        if self.request.operation == Operation::CancelRestore {
            restores.cancel(id).await?;
            self.wake("restore");
        }
        let task = restores
            .get(id)
            .await?
            .ok_or_else(|| AdminError::unknown(format!("there is no restore {id:?}")))?;
        Ok(json(StatusCode::OK, &wire::RestoreDocument::from((id.to_owned(), task))))
    }

    /// Returns the restore that the request describes, and the key after which its preview continues.
    async fn restore_request(&self) -> Result<(TimeRestore, Option<String>), AdminError> {
        let wire::NewRestore { to, prefix, into, settings, after } = body::parse(&self.request.body)?;
        if prefix.len() > PREFIX_BYTES_MAX {
            return Err(AdminError::invalid(format!("a prefix has at most {PREFIX_BYTES_MAX} bytes")));
        }
        if settings && into.is_some() {
            return Err(AdminError::invalid(
                "a bucket with another name cannot get the settings, because they name the bucket",
            ));
        }
        self.store.refresh().await?;
        let (bucket, to, into) = (self.bucket_name()?, self.time(&to)?, new_bucket_name(into.as_deref())?);
        Ok((TimeRestore { bucket, prefix, to, into, settings }, after))
    }
}
