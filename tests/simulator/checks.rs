//! Compares the servers with the model.

use holdall::server::check;
use serde_json::Value;

use crate::harness::client::Client;
use crate::model::Access;
use crate::model::Bucket;
use crate::model::EXPIRING;
use crate::model::KEYS;
use crate::world::Linked;
use crate::world::World;
use crate::world::elements;
use crate::world::success;

struct NoProgress;

impl check::ProgressReporter for NoProgress {
    fn stage(&self, _: &str, _: u64) {}

    fn advance(&self, _: u64) {}

    fn read(&self, _: u64) {}
}

fn ensure(holds: bool, message: impl FnOnce() -> String) -> Result<(), String> {
    if holds { Ok(()) } else { Err(message()) }
}

/// Returns the beginning and the length of a body, for messages.
fn described(body: Option<&Vec<u8>>) -> String {
    body.map_or("nothing".to_owned(), |body| {
        format!("{} bytes \"{}…\"", body.len(), body[..body.len().min(8)].escape_ascii())
    })
}

impl World<'_> {
    /// Ends all faults. Then each copy must become equal to the model, and each server healthy.
    pub fn settle(&self) -> Result<(), String> {
        self.mend_links();
        self.settle_sites()?;
        self.model
            .buckets
            .iter()
            .flatten()
            .try_for_each(|bucket| self.time.until(|| self.check_replica(bucket)))?;
        self.check_events()?;
        self.sites.iter().try_for_each(|site| self.time.until(|| check_health(site)))
    }

    /// Waits until the primary and the standby are equal to the model, and have the same trash.
    pub fn settle_sites(&self) -> Result<(), String> {
        for (site, role) in self.sites.iter().zip(["primary", "standby"]) {
            for bucket in self.model.buckets.iter().flatten() {
                let check = || {
                    self.check_objects(&site.server.client(), &bucket.name, bucket, &KEYS)?;
                    self.check_rights(site, bucket, role == "primary")
                };
                self.time.until(check).map_err(|message| format!("on the {role}, {message}"))?;
            }
            self.time.until(|| self.check_names(site)).map_err(|message| format!("the {role} {message}"))?;
        }
        let mut with_trash = self.model.buckets.iter().flatten().filter(|bucket| bucket.settings.has_trash);
        with_trash.try_for_each(|bucket| self.time.until(|| self.check_trash(bucket)))
    }

    /// Checks that the standby has each entry of the primary's trash. It keeps those that were emptied before it had all data.
    fn check_trash(&self, bucket: &Bucket) -> Result<(), String> {
        let entries = |site: &Linked| {
            let page = site.ask(&format!("buckets/{}/trash/entries", bucket.name))?;
            Ok::<_, String>(page["entries"].as_array().cloned().unwrap_or_default())
        };
        let [primary, standby] = &self.sites[..] else { return Ok(()) };
        if bucket.was_emptied && self.model.has_taken_over {
            return Ok(());
        }
        // The manual marks the ids of entries that a comparison has written.
        let is_compared = |entry: &Value| entry["id"].as_str().unwrap().as_bytes()[16] >= b'c';
        let (own, copied) = (entries(primary)?, entries(standby)?);
        let is_equal = own.iter().all(|entry| copied.contains(entry) || is_compared(entry))
            && copied.iter().all(|entry| own.contains(entry) || bucket.was_emptied || is_compared(entry));
        ensure(is_equal, || {
            format!("the trash of {} has {own:?} on the primary, and {copied:?} on the standby", bucket.name)
        })
    }

    /// Stops the sites, and checks their rows and files as `holdall check` does.
    pub fn check_disks(mut self) -> Result<(), String> {
        self.sites.iter().for_each(|site| site.cable.cut());
        for site in &mut self.sites {
            site.server.stop();
            let report =
                check::run(site.server.config(), check::Options { deep: true, examples_max: 3 }, &NoProgress);
            let mut findings = report.map_err(|error| error.to_string())?.findings;
            // The sweep deletes the files of interrupted writes a day later.
            findings.retain(|finding| finding.kind != check::FindingKind::Orphan);
            ensure(findings.is_empty(), || format!("holdall check finds {findings:?}"))?;
        }
        Ok(())
    }

    fn check_names(&self, site: &Linked) -> Result<(), String> {
        let names = elements(&success(site.server.client().get("/"))?, "Name");
        let mut expected: Vec<_> =
            self.model.buckets.iter().flatten().map(|bucket| bucket.name.clone()).collect();
        expected.sort();
        ensure(names == expected, || format!("has the buckets {names:?}, not {expected:?}"))
    }

    /// Checks the content and the tags of some keys in the bucket `name`.
    pub fn check_objects(
        &self,
        client: &Client,
        name: &str,
        bucket: &Bucket,
        keys: &[&str],
    ) -> Result<(), String> {
        for key in keys {
            let (path, object) = (format!("/{name}/{key}"), bucket.objects.get(key));
            let found =
                Some(client.get(&path)).filter(|reply| reply.status != 404).map(success).transpose()?;
            let (found, expected) = (found.map(|reply| reply.body), object.map(|object| object.bytes()));
            ensure(found == expected, || {
                format!("{path} has {}, not {}", described(found.as_ref()), described(expected.as_ref()))
            })?;
            if let Some(object) = object {
                let tags = elements(&success(client.get(&format!("{path}?tagging")))?, "Value");
                let expected = Vec::from_iter(object.tag.map(|tag| tag.to_string()));
                ensure(tags == expected, || format!("{path} has the tags {tags:?}, not {expected:?}"))?;
            }
        }
        Ok(())
    }

    /// Checks that each user can do exactly what its membership allows. The write has a condition that never holds.
    fn check_rights(&self, site: &Linked, bucket: &Bucket, accepts_writes: bool) -> Result<(), String> {
        for (user, client) in &self.users {
            let (client, access, name) =
                (client.at(site.server.address()), bucket.access_of(user), &bucket.name);
            let status = client.get(&format!("/{name}")).status;
            ensure(status == if access == Access::None { 403 } else { 200 }, || {
                format!("{user} gets {status} for a listing of {name}, with the access {access:?}")
            })?;
            if accepts_writes {
                let status = client
                    .request("PUT", &format!("/{name}/absent"))
                    .header("if-match", "\"0\"")
                    .send()
                    .status;
                ensure(status == if access == Access::Change { 404 } else { 403 }, || {
                    format!("{user} gets {status} for a write to {name}, with the access {access:?}")
                })?;
            }
        }
        Ok(())
    }

    /// Checks the copy of a bucket at the replication target. The deletions of a lifecycle rule are not copied.
    fn check_replica(&self, bucket: &Bucket) -> Result<(), String> {
        let (Some(copy), Some(target)) = (&bucket.copy, &self.target) else { return Ok(()) };
        let may_have_expired = |key: &&str| {
            bucket.settings.expires && key.starts_with(EXPIRING) && !bucket.objects.contains_key(key)
        };
        let keys: Vec<&str> = KEYS.into_iter().filter(|key| !may_have_expired(key)).collect();
        self.check_objects(&target.server.client(), copy, bucket, &keys)
            .map_err(|message| format!("at the replication target, {message}"))
    }

    /// Checks that each change has its event, and that the sequencers of a key are in the order of its changes.
    fn check_events(&self) -> Result<(), String> {
        for ((bucket, key), requests) in &self.model.notified {
            let sequencer = |request: &String| {
                self.receiver
                    .sequencer(request, key)
                    .ok_or_else(|| format!("a change of /{bucket}/{key} has no event"))
            };
            let sequencers: Vec<String> = self.time.until(|| requests.iter().map(sequencer).collect())?;
            ensure(sequencers.is_sorted_by(|one, next| one < next), || {
                format!("the events of /{bucket}/{key} have the sequencers {sequencers:?}")
            })?;
        }
        Ok(())
    }
}

fn check_health(site: &Linked) -> Result<(), String> {
    let status = site.ask("status")?;
    ensure(status["healthy"] == true, || format!("a site stays unhealthy: {}", status["reasons"]))
}
