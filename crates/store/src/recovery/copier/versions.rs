//! Makes rows of one key equal to those of another store, in one commit. References, counters and the trash follow from the
//! difference. No event is sent, and nothing is replicated: the source has done that.

use std::convert::Infallible;
use std::sync::Arc;

use futures_util::future::try_join_all;

use crate::meta::Expect;
use crate::meta::RowKey;
use crate::meta::Stored;
use crate::meta::keys;
use crate::meta::records;
use crate::meta::records::Empty;
use crate::meta::records::Layout;
use crate::s3::name::ObjectKey;
use crate::s3::versioning::Versioning;
use crate::store::Bucket;
use crate::store::Error;
use crate::store::Object;
use crate::store::Store;
use crate::store::UpdateError;
use crate::store::change::AddedVersion;
use crate::store::change::Cause;
use crate::store::change::CopyRules;
use crate::store::change::KeptVersion;
use crate::store::change::KeyChange;
use crate::store::change::Provenance;
use crate::store::change::VersionTransition;
use crate::store::commit::StagedBlobs;
use crate::store::objects::versioned_key::VersionedKey;
use crate::store::transfer::content::MissingContent;
use crate::store::transfer::incoming::IncomingContent;

/// The rows of one key, each with the version that it must have, or with none.
pub(in crate::recovery) type WantedRows = Vec<(RowKey, Option<records::Object>)>;

/// The writer of the copied rows of one bucket.
#[derive(Clone, Copy)]
pub(in crate::recovery) struct VersionCopier<'a> {
    pub(in crate::recovery) store: &'a Store,
    pub(in crate::recovery) bucket: &'a Arc<Bucket>,
    pub(in crate::recovery) incoming: &'a IncomingContent,
    pub(in crate::recovery) rules: CopyRules,
}

/// Returns a version without the fields that differ between two stores that have the same version.
pub(in crate::recovery) fn comparable(mut object: records::Object) -> records::Object {
    object.body.layout = Layout::Empty;
    object
}

/// Returns whether two rows have the same version with the same content in the same place.
pub(super) fn is_same_version(one: &records::Object, other: &records::Object) -> bool {
    let head = |records::Object { head, .. }: &records::Object| {
        (head.version, head.modified, head.etag, head.size, head.is_delete_marker)
    };
    let place = |records::Object { body, .. }: &records::Object| {
        (body.is_on_volumes(), body.archived.as_ref().map(|archived| archived.id))
    };
    head(one) == head(other) && place(one) == place(other) && one.body.encryption == other.body.encryption
}

impl VersionCopier<'_> {
    /// Commits the rows of a key, unless something is missing. Returns what is missing.
    pub(in crate::recovery) async fn make_equal(
        self,
        key: &ObjectKey,
        wanted: &WantedRows,
    ) -> Result<MissingContent, Error> {
        let (key, mut staged) = (VersionedKey::new(Arc::clone(self.bucket), key)?, StagedBlobs::default());
        let plan = async |change: KeyChange<'_>, _: &mut ()| Ok(self.plan(change, wanted).await?);
        let copied =
            self.store.objects().change(key, Cause::Copy(self.rules), &mut staged, &mut (), plan).await;
        self.incoming.take_back(&mut staged);
        copied.map_err(|error: UpdateError<Infallible>| match error {
            UpdateError::Store(error) => error,
            _ => Error::unavailable("the bucket was deleted meanwhile"),
        })
    }

    async fn plan(self, mut change: KeyChange<'_>, wanted: &WantedRows) -> Result<MissingContent, Error> {
        self.incoming.take_back(change.rows_and_blobs().1);
        let (mut old, mut is_equal) = (Vec::new(), true);
        for (row, new) in wanted {
            let found = self.store.objects().read_row(row.clone()).await?;
            is_equal &=
                found.as_ref().map(|found| comparable(found.record.clone())) == new.clone().map(comparable);
            match found {
                Some(found) => old.push(found),
                None => change.rows().expect(Expect::Absent(row.clone())),
            }
        }
        let mut missing =
            MissingContent { rows: unseen_rows(change.key, &old, wanted), ..MissingContent::default() };
        if is_equal || !missing.is_empty() {
            return Ok(missing);
        }
        let (mut kept, mut new_versions) = (Vec::new(), Vec::new());
        for (row, new) in wanted.iter().filter_map(|(row, new)| Some((row.clone(), new.as_ref()?))) {
            match old.extract_if(.., |old| is_same_version(&old.record, new)).next() {
                Some(old) => {
                    let mut new = Box::new(new.clone());
                    new.body.layout = old.record.body.layout.clone();
                    kept.push(KeptVersion { old, row, new: Some(new) });
                }
                None => new_versions.push((row, self.incoming.with_content(self.store, new, &mut missing)?)),
            }
        }
        let blobs = new_versions.iter().flat_map(|(_, version)| version.blobs()).collect();
        self.incoming.stage(self.store, change.rows_and_blobs(), blobs, &mut missing).await?;
        if missing.is_empty() {
            let added = new_versions.iter_mut().map(|(row, version)| AddedVersion {
                row: row.clone(),
                version,
                provenance: Provenance::Dated,
            });
            change
                .apply(VersionTransition { removed: old, kept, added: added.collect(), heir: None })
                .await?;
        }
        Ok(missing)
    }

    /// Removes some versions of the bucket. Returns `false` if there were none.
    pub(in crate::recovery) async fn remove_some(self) -> Result<bool, Error> {
        let (id, metadata) = (self.bucket.record.id, &self.store.metadata);
        let mut rows = metadata.scan::<Empty>(keys::versions_from(id, ""), None, REMOVED_AT_ONCE).await?;
        // Latest versions go last, so that no older one is left without them.
        if rows.is_empty() {
            rows = metadata.scan::<Empty>(keys::objects(id), None, REMOVED_AT_ONCE).await?;
        }
        let remove = async |(row, _): &(RowKey, Stored<Empty>)| {
            let key = keys::object_key(row).and_then(|key| ObjectKey::new(key).ok());
            let key = key.ok_or_else(|| Error::internal("remove a version", row.describe()))?;
            let (mut wanted, mut missing) = (vec![(row.clone(), None)], MissingContent::default());
            for _ in 0..2 {
                wanted.extend(missing.rows.into_iter().map(|row| (row, None)));
                missing = self.make_equal(&key, &wanted).await?;
            }
            Ok::<_, Error>(())
        };
        try_join_all(rows.iter().map(remove)).await?;
        Ok(!rows.is_empty())
    }
}

/// Number of versions that are removed at the same time.
const REMOVED_AT_ONCE: usize = 256;

/// Returns the row to which the latest version would have moved, if it is about to be removed and that row is not among the wanted.
fn unseen_rows(versioned_key: &VersionedKey<'_>, old: &[Object], wanted: &WantedRows) -> Vec<RowKey> {
    let stays = |old: &&Object| {
        wanted.iter().filter_map(|(_, new)| new.as_ref()).any(|new| is_same_version(&old.record, new))
    };
    let removed = old.iter().filter(|old| versioned_key.versioning != Versioning::Never && !stays(old));
    let places = removed
        .map(|old| keys::version(versioned_key.bucket, versioned_key.key.as_str(), old.record.head.version));
    places.filter(|place| wanted.iter().all(|(row, _)| row != place)).collect()
}
