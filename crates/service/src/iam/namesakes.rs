//! Keeps an export from applying the entry of a deleted or renamed user, group or role to the next one with that name.
//!
//! An export identifies each entity by a digest in the field `exported`. A row records the digest of an entity that has left its name,
//! and another one the entity that an entry has created, also in another deployment.

use super::Error;
use super::IamService;
use super::transaction::IamTransaction;
use crate::store::RowKey;
use crate::store::Transaction;
use crate::store::identity_keys;
use crate::store::records::Compromise;
use crate::store::records::ImportOrigin;

/// Returns the digest of the entity in a value of `exported`. That of a secret can follow it.
fn digest_in(exported: &str) -> Option<u64> {
    u64::from_str_radix(exported.split('-').next()?, 16).ok()
}

fn creation_row(digest: u64) -> RowKey {
    identity_keys::import_origin("setup-entity", &format!("{digest:016x}"))
}

/// Records that the entity with this unique id is deleted or renamed.
pub(super) fn record_former_name(transaction: &mut IamTransaction<'_>, id: &str, name: &str) {
    let service = transaction.call.service;
    let row = identity_keys::compromised_secret(service.fingerprint_of_entity(id, name));
    transaction.put_row(row, &Compromise(service.clock.now()));
}

impl IamService {
    /// Returns a fingerprint of an entity under one name. It differs for a namesake, and in another deployment.
    fn fingerprint_of_entity(&self, id: &str, name: &str) -> u64 {
        self.root.master_key.fingerprint(&format!("user {id} {}", name.to_ascii_lowercase()))
    }

    /// Returns the value of `exported` for an entry without a secret.
    pub(super) fn entity_digest(&self, id: &str, name: &str) -> String {
        format!("{:016x}", self.fingerprint_of_entity(id, name))
    }

    /// Returns the unique id of the last entity that the entry with a digest has created.
    async fn created_by(&self, digest: u64) -> Result<Option<String>, Error> {
        Ok(self.record::<ImportOrigin>(&creation_row(digest)).await?.map(|origin| origin.id))
    }

    /// Returns whether the entity in a value of `exported` was deleted or renamed since.
    pub(super) async fn has_left_name(&self, exported: &str) -> Result<bool, Error> {
        let Some(digest) = digest_in(exported) else { return Ok(false) };
        Ok(self.record::<Compromise>(&identity_keys::compromised_secret(digest)).await?.is_some())
    }

    /// Records that an entry has created the entity with this unique id, so that it applies to that from now on.
    pub(crate) async fn record_creation(&self, exported: Option<&str>, id: &str) -> Result<(), Error> {
        let Some(digest) = exported.and_then(digest_in) else { return Ok(()) };
        let mut transaction = Transaction::new();
        let [source, entry, state] = Default::default();
        transaction.put(creation_row(digest), &ImportOrigin { id: id.to_owned(), source, entry, state });
        if self.created_by(digest).await?.is_some() {
            // The entity that it created before has left its name, and its secrets must not return.
            transaction.put(identity_keys::compromised_secret(digest), &Compromise(self.clock.now()));
        }
        Ok(self.store.identities().commit(transaction).await.map(drop)?)
    }

    /// Returns whether an entry is that of an earlier entity with the name of this one, which it has not created.
    pub(crate) async fn is_of_predecessor(
        &self,
        exported: Option<&str>,
        id: &str,
        name: &str,
    ) -> Result<bool, Error> {
        let Some((exported, digest)) = exported.zip(exported.and_then(digest_in)) else { return Ok(false) };
        // An entity can get its former name back.
        match self.created_by(digest).await? {
            _ if digest == self.fingerprint_of_entity(id, name) => Ok(false),
            Some(created) => Ok(created != id),
            None => self.has_left_name(exported).await,
        }
    }
}
