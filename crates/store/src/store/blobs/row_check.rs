//! Checks that the tables of a shared database agree with each other. After a restore that broke off they do not, and the sweep
//! would delete the parts of objects whose references are missing.

use futures_util::StreamExt as _;
use futures_util::TryStreamExt as _;
use futures_util::stream;

use crate::base::MAIN_CANONICAL_ID;
use crate::meta::ColumnFamily;
use crate::meta::RowKey;
use crate::meta::Stored;
use crate::meta::keys;
use crate::meta::keys::ParsedKey;
use crate::meta::keys::SystemRow;
use crate::meta::records;
use crate::meta::records::Empty;
use crate::meta::records::Layout;
use crate::meta::records::PartBody;
use crate::meta::records::Record;
use crate::store::BlobMaintenance;
use crate::store::Error;

/// Rows read at once, and rows that are checked in parallel.
const BATCH: usize = 1000;
const PARALLEL: usize = 16;

/// Rows that contradict others.
#[derive(Debug, Default, serde::Serialize)]
pub struct RowFindings {
    pub count: u64,
    /// The first ones, one sentence each.
    pub examples: Vec<String>,
    #[serde(skip)]
    examples_max: usize,
}

/// Result of the check of one row: what it lacks, if anything.
type Lack = Result<Option<&'static str>, Error>;

