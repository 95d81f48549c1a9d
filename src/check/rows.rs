//! Reads all rows of one metadata replica: checks that each can be decoded and is consistent, and collects
//! its references.
//!
//! The check keeps in memory: a name and two counters for each bucket, an id for each upload, and three
//! tallies.

use std::collections::BTreeMap;
use std::collections::HashMap;
use std::collections::HashSet;

use super::ProgressReporter;
use super::findings::FindingKind;
use super::findings::Findings;
use super::references;
use super::references::ReferencedBytes;
use super::references::RowReferences;
use super::references::md5_of;
use super::report::Counts;
use super::tally::Tally;
use holdall_core::base::BlobId;
use holdall_core::base::BucketId;
use holdall_core::base::UploadId;
use holdall_core::base::printable;
use holdall_core::s3::name::ObjectKey;
use holdall_engines::meta::ColumnFamily;
use holdall_engines::meta::Error;
use holdall_engines::meta::OfflineDatabase;
use holdall_engines::meta::ParsedKey;
use holdall_engines::meta::Row;
use holdall_engines::meta::RowKey;
use holdall_engines::meta::keys;
use holdall_engines::meta::keys::DataRow;
use holdall_engines::meta::keys::SystemRow;
use holdall_engines::meta::keys::catalogue::RowKind;
use holdall_engines::meta::keys::trash::TrashKey;
use holdall_engines::meta::records::Bucket;
use holdall_engines::meta::records::EndedUpload;
use holdall_engines::meta::records::Object;
use holdall_engines::meta::records::Part;
use holdall_engines::meta::records::QuotaCharge;
use holdall_engines::meta::records::Record;
use holdall_engines::meta::records::TrashedBucket;
use holdall_engines::meta::records::Upload;
use holdall_engines::meta::records::Usage;
use holdall_store::store::trash::entries::counted_bytes;

/// Results of the check of one metadata replica.
pub(super) struct RowCheck<'a> {
    pub(super) meta: &'a OfflineDatabase,
    pub(super) deep: bool,
    pub(super) progress: &'a dyn ProgressReporter,
    pub(super) findings: Findings,
    pub(super) counts: Counts,
    pub(super) buckets: BTreeMap<BucketId, BucketTotals>,
    /// Sums over the entries of the trash, by the id of their counters.
    trash: HashMap<BucketId, Usage>,
    /// Buckets whose rows are in the trash.
    deleted_buckets: HashSet<BucketId>,
    /// Uploads, with true if they are open.
    uploads: HashMap<UploadId, bool>,
    /// References: those in rows against the column family that lists them by blob.
    pub(super) references: Tally,
    /// Length and MD5 of blobs: those in rows against the part files.
    pub(super) contents: Tally,
    /// Inline values: those that rows reference against the column family that contains them.
    pub(super) inline: Tally,
}

/// A bucket and the sums over its rows.
pub(super) struct BucketTotals {
    pub(super) name: String,
    counted: Usage,
}

impl<'a> RowCheck<'a> {
    pub(super) fn new(
        meta: &'a OfflineDatabase,
        deep: bool,
        progress: &'a dyn ProgressReporter,
        findings: Findings,
    ) -> Self {
        Self {
            meta,
            deep,
            progress,
            findings,
            counts: Counts::default(),
            buckets: BTreeMap::new(),
            trash: HashMap::new(),
            deleted_buckets: HashSet::new(),
            uploads: HashMap::new(),
            references: Tally::new(),
            contents: Tally::new(),
            inline: Tally::new(),
        }
    }

