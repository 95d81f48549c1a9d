//! Background work of a [`Rig`], damage from outside, and checks of the stored files and counters.

use std::collections::BTreeMap;
use std::collections::BTreeSet;

use holdall::base::BlobId;
use holdall::base::Timestamp;
use holdall::meta;
use holdall::meta::records;
use holdall::meta::records::Layout;
use holdall::meta::records::PartBody;
use holdall::store;
use holdall::store::Object;
use holdall::store::Unthrottled;
use holdall_engines::meta::keys::packs;
use holdall_engines::meta::records::PackedBlob;
use holdall_store::store::PackEffort;

use super::Outcome;
use super::Random;
use super::Rig;
use super::part_files::Inspection;
use super::part_files::PartFile;
use super::text;

impl Rig {
    /// Runs all background work: deletes finished uploads and orphans of any age, reclaims, repairs and packs blobs.
    pub async fn tidy_up(&self) -> Outcome<()> {
        self.forget_ended().await?;
        self.reclaim().await?;
        self.repair().await?;
        self.pack(PackEffort::Full).await?;
        self.reclaim().await?;
        self.sweep().await
    }

    /// Runs one pass of the job `pack`. Returns the number of new packs.
    pub async fn pack(&self, effort: PackEffort) -> Outcome<u64> {
        let Some(mut pass) = self.store.maintenance().begin_packing(effort, Default::default()) else {
            return Ok(0);
        };
        while pass.step(self.store.maintenance(), &Unthrottled).await.map_err(text)? {}
        pass.report.error.map_or(Ok(pass.report.written), |error| Err(text(error)))
    }

    /// Returns the blobs whose files contain these: their packs, or themselves.
    pub fn containers(&self, blobs: impl IntoIterator<Item = BlobId>) -> Outcome<BTreeSet<BlobId>> {
        let container = |blob| {
            let row =
                self.meta.get::<PackedBlob>(&packs::packed(blob), meta::ReadLevel::Any).map_err(text)?;
            Ok(row.into_option().map_or(blob, |row| row.record.pack))
        };
        blobs.into_iter().map(container).collect()
    }

    /// Processes all reclaim rows, and returns the first error.
    pub async fn reclaim(&self) -> Outcome<()> {
        let mut failed = Ok(());
        for (key, row) in self.store.maintenance().reclaim_queue(None, usize::MAX).await.map_err(text)? {
            match self.store.maintenance().reclaim(&key, &row).await.map_err(text) {
                Ok(true) => {}
                Ok(false) => return Err("a blob is kept for a read, but no read is running".into()),
                Err(failure) => failed = failed.and(Err(failure)),
            }
        }
        failed
    }

    /// Repairs all blobs in the repair queue, and returns the outcomes.
    pub async fn repair(&self) -> Outcome<Vec<(BlobId, store::RepairOutcome)>> {
        let mut ended = Vec::new();
        for (_, row) in self.store.maintenance().repairs(None, usize::MAX).await.map_err(text)? {
            ended.push((row.record.blob, self.restore(row.record.blob).await?));
        }
        Ok(ended)
    }

    /// Counts all copies, and adds blobs with missing copies to the repair queue.
    pub async fn take_census(&self) -> Outcome<()> {
        let mut census = self.store.maintenance().begin_census();
        for shard in 0..=u8::MAX {
            self.store.maintenance().census_shard(&mut census, shard).await.map_err(text)?;
        }
        self.store.maintenance().publish_census(census);
        Ok(())
    }

    /// Verifies all copies, and adds blobs with damaged copies to the repair queue. Fails if a volume is
    /// unavailable.
    pub async fn scrub(&self) -> Outcome<()> {
        for volume in &self.volumes {
            for blob in volume.list(None, usize::MAX).map_err(text)? {
                match self
                    .store
                    .maintenance()
                    .verify_copy(volume.id(), blob, &Unthrottled)
                    .await
                    .map_err(text)?
                {
                    (store::ScrubResult::Unread, _) => return Err(format!("{blob} was not read").into()),
                    (store::ScrubResult::Good | store::ScrubResult::Bad | store::ScrubResult::Skipped, _) => {
                    }
                }
            }
        }
        Ok(())
    }

    /// Repairs a single blob.
    pub async fn restore(&self, blob: BlobId) -> Outcome<store::RepairOutcome> {
        self.store
            .maintenance()
            .repair_blob(blob, &Unthrottled)
            .await
            .map(|restored| restored.outcome)
            .map_err(text)
    }

