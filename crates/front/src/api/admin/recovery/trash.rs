//! Endpoints for the trash of buckets.

use std::sync::Arc;

use actix_web::HttpResponse;
use actix_web::http::StatusCode;

use super::RecoveryRequest;
use super::wire;
use crate::api::admin::body;
use crate::api::admin::endpoints::Operation;
use crate::api::admin::error::AdminError;
use crate::api::admin::handler::json;
use crate::base::BucketId;
use crate::ops::bucket::configured;
use crate::ops::setup::buckets::parse_keep;
use crate::ops::setup::buckets::show_keep;
use crate::recovery::Recovery as _;
use crate::recovery::RecoveryError;
use crate::s3::date;
use crate::s3::etag::ETag;
use crate::s3::name::BucketName;
use crate::store::Bucket;
use crate::store::Store;
use crate::store::TrashKey;
use crate::store::TrashKind;
use crate::store::records;
use crate::store::records::BucketTrash;
use crate::store::trash::entries::KeySelection;
use crate::store::trash::entries::TrashEntry;

/// Buckets or entries of a page.
const PAGE: usize = 1000;

/// Returns the owner of a bucket if its setting lets the owner empty the trash.
pub(in crate::api::admin) async fn owner_if_allowed(
    store: &Store,
    name: &str,
    query: &str,
) -> Result<Option<String>, AdminError> {
    // A deleted bucket with the same name may have had another owner.
    let (Ok(name), false) = (
        BucketName::new(name),
        query.split('&').any(|pair| pair.starts_with("deleted=") && pair != "deleted=false"),
    ) else {
        return Ok(None);
    };
    let Some(bucket) = store.buckets().get(&name).await? else { return Ok(None) };
    let is_allowed =
        configured::<BucketTrash>(&bucket.record)?.is_some_and(|setting| setting.owner_may_empty);
    Ok(is_allowed.then(|| bucket.record.owner.clone()))
}

/// Reads the parameters `prefix` and `exact`.
fn selection<'a>(prefix: Option<&'a str>, exact: Option<&str>) -> Result<KeySelection<'a>, AdminError> {
    match (prefix.unwrap_or_default(), exact) {
        (prefix, None | Some("false")) => Ok(KeySelection::Prefix(prefix)),
        ("", Some("true")) => Err(AdminError::invalid("exact needs a key")),
        (key, Some("true")) => Ok(KeySelection::Exact(key)),
        _ => Err(AdminError::invalid("exact must be true or false")),
    }
}