    /// Reads all column families except those that are ordered by blob.
    ///
    /// # Errors
    /// The replica cannot be read completely.
    pub(super) fn walk(&mut self) -> Result<(), Error> {
        let families = [
            ColumnFamily::Bucket,
            ColumnFamily::Current,
            ColumnFamily::Version,
            ColumnFamily::Upload,
            ColumnFamily::Part,
        ];
        let total = families.iter().map(|family| self.meta.estimate(*family)).sum();
        self.progress.stage("rows", total);
        self.each(ColumnFamily::Bucket, Self::bucket)?;
        self.each(ColumnFamily::Current, Self::object)?;
        self.versions()?;
        self.each(ColumnFamily::Upload, Self::upload)?;
        self.each(ColumnFamily::Part, Self::part)?;
        self.each(ColumnFamily::System, Self::system)?;
        // After all objects, versions and charges are counted.
        self.each(ColumnFamily::Usage, Self::usage)?;
        self.each(ColumnFamily::Due, Self::due)?;
        self.each(ColumnFamily::Outbox, Self::outbox)?;
        self.each(ColumnFamily::Identity, Self::declared)?;
        self.check_usage_rows();
        Ok(())
    }

    fn each(
        &mut self,
        family: ColumnFamily,
        mut visit: impl FnMut(&mut Self, &Row, Option<ParsedKey>) -> Result<(), Error>,
    ) -> Result<(), Error> {
        let mut rows = self.meta.rows(&keys::all(family))?;
        while let Some(row) = rows.next_row()? {
            self.progress.advance(1);
            let parsed = row.parse();
            visit(self, &row, parsed)?;
        }
        Ok(())
    }

    fn bucket(&mut self, row: &Row, parsed: Option<ParsedKey>) -> Result<(), Error> {
        let Some(bucket) = self.decode::<Bucket>(row) else { return Ok(()) };
        if parsed != Some(ParsedKey::Bucket(bucket.name.clone())) {
            self.add_mismatch(row, "bucket name");
        }
        self.counts.buckets += 1;
        self.buckets.insert(bucket.id, BucketTotals { name: bucket.name, counted: Usage::default() });
        Ok(())
    }

    /// Reads the noncurrent versions and delete markers. Each key must have either a current object or a
    /// delete marker as its latest version.
    fn versions(&mut self) -> Result<(), Error> {
        let mut before = None;
        self.each(ColumnFamily::Version, |check, row, parsed| {
            if let Some(name) = TrashKey::of_entry(&row.key) {
                return check.trash_entry(row, &name);
            }
            if let Some(ParsedKey::DeleteMarker(bucket, key) | ParsedKey::Version(bucket, key, _)) = &parsed
                && before.as_ref() != Some(&(*bucket, key.clone()))
            {
                let has_marker = matches!(parsed, Some(ParsedKey::DeleteMarker(..)));
                if check.meta.contains(&keys::current(*bucket, key))? == has_marker {
                    let name = check.object_name(*bucket, key);
                    check.findings.add(FindingKind::LatestWrong, || name);
                }
                before = Some((*bucket, key.clone()));
            }
            check.object(row, parsed)
        })
    }

    /// Checks a version of an object in any column family.
    fn object(&mut self, row: &Row, parsed: Option<ParsedKey>) -> Result<(), Error> {
        let parsed = parsed.filter(is_key);
        let Some(
            ParsedKey::Current(bucket, key)
            | ParsedKey::DeleteMarker(bucket, key)
            | ParsedKey::Version(bucket, key, _),
        ) = parsed.clone()
        else {
            return self.add_unknown(row);
        };
        let Some(object) = self.decode::<Object>(row) else { return Ok(()) };
        let is_in_place = match parsed {
            Some(ParsedKey::Version(_, _, id)) => object.head.version.is_same(id),
            Some(ParsedKey::DeleteMarker(..)) => object.head.is_delete_marker,
            _ => !object.head.is_delete_marker,
        };
        if !is_in_place {
            self.add_mismatch(row, "version");
        }
        let owner = keys::owner(bucket, &key, object.head.version);
        self.counts.objects += 1;
        self.counts.bytes += object.head.size;
        match self.buckets.get_mut(&bucket) {
            Some(bucket_totals) => {
                bucket_totals.counted.objects += 1;
                bucket_totals.counted.bytes += object.head.size as i64;
            }
            None => self.findings.add(FindingKind::ObjectStray, || row.key.describe()),
        }
        self.content(&owner, (bucket, &key), &object);
        Ok(())
    }

