//! The place of backups: a folder of this machine, or a bucket of an S3 server.

use std::io;
use std::path::Path;
use std::path::PathBuf;
use std::sync::Arc;

use bytes::Bytes;
use serde::Deserialize;
use serde::Serialize;
use zeroize::Zeroizing;

use crate::base::Timestamp;
use crate::client::configured_credentials;
use crate::client::storage::RemoteStorage as _;
use crate::client::storage::StorageRefusal;
use crate::client::storage::s3::BucketClient;
use crate::client::storage::url::remote_bucket;
use crate::recovery::RecoveryError;
use crate::recovery::refuse;
use crate::resources::blocking::ThreadPool;
use crate::s3::version_list::ListedVersion;
use crate::store::Error;
use crate::sys::clock::Clock;
use crate::sys::disk::Disk as _;
use crate::sys::disk::RealDisk;
use crate::sys::disk::read_file;
use crate::sys::disk::replace_file;
use crate::sys::disk::unmounted_branch;
use crate::sys::disk::unmounted_disk;

/// Maximum length of a folder's path or a URL in bytes.
const LOCATION_BYTES_MAX: usize = 1024;

const READ_ONLY: &str = "an earlier state of a target cannot be changed";

/// A target with all that is needed to use it. It has no `Debug` implementation, because it contains secrets.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct BackupTarget {
    /// An absolute path, `s3://bucket@endpoint/prefix` or `s3+http://bucket@endpoint/prefix`.
    pub location: String,
    pub access_key: Option<String>,
    pub secret_key: Option<Zeroizing<String>>,
    pub region: Option<String>,
    /// Passphrase of encrypted backups.
    pub passphrase: Option<Zeroizing<String>>,
    /// Reads the versions that a bucket had got by this time. Only commands without a server use it.
    #[serde(skip)]
    pub as_of: Option<Timestamp>,
}

/// The files of a target, by their names below it.
pub(super) enum TargetFiles {
    Folder(PathBuf, ThreadPool),
    Bucket(Box<BucketClient>),
    /// The last version of each file up to a time, also if it was deleted. It cannot be written.
    Versions(Box<BucketClient>, Timestamp),
}

impl TargetFiles {
    /// Sends no request, and reads no file.
    pub(super) fn new(target: &BackupTarget, clock: Arc<dyn Clock>) -> Result<Self, RecoveryError> {
        let BackupTarget { location, access_key, secret_key, region, .. } = target.clone();
        if location.len() > LOCATION_BYTES_MAX || location.contains('\0') {
            return refuse(format!("a target has at most {LOCATION_BYTES_MAX} bytes, and no NUL"));
        }
        let (scheme, rest) = match location.split_once("://") {
            _ if location.starts_with('/') && target.as_of.is_some() => {
                return refuse("--as-of needs a bucket with versioning");
            }
            _ if location.starts_with('/') => {
                return Ok(Self::Folder(location.into(), ThreadPool::new("backup", 8)));
            }
            Some(("s3", rest)) => ("https", rest),
            Some(("s3+http", rest)) => ("http", rest),
            _ => {
                return refuse(
                    "a target is an absolute path, s3://bucket@endpoint/prefix or s3+http://bucket@endpoint/prefix",
                );
            }
        };
        let credentials =
            configured_credentials(access_key, secret_key, region.unwrap_or_else(|| "us-east-1".to_owned()));
        let bucket = remote_bucket(scheme, rest, credentials)
            .or_else(|why| refuse(format!("{location} cannot be used: {why}")))?;
        let bucket = Box::new(BucketClient::for_backups(bucket, clock));
        Ok(match target.as_of {
            Some(time) => Self::Versions(bucket, time),
            None => Self::Bucket(bucket),
        })
    }

    /// Refuses a folder at a mount point without its disk. A new repository there would fill the root file system, and vanish
    /// when the disk is mounted.
    pub(super) async fn check_mount_point(&self) -> Result<(), RecoveryError> {
        self.check_folder(unmounted_disk).await
    }

    /// Refuses a folder on a pool with an unmounted disk. That disk would hide the new files later, but not the deletions.
    pub(super) async fn check_mounted(&self) -> Result<(), RecoveryError> {
        self.check_folder(unmounted_branch).await
    }

    async fn check_folder(&self, find_problem: fn(&Path) -> Option<String>) -> Result<(), RecoveryError> {
        let Self::Folder(root, threads) = self else { return Ok(()) };
        let path = root.clone();
        let problem = threads.run(move || find_problem(&path)).await?;
        problem.map_or(Ok(()), |problem| refuse(format!("{}: {problem}", root.display())))
    }

    /// Writes a file completely or not at all. It is durable when this returns.
    pub(super) async fn put(&self, name: &str, bytes: Bytes) -> Result<(), Error> {
        let write = move |path: &Path| {
            let folder = path.parent().unwrap_or(path);
            let new: Vec<&Path> =
                folder.ancestors().take_while(|folder| RealDisk.stat(folder).is_err()).collect();
            RealDisk.create_dirs(folder)?;
            new.iter().filter_map(|folder| folder.parent()).try_for_each(|parent| RealDisk.sync_dir(parent))
        };
        match self {
            Self::Folder(root, threads) => {
                on_disk(threads, ("write", root.join(name)), move |path| {
                    write(path).and_then(|()| replace_file(&RealDisk, path, &bytes))
                })
                .await
            }
            Self::Versions(..) => Err(Error::unavailable(READ_ONLY)),
            Self::Bucket(bucket) => bucket.put(name, vec![bytes]).await.map_err(Error::unavailable),
        }
    }

