//! Connects replication with the keys of this deployment, and adds and removes its targets.

use std::sync::Arc;

use super::replication_report::WITHOUT_RULE;
use super::replication_report::first_failure;
use crate::api::admin::AdminError;
use crate::api::admin::AdminErrorKind;
use crate::api::admin::ReplicationCommand;
use crate::api::admin::wire;
use crate::auth::Secret;
use crate::client::S3Client;
use crate::jobs::ContentKeys;
use crate::jobs::CopyError;
use crate::jobs::DataKeyFuture;
use crate::jobs::ProbeSource;
use crate::jobs::ReplicationJob;
use crate::jobs::ReplicationResults;
use crate::jobs::ReplicationServices;
use crate::jobs::TargetTransport;
use crate::jobs::probe_target;
use crate::jobs::replication_connection;
use crate::ops::Service;
use crate::s3::date;
use crate::s3::name::BucketName;
use crate::s3::replication::NewRule;
use crate::s3::replication::ReplicationRule;
use crate::s3::versioning::Versioning;
use crate::store;
use crate::store::REPLICATION_TARGETS_MAX;
use crate::store::Store;
use crate::store::records::BucketObjectLock;
use crate::store::records::BucketReplication;
use crate::store::records::Encryption;
use crate::store::records::ReplicationScan;
use crate::store::records::ReplicationTarget;
use crate::store::records::TargetKind;
use crate::store::refused_queue;
use crate::sys::clock::Clock;

/// Number up to which the changes that wait for a target are counted.
const WAITING_MAX: usize = 10_000;

/// Keys of this deployment.
struct DeploymentKeys(Arc<Service>);

impl ContentKeys for DeploymentKeys {
    fn data_key<'a>(&'a self, encryption: &'a Encryption) -> DataKeyFuture<'a> {
        Box::pin(async { self.0.open_own(encryption).await.map_err(|error| error.to_string()) })
    }

    fn secret(&self, sealed: &[u8], arn: &str) -> Result<Secret, String> {
        let opened = self.0.iam().master_key().open(sealed, arn).map_err(|error| error.to_string())?;
        let text = String::from_utf8(opened.to_vec()).map_err(|_| "the secret is no UTF-8".to_owned())?;
        Ok(Secret::new(text))
    }
}

/// State that the replication job and the admin API share.
#[derive(Clone)]
pub struct ReplicationControl {
    transport: Arc<dyn TargetTransport>,
    results: Arc<ReplicationResults>,
    clock: Arc<dyn Clock>,
}

impl ReplicationControl {
    pub fn new(clock: &Arc<dyn Clock>) -> Self {
        let transport = Arc::new(S3Client::new(Arc::clone(clock)));
        Self { transport, results: Arc::default(), clock: Arc::clone(clock) }
    }

    /// Creates the job.
    pub fn job(self, store: Arc<Store>, service: Arc<Service>) -> ReplicationJob {
        let keys = Arc::new(DeploymentKeys(service));
        let services = ReplicationServices { transport: self.transport, keys, results: self.results };
        ReplicationJob::new(store, self.clock, services)
    }

    /// Runs a command of an operator. Returns the targets that it is about.
    pub async fn run(
        &self,
        store: &Store,
        service: &Arc<Service>,
        command: ReplicationCommand,
    ) -> Result<Vec<wire::ReplicationTarget>, AdminError> {
        match command {
            ReplicationCommand::List => {
                let mut all = Vec::new();
                for target in store.job_state().replication_targets().await? {
                    all.push(self.document(store, target.record).await?);
                }
                Ok(all)
            }
            ReplicationCommand::Add(new) => {
                let target = self.add(store, service, &new).await?;
                Ok(vec![self.document(store, target).await?])
            }
            ReplicationCommand::Remove(id, force) => {
                let target = find(store, &id).await?;
                let waiting = self.document(store, target.clone()).await?.waiting;
                if waiting > 0 && !force {
                    let reason = format!(
                        "changes wait for this target ({waiting}), and would be lost; --force removes it"
                    );
                    return Err(AdminError::new(AdminErrorKind::Conflict, reason));
                }
                if let Ok(bucket) = BucketName::new(&target.bucket) {
                    service.forget_replication_rules(&bucket, &target.arn()).await?;
                }
                store.job_state().forget_replication_target(&target).await?;
                Ok(Vec::new())
            }
            ReplicationCommand::Check(id) => {
                let target = find(store, &id).await?;
                self.probe(store, service, &target).await?;
                Ok(vec![self.document(store, target).await?])
            }
            ReplicationCommand::Pass(id, pass) => {
                let target = find(store, &id).await?;
                let (compares, repairs) = (pass.compare, pass.repair);
                let scan = ReplicationScan {
                    compares,
                    repairs,
                    begun: self.clock.now(),
                    ..ReplicationScan::default()
                };
                store.job_state().put_replication_scan(&id, &scan).await?;
                Ok(vec![self.document(store, target).await?])
            }
        }
    }