    fn trash_entry(&mut self, row: &Row, name: &TrashKey) -> Result<(), Error> {
        let Some(object) = self.decode::<Object>(row) else { return Ok(()) };
        let counted = self.trash.entry(keys::trash::counters(name.bucket)).or_default();
        (counted.objects, counted.bytes) =
            (counted.objects + 1, counted.bytes + counted_bytes(name.id, &object) as i64);
        if !self.meta.contains(&name.by_time())? {
            self.findings
                .add(FindingKind::RowDamaged, || format!("{}: it would never expire", row.key.describe()));
        }
        self.content(&row.key, (name.bucket, &name.key), &object);
        Ok(())
    }

    /// Checks the layout of a version, and adds its references to the tallies.
    fn content(&mut self, owner: &RowKey, (bucket, key): (BucketId, &str), object: &Object) {
        match RowReferences::of_object(self.meta, object) {
            Ok((references, parts)) => {
                self.add_references(owner, &references);
                if let Some(why) = parts.and_then(|parts| references::contradiction(object, &parts)) {
                    let name = self.object_name(bucket, key);
                    self.findings.add(FindingKind::ObjectWrong, || format!("{name}: {why}"));
                }
            }
            Err(error) => {
                let name = self.object_name(bucket, key);
                self.findings.add(FindingKind::ObjectWrong, || {
                    format!("{name}: its list of parts cannot be read: {error}")
                });
            }
        }
    }

    fn upload(&mut self, row: &Row, parsed: Option<ParsedKey>) -> Result<(), Error> {
        match parsed {
            Some(ParsedKey::OpenUpload(bucket, key, id)) => {
                let Some(upload) = self.decode::<Upload>(row) else { return Ok(()) };
                self.counts.uploads += 1;
                self.uploads.insert(id, true);
                if (&upload.key, upload.id) != (&key, id) {
                    self.add_mismatch(row, "upload");
                }
                if !self.buckets.contains_key(&bucket) {
                    self.findings.add(FindingKind::UploadStray, || row.key.describe());
                }
            }
            Some(ParsedKey::EndedUpload(_, _, id)) => {
                self.uploads.insert(id, false);
                let _ = self.decode::<EndedUpload>(row);
            }
            _ => return self.add_unknown(row),
        }
        Ok(())
    }

    fn part(&mut self, row: &Row, parsed: Option<ParsedKey>) -> Result<(), Error> {
        let Some(ParsedKey::Part(upload, number)) = parsed else { return self.add_unknown(row) };
        let Some(part) = self.decode::<Part>(row) else { return Ok(()) };
        self.counts.parts += 1;
        match self.uploads.get(&upload) {
            Some(true) => {}
            Some(false) => {
                self.findings.add(FindingKind::UploadStray, || format!("part {number} of {upload}"))
            }
            None => self.findings.add(FindingKind::PartStray, || format!("part {number} of {upload}")),
        }
        if part.number != number {
            self.add_mismatch(row, "part");
        }
        self.add_references(&row.key, &RowReferences::of_part(&part));
        Ok(())
    }

    fn usage(&mut self, row: &Row, parsed: Option<ParsedKey>) -> Result<(), Error> {
        let Some(ParsedKey::Usage(bucket)) = parsed else { return self.add_unknown(row) };
        let Some(usage) = self.decode::<Usage>(row) else { return Ok(()) };
        match self.buckets.get(&bucket) {
            Some(bucket_totals)
                if (bucket_totals.counted.objects, bucket_totals.counted.bytes)
                    == (usage.objects, usage.bytes) => {}
            Some(bucket_totals) => {
                let BucketTotals { name, counted } = bucket_totals;
                self.findings.add(FindingKind::UsageWrong, || {
                    format!(
                        "bucket {name}: the counters are {} objects and {} bytes, the rows have {} objects and {} bytes",
                        usage.objects, usage.bytes, counted.objects, counted.bytes
                    )
                });
            }
            None => self.trash_usage(row, bucket, usage),
        }
        Ok(())
    }

