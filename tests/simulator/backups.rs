//! The steps that make backups, and restore a bucket or a whole deployment from them.

use holdall_store::recovery::backup::target::BackupTarget;
use serde_json::Value;
use serde_json::json;

use crate::database::Database;
use crate::faults::Stop;
use crate::model::Bucket;
use crate::step::Link;
use crate::world::Played;
use crate::world::World;
use crate::world::require;

impl World<'_> {
    /// Makes a backup in a new target, or with `is_incremental` in that of the last one.
    pub fn back_up(&mut self, is_incremental: bool) -> Played {
        let location = self.backup_location(is_incremental);
        let plan = self.add_backup_plan(&location)?;
        self.hide_backups(&location)?;
        self.remove_backup_plan(&plan)?;
        self.model.backup = Some((location, self.model.buckets.clone()));
        Ok(true)
    }

    pub fn backup_location(&mut self, is_incremental: bool) -> String {
        let name = self.new_name("backup");
        match self.model.backup.as_ref().filter(|_| is_incremental) {
            Some((location, _)) => location.clone(),
            None => self.backups.path().join(name).display().to_string(),
        }
    }

    /// Adds a backup plan and waits for its first backup. Returns its id.
    pub fn add_backup_plan(&mut self, location: &str) -> Result<String, String> {
        self.mend(Link::Archive);
        // The other site can have written the last backup.
        let take_over = std::path::Path::new(location).exists();
        let new = json!({ "target": { "location": location }, "include_archived": true, "keep": 2, "take_over": take_over });
        let plan = self.command(0, "POST", "backups", &new)?;
        self.interrupt(0, Stop::Restart);
        let is_done = |listed: &Value| {
            listed["id"] == plan["id"] && !listed["last"].is_null() && listed["last"] != plan["last"]
        };
        let has_ended = |list: &Value| list["plans"].as_array().unwrap().iter().any(is_done);
        self.time.until(|| require(self.sites[0].ask("backups")?, has_ended))?;
        Ok(plan["id"].as_str().unwrap().to_owned())
    }

    /// With `force`, the archive releases the content of the backups, so that it is empty at the end of the run.
    fn remove_backup_plan(&self, plan: &str) -> Result<(), String> {
        self.command(0, "DELETE", &format!("backups/{plan}?force=true"), &Value::Null).map(drop)
    }

    /// Hides the backups in a target until the status reports that.
    fn hide_backups(&mut self, location: &str) -> Result<(), String> {
        let [manifests, hidden] = ["backups", "hidden"].map(|name| std::path::Path::new(location).join(name));
        std::fs::rename(&manifests, &hidden).unwrap();
        self.command(0, "POST", "jobs/backup/start", &Value::Null)?;
        let is_reported = |status: &Value| status["reasons"].to_string().contains("has no backup any more");
        let reported = self.time.until(|| require(self.sites[0].ask("status")?, is_reported));
        std::fs::rename(hidden, manifests).unwrap();
        reported.map(drop)
    }

    /// Restores a deleted bucket from the last backup.
    pub fn restore_backup(&mut self, slot: usize) -> Played {
        let (None, Some((location, buckets))) = (&self.model.buckets[slot], &self.model.backup) else {
            return Ok(false);
        };
        let Some(bucket) =
            buckets[slot].as_ref().filter(|bucket| self.can_expire(bucket)).map(Bucket::restored)
        else {
            return Ok(false);
        };
        let request = json!({ "target": { "location": location }, "bucket": bucket.name });
        // A restore waits for the deletion of earlier copies of its parts.
        self.resume_jobs(|job| job == "reclaim")?;
        let restore = self.command(0, "POST", "backup-restores", &request)?;
        (self.model.names[slot], self.model.buckets[slot]) = (Some(bucket.name.clone()), Some(bucket));
        self.model.deleted[slot] = None;
        self.finish_restore(slot, &restore).map(|()| true)
    }

    /// Makes a backup, loses both sites, and continues on what the backup restores. Queues need not be empty.
    pub fn restore_everything(&mut self) -> Played {
        self.resume_jobs(|_| true)?;
        let location = self.backup_location(true);
        self.add_backup_plan(&location)?;
        self.discard_standby()?;
        let database = self.sites[0].database.is_some().then(|| Database::create(self.time));
        let site = &mut self.sites[0];
        site.replace_storage(database);
        let target = BackupTarget { location: location.clone(), ..BackupTarget::default() };
        holdall::server::restore_backup(&site.config, &target, None, false)
            .map_err(|error| error.to_string())?;
        site.resume();
        require(site.ask("status")?, |status| {
            status["recovery"]["holds"].is_array() && status["healthy"] == false
        })?;
        self.release_holds(0)?;
        self.model.was_restored = true;
        let plan = self.add_backup_plan(&location)?;
        self.model.backup = Some((location, self.model.buckets.clone()));
        self.remove_backup_plan(&plan).map(|()| true)
    }

    /// Does what `holdall adopt` does.
    pub fn release_holds(&self, site: usize) -> Result<(), String> {
        let status = self.time.until(|| self.sites[site].ask("status"))?;
        let holds = status["recovery"]["holds"].as_array().into_iter().flatten();
        holds.flat_map(|hold| hold["jobs"].as_array().unwrap()).try_for_each(|job| {
            let path = format!("jobs/{}/resume?only_holds=true", job.as_str().unwrap());
            self.command(site, "POST", &path, &Value::Null).map(drop)
        })
    }
}
