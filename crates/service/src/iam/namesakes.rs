//! Keeps an export from applying the entry of a deleted or renamed user, group or role to the next one with that name.
//!
//! An export identifies each entity by a digest in the field `exported`. A row records the digest of an entity that has left its name,
//! and another one the entity to which an entry applies, also in another deployment.

use super::Error;
use super::IamService;
use super::transaction::IamTransaction;
use crate::config::setup_file::EntityEntry;
use crate::store::RowKey;
use crate::store::Transaction;
use crate::store::identity_keys;
use crate::store::records::Compromise;
use crate::store::records::ImportOrigin;

/// Returns the digest of the entity in a value of `exported`. That of a secret can follow it.
fn digest_in(exported: &str) -> Option<u64> {
    u64::from_str_radix(exported.split('-').next()?, 16).ok()
}

/// Returns the row with the id of the entity to which an entry applies. People copy entries with their digests, and change the names.
fn binding_row(digest: u64, entry: &EntityEntry) -> RowKey {
    let name = format!("{digest:016x}/{}/{}", entry.account, entry.name).to_ascii_lowercase();
    identity_keys::import_origin("setup-entity", &name)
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

    /// Returns whether the entity in a value of `exported` was deleted or renamed since.
    pub(super) async fn has_left_name(&self, exported: &str) -> Result<bool, Error> {
        let Some(digest) = digest_in(exported) else { return Ok(false) };
        Ok(self.record::<Compromise>(&identity_keys::compromised_secret(digest)).await?.is_some())
    }

    /// Records that an entry applies to the entity with this unique id from now on.
    pub(crate) async fn bind_entry(&self, entry: &EntityEntry, id: &str) -> Result<(), Error> {
        let Some(digest) = entry.exported.as_deref().and_then(digest_in) else { return Ok(()) };
        let (mut transaction, [source, content, state]) = (Transaction::new(), Default::default());
        transaction.put(
            binding_row(digest, entry),
            &ImportOrigin { id: id.to_owned(), source, entry: content, state },
        );
        if self.record::<ImportOrigin>(&binding_row(digest, entry)).await?.is_some() {
            // Its earlier entity has left the name, and the secrets of that must not return.
            transaction.put(identity_keys::compromised_secret(digest), &Compromise(self.clock.now()));
        }
        Ok(self.store.identities().commit(transaction).await.map(drop)?)
    }

    /// Returns whether an entry may apply to the existing entity with its name and this unique id. One from another deployment is
    /// bound to the first that it meets.
    pub(crate) async fn accepts_entry(&self, entry: &EntityEntry, id: &str) -> Result<bool, Error> {
        let Some(exported) = &entry.exported else { return Ok(true) };
        // An entity can get its former name back.
        let is_foreign = |digest: &u64| *digest != self.fingerprint_of_entity(id, &entry.name);
        let Some(digest) = digest_in(exported).filter(is_foreign) else { return Ok(true) };
        if let Some(bound) = self.record::<ImportOrigin>(&binding_row(digest, entry)).await? {
            return Ok(bound.id == id);
        }
        if self.has_left_name(exported).await? {
            return Ok(false);
        }
        // A standby or a full disk refuses the commit, and must still start with a file that changes nothing.
        if let Err(error) = self.bind_entry(entry, id).await {
            tracing::warn!(%error, name = entry.name, "cannot record to which entity an entry of the setup file applies");
        }
        Ok(true)
    }
}
