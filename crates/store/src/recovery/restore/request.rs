//! Finds the source and the target of a restore to a time, and checks that the history is complete.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use super::refuse;
use crate::base::AccountId;
use crate::base::MAIN_CANONICAL_ID;
use crate::base::Timestamp;
use crate::meta::keys::identity;
use crate::meta::records;
use crate::meta::records::AccountName;
use crate::meta::records::BucketCompression;
use crate::meta::records::BucketEncryption;
use crate::meta::records::BucketImportSource;
use crate::meta::records::BucketIsLocal;
use crate::meta::records::BucketLifecycle;
use crate::meta::records::BucketListeners;
use crate::meta::records::BucketObjectLock;
use crate::meta::records::BucketOwnership;
use crate::meta::records::BucketPublicAccess;
use crate::meta::records::BucketReplication;
use crate::meta::records::BucketTrash;
use crate::meta::records::BucketVersioning;
use crate::meta::records::Configuration as _;
use crate::meta::records::Quota;
use crate::meta::records::RestoreSource;
use crate::meta::records::RestoreTask;
use crate::meta::records::TrashedBucket;
use crate::recovery::RecoveryError;
use crate::recovery::restore::Restores;
use crate::recovery::restore::expiry::ExpiryRules;
use crate::recovery::restore::keys::RestoreScope;
use crate::s3::date;
use crate::s3::name::BucketName;
use crate::s3::versioning::Versioning;
use crate::store::Bucket;
use crate::store::Error;
use crate::sys::timer;

const IDLE_RULES: &str = "replication rules are not restored if their target was removed, or if versioning is suspended; run `holdall \
                          replication add` again";

const ORPHANED: &str = "the account of the bucket was deleted, so the main account gets it, without its policy and rules, and with ACLs disabled";

/// Settings that a restore does not change in a bucket that exists: they cannot be taken back, or no client has made them.
const NEVER_REPLACED: [&str; 9] = [
    records::BucketFiles::SUB_RESOURCE,
    BucketVersioning::SUB_RESOURCE,
    BucketObjectLock::SUB_RESOURCE,
    BucketTrash::SUB_RESOURCE,
    BucketCompression::SUB_RESOURCE,
    BucketListeners::SUB_RESOURCE,
    BucketIsLocal::SUB_RESOURCE,
    BucketImportSource::SUB_RESOURCE,
    records::BucketImportedSettings::SUB_RESOURCE,
];

/// Settings that a bucket with another name gets. The others name the bucket, give rights, or would delete or send objects.
const FOR_NEW_NAME: [&str; 7] = [
    BucketVersioning::SUB_RESOURCE,
    BucketObjectLock::SUB_RESOURCE,
    BucketTrash::SUB_RESOURCE,
    BucketCompression::SUB_RESOURCE,
    BucketEncryption::SUB_RESOURCE,
    BucketOwnership::SUB_RESOURCE,
    BucketPublicAccess::SUB_RESOURCE,
];

/// A restore to a time, as an administrator asks for it.
#[derive(Debug, Clone)]
pub struct TimeRestore {
    pub bucket: BucketName,
    pub prefix: String,
    pub to: Timestamp,
    /// Name of a new bucket for the objects.
    pub into: Option<BucketName>,
    /// `true` if a bucket that exists also gets the settings of that time.
    pub settings: bool,
}

/// A restore that can be done.
#[derive(Debug)]
pub struct CheckedRestore {
    pub scope: RestoreScope,
    /// Quota of the target, if the restore creates the target.
    pub creates: Option<Quota>,
    /// Facts that the administrator must know, one sentence each.
    pub notes: Vec<String>,
    /// The source with the settings of that time.
    past: records::Bucket,
}

/// The account that an earlier row of a bucket names.
#[derive(Clone, Copy, PartialEq, Eq)]
enum FormerOwner {
    Main,
    Additional(AccountId),
    Deleted,
}

/// The bucket that had a name at a time.
struct PastBucket {
    last: records::Bucket,
    quota: Quota,
    complete_since: Option<Timestamp>,
}

