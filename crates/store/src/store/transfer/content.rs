//! Gives an arriving row its content: inline bodies under new ids, and blobs that have arrived or that another row references.

use std::collections::BTreeSet;

use serde::Deserialize;
use serde::Serialize;

use crate::base::BlobId;
use crate::meta::Expect;
use crate::meta::RowKey;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::records;
use crate::meta::records::Empty;
use crate::meta::records::Layout;
use crate::meta::records::PartBody;
use crate::meta::records::PartEntry;
use crate::store::Error;
use crate::store::Store;
use crate::store::commit::StagedBlobs;
use crate::store::objects::object::PendingObject;
use crate::store::transfer::incoming::IncomingContent;

/// The things that must arrive before the rows of a key can be committed.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct MissingContent {
    pub(crate) inline: Vec<BlobId>,
    pub(crate) blobs: Vec<BlobId>,
    /// Further rows of the key. Without them, a version that has only moved would look deleted.
    pub(crate) rows: Vec<RowKey>,
}

impl MissingContent {
    pub(crate) fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

impl IncomingContent {
    /// Returns a new version with its inline bodies under new ids. Adds those that have not arrived to `missing`.
    pub(crate) fn with_content(
        &self,
        store: &Store,
        new: &records::Object,
        missing: &mut MissingContent,
    ) -> Result<PendingObject, Error> {
        let (arrived, mut inline) = (self.inline.lock(), Vec::new());
        let mut parts: Vec<PartEntry> = match &new.body.layout {
            Layout::Parts(parts) => parts.clone(),
            Layout::Manifest { id, .. } => {
                missing.inline.extend((!arrived.contains_key(id)).then_some(*id));
                arrived
                    .get(id)
                    .map(|manifest| records::decode_manifest(manifest))
                    .transpose()?
                    .unwrap_or_default()
            }
            Layout::Empty | Layout::Inline(_) | Layout::Blob(_) => Vec::new(),
        };
        let mut renew = |id: &mut BlobId| match arrived.get(id) {
            Some(body) => {
                *id = store.new_inline_id();
                inline.push((*id, body.clone()));
            }
            None => missing.inline.push(*id),
        };
        let mut object = new.clone();
        for part in &mut parts {
            if let PartBody::Inline(id) = &mut part.body {
                renew(id);
            }
        }
        match &mut object.body.layout {
            Layout::Inline(id) => renew(id),
            layout @ (Layout::Parts(_) | Layout::Manifest { .. }) => {
                *layout = store.objects().layout_of(&parts, &mut inline)
            }
            Layout::Empty | Layout::Blob(_) => {}
        }
        Ok(PendingObject { object, parts, inline, shared_from: None })
    }

    /// Makes sure that blobs exist when a transaction is committed. Stages those that have arrived, and adds those that
    /// are nowhere to `missing`.
    pub(crate) async fn stage(
        &self,
        store: &Store,
        (transaction, staged): (&mut Transaction, &mut StagedBlobs),
        blobs: BTreeSet<BlobId>,
        missing: &mut MissingContent,
    ) -> Result<(), Error> {
        for blob in blobs {
            let arrived = self.blobs.lock().remove(&blob);
            if let Some(guard) = arrived {
                if store.has_classes() {
                    transaction.put_empty(keys::recode(blob));
                }
                staged.extend([guard]);
                continue;
            }
            // A row can only get a reference from a row that still has one.
            match store.metadata.scan::<Empty>(keys::blobrefs(blob), None, 1).await?.pop() {
                Some((reference, row)) if self.may_share(blob) => {
                    transaction.expect(Expect::Revision(reference, row.revision));
                }
                _ => missing.blobs.push(blob),
            }
        }
        Ok(())
    }

    /// Keeps the staged blobs that no commit has taken for the next attempt.
    pub(crate) fn take_back(&self, staged: &mut StagedBlobs) {
        self.blobs.lock().extend(std::mem::take(staged).into_guards().map(|guard| (guard.id(), guard)));
    }
}
