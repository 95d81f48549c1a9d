//! Write locks of WebDAV (RFC 4918, sections 6 and 7). They bind only the clients of a drive, and are checked when a request begins.

use std::time::Duration;

use bytes::Bytes;

use super::BucketPath;
use super::CONDITION;
use super::Drive;
use super::DriveLocation;
use super::Occupant;
use super::conditions::MetConditions;
use super::conditions::absent;
use super::conditions::failed;
use super::conflict;
use super::content::FileDetails;
use super::is_inside;
use crate::ops::Error;
use crate::ops::files::FileAccess;
use crate::ops::files::OpenBucket;
use crate::ops::files::invalid;
use crate::s3::error_code::ErrorCode;
use crate::s3::operation::Operation;
use crate::store::ObjectReader;
use crate::store::records::DriveLock;

/// Longest time until a lock must be refreshed. The lock of a client that has crashed is in the way for so long.
const TIME_MAX: Duration = Duration::from_secs(60 * 60);

/// Locks in one bucket.
const LOCKS_MAX: usize = 2000;

/// Locks of one user in one bucket.
const HELD_MAX: usize = 1000;

/// Shared locks that a new one can overlap. Listings repeat each for every file that it covers.
const OVERLAPS_MAX: usize = 32;

/// Length of the description of an owner in bytes.
const OWNER_BYTES_MAX: usize = 1024;

/// A request for a lock.
pub struct WantedLock {
    pub is_deep: bool,
    pub is_shared: bool,
    pub owner: String,
}

/// The effect of a request on a path.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum PathChange {
    /// Content or properties change.
    Content,
    /// It appears or disappears, with everything in it.
    Existence,
}

pub(super) fn covers(lock: &DriveLock, path: &str) -> bool {
    lock.path == path || lock.is_deep && is_inside(path, &lock.path)
}

/// Returns the locks that cover a path, each with the number of levels by which its root is higher.
pub(super) fn covering(locks: &[DriveLock], path: &str) -> Vec<(usize, DriveLock)> {
    let levels = |path: &str| path.split_terminator('/').count();
    let covering = locks.iter().filter(|lock| covers(lock, path));
    covering.map(|lock| (levels(path) - levels(&lock.path), lock.clone())).collect()
}

fn locked(condition: &str) -> Error {
    conflict("The file or folder is locked.").element(CONDITION, condition)
}

