//! Exports all identities and the settings of all buckets, in the form of a setup file.

use std::collections::HashMap;

use actix_web::HttpResponse;
use actix_web::http::StatusCode;

use super::IdentityRequest;
use crate::api::admin::error::AdminError;
use crate::api::admin::handler::json;
use crate::api::s3::reply;
use crate::config::setup::AddedTarget;
use crate::config::setup_file::BucketEntry;
use crate::config::setup_file::NamedTexts;
use crate::http::reply::Reply;
use crate::http::reply::ReplyBody;
use crate::iam::account;
use crate::iam::export::ExportedSetup;
use crate::ops::Error;
use crate::ops::bucket::configured;
use crate::ops::setup::buckets::show_keep;
use crate::s3::lifecycle;
use crate::store::identity_keys;
use crate::store::records;
use crate::store::records::AccountPublicAccess;
use crate::store::records::BucketAcceleration;
use crate::store::records::BucketAcl;
use crate::store::records::BucketCompression;
use crate::store::records::BucketConfigurations;
use crate::store::records::BucketCors;
use crate::store::records::BucketEncryption;
use crate::store::records::BucketFiles;
use crate::store::records::BucketLifecycle;
use crate::store::records::BucketLogging;
use crate::store::records::BucketNotifications;
use crate::store::records::BucketObjectLock;
use crate::store::records::BucketOwnership;
use crate::store::records::BucketPolicy;
use crate::store::records::BucketPublicAccess;
use crate::store::records::BucketReplication;
use crate::store::records::BucketRequestPayment;
use crate::store::records::BucketTags;
use crate::store::records::BucketTrash;
use crate::store::records::BucketVersioning;
use crate::store::records::BucketWebsite;
use crate::store::records::Configuration as _;

/// Buckets read at once.
const PAGE: usize = 1000;

impl IdentityRequest<'_> {
    pub(super) async fn export(&self) -> Result<HttpResponse, AdminError> {
        let has_secrets = match self.request.query {
            "" | "secrets=false" => false,
            "secrets=true" => true,
            _ => return Err(AdminError::invalid("the only parameter is secrets; it must be true or false")),
        };
        let (store, mut export) = (self.service.store(), ExportedSetup::default());
        let accounts = account::list(&self.iam_context("iam:ListAccounts")?).await?;
        self.service.iam().export(&accounts, has_secrets, &mut export).await?;
        for (entry, account) in export.setup.accounts.iter_mut().zip(&accounts) {
            let block = store
                .identities()
                .get::<AccountPublicAccess>(&identity_keys::public_access(&account.canonical_id))
                .await?;
            entry.public_access_block =
                block.map(|block| text(reply::access::public_access_block(block.record.0)));
        }
        for (id, url) in self.service.event_target_urls().await? {
            match url.filter(|_| has_secrets) {
                Some(url) => export.setup.event_targets.push(AddedTarget::exported(id, url)),
                None => export.leave_out("event targets, because their URLs are secrets"),
            }
        }
        let owners: HashMap<&str, &str> =
            accounts.iter().map(|account| (account.canonical_id.as_str(), account.name.as_str())).collect();
        let (mut after, mut has_more) = (None::<String>, true);
        while has_more {
            let buckets;
            (buckets, has_more) = store.buckets().list(after.as_deref(), "", PAGE).await?;
            for bucket in &buckets {
                let mut entry = entry_of(bucket, store.buckets().usage(bucket.id).await?.quota)?;
                owners.get(bucket.owner.as_str()).copied().unwrap_or("main").clone_into(&mut entry.account);
                if bucket.documents.contains_key(BucketReplication::SUB_RESOURCE) {
                    export.leave_out("replication rules of buckets, and their targets");
                }
                if configured::<BucketFiles>(bucket)?.is_some_and(|files| files.team.is_some()) {
                    export.leave_out("names of team folders, which become plain buckets");
                }
                if configured::<BucketLifecycle>(bucket)?
                    .is_some_and(|rules| rules.0.minimum != lifecycle::MinimumSize::default())
                {
                    export.leave_out("minimum object sizes of lifecycle transitions");
                }
                export.setup.buckets.push(entry);
            }
            after = buckets.last().map(|bucket| bucket.name.clone());
        }
        if has_secrets {
            self.operator.entry("holdall:ExportSetup", "*").changed();
        }
        Ok(json(StatusCode::OK, &export))
    }
}