    /// Checks counters that belong to no bucket. They must be those of a trash, which may be empty.
    fn trash_usage(&mut self, row: &Row, id: BucketId, usage: Usage) {
        let (bucket, counted) = (keys::trash::counters(id), self.trash.get(&id).copied());
        let is_trash =
            counted.is_some() || self.buckets.contains_key(&bucket) || self.deleted_buckets.contains(&bucket);
        let counted = counted.unwrap_or_default();
        if !is_trash {
            self.findings.add(FindingKind::UsageStray, || row.key.describe());
        } else if (counted.objects, counted.bytes) != (usage.objects, usage.bytes) {
            let name = self.object_name(bucket, "");
            self.findings.add(FindingKind::UsageWrong, || {
                format!(
                    "the trash of {name}: the counters are {} entries, the rows have {}",
                    usage.objects, counted.objects
                )
            });
        }
    }

    /// Checks that a row is of a known kind, and has its record.
    fn declared(&mut self, row: &Row, _: Option<ParsedKey>) -> Result<(), Error> {
        let Some(kind) = RowKind::of(&row.key) else { return self.add_unknown(row) };
        if let Err(error) = (kind.verify)(row) {
            self.findings.add(FindingKind::RowDamaged, || error.to_string());
        }
        Ok(())
    }

    fn due(&mut self, row: &Row, parsed: Option<ParsedKey>) -> Result<(), Error> {
        if parsed.is_some() { self.declared(row, parsed) } else { self.add_unknown(row) }
    }

    /// Checks a task or an event. The check of the part files reads the tasks that are about blobs.
    fn outbox(&mut self, row: &Row, parsed: Option<ParsedKey>) -> Result<(), Error> {
        match DataRow::of(&row.key) {
            Some(DataRow::Reclaim | DataRow::Repair) => Ok(()),
            _ => self.declared(row, parsed),
        }
    }

    /// Checks the record of a system row, and counts the charges.
    fn system(&mut self, row: &Row, parsed: Option<ParsedKey>) -> Result<(), Error> {
        let (Some(ParsedKey::System(name)), Some(kind)) = (parsed, SystemRow::of(&row.key)) else {
            return Ok(());
        };
        match kind {
            SystemRow::TrashedBucket => {
                let trashed = self.decode::<TrashedBucket>(row);
                self.deleted_buckets.extend(trashed.map(|trashed| trashed.bucket.id));
            }
            SystemRow::Charge => {
                let bytes = self.decode::<QuotaCharge>(row).map_or(0, |charge| charge.bytes);
                if let Some(bucket) = keys::bucket_of_charge(&name).and_then(|id| self.buckets.get_mut(&id)) {
                    bucket.counted.bytes += bytes as i64;
                }
            }
            _ => self.declared(row, None)?,
        }
        Ok(())
    }

    /// Reports a row whose value contradicts its key.
    fn add_mismatch(&mut self, row: &Row, what: &str) {
        let example = || format!("{}: the row contains another {what}", row.key.describe());
        self.findings.add(FindingKind::RowDamaged, example);
    }

    fn add_unknown(&mut self, row: &Row) -> Result<(), Error> {
        self.findings.add(FindingKind::RowUnknown, || row.key.describe());
        Ok(())
    }

    /// Reports buckets without a usage row. Transactions require this row, so writes to these buckets fail.
    fn check_usage_rows(&mut self) {
        for (id, bucket) in &self.buckets {
            if !matches!(self.meta.contains(&keys::usage(*id)), Ok(true)) {
                self.findings.add(FindingKind::BucketUncounted, || format!("bucket {}", bucket.name));
            }
        }
    }