    /// Converts all blobs of the bucket to the form that the settings ask for. Returns the number of converted blobs.
    pub async fn recode(&self) -> Outcome<usize> {
        let mut converted = 0;
        for blob in self.named().await? {
            let recoded = self.store.maintenance().recode_blob(blob, &Unthrottled).await;
            converted += usize::from(recoded.map_err(text)?);
        }
        Ok(converted)
    }

    /// Runs the census on the directory of one blob.
    pub async fn take_census_of(&self, blob: BlobId) -> Outcome<()> {
        let mut census = self.store.maintenance().begin_census();
        self.store.maintenance().census_shard(&mut census, blob.as_bytes()[0]).await.map(drop).map_err(text)
    }

    /// Adds a blob to the repair queue.
    pub fn file_repair(&self, blob: BlobId, missing: usize) -> Outcome<()> {
        let mut transaction = meta::Transaction::new();
        let row = records::RepairTask { blob, missing: missing as u8, at: Timestamp::from_secs(8) };
        transaction.put(meta::keys::repair(blob), &row);
        self.meta.commit(transaction).map(drop).map_err(text)
    }

    /// Deletes the rows of finished uploads, and of uploads in deleted buckets.
    pub async fn forget_ended(&self) -> Outcome<()> {
        self.store.uploads().sweep(None, usize::MAX).await.map_err(text)?;
        for (key, row) in self.store.uploads().ended(None, usize::MAX).await.map_err(text)? {
            self.store.uploads().forget(&key, row.record.id, row.revision).await.map_err(text)?;
        }
        Ok(())
    }

    /// Deletes orphans of any age. The rest of a pack waits for the census that the sweep requests.
    pub async fn sweep(&self) -> Outcome<()> {
        let maintenance = self.store.maintenance();
        maintenance.take_census_request();
        self.sweep_volumes().await?;
        if maintenance.take_census_request() {
            self.take_census().await?;
            self.sweep_volumes().await?;
        }
        Ok(())
    }

    async fn sweep_volumes(&self) -> Outcome<()> {
        let future = Timestamp::from_secs(u64::MAX / 2000);
        for volume in self.store.volumes().ids() {
            let mut after = None;
            loop {
                let (last, _) =
                    self.store.maintenance().sweep_volume(volume, after, 50, future).await.map_err(text)?;
                let Some(last) = last else { break };
                after = Some(last);
            }
        }
        Ok(())
    }

    /// Returns the blob of a random object, if that object has a single one.
    async fn random_blob(&self, random: &mut Random) -> Outcome<Option<BlobId>> {
        let keys: Vec<String> = self.all().await?.into_keys().collect();
        if keys.is_empty() {
            return Ok(None);
        }
        let object = self.object(&keys[random.below(keys.len() as u64) as usize]).await?;
        Ok(match object.map(|object| object.record.body.layout) {
            Some(Layout::Blob(blob)) => Some(blob),
            _ => None,
        })
    }

    /// Returns the files of a blob on real disks.
    pub fn files_of(&self, blob: BlobId) -> Outcome<Vec<PartFile>> {
        let (mut files, first) = (Vec::new(), blob.as_bytes()[0]);
        for (number, volume) in self.volumes.iter().enumerate() {
            let directory = volume.root().join(format!("blobs/{first:02x}"));
            let names = volume.names(first).map_err(text)?;
            let all = names.iter().filter_map(|name| PartFile::at(number, directory.join(name)));
            files.extend(all.filter(|file| file.blob == blob));
        }
        Ok(files)
    }

    /// Reads and verifies the files of a blob on real disks.
    pub fn inspect(&self, blob: BlobId) -> Outcome<Inspection> {
        Ok(Inspection::of(self.files_of(blob)?, |path| std::fs::read(path).ok()))
    }

    /// Exchanges two shards of a random blob between their volumes, and adds the blob to the repair queue.
    #[expect(clippy::disallowed_methods, reason = "damage from outside")]
    pub async fn exchange_shards(&self, random: &mut Random) -> Outcome<()> {
        let Some(blob) = self.random_blob(random).await? else { return Ok(()) };
        let files = self.files_of(blob)?;
        let [first, second, ..] = &files[..] else { return Ok(()) };
        if first.shard.is_some() {
            self.file_repair(blob, 1)?;
            for (file, other) in [(first, second), (second, first)] {
                let target = other.path.with_file_name(file.path.file_name().ok_or("no name")?);
                std::fs::rename(&file.path, target).map_err(text)?;
            }
        }
        Ok(())
    }

