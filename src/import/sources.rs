//! The source of an import, whatever its kind.

use std::collections::VecDeque;

use super::disk_source::DiskSource;
use super::identities::Identities;
use super::identities::KeyLogins;
use super::key_versions::Page;
use super::s3_source::S3Source;
use super::s3_source::ServerKind;
use super::server::RequestError;
use super::source::Content;
use super::source::Loss;
use super::source::Part;
use super::source::SourceBucket;
use super::source::SourceObject;
use super::source::SourceVersion;
use holdall_core::s3::version_list::Marker;

/// Place whose data is copied.
pub enum Source {
    /// A running server.
    Server(S3Source),
    /// The disks of a MinIO server that does not run.
    Disks(DiskSource),
}

impl Source {
    /// Returns what the operator should know before an import, such as missing disks.
    pub fn warnings(&self) -> Vec<String> {
        match self {
            Self::Server(server) => server.warnings(),
            Self::Disks(disks) => disks.warnings(),
        }
    }

    /// Returns the settings and identities that could not be read so far.
    pub(crate) fn losses(&self) -> Vec<Loss> {
        match self {
            Self::Server(server) => server.losses(),
            Self::Disks(disks) => disks.losses(),
        }
    }

    /// Returns the server, if the source is one.
    pub(crate) const fn server(&self) -> Option<&S3Source> {
        match self {
            Self::Server(server) => Some(server),
            Self::Disks(_) => None,
        }
    }

    /// Returns whether a setting that a bucket was read without is known to be absent.
    pub(crate) fn proves_absence(&self, bucket: &str, setting: &str) -> bool {
        self.server().is_some_and(|server| server.knows(bucket, setting))
    }

    /// Returns whether the listings of a bucket had all its versions, and not only the latest.
    pub(crate) fn lists_versions(&self, bucket: &str) -> bool {
        self.server().is_none_or(|server| server.lists_versions(bucket))
    }

    /// Returns the versions that a search has found, and that the listings of a bucket lack.
    pub(super) fn hidden(&self, bucket: &str) -> VecDeque<SourceVersion> {
        self.server().and_then(|server| server.hidden.borrow().get(bucket).cloned()).unwrap_or_default()
    }

    /// Returns the buckets with these names as far as they exist, or all if there is no name.
    pub(crate) async fn named_buckets(&self, names: &[String]) -> Result<Vec<SourceBucket>, RequestError> {
        if let Some(server) = self.server().filter(|_| !names.is_empty()) {
            return server.named_buckets(names).await;
        }
        let mut buckets = self.buckets().await?;
        buckets.retain(|bucket| names.is_empty() || names.contains(&bucket.name));
        Ok(buckets)
    }

    /// Returns whether the source is a Holdall, whose version ids are in the order of versions.
    pub fn has_our_ids(&self) -> bool {
        match self {
            Self::Server(server) => server.kind() == ServerKind::Holdall,
            Self::Disks(_) => false,
        }
    }

    /// Returns whether listings have the tags of versions. Otherwise tags are only copied with their version, and not compared.
    pub fn lists_tags(&self) -> bool {
        match self {
            Self::Server(server) => server.kind() != ServerKind::Other,
            Self::Disks(_) => true,
        }
    }

    /// Returns whether a version that the source does not list was deleted there. A missing or damaged disk can hide versions, too.
    pub const fn proves_deletes(&self) -> bool {
        matches!(self, Self::Server(_))
    }

    /// Returns whether the version ids of the source are UUIDs, which copies keep.
    pub fn has_uuids(&self) -> bool {
        match self {
            Self::Server(server) => server.kind() == ServerKind::Minio,
            Self::Disks(_) => true,
        }
    }

    /// Returns a name for the kind of source.
    pub fn description(&self) -> &'static str {
        match self {
            Self::Server(server) => match server.kind() {
                ServerKind::Minio => "MinIO",
                ServerKind::Holdall => "Holdall",
                ServerKind::Other => "an S3 server",
            },
            Self::Disks(_) => "the disks of MinIO",
        }
    }

    /// Checks that the source answers.
    ///
    /// # Errors
    /// It does not.
    pub async fn answer(&self) -> Result<(), RequestError> {
        match self {
            Self::Server(server) => server.answer().await,
            Self::Disks(_) => Ok(()),
        }
    }

    /// Returns all buckets with their settings.
    ///
    /// # Errors
    /// The source cannot be read.
    pub async fn buckets(&self) -> Result<Vec<SourceBucket>, RequestError> {
        match self {
            Self::Server(server) => server.buckets().await,
            Self::Disks(disks) => disks.buckets().await,
        }
    }

    /// Returns users, groups, policies and service accounts, if the source shows them.
    ///
    /// # Errors
    /// The source cannot be read.
    pub async fn identities(&self) -> Result<Option<Identities>, RequestError> {
        match self {
            Self::Server(server) => server.identities().await,
            Self::Disks(disks) => disks.identities().await,
        }
    }

    /// Like [`Self::identities`], with the login names of service accounts.
    pub(crate) async fn identities_and_logins(
        &self,
    ) -> Result<Option<(Identities, KeyLogins)>, RequestError> {
        match self {
            Self::Server(server) => server.identities_and_logins().await,
            Self::Disks(disks) => disks.identities_and_logins().await,
        }
    }

    /// Returns a page of versions, in the order of their keys and newest first.
    ///
    /// # Errors
    /// The source cannot be read.
    pub async fn versions(&self, bucket: &str, after: Option<&Marker>) -> Result<Page, RequestError> {
        match self {
            Self::Server(server) => server.versions(bucket, after).await,
            Self::Disks(disks) => disks.versions(bucket, after).await,
        }
    }

    /// Returns the metadata of a version.
    ///
    /// # Errors
    /// The source cannot be read, or does not have the version.
    pub async fn metadata(
        &self,
        bucket: &str,
        version: &SourceVersion,
    ) -> Result<SourceObject, RequestError> {
        match self {
            Self::Server(server) => server.metadata(bucket, version).await,
            Self::Disks(disks) => disks.metadata(bucket, version).await,
        }
    }

    /// Returns the sizes of the parts of a multipart object, if the source shows them.
    ///
    /// # Errors
    /// The source cannot be read, or does not have the version.
    pub async fn parts(
        &self,
        bucket: &str,
        version: &SourceVersion,
        count: u64,
    ) -> Result<Option<Vec<u64>>, RequestError> {
        match self {
            Self::Server(server) => server.parts(bucket, version, count).await,
            Self::Disks(disks) => Ok(Some(disks.metadata(bucket, version).await?.parts)),
        }
    }

    /// Opens the content of a version, or of a part of it.
    ///
    /// # Errors
    /// The source cannot be read, or does not have the version.
    pub async fn open(
        &self,
        bucket: &str,
        version: &SourceVersion,
        part: Option<&Part>,
    ) -> Result<Content, RequestError> {
        match self {
            Self::Server(server) => server.open(bucket, version, part).await,
            Self::Disks(disks) => disks.open(bucket, version, part).await,
        }
    }
}
