//! Binds share links and shares to files and folders. They follow a rename. The commit that deletes the object ends them, or
//! suspends them if people can restore it (`suspension`).
//!
//! The object of a folder is its marker, the empty object whose key ends with a slash.

use crate::base::BucketId;
use crate::base::Timestamp;
use crate::meta::Expect;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::keys::files;
use crate::meta::keys::identity;
use crate::meta::keys::suspended;
use crate::meta::keys::trash::TrashId;
use crate::meta::records::BucketFiles;
use crate::meta::records::FileShare;
use crate::meta::records::GrantMove;
use crate::meta::records::ShareLink;
use crate::meta::records::SharedAccess;
use crate::meta::records::SharedPath;
use crate::s3::operation::Operation;
use crate::store::Bucket;
use crate::store::ChangeOrigin;
use crate::store::Error;
use crate::store::Store;
use crate::store::UpdateError;
use crate::store::authors::Author;
use crate::store::authors::AuthorRole;
use crate::store::objects::versioned_key::VersionedKey;
use crate::store::trash::key_history::SAVE_TIME;
use crate::store::trash::key_history::is_save;
use crate::store::trash::key_history::is_temporary;

/// Links and shares that one file or folder can have.
pub const BINDINGS_MAX: usize = 2000;

/// Rows that are read at once.
const PAGE: usize = 1000;

/// The key that takes over the links and shares of another one.
#[derive(Clone, Copy)]
pub(in crate::store) enum GrantHeir<'a> {
    /// The file or folder gets this key.
    Renamed(&'a str),
    /// The file is the backup of this one during a save. Only the links and shares that came from there return.
    Saved(&'a str),
    /// The file or folder goes to the trash, and its grants get this key.
    Suspended(&'a str),
    /// It returns from the trash. Other files can have had its key meanwhile, so that counts as a move.
    Resumed(&'a str),
}

impl<'a> GrantHeir<'a> {
    const fn key(self) -> &'a str {
        let (Self::Renamed(key) | Self::Saved(key) | Self::Suspended(key) | Self::Resumed(key)) = self;
        key
    }

    /// Returns whether a link or share of a list follows.
    fn takes(self, path: &SharedPath, id: &str) -> bool {
        match self {
            Self::Renamed(_) | Self::Suspended(_) | Self::Resumed(_) => true,
            Self::Saved(key) => path.moves.iter().any(|last| last.id == id && last.from == key),
        }
    }

    /// Returns the record of a link or share that follows from the key `from`. After a save, it is as if it had stayed.
    fn move_of(self, path: &SharedPath, id: &str, from: &str, now: Timestamp) -> Option<GrantMove> {
        let (last, id) = (path.moves.iter().find(|last| last.id == id), id.to_owned());
        Some(match self {
            Self::Renamed(_) => {
                GrantMove { id, from: from.to_owned(), at: now, earlier: last.map(|last| last.at) }
            }
            Self::Saved(_) => GrantMove { id, from: String::new(), at: last?.earlier?, earlier: None },
            Self::Suspended(_) => last?.clone(),
            Self::Resumed(_) => GrantMove { id, from: String::new(), at: now, earlier: None },
        })
    }
}

/// Operations on the lists of links and shares.
#[derive(Clone, Copy)]
pub struct SharedPaths<'a> {
    pub(super) store: &'a Store,
}

impl Store {
    /// Returns the operations on the lists of links and shares.
    #[doc(hidden)]
    pub const fn sharing(&self) -> SharedPaths<'_> {
        SharedPaths { store: self }
    }
}

impl ChangeOrigin {
    /// Returns whether the removal of an object is part of a rename.
    pub(in crate::store) const fn is_rename(&self) -> bool {
        matches!(self, Self::Request { operation: Operation::RenameObject, .. })
    }
}

/// Returns whether a key names a folder.
pub fn is_folder(key: &str) -> bool {
    key.is_empty() || key.ends_with('/')
}