fn entry_of(bucket: &records::Bucket, quota: records::Quota) -> Result<BucketEntry, Error> {
    let trash = configured::<BucketTrash>(bucket)?;
    Ok(BucketEntry {
        name: bucket.name.clone(),
        account: String::new(),
        quota_bytes: quota.bytes,
        quota_objects: quota.objects,
        compression: configured::<BucketCompression>(bucket)?.map(|setting| setting.0),
        trash: trash.map(|trash| show_keep(trash.keep)),
        trash_bytes: trash.and_then(|trash| trash.bytes_max),
        owner_may_empty_trash: trash.and_then(|trash| trash.owner_may_empty.then_some(true)),
        settings: settings_of(bucket)?,
    })
}

/// Returns the documents that the operations of S3 would return for a bucket, without the defaults.
fn settings_of(bucket: &records::Bucket) -> Result<NamedTexts, Error> {
    fn add<C: records::Configuration>(
        settings: &mut NamedTexts,
        bucket: &records::Bucket,
        write: impl FnOnce(C) -> Reply,
    ) -> Result<(), Error> {
        settings.extend(
            configured::<C>(bucket)?.map(|setting| (C::SUB_RESOURCE.to_owned(), text(write(setting)))),
        );
        Ok(())
    }
    let (mut all, deleted) = (NamedTexts::new(), || Reply::document(Vec::new()));
    let settings = &mut all;
    add(settings, bucket, |BucketOwnership(ownership)| {
        ownership.map_or_else(deleted, reply::access::ownership)
    })?;
    add(settings, bucket, |BucketPublicAccess(block)| {
        block.map_or_else(deleted, reply::access::public_access_block)
    })?;
    add(settings, bucket, |BucketVersioning(versioning)| reply::bucket::versioning(versioning, None))?;
    add(settings, bucket, |BucketObjectLock(lock)| reply::bucket::object_lock(lock))?;
    add(settings, bucket, |BucketEncryption(rule)| Reply::document(rule.write()))?;
    add(settings, bucket, |BucketAcl(grants)| {
        reply::access::acl(&crate::ops::bucket::acl::Output { owner: bucket.owner.clone(), grants })
    })?;
    add(settings, bucket, |BucketTags(tags)| reply::access::tags(&tags))?;
    add(settings, bucket, |BucketCors(rules)| reply::configuration::cors(&rules))?;
    add(settings, bucket, |BucketWebsite(website)| reply::configuration::website(&website))?;
    add(settings, bucket, |BucketRequestPayment(pays)| reply::configuration::request_payment(pays))?;
    add(settings, bucket, |BucketAcceleration(is_on)| reply::configuration::acceleration(Some(is_on)))?;
    add(settings, bucket, |BucketNotifications(rules)| reply::configuration::notifications(&rules))?;
    add(settings, bucket, |BucketLogging(logging)| reply::configuration::logging(Some(&logging)))?;
    add(settings, bucket, |BucketPolicy(policy)| reply::access::policy(policy))?;
    if let Some(BucketLifecycle(rules)) = configured(bucket)? {
        let keys = bucket.key_expirations(&rules).map_err(crate::store::Error::from)?;
        settings.insert(
            BucketLifecycle::SUB_RESOURCE.to_owned(),
            text(Reply::document(lifecycle::write_with_keys(&rules, &keys))),
        );
    }
    for ((kind, id), configuration) in
        configured::<BucketConfigurations>(bucket)?.map(|all| all.0).unwrap_or_default()
    {
        settings.insert(
            format!("{}/{id}", kind.sub_resource()),
            text(reply::configuration::one(kind, &configuration)),
        );
    }
    Ok(all)
}

/// Returns the document in a reply.
fn text(reply: Reply) -> String {
    match reply.body {
        ReplyBody::Bytes(bytes) => String::from_utf8_lossy(&bytes).into_owned(),
        _ => String::new(),
    }
}