    fn decode<R: Record>(&mut self, row: &Row) -> Option<R> {
        match row.decode::<R>() {
            Ok(row) => Some(row.record),
            Err(error) => {
                self.findings.add(FindingKind::RowDamaged, || error.to_string());
                None
            }
        }
    }

    /// Adds the references of a row to the tallies.
    fn add_references(&mut self, owner: &RowKey, references: &RowReferences) {
        for ReferencedBytes { id, size, md5 } in &references.blobs {
            self.references.add(*id, owner);
            self.contents.add(*id, (size, md5.unwrap_or_default()));
        }
        for ReferencedBytes { id, size, md5 } in &references.inline {
            // If the row has no MD5, that of the value itself is used. The value has its own checksum, which
            // is verified anyway.
            let md5 = || md5.or_else(|| self.meta.inline(*id).ok().flatten().map(|body| md5_of(&body)));
            self.inline.add(*id, (size, self.deep.then(md5).flatten()));
        }
    }

    /// Reads all inline values and verifies their checksums.
    ///
    /// # Errors
    /// The replica cannot be read completely.
    pub(super) fn walk_inline(&mut self) -> Result<(), Error> {
        self.progress.stage("inline bodies", self.meta.estimate(ColumnFamily::Inline));
        self.each(ColumnFamily::Inline, Self::inline_value)
    }

    fn inline_value(&mut self, row: &Row, parsed: Option<ParsedKey>) -> Result<(), Error> {
        let Some(ParsedKey::Inline(id)) = parsed else { return self.add_unknown(row) };
        self.counts.inline += 1;
        match row.inline() {
            Ok(body) => {
                self.progress.read(body.len() as u64);
                let digest = self.deep.then(|| md5_of(&body));
                self.inline.subtract(id, (body.len() as u64, digest), 1);
            }
            // The row that references the value is not known here. The tally will differ, so the value is
            // looked up later.
            Err(_) => self.inline.subtract(id, "damaged", 1),
        }
        Ok(())
    }

    /// Returns the name of an object for reports.
    pub(super) fn object_name(&self, bucket: BucketId, key: &str) -> String {
        match self.buckets.get(&bucket) {
            Some(bucket) => format!("{}/{}", bucket.name, printable(key)),
            None => format!("(bucket {:016x})/{}", bucket.0, printable(key)),
        }
    }

    /// Returns the name of a row for reports.
    pub(super) fn row_name(&self, key: &RowKey) -> String {
        match key.parse() {
            Some(ParsedKey::Current(bucket, key)) => self.object_name(bucket, &key),
            Some(ParsedKey::Version(bucket, key, id)) => {
                format!("{}, version {id}", self.object_name(bucket, &key))
            }
            Some(ParsedKey::Part(upload, number)) => format!("part {number} of the upload {upload}"),
            _ => TrashKey::of_entry(key).map_or_else(
                || key.describe(),
                |name| format!("{}, {} in the trash", self.object_name(name.bucket, &name.key), name.id),
            ),
        }
    }

    /// Returns the name of the first row that references a blob.
    pub(super) fn owner_name(&self, blob: BlobId) -> String {
        let owner = self.meta.rows(&keys::blobrefs(blob)).and_then(|mut rows| rows.next_row());
        match owner.ok().flatten().and_then(|row| row.parse()) {
            Some(ParsedKey::BlobRef(_, owner)) => self.row_name(&owner),
            _ => "no row".to_owned(),
        }
    }
}

/// Returns whether the object key in a row is valid.
fn is_key(parsed: &ParsedKey) -> bool {
    match parsed {
        ParsedKey::Current(_, key) | ParsedKey::DeleteMarker(_, key) | ParsedKey::Version(_, key, _) => {
            ObjectKey::new(key.as_str()).is_ok()
        }
        _ => false,
    }
}
