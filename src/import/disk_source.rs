//! The disks of a MinIO server as the source. They are read on threads, because a disk blocks.

use std::path::PathBuf;
use std::rc::Rc;
use std::sync::Arc;
use std::thread;

use futures_util::stream;
use tokio::sync::mpsc;
use tokio::sync::oneshot;

use super::disks::DiskError;
use super::disks::Disks;
use super::identities::Identities;
use super::identities::KeyLogins;
use super::key_versions::Page;
use super::server::RequestError;
use super::source::Content;
use super::source::ContentError;
use super::source::Loss;
use super::source::Part;
use super::source::SourceBucket;
use super::source::SourceObject;
use super::source::SourceVersion;
use holdall_core::s3::version_list::Marker;

/// Number of keys that are listed at a time.
const KEYS_PER_PAGE: usize = 1000;

/// Number of blocks that are read in advance.
const BLOCKS_AHEAD: usize = 4;

/// The disks of a MinIO server that does not run.
pub struct DiskSource {
    disks: Arc<Disks>,
}

impl From<DiskError> for RequestError {
    fn from(error: DiskError) -> Self {
        Self::Disk(error.to_string())
    }
}

impl DiskSource {
    /// Opens the disks. `kms_key` is the setting `MINIO_KMS_SECRET_KEY` of the server, if it had one.
    ///
    /// # Errors
    /// These are not the disks of one server, or too many are missing.
    pub fn new(folders: &[PathBuf], kms_key: Option<&str>) -> Result<Self, DiskError> {
        let mut disks = Disks::open(folders)?;
        if let Some(key) = kms_key {
            disks = disks.with_kms_secret_key(key)?;
        }
        Ok(Self { disks: Arc::new(disks) })
    }

    /// Returns what the operator should know, such as missing disks.
    pub fn warnings(&self) -> Vec<String> {
        self.disks.warnings()
    }

    /// Returns the settings and identities that cannot be read.
    pub(super) fn losses(&self) -> Vec<Loss> {
        self.disks.losses()
    }

    /// Reads from the disks on another thread.
    async fn read<T: Send + 'static>(
        &self,
        read: impl FnOnce(&Disks) -> Result<T, DiskError> + Send + 'static,
    ) -> Result<T, RequestError> {
        let ((send, receive), disks) = (oneshot::channel(), Arc::clone(&self.disks));
        // The receiver is gone if the import has ended.
        thread::spawn(move || drop(send.send(read(&disks))));
        let stopped = |_| RequestError::Disk("a thread that reads the disks has stopped".to_owned());
        Ok(receive.await.map_err(stopped)??)
    }

    /// Returns all buckets with their settings.
    ///
    /// # Errors
    /// A disk cannot be read.
    pub async fn buckets(&self) -> Result<Vec<SourceBucket>, RequestError> {
        self.read(Disks::buckets).await
    }

    /// Returns users, groups, policies and service accounts.
    ///
    /// # Errors
    /// They cannot be read or decrypted.
    pub async fn identities(&self) -> Result<Option<Identities>, RequestError> {
        self.read(Disks::identities).await
    }

    /// Like [`Self::identities`], with the login names of service accounts.
    pub(super) async fn identities_and_logins(
        &self,
    ) -> Result<Option<(Identities, KeyLogins)>, RequestError> {
        self.read(Disks::identities_and_logins).await
    }

    /// Returns a page of versions after a marker, and the marker of the next page.
    ///
    /// # Errors
    /// A disk cannot be read.
    pub async fn versions(&self, bucket: &str, after: Option<&Marker>) -> Result<Page, RequestError> {
        let (bucket, after) = (bucket.to_owned(), after.map(|(key, _)| key.clone()));
        let versions =
            self.read(move |disks| disks.versions(&bucket, after.as_deref(), KEYS_PER_PAGE)).await?;
        let next = versions.last().map(|version| (version.key.clone(), String::new()));
        Ok((versions, next))
    }

    /// Returns the metadata of a version.
    ///
    /// # Errors
    /// The version cannot be read.
    pub async fn metadata(
        &self,
        bucket: &str,
        version: &SourceVersion,
    ) -> Result<SourceObject, RequestError> {
        let (bucket, version) = (bucket.to_owned(), version.clone());
        self.read(move |disks| disks.object(&bucket, &version)).await
    }

    /// Opens the content of a version, or of a part of it.
    ///
    /// # Errors
    /// The version cannot be read.
    pub async fn open(
        &self,
        bucket: &str,
        version: &SourceVersion,
        part: Option<&Part>,
    ) -> Result<Content, RequestError> {
        let object = self.metadata(bucket, version).await?;
        let length = part.map_or(version.size, |part| part.range.end - part.range.start);
        let part = part.map(|part| part.index);
        let (bucket, version) = (bucket.to_owned(), version.clone());
        let reader = self.read(move |disks| disks.read(&bucket, &version, part)).await?;
        let (send, receive) = mpsc::channel(BLOCKS_AHEAD);
        thread::spawn(move || {
            for block in reader {
                let block = block.map_err(|error| error.to_string());
                if send.blocking_send(block).is_err() {
                    break;
                }
            }
        });
        let error = ContentError::default();
        let begin = (receive, Rc::clone(&error));
        let body = stream::unfold(begin, async |(mut receive, error)| {
            let block = receive.recv().await?;
            error.replace(block.as_ref().err().cloned());
            Some((block, (receive, error)))
        });
        Ok(Content { object, length, body: Box::pin(body), error })
    }
}
