//! The steps of an operator: restores from the trash, the second site, migrations, and mistakes.

use std::time::Duration;

use futures_util::FutureExt as _;
use serde_json::Value;
use serde_json::json;

use crate::checks::check_health;
use crate::database::Database;
use crate::faults::Stop;
use crate::model::Bucket;
use crate::model::BucketKind;
use crate::model::EXPIRING;
use crate::model::KEYS;
use crate::model::Objects;
use crate::model::SLOTS;
use crate::step::Link;
use crate::time::DAY;
use crate::world::Played;
use crate::world::World;
use crate::world::call;
use crate::world::ensure;
use crate::world::require;

/// Number of jumps of the clock after which the trash would begin to expire.
const JUMPS_MAX: usize = 18;

impl World<'_> {
    /// Returns whether the result of a restore is known. Neither a team folder nor a bucket with versions restores all archived ones.
    fn can_restore(&self, bucket: &Bucket) -> bool {
        (!bucket.settings.archives || matches!(bucket.settings.kind, BucketKind::Plain))
            && self.can_expire(bucket)
    }

    /// Returns whether the clock can still jump for the lifecycle rule of a restored bucket.
    pub fn can_expire(&self, bucket: &Bucket) -> bool {
        !bucket.settings.expires || self.model.jumps < JUMPS_MAX
    }

    pub fn restore_to_time(&mut self, slot: usize, changes: usize) -> Played {
        let bucket = self.model.buckets[slot]
            .as_ref()
            .filter(|bucket| bucket.settings.has_trash && self.can_restore(bucket));
        let Some(Bucket { name, history, .. }) = bucket else { return Ok(false) };
        let (path, (time, objects)) = (
            format!("buckets/{name}/restores"),
            history[(history.len() - 1).saturating_sub(changes)].clone(),
        );
        // A restore ends some links, and the manual does not say exactly which.
        while self.revoke_link(slot)? {}
        let restore = self.command(0, "POST", &path, &json!({ "to": time }))?;
        let bucket = self.model.buckets[slot].as_mut().unwrap();
        (bucket.earlier, bucket.deleted_versions) = Default::default();
        self.model.replace_objects(slot, objects, None);
        self.finish_restore(slot, &restore).map(|()| true)
    }

    /// Restores a deleted bucket to the time of its last state.
    pub fn undelete_bucket(&mut self, slot: usize) -> Played {
        let deleted = self.model.deleted[slot]
            .take()
            .filter(|bucket| bucket.settings.has_trash && self.can_restore(bucket));
        let Some(bucket) = deleted else { return Ok(false) };
        let time = &bucket.history.last().unwrap().0;
        let restore =
            self.command(0, "POST", &format!("buckets/{}/restores", bucket.name), &json!({ "to": time }))?;
        self.model.buckets[slot] = Some(Bucket { was_emptied: bucket.was_emptied, ..bucket.restored() });
        self.finish_restore(slot, &restore).map(|()| true)
    }

    /// Brings back the object that the last change of a bucket without versions has deleted. In a team folder, a member does that,
    /// and its links return too.
    pub fn undelete(&mut self, slot: usize, key: &'static str) -> Played {
        let is_plain = |bucket: &&Bucket| {
            matches!(bucket.settings.kind, BucketKind::Plain | BucketKind::Team)
                && self.can_restore(bucket)
                && !key.starts_with(EXPIRING)
        };
        let Some(bucket @ Bucket { name, history, objects, .. }) =
            self.model.buckets[slot].as_ref().filter(is_plain)
        else {
            return Ok(false);
        };
        let before = history.iter().nth_back(1).map(|(_, objects)| objects);
        let is_deleted = |before: &&Objects| {
            !objects.contains_key(key)
                && before.len() == objects.len() + 1
                && objects.iter().all(|(key, object)| before.get(key) == Some(object))
        };
        let Some(object) = before.filter(is_deleted).and_then(|before| before.get(key)) else {
            return Ok(false);
        };
        // A rename onto an equal object looks the same, but leaves nothing in the trash.
        if objects.values().any(|other| other == object) {
            return Ok(false);
        }
        let mut objects = objects.clone();
        objects.insert(key, object.clone());
        if bucket.settings.kind == BucketKind::Team && self.restore_from_bin(bucket, key)? {
            let of_file = self.model.links.iter_mut().filter(|link| link.bucket == *name);
            of_file.filter(|link| link.suspended == Some(key)).for_each(|link| link.key = Some(key));
        } else {
            self.command(0, "POST", &format!("buckets/{name}/trash/restore"), &json!({ "key": key }))?;
        }
        self.model.replace_objects(slot, objects, None);
        self.note_state(slot);
        Ok(true)
    }

    /// Lets the primary compare a bucket with its copy. It must find no version missing or different.
    pub fn compare_replica(&mut self, slot: usize) -> Played {
        let Some(name) = self.model.buckets[slot]
            .as_ref()
            .filter(|bucket| bucket.copy.is_some())
            .map(|bucket| bucket.name.clone())
        else {
            return Ok(false);
        };
        self.end_faults()?;
        let target = || {
            let list = require(self.sites[0].ask("replication-targets")?, is_replicated)?;
            list["targets"]
                .as_array()
                .unwrap()
                .iter()
                .find(|target| target["bucket"] == name)
                .cloned()
                .ok_or_else(|| list.to_string())
        };
        let path = format!("replication-targets/{}", self.time.until(target)?["id"].as_str().unwrap());
        self.command(0, "POST", &format!("{path}/check"), &Value::Null)?;
        self.command(0, "POST", &format!("{path}/passes"), &json!({ "compare": true }))?;
        require(self.time.until(target)?, |target| {
            target["pass"]["missing"] == 0 && target["pass"]["different"] == 0
        })?;
        self.command(0, "DELETE", &format!("{path}/failures"), &Value::Null).map(|_| true)
    }

    pub fn empty_trash(&mut self, slot: usize) -> Played {
        let Some(bucket) = self.model.buckets[slot].as_mut().filter(|bucket| bucket.settings.has_trash)
        else {
            return Ok(false);
        };
        let first = std::mem::take(&mut bucket.history).into_iter().next().map(|(time, _)| time);
        (bucket.earlier, bucket.was_emptied) = (Objects::new(), true);
        let entries = format!("buckets/{}/trash/entries", bucket.name);
        if self.command(0, "DELETE", &entries, &Value::Null)?["entries"] != 0 {
            self.model.buckets[slot].as_mut().unwrap().forgotten = first;
        }
        self.note_state(slot);
        Ok(true)
    }

    pub fn finish_restore(&mut self, slot: usize, restore: &Value) -> Result<(), String> {
        let path = format!("restores/{}", restore["id"].as_str().unwrap());
        self.interrupt(0, Stop::Kill);
        let ended =
            self.time.until(|| require(self.sites[0].ask(&path)?, |restore| !restore["ended"].is_null()))?;
        require(ended, |restore| restore["error"].is_null() && restore["counts"]["failed"] == 0)?;
        let bucket = self.model.buckets[slot].as_ref().unwrap();
        // Restored objects keep their dates, so the time at which a rule deletes them is unknown until all are old.
        if bucket.settings.expires {
            return self.pass_days().map(drop);
        }
        for (key, _) in bucket.objects.iter().filter(|(_, object)| object.is_cold) {
            // An archived object cannot be read while the link is cut, nor until the server has noticed its return.
            self.mend(Link::Archive);
            self.send(|root| root.get(&format!("/{}/{key}", bucket.name)))?;
        }
        self.check_objects(&self.sites[0].client(), &bucket.name, bucket, &KEYS)?;
        self.note_state(slot);
        Ok(())
    }

    /// Lets all objects expire that a lifecycle rule matches. Links that are cut stay so for these days.
    pub fn pass_days(&mut self) -> Played {
        if self.model.jumps >= JUMPS_MAX {
            return Ok(false);
        }
        self.time.pass(3 * DAY);
        self.model.pass_days();
        if self.model.buckets.iter().flatten().any(|bucket| bucket.copy.is_some() && bucket.settings.expires)
        {
            // A version that waits for its copy expires on the day after its arrival.
            self.end_faults()?;
            self.time.until(|| require(self.sites[0].ask("replication-targets")?, is_replicated))?;
            self.time.until(|| check_health(&self.sites[0]))?;
            self.time.pass(DAY);
        }
        self.settle()?;
        (0..SLOTS).for_each(|slot| self.note_state(slot));
        Ok(true)
    }

    pub fn add_standby(&mut self) -> Played {
        if self.sites.len() > 1 {
            return Ok(false);
        }
        self.mend(Link::Archive);
        self.add_site();
        self.command(0, "PUT", "site/standby", &json!({ "url": self.sites[1].cable.url() }))?;
        // A new standby restarts to take the master key. The program does that by itself, the library does not.
        self.sites[1].restart();
        Ok(true)
    }

    pub fn rotate_key(&mut self) -> Played {
        self.sites[0].stop();
        // In shared mode, a lease that was being acquired at the stop must expire first.
        let rotate = || holdall::server::rotate_deployment_key(&self.sites[0].config, false);
        let rotated = rotate().or_else(|_| {
            self.time.pass(Duration::from_secs(15));
            rotate()
        });
        self.sites[0].resume();
        rotated.map_err(|error| error.to_string())?;
        self.model.end_credentials(|credential| credential.session.is_some());
        self.resume_jobs(|job| job == "site")?;
        if let Some(standby) = self.sites.get_mut(1) {
            standby.cable.mend();
            let has_key = || standby.running().restart_requested().now_or_never();
            self.time.until(|| has_key().ok_or_else(|| "the standby has not got the key".to_owned()))?;
            standby.restart();
        }
        Ok(true)
    }

    pub fn remove_standby(&mut self) -> Played {
        if self.sites.len() < 2 {
            return Ok(false);
        }
        self.command(0, "DELETE", "site/standby", &Value::Null)?;
        self.discard_standby().map(|()| true)
    }

    /// Deletes the second site. If it was the primary, it must deliver its events first.
    pub fn discard_standby(&mut self) -> Result<(), String> {
        if self.sites.len() > 1 {
            self.mend(Link::Receiver);
            self.check_events()?;
        }
        self.sites.truncate(1);
        Ok(())
    }

    /// Promotes the standby while the primary runs, and makes that the standby.
    pub fn fail_over(&mut self) -> Played {
        self.resume_jobs(|job| ["site", "reclaim"].contains(&job))?;
        let Some(standby) = self.sites.get(1) else { return Ok(false) };
        standby.cable.mend();
        let is_in_contact = |site: &Value| {
            site["complete"] == true && site["lag_seconds"].as_f64().is_some_and(|lag| lag < 2.0)
        };
        self.time.until(|| require(standby.ask("site")?, is_in_contact))?;
        let promotion = self.command(1, "POST", "site/promote", &Value::Null);
        if promotion.as_ref().is_err_and(|refusal| refusal.contains("this standby has lost")) {
            return require(standby.ask("redundancy")?, |redundancy| redundancy["lost"] != 0).map(|_| true);
        }
        if promotion.as_ref().is_err_and(|refusal| refusal.contains("still counting")) {
            let is_unreachable = |volume: &Value| volume["health"] != "healthy";
            let lacks_volume = |list: &Value| list["volumes"].as_array().unwrap().iter().any(is_unreachable);
            return require(standby.ask("volumes")?, lacks_volume).map(|_| true);
        }
        require(promotion?, |reply| reply["missed_seconds"].is_null())?;
        if self.interruption.is_some() {
            self.time.pass(Duration::from_secs(1));
            self.interrupt(self.model.jumps % 2, Stop::Restart);
        }
        self.time.until(|| require(self.sites[1].ask("site")?, |site| site["role"] == "primary"))?;
        self.swap_sites().map(|()| true)
    }

    /// Promotes a standby that has all changes while its primary is unreachable, and then makes that the standby.
    pub fn take_over(&mut self, lost_deletion: Option<(usize, &str)>) -> Played {
        self.resume_jobs(|job| ["site", "reclaim"].contains(&job))?;
        let Some(standby) = self.sites.get(1).filter(|_| !self.model.has_deleted_version) else {
            return Ok(false);
        };
        standby.cable.mend();
        self.mend(Link::Archive);
        self.settle_sites()?;
        self.await_standby()?;
        standby.cable.cut();
        // The manual does not say what a lost deletion leaves at a replication target, or in the history of a bucket.
        let is_simple = |bucket: &&Bucket| bucket.copy.is_none() && !bucket.settings.has_trash;
        if let Some((slot, key)) = lost_deletion
            && let Some(Bucket { name, .. }) = self.model.buckets[slot].as_ref().filter(is_simple)
        {
            self.send(|root| root.delete(&format!("/{name}/{key}")))?;
        }
        self.promote_alone().map(|()| true)
    }

    /// Waits until both sites know that the standby has all changes.
    pub fn await_standby(&self) -> Result<(), String> {
        self.time.until(|| {
            require(self.sites[0].ask("site")?, |site| site["complete"] == true && site["lag_seconds"] == 0.0)
        })?;
        self.time.until(|| require(self.sites[1].ask("site")?, |site| site["complete"] == true)).map(drop)
    }

    /// Promotes a standby that does not hear from its primary, and makes that the standby.
    pub fn promote_alone(&mut self) -> Result<(), String> {
        self.time.pass(Duration::from_secs(6));
        require(self.command(1, "POST", "site/promote", &Value::Null)?, |reply| reply["promoted"] == true)?;
        self.swap_sites()?;
        self.model.has_taken_over = true;
        self.time.until(|| require(self.sites[0].ask("site")?, |site| site["complete"] == true)).map(drop)
    }

    fn swap_sites(&mut self) -> Result<(), String> {
        self.sites.swap(0, 1);
        // A promotion ends open uploads.
        for bucket in self.model.buckets.iter_mut().flatten() {
            bucket.has_stray_upload |= bucket.upload.take().is_some();
        }
        self.sites[1].cable.mend();
        self.command(0, "PUT", "site/standby", &json!({ "url": self.sites[1].cable.url() })).map(drop)
    }

    /// Moves the primary from shared engines to a volume while it runs, and starts it on that.
    fn migrate_to_volumes(&mut self) -> Played {
        let site = &mut self.sites[0];
        let volume = site.new_volume();
        holdall::server::migrate_to_volumes(&site.released_config(), vec![volume.clone()])
            .map_err(|error| error.to_string())?;
        site.stop();
        (site.config.storage.engines, site.config.storage.volumes) = (Default::default(), vec![volume]);
        site.database = None;
        site.resume();
        Ok(true)
    }

    /// Moves the primary to shared engines while it runs, or back, and starts it on the copy.
    pub fn migrate(&mut self) -> Played {
        if self.sites[0].database.is_some() {
            return self.migrate_to_volumes();
        }
        let database = Database::create(self.time);
        self.command(0, "POST", "migration", &database.document())?;
        if self.interrupt(0, Stop::Restart) {
            self.command(0, "POST", "migration", &database.document())?;
        }
        self.time.until(|| {
            require(self.sites[0].ask("jobs/migrate")?, |job| {
                job["state"] == "idle" && !job["last_finished"].is_null()
            })
        })?;
        let site = &mut self.sites[0];
        site.stop();
        database.configure(&mut site.config);
        site.database = Some(database);
        site.resume();
        Ok(true)
    }

    /// Sends commands that must be refused. The next checks show that they have changed nothing.
    pub fn make_mistakes(&self) -> Played {
        let Some(Bucket { name, .. }) = self.model.buckets.iter().flatten().next() else { return Ok(false) };
        let location = self.model.backup.as_ref().map_or("/nowhere", |(location, _)| location);
        self.sites[0].cable.mend();
        let mistakes = [
            ("POST", format!("buckets/{name}/restores"), json!({ "to": "2999-01-01T00:00:00Z" })),
            ("POST", format!("buckets/{name}/restores"), json!({ "to": "2001-01-01T00:00:00Z" })),
            (
                "POST",
                "backup-restores".to_owned(),
                json!({ "target": { "location": location }, "bucket": name }),
            ),
            ("PUT", "site/standby".to_owned(), json!({ "url": self.sites[0].cable.url() })),
            ("DELETE", "restores/0".to_owned(), Value::Null),
            ("DELETE", "buckets/absent/trash/entries".to_owned(), Value::Null),
        ];
        for (method, path, document) in mistakes {
            let reply = self.repeat(|| {
                call(&self.sites[0].admin_client(), method, &format!("/admin/v1/{path}"), &document)
            });
            ensure((400..500).contains(&reply.status), || {
                format!("{method} {path} gets {}: {}", reply.status, reply.text())
            })?;
        }
        for standby in &self.sites[1..] {
            let status = self.repeat(|| standby.client().put(&format!("/{name}/a"), "stray")).status;
            ensure([403, 404].contains(&status), || format!("a write to the standby gets {status}"))?;
            // Commands that have been done before do nothing.
            self.command(0, "POST", "site/promote", &Value::Null)?;
        }
        Ok(true)
    }
}

/// Returns whether no replication target waits for a change or a pass.
fn is_replicated(list: &Value) -> bool {
    list["targets"].as_array().unwrap().iter().all(|target| {
        target["waiting"] == 0 && (target["pass"].is_null() || !target["pass"]["ended"].is_null())
    })
}