impl Restores<'_> {
    /// Checks a restore, and changes nothing.
    pub async fn check(self, request: &TimeRestore) -> Result<CheckedRestore, RecoveryError> {
        let TimeRestore { bucket: name, prefix, to, into, settings } = request;
        if *to > self.store.clock.now() {
            return refuse(format!("{} is in the future", date::iso(*to)));
        }
        let PastBucket { last, quota, complete_since } = self.bucket_at(name, *to).await?;
        let (mut past, mut notes) = (self.store.trash().settings_at(&last, *to).await?, Vec::new());
        if complete_since.is_none_or(|since| since > *to) {
            let gap = complete_since.map_or_else(
                || format!("the trash of {name} is off"),
                |since| format!("the trash of {name} is complete only since {}", date::iso(since)),
            );
            if last.versioning()? != Versioning::Enabled {
                return refuse(format!(
                    "{gap}, and it keeps no versions, so its state at {} is unknown",
                    date::iso(*to)
                ));
            }
            notes.push(format!("{gap}, so versions that were deleted permanently may be missing"));
        }
        let (mut target, creates) =
            match (into, self.store.buckets().get(into.as_ref().unwrap_or(name)).await?) {
                (Some(into), Some(_)) => return refuse(format!("the bucket {into} exists; name a new one")),
                (None, Some(live)) if live.record.id != past.id && live.record.owner != past.owner => {
                    return refuse(format!(
                        "the name {name} belongs to another account now; restore into a new bucket"
                    ));
                }
                (None, Some(live)) => {
                    notes.extend(self.check_successor(&live.record, &last)?);
                    (live.record.clone(), None)
                }
                // A bucket that is created again keeps its id, and so its trash. Its versioning can only have advanced.
                (None, None) => (with_settings(last.clone(), &past), Some(quota)),
                (Some(into), None) => (self.renamed(last.clone(), into), Some(Quota::default())),
            };
        if into.is_none()
            && (*settings || creates.is_some())
            && self.drop_idle_rules(&mut past, &target).await?
        {
            notes.push(IDLE_RULES.to_owned());
            if creates.is_some() {
                target = with_settings(target, &past);
            }
        }
        if creates.is_some() {
            notes.extend(self.check_creation(&last, &target, into.is_none()).await?);
        }
        let changed = differing_settings(&target, &past);
        if creates.is_none() && !changed.is_empty() {
            let effect = if *settings {
                "they are restored"
            } else {
                "they stay, unless you also restore the settings"
            };
            notes.push(format!("these settings were different then: {}; {effect}", changed.join(", ")));
        }
        let rules = if *settings && creates.is_none() { &past } else { &target };
        if rules.documents.contains_key(BucketLifecycle::SUB_RESOURCE) {
            notes.push("restored objects keep their dates, so the lifecycle rules of the bucket may delete them again".to_owned());
        }
        let rules = ExpiryRules::of(self.store, rules);
        let target = Arc::new(Bucket { revision: 0, record: target });
        let (prefix, is_undo) = (prefix.clone(), self.is_undo(past.id, *to).await?);
        let scope = RestoreScope { source: past.id, target, prefix, to: *to, is_undo, started: None, rules };
        Ok(CheckedRestore { scope, creates, notes, past })
    }

    /// Checks a bucket that a restore creates, and returns a sentence that says who gets access to it. `last` is the last row of its source.
    async fn check_creation(
        self,
        last: &records::Bucket,
        new: &records::Bucket,
        keeps_name: bool,
    ) -> Result<Option<String>, RecoveryError> {
        self.refuse_later_target(new).await?;
        if self.owner_of(new).await? == FormerOwner::Deleted {
            return Ok(Some(ORPHANED.to_owned()));
        }
        let changed = differing_settings(last, new).join(", ");
        Ok((keeps_name && !changed.is_empty()).then(|| {
            format!("these settings were changed or removed before the deletion, and return as they were then: {changed}")
        }))
    }

    /// Refuses while a later bucket with the name has left a replication target. A restored bucket keeps its date of creation, so that
    /// would pass for its own, with the credentials of another account.
    async fn refuse_later_target(self, bucket: &records::Bucket) -> Result<(), RecoveryError> {
        let deletions = self.store.trash().deleted_buckets(Some(&bucket.name)).await?;
        let Some(deleted) = deletions.iter().rfind(|row| row.bucket.id == bucket.id).map(|row| row.at) else {
            return Ok(());
        };
        let targets = self.store.job_state().replication_targets().await?;
        match targets.iter().any(|row| row.record.belongs_to(bucket) && row.record.added > deleted) {
            true => refuse(
                "a later bucket of this name has left a replication target; run `holdall job start replication`, which removes \
                 it, and try again",
            ),
            false => Ok(()),
        }
    }

    /// Removes the replication rules from earlier settings that would copy nothing in this bucket. Returns whether there were any.
    async fn drop_idle_rules(
        self,
        past: &mut records::Bucket,
        bucket: &records::Bucket,
    ) -> Result<bool, Error> {
        let Some(BucketReplication(mut replication)) = past.configuration()? else { return Ok(false) };
        let mut targets = self.store.job_state().replication_targets().await?;
        let is_versioned = bucket.versioning()? == Versioning::Enabled;
        targets.retain(|target| is_versioned && target.record.belongs_to(bucket));
        let count = replication.rules.len();
        replication.rules.retain(|rule| targets.iter().any(|target| target.record.arn() == rule.destination));
        match replication.rules.len() {
            left if left == count => return Ok(false),
            0 => past.forget::<BucketReplication>(),
            _ => past.configure(&BucketReplication(replication)),
        }
        Ok(true)
    }

    /// Creates the target or restores its settings, and stores the restore for the job.
    pub async fn start(self, request: &TimeRestore) -> Result<(String, RestoreTask), RecoveryError> {
        self.store.role().check_primary().await?;
        let CheckedRestore { scope, creates, past, .. } = self.check(request).await?;
        let target = &scope.target.record;
        self.check_idle(&target.name).await?;
        // Changes of this millisecond would count as earlier ones, and an undo would keep them.
        let started = self.store.clock.now();
        timer::sleep(Duration::from_millis(1)).await;
        self.end_exposing_shares(&scope).await?;
        match creates {
            Some(quota) => self.create_bucket(target.clone(), quota).await?,
            None if request.settings => {
                let change = |row: &mut records::Bucket| {
                    *row = with_settings(row.clone(), &past);
                    Ok(())
                };
                self.store.buckets().change::<Error>(&scope.target, change).await?;
            }
            None => {}
        }
        let source = RestoreSource::History {
            bucket: scope.source,
            name: past.name,
            prefix: scope.prefix.clone(),
            to: scope.to,
        };
        Ok(self.add(source, (&target.name, target.id), started).await?)
    }

    /// Checks that a bucket can take the objects of a deleted one that had its name. Returns a note if they are two buckets.
    fn check_successor(
        self,
        live: &records::Bucket,
        deleted: &records::Bucket,
    ) -> Result<Option<String>, RecoveryError> {
        if live.id == deleted.id {
            return Ok(None);
        }
        let has_versions = live.versioning()? == Versioning::Enabled;
        let has_lock =
            |bucket: &records::Bucket| bucket.documents.contains_key(BucketObjectLock::SUB_RESOURCE);
        let lacks = [
            ("versioning", deleted.versioning()? != Versioning::Never && !has_versions),
            ("object lock", has_lock(deleted) && !has_lock(live)),
            ("trash", !has_versions && self.store.trash().keep_of(live)?.is_none()),
        ];
        let fact = format!("the bucket {} of that time was deleted", live.name);
        match lacks.into_iter().find(|(_, is_lacking)| *is_lacking) {
            Some((what, _)) => refuse(format!(
                "{fact}, and the new one has no {what}; turn that on, delete the new bucket, or use --into"
            )),
            None => {
                Ok(Some(format!("{fact}; the new one gets its objects, and keeps its own quota and trash")))
            }
        }
    }

    /// Returns the bucket that had a name at a time.
    async fn bucket_at(self, name: &BucketName, at: Timestamp) -> Result<PastBucket, RecoveryError> {
        let (trash, live) = (self.store.trash(), self.store.buckets().get(name).await?);
        // Restored buckets keep their dates, so only the order of the deletions tells which one had the name.
        let mut deleted_next = None;
        let visit = |row: TrashedBucket| {
            deleted_next = deleted_next.or((row.is_deleted && row.at > at).then_some(row.bucket.id));
        };
        trash.visit_buckets(Some(name.as_str()), visit).await?;
        let had_name =
            |bucket: &records::Bucket| bucket.created <= at && deleted_next.is_none_or(|id| id == bucket.id);
        if let Some(live) = live.as_ref().filter(|live| had_name(&live.record)) {
            let complete_since = trash.complete_since(&live.record).await?;
            return Ok(PastBucket { last: live.record.clone(), quota: Quota::default(), complete_since });
        }
        let deleted = trash.deleted_buckets(Some(name.as_str())).await?;
        let Some(found) = deleted.iter().rfind(|row| had_name(&row.bucket) && at < row.at) else {
            let (time, last) = (date::iso(at), deleted.last());
            return Err(RecoveryError::Unknown(match (live, last) {
                (_, Some(last)) => {
                    let (from, to) = (date::iso(last.bucket.created), date::iso(last.at));
                    format!(
                        "there was no bucket {name} at {time}; the trash has one that existed from {from} to {to}"
                    )
                }
                (Some(live), None) => format!(
                    "the bucket {name} was created at {}, after {time}",
                    date::iso(live.record.created)
                ),
                (None, None) => format!("there is no bucket {name}, and none in the trash"),
            }));
        };
        let complete_since = trash.after_horizon(found.bucket.id, found.trash_since).await?;
        Ok(PastBucket { last: found.bucket.clone(), quota: found.quota, complete_since })
    }

    /// Returns the row of a new bucket that is like another one.
    pub(in crate::recovery) fn renamed(self, bucket: records::Bucket, name: &BucketName) -> records::Bucket {
        let (id, created) = (self.store.new_bucket_id(), self.store.clock.now());
        let mut new = records::Bucket { id, name: name.as_str().to_owned(), created, ..bucket.clone() };
        new.replace_documents(&records::Documents::default(), |name| !FOR_NEW_NAME.contains(&name));
        new
    }

    async fn owner_of(self, bucket: &records::Bucket) -> Result<FormerOwner, Error> {
        // The main account has no row.
        if bucket.owner == MAIN_CANONICAL_ID {
            return Ok(FormerOwner::Main);
        }
        let row = self.store.metadata.get::<AccountName>(&identity::account_name(&bucket.owner)).await?;
        Ok(row.map_or(FormerOwner::Deleted, |row| FormerOwner::Additional(row.record.account)))
    }

    /// Creates a bucket from an earlier row. If its account is gone, the main account gets it, without the settings that give rights or send data.
    pub(in crate::recovery) async fn create_bucket(
        self,
        mut bucket: records::Bucket,
        quota: Quota,
    ) -> Result<(), RecoveryError> {
        let owner = self.owner_of(&bucket).await?;
        if owner == FormerOwner::Deleted {
            tracing::warn!(bucket = bucket.name, "{ORPHANED}");
            MAIN_CANONICAL_ID.clone_into(&mut bucket.owner);
            let goes = |name: &str| !FOR_NEW_NAME.contains(&name) && !NEVER_REPLACED.contains(&name);
            bucket.replace_documents(&records::Documents::default(), goes);
            // This disables the ACLs of its objects, and gives those to the new owner.
            bucket.forget::<BucketOwnership>();
        }
        bucket.forget::<BucketListeners>();
        if self.store.metadata.usage(bucket.id).await?.is_none() {
            self.store.uploads().forget_all(bucket.id).await?;
        }
        let name = bucket.name.clone();
        let account =
            if let FormerOwner::Additional(id) = owner { Some(identity::account(id)) } else { None };
        let row = Bucket { revision: 0, record: bucket.clone() };
        if self.store.buckets().create(bucket, account.as_ref()).await?.is_err() {
            return refuse(format!("a bucket {name} was created meanwhile"));
        }
        if quota != Quota::default() {
            let set = self.store.buckets().set_quota(&row, quota).await;
            set.map_err(|_| {
                Error::unavailable(format!("the bucket {name} was created, but its quota could not be set"))
            })?;
        }
        Ok(())
    }
}

/// Returns a bucket with those settings of an earlier row that can be taken back.
fn with_settings(mut bucket: records::Bucket, past: &records::Bucket) -> records::Bucket {
    bucket.replace_documents(&past.documents, |name| !NEVER_REPLACED.contains(&name));
    bucket
}

/// Returns the names of the settings that [`with_settings`] would change.
fn differing_settings(now: &records::Bucket, past: &records::Bucket) -> Vec<String> {
    let names: BTreeSet<&String> = now.documents.keys().chain(past.documents.keys()).collect();
    let differs = |name: &&String| {
        now.documents.get(*name) != past.documents.get(*name) && !NEVER_REPLACED.contains(&name.as_str())
    };
    names.into_iter().filter(differs).cloned().collect()
}