impl Drive<'_> {
    /// Requires a token for each locked file or folder that a change touches.
    pub(super) async fn require_unlocked(
        &self,
        (bucket, path): (&OpenBucket, &BucketPath),
        change: PathChange,
        met: &MetConditions,
    ) -> Result<(), Error> {
        let (locks, mut touched) =
            (self.files.store().folders().file_locks(bucket.id()).await?, vec![path.stem.as_str()]);
        if change == PathChange::Existence {
            touched.push(path.parent().trim_end_matches('/'));
            touched.extend(
                locks.iter().map(|lock| lock.path.as_str()).filter(|inner| is_inside(inner, &path.stem)),
            );
        }
        let is_free = |path: &&str| {
            let mut covering = locks.iter().filter(|lock| covers(lock, path)).peekable();
            covering.peek().is_none() || covering.any(|lock| self.holds(lock, &met.tokens))
        };
        if touched.iter().all(is_free) { Ok(()) } else { Err(locked("lock-token-submitted")) }
    }

    fn holds(&self, lock: &DriveLock, tokens: &[String]) -> bool {
        tokens.contains(&lock.token) && lock.holder == self.files.caller.user_id()
    }

    /// Ends the locks of a path that no longer exists, and of everything in it.
    pub(super) async fn end_locks(&self, bucket: &OpenBucket, path: &BucketPath) -> Result<(), Error> {
        let has_ended = |lock: &DriveLock| lock.path == path.stem || is_inside(&lock.path, &path.stem);
        if self.files.store().folders().file_locks(bucket.id()).await?.iter().any(has_ended) {
            let end = |locks: &mut Vec<DriveLock>| {
                Ok::<_, Error>(locks.extract_if(.., |lock| has_ended(lock)).count())
            };
            self.files.store().folders().change_file_locks(bucket.id(), end).await?;
        }
        Ok(())
    }

    /// Locks a file or folder. A name that does not exist becomes an empty file, and the second result is then `true`.
    pub async fn lock(
        &self,
        at: &DriveLocation,
        (wanted, time): (WantedLock, Duration),
        met: &MetConditions,
    ) -> Result<(DriveLock, bool), Error> {
        if wanted.owner.len() > OWNER_BYTES_MAX {
            return Err(invalid("The owner of a lock has up to 1,024 bytes of XML."));
        }
        let (path, store) = (at.stored()?, self.files.store());
        let bucket = self.files.open(&path.bucket).await?;
        let occupant = self.occupant(&bucket, path).await?;
        let key = if matches!(occupant, Some(Occupant::Folder(_))) {
            path.folder() + "_"
        } else {
            path.stem.clone()
        };
        self.files.require(&bucket, FileAccess::Object(Operation::PutObject, &key)).await?;
        let random = self.random();
        let groups = [&random[..8], &random[8..12], &random[12..16], &random[16..20], &random[20..]];
        let lock = DriveLock {
            token: format!("opaquelocktoken:{}", groups.join("-")),
            path: path.stem.clone(),
            is_deep: wanted.is_deep,
            is_shared: wanted.is_shared,
            holder: self.files.caller.user_id(),
            owner: wanted.owner,
            expires: store.now().plus(time.min(TIME_MAX)),
        };
        let mut is_new = false;
        if occupant.is_none() {
            add(&mut store.folders().file_locks(bucket.id()).await?, &lock)?;
            self.require_parent(&bucket, path).await?;
            self.require_unlocked((&bucket, path), PathChange::Existence, met).await?;
            let (attributes, body) =
                (FileDetails::default().attributes(&key, None), &mut ObjectReader::from_bytes(Bytes::new()));
            match self.put_object((&bucket, &key), attributes, absent(), body).await {
                Err(error) if error.code == ErrorCode::PreconditionFailed => {}
                written => is_new = written.map(|_| true)?,
            }
        }
        store.folders().change_file_locks(bucket.id(), |locks| add(locks, &lock)).await?;
        Ok((lock, is_new))
    }

    /// Gives a lock of the caller a new end. Returns it with the number of levels by which its root is higher.
    pub async fn refresh_lock(
        &self,
        at: &DriveLocation,
        time: Duration,
        met: &MetConditions,
    ) -> Result<(usize, DriveLock), Error> {
        let (path, store) = (at.stored()?, self.files.store());
        let bucket = self.files.open(&path.bucket).await?;
        let refresh = |locks: &mut Vec<DriveLock>| {
            let lock =
                locks.iter_mut().find(|lock| covers(lock, &path.stem) && self.holds(lock, &met.tokens));
            let lock = lock.ok_or_else(failed)?;
            lock.expires = store.now().plus(time.min(TIME_MAX));
            covering(std::slice::from_ref(lock), &path.stem).pop().ok_or_else(failed)
        };
        let key = if self.files.exists(&bucket, &path.folder()).await? || path.stem.is_empty() {
            path.folder() + "_"
        } else {
            path.stem.clone()
        };
        self.files.require(&bucket, FileAccess::Object(Operation::PutObject, &key)).await?;
        Ok(store.folders().change_file_locks(bucket.id(), refresh).await?)
    }

    /// Ends a lock of the caller. People who may change all of a home or team folder can end any lock in it.
    pub async fn unlock(&self, at: &DriveLocation, token: &str) -> Result<(), Error> {
        let path = at.stored()?;
        let bucket = self.files.open(&path.bucket).await?;
        let ends_any = self.files.has_trash(&bucket).await?;
        let unlock = |locks: &mut Vec<DriveLock>| {
            let unknown = || {
                conflict("No lock has this token here.").element(CONDITION, "lock-token-matches-request-uri")
            };
            let index = locks
                .iter()
                .position(|lock| lock.token == token && covers(lock, &path.stem))
                .ok_or_else(unknown)?;
            match locks.remove(index).holder == self.files.caller.user_id() || ends_any {
                true => Ok(()),
                false => Err(Error::with(ErrorCode::AccessDenied, "The lock belongs to another user.")),
            }
        };
        Ok(self.files.store().folders().change_file_locks(bucket.id(), unlock).await?)
    }
}

/// Adds a lock, unless another one or a limit is in its way.
fn add(locks: &mut Vec<DriveLock>, new: &DriveLock) -> Result<(), Error> {
    let overlapping = || locks.iter().filter(|lock| covers(lock, &new.path) || covers(new, &lock.path));
    if overlapping().any(|lock| !lock.is_shared || !new.is_shared) {
        return Err(locked("no-conflicting-lock"));
    }
    let held = locks.iter().filter(|lock| lock.holder == new.holder).count();
    if locks.len() >= LOCKS_MAX || held >= HELD_MAX || overlapping().count() >= OVERLAPS_MAX {
        let message = "A bucket has up to 2,000 locks, 1,000 of one user, and 32 that overlap.";
        return Err(Error::with(ErrorCode::LimitExceeded, message));
    }
    locks.push(new.clone());
    Ok(())
}
