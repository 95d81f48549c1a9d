//! Bucket endpoints: usage now and over time, quotas, and the preview of lifecycle rules.

use actix_web::HttpResponse;
use actix_web::http::StatusCode;

use super::authorization;
use super::body;
use super::endpoints::Operation;
use super::error::AdminError;
use super::handler::AdminRequest;
use super::handler::json;
use super::identity::percent_decode;
use super::wire;
use crate::jobs::lifecycle;
use crate::ops::Service;
use crate::ops::quota::BucketUsage;
use crate::s3::date;
use crate::s3::lifecycle::read_with_keys;
use crate::s3::name::BucketName;
use crate::store::records::Bucket;
use crate::store::records::Quota;
use crate::store::records::UsagePoint;

/// Maximum number of days that a preview looks ahead: a hundred years.
const DAYS_MAX: u32 = 36_500;

/// Handles a request to a bucket endpoint.
pub(super) async fn handle(request: &AdminRequest<'_>) -> Result<HttpResponse, AdminError> {
    let service = request.state.backend.identities()?;
    let name = percent_decode(request.parameter)?;
    match request.operation {
        Operation::SetQuota => {
            let wire::Quota { objects, bytes } = body::parse(&request.body)?;
            let usage = service.set_quota(&name, Quota { objects, bytes }).await?;
            Ok(json(StatusCode::OK, &document(usage)))
        }
        Operation::PreviewLifecycle => preview(request, &name).await,
        Operation::GetUsage => {
            let context = request.context(&service);
            let caller = context.identity.caller().ok_or_else(AdminError::unsigned)?;
            Ok(json(StatusCode::OK, &history(service.usage_history(caller).await?)))
        }
        Operation::GetBucketUsage => {
            Ok(json(StatusCode::OK, &history(service.bucket_usage_history(&name).await?)))
        }
        Operation::GetBucket => Ok(json(StatusCode::OK, &document(service.holding(&name).await?))),
        _ => list(request, &service).await,
    }
}

async fn list(request: &AdminRequest<'_>, service: &Service) -> Result<HttpResponse, AdminError> {
    let [after, prefix] = request.parameters(["after", "prefix"])?;
    let (scope, prefix) = (authorization::bucket_scope(request, service), prefix.unwrap_or_default());
    let is_visible = |row: &Bucket| authorization::may_see_bucket(request, service, &row.name, &row.owner);
    let (usages, has_more) =
        service.list_visible_usage(scope, (&prefix, after.as_deref()), is_visible).await?;
    let next = usages.last().filter(|_| has_more).map(|usage| usage.name.clone());
    let buckets = usages.into_iter().map(document).collect();
    Ok(json(StatusCode::OK, &wire::Buckets { buckets, next }))
}

async fn preview(request: &AdminRequest<'_>, name: &str) -> Result<HttpResponse, AdminError> {
    let options: wire::LifecyclePreviewRequest = body::parse(&request.body)?;
    let mut number = 0;
    let id = || {
        number += 1;
        format!("rule {number}")
    };
    let rules = options.configuration.map(|text| read_with_keys(text.as_bytes(), id)).transpose();
    let (rules, keys) = rules.map_err(|error| AdminError::invalid(error.to_string()))?.unzip();
    if options.days > DAYS_MAX {
        return Err(AdminError::invalid(format!("days must not be more than {DAYS_MAX}")));
    }
    let no_bucket = || AdminError::unknown(format!("there is no bucket {name:?}"));
    let bucket = BucketName::new(name).map_err(|_| no_bucket())?;
    let options = lifecycle::PreviewOptions {
        rules,
        now: request.state.authenticator.now(),
        days: options.days,
        after: options.after,
    };
    let preview = match keys.filter(|keys| !keys.is_empty()).zip(request.state.store.upgrade()) {
        Some((keys, store)) => lifecycle::preview_with_keys(&store, &bucket, options, keys).await?,
        None => request.state.backend.preview_lifecycle(bucket, options).await?,
    };
    let preview = preview.ok_or_else(no_bucket)?;
    let planned = preview.planned.into_iter().map(|planned| wire::PreviewedLifecycleAction {
        key: planned.key,
        version: planned.version,
        bytes: planned.bytes,
        action: planned.action.to_owned(),
        storage_class: planned.storage_class,
        rule: planned.rule,
        at: date::iso(planned.at),
    });
    let planned = planned.collect();
    Ok(json(StatusCode::OK, &wire::LifecyclePreview { planned, keys: preview.keys, next: preview.next }))
}

fn history(points: Vec<UsagePoint>) -> wire::UsageHistory {
    let point = |point: UsagePoint| {
        let mut day = date::iso(point.begin());
        day.truncate("2026-01-31".len());
        wire::UsagePoint { day, objects: point.objects, bytes: point.bytes }
    };
    wire::UsageHistory { points: points.into_iter().map(point).collect() }
}

fn document(usage: BucketUsage) -> wire::Bucket {
    wire::Bucket {
        name: usage.name,
        owner: usage.owner,
        created: date::iso(usage.created),
        objects: usage.objects,
        bytes: usage.bytes,
        quota: wire::Quota { objects: usage.quota.objects, bytes: usage.quota.bytes },
    }
}