impl BlobMaintenance<'_> {
    /// Checks all rows of the tables of objects and buckets. Servers may run meanwhile.
    #[doc(hidden)]
    pub async fn check_rows(self, examples_max: usize) -> Result<RowFindings, Error> {
        let mut findings = RowFindings { examples_max, ..RowFindings::default() };
        let object = async |key: &RowKey, object: &records::Object| self.lack_of_object(key, object).await;
        self.check_table(ColumnFamily::Current, &mut findings, object).await?;
        self.check_table(ColumnFamily::Version, &mut findings, object).await?;
        let part = async |key: &RowKey, part: &records::Part| self.lack_of_body(part.body, key).await;
        self.check_table(ColumnFamily::Part, &mut findings, part).await?;
        let reference = async |key: &RowKey, _: &Empty| self.lack_of_reference(key).await;
        self.check_table(ColumnFamily::BlobRef, &mut findings, reference).await?;
        let bucket = async |_: &RowKey, bucket: &records::Bucket| self.lack_of_bucket(bucket).await;
        self.check_table(ColumnFamily::Bucket, &mut findings, bucket).await?;
        if !self.has_row::<records::Bucket>(keys::all(ColumnFamily::Bucket)).await?
            && self.has_row::<records::Object>(keys::all(ColumnFamily::Current)).await?
        {
            findings.add(|| "there are objects, but no bucket".to_owned());
        }
        Ok(findings)
    }

    /// Reports the tables of uploads and identities if they are empty, although other rows prove that they had content. A restore
    /// fills a table completely or not at all. A rebuild also loses accounts, so an adoption must not depend on this check.
    #[doc(hidden)]
    pub async fn check_empty_tables(self, findings: &mut RowFindings) -> Result<(), Error> {
        let parts = keys::all(ColumnFamily::Part);
        if let Some(row) = self.proof_of(ColumnFamily::Upload, parts, async |_| Ok(true)).await? {
            findings.add(|| format!("there are no uploads, but {} needs one", describe(&row)));
        }
        // All rows about people have the prefix of the profiles.
        let system = [SystemRow::KeyState, SystemRow::LinkState, SystemRow::Profile].map(SystemRow::row);
        for prefix in [keys::all(ColumnFamily::Bucket)].into_iter().chain(system) {
            let needs = async |row: &RowKey| self.needs_identity(row).await;
            if let Some(row) = self.proof_of(ColumnFamily::Identity, prefix, needs).await? {
                findings.add(|| {
                    format!("there are no accounts, users or keys, but {} needs one", describe(&row))
                });
                break;
            }
        }
        Ok(())
    }

    /// If a table is empty, returns the first row with this prefix that `needs` a row of it.
    async fn proof_of(
        self,
        table: ColumnFamily,
        prefix: RowKey,
        needs: impl AsyncFn(&RowKey) -> Result<bool, Error>,
    ) -> Result<Option<RowKey>, Error> {
        let (metadata, mut after) = (&self.store.metadata, None);
        loop {
            let rows = metadata.scan::<Empty>(prefix.clone(), after, BATCH).await?;
            if rows.is_empty() || self.has_row::<Empty>(keys::all(table)).await? {
                return Ok(None);
            }
            for (key, row) in &rows {
                // Only a row that is unchanged has existed while the table was empty.
                if needs(key).await?
                    && metadata.get::<Empty>(key).await?.is_some_and(|again| again.revision == row.revision)
                {
                    return Ok(Some(key.clone()));
                }
            }
            after = rows.into_iter().last().map(|(last, _)| last);
        }
    }

    /// Returns whether a row exists only together with an account, a user, an access key or a link.
    async fn needs_identity(self, row: &RowKey) -> Result<bool, Error> {
        let metadata = &self.store.metadata;
        if matches!(row.parse(), Some(ParsedKey::Bucket(_))) {
            let bucket = metadata.get::<records::Bucket>(row).await?;
            return Ok(bucket.is_some_and(|bucket| bucket.record.owner != MAIN_CANONICAL_ID));
        }
        Ok(match SystemRow::of(row) {
            Some(SystemRow::KeyState | SystemRow::LinkState | SystemRow::AppPasswords) => true,
            // An empty profile can outlast its user.
            Some(SystemRow::Profile) => {
                let profile = metadata.get::<records::UserProfile>(row).await?;
                profile.is_some_and(|profile| profile.record != records::UserProfile::default())
            }
            _ => false,
        })
    }

    async fn check_table<R: Record>(
        self,
        family: ColumnFamily,
        findings: &mut RowFindings,
        lack_of: impl AsyncFn(&RowKey, &R) -> Lack,
    ) -> Result<(), Error> {
        let check = async |(key, row): &(RowKey, Stored<R>)| {
            let Some(lack) = lack_of(key, &row.record).await? else { return Ok(None) };
            // A row that was changed meanwhile proves nothing.
            let again = self.store.metadata.get::<R>(key).await?;
            let is_unchanged = again.is_some_and(|again| again.revision == row.revision);
            let is_confirmed = is_unchanged && lack_of(key, &row.record).await?.is_some();
            Ok::<_, Error>(is_confirmed.then(|| format!("{} lacks {lack}", describe(key))))
        };
        let mut after = None;
        loop {
            let rows = self.store.metadata.scan::<R>(keys::all(family), after, BATCH).await?;
            let found: Vec<_> = stream::iter(&rows).map(&check).buffered(PARALLEL).try_collect().await?;
            found.into_iter().flatten().for_each(|sentence| findings.add(|| sentence));
            let Some((last, _)) = rows.into_iter().last() else { break };
            after = Some(last);
        }
        Ok(())
    }

    async fn lack_of_object(self, row: &RowKey, object: &records::Object) -> Lack {
        let owner = match row.parse() {
            Some(ParsedKey::Current(bucket, key) | ParsedKey::Version(bucket, key, _)) => {
                keys::owner(bucket, &key, object.head.version)
            }
            _ if keys::trash::is_entry(row) => row.clone(),
            _ => return Ok(None),
        };
        let Some(parts) = self.store.objects().part_entries(&object.body.layout).await? else {
            return Ok(Some("its list of parts"));
        };
        let whole = match object.body.layout {
            Layout::Blob(id) => PartBody::Blob(id),
            Layout::Inline(id) => PartBody::Inline(id),
            _ => PartBody::Empty,
        };
        for body in parts.iter().map(|part| part.body).chain([whole]) {
            if let Some(lack) = self.lack_of_body(body, &owner).await? {
                return Ok(Some(lack));
            }
        }
        Ok(None)
    }

    async fn lack_of_body(self, body: PartBody, owner: &RowKey) -> Lack {
        let metadata = &self.store.metadata;
        Ok(match body {
            PartBody::Empty => None,
            PartBody::Inline(id) => metadata.inline(None, id).await?.is_none().then_some("its content"),
            PartBody::Blob(id) => metadata
                .get::<Empty>(&keys::blobref(id, owner))
                .await?
                .is_none()
                .then_some("the reference to its part"),
        })
    }

    async fn lack_of_reference(self, reference: &RowKey) -> Lack {
        let Some(ParsedKey::BlobRef(_, owner)) = reference.parse() else { return Ok(None) };
        let has_owner = match owner.parse() {
            Some(ParsedKey::Part(..)) => self.store.metadata.get::<records::Part>(&owner).await?.is_some(),
            _ => self.version_of_owner(&owner).await?.is_some(),
        };
        Ok((!has_owner).then_some("its object"))
    }

    async fn lack_of_bucket(self, bucket: &records::Bucket) -> Lack {
        let Some(usage) = self.store.metadata.usage(bucket.id).await? else {
            return Ok(Some("its counters"));
        };
        let has_current = self.has_row::<records::Object>(keys::objects(bucket.id)).await?;
        // The counters also include the versions that are not the latest.
        let has_others = self
            .has_row::<records::Object>(keys::of_blobs(
                &keys::all(ColumnFamily::Version),
                &bucket.id.0.to_be_bytes(),
            ))
            .await?;
        Ok((usage.objects > 0 && !has_current && !has_others).then_some("the objects that it counts"))
    }

    async fn has_row<R: Record>(self, prefix: RowKey) -> Result<bool, Error> {
        Ok(!self.store.metadata.scan::<R>(prefix, None, 1).await?.is_empty())
    }
}

/// Names a row for an operator.
fn describe(row: &RowKey) -> String {
    match row.parse() {
        Some(ParsedKey::Current(_, key) | ParsedKey::Version(_, key, _)) => format!("the object {key:?}"),
        Some(ParsedKey::BlobRef(blob, _)) => format!("a reference to the part {blob}"),
        Some(ParsedKey::Part(upload, number)) => format!("part {number} of the upload {upload}"),
        Some(ParsedKey::Bucket(name)) => format!("the bucket {name}"),
        _ => format!("the row {}", row.describe()),
    }
}

impl RowFindings {
    fn add(&mut self, sentence: impl FnOnce() -> String) {
        self.count += 1;
        if self.examples.len() < self.examples_max {
            self.examples.push(sentence());
        }
    }
}
