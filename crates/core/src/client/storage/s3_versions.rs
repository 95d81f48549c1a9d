//! The versions and object locks in a bucket of another server. Backup targets use them.

use bytes::Bytes;

use super::RemoteFuture;
use super::http;
use super::s3::BucketClient;
use crate::base::Timestamp;
use crate::client::BufferedResponse;
use crate::client::ClientError;
use crate::client::S3Request;
use crate::client::s3_documents;
use crate::s3::date;
use crate::s3::version_list;
use crate::s3::version_list::ListedVersion;
use crate::s3::xml::read::parse;

impl BucketClient {
    /// Returns the versions of the objects whose names begin with `start`, without delete markers.
    #[doc(hidden)]
    pub fn versions<'a>(&'a self, start: &'a str) -> RemoteFuture<'a, Vec<ListedVersion>> {
        http::described(self, async move {
            let ((bucket, prefix), start) = (self.location(), self.key_of(start));
            let (mut all, mut after) = (Vec::new(), None);
            loop {
                let page = self
                    .exchange(|| S3Request::list_versions(bucket, after.as_ref()).with("prefix", &start))
                    .await?;
                let (versions, next) = version_list::read(
                    &parse(&page.body).map_err(|error| ClientError::Unavailable(error.to_string()))?,
                );
                let wanted = versions
                    .into_iter()
                    .filter(|version| !version.is_delete_marker && version.key.starts_with(&start));
                all.extend(
                    wanted.map(|version| ListedVersion {
                        key: version.key[prefix.len()..].to_owned(),
                        ..version
                    }),
                );
                after = match next {
                    None => return Ok(all),
                    next if next == after => {
                        return Err(ClientError::Unavailable("the listing never finishes".to_owned()));
                    }
                    next => next,
                };
            }
        })
    }

    /// Reads a version.
    #[doc(hidden)]
    pub fn get_version<'a>(&'a self, version: &'a ListedVersion) -> RemoteFuture<'a, Bytes> {
        http::described(self, async move {
            let key = self.key_of(&version.key);
            Ok(self
                .exchange(|| S3Request::new("GET", self.location().0, &key).with("versionId", &version.id))
                .await?
                .body)
        })
    }

    /// Returns the mode and the expiry date of the lock of an object. Without `s3:GetObjectRetention`, it seems to have none.
    #[doc(hidden)]
    pub fn lock_of<'a>(&'a self, name: &'a str) -> RemoteFuture<'a, Option<(String, Timestamp)>> {
        http::described(self, async move {
            let key = self.key_of(name);
            let reply = self.exchange(|| S3Request::new("HEAD", self.location().0, &key)).await?;
            let until = reply.header("x-amz-object-lock-retain-until-date").and_then(date::parse_iso);
            Ok(reply.header("x-amz-object-lock-mode").map(str::to_owned).zip(until))
        })
    }

    /// Locks an object in a mode until a date.
    #[doc(hidden)]
    pub fn lock<'a>(&'a self, name: &'a str, mode: &'a str, until: Timestamp) -> RemoteFuture<'a, ()> {
        http::described(self, async move {
            let (key, document) = (self.key_of(name), s3_documents::retention(Some((mode, until))));
            self.exchange(|| {
                S3Request::new("PUT", self.location().0, &key)
                    .with("retention", "")
                    .with_document(document.clone())
            })
            .await
            .map(drop)
        })
    }

    fn key_of(&self, name: &str) -> String {
        format!("{}{name}", self.location().1)
    }

    async fn exchange<'r>(
        &self,
        request: impl Fn() -> S3Request<'r>,
    ) -> Result<BufferedResponse, ClientError> {
        http::fetch(async || self.client.request(&self.server, request().encode()).await).await
    }
}