    /// Adds a target with its rule, or replaces the credentials of a target.
    async fn add(
        &self,
        store: &Store,
        service: &Arc<Service>,
        new: &wire::NewReplicationTarget,
    ) -> Result<ReplicationTarget, AdminError> {
        let name = BucketName::new(&new.bucket).map_err(|error| AdminError::invalid(error.to_string()))?;
        let (endpoint, remote_bucket) = place(&new.url)?;
        let mut targets = store.job_state().replication_targets().await?.into_iter().map(|row| row.record);
        let same = targets.find(|same| {
            (&same.bucket, &same.endpoint, &same.remote_bucket) == (&new.bucket, &endpoint, &remote_bucket)
        });
        let mut lacks_rules = false;
        if let Some(same) = same {
            let mut rules = service.replication(&name).await?.unwrap_or_default().rules;
            rules.retain(|rule| rule.destination == same.arn());
            lacks_rules = rules.is_empty();
            let has_options = |rule: &ReplicationRule| {
                new.prefix.as_ref().is_none_or(|prefix| *prefix == rule.prefix)
                    && (!new.deletes || rule.copies_deletes)
            };
            if !lacks_rules && !rules.iter().any(has_options) {
                let reason = format!(
                    "the target {} exists with another prefix, or without deletions. Change its rule with PutBucketReplication, or remove the target and add it again",
                    same.id
                );
                return Err(AdminError::new(AdminErrorKind::Conflict, reason));
            }
        }
        let target = self.add_target(store, service, new).await?;
        let rule = NewRule {
            id: &target.id,
            prefix: new.prefix.as_deref().unwrap_or_default(),
            copies_deletes: new.deletes,
            copies_existing: !new.new_only,
        };
        service.add_replication_rule(&name, &target, &rule).await?;
        if lacks_rules {
            service.catch_up(&target.id).await?;
        }
        Ok(target)
    }

    /// Finds out what the server of a target does with copies.
    async fn probe(
        &self,
        store: &Store,
        service: &Arc<Service>,
        target: &ReplicationTarget,
    ) -> Result<TargetKind, AdminError> {
        let name = BucketName::new(&target.bucket).map_err(|error| AdminError::invalid(error.to_string()))?;
        store.refresh().await?;
        let bucket = store.buckets().get(&name).await?;
        let bucket = bucket.ok_or_else(|| AdminError::unknown(format!("there is no bucket {name}")))?;
        let has_lock = bucket.record.configuration::<BucketObjectLock>();
        let has_lock = has_lock.map_err(store::Error::from)?.is_some();
        let versioning = bucket.record.versioning().map_err(store::Error::from)?;
        if versioning != Versioning::Enabled {
            let reason = format!("the bucket {name} has no versioning; enable it first");
            return Err(AdminError::new(AdminErrorKind::Conflict, reason));
        }
        let secret = DeploymentKeys(Arc::clone(service)).secret(&target.secret, &target.arn());
        let secret = secret.map_err(|reason| AdminError::new(AdminErrorKind::Internal, reason))?;
        let connection = replication_connection(target, secret);
        let source = ProbeSource { store, bucket: bucket.record.id, has_lock, now: self.clock.now() };
        let probed = probe_target(&self.transport, connection, &target.remote_bucket, source).await;
        probed.map_err(|error| match error {
            CopyError::Refused(reason) => AdminError::new(AdminErrorKind::Conflict, with_hint(reason)),
            CopyError::Unavailable(reason) => {
                let message = format!("the target cannot be used: {}", with_hint(reason));
                AdminError::new(AdminErrorKind::Unavailable, message)
            }
        })
    }

    /// Checks a target and adds it, without a rule that uses it.
    pub(crate) async fn add_target(
        &self,
        store: &Store,
        service: &Arc<Service>,
        new: &wire::NewReplicationTarget,
    ) -> Result<ReplicationTarget, AdminError> {
        let (endpoint, remote_bucket) = place(&new.url)?;
        let existing = store.job_state().replication_targets().await?;
        let count = existing.len();
        let bucket = store.buckets().get_by_name(&new.bucket).await?;
        let is_same = |target: &ReplicationTarget| {
            bucket.as_ref().is_some_and(|bucket| target.belongs_to(&bucket.record))
                && (&target.endpoint, &target.remote_bucket) == (&endpoint, &remote_bucket)
        };
        // The bucket can be from a clock that was ahead.
        let now =
            bucket.as_ref().map(|bucket| bucket.record.created).unwrap_or_default().max(self.clock.now());
        // The same target again: its credentials are replaced, and everything that waits stays.
        let same = existing.into_iter().map(|target| target.record).find(is_same);
        if same.is_none() && count >= REPLICATION_TARGETS_MAX {
            let reason = format!("a deployment can have {REPLICATION_TARGETS_MAX} replication targets");
            return Err(AdminError::new(AdminErrorKind::Conflict, reason));
        }
        let (id, added) = match same {
            Some(same) => (same.id, same.added),
            None => (store.new_upload_id().to_string()[..8].to_owned(), now),
        };
        let mut target = ReplicationTarget {
            id,
            bucket: new.bucket.clone(),
            endpoint,
            remote_bucket,
            region: new.region.clone().unwrap_or_else(|| "us-east-1".to_owned()),
            access_key: new.access_key.clone(),
            secret: Vec::new(),
            kind: TargetKind::Other,
            added,
        };
        target.secret = service.seal_secret(new.secret_key.as_bytes(), &target.arn());
        target.kind = self.probe(store, service, &target).await?;
        store.job_state().put_replication_target(&target).await?;
        Ok(target)
    }