    /// Damages or deletes the copy or shard of a random blob on volume 1, and adds the blob to the repair queue, as a
    /// failed read would.
    #[expect(clippy::disallowed_methods, reason = "damage from outside")]
    pub async fn damage(&self, random: &mut Random) -> Outcome<()> {
        let Some(blob) = self.random_blob(random).await? else { return Ok(()) };
        let file = self.files_of(blob)?.into_iter().find(|file| file.volume == 1);
        let Some(PartFile { path, .. }) = file else { return Ok(()) };
        let Ok(mut bytes) = std::fs::read(&path) else { return Ok(()) };
        if bytes.is_empty() {
            // An empty file is still being written.
            return Ok(());
        }
        // The repair row comes first. If the process dies in between, there is no damage without a repair
        // row.
        self.file_repair(blob, 1)?;
        match random.below(3) {
            0 => std::fs::remove_file(&path).map_err(text)?,
            _ => {
                let at = random.below(bytes.len() as u64) as usize;
                bytes[at] ^= 1;
                std::fs::write(&path, bytes).map_err(text)?;
            }
        }
        Ok(())
    }

    /// Checks an idle store after [`Rig::tidy_up`]: the counters are correct, and the volumes contain exactly
    /// the blobs of objects and open uploads.
    pub async fn check_books(&self, copies: usize) -> Outcome<()> {
        self.audit(copies, true).await
    }

    /// Checks an idle store before a sweep, when there can still be orphans.
    pub async fn check_books_before_sweep(&self) -> Outcome<()> {
        self.audit(1, false).await
    }

    async fn audit(&self, copies: usize, swept: bool) -> Outcome<()> {
        self.check_usage().await?;
        self.check_files(&self.named().await?, copies, swept)
    }

    /// Checks the usage counters of the bucket.
    pub async fn check_usage(&self) -> Outcome<()> {
        let objects = self.all().await?;
        let usage = self.store.buckets().usage(self.bucket.record.id).await.map_err(text)?;
        let (count, bytes) = (objects.len() as i64, objects.values().sum::<u64>() as i64);
        if (usage.objects, usage.bytes) != (count, bytes) {
            let message =
                format!("the counters are {usage:?}, but the listing has {count} objects with {bytes} bytes");
            return Err(message.into());
        }
        Ok(())
    }

    /// Returns the blobs whose files contain the objects and open uploads of the bucket.
    pub async fn named(&self) -> Outcome<BTreeSet<BlobId>> {
        let mut named = BTreeSet::new();
        for key in self.all().await?.keys() {
            let object = self.object(key).await?;
            let object = object.ok_or_else(|| format!("{key:?} is listed, but does not exist"))?;
            named.extend(self.blobs_of(&object).await?);
        }
        for (_, id) in self.uploads().await? {
            let (parts, _) = self.store.uploads().parts(&id, 0, 10_000).await.map_err(text)?;
            named.extend(parts.iter().filter_map(|part| blob(part.body)));
        }
        self.containers(named)
    }

    /// Returns the blobs of an object.
    pub async fn blobs_of(&self, object: &Object) -> Outcome<Vec<BlobId>> {
        if let Layout::Blob(id) = object.record.body.layout {
            return Ok(vec![id]);
        }
        let parts = self.store.blobs().parts_of(&object.record).await.map_err(text)?;
        Ok(parts.iter().filter_map(|part| blob(part.body)).collect())
    }

    /// Checks that each blob in `named` has enough copies. After a sweep, there must be no other files.
    pub fn check_files(&self, named: &BTreeSet<BlobId>, copies: usize, swept: bool) -> Outcome<()> {
        let mut copies_of: BTreeMap<BlobId, usize> = BTreeMap::new();
        for volume in &self.volumes {
            let listed = volume.list(None, usize::MAX).map_err(text)?;
            listed.into_iter().for_each(|id| *copies_of.entry(id).or_default() += 1);
        }
        if swept && let Some(orphan) = copies_of.keys().find(|id| !named.contains(id)) {
            return Err(format!("no row refers to {orphan}").into());
        }
        match named.iter().find(|id| copies_of.get(id).is_none_or(|count| *count < copies)) {
            Some(short) => Err(format!("{short} has {:?} of {copies} copies", copies_of.get(short)).into()),
            None => Ok(()),
        }
    }
}

fn blob(body: PartBody) -> Option<BlobId> {
    match body {
        PartBody::Blob(id) => Some(id),
        PartBody::Empty | PartBody::Inline(_) => None,
    }
}
