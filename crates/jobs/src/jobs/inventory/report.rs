//! Writes one inventory: data files with a limited number of objects, then the manifest that lists them
//! (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/storage-inventory-location.html>).

use std::sync::Arc;

use md5::Digest as _;

use super::column::Column;
use super::column::Entry;
use super::column::columns;
use super::column::needs_body;
use super::csv;
use super::parquet;
use crate::base::Timestamp;
use crate::base::VersionId;
use crate::jobs::report_writer::ReportObject;
use crate::jobs::report_writer::ReportOutcome;
use crate::jobs::report_writer::ReportWriter;
use crate::meta::records;
use crate::meta::records::BucketLifecycle;
use crate::meta::records::ObjectBody;
use crate::s3::date;
use crate::s3::inventory::Inventory;
use crate::s3::lifecycle::Calendar;
use crate::s3::lifecycle::LifecycleConfiguration;
use crate::s3::lifecycle::VersionInfo;
use crate::s3::lifecycle::VersionState;
use crate::s3::name::ObjectKey;
use crate::store::Error;
use crate::store::ListQuery;
use crate::store::ListVersionsQuery;
use crate::store::VersionItem;
use crate::sys::entropy::Entropy;

/// Maximum number of objects in one file. This needs about 20 MiB of memory with keys of usual length.
const OBJECTS: usize = 50_000;
/// Objects listed at once.
const PAGE: usize = 1000;

/// Key and version id of the last listed version.
type After = Option<(String, VersionId)>;

/// An inventory that is being written.
pub struct Report {
    source: Arc<records::Bucket>,
    inventory: Inventory,
    columns: Vec<&'static Column>,
    begun: Timestamp,
    after: After,
    is_listed: bool,
    files: Vec<File>,
    /// Why the inventory has ended early.
    pub refusal: Option<String>,
}

struct File {
    key: String,
    size: usize,
    md5: String,
}

impl Report {
    pub fn new(source: Arc<records::Bucket>, inventory: Inventory, begun: Timestamp) -> Self {
        let columns = columns(&inventory);
        Self {
            source,
            inventory,
            columns,
            begun,
            after: None,
            is_listed: false,
            files: Vec::new(),
            refusal: None,
        }
    }

    /// Writes the next data file, and returns the number of its objects. Returns `None` when the inventory is
    /// complete, or when the target bucket refuses it.
    pub async fn advance(
        &mut self,
        writer: &ReportWriter,
        entropy: &dyn Entropy,
    ) -> Result<Option<u64>, Error> {
        if self.is_listed {
            self.finish(writer).await?;
            return Ok(None);
        }
        let (items, after, more) = self.list(writer).await?;
        let bodies = self.bodies(writer, &items).await?;
        let rules = self.source.shared::<BucketLifecycle>()?;
        let mut entries = Vec::with_capacity(items.len());
        for (item, body) in items.iter().zip(&bodies) {
            let Some(mut entry) = self.entry(item, body.as_ref()) else { continue };
            if let (Some(rules), Some(body)) = (rules.as_deref(), body) {
                entry.expires = expiration(&rules.0, item, body, writer.store.calendar());
            }
            entries.push(entry);
        }
        let (body, extension, content_type) = match self.inventory.is_parquet {
            true => (
                parquet::file(&self.columns, &entries).map_err(|error| error.to_string()),
                "parquet",
                "application/octet-stream",
            ),
            false => (
                csv::file(&self.columns, &entries).map_err(|error| error.to_string()),
                "csv.gz",
                "application/gzip",
            ),
        };
        let body = body.map_err(|reason| Error::internal("write an inventory", reason))?;
        let mut unique = [0; 16];
        entropy.fill(&mut unique);
        let unique = format!("{:032x}", u128::from_be_bytes(unique));
        let key = format!("{}data/{unique}.{extension}", self.key_prefix());
        let file = File { key, size: body.len(), md5: hex::encode(md5::Md5::digest(&body)) };
        let objects = entries.len() as u64;
        if let ReportOutcome::Refused(reason) =
            self.write_report(writer, &file.key, body, content_type).await?
        {
            self.refusal = Some(self.log_refusal(writer, reason));
            return Ok(None);
        }
        self.files.push(file);
        (self.after, self.is_listed) = (after, !more);
        Ok(Some(objects))
    }

    /// Lists the next versions, or current objects only. Returns them with the new position, and whether
    /// there are more.
    async fn list(&self, writer: &ReportWriter) -> Result<(Vec<VersionItem>, After, bool), Error> {
        let (mut items, mut after, mut more) = (Vec::new(), self.after.clone(), true);
        while more && items.len() < OBJECTS {
            let (key_marker, version_marker) = after.clone().unzip();
            let (prefix, bucket) = (self.inventory.of.clone(), self.source.id);
            let page = match self.inventory.has_versions {
                true => {
                    let query = ListVersionsQuery {
                        prefix,
                        delimiter: None,
                        key_marker,
                        version_marker,
                        limit: PAGE,
                    };
                    writer.store.objects().list_versions(bucket, query).await?
                }
                false => {
                    let query = ListQuery { prefix, delimiter: None, after: key_marker, limit: PAGE };
                    writer.store.objects().list(bucket, query).await?.into()
                }
            };
            if let Some(VersionItem::Version { key, head, .. }) = page.items.last() {
                after = Some((key.clone(), head.version));
            }
            more = page.truncated;
            items.extend(page.items);
        }
        Ok((items, after, more))
    }