impl RecoveryRequest<'_> {
    /// Lists the buckets that have a trash or entries. The first page begins with the deleted buckets.
    pub(super) async fn list_trash(&self) -> Result<HttpResponse, AdminError> {
        let [after, prefix] = self.request.parameters(["after", "prefix"])?;
        let (prefix, trash, mut buckets) = (prefix.unwrap_or_default(), self.store.trash(), Vec::new());
        if after.is_none() {
            let all = trash.deleted_buckets(None).await?;
            for deleted in all.into_iter().filter(|deleted| deleted.bucket.name.starts_with(&prefix)) {
                let since = trash.after_horizon(deleted.bucket.id, deleted.trash_since).await?;
                let document = self.trash_document(&deleted.bucket).await?;
                buckets.push(wire::TrashDocument {
                    deleted: Some(date::iso(deleted.at)),
                    complete_since: since.map(date::iso),
                    ..document
                });
            }
        }
        let (live, has_more) = self.store.buckets().list(after.as_deref(), &prefix, PAGE).await?;
        for bucket in &live {
            buckets.extend(
                Some(self.trash_document(bucket).await?)
                    .filter(|trash| trash.keep_seconds.is_some() || trash.entries > 0),
            );
        }
        let next = live.last().filter(|_| has_more).map(|bucket| bucket.name.clone());
        Ok(json(StatusCode::OK, &wire::TrashList { buckets, next }))
    }

    pub(super) async fn trash_setting(&self) -> Result<HttpResponse, AdminError> {
        if self.request.operation == Operation::SetTrash {
            let (bucket, change) =
                (self.live_bucket().await?, body::parse::<wire::TrashChange>(&self.request.body)?);
            let old = configured::<BucketTrash>(&bucket.record)?.unwrap_or_default();
            let setting = BucketTrash {
                keep: change.keep.as_deref().map_or(Ok(old.keep), parse_keep)?,
                bytes_max: change.bytes_max.or(old.bytes_max).filter(|bytes| *bytes > 0),
                owner_may_empty: change.owner_may_empty.unwrap_or(old.owner_may_empty),
                since: old.since,
            };
            self.store.trash().configure(&bucket, setting).await.map_err(RecoveryError::from)?;
            self.store.refresh().await?;
            self.wake("trash");
        }
        Ok(json(StatusCode::OK, &self.trash_document(&self.live_bucket().await?.record).await?))
    }

    pub(super) async fn list_entries(&self) -> Result<HttpResponse, AdminError> {
        let [prefix, after, deleted, exact, etags] =
            self.request.parameters(["prefix", "after", "deleted", "exact", "etags"])?;
        let keys = selection(prefix.as_deref(), exact.as_deref())?;
        let bucket = self.trash_of(deleted.as_deref(), keys).await?;
        match etags {
            Some(_) if keys != KeySelection::Prefix("") => {
                return Err(AdminError::invalid("a search by etags takes no prefix"));
            }
            Some(etags) => return self.search_content(bucket, &etags, after.as_deref()).await,
            None => {}
        }
        let after = after.map(|after| position(bucket, &after)).transpose()?;
        let entries = self.store.trash().selected(bucket, keys, after.as_ref(), PAGE).await?;
        let next = entries.get(PAGE - 1).map(|last| token(&last.name));
        let entries = entries
            .into_iter()
            .filter(|entry| entry.name.id.kind.is_restorable())
            .map(version_document)
            .collect();
        Ok(json(StatusCode::OK, &wire::TrashPage { entries, noncurrent: Vec::new(), next }))
    }

    async fn search_content(
        &self,
        bucket: BucketId,
        etags: &str,
        after: Option<&str>,
    ) -> Result<HttpResponse, AdminError> {
        let etags: Result<Vec<ETag>, _> = etags.split(',').map(str::parse).collect();
        let etags = etags.map_err(|_| AdminError::invalid("etags must be a list of ETags with commas"))?;
        let found = self.store.trash().with_etags(bucket, &etags, after).await?;
        let found = found
            .ok_or_else(|| AdminError::invalid("after must be the value of next in the previous reply"))?;
        let entries = found.entries.into_iter().map(version_document).collect();
        let noncurrent = found
            .noncurrent
            .into_iter()
            .map(|(key, id)| wire::NoncurrentVersionDocument { key, version: id.to_string() })
            .collect();
        Ok(json(StatusCode::OK, &wire::TrashPage { entries, noncurrent, next: found.next }))
    }

    pub(super) async fn empty_trash(&self) -> Result<HttpResponse, AdminError> {
        let [prefix, after, until, deleted, exact] =
            self.request.parameters(["prefix", "after", "until", "deleted", "exact"])?;
        let keys = selection(prefix.as_deref(), exact.as_deref())?;
        let (bucket, now) = (self.trash_of(deleted.as_deref(), keys).await?, self.store.now());
        let after = after.map(|after| position(bucket, &after)).transpose()?;
        let until = until.map_or(Ok(now), |until| self.time(&until))?.min(now);
        let (size, next) = self.store.trash().empty((bucket, keys), until, after.as_ref()).await?;
        self.store.audit().audit_emptying("EmptyTrash", &format!("{}/{keys}", self.bucket_name()?), size);
        if next.is_none() {
            self.wake("trash");
        }
        let (until, next) = (date::iso(until), next.as_ref().map(token));
        Ok(json(
            StatusCode::OK,
            &wire::EmptiedTrash { entries: size.entries, bytes: size.bytes, until, next },
        ))
    }

    pub(super) async fn restore_entry(&self) -> Result<HttpResponse, AdminError> {
        let (wire::EntryChoice { key, id }, bucket) =
            (body::parse(&self.request.body)?, self.live_bucket().await?);
        let (trash, unknown) = (self.store.trash(), || {
            AdminError::unknown(format!(
                "the trash has no such entry of {key:?}; one with only metadata or a delete marker needs its id"
            ))
        });
        let entry = match id {
            Some(id) => {
                trash
                    .entry(&TrashKey {
                        bucket: bucket.record.id,
                        key: key.clone(),
                        id: id.parse().map_err(|_| unknown())?,
                    })
                    .await?
            }
            None => trash.last_removed(bucket.record.id, &key).await?,
        };
        let entry = entry.ok_or_else(unknown)?;
        if !self.request.force()? {
            self.store.restores().refuse_newer_shared_folder(&bucket, &entry).await?;
        }
        let damaged =
            entry.name.id.kind.has_content() && trash.has_lost_content(&entry.version.record).await?;
        let expiring = self.store.restores().restore_entry(&bucket, &entry.name).await?;
        Ok(json(StatusCode::OK, &wire::TrashedVersion { expiring, damaged, ..version_document(entry) }))
    }

    async fn live_bucket(&self) -> Result<Arc<Bucket>, AdminError> {
        let name = self.bucket_name()?;
        self.store.refresh().await?;
        match self.store.buckets().get(&name).await? {
            Some(bucket) => Ok(bucket),
            None if self.store.trash().deleted_buckets(Some(name.as_str())).await?.is_empty() => {
                Err(AdminError::unknown(format!("there is no bucket {:?}", name.as_str())))
            }
            None => Err(AdminError::unknown(format!(
                "the bucket {name} was deleted; `holdall restore {name} --as-of TIME` brings it back"
            ))),
        }
    }

    /// Returns the bucket with the name in the path. If there is none, or if `deleted` is true, it is the last deleted one
    /// with entries of these keys.
    async fn trash_of(&self, deleted: Option<&str>, keys: KeySelection<'_>) -> Result<BucketId, AdminError> {
        let wants_deleted = deleted
            .map_or(Ok(false), str::parse)
            .map_err(|_| AdminError::invalid("deleted must be true or false"))?;
        let name = self.bucket_name()?;
        if let Some(bucket) = self.store.buckets().get(&name).await?.filter(|_| !wants_deleted) {
            return Ok(bucket.record.id);
        }
        let mut found = None;
        for deleted in self.store.trash().deleted_buckets(Some(name.as_str())).await? {
            if found.is_none()
                || !self.store.trash().selected(deleted.bucket.id, keys, None, 1).await?.is_empty()
            {
                found = Some(deleted.bucket.id);
            }
        }
        found.ok_or_else(|| {
            AdminError::unknown(format!(
                "there is no {}bucket {:?}",
                if wants_deleted { "deleted " } else { "" },
                name.as_str()
            ))
        })
    }

    async fn trash_document(&self, bucket: &records::Bucket) -> Result<wire::TrashDocument, AdminError> {
        let (trash, setting) = (self.store.trash(), configured::<BucketTrash>(bucket)?.unwrap_or_default());
        let (size, keep) = (trash.size(bucket.id).await?, trash.keep_of(bucket)?);
        Ok(wire::TrashDocument {
            bucket: bucket.name.clone(),
            deleted: None,
            keep: show_keep(setting.keep),
            keep_seconds: keep.map(|keep| keep.as_secs()),
            bytes_max: setting.bytes_max,
            owner_may_empty: setting.owner_may_empty,
            entries: size.entries,
            bytes: size.bytes,
            complete_since: if keep.is_some() {
                trash.complete_since(bucket).await?.map(date::iso)
            } else {
                None
            },
        })
    }
}

fn version_document(TrashEntry { name, version }: TrashEntry) -> wire::TrashedVersion {
    let (head, metadata_only) = (version.record.head, name.id.kind == TrashKind::Changed);
    wire::TrashedVersion {
        id: name.id.to_string(),
        key: name.key,
        version: head.version.to_string(),
        delete_marker: head.is_delete_marker && !metadata_only,
        metadata_only,
        bytes: head.size,
        modified: date::iso(head.modified),
        deleted: date::iso(name.id.at),
        etag: head.etag.to_string(),
        expiring: false,
        damaged: false,
    }
}

/// Returns the text with which a client asks for the entries after this one.
fn token(name: &TrashKey) -> String {
    format!("{}/{}", name.id, name.key)
}

fn position(bucket: BucketId, token: &str) -> Result<TrashKey, AdminError> {
    let found = token
        .split_once('/')
        .and_then(|(id, key)| Some(TrashKey { bucket, key: key.to_owned(), id: id.parse().ok()? }));
    found.ok_or_else(|| AdminError::invalid("after must be the value of next in the previous reply"))
}
