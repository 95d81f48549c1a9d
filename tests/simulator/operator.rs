//! The steps of an operator: restores, backups, and the second site.

use std::time::Duration;

use serde_json::Value;
use serde_json::json;

use crate::model::Bucket;
use crate::model::KEYS;
use crate::model::SLOTS;
use crate::time::DAY;
use crate::world::Linked;
use crate::world::Played;
use crate::world::World;

/// Returns an error with the document unless a condition on it holds.
fn require(document: Value, holds: impl Fn(&Value) -> bool) -> Result<Value, String> {
    if holds(&document) { Ok(document) } else { Err(document.to_string()) }
}

impl World<'_> {
    pub fn restore_to_time(&mut self, slot: usize, changes: usize) -> Played {
        let bucket = self.model.buckets[slot].as_ref().filter(|bucket| bucket.settings.has_trash);
        let Some(Bucket { name, history, .. }) = bucket else { return Ok(None) };
        let (time, objects) = history[(history.len() - 1).saturating_sub(changes)].clone();
        let restore = self.command(0, "POST", &format!("buckets/{name}/restores"), &json!({ "to": time }))?;
        let bucket = self.model.buckets[slot].as_mut().unwrap();
        (bucket.objects, bucket.last_version) = (objects, None);
        self.finish_restore(slot, &restore).map(|()| Some("restore to a time"))
    }

    pub fn empty_trash(&mut self, slot: usize) -> Played {
        let Some(bucket) = self.model.buckets[slot].as_mut().filter(|bucket| bucket.settings.has_trash)
        else {
            return Ok(None);
        };
        (bucket.history, bucket.was_emptied) = (Vec::new(), true);
        let entries = format!("buckets/{}/trash/entries", bucket.name);
        self.command(0, "DELETE", &entries, &Value::Null)?;
        self.note_state(slot);
        Ok(Some("empty the trash"))
    }

    pub fn back_up(&mut self) -> Played {
        let name = self.new_name("backup");
        let location = self.backups.path().join(name).display().to_string();
        let plan = self.command(0, "POST", "backups", &json!({ "target": { "location": location } }))?;
        let is_done = |listed: &Value| listed["id"] == plan["id"] && !listed["last"].is_null();
        let has_ended = |list: &Value| list["plans"].as_array().unwrap().iter().any(is_done);
        self.time.until(|| require(self.sites[0].ask("backups")?, has_ended))?;
        self.model.backup = Some((location, self.model.buckets.clone()));
        Ok(Some("back up"))
    }

    /// Restores a deleted bucket from the last backup.
    pub fn restore_backup(&mut self, slot: usize) -> Played {
        let (None, Some((location, buckets))) = (&self.model.buckets[slot], &self.model.backup) else {
            return Ok(None);
        };
        let Some(bucket) = buckets[slot].as_ref().map(Bucket::restored) else { return Ok(None) };
        let request = json!({ "target": { "location": location }, "bucket": bucket.name });
        let restore = self.command(0, "POST", "backup-restores", &request)?;
        (self.model.names[slot], self.model.buckets[slot]) = (Some(bucket.name.clone()), Some(bucket));
        self.finish_restore(slot, &restore).map(|()| Some("restore a backup"))
    }

    fn finish_restore(&mut self, slot: usize, restore: &Value) -> Result<(), String> {
        let path = format!("restores/{}", restore["id"].as_str().unwrap());
        let ended =
            self.time.until(|| require(self.sites[0].ask(&path)?, |restore| !restore["ended"].is_null()))?;
        require(ended, |restore| restore["error"].is_null() && restore["counts"]["failed"] == 0)?;
        let bucket = self.model.buckets[slot].as_ref().unwrap();
        // Restored objects keep their dates, so the time at which a rule deletes them is unknown until all are old.
        if bucket.settings.expires {
            return self.pass_days();
        }
        self.check_objects(&self.sites[0].server.client(), &bucket.name, bucket, &KEYS)?;
        self.note_state(slot);
        Ok(())
    }

    /// Lets all objects expire that a lifecycle rule matches. Links that are cut stay so for these days.
    pub fn pass_days(&mut self) -> Result<(), String> {
        self.time.pass(3 * DAY);
        self.model.buckets.iter_mut().flatten().for_each(Bucket::expire);
        self.settle()?;
        (0..SLOTS).for_each(|slot| self.note_state(slot));
        Ok(())
    }

    pub fn add_standby(&mut self) -> Played {
        if self.sites.len() > 1 {
            return Ok(None);
        }
        self.sites.push(Linked::site());
        self.command(0, "PUT", "site/standby", &json!({ "url": self.sites[1].cable.url() }))?;
        // A new standby restarts to take the master key. The program does that by itself, the library does not.
        self.sites[1].restart();
        Ok(Some("add standby"))
    }

    /// Promotes the standby while the primary runs, and makes that the standby.
    pub fn fail_over(&mut self) -> Played {
        let Some(standby) = self.sites.get(1) else { return Ok(None) };
        standby.cable.mend();
        let is_in_contact = |site: &Value| {
            site["complete"] == true && site["lag_seconds"].as_f64().is_some_and(|lag| lag < 2.0)
        };
        self.time.until(|| require(standby.ask("site")?, is_in_contact))?;
        require(self.command(1, "POST", "site/promote", &Value::Null)?, |reply| {
            reply["missed_seconds"].is_null()
        })?;
        self.time.until(|| require(standby.ask("site")?, |site| site["role"] == "primary"))?;
        self.swap_sites().map(|()| Some("fail over"))
    }

    /// Promotes a standby that has all changes while its primary is unreachable, and then makes that the standby.
    pub fn take_over(&mut self) -> Played {
        let Some(standby) = self.sites.get(1).filter(|_| !self.model.has_deleted_version) else {
            return Ok(None);
        };
        standby.cable.mend();
        self.settle_sites()?;
        self.time.until(|| {
            require(self.sites[0].ask("site")?, |site| site["complete"] == true && site["lag_seconds"] == 0.0)
        })?;
        self.time.until(|| require(standby.ask("site")?, |site| site["complete"] == true))?;
        standby.cable.cut();
        self.time.pass(Duration::from_secs(6));
        require(self.command(1, "POST", "site/promote", &Value::Null)?, |reply| reply["promoted"] == true)?;
        self.swap_sites()?;
        self.model.has_taken_over = true;
        self.time
            .until(|| require(self.sites[0].ask("site")?, |site| site["complete"] == true))
            .map(|_| Some("take over"))
    }

    fn swap_sites(&mut self) -> Result<(), String> {
        self.sites.swap(0, 1);
        self.sites[1].cable.mend();
        self.command(0, "PUT", "site/standby", &json!({ "url": self.sites[1].cable.url() })).map(drop)
    }
}
