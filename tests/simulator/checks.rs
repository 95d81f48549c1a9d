//! Compares the servers with the model.

use holdall::auth::sign::encoded;
use holdall::server::check;
use serde_json::Value;

use crate::buckets::DOCUMENTS;
use crate::cable::Cable;
use crate::clients::LARGE_METADATA;
use crate::harness::client::Client;
use crate::harness::server::Server;
use crate::model::Access;
use crate::model::Bucket;
use crate::model::BucketKind;
use crate::model::EXPIRING;
use crate::model::KEYS;
use crate::model::SLOTS;
use crate::photos::check_timeline;
use crate::plan::Feature;
use crate::site::Site;
use crate::time::DAY;
use crate::traces::INLINE_MAX;
use crate::world::World;
use crate::world::call;
use crate::world::elements;
use crate::world::ensure;
use crate::world::json_of;
use crate::world::require;
use crate::world::success;

/// Flags of an entry of the trash: a standby has written it, and a comparison has.
const PROVISIONAL: u8 = 0x80;
const COMPARED: u8 = 0x40;

struct NoProgress;

impl check::ProgressReporter for NoProgress {
    fn stage(&self, _: &str, _: u64) {}

    fn advance(&self, _: u64) {}

    fn read(&self, _: u64) {}
}

/// Returns the beginning and the length of a body, for messages.
fn described(body: Option<&Vec<u8>>) -> String {
    body.map_or("nothing".to_owned(), |body| {
        format!("{} bytes \"{}…\"", body.len(), body[..body.len().min(44)].escape_ascii())
    })
}