    /// Reads a file. Returns `None` if it does not exist.
    pub(super) async fn get(&self, name: &str) -> Result<Option<Bytes>, Error> {
        match self {
            Self::Folder(root, threads) => {
                on_disk(threads, ("read", root.join(name)), |path| {
                    if_present(read_file(&RealDisk, path).map(Bytes::from))
                })
                .await
            }
            Self::Versions(bucket, time) => {
                match versions_at(bucket, name, *time).await?.iter().find(|version| version.key == name) {
                    Some(version) => bucket.get_version(version).await.map(Some).map_err(Error::unavailable),
                    None => Ok(None),
                }
            }
            Self::Bucket(bucket) => bucket.get(name, None).await.map_err(Error::unavailable),
        }
    }

    /// Returns whether a file exists. The server may be unable to read one that a command has written as root.
    pub(super) async fn has(&self, name: &str) -> Result<bool, Error> {
        match self {
            Self::Folder(root, threads) => {
                on_disk(threads, ("read", root.join(name)), |path| {
                    Ok(if_present(RealDisk.stat(path))?.is_some())
                })
                .await
            }
            Self::Bucket(_) | Self::Versions(..) => Ok(self.get(name).await?.is_some()),
        }
    }

    /// Returns the names of the files in a folder, without the folder.
    pub(super) async fn list(&self, folder: &str) -> Result<Vec<String>, Error> {
        match self {
            Self::Folder(root, threads) => {
                on_disk(threads, ("list", root.join(folder)), |path| {
                    Ok(if_present(RealDisk.list(path))?.unwrap_or_default())
                })
                .await
            }
            Self::Versions(bucket, time) => {
                let versions = versions_at(bucket, &format!("{folder}/"), *time).await?;
                Ok(versions.iter().map(|version| version.key[folder.len() + 1..].to_owned()).collect())
            }
            Self::Bucket(bucket) => {
                bucket.list_folder(&format!("{folder}/")).await.map_err(Error::unavailable)
            }
        }
    }

    /// Deletes a file if it exists.
    pub(super) async fn delete(&self, name: &str) -> Result<(), Error> {
        match self {
            Self::Folder(root, threads) => {
                on_disk(threads, ("delete", root.join(name)), |path| {
                    if_present(RealDisk.remove(path)).map(drop)
                })
                .await
            }
            Self::Versions(..) => Err(Error::unavailable(READ_ONLY)),
            Self::Bucket(bucket) => bucket.delete(name).await.map_err(Error::unavailable),
        }
    }

    /// Renames a file of a folder if it exists.
    pub(super) async fn rename(&self, name: &str, new_name: &str) -> Result<(), Error> {
        let Self::Folder(root, threads) = self else {
            return Err(Error::internal("rename in a bucket", name));
        };
        let new = root.join(new_name);
        on_disk(threads, ("rename", root.join(name)), move |path| {
            if_present(RealDisk.rename(path, &new)).map(drop)
        })
        .await
    }

    /// Makes the deletions in a folder durable.
    pub(super) async fn sync(&self, folder: &str) -> Result<(), Error> {
        match self {
            Self::Folder(root, threads) => {
                on_disk(threads, ("sync", root.join(folder)), |path| RealDisk.sync_dir(path)).await
            }
            Self::Bucket(_) | Self::Versions(..) => Ok(()),
        }
    }
}

/// Returns the last version up to a time of each file whose name begins with `start`.
async fn versions_at(
    bucket: &BucketClient,
    start: &str,
    time: Timestamp,
) -> Result<Vec<ListedVersion>, Error> {
    let mut versions = bucket.versions(start).await.map_err(Error::unavailable)?;
    versions.retain(|version| version.modified <= time);
    versions.sort_by(|one, other| (&one.key, other.modified).cmp(&(&other.key, one.modified)));
    versions.dedup_by(|older, newer| older.key == newer.key);
    Ok(versions)
}

async fn on_disk<T: Send + 'static>(
    threads: &ThreadPool,
    (operation, path): (&'static str, PathBuf),
    work: impl FnOnce(&Path) -> io::Result<T> + Send + 'static,
) -> Result<T, Error> {
    let work = move || {
        work(&path).map_err(|error| {
            let reason = format!("cannot {operation} {}: {error}", path.display());
            let is_full = matches!(error.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded);
            Error::unavailable(if is_full { StorageRefusal::Full.because(reason) } else { reason })
        })
    };
    threads.run(work).await?
}

/// Returns whether a write has failed because the target is full.
pub(super) fn is_full(error: &RecoveryError) -> bool {
    matches!(error, RecoveryError::Store(Error::Unavailable { reason }) if StorageRefusal::of(reason) == Some(StorageRefusal::Full))
}

fn if_present<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        other => other.map(Some),
    }
}