    /// Loads the data of each version that listings do not contain, if a column needs it.
    async fn bodies(
        &self,
        writer: &ReportWriter,
        items: &[VersionItem],
    ) -> Result<Vec<Option<ObjectBody>>, Error> {
        let mut bodies = Vec::with_capacity(items.len());
        for item in items {
            let found = match item {
                VersionItem::Version { key, head, .. } if needs_body(&self.columns) => {
                    match ObjectKey::new(key) {
                        Ok(key) => writer.store.objects().version(self.source.id, &key, head.version).await?,
                        Err(_) => None,
                    }
                }
                _ => None,
            };
            bodies.push(found.map(|version| version.record.body));
        }
        Ok(bodies)
    }

    fn entry<'a>(&'a self, item: &'a VersionItem, body: Option<&'a ObjectBody>) -> Option<Entry<'a>> {
        match item {
            VersionItem::Version { key, head, is_latest } => Some(Entry {
                bucket: &self.source.name,
                key,
                head,
                is_latest: *is_latest,
                expires: None,
                body,
            }),
            VersionItem::CommonPrefix(_) => None,
        }
    }

    /// Writes the manifest, the list of files for Hive, and last the checksum of the manifest, which marks
    /// the inventory as complete.
    async fn finish(&mut self, writer: &ReportWriter) -> Result<(), Error> {
        let prefix = self.key_prefix();
        let at = date::iso(self.begun);
        let (day, hour, minute) = (&at[..10], &at[11..13], &at[14..16]);
        let target = &self.inventory.bucket;
        let links: String = self.files.iter().map(|file| format!("s3://{target}/{}\n", file.key)).collect();
        let hive = format!("{prefix}hive/dt={day}-{hour}-{minute}/symlink.txt");
        let manifest = self.manifest().into_bytes();
        let checksum = hex::encode(md5::Md5::digest(&manifest)).into_bytes();
        let folder = format!("{prefix}{day}T{hour}-{minute}Z/");
        for (key, body, content_type) in [
            (hive, links.into_bytes(), "text/plain"),
            (format!("{folder}manifest.json"), manifest, "application/json"),
            (format!("{folder}manifest.checksum"), checksum, "text/plain"),
        ] {
            if let ReportOutcome::Refused(reason) =
                self.write_report(writer, &key, body, content_type).await?
            {
                self.refusal = Some(self.log_refusal(writer, reason));
                break;
            }
        }
        Ok(())
    }

    /// Logs that the target has refused a file, and returns that sentence for the status.
    fn log_refusal(&self, writer: &ReportWriter, reason: &str) -> String {
        let (bucket, target) = (&self.source.name, &self.inventory.bucket);
        let refusal = writer.describe_refusal(bucket, target, reason);
        tracing::warn!(bucket, target, "{refusal}");
        refusal
    }

    fn manifest(&self) -> String {
        let file =
            |file: &File| serde_json::json!({"key": file.key, "size": file.size, "MD5checksum": file.md5});
        let (format, schema) = match self.inventory.is_parquet {
            true => ("Parquet", parquet::schema(&self.columns)),
            false => ("CSV", csv::schema(&self.columns)),
        };
        let manifest = serde_json::json!({
            "sourceBucket": self.source.name,
            "destinationBucket": format!("arn:aws:s3:::{}", self.inventory.bucket),
            "version": "2016-11-30",
            "creationTimestamp": self.begun.as_millis().to_string(),
            "fileFormat": format,
            "fileSchema": schema,
            "files": self.files.iter().map(file).collect::<Vec<_>>(),
        });
        format!("{manifest:#}")
    }

    /// Returns the common prefix of all keys of this inventory.
    fn key_prefix(&self) -> String {
        let Inventory { prefix, id, .. } = &self.inventory;
        let slash = if prefix.is_empty() { "" } else { "/" };
        format!("{prefix}{slash}{}/{id}/", self.source.name)
    }

    async fn write_report(
        &self,
        writer: &ReportWriter,
        key: &str,
        body: Vec<u8>,
        content_type: &'static str,
    ) -> Result<ReportOutcome, Error> {
        let report = ReportObject {
            source: &self.source,
            target: &self.inventory.bucket,
            account: self.inventory.account,
            key,
            grants: &[],
            content_type,
            body: body.into(),
        };
        writer.write_report(report).await
    }
}

/// Returns the date at which a lifecycle rule deletes a current object.
fn expiration(
    rules: &LifecycleConfiguration,
    item: &VersionItem,
    body: &ObjectBody,
    calendar: Calendar,
) -> Option<Timestamp> {
    let VersionItem::Version { key, head, is_latest: true } = item else { return None };
    let version = VersionInfo {
        key,
        size: head.size,
        tags: &body.tags,
        modified: head.modified,
        storage_class: &head.storage_class,
    };
    let due = rules.expiration(&version, VersionState::Current, calendar).filter(|_| !head.is_delete_marker);
    due.map(|due| due.at)
}
