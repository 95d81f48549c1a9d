//! Part files in HDFS.

use std::ops::Range;

use bytes::Bytes;
use hdfs_native::Client;
use hdfs_native::ClientBuilder;
use hdfs_native::HdfsError;
use hdfs_native::WriteOptions;
use tokio::sync::mpsc::Sender;

use super::RemoteFuture;
use super::RemoteStorage;
use crate::client::storage::StorageRefusal;

/// Number of digits of a blob id that name its directory. HDFS allows a million files in a directory, so 4096 directories are
/// enough for every NameNode.
const DIRECTORY_DIGITS: usize = 3;

/// Number of names on a page of a listing.
const PAGE_NAMES: usize = 1000;

/// Client of a directory in HDFS.
pub struct HdfsStorage {
    client: Client,
    /// URL without the directory, for messages.
    url: String,
    /// Directory of all files. It begins and ends with a slash.
    directory: String,
}

impl HdfsStorage {
    /// Creates the client. It sends no request. It reads the configuration of Hadoop if `HADOOP_CONF_DIR` or `HADOOP_HOME` is set.
    ///
    /// # Errors
    /// The URL or the configuration is invalid.
    pub fn new(url: String, directory: String) -> Result<Self, String> {
        let client =
            ClientBuilder::new().with_url(&url).build().map_err(|error| format!("{url}: {error}"))?;
        Ok(Self { client, url, directory })
    }

    fn path(&self, name: &str) -> String {
        let digits = name.get(..DIRECTORY_DIGITS).unwrap_or(name);
        format!("{}{digits}/{name}", self.directory)
    }

    /// Converts the error for a missing file to `None`.
    fn found<T>(&self, result: hdfs_native::Result<T>) -> Result<Option<T>, String> {
        match result {
            Ok(value) => Ok(Some(value)),
            Err(HdfsError::FileNotFound(_)) => Ok(None),
            Err(HdfsError::RPCError(class, _)) if class == "java.io.FileNotFoundException" => Ok(None),
            Err(error) => Err(describe(&self.url, &error)),
        }
    }
}

/// Returns the reason for a failed request.
pub(super) fn describe(url: &str, error: &HdfsError) -> String {
    // The other lines are where the NameNode found the error.
    let reason = format!("{url}: {}", error.to_string().lines().next().unwrap_or_default());
    // There are quotas for names, for space, and for each type of storage.
    let is_quota = |class: &str| class.contains("Quota") && class.ends_with("ExceededException");
    match error {
        HdfsError::RPCError(class, _) if is_quota(class) => StorageRefusal::Full.because(reason),
        _ => reason,
    }
}

impl RemoteStorage for HdfsStorage {
    fn put<'a>(&'a self, name: &'a str, body: Vec<Bytes>) -> RemoteFuture<'a, ()> {
        Box::pin(async move {
            let write = async {
                let options = WriteOptions::default().overwrite(true);
                let mut file = self.client.create(&self.path(name), options).await?;
                for segment in body {
                    file.write_bytes(segment).await?;
                }
                // The client lets the DataNodes sync each block with its last packet. `hsync` would add nothing, and it
                // fails for erasure-coded files.
                file.close().await
            };
            self.found(write.await)?
                .ok_or_else(|| format!("{}: {name} was deleted while it was written", self.url))
        })
    }

    fn get<'a>(&'a self, name: &'a str, range: Option<Range<u64>>) -> RemoteFuture<'a, Option<Bytes>> {
        Box::pin(async move {
            let Some(file) = self.found(self.client.read(&self.path(name)).await)? else { return Ok(None) };
            // The client panics if the range ends after the file.
            let length = file.file_length();
            let range = range.map_or(0..length, |range| range.start as usize..length.min(range.end as usize));
            if range.is_empty() {
                return Ok(Some(Bytes::new()));
            }
            self.found(file.read_range(range.start, range.len()).await)
        })
    }

    fn list_all(&self, pages: Sender<Vec<String>>) -> RemoteFuture<'_, ()> {
        Box::pin(async move {
            let list = async |path: &str| {
                self.found(self.client.list_status(path, false).await).map(Option::unwrap_or_default)
            };
            let top = if self.directory == "/" { "/" } else { self.directory.trim_end_matches('/') };
            for directory in list(top).await?.iter().filter(|entry| entry.isdir) {
                let files = list(&directory.path).await?;
                let names = files.iter().filter_map(|file| {
                    let name = file.path.rsplit('/').next()?;
                    (!file.isdir && self.path(name) == file.path).then(|| name.to_owned())
                });
                for page in names.collect::<Vec<_>>().chunks(PAGE_NAMES) {
                    if pages.send(page.to_vec()).await.is_err() {
                        return Ok(());
                    }
                }
            }
            Ok(())
        })
    }

    fn place(&self) -> String {
        self.url.clone()
    }

    fn delete<'a>(&'a self, name: &'a str) -> RemoteFuture<'a, ()> {
        Box::pin(async move { self.found(self.client.delete(&self.path(name), false).await).map(|_| ()) })
    }
}
