//! The steps that harm servers and disks, and the end of all faults.

use std::os::unix::fs::FileExt as _;
use std::path::PathBuf;
use std::time::Duration;

use serde_json::Value;

use crate::cable::Cable;
use crate::clients::put;
use crate::model::Bucket;
use crate::model::BucketKind;
use crate::model::EXPIRING;
use crate::model::Object;
use crate::model::Piece;
use crate::site::files_below;
use crate::step::Link;
use crate::step::Sender;
use crate::step::Write;
use crate::world::Played;
use crate::world::World;
use crate::world::ensure;
use crate::world::require;

/// The way in which a command is interrupted. A killed server runs on for a while, so it must not write to a folder of backups.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Stop {
    Restart,
    Kill,
}

impl World<'_> {
    /// Starts a site again on the disks of one moment. The old process runs on for a while, so it is cut off first.
    pub fn kill(&mut self, site: usize, (slot, key, piece): (usize, &'static str, Piece)) -> Played {
        if self.sites.get(site).is_none_or(|site| site.database.is_some()) {
            return Ok(false);
        }
        self.cables().for_each(Cable::cut);
        let bucket = self.model.buckets[slot].as_ref().filter(|_| site == 0);
        let (path, old) = bucket
            .map(|bucket| (format!("/{}/{key}", bucket.name), bucket.objects.get(key).map(Object::bytes)))
            .unzip();
        std::thread::scope(|scope| {
            if let Some(path) = &path {
                let client = self.sites[0].client();
                scope.spawn(move || put(&client, path, piece, &[]));
            }
            self.sites[site].copy_disks();
        });
        self.sites[site].start_on_copy();
        let (Some(path), Some(old)) = (path, old) else { return Ok(true) };
        self.mend(Link::Archive);
        let reply = self.repeat(|| self.sites[0].client().get(&path));
        let (status, found) = (reply.status, (reply.status != 404).then_some(reply.body));
        ensure(found == old || found == Some(piece.bytes()), || {
            format!("{path} has neither the old nor the new body (status {status})")
        })?;
        self.send(|root| put(root, &path, piece, &[]))?;
        self.set_object(slot, key, piece);
        Ok(true)
    }

    /// Stops a site in the middle of a command, if an earlier step has asked for that. Returns whether it has.
    pub fn interrupt(&mut self, site: usize, stop: Stop) -> bool {
        let Some(millis) = self.interruption.take() else { return false };
        std::thread::sleep(Duration::from_millis(millis));
        if stop == Stop::Restart || self.sites[site].database.is_some() {
            self.sites[site].restart();
            return true;
        }
        let connected = Vec::from_iter(self.cables().map(Cable::is_connected));
        self.cables().for_each(Cable::cut);
        self.sites[site].copy_disks();
        self.sites[site].start_on_copy();
        self.cables()
            .zip(connected)
            .filter(|(_, was_connected)| *was_connected)
            .for_each(|(cable, _)| cable.mend());
        true
    }

    /// Starts the primary on disks from before a write. The standby must keep that write, and takes over.
    pub fn start_on_old_disks(&mut self, (slot, key, piece): (usize, &'static str, Piece)) -> Played {
        let applies =
            self.sites.len() > 1 && self.sites[0].database.is_none() && self.model.buckets[slot].is_some();
        if !applies {
            return Ok(false);
        }
        self.settle()?;
        self.sites[0].copy_disks();
        self.write(slot, Sender::Root, Write::Put(key, piece))?;
        self.settle()?;
        self.await_standby()?;
        self.sites[0].start_on_copy();
        self.time.until(|| {
            require(self.sites[0].ask("status")?, |status| {
                status["recovery"]["holds"].is_array() && status["healthy"] == false
            })
        })?;
        self.promote_alone().map(|()| true)
    }

    /// Flips a bit in a file of the last volume, or deletes its directory. The other volumes stay sound, so no data is lost.
    pub fn damage_file(&mut self, site: usize, index: usize) -> bool {
        let Some(site) = self.sites.get_mut(site).filter(|site| site.config.storage.volumes.len() > 1) else {
            return false;
        };
        let files = files_below(&site.config.storage.volumes.last().unwrap().join("blobs"));
        let Some(file) = files.get(index % files.len().max(1)) else { return false };
        // A job can delete the file at any time.
        let flip = || {
            let (file, mut byte) = (std::fs::File::options().read(true).write(true).open(file)?, [0]);
            file.read_exact_at(&mut byte, index as u64)?;
            file.write_all_at(&[byte[0] ^ 1], index as u64)
        };
        site.is_damaged = true;
        let damaged = if index % 3 == 2 { std::fs::remove_dir_all(file.parent().unwrap()) } else { flip() };
        damaged.is_ok()
    }

    /// Destroys all copies of a part on the primary. After a scrub, it must come back from the standby.
    pub fn lose_part(&mut self, index: usize) -> Played {
        if self.sites.len() < 2 {
            return Ok(false);
        }
        self.settle()?;
        let (own, copied) = (self.sites[0].part_files(), self.sites[1].part_files());
        let name = copied.get(index % copied.len().max(1)).and_then(|file| file.file_name());
        let files = Vec::from_iter(own.iter().filter(|file| file.file_name() == name));
        if files.is_empty() {
            return Ok(false);
        }
        self.lose_files(&files)
    }

    /// Destroys files on the primary, and waits until their content has come back.
    pub fn lose_files(&mut self, files: &[&PathBuf]) -> Played {
        // A job can delete the files at any time.
        files.iter().for_each(|file| drop(std::fs::File::options().write(true).truncate(true).open(file)));
        self.run_job(0, "scrub")?;
        self.time
            .until(|| require(self.sites[0].ask("status")?, |status| status["redundancy"]["queued"] == 0))?;
        self.sites[0].is_damaged = true;
        self.settle().map(|()| true)
    }

    /// Runs the sites with a wrong clock for some seconds, and corrects it. Nothing may expire. A PUT meanwhile gets the wrong date.
    pub fn set_clock_wrong(
        &mut self,
        days: i64,
        restarts: bool,
        (slot, key, piece): (usize, &'static str, Piece),
    ) -> Played {
        // A database has a clock of its own.
        if self.sites.iter().any(|site| site.database.is_some()) {
            return Ok(false);
        }
        if restarts {
            self.sites[0].stop();
        }
        self.time.set_wrong(days);
        if restarts {
            self.sites[0].resume();
        }
        (0..8).for_each(|_| self.time.pass(Duration::from_secs(8)));
        ["trash", "lifecycle"].into_iter().try_for_each(|job| self.start_job(job).map(drop))?;
        // The model knows neither when such an object or an entry of the trash expires, nor their place in a restore to a time. A
        // replication target refuses version ids from the future.
        let is_simple = |Bucket { settings, copy, .. }: &Bucket| {
            !settings.has_trash && settings.kind != BucketKind::Team && (days < 0 || copy.is_none())
        };
        if !key.starts_with(EXPIRING) && self.model.buckets[slot].as_ref().is_some_and(is_simple) {
            self.write(slot, Sender::Root, Write::Put(key, piece))?;
        }
        self.pass_seconds();
        self.time.set_wrong(0);
        self.pass_seconds();
        if days < 0 {
            // Waiting events seem old from now on, and only the hold keeps them.
            self.mend(Link::Receiver);
            self.check_events()?;
            self.model.had_slow_clock = true;
            (0..self.sites.len()).try_for_each(|site| self.release_holds(site))?;
        }
        Ok(true)
    }

    pub fn pass_seconds(&self) {
        (0..3).for_each(|_| self.time.pass(Duration::from_secs(1)));
    }

    pub fn pause_job(&mut self, job: &'static str) -> Played {
        if self.sites[0].ask(&format!("jobs/{job}")).is_err() || !self.sites[0].paused_jobs.insert(job) {
            return Ok(false);
        }
        self.command(0, "POST", &format!("jobs/{job}/pause"), &Value::Null).map(|_| true)
    }

    pub fn start_job(&self, job: &str) -> Played {
        if self.sites[0].ask(&format!("jobs/{job}")).is_err() || self.sites[0].paused_jobs.contains(job) {
            return Ok(false);
        }
        self.command(0, "POST", &format!("jobs/{job}/start"), &Value::Null).map(|_| true)
    }

    pub fn start_packing(&self) -> Played {
        (0..self.sites.len())
            .try_for_each(|site| self.command(site, "POST", "jobs/pack/start", &Value::Null).map(drop))?;
        Ok(true)
    }

    /// Resumes those paused jobs of all sites that are wanted.
    pub fn resume_jobs(&mut self, is_wanted: impl Fn(&str) -> bool) -> Result<(), String> {
        for site in 0..self.sites.len() {
            for job in Vec::from_iter(self.sites[site].paused_jobs.extract_if(.., |job| is_wanted(job))) {
                self.command(site, "POST", &format!("jobs/{job}/resume"), &Value::Null)?;
            }
        }
        Ok(())
    }

    /// Mends all links, resumes all jobs, completes the changes of volumes, and lets the scrub find damaged files.
    pub fn end_faults(&mut self) -> Result<(), String> {
        self.make_room();
        self.cables().for_each(Cable::mend);
        self.resume_jobs(|_| true)?;
        for site in 0..self.sites.len() {
            self.end_absence(site)?;
            self.end_drain(site)?;
            if std::mem::take(&mut self.sites[site].is_damaged) {
                self.run_job(site, "scrub")?;
                self.command(site, "POST", "jobs/repair/start", &Value::Null)?;
                // The status asks for a second scrub after the repair.
                self.run_job(site, "scrub")?;
            }
        }
        Ok(())
    }

    /// Lets a job make a whole pass that begins now.
    pub fn run_job(&self, site: usize, job: &str) -> Result<(), String> {
        let state = || self.sites[site].ask(&format!("jobs/{job}"));
        let before = self.time.until(|| require(state()?, |job| job["state"] == "idle"))?;
        self.time.pass(Duration::from_secs(1));
        self.command(site, "POST", &format!("jobs/{job}/start"), &Value::Null)?;
        self.time.until(|| require(state()?, |now| now["last_finished"] != before["last_finished"])).map(drop)
    }
}
