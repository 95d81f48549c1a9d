//! Keeps the objects that lose their key to a newer one, in a bucket of their own. Part files do not tell whether they were
//! overwritten, or are versions that are still needed.

use std::cell::Cell;

use holdall_core::base::BlobId;
use holdall_core::base::BucketId;
use holdall_core::base::MAIN_CANONICAL_ID;
use holdall_core::base::Timestamp;
use holdall_core::s3::date;
use holdall_core::sys::clock::Clock as _;
use holdall_core::sys::clock::SystemClock;
use holdall_core::sys::entropy::Entropy;
use holdall_engines::meta::RowKey;
use holdall_engines::meta::Transaction;
use holdall_engines::meta::UsageDelta;
use holdall_engines::meta::keys;
use holdall_engines::meta::records::Bucket;
use holdall_engines::meta::records::Layout;
use holdall_engines::meta::records::Object;
use holdall_engines::meta::records::Upload;

/// Bytes of the old key in the new one. The name of the bucket, a date and an id must fit beside them.
const OLD_KEY_MAX: usize = 896;

/// A private bucket of the main account. It is only created if it gets content.
pub(super) struct RecoveredBucket {
    id: BucketId,
    is_used: Cell<bool>,
}

impl RecoveredBucket {
    pub(super) fn new(entropy: &dyn Entropy) -> Self {
        let mut id = [0; 8];
        entropy.fill(&mut id);
        Self { id: BucketId(u64::from_be_bytes(id) >> 1), is_used: Cell::new(false) }
    }

    pub(super) fn name(&self) -> String {
        format!("recovered-{:016x}", self.id.0)
    }

    /// Moves an archived object here, or one of a single part file with the reference that its blob has from `row`.
    pub(super) fn keep(&self, transaction: &mut Transaction, bucket: &str, row: &RowKey, object: &Object) {
        let Some(key) = keys::object_key(row) else { return };
        let row_for = |id: BlobId| {
            keys::current(self.id, &new_key(bucket, &key, object.head.modified, &id.to_string()))
        };
        let new = match (&object.body.archived, &object.body.layout) {
            (Some(archived), _) => row_for(archived.id),
            (None, Layout::Blob(blob)) => {
                transaction.delete(keys::blobref(*blob, row));
                transaction.put_empty(keys::blobref(*blob, &row_for(*blob)));
                row_for(*blob)
            }
            (None, _) => return,
        };
        transaction.count(self.id, UsageDelta::new(1, object.head.size as i64));
        let mut object = object.clone();
        MAIN_CANONICAL_ID.clone_into(&mut object.head.owner);
        transaction.put(new, &object);
        self.is_used.set(true);
    }

    /// Writes the row of an upload here. Those of its parts do not name a bucket.
    pub(super) fn keep_upload(&self, transaction: &mut Transaction, bucket: &str, upload: Upload) {
        let key = new_key(bucket, &upload.key, upload.initiated, "upload");
        transaction.put(
            keys::open_upload(self.id, &key, &upload.id),
            &Upload { key, owner: MAIN_CANONICAL_ID.to_owned(), ..upload },
        );
        self.is_used.set(true);
    }

    /// Returns the transaction that creates the bucket, if it has content.
    pub(super) fn creation(&self, region: &str) -> Option<Transaction> {
        let (id, owner, region) = (self.id, MAIN_CANONICAL_ID.to_owned(), region.to_owned());
        let bucket = Bucket {
            id,
            name: self.name(),
            created: SystemClock.now(),
            owner,
            region,
            documents: Default::default(),
        };
        let mut transaction = Transaction::new();
        transaction.put(keys::bucket(&bucket.name), &bucket);
        transaction.count(id, UsageDelta::default());
        self.is_used.get().then_some(transaction)
    }
}

fn new_key(bucket: &str, key: &str, written: Timestamp, id: &str) -> String {
    let key: String =
        key.char_indices().take_while(|(at, _)| *at < OLD_KEY_MAX).map(|(_, letter)| letter).collect();
    format!("{bucket}/{key}/{}-{id}", date::iso(written))
}