impl World<'_> {
    /// Ends all faults. Then each copy must become equal to the model, and each server healthy.
    pub fn settle(&mut self) -> Result<(), String> {
        self.end_faults()?;
        self.settle_sites()?;
        self.model
            .buckets
            .iter()
            .flatten()
            .try_for_each(|bucket| self.time.until(|| self.check_replica(bucket)))?;
        self.model.buckets.iter().flatten().try_for_each(|bucket| self.check_horizon(bucket))?;
        self.check_events()?;
        self.check_mail()?;
        self.time.until(|| self.check_archive())?;
        self.time.until(|| self.accept_expired_copies().and_then(|()| check_health(&self.sites[0])))?;
        self.sites[1..].iter().try_for_each(|site| self.time.until(|| check_health(site)))
    }

    /// Discards the differences of a comparison after a takeover, as the manual advises, if all are versions that a lifecycle rule has
    /// removed here.
    fn accept_expired_copies(&self) -> Result<(), String> {
        let expiring =
            self.model.buckets.iter().flatten().filter(|it| it.copy.is_some() && it.settings.expires);
        for bucket in expiring.filter(|_| self.model.has_taken_over) {
            let list = self.sites[0].ask("replication-targets")?;
            let mut targets = list["targets"].as_array().into_iter().flatten();
            let Some(target) = targets.find(|target| target["bucket"] == bucket.name) else { continue };
            let examples = Vec::from_iter(
                target["pass"]["examples"].as_array().into_iter().flatten().filter_map(Value::as_str),
            );
            let is_expired =
                |it: &&str| it.starts_with("only at the target") && it.contains(&format!(": {EXPIRING}"));
            if !examples.is_empty() && examples.iter().all(is_expired) && target["refused"] == 0 {
                let path = format!("replication-targets/{}/failures", target["id"].as_str().unwrap());
                self.command(0, "DELETE", &path, &Value::Null)?;
            }
        }
        Ok(())
    }

    /// Checks that a bucket without versions cannot be restored to a time whose entries have left the trash.
    fn check_horizon(&self, Bucket { name, settings, forgotten, .. }: &Bucket) -> Result<(), String> {
        let has_versions = matches!(settings.kind, BucketKind::Versioned | BucketKind::Replicated);
        let Some(time) = forgotten.as_ref().filter(|_| !has_versions && !self.model.has_taken_over) else {
            return Ok(());
        };
        let (path, restore) =
            (format!("/admin/v1/buckets/{name}/restore-preview"), serde_json::json!({ "to": time }));
        let reply = self.repeat(|| call(&self.sites[0].admin_client(), "POST", &path, &restore));
        ensure(reply.status == 409, || format!("a restore of {name} to {time} gets {}", reply.text()))
    }

    /// Waits until a new mail has arrived, and the queue is empty.
    fn check_mail(&self) -> Result<(), String> {
        self.relay.take();
        self.command(0, "POST", "mail/test", &serde_json::json!({ "to": "last@example.com" }))?;
        self.time.until(|| require(self.sites[0].ask("mail")?, |mail| mail["waiting"] == 0).map(drop))?;
        ensure(self.relay.take().iter().any(|name| name == "last"), || "a mail was lost".to_owned())
    }

    /// Waits until the primary and the standby are equal to the model, and have the same trash.
    pub fn settle_sites(&self) -> Result<(), String> {
        for (site, role) in self.sites.iter().zip(["primary", "standby"]) {
            for bucket in self.model.buckets.iter().flatten() {
                let check = || {
                    self.check_objects(&site.client(), &bucket.name, bucket, &KEYS)?;
                    if self.features.contains(&Feature::Settings) {
                        check_documents(site, bucket)?;
                    }
                    check_usage(site, bucket)?;
                    self.check_activity(site, bucket)?;
                    check_timeline(site, &site.client(), bucket, true, false)?;
                    self.check_rights(site, bucket, role == "primary")
                };
                self.time.until(check).map_err(|message| format!("on the {role}, {message}"))?;
            }
            self.time.until(|| self.check_names(site)).map_err(|message| format!("the {role} {message}"))?;
            self.time
                .until(|| self.check_links(site))
                .map_err(|message| format!("on the {role}, {message}"))?;
        }
        let mut with_trash = self.model.buckets.iter().flatten().filter(|bucket| bucket.settings.has_trash);
        with_trash.try_for_each(|bucket| self.time.until(|| self.check_trash(bucket)))
    }

    /// Checks that the standby has each entry of the primary's trash. It keeps those that were emptied before it had all data.
    fn check_trash(&self, bucket: &Bucket) -> Result<(), String> {
        let entries = |site: &Site| {
            let page = site.ask(&format!("buckets/{}/trash/entries", bucket.name))?;
            Ok::<_, String>(page["entries"].as_array().cloned().unwrap_or_default())
        };
        let [primary, standby] = &self.sites[..] else { return Ok(()) };
        if bucket.was_emptied && self.model.has_taken_over {
            return Ok(());
        }
        let (own, copied) = (entries(primary)?, entries(standby)?);
        let local = if self.model.had_slow_clock { PROVISIONAL } else { COMPARED };
        // For a change that a site had missed when it joined, a comparison has written an entry with the same version.
        let only_in = |one: &[Value], other: &[Value]| {
            let stands_in = |compared: &Value, entry: &Value| {
                has_flag(compared, COMPARED)
                    && ["key", "etag", "modified"].iter().all(|it| compared[it] == entry[it])
            };
            let is_matched = |entry: &Value| {
                other.contains(entry)
                    || self.model.has_taken_over && other.iter().any(|it| stands_in(it, entry))
            };
            Vec::from_iter(
                one.iter()
                    .filter(|entry| !has_flag(entry, local) && !is_matched(entry))
                    .map(Value::to_string),
            )
        };
        let (missing, extra) =
            (only_in(&own, &copied), if bucket.was_emptied { Vec::new() } else { only_in(&copied, &own) });
        ensure(missing.is_empty() && extra.is_empty(), || {
            format!(
                "on the standby, the trash of {} lacks [{}], and has [{}] too",
                bucket.name,
                missing.concat(),
                extra.concat()
            )
        })
    }

    /// Stops the sites on volumes for a moment, and checks their rows and files as `holdall check` does.
    pub fn check_disks(&mut self) -> Result<(), String> {
        self.cables().for_each(Cable::cut);
        for site in self.sites.iter_mut().filter(|site| site.database.is_none()) {
            site.stop();
            let report = check::run(
                &site.released_config(),
                check::Options { deep: true, examples_max: 3 },
                &NoProgress,
            );
            let mut findings = report.map_err(|error| error.to_string())?.findings;
            // The sweep deletes the files of interrupted writes, and the uploads of deleted buckets, a day later.
            findings.retain(|it| {
                !matches!(it.kind, check::FindingKind::Orphan | check::FindingKind::UploadStray)
            });
            ensure(findings.is_empty(), || format!("holdall check finds {findings:?}"))?;
            site.resume();
        }
        Ok(())
    }

    /// Deletes all buckets, and lets the trash expire. Then no part may be left on the volumes, in a part store or in the archive.
    pub fn check_nothing_is_left(&mut self) -> Result<(), String> {
        if self.model.chores_done > 0 {
            self.do_chores(usize::MAX)?;
        }
        (0..SLOTS).try_for_each(|slot| self.delete_bucket(slot).map(drop))?;
        self.settle()?;
        self.time.pass(101 * DAY);
        let mut left = Ok(());
        for _ in 0..8 {
            left = self.time.briefly(|| self.find_parts());
            if left.is_ok() {
                break;
            }
            self.time.pass(2 * DAY);
        }
        left
    }

    fn find_parts(&self) -> Result<(), String> {
        let keys =
            |server: &Server, bucket: &str| elements(&server.client().get(&format!("/{bucket}")), "Key");
        for (site, role) in self.sites.iter().zip(["primary", "standby"]) {
            let mut parts: Vec<String> =
                site.part_files().iter().map(|path| path.display().to_string()).collect();
            parts.extend(
                site.database
                    .iter()
                    .flat_map(|database| keys(&database.part_store, "parts"))
                    .filter(|key| key.contains('/')),
            );
            ensure(parts.is_empty(), || format!("the {role} keeps the parts {parts:?}"))?;
        }
        let archived = Vec::from_iter(self.archive.iter().flat_map(|archive| keys(&archive.server, "cold")));
        // A promotion without a handover leaves the files of deletions that waited, and a restore those of later moves.
        ensure(archived.is_empty() || self.model.has_taken_over || self.model.was_restored, || {
            format!("the archive keeps {archived:?}")
        })
    }

    /// Checks that each link that was ever created leads to its file, or has ended.
    pub fn check_links(&self, site: &Site) -> Result<(), String> {
        let visitor = site.client().at(site.running().console_address.unwrap());
        self.model.links.iter().try_for_each(|link| {
            let reply = call(
                &visitor,
                "POST",
                "/-/api/share-links-open",
                &serde_json::json!({ "token": link.token }),
            );
            ensure(reply.status < 500 && json_of(&reply)["key"].as_str() == link.key, || {
                format!("a link to {:?} in {} gets {:.200}", link.key, link.bucket, reply.text())
            })
        })
    }

    fn check_names(&self, site: &Site) -> Result<(), String> {
        let names = elements(&success(site.client().get("/"))?, "Name");
        let mut expected: Vec<_> =
            self.model.buckets.iter().flatten().map(|bucket| bucket.name.clone()).collect();
        expected.extend((self.model.chores_done > 0).then(|| self.chores_bucket()));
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

    /// Checks that each credential that was ever issued can do exactly what it should. The write has a condition that never holds.
    fn check_rights(&self, site: &Site, bucket: &Bucket, accepts_writes: bool) -> Result<(), String> {
        for credential in &self.model.credentials {
            let (client, access) = (self.client_of(site, credential), self.model.access(credential, bucket));
            let (name, user) =
                (&bucket.name, format!("{:?} {} of {}", credential.validity, credential.id, credential.user));
            let status = client.get(&format!("/{name}")).status;
            // AWS answers an expired token with 400.
            let is_refused = |status| status == 403 || status == 400 && credential.session.is_some();
            ensure(if access == Access::None { is_refused(status) } else { status == 200 }, || {
                format!("{user} gets {status} for a listing of {name}, with the access {access:?}")
            })?;
            let is_member = bucket.access_of(credential.user) != Access::None;
            check_timeline(site, &client, bucket, access != Access::None, is_member)
                .map_err(|message| format!("for {user}, {message}"))?;
            // The objects are no pictures. The stored preview says so, but only to those who may read them.
            if let Some(key) =
                KEYS.into_iter().find(|key| bucket.objects.get(key).is_some_and(|object| !object.is_cold))
            {
                let may_read = client.get(&format!("/{name}/{key}")).status == 200;
                let path = format!("/-/thumbnail?bucket={name}&key={}&size=small", encoded(key));
                let reply = client.at(site.running().console_address.unwrap()).get(&path);
                ensure(reply.status < 500 && reply.text().contains("is no picture") == may_read, || {
                    format!("{user} gets {:.200} for {path}, with the access {access:?}", reply.text())
                })?;
            }
            if accepts_writes {
                let status = client
                    .request("PUT", &format!("/{name}/absent"))
                    .header("if-match", "\"0\"")
                    .send()
                    .status;
                ensure(if access == Access::Change { status == 404 } else { is_refused(status) }, || {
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
            .map_err(|message| format!("at the replication target, {message}"))?;
        let versions =
            elements(&success(target.server.client().get(&format!("/{copy}?versions")))?, "VersionId");
        ensure(!versions.iter().any(|id| bucket.deleted_versions.contains(id)), || {
            format!("the replication target keeps one of the deleted versions {:?}", bucket.deleted_versions)
        })
    }

    /// Checks that the archive has a slice for each cold object with a part file.
    fn check_archive(&self) -> Result<(), String> {
        let Some(archive) = &self.archive else { return Ok(()) };
        let objects = self.model.buckets.iter().flatten().flat_map(|bucket| bucket.objects.values());
        let cold = objects.filter(|object| object.is_cold && object.bytes().len() > INLINE_MAX).count();
        let slices = elements(&archive.server.client().get("/cold"), "Key").len();
        ensure(slices >= cold, || format!("the archive has {slices} slices for {cold} objects"))
    }

    /// Checks that each change has its event, and that the sequencers of a key are in the order of its changes.
    pub fn check_events(&self) -> Result<(), String> {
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

/// Returns whether an entry of the trash has a flag. The last byte of its id has these.
fn has_flag(entry: &Value, flag: u8) -> bool {
    hex::decode(entry["id"].as_str().unwrap()).unwrap().last().is_some_and(|flags| flags & flag != 0)
}

fn check_documents(site: &Site, bucket: &Bucket) -> Result<(), String> {
    DOCUMENTS.iter().try_for_each(|(resource, _)| {
        let reply = site.client().get(&format!("/{}?{resource}", bucket.name));
        let number = bucket.documents.get(resource);
        let is_right =
            number.map_or(reply.status == 404, |number| reply.text().contains(&format!("word{number}")));
        ensure(is_right, || {
            format!("{resource} of {} has {}, not the number {number:?}", bucket.name, reply.text())
        })
    })
}

/// Checks that a bucket without versions counts the content of its objects, and their large metadata.
fn check_usage(site: &Site, bucket: &Bucket) -> Result<(), String> {
    // The parts of open uploads count too.
    if bucket.upload.is_some()
        || bucket.has_stray_upload
        || !bucket.settings.has_quota
        || !matches!(bucket.settings.kind, BucketKind::Plain | BucketKind::Team)
    {
        return Ok(());
    }
    let note = |key: &str| {
        site.client().head(&format!("/{}/{key}", bucket.name)).header("x-amz-meta-note").map_or(0, str::len)
    };
    let large = bucket.objects.keys().filter(|key| note(key) == LARGE_METADATA).count();
    let least =
        bucket.objects.values().map(|object| object.bytes().len()).sum::<usize>() + large * LARGE_METADATA;
    let bytes = site.ask(&format!("buckets/{}", bucket.name))?["bytes"].as_u64().unwrap() as usize;
    // Names, tags and dates count too, and each append for at least 256 bytes.
    let appends: usize = bucket.objects.values().map(|object| object.pieces.len() - 1).sum();
    ensure((least..=least + large * 100 + appends * 256).contains(&bytes), || {
        format!("{} counts {bytes} bytes, not about {least}", bucket.name)
    })
}

pub fn check_health(site: &Site) -> Result<(), String> {
    let status = site.ask("status")?;
    ensure(status["healthy"] == true, || {
        // The status only counts the differences of a comparison.
        let list = site.ask("replication-targets").unwrap_or_default();
        let examples =
            list["targets"].as_array().into_iter().flatten().map(|target| &target["pass"]["examples"]);
        let examples: String =
            examples.filter_map(Value::as_array).flatten().map(|it| format!("; {it}")).collect();
        format!("a site stays unhealthy: {}{examples}", status["reasons"])
    })
}