impl SharedPaths<'_> {
    /// Makes the deletions in a bucket look for links and shares.
    pub async fn enable(self, bucket: &Bucket) -> Result<(), UpdateError<Error>> {
        if bucket.record.shared::<BucketFiles>().map_err(Error::from)?.is_some() {
            return Ok(());
        }
        let add = |row: &mut crate::meta::records::Bucket| {
            row.configure(&row.configuration::<BucketFiles>()?.unwrap_or_default());
            Ok::<_, Error>(())
        };
        self.store.buckets().change(bucket, add).await
    }

    /// Returns the links and shares of a file or folder.
    pub async fn get(self, bucket: BucketId, key: &str) -> Result<SharedPath, Error> {
        let row = self.store.metadata.get::<SharedPath>(&files::shared_path(bucket, key)).await?;
        Ok(row.map(|row| row.record).unwrap_or_default())
    }

    /// Returns the links of a file or folder that were created at a time or later.
    pub(crate) async fn links_since(
        self,
        bucket: BucketId,
        key: &str,
        time: Timestamp,
    ) -> Result<Vec<(String, SharedAccess)>, Error> {
        let mut later = Vec::new();
        for id in self.get(bucket, key).await?.links {
            let link = self.store.metadata.get::<ShareLink>(&identity::share_link(&id)).await?;
            later
                .extend(link.filter(|link| link.record.created >= time).map(|link| (id, link.record.access)));
        }
        Ok(later)
    }

    /// Returns the links and shares that show a file or folder, and were created at a time or later. The members and the owner of a
    /// whole bucket are not among them, because they see its history anyway.
    pub(crate) async fn readers_since(
        self,
        bucket: BucketId,
        key: &str,
        time: Timestamp,
    ) -> Result<SharedPath, Error> {
        let (all, mut later) = (self.get(bucket, key).await?, SharedPath::default());
        for (id, access) in self.links_since(bucket, key, time).await? {
            later.links.extend((access == SharedAccess::Read).then_some(id));
        }
        for id in all.shares.into_iter().filter(|_| !key.is_empty()) {
            let share = self.store.metadata.get::<FileShare>(&files::share(&id)).await?;
            later.shares.extend(share.filter(|share| share.record.created >= time).map(|_| id));
        }
        Ok(later)
    }

    /// Ends the links and shares that [`Self::readers_since`] returns.
    pub(crate) async fn end_since(self, bucket: BucketId, key: &str, time: Timestamp) -> Result<(), Error> {
        let mut retry = self.store.commit_retry(&key);
        loop {
            retry.next_attempt().await?;
            let (mut transaction, mut ending) =
                (Transaction::new(), self.readers_since(bucket, key, time).await?);
            let remove = |path: &mut SharedPath| {
                path.links.retain(|id| !ending.links.contains(id));
                path.shares.retain(|id| !ending.shares.contains(id));
            };
            self.edit(&mut transaction, (bucket, key), remove).await?;
            self.move_rows(&mut transaction, (key, &mut ending), None).await?;
            if self.store.try_commit(transaction).await? {
                return Ok(());
            }
        }
    }

    /// Returns the keys with links or shares that begin with `prefix`, without suspended ones.
    pub async fn keys(self, bucket: BucketId, prefix: &str) -> Result<Vec<String>, Error> {
        let (mut keys, mut after) = (Vec::new(), None);
        loop {
            let rows = self
                .store
                .metadata
                .scan::<SharedPath>(files::shared_path(bucket, prefix), after, PAGE)
                .await?;
            keys.extend(rows.iter().filter_map(|(row, _)| files::path_in(row).map(str::to_owned)));
            after = rows.get(PAGE - 1).map(|(row, _)| row.clone());
            if after.is_none() {
                return Ok(keys);
            }
        }
    }

    /// Makes a transaction fail if the object of a key, or its bucket, is deleted before its commit. Returns whether the object exists.
    pub async fn expect_object(
        self,
        transaction: &mut Transaction,
        bucket: BucketId,
        key: &str,
    ) -> Result<bool, Error> {
        let object = self.store.objects().read_row(keys::current(bucket, key)).await?;
        transaction.expect(Expect::BucketExists(bucket));
        transaction
            .expect_unchanged(keys::current(bucket, key), object.as_ref().map(|object| object.revision));
        Ok(object.is_some())
    }

    /// Adds a change of the list of a file or folder to a transaction. Returns `false` if the list is too long afterwards.
    pub async fn edit(
        self,
        transaction: &mut Transaction,
        (bucket, key): (BucketId, &str),
        edit: impl FnOnce(&mut SharedPath),
    ) -> Result<bool, Error> {
        let mut path = self.take(transaction, bucket, key).await?;
        let length = |path: &SharedPath| path.links.len() + path.shares.len();
        if length(&path) >= BINDINGS_MAX {
            path.links = self.existing(path.links, identity::share_link).await?;
            path.shares = self.existing(path.shares, files::share).await?;
        }
        edit(&mut path);
        path.moves.retain(|last| path.links.contains(&last.id) || path.shares.contains(&last.id));
        if length(&path) > 0 {
            transaction.put(files::shared_path(bucket, key), &path);
        }
        Ok(length(&path) <= BINDINGS_MAX)
    }

    async fn existing(self, ids: Vec<String>, row: fn(&str) -> keys::RowKey) -> Result<Vec<String>, Error> {
        let mut existing = Vec::new();
        for id in ids {
            if self.store.metadata.get::<crate::meta::records::Empty>(&row(&id)).await?.is_some() {
                existing.push(id);
            }
        }
        Ok(existing)
    }

    /// Reads the list of a file or folder, and adds its deletion to a transaction.
    async fn take(
        self,
        transaction: &mut Transaction,
        bucket: BucketId,
        key: &str,
    ) -> Result<SharedPath, Error> {
        let row = files::shared_path(bucket, key);
        let found = self.store.metadata.get::<SharedPath>(&row).await?;
        transaction.expect_unchanged(row.clone(), found.as_ref().map(|found| found.revision));
        let Some(found) = found else { return Ok(SharedPath::default()) };
        transaction.delete(row);
        Ok(found.record)
    }

    /// Moves the links and shares of an object that a transaction removes to the key `to`. Without one, they are suspended with the
    /// entry of its deletion, or else they end.
    pub(in crate::store) async fn follow(
        self,
        transaction: &mut Transaction,
        from: &VersionedKey<'_>,
        to: Option<GrantHeir<'_>>,
        deletion: Option<TrashId>,
    ) -> Result<(), Error> {
        if from.bucket().shared::<BucketFiles>()?.is_none() {
            return Ok(());
        }
        let in_trash = deletion.map(|entry| suspended::key(from.key.as_str(), entry));
        let to = to.or(in_trash.as_deref().map(GrantHeir::Suspended));
        // Its future would enlarge that of every request.
        Box::pin(self.rebind(transaction, (from.bucket, from.key.as_str()), to)).await
    }

    /// Gives a new object the links and shares that its author has just moved to the backup file `KEY~`. Some programs never delete
    /// that file. If the new object arrives by a rename, `from` has its earlier key and the time at which it was written. Returns
    /// whether it has got any.
    pub(in crate::store) async fn return_from_backup(
        self,
        transaction: &mut Transaction,
        (bucket, key): (BucketId, &str),
        from: Option<(&str, Timestamp)>,
        author: &Author,
    ) -> Result<bool, Error> {
        let backup = format!("{key}~");
        let is_new_content = |(from, written): (&str, Timestamp)| {
            from != backup && is_save(from, key, self.store.now().distance(written))
        };
        if is_folder(key) || is_temporary(key) || !from.is_none_or(is_new_content) {
            return Ok(false);
        }
        let path = self.get(bucket, &backup).await?;
        let is_of_save =
            |last: &GrantMove| last.from == key && self.store.now().distance(last.at) <= SAVE_TIME;
        let returning = path.moves.iter().filter(|last| is_of_save(last)).count();
        if returning == 0 || returning < path.links.len() + path.shares.len() {
            return Ok(false);
        }
        // One transaction can change the list of a key only once, and the rename brings that of the temporary file.
        if let Some((from, _)) = from
            && self.get(bucket, from).await? != SharedPath::default()
        {
            return Ok(false);
        }
        let file = self.store.objects().read_row(keys::current(bucket, &backup)).await?;
        let Some(file) = file.filter(|it| AuthorRole::Saver.read(&it.record).as_ref() == Some(author)) else {
            return Ok(false);
        };
        transaction.expect(Expect::Revision(file.row, file.revision));
        self.rebind(transaction, (bucket, &backup), Some(GrantHeir::Saved(key))).await.map(|()| true)
    }

    /// Ends the links and shares of a whole bucket in the transaction that deletes it. Shares name their bucket, so they would apply
    /// to the next one with its name. A standby gets these changes from its primary.
    pub(in crate::store) async fn end_with_bucket(
        self,
        transaction: &mut Transaction,
        bucket: &crate::meta::records::Bucket,
    ) -> Result<(), Error> {
        if transaction.is_from_primary || bucket.shared::<BucketFiles>()?.is_none() {
            return Ok(());
        }
        // They can be too many for one transaction.
        self.end_suspended(bucket.id, |_| true).await?;
        self.rebind(transaction, (bucket.id, ""), None).await
    }

    /// Moves the links and shares of a folder and of its subfolders to the prefix `to`, or ends them.
    pub async fn follow_folder(self, bucket: BucketId, from: &str, to: Option<&str>) -> Result<(), Error> {
        for key in self.keys(bucket, from).await?.into_iter().filter(|key| is_folder(key)) {
            self.follow_path(bucket, &key, to.map(|to| key.replacen(from, to, 1)).as_deref()).await?;
        }
        Ok(())
    }

    /// Moves the links and shares of one key to the key `to`, or ends them.
    pub(crate) async fn follow_path(
        self,
        bucket: BucketId,
        from: &str,
        to: Option<&str>,
    ) -> Result<(), Error> {
        let mut retry = self.store.commit_retry(&from);
        loop {
            retry.next_attempt().await?;
            let mut transaction = Transaction::new();
            self.rebind(&mut transaction, (bucket, from), to.map(GrantHeir::Renamed)).await?;
            if self.store.try_commit(transaction).await? {
                return Ok(());
            }
        }
    }

    /// Gives the rows of the links and shares of the key `from` that of the heir, and deletes those that it does not take. Removes the ids
    /// from the list whose rows have another key: a database that was restored to an earlier time can still list them.
    async fn move_rows(
        self,
        transaction: &mut Transaction,
        (from, path): (&str, &mut SharedPath),
        heir: Option<GrantHeir<'_>>,
    ) -> Result<(), Error> {
        let key_for = |id: &str| heir.filter(|heir| heir.takes(path, id)).map(GrantHeir::key);
        let mut foreign = Vec::new();
        for id in &path.links {
            let row = identity::share_link(id);
            let Some(link) = self.store.metadata.get::<ShareLink>(&row).await? else { continue };
            transaction.expect_unchanged(row.clone(), Some(link.revision));
            match key_for(id) {
                _ if link.record.key != from => foreign.push(id.clone()),
                Some(to) => transaction.put(row, &ShareLink { key: to.to_owned(), ..link.record }),
                None => link.record.rows(id).into_iter().for_each(|row| transaction.delete(row)),
            }
        }
        for id in &path.shares {
            let row = files::share(id);
            let Some(share) = self.store.metadata.get::<FileShare>(&row).await? else { continue };
            transaction.expect_unchanged(row.clone(), Some(share.revision));
            match key_for(id) {
                _ if share.record.key != from => foreign.push(id.clone()),
                Some(to) => transaction.put(row, &FileShare { key: to.to_owned(), ..share.record }),
                None => transaction.delete(row),
            }
        }
        path.links.retain(|id| !foreign.contains(id));
        path.shares.retain(|id| !foreign.contains(id));
        Ok(())
    }

    pub(super) async fn rebind(
        self,
        transaction: &mut Transaction,
        (bucket, from): (BucketId, &str),
        heir: Option<GrantHeir<'_>>,
    ) -> Result<(), Error> {
        let mut path = self.take(transaction, bucket, from).await?;
        self.move_rows(transaction, (from, &mut path), heir).await?;
        if let Some(heir) = heir.filter(|_| path != SharedPath::default()) {
            let following =
                |ids: &[String]| Vec::from_iter(ids.iter().filter(|id| heir.takes(&path, id)).cloned());
            let (links, shares, now) = (following(&path.links), following(&path.shares), self.store.now());
            let join = |target: &mut SharedPath| {
                target
                    .moves
                    .extend(links.iter().chain(&shares).filter_map(|id| heir.move_of(&path, id, from, now)));
                target.links.extend(links);
                target.shares.extend(shares);
            };
            self.edit(transaction, (bucket, heir.key()), join).await?;
        }
        Ok(())
    }
}
