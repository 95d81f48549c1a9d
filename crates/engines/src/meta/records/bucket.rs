//! Record of a bucket.

use std::sync::Arc;

use serde::Deserialize;
use serde::Serialize;

use super::BucketKeyExpirations;
use super::BucketVersioning;
use super::Configuration;
use super::Documents;
use super::Record;
use crate::base::BucketId;
use crate::base::Timestamp;
use crate::meta::Error;
use crate::meta::codec;
use crate::meta::error::MetadataErrorKind;
use crate::s3::lifecycle::KeyExpiration;
use crate::s3::lifecycle::LifecycleConfiguration;
use crate::s3::versioning::Versioning;

/// A bucket and its configuration documents.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Bucket {
    /// Id of the bucket, which never changes.
    pub id: BucketId,
    /// Name of the bucket.
    pub name: String,
    /// Time of creation.
    pub created: Timestamp,
    /// Canonical id of the owner.
    pub owner: String,
    /// Region of the bucket.
    pub region: String,
    /// Configuration documents by sub-resource: see [`Configuration`].
    pub documents: Documents,
}

impl Record for Bucket {}

impl Bucket {
    /// Returns whether two rows of a bucket have the same documents on who may access it.
    #[doc(hidden)]
    pub fn has_same_access(&self, other: &Self) -> bool {
        [
            super::BucketPolicy::SUB_RESOURCE,
            super::BucketAcl::SUB_RESOURCE,
            super::BucketPublicAccess::SUB_RESOURCE,
            super::BucketOwnership::SUB_RESOURCE,
        ]
        .into_iter()
        .all(|name| self.documents.get(name) == other.documents.get(name))
    }

    /// Decodes a configuration document. Returns `None` if there is none.
    pub fn configuration<C: Configuration>(&self) -> Result<Option<C>, Error> {
        self.documents.get(C::SUB_RESOURCE).map(|document| self.decode(document)).transpose()
    }

    /// Returns a configuration document. It is decoded once and shared by all users of this row.
    pub fn shared<C: Configuration + Sync>(&self) -> Result<Option<Arc<C>>, Error> {
        self.documents.read(C::SUB_RESOURCE, |document| self.decode(document))
    }

    fn decode<C: Configuration>(&self, document: &[u8]) -> Result<C, Error> {
        let place = || format!("the bucket {}", self.name);
        let (format, record) =
            document.split_first().ok_or_else(|| Error::corrupt(place(), C::SUB_RESOURCE))?;
        if *format > C::FORMAT {
            return Err(Error::new("read", place(), MetadataErrorKind::Newer(u16::from(*format))));
        }
        codec::read(*format, record).ok_or_else(|| Error::corrupt(place(), C::SUB_RESOURCE))
    }

    /// Returns the versioning state.
    pub fn versioning(&self) -> Result<Versioning, Error> {
        Ok(self.configuration::<BucketVersioning>()?.map(|set| set.0).unwrap_or_default())
    }

    /// Returns the actions that delete whole keys, for those of these lifecycle rules that have any. An older server can have replaced
    /// the rules and left the actions behind.
    #[doc(hidden)]
    pub fn key_expirations(&self, lifecycle: &LifecycleConfiguration) -> Result<Vec<KeyExpiration>, Error> {
        let mut keys = self.configuration::<BucketKeyExpirations>()?.map(|set| set.0).unwrap_or_default();
        keys.retain(|key| lifecycle.rules.contains(&key.rule));
        Ok(keys)
    }

    /// Stores a configuration document.
    pub fn configure<C: Configuration>(&mut self, configuration: &C) {
        let document = codec::append(vec![C::FORMAT], configuration);
        self.documents.put(C::SUB_RESOURCE, document);
    }

    /// Makes the documents whose names `is_replaced` accepts equal to those in `other`.
    #[doc(hidden)]
    pub fn replace_documents(&mut self, other: &Documents, is_replaced: impl Fn(&str) -> bool) {
        let own = self.documents.iter().filter(|(name, _)| !is_replaced(name));
        let others = other.iter().filter(|(name, _)| is_replaced(name));
        self.documents =
            Documents::of(own.chain(others).map(|(name, bytes)| (name.clone(), bytes.clone())).collect());
    }

    /// Deletes a configuration document.
    pub fn forget<C: Configuration>(&mut self) {
        self.documents.remove(C::SUB_RESOURCE);
    }
}
