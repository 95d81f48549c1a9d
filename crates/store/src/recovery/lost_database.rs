//! Gives up the buckets of a lost database, so that the other databases can go on and a backup can bring them back.
//!
//! Backups fail until the database is removed, which is the last step. So an interrupted command can be repeated.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::base::BucketId;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::records;
use crate::recovery::Recovery as _;
use crate::recovery::RecoveryError;
use crate::recovery::refuse;
use crate::store::Error;
use crate::store::Store;
use crate::store::bucket_index::write_bucket;

/// Time for which no part is deleted afterwards. A restore would have to wait for each part that the sweep has queued.
const HOLD: Duration = Duration::from_secs(24 * 3600);

/// The buckets of a lost database, with their shares and the members of team folders.
pub struct LostBuckets {
    pub buckets: Vec<records::Bucket>,
    pub shares: Vec<records::FileShare>,
}

fn names_of(buckets: &[records::Bucket]) -> BTreeSet<&str> {
    buckets.iter().map(|bucket| bucket.name.as_str()).collect()
}

/// Returns the lost buckets. Refuses if they must not be given up now.
pub async fn lost_buckets(
    store: &Store,
    is_lost: &impl Fn(BucketId) -> bool,
) -> Result<LostBuckets, RecoveryError> {
    let role = store.role().current().await?;
    if !role.is_primary() {
        return refuse(
            "the other site has these buckets; start this one on empty engines, and run `holdall site add` there",
        );
    }
    if role.has_standby() {
        return refuse(
            "the standby has these buckets, and would delete them too; run `holdall site promote` there, or `holdall site remove` here",
        );
    }
    for (id, task) in store.restores().list().await? {
        if task.ended.is_none() && task.error.is_none() && is_lost(task.bucket_id) {
            return refuse(format!("a restore writes to this database; run `holdall restore cancel {id}`"));
        }
    }
    let mut lost = Vec::new();
    let collect = async |buckets: &[records::Bucket]| {
        lost.extend(buckets.iter().filter(|bucket| is_lost(bucket.id)).cloned());
        Ok(())
    };
    store.engines().visit_buckets(collect).await?;
    let shares = store.sharing().shares_in(&names_of(&lost)).await?;
    Ok(LostBuckets { buckets: lost, shares })
}

/// Deletes all that the first database has of these buckets. Shares and links end before a name is free.
pub async fn give_up(
    store: &Store,
    lost: &LostBuckets,
    is_lost: &impl Fn(BucketId) -> bool,
) -> Result<(), Error> {
    store.begin_backup_branch().await?;
    if let Some((first, _)) = store.engines().shared_engines() {
        first.refresh_mark().await?;
        first
            .hold(first.state().hold_until.map_or(HOLD, |until| until.since(store.shared_time()).max(HOLD)))
            .await?;
    }
    let names = names_of(&lost.buckets);
    store.sharing().end_grants_in(&names).await?;
    for key in names.into_iter().map(keys::bucket) {
        while let Some(row) =
            store.metadata.get::<records::Bucket>(&key).await?.filter(|row| is_lost(row.record.id))
        {
            let mut transaction = Transaction::new();
            transaction.expect_unchanged(key.clone(), Some(row.revision));
            write_bucket(&mut transaction, Some(&row.record), None);
            transaction.delete(keys::bucket_usage_history(row.record.id));
            store.try_commit(transaction).await?;
        }
    }
    forget_trashed_buckets(store, is_lost).await
}

/// Deletes the buckets in the trash whose entries are lost. A restore would bring them back empty.
async fn forget_trashed_buckets(store: &Store, is_lost: &impl Fn(BucketId) -> bool) -> Result<(), Error> {
    let mut after = None;
    loop {
        let rows = store.trash().bucket_rows(None, after).await?;
        let Some((last, _)) = rows.last() else { return Ok(()) };
        after = Some(last.clone());
        for (key, row) in rows.into_iter().filter(|(_, row)| is_lost(row.record.bucket.id)) {
            store.delete_row(key, Some(row.revision)).await?;
        }
    }
}
