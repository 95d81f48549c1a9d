//! Gives up all that only a lost master key can open, and keeps the rest. No server may run. If the process stops after a step,
//! the same call continues:
//!
//! 1. The secrets, and the versions and uploads that the key encrypts, are deleted.
//! 2. The caller stores a new master key. Until then, no server starts.

use std::collections::HashMap;
use std::sync::Arc;

use serde::Serialize;

use crate::base::BucketId;
use crate::meta::ColumnFamily;
use crate::meta::ParsedKey;
use crate::meta::RowKey;
use crate::meta::Stored;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::keys::SystemRow;
use crate::meta::keys::catalogue::AfterKeyLoss;
use crate::meta::keys::catalogue::is_declared;
use crate::meta::keys::identity;
use crate::meta::keys::recovery;
use crate::meta::keys::trash::TrashKey;
use crate::meta::records;
use crate::meta::records::Empty;
use crate::meta::records::Encryption;
use crate::meta::records::Login;
use crate::meta::records::Record;
use crate::meta::records::SiteState;
use crate::meta::records::Upload;
use crate::meta::records::UserProfile;
use crate::recovery::Recovery as _;
use crate::recovery::RecoveryError;
use crate::s3::name::ObjectKey;
use crate::store::Bucket;
use crate::store::ChangeOrigin;
use crate::store::Error;
use crate::store::Object;
use crate::store::Store;
use crate::store::trash::entries::TrashEntry;

/// Rows read at once.
const PAGE: usize = 1000;

/// A thing that cannot be used without the master key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct LostItem {
    pub kind: &'static str,
    pub name: String,
}

/// One pass over all rows that may need the master key.
struct LostKeyPass<'a, F> {
    store: &'a Store,
    deletes: bool,
    report: F,
    buckets: HashMap<BucketId, Arc<Bucket>>,
}

/// Reports all that needs the master key. With `deletes`, it is also deleted.
pub async fn give_up_master_key(
    store: &Store,
    deletes: bool,
    report: impl FnMut(LostItem),
) -> Result<(), RecoveryError> {
    let mut pass = LostKeyPass { store, deletes, report, buckets: HashMap::new() };
    // A standby may have the only readable copy, so these deletions must not reach it.
    if let Some(site) = store.metadata.get::<SiteState>(&recovery::site()).await? {
        pass.found(
            "link to the other site",
            site.record.standby.unwrap_or_else(|| "(this site becomes a primary)".to_owned()),
        );
        pass.delete([recovery::site()]).await?;
    }
    pass.each(keys::bucket(""), async |pass, _, bucket: Stored<records::Bucket>| {
        pass.buckets.insert(bucket.record.id, Arc::new(bucket));
        Ok(())
    })
    .await?;
    pass.secrets().await?;
    pass.each(keys::all(ColumnFamily::Identity), LostKeyPass::identity).await?;
    // Older versions go first, so that none of them becomes the latest one meanwhile.
    for family in [ColumnFamily::Version, ColumnFamily::Current] {
        pass.each(keys::all(family), LostKeyPass::version).await?;
    }
    pass.each(keys::all_open_uploads(), LostKeyPass::upload).await
}