    pub(super) async fn document(
        &self,
        store: &Store,
        target: ReplicationTarget,
    ) -> Result<wire::ReplicationTarget, AdminError> {
        let (arn, jobs) = (target.arn(), store.job_state());
        let waiting = jobs.events_for(&arn, None, WAITING_MAX).await?;
        let refused = jobs.waiting_events(&[refused_queue(&arn)]).await?;
        let pass = jobs.replication_scan(&target.id).await?;
        let results = self.results.of(&arn);
        let has_rule = match BucketName::new(&target.bucket) {
            Ok(name) => match store.buckets().get(&name).await? {
                Some(bucket) => bucket.record.shared::<BucketReplication>(),
                None => Ok(None),
            },
            Err(_) => Ok(None),
        };
        let has_rule = has_rule.map_err(store::Error::from)?;
        let has_rule = has_rule
            .is_some_and(|rules| rules.0.rules.iter().any(|rule| rule.is_enabled && rule.destination == arn));
        let without_rule = (!has_rule).then(|| WITHOUT_RULE.to_owned());
        let refusal = first_failure(store, &refused_queue(&arn)).await?;
        // Another server may serve the target.
        let error = results.last_error.or(jobs.replication_state(&target.id).await?.error);
        let bytes = |event: &crate::store::records::Event| event.content.map_or(0, |(size, _)| size);
        let oldest = waiting.first().map(|(_, event)| event.record.at).into_iter().chain(refused.1).min();
        Ok(wire::ReplicationTarget {
            id: target.id,
            arn,
            bucket: target.bucket,
            url: format!("{}/{}", target.endpoint, target.remote_bucket),
            exact: target.kind.keeps_versions(),
            waiting: (waiting.len() + refused.0) as u64,
            waiting_bytes: waiting.iter().map(|(_, event)| bytes(&event.record)).sum(),
            refused: refused.0 as u64,
            oldest: oldest.map(date::iso),
            copied: results.copied,
            copied_bytes: results.copied_bytes,
            last_copied: results.last_copied.map(date::iso),
            last_error: error.or(refusal).or(without_rule),
            pass: pass.map(pass_document),
        })
    }
}

fn pass_document(scan: ReplicationScan) -> wire::ReplicationPass {
    wire::ReplicationPass {
        compare: scan.compares,
        repair: scan.repairs,
        begun: date::iso(scan.begun),
        ended: (scan.ended.as_millis() > 0).then(|| date::iso(scan.ended)),
        position: scan.cursor,
        checked: scan.checked,
        queued: scan.queued,
        missing: scan.missing,
        different: scan.different,
        extra: scan.extra,
        examples: scan.examples,
    }
}

/// Adds the probable reason to an error that does not explain itself.
fn with_hint(reason: String) -> String {
    let hint = match () {
        () if reason.contains("InvalidContentType") => "the server may expect http:// in the URL",
        () if reason.contains("404") => {
            "the URL must have the address of an S3 listener and an existing bucket"
        }
        () => return reason,
    };
    format!("{reason}; {hint}")
}

pub(super) async fn find(store: &Store, id: &str) -> Result<ReplicationTarget, AdminError> {
    let targets = store.job_state().replication_targets().await?;
    let found = targets.into_iter().map(|target| target.record).find(|target| target.id == id);
    found.ok_or_else(|| {
        AdminError::unknown(format!(
            "there is no replication target {id:?}; `holdall replication list` shows the ids"
        ))
    })
}

/// Splits the URL of a bucket: `https://s3.example.com/bucket`.
fn place(url: &str) -> Result<(String, String), AdminError> {
    let invalid = || {
        AdminError::invalid(
            "url must be the URL of a bucket without credentials, such as https://s3.example.com/backup",
        )
    };
    let (scheme, rest) = url.trim_end_matches('/').split_once("://").ok_or_else(invalid)?;
    let (host, bucket) = rest.split_once('/').ok_or_else(invalid)?;
    let is_valid = matches!(scheme, "http" | "https")
        && !host.is_empty()
        && !host.contains(['@', '?', '#', ' '])
        && BucketName::new(bucket).is_ok();
    if is_valid { Ok((format!("{scheme}://{host}"), bucket.to_owned())) } else { Err(invalid()) }
}

#[cfg(test)]
#[path = "replication_control_tests.rs"]
mod tests;