impl<F: FnMut(LostItem)> LostKeyPass<'_, F> {
    fn found(&mut self, kind: &'static str, name: String) {
        (self.report)(LostItem { kind, name });
    }

    async fn each<R: Record>(
        &mut self,
        prefix: RowKey,
        visit: impl AsyncFn(&mut Self, RowKey, Stored<R>) -> Result<(), RecoveryError>,
    ) -> Result<(), RecoveryError> {
        let mut after = None;
        loop {
            let rows = self.store.metadata.scan::<R>(prefix.clone(), after, PAGE).await?;
            after = rows.get(PAGE - 1).map(|(row, _)| row.clone());
            for (row, record) in rows {
                visit(self, row, record).await?;
            }
            if after.is_none() {
                return Ok(());
            }
        }
    }

    async fn delete(&self, rows: impl IntoIterator<Item = RowKey>) -> Result<(), RecoveryError> {
        if self.deletes {
            let mut transaction = Transaction::new();
            rows.into_iter().for_each(|row| transaction.delete(row));
            self.store.try_commit(transaction).await?;
            self.store.refresh().await?;
        }
        Ok(())
    }

    /// Finds the secrets of targets. Replication targets stay, so that their queues show what they lack.
    async fn secrets(&mut self) -> Result<(), RecoveryError> {
        for target in self.store.job_state().replication_targets().await? {
            self.found("secret of the replication target", target.record.arn());
        }
        for plan in self.store.backups().plans().await? {
            self.found("plan of the backups to", plan.name);
        }
        self.each(keys::event_target(""), async |pass, row, _: Stored<Empty>| {
            pass.found("event target", row.describe().rsplit('/').next().unwrap_or_default().to_owned());
            Ok(())
        })
        .await?;
        for kind in SystemRow::all().filter(|row| row.kind().after_key_loss == AfterKeyLoss::Goes) {
            self.each(kind.row(), async |pass, row, _: Stored<Empty>| pass.delete([row]).await).await?;
        }
        Ok(())
    }

    async fn identity(&mut self, row: RowKey, _: Stored<Empty>) -> Result<(), RecoveryError> {
        use identity::Kind as K;
        let Some(ParsedKey::Identity(kind)) = row.parse() else { return Ok(()) };
        match kind {
            K::AccessKey => self.found("access key", identity::id_in(&row)),
            K::ShareLink => self.found("share link", identity::id_in(&row)),
            K::Invitation => self.found("invitation", identity::names(&row).concat()),
            K::User => self.password(&row).await?,
            _ => {}
        }
        if is_declared(&row, |kind| kind.after_key_loss == AfterKeyLoss::Goes) {
            self.delete([row]).await
        } else {
            Ok(())
        }
    }

    /// Removes the password of a user. The home folder stays.
    async fn password(&mut self, row: &RowKey) -> Result<(), RecoveryError> {
        let Some(user) = self.store.metadata.get::<records::User>(row).await? else { return Ok(()) };
        let profile =
            self.store.metadata.get::<UserProfile>(&identity::profile_beside(row, &user.record.name)).await?;
        if profile.is_some_and(|profile| profile.record.second_factor.is_some()) {
            self.found("authenticator app (not the recovery codes) of the user", user.record.name.clone());
        }
        let row = identity::login_beside(row, &user.record.id);
        let login =
            self.store.metadata.get::<Login>(&row).await?.filter(|login| login.record.password.is_some());
        let Some(login) = login else { return Ok(()) };
        self.found("password of the user", user.record.name);
        if self.deletes {
            self.store.put_row(row, &Login { password: None, ..login.record }).await?;
        }
        Ok(())
    }

    async fn version(
        &mut self,
        row: RowKey,
        Stored { revision, record }: Stored<records::Object>,
    ) -> Result<(), RecoveryError> {
        if !record.body.encryption.as_deref().is_some_and(Encryption::needs_master_key) {
            return Ok(());
        }
        let (trash, objects, id) = (self.store.trash(), self.store.objects(), record.head.version);
        if let Some(name) = TrashKey::of_entry(&row) {
            self.found(
                "encrypted object in the trash",
                format!("{}/{}", self.bucket_name(name.bucket), name.key),
            );
            let entries = [TrashEntry { name, version: Object { row, revision, record } }];
            return Ok(trash.delete_entries(&entries[..usize::from(self.deletes)], None).await.map(drop)?);
        }
        let bucket = keys::bucket_of_object(&row).and_then(|bucket| self.buckets.get(&bucket).cloned());
        let (Some(bucket), Some(Ok(key))) = (bucket, keys::object_key(&row).map(ObjectKey::new)) else {
            return Ok(());
        };
        self.found("encrypted object", format!("{}/{} (version {id})", bucket.record.name, key.as_str()));
        if !self.deletes {
            return Ok(());
        }
        let cause = ChangeOrigin::Server;
        // Without a marker, clients would get an older version in its place.
        if row.family() == ColumnFamily::Current {
            objects.delete_object::<Error>(&bucket, &key, (&bucket.record.owner, &cause), |_| Ok(())).await?;
        }
        let is_lost = |found: &Object| {
            found.record.body.encryption.as_deref().is_some_and(Encryption::needs_master_key)
        };
        if objects.version(bucket.record.id, &key, id).await?.as_ref().is_some_and(is_lost) {
            objects.delete_object_version::<Error>(&bucket, &key, id, &cause, |_| Ok(())).await?;
        }
        let mut entries = trash
            .scan(keys::trash::entries_of(bucket.record.id, key.as_str()), None, usize::MAX >> 1)
            .await?;
        entries.retain(|entry| is_lost(&entry.version));
        Ok(trash.delete_entries(&entries, None).await.map(drop)?)
    }

    async fn upload(
        &mut self,
        row: RowKey,
        Stored { revision, record }: Stored<Upload>,
    ) -> Result<(), RecoveryError> {
        if record.encryption.as_deref().is_some_and(Encryption::needs_master_key) {
            let bucket =
                keys::bucket_of_upload(&row).map_or("?", |bucket| self.bucket_name(bucket)).to_owned();
            self.found("encrypted upload", format!("{bucket}/{}", record.key));
            if self.deletes {
                self.store.uploads().forget(&row, record.id, revision).await?;
            }
        }
        Ok(())
    }

    fn bucket_name(&self, id: BucketId) -> &str {
        self.buckets.get(&id).map_or("(deleted bucket)", |bucket| &bucket.record.name)
    }
}
